//! Dispatches each action of a transition as soon as its inputs are done and the limits allow (rules 4.31, 4.32).

use std::collections::BTreeSet;

use transition::{Action, Limits, Outcome, Work as Kind};

use super::job::{history_name, order};
use super::limits::{Allowance, Usage};
use super::runner::{Runner, Sent, fenced_guest, fencing_target};
use super::{Effect, Facts};
use crate::NodeName;
use crate::executor::Job;
use crate::history::InFlightKey;
use crate::load::Load;
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, Forget, PlanNotice, Task, Work};
use crate::operation::{Op, OperationKey};
use crate::output::BATCH_DELAY;
use crate::planner::in_flight_key;
use crate::remote::host::VACATED;
use crate::remote::host::is_connection;

/// The longest that a shutdown waits for the confirmations of a join round, in milliseconds.
const CONFIRMATION_WAIT: u64 = 5000;

/// The interval that an additional probe passes to a promotable instance without a monitor, in milliseconds.
const NOMINAL_INTERVAL: u32 = 60_000;

/// What one pass has dispatched. It takes effect in this order.
#[derive(Default)]
struct Batch {
    problems: Vec<String>,
    /// Guest nodes that are down, because what launches them is stopped.
    guests_fenced: Vec<String>,
    /// Remote nodes that are in maintenance from now on, or not any more.
    maintenance: Vec<(String, bool)>,
    work: Vec<Work>,
    effects: Vec<Effect>,
    forgets: Vec<Forget>,
    /// Resources whose start waits for another probe.
    doubted: Vec<String>,
}

/// How much of this work goes into the next message.
fn fitting(work: &[Work]) -> usize {
    const MOST_BYTES: usize = 16 << 20;
    let mut bytes = 0;
    let fits = |it: &&Work| {
        let has_room = bytes < MOST_BYTES;
        bytes += if let Task::Run(job) = &it.task { job.size() } else { 0 };
        has_room
    };
    work.iter().take_while(fits).count()
}

impl Runner {
    /// Dispatches everything that may start now. `others`: what other transitions have in flight.
    pub fn advance(&mut self, facts: &Facts<'_>, others: &Usage, effects: &mut Vec<Effect>) {
        let is_some_host_busy = facts.members().all().any(|member| member.load() > Load::None);
        self.looked_at = is_some_host_busy.then_some(facts.now.monotonic);
        let mut batch = Batch::default();
        // they have given up their places within the limits, and need one again
        for (action, _) in std::mem::take(&mut self.held) {
            self.walker.put_back(action.id);
        }
        loop {
            let held = self.held.len();
            self.dispatch_within_limits(facts, others, &mut batch);
            // a held action frees its place, perhaps for the one that it waits for
            if self.held.len() == held {
                return self.announce(batch, facts.now.epoch(), effects);
            }
        }
    }

    fn announce(&mut self, batch: Batch, at: i64, effects: &mut Vec<Effect>) {
        let Batch { problems, guests_fenced, maintenance, mut work, effects: own, forgets, doubted } = batch;
        effects.extend(problems.into_iter().map(Effect::Error));
        effects.extend(guests_fenced.into_iter().map(|name| Effect::Send(Body::GuestFenced { name, at })));
        if !maintenance.is_empty() {
            effects.push(Effect::Send(Body::RemoteMaintenance { nodes: maintenance }));
        }
        while !work.is_empty() || self.notice.first {
            let rest = work.split_off(fitting(&work));
            let summary = std::mem::take(&mut self.notice.summary);
            let (changes, triggers) = (self.notice.changes.take(), std::mem::take(&mut self.notice.triggers));
            let plan = Box::new(PlanNotice { at, summary, changes, triggers, ..self.notice.clone() });
            self.notice.first = false;
            effects.push(Effect::Send(Body::Execute { plan, work: std::mem::replace(&mut work, rest) }));
        }
        effects.extend(own);
        if !forgets.is_empty() {
            effects.push(Effect::Send(Body::Forget { what: forgets, at }));
        }
        effects.extend((!doubted.is_empty()).then_some(Effect::ProbeAgain(doubted)));
    }

    /// The order of this node's own shutdown, if nothing else is in flight. The others must know that it leaves as planned.
    pub fn own_leave(&self, facts: &Facts<'_>) -> Option<Body> {
        let action = self.leave.filter(|own| self.walker.in_flight().all(|action| action.id == *own))?;
        let (node, executor) = (facts.config().id.into(), facts.config().id);
        let work = vec![Work { node, executor, action, task: Task::Shutdown, reason: None }];
        Some(Body::Execute {
            plan: Box::new(PlanNotice { at: facts.now.epoch(), ..self.notice.clone() }),
            work,
        })
    }

