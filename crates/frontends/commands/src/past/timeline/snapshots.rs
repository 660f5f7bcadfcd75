//! Adds the scheduler inputs to the entries. Where the DC's log is missing, their differences stand in for its messages.

use std::collections::{BTreeMap, BTreeSet};

use view::incidents::Context;
use view::incidents::record::{Change, Outcome, Verb};

use super::entry::Entry;
use super::logs::Hosts;
use super::runs::Runs;
use super::sides;
use crate::past::inputs::{Digest, NodeState, Rank, Recorded, Snapshot};
use crate::past::messages::Message;

/// The most by which the times in a CIB and in a log may disagree, in milliseconds.
pub(super) const DISAGREEMENT: u64 = 120_000;

/// The history rounds both the beginning and the length of an operation down to seconds.
const ROUNDING: u64 = 1999;

/// The time of an input is rounded down to seconds.
const REST_OF_SECOND: u64 = 999;

/// A cluster that has done nothing for so many milliseconds is idle, even if results of its plan are missing.
const QUIET: u64 = 3000;

/// The most inputs in a row that are recognised as those of the other side of a split.
const MAX_FOREIGN: usize = 200;

/// The order of operations that ended in the same second.
const PHASES: [&str; 7] = ["demote", "stop", "migrate_to", "migrate_from", "start", "promote", "monitor"];

/// A snapshot on the common clock.
#[derive(Clone, Copy)]
struct Moment<'d> {
    snapshot: &'d Snapshot,
    time_ms: u64,
    is_logged: bool,
}

/// `last_ms`: the time of the CIB at the end of the source.
pub(super) fn add(
    entries: &mut Vec<Entry>,
    digest: &mut Digest,
    last_ms: Option<u64>,
    runs: &Runs,
    hosts: &Hosts,
    context: &Context,
) {
    let mut history: BTreeMap<Rank, Vec<Recorded>> = BTreeMap::new();
    std::mem::take(&mut digest.operations)
        .into_values()
        .for_each(|it| history.entry(it.rank).or_default().push(it));
    let moments = moments(entries, &digest.snapshots, last_ms, hosts);
    let logs_attributes =
        entries.iter().any(|it| matches!(it.message, Message::Attribute { before: Some(_), .. }));
    let mut added = Vec::new();
    for (position, now) in moments.iter().enumerate() {
        let before = now.predecessor(&moments[..position]);
        let results = results(history.remove(&now.snapshot.rank).unwrap_or_default(), before, now, hosts);
        let is_next = before.is_some_and(|it| {
            results.iter().all(|result| it.explains(result, context))
                && (it.is_logged || it.leads_to(now, &results))
        });
        let is_covered = now.is_logged || runs.covers(&now.snapshot.dc, now.time_ms);
        if let Some(before) = before.filter(|it| !it.is_logged) {
            added.extend(fencing(&before, now, &results));
        }
        // Pacemaker saves no input after a transition that went well
        let done_ms = before.map_or(now.time_ms, |it| {
            results
                .iter()
                .filter(|it| changed(it).is_some())
                .fold(it.time_ms, |last, it| last.max(it.time_ms))
        });
        let when_done = |message| Entry { time_ms: done_ms, earliest_ms: done_ms, ..now.entry(message) };
        let was_idle = before.is_some_and(|it| !it.is_logged && it.ends_before(now, &results, done_ms));
        added.extend(results);
        added.extend(was_idle.then(|| when_done(Message::Idle)));
        let mut messages = vec![Message::Snapshot { position, is_next }];
        if !is_covered && (now.snapshot.input.is_some() || runs.nodes().next().is_none()) {
            let (left, others): (Vec<_>, Vec<_>) = members(before.map(|it| it.snapshot), now.snapshot)
                .into_iter()
                .partition(|it| matches!(it, Message::Gone(_)));
            added.extend(left.into_iter().map(when_done));
            messages.extend(others);
        }
        if let Some(before) = before.filter(|_| is_next && !(is_covered && logs_attributes)) {
            messages.extend(attributes(before.snapshot, now.snapshot));
        }
        if let Some(input) = now.snapshot.input.as_ref().filter(|_| !now.is_logged) {
            messages.push(Message::Calculated { input: input.name.clone(), snapshot: Some(position) });
            messages.extend(now.targets().map(|it| Message::FenceRequested { target: it.into(), by: None }));
            messages.extend(now.snapshot.plan.is_empty().then_some(Message::Idle));
        }
        added.extend(messages.into_iter().map(|it| now.entry(it)));
    }
    entries.extend(added);
    entries.sort_by_cached_key(|it| (it.time_ms, it.is_logged));
}

