//! Carrying out a plan: each action is handed out as soon as its inputs are done (rules 4.31, 4.32).
//!
//! A plan replaces the one before at once. Operations that were under way then are either wanted by the
//! new plan too, and adopted, or planned around: nothing of their resource moves before they end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use transition::{Action, Graph, Limits, Outcome, Progress, Walker, Work as Kind};

use super::legacy::OpenMigrations;
use super::members::{Member, Members};
use super::outgoing::BATCH_DELAY;
use super::pending::{Assumed, Pending};
use super::remotes::VACATED;
use super::repeats::Repeats;
use crate::executor::Job;
use crate::history::{History, InFlightKey};
use crate::join::FEATURE_SET;
use crate::load::{self, Load};
use crate::membership::{AnyNode, NodeId};
use crate::message::{Forget, PlanNotice, ResultMessage, Task, Work};
use crate::operation::{AgentName, ExitCode, FenceAction, Op, OperationKey};
use crate::planner::{Planned, executor_key, in_flight_key};
use crate::remote::host::is_connection;
use crate::request::TransitionStatus;
use crate::{Incarnation, NodeName};

/// Time limit of a one-time operation that has none, in milliseconds: about when the DC gives up waiting for it.
const WITHOUT_LIMIT: u64 = 60_000;

/// When a node is at its action limit: longest time that monitors and clean-up yield to starts and stops, in milliseconds.
/// Half of the shortest interval in common use.
pub const LOW_PRIORITY_WAIT: u64 = 5_000;

/// A plan that is being carried out.
#[derive(Clone, Debug)]
pub struct Runner {
    id: u64,
    walker: Walker,
    notice: PlanNotice,
    /// Actions by what is under way for them.
    awaited: BTreeMap<InFlightKey, u32>,
    /// Operations that the plan does not want: assumed to end as expected.
    planned_around: Assumed,
    /// Actions that wait for a connection or for the last operations on a node.
    blocked: Vec<Action>,
    /// Actions that are confirmed by a command: kind, resource and node.
    commands: BTreeMap<(Command, String, NodeName), Vec<u32>>,
    deadlines: BTreeMap<u32, (u64, Option<InFlightKey>)>,
    /// Deadline and begin of operations that earlier plans had handed out: a new plan gives no new time.
    earlier: Earlier,
    /// When nodes that are busy enough are given more work at the latest, if there is more.
    batch_until: Option<u64>,
    /// Actions that must not begin again so soon, and when the first of them may.
    paused: Vec<Action>,
    paused_until: Option<u64>,
    /// Since when actions are under way.
    begun: BTreeMap<u32, u64>,
    /// When it was looked for slow ones last; nothing while no host is busy (rule 4.32.2).
    looked_at: Option<u64>,
    /// This node's own leave, which comes last.
    leave: Option<u32>,
    remotes_in_reach: BTreeSet<String>,
    ended: bool,
}

/// When operations under way have to be done, and when they were handed out.
pub type Earlier = BTreeMap<InFlightKey, (u64, u64)>;

/// What carrying out a plan needs to know of the node that is DC.
pub struct Surroundings<'a> {
    /// Monotonic milliseconds.
    pub now: u64,
    pub own: NodeId,
    /// The run of this node's daemon, for transition keys.
    pub run: &'a Incarnation,
    pub members: &'a Members,
    pub history: &'a History,
    pub repeats: &'a Repeats,
    /// Whether a resource has to be looked for again before it is started.
    pub is_doubted: &'a dyn Fn(&str) -> bool,
    /// Only while a member has no interlock.
    pub migrations: Option<&'a OpenMigrations<'a>>,
    /// `cluster-delay` in milliseconds.
    pub cluster_delay: u64,
    /// `node-action-limit`; 0: each node's own.
    pub action_limit: usize,
}

/// What a plan has the DC do next, in this order.
#[derive(Clone, Debug, Default)]
pub struct Steps {
    /// Actions that cannot be carried out, and why.
    pub problems: Vec<String>,
    /// Guest nodes that are down, because what launches them is stopped.
    pub guests_fenced: Vec<String>,
    /// Remote nodes that are in maintenance from now on, or not any more.
    pub maintenance: Vec<(String, bool)>,
    pub work: Vec<Work>,
    pub effects: Vec<Effect>,
    pub forgets: Vec<Forget>,
    /// Resources whose start is held back: the next plan looks for them again.
    pub doubted: Vec<String>,
}

