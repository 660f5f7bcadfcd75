//! A configuration against storms of random faults: the verdict over many seeds, or the timeline of one.

use std::collections::BTreeMap;
use std::process::ExitCode;

use commands::{Problem, exit};
use serde::Serialize;
use simulator::rehearsal::Rehearsal;
use view::plain::plain;
use view::preview::duration;

use crate::format::Format;
use crate::rehearsal::{self, Interruption};
use crate::survive::text::interruption;

const USUAL_SEEDS: u32 = 100;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// How many storms are played; else 100
    #[arg(long, value_name = "NUMBER", conflicts_with = "seed", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    seeds: Option<u32>,
    /// Play this storm alone, and show its timeline
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,
    /// Leave out every fault that is not needed for a bad end, and show the timeline of the first such storm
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
#[derive(Debug, Serialize)]
struct Storm {
    seed: u64,
    survived: bool,
    faults: Vec<String>,
    outages: Vec<Interruption>,
    #[serde(skip_serializing_if = "Option::is_none")]
    runs_twice: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    timeline: Vec<Moment>,
}

#[derive(Debug, Serialize)]
struct Moment {
    milliseconds: u64,
    is_fault: bool,
    text: String,
}

pub fn run(cib: &str, options: &Options) -> Result<ExitCode, Problem> {
    let (begun, assumed) =
        rehearsal::begin(cib, &options.hosts).map_err(|text| Problem::new(exit::DATA, text))?;
    let storms = match options.seed {
        Some(seed) => vec![play(&begun, seed, options.minimise)],
        None => play_many(&begun, options),
    };
    let not_running = rehearsal::not_running(&begun);
    if options.format.is_json() {
        println!(
            "{:#}",
            serde_json::json!({ "assumed": assumed, "not_running": not_running, "storms": storms })
        );
    } else {
        let idle = not_running
            .iter()
            .map(|(id, why)| format!("{id} does not run although nothing has failed: {why}"));
        let assumed = assumed.iter().map(|text| format!("Assumed: {text}"));
        let lines = idle.chain(storms.iter().flat_map(timeline)).chain(verdict(&storms)).chain(assumed);
        lines.for_each(|line| println!("{}", plain(&line)));
    }
    Ok(ExitCode::from(if storms.iter().all(|storm| storm.survived) { 0 } else { exit::ERROR }))
}

fn play_many(begun: &Rehearsal, options: &Options) -> Vec<Storm> {
    let count = options.seeds.unwrap_or(USUAL_SEEDS) as usize;
    let brief = |own: &Rehearsal, index| Storm { timeline: Vec::new(), ..play(own, index as u64 + 1, false) };
    let mut storms = rehearsal::try_all(begun, count, "storms", brief);
    if let Some(first) = storms.iter_mut().find(|storm| options.minimise && !storm.survived) {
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
    let survived = end.is_survived();
    let cause =
        if begun.is_fencing() { "this must never happen, please report it" } else { "fencing is off" };
    let runs_twice = end.cluster.violations().first().map(|violation| format!("{violation}: {cause}"));
    // such a storm was not played to its end
    let outages =
        if runs_twice.is_some() { Vec::new() } else { rehearsal::interruptions(&end.cluster, end.outages) };
    let timeline = end.timeline.into_iter().map(|it| Moment {
        milliseconds: it.at,
        is_fault: it.is_fault,
        text: it.text,
    });
    let faults = faults.iter().map(ToString::to_string).collect();
    Storm { seed, survived, faults, outages, runs_twice, timeline: timeline.collect() }
}

fn timeline(storm: &Storm) -> Vec<String> {
    if storm.timeline.is_empty() {
        return Vec::new();
    }
    let line = |Moment { milliseconds, is_fault, text }: &Moment| {
        format!("{:>7.1} s {} {text}", *milliseconds as f64 / 1000.0, if *is_fault { "*" } else { "   " })
    };
    let title = format!("Seed {} (* happens to the cluster):", storm.seed);
    [title].into_iter().chain(storm.timeline.iter().map(line)).chain([String::new()]).collect()
}

fn verdict(storms: &[Storm]) -> Vec<String> {
    if let [storm] = storms {
        let end = if storm.survived {
            "The cluster survives this storm."
        } else {
            "The cluster does not survive this storm."
        };
        let twice = storm.runs_twice.iter().map(|text| format!("RUNS TWICE: {text}"));
        return twice.chain(storm.outages.iter().map(interruption)).chain([end.to_owned()]).collect();
    }
    let mut lines = downtimes(storms);
    lines.extend(bad_ends(storms));
    let (all, faults) = (storms.len(), storms.iter().map(|storm| storm.faults.len()).sum::<usize>());
    lines.push(match storms.iter().filter(|storm| !storm.survived).count() {
        0 => format!("The cluster survives all {all} storms ({faults} faults): nothing runs twice, every service comes back by itself."),
        lost => format!("The cluster does not survive {lost} of {all} storms. '--seed NUMBER --minimise' shows how one goes wrong."),
    });
    lines
}

/// For each service how long it is down in the storms from which it comes back.
fn downtimes(storms: &[Storm]) -> Vec<String> {
    let mut times: BTreeMap<&str, Vec<(u64, u64)>> = BTreeMap::new();
    for storm in storms {
        for outage in &storm.outages {
            times
                .entry(&outage.service)
                .or_default()
                .extend(outage.milliseconds.map(|time| (time, storm.seed)));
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
        let down = storm.outages.iter().filter(|outage| outage.milliseconds.is_none()).map(interruption);
        for text in down.chain(storm.runs_twice.iter().map(|text| format!("RUNS TWICE: {text}"))) {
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
