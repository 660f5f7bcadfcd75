//! What only the DC does: it decides when to plan, and executes the transitions (rules 4.25, 4.31 to 4.33).
//!
//! Related resources form a set, and each set has one transition at a time. An event aborts the sets that it concerns. A new
//! plan is made at once, but without the sets that are still busy; another one follows when they have finished.

mod dispatch;
mod idle;
mod job;
mod limits;
mod moves;
mod planning;
mod runner;
mod schedule;
mod unowned;

use std::collections::BTreeSet;
use std::ops::Deref;

use serde::{Deserialize, Serialize};
use transition::{Action, Series};

use super::repeats::Repeats;
use super::trigger::Trigger;
use crate::context::Context;
use crate::history::{Entry, InFlight, InFlightKey};
use crate::interface::Output;
use crate::legacy::OpenMigrations;
use crate::members::Members;
use crate::membership::AnyNode;
use crate::message::{Body, InterlockMessage, ResultMessage, Task};
use crate::output::Outgoing;
use crate::request::TransitionStatus;
use crate::{ExecutionStatus, ExitCode, NodeName, Scope};
pub use idle::IdleWork;
pub use moves::{Moves, Place, moves};
use runner::Runner;
pub use runner::fencing_target;
use schedule::{FollowUp, Schedule};
use unowned::Unowned;

/// When a node is at its action limit: longest time that monitors and clean-up yield to starts and stops, in milliseconds.
/// Half of the shortest interval in common use.
const LOW_PRIORITY_WAIT: u64 = 5_000;

/// It outlives a join round if its node stays the DC.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Coordinator {
    schedule: Schedule,
    /// The unfinished transitions, oldest first. Recordings begin only when there is none.
    #[serde(skip)]
    runners: Vec<Runner>,
    #[serde(skip)]
    series: Series,
    unowned: Unowned,
    moves: Moves,
    /// Resources that were refreshed on a node during an action there. A success gives them a history again, which the
    /// next plan does not see, so that it probes them as Pacemaker does.
    refreshed: BTreeSet<(AnyNode, String)>,
    /// Since when monitors and clean-up yield to starts and stops.
    low_priority_since: Option<u64>,
    /// A failure has aborted the transition in which only this node's own shutdown was left to it.
    #[serde(default)]
    is_leave_overtaken: bool,
    idle: IdleWork,
    problem: Option<String>,
}

/// What the coordinator reads when it plans and dispatches, beside the context.
pub(crate) struct Facts<'a> {
    pub cx: &'a Context,
    pub repeats: &'a Repeats,
    /// Whether a resource has to be probed again before it is started.
    pub is_doubted: &'a dyn Fn(&str) -> bool,
    /// The interlock is about to trust the members. Until then, the next join round would forget a clean leave.
    pub awaits_confirmations: bool,
    /// Whether this remote node was fenced, and has not been connected since.
    pub is_fenced_remote: &'a dyn Fn(&str) -> bool,
    /// Only while a member has no interlock.
    pub migrations: Option<&'a OpenMigrations<'a>>,
}

impl Deref for Facts<'_> {
    type Target = Context;

    fn deref(&self) -> &Context {
        self.cx
    }
}

/// What the coordinator has its node do.
#[derive(Debug)]
pub enum Effect {
    Send(Body),
    Output(Output),
    Error(String),
    TransitionDone {
        transition: u64,
        complete: bool,
        incomplete_actions: usize,
    },
    Fence {
        transition: u64,
        action: Action,
    },
    /// The DC's fencing operations are withdrawn, except those of these nodes.
    WithdrawFences {
        except: Vec<NodeName>,
    },
    /// The starts of these resources wait for another probe.
    ProbeAgain(Vec<String>),
    /// Nothing has changed since the cluster was last announced as idle.
    StillIdle,
}

impl Coordinator {
    /// A join round has ended with this node as the DC. Nothing is planned before `hold_until`.
    pub fn begin_term(&mut self, hold_until: Option<u64>) {
        self.schedule.hold(hold_until);
        self.idle = IdleWork::default();
    }

