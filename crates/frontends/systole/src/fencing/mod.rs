//! `systole fence`: how each node can be fenced, and the proof that it can.

mod early;
mod evacuation;
mod outlook;
mod setup;
mod test;
pub mod tie_breaker;

use std::process::ExitCode;

use change::Configuration;
use commands::outlook::Outlook;
use commands::{Problem, Session, exit};

pub use outlook::Overview;
pub use setup::offer;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// List this host's fencing methods, or set one up and test it
    Setup(setup::Arguments),
    /// Test that a node can be fenced, and record the result
    Test(test::Arguments),
    /// Show how each node can be fenced, when that was last tested, and what is missing
    #[command(after_help = "Examples:\n  systole fence status --json")]
    Status(crate::format::Format),
}

/// `systole fence …`.
pub fn run(command: &Command) -> ExitCode {
    let outcome = match command {
        Command::Setup(arguments) => setup::run(arguments),
        Command::Test(arguments) => test::run(arguments),
        Command::Status(format) => status(format.is_json()),
    };
    match outcome {
        Ok(code) => code,
        Err(problem) => {
            eprintln!("systole fence: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn status(as_json: bool) -> Result<ExitCode, Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let overview = Overview::of(&configuration, &cib);
    let history = if session.is_live() { session.client()?.status()?.fencing } else { Vec::new() };
    match as_json {
        true => println!("{:#}", overview.json(&history)),
        false => println!("{}", overview.lines(&Outlook::of_cib(&cib).status, &history).join("\n")),
    }
    Ok(ExitCode::from(if overview.warnings().is_empty() && !overview.has_failed(&history) {
        0
    } else {
        exit::ERROR
    }))
}