/// What an action makes the DC do beside handing out work.
#[derive(Clone, Debug)]
pub enum Effect {
    /// An action and its target.
    Fence(Box<Action>, String),
    /// Failures of a resource on a node are forgotten.
    Clear { resource: String, node: String },
}

/// A message whose delivery completes an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Command {
    Forget,
    ClearFailures,
}

/// How a plan ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ending {
    pub is_complete: bool,
    /// Actions that were not carried out.
    pub incomplete: usize,
    /// They wait for nothing: a bug (rule 4.31.8).
    pub is_stuck: bool,
}

/// What a result was for a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resolution {
    Awaited,
    PlannedAround,
    Unknown,
}

impl Runner {
    pub fn new(
        id: u64,
        planned: &Planned,
        because: Vec<String>,
        adopted: Vec<(InFlightKey, u32)>,
        pending: Vec<Pending>,
        earlier: Earlier,
    ) -> Runner {
        let notice = PlanNotice {
            transition: id,
            first: true,
            actions: planned.graph.actions().filter(|action| !action.is_pseudo()).count(),
            summary: planned.summary.clone(),
            because,
            at: 0,
        };
        let adopted: BTreeMap<InFlightKey, u32> = adopted.into_iter().collect();
        let mut walker = Walker::new(planned.graph.clone()).services_first();
        Runner {
            id,
            planned_around: Assumed::new(pending, &adopted, &planned.dependencies, &mut walker),
            walker,
            notice,
            awaited: adopted,
            blocked: Vec::new(),
            commands: BTreeMap::new(),
            deadlines: BTreeMap::new(),
            earlier,
            batch_until: None,
            paused: Vec::new(),
            paused_until: None,
            begun: BTreeMap::new(),
            looked_at: None,
            leave: None,
            remotes_in_reach: planned.remotes_in_reach.clone(),
            ended: false,
        }
    }

    /// Records what became of an action.
    pub fn finish(&mut self, action: u32, success: bool) {
        self.deadlines.remove(&action);
        self.begun.remove(&action);
        self.walker.finish(action, if success { Outcome::Done } else { Outcome::Failed });
    }

    /// What the next plan has to know of the time of operations under way.
    pub fn earlier(&self) -> Earlier {
        let mut earlier = self.earlier.clone();
        for (action, (at, key)) in &self.deadlines {
            if let (Some(key), Some(begun)) = (key, self.begun.get(action)) {
                earlier.insert(key.clone(), (*at, *begun));
            }
        }
        earlier
    }

    /// Takes over the deadlines of an earlier plan that has gone on beside this one.
    pub fn inherit(&mut self, earlier: Earlier) {
        self.earlier.extend(earlier);
    }

    /// The actions that have no outcome yet.
    pub fn unfinished(&self) -> impl Iterator<Item = &transition::Synapse> {
        self.walker.graph().synapses.iter().filter(|it| self.walker.outcome(it.action.id).is_none())
    }

    /// Takes the result of an operation (rule 4.31.3).
    pub fn resolve(&mut self, key: &InFlightKey, success: bool) -> Resolution {
        self.earlier.remove(key);
        if let Some(action) = self.awaited.remove(key) {
            self.finish(action, success);
            return Resolution::Awaited;
        }
        self.planned_around.finish(key, &mut self.walker)
    }

    /// Whether the result ends a migration that an earlier plan began. This one has no stop on the target, though it may
    /// restart what the resource needs there.
    pub fn has_resumed(&self, result: &ResultMessage) -> bool {
        let begins = |action: &Action| {
            Op::of(action) == Op::MigrateTo
                && action.primitive.as_ref().is_some_and(|it| *it.id == *result.resource)
        };
        result.entry.operation == Op::MigrateFrom && !self.walker.graph().actions().any(begins)
    }

    /// The longest delay of what is under way of the same resource on the same node, in milliseconds.
    fn delay_before(&self, key: &InFlightKey) -> u32 {
        let from = InFlightKey { key: OperationKey::default(), ..key.clone() };
        let same = self.awaited.range(from..);
        let same = same.take_while(|(one, _)| one.node == key.node && one.resource == key.resource);
        let delays = same.filter_map(|(_, id)| Some(self.walker.action(*id)?.start_delay()));
        delays.max().unwrap_or(0)
    }

    pub fn awaits(&self, key: &InFlightKey) -> bool {
        self.awaited.contains_key(key)
    }

