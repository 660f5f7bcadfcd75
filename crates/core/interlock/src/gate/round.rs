//! What a gate brings to a join round, and the gate that results from one (K6, K10).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Gate;
use crate::ends::Ends;
use crate::record::{Presence, Record, Standing, is_zero};
use crate::table::Table;
use crate::{Closed, Host, Policy};

/// What a member brings to a join round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    is_trusted: bool,
    pub(crate) table: Table,
    #[serde(default, skip_serializing_if = "Ends::is_empty")]
    pub(crate) ends: Ends,
    /// The stored number of its last round with quorum; 0 if it has none, or is of a release without K10.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(crate) number: u64,
    /// The kernel's boot id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boot: Option<String>,
    /// What this daemon's predecessor has saved, while that holds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed: Option<Closed>,
}

impl Summary {
    #[must_use]
    pub fn is_trusted(&self) -> bool {
        self.is_trusted
    }

    /// K10: a member has seen this node, perhaps after its confirmation. That end then needs witnesses like any other.
    pub fn doubt_confirmation(&mut self, node: u32) {
        doubt_confirmation(&mut self.table, &mut self.ends, node);
    }

    /// Whether it counts on a storage fencing of this node, or would once a pending fencing ends.
    fn may_have_cut_off(&self, node: &Host) -> bool {
        self.table.hosts.get(node).is_some_and(|it| it.is_cut_off)
            || self.table.fencings.values().any(|it| it.target == *node)
            || self.ends.may_have_cut_off(node)
    }

    /// The absent cluster nodes that are closed after a join round with these members. `nodes`: the size of the cluster.
    #[must_use]
    pub fn closed_nodes(summaries: &BTreeMap<u32, &Summary>, nodes: usize) -> BTreeSet<u32> {
        let table = trusted_table(summaries).unwrap_or_default();
        let closed = table.hosts.iter().filter(|(_, it)| it.standing == Standing::Closed).map(|it| it.0);
        let recalled = Ends::recall(summaries, nodes).0;
        let recalled = recalled.iter().filter(|(_, it)| it.record.is_some()).map(|it| it.0);
        let ids =
            closed.chain(recalled).filter_map(|it| if let Host::Node(id) = it { Some(*id) } else { None });
        ids.filter(|id| !summaries.contains_key(id)).collect()
    }
}

fn doubt_confirmation(table: &mut Table, ends: &mut Ends, node: u32) {
    let host = &Host::Node(node);
    table.hosts.get_mut(host).into_iter().chain(ends.record_mut(host)).for_each(|it| it.is_confirmed = false);
}

/// What the trusted members know together, if there are any.
fn trusted_table(summaries: &BTreeMap<u32, &Summary>) -> Option<Table> {
    let mut tables = summaries.values().filter(|it| it.is_trusted).map(|it| &it.table).peekable();
    tables.peek().is_some().then(|| tables.fold(Table::default(), Table::merge))
}

/// What a join round knows beside the summaries.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    pub hosts: Vec<Host>,
    /// Those with a limit.
    pub resources: Vec<String>,
    pub migratable: Vec<String>,
    /// The cluster nodes that are in the membership, and run no daemon.
    pub without_daemon: BTreeSet<u32>,
    /// How many cluster nodes vote.
    pub nodes: usize,
    /// What the members store as the number of their last round with quorum. `None` if one is of a release without K10 and K11.
    pub number: Option<u64>,
}

impl Gate {
    /// K6: the round is over for the member `own`. Other nodes may have obeyed orders that it did not hear.
    ///
    /// `is_leaving`: it has asked to leave, so the others may have closed it without its knowledge. `number`: that of its last
    /// round with quorum; with 0 it remembers only confirmations.
    pub fn end_round(&mut self, own: u32, is_leaving: bool, number: u64) -> Summary {
        self.ends.remember(&self.table, own, number);
        self.trusted.retain(|id| *id == own && !is_leaving);
        self.members.clear();
        self.confirmed.clear();
        self.pending.clear();
        let is_trusted = self.is_trusted(own);
        if !is_trusted {
            let record = self.table.hosts.remove_entry(&Host::Node(own));
            self.table = Table::default();
            self.table.hosts.extend(record);
        }
        self.table.fencings.retain(|_, fencing| fencing.owner == own);
        for (host, record) in &mut self.table.hosts {
            record.keep_pending(|pending| pending.executor == own);
            if !host.is_remote() && *host != Host::Node(own) && record.standing != Standing::Closed {
                record.lose_proofs();
            }
        }
        let (table, ends) = (self.table.clone(), self.ends.clone());
        Summary { is_trusted, table, ends, number, boot: None, closed: None }
    }

