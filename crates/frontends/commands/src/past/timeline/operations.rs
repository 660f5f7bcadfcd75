//! Each operation once. Its node, the DC, the fail count and the CIB may all report it, or only one of them.

use std::collections::BTreeMap;

use cib::mask::Mask;
use view::incidents::record::{Change, Fact, Failure, Operation, Outcome, Verb, What};

use super::entry::{ECHO, Entry, Placed, near};
use super::sides::AT_ONCE;
use super::snapshots::DISAGREEMENT;
use crate::past::messages::Message;
use crate::past::messages::results::{self, Key, Reported, Witness};

/// So many failures of unknown time are listed.
const MAX_UNDATED: usize = 5;

/// Resource, node and action.
type Subject = (String, String, String);

struct Done {
    position: usize,
    earliest_ms: u64,
    result: Reported,
}

/// An operation that has begun.
struct Pending<'e> {
    position: usize,
    key: &'e Key,
    is_by_dc: bool,
}

struct Operations<'e> {
    entries: &'e [Entry],
    done: Vec<Done>,
    /// Positions in `done`, by subject, failure and time.
    index: BTreeMap<(Subject, bool), BTreeMap<u64, usize>>,
    /// By resource and node.
    pending: BTreeMap<(&'e str, &'e str), Pending<'e>>,
    /// When those began that the DC has gone on from, but whose node logs the result later. With the action.
    awaited: BTreeMap<(&'e str, &'e str, &'e str), u64>,
    /// When a monitor was cancelled, if it has had no result since.
    unmonitored: BTreeMap<(&'e str, &'e str), u64>,
    /// The time of the last result.
    checked: BTreeMap<(&'e str, &'e str), u64>,
}

pub(super) fn facts(entries: &[Entry], mask: &Mask, unknown: &mut Vec<String>) -> Vec<Placed> {
    let mut all = Operations {
        entries,
        done: Vec::new(),
        index: BTreeMap::new(),
        pending: BTreeMap::new(),
        awaited: BTreeMap::new(),
        unmonitored: BTreeMap::new(),
        checked: BTreeMap::new(),
    };
    entries.iter().enumerate().for_each(|(position, entry)| all.read(position, entry));
    // the less exact witnesses only add what the better ones lack
    let reports = |witness| {
        entries.iter().enumerate().filter_map(move |(position, entry)| match &entry.message {
            Message::Result(it) if it.witness == witness => Some((position, &**it)),
            _ => None,
        })
    };
    reports(Witness::History).for_each(|(position, it)| all.add_recorded(position, it));
    reports(Witness::Scheduler).for_each(|(position, it)| all.add_recalled(position, it));
    let undated = BTreeMap::from_iter(
        reports(Witness::Scheduler)
            .filter(|it| !all.has_failed(it.1, u64::MAX))
            .map(|it| (subject(it.1), it.1)),
    );
    unknown.extend(undated.into_values().take(MAX_UNDATED).filter_map(
        |Reported { operation: it, date, .. }| {
            let Outcome::Failed(Failure { reason, has_timed_out, .. }) = &it.outcome else { return None };
            let reason = if *has_timed_out { "timed out".to_owned() } else { mask.text(reason) };
            let failure = format!("{} failed on {} ({}: {reason})", it.resource, it.node, it.action);
            Some(match date {
                Some(date) => {
                    format!("what happened at {date}, when {failure}: the log only mentions that afterwards")
                }
                None => format!("when {failure}: the log only mentions that afterwards"),
            })
        },
    ));
    Vec::from_iter(all.done.into_iter().filter(|it| !it.result.was_not_run()).map(
        |Done { position, earliest_ms, result }| {
            (position, Fact { earliest_ms, ..entries[position].fact(What::Operation(result.operation)) })
        },
    ))
}

fn subject(it: &Reported) -> Subject {
    (it.operation.resource.clone(), it.operation.node.clone(), it.operation.action.clone())
}

impl<'e> Operations<'e> {
    fn read(&mut self, position: usize, entry: &'e Entry) {
        let node = entry.node();
        match &entry.message {
            Message::Began { key, is_by_dc, .. } => {
                self.begin(node, Pending { position, key, is_by_dc: *is_by_dc })
            }
            Message::Result(it) if !matches!(it.witness, Witness::History | Witness::Scheduler) => {
                self.end(position, it)
            }
            Message::Attribute { name, value, .. } if entry.is_logged => results::counted(node, name, value)
                .into_iter()
                .for_each(|it| self.add(position, entry.time_ms, it)),
            Message::Cancelled(key) => _ = self.unmonitored.insert((&key.resource, node), entry.time_ms),
            Message::TransitionDone => {
                let mut all = Vec::from_iter(std::mem::take(&mut self.pending));
                all.sort_by_key(|it| it.1.position);
                all.into_iter().for_each(|((_, node), it)| self.assume_success(position, node, &it));
            }
            Message::ResultMissing | Message::Elected => self.pending.retain(|_, it| !it.is_by_dc),
            Message::Gone(_) | Message::Fenced { .. } | Message::Started => {
                self.pending.retain(|it, _| it.1 != node)
            }
            _ => {}
        }
    }

