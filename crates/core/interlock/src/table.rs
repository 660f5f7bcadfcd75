//! The proofs, and how orders, results and fencings change them (K3, K4).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::record::{Pending, Presence, Record, Standing, State};
use crate::{Action, Host, Inventory, Order, Outcome, Policy, Role, Waiver};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Table {
    /// A host without a record was added to the running cluster, and is empty.
    pub hosts: BTreeMap<Host, Record>,
    /// By resource: the migrations that may still arrive.
    migrations: BTreeMap<String, BTreeSet<Migration>>,
    /// The pending ones whose results will count, by id.
    pub fencings: BTreeMap<String, Fencing>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Migration {
    source: Host,
    /// `None`: one that may have begun before the cluster started, to any other host.
    target: Option<Host>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Fencing {
    pub owner: u32,
    pub target: Host,
    /// Resources that may reach the target after its reset.
    may_arrive: BTreeSet<String>,
    /// Resources that the target may send away after its reset.
    may_leave: BTreeSet<String>,
    /// It is an administrator's confirmation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_off: bool,
    /// It has only cut the target off from its storage.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_running: bool,
    /// An unfencing may have made that worthless.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overtaken: bool,
}

impl Fencing {
    pub fn counts(&self) -> bool {
        !(self.keeps_running && self.is_overtaken)
    }
}

impl Table {
    /// K1: nothing is known.
    pub fn unknown(inventory: &Inventory) -> Table {
        let unseen = |host: &Host| (host.clone(), Record::new(Standing::Unseen, Presence::UNKNOWN));
        let from = |host: &Host| Migration { source: host.clone(), target: None };
        let anywhere = |resource: &String| (resource.clone(), inventory.hosts.iter().map(from).collect());
        Table {
            hosts: inventory.hosts.iter().map(unseen).collect(),
            migrations: inventory.migratable.iter().map(anywhere).collect(),
            fencings: BTreeMap::new(),
        }
    }

    pub fn record(&mut self, host: &Host) -> &mut Record {
        self.hosts.entry(host.clone()).or_insert_with(Record::empty)
    }

    /// K6: proofs that both have, and migrations that either knows of.
    pub fn merge(mut self, other: &Table) -> Table {
        for (host, record) in &other.hosts {
            let known = self.hosts.entry(host.clone());
            known.and_modify(|it| it.merge(record, Presence::weakest)).or_insert_with(|| record.clone());
        }
        for (resource, migrations) in &other.migrations {
            self.migrations.entry(resource.clone()).or_default().extend(migrations.iter().cloned());
        }
        self.fencings.extend(other.fencings.clone());
        self
    }

    fn has_migration(
        &self,
        resource: &str,
        policy: &impl Policy,
        is_meant: impl Fn(&Migration) -> bool,
    ) -> bool {
        self.migrations.get(resource).into_iter().flatten().any(|migration| {
            let needed = if migration.target.is_some() { Waiver::All } else { Waiver::Unknown };
            is_meant(migration) && policy.waiver(Some(resource), &migration.source) < needed
        })
    }

    pub fn sources(&self) -> impl Iterator<Item = (&Host, &str)> {
        self.migrations
            .iter()
            .flat_map(|(resource, open)| open.iter().map(|it| (&it.source, resource.as_str())))
    }

    pub fn may_send(&self, resource: &str, host: &Host, policy: &impl Policy) -> bool {
        self.has_migration(resource, policy, |migration| migration.source == *host)
    }

    pub fn may_arrive(&self, resource: &str, host: &Host, policy: &impl Policy) -> bool {
        self.has_migration(resource, policy, |Migration { source, target }| {
            target.as_ref().map_or(source != host, |target| target == host)
        })
    }

    /// The resources that may arrive on a host.
    pub fn arrivals(&self, host: &Host, policy: &impl Policy) -> BTreeSet<String> {
        self.migrations.keys().filter(|resource| self.may_arrive(resource, host, policy)).cloned().collect()
    }

    pub fn state(
        &self,
        resource: &str,
        role: Role,
        (host, record): (&Host, &Record),
        policy: &impl Policy,
    ) -> State {
        let is_empty = record.is_off && !self.may_arrive(resource, host, policy);
        if is_empty { State::Absent } else { record.get(resource).of(role) }
    }

    pub fn end_migrations(&mut self, resource: &str, source: &Host) {
        let Some(open) = self.migrations.get_mut(resource) else { return };
        open.retain(|migration| migration.source != *source);
        if open.is_empty() {
            self.migrations.remove(resource);
        }
    }

    /// `counts`: its result may give a proof.
    pub fn order(&mut self, order: &Order<'_>, counts: bool, policy: &impl Policy) {
        let Order { resource, host, .. } = order;
        let is_conclusive = !self.may_arrive(resource, host, policy);
        self.hosts.entry(host.clone()).and_modify(|record| record.is_off = false);
        let before = order.action.claims().map(|_| self.record(host).get(resource));
        if let Some(role) = order.action.claims() {
            // a cluster node's own operations end with its daemon; a remote host may get them after its reset
            self.claim(resource, host, role, host.is_remote());
        }
        if let Action::MigrateTo(target) = &order.action {
            self.claim(resource, target, Role::Active, true);
            let migration = Migration { source: host.clone(), target: Some(target.clone()) };
            self.migrations.entry((*resource).to_owned()).or_default().insert(migration);
            for fencing in self.fencings.values_mut().filter(|it| it.target == *host && host.is_remote()) {
                fencing.may_leave.insert((*resource).to_owned());
            }
        }
        if counts {
            let (id, executor, action) = (order.id.to_owned(), order.executor, order.action.clone());
            let pending = Pending { id, executor, action, is_conclusive, before };
            self.record(host).pending.entry((*resource).to_owned()).or_default().push(pending);
        }
    }

    /// K3: removes a proof, and those that pending operations would give.
    fn claim(&mut self, resource: &str, host: &Host, role: Role, outlives_reset: bool) {
        let record = self.record(host);
        record.update(resource, |presence| presence.claim(role));
        record.pending.remove(resource);
        record.revoked.remove(resource);
        record.is_off = false;
        for fencing in self.fencings.values_mut().filter(|it| it.target == *host && outlives_reset) {
            fencing.may_arrive.insert(resource.to_owned());
        }
    }

    pub fn result(&mut self, id: &str, resource: &str, host: &Host, outcome: Outcome) {
        if let Outcome::Found(role) = outcome {
            let record = self.record(host);
            record.update(resource, |presence| presence.claim(role));
            record.pending.get_mut(resource).into_iter().flatten().for_each(|it| it.before = None);
        }
        let Some(record) = self.hosts.get_mut(host) else { return };
        let Some(pending) = record.take_pending(resource, id) else { return };
        if pending.action == Action::Probe && matches!(outcome, Outcome::Failed | Outcome::NoAnswer) {
            record.revoked.get_mut(resource).into_iter().for_each(|it| it.has_failed = true);
        }
        if matches!(outcome, Outcome::Succeeded | Outcome::Found(_) | Outcome::NotInstalled) {
            record.unprobed.remove(resource);
        }
        match outcome {
            Outcome::NoAnswer => {}
            Outcome::NotRun => record.update(resource, |presence| pending.before.unwrap_or(presence)),
            _ => {
                record.survivors.remove(resource);
                if pending.is_conclusive {
                    record.update(resource, |presence| presence.after(&pending.action, outcome));
                }
                if matches!(pending.action, Action::Probe | Action::Stop | Action::MigrateTo(_)) {
                    self.end_migrations(resource, host);
                }
            }
        }
    }

    /// K9, K10: takes the record of a host that has sent nothing that could still arrive.
    pub fn restore(&mut self, host: &Host, record: Record) {
        Vec::from_iter(self.migrations.keys().cloned()).iter().for_each(|it| self.end_migrations(it, host));
        self.hosts.insert(host.clone(), record);
    }

    /// What a fencing that is ordered now will prove.
    pub fn fencing(&self, owner: u32, target: &Host, policy: &impl Policy) -> Fencing {
        let (may_arrive, may_leave) = (self.arrivals(target, policy), BTreeSet::new());
        Fencing {
            owner,
            target: target.clone(),
            may_arrive,
            may_leave,
            stays_off: false,
            keeps_running: false,
            is_overtaken: false,
        }
    }

    pub fn fenced(&mut self, fencing: &Fencing) {
        let Fencing { target, may_arrive, may_leave, stays_off, keeps_running, .. } = fencing;
        let record = self.record(target);
        record.standing = Standing::Closed;
        (record.is_cut_off, record.has_left) = (*keeps_running, false);
        record.unprobed.clear();
        record.is_off = *stays_off && !may_arrive.is_empty();
        record.clear_except(may_arrive.iter().map(String::as_str));
        record.pending.retain(|resource, _| may_arrive.contains(resource));
        self.migrations.retain(|resource, open| {
            open.retain(|migration| migration.source != *target || may_leave.contains(resource));
            !open.is_empty()
        });
    }
}
