//! `systole status` (chapter 5b): the cluster, and whether its nodes can be fenced.

use std::io::IsTerminal;
use std::process::ExitCode;

use change::Configuration;
use change::moves::{Way, Wish};
use commands::authors::Authors;
use commands::screen::{Screen, Size};
use commands::source::{Kind, NO_STATUS, Source};
use commands::{Problem, clock, colour, exit};
use view::health::{Finding, Health, Level, assess_with_status};
use view::status::monitor::{self, Sections};
use view::why::Cause;

use crate::fencing::Overview;
use crate::format::{Format, Saved};
use crate::history;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole status                  services, nodes and problems on one screen\n  systole status --full           each resource, failure and fence device\n  systole status --attributes --fail-counts\n  systole status -x report.tar.bz2\n  systole status --json | jq .problems\n  systole status --exit-code      in a script: 1 if something is wrong\n\nOutput that is not a terminal has the full layout, and so do --active, -A, -f and -R."
)]
pub struct Arguments {
    /// Show each resource, failure and fence device, in the layout of crm_mon
    #[arg(long)]
    full: bool,
    /// Show one row for each service, even if the output is not a terminal
    #[arg(long, conflicts_with_all = ["full", "active", "attributes", "fail_counts", "detail"])]
    brief: bool,
    /// Show only active resources
    #[arg(long)]
    active: bool,
    /// Show node attributes
    #[arg(short = 'A', long)]
    attributes: bool,
    /// Show fail counts
    #[arg(short = 'f', long)]
    fail_counts: bool,
    /// Show individual instances and technical details
    #[arg(short = 'R', long)]
    detail: bool,
    /// Exit with 1 if there is a problem; failover warnings do not count
    #[arg(long)]
    exit_code: bool,
    #[command(flatten)]
    saved: Saved,
    #[command(flatten)]
    format: Format,
}

impl Arguments {
    fn is_brief(&self) -> bool {
        let is_full = self.full || self.active || self.attributes || self.fail_counts || self.detail;
        self.brief || !is_full && std::io::stdout().is_terminal()
    }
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
    let as_json = arguments.format.is_json();
    match arguments.saved.open().and_then(|it| {
        if it.has_status { show(it, &sections, arguments) } else { Ok(show_configuration(it, as_json)) }
    }) {
        Ok(Level::Problem) if arguments.exit_code => ExitCode::from(exit::ERROR),
        Ok(_) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("systole status: {problem}");
            if arguments.saved.xml_file.is_none() && host::Places::system().removed().exists() {
                eprintln!(
                    "This host was removed from its cluster, and stays down until 'systole cluster join --force'."
                );
            }
            ExitCode::from(problem.code)
        }
    }
}

