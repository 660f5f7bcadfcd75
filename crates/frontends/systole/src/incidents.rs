//! `systole incidents`: what happened, why, and how long services were down (`docs/operate/incidents.md`).

mod json;
mod print;
mod sources;

use std::process::ExitCode;

use commands::{Problem, clock, exit, past, plain};

use self::print::moment;
use crate::format::{Format, Saved};

/// So many of the newest decisions get full reasons.
const EXPLAINED: usize = 50;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole incidents --since '12h ago'     on a node, under Systole or Pacemaker\n  systole incidents report.tar.bz2        from crm_report, crm report, sos or supportconfig\n  systole incidents node1.log node2.log\n  journalctl | systole incidents -\n  systole incidents --json | jq '.incidents[].cause'"
)]
pub struct Arguments {
    /// Logs, scheduler inputs, reports, folders or archives; - is standard input [default: this cluster]
    #[arg(value_name = "SOURCE")]
    sources: Vec<std::path::PathBuf>,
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
    let paths = Vec::from_iter(arguments.saved.xml_file.iter().chain(&arguments.sources).map(|it| &**it));
    let (past, mut session) = sources::read(&paths, &period)?;
    let mut all = past.incidents(&period);
    let count = all.len();
    all.retain(|it| arguments.all || it.is_notable());
    let progress = commands::progress::Progress::default();
    past::explain(&mut all, &past.context, EXPLAINED, &|text| progress.show(text), |name, time| {
        match &mut session {
            Some(session) => xml::Document::parse_owned(session.client().ok()?.plan_input(name).ok()?).ok(),
            None => past.input(name, time),
        }
    });
    drop(progress);
    let from = past.events.first().map(|it| it.time_ms);
    let gaps =
        past.record.gaps.iter().filter(|it| it.from_ms <= *period.end() && it.to_ms >= *period.start());
    let gaps = Vec::from_iter(gaps.filter(|it| !it.is_cluster_down));
    let unknown = [print::gaps(&gaps), past.unknown.clone()].concat();
    let errors = view::incidents::unexplained(&past.record.quotes, &all, &period, &past.context);
    if arguments.format.is_json() {
        let end = from.map(|_| past.context.end_ms);
        let rest = serde_json::json!({ "from_ms": from, "to_ms": end, "unknown": unknown, "gaps": gaps, "errors": errors, "sources": past.sources });
        println!("{}", json::text(&all, &rest).map_err(|it| Problem::new(exit::ERROR, it.to_string()))?);
        return Ok(());
    }
    all.iter().for_each(print::incident);
    print::errors(&errors);
    match (from, count - all.len()) {
        (None, _) => println!("The source has no record of what the cluster did."),
        (Some(from), others) => {
            let others = if others > 0 {
                format!(" --all shows {others} more that interrupted nothing.")
            } else {
                String::new()
            };
            let (zone, plural) = (
                jiff::ZonedDateTime::now().strftime("%Z").to_string(),
                if all.len() == 1 { "" } else { "s" },
            );
            println!(
                "{} incident{plural}. The record is from {} to {} {zone}.{others}",
                all.len(),
                moment(from),
                moment(past.context.end_ms)
            );
        }
    }
    if all.iter().flat_map(|it| &it.outages).any(|it| it.unmonitored_ms > 0) {
        println!(
            "A service that had failed unnoticed since its last monitor was down for longer than is shown."
        );
    }
    unknown.iter().for_each(|it| println!("Unknown: {}", plain(it)));
    sources::print(&past);
    Ok(())
}