    fn dispatch_within_limits(&mut self, facts: &Facts<'_>, others: &Usage, batch: &mut Batch) {
        let now = facts.now.monotonic;
        let mut allowance = Allowance::new(self.walker.graph(), &self.usage(now), others, facts);
        // the walker counts held actions as in flight
        let operations = self.held.iter().filter(|(action, _)| action.work() == Kind::Operation);
        for node in operations.filter_map(|(action, _)| action.executor()) {
            allowance.operations.get_mut(&*node.name).into_iter().for_each(|limit| *limit += 1);
        }
        let operations = |node: &str| allowance.operations.get(node).copied();
        let limits = Limits {
            batch: allowance.batch.map(|limit| limit + self.held.len()),
            fencing_batch: allowance.fencing_batch.map(|limit| limit + self.held.len()),
            migrations: &|action, node| allowance.migrations(action, node),
            operations: &operations,
        };
        // nodes with more ready actions than their limit allows, and over half of it already, will not go idle soon: further
        // work for them can be batched
        let is_saturated = |(node, limit): &(&&str, &usize)| {
            let load = self.walker.load(node);
            load > **limit / 2 && load + self.walker.ready_on(node) > **limit
        };
        let saturated: BTreeSet<&str> =
            allowance.operations.iter().filter(is_saturated).map(|(node, _)| *node).collect();
        let of_unsaturated = |node: &str| if saturated.contains(node) { Some(0) } else { operations(node) };
        let unsaturated_only = Limits { operations: &of_unsaturated, ..limits };
        while let Some(action) = self.walker.next(&unsaturated_only) {
            self.dispatch(action, facts, batch);
        }
        let is_sent_anyway = !batch.work.is_empty() || self.batch_until.is_some_and(|until| until <= now);
        while let Some(action) = is_sent_anyway.then(|| self.walker.next(&limits)).flatten() {
            self.dispatch(action, facts, batch);
        }
        let waits = !saturated.is_empty() && self.walker.has_next(&limits);
        self.batch_until = waits.then(|| self.batch_until.unwrap_or(now + BATCH_DELAY));
    }

    /// Has an action done by whom it is for (rule 4.31.2).
    fn dispatch(&mut self, action: Action, facts: &Facts<'_>, batch: &mut Batch) {
        let node_name = action.node.as_ref().map(|node| node.name.to_string()).unwrap_or_default();
        let awaits_migration =
            || facts.migrations.is_some_and(|it| it.hold_up(&action, &self.walker, &batch.guests_fenced));
        if self.has_to_wait(&action, &node_name, facts) || awaits_migration() {
            return self.held.push((action, None));
        }
        if action.work() == Kind::Shutdown && facts.awaits_confirmations {
            let until = *self.confirmed_by.get_or_insert(facts.now.monotonic + CONFIRMATION_WAIT);
            if facts.now.monotonic < until {
                return self.held.push((action, Some(until)));
            }
        }
        let executor = action.executor().and_then(|node| facts.members().id(&node.name));
        let resource =
            action.primitive.as_ref().map(|one| one.id.to_string()).or_else(|| history_name(&action));
        let is_start = action.work() == Kind::Operation && Op::of(&action) == Op::Start;
        if is_start && resource.as_deref().is_some_and(facts.is_doubted) {
            batch.doubted.extend(resource);
            return self.held.push((action, None));
        }
        match (action.work(), executor) {
            (Kind::Nothing, _) => batch.guests_fenced.extend(fenced_guest(&action).map(str::to_owned)),
            (Kind::Maintenance, _) => {
                batch.maintenance.extend(action.maintenance.iter().map(|(id, on)| (id.to_string(), *on)));
                self.finish(action.id, true);
            }
            (Kind::Operation, Some(executor)) => self.run(action, executor, facts, batch),
            (Kind::Cancel, Some(executor)) => self.cancel(&action, executor, resource, facts, batch),
            (Kind::Shutdown, Some(node)) if node == facts.config().id => {
                self.leave = Some(action.id);
            }
            // these two count as done when they are sent (rule 4.31.6)
            (Kind::Shutdown, Some(node)) => {
                batch.work.push(work(&action, node, Task::Shutdown));
                self.finish(action.id, true);
            }
            (Kind::ClearFailCount, _) => {
                self.finish(action.id, resource.is_some());
                let clear = |resource| Body::ClearFailures {
                    node: node_name,
                    resource,
                    operation: None,
                    interval: 0,
                };
                batch.effects.extend(resource.map(clear).map(Effect::Send));
            }
            // the scheduler does not believe that while the history shows the connection on a lost node
            (Kind::Fence, _) if fencing_target(&action).is_some_and(facts.is_fenced_remote) => {
                self.finish(action.id, true);
            }
            (Kind::Fence, _) => batch.effects.push(Effect::Fence { transition: self.id(), action }),
            (Kind::Forget | Kind::RemoveHistory, _) => {
                let Some(resource) = resource else { return self.finish(action.id, false) };
                self.forgetting
                    .entry((resource.clone(), node_name.as_str().into()))
                    .or_default()
                    .push(action.id);
                batch.forgets.push(Forget::planned(resource, node_name));
            }
            // a recurring operation ends with the member that carried it out
            (Kind::Cancel, None) => self.finish(action.id, true),
            (Kind::Operation | Kind::Shutdown, None) => {
                batch.problems.push(format!("{} is planned on a node that is not a member", action.key));
                self.finish(action.id, false);
            }
        }
    }

