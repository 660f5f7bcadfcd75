//! What only the DC does: noticing that a new plan is needed, making it, counting failures, saying when
//! there is nothing more to do (rules 4.21.1, 4.25, 4.30, 4.33).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use transition::Series;

use super::Node;
use super::joining::modify;
use super::notifying::Notifying;
use super::pending::{Pending, has_same_definition};
use super::runner::{Command, LOW_PRIORITY_WAIT, Resolution, Runner, Steps, Surroundings};
use super::trigger::Trigger;
use crate::NodeName;
use crate::event::{EventId, Severity};
use crate::history::{Entry, InFlightKey};
use crate::interface::{Outbox, Output};
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, Forget, InterlockMessage, ResultMessage};
use crate::operation::{ExecutionStatus, ExitCode, FenceAction, Op, OperationKey};
use crate::planner::{InputEdits, Planned, in_flight_key};
use crate::remote::host::is_connection;
use crate::replica::Version;
use crate::request::{AttributeUpdate, TransitionStatus};
use crate::text::Fragment;

/// How long a gain of quorum waits for more nodes, in milliseconds (rule 4.20.4).
const QUORUM_DELAY: u64 = 5000;

/// At least so long until a planned recheck, in milliseconds (rule 4.25.2).
const SHORTEST_RECHECK: u64 = 500;

/// At least so long between two comparisons of replicas by digest, in milliseconds: it takes every node a pass
/// over its whole document.
const BETWEEN_COMPARISONS: u64 = 1000;

/// What the DC keeps beside what every node has.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Dc {
    /// No plan before this moment: nodes may still be starting, or quorum was just gained.
    hold_until: Option<u64>,
    /// `transition-delay` after the last trigger (rule 4.25.3).
    delay_until: Option<u64>,
    recheck_at: Option<u64>,
    /// Why a plan is needed; empty if none is.
    triggers: Vec<Trigger>,
    /// Recordings begin only between plans.
    #[serde(skip)]
    runner: Option<Runner>,
    #[serde(skip)]
    notifying: Notifying,
    #[serde(skip)]
    series: Series,
    /// Since when monitors and clean-up yield to starts and stops.
    low_priority_since: Option<u64>,
    /// The replica when the last announcement that the cluster is idle was delivered.
    checked: Option<(Version, Option<String>)>,
    /// The pending replies to announcements that a change has overtaken. They can arrive after the next announcement.
    #[serde(default)]
    expected: Vec<(Version, Option<String>)>,
    /// The replica for which that was announced.
    announced: Option<Version>,
    /// When all members last compared their replicas by digest.
    compared_at: Option<u64>,
    /// When they are to do so again while the cluster is idle.
    compare_at: Option<u64>,
    /// The replica that was last searched for finished moves; a removal that fails is not repeated for it.
    moves_ended: Option<Version>,
    /// The last removal of expired maintenance was sent for this configuration; if it fails, it is not repeated.
    maintenance_ended: Option<Version>,
    /// The same for storing that a fence device is distrusted.
    distrust_stored: Option<Version>,
}

impl Dc {
    /// A DC that has planned nothing yet.
    pub fn new(hold_until: Option<u64>) -> Dc {
        Dc { hold_until, ..Dc::default() }
    }

    /// The current plan, then the replaced ones that still notify.
    fn runners(&self) -> impl Iterator<Item = &Runner> {
        self.runner.iter().chain(self.notifying.runners())
    }

    fn runners_mut(&mut self) -> impl Iterator<Item = &mut Runner> {
        self.runner.iter_mut().chain(self.notifying.runners_mut())
    }

    /// What may start now in this transition.
    pub fn advance(&mut self, transition: u64, around: &Surroundings<'_>) -> Option<Steps> {
        if let Some(runner) = self.notifying.runners_mut().find(|it| it.id() == transition) {
            return Some(runner.advance(around, &mut None));
        }
        let runner = self.runner.as_mut()?;
        if runner.is_done_with() {
            self.low_priority_since = None;
            return None;
        }
        Some(runner.advance(around, &mut self.low_priority_since))
    }

