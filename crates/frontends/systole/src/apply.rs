//! `systole apply`: brings the configuration to what a file says.

mod overwritten;
mod own_state;

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::path::Path;
use std::process::ExitCode;

use change::catalog::Catalog;
use change::preserve::{Kept, Preserve};
use change::wanted::{BLANK, is_blank, overridden, reach};
use change::{Configuration, Finding, Review, Severity, findings};
use cib::difference::{Difference, What, differences};
use commands::colour::{self, Colour};
use commands::files::read_file;
use commands::local_agents::LocalAgents;
use commands::service::remove::Removal;
use commands::{Problem, Session, clock, exit};
use xml::Document;

use crate::{agent_values, trial};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole apply cluster.xml --dry-run    show the changes and their effect on services\n  systole apply cluster.crm              a file in crm shell syntax\n  systole apply cluster.xml --prune      also remove objects that are not in the file\n  cibadmin -Q | systole apply -          (nothing to do)\n\nThe file is XML (a CIB, or its configuration), the output of 'crm configure show', or the same as YAML.\nObjects that already match are left unchanged, even if their ids differ. Nodes, and values that agents or the cluster write, are kept."
)]
pub struct Arguments {
    /// The desired configuration; '-' is standard input
    file: String,
    /// Remove resources, constraints and options that are not in the file
    #[arg(long)]
    prune: bool,
    /// Exit with 3 if there was nothing to do
    #[arg(long)]
    exit_code: bool,
    /// Refuse missing agents, and unknown, missing or duplicate parameters; the default at a terminal, or with SYSTOLE_APPLY=strict
    #[arg(long)]
    strict: bool,
    /// Only warn about those, even with --strict or at a terminal, and skip the agents' validation
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    agent_values: agent_values::Protection,
    #[command(flatten)]
    options: trial::Options,
}

impl Arguments {
    fn is_strict(&self, modes: Modes) -> bool {
        let is_terminal = std::io::stdin().is_terminal() && std::io::stderr().is_terminal();
        !self.force && (self.strict || modes.strict || is_terminal)
    }

    fn unusable(&self, reason: String) -> Problem {
        Problem::new(exit::DATA, format!("{}: {reason}; nothing was changed", self.file))
    }
}

/// What `SYSTOLE_APPLY` asks for. Release 0.3.0 always behaves so and rejects `--strict`, so a script for both needs a variable.
#[derive(Clone, Copy, Default)]
struct Modes {
    strict: bool,
    /// `target-role`, `is-managed` and `maintenance` stay even if `apply` has set them.
    keep_state: bool,
}

impl Modes {
    fn of_environment() -> Result<Modes, Problem> {
        let (text, mut modes) = (std::env::var_os("SYSTOLE_APPLY").unwrap_or_default(), Modes::default());
        for word in text.to_string_lossy().split([',', ' ']) {
            match word {
                "" => {}
                "strict" => modes.strict = true,
                "keep-state" => modes.keep_state = true,
                _ => {
                    let text = format!(
                        "SYSTOLE_APPLY has the unknown word {word:?}: use strict, keep-state, or both with a comma"
                    );
                    return Err(Problem::new(exit::USAGE, text));
                }
            }
        }
        Ok(modes)
    }
}

/// Ends with `--exit-code` if there was nothing to do.
const NOTHING_TO_DO: u8 = 3;

