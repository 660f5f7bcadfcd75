//! What helps a person at a terminal. Programs that read standard error get the field's words alone, since they match them.

use std::io::{IsTerminal, Write};

/// Asks for hints also where standard error is no terminal: in the log of a script that a person will read.
const WANTED: &str = "SYSTOLE_HINTS";

/// Whether a person reads standard error.
pub fn is_read() -> bool {
    std::io::stderr().is_terminal() || std::env::var_os(WANTED).is_some()
}

/// ` (did you mean 'x'?)`, for a person.
pub fn meant(near: Option<&str>) -> String {
    near.filter(|_| is_read()).map(|known| format!(" (did you mean '{known}'?)")).unwrap_or_default()
}

/// A line for a person.
pub fn tell(text: impl std::fmt::Display) {
    if is_read() {
        eprintln!("{text}");
    }
}

/// Why XML was not accepted. A limit is reported to scripts too: Pacemaker has no message for it that they could match.
pub fn unparsable(error: &xml::ParseError) {
    if error.is_limit || is_read() {
        eprintln!("{error}");
    }
}

/// The same for a file that was not read.
pub fn unreadable(path: &str, error: &std::io::Error) {
    if error.kind() == std::io::ErrorKind::FileTooLarge || is_read() {
        eprintln!("cannot read {path}: {error}");
    }
}

/// Warns a person of arguments that have no effect.
pub fn ignored(arguments: &[String]) {
    for argument in arguments.iter().filter(|argument| !argument.is_empty()) {
        tell(format_args!("warning: ignoring the argument '{argument}'"));
    }
}

/// Asks on the terminal. No answer means no.
pub fn agrees(question: &str) -> bool {
    eprint!("{question} [y/N] ");
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    if !std::io::stdin().read_line(&mut answer).is_ok_and(|length| length > 0) {
        eprintln!();
    }
    matches!(answer.trim(), "y" | "Y" | "yes")
}