    /// Takes the members and the pending operations that a join round has found. Unless it `is_expected`, it aborts all sets.
    pub fn after_round(&mut self, is_expected: bool, cx: &Context) {
        self.runners.iter_mut().for_each(|runner| runner.after_round(cx));
        let operations = cx.history().operations();
        for (key, operation) in operations.filter(|(key, _)| !self.runners.iter().any(|it| it.awaits(key))) {
            self.unowned.add(key, operation, cx);
        }
        self.release_delayed_monitors(cx);
        self.refreshed.clear();
        if !is_expected {
            self.abort(&Scope::All);
        }
    }

    pub fn hold(&mut self, until: u64) {
        self.schedule.hold(Some(until));
    }

    /// Something happened that may change what should be done (rule 4.33.2).
    pub fn trigger(&mut self, what: Trigger, cx: &Context) {
        self.series.clear();
        self.moves.on_trigger(&what, cx);
        self.is_leave_overtaken |= matches!(what, Trigger::OperationFailed { .. })
            && self.runners.iter().any(|it| it.leave.is_some());
        self.runners.iter_mut().for_each(Runner::interrupt);
        self.abort(&what.scope());
        let delay = cx.options().transition_delay;
        self.schedule.add(what, (delay > 0).then_some(cx.now.monotonic + delay));
    }

    /// The sets of these resources, and of those that are related to them, dispatch only `post-` notifications from now on.
    pub fn abort(&mut self, scope: &Scope) {
        self.schedule.note_aborted(scope);
        for runner in &mut self.runners {
            if runner.abort(scope) {
                self.series.clear();
            }
        }
    }

    /// These node attributes were written.
    pub fn note_attributes(&mut self, names: &[String]) {
        self.moves.forget(names.iter().all(|name| name.starts_with("master-")));
    }

    pub fn moves(&self) -> &Moves {
        &self.moves
    }

    /// Until when nothing is planned.
    pub fn held_until(&self) -> Option<u64> {
        self.schedule.held_until()
    }

    /// Whether the next plan repeats the failed probes for proofs. A change of the configuration may force a move.
    pub fn is_retry_due(&self) -> bool {
        self.schedule.has(&Trigger::Recheck) || self.schedule.has(&Trigger::ConfigurationChanged)
    }

    /// Asks for another plan without an event.
    pub fn follow_up(&mut self) {
        self.schedule.follow_up(FollowUp::Soon);
    }

    /// Everything that the transitions may dispatch now.
    pub fn advance(&mut self, facts: &Facts<'_>) -> Vec<Effect> {
        let now = facts.now.monotonic;
        let mut effects = self.time_out(facts);
        self.runners.iter_mut().for_each(|runner| runner.fail_vanished(facts.history()));
        if self.unowned.drop_vanished(facts.history()) {
            self.follow_up();
        }
        self.note_closed();
        self.age_low_priority(now);
        let mut usage = self.unowned.usage(facts);
        self.runners.iter().for_each(|runner| usage.add(&runner.usage(now)));
        // the next plan may have the second half of a migration
        usage.add_arrivals(usize::from(self.schedule.is_imminent()));
        // the newest transition recovers from the newest event
        for runner in self.runners.iter_mut().rev() {
            usage.subtract(&runner.usage(now));
            runner.advance(facts, &usage, &mut effects);
            usage.add(&runner.usage(now));
        }
        self.note_closed();
        if self.runners.extract_if(.., |runner| runner.end(&mut effects)).count() > 0
            && self.schedule.is_wanted()
        {
            self.follow_up();
        }
        if let [runner] = &self.runners[..]
            && effects.is_empty()
            && !facts.history().has_operations()
            && facts.output.outgoing().on_their_way().next().is_none()
        {
            effects.extend(runner.own_leave(facts).map(Effect::Send));
        }
        effects
    }

    /// An operation that takes longer than it may has failed, on its node's behalf (rule 4.31.4).
    fn time_out(&mut self, cx: &Context) -> Vec<Effect> {
        let now = cx.now.monotonic;
        let mut overdue = self.unowned.take_overdue(cx);
        let mut has_failed = false;
        for runner in &mut self.runners {
            has_failed |= runner.take_overdue(cx, &mut overdue);
        }
        if has_failed {
            self.trigger(Trigger::ActionTimedOut, cx);
        }
        if self.schedule.take_due(now, self.is_busy()) {
            self.trigger(Trigger::Recheck, cx);
        }
        self.idle.take_due(now);
        let pending = overdue.iter().filter_map(|key| cx.history().operation_with_key(key));
        let result = |(key, operation): (&InFlightKey, &InFlight)| {
            let mut result = timed_out(key, operation);
            let is_additional =
                operation.entry.is_probe() && self.runners.iter().any(|it| it.is_for_proof(key));
            result.recorded &= !(is_additional && cx.has(crate::Feature::FailedProbeKeepsProof));
            Effect::Send(Body::Results(vec![result]))
        };
        pending.map(result).collect()
    }