    /// The action that this plan dispatched or adopted for a pending operation.
    pub fn awaited_action(&self, key: &InFlightKey) -> Option<&Action> {
        self.walker.action(*self.awaited.get(key)?)
    }

    /// A recurring operation was ended.
    pub fn cancelled(&mut self, key: &InFlightKey) {
        if let Some(action) = self.awaited.remove(key) {
            self.finish(action, true);
        }
    }

    /// An action is done when a command is carried out.
    fn await_command(&mut self, kind: Command, resource: &str, node: &str, action: u32) {
        let actions = self.commands.entry((kind, resource.to_owned(), node.into())).or_default();
        actions.push(action);
    }

    /// A command was carried out.
    pub fn command_done(&mut self, kind: Command, resource: &str, node: &str) {
        let actions = self.commands.remove(&(kind, resource.to_owned(), node.into()));
        actions.into_iter().flatten().for_each(|action| self.finish(action, true));
    }

    /// The digests of devices that an unfencing action carries (rule 4.56.3).
    pub fn digests(&self, action: u32) -> Option<(String, String)> {
        let action = self.walker.action(action)?;
        Some((action.meta("digests_all")?.to_string(), action.meta("digests_secure")?.to_string()))
    }

    /// Actions whose time is up at `now`, with the operations under way for them.
    pub fn take_overdue(&mut self, now: u64) -> Vec<(Option<u32>, Option<InFlightKey>)> {
        self.looked_at = self.looked_at.map(|_| now);
        let overdue: Vec<u32> =
            self.deadlines.iter().filter(|(_, (at, _))| *at <= now).map(|(id, _)| *id).collect();
        let taken =
            overdue.into_iter().filter_map(|id| self.deadlines.remove(&id).map(|(_, key)| (Some(id), key)));
        let mut taken: Vec<(Option<u32>, Option<InFlightKey>)> = taken.collect();
        // of those that no action waits for only what still holds up its resource matters
        let around = |key: &&InFlightKey| self.earlier.get(*key).is_some_and(|(at, _)| *at <= now);
        let around: Vec<InFlightKey> = self.planned_around.keys().filter(around).cloned().collect();
        for key in around {
            self.earlier.remove(&key);
            taken.push((None, Some(key)));
        }
        taken
    }

    /// How many actions have been under way for long: all, and those that each node executes.
    fn slow(&self, now: u64) -> (usize, BTreeMap<String, usize>) {
        let slow = self.begun.iter().filter(|(_, at)| **at + load::SLOW <= now).map(|(id, _)| *id);
        let (mut all, mut by_node) = (0, BTreeMap::new());
        for action in slow.filter_map(|id| self.walker.awaited(id)) {
            all += 1;
            if let Some(node) = action.head.executor() {
                *by_node.entry(node.name.to_string()).or_default() += 1;
            }
        }
        (all, by_node)
    }

    pub fn id(&self) -> u64 {
        self.id
    }

    /// When something may start without any news.
    pub fn next_start(&self) -> Option<u64> {
        [self.batch_until, self.paused_until].into_iter().flatten().min()
    }

    /// When something takes too long, or counts as slow.
    pub fn next_deadline(&self) -> Option<u64> {
        let deadlines = self.deadlines.values().map(|(at, _)| *at);
        let slow = self
            .looked_at
            .into_iter()
            .flat_map(|looked| self.begun.values().map(|at| at + load::SLOW).filter(move |at| *at > looked));
        let around = self.planned_around.keys().filter_map(|key| self.earlier.get(key)).map(|(at, _)| *at);
        deadlines.chain(slow).chain(around).min()
    }

    /// Nodes with more ready actions than their limit allows that are already over half of it. They will not go idle soon,
    /// so further work for them can be batched.
    fn saturated_nodes(&self, limits: &BTreeMap<String, usize>) -> BTreeSet<String> {
        let is_saturated = |(node, limit): &(&String, &usize)| {
            let load = self.walker.load(node);
            load > **limit / 2 && load + self.walker.ready_on(node) > **limit
        };
        limits.iter().filter(is_saturated).map(|(node, _)| node.clone()).collect()
    }

