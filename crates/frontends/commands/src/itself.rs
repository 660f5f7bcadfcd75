//! This program once more, for work that needs a process of its own.

use std::io;
use std::process::{Command, ExitCode};

use crate::exit;

/// A command of this program, to be given a subcommand. It has the program's own name: the file may be called like
/// a classic tool, whose command line the subcommand would then be taken for. One that runs for days, as a shell may,
/// finds itself also after an upgrade.
pub fn command() -> io::Result<Command> {
    platform::program::again()
}

/// Runs a tool again with what `prepare` gives it; ends as it ends.
pub fn run_again(tool: &str, prepare: impl FnOnce(&mut Command)) -> ExitCode {
    let run = command().and_then(|mut command| {
        command.arg(tool);
        prepare(&mut command);
        command.status()
    });
    match run {
        Ok(status) => {
            ExitCode::from(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(exit::ERROR))
        }
        Err(error) => {
            eprintln!("{tool}: {error}");
            ExitCode::from(exit::ERROR)
        }
    }
}
