//! What every classic tool does around its work.

use std::process::ExitCode;

use crate::options::{self, Given, Table};
use crate::output::Output;
use crate::{Problem, exit};

/// The frame of a tool: understand the words, do the work, answer.
pub fn tool(
    table: &Table,
    words: &[String],
    work: impl FnOnce(&Given, &mut Output) -> Result<u8, Problem>,
) -> ExitCode {
    let started =
        options::read(table, words).and_then(|given| Ok((Output::new(table.tool, words, &given)?, given)));
    let (mut out, given) = match started {
        Ok(both) => both,
        Err(code) => return code,
    };
    let outcome = work(&given, &mut out);
    out.end(outcome)
}

/// A mistake on the command line.
pub fn usage(message: impl Into<String>) -> Problem {
    Problem::new(exit::USAGE, message)
}
