//! Releases before 0.6.0 recorded neither the position of an event nor when a result was seen, and 0.4.0 not how a member went.
//! This estimates them from clocks and equal texts, in memory. It is frozen: new facts belong into the events.

use std::collections::{BTreeMap, BTreeSet};

use api::events::{Data, Departure, End, MemberEnd, Operation};

use super::runs::{Entry, Run, Runs};
use super::sides::has_vanished;
use super::{LAG, MIN_SKEW};

/// Members record one event within so many milliseconds of each other.
const SAME_TIME: u64 = 2000;

/// A member that stalls, or waits for a silent one, can record an event so many milliseconds late.
const MAX_DELAY: u64 = 120_000;

/// A longer pause in an excerpt, in milliseconds, may hide a restart; a longer silence ends with the loss of a member.
const MAX_PAUSE: u64 = 20_000;

/// A daemon that is replaced is back within so many milliseconds.
const RESTART: u64 = 5000;

/// So many common events must agree on the difference between two clocks.
const MIN_SAMPLES: usize = 3;

/// So many recent events are searched, so that a flood takes linear time.
const MAX_SEARCHED: usize = 500;

/// The nodes of which there may be only the events that they sent to others. Some kinds are never sent, and a receiver has those.
fn excerpts<'e>(entries: &[Entry<'e>]) -> BTreeSet<&'e str> {
    let private = entries.iter().filter(|it| matches!(&*it.event.kind, "daemon" | "plan-input"));
    let complete = BTreeSet::from_iter(private.map(|it| &*it.event.node));
    entries
        .iter()
        .map(|it| &*it.event.node)
        .filter(|it| !complete.is_empty() && !complete.contains(it))
        .collect()
}

/// Compares each node's record with the longest, by the joins and plans that occur once in both.
pub(super) fn correct_clocks(entries: &mut [Entry<'_>]) {
    let excerpts = excerpts(entries);
    let mut marks = BTreeMap::<&str, BTreeMap<&str, Option<u64>>>::new();
    for Entry { event, data, .. } in &*entries {
        // transition numbers repeat, and an excerpt has what its receiver missed: there, an equal text is another plan
        let is_plan = matches!(data, Data::Planned(_)) && !excerpts.contains(&*event.node);
        if is_plan || matches!(data, Data::Joined(_) | Data::Configured(_)) {
            let time =
                marks.entry(&event.node).or_default().entry(&event.message).or_insert(Some(event.time_ms));
            time.take_if(|it| *it != event.time_ms);
        }
    }
    let Some(reference) = marks.values().max_by_key(|it| it.len()) else { return };
    let offsets = BTreeMap::from_iter(marks.iter().filter_map(|(node, own)| {
        let difference = |(text, time): (&&str, &Option<u64>)| {
            Some((*reference.get(text)?)?.wrapping_sub((*time)?).cast_signed())
        };
        let mut all = Vec::from_iter(own.iter().filter_map(difference));
        all.sort_unstable();
        let median = *all.get(all.len() / 2)?;
        let agreeing = all.iter().filter(|it| it.abs_diff(median) <= SAME_TIME).count();
        (agreeing >= MIN_SAMPLES && median.unsigned_abs() >= MIN_SKEW).then_some((*node, median))
    }));
    for it in entries {
        it.seen_ms = it.seen_ms.saturating_add_signed(offsets.get(&*it.event.node).copied().unwrap_or(0));
    }
}

/// Sequence numbers begin again in each run, but within one they are not quite in the order of the times.
pub(super) fn divide(mut entries: Vec<Entry<'_>>) -> Vec<Run<'_>> {
    let (excerpts, mut runs) = (excerpts(&entries), Vec::<Run<'_>>::new());
    entries.sort_by_key(|it| (&it.event.node, it.seen_ms, it.event.sequence));
    entries.dedup_by_key(|it| it.event);
    for entry in entries {
        let (node, is_excerpt) = (&*entry.event.node, excerpts.contains(&*entry.event.node));
        let has_begun = |it: &Entry<'_>| match it.data {
            Data::Other => false,
            Data::Started(_) => matches!(entry.data, Data::Started(_)),
            _ => true,
        };
        let is_next = |last: &Entry<'_>| {
            let (pause, counts_anew) =
                (entry.seen_ms - last.seen_ms, entry.event.sequence < last.event.sequence / 2);
            !(counts_anew && pause > SAME_TIME || is_excerpt && pause > MAX_PAUSE)
        };
        let goes_on = |it: &&mut Run<'_>| {
            it.node == node
                && it.entries.last().is_some_and(is_next)
                && !(entry.is_start() && it.entries.iter().any(has_begun))
        };
        match runs.last_mut().filter(goes_on) {
            Some(run) => run.entries.push(entry),
            None => runs.push(Run { node, entries: vec![entry], is_excerpt, ..Run::default() }),
        }
    }
    runs
}

