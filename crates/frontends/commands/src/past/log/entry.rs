//! Splits a line of syslog, or of the log files of Pacemaker, Corosync and Systole, into its parts.

use super::Level;
use super::time::{self, Written, number};

/// The program of all lines that Systole has written, also of those in Pacemaker's words.
pub(super) const SYSTOLE: &str = "systole";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Entry<'a> {
    pub time: Written,
    pub host: &'a str,
    pub program: &'a str,
    pub pid: Option<u32>,
    pub level: Option<Level>,
    pub function: &'a str,
    pub message: &'a str,
}

impl<'a> Entry<'a> {
    pub fn new(time: Written, message: &'a str) -> Entry<'a> {
        Entry { time, host: "", program: "", pid: None, level: None, function: "", message }
    }

    /// `None` if the line has no time or no program.
    pub fn parse(line: &'a str) -> Option<Entry<'a>> {
        let (before, time, after) = time::find(line)?;
        let mut entry = Entry::new(time, after.strip_prefix(']').unwrap_or(after).trim_ascii());
        if before.ends_with(">1 ") {
            entry.take_rfc_5424()?;
        } else if level(word(entry.message).0.trim_end_matches(':')).is_some() {
            entry.take_unnamed(before)?;
        } else {
            entry.take_origin()?;
        }
        Some(entry.with_details())
    }

    fn take_word(&mut self) -> &'a str {
        let first;
        (first, self.message) = word(self.message);
        first
    }

    /// `[123]` or `[123]:`
    fn take_pid(&mut self) -> Option<()> {
        let (digits, rest) = self.message.strip_prefix('[')?.split_once(']')?;
        self.pid = Some(number(digits.trim_ascii().as_bytes())?);
        self.message = rest.strip_prefix(':').unwrap_or(rest).trim_ascii_start();
        Some(())
    }

    /// `host program 123 ID [structured data] message`
    fn take_rfc_5424(&mut self) -> Option<()> {
        (self.host, self.program) = (self.take_word(), self.take_word());
        self.pid = number(self.take_word().as_bytes());
        self.take_word();
        self.message = self.message.strip_prefix("- ").or_else(|| Some(self.message.split_once("] ")?.1))?;
        Some(())
    }

    /// The level follows the time at once: in Corosync's output, in Systole's up to 0.4, and after the name of an old agent.
    fn take_unnamed(&mut self, before: &'a str) -> Option<()> {
        let (first, rest) = word(self.message);
        if is_subsystem(rest) {
            self.program = "corosync";
        } else if word(rest).0.contains("::") || word(rest).0 == "daemon:" {
            (self.program, self.level, self.message) = (SYSTOLE, level(first), word(rest).1);
        } else {
            let (program, pid) =
                before.split_whitespace().next_back()?.strip_suffix("]:")?.split_once('[')?;
            (self.program, self.pid) = (program, number(pid.as_bytes()));
        }
        Some(())
    }

    /// Host, program and process id, in any of their orders.
    fn take_origin(&mut self) -> Option<()> {
        self.take_pid();
        let (first, rest) = word(self.message);
        if !first.ends_with(':') && !is_subsystem(rest) {
            let is_name = first.bytes().all(|it| it.is_ascii_alphanumeric() || b".-_:".contains(&it));
            self.host = is_name.then(|| self.take_word())?;
        }
        let mut tag = word(self.message).0;
        // some syslog daemons add `daemon.notice`
        if let Some(found) = tag.split_once('.').and_then(|it| level(it.1.trim_end_matches('>'))) {
            self.take_word();
            (self.level, tag) = (Some(found), word(self.message).0);
        }
        // in its own file, Corosync 2 puts no blank before the level
        let is_corosync = tag.strip_prefix("corosync").is_some_and(|it| it.is_empty() || level(it).is_some());
        let name = if is_corosync { "corosync" } else { tag.split_once('[').map_or(tag, |it| it.0) };
        self.program = name.strip_suffix(':').unwrap_or(name);
        self.message = self.message[name.len()..].trim_ascii_start();
        let has_pid = self.take_pid().is_some();
        (!self.program.is_empty() && (has_pid || is_corosync || name.ends_with(':'))).then_some(())
    }

    /// Takes the level and the function from the message.
    pub fn with_details(mut self) -> Entry<'a> {
        self.message = self.message.trim_ascii();
        self.program = match self.program {
            "init.scope" => "systemd",
            "systole.service" | "systole-remote.service" => SYSTOLE,
            path if path.starts_with('/') => path.rsplit('/').next().unwrap_or(path),
            name => name.strip_suffix(".service").unwrap_or(name),
        };
        if self.program == "kernel" {
            let uptime = self.message.strip_prefix('[').and_then(|it| it.split_once(']'));
            let uptime = uptime.filter(|it| it.0.trim_ascii().parse::<f64>().is_ok());
            self.message = uptime.map_or(self.message, |it| it.1.trim_ascii_start());
            return self;
        }
        self.take_level();
        if self.is_systoles() {
            self.program = SYSTOLE;
        }
        self
    }

