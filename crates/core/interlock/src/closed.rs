//! K9: the closed nodes that a daemon leaves to its successor.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::record::{Presence, Record, Standing};
use crate::table::Table;
use crate::{Host, Inventory, Policy, Role, Waiver};

/// It holds only while the membership of hosts stays the same, and its node has not asked to leave.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Closed {
    records: BTreeMap<Host, Record>,
    /// The cluster nodes that were members, or lost.
    open: BTreeSet<u32>,
}

impl Closed {
    pub(crate) fn of(table: &Table) -> Closed {
        let mut closed = Closed::default();
        for (host, record) in &table.hosts {
            let Host::Node(id) = host else { continue };
            if record.standing == Standing::Open {
                closed.open.insert(*id);
            } else if record.standing == Standing::Closed && table.sources().all(|(source, _)| source != host)
            {
                closed.records.insert(host.clone(), record.clone());
            }
        }
        closed
    }

    /// `None` if nothing is known of the node.
    #[must_use]
    pub fn is_closed(&self, node: u32) -> Option<bool> {
        let is_closed = self.records.contains_key(&Host::Node(node));
        (is_closed || self.open.contains(&node)).then_some(is_closed)
    }

    /// To be stored before a hello is sent to this node.
    pub fn reopen(&mut self, node: u32) {
        self.records.remove(&Host::Node(node));
        self.open.insert(node);
    }

    /// Adds what all of these members have saved to a table that knows nothing.
    pub(crate) fn restore(
        saved: &[(u32, &Closed)],
        table: &mut Table,
        inventory: &Inventory,
        policy: &impl Policy,
    ) {
        let Some((_, first)) = saved.first() else { return };
        for id in saved.iter().flat_map(|(_, it)| &it.open) {
            table.hosts.entry(Host::Node(*id)).and_modify(|record| record.standing = Standing::Open);
        }
        let known = first.records.iter().filter(|(host, _)| inventory.hosts.contains(host));
        for (host, record) in
            known.filter(|(host, _)| saved.iter().all(|(_, it)| it.records.contains_key(host)))
        {
            let mut record = record.clone();
            saved.iter().for_each(|(_, it)| record.merge(&it.records[host], Presence::weakest));
            // a daemon may have run there meanwhile, and taken the saving members for pending
            let is_in_ring = matches!(host, Host::Node(id) if inventory.without_daemon.contains(id));
            let is_doubted = |resource: &str| {
                is_in_ring && saved.iter().all(|(id, _)| starts_without(resource, *id, policy))
            };
            for resource in inventory.resources.iter().filter(|it| is_doubted(it)) {
                record.lose_proof(resource);
            }
            inventory
                .migratable
                .iter()
                .filter(|it| !is_doubted(it))
                .for_each(|it| table.end_migrations(it, host));
            table.hosts.insert(host.clone(), record);
        }
    }
}

/// Whether the resource can be started or promoted without a proof from this node.
fn starts_without(resource: &str, node: u32, policy: &impl Policy) -> bool {
    policy.waiver(Some(resource), &Host::Node(node)) > Waiver::None
        || [Role::Active, Role::Promoted]
            .iter()
            .any(|role| policy.limit(resource, *role).is_some_and(|it| it > 1))
}