    /// Whether something else has to end first that the plan does not order.
    fn has_to_wait(&self, action: &Action, node: &str, facts: &Facts<'_>) -> bool {
        let is_to_come = |is_meant: &dyn Fn(&Action) -> bool| {
            self.walker.graph().actions().any(|it| is_meant(it) && self.walker.is_open(it.id))
        };
        match action.work() {
            // a reset would cut off a clean stop, and a database would need crash recovery (rule 4.33.10)
            Kind::Fence if fencing_target(action).is_some() => {
                let is_online = facts.members().id(node).is_some() || facts.history().is_connected(node);
                let target = facts.any_node(node).filter(|_| is_online);
                facts.history().busy_operations().any(|(key, it)| {
                    Some(&key.node) == target.as_ref()
                        && matches!(it.entry.operation, Op::Stop | Op::Demote | Op::MigrateTo)
                })
            }
            // a remote node is not unfenced before its connection has started (rule 4.56.5)
            Kind::Fence => {
                facts.members().id(node).is_none()
                    && !facts.history().is_connected(node)
                    && is_to_come(&|it| starts(it, node))
            }
            // the graph does not order every notification after the connection that is being made
            Kind::Operation if action.router.is_some() => {
                let start = OperationKey::new(node, &Op::Start, 0);
                self.sent.keys().any(|it| it.key == start)
            }
            // after the target's stop alone, an abandoned move of a connection would count as failed, and its host be fenced
            Kind::Operation if Op::of(action) == Op::Stop => in_flight_key(action).is_some_and(|own| {
                let is_source = |key: &InFlightKey| {
                    let history = facts.history().resource(&key.node, &key.resource);
                    history.is_some_and(|it| it.has_just_sent(&key.resource))
                };
                let is_stop_of_source = |it: &Action| {
                    Op::of(it) == Op::Stop
                        && in_flight_key(it).is_some_and(|it| it.resource == own.resource && is_source(&it))
                };
                facts.history().resource(&own.node, &own.resource).is_some_and(|it| is_connection(&it.agent))
                    && !is_source(&own)
                    && is_to_come(&is_stop_of_source)
            }),
            // a probe may yet find what must be stopped before the node leaves
            Kind::Shutdown => is_to_come(&|it| {
                it.work() == Kind::Operation
                    && it.interval() == 0
                    && it.executor().is_some_and(|executor| NodeName::same(node, &executor.name))
            }),
            _ => false,
        }
    }

