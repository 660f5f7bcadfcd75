//! What really runs, on hosts of all kinds.

use cluster::Node;

use super::{Habit, World};
use crate::invariants::copies;

impl World {
    /// A daemon that has quorum and does not hang.
    pub(crate) fn quorate_node(&self) -> Option<&Node> {
        let awake = self.hosts.values().filter(|host| !self.bus.frozen.contains(&host.id));
        awake.filter_map(|host| host.node.as_ref()).find(|node| node.status().view.quorate)
    }

    /// Each host with its active and its promoted resources.
    pub(crate) fn services(&self) -> impl Iterator<Item = (&str, &[String], &[String])> {
        let nodes = self.hosts.values().map(|host| (&*host.name, &*host.active, &*host.promoted));
        nodes.chain(self.remotes.iter().map(|(name, host)| (&**name, &*host.active, &*host.promoted)))
    }

    /// Host, resource and action of each agent that is running.
    pub(crate) fn running_agents(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        let local = self.hosts.values().flat_map(|host| {
            host.processes.iter().map(|process| (&*host.name, &*process.resource, process.action.as_str()))
        });
        let remote = self.remotes.iter().flat_map(|(name, host)| {
            host.running_agents().map(|run| (&**name, &*run.resource, run.action.as_str()))
        });
        local.chain(remote)
    }

    /// Whether a storage switch has fenced the host, and not unfenced it since.
    pub(crate) fn lacks_storage(&self, host: &str) -> bool {
        let last = self.ports_switched.iter().rfind(|(target, _)| target == host);
        last.is_some_and(|(_, action)| !action.ends_with(" on"))
    }

    /// A person starts a service behind the cluster's back. False if the host has no power.
    pub(crate) fn launch(&mut self, resource: &str, host: &str) -> bool {
        let runs = self.receive(host, resource, u64::MAX);
        if runs {
            copies::started_by_hand(self, resource, host);
        }
        runs
    }

    /// The end of a `migrate_to` that began at `began`. False if it fails, and the service stays on the source.
    pub(crate) fn send(&mut self, resource: &str, source: &str, target: &str, began: u64) -> bool {
        let habit = self.agents.habit(resource, "migrate_to", source);
        let has_arrived =
            self.receive(target, resource, if habit == Some(Habit::Retries) { self.time } else { began });
        let stays = habit == Some(Habit::FailsHalfway);
        if let Some(copies) = self.watch.copies.as_mut().filter(|_| has_arrived && stays) {
            copies.duplicated(resource, source, target);
        }
        has_arrived && !stays
    }
}
