//! Holds back the actions of a plan that must not run now, and names what the plan waits for.

use std::collections::{BTreeMap, BTreeSet};

use interlock::Host;
use transition::{Action, Work};

use super::escalation::{Steps, pending_node};
use super::{Admission, host};
use crate::context::Context;
use crate::dc::fencing_target;
use crate::fencing::Fencing;
use crate::members::Condition;
use crate::planner::Planned;
use crate::{AnyNode, Feature, FenceState, NodeName, Op, Remedy, Wait, WaitKind};

impl Admission {
    /// Holds back what the plan must not do now, and returns what it waits for.
    pub fn review_plan(&mut self, planned: &mut Planned, fencing: &Fencing, cx: &mut Context) -> Steps {
        let mut steps =
            self.escalate(fencing, cx, |escalation, situation| escalation.take_plan(situation, planned));
        for wait in planned.blocked_recoveries.drain(..).filter(|_| cx.has(Feature::BlockedStops)) {
            wait.add_to(&mut steps.waits);
        }
        for (resource, node) in &planned.awaiting_pending {
            pending_node(node).blocking(Op::Start, resource).add_to(&mut steps.waits);
        }
        for node in
            BTreeSet::from_iter(planned.graph.actions().filter_map(|it| unmanaged_target(it, planned, cx)))
        {
            let text =
                format!("the resources on {node} cannot be stopped: its connection is down and unmanaged");
            let remedies = vec![Remedy::Manage(node.clone()), Remedy::Confirm(node.clone())];
            let is_meant = |it: &Action| {
                it.work() == Work::Operation && it.node.as_ref().is_some_and(|on| node == *on.name)
            };
            Wait {
                blocked: blocked_by(planned, is_meant),
                ..Wait::new(WaitKind::UnmanagedNode, &node, text, remedies)
            }
            .add_to(&mut steps.waits);
            planned.remove(is_meant);
        }
        for id in cx.view().hosts.iter().filter(|id| !cx.view().members.contains(id)) {
            // it has left in maintenance with a connection, and is not fenced while it runs Corosync
            let node = NodeName::from(cx.known_name(*id));
            let blocked = blocked_by(planned, |it| {
                it.work() == Work::Operation && it.executor().is_some_and(|on| node == *on.name)
            });
            if !blocked.is_empty() {
                Wait { blocked, ..pending_node(&node) }.add_to(&mut steps.waits);
            }
        }
        unfence_first(planned, fencing, cx);
        self.fence_cluster_nodes_first(planned, fencing, cx);
        let scene = fencing.scene(cx);
        for target in
            BTreeSet::from_iter(planned.graph.actions().filter_map(fencing_target).map(NodeName::from))
        {
            let node = scene.node(&target);
            let is_silent =
                |id| cx.view().members.contains(&id) && cx.hosts().condition(id) != Condition::Member;
            let is_meant = |action: &Action| fencing_target(action).is_some_and(|it| target == *it);
            let blocked = blocked_by(planned, is_meant);
            // it would stop the services that run, and start none
            let is_withheld = matches!(node, AnyNode::Cluster(id) if is_silent(id) && !fencing.is_taking_down(&target))
                && !scene.keeps_quorum_without(&node)
                && blocked.is_empty()
                && steps.fencings.iter().all(|(it, ..)| *it != target);
            let Some(wait) = is_withheld
                .then(|| fencing_withheld(&target))
                .or_else(|| fencing.failed_fencing(&target, true))
            else {
                continue;
            };
            Wait { blocked, ..wait }.add_to(&mut steps.waits);
            if is_withheld {
                planned.remove(is_meant);
            }
        }
        let unfencings =
            planned.graph.actions().filter(|it| it.work() == Work::Fence && fencing_target(it).is_none());
        for target in unfencings.filter_map(|it| it.node.as_ref()) {
            fencing
                .failed_fencing(&NodeName::from(&*target.name), false)
                .into_iter()
                .for_each(|it| it.add_to(&mut steps.waits));
        }
        for (target, operation, resource) in &steps.fencings {
            if let Some(wait) = fencing.failed_fencing(target, true) {
                wait.blocking(operation.clone(), resource).add_to(&mut steps.waits);
            }
        }
        steps
    }