    /// When [`Node::coordinate`] has something to do without an input.
    pub fn next_deadline(&self) -> Option<u64> {
        let runner = self.runners().filter_map(Runner::next_deadline).min();
        // where a new plan is due, what may start is looked at anyway
        let own = match &self.runner {
            _ if !self.triggers.is_empty() => [self.hold_until, self.delay_until],
            Some(runner) => {
                let low_priority = self.low_priority_since.map(|since| since + LOW_PRIORITY_WAIT);
                [runner.next_start(), low_priority]
            }
            None => [None; 2],
        };
        [self.recheck_at, self.compare_at, runner].into_iter().chain(own).flatten().min()
    }

    /// Whether a new plan is wanted, and the one that is carried out has to tell instances of something first.
    fn owes_notifications(&self) -> bool {
        !self.triggers.is_empty() && self.runner.as_ref().is_some_and(Runner::owes_notifications)
    }

    /// Takes the moments that have come. Returns overdue actions with their transitions and operations, and whether it is
    /// time for a planned recheck.
    fn take_due(&mut self, now: u64) -> (Vec<(u64, Option<u32>, Option<InFlightKey>)>, bool) {
        let (mut overdue, mut keys) = (Vec::new(), BTreeSet::new());
        for runner in self.runners_mut() {
            for (action, key) in runner.take_overdue(now) {
                // two plans can wait for the same operation
                if key.clone().is_none_or(|key| keys.insert(key)) {
                    overdue.push((runner.id(), action, key));
                }
            }
        }
        let is_due = |at: &mut u64| *at <= now;
        self.hold_until.take_if(is_due);
        self.delay_until.take_if(is_due);
        if self.compare_at.take_if(is_due).is_some() {
            self.announced = None;
        }
        (overdue, self.recheck_at.take_if(is_due).is_some())
    }

    pub fn is_running_plan(&self) -> bool {
        let is_running = |runner: &Runner| !runner.is_done_with() || runner.owes_notifications();
        self.runner.as_ref().is_some_and(is_running) || !self.notifying.is_empty() || !self.series.is_empty()
    }

    fn reasons(&self) -> Vec<String> {
        self.triggers.iter().map(Trigger::to_string).collect()
    }

    /// Nothing says to wait with a plan.
    fn may_plan(&self) -> bool {
        self.hold_until.is_none() && self.delay_until.is_none()
    }

    /// An announcement that the cluster is idle was delivered; what this node's replica was then, and how many members with
    /// the same replica will reply.
    pub fn compare(&mut self, replica: (Version, Option<String>), replies: usize) {
        self.expected.extend(std::iter::repeat_n(replica.clone(), replies));
        self.checked = Some(replica);
    }

    /// Whether a member has another replica than this node had at the same announcement.
    pub fn differs(&mut self, replica: &(Version, Option<String>)) -> bool {
        let expected = self.expected.iter().position(|it| it == replica).map(|at| self.expected.remove(at));
        expected.is_none() && self.checked.as_ref().is_some_and(|checked| checked != replica)
    }

    pub fn check(&self) {
        self.runners().for_each(Runner::check);
    }
}

impl Node {
    /// The plan that is being carried out.
    fn runner(&mut self) -> Option<&mut Runner> {
        self.dc.as_mut()?.runner.as_mut()
    }

    fn runners(&mut self) -> impl Iterator<Item = &mut Runner> {
        self.dc.iter_mut().flat_map(Dc::runners_mut)
    }

    /// The plan of this transition, if it is still being executed.
    pub(super) fn runner_mut(&mut self, transition: u64) -> Option<&mut Runner> {
        self.runners().find(|runner| runner.id() == transition)
    }

