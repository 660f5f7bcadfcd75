//! What fencing has to know of the rest of its node, as of this step.

use std::collections::BTreeSet;

use super::hearing::Hearing;
use crate::context::Context;
use crate::execution::Execution;
use crate::executor::Executor;
use crate::fencing::devices::Devices;
use crate::fencing::{DC_CLIENT, FenceHistory, watchdog};
use crate::history::{History, ResourceHistory};
use crate::members::{Condition, Hosts, Members};
use crate::replica::Replica;
use crate::{AnyNode, Config, FenceRecord, FenceState, Incarnation, NodeId, NodeName, Now, Outbox, View};

/// The node among the others.
pub struct Scene<'a> {
    pub config: &'a Config,
    pub now: Now,
    pub view: &'a View,
    pub members: &'a Members,
    pub replica: &'a Replica,
    pub hosts: &'a Hosts,
    pub hearing: &'a Hearing,
    pub history: &'a History,
}

/// The host whose agents use the devices.
pub struct Host<'a> {
    pub config: &'a Config,
    pub now: Now,
    pub agents: &'a mut Executor,
    pub history: &'a History,
    pub out: &'a mut Outbox,
}

impl<'a> Scene<'a> {
    pub fn new(hearing: &'a Hearing, cx: &'a Context) -> Scene<'a> {
        let (config, view, members, hosts) = (cx.config(), cx.view(), cx.members(), cx.hosts());
        Scene {
            config,
            now: cx.now,
            view,
            members,
            replica: cx.replica(),
            hosts,
            hearing,
            history: cx.history(),
        }
    }

    /// Members, this node first; during a join round those of the last one that are still there.
    pub fn present(&self) -> Vec<NodeId> {
        let own = self.config.id;
        let others = self.members.ids().filter(|id| *id != own && self.view.members.contains(id));
        std::iter::once(own).chain(others).collect()
    }

    /// Who manages an operation: this node, unless it is the target and somebody else is there (rule 4.51.1).
    pub fn owner(&self, target: &str) -> NodeId {
        let own = self.config.id;
        if self.config.name != target {
            return own;
        }
        self.present().into_iter().find(|id| *id != own).unwrap_or(own)
    }

    /// The name of the node with this id, if no node has it as a name.
    pub fn name_by_number(&self, target: &str) -> Option<NodeName> {
        let nodes = self.replica.all_nodes();
        let is_name = nodes.iter().any(|(_, name)| name == target);
        nodes.into_iter().find(|(id, _)| !is_name && id == target).map(|(_, name)| name)
    }

    /// The node of this name. What is no cluster node counts as a remote one.
    pub fn node(&self, target: &str) -> AnyNode {
        let by_name = || self.replica.node_named(target);
        let id = self.members.id(target).or_else(|| by_name()?.0.parse().ok().map(NodeId));
        id.map_or_else(|| AnyNode::Remote(target.to_owned()), AnyNode::Cluster)
    }

    /// The latest known run of a node.
    pub fn latest_run(&self, target: &str) -> Option<Incarnation> {
        self.members.latest_run(&self.node(target)).cloned()
    }

    /// Whether it is a member, or a connected remote node.
    pub fn is_online(&self, target: &str) -> bool {
        self.members.id(target).is_some() || self.history.is_connected(target)
    }

    /// Whether the target has come back since a device was ordered, and is away once more.
    pub fn is_gone_again(&self, record: &FenceRecord) -> bool {
        !self.is_online(&record.target) && !self.is_about_latest_run(record)
    }

    /// Whether the target was absent at the request, and now stays out of the cluster only because of its fencing.
    pub fn has_returned(&self, record: &FenceRecord) -> bool {
        let waits_outside = |id| self.hosts.condition(id) == Condition::BeingFenced;
        !record.target_was_online
            && matches!(self.node(&record.target), AnyNode::Cluster(id) if waits_outside(id))
    }

    /// DLM needs the fencing of a node that has dropped out of the membership, even if that comes back. It waits for the
    /// pending one without a request of its own (rule 4.62.4).
    pub fn dlm_awaits(&self, record: &FenceRecord) -> bool {
        self.hearing.dlm_runs
            && self.is_about_latest_run(record)
            && matches!(self.node(&record.target), AnyNode::Cluster(_))
            && !record.target_was_online
    }

    /// Whether a majority of the hosts is left after the fencing of this one, or quorum does not matter.
    pub fn keeps_quorum_without(&self, node: &AnyNode) -> bool {
        let (hosts, nodes) = (&self.view.hosts, self.config.peers.len());
        !matches!(node, AnyNode::Cluster(id) if hosts.contains(id))
            || nodes <= 2
            || (hosts.len() - 1) * 2 > nodes
            || self.replica.options(self.now.local()).no_quorum_policy == cib::options::NoQuorumPolicy::Ignore
    }

    /// Whether a cluster node has left on the DC's order, and was not fenced since.
    pub fn has_left_cleanly(&self, target: &str, history: &FenceHistory) -> bool {
        let (cib, node) = (self.replica.states(), self.node(target));
        let is_down =
            cib.status.node(&node.to_string()).is_some_and(|it| it.expected.as_deref() == Some("down"));
        let has_left = match node {
            AnyNode::Cluster(id) if self.hosts.condition(id) == Condition::Pending => false,
            AnyNode::Cluster(id) => {
                is_down || self.members.run(id).is_some_and(|run| self.hosts.has_left(id, run))
            }
            AnyNode::Remote(_) => is_down,
        };
        has_left && !history.records().iter().any(|one| one.target == target && self.proves_end(one))
    }

    /// Whether nobody has come back under the target's name since a device was ordered. All members know the same latest
    /// run of each node.
    pub fn is_about_latest_run(&self, record: &FenceRecord) -> bool {
        record.is_about(self.latest_run(&record.target).as_ref())
    }

    /// Whether the target is certainly down now because of this.
    pub fn proves_end(&self, record: &FenceRecord) -> bool {
        record.state == FenceState::Done && record.takes_down() && self.is_about_latest_run(record)
    }

    /// Whether the cluster would give storage back to a node that was lost or fenced and has not returned (rule 4.56.5).
    pub fn unfences_absent_node(&self, record: &FenceRecord, history: &FenceHistory) -> bool {
        let fenced_it = |one: &FenceRecord| one.target == record.target && self.proves_end(one);
        let is_absent = || match self.node(&record.target) {
            AnyNode::Cluster(id) => !self.members.contains(id),
            AnyNode::Remote(_) => history.records().iter().any(fenced_it),
        };
        record.client == DC_CLIENT && !record.takes_down() && is_absent()
    }

    /// Milliseconds after which the target's watchdog has fired, if that can be relied on (rules 4.59.4,
    /// 4.59.7: never without quorum, for then it is the others who may be right; and nobody knows whether remote
    /// nodes, or names that are no node's, have one).
    pub fn watchdog_wait(&self, target: &str, devices: &Devices) -> Option<u64> {
        let property = self.replica.options(self.now.local()).fencing_watchdog_timeout;
        let is_node = self.replica.cluster_nodes().iter().any(|(_, name)| name == target);
        watchdog::wait(property, self.config.watchdog_bound)
            .filter(|_| self.view.quorate && is_node && devices.watchdog_applies_to(target))
            .map(|wait| {
                watchdog::with_quorum_delay(wait, self.config.watchdog_bound, self.hearing.quorum_delay)
            })
    }
}

impl<'a> Host<'a> {
    pub fn new(execution: &'a mut Execution, cx: &'a mut Context) -> Host<'a> {
        let (config, history) = (cx.membership.config(), cx.store.history());
        Host { config, now: cx.now, agents: execution.executor_mut(), history, out: cx.output.outbox() }
    }

    /// Fence devices that run here and whose last check was good (rule 4.51.2).
    pub fn working_devices(&self) -> BTreeSet<String> {
        let is_checked =
            |(id, history): &(&String, &ResourceHistory)| history.is_active(id) && !history.has_failure();
        let histories = self.history.of_node(&self.config.id.into()).iter();
        histories
            .filter(|(_, history)| history.agent.class == "stonith")
            .filter(is_checked)
            .map(|(id, _)| id.clone())
            .collect()
    }
}
