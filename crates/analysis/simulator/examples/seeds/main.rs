//! The simulator's long runs. [`folders::USAGE`], [`wide::USAGE`] and [`digests::USAGE`] list them.

#![allow(
    clippy::disallowed_macros,
    clippy::disallowed_methods,
    reason = "it reads files and reports progress; each run follows from its text alone"
)]

mod digests;
mod folders;
#[cfg(test)]
mod tests;
mod wide;

use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

/// A third of the time would go into getting and giving back memory.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Between two lines of progress.
const PAUSE: Duration = Duration::from_secs(5);

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let outcome = run(&words, wide::Sources::default());
    outcome.map(|has_passed| ExitCode::from(u8::from(!has_passed))).unwrap_or_else(|error| {
        eprintln!("seeds: {error}");
        ExitCode::from(2)
    })
}

/// True if the search has passed.
fn run(words: &[&str], sources: wide::Sources) -> Result<bool, Box<dyn Error>> {
    match words {
        ["digest", arguments @ ..] => digests::run(arguments, &sources),
        _ if !cfg!(debug_assertions) => {
            Err("this build has no assertions: build it with --profile checked".into())
        }
        ["regressions", names @ ..] => folders::regressions(names, &sources.folder),
        ["injected", names @ ..] => folders::injected_bugs(names, &sources.folder),
        ["wide" | "inspect" | "routine" | "bugs" | "stories" | "play", ..] => wide::run(words, sources),
        _ => Err(format!("usage:\n{}\n{}\n{}", folders::USAGE, wide::USAGE, digests::USAGE).into()),
    }
}
