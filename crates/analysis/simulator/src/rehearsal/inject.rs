//! Makes failures happen in the simulated world, and takes them back.

use std::cmp::Reverse;

use cluster::fencing::method::Method;

use super::{Failure, PATIENCE, Rehearsal};
use crate::world::World;

impl Rehearsal {
    /// The membership notices a network failure only with [`Rehearsal::split`].
    pub(super) fn strike(&mut self, failure: &Failure) {
        let world = &mut self.world;
        match failure {
            Failure::Device(device) => world.agents.codes.extend(device_actions(device).map(|key| (key, 1))),
            Failure::QuorumDevice => world.bus.set_quorum_device(false, world.time),
            Failure::Power(host) if world.remotes.contains_key(host) => world.power_off_remote(host),
            Failure::Power(host) => {
                self.lost.insert(host.clone(), world.time);
                world.power_off(host);
            }
            Failure::Cut(host) | Failure::Link(host) => {
                self.lost.insert(host.clone(), world.time);
                self.cut.insert(host.clone());
                if matches!(failure, Failure::Cut(_)) {
                    world.bus.isolated.insert(world.id(host));
                }
            }
            Failure::Service(part) => self.crash(part),
            Failure::Carrier(host) => {
                self.unplugged.extend(self.base.links.addresses.iter().map(|id| (host.clone(), id.clone())));
            }
        }
    }

    /// Takes a failure back. A host is switched on, and the cluster is started there.
    pub(super) fn undo(&mut self, failure: &Failure) {
        let world = &mut self.world;
        match failure {
            Failure::Device(device) => {
                world.agents.codes.retain(|key, _| !device_actions(device).contains(key))
            }
            Failure::QuorumDevice => world.bus.set_quorum_device(true, world.time),
            Failure::Power(host) if world.remotes.contains_key(host) => world.power_on_remote(host),
            Failure::Power(host) | Failure::Cut(host) | Failure::Link(host) => {
                world.bus.isolated.remove(&world.id(host));
                self.lost.remove(host);
                if self.cut.remove(host) {
                    self.split();
                }
                if !self.world.host(host).powered {
                    self.world.power_on(host);
                }
                self.world.start(host);
            }
            Failure::Service(_) | Failure::Carrier(_) => {}
        }
    }

    /// The hosts that were up at the start, and are not now.
    pub(super) fn stopped_hosts(&self) -> Vec<String> {
        let hosts = self.world.hosts.values().filter(|host| host.node.is_none()).map(|host| &host.name);
        let remotes = self.world.remotes.iter().filter(|(_, host)| !host.powered && !host.is_guest());
        hosts
            .chain(remotes.map(|(name, _)| name))
            .filter(|it| !self.base.offline.contains(*it))
            .cloned()
            .collect()
    }

    /// Each host that is cut off forms a partition of its own.
    pub(super) fn split(&mut self) {
        let alone: Vec<[&str; 1]> = self.cut.iter().map(|host| [host.as_str()]).collect();
        let groups: Vec<&[&str]> = alone.iter().map(<[&str; 1]>::as_slice).collect();
        self.world.split(&groups);
    }

    /// True if a host was reset. Without its disk, sbd only spares a host with a true majority; `two_node` does not count.
    pub(super) fn fire_watchdogs(&mut self) -> bool {
        let mut reset = self.watchdogs.fire(&mut self.world);
        let world = &self.world;
        let Some(disk) = world.wiring.devices.values().find(|it| it.method() == Method::Disk) else {
            return !reset.is_empty();
        };
        let is_broken = world.agents.fixed_code(&disk.id, "off", "").is_some();
        let members = || world.hosts.values().filter(|it| it.node.is_some() || it.powered);
        for host in members().filter(|it| it.node.is_some()) {
            let has_disk =
                !is_broken && (world.wiring.has_storage_fabric || !world.bus.isolated.contains(&host.id));
            let partition =
                members().map(|it| it.id).filter(|it| world.bus.part(*it) == world.bus.part(host.id));
            if !has_disk && !world.bus.has_votes(&Vec::from_iter(partition)) {
                reset.push(host.name.clone());
            }
        }
        for host in &reset {
            if self.world.host(host).powered {
                self.world.power_off(host);
            }
        }
        !reset.is_empty()
    }

    /// The worst moment to crash is right after a monitor.
    pub(super) fn wait_for_monitor(&mut self, part: &str, interval: u64) {
        let Some((host, name)) = self.find(part).filter(|_| interval > 0) else { return };
        let looks = |world: &World| world.running_agents().any(|it| it == (&*host, &*name, "monitor"));
        if self.world.run_while(interval + PATIENCE, looks) {
            self.world.run_while(PATIENCE, |world| !looks(world));
        }
    }

    fn crash(&mut self, part: &str) {
        let Some((host, name)) = self.find(part) else { return };
        match self.world.remotes.get_mut(&host) {
            Some(remote) => remote.active.retain(|one| *one != name),
            None => self.world.break_resource(&host, &name),
        }
        if self.base.catalog.parts.get(part).is_some_and(|it| it.is_watched) {
            self.world.alarm(&host, &name);
        }
        self.world.end_guests();
    }

    /// The host that runs a part, and what it is called there. Of a clone, this is the instance whose crash costs most: a
    /// promoted one, with the most resources beside it that depend on the clone.
    fn find(&self, part: &str) -> Option<(String, String)> {
        let (world, catalog) = (&self.world, &self.base.catalog);
        let reach = catalog.parts.get(part).filter(|it| it.is_cloned).map(|it| self.reach(it));
        let dependents = |active: &[String]| {
            let parts = active.iter().filter_map(|name| catalog.parts.get(catalog.part_of(name)));
            reach.as_ref().map(|reach| parts.filter(|it| reach.contains(&it.service)).count())
        };
        let hosts = world.services().filter(|(host, ..)| !world.bus.isolated.contains(&world.id(host)));
        let found = hosts.filter_map(|(host, active, promoted)| {
            let name = promoted.iter().chain(active).find(|name| catalog.part_of(name) == part)?;
            Some(((!promoted.contains(name), Reverse(dependents(active))), host, name))
        });
        found.min().map(|(_, host, name)| (host.to_owned(), name.clone()))
    }
}

fn device_actions(device: &str) -> [String; 6] {
    ["monitor", "status", "start", "off", "on", "reboot"].map(|action| format!("{device}:{action}"))
}