/// The whole status: one connection, one reading of the CIB, one interpretation of it.
fn show(mut source: Source, sections: &Sections, arguments: &Arguments) -> Result<Level, Problem> {
    let (configuration, live) = (source.configuration(), source.live());
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let mut fencing = Overview::of(&configuration, &cib);
    (fencing.manager, fencing.is_local) =
        (source.manager(), matches!(source.kind, Kind::Session(_) | Kind::Pacemaker));
    let facts = source.facts(&configuration, &cib, live.as_ref());
    let assessed = ::cluster::planner::contain_panic(|| assess_with_status(&cib, source.now, &facts));
    let (mut health, mut status) = assessed.map_err(|panic| scheduler_crash(&panic, live.as_ref()))?;
    let moves = moves_in_force(&configuration);
    // the history is long, and seldom needed
    let wants_authors = health.wants_authors() || !moves.is_empty();
    let authors = source.session().filter(|_| wants_authors).map(history::authors).unwrap_or_default();
    health.facts.authors.clone_from(&authors);
    let failover = live.as_ref().and_then(|status| status.failover.as_ref());
    let cluster = view::findings::Cluster {
        configuration: &configuration,
        cib: &cib,
        health: &health,
        now: source.now,
        has_status: true,
    };
    if arguments.format.is_json() {
        let mut json = view::status::json::json(&status, &health);
        let problems = view::findings::problems(cluster);
        json["root_causes"] =
            problems.iter().map(|it| view::status::json::root_cause(it, facts.manager)).collect();
        if let Some(failover) = failover {
            json["failover"] = serde_json::json!(failover);
        }
        if let Ok(Some(roll)) = commands::roll::Roll::of(&configuration) {
            json["roll"] = serde_json::json!(roll);
        }
        println!("{json:#}");
        return Ok(health.level());
    }
    if arguments.is_brief() {
        let manual = health
            .overrides()
            .into_iter()
            .chain(moves.iter().map(|it| short_move(it, health.name(&it.resource))));
        let roll = commands::roll::summary(&configuration, &status).filter(|_| facts.stopped_roll.is_none());
        let notes = vec![
            ("Data", health.lone_copies()),
            ("Manual", manual.collect()),
            ("Roll", Vec::from_iter(roll.map(|it| it.0))),
        ];
        let problems = &view::findings::problems(cluster);
        print!(
            "{}",
            Screen { health: &health, status: &status, problems, notes, size: Size::of_output() }.text()
        );
        return Ok(health.level());
    }
    status.annotate(&health.notes());
    let about = commands::status::facts(&configuration, live.as_ref().map(|status| status.node.clone()));
    let screen = monitor::screen(&status, &about, &health.fail_counts, &[], sections, &clock::ctime);
    let mut paragraphs = Vec::from_iter(quorum(live.as_ref(), &health).map(|line| format!("Quorum: {line}")));
    paragraphs.extend(commands::roll::summary(&configuration, &status).map(|it| it.0));
    paragraphs.extend(health.lone_copies().iter().map(|it| format!("Data: {it}.")));
    paragraphs.extend(findings("Problems", &health.problems));
    let now = clock::now().timestamp();
    let waits = health.other_waits().map(|it| item(&it.sentence(now), Some(&it.advice)));
    paragraphs
        .extend(Some(String::from_iter(waits)).filter(|it| !it.is_empty()).map(|it| format!("Waiting:{it}")));
    paragraphs.extend(findings("Cannot fail over", &health.failover_blocked));
    let is_listed = |it: &Finding| health.failover_blocked.iter().any(|other| other.cause == it.cause);
    paragraphs
        .extend(findings("Risks", &Vec::from_iter(health.risks.iter().filter(|it| !is_listed(it)).cloned())));
    paragraphs.extend(health.facts.complaints.iter().map(|it| warning(&it.text)));
    let standalone = view::findings::standalone(cluster);
    paragraphs
        .extend(standalone.map(|it| warning(format!("{}: {}", it.what, it.remedy.command(facts.manager)))));
    paragraphs.extend(health.test_command().map(|command| {
        format!(
            "Standbys are untried for {}: '{command}' tries a real start on each.",
            health.untried.join(", ")
        )
    }));
    paragraphs.extend(list("Remote and guest nodes", view::status::remote::lines(&status)));
    paragraphs.extend(list("Maintenance", crate::maintenance::lines(&configuration)));
    paragraphs.extend(list("Moves and bans", moves.iter().map(|it| move_line(it, &authors)).collect()));
    if let Some(failover) = failover {
        let has_device = live.iter().flat_map(|status| &status.quorum).any(|quorum| quorum.device.is_some());
        paragraphs.push(crate::failover::lines(failover, has_device).join("\n"));
    }
    let history = live.map(|status| status.fencing).unwrap_or_default();
    paragraphs.push(fencing.lines(&status, &history).join("\n"));
    // what is missing is said last, where nobody overlooks it
    paragraphs.extend(fencing.warnings().iter().map(warning));
    let text = match colour::wanted() {
        true => format!(
            "{}\n\n{}",
            colour::paint(colour_of(health.level()), &health.verdict()),
            colour::status(&screen)
        ),
        false => format!("{}\n\n{screen}", health.verdict()),
    };
    println!("{text}\n{}", paragraphs.join("\n\n"));
    Ok(health.level())
}

