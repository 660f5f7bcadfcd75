//! Migrations of which the source tells no more, because it was fenced, restarted or refreshed: the resource may have
//! arrived on a target whose history says that it is stopped (rule 1.14.12). So none begins before its target knows of it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use transition::{Action, Walker, Work as Kind};

use crate::FenceRecord;
use crate::config::Leftover;
use crate::history::{History, InFlightKey, Migration};
use crate::interface::Outbox;
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, ResultMessage, Task, Work};
use crate::node::Node;
use crate::node::commands::in_flight_key;
use crate::node::edits::modify_status;
use crate::node::outgoing::Outgoing;
use crate::node::trigger::Trigger;
use crate::operation::{ExecutionStatus, ExitCode, Op};
use crate::remote::host::is_connection;
use crate::replica::Replica;
use crate::text::Fragment;

/// Migrations that this node is to begin once their receivers know of them, with the transitions that ordered them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(in crate::node) struct Departures(
    #[serde(with = "crate::text::pairs")] BTreeMap<InFlightKey, (u64, Work)>,
);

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
pub(in crate::node) fn left_over(
    leftovers: &[Leftover],
    own: NodeId,
    replica: &Replica,
) -> BTreeSet<Migration> {
    let mut all = BTreeSet::new();
    for Leftover { resource, .. } in leftovers.iter().filter(|it| it.action == Op::MigrateTo) {
        let nodes = replica.all_nodes().into_iter().map(|(id, _)| AnyNode::from_id(&id));
        let to = |target| Migration { resource: resource.clone(), source: own.into(), target };
        all.extend(nodes.filter(|node| *node != own.into()).map(to));
    }
    all
}

/// What a plan does not know of migrations.
pub struct OpenMigrations<'a> {
    pub(in crate::node) history: &'a History,
    pub(in crate::node) outgoing: &'a Outgoing,
    pub(in crate::node) fences: &'a [FenceRecord],
}

impl OpenMigrations<'_> {
    fn open(&self) -> impl Iterator<Item = &Migration> {
        self.history.migrations.iter()
    }

    /// Whether an action has to wait. `guests_fenced`: whose end is about to be told.
    pub fn hold_up(&self, action: &Action, plan: &Walker, guests_fenced: &[String]) -> bool {
        match (action.work(), Op::of(action)) {
            // the target is probed when the members have heard of the source's end
            (Kind::Operation, Op::Start) => self.open().filter(|it| is_of(action, it)).any(|it| {
                let AnyNode::Remote(guest) = &it.source else { return false };
                let tells = |body: &Body| matches!(body, Body::GuestFenced { name, .. } if name == guest);
                guests_fenced.contains(guest) || self.outgoing.on_their_way().any(tells)
            }),
            // the target may be back from a reset that has yet to be reported, and would then count as empty
            (Kind::Operation, Op::MigrateTo) => action
                .meta("migrate_target")
                .is_some_and(|target| self.fences.iter().any(|it| it.is_under_way() && it.target == target)),
            // the target is probed after the source, and has to be there for that
            (Kind::Shutdown, _) => self.open().filter(|it| is_on(action, &it.target)).any(|it| {
                let connects = |one: &Action| Op::of(one) == Op::Start && is_connection_to(one, &it.source);
                is_to_come(plan, |one| probes_source(one, it) || connects(one))
            }),
            (Kind::Operation, Op::Stop) => {
                let mut open = self.open().filter(|it| is_connection_to(action, &it.target));
                open.any(|it| is_to_come(plan, |one| probes_source(one, it)))
            }
            _ => false,
        }
    }
}

fn is_to_come(plan: &Walker, is_meant: impl Fn(&Action) -> bool) -> bool {
    plan.graph().actions().any(|action| is_meant(action) && plan.is_open(action.id))
}

fn probes_source(action: &Action, migration: &Migration) -> bool {
    let is_probe = Op::of(action) == Op::Monitor && action.interval() == 0;
    is_probe && is_of(action, migration) && is_on(action, &migration.source)
}