    /// `(function) notice: `, `notice: function: `, or Corosync's `notice  `
    fn take_level(&mut self) -> Option<()> {
        let named = self.message.strip_prefix('(').and_then(|it| it.split_once(')'));
        let (function, rest) = named.unwrap_or(("", self.message));
        let (first, rest) = word(rest.trim_ascii_start());
        self.level = Some(level(first.strip_suffix(':').or_else(|| is_subsystem(rest).then_some(first))?)?);
        self.function = function.split_once('@').map_or(function, |it| it.0);
        self.message = rest;
        // neither Pacemaker 2 nor an agent names a function here
        if !self.program.starts_with("pacemaker-") && !self.program.ends_with(')') {
            let name = word(rest).0.strip_suffix(':')?;
            if is_function(name) || rest[name.len()..].starts_with(":\t") {
                (self.function, self.message) = (name, word(rest).1);
            }
        }
        Some(())
    }

    fn is_systoles(&self) -> bool {
        let Entry { program, function, message, .. } = *self;
        program.starts_with("pacemaker")
            && (function == SYSTOLE
                || message.ends_with(" | systole")
                || message.ends_with('"')
                    && message.rsplit(' ').next().is_some_and(|it| it.starts_with("kind=\""))
                || self.level.is_none() && time::find(message).is_some_and(|it| it.0.is_empty()))
    }
}

/// The first word, and the text from the second on.
fn word(text: &str) -> (&str, &str) {
    let (bytes, mut end) = (text.as_bytes(), 0);
    while end < bytes.len() && bytes[end] != b' ' && bytes[end] != b'\t' {
        end += 1;
    }
    (&text[..end], text[end..].trim_ascii_start())
}

fn level(word: &str) -> Option<Level> {
    Some(match word.as_bytes() {
        b"debug" | b"trace" | b"DEBUG" | b"TRACE" => Level::Debug,
        b"info" | b"INFO" => Level::Info,
        b"notice" | b"NOTICE" => Level::Notice,
        b"warning" | b"warn" | b"WARNING" | b"WARN" => Level::Warning,
        b"error" | b"err" | b"ERROR" => Level::Error,
        b"crit" | b"alert" | b"emerg" | b"CRIT" | b"CRITICAL" | b"EMERG" => Level::Critical,
        _ => return None,
    })
}

/// Whether it begins like `[TOTEM ]`.
fn is_subsystem(text: &str) -> bool {
    matches!(text.as_bytes(), [b'[', b'A'..=b'Z' | b'p', _, _, _, _, _, b']', ..])
}

/// As opposed to an operation such as `web_start_0`, or a plain word.
fn is_function(name: &str) -> bool {
    let has_shape = match name.rsplit_once('_') {
        Some((_, last)) => number(last.as_bytes()).is_none(),
        None => name == "main" || ["Log", "stage", "RecurringOp"].iter().any(|it| name.starts_with(it)),
    };
    has_shape && name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_')
}
