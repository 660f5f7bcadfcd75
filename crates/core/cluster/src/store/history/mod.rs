//! Operation history: what each node's executor remembers, as it is written into the CIB's status
//! (rules 4.29) and as the scheduler reads it.
//!
//! Every node keeps the table of all nodes, by the node that an operation takes place on, not by the member that
//! carries it out: a remote node has a place of its own. The table changes only by messages in total order and by join
//! rounds, so it is the same everywhere. Pending operations are kept apart from confirmed results: tools
//! see them in the CIB, the planner decides about them (see [`crate::planner`]).

mod digest;
mod entry;
mod migrations;
mod node;
mod resource;
mod status;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use digest::{Digests, digests, reload_action};
pub(crate) use entry::slot;
pub use entry::{Entry, NO_TRANSITION};
pub(crate) use node::{NodeHistory, Revision};
pub use resource::ResourceHistory;

use crate::executor::Job;
use crate::membership::{AnyNode, NodeId};
use crate::operation::{AgentName, Op, OperationKey};

/// Names an operation that is under way: on which node, of which resource, which key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InFlightKey {
    pub node: AnyNode,
    pub resource: String,
    /// `RSC_OP_INTERVAL`.
    pub key: OperationKey,
}

impl InFlightKey {
    /// Of a job on this node.
    pub(crate) fn of(node: &AnyNode, job: &Job) -> InFlightKey {
        InFlightKey { node: node.clone(), resource: job.resource.clone(), key: job.key.clone() }
    }

    /// Whether the operation has an interval.
    #[must_use]
    pub fn recurs(&self) -> bool {
        self.key.recurs()
    }
}

/// An operation that was ordered and has no result yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InFlight {
    /// The member that carries it out.
    pub executor: NodeId,
    pub agent: AgentName,
    /// The pending entry.
    pub entry: Entry,
    /// Whether it is written into the CIB (`record-pending`, and not for notifications). No decision may depend on this.
    pub recorded: bool,
    /// Parameter digest as ordered. Only older releases read it.
    pub digest: String,
    /// The instance is interchangeable with others on other nodes (anonymous clone).
    pub anonymous: bool,
    /// In milliseconds. Both are 0 if a member of an older release has told of the operation.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub timeout: u64,
    #[serde(default, skip_serializing_if = "is_zero")]
    pub start_delay: u64,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl InFlight {
    /// Such a monitor keeps no resource busy (rule 4.33.1).
    #[must_use]
    pub fn is_delayed_monitor(&self) -> bool {
        self.entry.interval > 0 && self.start_delay > 0
    }
}

/// History and operations under way of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct History {
    #[serde(with = "crate::text::pairs")]
    pub(super) nodes: BTreeMap<AnyNode, NodeHistory>,
    #[serde(with = "crate::text::pairs")]
    pub(super) in_flight: BTreeMap<InFlightKey, InFlight>,
    /// Every member remembers them, since the source's history can be lost before the target's tells.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) migrations: BTreeSet<Migration>,
    /// At least the resources that have a `migrate_to` in some history: for the others no result needs a look at all nodes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) migrated: BTreeSet<String>,
}

/// A migration that was ordered, of which the target's history may not tell yet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Migration {
    pub resource: String,
    pub source: AnyNode,
    pub target: AnyNode,
}

impl History {
    /// What a member sends in a join round: of its own node and of the remote nodes to which it is connected, and what
    /// else it carries out.
    #[must_use]
    pub fn known_by(&self, member: NodeId) -> History {
        let is_known = |node: &AnyNode| self.executor_of(node) == Some(member);
        let nodes = self.nodes.iter().filter(|(node, _)| is_known(node));
        let in_flight = self.in_flight.iter().filter(|(_, one)| one.executor == member);
        History {
            migrations: self.migrations.clone(),
            migrated: BTreeSet::new(),
            nodes: nodes.map(|(node, all)| (node.clone(), all.clone())).collect(),
            in_flight: in_flight.map(|(key, one)| (key.clone(), one.clone())).collect(),
        }
    }

