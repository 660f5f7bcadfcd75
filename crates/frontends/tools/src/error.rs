//! `crm_error`: what a number means (rule 5a.2.4).

use std::process::ExitCode;

use commands::codes::{self, Code};
use commands::options::{Given, Table, flag, read};
use commands::output::Output;
use commands::{Problem, exit};

pub const TABLE: Table = Table {
    tool: "crm_error",
    effect: commands::Effect::Reads,
    about: "explain a result or exit code",
    options: &[
        flag('l', "list", "List all codes"),
        flag('n', "name", "Show names too"),
        flag('r', "rc", "Codes of the library"),
        flag('X', "exit", "Exit codes"),
    ],
    examples: &["crm_error -X 105", "crm_error -r -- -1005", "crm_error --list --exit"],
};

/// Errors of the system that no cluster ever sees, and that have no place in lists.
const UNLISTED: [i64; 14] = [48, 50, 55, 59, 68, 69, 73, 109, 118, 119, 130, 131, 132, 133];

pub fn run(words: &[String]) -> ExitCode {
    let outcome = read(&TABLE, words).and_then(|given| Ok((Output::new(TABLE.tool, words, &given)?, given)));
    let (mut out, given) = match outcome {
        Ok(both) => both,
        Err(code) => return code,
    };
    let table: &[Code] = if given.has("exit") {
        &codes::EXIT
    } else if given.has("rc") {
        &codes::LIBRARY
    } else {
        &codes::LEGACY
    };
    let with_name = given.has("name");
    if given.has("list") || given.words.is_empty() {
        list(table, &given, &mut out);
        return out.end(Ok(0));
    }
    for word in &given.words {
        let Ok(number) = word.parse::<i64>() else {
            let message = format!("Invalid value '{word}': expected a number");
            return out.end(Err(Problem::new(exit::USAGE, message)));
        };
        let (name, text) = match number {
            // codes of the library are negative, those of the system are not
            ..0 if given.has("rc") && !given.has("exit") && codes::find(table, number).is_none() => {
                ("Unknown", "Error".to_owned())
            }
            _ => meaning(table, number, given.has("exit")),
        };
        out.line(if with_name { format!("{name} - {text}") } else { text.clone() });
        answer(&mut out, (number, name, &text), with_name);
    }
    out.end(Ok(0))
}

/// Name and text of a code; legacy codes begin with the system's own.
fn meaning(table: &[Code], number: i64, is_exit: bool) -> (&'static str, String) {
    match codes::find(table, number) {
        Some((_, name, text)) => (name, text.to_owned()),
        None if is_exit => ("CRM_EX_UNKNOWN", codes::exit_text(number).to_owned()),
        None if number == 0 => ("pcmk_rc_ok", "OK".to_owned()),
        None => system(number.saturating_abs()),
    }
}

/// An error of the system, which programs return with either sign.
fn system(number: i64) -> (&'static str, String) {
    let text = codes::system_text(number).unwrap_or_else(|| format!("Unknown error {number}"));
    (codes::system_name(number).unwrap_or("Unknown"), text)
}

fn list(table: &[Code], given: &Given, out: &mut Output) {
    let with_name = given.has("name");
    let own = if given.has("exit") { &table[..codes::LISTED_EXIT] } else { table };
    let own = own.iter().map(|&(number, name, text)| (number, name, text.to_owned()));
    let mut listed: Vec<(i64, &str, String)> = Vec::new();
    if !given.has("exit") {
        let known = |number: &i64| !UNLISTED.contains(number) && codes::system_text(*number).is_some();
        listed.extend((1..=133).filter(known).map(|number| {
            let (name, text) = system(number);
            (number, name, text)
        }));
        if !given.has("rc") {
            listed.push((0, "pcmk_rc_ok", "OK".to_owned()));
        }
    }
    listed.extend(own);
    listed.sort_by_key(|(number, ..)| *number);
    let width = listed.iter().map(|(_, name, _)| name.len()).max().unwrap_or(0);
    for (number, name, text) in &listed {
        out.line(if with_name {
            format!("{number:5}: {name:<width$}  {text}")
        } else {
            format!("{number:5}: {text}")
        });
        answer(out, (*number, name, text), with_name);
    }
}

fn answer(out: &mut Output, (number, name, text): (i64, &str, &str), with_name: bool) {
    let number = number.to_string();
    let mut attributes = vec![("code", &*number)];
    if with_name {
        attributes.push(("name", name));
    }
    attributes.push(("description", text));
    out.xml.leaf("result-code", &attributes);
}