/// An input has the time of the line about it, which gets its position, or else the end of its second.
fn moments<'d>(
    entries: &mut [Entry],
    snapshots: &'d [Snapshot],
    last_ms: Option<u64>,
    hosts: &Hosts,
) -> Vec<Moment<'d>> {
    let lines =
        BTreeSet::from_iter(entries.iter().enumerate().filter_map(|(position, it)| match &it.message {
            Message::Calculated { input, .. } => Some((input.clone(), it.time_ms, position)),
            _ => None,
        }));
    let mut all: Vec<Moment<'d>> = Vec::new();
    for (index, snapshot) in snapshots.iter().enumerate() {
        let after = all.last().map_or(0, |it| it.time_ms + 1);
        let Some(input) = &snapshot.input else {
            all.push(Moment { snapshot, time_ms: last_ms.unwrap_or(0).max(after), is_logged: false });
            continue;
        };
        let second = hosts.corrected(&snapshot.dc, input.time.unsigned_abs().min(u32::MAX.into()) * 1000);
        let key = |time_ms| (input.name.clone(), time_ms, 0);
        let same = lines.range(key(second.saturating_sub(DISAGREEMENT))..key(second + DISAGREEMENT));
        // each node numbers its own files
        let is_own =
            |host: &str| host == snapshot.dc || snapshot.dc.is_empty() || !snapshot.nodes.contains_key(host);
        let line = same.filter(|it| is_own(&entries[it.2].host)).min_by_key(|it| it.1.abs_diff(second));
        if let Some(Message::Calculated { snapshot, .. }) = line.map(|it| &mut entries[it.2].message) {
            *snapshot = Some(index);
        }
        all.push(Moment {
            snapshot,
            time_ms: line.map_or((second + REST_OF_SECOND).max(after), |it| it.1),
            is_logged: line.is_some(),
        });
    }
    all
}

