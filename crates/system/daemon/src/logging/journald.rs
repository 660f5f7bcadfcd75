//! Sends lines to journald with their priority and fields. Datagrams need no new connection after it has restarted.

use std::io;
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;

use super::line::{Line, Priority};
use super::unit;

const SOCKET: &str = "/run/systemd/journal/socket";

/// A longer text is split, as journald does with standard error.
const MAX_TEXT: usize = 48 << 10;

const DAEMON_FACILITY: u8 = 3;

/// Whether standard error leads to journald: systemd names the device and inode of the connection that it made.
pub(super) fn has_stderr() -> bool {
    let own = rustix::fs::fstat(io::stderr()).map(|it| format!("{}:{}", it.st_dev, it.st_ino));
    own.is_ok_and(|own| std::env::var("JOURNAL_STREAM") == Ok(own))
}

/// A line for that connection, which carries the priority but no fields.
pub(super) fn for_stderr(line: &Line) -> String {
    format!("<{}>{}: {}\n", line.priority as u8, line.priority.name(), line.text)
}

pub(super) struct Journald {
    socket: io::Result<UnixDatagram>,
    path: PathBuf,
    facility: u8,
    lowest: Priority,
}

impl Journald {
    /// `setting` gives a setting of the host by its name without `PCMK_` (rule 4.40.1). Invalid ones are reported.
    pub fn new(setting: impl Fn(&str) -> Option<String>, mut report: impl FnMut(String)) -> Journald {
        let (mut facility, mut lowest) = (DAEMON_FACILITY, Priority::Debug);
        let setting = |name| setting(name).map(|it| it.trim().to_lowercase()).filter(|it| !it.is_empty());
        if let Some(name) = setting("logfacility").filter(|it| super::is_wanted(it)) {
            match parse_facility(&name) {
                Some(number) => facility = number,
                None => {
                    report(format!("ignoring PCMK_logfacility={name}: use daemon, user or local0 to local7"))
                }
            }
        }
        if let Some(name) = setting("logpriority") {
            match Priority::parse(&name) {
                Some(priority) => lowest = priority,
                None => report(format!(
                    "ignoring PCMK_logpriority={name}: use crit, error, warning, notice, info or debug"
                )),
            }
        }
        Journald { socket: UnixDatagram::unbound(), path: SOCKET.into(), facility, lowest }
    }

    /// Blocks while journald hangs.
    pub fn send(&self, line: &Line) -> io::Result<()> {
        if line.priority > self.lowest {
            return Ok(());
        }
        let socket = self.socket.as_ref().map_err(io::Error::kind)?;
        let mut rest = line.text.as_str();
        while let Some(end) = (1..=rest.len().min(MAX_TEXT)).rfind(|end| rest.is_char_boundary(*end)) {
            socket.send_to(&self.entry(line, &rest[..end]), &self.path)?;
            rest = &rest[end..];
        }
        Ok(())
    }

    fn entry(&self, line: &Line, text: &str) -> Vec<u8> {
        let mut entry = Vec::new();
        let mut add = |name: &str, value: &str| {
            entry.extend(name.as_bytes());
            if value.contains('\n') {
                entry.push(b'\n');
                entry.extend((value.len() as u64).to_le_bytes());
            } else {
                entry.push(b'=');
            }
            entry.extend(value.as_bytes());
            entry.push(b'\n');
        };
        add("MESSAGE", &format!("{}: {text}", line.priority.name()));
        add("PRIORITY", &(line.priority as u8).to_string());
        add("SYSLOG_FACILITY", &self.facility.to_string());
        add("SYSLOG_IDENTIFIER", line.program());
        line.fields.iter().for_each(|(name, value)| add(name, value));
        // journald cannot look up the unit of a process that has exited, and `journalctl -u` would miss its last lines
        if let Some(unit) = unit::name() {
            add("OBJECT_SYSTEMD_UNIT", unit);
        }
        entry
    }
}

fn parse_facility(name: &str) -> Option<u8> {
    const NAMED: [&str; 11] =
        ["user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp"];
    match name.strip_prefix("local") {
        Some(number) => number.parse::<u8>().ok().filter(|it| *it < 8).map(|it| 16 + it),
        None => NAMED.into_iter().zip(1..).find(|it| it.0 == name).map(|it| it.1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_settings(facility: &str, priority: &str) -> (Journald, Vec<String>) {
        let mut problems = Vec::new();
        let setting = |name: &str| Some(if name == "logfacility" { facility } else { priority }.to_owned());
        (Journald::new(setting, |it| problems.push(it)), problems)
    }

    #[test]
    fn entries_arrive_with_their_fields_once_journald_is_back() {
        let directory = tempfile::tempdir().unwrap();
        let journald =
            Journald { path: directory.path().join("socket"), ..with_settings("local4", "Notice").0 };
        let line = Line {
            program: Some("pacemaker-fenced".to_owned()),
            fields: vec![("SYSTOLE_NODE", "a\nB=c".to_owned())],
            ..Line::new(Priority::Error, "failed")
        };
        assert!(journald.send(&line).is_err());
        let server = UnixDatagram::bind(&journald.path).unwrap();
        server.set_nonblocking(true).unwrap();
        let receive = || {
            let mut bytes = vec![0; 2 * MAX_TEXT];
            server.recv(&mut bytes).ok().map(|length| String::from_utf8(bytes[..length].to_vec()).unwrap())
        };
        journald.send(&Line::new(Priority::Info, "filtered")).unwrap();
        journald.send(&line).unwrap();
        let expected = "MESSAGE=error: failed\nPRIORITY=3\nSYSLOG_FACILITY=20\nSYSLOG_IDENTIFIER=pacemaker-fenced\n\
                        SYSTOLE_NODE\n\x05\0\0\0\0\0\0\0a\nB=c\n";
        assert!(receive().unwrap().starts_with(expected));

        journald.send(&Line::new(Priority::Notice, format!("x{}", "ü".repeat(MAX_TEXT / 2)))).unwrap();
        let parts = Vec::from_iter(std::iter::from_fn(receive).map(|it| it.matches('ü').count()));
        assert_eq!(parts, [MAX_TEXT / 2 - 1, 1]);
    }

    #[test]
    fn invalid_settings_are_reported_and_lose_no_line() {
        for (facility, priority, count) in [("local8", "loud", 2), ("none", "", 0), ("daemon", "debug", 0)] {
            let (journald, problems) = with_settings(facility, priority);
            assert_eq!((journald.facility, journald.lowest, problems.len()), (3, Priority::Debug, count));
        }
    }
}
