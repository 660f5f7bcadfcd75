//! The formats of `journalctl` that list the fields of each entry: `json` and its variants, `export` and `verbose`.

use serde_json::{Map, Value};

use super::Level;
use super::entry::{Entry, SYSTOLE};
use super::time::Written;

/// The fields of one entry, as far as they are read.
#[derive(Default)]
pub(super) struct Fields {
    microseconds: Option<i64>,
    host: String,
    identifier: String,
    command: String,
    pid: Option<u32>,
    level: Option<Level>,
    is_systoles: bool,
    pub boot: String,
    pub message: String,
}

impl Fields {
    /// If the line begins an entry.
    pub fn begin(line: &str) -> Option<Fields> {
        let mut fields = Fields::default();
        match line.as_bytes() {
            b"{" => {}
            [b'{', b'"' | b' ', ..] => fields.add_json(line)?,
            [0x1e, b'{', ..] => fields.add_json(&line[1..])?,
            [b'd', ..] if line.starts_with("data: {") => fields.add_json(&line[6..])?,
            [b'_', ..] if line.starts_with("__CURSOR=") => {}
            [.., b']'] => {
                let time = line.rsplit_once(" [s=")?.1.split(';').find_map(|it| it.strip_prefix("t="))?;
                fields.microseconds = Some(i64::from_str_radix(time, 16).ok()?);
            }
            _ => return None,
        }
        Some(fields)
    }

    /// `None` if the line does not belong to the entry.
    pub fn add(&mut self, line: &str) -> Option<()> {
        let text = line.trim_ascii_start();
        let is_name = |name: &str| name.bytes().all(|it| matches!(it, b'A'..=b'Z' | b'0'..=b'9' | b'_'));
        match text.split_once('=').filter(|it| is_name(it.0)) {
            Some((name, value)) => self.set(name, value),
            None if text.starts_with('"') => {
                _ = self.add_json(&format!("{{{}}}", text.trim_end_matches(',')))
            }
            // the rest of a value
            None => return Entry::parse(line).is_none().then_some(()),
        }
        Some(())
    }

    fn add_json(&mut self, object: &str) -> Option<()> {
        for (name, value) in serde_json::from_str::<Map<String, Value>>(object).ok()? {
            match value {
                Value::String(text) => self.set(&name, &text),
                // text with control characters is a list of bytes
                other => {
                    let bytes: Vec<u8> = serde_json::from_value(other).unwrap_or_default();
                    self.set(&name, &String::from_utf8_lossy(&bytes));
                }
            }
        }
        Some(())
    }

    fn set(&mut self, name: &str, value: &str) {
        use Level::{Critical, Debug, Error, Info, Notice, Warning};
        const PRIORITIES: [Level; 8] = [Critical, Critical, Critical, Error, Warning, Notice, Info, Debug];
        match name {
            "__REALTIME_TIMESTAMP" => self.microseconds = self.microseconds.or(value.parse().ok()),
            "_SOURCE_REALTIME_TIMESTAMP" => self.microseconds = value.parse().ok().or(self.microseconds),
            "_HOSTNAME" => value.clone_into(&mut self.host),
            "SYSLOG_IDENTIFIER" => value.clone_into(&mut self.identifier),
            "_COMM" => value.clone_into(&mut self.command),
            "_PID" => self.pid = value.parse().ok(),
            "PRIORITY" => self.level = value.parse().ok().and_then(|it: usize| PRIORITIES.get(it).copied()),
            "_BOOT_ID" => value.clone_into(&mut self.boot),
            "SYSTOLE_KIND" => self.is_systoles = true,
            "MESSAGE" => value.lines().next().unwrap_or_default().clone_into(&mut self.message),
            _ => {}
        }
    }

    pub fn entry(&self) -> Option<Entry<'_>> {
        let program = match &*self.identifier {
            _ if self.is_systoles => SYSTOLE,
            "" => &self.command,
            name => name,
        };
        let bare = Entry::new(Written::of_epoch(self.microseconds? / 1000)?, &self.message);
        let entry = Entry { host: &self.host, program, pid: self.pid, ..bare }.with_details();
        Some(Entry { level: entry.level.or(self.level), ..entry })
    }
}
