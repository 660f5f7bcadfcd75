//! Backoff (rule 4.33.6). It delays an operation that has just failed on that node, and the start of a resource that keeps
//! failing there. Other operations that repeat without effect are only reported.
//!
//! Every node sees all results in the same order and counts alike, so that a new DC knows and each can tell.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Dc;
use crate::context::Context;
use crate::history::{Entry, InFlightKey};
use crate::message::ResultMessage;
use crate::{ExecutionStatus, Op, OperationKey, Severity};

/// So often in a row something is repeated without a pause if it does not fail: people change their minds.
const FREE: u32 = 10;

/// The first pause and the longest, in milliseconds.
const FIRST_PAUSE: u64 = 250;
const LONGEST_PAUSE: u64 = 10_000;

/// What comes again later than this after its pause, in milliseconds, is in no row.
const IN_A_ROW: u64 = 5_000;

/// Milliseconds for which a row is remembered: the next operation counts from when it began, and may take this long.
const KEPT: u64 = 300_000;

/// Rows are reported from this step of the backoff on, in milliseconds.
const WORTH_TELLING: u64 = 2_000;

/// One-time operations by how often they ended in a row.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Repeats {
    #[serde(with = "crate::text::pairs")]
    known: BTreeMap<InFlightKey, Repeat>,
    /// When those that are in no row any more were dropped last: that takes a look at all.
    swept: u64,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Repeat {
    times: u32,
    failed: bool,
    /// A start or promotion succeeded, and the resource has failed on that node since.
    crashed: bool,
    /// The same held for the start before.
    had_crashed: bool,
    /// The last failure counts towards a `migration-threshold`, which will end the loop.
    is_limited: bool,
    /// When the last one ended.
    ended: u64,
    told: bool,
}

impl Repeat {
    /// The step of the backoff that this row has reached, in milliseconds.
    fn step(&self) -> u64 {
        let free = if self.failed { 0 } else { FREE };
        match self.times.saturating_sub(free) {
            0 => 0,
            more => (FIRST_PAUSE << (more - 1).min(20)).min(LONGEST_PAUSE),
        }
    }

    /// How long after its end it is not begun again, in milliseconds.
    fn pause(&self) -> u64 {
        if (self.failed || self.crashed) && !self.is_limited { self.step() } else { 0 }
    }

    fn is_in_a_row(&self, begun: u64) -> bool {
        begun <= self.ended + self.step() + IN_A_ROW
    }
}

impl Repeats {
    /// Counts an operation that has just ended. True if people should hear of it now.
    fn count(&mut self, key: &InFlightKey, entry: &Entry, is_limited: bool, now: u64) -> bool {
        // instances are told of each other all the time
        if entry.operation == Op::Notify {
            return false;
        }
        // a failed monitor leads to a recovery, but a refused one leaves no trace and is ordered again
        if entry.interval > 0 && entry.status != ExecutionStatus::Refused {
            return false;
        }
        if now >= self.swept + IN_A_ROW {
            self.known.retain(|_, repeat| repeat.is_in_a_row(now.saturating_sub(KEPT)));
            self.swept = now;
        }
        let begun = now.saturating_sub(entry.executed + entry.queued);
        let failed = entry.is_failure();
        let repeat = self.known.entry(key.clone()).or_default();
        if repeat.failed != failed || !repeat.is_in_a_row(begun) {
            *repeat = Repeat::default();
        }
        let is_limited = if failed { is_limited } else { repeat.is_limited };
        let (times, had_crashed) = (repeat.times + 1, repeat.crashed);
        *repeat =
            Repeat { times, failed, crashed: false, had_crashed, is_limited, ended: now, told: repeat.told };
        let news = !repeat.told && !is_limited && repeat.step() >= WORTH_TELLING;
        repeat.told |= news;
        news
    }

    /// An operation has failed, so the next `recovery` of the resource on that node may be part of a crash loop.
    fn note_failure(&mut self, key: &InFlightKey, recovery: &Op, is_limited: bool) {
        if let Some(repeat) = self.known.get_mut(&beside(key, recovery)).filter(|repeat| !repeat.failed) {
            (repeat.crashed, repeat.is_limited) = (true, is_limited);
        }
    }

    /// With `on-fail=demote`, monitors, notifications and a demotion lie between two promotions. They continue the row.
    fn extend_promotion(&mut self, key: &InFlightKey, entry: &Entry, now: u64) {
        let begun = now.saturating_sub(entry.executed + entry.queued);
        let promotion =
            self.known.get_mut(&beside(key, &Op::Promote)).filter(|_| entry.operation != Op::Promote);
        if let Some(repeat) = promotion.filter(|it| !it.failed && it.is_in_a_row(begun)) {
            repeat.ended = now;
        }
    }

    /// Whether this is a successful step of the recovery from a crash. The start or promotion reports for the whole loop.
    fn is_recovery_step(&self, key: &InFlightKey, entry: &Entry) -> bool {
        let has_crashed = |it: &Op| self.known.get(&beside(key, it)).is_some_and(|it| it.crashed);
        !entry.is_failure() && [Op::Start, Op::Promote].iter().any(has_crashed)
    }