pub fn run(arguments: &Arguments) -> ExitCode {
    match apply(arguments) {
        Ok(outcome) => outcome.report(arguments),
        Err(problem) => {
            eprintln!("systole apply: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

struct Outcome {
    /// `None` if nothing was changed.
    changes: Option<Vec<Difference>>,
    kept: Vec<Kept>,
    warnings: Vec<String>,
}

impl Outcome {
    fn report(&self, arguments: &Arguments) -> ExitCode {
        self.warnings.iter().for_each(|text| eprintln!("Warning: {text}"));
        agent_values::report(&self.kept);
        match self.changes.as_deref() {
            None if self.kept.is_empty() => {
                println!("Nothing to do: the cluster already matches {}.", arguments.file)
            }
            None => println!("Nothing to do: the cluster otherwise matches {}.", arguments.file),
            Some([]) => println!("~ the order or structure of sets or rules changed"),
            Some(changes) => changes.iter().for_each(|it| println!("{}", line(it))),
        }
        ExitCode::from(if arguments.exit_code && self.changes.is_none() { NOTHING_TO_DO } else { 0 })
    }
}

fn apply(arguments: &Arguments) -> Result<Outcome, Problem> {
    let modes = Modes::of_environment()?;
    let text = read_file(Path::new(&arguments.file))?;
    if text.trim().is_empty() && !arguments.prune {
        eprintln!("Warning: {} is empty", arguments.file);
    }
    let edit = |configuration: &mut Configuration| {
        // read after the CIB, so that it covers every value in it
        let history = Session::open(None)?.history();
        let origins = arguments.agent_values.origins(&history);
        let preserve = Preserve { agents: origins.as_ref(), state: !arguments.prune, cluster: true };
        edit(arguments, modes, &text, preserve, &history, configuration)
    };
    commands::validation::enable(!arguments.force && !arguments.options.yes);
    let mut session = Session::open(None)?.strict();
    if arguments.prune && session.is_live() {
        let removal = Removal::of(&Configuration::new(session.cib()?), edit)?;
        if removal.needs_stop {
            session.validate_first("systole", edit)?;
            return removal.carry_out(
                &mut crate::steps::watch(&mut session, crate::service::STOP_WAIT),
                "systole",
                edit,
            );
        }
    }
    session.edit("systole", edit)
}

fn edit(
    arguments: &Arguments,
    modes: Modes,
    text: &str,
    preserve: Preserve<'_>,
    history: &[api::Change],
    after: &mut Configuration,
) -> Result<Outcome, Problem> {
    let before = after.clone();
    let mut wanted = wanted(arguments, text, &before.document)?;
    if arguments.prune && is_blank(&wanted) {
        return Err(arguments.unusable(format!("{BLANK}, so --prune would remove everything")));
    }
    cib::unmask::document(&before.document, &mut wanted)
        .map_err(|refusal| arguments.unusable(refusal.message))?;
    reach(after, &wanted, arguments.prune).map_err(|text| arguments.unusable(text))?;
    let mut warnings = cib::fit::fit(&before.document, &mut after.document);
    let of_others = (!modes.keep_state).then(|| own_state::without_own_state(&before.document, history));
    let kept = preserve.restore(of_others.as_ref().unwrap_or(&before.document), &mut after.document);
    if after.document == before.document {
        return Ok(Outcome { changes: None, kept, warnings });
    }
    if history.is_empty() && !modes.keep_state {
        own_state::mark(&before.document, after);
    }
    warnings.extend(check(&before, after, !arguments.is_strict(modes))?);
    let changes = differences(&before.document, &after.document);
    warnings.extend(overwritten::warnings(&changes, history));
    Ok(Outcome { changes: Some(changes), kept, warnings })
}

/// Refuses all new errors at once, and returns the new warnings.
fn check(before: &Configuration, after: &Configuration, force: bool) -> Result<Vec<String>, Problem> {
    let new = |find: fn(&Document) -> Vec<String>| -> Vec<String> {
        let known = BTreeSet::from_iter(find(&before.document));
        find(&after.document).into_iter().filter(|text| !known.contains(text)).collect()
    };
    let is_asymmetric = change::properties::of_all_sets(after)
        .iter()
        .any(|(name, value)| name == "symmetric-cluster" && !cib::value::is_true(Some(value)));
    let (agents, policy) =
        (LocalAgents::default(), if is_asymmetric { asymmetric_severity } else { crmsh::severity });
    let mut review = Review::with_policy(policy, force).with_agents(|agent| agents.metadata(agent));
    change::checks::changes(before, after, &mut review);
    let (mut errors, mut warnings) = (new(errors), new(overridden));
    for (severity, note) in review.notes() {
        match severity {
            Severity::Error => errors.push(note.to_string()),
            Severity::Forceable => errors.push(format!("{note} (use --force to override)")),
            Severity::Warning | Severity::Ignored => warnings.push(note.to_string()),
        }
    }
    match errors.is_empty() {
        true => Ok(warnings),
        false => Err(Problem::new(exit::CONFIG, format!("nothing was changed:\n  {}", errors.join("\n  ")))),
    }
}

fn errors(cib: &Document) -> Vec<String> {
    findings::findings(cib, clock::now())
        .into_iter()
        .filter(|it| it.is_error)
        .map(|it| it.for_command)
        .collect()
}

/// In an asymmetric cluster an agent need not be installed on this node.
fn asymmetric_severity(finding: &Finding) -> Severity {
    match finding {
        Finding::AgentUnavailable { .. } => Severity::Warning,
        _ => crmsh::severity(finding),
    }
}

fn wanted(arguments: &Arguments, text: &str, cluster: &Document) -> Result<Document, Problem> {
    let unusable = |text: String| arguments.unusable(text);
    if !text.trim_start().starts_with('<') {
        return crmsh::configuration(text, cluster, !arguments.prune).map_err(unusable);
    }
    let document = Document::parse(text).map_err(|error| unusable(error.to_string()))?;
    let root = document.root();
    match document.name(root) {
        "cib" => Ok(document),
        "configuration" => {
            let mut cib = Document::new("cib");
            let top = cib.root();
            cib.import(top, None, &document, root);
            Ok(cib)
        }
        other => Err(unusable(format!("it begins with <{other}>, but <cib> or <configuration> is expected"))),
    }
}

fn line(it: &Difference) -> String {
    let (mark, paint) = match it.what {
        What::Added => ('+', Colour::Green),
        What::Removed => ('-', Colour::Red),
        What::Setting { .. } => ('~', Colour::Yellow),
    };
    let text = format!("{mark} {}", view::plain::plain(&it.to_string()));
    if colour::wanted() { colour::paint(paint, &text) } else { text }
}
