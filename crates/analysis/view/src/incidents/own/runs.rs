//! The events of each node, divided into the runs of its daemon and put on one clock.

use std::collections::{BTreeMap, BTreeSet};

use api::Event;
use api::events::{Data, End, Start, View};

use crate::incidents::Context;

/// Members record one event within so many milliseconds of each other.
pub(super) const SAME_TIME: u64 = 2000;

/// A daemon records its start within so many milliseconds of connecting to Corosync.
pub(super) const STARTING: u64 = 5000;

/// A longer pause in an excerpt of a record, in milliseconds, may hide a restart.
const MAX_PAUSE: u64 = 15_000;

/// A smaller difference between two clocks, in milliseconds, may be the delay of messages.
const MIN_SKEW: u64 = 500;

/// So many common events must agree on the difference between two clocks.
const MIN_SAMPLES: usize = 3;

pub(super) struct Entry<'e> {
    pub time: u64,
    pub event: &'e Event,
    pub data: Data<'e>,
}

/// From the start of a daemon to its end. Of a node whose record is missing, there may be the part that it sent to others.
#[derive(Default)]
pub(super) struct Run<'e> {
    pub node: &'e str,
    pub entries: Vec<Entry<'e>>,
    pub views: Vec<(u64, View<'e>)>,
    /// Its first and last sign of life.
    pub from: u64,
    pub until: u64,
    /// It has not ended, according to the latest CIB.
    pub is_running: bool,
    /// Its start is on record.
    pub has_start: bool,
    /// How it ended, if it has recorded that.
    pub exit: Option<End>,
    pub has_lost_corosync: bool,
}

impl<'e> Run<'e> {
    fn new(node: &'e str, entries: Vec<Entry<'e>>) -> Run<'e> {
        let mut run = Run { node, from: entries.first().map_or(0, |it| it.time), ..Run::default() };
        for it in &entries {
            run.until = it.time;
            run.has_start |= it.is_start();
            match &it.data {
                Data::View(view) => run.views.push((it.time, view.clone())),
                Data::Exiting { end, has_lost_corosync, .. } => {
                    (run.exit, run.has_lost_corosync) = (Some(*end), *has_lost_corosync)
                }
                _ => {}
            }
        }
        Run { entries, ..run }
    }

    /// The views that were current at some time in a period.
    pub fn views_in(&self, from: u64, to: u64) -> &[(u64, View<'e>)] {
        let views = &self.views[..self.views.partition_point(|it| it.0 <= to)];
        &views[views.partition_point(|it| it.0 < from).saturating_sub(1)..]
    }

    pub fn entries_in(&self, from: u64, to: u64) -> &[Entry<'e>] {
        let entries = &self.entries[..self.entries.partition_point(|it| it.time <= to)];
        &entries[entries.partition_point(|it| it.time < from)..]
    }
}

impl Entry<'_> {
    /// Before there was an event for it, a start showed only in a node's first view.
    fn is_start(&self) -> bool {
        match &self.data {
            Data::View(view) => view.came.contains(&&*self.event.node),
            other => matches!(other, Data::Started(_)),
        }
    }
}

pub(super) struct Runs<'e> {
    /// Oldest first.
    pub of_node: BTreeMap<&'e str, Vec<Run<'e>>>,
    /// The starts of each node's daemon by their time, also those that only others have recorded.
    pub starts: BTreeMap<String, BTreeMap<u64, Start>>,
    /// See [`excerpts`].
    pub excerpts: BTreeSet<&'e str>,
    /// What is added to the times of each node.
    offsets: BTreeMap<&'e str, i64>,
}