    /// Keeps the backoff, but leaves the report to somebody else.
    fn mute(&mut self, key: &InFlightKey) {
        self.known.entry(key.clone()).and_modify(|repeat| repeat.told = false);
    }

    /// Until when the operation must not begin again, if it must not now.
    pub fn paused_until(&self, key: &InFlightKey, now: u64) -> Option<u64> {
        let until = self.known.get(key).map(|repeat| repeat.ended + repeat.pause());
        until.filter(|until| *until > now)
    }

    /// The operations whose backoff has been reported, each with its end.
    pub fn paused(&self, now: u64) -> impl Iterator<Item = (&InFlightKey, u64)> {
        let reported = self.known.iter().filter(|(_, repeat)| repeat.told);
        reported.filter_map(move |(key, _)| Some((key, self.paused_until(key, now)?)))
    }

    /// An administrator cleaned up: they and their instances may be tried at once. Nothing stands for all.
    pub fn forget(&mut self, resources: Option<BTreeSet<&str>>) {
        let is_kept =
            |all: &BTreeSet<&str>, name: &str| !all.contains(name) && !all.contains(cib::base_name(name));
        self.known.retain(|key, _| resources.as_ref().is_some_and(|all| is_kept(all, &key.resource)));
    }

    /// What is repeated all the time, in words. `name`: of a node.
    pub fn problems(&self, now: u64, name: impl Fn(&InFlightKey) -> String) -> Vec<crate::ProblemSubject> {
        let current = |repeat: &Repeat| repeat.told && repeat.is_in_a_row(now);
        let known = self.known.iter().filter(|(_, repeat)| current(repeat));
        let problems = known.map(|(key, repeat)| crate::ProblemSubject {
            text: in_words(key, repeat, &name(key)),
            node: name(key),
            resources: vec![key.resource.clone()],
            second_copies: Vec::new(),
        });
        problems.collect()
    }
}

/// Another operation of the same resource on the same node.
fn beside(key: &InFlightKey, operation: &Op) -> InFlightKey {
    InFlightKey { key: OperationKey::new(&key.resource, operation, 0), ..key.clone() }
}

fn in_words(InFlightKey { resource, key, .. }: &InFlightKey, repeat: &Repeat, node: &str) -> String {
    let (times, seconds) = (repeat.times, repeat.step().div_ceil(1000));
    let why = format!("'systole why {resource}' shows why it is scheduled");
    if repeat.failed {
        format!(
            "{key} on {node} failed {times} times in a row: retrying with backoff, now {seconds} s; {why}"
        )
    } else if repeat.had_crashed {
        let step = if *key == OperationKey::new(resource, &Op::Start, 0) { "start" } else { "promotion" };
        format!(
            "{resource} on {node} failed after its {step} {times} times in a row: retrying with backoff, now {seconds} s. It \
             will never move by itself, because no migration-threshold applies; 'pcs resource ban {resource} {node}' moves it"
        )
    } else {
        format!("{key} on {node} was repeated without lasting effect {times} times in a row; {why}")
    }
}

impl Dc {
    /// Takes a new result. `is_first`: it ends a pending operation. `is_refused`: the interlock refuses its resource.
    pub fn count_repeat(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        is_first: bool,
        is_refused: bool,
        cx: &mut Context,
    ) {
        let entry = &result.entry;
        let is_limited = entry.is_failure()
            && result.is_counted()
            && !result.is_ignored()
            && cx.limits().with_threshold.contains(&key.resource);
        self.repeats.extend_promotion(key, entry, cx.now.monotonic);
        if entry.is_failure() && !entry.has_found() && entry.operation != Op::Start {
            let recovery = if result.on_fail.as_deref() == Some("demote") { Op::Promote } else { Op::Start };
            self.repeats.note_failure(key, &recovery, is_limited);
        }
        if !is_first || !self.repeats.count(key, entry, is_limited, cx.now.monotonic) {
            return;
        }

        if is_refused || self.repeats.is_recovery_step(key, entry) {
            self.repeats.mute(key);
        } else if let Some(repeat) = self.repeats.known.get(key) {
            let text = in_words(key, repeat, &cx.name_of_any(&key.node));
            cx.notice(Severity::Warning, text);
        }
    }

    /// These resources and their instances may be tried at once; all, if none are named.
    pub fn end_backoff(&mut self, resources: Option<BTreeSet<&str>>) {
        self.repeats.forget(resources);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_at_once_after_failures_and_late_in_a_crash_loop() {
        let pause =
            |times, failed: bool| Repeat { times, failed, crashed: !failed, ..Repeat::default() }.pause();
        assert_eq!([pause(1, true), pause(2, true), pause(3, true)], [250, 500, 1000]);
        assert_eq!([pause(10, false), pause(11, false), pause(12, false)], [0, 250, 500]);
        assert_eq!(pause(1000, true), 10_000);
    }

    #[test]
    fn there_is_no_pause_without_a_failure_or_with_a_threshold() {
        assert_eq!(Repeat { times: 1000, ..Repeat::default() }.pause(), 0);
        assert_eq!(Repeat { times: 1000, failed: true, is_limited: true, ..Repeat::default() }.pause(), 0);
    }
}
