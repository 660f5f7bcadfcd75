//! Operations that come again and again. What fails is not repeated without a pause, and neither is what changes
//! nothing; the pauses grow. Everything else goes on meanwhile.
//!
//! Every node sees all results in the same order and counts alike, so that a new DC knows and each can tell.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::history::{Entry, InFlightKey};
use crate::{ExecutionStatus, Op};

/// So often in a row something is repeated without a pause if it does not fail: people change their minds.
const FREE: u32 = 10;

/// The first pause and the longest, in milliseconds.
const FIRST_PAUSE: u64 = 250;
const LONGEST_PAUSE: u64 = 300_000;

/// What comes again later than this after its pause, in milliseconds, is in no row.
const IN_A_ROW: u64 = 5_000;

/// Pauses from this on are reported, in milliseconds.
const WORTH_TELLING: u64 = 2_000;

/// One-time operations by how often they ended in a row.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Repeats {
    #[serde(with = "crate::text::pairs")]
    known: BTreeMap<InFlightKey, Repeat>,
    /// When those that are in no row any more were dropped last: that takes a look at all.
    swept: u64,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Repeat {
    times: u32,
    failed: bool,
    /// When the last one ended.
    ended: u64,
    told: bool,
}

impl Repeat {
    /// How long after its end it is not begun again, in milliseconds.
    fn pause(&self) -> u64 {
        let free = if self.failed { 0 } else { FREE };
        match self.times.saturating_sub(free) {
            0 => 0,
            more => (FIRST_PAUSE << (more - 1).min(20)).min(LONGEST_PAUSE),
        }
    }

    fn is_in_a_row(&self, begun: u64) -> bool {
        begun <= self.ended + self.pause() + IN_A_ROW
    }
}

impl Repeats {
    /// Counts an operation that has just ended. True if people should hear of it now.
    pub fn count(&mut self, key: &InFlightKey, entry: &Entry, now: u64) -> bool {
        // instances are told of each other all the time
        if entry.operation == Op::Notify {
            return false;
        }
        // a failed monitor leads to a recovery, but a refused one leaves no trace and is ordered again
        if entry.interval > 0 && entry.status != ExecutionStatus::Refused {
            return false;
        }
        if now >= self.swept + IN_A_ROW {
            self.known.retain(|_, repeat| repeat.is_in_a_row(now.saturating_sub(LONGEST_PAUSE)));
            self.swept = now;
        }
        let begun = now.saturating_sub(entry.executed + entry.queued);
        let failed = entry.is_failure();
        let repeat = self.known.entry(key.clone()).or_default();
        if repeat.failed != failed || !repeat.is_in_a_row(begun) {
            *repeat = Repeat::default();
        }
        *repeat = Repeat { times: repeat.times + 1, failed, ended: now, told: repeat.told };
        let news = !repeat.told && repeat.pause() >= WORTH_TELLING;
        repeat.told |= news;
        news
    }

    /// Keeps the backoff, but leaves the report to somebody else.
    pub fn mute(&mut self, key: &InFlightKey) {
        self.known.entry(key.clone()).and_modify(|repeat| repeat.told = false);
    }

    /// Until when the operation must not begin again, if it must not now.
    pub fn paused_until(&self, key: &InFlightKey, now: u64) -> Option<u64> {
        let until = self.known.get(key).map(|repeat| repeat.ended + repeat.pause());
        until.filter(|until| *until > now)
    }

    /// An administrator cleaned up: they may be tried at once. Nothing stands for all.
    pub fn forget(&mut self, resources: Option<BTreeSet<&str>>) {
        self.known.retain(|key, _| resources.as_ref().is_some_and(|all| !all.contains(&*key.resource)));
    }

    /// What is repeated all the time, in words. `name`: of a node.
    pub fn problems(&self, now: u64, name: impl Fn(&InFlightKey) -> String) -> Vec<String> {
        let current = |repeat: &Repeat| repeat.told && repeat.is_in_a_row(now);
        let known = self.known.iter().filter(|(_, repeat)| current(repeat));
        known.map(|(key, repeat)| in_words(key, repeat, &name(key))).collect()
    }

    /// The same of one operation.
    pub fn problem(&self, key: &InFlightKey, node: &str) -> String {
        self.known.get(key).map_or_else(String::new, |repeat| in_words(key, repeat, node))
    }
}

fn in_words(key: &InFlightKey, repeat: &Repeat, node: &str) -> String {
    let what = if repeat.failed { "failed" } else { "was repeated without lasting effect" };
    format!(
        "{} on {node} {what} {} times in a row: retrying with backoff, now {} s; 'systole why {}' shows why it \
         is scheduled",
        key.key,
        repeat.times,
        repeat.pause().div_ceil(1000),
        key.resource
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_at_once_after_failures_and_late_otherwise() {
        let pause = |times, failed| Repeat { times, failed, ..Repeat::default() }.pause();
        assert_eq!([pause(1, true), pause(2, true), pause(3, true)], [250, 500, 1000]);
        assert_eq!([pause(10, false), pause(11, false), pause(12, false)], [0, 250, 500]);
        assert_eq!(pause(1000, true), LONGEST_PAUSE);
    }
}