    /// Lets monitors and clean-up in once they have yielded for long enough. `since`: when they began to, also under an
    /// earlier plan.
    fn age_low_priority(&mut self, since: &mut Option<u64>, now: u64) {
        if !self.walker.low_priority_waits() {
            *since = None;
        } else if now >= *since.get_or_insert(now) + LOW_PRIORITY_WAIT {
            self.walker.admit_low_priority();
            *since = None;
        }
    }

    /// Nothing is under way and nothing more can start.
    pub fn is_over(&self) -> bool {
        self.walker.progress() != Progress::Active && self.planned_around.is_empty()
    }

    /// The same, and how it ended has been told: nothing more comes of it.
    pub fn is_done_with(&self) -> bool {
        (self.ended || self.walker.graph().is_empty()) && self.leave.is_none() && self.is_over()
    }

    pub fn status(&self) -> TransitionStatus {
        let graph = self.walker.graph();
        TransitionStatus {
            id: self.id,
            actions: graph.actions().count(),
            done: graph.actions().filter(|action| self.walker.outcome(action.id).is_some()).count(),
            in_flight: self.walker.in_flight().map(|action| action.key.to_string()).collect(),
            aborted: None,
        }
    }

    /// From now on only what no abort holds back starts. That goes for what has had to wait, too: the operation that it
    /// waited for may have failed. `is_under_way`: an operation ends without a result when its node is fenced.
    pub fn abort(&mut self, is_under_way: impl Fn(&InFlightKey) -> bool) {
        self.walker.abort(transition::INFINITY);
        for key in Vec::from_iter(self.planned_around.keys().filter(|key| !is_under_way(key)).cloned()) {
            self.planned_around.finish(&key, &mut self.walker);
        }
        self.paused_until = None;
        for action in self.blocked.drain(..).chain(self.paused.drain(..)) {
            self.begun.remove(&action.id);
            self.walker.put_back(action.id);
        }
    }

    /// Whether instances are still owed the notification of something that was done: the others must learn
    /// of it before a new plan forgets it (rule 4.31.5). Only while nothing else than operations under way
    /// stands before the notification.
    pub fn owes_notifications(&self) -> bool {
        self.walker.graph().synapses.iter().any(|synapse| {
            synapse.priority >= transition::INFINITY
                && Op::of(&synapse.action) == Op::Notify
                && self.walker.outcome(synapse.action.id).is_none()
                && self.leads_to(synapse.action.id)
        })
    }

    /// Whether something that leads to this action was done or is under way, and nothing is missing that
    /// an abort holds back.
    fn leads_to(&self, action: u32) -> bool {
        let graph = self.walker.graph();
        let position: BTreeMap<u32, usize> =
            graph.actions().enumerate().map(|(index, action)| (action.id, index)).collect();
        let mut seen = BTreeSet::from([action]);
        let mut next = vec![action];
        let mut begun = self.walker.awaited(action).is_some();
        while let Some(id) = next.pop() {
            let Some(synapse) = position.get(&id).and_then(|index| graph.synapses.get(*index)) else {
                continue;
            };
            for trigger in &synapse.triggers {
                if !seen.insert(trigger.id) {
                    continue;
                }
                match self.walker.outcome(trigger.id) {
                    Some(Outcome::Failed) => return false,
                    // a notification that only a limit holds back has nothing but these right before it
                    Some(Outcome::Done) if trigger.is_pseudo() => next.push(trigger.id),
                    Some(Outcome::Done) => begun |= Op::of(trigger) != Op::Notify,
                    None if self.walker.awaited(trigger.id).is_some() => begun = true,
                    None => {
                        let infinite = position
                            .get(&trigger.id)
                            .and_then(|index| graph.synapses.get(*index))
                            .is_some_and(|one| one.priority >= transition::INFINITY);
                        if !trigger.is_pseudo() && !infinite {
                            return false;
                        }
                        next.push(trigger.id);
                    }
                }
            }
        }
        begun
    }

    /// Whether operations on this node are still to be done: a probe may yet find what must be stopped
    /// before the node leaves (its history may have been forgotten a moment ago).
    fn has_work_on(&self, node: &str) -> bool {
        let failed = |trigger: &std::sync::Arc<transition::Head>| {
            self.walker.outcome(trigger.id) == Some(Outcome::Failed)
        };
        self.walker.graph().synapses.iter().any(|synapse| {
            let action = &synapse.action;
            action.work() == Kind::Operation
                && action.interval() == 0
                && action.head.executor().is_some_and(|executor| NodeName::same(node, &executor.name))
                && self.walker.outcome(action.id).is_none()
                && !synapse.triggers.iter().any(failed)
        })
    }
}