    /// Asks for another plan if a set has finished.
    fn note_closed(&mut self) {
        for runner in &mut self.runners {
            if let Some(when) = runner.take_closed(&mut self.series) {
                self.schedule.follow_up(when);
            }
        }
    }

    /// Lets monitors and clean-up in once they have yielded for long enough, also under earlier transitions.
    fn age_low_priority(&mut self, now: u64) {
        if !self.runners.iter().any(Runner::low_priority_waits) {
            self.low_priority_since = None;
        } else if now >= *self.low_priority_since.get_or_insert(now) + LOW_PRIORITY_WAIT {
            self.runners.iter_mut().for_each(Runner::admit_low_priority);
            self.low_priority_since = None;
        }
    }

    /// Only on a consistent CIB (rule 4.25.1): own changes have been delivered, and nothing says to wait.
    pub fn is_plan_due(&self, now: u64, outgoing: &Outgoing) -> bool {
        let is_harmless = |body: &Body| match body {
            // the runners know of these operations, so their sets count as busy
            Body::Execute { work, .. } => !work.iter().any(|it| matches!(it.task, Task::Shutdown)),
            Body::Interlock(message) => {
                !matches!(message, InterlockMessage::Unmanaged(_) | InterlockMessage::Leaving(_))
            }
            Body::Results(_)
            | Body::Idle { .. }
            | Body::Load(_)
            | Body::Waits(_)
            | Body::Checks(_)
            | Body::Answer
            | Body::MigrationExpected { .. }
            | Body::FenceStarted { .. }
            | Body::FenceOffer { .. }
            | Body::FenceExecute(_) => true,
            _ => false,
        };
        self.schedule.is_due(now, self.is_busy()) && outgoing.on_their_way().all(is_harmless)
    }

    fn is_busy(&self) -> bool {
        !self.runners.is_empty() || self.unowned.is_busy()
    }

    /// Whether no transition runs or is wanted.
    pub fn is_idle(&self) -> bool {
        self.runners.is_empty() && !self.schedule.is_wanted()
    }

    /// Whether it has state that a recording cannot begin with.
    pub fn is_running_plan(&self) -> bool {
        !self.runners.is_empty() || !self.series.is_empty()
    }

    /// The resources for which a transition has dispatched something, or still may.
    pub fn busy_resources(&self) -> BTreeSet<&str> {
        self.runners.iter().flat_map(Runner::busy_resources).collect()
    }

    /// When there is something to do without an input.
    pub fn next_deadline(&self) -> Option<u64> {
        let low_priority = self.low_priority_since.map(|since| since + LOW_PRIORITY_WAIT);
        let own = [
            self.schedule.next_deadline(self.is_busy()),
            self.unowned.next_deadline(),
            self.idle.next_deadline(),
            low_priority,
        ];
        self.runners.iter().map(Runner::next_deadline).chain(own).flatten().min()
    }

    fn runner_mut(&mut self, transition: u64) -> Option<&mut Runner> {
        self.runners.iter_mut().find(|runner| runner.id() == transition)
    }

    /// These actions of a transition have reached all members, and are pending now.
    pub fn delivered(&mut self, transition: u64, actions: &[u32], cx: &Context) {
        if let Some(runner) = self.runner_mut(transition) {
            actions.iter().for_each(|action| runner.delivered(*action));
        }
        self.release_delayed_monitors(cx);
    }

    /// A monitor with a start delay keeps no set busy.
    fn release_delayed_monitors(&mut self, cx: &Context) {
        for runner in &mut self.runners {
            for (key, operation) in runner.take_delayed_monitors(cx.history()) {
                self.unowned.add(key, operation, cx);
            }
        }
    }

