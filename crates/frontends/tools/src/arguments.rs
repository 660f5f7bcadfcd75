//! The command line of a classic tool whose options clap reads (rules 5a.1 and 5a.2).

use std::ffi::OsString;
use std::process::ExitCode;

use clap::Parser;
use clap::error::{ContextKind, ErrorKind};
use commands::{exit, version};

/// Reads the words of a classic tool; prints help, version or the error as the field expects.
pub fn parse<T: Parser>(tool: &str, words: &[String]) -> Result<T, ExitCode> {
    if words.iter().take_while(|word| *word != "--").any(|word| matches!(word.as_str(), "--version" | "-$")) {
        version::print();
        return Err(ExitCode::SUCCESS);
    }
    let words = std::iter::once(OsString::from(tool)).chain(words.iter().map(OsString::from).map(help_alias));
    T::try_parse_from(words).map_err(|error| match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            print!("{error}");
            ExitCode::SUCCESS
        }
        kind => {
            let unknown = error.get(ContextKind::InvalidArg).filter(|_| kind == ErrorKind::UnknownArgument);
            match unknown.map(ToString::to_string) {
                // the words of the field
                Some(option) if option.starts_with('-') => {
                    let near = error.get(ContextKind::SuggestedArg);
                    let near = near.map(|near| format!(" (did you mean {near}?)")).unwrap_or_default();
                    eprintln!("{tool}: Unknown option {option}{near}");
                }
                _ => {
                    let text = error.to_string();
                    let first = text.lines().next().unwrap_or_default();
                    eprintln!("{tool}: {}", first.trim_start_matches("error: "));
                }
            }
            commands::hint::tell(format_args!("  '{tool} --help' lists the options"));
            ExitCode::from(exit::USAGE)
        }
    })
}

fn help_alias(word: OsString) -> OsString {
    if word.to_str().is_some_and(|word| word.starts_with("--help-")) { "--help".into() } else { word }
}
