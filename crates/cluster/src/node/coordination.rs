//! Connects the node to its [`Coordinator`]: passes events to it, makes the plans that it asks for, and applies its effects.

use std::collections::{BTreeMap, BTreeSet};

use cib::base_name;

use super::Node;
use super::coordinator::{Context, Coordinator, Effect, Place};
use super::edits::modify;
use super::interlock::Steps;
use super::legacy::OpenMigrations;
use super::trigger::Trigger;
use crate::event::{EventId, Severity};
use crate::fencing::DC_CLIENT;
use crate::fencing::owner::Waiting;
use crate::history::InFlightKey;
use crate::interface::Outbox;
use crate::join::{Decision, Hello};
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, ResultMessage};
use crate::operation::{ExecutionStatus, FenceAction, Op};
use crate::planner::{InputEdits, Planned, contain_panic};
use crate::request::{AttributeUpdate, Edit, FenceRequest};
use crate::text::Fragment;
use crate::{NodeName, Remedy, Scope, Wait, WaitKind};

/// How long a gain of quorum waits for more nodes, in milliseconds (rule 4.20.4).
const QUORUM_DELAY: u64 = 5000;

impl Node {
    /// Calls the coordinator, if this node is the DC.
    pub(super) fn as_dc<T>(&mut self, call: impl FnOnce(&mut Coordinator, &Context<'_>) -> T) -> Option<T> {
        let has_interlock = self.has_interlock();
        let migrations = OpenMigrations {
            history: &self.history,
            outgoing: &self.outgoing,
            fences: self.fencing.records(),
        };
        let context = Context {
            now: self.now,
            own: self.config.id,
            run: &self.config.incarnation,
            members: &self.members,
            history: &self.history,
            replica: &self.replica,
            outgoing: &self.outgoing,
            repeats: &self.repeats,
            is_doubted: &|resource| self.doubts.holds_back(resource, &self.history),
            awaits_confirmations: self.interlock.awaits_confirmations(),
            migrations: (!has_interlock).then_some(&migrations),
        };
        self.dc.as_mut().map(|dc| call(dc, &context))
    }

    /// Something happened that may change what should be done (rule 4.33.2).
    pub(super) fn trigger(&mut self, what: Trigger, cause: Option<EventId>) {
        if let Some(event) = cause {
            self.journal.note_reason(&what, event);
        }
        if self.as_dc(|dc, context| dc.trigger(what, context)).is_some() {
            self.idle.clear();
        }
    }

    /// Aborts more than the trigger says.
    pub(super) fn abort(&mut self, scope: &Scope) {
        self.dc.iter_mut().for_each(|dc| dc.abort(scope));
    }

    pub(super) fn may_coordinate(&self) -> bool {
        self.is_joined() && !self.awaits_objection()
    }

    /// The DC's turn at the end of each step.
    pub(super) fn coordinate(&mut self, out: &mut Outbox) {
        if !self.may_coordinate() {
            return;
        }
        if self.dc.is_some() {
            self.report_late_fencings(out);
            let change = self.distrust_change();
            // no plan is made before that is delivered
            let change = self.dc.as_mut().and_then(|dc| dc.idle_work().store_distrust(&self.replica, change));
            self.send_change(change, out);
        }
        self.advance(out);
        self.forget_idle_writers();
        let is_due = self.dc.as_ref().is_some_and(|dc| dc.is_plan_due(self.now.monotonic, &self.outgoing));
        if is_due && !self.awaits_missing() && !self.end_maintenance(out) {
            self.plan(out);
        }
        self.announce_idle(out);
    }

    fn advance(&mut self, out: &mut Outbox) {
        let effects = self.as_dc(Coordinator::advance);
        if self.dc.as_ref().is_some_and(|dc| !dc.is_idle()) {
            self.idle.clear();
        }
        effects.into_iter().flatten().for_each(|effect| self.apply(effect, out));
    }

    fn forget_idle_writers(&mut self) {
        if !self.writers.all().is_empty() {
            let mut busy = self.dc.as_ref().map_or_else(BTreeSet::new, Coordinator::busy_resources);
            busy.extend(self.history.busy_operations().map(|(key, _)| base_name(&key.resource)));
            self.writers.retain(|writer| busy.contains(writer));
        }
    }

    fn plan(&mut self, out: &mut Outbox) {
        self.flush_history();
        let no_quorum_panic = self.quorum.all_had() && !self.view.quorate;
        let mut edits = InputEdits::new(&self.history, self.lost_instances.all(), no_quorum_panic);
        if self.dc.as_ref().is_some_and(Coordinator::is_recheck_due) {
            self.interlock.retry_checks();
        }
        self.note_missing_proofs(&mut edits);
        self.add_restart_probes(&mut edits);
        let refreshed = self.dc.iter().flat_map(Coordinator::refreshed);
        refreshed.filter(|(node, _)| !self.is_out_of_sight(node)).for_each(|it| edits.hide(it.clone()));
        let (mut planned, held) = match contain_panic(|| self.plan_without_undoing(&mut edits)) {
            Ok(planned) => planned,
            Err(message) => {
                let (reason, last) = (format!("the scheduler has crashed ({message})"), self.last_transition);
                let effects = self.as_dc(|dc, context| dc.fail_plan(&reason, 0, &edits, last, context));
                effects.into_iter().flatten().for_each(|effect| self.apply(effect, out));
                return self.advance(out);
            }
        };
        self.report_extra_copies(&planned, out);
        if self.announce_unmanaged(&planned, out) {
            return;
        }
        if !self.has_interlock() {
            self.doubts.note_plan(&planned.migratable, &self.history);
        }
        let Steps { mut waits, fencings } = self.review_plan(&mut planned);
        held.iter().for_each(|place| self.held_move(place).add_to(&mut waits));
        let for_proofs = Vec::from_iter(fencings.iter().map(|(node, ..)| node.clone()));
        let (writers, mut last) = (self.writers.all().clone(), self.last_transition);
        let begun =
            self.as_dc(|dc, context| dc.begin(planned, &edits, &writers, for_proofs, &mut last, context));
        let Some((deferred, effects)) = begun else { return };
        self.last_transition = last;
        // an unmanaged instance among them may have blocked other resources
        if self.lost_instances.retain(|_, resource| deferred.resources.contains(base_name(resource))) {
            self.dc.iter_mut().for_each(Coordinator::follow_up);
        }
        effects.into_iter().for_each(|effect| self.apply(effect, out));
        self.advance(out);
        for (target, operation, resource) in fencings {
            let reason = format!("the {operation} of {resource} needs proof that nothing runs there");
            let action = self.options().fencing_action.name().into();
            self.fence_as_dc(target, action, 0, reason, Waiting::Proof, out);
        }
        self.publish_waits(waits, out);
    }

    /// Also returns the places where a resource is held.
    fn plan_without_undoing(&mut self, edits: &mut InputEdits) -> (Planned, BTreeSet<Place>) {
        let mut pinned = BTreeSet::new();
        loop {
            let mut cib = self.replica.with_histories_of(&|_| true);
            edits.apply(&mut cib);
            let planned = self.planner.plan(&cib, self.now.local());
            let undone = self.dc.as_ref().map(|dc| dc.moves().undone_by(&planned.graph)).unwrap_or_default();
            if undone.is_subset(&pinned) {
                return (planned, &pinned - &undone);
            }
            undone.iter().for_each(|it| edits.note(it.note(), it.node.clone(), it.resource.clone()));
            pinned.extend(undone);
        }
    }

    fn held_move(&self, place: &Place) -> Wait {
        let (node, resource) = (NodeName::from(self.name_of_any(&place.node)), &place.resource);
        let what =
            if place.is_role { format!("{resource} stays promoted") } else { format!("{resource} stays") };
        let text = format!(
            "{what} on {node} until the next event: the scheduler would undo its last move without a new reason"
        );
        let sticks = (!place.is_role).then(|| Remedy::Stickiness(base_name(resource).to_owned()));
        let remedies = sticks.into_iter().chain([Remedy::Release(base_name(resource).to_owned())]);
        let wait = Wait::new(WaitKind::HeldMove, &node, text, remedies.collect());
        wait.blocking(if place.is_role { Op::Demote } else { Op::Stop }, resource)
    }

    fn apply(&mut self, effect: Effect, out: &mut Outbox) {
        match effect {
            Effect::Send(body) => self.send(body, out),
            Effect::Output(output) => out.push(output),
            Effect::Error(text) => {
                self.notice(Severity::Error, text, out);
            }
            Effect::TransitionDone { transition, complete, incomplete_actions } => {
                let kind = crate::EventKind::TransitionDone { transition, complete, incomplete_actions };
                let event = self.event(kind, None, self.journal.plan_of(transition), out);
                self.journal.replace_reason(&Trigger::Sequel, event);
            }
            Effect::Fence { transition, action } => self.fence_for_plan(transition, &action, out),
            Effect::WithdrawFences { except } => {
                self.withdraw_fences(|target| except.iter().any(|it| it == target), out)
            }
            Effect::ProbeAgain(resources) => {
                self.doubts.settle(&resources);
                self.look_again(resources, out);
            }
            Effect::StillIdle => self.on_idle(out),
        }
    }

    /// Timeout and delay are the scheduler's and the configuration's (rules 4.53.1, 4.54.3).
    fn fence_for_plan(&mut self, transition: u64, action: &transition::Action, out: &mut Outbox) {
        let number = |name: &str| action.meta(name).and_then(|text| cib::value::parse_interval(text));
        let delay = number("priority_fencing_delay").or(number("priority-fencing-delay")).unwrap_or(0);
        let target = action.node.as_ref().map_or("", |node| &node.name).into();
        let reason = action.reason.as_deref().unwrap_or_default().to_owned();
        self.fence_as_dc(
            target,
            FenceAction::of(action),
            delay,
            reason,
            Waiting::Action(transition, action.id),
            out,
        );
    }

    fn fence_as_dc(
        &mut self,
        target: NodeName,
        action: FenceAction,
        delay: u64,
        reason: String,
        waiting: Waiting,
        out: &mut Outbox,
    ) {
        let (timeout, client) = (self.options().fencing_timeout, DC_CLIENT.to_owned());
        let mut request = FenceRequest { target, action, timeout, delay: Some(delay), tolerance: 0, client };
        if request.takes_down() {
            request.delay = request.delay.max(Some(self.repetition_delay(&request.target)));
        }
        self.start_fence(request, None, reason, waiting, out);
    }

    /// Returns whether there was a change to send.
    fn send_change(&mut self, change: Option<Edit>, out: &mut Outbox) -> bool {
        let Some(operation) = change else { return false };
        self.send(Body::Change { operation, at: self.now.epoch() }, out);
        true
    }

    /// An event that may not change the CIB: idle must be announced again.
    pub(super) fn clear_idle(&mut self) {
        self.idle.clear();
        self.dc.iter_mut().for_each(|dc| dc.idle_work().outdate());
    }

    /// Removes expired maintenance; whether there was any. This comes before planning, which would otherwise miss values
    /// such as a `target-role` that were written into the expired set. A partition without quorum leaves it: its
    /// configuration must not become the newer one.
    fn end_maintenance(&mut self, out: &mut Outbox) -> bool {
        let dc = self.dc.as_mut().filter(|_| self.view.quorate);
        let change = dc.and_then(|dc| dc.idle_work().end_maintenance(&self.replica, self.now.epoch()));
        self.send_change(change, out)
    }

    fn announce_idle(&mut self, out: &mut Outbox) {
        let is_busy = !self.history.in_flight.is_empty()
            || self.outgoing.on_their_way().next().is_some()
            || self.fencing.is_under_way();
        let Some(dc) = self.dc.as_mut().filter(|dc| dc.is_idle() && !is_busy) else { return };
        // that needs quorum, like the end of a maintenance
        let change = self.view.quorate.then(|| dc.idle_work().end_moves(&self.replica)).flatten();
        if self.send_change(change, out) {
            return;
        }
        let doubted = self.doubts.take_at_rest(&self.history);
        if !doubted.is_empty() {
            return self.look_again(doubted, out);
        }
        self.flush_history();
        let (is_idle, now) = (self.idle.is_idle(), self.now.monotonic);
        if let Some(effect) =
            self.dc.as_mut().and_then(|dc| dc.idle_work().announce(&self.replica, is_idle, now))
        {
            self.apply(effect, out);
        }
    }

    /// Whether a join round has found nothing new but the loss of nodes that this DC is fencing, or has fenced. As in Pacemaker,
    /// that aborts no transition (rule 4.33.2).
    pub(super) fn is_expected_round(&self, decision: &Decision, hellos: &BTreeMap<NodeId, Hello>) -> bool {
        let Some(dc) = self.dc.as_ref().filter(|dc| !dc.is_idle()) else { return false };
        let has_stayed = |id: &NodeId| {
            self.members.contains(*id) && self.members.run(*id) == hellos.get(id).map(|it| &it.incarnation)
        };
        let mut lost = self.members.ids().filter(|id| !decision.members.contains(id));
        decision.members.iter().all(has_stayed)
            && lost.all(|id| dc.is_fencing(&self.name_of(id)))
            && self.view.quorate == self.replica.states().root.have_quorum
            && decision.status_from.is_some()
            && !decision.copy_needed
            && !self.round.is_outdated()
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
        self.send_change(Some(modify(text.finish())), out);
        if gained {
            self.as_dc(|dc, context| dc.hold(context.now.monotonic + QUORUM_DELAY));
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
        let is_planned = was_in_flight && dc.on_result(key, result);
        if known {
            return;
        }
        if failed {
            self.count_failure(result, out);
        }
        let is_news = match result.entry.status {
            // with a connection that has moved: nobody else orders it again
            ExecutionStatus::Cancelled => was_in_flight && matches!(result.node, AnyNode::Remote(_)),
            // the plan took the probe for proof
            _ => {
                !is_planned || self.history.missed_by(&result.node, &result.resource, &result.entry).is_some()
            }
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
        // the node may have to give up all its resources
        if entry.operation == Op::Stop || matches!(result.on_fail.as_deref(), Some("fence" | "standby")) {
            self.abort(&Scope::All);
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
}
