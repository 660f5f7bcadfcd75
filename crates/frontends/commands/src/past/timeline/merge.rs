//! Puts log lines, scheduler inputs and recorded operations on one clock, each event once.

use std::collections::{BTreeMap, BTreeSet};

use api::Event;
use view::incidents::Fields;

use super::Moment;
use super::sides::Aside;
use crate::clock;
use crate::past::inputs::{Rank, Snapshot};
use crate::past::report::Report;
use crate::past::{lines, log};

/// Two records of one event are at most so many milliseconds apart.
const SAME: u64 = 3000;

/// Limits the memory for logs.
const MAX_LINES: usize = 200_000;

/// A failure that is so much older than the first input, in milliseconds, has not caused it.
const OLD: u64 = 60_000;

/// The events in all logs, by time. `reference`: a time of the report, for the year.
pub(super) fn logs(
    report: &Report,
    snapshots: &[Snapshot],
    operations: &[(Rank, Event)],
    reference: Option<i64>,
    unknown: &mut Vec<String>,
) -> Vec<Event> {
    let (mut seen, mut count, mut dropped_until) = (BTreeMap::new(), 0_u64.., None);
    let mut clocks = log::read(report, reference, |line| {
        let Some(event) = lines::read(line) else { return false };
        seen.insert((line.stamp, count.next()), event);
        if seen.len() > MAX_LINES {
            dropped_until = seen.pop_first().map(|it| it.0.0).max(dropped_until);
        }
        true
    });
    clocks.calibrate(anchors(seen.iter().map(|(key, event)| (key.0, event)), snapshots, operations));
    unknown.extend(dropped_until.map(|it| {
        format!(
            "what the logs say up to {}: only their newest {MAX_LINES} events are read",
            clock::day(clocks.time_ms(it))
        )
    }));
    unknown.extend(clocks.unknown());
    let mut all = Vec::from_iter(
        seen.into_iter().map(|(key, event)| Event { time_ms: clocks.time_ms(key.0), ..event }),
    );
    all.sort_by_key(|it| it.time_ms);
    let mut known = BTreeSet::new();
    all.retain(|it| known.insert((it.time_ms, it.node.clone(), it.fields.clone(), it.message.clone())));
    all
}

/// The possible times of the lines that name an input or a recorded operation.
fn anchors<'e>(
    lines: impl Iterator<Item = (log::Stamp, &'e Event)>,
    snapshots: &[Snapshot],
    operations: &[(Rank, Event)],
) -> Vec<(log::Stamp, i64)> {
    let call =
        |it: &Event| (!it.field("call").is_empty()).then(|| format!("{} {}", identity(it), it.field("call")));
    let saved = snapshots.iter().filter_map(|it| Some((it.input.as_ref()?.name.clone(), it.rank.0)));
    let done = operations.iter().filter_map(|(_, it)| Some((call(it)?, (it.time_ms / 1000).cast_signed())));
    let (known, mut votes) = (BTreeSet::from_iter(saved.chain(done)), Vec::new());
    for (stamp, line) in lines {
        let Some(key) =
            call(line).or_else(|| (line.what() == "plan_saved").then(|| input_name(line).to_owned()))
        else {
            continue;
        };
        let times = known.range((key.clone(), i64::MIN)..=(key, i64::MAX)).take(20);
        votes.extend(times.map(|it| (stamp, it.1)));
    }
    votes
}

fn input_name(line: &Event) -> &str {
    line.field("file").split('.').next().unwrap_or_default()
}

/// An input has the time of the line about it, else the middle of its second.
pub(super) fn moments<'d>(snapshots: &'d [Snapshot], logged: &[Event]) -> Vec<Moment<'d>> {
    let saved = BTreeSet::from_iter(
        logged.iter().filter(|it| it.what() == "plan_saved").map(|it| (input_name(it), it.time_ms)),
    );
    let mut all: Vec<Moment<'d>> = Vec::new();
    for snapshot in snapshots {
        let second = snapshot.rank.0.unsigned_abs().saturating_mul(1000);
        let name = snapshot.input.as_ref().map_or("", |it| &it.name);
        let line =
            saved.range((name, second.saturating_sub(SAME))..=(name, second.saturating_add(2 * SAME))).next();
        let after = all.last().map_or(0, |it| it.time_ms + 4);
        // the time of the last CIB is that of its file, which may have been written late
        let time_ms = line.map_or_else(|| second.saturating_add(500).max(after), |it| it.1);
        all.push(Moment { time_ms, snapshot, is_logged: line.is_some() });
    }
    all.sort_by_key(|it| it.time_ms);
    all
}

