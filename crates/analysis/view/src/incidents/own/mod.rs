//! Makes one record of the events of any number of Systole's nodes.

mod convert;
mod coverage;
mod facts;
mod runs;
mod sides;

use std::collections::{BTreeMap, BTreeSet};

use api::Event;

use self::runs::{Entry, Run, Runs, SAME_TIME};
use super::Context;
use super::record::{Fact, Record};
use crate::events::Data;

/// A member that stalls can record an event so many milliseconds after the others.
const MAX_DELAY: u64 = 60_000;

/// So many recent events with one text are compared.
const MAX_REPEATS: usize = 100;

/// The events may be in any order, and may repeat.
pub fn record<'e>(events: impl IntoIterator<Item = &'e Event>, context: &Context) -> Record {
    let runs = Runs::new(events, context);
    let mut record = facts::translate(&runs, &merge(&runs), context);
    // a CIB that is older than the last event is outdated
    if record.facts.last().is_some_and(|it| it.time_ms < context.end_ms) {
        record.facts.extend(context.state.iter().map(|it| Fact::at(context.end_ms, it.clone())));
    }
    Record { gaps: coverage::gaps(&runs, context), ..record }
}

/// Each event once, oldest first, although all members have recorded it.
pub fn distinct<'e>(events: impl IntoIterator<Item = &'e Event>) -> Vec<&'e Event> {
    merge(&Runs::new(events, &Context::default())).iter().map(|it| it.entry.event).collect()
}

/// An event with the standing of its writer.
#[derive(Clone, Copy)]
struct Witnessed<'a, 'e> {
    entry: &'a Entry<'e>,
    run: &'a Run<'e>,
    /// The members that the writer had, if that is on record.
    members: Option<&'a [&'e str]>,
    /// The cluster went on without the writer, as of this event and as of the one before.
    is_outside: bool,
    was_outside: bool,
}

impl Witnessed<'_, '_> {
    /// Whether a later event of another node, with the same text, is the same event.
    fn is_echoed_by(&self, later: &Self) -> bool {
        let knows = |one: &Self, other: &Self| one.members.is_none_or(|it| it.contains(&other.run.node));
        let delay = later.entry.time - self.entry.time;
        let was_there = later.run.from <= self.entry.time && knows(later, self);
        knows(self, later) && (delay <= SAME_TIME || delay <= MAX_DELAY && was_there)
    }
}

fn merge<'a, 'e>(runs: &'a Runs<'e>) -> Vec<Witnessed<'a, 'e>> {
    let mut all = Vec::new();
    for run in runs.all() {
        let (mut members, mut is_outside) = (None, false);
        for entry in &run.entries {
            let was_outside = is_outside;
            if let Data::View(view) = &entry.data {
                (members, is_outside) = (Some(&view.members[..]), runs.is_outside(run, entry.time, view));
            }
            all.push(Witnessed { entry, run, members, is_outside, was_outside });
        }
    }
    all.sort_by_key(|it| it.entry.time);
    // by their text: the recent events, each with the nodes that have recorded it
    let mut recent: BTreeMap<&str, Vec<(Witnessed<'_, '_>, BTreeSet<&str>)>> = BTreeMap::new();
    all.retain(|it| {
        if matches!(it.entry.data, Data::Started(_) | Data::Exiting { .. }) {
            return true;
        }
        let same = recent.entry(&it.entry.event.message).or_default();
        same.retain(|(first, _)| it.entry.time - first.entry.time <= MAX_DELAY);
        same.drain(..same.len().saturating_sub(MAX_REPEATS));
        let is_echo =
            same.iter_mut().rev().any(|(first, nodes)| first.is_echoed_by(it) && nodes.insert(it.run.node));
        same.extend((!is_echo).then(|| (*it, [it.run.node].into())));
        !is_echo
    });
    all
}