impl Moment<'_> {
    /// The input that this one follows from. In a split, the other side's inputs lie between them.
    fn predecessor(&self, earlier: &[Self]) -> Option<Self> {
        let misses = |one: &Self, other: &Self| {
            one.snapshot.nodes.get(&other.snapshot.dc).is_some_and(|it| !it.is_online)
        };
        let count = earlier.iter().rev().take(MAX_FOREIGN).take_while(|it| misses(it, self)).count();
        let (own, foreign) = earlier.split_at(earlier.len() - count);
        let is_split = foreign.first().is_some_and(|other| {
            own.last()
                .into_iter()
                .chain([self])
                .any(|it| misses(it, other) && sides::is_split(it.time_ms, other.time_ms))
        });
        if is_split { own.last() } else { earlier.last() }.copied()
    }

    /// Whether its transition, whose last result came at `done_ms`, was over before the next input.
    fn ends_before(&self, next: &Moment<'_>, results: &[Entry], done_ms: u64) -> bool {
        let quiet_ms = if self.is_carried_out(results) { REST_OF_SECOND } else { QUIET };
        self.targets().all(|node| next.targets().all(|it| it != node)) && done_ms + quiet_ms < next.time_ms
    }

    /// Whether the last action of each planned change has succeeded.
    fn is_carried_out(&self, results: &[Entry]) -> bool {
        let done = BTreeSet::from_iter(results.iter().filter_map(|entry| match &entry.message {
            Message::Result(it) if !it.has_failed() => {
                Some((&*it.operation.resource, &*it.operation.node, &*it.operation.action))
            }
            _ => None,
        }));
        self.snapshot.plan.iter().all(|it| {
            let action = match it.verb {
                Verb::Recover | Verb::Restart | Verb::Move => "start",
                Verb::Migrate => "migrate_from",
                verb => verb.name(),
            };
            // the history keeps only the last action on each node
            let later = match action {
                "start" => "promote",
                "demote" => "stop",
                same => same,
            };
            [action, later].iter().any(|action| done.contains(&(&it.resource, it.nodes().1, action)))
        })
    }

    fn entry(&self, message: Message) -> Entry {
        let earliest_ms = self.time_ms.saturating_sub(if self.is_logged { 0 } else { REST_OF_SECOND });
        Entry {
            time_ms: self.time_ms,
            earliest_ms,
            host: self.snapshot.dc.as_str().into(),
            message,
            is_logged: false,
        }
    }

    fn targets(&self) -> impl Iterator<Item = &str> {
        self.snapshot.plan.iter().filter(|it| it.verb == Verb::Fence).map(|it| &*it.from)
    }

    fn changes(&self, resource: &str) -> bool {
        self.snapshot.plan.iter().any(|it| it.resource == resource)
    }

    /// Whether no history was erased between the two, by a fencing or a restart of the cluster.
    fn leads_to(&self, next: &Moment<'_>, results: &[Entry]) -> bool {
        let (old, new) = (self.snapshot, next.snapshot);
        let is_staying = |it: &Snapshot| it.nodes.get(&old.dc).is_some_and(NodeState::is_staying);
        let has_restarted =
            if old.dc == new.dc { new.rank.1 < old.rank.1 } else { is_staying(old) && is_staying(new) };
        let done = BTreeSet::from_iter(results.iter().filter_map(changed));
        let mut starts = old
            .plan
            .iter()
            .filter(|it| !matches!(it.verb, Verb::Fence | Verb::Stop | Verb::Demote) && !it.is_blocked);
        // a transition that was aborted on its way, or waits for a fencing, is planned again
        let goes_on =
            self.targets().next().is_some() || old.plan.iter().any(|it| done.contains(&*it.resource));
        let unmoved = BTreeSet::from_iter(next.targets().flat_map(|node| unmoved(old, new, node)));
        // a recovery or a lost node's stop that is still due shows that its history is still there
        let is_kept = |it: &Change| it.verb == Verb::Recover || unmoved.contains(&*it.resource);
        let pending = new.plan.iter().filter(|it| goes_on || is_kept(it));
        let again = BTreeSet::from_iter(pending.map(|it| &it.resource));
        let lacks_result = starts.any(|it| !done.contains(&*it.resource) && !again.contains(&it.resource));
        !has_restarted && (!lacks_result || next.time_ms <= self.time_ms + QUIET)
    }

    /// A later start or stop that is not in its plan shows that a decision is missing.
    fn explains(&self, entry: &Entry, context: &Context) -> bool {
        changed(entry).is_none_or(|it| {
            entry.time_ms < self.time_ms || context.fence_devices.contains(it) || self.changes(it)
        })
    }
}

/// The resource that a result has started, stopped or changed in its role.
fn changed(entry: &Entry) -> Option<&str> {
    let Message::Result(it) = &entry.message else { return None };
    (it.operation.action != "monitor").then_some(&it.operation.resource)
}

/// The results that are new in a snapshot, oldest first.
fn results(
    mut new: Vec<Recorded>,
    before: Option<Moment<'_>>,
    now: &Moment<'_>,
    hosts: &Hosts,
) -> Vec<Entry> {
    new.sort_by_cached_key(|Recorded { ended, result, .. }| {
        let it = &result.operation;
        let phase = PHASES.iter().position(|action| {
            *action == it.action
                && !(*action == "monitor" && (result.has_failed() || it.interval_ms == Some(0)))
        });
        (*ended, phase, result.call, it.resource.clone(), it.node.clone())
    });
    Vec::from_iter(new.into_iter().filter_map(|Recorded { mut result, ended, length_ms, .. }| {
        let it = &result.operation;
        let second = if ended == 0 { now.time_ms } else { hosts.corrected(&it.node, ended * 1000) };
        let is_cause =
            result.has_failed() && (now.changes(&it.resource) || now.targets().any(|node| node == it.node));
        let not_before = match before {
            // the first input has the history of days
            None if is_cause && second + DISAGREEMENT >= now.time_ms => 0,
            None => return None,
            Some(before)
                if is_cause || before.changes(&it.resource) && second + DISAGREEMENT >= before.time_ms =>
            {
                before.time_ms
            }
            Some(_) => 0,
        };
        let time_ms = (second + ROUNDING).max(not_before).min(now.time_ms);
        let earliest_ms = second.min(time_ms).max(not_before.saturating_sub(ROUNDING).min(time_ms));
        result.operation.began_ms = Some(earliest_ms.saturating_sub(length_ms));
        if let Outcome::Failed(failure) = &mut result.operation.outcome {
            // it was killed at its timeout
            failure.timeout_ms = failure
                .timeout_ms
                .or((failure.has_timed_out && length_ms >= 1000).then_some(length_ms / 1000 * 1000));
        }
        Some(Entry { time_ms, earliest_ms, ..now.entry(Message::Result(Box::new(result))) })
    }))
}