impl<'e> Runs<'e> {
    pub fn new(events: impl IntoIterator<Item = &'e Event>, context: &Context) -> Runs<'e> {
        let mut records: BTreeMap<&str, Vec<Entry<'_>>> = BTreeMap::new();
        for event in events {
            records.entry(&event.node).or_default().push(Entry {
                time: event.time_ms,
                event,
                data: Data::of(event),
            });
        }
        for entries in records.values_mut() {
            entries.sort_by_key(|it| (it.time, it.event.sequence));
            entries.dedup_by(|one, other| one.event == other.event);
        }
        let excerpts = excerpts(&records);
        let offsets = offsets(&records, &excerpts);
        let mut runs = Runs { of_node: BTreeMap::new(), starts: BTreeMap::new(), excerpts, offsets };
        for (node, mut entries) in records {
            for it in &mut entries {
                it.time = runs.corrected(node, it.time);
                match &it.data {
                    Data::Started(start) => runs.add_start(start),
                    Data::Joined(joined) => joined.starts.iter().for_each(|it| runs.add_start(it)),
                    _ => {}
                }
            }
            let max_pause = if runs.excerpts.contains(node) { MAX_PAUSE } else { u64::MAX };
            runs.of_node
                .insert(node, divide(entries, max_pause).into_iter().map(|it| Run::new(node, it)).collect());
        }
        for (node, own) in runs.of_node.iter_mut().filter(|it| !runs.excerpts.contains(it.0)) {
            complete(own, runs.starts.entry((*node).to_owned()).or_default());
            if let Some(last) = own.last_mut().filter(|it| it.exit.is_none()) {
                let has_successor = runs.starts[*node].last_key_value().is_some_and(|it| *it.0 > last.until);
                last.is_running = !has_successor && context.nodes.get(*node) == Some(&true);
            }
        }
        runs
    }

    pub fn corrected(&self, node: &str, time: u64) -> u64 {
        time.saturating_add_signed(self.offsets.get(node).copied().unwrap_or(0))
    }

    fn add_start(&mut self, start: &Start) {
        let corrected = |time| self.corrected(&start.node, time);
        let start = Start {
            started_ms: corrected(start.started_ms),
            booted_ms: start.booted_ms.map(corrected),
            last_alive_ms: start.last_alive_ms.map(corrected),
            ..start.clone()
        };
        self.starts.entry(start.node.clone()).or_default().insert(start.started_ms, start);
    }

    /// The others can see a new daemon shortly before it records its start.
    pub fn first_sign(&self, start: &Start) -> u64 {
        let previous = self.starts.get(&start.node).and_then(|it| it.range(..start.started_ms).next_back());
        let after = start
            .last_alive_ms
            .max(previous.map(|it| *it.0))
            .unwrap_or(0)
            .max(start.started_ms.saturating_sub(STARTING));
        let arrival = |run: &Run<'_>| {
            let mut entries = run.entries_in(after.saturating_add(1), start.started_ms).iter();
            let last = entries.rfind(|it| matches!(it.data, Data::View(_) | Data::Joined(_)))?;
            matches!(&last.data, Data::View(it) if it.came.contains(&&*start.node) && !it.came.contains(&run.node)).then_some(last.time)
        };
        let runs = self.of_node.keys().filter_map(|node| self.around(node, start.started_ms).0);
        runs.filter_map(arrival).min().unwrap_or(start.started_ms)
    }

    pub fn all(&self) -> impl Iterator<Item = &Run<'e>> {
        self.of_node.values().flatten()
    }

    /// The last run of a node that had begun at this time, and the one after it.
    pub fn around(&self, node: &str, time: u64) -> (Option<&Run<'e>>, Option<&Run<'e>>) {
        let runs = self.of_node.get(node).map_or(&[][..], Vec::as_slice);
        let (before, after) = runs.split_at(runs.partition_point(|it| it.from <= time));
        (before.last(), after.first())
    }

    pub fn alive_at(&self, time: u64) -> impl Iterator<Item = &Run<'e>> {
        self.of_node
            .keys()
            .filter_map(move |node| self.around(node, time).0.filter(|it| it.until >= time || it.is_running))
    }
}

/// The nodes of which there may be only the events that they sent to others. Some kinds are never sent, and a receiver has those.
fn excerpts<'e>(records: &BTreeMap<&'e str, Vec<Entry<'e>>>) -> BTreeSet<&'e str> {
    let is_private = |it: &Entry<'_>| matches!(&*it.event.kind, "daemon" | "plan-input");
    let nodes = BTreeSet::from_iter(records.iter().filter(|it| !it.1.iter().any(is_private)).map(|it| *it.0));
    if nodes.len() < records.len() { nodes } else { BTreeSet::new() }
}

