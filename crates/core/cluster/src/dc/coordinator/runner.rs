//! One transition: which of its actions and sets are unfinished, and what results and aborts do to them (rules 4.31, 4.33).
//! [`super::dispatch`] starts the actions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use scheduler::{Dependencies, Sets};
use transition::{Action, Outcome, Progress, Series, Walker, Work as Kind};

use super::Effect;
use super::job::transition_key;
use super::limits::Usage;
use super::schedule::FollowUp;
use crate::context::Context;
use crate::dc::{Trigger, changes};
use crate::history::{History, InFlight, InFlightKey};
use crate::load::SLOW;
use crate::members::Members;
use crate::message::{PlanNotice, ResultMessage};
use crate::operation::{FenceAction, Op};
use crate::planner::Planned;
use crate::request::TransitionStatus;
use crate::{AnyNode, NodeName, Scope};

#[derive(Clone, Debug)]
pub(super) struct Runner {
    pub(super) walker: Walker,
    pub(super) notice: PlanNotice,
    pub(super) remotes_in_reach: BTreeSet<String>,
    /// See [`crate::Job::is_for_proof`].
    pub(super) for_proofs: BTreeSet<u32>,
    dependencies: Arc<Dependencies>,
    sets: Sets,
    /// By set, the actions with an effect that are in flight or may still start. `None`: fencing and shutdown of cluster nodes.
    open: BTreeMap<Option<usize>, BTreeSet<u32>>,
    /// An event has happened since the plan was made.
    is_interrupted: bool,
    /// The operations and cancellations that were sent to their executors.
    pub(super) sent: BTreeMap<InFlightKey, Sent>,
    /// The actions that the removal of a history completes, by resource and node.
    pub(super) forgetting: BTreeMap<(String, NodeName), Vec<u32>>,
    /// Actions that the walker has released, and that wait for something else: with a time if it is a backoff.
    pub(super) held: Vec<(Action, Option<u64>)>,
    /// Until when shutdowns wait for [`Facts::awaits_confirmations`].
    pub(super) confirmed_by: Option<u64>,
    /// This node's own shutdown, which comes last.
    pub(super) leave: Option<u32>,
    /// When nodes that are busy enough are given more work at the latest, if there is more.
    pub(super) batch_until: Option<u64>,
    /// When it last looked for slow actions; nothing while no host is busy (rule 4.32.2).
    pub(super) looked_at: Option<u64>,
}

#[derive(Clone, Debug)]
pub(super) struct Sent {
    pub action: u32,
    pub at: u64,
    pub deadline: Option<u64>,
    pub is_cancellation: bool,
    /// From then on an operation is in [`History::in_flight`].
    pub is_delivered: bool,
}

impl Runner {
    pub fn new(id: u64, planned: Planned, sets: Sets, because: &[Trigger]) -> Runner {
        let mut open: BTreeMap<Option<usize>, BTreeSet<u32>> = BTreeMap::new();
        for action in planned.graph.actions().filter(|action| has_effect(action)) {
            open.entry(sets.of_action(action.id)).or_default().insert(action.id);
        }
        let actions = planned.graph.actions().filter(|action| !action.is_pseudo()).count();
        Runner {
            notice: PlanNotice {
                transition: id,
                first: true,
                actions,
                summary: planned.summary(),
                because: because.iter().map(Trigger::to_string).collect(),
                changes: Some(changes::within(planned.changes, &planned.graph)),
                triggers: because.iter().filter_map(Trigger::cause).take(changes::MAX_CHANGES).collect(),
                at: 0,
            },
            walker: Walker::new(planned.graph).services_first(),
            remotes_in_reach: planned.remotes_in_reach,
            for_proofs: planned.for_proofs,
            dependencies: planned.dependencies,
            sets,
            open,
            is_interrupted: false,
            sent: BTreeMap::new(),
            forgetting: BTreeMap::new(),
            held: Vec::new(),
            confirmed_by: None,
            leave: None,
            batch_until: None,
            looked_at: None,
        }
    }

    pub fn id(&self) -> u64 {
        self.notice.transition
    }

