//! Lets time pass, and measures how long each service is down.

use std::collections::{BTreeMap, BTreeSet};

use super::census::Census;
use super::service::Places;
use super::{LONGEST, Rehearsal, SLICE};
use crate::world::Host;

/// So long nothing happens in a cluster that has dealt with a failure, in milliseconds.
const CALM: u64 = 3_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Watch {
    /// Services that were down from the beginning.
    ignored: BTreeSet<usize>,
    /// By service: how long it was down before, and since when it is now.
    pub down: BTreeMap<usize, (u64, Option<u64>)>,
    pub places: Places,
    census: Census,
    pub begun: u64,
    /// The cluster did not come to rest.
    pub is_endless: bool,
}

impl Watch {
    pub fn begin(cluster: &Rehearsal) -> Watch {
        let (catalog, mut watch) =
            (&cluster.base.catalog, Watch { begun: cluster.world.time, ..Watch::default() });
        watch.update_places(cluster);
        let is_down = |service: &usize| catalog.missing(*service, &watch.places).next().is_some();
        watch.ignored = (0..catalog.services.len()).filter(is_down).collect();
        watch
    }

    /// A watch for which services that are down already count too.
    pub fn of_all(cluster: &Rehearsal) -> Watch {
        let mut watch = Watch::begin(cluster);
        watch.down =
            std::mem::take(&mut watch.ignored).into_iter().map(|it| (it, (0, Some(watch.begun)))).collect();
        watch
    }

    /// Notes what is down now. True if something runs elsewhere than before.
    pub fn look(&mut self, cluster: &Rehearsal) -> bool {
        let (catalog, moved, now) = (&cluster.base.catalog, self.update_places(cluster), cluster.world.time);
        let services = moved.iter().filter_map(|id| Some(catalog.parts.get(id)?.service));
        for service in services.filter(|it| !self.ignored.contains(it)) {
            if catalog.missing(service, &self.places).next().is_some() {
                self.down.entry(service).or_default().1.get_or_insert(now);
            } else if let Some((time, since)) = self.down.get_mut(&service) {
                *time += since.take().map_or(0, |since| now - since);
            }
        }
        !moved.is_empty()
    }

    /// Notes where the parts can be used, and returns those for which that has changed.
    fn update_places(&mut self, cluster: &Rehearsal) -> BTreeSet<String> {
        let (catalog, world) = (&cluster.base.catalog, &cluster.world);
        let mut parts = catalog.locking.clone();
        let is_locked = !parts.is_empty() && cluster.are_locks_blocked();
        parts.extend(self.census.update(catalog, world).iter().map(|name| catalog.part_of(name).to_owned()));
        parts.extend(cluster.unplugged.iter().map(|(_, address)| address.clone()));
        if !parts.is_empty() {
            let mut now = catalog
                .places(world, |id| parts.contains(id) && !(is_locked && catalog.locking.contains(id)));
            cluster.hide_unplugged(&mut now);
            parts.retain(|id| self.places.remove(id).as_ref() != now.get(id));
            self.places.extend(now);
        }
        parts
    }

    pub fn is_anything_down(&self) -> bool {
        self.down.values().any(|(_, since)| since.is_some())
    }
}

impl Rehearsal {
    /// A host that is fenced while it is a member holds its locks until the others notice that it is gone.
    fn are_locks_blocked(&self) -> bool {
        let is_unnoticed = |host: &Host| host.lost_at.is_some() && !self.lost.contains_key(&host.name);
        self.unfenced().is_some()
            || self.keeps_locks().is_some()
            || self.cut.is_empty() && self.world.hosts.values().any(is_unnoticed)
    }

    /// A lost host whose locks are never released, because fencing is off.
    pub(super) fn keeps_locks(&self) -> Option<&String> {
        let catalog = &self.base.catalog;
        let had_locks =
            |host: &&String| catalog.locking.iter().any(|it| catalog.parts[it].place.active.contains(*host));
        self.lost.keys().find(had_locks).filter(|_| !self.base.options.fencing_enabled)
    }

    /// Lets one slice of time pass. True if something runs elsewhere afterwards.
    pub(super) fn tick(&mut self, watch: &mut Watch) -> bool {
        let seen = self.world.happened;
        self.world.run(SLICE);
        // no event tells of a fenced member until the others have noticed its loss
        let is_stalled = self.world.hosts.values().any(|host| host.lost_at.is_some());
        if !self.fire_watchdogs() && !is_stalled && self.world.happened == seen {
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