    /// The member that carries out operations on a node: the node itself, or whoever is connected to a remote one. The
    /// connection is a resource with the name of the remote node.
    #[must_use]
    pub fn executor_of(&self, node: &AnyNode) -> Option<NodeId> {
        match node {
            AnyNode::Cluster(id) => Some(*id),
            AnyNode::Remote(name) => self.connections(name).map(|(id, _)| id).next(),
        }
    }

    /// Whether a remote node has one connection, and that works.
    #[must_use]
    pub fn is_connected(&self, name: &str) -> bool {
        let mut all = self.connections(name);
        all.next().is_some_and(|(_, one)| one.works(name)) && all.next().is_none()
    }

    /// Whether a connection to a remote node has failed and is not stopped yet, and there is no other.
    #[must_use]
    pub fn has_failed_connection(&self, name: &str) -> bool {
        let mut all = self.connections(name).peekable();
        all.peek().is_some() && all.all(|(_, one)| !one.works(name))
    }

    /// Like [`History::is_connected`], but the source of a move that has arrived does not count, though it is not stopped yet.
    #[must_use]
    pub fn is_connected_after_move(&self, name: &str) -> bool {
        let mut all = self.connections(name).filter(|(_, one)| !one.has_sent(name));
        all.next().is_some_and(|(_, one)| one.works(name)) && all.next().is_none()
    }

    /// Whether another member than this one has a connection to a remote node, or is making one.
    #[must_use]
    pub fn is_connected_by_another(&self, name: &str, member: NodeId) -> bool {
        let connects = |(key, one): (&InFlightKey, &InFlight)| {
            key.resource == name
                && one.executor != member
                && matches!(one.entry.operation, Op::Start | Op::MigrateFrom)
        };
        self.connections(name).any(|(id, _)| id != member) || self.in_flight.iter().any(connects)
    }

    /// The members on which the connection to a remote node is active: after a split there may be several.
    fn connections(&self, name: &str) -> impl Iterator<Item = (NodeId, &ResourceHistory)> {
        let members = self.nodes.iter().filter_map(move |(node, all)| match node {
            AnyNode::Cluster(id) => Some((*id, all.get(name)?)),
            AnyNode::Remote(_) => None,
        });
        members.filter(move |(_, history)| history.is_active(name))
    }

    /// Forgets all of a node that is down. What it carried out on remote nodes is interrupted. Returns those
    /// resources with their nodes.
    pub fn forget_node(&mut self, node: &AnyNode) -> Vec<(AnyNode, String)> {
        self.nodes.remove(node);
        let mut lost = Vec::new();
        self.in_flight.retain(|key, one| {
            let is_lost = AnyNode::Cluster(one.executor) == *node;
            if is_lost && key.node != *node {
                lost.push((key.clone(), one.clone()));
            }
            !is_lost && key.node != *node
        });
        for (key, one) in lost.iter().filter(|(_, one)| one.entry.changes_state()) {
            self.resource_mut(&key.node, &key.resource, &one.agent)
                .record_interrupted(&key.resource, &one.entry);
        }
        lost.into_iter().map(|(key, _)| (key.node, key.resource)).collect()
    }

    /// The resource's confirmed history on a node.
    #[must_use]
    pub fn resource(&self, node: &AnyNode, resource: &str) -> Option<&ResourceHistory> {
        self.nodes.get(node)?.get(resource)
    }

    /// Whether a probe only confirms the history. Then it is not recorded: it would replace the operation that tells the
    /// scheduler that an earlier failure or role is over. The other end of a migration needs its time, though.
    pub(crate) fn is_confirmed_by(&self, node: &AnyNode, resource: &str, probe: &Entry) -> bool {
        self.resource(node, resource).is_some_and(|it| it.is_confirmed_by(resource, probe))
            && self.migrations.iter().all(|it| it.resource != resource)
            && !self.histories_of(resource).any(|(other, it)| other != node && it.has_sent(resource))
    }

    /// The confirmed histories on a node, by resource.
    #[must_use]
    pub fn of_node(&self, node: &AnyNode) -> &BTreeMap<String, ResourceHistory> {
        static NONE: BTreeMap<String, ResourceHistory> = BTreeMap::new();
        self.nodes.get(node).map_or(&NONE, |it| &**it)
    }

