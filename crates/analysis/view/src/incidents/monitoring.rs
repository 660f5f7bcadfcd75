//! When monitors did not run, and so for how long a failure can have gone unnoticed.

use std::collections::BTreeMap;
use std::ops::Range;

/// After a pause, the first results of monitors can take so many milliseconds.
const RESUMING: u64 = 15_000;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Pause {
    /// Of a node or a resource, or else of the cluster.
    Maintenance(Option<String>),
    /// This node is not a member.
    Absence(String),
}

/// The periods of each pause, oldest first.
#[derive(Default)]
pub(super) struct Monitoring(BTreeMap<Pause, Vec<Range<u64>>>);

impl Monitoring {
    pub fn set(&mut self, pause: Pause, is_paused: bool, now: u64) {
        let periods = self.0.entry(pause).or_default();
        match periods.last_mut().filter(|it| it.end == u64::MAX) {
            Some(current) if !is_paused => current.end = now,
            None if is_paused => periods.push(now..u64::MAX),
            _ => {}
        }
    }

    /// The earliest possible time of the last monitor before a moment.
    pub fn last_check(&self, id: &str, node: &str, moment: u64, interval: u64) -> u64 {
        let pauses =
            Vec::from_iter(maintenance(id, node).into_iter().chain([Pause::Absence(node.to_owned())]));
        let earlier =
            |moment: &u64| pauses.iter().filter_map(|it| self.just_before(it, *moment, interval)).min();
        std::iter::successors(Some(moment), earlier).last().unwrap_or(moment).saturating_sub(interval)
    }

    /// When the maintenance began that may have hidden a failure until this moment.
    pub fn maintenance_before(&self, id: &str, node: &str, moment: u64) -> Option<u64> {
        maintenance(id, node).iter().filter_map(|it| self.just_before(it, moment, 0)).min()
    }

    /// The beginning of a pause after which no monitor need have run until this moment.
    fn just_before(&self, pause: &Pause, moment: u64, interval: u64) -> Option<u64> {
        let periods = self.0.get(pause)?;
        let last = periods[..periods.partition_point(|it| it.start < moment)].last()?;
        (moment.saturating_sub(last.end) <= interval.max(RESUMING)).then_some(last.start)
    }
}

fn maintenance(id: &str, node: &str) -> [Pause; 3] {
    [None, Some(id), Some(node)].map(|it| Pause::Maintenance(it.map(str::to_owned)))
}