    fn begin(&mut self, node: &'e str, new: Pending<'e>) {
        let resource = &*new.key.resource;
        if !new.is_by_dc
            && self.pending.get(&(resource, node)).is_some_and(|it| it.key.action == new.key.action)
        {
            return;
        }
        // the DC waits for these before it dispatches the new one
        let is_awaited = |on: &str, old: &Key| match on == node {
            true => old.action != new.key.action,
            false => matches!(
                (old.action, new.key.action),
                ("stop", "start") | ("demote", "promote") | ("migrate_to", "migrate_from")
            ),
        };
        // since 3.0.1, the DC logs no dispatch to its own node, only the execution
        let host = |it: &Pending<'_>| &self.entries[it.position].host;
        let follows = |old: &Pending<'_>| new.is_by_dc || old.is_by_dc && host(old) == host(&new);
        let same = self.pending.range((resource, "")..).take_while(|it| it.0.0 == resource);
        for key in
            Vec::from_iter(same.filter(|it| follows(it.1) && is_awaited(it.0.1, it.1.key)).map(|it| *it.0))
        {
            self.pending
                .remove(&key)
                .into_iter()
                .for_each(|it| self.assume_success(new.position, key.1, &it));
        }
        self.pending.insert((resource, node), new);
    }

    /// The DC's system log has only the failures of other nodes. What it goes on from has succeeded.
    fn assume_success(&mut self, position: usize, node: &'e str, pending: &Pending<'e>) {
        let Entry { time_ms: began_ms, ref host, .. } = self.entries[pending.position];
        let (resource, action) = (&*pending.key.resource, pending.key.action);
        if !pending.is_by_dc || action == "monitor" || **host == *node {
            return;
        }
        let is_own = |entry: &Entry| {
            matches!(&entry.message, Message::Result(it) if it.witness == Witness::Controller && entry.node() == node
                && it.operation.resource == resource && it.operation.action == action)
        };
        if near(&self.entries[position..], 0, 0, AT_ONCE).iter().any(is_own) {
            self.awaited.insert((resource, node, action), began_ms);
            return;
        }
        self.checked.insert((resource, node), began_ms);
        let operation =
            Operation { began_ms: Some(began_ms), ..pending.key.clone().operation(node, Outcome::Ok) };
        self.add(position, began_ms, Reported::new(Witness::Dc, operation, None));
    }

    fn end(&mut self, position: usize, reported: &'e Reported) {
        let (entry, mut result) = (&self.entries[position], reported.clone());
        let (key, operation) = ((&*reported.operation.resource, entry.node()), &mut result.operation);
        key.1.clone_into(&mut operation.node);
        if let Some(pending) = self.pending.get(&key).filter(|it| it.key.action == operation.action) {
            operation.began_ms = Some(self.entries[pending.position].time_ms);
            operation.interval_ms = operation.interval_ms.or(pending.key.interval_ms);
            self.pending.remove(&key);
        }
        operation.began_ms =
            self.awaited.remove(&(key.0, key.1, &*reported.operation.action)).or(operation.began_ms);
        // only the first run of a monitor is dispatched, and a system log lacks the cancellation before it
        let is_first = operation.began_ms.is_some() && operation.interval_ms != Some(0);
        let checked_ms = self.checked.insert(key, entry.time_ms).filter(|_| is_first);
        let cancelled_ms =
            self.unmonitored.remove(&key).or(checked_ms).filter(|_| operation.action == "monitor");
        if let Outcome::Failed(failure) = &mut operation.outcome {
            // nothing has checked it since then, as in maintenance mode
            operation.began_ms = cancelled_ms.or(operation.began_ms);
            let mut before =
                near(self.entries, position, ECHO, 0).iter().rev().filter(|it| *it.host == *key.1);
            let reason = before.find_map(|it| match &it.message {
                Message::ExitReason { key: of, reason }
                    if of.resource == key.0 && of.action == operation.action =>
                {
                    Some(reason)
                }
                _ => None,
            });
            reason.into_iter().for_each(|it| failure.reason.clone_from(it));
        }
        self.add(position, entry.time_ms, result);
    }

    /// The known results of the same kind in a period, newest first.
    fn similar(&self, result: &Reported, from_ms: u64, to_ms: u64) -> impl Iterator<Item = usize> {
        let times = self.index.get(&(subject(result), result.has_failed()));
        times.into_iter().flat_map(move |it| it.range(from_ms..=to_ms).rev().map(|it| *it.1))
    }

    fn add(&mut self, position: usize, earliest_ms: u64, result: Reported) {
        let now = self.entries[position].time_ms;
        let last = self.similar(&result, now.saturating_sub(ECHO), now).next();
        match last.filter(|it| is_echo(&self.done[*it].result, &result)) {
            Some(known) => complete(&mut self.done[known].result, &result),
            None => self.insert(Done { position, earliest_ms, result }),
        }
    }

