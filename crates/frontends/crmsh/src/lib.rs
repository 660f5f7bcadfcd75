//! The `crm` way of working: levels, the configure language, and the words of the crm shell.
//!
//! What a level asks of the cluster goes through the classic tools of this program, in processes of their own; the
//! configuration is edited here, on a copy, and committed as one change.

mod checks;
mod columns;
mod complete;
mod compose;
mod dry_run;
mod hosts;
pub use language;
mod levels;
mod lookup;
mod meta;
mod options;
mod past;
mod prompt;
mod say;
mod scratch;
mod settings;
mod shell;
mod store;
mod work;

use std::process::ExitCode;

use commands::own;
use xml::Document;

pub use checks::severity;
pub use levels::{Command, Level, ROOT, described};

/// The configuration that a text in the configure language describes, or the same as YAML, in a CIB that has nothing else
/// but the nodes of `cluster`. `is_part`: the text may name members that only `cluster` has.
///
/// # Errors
/// What is wrong with the text, and where.
pub fn configuration(text: &str, cluster: &Document, is_part: bool) -> Result<Document, String> {
    let agents = lookup::Installed::default();
    let read = if language::is_yaml(text) { language::from_yaml(text) } else { language::statements(text) };
    let statements = read.map_err(|fault| fault.to_string())?;
    let objects = statements.iter().map(|statement| language::object(statement, &agents));
    let objects = objects.collect::<Result<Vec<_>, _>>().map_err(|fault| fault.to_string())?;
    language::standalone(cluster, objects, is_part).map_err(|fault| fault.to_string())
}

/// What can stand at the end of a command line (without the word `crm`).
pub fn candidates(line: &str) -> Vec<String> {
    let agents = lookup::Installed::default();
    complete::candidates(&complete::Place { path: Vec::new(), edited: None, agents: &agents }, line)
}

/// The declaration of a command line; `None` if it only leads to help or a syntax error.
pub fn declared(arguments: &[String]) -> Option<commands::effect::Declared> {
    let (_, words) = options::read(arguments).ok()?;
    // several words may come as one argument
    let words: Vec<String> = words.iter().flat_map(|it| it.split_whitespace()).map(str::to_owned).collect();
    Some(ROOT.declared(&words))
}

/// Runs one `crm` command line (without the word `crm`).
pub fn run(arguments: &[String]) -> ExitCode {
    if let Some(("--compgen", rest)) = arguments.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        let line = std::env::var("COMP_LINE").ok().or_else(|| rest.get(1).cloned()).unwrap_or_default();
        let words = complete::for_bash(&lookup::Installed::default(), &line);
        words.iter().for_each(|word| println!("{word}"));
        return ExitCode::SUCCESS;
    }
    match options::read(arguments) {
        Ok((options, words)) => shell::run(options, words),
        Err(stop) => stop.print(),
    }
}
