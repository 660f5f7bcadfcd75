//! Migrations of which the source tells no more, because it was fenced, restarted or refreshed: the resource may have
//! arrived on a target whose history says that it is stopped (rule 1.14.12). So none begins before its target knows of it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use transition::Work as Kind;
use transition::{Action, Walker};

use crate::context::Context;
use crate::history::{History, InFlightKey, Migration};
use crate::message::{ResultMessage, Task, Work};
use crate::output::Outgoing;
use crate::remote::host::is_connection;
use crate::replica::Replica;
use crate::store::{Store, modify_status};
use crate::text::Fragment;
use crate::{AnyNode, Body, ExecutionStatus, ExitCode, Feature, FenceRecord, Leftover, NodeId, NodeName, Op};

/// Migrations that this node is to begin once their receivers know of them, with the transitions that ordered them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Departures(#[serde(with = "crate::text::pairs")] BTreeMap<InFlightKey, (u64, Work)>);

impl Departures {
    pub fn hold(&mut self, transition: u64, item: Work) {
        if let Task::Run(order) = &item.task {
            self.0.insert(InFlightKey::of(&item.node, order), (transition, item));
        }
    }

    pub fn take(&mut self, transition: u64, action: u32) -> Option<(InFlightKey, Work)> {
        let mut held = self.0.iter();
        let key = held.find(|(_, (by, item))| (*by, item.action) == (transition, action))?.0.clone();
        self.0.remove_entry(&key).map(|(key, (_, item))| (key, item))
    }

    /// What has not begun is not under way when this node tells its history in a join round: the next plan orders it anew.
    pub fn begin_round(&mut self, store: &mut Store) {
        store.drop_unbegun(std::mem::take(&mut self.0).into_keys());
    }

    pub fn check(&self, is_joining: bool) {
        assert!(!is_joining || self.0.is_empty(), "no migration waits during a join round");
    }
}

/// The migrations that agents of an earlier run of this node's daemon may still carry out. Where they lead is not known.
pub fn left_over(leftovers: &[Leftover], own: NodeId, replica: &Replica) -> BTreeSet<Migration> {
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
    pub history: &'a History,
    pub outgoing: &'a Outgoing,
    pub fences: &'a [FenceRecord],
}

impl OpenMigrations<'_> {
    fn open(&self) -> impl Iterator<Item = &Migration> {
        self.history.migrations()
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

/// The member that has to know of this work before it begins, if that is another than its executor (rule 1.14.12).
pub fn receiver_of(item: &Work, cx: &Context) -> Option<NodeId> {
    let order = match &item.task {
        Task::Run(order) if order.operation == Op::MigrateTo && !cx.has(Feature::Interlock) => order,
        _ => return None,
    };
    let target = cx
        .store
        .target_of_migration(cx.history().operation(&InFlightKey::of(&item.node, order))?, &cx.membership)?;
    let is_another = |id: &NodeId| *id != item.executor && cx.members().contains(*id);
    // a remote node outlives the executor that is connected to it
    let anybody = || cx.members().ids().find(is_another).filter(|_| matches!(target, AnyNode::Remote(_)));
    cx.history().executor_of(&target).filter(is_another).or_else(anybody)
}

/// The target of a migration may be back from a reset unnoticed: a remote one behind a connection that is dead, any if
/// the order was long on its way to a remote source. So no fencing so far has ended a service that arrives there.
/// Returns the target if it is absent, and has to be fenced again.
pub fn doubt_target(result: &ResultMessage, cx: &mut Context) -> Option<NodeName> {
    let ResultMessage { node: source, entry, .. } = result;
    let has_arrived = entry.operation == Op::MigrateTo
        && !is_connection(&result.agent)
        && (entry.status, entry.exit_code) == (ExecutionStatus::Done, ExitCode::OK);
    let (_, name) = entry.migration.as_ref().filter(|_| has_arrived)?;
    let is_remote = |node: &AnyNode| matches!(node, AnyNode::Remote(_));
    let target = cx.any_node(name).filter(|it| is_remote(it) || is_remote(source))?;
    cx.membership.renew_run(target.clone(), (entry.last_change, entry.call_id));
    let is_there = match &target {
        AnyNode::Cluster(id) => cx.members().contains(*id),
        AnyNode::Remote(name) => cx.history().is_connected(name),
    };
    if is_there {
        return None;
    }
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", target.to_string()).attribute("uname", name);
    state.attribute("expected", "member");
    cx.write_status(&[modify_status(state.finish())]);
    Some(name.clone())
}

pub fn is_lost(Migration { resource, source, target }: &Migration, cx: &Context) -> bool {
    let is_busy = |node| cx.history().pending(node, resource).any(|(key, _)| !key.recurs());
    if is_busy(source) || is_busy(target) {
        return false;
    }
    match cx.history().resource(source, resource) {
        // a remote node's history outlasts the connection that ordered the migration, and so does the agent
        Some(history) if matches!(source, AnyNode::Remote(_)) && !history.has_ended(resource) => false,
        Some(history) => !history.has_finished_sending(resource),
        None if !cx.replica().is_configured(resource) => true,
        None if matches!(source, AnyNode::Cluster(id) if cx.members().contains(*id)) => false,
        None => {
            let cib = cx.replica().states();
            let state = cib.status.node(&source.to_string());
            state.is_some_and(|state| state.expected.as_deref() == Some("down"))
        }
    }
}
