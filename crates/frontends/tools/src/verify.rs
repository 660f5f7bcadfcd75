//! `crm_verify`: checks a configuration and says where, what, and what to do (rule 5a.9).

use std::process::ExitCode;

use change::Configuration;
use change::findings::{Diagnostic, findings, typos};
use cib::notice::NoticeKind;
use commands::options::{Given, Table, flag, old_flag, value};
use commands::output::Output;
use commands::{Problem, Session, clock, exit, hint, replace_private_file, text_file};
use scheduler::model::{PlanOptions, Severity};

pub const TABLE: Table = Table {
    tool: "crm_verify",
    effect: commands::Effect::Reads,
    about: "check a configuration for errors",
    options: &[
        flag('L', "live-check", "Check the running cluster's configuration"),
        value('x', "xml-file", "FILE", "Check this file"),
        value('X', "xml-text", "TEXT", "Check this text"),
        flag('p', "xml-pipe", "Check standard input"),
        value('S', "save-xml", "FILE", "Save the configuration to this file"),
        flag('V', "verbose", "Show each problem in detail"),
        flag('q', "quiet", "Print nothing"),
        old_flag('b', "blank", "blank"),
    ],
    examples: &[
        "crm_verify -L -V                the running cluster's configuration",
        "crm_verify -x cib.xml -V        a file",
        "crm_verify --live-check --output-as=xml",
    ],
};

/// What is given is no CIB at all.
const PROTOCOL: u8 = 76;

/// What asks for more than a bound allows; and nodes that must be fenced and cannot be, for whoever asks about a running
/// cluster must know. A configuration without a status says nothing about its nodes.
fn of_the_state(cib: &cib::Cib, has_status: bool) -> Vec<Diagnostic> {
    let model = scheduler::state::build(cib, clock::now().into(), PlanOptions::default());
    let is_any_managed = model.resources.values().any(|resource| resource.managed);
    let lost = model.nodes.iter().filter(|(id, node)| {
        has_status
            && node.unclean
            && !node.is_guest()
            && !(is_any_managed && scheduler::state::can_fence(&model, *id))
    });
    let lost = lost.map(|(_, node)| (false, format!("Node {} is unclean but cannot be fenced", node.name)));
    let limited = model.notices.iter().filter(|notice| notice.severity == Severity::Limit);
    let all = limited.map(|notice| (true, notice.to_string())).chain(lost);
    all.map(|(is_error, text)| Diagnostic { is_error, plain: text.clone(), for_command: text.clone(), text })
        .collect()
}

/// What only planning finds beside the findings; like typos it does not change the verdict.
fn of_the_plan(cib: &cib::Cib, found: &[Diagnostic]) -> Vec<String> {
    let plan = scheduler::plan(cib, clock::now().into(), PlanOptions::default());
    let warnings = plan.warnings().into_iter();
    let new = warnings.filter(|notice| found.is_empty() || notice.severity < Severity::ConfigurationError);
    new.map(ToString::to_string).collect()
}

/// The CIB as the scheduler reads it, if it can be upgraded for that.
fn as_planned(document: &xml::Document) -> Option<cib::Cib> {
    let mut newest = document.clone();
    cib::upgrade::upgrade(&mut newest).ok()?;
    Some(cib::Cib::from_document(&newest).0)
}

pub fn run(words: &[String]) -> ExitCode {
    commands::tool(&TABLE, words, check)
}

