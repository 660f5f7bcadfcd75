//! Makes one record of the events of any number of Systole's nodes.
//!
//! An event states its daemon, its membership view and the number of its delivery in that view. Equal events, their order
//! (`order`), the sides of a split (`sides`) and gaps (`coverage`) follow from that; clocks give the durations (`clocks`). For
//! the events of releases before 0.6.0, `legacy` estimates what they do not state.

mod clocks;
mod convert;
mod coverage;
mod facts;
mod legacy;
mod order;
mod runs;
mod sides;

use std::collections::BTreeSet;

use api::Event;
use api::events::Data;

use self::runs::{Entry, Run, Runs};
use super::Context;
use super::record::{Fact, Record};

/// A smaller difference between two clocks, in milliseconds, may be the delay of messages.
const MIN_SKEW: u64 = 500;

/// Hosts that keep running notice one change of the membership within so many milliseconds of each other.
const LAG: u64 = 3000;

/// A daemon notes that it is alive at this interval, in milliseconds.
const HEARTBEAT: u64 = 10_000;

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
    let runs = Runs::new(events, &Context::default());
    let mut all = Vec::from_iter(merge(&runs).into_iter().map(|it| it.entry).chain(&runs.remarks));
    all.sort_by_key(|it| it.at);
    all.into_iter().map(|it| it.event).collect()
}

/// An event with the standing of its writer.
#[derive(Clone, Copy)]
struct Witnessed<'a, 'e> {
    entry: &'a Entry<'e>,
    run: &'a Run<'e>,
    /// The cluster went on without the writer, as of this event and as of the one before.
    is_outside: bool,
    was_outside: bool,
}

fn merge<'a, 'e>(runs: &'a Runs<'e>) -> Vec<Witnessed<'a, 'e>> {
    let mut all = Vec::new();
    for run in runs.all() {
        let (mut views, mut is_outside) = (run.views.iter(), false);
        for entry in &run.entries {
            let was_outside = is_outside;
            if matches!(entry.data, Data::View(_)) {
                is_outside = views.next().is_some_and(|it| runs.is_outside(run, it));
            }
            all.extend((!entry.is_repeat).then_some(Witnessed { entry, run, is_outside, was_outside }));
        }
    }
    all.sort_by_key(|it| (it.entry.at, it.run.is_excerpt, it.entry.seen_ms));
    // the sides that a view unites describe it differently
    let mut known = BTreeSet::new();
    all.retain(|it| known.insert((it.entry.id, &it.entry.event.message)));
    all
}
