//! How close living hosts came to being taken for lost in the last 30 days (rule 4.64.9). Moments are epoch seconds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

const DAY: i64 = 86_400;
const DAYS_KEPT: u64 = 30;

/// One node's observations; they outlive its daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Silences {
    /// The days on which the node ran, by their number since the epoch.
    days: BTreeMap<i64, Day>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Day {
    longest: Option<Silence>,
    near_misses: u32,
    lost_token: Option<u64>,
}

/// A host sent nothing for a while, and stayed a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Silence {
    pub node: String,
    pub milliseconds: u64,
    pub at: i64,
}

impl Silences {
    /// Counts today as observed, and drops old days. True if the day is new.
    pub fn observe(&mut self, now: i64) -> bool {
        let today = now.div_euclid(DAY);
        let is_new = !self.days.contains_key(&today);
        if is_new {
            self.days.retain(|day, _| day.abs_diff(today) < DAYS_KEPT);
            self.day(now);
        }
        is_new
    }

    /// True if it is the longest of its day.
    pub fn add(&mut self, silence: Silence) -> bool {
        let longest = &mut self.day(silence.at).longest;
        let is_longer = longest.as_ref().is_none_or(|known| known.milliseconds < silence.milliseconds);
        if is_longer {
            *longest = Some(silence);
        }
        is_longer
    }

    /// `token`: the timeout that ran out, in milliseconds.
    pub fn add_near_miss(&mut self, token: Option<u64>, now: i64) {
        let day = self.day(now);
        day.near_misses = day.near_misses.saturating_add(1);
        day.lost_token = day.lost_token.max(token);
    }

    /// The longest token timeout that ran out in a near miss.
    #[must_use]
    pub fn lost_token(&self) -> Option<u64> {
        self.days.values().filter_map(|day| day.lost_token).max()
    }

    #[must_use]
    pub fn days(&self) -> usize {
        self.days.len()
    }

    #[must_use]
    pub fn longest(&self) -> Option<&Silence> {
        self.days.values().filter_map(|day| day.longest.as_ref()).max_by_key(|one| one.milliseconds)
    }

    #[must_use]
    pub fn near_misses(&self) -> u64 {
        self.days.values().map(|day| u64::from(day.near_misses)).sum()
    }

    fn day(&mut self, at: i64) -> &mut Day {
        self.days.entry(at.div_euclid(DAY)).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_thirty_days_the_next_longest_takes_over() {
        let silence = |milliseconds, day| Silence { node: "c".to_owned(), milliseconds, at: day * DAY };
        let mut all = Silences::default();
        assert!(all.add(silence(900, 0)) && !all.add(silence(800, 0)) && all.add(silence(600, 5)));
        all.add_near_miss(Some(1650), 0);
        assert!(all.observe(29 * DAY) && !all.observe(29 * DAY + 1));
        assert_eq!((all.longest(), all.near_misses(), all.days()), (Some(&silence(900, 0)), 1, 3));
        all.observe(30 * DAY);
        assert_eq!((all.longest(), all.near_misses(), all.days()), (Some(&silence(600, 5)), 0, 3));
    }
}