    /// A fencing of a remote node that can prove nothing yet would have to be repeated after that of the lost cluster nodes.
    fn fence_cluster_nodes_first(&mut self, planned: &mut Planned, fencing: &Fencing, cx: &mut Context) {
        let targets = planned.graph.actions().filter_map(fencing_target);
        let (remotes, nodes): (Vec<_>, Vec<_>) =
            targets.filter_map(|it| cx.any_node(it)).map(|it| host(&it)).partition(Host::is_remote);
        if remotes.is_empty() || nodes.is_empty() {
            return;
        }
        let early: Vec<NodeName> = self.escalate(fencing, cx, |_, situation| {
            let names = remotes.iter().filter(|it| !situation.can_prove(it)).map(situation.name);
            names.filter(|it| !fencing.is_taking_down(it)).collect()
        });
        planned
            .remove(|action| fencing_target(action).is_some_and(|it| early.iter().any(|name| *name == *it)));
    }
}

fn fencing_withheld(node: &NodeName) -> Wait {
    let text = format!("the daemon of {node} does not answer, and fencing that node would lose quorum");
    Wait::new(WaitKind::FencingWithheld, node, text, vec![Remedy::RestartDaemon(node.clone())])
}

/// The starts and promotions that wait for these actions.
fn blocked_by(planned: &Planned, is_meant: impl Fn(&Action) -> bool) -> Vec<(Op, String)> {
    let followers = planned.graph.with_followers(is_meant);
    let begins = |it: &&Action| followers.contains(&it.id) && matches!(Op::of(it), Op::Start | Op::Promote);
    let blocked = planned
        .graph
        .actions()
        .filter(begins)
        .filter_map(|it| Some((it.primitive.as_ref()?.id.to_string(), Op::of(it))));
    Vec::from_iter(
        BTreeMap::from_iter(blocked).into_iter().map(|(resource, operation)| (operation, resource)),
    )
}

/// The remote or guest node of an operation that no member can carry out, because the cluster may not connect to it or
/// restart it.
fn unmanaged_target(action: &Action, planned: &Planned, cx: &Context) -> Option<NodeName> {
    let node = action.node.as_ref().filter(|_| action.work() == Work::Operation)?;
    let host = planned.unmanaged_hosts.iter().find(|it| **it == *node.name)?;
    // a guest that cannot be restarted is not fenced either, so its stops would fail for ever
    let has_failed = Op::of(action) == Op::Stop && cx.history().has_failed_connection(host);
    (has_failed || cx.members().id(&action.executor()?.name).is_none()).then(|| host.clone())
}

/// Without a majority, an unfencing cancels the earlier storage fencings (K11). So a fencing is left to the plan after the
/// unfencing, unless that has to wait for it (rule 4.56.6).
fn unfence_first(planned: &mut Planned, fencing: &Fencing, cx: &Context) {
    if cx.members().ids().count() * 2 > cx.config().peers.len() {
        return;
    }
    let is_new_fencing =
        |it: &Action| fencing_target(it).is_some_and(|target| !fencing.is_taking_down(&target.into()));
    let after_fencing = planned.graph.with_followers(|it| fencing_target(it).is_some());
    let unfences_member = |it: &Action| {
        let node = it.node.as_ref().filter(|_| it.work() == Work::Fence && !after_fencing.contains(&it.id));
        node.is_some_and(|node| {
            // one that has ended with its owner says nothing of the device
            let last = fencing
                .records()
                .iter()
                .rfind(|it| it.target == *node.name && !it.takes_down() && !it.state.is_pending());
            let has_failed =
                last.is_some_and(|it| it.state == FenceState::Failed && cx.members().has_run(&it.owner));
            cx.members().id(&node.name).is_some() && !has_failed
        })
    };
    if planned.graph.actions().any(unfences_member) {
        planned.remove(is_new_fencing);
    }
}