    pub fn dependencies(&self) -> &Dependencies {
        &self.dependencies
    }

    fn open_in<'a>(&'a self, ids: impl Iterator<Item = &'a u32>) -> impl Iterator<Item = &'a Action> {
        ids.filter(|id| self.walker.is_open(**id)).filter_map(|id| self.walker.action(*id))
    }

    fn open_actions(&self) -> impl Iterator<Item = &Action> {
        self.open_in(self.open.values().flatten())
    }

    /// The unfinished fencings and shutdowns of cluster nodes.
    pub fn node_actions(&self) -> impl Iterator<Item = &Action> {
        self.open_in(self.open.get(&None).into_iter().flatten())
    }

    /// The unfinished actions that take a node down, with its name.
    pub fn fencings(&self) -> impl Iterator<Item = (u32, &str)> {
        self.open_actions().filter_map(|action| Some((action.id, fencing_target(action)?)))
    }

    pub fn fences(&self, node: &str) -> bool {
        self.fencings().any(|(_, target)| NodeName::same(node, target))
    }

    pub fn busy_resources(&self) -> impl Iterator<Item = &str> {
        self.open_actions().filter_map(|action| self.dependencies.resource_of(action))
    }

    /// The nodes that the actions of those resources involve.
    pub fn busy_nodes(&self) -> impl Iterator<Item = &str> {
        self.open_actions().filter(|action| action.instance.is_some()).flat_map(Action::nodes)
    }

    /// The resources that have an open action of any kind, and whose `post-stop` notifications no abort has skipped.
    pub fn notifying_resources(&self) -> BTreeSet<&str> {
        let resources = |is_meant: &dyn Fn(&Action) -> bool| {
            let actions = self.walker.graph().actions().filter(|it| is_meant(it));
            BTreeSet::from_iter(actions.filter_map(|action| self.dependencies.resource_of(action)))
        };
        let is_skipped = |action: &Action| {
            is_post_notification(action)
                && action.meta("notify_operation").is_some_and(|it| &**it == "stop")
                && !self.walker.is_open(action.id)
                && self.walker.outcome(action.id).is_none()
        };
        &resources(&|it| self.walker.is_open(it.id)) - &resources(&is_skipped)
    }

    pub fn finish(&mut self, action: u32, is_success: bool) {
        self.release(action);
        self.walker.finish(action, if is_success { Outcome::Done } else { Outcome::Failed });
    }

    /// The action has ended with its node's daemon. A lost notification must not keep the `post-` notifications from the others.
    fn finish_lost(&mut self, action: u32) {
        self.finish(action, self.walker.action(action).is_some_and(|it| Op::of(it) == Op::Notify));
    }

    fn skip(&mut self, action: u32) {
        self.is_interrupted = true;
        self.release(action);
        self.walker.skip(action);
    }

    fn release(&mut self, action: u32) {
        self.held.retain(|(held, _)| held.id != action);
        self.leave.take_if(|leave| *leave == action);
    }

    /// Takes note of the actions that have ended. Returns when another plan should follow (rule 4.33.5).
    pub fn take_closed(&mut self, series: &mut Series) -> Option<FollowUp> {
        let mut wanted = None;
        for id in self.walker.take_closed() {
            let set = self.sets.of_action(id);
            let Some(open) = self.open.get_mut(&set).filter(|open| open.contains(&id)) else { continue };
            open.remove(&id);
            // after an event, other work may be waiting for just this action
            if self.is_interrupted || set.is_none() {
                wanted = Some(FollowUp::Soon);
            } else if open.is_empty() {
                wanted.get_or_insert(FollowUp::Later);
            }
            match self.walker.action(id).filter(|_| !self.is_interrupted) {
                Some(action) if self.walker.outcome(id).is_none() => series.add_skipped(action),
                action => series.add(action),
            }
        }
        wanted
    }

    /// After an event, the plan may not know all that has to happen before a node leaves.
    pub fn interrupt(&mut self) {
        self.is_interrupted = true;
        self.skip_shutdowns();
    }