    /// K6: the gate that every member has after a join round.
    #[must_use]
    pub fn join(summaries: &BTreeMap<u32, &Summary>, inventory: &Inventory, policy: &impl Policy) -> Gate {
        let mut table = trusted_table(summaries).unwrap_or_else(|| {
            let saved = summaries.iter().filter_map(|(id, it)| Some((*id, it.closed.as_ref()?)));
            let mut table = Table::unknown(inventory);
            Closed::restore(&Vec::from_iter(saved), &mut table, inventory, policy);
            table
        });
        let recalled = inventory.number.map(|_| Ends::recall(summaries, inventory.nodes));
        let (recalled, ends) = recalled.unwrap_or_default();
        for (host, recalled) in recalled {
            let is_open = table.hosts.get(&host).is_some_and(|it| it.standing != Standing::Closed);
            recalled.record.into_iter().filter(|_| is_open).for_each(|it| table.restore(&host, it));
            table.fencings.extend(recalled.fencings);
        }
        for (id, summary) in summaries {
            let host = Host::Node(*id);
            let own = summary.table.hosts.get(&host).cloned();
            let mut own = own.unwrap_or_else(|| Record::new(Standing::Open, Presence::UNKNOWN));
            let arrivals = table.arrivals(&host, policy);
            arrivals.iter().for_each(|resource| own.lose_proof(resource));
            table.fencings.retain(|_, fencing| fencing.target != host);
            // each member speaks for its own host; the others may remember more than a restarted daemon
            let record = table.record(&host);
            record.standing = Standing::Open;
            record.pending.clear();
            if record.boot.as_ref().zip(summary.boot.as_ref()).is_some_and(|(earlier, now)| earlier != now) {
                // a migration may have arrived after the reboot
                let ended = record.listed().into_iter();
                let ended = ended.filter(|it| !arrivals.contains(it) && !inventory.migratable.contains(it));
                ended.for_each(|resource| record.update(&resource, |_| Presence::UNKNOWN));
            }
            record.merge(&own, |others, own| own.or(others.without_proofs()));
            (record.boot, record.is_off, record.is_cut_off) = (summary.boot.clone(), false, false);
            (record.number, record.revoked, record.has_left) = (summary.number, own.revoked, false);
            (record.unprobed, record.is_confirmed) = (own.unprobed, false);
        }
        // K11: the daemon that has fenced it may not have seen this round end
        let has_survived = |id: &u32| {
            inventory.number.is_some() && summaries.values().any(|it| it.may_have_cut_off(&Host::Node(*id)))
        };
        let trusted = summaries.iter().filter(|(id, it)| it.is_trusted && !has_survived(id));
        let trusted = trusted.map(|(id, _)| *id).collect();
        let (members, number) = (summaries.keys().copied().collect(), inventory.number.unwrap_or(0));
        for id in &inventory.without_daemon {
            table.hosts.entry(Host::Node(*id)).and_modify(|record| record.is_off = false);
        }
        let is_unseen =
            |id: &u32| table.hosts.get(&Host::Node(*id)).is_some_and(|it| it.standing == Standing::Unseen);
        let pending = inventory.without_daemon.iter().copied().filter(is_unseen).collect();
        Gate { members, trusted, confirmed: BTreeSet::new(), pending, table, ends, number }
    }

    /// K10, before a hello: this node is in the membership. The others may see the end of that round, and this daemon not.
    pub fn note_seen(&mut self, node: u32) {
        doubt_confirmation(&mut self.table, &mut self.ends, node);
    }

    /// K10: a member has spoken in this round, or is ordered to leave it, so it has the round's number.
    pub fn note_heard(&mut self, member: u32) {
        if self.members.contains(&member) {
            self.table.record(&Host::Node(member)).number = self.number;
            self.ends.note_number(member, self.number);
        }
    }
}
