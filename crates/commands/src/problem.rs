//! Why a command could not do what it was asked for.

use crate::exit;
use crate::place::Place;

/// A problem that a command reports, with the exit code of the classic tools.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub message: String,
    pub code: u8,
}

impl Problem {
    pub fn new(code: u8, message: impl Into<String>) -> Problem {
        Problem { message: message.into(), code }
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

impl From<client::Error> for Problem {
    fn from(mut error: client::Error) -> Problem {
        if let client::Error::NotRunning { hint, .. } = &mut error
            && let Some(demo) = Place::unused()
        {
            *hint = format!("to talk to the demonstration that runs, type: . {}", demo.settings().display());
        }
        Problem { code: error.exit_code(), message: error.to_string() }
    }
}
