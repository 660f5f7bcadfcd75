//! The update script. It runs in a unit of its own, so it may upgrade and restart the host service.

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use platform::unit::show;

use crate::program::output;
use crate::{Places, files};

/// Where root puts the scripts.
pub const SCRIPTS: &str = "/etc/systole/roll.d";

const LOG: &str = "/var/log/systole-update.log";
const UNIT: &str = "systole-update.service";

/// The end of the log that an error quotes.
const LOG_BYTES: u64 = 2000;
const LOG_LINES: usize = 8;

/// The last run.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Run {
    key: String,
    result: Option<Result<(), String>>,
}

/// # Errors
/// It is not a plain file name.
pub fn check_name(name: &str) -> Result<String, String> {
    match change::service_check::is_plain_name(name) {
        true => Ok(name.to_owned()),
        false => Err(format!("give the name of a file in {SCRIPTS}, without a path or arguments")),
    }
}

/// The script's file. Only root may be able to change it, or any directory on the way to it.
pub(super) fn find(places: &Places, name: &str) -> io::Result<PathBuf> {
    let found = platform::script::find(&places.at(SCRIPTS), &check_name(name).map_err(io::Error::other)?);
    found.map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            io::Error::other(format!("{error} (/usr/share/systole/roll/update is an example)"))
        }
        _ => error,
    })
}

fn run_path(places: &Places) -> PathBuf {
    places.state().join("roll-update-1.json")
}

/// Whether it has not been started for this key.
pub(super) fn is_new(places: &Places, key: &str) -> io::Result<bool> {
    Ok(files::load::<Run>(&run_path(places))?.is_none_or(|last| last.key != key))
}

pub(super) fn is_running() -> io::Result<bool> {
    Ok(!show(UNIT, "SubState")?.get("SubState").is_some_and(|state| has_ended(state)))
}

fn has_ended(sub_state: &str) -> bool {
    matches!(sub_state, "exited" | "failed" | "dead")
}

/// Starts it unless that was done for this key. Gives its last line while it runs.
pub(super) fn run(places: &Places, name: &str, key: &str) -> io::Result<Option<String>> {
    let _lock = files::lock(&places.state())?;
    let (path, log) = (run_path(places), places.at(LOG));
    let mut last: Run = files::load(&path)?.unwrap_or_default();
    let unit = show(UNIT, "LoadState,SubState,ExecMainStatus,ExecMainCode")?;
    let value = |name: &str| unit.get(name).map_or("", String::as_str);
    if !has_ended(value("SubState")) {
        return Ok(Some(tail(&log, 1)));
    }
    if last.key != key {
        start(&find(places, name)?, &log)?;
        files::save(&path, &Run { key: key.to_owned(), result: None })?;
        return Ok(Some(String::new()));
    }
    if last.result.is_none() {
        let ended = match (value("SubState"), value("ExecMainCode"), value("ExecMainStatus")) {
            ("exited", ..) => None,
            ("dead", ..) => Some("was interrupted, perhaps by a reboot".to_owned()),
            (_, "1", status) => Some(format!("has failed with exit code {status}")),
            (_, _, signal) => Some(format!("was ended by signal {signal}")),
        };
        let explain = |how| format!("the script {name} {how}. The end of {LOG}:\n{}", tail(&log, LOG_LINES));
        last.result = Some(ended.map(explain).map_or(Ok(()), Err));
        files::save(&path, &last)?;
        forget_unit();
    }
    last.result.unwrap_or(Ok(())).map(|()| None).map_err(io::Error::other)
}

/// The unit refuses `systemctl stop`, but gives way to one that conflicts with it.
fn forget_unit() {
    let [conflicts, after] = ["Conflicts", "After"].map(|it| format!("--property={it}={UNIT}"));
    // the next start reports it if the unit stays
    let _ = output(&["systemd-run", "--quiet", "--wait", "--collect", &conflicts, &after, "true"]);
    let _ = output(&["systemctl", "reset-failed", UNIT]);
}

fn start(script: &Path, log: &Path) -> io::Result<()> {
    forget_unit();
    files::replace(log, b"", files::PRIVATE, None)?;
    let to_log = format!("--property=StandardOutput=file:{}", log.display());
    let options = [
        "--property=RemainAfterExit=yes",
        // needrestart would restart the script that has upgraded its own shell
        "--property=RefuseManualStop=yes",
        "--property=KillMode=process",
        "--setenv=HOME=/root",
        &to_log,
    ];
    output(
        &[&["systemd-run", "--quiet", "--unit", UNIT], &options[..], &["--", &script.to_string_lossy()]]
            .concat(),
    )
    .map(drop)
}

fn tail(log: &Path, lines: usize) -> String {
    use std::io::{Read, Seek, SeekFrom};
    let mut end = Vec::new();
    // the log is only an explanation
    let _ = std::fs::File::open(log).and_then(|mut file| {
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LOG_BYTES)))?;
        file.take(LOG_BYTES).read_to_end(&mut end)
    });
    let text = String::from_utf8_lossy(&end);
    let all = Vec::from_iter(text.split(['\n', '\r']).filter(|it| !it.trim().is_empty()));
    let plain =
        |line: &&str| format!("  {}", line.replace(|it: char| it.is_control() || it > '\u{fffd}', " "));
    Vec::from_iter(all[all.len().saturating_sub(lines)..].iter().map(plain)).join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_is_named_and_never_spelled_out() {
        assert!(check_name("update-2.sh").is_ok());
        for name in ["", "../../../bin/sh", "/bin/true", "a b", "a;b", "-a", ".a", "$(id)", "a\n"] {
            assert!(check_name(name).is_err(), "{name}");
        }
    }

    #[test]
    fn a_script_below_a_directory_that_others_can_write_is_refused() {
        use std::os::unix::fs::PermissionsExt;
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        assert!(find(&places, "update").unwrap_err().to_string().contains("does not exist"));
        files::replace(&places.at(SCRIPTS).join("update"), b"#!/bin/sh\n", 0o700, None).unwrap();
        std::fs::set_permissions(root.path(), std::fs::Permissions::from_mode(0o777)).unwrap();
        assert!(find(&places, "update").unwrap_err().to_string().contains("other users than root"));
    }
}