    /// Something happened that may change what should be done (rule 4.33.2). What is under way goes on (rule 4.33.1).
    pub(super) fn trigger(&mut self, what: Trigger, cause: Option<EventId>) {
        if let Some(event) = cause {
            self.journal.note_reason(&what, event);
        }
        if self.dc.is_none() {
            return;
        }
        let delay = self.options().transition_delay;
        let now = self.now.monotonic;
        let Some(dc) = &mut self.dc else { return };
        self.idle.clear();
        if !dc.triggers.contains(&what) {
            dc.triggers.push(what);
        }
        dc.delay_until = (delay > 0).then_some(now + delay);
    }

    /// A plan has ended, in the DC's own turn, after which no input may come. If it ended well, another follows (rule 4.33.5).
    pub(super) fn continue_series(&mut self, is_complete: bool, cause: EventId) {
        let Some(dc) = &mut self.dc else { return };
        let Some(runner) = dc.runner.as_ref().filter(|_| is_complete) else { return dc.series.clear() };
        dc.series.add(runner.graph());
        // nothing has happened that `transition-delay` would wait for more of
        if dc.triggers.is_empty() {
            dc.triggers.push(Trigger::Sequel);
            dc.delay_until = Some(self.now.monotonic);
            self.journal.note_reason(&Trigger::Sequel, cause);
        }
    }

    /// The DC's turn at the end of each step.
    pub(super) fn coordinate(&mut self, out: &mut Outbox) {
        if !self.is_joined() || self.dc.is_none() {
            return;
        }
        self.store_distrust(out);
        self.check_coordination_deadlines(out);
        self.continue_notifying(out);
        if self.owes_notifications() {
            if let Some(runner) = self.dc.as_mut().and_then(|dc| dc.runner.as_mut()) {
                runner.abort(|key| self.history.in_flight.contains_key(key));
            }
            self.advance(out);
        }
        let Some(dc) = &self.dc else { return };
        if dc.triggers.is_empty() {
            self.advance(out);
            self.announce_idle(out);
        } else if self.may_plan() && self.may_replace_plan() && !self.end_maintenance(out) {
            // check again: the pending notifications may just have proved unnecessary, and then no other event would
            // trigger planning
            self.flush_history();
            let (planned, edits) = self.plan_around_operations();
            if self.announce_unmanaged(&planned.unmanaged, out) {
                return;
            }
            self.begin_plan(planned, &edits, out);
            self.advance(out);
            self.announce_idle(out);
        }
    }

    fn owes_notifications(&self) -> bool {
        self.dc.as_ref().is_some_and(Dc::owes_notifications)
    }

    fn may_replace_plan(&mut self) -> bool {
        self.runner().is_none_or(|runner| !runner.owes_notifications() || Notifying::accepts(runner))
    }

    fn advance(&mut self, out: &mut Outbox) {
        if let Some(transition) = self.runner().map(|runner| runner.id()) {
            self.advance_transition(transition, out);
        }
    }

    /// Dispatches the notifications of replaced plans, and asks for a new plan when one has finished.
    fn continue_notifying(&mut self, out: &mut Outbox) {
        let mut transitions = Vec::new();
        for runner in self.dc.iter_mut().flat_map(|dc| dc.notifying.runners_mut()) {
            if runner.owes_notifications() {
                runner.abort(|key| self.history.in_flight.contains_key(key));
                transitions.push(runner.id());
            }
        }
        for transition in transitions {
            self.advance_transition(transition, out);
        }
        let Some(dc) = &mut self.dc else { return };
        let Some((mut triggers, earlier)) = dc.notifying.take_finished() else { return };
        if let Some(runner) = &mut dc.runner {
            runner.inherit(earlier);
        }
        dc.series.clear();
        dc.triggers.retain(|it| !triggers.contains(it));
        triggers.append(&mut dc.triggers);
        dc.triggers = triggers;
    }

    fn check_coordination_deadlines(&mut self, out: &mut Outbox) {
        let now = self.now.monotonic;
        let Some((overdue, recheck)) = self.dc.as_mut().map(|dc| dc.take_due(now)) else { return };
        for (transition, action, key) in overdue {
            self.on_action_overdue(transition, action, key, out);
        }
        if recheck {
            self.trigger(Trigger::Recheck, None);
        }
    }

