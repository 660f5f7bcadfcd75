//! A configuration against storms of random faults: the verdict over many seeds, or the timeline of one.

use std::collections::BTreeMap;
use std::process::ExitCode;

use commands::Problem;
use serde_json::{Value, json};
use simulator::rehearsal::storm::Moment;
use simulator::rehearsal::{Outcome, Rehearsal, Verdict};
use view::preview::duration;

use crate::format::Format;
use crate::rehearsal::{self, report};

const USUAL_SEEDS: u32 = 100;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// Number of storms (random fault sequences) to simulate (default: 100)
    #[arg(long, value_name = "NUMBER", conflicts_with = "seed", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    seeds: Option<u32>,
    /// Simulate only this storm, and show its timeline
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,
    /// Reduce the first failing storm to the faults that make it fail, and show its timeline
    #[arg(long, alias = "minimize")]
    minimise: bool,
    #[command(flatten)]
    hosts: rehearsal::Hosts,
    #[command(flatten)]
    format: Format,
}

impl Options {
    pub fn are_given(&self) -> bool {
        self.seeds.is_some()
            || self.seed.is_some()
            || self.minimise
            || self.hosts.are_given()
            || self.format.is_json()
    }
}

/// What came of a seed.
#[derive(Debug)]
struct Storm {
    seed: u64,
    faults: Vec<String>,
    outcome: Outcome,
    timeline: Vec<Moment>,
}

impl Storm {
    fn json(&self) -> Value {
        let mut value = report::as_json(&self.outcome);
        (value["seed"], value["faults"]) = (json!(self.seed), json!(self.faults));
        if !self.timeline.is_empty() {
            let moment =
                |it: &Moment| json!({ "milliseconds": it.at, "is_fault": it.is_fault, "text": it.text });
            value["timeline"] = self.timeline.iter().map(moment).collect();
        }
        value
    }
}

pub fn run(cib: &str, known: &rehearsal::Known, options: &Options) -> Result<ExitCode, Problem> {
    let (begun, start) = rehearsal::begin(cib, known, &options.hosts)?;
    let storms = match options.seed {
        Some(seed) => vec![play(&begun, seed, options.minimise)],
        None => play_many(&begun, options),
    };
    let verdict = start.verdict_with(storms.iter().map(|storm| storm.outcome.verdict));
    if options.format.is_json() {
        let mut value = report::start_as_json(&start, verdict);
        value["storms"] = storms.iter().map(Storm::json).collect();
        println!("{value:#}");
    } else {
        let results = match &storms[..] {
            [storm] => report::lines(&storm.outcome),
            _ => [downtimes(&storms), bad_ends(&storms)].concat(),
        };
        report::print(
            &start,
            storms.iter().flat_map(timeline).chain(results).collect(),
            verdict,
            summary(&storms),
        );
    }
    Ok(report::exit_code(verdict))
}

fn play_many(begun: &Rehearsal, options: &Options) -> Vec<Storm> {
    let count = options.seeds.unwrap_or(USUAL_SEEDS) as usize;
    let brief = |own: &Rehearsal, index| Storm { timeline: Vec::new(), ..play(own, index as u64 + 1, false) };
    let mut storms = rehearsal::try_all(begun, count, brief);
    if let Some(first) =
        storms.iter_mut().find(|storm| options.minimise && storm.outcome.verdict != Verdict::Survives)
    {
        *first = play(begun, first.seed, true);
    }
    storms
}

fn play(begun: &Rehearsal, seed: u64, minimise: bool) -> Storm {
    let mut faults = begun.storm(seed);
    let mut end = begun.weather(&faults);
    if minimise && !end.is_survived() {
        faults = begun.minimise(&faults);
        end = begun.weather(&faults);
    }
    let faults = faults.iter().map(ToString::to_string).collect();
    Storm { seed, faults, outcome: end.outcome, timeline: end.timeline }
}

fn timeline(storm: &Storm) -> Vec<String> {
    if storm.timeline.is_empty() {
        return Vec::new();
    }
    let line = |Moment { at, is_fault, text }: &Moment| {
        format!("{:>7.1} s {} {text}", *at as f64 / 1000.0, if *is_fault { "*" } else { "   " })
    };
    let title = format!("Seed {} (* happens to the cluster):", storm.seed);
    [title].into_iter().chain(storm.timeline.iter().map(line)).chain([String::new()]).collect()
}

fn summary(storms: &[Storm]) -> String {
    let (all, survived) =
        (storms.len(), storms.iter().filter(|it| it.outcome.verdict == Verdict::Survives).count());
    let hint =
        if survived < all && all > 1 { " '--seed NUMBER --minimise' shows how one goes wrong." } else { "" };
    format!("Storms survived: {survived} of {all}.{hint}")
}

/// For each service how long it is down in the storms from which it comes back.
fn downtimes(storms: &[Storm]) -> Vec<String> {
    let mut times: BTreeMap<&str, Vec<(u64, u64)>> = BTreeMap::new();
    for storm in storms {
        for outage in &storm.outcome.outages {
            times.entry(&outage.service).or_default().extend(outage.time.map(|time| (time, storm.seed)));
        }
    }
    let line = |(service, mut times): (&str, Vec<(u64, u64)>)| {
        times.sort_unstable();
        let ((longest, seed), count) = (*times.last()?, times.len());
        let (median, longest, all) = (duration(times[count / 2].0), duration(longest), storms.len());
        Some(format!(
            "{service} is interrupted in {count} of {all} storms: typically for {median}, at worst for {longest} (seed {seed})"
        ))
    };
    times.into_iter().filter_map(line).collect()
}

/// Each bad end once, with the first seeds that lead to it.
fn bad_ends(storms: &[Storm]) -> Vec<String> {
    const SHOWN: usize = 5;
    let mut seeds: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for storm in storms {
        let mut end = Outcome { fencings: Vec::new(), ..storm.outcome.clone() };
        end.outages.retain(|outage| outage.time.is_none());
        for text in report::lines(&end) {
            seeds.entry(text).or_default().push(storm.seed.to_string());
        }
    }
    let line = |(text, seeds): (String, Vec<String>)| match seeds.len() {
        1 => format!("{text} (seed {})", seeds[0]),
        ..=SHOWN => format!("{text} (seeds {})", seeds.join(", ")),
        count => format!("{text} (seeds {} and {} more)", seeds[..SHOWN].join(", "), count - SHOWN),
    };
    seeds.into_iter().map(line).collect()
}
