//! `systole incidents`: what happened, why, and how long services were down (`docs/operate/incidents.md`).

mod sources;

use std::process::ExitCode;

use commands::colour::{self, Colour};
use commands::{Problem, clock, exit, past, plain};
use view::incidents::{Incident, Outage};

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
    let (past, mut client) = sources::read(&paths, &period)?;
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
            serde_json::json!({ "from_ms": from, "to_ms": end, "unknown": past.unknown, "incidents": all, "sources": past.sources })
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
    sources::print(&past);
    Ok(())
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