/// An entry, by the positions of its run and in that, with what its writer knew.
#[derive(Clone)]
struct Sighting<'e> {
    run: usize,
    index: usize,
    members: Option<std::rc::Rc<[&'e str]>>,
}

/// Marks the repeats of events, identifies the views that unite two sides, and completes the departures.
pub(super) fn convert(runs: &mut [Run<'_>]) {
    let mut all = Vec::new();
    for (run, it) in runs.iter().enumerate() {
        let mut members = None;
        for (index, entry) in it.entries.iter().enumerate() {
            if let Data::View(view) = &entry.data {
                members = Some(view.members[..].into());
            }
            all.push(Sighting { run, index, members: members.clone() });
        }
    }
    all.sort_by_key(|it| runs[it.run].entries[it.index].seen_ms);
    mark_repeats(runs, &all);
    identify_unions(runs, &all);
    complete_departures(runs, &all);
}

fn mark_repeats(runs: &mut [Run<'_>], all: &[Sighting<'_>]) {
    // by their text: the recent events, each with the nodes that have recorded it
    let mut recent: BTreeMap<&str, Vec<(&Sighting<'_>, BTreeSet<&str>)>> = BTreeMap::new();
    for it in all {
        let entry_of = |it: &Sighting<'_>| &runs[it.run].entries[it.index];
        let (entry, node) = (entry_of(it), runs[it.run].node);
        if matches!(entry.data, Data::Started(_) | Data::Exiting { .. }) {
            continue;
        }
        let knows = |one: &Sighting<'_>, other: &Sighting<'_>| {
            one.members.as_ref().is_none_or(|it| it.contains(&runs[other.run].node))
        };
        let is_same = |first: &Sighting<'_>| {
            let (other, since) = (entry_of(first), runs[it.run].entries[0].seen_ms);
            let was_there = since <= other.seen_ms && knows(it, first);
            match entry.position.and(other.position) {
                Some(_) => entry.id == other.id,
                None => knows(first, it) && (entry.seen_ms - other.seen_ms <= SAME_TIME || was_there),
            }
        };
        let same = recent.entry(&entry.event.message).or_default();
        same.retain(|(first, _)| entry.seen_ms - entry_of(first).seen_ms <= MAX_DELAY / 2);
        same.drain(..same.len().saturating_sub(MAX_SEARCHED));
        let is_repeat = same.iter_mut().rev().any(|(first, nodes)| is_same(first) && nodes.insert(node));
        same.extend((!is_repeat).then(|| (it, [node].into())));
        runs[it.run].entries[it.index].is_repeat = is_repeat;
    }
}

/// A new daemon can record its first view before the others record the end of the old one.
fn identify_unions(runs: &mut [Run<'_>], all: &[Sighting<'_>]) {
    let views =
        Vec::from_iter(all.iter().filter(|it| matches!(runs[it.run].entries[it.index].data, Data::View(_))));
    for (position, it) in views.iter().enumerate() {
        let entry = &runs[it.run].entries[it.index];
        let earlier =
            views[..position].iter().rev().take(MAX_SEARCHED).map(|it| &runs[it.run].entries[it.index]);
        let twin = earlier.take_while(|it| entry.seen_ms - it.seen_ms <= SAME_TIME).find(|other| {
            let (Data::View(own), Data::View(view)) = (&entry.data, &other.data) else { return false };
            let is_mutual = own.came.contains(&&*other.event.node) && view.came.contains(&&*entry.event.node);
            let is_free = || {
                runs[it.run].entries[..it.index].iter().rev().take(MAX_SEARCHED).all(|it| it.id != other.id)
            };
            entry.position.and(other.position).is_none()
                && !other.is_repeat
                && own.members == view.members
                && is_mutual
                && is_free()
        });
        if let Some(id) = twin.map(|it| it.id) {
            runs[it.run].entries[it.index].id = id;
        }
    }
}

fn complete_departures(runs: &mut [Run<'_>], all: &[Sighting<'_>]) {
    // the nodes that have requested their shutdown, and whether it was dispatched
    let mut leaving: BTreeMap<&str, bool> = BTreeMap::new();
    for it in all {
        let (writer, entries) = (runs[it.run].node, &mut runs[it.run].entries);
        let (before, [entry, later @ ..]) = entries.split_at_mut(it.index) else { continue };
        let (time, raw_time) = (entry.seen_ms, entry.event.time_ms);
        match &mut entry.data {
            Data::ShutdownRequested { node, .. } => _ = leaving.entry(*node).or_default(),
            Data::ActionStarted(it) if it.operation == "shutdown" => _ = leaving.insert(it.node, true),
            Data::View(view) if entry.position.is_none() => {
                for end in &mut view.lost {
                    let mut next = later.iter().take_while(|it| it.seen_ms - time <= LAG);
                    let is_fenced =
                        next.any(|it| matches!(&it.data, Data::FenceStarted(it) if it.target == end.node));
                    if end.how == Departure::Unknown
                        && leaving.get(&*end.node).is_some_and(|it| *it || !is_fenced)
                    {
                        end.how = Departure::Left;
                    }
                    let silence = silence(before, time, &end.node).map(|it| raw_time.saturating_sub(it));
                    end.last_heard_ms = end.last_heard_ms.max(silence);
                }
                // to a node that has just started, all others seem to come
                leaving.retain(|node, _| {
                    !view.came.contains(node) || view.came.contains(&writer) && *node != writer
                });
            }
            _ => {}
        }
    }
}

/// For how many milliseconds a node had been silent at this time.
fn silence(before: &[Entry<'_>], time: u64, node: &str) -> Option<u64> {
    let recent = before.iter().rev().take(MAX_SEARCHED).take_while(|it| time - it.seen_ms <= MAX_DELAY);
    recent.take_while(|it| it.seen_ms == time || !matches!(it.data, Data::Joined(_))).find_map(|it| match &it
        .data
    {
        Data::Silence { nodes, silent_ms } if nodes.contains(&node) => {
            Some((time - it.seen_ms).saturating_add(*silent_ms))
        }
        _ => None,
    })
}

/// Whether a member of 0.4.0 that is back after so many milliseconds may have lost only its daemon.
pub(super) fn may_be_restart(end: &MemberEnd, absent_ms: u64) -> bool {
    end.how == Departure::Unknown && end.last_heard_ms.is_none() && absent_ms <= RESTART
}

/// Corosync delivers nothing while a member is silent. Since when the result in this entry may have waited.
pub(super) fn held_since(
    runs: &Runs<'_>,
    run: &Run<'_>,
    entry: &Entry<'_>,
    result: &Operation<'_>,
) -> Option<u64> {
    let time = entry.at.0;
    let began = time.saturating_sub(result.executed_ms.unwrap_or(0));
    // the writer itself may have crashed, and be back before the others have given up on it
    let launch =
        runs.launches.get(run.node).and_then(|all| all[..all.partition_point(|it| it.at < entry.at)].last());
    let crash =
        launch.map(|it| &it.start).filter(|it| it.rebooted == Some(true) && it.previous == End::Abrupt);
    let (mut since, mut limit) = (None, MAX_PAUSE);
    for it in run.split_at((time, i64::MAX)).0.iter().rev().take(MAX_SEARCHED) {
        let age = time.saturating_sub(it.at.0);
        match &it.data {
            _ if age > MAX_DELAY => break,
            Data::Planned(_) if since.is_none() && result.interval_ms == 0 && it.at.0 <= began => break,
            Data::View(_) | Data::Operation(_) | Data::Attribute { .. } if age > SAME_TIME => break,
            Data::View(view) => {
                let heard = view.lost.iter().filter(|it| has_vanished(it)).filter_map(|it| it.last_heard_ms);
                let own = crash.and_then(|it| it.last_alive_ms).filter(|_| view.came.contains(&result.node));
                let own = own.filter(|alive| it.at.0.saturating_sub(*alive) <= MAX_PAUSE);
                since = heard.map(|heard| it.corrected(heard)).chain(own).chain(since).min();
                limit = MAX_DELAY;
            }
            Data::Silence { silent_ms, .. } => {
                since = since.into_iter().chain([it.at.0.saturating_sub(*silent_ms)]).min()
            }
            _ => {}
        }
    }
    since.filter(|it| (time.saturating_sub(limit)..time).contains(it))
}

/// Whether the last recorded change of an attribute can be the one that has led to a plan of 0.4.0.
pub(super) fn is_recent(age_ms: u64) -> bool {
    age_ms <= MAX_DELAY / 2
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::incidents::Context;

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
            let runs = Runs::new(&events, &Context::default());
            runs.all().flat_map(|it| &it.entries).any(|it| it.seen_ms != it.event.time_ms)
        };
        assert!(is_shifted([45, 46, 47], false));
        assert!(!is_shifted([45, 46, 900], false));
        assert!(!is_shifted([45, 46, 47], true));
    }
}