/// A planned fencing has succeeded if the target's services were started elsewhere, or it is down and clean.
fn fencing(before: &Moment<'_>, now: &Moment<'_>, results: &[Entry]) -> Vec<Entry> {
    Vec::from_iter(before.targets().filter_map(|target| {
        let moved = BTreeSet::from_iter(before.snapshot.plan.iter().filter(|it| it.from == target).map(|it| &it.resource));
        let takeover = results.iter().find(|entry| {
            matches!(&entry.message, Message::Result(it) if matches!(&*it.operation.action, "start" | "promote")
                && moved.contains(&it.operation.resource) && it.operation.node != target && entry.time_ms >= before.time_ms)
        });
        let state = now.snapshot.nodes.get(target)?;
        let is_fenced = !state.is_unclean && now.snapshot.dc != target && (takeover.is_some() || !state.is_online);
        let message = Message::Fenced { target: target.into(), executor: String::new(), by: None };
        is_fenced.then(|| Entry { time_ms: takeover.map_or(now.time_ms, |it| it.time_ms), ..before.entry(message) })
    }))
}

/// The resources that both plans take from a node. A node that is gone with any of them has not completed a shutdown.
fn unmoved<'d>(before: &'d Snapshot, now: &'d Snapshot, node: &str) -> BTreeSet<&'d str> {
    let is_taken = |it: &&Change| it.from == node && it.verb != Verb::Fence && !it.is_blocked;
    let [old, new] =
        [before, now].map(|it| BTreeSet::from_iter(it.plan.iter().filter(is_taken).map(|it| &*it.resource)));
    &old & &new
}

fn members(before: Option<&Snapshot>, now: &Snapshot) -> Vec<Message> {
    let mut all = Vec::new();
    for (node, state) in &now.nodes {
        let old = before.and_then(|it| it.nodes.get(node));
        let was = |test: fn(&NodeState) -> bool| old.is_some_and(test);
        let is_cut_short = || state.is_unclean && before.is_some_and(|it| !unmoved(it, now, node).is_empty());
        if !state.is_online && (state.is_expected && !state.is_leaving || is_cut_short()) {
            all.extend((now.input.is_some() || old.is_some()).then(|| Message::Unclean(node.clone())));
        } else if !state.is_online {
            all.extend(was(|it| it.is_online && it.is_leaving).then(|| Message::Gone(node.clone())));
        } else if state.is_leaving {
            all.push(Message::Leaving(node.clone()));
        } else if !state.is_unclean && was(|it| !it.is_staying()) {
            all.extend(was(|it| it.is_online && it.is_leaving).then(|| Message::Gone(node.clone())));
            all.push(Message::Member(node.clone()));
        }
    }
    all.extend(
        (before.is_none_or(|it| it.is_quorate) != now.is_quorate).then_some(Message::Quorum(now.is_quorate)),
    );
    all
}

fn attributes(before: &Snapshot, now: &Snapshot) -> Vec<Message> {
    if before.attributes == now.attributes {
        return Vec::new();
    }
    let keys = BTreeSet::from_iter(before.attributes.keys().chain(now.attributes.keys()));
    Vec::from_iter(keys.into_iter().filter_map(|key @ (node, name)| {
        let [old, value] = [before, now].map(|it| it.attributes.get(key).cloned().unwrap_or_default());
        // a node that was leaving or was fenced comes back without its attributes
        let has_stayed = before.nodes.get(node)?.is_staying() && now.nodes.get(node)?.is_online;
        (old != value && has_stayed).then(|| Message::Attribute {
            node: node.clone(),
            name: name.clone(),
            before: Some(old),
            value,
        })
    }))
}
