//! Results as text, JSON and exit codes.

use std::collections::BTreeSet;
use std::process::ExitCode;

use commands::exit;
use serde_json::{Value, json};
use simulator::rehearsal::{Outage, Outcome, Start, Verdict};
use view::plain::plain;
use view::preview::duration;

const EXIT_UNKNOWN: u8 = 3;

pub fn exit_code(verdict: Verdict) -> ExitCode {
    ExitCode::from(match verdict {
        Verdict::Survives => 0,
        Verdict::Fails => exit::ERROR,
        Verdict::Unknown => EXIT_UNKNOWN,
    })
}

pub fn name(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Survives => "survives",
        Verdict::Fails => "fails",
        Verdict::Unknown => "unknown",
    }
}

/// The state before any failure, the results, the assumptions, and last the verdict with its reasons.
pub fn print(start: &Start, results: Vec<String>, verdict: Verdict, summary: String) {
    let down = BTreeSet::from_iter(start.down.iter().map(|id| start.named.name(id)));
    let mut seen = BTreeSet::new();
    let idle = start.not_running.iter().filter_map(|(id, why)| {
        let (name, is_down) = (start.named.name(id), start.down.contains(id));
        let text = match is_down {
            true => format!("{name} IS DOWN before any failure: {why}"),
            false if start.runs(name) => format!("{id} is not running, and is not tested: {why}"),
            false => format!("{name} is not running, and is not tested: {why}"),
        };
        seen.insert((name, is_down)).then_some(text)
    });
    let damage = start.damage.iter().map(|text| format!("DATA IS IN DANGER before any failure: {text}"));
    let head =
        damage.chain(idle).chain(doubts(start).into_iter().map(|text| format!("UNKNOWN: {text}"))).collect();
    let assumed = start.assumptions.iter().map(|text| format!("Assumed: {text}")).collect();
    let before = match (start.verdict(), down.len()) {
        (Verdict::Survives, _) => String::new(),
        (Verdict::Unknown, _) => " The starting state is uncertain.".to_owned(),
        (Verdict::Fails, 0) => " Data is in danger already.".to_owned(),
        (Verdict::Fails, 1) => " 1 service is down already.".to_owned(),
        (Verdict::Fails, count) => format!(" {count} services are down already."),
    };
    for paragraph in [head, results, assumed].into_iter().filter(|lines| !lines.is_empty()) {
        paragraph.iter().for_each(|line| println!("{}", plain(line)));
        println!();
    }
    println!("Verdict: {}.{before} {}", name(verdict), plain(&summary));
}

fn doubts(start: &Start) -> Vec<String> {
    let names = BTreeSet::from_iter(start.starting.iter().map(|id| start.named.name(id)));
    let starting =
        names.into_iter().map(|name| format!("{name} is down now; the results assume that it starts"));
    starting.chain(start.doubts.iter().cloned()).collect()
}

/// What a user would notice of an outcome, a line each.
pub fn lines(outcome: &Outcome) -> Vec<String> {
    let unknown = outcome.unknown_because.iter().map(|why| format!("UNKNOWN: {why}"));
    let fencings = outcome.fencings.iter().map(|it| match &it.by {
        Some(by) => format!("{by} fences {}", it.target),
        None => format!("{} is fenced by its watchdog", it.target),
    });
    let twice = outcome.runs_twice.iter().map(|text| format!("RUNS TWICE: {text}"));
    let simulated = fencings.chain(twice).chain(interruptions(&outcome.outages));
    let prefix = if outcome.verdict == Verdict::Unknown { "possibly: " } else { "" };
    unknown.chain(outcome.note.clone()).chain(simulated.map(|line| format!("{prefix}{line}"))).collect()
}

/// A line for each service, about the part of it that is down longest.
pub fn interruptions(outages: &[Outage]) -> Vec<String> {
    let mut longest: Vec<&Outage> = Vec::new();
    for outage in outages {
        match longest.iter_mut().find(|it| it.name == outage.name) {
            Some(known) if outage.length() > known.length() => *known = outage,
            Some(_) => {}
            None => longest.push(outage),
        }
    }
    longest.into_iter().map(interruption).collect()
}

fn interruption(it: &Outage) -> String {
    match it.time {
        Some(time) => {
            format!("{} is down for {}, then on {}", it.name, duration(time), it.nodes.join(", "))
        }
        None => format!("{} STAYS DOWN: {}", it.name, it.why.as_deref().unwrap_or_default()),
    }
}

pub fn start_as_json(start: &Start, verdict: Verdict) -> Value {
    let mut value = json!({
        "verdict": name(verdict),
        "assumed": start.assumptions,
        "not_running": start.not_running,
        "down": start.down,
        "unknown": doubts(start),
    });
    if !start.damage.is_empty() {
        value["data_in_danger"] = json!(start.damage);
    }
    value
}

pub fn as_json(outcome: &Outcome) -> Value {
    let fenced = outcome.fencings.iter().map(|it| json!({ "node": it.target, "by": it.by }));
    let mut value = json!({
        "verdict": name(outcome.verdict),
        "survived": outcome.verdict == Verdict::Survives,
        "outages": outages_as_json(&outcome.outages),
        "fenced": Value::from_iter(fenced),
    });
    for (name, text) in [
        ("runs_twice", &outcome.runs_twice),
        ("unknown_because", &outcome.unknown_because),
        ("note", &outcome.note),
    ] {
        text.iter().for_each(|text| value[name] = json!(text));
    }
    value
}

pub fn outages_as_json(outages: &[Outage]) -> Value {
    let outage = |it: &Outage| {
        let mut value =
            json!({ "service": it.service, "name": it.name, "milliseconds": it.time, "nodes": it.nodes });
        it.why.iter().for_each(|why| value["why"] = json!(why));
        value
    };
    outages.iter().map(outage).collect()
}