    /// An action took longer than it may: it failed, on the target's behalf (rule 4.31.4).
    fn on_action_overdue(
        &mut self,
        transition: u64,
        action: Option<u32>,
        key: Option<InFlightKey>,
        out: &mut Outbox,
    ) {
        let operation = key.as_ref().and_then(|key| self.history.in_flight.get(key));
        if let (Some(key), Some(operation)) = (&key, operation) {
            let entry = Entry {
                status: ExecutionStatus::TimedOut,
                exit_code: ExitCode::ERROR,
                exit_reason: "no result from the node within the timeout and cluster-delay".to_owned(),
                ..operation.entry.clone()
            };
            let message = ResultMessage {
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
            };
            self.send(Body::Results(vec![message]), out);
        } else if let Some(action) = action {
            if let Some(runner) = self.runner_mut(transition) {
                runner.finish(action, false);
            }
            self.trigger(Trigger::ActionTimedOut, None);
        }
    }

    /// Only on a consistent CIB (rule 4.25.1): own changes have been delivered, and nothing says to wait. Work that was
    /// handed out counts as under way only once it has been delivered, so a plan made before that would not
    /// know of it, and could start a resource a second time elsewhere.
    fn may_plan(&self) -> bool {
        let harmless = |body: &Body| {
            matches!(
                body,
                Body::Idle { .. }
                    | Body::Load(_)
                    | Body::Interlock(_)
                    | Body::MigrationExpected { .. }
                    | Body::FenceStarted { .. }
                    | Body::FenceOffer { .. }
                    | Body::FenceExecute(_)
            ) && !matches!(body, Body::Interlock(InterlockMessage::Unmanaged(_)))
        };
        self.dc.as_ref().is_some_and(Dc::may_plan)
            && !self.awaits_missing()
            && self.outgoing.on_their_way().all(harmless)
    }

    fn begin_plan(&mut self, mut planned: Planned, edits: &InputEdits, out: &mut Outbox) {
        if !self.has_interlock() {
            self.doubts.note_plan(&planned.migratable, &self.history);
        }
        let Some(dc) = &mut self.dc else { return };
        let because = dc.reasons();
        let triggers = std::mem::take(&mut dc.triggers);
        let is_sequel = triggers == [Trigger::Sequel];
        let earlier = dc.runners().flat_map(Runner::earlier).collect();
        if let Some(runner) = dc.runner.take_if(|runner| runner.owes_notifications()) {
            dc.notifying.add(runner);
        }
        let is_whole = dc.notifying.is_empty();
        dc.notifying.reduce(&mut planned, &triggers);
        dc.recheck_at = None;
        let series = std::mem::take(&mut dc.series);
        if !planned.violations.is_empty() {
            let text = format!(
                "the transition would violate an invariant and is not executed: {}. Please report this with the saved input.",
                planned.violations.join("; ")
            );
            self.save_plan_input(edits, Severity::Error, out);
            self.notice(Severity::Error, text, out);
            if let Some(dc) = &mut self.dc {
                dc.runner = None;
            }
            return;
        }
        if is_sequel {
            if series.has_done(&planned.graph) {
                self.journal.take_reasons(&because);
                return self.set_recheck(&planned);
            }
            dc.series = series;
        }
        self.set_recheck(&planned);
        self.last_transition += 1;
        let transition = self.last_transition;
        if !planned.graph.is_empty() {
            self.save_plan_input(edits, planned.severity.unwrap_or(Severity::Info), out);
        }
        if !planned.failure_records.is_empty() {
            let records = planned.failure_records.iter();
            let updates = records.map(|it| AttributeUpdate::set(&it.node, &it.name, &it.value)).collect();
            self.send(Body::Attributes { updates }, out);
        }
        if is_whole {
            self.withdraw_fences(|target| fences(&planned, target), out);
        }
        let adopted = self.operations_wanted(&planned);
        if let Some(dc) = &mut self.dc {
            let pending = Pending::of(&self.history, &planned.graph);
            dc.runner = Some(Runner::new(transition, &planned, because, adopted, pending, earlier));
        }
    }

