//! The list of [`Wait`]s. Each node derives most of it; the DC publishes what follows from its plan.

use std::collections::{BTreeMap, BTreeSet};

use cib::options::NoQuorumPolicy;
use serde::{Deserialize, Serialize};
use transition::{Action, Work};

use super::Node;
use super::coordinator::fencing_target;
use super::hosts::Condition;
use super::interlock::{Steps, fencing_withheld, pending_node};
use crate::planner::Planned;
use crate::protocol::Feature;
use crate::wait::{Published, names};
use crate::{
    AnyNode, Body, ExecutionStatus, FenceRecord, FenceState, NodeId, NodeName, Op, Outbox, Phase, Remedy,
    Wait, WaitKind,
};

/// An operation is listed once it has run for so many seconds.
const SLOW: i64 = 5;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Waits {
    published: Published,
    /// The members may have refusals that the DC has dropped.
    is_outdated: bool,
}

impl Waits {
    /// Whether the DC's plan waits for something.
    pub fn has_any(&self) -> bool {
        !self.published.waits.is_empty()
    }

    pub fn outdate(&mut self) {
        self.is_outdated = true;
    }

    /// Takes the waits of a new plan. Returns them if the members have others.
    fn publish(&mut self, mut new: Published, now: i64) -> Option<Published> {
        for wait in &mut new.waits {
            wait.since =
                self.published.waits.iter().find(|it| it.is_same(wait)).map_or(Some(now), |it| it.since);
        }
        let is_news = std::mem::take(&mut self.is_outdated) || new != self.published;
        self.published = new;
        is_news.then(|| self.published.clone())
    }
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

impl Node {
    /// The remote or guest node of an operation that no member can carry out, because the cluster may not connect to it.
    fn unmanaged_target(&self, action: &Action, planned: &Planned) -> Option<NodeName> {
        let node = action.node.as_ref().filter(|_| action.work() == Work::Operation)?;
        let host = planned.unmanaged_hosts.iter().find(|it| **it == *node.name)?;
        self.member_id(&action.executor()?.name).is_none().then(|| host.clone())
    }

    /// Holds back what the plan must not do now, and returns what it waits for.
    pub(super) fn review_plan(&mut self, planned: &mut Planned) -> Steps {
        let mut steps = self.steps_for_proofs(planned);
        for (resource, node) in &planned.awaiting_pending {
            pending_node(node).blocking(Op::Start, resource).add_to(&mut steps.waits);
        }
        for node in
            BTreeSet::from_iter(planned.graph.actions().filter_map(|it| self.unmanaged_target(it, planned)))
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
        self.unfence_first(planned);
        let scene = self.fencing_scene();
        for target in
            BTreeSet::from_iter(planned.graph.actions().filter_map(fencing_target).map(NodeName::from))
        {
            let node = scene.node(&target);
            let is_silent =
                |id| self.view.members.contains(&id) && self.hosts.condition(id) != Condition::Member;
            let is_withheld = matches!(node, AnyNode::Cluster(id) if is_silent(id) && !self.is_being_fenced_now(&target))
                && !scene.keeps_quorum_without(&node);
            let Some(wait) =
                is_withheld.then(|| fencing_withheld(&target)).or_else(|| self.failed_fencing(&target, true))
            else {
                continue;
            };
            let is_meant = |action: &Action| fencing_target(action).is_some_and(|it| target == *it);
            Wait { blocked: blocked_by(planned, is_meant), ..wait }.add_to(&mut steps.waits);
            if is_withheld {
                planned.remove(is_meant);
                steps.fencings.retain(|(it, ..)| *it != target);
            }
        }
        let unfencings =
            planned.graph.actions().filter(|it| it.work() == Work::Fence && fencing_target(it).is_none());
        for target in unfencings.filter_map(|it| it.node.as_ref()) {
            self.failed_fencing(&NodeName::from(&*target.name), false)
                .into_iter()
                .for_each(|it| it.add_to(&mut steps.waits));
        }
        for (target, operation, resource) in &steps.fencings {
            if let Some(wait) = self.failed_fencing(target, true) {
                wait.blocking(operation.clone(), resource).add_to(&mut steps.waits);
            }
        }
        steps
    }

