//! `--dry-run` of every command, and the question before one that interrupts a service.

use std::io::IsTerminal;
use std::path::Path;
use std::process::{ExitCode, Stdio};

use commands::effect::{Declared, DryRun};
pub use commands::hint::agrees;
use commands::trial::{self, Tried};
use commands::{Effect, copies, exit, itself};
use host::guard::{Guard, Reason};
use view::preview;

/// Says that classic commands ask as well before they interrupt a service.
const ASK_VARIABLE: &str = "SYSTOLE_CONFIRM";

// for the help of our own commands; `guard` takes `--dry-run` before they see it.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Show what would happen without changing anything; formats: text, json
    #[arg(long, value_name = "FORMAT", num_args = 0..=1, require_equals = true, default_missing_value = "text")]
    dry_run: Option<String>,
    /// Do not ask before services are interrupted
    #[arg(short, long)]
    pub yes: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Text,
    Json,
}

/// Runs a command, or only tries it if its words say so.
pub fn guard(name: &str, words: &[String], run: impl FnOnce(&[String]) -> ExitCode) -> ExitCode {
    if let Some(directory) = std::env::var_os(copies::VARIABLE) {
        let _guard = Guard::new(Reason::DryRun);
        return trial::join(Path::new(&directory), || run(words));
    }
    let (left, format) = match split(words) {
        Ok(both) => both,
        Err(message) => {
            eprintln!("{name}: {message}");
            return ExitCode::from(exit::USAGE);
        }
    };
    if format.is_none() && !asks(name, words) {
        return run(words);
    }
    let _guard = format.map(|_| Guard::new(Reason::DryRun));
    let help = || Declared { name: name.to_owned(), effect: Effect::Reads };
    let declared = super::declared(name, &left).unwrap_or_else(help);
    // `systole fence test` asks its own question
    let can_ask =
        declared.effect == Effect::ChangesCib || (declared.effect.has_preview() && super::is_classic(name));
    match (format, declared.effect.dry_run()) {
        (Some(format), DryRun::OnCopy) => try_it(name, format, || run(&left)),
        // our own commands reject the option themselves
        (Some(_), DryRun::Unsupported) if super::is_classic(name) => {
            eprintln!("{}", declared.no_dry_run());
            ExitCode::from(exit::USAGE)
        }
        (None, _) if can_ask && !is_wanted(name, words) => {
            eprintln!("Nothing was done.");
            ExitCode::from(exit::ERROR)
        }
        _ => run(words),
    }
}

/// Takes `--dry-run` out of the words.
fn split(words: &[String]) -> Result<(Vec<String>, Option<Format>), String> {
    let (mut left, mut format) = (Vec::new(), None);
    let mut words = words.iter();
    while let Some(word) = words.next() {
        match word.strip_prefix("--dry-run") {
            Some("" | "=text") => format = Some(Format::Text),
            Some("=json") => format = Some(Format::Json),
            Some(other) if other.starts_with('=') => {
                return Err(format!("--dry-run{other}: the formats are text and json"));
            }
            _ => left.push(word.clone()),
        }
        if word == "--" {
            left.extend(words.by_ref().cloned());
        }
    }
    Ok((left, format))
}

fn try_it(name: &str, format: Format, run: impl FnOnce() -> ExitCode) -> ExitCode {
    match trial::run(run) {
        Ok(Tried::Failed(code)) => code,
        Ok(Tried::NoChange) => ExitCode::SUCCESS,
        Ok(Tried::Change(preview)) => {
            match format {
                Format::Json => println!("{:#}", preview::json(&preview)),
                Format::Text => {
                    print!("Nothing was done. This is what would happen now:\n{}", preview::text(&preview));
                }
            }
            ExitCode::SUCCESS
        }
        Err(problem) => {
            eprintln!("{name}: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// Whether somebody is there to be asked, and wants to be.
fn asks(name: &str, words: &[String]) -> bool {
    let is_there = || std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
    let wants = if !super::is_classic(name) {
        !words.iter().any(|word| word == "-y" || word == "--yes")
    } else {
        let setting = std::env::var(ASK_VARIABLE).ok();
        // a tool that reads its input from the terminal could not read it twice
        cib::value::is_true(setting.as_deref())
            && !words.iter().any(|word| word == "-p" || word == "--xml-pipe")
    };
    wants && is_there()
}

/// Tries the command, and asks if it would interrupt a service. One that fails is left to say so itself.
fn is_wanted(name: &str, words: &[String]) -> bool {
    let Some(preview) = previewed(name, words) else { return true };
    if preview["interrupts"] != true {
        return true;
    }
    eprintln!("This interrupts services:");
    for line in preview["summary"].as_array().into_iter().flatten().filter_map(|line| line.as_str()) {
        eprintln!("{line}");
    }
    copies::expect(preview["version"].as_str().unwrap_or_default());
    agrees("Continue?")
}

fn previewed(name: &str, words: &[String]) -> Option<serde_json::Value> {
    let mut command = itself::command().ok()?;
    command.arg(name).arg("--dry-run=json").args(words).stdin(Stdio::null()).stderr(Stdio::null());
    let output = command.output().ok()?;
    serde_json::from_slice(&output.stdout).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        line.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn the_word_is_taken_from_wherever_it_stands() {
        assert_eq!(
            split(&words("resource --dry-run disable a")),
            Ok((words("resource disable a"), Some(Format::Text)))
        );
        assert_eq!(split(&words("a --dry-run=json")), Ok((words("a"), Some(Format::Json))));
        assert_eq!(split(&words("a -- --dry-run")), Ok((words("a -- --dry-run"), None)));
        assert!(split(&words("a --dry-run=xml")).is_err());
    }
}
