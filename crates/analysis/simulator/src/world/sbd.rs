//! sbd with a disk. `fence_sbd` leaves a message and succeeds after `msgwait`, whether or not its target has read it. A host that
//! has lost the disk keeps running only while its daemon reports that it is healthy, and it has a true majority.

use std::collections::BTreeMap;

use cluster::{Health, HealthCheck, NodeId};

use super::World;

const AGENT: &str = "fence_sbd";

/// sbd reads its slot at this interval, in milliseconds.
const LOOP: u64 = 1000;

#[derive(Clone, Debug, Default)]
pub struct Sbd {
    /// Of the watchdog, in milliseconds; `None` without sbd.
    pub timeout: Option<u64>,
    /// The hosts that have lost the disk since their boot, each with the time of that and the last time at which it was healthy.
    pub without_disk: BTreeMap<NodeId, (u64, u64, HealthCheck)>,
}

impl Sbd {
    /// How long this agent takes for a fencing, if it is sbd's.
    pub(super) fn message_wait(&self, agent: &str) -> Option<u64> {
        self.timeout.filter(|_| agent == AGENT).map(|timeout| 2 * timeout)
    }

    /// Whether this agent is sbd's, and the host can neither write nor read its messages.
    pub(super) fn is_unusable(&self, agent: &str, host: NodeId) -> bool {
        agent == AGENT && self.without_disk.contains_key(&host)
    }

    /// Whether this agent is sbd's, and the host has lost the disk before it could read a message of this time.
    pub(super) fn has_missed(&self, agent: &str, host: NodeId, written: u64) -> bool {
        agent == AGENT && self.without_disk.get(&host).is_some_and(|(lost, ..)| *lost < written + LOOP)
    }
}

impl World {
    /// The hosts whose sbd has stopped feeding the watchdog for too long.
    pub(crate) fn starved_by_sbd(&mut self) -> Vec<String> {
        let mut starved = Vec::new();
        for (id, (_, fed, check)) in &mut self.sbd.without_disk {
            let host = &self.hosts[id];
            let near =
                self.hosts.values().filter(|it| it.powered && self.bus.part(it.id) == self.bus.part(*id));
            let awake = host.node.as_ref().filter(|_| !self.bus.frozen.contains(id));
            if awake.is_some_and(|node| check.of(node, self.time) == Health::Healthy)
                && self.bus.has_votes(&Vec::from_iter(near.map(|it| it.id)))
            {
                *fed = self.time;
            }
            starved.extend(self.sbd.timeout.filter(|it| *fed + it <= self.time).map(|_| host.name.clone()));
        }
        starved
    }
}
