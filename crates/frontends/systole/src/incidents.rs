//! `systole incidents`: what happened, why, and how long services were down (`docs/operate/incidents.md`).

mod print;

use std::process::ExitCode;

use client::Client;
use commands::past::report::{self, Report};
use commands::past::{self, Past};
use commands::source::{Kind, Source, open_report};
use commands::{Cause, Problem, clock, exit, pacemaker, plain};

use self::print::moment;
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
    let gaps =
        past.record.gaps.iter().filter(|it| it.from_ms <= *period.end() && it.to_ms >= *period.start());
    let gaps = Vec::from_iter(gaps.filter(|it| !it.is_cluster_down));
    let unknown = [print::gaps(&gaps), past.unknown.clone()].concat();
    if arguments.format.is_json() {
        let end = from.map(|_| past.context.end_ms);
        println!(
            "{:#}",
            serde_json::json!({ "from_ms": from, "to_ms": end, "unknown": unknown, "gaps": gaps, "incidents": all })
        );
        return Ok(());
    }
    all.iter().for_each(print::incident);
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
    unknown.iter().for_each(|it| println!("Unknown: {}", plain(it)));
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
            let context = view::incidents::Context {
                end_ms: now,
                detection_ms: client.status()?.failover.map(|it| it.token_ms + it.consensus_ms),
                changes: source.session().map(commands::Session::history).unwrap_or_default().into(),
                ..Default::default()
            };
            let all = Client::connect(Client::default_socket())?.cluster_events()?;
            let mut past = Past::of_events_in(context, &all.events, Some(&source.document));
            past.unknown
                .extend(all.missing.iter().map(|it| format!("the record of {}: {}", it.node, it.reason)));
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