    /// Plans as if operations under way had not begun; what the plan does not want is planned around.
    fn plan_around_operations(&mut self) -> (Planned, InputEdits) {
        let (probes, no_quorum_panic) =
            (self.probes_for_proofs(), self.quorum.all_had() && !self.view.quorate);
        let mut assumed: Vec<InFlightKey> = Vec::new();
        loop {
            let mut cib = self.replica.with_histories_of(&|_| true);
            let edits = InputEdits::new(&self.history, &assumed, no_quorum_panic).with_probes(probes.clone());
            edits.apply(&mut cib);
            let planned = self.planner.plan(&cib, self.now.local());
            let wanted = self.operations_wanted(&planned);
            let unwanted =
                |key: &&InFlightKey| !assumed.contains(*key) && !wanted.iter().any(|(one, _)| one == *key);
            let more: Vec<InFlightKey> = self.history.in_flight.keys().filter(unwanted).cloned().collect();
            if more.is_empty() {
                return (planned, edits);
            }
            assumed.extend(more);
        }
    }

    /// Operations under way that the plan has as well, with the numbers of their actions.
    fn operations_wanted(&self, planned: &Planned) -> Vec<(InFlightKey, u32)> {
        if self.history.in_flight.is_empty() {
            return Vec::new();
        }
        let resources_with = |operations: &[Op]| -> BTreeSet<_> {
            let actions = planned.graph.actions().filter(|action| operations.contains(&Op::of(action)));
            actions.filter_map(in_flight_key).map(|key| (key.node, key.resource)).collect()
        };
        let (stopped, changed) =
            (resources_with(&[Op::Stop]), resources_with(&[Op::Stop, Op::Start, Op::Promote, Op::Demote]));
        let synapses = planned.graph.synapses.iter();
        let triggers: Triggers<'_> =
            synapses.map(|synapse| (synapse.action.id, synapse.triggers.as_slice())).collect();
        let same = |action: &transition::Action| {
            let key = in_flight_key(action)?;
            let operation = self.history.in_flight.get(&key)?;
            let resource = (key.node.clone(), key.resource.clone());
            let is_another = match Op::of(action) {
                // the agent learns of other actions from it, so it stands only for the same news at the same point
                Op::Notify => {
                    let mut sent =
                        self.dc.iter().flat_map(Dc::runners).filter_map(|it| it.awaited_action(&key));
                    !sent.any(|it| (&it.attributes, &it.numbered) == (&action.attributes, &action.numbered))
                        || !real_inputs(&triggers, action).is_empty()
                }
                // it is to come after a stop, its own or that of what it needs
                Op::Start => stopped.contains(&resource) || comes_after_restart(&triggers, action),
                Op::Promote => stopped.contains(&resource),
                // the one under way ends when the resource changes its state (rule 4.10.5)
                _ => key.recurs() && changed.contains(&resource),
            };
            if is_another {
                return None;
            }
            // whatever its parameters are now
            if Op::of(action) == Op::Stop {
                return Some((key, action.id));
            }
            let wanted = super::runner::order(action, 0, &self.config.incarnation);
            let Entry { migration, expected, .. } = wanted.pending_entry(0);
            let is_same = has_same_definition(&wanted, operation)
                && (&migration, expected) == (&operation.entry.migration, operation.entry.expected);
            is_same.then_some((key, action.id))
        };
        planned.graph.actions().filter_map(same).collect()
    }

    fn set_recheck(&mut self, planned: &Planned) {
        let interval = self.options().cluster_recheck_interval;
        let by_graph = planned.graph.recheck_by.map(|at| {
            let wait = u64::try_from(at * 1000 - self.now.epoch_ms).unwrap_or(0);
            self.now.monotonic + wait.max(SHORTEST_RECHECK)
        });
        let regular = (interval > 0).then(|| self.now.monotonic + interval);
        if let Some(dc) = &mut self.dc {
            dc.recheck_at = by_graph.into_iter().chain(regular).min();
        }
    }