fn show_configuration(mut source: Source, as_json: bool) -> Level {
    let mut configuration = source.configuration();
    let root = configuration.document.root();
    configuration.document.child(root, "status").into_iter().for_each(|it| configuration.document.remove(it));
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let (health, status) = assess_with_status(&cib, source.now, &Default::default());
    let verdict = format!("UNKNOWN: {NO_STATUS}");
    if as_json {
        let mut json = view::status::json::json(&status, &health);
        (json["verdict"], json["level"]) = (verdict.into(), Level::Unknown.name().into());
        json["critical"] = false.into();
        ["services", "problems", "risks", "root_causes"]
            .into_iter()
            .for_each(|name| json[name] = serde_json::json!([]));
        println!("{json:#}");
        return Level::Unknown;
    }
    let line = |id| {
        let is_disabled =
            configuration.meta(id, "target-role").is_some_and(|it| it.eq_ignore_ascii_case("stopped"));
        format!(
            "{} {}{}",
            configuration.name(id),
            configuration.id(id),
            if is_disabled { " (disabled)" } else { "" }
        )
    };
    let lists = [
        list("Nodes", configuration.all_node_names()),
        list("Resources", configuration.resources().into_iter().map(line).collect()),
    ];
    let advice =
        "'systole doctor' checks its configuration. 'cibadmin --query' prints a CIB with its status."
            .to_owned();
    println!(
        "{}",
        Vec::from_iter([verdict].into_iter().chain(lists.into_iter().flatten()).chain([advice])).join("\n\n")
    );
    Level::Unknown
}

/// What the nodes report still helps if the scheduler cannot read this CIB.
fn scheduler_crash(panic: &str, live: Option<&api::Status>) -> Problem {
    let reports = live.iter().flat_map(|status| &status.problems).map(warning);
    let lines =
        [format!("the scheduler has crashed on this configuration: {panic}")].into_iter().chain(reports);
    Problem::new(exit::ERROR, Vec::from_iter(lines).join("\n"))
}

fn colour_of(level: Level) -> colour::Colour {
    match level {
        Level::Ok => colour::Colour::Green,
        Level::Unknown | Level::Warning => colour::Colour::Yellow,
        Level::Problem => colour::Colour::Red,
    }
}

fn findings(title: &str, all: &[Finding]) -> Option<String> {
    let line = |it: &Finding| {
        let names = if it.resources.is_empty() { String::new() } else { format!("{}: ", it.names()) };
        let remedy = if let Cause::Waiting { advice, .. } = &it.cause { Some(&**advice) } else { None };
        item(&(names + &it.cause.sentence()), remedy)
    };
    (!all.is_empty()).then(|| format!("{title}:{}", String::from_iter(all.iter().map(line))))
}

fn item(text: &str, remedy: Option<&str>) -> String {
    let remedy = remedy.map(|it| format!("\n    -> {}", view::plain::plain(it))).unwrap_or_default();
    format!("\n  * {}{remedy}", view::plain::plain(text))
}

fn warning(text: impl std::fmt::Display) -> String {
    format!("WARNING: {text}")
}

/// A paragraph of items under a title; none without items.
fn list(title: &str, items: Vec<String>) -> Option<String> {
    let lines: String = items.iter().map(|text| item(text, None)).collect();
    (!items.is_empty()).then(|| format!("{title}:{lines}"))
}

/// Bans and preferences that have not ended.
fn moves_in_force(configuration: &Configuration) -> Vec<Wish> {
    let is_over = |constraint| commands::lifetime::is_over(configuration.document.element(constraint));
    let all = change::moves::all(configuration).into_iter();
    all.filter(|(constraint, _)| !is_over(*constraint)).map(|(_, wish)| wish).collect()
}

fn short_move(wish: &Wish, name: &str) -> String {
    let role = if wish.promoted { " (promoted)" } else { "" };
    let way = if wish.way == Way::Ban { "is banned from" } else { "prefers" };
    format!("{name}{role} {way} {}", wish.node)
}

fn move_line(wish: &Wish, authors: &Authors) -> String {
    let (resource, id) = (&wish.resource, wish.id());
    let until = wish.until.clone().unwrap_or_else(|| format!("'pcs resource clear {resource}'"));
    let author = authors.iter().find(|((of, _), _)| *of == id).map(|(_, author)| format!(" ({author})"));
    format!("{} until {until}{}", short_move(wish, resource), author.unwrap_or_default())
}

/// What Corosync says, and what is missing; nothing on the embedded bus, and nothing for a file.
fn quorum(live: Option<&api::Status>, health: &Health) -> Option<String> {
    let quorum = live?.quorum.as_ref()?;
    let missing = health.problems.iter().find(|it| matches!(it.cause, Cause::NoQuorum { .. }));
    Some(match missing {
        Some(it) => format!("{}: {}", it.cause.sentence(), it.cause.advice(health.facts.manager)),
        None => quorum.line(),
    })
}
