//! `systole apply`: brings the configuration to what a file says.

use std::path::Path;
use std::process::ExitCode;

use change::catalog::Catalog;
use change::wanted::{BLANK, is_blank, reach};
use change::{Configuration, Finding, Note, Review, Severity, findings};
use cib::difference::{Difference, What, differences};
use commands::colour::{self, Colour};
use commands::files::read_file;
use commands::local_agents::LocalAgents;
use commands::{Problem, Session, clock, exit};
use xml::Document;

use crate::trial;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole apply cluster.xml --dry-run    what would be different, and what it does to services\n  systole apply cluster.crm              the language of the crm shell\n  systole apply cluster.xml --prune      also remove what the file does not have\n  cibadmin -Q | systole apply -          (nothing to do)\n\nThe file is XML (a CIB, or its configuration), what 'crm configure show' prints, or the same as YAML.\nWhat the cluster has already, under whatever ids, is not touched. Nodes, and options that the cluster writes, always stay."
)]
pub struct Arguments {
    /// The wanted configuration; '-' is standard input
    file: String,
    /// Remove resources, constraints and options that the file does not have
    #[arg(long)]
    prune: bool,
    /// End with 3 if there was nothing to do
    #[arg(long)]
    exit_code: bool,
    #[command(flatten)]
    _options: trial::Options,
}

impl Arguments {
    fn unusable(&self, reason: String) -> Problem {
        Problem::new(exit::DATA, format!("{}: {reason}; nothing was changed", self.file))
    }
}

/// Ends with `--exit-code` if there was nothing to do.
const NOTHING_TO_DO: u8 = 3;

pub fn run(arguments: &Arguments) -> ExitCode {
    match apply(arguments) {
        Ok(changes) if changes.is_empty() => {
            println!("Nothing to do: the cluster has all that {} says.", arguments.file);
            ExitCode::from(if arguments.exit_code { NOTHING_TO_DO } else { 0 })
        }
        Ok(changes) => {
            changes.iter().for_each(|it| println!("{}", line(it)));
            ExitCode::SUCCESS
        }
        Err(problem) => {
            eprintln!("systole apply: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

/// What was different, and is not any more.
fn apply(arguments: &Arguments) -> Result<Vec<Difference>, Problem> {
    let text = read_file(Path::new(&arguments.file))?;
    let (changes, before, after) =
        Session::open(None)?.strict().edit("systole", |configuration: &mut Configuration| {
            let before = configuration.document.clone();
            let mut wanted = wanted(arguments, &text, &before)?;
            if arguments.prune && is_blank(&wanted) {
                return Err(arguments.unusable(format!("{BLANK}, so --prune would remove everything")));
            }
            cib::unmask::document(&before, &mut wanted)
                .map_err(|refusal| arguments.unusable(refusal.message))?;
            reach(configuration, &wanted, arguments.prune).map_err(|text| Problem::new(exit::DATA, text))?;
            refuse_errors(&before, &configuration.document)?;
            let changes = differences(&before, &configuration.document);
            if changes.is_empty() {
                configuration.document = before.clone();
            }
            Ok::<_, Problem>((changes, Configuration::new(before), configuration.clone()))
        })?;
    warnings(&before, &after).iter().for_each(|note| eprintln!("Warning: {note}"));
    Ok(changes)
}

fn warnings(before: &Configuration, after: &Configuration) -> Vec<Note> {
    let agents = LocalAgents::default();
    let mut review = Review::with_policy(severity, false).with_agents(|agent| agents.metadata(agent));
    change::checks::changes(before, after, &mut review);
    review.into_notes()
}

/// No finding is an error: `apply` has no `--force`, and [`refuse_errors`] covers what the cluster cannot run.
fn severity(finding: &Finding) -> Severity {
    use Finding::*;
    match finding {
        AgentUnavailable { .. }
        | UnknownParameter { is_generic: false, .. }
        | MissingParameter { fallback: None, .. }
        | DeprecatedParameter { .. }
        | FixedFenceAction
        | SharedValue { .. }
        | UnknownOptions { .. }
        | UnknownAction { is_built_in: false, .. }
        | InvalidValue { .. }
        | TwoDelays
        | DuplicateOperation { .. }
        | MonitorRunsOnce { .. }
        | RecurringAction { .. }
        | ShortTimeout { .. }
        | NeedsOcf { .. }
        | NoPromoteAction { .. }
        | ClonedFenceDevice
        | LastFenceDevice { .. }
        | UnreachableInBundle { .. } => Severity::Warning,
        EmptyParameter { .. }
        | UnknownParameter { .. }
        | MissingParameter { .. }
        | NotUnique { .. }
        | UnknownAction { .. }
        | UnlistedValue { .. }
        | DeprecatedRole { .. }
        | SimilarOperation { .. }
        | GroupedFenceDevice
        | InOtherGroup { .. }
        | GroupDissolved
        | NotPromotable { .. }
        | MoveOfInstances { .. } => Severity::Ignored,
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
        other => Err(unusable(format!("it begins with <{other}>, and <cib> or <configuration> is expected"))),
    }
}

/// New errors, all at once, before the cluster is asked.
fn refuse_errors(before: &Document, after: &Document) -> Result<(), Problem> {
    let errors = |document: &Document| -> Vec<String> {
        let found = findings::findings(document, clock::now()).into_iter().filter(|it| it.is_error);
        found.map(|it| it.text).collect()
    };
    let known = errors(before);
    let new: Vec<String> = errors(after).into_iter().filter(|text| !known.contains(text)).collect();
    match new.is_empty() {
        true => Ok(()),
        false => Err(Problem::new(exit::CONFIG, format!("nothing was changed:\n  {}", new.join("\n  ")))),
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