    fn save_plan_input(&mut self, edits: &InputEdits, severity: Severity, out: &mut Outbox) {
        let options = self.options();
        let most = match severity {
            Severity::Info => options.pe_input_series_max,
            Severity::Warning => options.pe_warn_series_max,
            Severity::Error => options.pe_error_series_max,
        };
        let input = (most != 0).then(|| self.replica.plan_input(edits, self.now.epoch()));
        out.push(Output::SavePlanInput { transition: self.last_transition, severity, input, most });
    }

    /// An event that may not change the CIB: idle must be announced again.
    pub(super) fn clear_idle(&mut self) {
        self.idle.clear();
        if let Some(dc) = &mut self.dc {
            dc.announced = None;
        }
    }

    /// Removes the constraints of moves once nothing is left to do; whether there were any. A partition without quorum
    /// leaves them: its configuration must not become the newer one.
    fn end_moves(&mut self, out: &mut Outbox) -> bool {
        let version = self.replica.version();
        let Some(dc) = self.dc.as_mut().filter(|_| self.view.quorate) else { return false };
        if dc.moves_ended.replace(version) == Some(version) {
            return false;
        }
        let Some(operation) = self.replica.end_of_moves() else { return false };
        self.send(Body::Change { operation, at: self.now.epoch() }, out);
        true
    }

    /// Removes expired maintenance; whether there was any. This comes before planning, which would otherwise miss values
    /// such as a `target-role` that were written into the expired set. It needs quorum, like [`Self::end_moves`].
    fn end_maintenance(&mut self, out: &mut Outbox) -> bool {
        let version = Some(Version { num_updates: 0, ..self.replica.version() });
        let dc = self.dc.as_mut().filter(|dc| self.view.quorate && dc.maintenance_ended != version);
        let Some(dc) = dc else { return false };
        let at = self.now.epoch();
        let Some(operation) = self.replica.end_of_maintenance(at) else { return false };
        dc.maintenance_ended = version;
        self.send(Body::Change { operation, at }, out);
        true
    }

    /// Stores a false success of a fence device. No plan is made before that is delivered.
    fn store_distrust(&mut self, out: &mut Outbox) {
        let Some(operation) = self.distrust_change() else { return };
        let version = Some(Version { num_updates: 0, ..self.replica.version() });
        let Some(dc) = self.dc.as_mut().filter(|dc| dc.distrust_stored != version) else { return };
        dc.distrust_stored = version;
        self.send(Body::Change { operation, at: self.now.epoch() }, out);
    }

    /// Announces that there is nothing more to do, once for each state of the CIB.
    fn announce_idle(&mut self, out: &mut Outbox) {
        let version = self.replica.version();
        let Some(dc) = &self.dc else { return };
        let busy = !dc.triggers.is_empty()
            || !dc.notifying.is_empty()
            || dc.runner.as_ref().is_some_and(|runner| !runner.is_over())
            || !self.history.in_flight.is_empty()
            || self.outgoing.on_their_way().next().is_some()
            || self.fencing.is_under_way();
        if busy || self.end_moves(out) {
            return;
        }
        let doubted = self.doubts.take_at_rest(&self.history);
        if !doubted.is_empty() {
            return self.look_again(doubted, out);
        }
        self.flush_history();
        let Some(dc) = &mut self.dc else { return };
        if dc.announced == Some(version) {
            // looked again, and nothing came of it
            self.on_idle(out);
            return;
        }
        let was_idle = dc.announced.replace(version).is_some() && self.idle.is_idle();
        if was_idle {
            // nothing happened that matters for plans; the replicas are compared a little later
            let later = self.now.monotonic + BETWEEN_COMPARISONS;
            dc.compare_at.get_or_insert(later);
            return;
        }
        let next = dc.compared_at.map(|at| at + BETWEEN_COMPARISONS);
        let digest = match next.filter(|at| *at > self.now.monotonic) {
            Some(later) => {
                dc.compare_at = Some(later);
                None
            }
            None => {
                dc.compared_at = Some(self.now.monotonic);
                dc.compare_at = None;
                Some(self.replica.digest())
            }
        };
        self.send(Body::Idle { version, digest }, out);
    }

