//! `systole incidents`: what happened, why, and how long services were down (`docs/operate/incidents.md`).

use std::process::ExitCode;

use client::Client;
use commands::colour::{self, Colour};
use commands::past::report::{self, Report};
use commands::past::{self, Past};
use commands::source::{Kind, Source, open_report};
use commands::{Cause, Problem, clock, exit, pacemaker, plain};
use view::incidents::{Incident, Outage};

use crate::format::{Format, Saved};

/// So many of the newest decisions get full reasons.
const EXPLAINED: usize = 50;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole incidents --since '12h ago'     on a node, under Systole or Pacemaker\n  systole incidents report.tar.bz2        from crm_report, crm report or sos report\n  systole incidents /var/lib/pacemaker/pengine\n  systole incidents --json | jq '.incidents[].cause'"
)]
pub struct Arguments {
    /// The same as --xml-file
    #[arg(conflicts_with = "xml_file")]
    source: Option<std::path::PathBuf>,
    /// Show only incidents from this time on: 03:10, '2026-12-24 03:10' or '20m ago'
    #[arg(long, value_name = "TIME", value_parser = clock::moment)]
    since: Option<i64>,
    /// Show only incidents up to this time
    #[arg(long, value_name = "TIME", value_parser = clock::moment)]
    until: Option<i64>,
    /// Also show changes that interrupted no service
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    saved: Saved,
    #[command(flatten)]
    format: Format,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    crate::steps::finish("incidents", show(arguments))
}

fn show(arguments: &Arguments) -> Result<(), Problem> {
    let time = |it: i64| u64::try_from(it).unwrap_or(0);
    let period = arguments.since.map_or(0, time)..=arguments.until.map_or(u64::MAX, time);
    if period.is_empty() {
        return Err(Problem::new(exit::USAGE, "--since is later than --until"));
    }
    let (past, mut client) = read(arguments.source.as_ref().or(arguments.saved.xml_file.as_ref()))?;
    let mut all = past.incidents(&period);
    let count = all.len();
    all.retain(|it| arguments.all || it.failure || !it.outages.is_empty());
    let progress = commands::progress::Progress::default();
    past::explain(&mut all, &past.context, EXPLAINED, &|text| progress.show(text), |name, time| {
        match &mut client {
            Some(client) => xml::Document::parse_owned(client.plan_input(name).ok()?).ok(),
            None => past.input(name, time),
        }
    });
    drop(progress);
    let from = past.events.first().map(|it| it.time_ms);
    if arguments.format.is_json() {
        let end = from.map(|_| past.context.end_ms);
        println!(
            "{:#}",
            serde_json::json!({ "from_ms": from, "to_ms": end, "unknown": past.unknown, "incidents": all })
        );
        return Ok(());
    }
    all.iter().for_each(print);
    match (from, count - all.len()) {
        (None, _) => println!("The source has no record of what the cluster did."),
        (Some(from), others) => {
            let others = if others > 0 {
                format!(" --all shows {others} more that interrupted nothing.")
            } else {
                String::new()
            };
            let (zone, plural) =
                (jiff::Zoned::now().strftime("%Z").to_string(), if all.len() == 1 { "" } else { "s" });
            println!(
                "{} incident{plural}. The record is from {} to {} {zone}.{others}",
                all.len(),
                moment(from),
                moment(past.context.end_ms)
            );
        }
    }
    past.unknown.iter().for_each(|it| println!("Unknown: {}", plain(it)));
    Ok(())
}

/// With the daemon, if the events are from it.
fn read(path: Option<&std::path::PathBuf>) -> Result<(Past, Option<Client>), Problem> {
    let now = jiff::Timestamp::now().as_millisecond().unsigned_abs();
    if let Some(path) = path {
        let report = if report::is_report(path) { open_report(path)? } else { Report::of_input(path)? };
        if report.is_empty() {
            return Err(Problem::new(
                exit::NO_INPUT,
                format!("{} contains no CIB, scheduler input or log", path.display()),
            ));
        }
        return Ok((Past::of_report(report, None), None));
    }
    match Source::open(None) {
        Ok(Source { kind: Kind::Pacemaker, document, .. }) => Ok((Past::beside_pacemaker(&document), None)),
        Ok(mut source) => {
            let mut client = Client::connect(Client::default_socket())?;
            let mut past = Past::of_events(
                Client::connect(Client::default_socket())?.past_events()?.0,
                Some(&source.document),
                now,
            );
            past.context.detection_ms = client.status()?.failover.map(|it| it.token_ms + it.consensus_ms);
            past.context.changes =
                source.session().map(commands::Session::history).unwrap_or_default().into();
            Ok((past, Some(client)))
        }
        // a fenced host may have come back without its cluster manager
        Err(problem) if problem.cause == Cause::NotRunning => {
            let paths = commands::place::node_paths();
            let files = [paths.state, paths.cib, paths.plans].into_iter().chain(pacemaker::records());
            let mut past = Past::of_report(Report::of_host(&Vec::from_iter(files)), None);
            past.unknown.push("what has happened since the cluster stopped on this host".to_owned());
            if past.events.is_empty() { Err(problem) } else { Ok((past, None)) }
        }
        Err(problem) => Err(problem),
    }
}

fn moment(time_ms: u64) -> String {
    format!("{} {}", clock::day(time_ms), clock::time_of_day(time_ms).split('.').next().unwrap_or_default())
}

fn print(incident: &Incident) {
    let paint =
        |colour, text: &str| if colour::wanted() { colour::paint(colour, text) } else { text.to_owned() };
    let title = format!("{}  {}", moment(incident.time_ms), plain(&incident.cause));
    println!("{}", paint(if incident.failure { Colour::Red } else { Colour::Bold }, &title));
    incident.evidence.iter().flat_map(|it| it.lines()).for_each(|line| println!("    | {}", plain(line)));
    for step in &incident.steps {
        let time = moment(step.time_ms);
        let time = time.strip_prefix(&format!("{} ", clock::day(incident.time_ms))).unwrap_or(&time);
        let changes = Vec::from_iter(step.changes.iter().map(|it| plain(it))).join("\n                     ");
        let text =
            if changes.is_empty() { plain(&step.text).into_owned() } else { format!("decided: {changes}") };
        println!(
            "  {}  {}",
            paint(Colour::Dim, time),
            if step.failure { paint(Colour::Yellow, &text) } else { text }
        );
    }
    if incident.more > 0 {
        println!("  and {} more steps", incident.more);
    }
    if incident.open {
        println!("  The record ends before the cluster became idle.");
    }
    incident.outages.iter().for_each(|it| println!("  Downtime: {}", plain(&outage(it))));
    incident.prevention.iter().for_each(|it| println!("  -> {}", plain(it)));
    println!();
}

fn outage(it: &Outage) -> String {
    match &it.to {
        Some(to) if *to == it.from => format!("{} was {}, on {to}", it.service, it.length),
        Some(to) => format!("{} was {}, and went from {} to {to}", it.service, it.length, it.from),
        None => format!("{} is {}; it last ran on {}", it.service, it.length, it.from),
    }
}
