//! One log line, and its text in a file.

use jiff::Timestamp;
use jiff::tz::TimeZone;

/// The priorities of syslog, with their numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Priority {
    Critical = 2,
    Error,
    Warning,
    Notice,
    Info,
    Debug,
}

impl Priority {
    pub(super) fn name(self) -> &'static str {
        match self {
            Priority::Critical => "crit",
            Priority::Error => "error",
            Priority::Warning => "warning",
            Priority::Notice => "notice",
            Priority::Info => "info",
            Priority::Debug => "debug",
        }
    }

    pub(super) fn parse(name: &str) -> Option<Priority> {
        Some(match name {
            "emerg" | "alert" | "crit" => Priority::Critical,
            "error" | "err" => Priority::Error,
            "warning" | "warn" => Priority::Warning,
            "notice" => Priority::Notice,
            "info" => Priority::Info,
            "debug" => Priority::Debug,
            _ => return None,
        })
    }
}

impl From<api::Severity> for Priority {
    fn from(severity: api::Severity) -> Priority {
        match severity {
            api::Severity::Error => Priority::Error,
            api::Severity::Warning => Priority::Warning,
            api::Severity::Notice => Priority::Notice,
            api::Severity::Info => Priority::Info,
            api::Severity::Debug => Priority::Debug,
        }
    }
}

#[derive(Debug)]
pub(super) struct Line {
    pub at: Timestamp,
    pub priority: Priority,
    /// The daemon of Pacemaker whose message this is.
    pub program: Option<String>,
    pub text: String,
    /// Further fields for the journal.
    pub fields: Vec<(&'static str, String)>,
}

impl Line {
    pub fn new(priority: Priority, text: impl Into<String>) -> Line {
        Line { at: Timestamp::now(), priority, program: None, text: text.into(), fields: Vec::new() }
    }

    /// Approximately the bytes that it occupies.
    pub fn size(&self) -> usize {
        size_of::<Line>() + self.text.len() + self.fields.iter().map(|it| it.1.len()).sum::<usize>()
    }

    pub fn program(&self) -> &str {
        self.program.as_deref().unwrap_or_else(|| super::unit::program())
    }

    /// In the columns of Pacemaker's log file. It reads the time zone from disk.
    pub fn for_file(&self) -> String {
        let host = rustix::system::uname();
        self.columns(platform::zone::local(), &host.nodename().to_string_lossy(), std::process::id())
    }

    fn columns(&self, zone: TimeZone, host: &str, pid: u32) -> String {
        let time = self.at.to_zoned_datetime(zone).strftime("%b %d %H:%M:%S%.3f");
        let (program, priority) = (self.program(), self.priority.name());
        format!("{time} {host} {program:<19} [{pid}] (systole) {priority}: {}\n", self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_the_columns_and_the_local_time_of_pacemaker() {
        let line = Line {
            at: "2027-01-02T23:04:05.0069Z".parse().unwrap(),
            program: Some("pacemaker-controld".to_owned()),
            ..Line::new(Priority::Warning, "Quorum lost")
        };
        assert_eq!(
            line.columns(TimeZone::fixed(jiff::tz::offset(2)), "n1", 7),
            "Jan 03 01:04:05.006 n1 pacemaker-controld  [7] (systole) warning: Quorum lost\n"
        );
    }
}
