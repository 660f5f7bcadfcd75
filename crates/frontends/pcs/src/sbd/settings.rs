//! The file with sbd's settings, which the daemon reads as well.

use std::path::Path;

use platform::watchdog::sbd::SETTINGS;

use crate::words::Result;

/// The file with the settings and what is in it; nothing if it is not there.
pub fn read() -> Result<(&'static Path, String)> {
    let path = SETTINGS.iter().map(Path::new).find(|path| path.exists()).unwrap_or(Path::new(SETTINGS[0]));
    match std::fs::read_to_string(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(format!("cannot read {}: {error}", path.display()).into())
        }
        text => Ok((path, text.unwrap_or_default())),
    }
}

/// What a text sets a name to, unless that is nothing.
pub fn value_of(text: &str, wanted: &str) -> Option<String> {
    let found = change::environment::assignments(text).into_iter().rfind(|(name, _)| name == wanted);
    found.map(|(_, value)| value).filter(|value| !value.is_empty())
}

/// The name that a line sets.
fn name_in(line: &str) -> Option<&str> {
    let (name, _) = line.split_once('=')?;
    Some(name.trim()).filter(|name| !name.starts_with(['#', ';']))
}

/// The text with settings changed where they are, added at the end, or taken out; all other lines stay.
pub fn changed(text: &str, changes: &[(String, Option<String>)]) -> String {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    for (name, value) in changes {
        let line = value.as_ref().map(|value| format!("{name}={value}"));
        let place = lines.iter().position(|line| name_in(line) == Some(name));
        lines.retain(|line| name_in(line) != Some(name));
        if let Some(line) = line {
            lines.insert(place.unwrap_or(lines.len()).min(lines.len()), line);
        }
    }
    lines.into_iter().map(|line| line + "\n").collect()
}
