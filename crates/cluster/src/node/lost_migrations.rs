//! Migrations of which the source tells no more, because it was fenced, restarted or refreshed: the resource may have
//! arrived on a target whose history says that it is stopped (rule 1.14.11). So none begins before its target knows of it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Node;
use super::commands::in_flight_key;
use crate::config::Leftover;
use crate::history::{History, InFlight, InFlightKey, Migration};
use crate::interface::Outbox;
use crate::membership::{AnyNode, NodeId};
use crate::message::{Task, Work};
use crate::operation::AgentName;
use crate::remote::host::is_connection;
use crate::replica::Replica;

/// Migrations that this node is to begin once their receivers know of them, with the transitions that ordered them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Departures(#[serde(with = "crate::text::pairs")] BTreeMap<InFlightKey, (u64, Work)>);

impl Departures {
    pub fn hold(&mut self, transition: u64, item: Work) {
        if let Task::Run(order) = &item.task {
            self.0.insert(in_flight_key(&item.node, order), (transition, item));
        }
    }

    fn take(&mut self, transition: u64, action: u32) -> Option<(InFlightKey, Work)> {
        let mut held = self.0.iter();
        let key = held.find(|(_, (by, item))| (*by, item.action) == (transition, action))?.0.clone();
        self.0.remove_entry(&key).map(|(key, (_, item))| (key, item))
    }

    /// What has not begun is not under way when this node tells its history in a join round: the next plan orders it anew.
    pub fn begin_round(&mut self, history: &mut History) {
        for key in std::mem::take(&mut self.0).keys() {
            history.in_flight.remove(key);
        }
    }

    pub fn check(&self, is_joining: bool) {
        assert!(!is_joining || self.0.is_empty(), "no migration waits during a join round");
    }
}

/// The migrations that agents of an earlier run of this node's daemon may still carry out. Where they lead is not known.
pub(super) fn left_over(leftovers: &[Leftover], own: NodeId, replica: &Replica) -> BTreeSet<Migration> {
    let mut all = BTreeSet::new();
    for Leftover { resource, .. } in leftovers.iter().filter(|it| it.action == "migrate_to") {
        let nodes = replica.all_nodes().into_iter().map(|(id, _)| AnyNode::from_id(&id));
        let to = |target| Migration { resource: resource.clone(), source: own.into(), target };
        all.extend(nodes.filter(|node| *node != own.into()).map(to));
    }
    all
}

impl Node {
    /// A node of which nothing was known has joined or is down. Until now it may have sent a service to a node that had been
    /// probed: what was found nowhere is looked for again.
    pub(super) fn doubt_probes(&mut self, source: NodeId, out: &mut Outbox) {
        if !self.replica.mentions("allow-migrate") {
            return;
        }
        let history = &self.history;
        let ordered = history.in_flight.iter().filter(|(_, it)| !it.entry.is_probe());
        let ordered: BTreeSet<&str> = ordered.map(|(key, _)| key.resource.as_str()).collect();
        let is_missing = |resource: &str, agent: &AgentName| {
            agent.class != "stonith"
                && !ordered.contains(resource)
                && !is_connection(agent)
                && history.histories_of(resource).all(|(_, it)| it.has_only_probe(resource))
        };
        let mut probed = Vec::new();
        for (node, all) in &history.nodes {
            let missing = all.iter().filter(|(resource, it)| is_missing(resource, &it.agent));
            probed.extend(missing.map(|(resource, _)| (node.clone(), resource.clone())));
        }
        let probing = history
            .in_flight
            .iter()
            .filter(|(key, it)| it.entry.is_probe() && is_missing(&key.resource, &it.agent));
        let to = |(key, _): (&InFlightKey, _)| Migration {
            resource: key.resource.clone(),
            source: source.into(),
            target: key.node.clone(),
        };
        let probing: Vec<Migration> = probing.map(to).collect();
        self.history.migrations.extend(probing);
        for (target, resource) in probed {
            self.probe_again(&target, &resource, out);
            self.trigger("a service may have migrated", None);
        }
    }

    fn probe_again(&mut self, node: &AnyNode, resource: &str, out: &mut Outbox) {
        self.forget_history(node, resource, out);
        self.show_history(node, resource);
    }

    /// Takes an operation that has been ordered.
    pub(super) fn note_migration(&mut self, key: &InFlightKey, operation: &InFlight) {
        let target = self.target_of_migration(operation);
        let (resource, source) = (key.resource.clone(), key.node.clone());
        self.history.migrations.extend(target.map(|target| Migration { resource, source, target }));
    }

    /// Where an operation takes a service, if it does.
    fn target_of_migration(&self, operation: &InFlight) -> Option<AnyNode> {
        let is_one = operation.entry.operation == "migrate_to" && !is_connection(&operation.agent);
        self.any_node(&operation.entry.migration.as_ref().filter(|_| is_one)?.1)
    }

    /// The member that has to know of this work before it begins, if that is another than its executor (rule 1.14.11).
    pub(super) fn receiver_of(&self, item: &Work) -> Option<NodeId> {
        let order = match &item.task {
            Task::Run(order) if order.operation == "migrate_to" => order,
            _ => return None,
        };
        let target =
            self.target_of_migration(self.history.in_flight.get(&in_flight_key(&item.node, order))?)?;
        let is_another = |id: &NodeId| *id != item.executor && self.members.contains(*id);
        // a remote node outlives the executor that is connected to it
        let anybody = || self.members.ids().find(is_another).filter(|_| matches!(target, AnyNode::Remote(_)));
        self.history.executor_of(&target).filter(is_another).or_else(anybody)
    }

    /// The receiver knows of a migration: it begins, if it is this node's and has not been given up meanwhile.
    pub(super) fn on_migration_expected(&mut self, transition: u64, action: u32, out: &mut Outbox) {
        let Some((key, item)) = self.departures.take(transition, action) else { return };
        if self.history.in_flight.contains_key(&key) {
            self.begin_work(item, out);
        }
    }

    /// Has the targets of such migrations probed, once nothing can arrive there any more.
    pub(super) fn look_into_lost_migrations(&mut self, out: &mut Outbox) {
        let lost: Vec<Migration> =
            self.history.migrations.iter().filter(|it| self.is_lost(it)).cloned().collect();
        for migration in lost {
            self.history.migrations.remove(&migration);
            let Migration { resource, target, .. } = &migration;
            if self.history.resource(target, resource).is_some_and(|history| history.has_ended(resource)) {
                self.probe_again(target, resource, out);
                self.trigger(&format!("{resource} may have migrated"), None);
            }
        }
    }

    fn is_lost(&self, Migration { resource, source, target }: &Migration) -> bool {
        let is_busy = |node| self.history.pending(node, resource).any(|(key, _)| !key.recurs());
        if is_busy(source) || is_busy(target) {
            return false;
        }
        match self.history.resource(source, resource) {
            Some(history) => !history.has_sent(resource),
            None if !self.replica.is_configured(resource) => true,
            None if matches!(source, AnyNode::Cluster(id) if self.members.contains(*id)) => false,
            None => {
                let cib = self.replica.states();
                let state = cib.status.node(&source.to_string());
                state.is_some_and(|state| state.expected.as_deref() == Some("down"))
            }
        }
    }
}