impl Runner {
    /// Everything that may start now. `low_priority_since`: since when monitors and clean-up have yielded.
    pub fn advance(&mut self, around: &Surroundings<'_>, low_priority_since: &mut Option<u64>) -> Steps {
        let now = around.now;
        self.age_low_priority(low_priority_since, now);
        let mut steps = Steps::default();
        self.resume_waiting(around, &mut steps);
        let some_busy = around.members.all().any(|member| member.load() > Load::None);
        self.looked_at = some_busy.then_some(now);
        loop {
            let blocked = self.blocked.len();
            self.dispatch_within_limits(around, &mut steps);
            // a blocked action frees its place, perhaps for the one that it waits for
            if self.blocked.len() == blocked {
                return steps;
            }
        }
    }

    /// Blocked and paused actions have given up their places within `batch-limit`, and need one again.
    fn resume_waiting(&mut self, around: &Surroundings<'_>, steps: &mut Steps) {
        let mut waiting = std::mem::take(&mut self.blocked);
        waiting.append(&mut self.paused);
        self.paused_until = None;
        let mut waiting = waiting.into_iter();
        while let Some(action) = waiting.next() {
            let idle =
                waiting.len() + self.blocked.len() + self.paused.len() + usize::from(self.leave.is_some());
            if self.batch_limit().is_some_and(|limit| self.walker.in_flight().count() > limit + idle) {
                self.blocked.push(action);
            } else {
                self.hand_out(action, around, steps);
            }
        }
    }

    fn batch_limit(&self) -> Option<usize> {
        self.walker.graph().batch_limit.parse().ok().filter(|limit| *limit > 0)
    }

    fn dispatch_within_limits(&mut self, around: &Surroundings<'_>, steps: &mut Steps) {
        let now = around.now;
        let bounds = self.bounds(around);
        let operations = |node: &str| bounds.operations.get(node).copied();
        let limits = Limits {
            batch: bounds.reduced,
            fencing_batch: bounds.batch,
            migrations: bounds.migrations,
            operations: &operations,
        };
        let saturated = self.saturated_nodes(&bounds.operations);
        let of_unsaturated = |node: &str| if saturated.contains(node) { Some(0) } else { operations(node) };
        let unsaturated_only = Limits { operations: &of_unsaturated, ..limits };
        while let Some(action) = self.walker.next(&unsaturated_only) {
            self.hand_out(action, around, steps);
        }
        let is_sent_anyway = !steps.work.is_empty() || self.batch_until.is_some_and(|until| until <= now);
        while let Some(action) = is_sent_anyway.then(|| self.walker.next(&limits)).flatten() {
            self.hand_out(action, around, steps);
        }
        let waits = !saturated.is_empty() && self.walker.has_next(&limits);
        self.batch_until = waits.then(|| self.batch_until.unwrap_or(now + BATCH_DELAY));
    }

    /// The plan as it is announced with work, or for the first time. `at`: epoch seconds.
    pub fn announce(&mut self, has_work: bool, at: i64) -> Option<PlanNotice> {
        let is_first = self.notice.first && !self.walker.graph().is_empty();
        if !has_work && !is_first {
            return None;
        }
        let notice = PlanNotice { at, ..self.notice.clone() };
        self.notice.first = false;
        self.notice.summary.clear();
        Some(notice)
    }

    /// This node's own leave, if nothing else is under way, with the plan as it is announced.
    pub fn own_leave(&self, at: i64) -> Option<(u32, PlanNotice)> {
        let action = self.leave.filter(|own| self.walker.in_flight().all(|action| action.id == *own))?;
        Some((action, PlanNotice { at, ..self.notice.clone() }))
    }

    pub fn graph(&self) -> Arc<Graph> {
        self.walker.graph().clone()
    }

    /// How the plan ended, once it has been carried out as far as it can be. Told once.
    pub fn end(&mut self) -> Option<Ending> {
        let progress = self.walker.progress();
        if self.ended || progress == Progress::Active || self.walker.graph().is_empty() {
            return None;
        }
        self.ended = true;
        Some(Ending {
            is_complete: progress == Progress::Complete,
            incomplete: self.walker.waiting().count(),
            is_stuck: progress == Progress::Stuck,
        })
    }