    /// Skips what the sets of these and related resources have not dispatched, except `post-` notifications. Returns whether
    /// any of those sets was unfinished.
    pub fn abort(&mut self, scope: &Scope) -> bool {
        let open: Vec<u32> = match scope {
            Scope::Resources(names) if names.iter().all(|it| self.dependencies.knows(it)) => {
                let names = || names.iter().map(String::as_str);
                let related = &self.dependencies.dependents(names()) | &self.dependencies.needed(names());
                let sets: BTreeSet<usize> =
                    related.into_iter().filter_map(|it| self.sets.of_resource(it)).collect();
                sets.into_iter().filter_map(|set| self.open.get(&Some(set))).flatten().copied().collect()
            }
            _ => self.open.values().flatten().copied().collect(),
        };
        let is_skipped = |action: &&Action| !outlasts_abort(action) && !self.is_dispatched(action.id);
        let skipped = Vec::from_iter(self.open_in(open.iter()).filter(is_skipped).map(|action| action.id));
        skipped.into_iter().for_each(|id| self.skip(id));
        if !open.is_empty() {
            self.interrupt();
        }
        !open.is_empty()
    }

    fn is_dispatched(&self, id: u32) -> bool {
        self.walker.awaited(id).is_some()
            && self.leave != Some(id)
            && !self.held.iter().any(|(held, _)| held.id == id)
    }

    pub fn skip_shutdowns(&mut self) {
        let shutdowns = self.node_actions().filter(|action| action.work() == Kind::Shutdown);
        Vec::from_iter(shutdowns.map(|action| action.id)).into_iter().for_each(|id| self.skip(id));
    }

    /// A newer plan fences only these nodes.
    pub fn skip_fencings_except(&mut self, wanted: &[NodeName]) {
        let unwanted = self.fencings().filter(|(_, target)| !wanted.iter().any(|it| it == *target));
        Vec::from_iter(unwanted.map(|(id, _)| id)).into_iter().for_each(|id| self.skip(id));
    }

    pub fn finish_fencing(&mut self, id: u32, is_success: bool) -> Option<Action> {
        let action = self.walker.awaited(id)?.clone();
        if !is_success {
            // there may be no retry, and so no abort; and a failure does not hold back a resource of infinite priority
            self.skip_followers(id, |_| true);
        }
        self.finish(id, is_success);
        Some(action)
    }

    pub fn awaits(&self, key: &InFlightKey) -> bool {
        self.sent.get(key).is_some_and(|sent| !sent.is_cancellation)
    }

    pub fn delivered(&mut self, action: u32) {
        let key = self.walker.action(action).and_then(crate::planner::in_flight_key);
        if let Some(sent) = key.and_then(|key| self.sent.get_mut(&key)) {
            sent.is_delivered = true;
        }
    }

