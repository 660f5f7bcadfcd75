//! Why a command could not do what it was asked for.

use cib::RefusalCode;

use crate::exit;
use crate::place::Place;

/// A problem that a command reports, with the exit code of the classic tools.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub message: String,
    pub code: u8,
    /// What callers branch on; they never look at the message.
    pub cause: Cause,
    classic: Option<Box<Classic>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// No daemon answers.
    NotRunning,
    /// The environment names the CIB of another host. Nothing of this host may stand in for it.
    RemoteCib,
    /// The file that stands for the cluster cannot be read.
    UnreadableFile,
    Refused(RefusalCode),
    Other,
}

impl Cause {
    fn is_failed_connection(self) -> bool {
        matches!(self, Cause::NotRunning | Cause::RemoteCib)
    }
}

/// The parts of a message for which Pacemaker has a shorter one, which scripts match.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Classic {
    /// What the tool was doing; empty, or ending in `: `.
    context: String,
    reason: &'static str,
    /// What only a person is told.
    details: String,
    /// Further lines, each with a line break before it.
    after: String,
}

const NO_CIB: &str = "Could not connect to the CIB";

const NOT_CONNECTED: &str = "Transport endpoint is not connected";

const BESIDE_PACEMAKER: &str = "Pacemaker runs here, and Systole only reads beside it: use status, why, doctor, incidents, survive, verify, \
    metrics, console or --dry-run. 'systole adopt' assesses a migration";

impl Problem {
    pub fn new(code: u8, message: impl Into<String>) -> Problem {
        Problem { message: message.into(), code, cause: Cause::Other, classic: None }
    }

    /// A refused request. The CIB's refusals begin with the text of their code.
    pub fn refused(code: RefusalCode, message: impl AsRef<str>) -> Problem {
        use RefusalCode::{Busy, DigestMismatch, Failed, Schema, TimedOut, Unparsable};
        let message = message.as_ref();
        let problem = Problem { cause: Cause::Refused(code), ..Problem::new(code.exit_status(), message) };
        match (code, message.strip_prefix(&format!("{}: ", code.text()))) {
            (Unparsable | DigestMismatch | Busy | Failed | TimedOut, _) | (_, None) => problem,
            (Schema, Some(details)) => problem.with_classic(code.text(), details, ""),
            (_, Some(rest)) => {
                let (details, after) = rest.split_at(rest.find('\n').unwrap_or(rest.len()));
                problem.with_classic(code.text(), details, after)
            }
        }
    }

    pub(crate) fn unreadable_file(code: RefusalCode, details: &str) -> Problem {
        let problem = Problem::refused(code, format!("{}: {details}", code.text()));
        Problem { cause: Cause::UnreadableFile, ..problem }.context(NO_CIB)
    }

    pub(crate) fn remote_cib(message: &str) -> Problem {
        Problem { cause: Cause::RemoteCib, ..Problem::new(exit::NOT_CONNECTED, message) }.with_classic(
            NOT_CONNECTED,
            message,
            "",
        )
    }

    fn with_classic(self, reason: &'static str, details: &str, after: &str) -> Problem {
        let classic =
            Classic { context: String::new(), reason, details: details.into(), after: after.into() };
        Problem { classic: Some(Box::new(classic)), ..self }
    }

    #[must_use]
    pub fn with_code(self, code: u8) -> Problem {
        Problem { code, ..self }
    }

    /// Puts `context: ` before the message, and keeps the cause.
    #[must_use]
    pub fn context(mut self, context: impl std::fmt::Display) -> Problem {
        let context = format!("{context}: ");
        self.message.insert_str(0, &context);
        if let Some(classic) = &mut self.classic {
            classic.context.insert_str(0, &context);
        }
        self
    }

    /// For a tool that has its own words for a failed connection.
    #[must_use]
    pub fn without_context(mut self) -> Problem {
        if let Some(classic) = &mut self.classic {
            self.message.drain(..std::mem::take(&mut classic.context).len());
        }
        self
    }

    /// Adds a last line.
    #[must_use]
    pub fn followed_by(mut self, line: &str) -> Problem {
        let line = if self.message.is_empty() { line.to_owned() } else { format!("\n{line}") };
        self.message.push_str(&line);
        match &mut self.classic {
            Some(classic) if self.cause.is_failed_connection() => classic.details.push_str(&line),
            Some(classic) => classic.after.push_str(&line),
            None => {}
        }
        self
    }