/// The first input has the history of days. Only a failure that its plan reacts to belongs to the timeline.
fn is_cause(operation: &Event, first: &Moment<'_>) -> bool {
    let reactions = [
        ("recover", operation.resource()),
        ("stop", operation.resource()),
        ("demote", operation.resource()),
        ("fence", operation.field("node")),
    ];
    let reacts = reactions
        .iter()
        .any(|(verb, name)| first.snapshot.plan.iter().any(|it| it.starts_with(&format!("{verb} {name} "))));
    operation.has_failed() && reacts && operation.time_ms + OLD >= first.time_ms
}

/// What two records of one event have in common.
fn identity(event: &Event) -> String {
    let names = [
        "what", "node", "resource", "action", "failed", "target", "lost", "came", "name", "value", "version",
        "file", "text",
    ];
    names.map(|it| event.field(it)).join("\n") + &event.message
}

/// Oldest first.
pub(super) fn events(
    logged: Vec<Event>,
    mut operations: Vec<(Rank, Event)>,
    moments: &[Moment<'_>],
    aside: &Aside,
) -> Vec<Event> {
    let mut all = Merged::default();
    logged.into_iter().for_each(|event| all.add(event));
    let is_old = |it: &Event| moments.first().is_some_and(|first| !is_cause(it, first));
    let positions =
        BTreeMap::from_iter(moments.iter().enumerate().map(|(index, it)| (it.snapshot.rank, index)));
    let phases = ["demote", "stop", "migrate_to", "migrate_from", "start", "promote", "monitor"];
    let phase = |it: &Event| {
        phases
            .iter()
            .position(|action| *action == it.field("action") && !(it.has_failed() && *action == "monitor"))
    };
    operations
        .sort_by_cached_key(|(rank, it)| (it.time_ms, *rank, phase(it), it.number("call"), identity(it)));
    for (rank, mut event) in operations {
        let Some(index) = positions.get(&rank).copied() else { continue };
        let (before, first) = (index.checked_sub(1).map(|it| moments[it].time_ms), moments[index].time_ms);
        if all.complete(&event)
            || aside.covers(event.field("node"), event.time_ms)
            || index == 0 && is_old(&event)
        {
            continue;
        }
        // it has ended between the last input without it and the first with it
        let earliest = before.map_or(0, |it| it + 1).min(first.saturating_sub(3));
        event.time_ms = if event.time_ms == 0 {
            first.saturating_sub(3)
        } else {
            event.time_ms.clamp(earliest, first.saturating_sub(3))
        };
        all.events.push(event);
    }
    all.events.sort_by_key(|it| it.time_ms);
    all.events
}

#[derive(Default)]
struct Merged {
    events: Vec<Event>,
    /// Their positions, by identity and time.
    known: BTreeMap<(String, u64), usize>,
}

impl Merged {
    fn add(&mut self, event: Event) {
        if !self.complete(&event) {
            self.known.insert((identity(&event), event.time_ms), self.events.len());
            self.events.push(event);
        }
    }

    /// Adds the details to another record of the same event, if there is one.
    fn complete(&mut self, event: &Event) -> bool {
        let key = identity(event);
        let window = match event.what() {
            "cib_changed" => OLD,
            "operation_done" => SAME,
            "fence_done" | "fence_started" => 900,
            // the order of these matters, and a repetition does no harm
            _ => return false,
        };
        let near = self.known.range(
            (key.clone(), event.time_ms.saturating_sub(window))..=(key, event.time_ms.saturating_add(window)),
        );
        let is_same = |known: &Event| {
            [known.field("call"), event.field("call")].contains(&"")
                || known.field("call") == event.field("call")
        };
        let Some(index) = near.map(|it| *it.1).find(|it| is_same(&self.events[*it])) else { return false };
        for (name, value) in &event.fields {
            self.events[index].fields.entry(name.clone()).or_insert_with(|| value.clone());
        }
        true
    }
}