    /// How much may be under way (rule 4.32). Busy hosts get less, but what is slow does not count against that.
    fn bounds(&self, around: &Surroundings<'_>) -> Bounds {
        let graph = self.walker.graph();
        let (slow, slow_by_node) = match self.looked_at {
            Some(now) => self.slow(now),
            None => Default::default(),
        };
        let batch = self.batch_limit();
        let reduced = match load::batch(batch, around.members.all().map(Member::load)) {
            reduced if reduced == batch => batch,
            reduced => reduced.map(|limit| (limit + slow).min(batch.unwrap_or(usize::MAX))),
        };
        let waiting = self.paused.len() + self.blocked.len();
        let with_paused = |limit: Option<usize>| limit.map(|limit| limit + waiting);
        let paused = |node: &str| {
            let executors = self.paused.iter().filter_map(|action| action.head.executor());
            executors.filter(|executor| *executor.name == *node).count()
        };
        let of_member = |member: &Member| {
            let slow = slow_by_node.get(member.name()).copied().unwrap_or(0);
            // what pauses takes no place
            let limit = member.limit(around.action_limit, slow) + paused(member.name());
            (member.name().to_owned(), limit)
        };
        Bounds {
            batch: with_paused(batch),
            reduced: with_paused(reduced),
            migrations: graph.migration_limit.and_then(|limit| usize::try_from(limit).ok()),
            operations: around.members.all().map(of_member).collect(),
        }
    }

    /// Has an action done by whom it is for (rule 4.31.2).
    fn hand_out(&mut self, action: Action, around: &Surroundings<'_>, steps: &mut Steps) {
        if !action.is_pseudo() {
            self.begun.entry(action.id).or_insert(around.now);
        }
        let node_name = action.node.as_ref().map(|node| node.name.to_string()).unwrap_or_default();
        let awaits_migration =
            || around.migrations.is_some_and(|it| it.hold_up(&action, &self.walker, &steps.guests_fenced));
        if self.has_to_wait(&action, &node_name, around) || !self.is_adopted(&action) && awaits_migration() {
            self.blocked.push(action);
            return;
        }
        let executor = action.head.executor().and_then(|node| around.members.id(&node.name));
        let resource =
            action.primitive.as_ref().map(|one| one.id.to_string()).or_else(|| history_name(&action));
        let is_start = action.work() == Kind::Operation && Op::of(&action) == Op::Start;
        if is_start && resource.as_deref().is_some_and(around.is_doubted) {
            steps.doubted.extend(resource);
            self.blocked.push(action);
            return;
        }
        match (action.work(), executor) {
            (Kind::Nothing, _) if &*action.operation == "stonith" => steps.guests_fenced.push(node_name),
            (Kind::Nothing, _) => {}
            (Kind::Maintenance, _) => {
                steps.maintenance.extend(action.maintenance.iter().map(|(id, on)| (id.to_string(), *on)));
                self.finish(action.id, true);
            }
            (Kind::Operation, Some(executor)) => {
                if !self.run(&action, executor, around, steps) {
                    return;
                }
            }
            (Kind::Cancel, Some(executor)) => self.cancel(&action, executor, resource, around, steps),
            (Kind::Shutdown, Some(node)) if node == around.own => self.leave = Some(action.id),
            (Kind::Shutdown, Some(node)) => steps.work.push(work(&action, node, Task::Shutdown)),
            (Kind::Fence, _) => {
                steps.effects.push(Effect::Fence(Box::new(action.clone()), node_name));
            }
            (Kind::Forget | Kind::RemoveHistory, _) => {
                let Some(resource) = resource else { return self.finish(action.id, false) };
                self.await_command(Command::Forget, &resource, &node_name, action.id);
                steps.forgets.push(Forget::planned(resource, node_name));
            }
            (Kind::ClearFailCount, _) => {
                let Some(resource) = resource else { return self.finish(action.id, false) };
                self.await_command(Command::ClearFailures, &resource, &node_name, action.id);
                steps.effects.push(Effect::Clear { resource, node: node_name });
            }
            // a recurring operation ends with the member that carried it out
            (Kind::Cancel, None) => self.finish(action.id, true),
            (Kind::Operation | Kind::Shutdown, None) => {
                steps.problems.push(format!("{} is planned on a node that is not a member", action.key));
                self.finish(action.id, false);
            }
        }
        // rule 4.31.6
        if action.no_wait() {
            self.finish(action.id, true);
        }
    }