    /// Stays equal only while [`History::of_node`] does.
    pub(crate) fn revision(&self, node: &AnyNode) -> Revision {
        self.nodes.get(node).map(NodeHistory::revision).unwrap_or_default()
    }

    /// The same for each node.
    pub fn nodes(&self) -> impl Iterator<Item = (&AnyNode, &BTreeMap<String, ResourceHistory>)> {
        self.nodes.iter().map(|(node, all)| (node, &**all))
    }

    /// All pending operations.
    pub fn operations(&self) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        self.in_flight.iter()
    }

    #[must_use]
    pub fn operation(&self, key: &InFlightKey) -> Option<&InFlight> {
        self.in_flight.get(key)
    }

    #[must_use]
    pub fn operation_with_key(&self, key: &InFlightKey) -> Option<(&InFlightKey, &InFlight)> {
        self.in_flight.get_key_value(key)
    }

    #[must_use]
    pub fn is_pending(&self, key: &InFlightKey) -> bool {
        self.in_flight.contains_key(key)
    }

    #[must_use]
    pub fn has_operations(&self) -> bool {
        !self.in_flight.is_empty()
    }

    /// The open migrations.
    pub fn migrations(&self) -> impl Iterator<Item = &Migration> {
        self.migrations.iter()
    }

    /// Leaves histories of a node out of a hello.
    pub(crate) fn retain_resources(
        &mut self,
        node: &AnyNode,
        is_kept: impl Fn(&str, &ResourceHistory) -> bool,
    ) {
        self.nodes.get_mut(node).into_iter().for_each(|all| all.retain(|name, it| is_kept(name, it)));
    }

    /// Leaves the pending operations out of a hello.
    pub fn clear_operations(&mut self) {
        self.in_flight.clear();
    }

    /// `target`: where the operation takes a service, if it does.
    pub(super) fn add_operation(&mut self, key: InFlightKey, operation: InFlight, target: Option<AnyNode>) {
        let migration =
            |target| Migration { resource: key.resource.clone(), source: key.node.clone(), target };
        self.migrations.extend(target.map(migration));
        self.in_flight.insert(key, operation);
    }

    pub(super) fn known_mut(&mut self, node: &AnyNode, resource: &str) -> Option<&mut ResourceHistory> {
        self.nodes.get_mut(node)?.get_mut(resource)
    }

    /// The resource's confirmed history on a node; made if missing.
    pub(super) fn resource_mut(
        &mut self,
        node: &AnyNode,
        resource: &str,
        agent: &AgentName,
    ) -> &mut ResourceHistory {
        let resources = self.nodes.entry(node.clone()).or_default();
        resources.entry(resource.to_owned()).or_insert_with(|| ResourceHistory::new(agent.clone()))
    }

    /// The pending operations that related resources have to wait for.
    pub fn busy_operations(&self) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        self.in_flight.iter().filter(|(_, operation)| !operation.is_delayed_monitor())
    }

    /// The longest start delay of the pending operations of the same resource on the same node.
    #[must_use]
    pub fn start_delay(&self, key: &InFlightKey) -> u64 {
        self.pending(&key.node, &key.resource).map(|(_, operation)| operation.start_delay).max().unwrap_or(0)
    }

    /// Operations under way on a node.
    pub fn pending_on(&self, node: &AnyNode) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        let from = InFlightKey { node: node.clone(), resource: String::new(), key: OperationKey::default() };
        self.in_flight.range(from..).take_while(move |(key, _)| key.node == *node)
    }

    /// Operations under way of a resource on a node.
    pub fn pending(&self, node: &AnyNode, resource: &str) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        let from =
            InFlightKey { node: node.clone(), resource: resource.to_owned(), key: OperationKey::default() };
        self.in_flight.range(from..).take_while(move |(key, _)| key.node == *node && key.resource == resource)
    }

    /// The resources of which something is known on a node, or is under way there.
    #[must_use]
    pub fn resources_of(&self, node: &AnyNode) -> Vec<String> {
        let confirmed = self.nodes.get(node).into_iter().flat_map(|it| it.keys()).cloned();
        let pending = self.pending_on(node).map(|(key, _)| key.resource.clone());
        let mut names: Vec<String> = confirmed.chain(pending).collect();
        names.sort();
        names.dedup();
        names
    }
}