    /// Takes the result of a pending operation. Returns whether it is one that changes no plan (rule 4.33.3).
    pub fn on_result(&mut self, key: &InFlightKey, result: &ResultMessage) -> bool {
        let is_success = !result.entry.is_failure();
        if !is_success || result.entry.status == ExecutionStatus::Cancelled && result.entry.changes_state() {
            self.refreshed.remove(&(key.node.clone(), key.resource.clone()));
        }
        let awaited =
            self.runners.iter_mut().find_map(|runner| runner.resolve(key, is_success).then_some(runner));
        let is_planned = match awaited {
            Some(runner) => !runner.has_resumed(result),
            None => self.unowned.take_delayed_monitor(key),
        };
        is_planned && is_success
    }

    /// A recurring operation was cancelled. Returns whether a transition was waiting for that.
    pub fn on_cancelled(&mut self, key: &InFlightKey) -> bool {
        self.runners.iter_mut().any(|runner| runner.cancelled(key))
    }

    /// The history of a resource on a node was removed, as a transition asked.
    pub fn on_forgotten(&mut self, resource: &str, node: &str) {
        self.runners.iter_mut().for_each(|runner| runner.forgotten(resource, node, &self.series));
    }

    pub fn on_refreshed_during_action(&mut self, node: &AnyNode, resource: &str) {
        self.refreshed.insert((node.clone(), resource.to_owned()));
    }

    pub fn refreshed(&self) -> &BTreeSet<(AnyNode, String)> {
        &self.refreshed
    }

    /// Ends a fencing action. Returns it, unless its transition no longer waits for it.
    pub fn finish_fencing(&mut self, transition: u64, action: u32, is_success: bool) -> Option<Action> {
        self.runner_mut(transition)?.finish_fencing(action, is_success)
    }

    /// The resources of the transitions that are waiting for the fencing of this node, and so will notify of its instances.
    pub fn awaiting_fencing(&self, node: &str) -> BTreeSet<&str> {
        self.runners
            .iter()
            .filter(|runner| runner.fences(node))
            .flat_map(Runner::notifying_resources)
            .collect()
    }

    pub fn is_fencing(&self, node: &str) -> bool {
        self.runners.iter().any(|runner| runner.fences(node))
    }

    /// A member was fenced, so its actions fail (rule 4.31.7).
    pub fn on_member_lost(&mut self, members: &Members) {
        self.runners.iter_mut().for_each(|runner| runner.fail_without_executor(members));
    }

    /// A node was fenced, by a transition or otherwise. No transition needs to fence it again.
    pub fn on_fenced(&mut self, node: &str) {
        for runner in &mut self.runners {
            let fencings = runner.fencings().filter(|(_, target)| NodeName::same(node, target));
            Vec::from_iter(fencings.map(|(id, _)| id)).into_iter().for_each(|id| runner.finish(id, true));
        }
    }

    pub fn idle_work(&mut self) -> &mut IdleWork {
        &mut self.idle
    }

    /// All unfinished transitions as one, under the number of the newest.
    pub fn status(&self) -> Option<TransitionStatus> {
        let mut all = self.runners.iter().rev().map(Runner::status);
        let mut status = all.next()?;
        for earlier in all {
            status.actions += earlier.actions;
            status.done += earlier.done;
            status.in_flight.extend(earlier.in_flight);
        }
        Some(TransitionStatus { aborted: self.schedule.open_reasons(), ..status })
    }

    pub fn check(&self) {
        self.runners.iter().for_each(Runner::check);
    }
}

fn timed_out(key: &InFlightKey, operation: &InFlight) -> ResultMessage {
    let entry = Entry {
        status: ExecutionStatus::TimedOut,
        exit_code: ExitCode::ERROR,
        exit_reason: "no result from the node within the timeout and cluster-delay".to_owned(),
        ..operation.entry.clone()
    };
    ResultMessage {
        node: key.node.clone(),
        executor: operation.executor,
        resource: key.resource.clone(),
        agent: operation.agent.clone(),
        container: None,
        shutdown_lock: None,
        entry,
        recorded: operation.entry.operation.is_recorded(),
        repeated: false,
        on_fail: None,
        alarm: None,
        ended_ms: None,
    }
}