    /// Whether something else has to end first that the plan does not order.
    fn has_to_wait(&self, action: &Action, node: &str, around: &Surroundings<'_>) -> bool {
        match action.work() {
            Kind::Fence => {
                let is_unfencing = FenceAction::of(action) == FenceAction::On;
                is_unfencing
                    && around.members.id(node).is_none()
                    && !around.history.is_connected(node)
                    && self.will_connect(node)
            }
            // an aborted plan may not know yet what a probe has just found there
            Kind::Shutdown => self.walker.abort_priority() > 0 || self.has_work_on(node),
            _ => false,
        }
    }

    /// Whether the plan has yet to start the connection to this remote node. Until then, the node is not unfenced (rule 4.56.5).
    fn will_connect(&self, node: &str) -> bool {
        let mut actions = self.walker.graph().actions();
        actions.any(|action| starts(action, node) && self.walker.outcome(action.id).is_none())
    }

    /// Whether an earlier plan handed out the action's operation, and it has not ended.
    fn is_adopted(&self, action: &Action) -> bool {
        in_flight_key(action).is_some_and(|key| self.awaited.get(&key) == Some(&action.id))
    }

    /// Hands out an operation, unless it is under way already. False if it has to pause first.
    fn run(
        &mut self,
        action: &Action,
        executor: NodeId,
        around: &Surroundings<'_>,
        steps: &mut Steps,
    ) -> bool {
        let Some(key) = in_flight_key(action) else {
            self.finish(action.id, false);
            return false;
        };
        let is_adopted = self.is_adopted(action);
        let paused = around.repeats.paused_until(&key, around.now).filter(|_| !is_adopted);
        if let Some(until) = paused {
            self.paused_until = Some(self.paused_until.map_or(until, |known| known.min(until)));
            self.begun.remove(&action.id);
            self.paused.push(action.clone());
            return false;
        }
        if !is_adopted {
            self.earlier.remove(&key);
        }
        self.set_deadline(action, Some(key.clone()), around);
        if !is_adopted {
            self.awaited.insert(key, action.id);
            let mut order =
                Job { awaited: self.walker.is_waited_for(action.id), ..order(action, self.id, around.run) };
            if order.operation == Op::Stop
                && is_connection(&order.agent)
                && self.vacates(&order.resource, around)
            {
                order.parameters.insert(VACATED.to_owned(), true.to_string());
            }
            steps.work.push(work(action, executor, Task::Run(Box::new(order))));
        }
        true
    }

    /// Whether the plan neither connects to a remote node again nor has anything left to do there, fencing included,
    /// and nothing may be on its way there.
    fn vacates(&self, name: &str, around: &Surroundings<'_>) -> bool {
        let concerns = |action: &&Action| {
            let is_there = action.node.as_ref().is_some_and(|node| *node.id == *name);
            starts(action, name) || is_there && matches!(action.work(), Kind::Operation | Kind::Fence)
        };
        let is_done = |action: &Action| self.walker.outcome(action.id) == Some(Outcome::Done);
        self.remotes_in_reach.contains(name)
            && !around.history.awaits_arrival(&AnyNode::Remote(name.to_owned()))
            && self.walker.graph().actions().filter(concerns).all(is_done)
    }

    fn cancel(
        &mut self,
        action: &Action,
        executor: NodeId,
        resource: Option<String>,
        around: &Surroundings<'_>,
        steps: &mut Steps,
    ) {
        let (Some(operation), Some(resource)) = (action.cancelled_operation(), resource) else {
            return self.finish(action.id, false);
        };
        let key = OperationKey::new(&resource, &Op::from(&**operation), action.interval().into());
        self.set_deadline(action, None, around);
        let work = work(action, executor, Task::Cancel { resource: resource.clone(), key: key.clone() });
        self.awaited.insert(InFlightKey { node: work.node.clone(), resource, key }, action.id);
        steps.work.push(work);
    }

    /// Its own timeout and `cluster-delay` (rule 4.31.4), and the delay of what may hold it back (rule 4.10.2).
    fn set_deadline(&mut self, action: &Action, key: Option<InFlightKey>, around: &Surroundings<'_>) {
        if let Some((at, begun)) = key.as_ref().and_then(|key| self.earlier.remove(key)) {
            self.deadlines.insert(action.id, (at, key));
            self.begun.insert(action.id, begun);
            return;
        }
        let before = key.as_ref().map_or(0, |key| self.delay_before(key));
        let delay = before.max(action.start_delay());
        let own = u64::from(action.timeout().unwrap_or(0)) + u64::from(delay);
        self.deadlines.insert(action.id, (around.now + own + around.cluster_delay, key));
    }

