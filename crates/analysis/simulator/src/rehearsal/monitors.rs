//! Monitors with very long intervals. Waiting for one means simulating all the other monitors meanwhile, so the simulated
//! cluster gets a shorter interval, and the rest is added to the outages.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::parse_interval;
use xml::Document;

use super::input::elements;
use super::watch::Watch;
use super::{PATIENCE, Rehearsal, staging};

/// About the longest interval that is simulated, in milliseconds.
const LONG: u64 = 60 * 60_000;

#[derive(Debug)]
pub(super) struct LongMonitors {
    /// The simulated interval for each real one, in milliseconds. They keep their order, and stay distinct.
    intervals: BTreeMap<u64, u64>,
    /// The configuration with the simulated intervals, if any differs.
    shortened: Option<Document>,
}

impl LongMonitors {
    pub fn of(configuration: &Document) -> LongMonitors {
        let interval = |op| Some((op, parse_interval(configuration.attribute(op, "interval")?)?));
        let mut long: Vec<_> = elements(configuration, "op").into_iter().filter_map(interval).collect();
        long.retain(|(_, interval)| *interval > LONG);
        let distinct: BTreeSet<u64> = long.iter().map(|(_, interval)| *interval).collect();
        let intervals: BTreeMap<u64, u64> = distinct.into_iter().zip(LONG + 1..).collect();
        let shortened = (!long.is_empty()).then(|| {
            let mut copy = configuration.clone();
            long.iter().for_each(|(op, real)| {
                copy.set_attribute(*op, "interval", &format!("{}ms", intervals[real]))
            });
            copy
        });
        LongMonitors { intervals, shortened }
    }

    pub fn simulated(&self, interval: u64) -> u64 {
        self.intervals.get(&interval).copied().unwrap_or(interval)
    }
}

impl Rehearsal {
    /// Gives the cluster the simulated intervals, unless it has them.
    pub(super) fn shorten_monitors(&mut self) {
        let base = self.base.clone();
        let Some(shortened) = base.long_monitors.shortened.as_ref().filter(|_| !self.is_shortened) else {
            return;
        };
        let Some(contact) = self.contact().map(|it| it.name.clone()) else { return };
        self.is_shortened = staging::replace(&mut self.world, &contact, shortened, "resources").is_ok();
        staging::rest(&mut self.world);
    }

    /// The interval with which a monitor runs in this cluster.
    pub(super) fn simulated(&self, interval: u64) -> u64 {
        if self.is_shortened { self.base.long_monitors.simulated(interval) } else { interval }
    }

    /// If a monitor with this real interval was shortened, runs until just before it is due, and skips the rest of the
    /// interval. Returns the milliseconds that were simulated.
    pub(super) fn skip_to_monitor(&mut self, watch: &mut Watch, interval: u64) -> u64 {
        let skipped = interval - self.simulated(interval);
        if skipped == 0 {
            return 0;
        }
        self.run(watch, LONG - PATIENCE);
        watch.down.values_mut().filter(|(_, since)| since.is_some()).for_each(|(time, _)| *time += skipped);
        LONG - PATIENCE
    }
}
