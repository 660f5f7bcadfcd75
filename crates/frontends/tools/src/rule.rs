//! `crm_rule`: is a rule in effect? (rule 5a.14.4)

use std::process::ExitCode;

use cib::iso8601::{Clock, DateTime};
use commands::exit::NO_SUCH;
use commands::options::{Given, Table, flag, value};
use commands::output::Output;
use commands::{Problem, Session, clock, exit, tool, usage};
use xml::Document;

pub const TABLE: Table = Table {
    tool: "crm_rule",
    effect: commands::Effect::Reads,
    about: "check whether rules of the configuration are in effect",
    options: &[
        flag('c', "check", "Check the rules given with --rule"),
        value('r', "rule", "ID", "Id of a rule (may be given several times)"),
        value('d', "date", "DATE", "As of this date instead of now"),
        value('X', "xml-text", "XML", "Use this configuration; '-' reads it from standard input"),
    ],
    examples: &[
        "crm_rule --check --rule location-A-rule",
        "crm_rule -c -r nightly -d '2026-12-24 22:00:00'",
        "cibadmin -Q | crm_rule --check --rule nightly --xml-text -",
    ],
};

pub fn run(words: &[String]) -> ExitCode {
    tool(&TABLE, words, carry_out)
}

fn carry_out(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    if !given.has("check") {
        return Err(usage("No mode operation given"));
    }
    if !given.has("rule") {
        return Err(usage("--check requires use of --rule="));
    }
    let mut at = Clock::from(clock::now());
    if let Some(text) = given.value("date") {
        at.now = DateTime::parse(text, &at.surroundings)
            .map_err(|_| Problem::new(exit::DATA, format!("Invalid date specified: '{text}'")))?;
    }
    let document = document(given)?;
    // the last one that has a range of dates or a problem decides
    let answers = given.values("rule").map(|id| check(&document, id, &at, out)).collect::<Vec<_>>();
    Ok(answers.into_iter().flatten().last().unwrap_or(0))
}

fn document(given: &Given) -> Result<Document, Problem> {
    let text = match given.value("xml-text") {
        None => return Session::open(None)?.cib(),
        Some("-") => commands::text_file::read("-".as_ref())
            .map_err(|error| Problem::new(exit::DATA, format!("Couldn't read standard input: {error}")))?,
        Some(text) => text.to_owned(),
    };
    Document::parse(&text).map_err(|error| {
        commands::hint::unparsable(&error);
        Problem::new(exit::DATA, format!("Couldn't parse input string: {text}"))
    })
}

/// Answers for one rule; gives its exit code unless it merely holds.
fn check(document: &Document, id: &str, at: &Clock, out: &mut Output) -> Option<u8> {
    let mut merely_holds = false;
    let code = match cib::rule::find(document, id) {
        None => {
            out.error(format!("Could not determine whether rule {id} is in effect: Rule not found"));
            NO_SUCH
        }
        Some(rule) => {
            let status = rule.status(at);
            merely_holds = status == cib::rule::RuleStatus::Satisfied;
            match status {
                cib::rule::RuleStatus::Undecidable(_) => out.error(status.message(id)),
                _ => out.line(status.message(id)),
            }
            status.exit_status()
        }
    };
    out.xml.leaf("rule-check", &[("rule-id", id), ("rc", &code.to_string())]);
    (!merely_holds).then_some(code)
}