    /// Some of Pacemaker's tools have this other text for a cluster that is not running.
    #[must_use]
    pub fn into_connection_refused(mut self) -> Problem {
        if let Some(classic) = self.classic.as_mut().filter(|_| self.cause.is_failed_connection()) {
            classic.reason = "Connection refused";
        }
        self
    }

    /// Where and why, if the CIB refused with this code.
    pub fn details_of(&self, code: RefusalCode) -> Option<&str> {
        self.classic.as_ref().filter(|_| self.cause == Cause::Refused(code)).map(|it| it.details.as_str())
    }

    /// Prints a hint. Scripts get it only for a refused mask, for which Pacemaker has no message.
    pub fn explain(&self, text: &str) {
        match self.cause {
            Cause::Refused(RefusalCode::MaskedValue) => eprintln!("{text}"),
            _ => crate::hint::tell(text),
        }
    }

    /// The problem in the words that scripts match; the details are printed for a person.
    #[must_use]
    pub fn in_brief(self) -> Problem {
        let Some(Classic { context, reason, details, after }) = self.classic.as_deref() else { return self };
        details.lines().for_each(|line| self.explain(line.trim_start()));
        let brief = Problem::new(self.code, format!("{context}{reason}{after}"));
        if self.cause.is_failed_connection() && context.is_empty() { brief.context(NO_CIB) } else { brief }
    }
}

impl std::fmt::Display for Problem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<change::Refusal> for Problem {
    fn from(refusal: change::Refusal) -> Problem {
        Problem::new(exit::ERROR, refusal.to_string())
    }
}

fn is_outside_any_cluster() -> bool {
    let places = host::Places::system();
    std::env::var_os(client::SOCKET_VARIABLE).is_none()
        && places.pacemaker_key().try_exists().is_ok_and(|exists| !exists)
        && !places.removed().exists()
        && host::facts::nodes(&places).is_empty()
}

impl From<client::Error> for Problem {
    fn from(mut error: client::Error) -> Problem {
        if let client::Error::NotRunning { hint, .. } = &mut error {
            if let Some(demo) = Place::unused() {
                *hint = format!("to connect to the running demo, run: {}", demo.use_command());
            } else if crate::pacemaker::is_running() {
                BESIDE_PACEMAKER.clone_into(hint);
            } else if is_outside_any_cluster() {
                "this host is not in a cluster yet: run `systole cluster init NAME` or `systole cluster join`".clone_into(hint);
            }
        }
        let (code, message) = (error.exit_code(), error.to_string());
        match &error {
            client::Error::NotRunning { .. } => {
                Problem { cause: Cause::NotRunning, ..Problem::new(code, &message) }.with_classic(
                    NOT_CONNECTED,
                    &message,
                    "",
                )
            }
            client::Error::Refused(problem) => match RefusalCode::from_api(problem) {
                Some(refusal) => Problem::refused(refusal, message).with_code(code),
                None => Problem::new(code, message),
            },
            _ => Problem::new(code, message),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn received(problem: api::Problem) -> Problem {
        client::Error::Refused(problem).into()
    }

    #[test]
    fn the_cause_does_not_depend_on_the_wording() {
        for code in [RefusalCode::Schema, RefusalCode::Invalid, RefusalCode::MaskedValue] {
            assert_eq!(received(code.to_api("reworded")).context("x").cause, Cause::Refused(code));
        }
        let lookalike = Problem::new(1, "no resource 'File exists: a'");
        assert_eq!(lookalike.clone().in_brief(), lookalike);
    }

    #[test]
    fn older_daemons_are_understood() {
        let old = "Invalid argument: password of db is the mask ******, and there is no stored value to keep";
        assert_eq!(
            received(api::Problem::new("invalid", 70, old)).cause,
            Cause::Refused(RefusalCode::MaskedValue)
        );
        assert_eq!(serde_json::to_string(&RefusalCode::MaskedValue).unwrap(), "\"Invalid\"");
    }

    #[test]
    fn the_brief_form_keeps_context_and_last_line() {
        let problem =
            Problem::refused(RefusalCode::Exists, "File exists: id a").context("x").followed_by("y");
        assert_eq!(problem.message, "x: File exists: id a\ny");
        assert_eq!(problem.in_brief().message, "x: File exists\ny");
    }
}