    /// Quorum changed without a change of members.
    pub(super) fn on_quorum_as_dc(&mut self, gained: bool, lost: bool, out: &mut Outbox) {
        if !self.is_dc() {
            return;
        }
        let mut text = Fragment::new();
        text.open("cib")
            .attribute("have-quorum", u8::from(self.view.quorate))
            .attribute("dc-uuid", self.config.id);
        self.send(Body::Change { operation: modify(text.finish()), at: self.now.epoch() }, out);
        if gained {
            let until = self.now.monotonic + QUORUM_DELAY;
            if let Some(dc) = &mut self.dc {
                dc.hold_until = Some(until);
            }
        }
        if gained || lost {
            self.trigger(if gained { Trigger::QuorumGained } else { Trigger::QuorumLost }, None);
        }
    }

    pub(super) fn on_result_as_dc(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        was_in_flight: bool,
        known: bool,
        event: EventId,
        out: &mut Outbox,
    ) {
        let failed = result.entry.is_failure();
        let node = self.name_of_any(&result.node);
        if !known {
            self.count_repeat(key, result, was_in_flight, out);
        }
        let (operation, resource, node) =
            (result.entry.operation.clone(), result.resource.clone(), node.into());
        let what = match failed {
            _ if result.entry.has_found() => Trigger::FoundRunning { resource, node },
            true => Trigger::OperationFailed { operation, resource, node },
            false => Trigger::ResultChanged { operation, resource, node },
        };
        self.journal.note_reason(&what, event);
        let Some(dc) = &mut self.dc else { return };
        let mut resolution = Resolution::Unknown;
        for runner in dc.runners_mut().filter(|_| was_in_flight) {
            let own = runner.resolve(key, !failed);
            if resolution == Resolution::Unknown {
                resolution = own;
            }
        }
        if known {
            return;
        }
        if failed {
            self.count_failure(result, out);
        }
        // a result that the plan expects changes nothing (rule 4.33.3); what is no longer configured has a history again
        let expected = match resolution {
            Resolution::Awaited => !failed && !self.runner().is_some_and(|it| it.has_resumed(result)),
            Resolution::PlannedAround => {
                // a migration changes the history of its target too
                let concerns_others = is_connection(&result.agent) || result.entry.migration.is_some();
                // a plan that is not over yet is followed by another when it is (rule 4.33.5)
                let is_last = self.runner().is_none_or(|runner| runner.is_done_with());
                !failed && self.replica.is_configured(&result.resource) && !concerns_others && !is_last
            }
            _ => false,
        };
        // the plan took the probe for proof
        let expected =
            expected && self.history.missed_by(&result.node, &result.resource, &result.entry).is_none();
        let is_news = match result.entry.status {
            // with a connection that has moved: nobody else orders it again
            ExecutionStatus::Cancelled => was_in_flight && matches!(result.node, AnyNode::Remote(_)),
            _ => !expected,
        };
        if is_news {
            self.trigger(what, None);
        }
    }

    /// Counts a failure where it counts (rules 4.30.1, 4.30.2).
    fn count_failure(&mut self, result: &ResultMessage, out: &mut Outbox) {
        let entry = &result.entry;
        if !result.is_counted() {
            return;
        }
        let fatal = match entry.operation {
            Op::Start => self.options().start_failure_is_fatal,
            Op::Stop => true,
            _ => false,
        };
        let node = self.name_of_any(&result.node);
        let suffix = format!("{}#{}_{}", result.resource, entry.operation, entry.interval);
        let mut updates = Vec::new();
        if result.raises_fail_count() {
            let value = if fatal { "INFINITY" } else { "value++" };
            updates.push(AttributeUpdate::set(&node, &format!("fail-count-{suffix}"), value));
        }
        let now = self.now.epoch().to_string();
        updates.push(AttributeUpdate::set(&node, &format!("last-failure-{suffix}"), &now));
        self.send(Body::Attributes { updates }, out);
    }