    /// Without a majority, the other side of a split may have quorum too. If both sides fenced each other from the storage and
    /// then unfenced themselves, both would have access. So the fencing is left to the plan after the unfencing (rule 4.56.6).
    fn unfence_first(&self, planned: &mut Planned) {
        if self.view.hosts.len() * 2 > self.config.peers.len() {
            return;
        }
        let is_new_fencing =
            |it: &Action| fencing_target(it).is_some_and(|target| !self.is_being_fenced_now(&target.into()));
        let after_fencing = planned.graph.with_followers(|it| fencing_target(it).is_some());
        let unfences_member = |it: &Action| {
            let node =
                it.node.as_ref().filter(|_| it.work() == Work::Fence && !after_fencing.contains(&it.id));
            node.is_some_and(|node| {
                self.member_id(&node.name).is_some()
                    && self.failed_fencing(&NodeName::from(&*node.name), false).is_none()
            })
        };
        if planned.graph.actions().any(unfences_member) {
            planned.remove(is_new_fencing);
        }
    }

    fn is_being_fenced_now(&self, target: &NodeName) -> bool {
        self.fencing.records().iter().any(|it| it.target == *target && it.takes_down() && it.is_under_way())
    }

    /// If the last fencing, or unfencing, of the node that has ended was a failure.
    fn failed_fencing(&self, target: &NodeName, takes_down: bool) -> Option<Wait> {
        let has_ended =
            |it: &&FenceRecord| !it.state.is_pending() && it.status != ExecutionStatus::Cancelled.number();
        let records =
            self.fencing.records().iter().filter(|it| it.target == *target && it.takes_down() == takes_down);
        let last =
            records.filter(has_ended).max_by_key(|it| it.at).filter(|it| it.state == FenceState::Failed)?;
        let (what, mut remedies) = match takes_down {
            true => ("fenced", vec![Remedy::Confirm(target.clone()), Remedy::RepairFencing(target.clone())]),
            false => ("unfenced", vec![Remedy::RepairUnfencing(target.clone())]),
        };
        remedies.truncate(if self.fencing.devices().has_device_for(target) { 2 } else { 1 });
        Some(Wait::new(
            WaitKind::FencingFailed,
            target,
            format!("{target} cannot be {what}: {}", last.reason),
            remedies,
        ))
    }

    pub(super) fn publish_waits(&mut self, waits: Vec<Wait>, out: &mut Outbox) {
        let new = Published { waits, refusals: self.interlock.refusals().to_vec() };
        if let Some(published) =
            self.waits.publish(new, self.now.epoch()).filter(|_| self.has(Feature::Waits))
        {
            self.send(Body::Waits(published), out);
        }
    }

    pub(super) fn on_waits(&mut self, published: Published) {
        if !self.is_dc() {
            self.interlock.take_refusals(published.refusals.clone());
            self.waits.published = published;
        }
    }