fn check(given: &Given, out: &mut Output) -> Result<u8, Problem> {
    let has_input = given.last_of(&["live-check", "xml-file", "xml-pipe", "xml-text"]).is_some();
    if let Some(word) = given.words.first().filter(|_| !has_input) {
        return Err(Problem::new(
            exit::USAGE,
            format!("unexpected argument '{word}' (a file is given with -x)"),
        ));
    }
    commands::hint::ignored(&given.words);
    let mut document = input(given)?;
    if document.name(document.root()) != "cib" {
        out.error("This tool can only check complete configurations (i.e. those starting with <cib>).");
        return Ok(PROTOCOL);
    }
    // clients check configurations that have no status yet (rule 5c.6.1)
    let has_status = document.child(document.root(), "status").is_some();
    if !has_status {
        document.append_element(document.root(), "status");
    }
    if let Some(path) = given.value("save-xml") {
        replace_private_file(std::path::Path::new(path), &document.to_pretty())?;
    }
    commands::files::tell_if_unchecked(&document);
    let mut found = findings(&document, clock::now());
    let cib = as_planned(&document);
    found.extend(cib.iter().flat_map(|cib| of_the_state(cib, has_status)));
    let is_wrong = found.iter().any(|finding| finding.is_error);
    let is_read = commands::hint::is_read();
    if given.has("verbose") || out.is_xml {
        for finding in &found {
            let text = if is_read { &finding.text } else { &finding.plain };
            out.error(format!("{}: {text}", if finding.is_error { "error" } else { "warning" }));
        }
        if !is_read && !change::findings::violations(&document).is_empty() {
            out.error("error: CIB did not pass schema validation");
        }
    }
    if given.has("verbose") && is_read && has_status {
        for text in cib.iter().flat_map(|cib| of_the_plan(cib, &found)) {
            eprintln!("warning: {text}");
        }
    }
    if !given.has("quiet") && !out.is_xml {
        // the crm shell pipes its configuration in, and shows every line as an error
        let is_asked = given.has("verbose") && !given.has("xml-pipe");
        let typos = match (is_read, is_asked) {
            (true, _) => typos(&document, clock::now()),
            (_, true) => {
                typos(&document, clock::now()).only(&[NoticeKind::InvalidValue, NoticeKind::NoEffect])
            }
            _ => cib::verify::Typos::default(),
        };
        if is_read || !given.has("xml-pipe") {
            change::unsupported::settings(&document).iter().for_each(|text| eprintln!("warning: {text}"));
        }
        if is_read || is_asked {
            let conflicts = commands::conflicts::warnings(None, &Configuration::new(document.clone()));
            conflicts.iter().for_each(|text| eprintln!("warning: {text}"));
        }
        let is_new = |text: &str| !found.iter().any(|finding| finding.plain == text);
        for (place, text) in typos.places().filter(|(_, text)| is_new(text)) {
            eprintln!("notice: {place}: {text}");
        }
    }
    if found.is_empty() {
        return Ok(0);
    }
    if !given.has("quiet") {
        let verdict = if is_wrong { "Configuration invalid" } else { "Configuration may need attention" };
        let hint = if given.has("verbose") || out.is_xml { "" } else { " (-V may provide more detail)" };
        out.error(format!("{verdict}{hint}"));
    }
    Ok(exit::CONFIG)
}

/// A file before a text before standard input before the running cluster.
fn input(given: &Given) -> Result<xml::Document, Problem> {
    let sources = ["xml-file", "xml-text", "xml-pipe", "live-check"];
    let source = sources.into_iter().find(|name| given.has(name) || given.value(name).is_some());
    let value = |name| given.value(name).unwrap_or_default();
    let failed = || Problem::new(exit::CONFIG, "Verification failed: Unable to parse CIB XML");
    let read = |path: &str| {
        text_file::read(path.as_ref())
            .inspect_err(|error| hint::unreadable(path, error))
            .map_err(|_| failed())
    };
    let text = match source {
        Some("xml-text") => value("xml-text").to_owned(),
        Some("xml-file") => read(value("xml-file"))?,
        Some("xml-pipe") => read("-")?,
        Some(_) => Session::open(None)?.cib_text()?,
        None => return Err(Problem::new(exit::ERROR, "No input specified")),
    };
    xml::Document::parse_owned(text).inspect_err(hint::unparsable).map_err(|_| failed())
}
