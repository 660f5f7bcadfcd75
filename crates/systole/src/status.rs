//! `systole status` (chapter 5b): the cluster, and whether its nodes can be fenced.

use std::process::ExitCode;

use api::Fencing;
use change::Configuration;
use commands::outlook::Outlook;
use commands::status::screen;
use commands::{Problem, Session, colour, exit};
use view::status::monitor::Sections;
use view::why::{Cause, Facts, Glance, glance};

use crate::fencing::Overview;
use crate::format::Format;
use crate::history;
use crate::why::facts;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole status                  nodes, resources, failures\n  systole status --attributes --fail-counts\n  systole status --json | jq .problems\n  systole status --exit-code      in a script: 1 if something is wrong"
)]
pub struct Arguments {
    /// Only active resources
    #[arg(long)]
    active: bool,
    /// Also node attributes
    #[arg(short = 'A', long)]
    attributes: bool,
    /// Also failure counts
    #[arg(short = 'f', long)]
    fail_counts: bool,
    /// Instances one by one, technical words
    #[arg(short = 'R', long)]
    detail: bool,
    /// Exit with 1 if something is not as it should be
    #[arg(long)]
    exit_code: bool,
    #[command(flatten)]
    format: Format,
}

/// `systole status`.
pub fn run(arguments: &Arguments) -> ExitCode {
    let sections = Sections {
        inactive: !arguments.active,
        attributes: arguments.attributes,
        fail_counts: arguments.fail_counts,
        detail: arguments.detail,
        ..Sections::default()
    };
    match show(&sections, arguments.format.is_json()) {
        Ok(glance) if arguments.exit_code && !glance.is_well() => ExitCode::from(exit::ERROR),
        Ok(_) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole status: {problem}");
            if host::Places::system().removed().exists() {
                eprintln!(
                    "This host was removed from its cluster, and stays down until 'systole cluster join --force'."
                );
            }
            ExitCode::from(problem.code)
        }
    }
}

/// Whether all is well, and else what is not.
pub fn at_a_glance(configuration: &Configuration, live: Option<&api::Status>) -> Glance {
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let facts = facts(&Overview::of(configuration, &cib), live);
    glance(&cib, commands::clock::now().into(), &facts)
}

/// The whole status: one connection, one reading of the CIB, one interpretation of it.
fn show(sections: &Sections, as_json: bool) -> Result<Glance, Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let live = if session.is_live() { session.client()?.status().ok() } else { None };
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let fencing = Overview::of(&configuration, &cib);
    let authors = history::authors(&mut session);
    let facts = Facts { authors, ..facts(&fencing, live.as_ref()) };
    let glance = glance(&cib, commands::clock::now().into(), &facts);
    let mut outlook = Outlook::of_cib(&cib);
    let failover = live.as_ref().and_then(|status| status.failover.as_ref());
    if as_json {
        let mut json = view::status::json::json(&outlook.status, &glance);
        if let Some(failover) = failover {
            json["failover"] = serde_json::json!(failover);
        }
        println!("{json:#}");
        return Ok(glance);
    }
    outlook.status.annotate(&glance.notes());
    let host = live.as_ref().map(|status| status.node.clone());
    let text = format!("{}\n\n{}", glance.verdict(), screen(&outlook, &configuration, sections, host));
    print!("{}", if colour::wanted() { colour::status(&text) } else { text });
    if let Some(line) = quorum(live.as_ref(), &glance) {
        println!("\nQuorum: {line}");
    }
    for problem in glance.complaints() {
        println!("\nWARNING: {problem}");
    }
    let remote = view::status::remote::lines(&outlook.status);
    if !remote.is_empty() {
        println!("\nRemote and guest nodes:");
        remote.iter().for_each(|line| println!("  * {}", view::plain::plain(line)));
    }
    let left_alone = crate::maintenance::lines(&configuration);
    if !left_alone.is_empty() {
        println!("\nMaintenance:");
        left_alone.iter().for_each(|line| println!("  * {}", view::plain::plain(line)));
    }
    show_moves(&configuration, &facts);
    if let Some(failover) = failover {
        let has_device = live.iter().flat_map(|status| &status.quorum).any(|quorum| quorum.device.is_some());
        println!("\n{}", crate::failover::lines(failover, has_device).join("\n"));
    }
    let history = live.map(|status| status.fencing).unwrap_or_default();
    show_fencing(&fencing, &outlook, &history);
    Ok(glance)
}

/// Bans and preferences that are in force, with their ends.
fn show_moves(configuration: &Configuration, facts: &Facts) {
    let mut moves = change::moves::all(configuration);
    moves.retain(|(constraint, _)| !commands::lifetime::is_over(configuration.document.element(*constraint)));
    if !moves.is_empty() {
        println!("\nMoves and bans:");
    }
    for (_, wish) in moves {
        let (resource, id) = (&wish.resource, wish.id());
        let role = if wish.promoted { " (promoted)" } else { "" };
        let way = if wish.way == change::moves::Way::Ban { "is banned from" } else { "prefers" };
        let until = wish.until.unwrap_or_else(|| format!("'pcs resource clear {resource}'"));
        let author =
            facts.authors.iter().find(|((of, _), _)| *of == id).map(|(_, author)| format!(" ({author})"));
        let line =
            format!("{resource}{role} {way} {} until {until}{}", wish.node, author.unwrap_or_default());
        println!("  * {}", view::plain::plain(&line));
    }
}

/// What Corosync says, and what is missing; nothing on the embedded bus, and nothing for a file.
fn quorum(live: Option<&api::Status>, glance: &Glance) -> Option<String> {
    let quorum = live?.quorum.as_ref()?;
    let missing = glance.problems.iter().find(|it| matches!(it.cause, Cause::NoQuorum { .. }));
    Some(match missing {
        Some(it) => format!("{}: {}", it.cause.sentence(), it.cause.remedy().command()),
        None => quorum.line(),
    })
}

/// How each node can be fenced; what is missing is said where nobody overlooks it.
fn show_fencing(overview: &Overview, outlook: &Outlook, history: &[Fencing]) {
    println!();
    for line in overview.lines(&outlook.status, history) {
        println!("{line}");
    }
    for text in overview.warnings() {
        println!("\nWARNING: {text}");
    }
}