    fn insert(&mut self, done: Done) {
        let times = self.index.entry((subject(&done.result), done.result.has_failed())).or_default();
        times.insert(self.entries[done.position].time_ms, self.done.len());
        self.done.push(done);
    }

    /// An entry of the history is the logged operation with its call id, or without ids, the one at its time.
    fn add_recorded(&mut self, position: usize, result: &Reported) {
        let entry = &self.entries[position];
        let began_ms = result.operation.began_ms.unwrap_or(entry.earliest_ms);
        // releases differ in whether the history has the beginning or the end
        let (from_ms, to_ms) = (
            began_ms.saturating_sub(AT_ONCE),
            entry.time_ms + entry.earliest_ms.saturating_sub(began_ms) + AT_ONCE,
        );
        let overlaps =
            |known: &Done| known.earliest_ms <= to_ms && from_ms <= self.entries[known.position].time_ms;
        let is_same = |known: &Done| match known.result.call {
            // a node that has restarted uses the same ids again
            Some(call) => {
                result.call == Some(call) && (known.result.witness != Witness::History || overlaps(known))
            }
            None => overlaps(known),
        };
        let same = self
            .similar(result, from_ms.saturating_sub(DISAGREEMENT), to_ms + DISAGREEMENT)
            .filter(|it| is_same(&self.done[*it]));
        match same.min_by_key(|it| self.entries[self.done[*it].position].time_ms.abs_diff(entry.earliest_ms))
        {
            Some(known) => complete(&mut self.done[known].result, result),
            None => self.insert(Done { position, earliest_ms: entry.earliest_ms, result: result.clone() }),
        }
    }

    fn has_failed(&self, result: &Reported, by_ms: u64) -> bool {
        !result.has_failed() || self.similar(result, 0, by_ms).next().is_some()
    }

    /// A failure that only the scheduler mentions is new if the decision reacts to it.
    fn add_recalled(&mut self, position: usize, result: &Reported) {
        let (now, operation) = (self.entries[position].time_ms, &result.operation);
        let reacts = |it: &Change| match it.verb {
            Verb::Recover => it.resource == operation.resource,
            Verb::Fence => {
                operation.action == "stop"
                    || it.reason.strip_suffix(" failed there").map(cib::base_name)
                        == Some(&*operation.resource)
            }
            _ => false,
        };
        let is_new = || {
            let mut later = near(self.entries, position, 0, AT_ONCE).iter();
            later.any(
                |it| matches!(&it.message, Message::Planned(it) if it.from == operation.node && reacts(it)),
            )
        };
        // an old failure is repeated beside a new one of another action
        let is_explained = || {
            ["monitor", "start", "stop", "promote", "demote"].iter().any(|action| {
                let key = ((operation.resource.clone(), operation.node.clone(), (*action).to_owned()), true);
                self.index
                    .get(&key)
                    .is_some_and(|it| it.range(now.saturating_sub(ECHO)..=now + AT_ONCE).next().is_some())
            })
        };
        let recent = self.similar(result, now.saturating_sub(ECHO), now + AT_ONCE / 2).next();
        if let Some(known) = recent {
            // the node's clock may be slightly ahead
            let done = &mut self.done[known];
            (done.position, done.earliest_ms) = (done.position.min(position), done.earliest_ms.min(now));
            complete(&mut self.done[known].result, result);
        } else if !self.has_failed(result, now) && !is_explained() && is_new() {
            self.insert(Done { position, earliest_ms: now, result: result.clone() });
        }
    }
}

/// Whether a report repeats the previous result of its kind.
fn is_echo(known: &Reported, new: &Reported) -> bool {
    let differ = |one: Option<u64>, other: Option<u64>| one.zip(other).is_some_and(|it| it.0 != it.1);
    let has_begun_again = known.witness == new.witness && new.operation.began_ms > known.operation.began_ms;
    !differ(known.call.map(u64::from), new.call.map(u64::from))
        && !differ(known.operation.interval_ms, new.operation.interval_ms)
        && !has_begun_again
        && [known.witness, new.witness] != [Witness::Controller; 2]
}

fn complete(known: &mut Reported, other: &Reported) {
    known.call = known.call.or(other.call);
    if other.witness == Witness::Controller {
        known.witness = other.witness;
    }
    let (known, other) = (&mut known.operation, &other.operation);
    known.interval_ms = known.interval_ms.or(other.interval_ms);
    known.began_ms = known.began_ms.or(other.began_ms);
    if let (Outcome::Failed(known), Outcome::Failed(other)) = (&mut known.outcome, &other.outcome) {
        known.exit_code = known.exit_code.or(other.exit_code);
        known.timeout_ms = known.timeout_ms.or(other.timeout_ms);
        known.has_timed_out |= other.has_timed_out;
        known.was_promoted |= other.was_promoted;
        if known.reason.is_empty()
            || results::is_generic(&known.reason) && !results::is_generic(&other.reason)
        {
            known.reason.clone_from(&other.reason);
        }
        // the DC calls a timeout an error
        if known.has_timed_out && results::is_generic(&known.reason) {
            known.reason.clear();
        }
    }
}