    fn run(&mut self, action: Action, executor: NodeId, facts: &Facts<'_>, batch: &mut Batch) {
        let Some(key) = in_flight_key(&action) else { return self.finish(action.id, false) };
        if let Some(until) = facts.repeats.paused_until(&key, facts.now.monotonic) {
            return self.held.push((action, Some(until)));
        }
        let stopped =
            (Op::of(&action) == Op::Stop).then(|| facts.history().resource(&key.node, &key.resource));
        let started = stopped.flatten().filter(|it| it.is_active(&key.resource));
        self.note_sent(key, &action, facts);
        let (awaited, is_for_proof) =
            (self.walker.is_waited_for(action.id), self.for_proofs.contains(&action.id));
        let mut job = Job { awaited, is_for_proof, ..order(&action, self.id(), &facts.config().incarnation) };
        if let Some(history) = started {
            // the configuration may name another agent by now (rule 4.10.7)
            job.agent = history.agent.clone();
        }
        if is_for_proof && let Some(interval) = self.monitor_interval(&action, facts) {
            job.parameters.insert("CRM_meta_interval".to_owned(), interval.to_string());
        }
        if job.operation == Op::Stop && is_connection(&job.agent) && self.vacates(&job.resource, facts) {
            job.parameters.insert(VACATED.to_owned(), true.to_string());
        }
        batch.work.push(work(&action, executor, Task::Run(Box::new(job))));
    }

    /// For the probe of a working instance, the interval of the monitor that follows it. The agent is told that, because some
    /// reset a promotion score in each probe (rule 4.33.12).
    fn monitor_interval(&self, probe: &Action, facts: &Facts<'_>) -> Option<u32> {
        let key = in_flight_key(probe).filter(|_| Op::of(probe) == Op::Monitor)?;
        facts.history().resource(&key.node, &key.resource).filter(|it| it.works(&key.resource))?;
        let is_monitor = |it: &&Action| {
            it.work() == Kind::Operation
                && Op::of(it) == Op::Monitor
                && it.interval() > 0
                && in_flight_key(it).is_some_and(|it| (&it.node, &it.resource) == (&key.node, &key.resource))
        };
        let planned = self.walker.graph().actions().find(is_monitor).map(Action::interval);
        let running =
            facts.history().resource(&key.node, &key.resource)?.entries.values().map(|it| it.interval).max();
        let nominal = probe.meta("promoted_max").map(|_| NOMINAL_INTERVAL);
        planned.or(running.filter(|it| *it > 0).and_then(|it| it.try_into().ok())).or(nominal)
    }

    /// Whether the plan neither connects to a remote node again nor has anything left to do there, fencing included,
    /// and nothing may be on its way there.
    fn vacates(&self, name: &str, facts: &Facts<'_>) -> bool {
        let concerns = |action: &&Action| {
            let is_there = action.node.as_ref().is_some_and(|node| *node.id == *name);
            starts(action, name) || is_there && matches!(action.work(), Kind::Operation | Kind::Fence)
        };
        let is_done = |action: &Action| self.walker.outcome(action.id) == Some(Outcome::Done);
        self.remotes_in_reach.contains(name)
            && !facts.history().awaits_arrival(&AnyNode::Remote(name.to_owned()))
            && self.walker.graph().actions().filter(concerns).all(is_done)
    }

    fn cancel(
        &mut self,
        action: &Action,
        executor: NodeId,
        resource: Option<String>,
        facts: &Facts<'_>,
        batch: &mut Batch,
    ) {
        let (Some(operation), Some(resource)) = (action.cancelled_operation(), resource) else {
            return self.finish(action.id, false);
        };
        let key = OperationKey::new(&resource, &Op::from(&**operation), action.interval().into());
        let work = work(action, executor, Task::Cancel { resource: resource.clone(), key: key.clone() });
        self.note_sent(InFlightKey { node: work.node.clone(), resource, key }, action, facts);
        batch.work.push(work);
    }

    /// The deadline is by its own timeout and `cluster-delay` (rule 4.31.4), and by the start delays of its resource on that
    /// node, which may hold it back (rule 4.10.2).
    fn note_sent(&mut self, key: InFlightKey, action: &Action, facts: &Facts<'_>) {
        let same = self.sent.range(InFlightKey { key: OperationKey::default(), ..key.clone() }..);
        let same = same.take_while(|(one, _)| one.node == key.node && one.resource == key.resource);
        let delays = same
            .filter_map(|(_, sent)| self.walker.action(sent.action))
            .chain([action])
            .map(Action::start_delay);
        let delay = delays.map(u64::from).fold(facts.history().start_delay(&key), u64::max);
        let at = facts.now.monotonic;
        let deadline =
            Some(at + delay + u64::from(action.timeout().unwrap_or(0)) + facts.options().cluster_delay);
        let is_cancellation = action.work() == Kind::Cancel;
        let sent = Sent { action: action.id, at, deadline, is_cancellation, is_delivered: false };
        // a monitor replaces the one with its key
        if let Some(replaced) = self.sent.insert(key, sent) {
            self.finish(replaced.action, true);
        }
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
