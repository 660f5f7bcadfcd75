//! Lets time pass, and measures how long each service is down.

use std::collections::{BTreeMap, BTreeSet};

use super::service::Places;
use super::{LONGEST, Rehearsal, SLICE};

/// So long nothing happens in a cluster that has dealt with a failure, in milliseconds.
const CALM: u64 = 3_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Watch {
    /// Services that were down from the beginning.
    ignored: BTreeSet<usize>,
    /// By service: how long it was down before, and since when it is now.
    pub down: BTreeMap<usize, (u64, Option<u64>)>,
    pub places: Places,
    pub begun: u64,
    /// The cluster did not come to rest.
    pub is_endless: bool,
}

impl Watch {
    pub fn begin(cluster: &Rehearsal) -> Watch {
        let (catalog, places) = (&cluster.base.catalog, cluster.places());
        let ignored = (0..catalog.services.len()).filter(|it| catalog.missing(*it, &places).next().is_some());
        Watch { ignored: ignored.collect(), places, begun: cluster.world.time, ..Watch::default() }
    }

    /// Notes what is down now. True if something runs elsewhere than before.
    pub fn look(&mut self, cluster: &Rehearsal) -> bool {
        let (catalog, places, now) = (&cluster.base.catalog, cluster.places(), cluster.world.time);
        if places == self.places {
            return false;
        }
        for service in (0..catalog.services.len()).filter(|it| !self.ignored.contains(it)) {
            if catalog.missing(service, &places).next().is_some() {
                self.down.entry(service).or_default().1.get_or_insert(now);
            } else if let Some((time, since)) = self.down.get_mut(&service) {
                *time += since.take().map_or(0, |since| now - since);
            }
        }
        self.places = places;
        true
    }

    pub fn is_anything_down(&self) -> bool {
        self.down.values().any(|(_, since)| since.is_some())
    }
}

impl Rehearsal {
    /// Where the services can be used.
    fn places(&self) -> Places {
        let mut places = self.base.catalog.places(&self.world);
        let mut locking = self.base.catalog.parts.iter().filter(|(_, part)| part.uses_locks).peekable();
        if locking.peek().is_some() && self.unfenced().is_some() {
            locking.for_each(|(id, _)| drop(places.remove(id)));
        }
        places
    }

    /// Lets one slice of time pass. True if something runs elsewhere afterwards.
    pub(super) fn tick(&mut self, watch: &mut Watch) -> bool {
        let seen = self.world.happened;
        self.world.run(SLICE);
        if !self.fire_watchdogs() && self.world.happened == seen {
            return false;
        }
        self.restore_attributes();
        watch.look(self)
    }

    /// Runs until the cluster is at rest. `patience`: how long it must be so if a service is down.
    pub(super) fn settle(&mut self, watch: &mut Watch, patience: u64) {
        let begun = self.world.time;
        let mut quiet_since = begun;
        while self.world.violations.is_empty() {
            let has_changed = self.tick(watch);
            let awaits_reset = self.world.hosts.values().flat_map(|it| &it.node).any(|it| !it.is_healthy());
            if has_changed || awaits_reset || !self.world.is_settled() && self.contact().is_some() {
                quiet_since = self.world.time;
            }
            watch.is_endless = self.world.time - begun >= LONGEST + patience;
            let enough = if watch.is_anything_down() { patience } else { CALM };
            if watch.is_endless || self.world.time - quiet_since >= enough {
                return;
            }
        }
    }
}