/// Sequence numbers begin again in each run, but within one they are not quite in the order of the times.
fn divide(entries: Vec<Entry<'_>>, max_pause: u64) -> Vec<Vec<Entry<'_>>> {
    let (mut runs, mut current) = (Vec::new(), Vec::<Entry<'_>>::new());
    for entry in entries {
        let has_begun = |it: &Entry<'_>| match it.data {
            Data::Other => false,
            Data::Started(_) => matches!(entry.data, Data::Started(_)),
            _ => true,
        };
        let is_break = current.last().is_some_and(|it| {
            let counts_anew = entry.event.sequence < it.event.sequence / 2;
            entry.time - it.time > if counts_anew { SAME_TIME } else { max_pause }
        });
        if is_break || entry.is_start() && current.iter().any(has_begun) {
            runs.push(std::mem::take(&mut current));
        }
        current.push(entry);
    }
    runs.push(current);
    runs
}

/// Lets the runs of a node and its recorded starts add to each other.
fn complete(runs: &mut [Run<'_>], starts: &mut BTreeMap<u64, Start>) {
    for index in 1..runs.len() {
        let [before, run] = &mut runs[index - 1..=index] else { continue };
        let recorded = run.entries.iter().find_map(|it| match &it.data {
            Data::Started(start) => {
                Some(start.started_ms.saturating_add(it.time).saturating_sub(it.event.time_ms))
            }
            _ => None,
        });
        let is_known = recorded.is_none() && starts.range(before.until..=run.from).next().is_some();
        if !run.has_start || is_known {
            continue;
        }
        let started_ms = recorded.unwrap_or(run.from);
        let start = starts.entry(started_ms).or_insert_with(|| Start {
            node: run.node.to_owned(),
            started_ms,
            ..Start::default()
        });
        before.until = before.until.max(start.last_alive_ms.unwrap_or(0).min(run.from));
        start.last_alive_ms = Some(before.until);
        let was_leaving = || {
            before
                .entries
                .iter()
                .any(|it| matches!(it.data, Data::ShutdownRequested { node, .. } if node == run.node))
        };
        if start.previous == End::Unknown {
            start.previous =
                before.exit.unwrap_or_else(|| if was_leaving() { End::Unknown } else { End::Abrupt });
        }
    }
}

/// Compares each record with the longest, by the joins and plans that occur once in both.
fn offsets<'e>(
    records: &BTreeMap<&'e str, Vec<Entry<'e>>>,
    excerpts: &BTreeSet<&str>,
) -> BTreeMap<&'e str, i64> {
    let is_mark = |it: &&Entry<'e>| match it.data {
        Data::Joined(_) | Data::Configured(_) => true,
        // transition numbers repeat, and an excerpt has what its receiver missed: there, an equal text is another plan
        Data::Planned(_) => !excerpts.contains(&*it.event.node),
        _ => false,
    };
    let marks = |entries: &[Entry<'e>]| {
        let mut times: BTreeMap<&'e str, Option<u64>> = BTreeMap::new();
        for it in entries.iter().filter(is_mark) {
            times.entry(&it.event.message).and_modify(|it| *it = None).or_insert(Some(it.time));
        }
        times
    };
    let reference = records.values().map(|it| marks(it)).max_by_key(BTreeMap::len).unwrap_or_default();
    let offset = |entries| {
        let difference = |(text, time): (&str, Option<u64>)| {
            Some((*reference.get(text)?)?.wrapping_sub(time?).cast_signed())
        };
        let mut all = Vec::from_iter(marks(entries).into_iter().filter_map(difference));
        all.sort_unstable();
        let median = *all.get(all.len() / 2)?;
        let agreeing = all.iter().filter(|it| it.abs_diff(median) <= SAME_TIME).count();
        (agreeing >= MIN_SAMPLES && median.unsigned_abs() >= MIN_SKEW).then_some(median)
    };
    records.iter().filter_map(|(node, entries)| Some((*node, offset(entries)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_that_only_have_the_same_text_do_not_shift_a_clock() {
        let is_shifted = |times: [u64; 3], is_excerpt: bool| {
            let plan = |(number, time)| {
                format!(
                    "{number}000@node1 planned transition={number}\n{time}000@node2 planned transition={number}\n"
                )
            };
            let mut events = api::events::from_text(&String::from_iter((1..).zip(times).map(plan)));
            if is_excerpt {
                events.iter_mut().find(|it| it.node == "node1").unwrap().kind = "daemon".to_owned();
            }
            !Runs::new(&events, &Context::default()).offsets.is_empty()
        };
        assert!(is_shifted([45, 46, 47], false));
        assert!(!is_shifted([45, 46, 900], false));
        assert!(!is_shifted([45, 46, 47], true));
    }
}