fn is_connection_to(action: &Action, node: &AnyNode) -> bool {
    matches!((&action.primitive, node), (Some(it), AnyNode::Remote(name)) if *it.id == **name)
}

fn is_of(action: &Action, migration: &Migration) -> bool {
    action.primitive.as_ref().is_some_and(|it| *it.id == *migration.resource)
}

fn is_on(action: &Action, node: &AnyNode) -> bool {
    action.node.as_ref().is_some_and(|it| AnyNode::from_id(&it.id) == *node)
}

impl Node {
    /// The member that has to know of this work before it begins, if that is another than its executor (rule 1.14.12).
    pub(in crate::node) fn receiver_of(&self, item: &Work) -> Option<NodeId> {
        let order = match &item.task {
            Task::Run(order) if order.operation == Op::MigrateTo && !self.has_interlock() => order,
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
    pub(in crate::node) fn on_migration_expected(&mut self, transition: u64, action: u32, out: &mut Outbox) {
        let Some((key, item)) = self.departures.take(transition, action) else { return };
        if self.history.in_flight.contains_key(&key) {
            self.begin_task(item.node, item.task, out);
        }
    }

    /// The target of a migration may be back from a reset unnoticed: a remote one behind a connection that is dead, any if
    /// the order was long on its way to a remote source. So no fencing so far has ended a service that arrives there.
    pub(in crate::node) fn doubt_target(&mut self, result: &ResultMessage) {
        let ResultMessage { node: source, resource, entry, .. } = result;
        let has_arrived = entry.operation == Op::MigrateTo
            && !is_connection(&result.agent)
            && (entry.status, entry.exit_code) == (ExecutionStatus::Done, ExitCode::OK);
        let Some((_, name)) = entry.migration.as_ref().filter(|_| has_arrived) else { return };
        let is_remote = |node: &AnyNode| matches!(node, AnyNode::Remote(_));
        let Some(target) = self.any_node(name).filter(|it| is_remote(it) || is_remote(source)) else {
            return;
        };
        self.members.renew_run(target.clone(), (entry.last_change, entry.call_id));
        let is_there = match &target {
            AnyNode::Cluster(id) => self.members.contains(*id),
            AnyNode::Remote(name) => self.history.is_connected(name),
        };
        if is_there {
            return;
        }
        let mut state = Fragment::new();
        state.open("node_state").attribute("id", target.to_string()).attribute("uname", name);
        state.attribute("expected", "member");
        self.write_status(&[modify_status(state.finish())]);
        self.trigger(Trigger::MigratedToAbsentNode { resource: resource.clone(), node: name.clone() }, None);
    }

    /// Has the targets of such migrations probed, once nothing can arrive there any more.
    pub(in crate::node) fn look_into_lost_migrations(&mut self, out: &mut Outbox) {
        if self.history.migrations.is_empty() {
            return;
        }
        self.flush_history();
        let lost: Vec<Migration> =
            self.history.migrations.iter().filter(|it| self.is_lost(it)).cloned().collect();
        for migration in lost {
            self.history.migrations.remove(&migration);
            let Migration { resource, target, .. } = &migration;
            if self.history.resource(target, resource).is_some_and(|history| history.has_ended(resource)) {
                self.forget_history(target, resource, out);
                self.show_history(target, resource);
                self.trigger(Trigger::MayHaveMigrated { resource: resource.clone() }, None);
            }
        }
        // callers go on to read the status
        self.flush_history();
    }

    fn is_lost(&self, Migration { resource, source, target }: &Migration) -> bool {
        let is_busy = |node| self.history.pending(node, resource).any(|(key, _)| !key.recurs());
        if is_busy(source) || is_busy(target) {
            return false;
        }
        match self.history.resource(source, resource) {
            // a remote node's history outlasts the connection that ordered the migration, and so does the agent
            Some(history) if matches!(source, AnyNode::Remote(_)) && !history.has_ended(resource) => false,
            Some(history) => !history.has_finished_sending(resource),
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