    /// An earlier plan cancelled this monitor, and the current one may count on it.
    pub(super) fn plan_after_late_cancel(&mut self, key: &InFlightKey) {
        let history = self.history.resource(&key.node, &key.resource);
        let is_recorded = history.is_some_and(|it| it.entries.contains_key(key.key.as_str()));
        if is_recorded && !self.runners().any(|runner| runner.awaits(key)) {
            self.trigger(Trigger::MonitorCancelled, None);
        }
    }

    pub(super) fn on_cancelled_as_dc(&mut self, key: &InFlightKey) {
        for runner in self.runners() {
            runner.cancelled(key);
        }
    }

    pub(super) fn on_forgotten_as_dc(&mut self, from: NodeId, what: &Forget) {
        if from != self.config.id || what.by_administrator {
            return;
        }
        if let (Some(resource), Some(node)) = (&what.resource, &what.node) {
            self.runners().for_each(|runner| runner.command_done(Command::Forget, resource, node));
        }
    }

    pub(super) fn on_failures_cleared_as_dc(&mut self, node: &str, resource: &str) {
        for runner in self.runners() {
            runner.command_done(Command::ClearFailures, resource, node);
        }
    }

    pub(super) fn transition_status(&self) -> Option<TransitionStatus> {
        let dc = self.dc.as_ref()?;
        let runner = dc
            .runners()
            .find(|runner| !runner.is_over() && !runner.graph().is_empty())
            .or(dc.runner.as_ref().filter(|runner| !runner.is_over()))?;
        let aborted = (!dc.triggers.is_empty()).then(|| dc.reasons().join("; "));
        Some(TransitionStatus { aborted, ..runner.status() })
    }
}

/// What each action of a plan waits for, by its number.
type Triggers<'a> = BTreeMap<u32, &'a [Arc<transition::Head>]>;

/// The actions other than pseudo-actions that this one waits for, directly or not.
fn real_inputs<'a>(triggers: &Triggers<'a>, action: &transition::Action) -> Vec<&'a transition::Head> {
    let (mut seen, mut next) = (BTreeSet::from([action.id]), vec![action.id]);
    let mut inputs = Vec::new();
    while let Some(id) = next.pop() {
        for first in triggers.get(&id).into_iter().copied().flatten().filter(|first| seen.insert(first.id)) {
            next.push(first.id);
            if !first.is_pseudo() {
                inputs.push(&**first);
            }
        }
    }
    inputs
}

/// Whether something else is restarted, or demoted and promoted, before the action: a start that is under way has
/// to end before that.
fn comes_after_restart(triggers: &Triggers<'_>, action: &transition::Action) -> bool {
    let operations: BTreeSet<OperationKey> =
        real_inputs(triggers, action).iter().map(|first| OperationKey::from(&*first.key)).collect();
    let ends = |begin: Op, end: Op| {
        operations
            .iter()
            .filter_map(|key| key.subject_of(&begin))
            .any(|one| operations.contains(&OperationKey::new(one, &end, 0)))
    };
    ends(Op::Start, Op::Stop) || ends(Op::Promote, Op::Demote)
}

/// Whether a plan takes this node down.
fn fences(planned: &Planned, target: &str) -> bool {
    let is_meant = |action: &transition::Action| {
        action.work() == transition::Work::Fence
            && FenceAction::of(action) != FenceAction::On
            && action.node.as_ref().is_some_and(|node| NodeName::same(target, &node.name))
    };
    planned.graph.actions().any(is_meant)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_reply_is_compared_with_its_own_announcement() {
        let replica = |digest: Option<&str>| (Version::default(), digest.map(str::to_owned));
        let mut dc = Dc::default();
        dc.compare(replica(Some("same")), 1);
        dc.compare(replica(None), 0);
        assert_eq!(["other", "same", "same"].map(|it| dc.differs(&replica(Some(it)))), [true, false, true]);
    }
}
