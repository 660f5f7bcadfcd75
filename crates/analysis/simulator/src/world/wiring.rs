//! What a host can reach besides its peers: fence devices and remote hosts. By default it reaches all of them.

use std::collections::{BTreeMap, BTreeSet};

use cluster::fencing::device::Device;
use cluster::fencing::method::Method;
use cluster::{FenceRun, NodeId};

use super::World;

#[derive(Clone, Debug, Default)]
pub(crate) struct Wiring {
    /// By id. Devices that are not listed always work.
    pub devices: BTreeMap<String, Device>,
    /// A host without any network still reaches shared disks, as with Fibre Channel.
    pub has_storage_fabric: bool,
    /// Hosts whose fence agents hang, so that they lose every fence race.
    pub muted: BTreeSet<NodeId>,
    pub shots: Vec<Shot>,
}

/// A fence agent has begun that can take its target down.
#[derive(Clone, Debug)]
pub(crate) struct Shot {
    /// When all delays are over.
    pub at: u64,
    pub by: NodeId,
    pub device: String,
    pub target: String,
    /// The target was running, and had quorum.
    pub hit_quorate_host: bool,
}

impl World {
    /// Whether this run of a fence agent gets an answer. Records it if it is a [`Shot`].
    pub(super) fn connect_fence_agent(&mut self, by: NodeId, run: &FenceRun) -> bool {
        let (Some(device), Some(target)) = (self.wiring.devices.get(&run.device), &run.target) else {
            return true;
        };
        if !matches!(run.action.as_str(), "off" | "reboot" | "status") {
            return true;
        }
        let host = self.hosts.get(&self.id(target));
        let has_network = |id| !self.bus.isolated.contains(&id);
        let target_answers = host.is_some_and(|it| it.powered && has_network(it.id))
            || self.remotes.get(target).is_some_and(|it| it.powered);
        let connects = match device.method() {
            _ if self.wiring.muted.contains(&by) => false,
            Method::Power => has_network(by),
            Method::Disk | Method::Storage => has_network(by) || self.wiring.has_storage_fabric,
            Method::Login => has_network(by) && target_answers,
            Method::Passive => false,
        };
        if connects
            && run.action != "status"
            && self.agents.fixed_code(&run.device, &run.action, "").is_none()
        {
            let hit_quorate_host = target_answers && host.is_some_and(|it| it.without_quorum_since.is_none());
            let at = self.time + device.agent_delay();
            let (device, target) = (run.device.clone(), target.clone());
            self.wiring.shots.push(Shot { at, by, device, target, hit_quorate_host });
        }
        connects
    }

    /// The machine that runs a guest; any other host is its own.
    pub(crate) fn machine_of<'a>(&'a self, host: &'a str) -> &'a str {
        let launcher = self.remotes.get(host).and_then(|remote| remote.launcher.as_ref());
        let machine = launcher.and_then(|id| self.services().find(|(_, active, _)| active.contains(id)));
        machine.map_or(host, |(name, ..)| name)
    }

    pub(crate) fn reaches_remote(&self, node: NodeId, remote: &str) -> bool {
        let isolated = &self.bus.isolated;
        isolated.is_empty() || {
            let machine = self.id(self.machine_of(remote));
            machine == node || !isolated.contains(&node) && !isolated.contains(&machine)
        }
    }

    /// The container that listens on this port of a machine.
    pub(crate) fn container_at(&self, machine: &str, port: u16) -> Option<String> {
        let mut all = self.remotes.iter().filter(|(_, remote)| remote.port == Some(port));
        all.find(|(name, _)| self.machine_of(name) == machine).map(|(name, _)| name.clone())
    }
}