    /// Counts the delivered monitors with a start delay as done, and returns them.
    pub fn take_delayed_monitors<'a>(
        &mut self,
        history: &'a History,
    ) -> Vec<(&'a InFlightKey, &'a InFlight)> {
        let delivered = self.sent.iter().filter(|(key, sent)| sent.is_delivered && key.recurs());
        let pending = delivered.filter_map(|(key, _)| history.operation_with_key(key));
        let delayed = Vec::from_iter(pending.filter(|(_, operation)| operation.is_delayed_monitor()));
        for (key, _) in &delayed {
            self.resolve(key, true);
        }
        delayed
    }

    /// Takes the result of an operation (rule 4.31.3). Returns whether it is one of this transition.
    pub fn resolve(&mut self, key: &InFlightKey, is_success: bool) -> bool {
        self.awaits(key) && self.finish_sent(key, is_success)
    }

    /// A recurring operation was ended. Returns whether this transition asked for that.
    pub fn cancelled(&mut self, key: &InFlightKey) -> bool {
        !self.awaits(key) && self.finish_sent(key, true)
    }

    fn finish_sent(&mut self, key: &InFlightKey, is_success: bool) -> bool {
        let Some(sent) = self.sent.remove(key) else { return false };
        self.finish(sent.action, is_success);
        true
    }

    /// Whether the result ends a migration that an earlier transition began. This one has no stop on the target, though it may
    /// restart what the resource needs there.
    pub fn has_resumed(&self, result: &ResultMessage) -> bool {
        let begins = |action: &Action| {
            Op::of(action) == Op::MigrateTo
                && action.primitive.as_ref().is_some_and(|it| *it.id == *result.resource)
        };
        result.entry.operation == Op::MigrateFrom && !self.walker.graph().actions().any(begins)
    }

    pub fn forgotten(&mut self, resource: &str, node: &str, series: &Series) {
        for id in self.forgetting.remove(&(resource.to_owned(), node.into())).into_iter().flatten() {
            // the history was that of another agent: the next plan probes with the new one before the start
            if self.walker.action(id).is_some_and(|it| it.work() == Kind::Forget)
                && self.walker.is_waited_for(id)
            {
                self.skip_followers(id, |action| series.has_second_chance(action));
            }
            self.finish(id, true);
        }
    }

    fn skip_followers(&mut self, id: u32, is_meant: impl Fn(&Action) -> bool) {
        let graph = self.walker.graph().clone();
        let mut followers = graph.with_followers(|it| it.id == id);
        followers.remove(&id);
        let skipped =
            graph.actions().filter(|it| followers.contains(&it.id) && !outlasts_abort(it) && is_meant(it));
        skipped.for_each(|it| self.walker.skip(it.id));
    }

    /// An operation ends without a result when its node is fenced, or the connection to it is replaced. It fails in this
    /// transition only: the history gets no entry.
    pub fn fail_vanished(&mut self, history: &History) {
        let vanished = self.sent.iter().filter(|(key, sent)| sent.is_delivered && !history.is_pending(key));
        for key in Vec::from_iter(vanished.map(|(key, _)| key.clone())) {
            self.finish_sent(&key, false);
            self.abort(&Scope::of([key.resource.as_str()]));
        }
    }

    /// The operations of a lost member fail in the same way, dispatched or not, so that the `post-` notifications follow.
    pub fn fail_without_executor(&mut self, members: &Members) {
        let is_lost = |action: &&Action| {
            matches!(action.work(), Kind::Operation | Kind::Cancel)
                && action.executor().is_some_and(|node| members.id(&node.name).is_none())
        };
        let lost = BTreeSet::from_iter(self.open_actions().filter(is_lost).map(|action| action.id));
        self.sent.retain(|_, sent| !lost.contains(&sent.action));
        self.is_interrupted |= !lost.is_empty();
        lost.into_iter().for_each(|id| self.finish_lost(id));
    }

    /// A join round discards the orders that were on their way, and a daemon that has restarted has lost its operations.
    pub fn after_round(&mut self, cx: &Context) {
        self.fail_without_executor(cx.members());
        for (key, sent) in std::mem::take(&mut self.sent) {
            let own = self
                .walker
                .action(sent.action)
                .map(|action| transition_key(action, self.id(), &cx.config().incarnation));
            let pending = cx.history().operation(&key).map(|it| &it.entry.transition_key);
            if sent.is_cancellation {
                self.skip(sent.action);
            } else if pending == own.as_ref() {
                self.sent.insert(key, Sent { is_delivered: true, ..sent });
            } else if sent.is_delivered {
                self.finish_lost(sent.action);
            } else {
                self.walker.put_back(sent.action);
            }
        }
    }

    /// Adds the operations whose time is up to `overdue`. Returns whether another kind of action has timed out.
    pub fn take_overdue(&mut self, cx: &Context, overdue: &mut Vec<InFlightKey>) -> bool {
        let mut failed = Vec::new();
        for (key, sent) in &mut self.sent {
            if sent.deadline.take_if(|at| *at <= cx.now.monotonic).is_some() {
                if sent.is_delivered { &mut *overdue } else { &mut failed }.push(key.clone());
            }
        }
        for key in &failed {
            self.finish_sent(key, false);
        }
        !failed.is_empty()
    }

    /// See [`crate::Job::is_for_proof`].
    pub fn is_for_proof(&self, key: &InFlightKey) -> bool {
        self.sent.get(key).is_some_and(|it| self.for_proofs.contains(&it.action))
    }

    pub fn usage(&self, now: u64) -> Usage {
        let mut usage = Usage::default();
        for sent in self.sent.values() {
            let Some(action) = self.walker.action(sent.action) else { continue };
            let executor = action.executor().map_or("", |node| &node.name);
            usage.count(executor, action.migration_ends().map(|it| &**it), now - sent.at);
        }
        if self.walker.graph().migration_limit.is_some() {
            usage.add_arrivals(
                self.walker.ready().filter(|action| &*action.operation == "migrate_from").count(),
            );
        }
        usage
    }

    pub fn low_priority_waits(&self) -> bool {
        self.walker.low_priority_waits()
    }

    pub fn admit_low_priority(&mut self) {
        self.walker.admit_low_priority();
    }

    /// When something may start, takes too long, or counts as slow.
    pub fn next_deadline(&self) -> Option<u64> {
        let slow = self
            .sent
            .values()
            .map(|sent| sent.at + SLOW)
            .filter(|at| self.looked_at.is_some_and(|looked| *at > looked));
        let deadlines = self.sent.values().map(|sent| sent.deadline);
        let starts = self.held.iter().map(|(_, until)| *until).chain([self.batch_until]);
        deadlines.chain(starts).flatten().chain(slow).min()
    }

    /// Reports the end, if nothing is in flight and nothing more can start. Returns whether that is so.
    pub fn end(&self, effects: &mut Vec<Effect>) -> bool {
        let (transition, progress) = (self.id(), self.walker.progress());
        if progress == Progress::Active {
            return false;
        }
        let incomplete_actions = self.walker.waiting().count();
        // a bug (rule 4.31.8)
        if progress == Progress::Stuck {
            let text = format!(
                "transition {transition} cannot be completed: {incomplete_actions} actions can never run"
            );
            effects.push(Effect::Error(text));
        }
        let complete = progress == Progress::Complete;
        effects.push(Effect::TransitionDone { transition, complete, incomplete_actions });
        true
    }

    pub fn status(&self) -> TransitionStatus {
        let graph = self.walker.graph();
        TransitionStatus {
            id: self.id(),
            actions: graph.actions().count(),
            done: graph.actions().filter(|action| self.walker.outcome(action.id).is_some()).count(),
            in_flight: self.walker.in_flight().map(|action| action.key.to_string()).collect(),
            aborted: None,
        }
    }

    pub fn check(&self) {
        let is_awaited = |id: u32| self.walker.awaited(id).is_some();
        assert!(
            self.sent.values().all(|sent| is_awaited(sent.action)),
            "only actions in flight have a timeout"
        );
        assert!(
            self.held.iter().all(|(action, _)| is_awaited(action.id)),
            "what has ended does not begin again"
        );
    }
}

fn outlasts_abort(action: &Action) -> bool {
    action.is_pseudo() || is_post_notification(action)
}

fn is_post_notification(action: &Action) -> bool {
    Op::of(action) == Op::Notify && action.meta("notify_type").is_some_and(|it| &**it == "post")
}

/// The fencing of a guest is a pseudo-action, but the members have to be told.
pub(super) fn fenced_guest(action: &Action) -> Option<&str> {
    let node = action.node.as_ref().filter(|_| action.is_pseudo() && action.fence_operation().is_some())?;
    matches!(AnyNode::from_id(&node.id), AnyNode::Remote(_)).then_some(&node.name)
}

/// False for the pseudo-actions that only order others.
pub(super) fn has_effect(action: &Action) -> bool {
    action.work() != Kind::Nothing || fenced_guest(action).is_some()
}

/// The node that the action takes down with a fence device.
pub fn fencing_target(action: &Action) -> Option<&str> {
    let takes_down = action.work() == Kind::Fence && FenceAction::of(action) != FenceAction::On;
    action.node.as_ref().filter(|_| takes_down).map(|node| &*node.name)
}