    pub fn check(&self) {
        let is_awaited = |id: &u32| self.walker.awaited(*id).is_some();
        assert!(self.deadlines.keys().all(is_awaited), "only what is under way has a time limit");
        let mut held_back = self.blocked.iter().chain(&self.paused);
        assert!(held_back.all(|action| is_awaited(&action.id)), "what has ended does not begin again");
        assert_eq!(self.paused.is_empty(), self.paused_until.is_none(), "what pauses goes on");
    }
}

fn starts(action: &Action, resource: &str) -> bool {
    Op::of(action) == Op::Start && action.primitive.as_ref().is_some_and(|it| *it.id == *resource)
}

/// An action for a node.
fn work(action: &Action, executor: NodeId, task: Task) -> Work {
    let node = action.node.as_ref().map_or(AnyNode::Cluster(executor), |node| AnyNode::from_id(&node.id));
    Work { node, executor, action: action.id, task, reason: action.reason.as_ref().map(ToString::to_string) }
}

/// How much may be under way at once.
struct Bounds {
    /// `batch-limit`.
    batch: Option<usize>,
    /// The same, less while a host is busy.
    reduced: Option<usize>,
    migrations: Option<usize>,
    operations: BTreeMap<String, usize>,
}

/// The order for a planned operation, with the exit code that the plan expects of it (rule 4.3.5).
pub fn order(action: &Action, transition: u64, incarnation: &Incarnation) -> Job {
    let primitive = action.primitive.as_ref();
    let text = |value: Option<&transition::Name>| value.map(ToString::to_string);
    let pairs = action.attributes.iter().chain(&action.numbered);
    let expected = ExitCode(action.expected_status());
    Job {
        resource: primitive.map(|one| one.id.to_string()).unwrap_or_default(),
        agent: AgentName {
            class: primitive.and_then(|one| text(one.class.as_ref())).unwrap_or_default(),
            provider: primitive.and_then(|one| text(one.provider.as_ref())),
            agent_type: primitive.and_then(|one| text(one.kind.as_ref())).unwrap_or_default(),
        },
        operation: Op::of(action),
        key: executor_key(action),
        interval: u64::from(action.interval()),
        timeout: time_limit(action.timeout(), action.interval()),
        start_delay: u64::from(action.start_delay()),
        parameters: pairs.map(|(name, value)| (name.to_string(), value.to_string())).collect(),
        expected,
        transition_key: format!("{}:{transition}:{expected}:{incarnation}", action.id),
        feature_set: action
            .attribute("crm_feature_set")
            .map_or_else(|| FEATURE_SET.to_owned(), ToString::to_string),
        on_node: action.node.as_ref().map(|node| node.name.to_string()).unwrap_or_default(),
        container: text(action.meta("container")),
        shutdown_lock: action.shutdown_lock,
        anonymous: is_anonymous(action),
        awaited: true,
    }
}

/// An operation's time limit; one that has none, or 0, has its interval (rule 4.10.8). All in milliseconds.
fn time_limit(own: Option<u32>, interval: u32) -> u64 {
    let given = [own.unwrap_or(0), interval].into_iter().find(|limit| *limit > 0);
    given.map_or(WITHOUT_LIMIT, u64::from)
}

/// An instance of a clone whose copies are interchangeable.
pub fn is_anonymous(action: &Action) -> bool {
    action.meta("clone").is_some()
        && action.meta("globally_unique").is_none_or(|text| !cib::value::is_true(Some(text)))
}

/// The resource in the key of an action without primitive (`RSC_clear_failcount_0`).
fn history_name(action: &Action) -> Option<String> {
    let suffix = format!("_{}_{}", action.operation, action.interval());
    let from_key = action.key.strip_suffix(suffix.as_str()).map(str::to_owned);
    from_key.or_else(|| action.instance.as_ref().map(ToString::to_string))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_4_10_8_an_operation_without_time_limit_has_its_interval() {
        assert_eq!(time_limit(Some(5), 10), 5);
        assert_eq!([time_limit(Some(0), 10), time_limit(None, 10)], [10, 10]);
        assert_eq!(time_limit(Some(0), 0), WITHOUT_LIMIT);
    }
}