    /// Those that need an administrator come first.
    pub(super) fn waits(&self) -> Vec<Wait> {
        let mut all = Vec::from_iter(self.wait_for_quorum().into_iter().chain(self.wait_for_members()));
        all.extend(self.waits.published.waits.iter().filter(|_| self.is_joined()).cloned());
        for record in self.fencing.records().iter().filter(|it| it.is_under_way()) {
            let (target, what) = (&record.target, if record.takes_down() { "fenced" } else { "unfenced" });
            let remedies = std::iter::once(Remedy::Follow)
                .chain(record.takes_down().then(|| Remedy::Confirm(target.clone())));
            let wait =
                Wait::new(WaitKind::Fencing, target, format!("{target} is being {what}"), remedies.collect());
            Wait { since: Some(record.seconds()), ..wait }.add_to(&mut all);
        }
        self.waits_for_survivors().for_each(|wait| wait.add_to(&mut all));
        let slow =
            self.history.busy_operations().filter(|(_, it)| self.now.epoch() - it.entry.last_change >= SLOW);
        for (key, operation) in slow {
            let (node, since) = (NodeName::from(self.name_of_any(&key.node)), operation.entry.last_change);
            let text = format!(
                "the {} of {} on {node} has not finished",
                operation.entry.description(),
                key.resource
            );
            let limit = (operation.start_delay + operation.timeout).div_ceil(1000);
            let deadline = since.checked_add_unsigned(limit).filter(|_| operation.timeout > 0);
            let wait = Wait::new(WaitKind::Operation, &node, text, vec![Remedy::Follow]);
            let wait = Wait { since: Some(since), deadline, ..wait }
                .blocking(operation.entry.operation.clone(), &key.resource);
            all.push(wait);
        }
        for (key, until) in self.repeats.paused(self.now.monotonic) {
            let node = NodeName::from(self.name_of_any(&key.node));
            let text =
                format!("{} keeps failing on {node}, and is tried again after a backoff", key.resource);
            let repair = Remedy::RepairAgent { resource: key.resource.clone(), node: node.clone() };
            let wait = Wait {
                deadline: Some(self.epoch_of(until)),
                ..Wait::new(WaitKind::Backoff, &node, text, vec![repair])
            };
            wait.blocking(Op::Start, &key.resource).add_to(&mut all);
        }
        all.sort_by_key(|it| !it.kind.needs_administrator());
        all
    }

    pub(super) fn epoch_of(&self, monotonic: u64) -> i64 {
        self.now.epoch().saturating_add_unsigned(monotonic.saturating_sub(self.now.monotonic).div_ceil(1000))
    }

    fn names_of(&self, ids: impl IntoIterator<Item = NodeId>) -> Vec<NodeName> {
        ids.into_iter().map(|id| self.known_name(id).into()).collect()
    }

    fn wait_for_quorum(&self) -> Option<Wait> {
        let is_waiting = self.is_joined()
            && !self.view.quorate
            && self.options().no_quorum_policy != NoQuorumPolicy::Ignore;
        let absent = self.config.peers.iter().map(|peer| peer.id).filter(|id| !self.view.hosts.contains(id));
        let nodes = Some(self.names_of(absent)).filter(|it| is_waiting && !it.is_empty())?;
        let text = format!("there is no quorum without {}", names(&nodes, " and "));
        let wait = Wait::new(WaitKind::Quorum, &nodes[0], text, vec![Remedy::StartCluster(nodes.clone())]);
        Some(Wait { nodes, ..wait })
    }

    /// For the members of a join round, for nodes that are starting, or for the DC.
    fn wait_for_members(&self) -> Option<Wait> {
        let restart = |nodes: &[NodeName]| {
            std::iter::once(Remedy::Follow).chain(nodes.iter().cloned().map(Remedy::RestartDaemon)).collect()
        };
        let (kind, nodes, what, until) = if self.phase == Phase::Joining {
            let silent = self
                .round
                .awaited_winner()
                .map_or_else(|| self.round.silent_of(self.view.members.clone()), |it| vec![it]);
            (
                WaitKind::JoinRound,
                self.names_of(silent),
                "the join round has no answer from",
                self.round.deadline()?,
            )
        } else if self.dc_watch.is_silent() {
            (
                WaitKind::SilentDc,
                self.names_of(self.members.dc()),
                "there is no answer from the DC",
                self.dc_watch.next_deadline()?,
            )
        } else {
            let is_absent = |id: &NodeId| {
                !matches!(self.hosts.condition(*id), Condition::Member | Condition::Down | Condition::Lost)
            };
            let nodes = self.names_of(self.config.peers.iter().map(|peer| peer.id).filter(is_absent));
            (
                WaitKind::NodeStart,
                nodes,
                "nothing is planned while the daemon may still start on",
                self.dc.as_ref()?.held_until()?,
            )
        };
        let remedies = if kind == WaitKind::NodeStart {
            vec![Remedy::Follow, Remedy::StartCluster(nodes.clone())]
        } else {
            restart(&nodes)
        };
        let wait = Wait::new(kind, nodes.first()?, format!("{what} {}", names(&nodes, " and ")), remedies);
        Some(Wait { nodes, deadline: Some(self.epoch_of(until)), ..wait })
    }
}
