//! The network through which hosts reach their fence devices. While it is down, an agent keeps retrying, as `ipmitool` does.

use std::collections::{BTreeMap, BTreeSet};

use cluster::{NodeId, OperationId};

use super::World;
use super::agents::Process;

/// Milliseconds after which an agent stops retrying, and fails.
const RETRIES_END: u64 = 20_000;

/// Milliseconds between the moment at which a device has received `off` and the end of its agent.
const SWITCHING: u64 = 1_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct FenceNetwork {
    /// The hosts that do not reach it.
    cut_off: BTreeSet<NodeId>,
    /// The duration and exit code that a retrying agent has once it gets through, by its host.
    retrying: BTreeMap<NodeId, BTreeMap<OperationId, (u64, i32)>>,
    /// It has failed at some time. Only then can two agents take each other's hosts down.
    has_failed: bool,
}

impl World {
    pub(crate) fn set_fence_network(&mut self, hosts: &[NodeId], works: bool) {
        let network = &mut self.fence_network;
        if !works {
            network.has_failed = true;
            return network.cut_off.extend(hosts);
        }
        for host in self.hosts.values_mut().filter(|host| hosts.contains(&host.id)) {
            network.cut_off.remove(&host.id);
            let retrying = network.retrying.remove(&host.id).unwrap_or_default();
            for process in host.processes.iter_mut().filter(|it| it.fence.is_some()) {
                if let Some((duration, code)) = retrying.get(&process.id) {
                    process.finish_at(self.time + duration, *code);
                }
            }
        }
    }

    /// Lets a new fence agent retry if its host is cut off. `duration`: how long it takes otherwise.
    pub(super) fn reach_fence_network(&mut self, host: NodeId, process: &mut Process, duration: u64) {
        let retrying = self.fence_network.retrying.entry(host).or_default();
        retrying.remove(&process.id);
        if self.fence_network.cut_off.contains(&host) {
            retrying.insert(process.id, (duration, process.code));
            process.finish_at(self.time + RETRIES_END, 1);
        }
    }

    /// Whether a device has already received `off` from `target` for the host `by`. Both then go off, and neither sends `on`.
    pub(super) fn has_fired_back(&self, target: &str, by: NodeId) -> bool {
        let is_shot = |it: &Process| {
            let hits =
                it.fence.as_ref().and_then(|run| run.target.as_deref()) == Some(&*self.hosts[&by].name);
            let succeeds = it.code == 0 && !it.timed_out && it.ends_at <= self.time + SWITCHING;
            hits && succeeds && matches!(&*it.action, "off" | "reboot")
        };
        let host = self.hosts.get(&self.id(target)).filter(|_| self.fence_network.has_failed);
        host.is_some_and(|host| host.id != by && host.processes.iter().any(is_shot))
    }
}

impl Process {
    fn finish_at(&mut self, at: u64, code: i32) {
        self.ends_at = at.min(self.timeout_at);
        self.timed_out = at > self.timeout_at;
        self.code = code;
    }
}
