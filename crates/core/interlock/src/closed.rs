//! K9: the closed nodes and the remote hosts that a daemon leaves to its successor.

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
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    remotes: BTreeMap<Host, Record>,
}

impl Closed {
    pub(crate) fn of(table: &Table, is_saved: impl Fn(&Host) -> bool) -> Closed {
        let mut closed = Closed::default();
        for (host, record) in &table.hosts {
            let is_quiet = || table.sources().all(|(source, _)| source != host);
            match (host, record.standing) {
                (Host::Node(id), Standing::Open) => _ = closed.open.insert(*id),
                (Host::Node(_), Standing::Closed) if is_quiet() => {
                    _ = closed.records.insert(host.clone(), record.clone())
                }
                (Host::Remote(_), _) if is_saved(host) && is_quiet() => {
                    closed.remotes.insert(host.clone(), record.without_pending());
                }
                _ => {}
            }
        }
        closed
    }

    #[must_use]
    pub fn has_remotes(&self) -> bool {
        !self.remotes.is_empty()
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
        // any daemon can have used a remote host, so all have to be back
        let is_back = |id: &u32| saved.iter().any(|(member, _)| member == id);
        if inventory.number.is_none() || !saved.iter().flat_map(|(_, it)| &it.open).all(is_back) {
            return;
        }
        for (host, record) in first.remotes.iter().filter(|(host, _)| inventory.hosts.contains(host)) {
            let all = saved.iter().map(|(_, it)| it.remotes.get(host));
            if let Some(all) = Option::<Vec<_>>::from_iter(all) {
                let mut record = record.clone();
                all.iter().for_each(|it| record.merge(it, Presence::weakest));
                table.restore(host, record);
            }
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
