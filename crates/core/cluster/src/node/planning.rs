//! The DC's turn at the end of each step: it plans if that is due, and its effects are applied.

use std::collections::BTreeMap;

use super::Node;
use crate::admission::{Admission, Steps};
use crate::dc::Effect;
use crate::dc::{Coordinator, Holds, Trigger};
use crate::fencing::Fencing;
use crate::fencing::disarming::Disarming;
use crate::fencing::owner::Waiting;
use crate::planner::{InputEdits, Planned};
use crate::restart::add_restart_probes;
use crate::{EventKind, Feature, Reply, Severity, Wait};

impl Node {
    pub(super) fn may_coordinate(&self) -> bool {
        self.cx.is_joined() && !self.fencing.awaits_objection()
    }

    pub(super) fn coordinate(&mut self) {
        if !self.may_coordinate() {
            return;
        }
        if self.dc.coordinator().is_some() {
            self.fencing.report_late_fencings(&mut self.cx);
            let change =
                self.fencing.distrust_change(&self.cx).or_else(|| self.fencing.rearming_change(&self.cx));
            self.dc.store_distrust(change, &mut self.cx);
        }
        self.advance();
        self.dc.forget_idle_writers(&self.cx);
        if self.dc.is_plan_due(&self.cx)
            && !self.fencing.early().awaits_missing()
            && !self.dc.end_maintenance(&mut self.cx)
        {
            self.plan();
        }
        if let Some(effect) = self.dc.announce_idle(self.fencing.is_under_way(), &mut self.cx) {
            self.apply(effect);
        }
    }

    fn advance(&mut self) {
        let effects = self.dc.advance(holds(&self.fencing, &self.admission), &mut self.cx);
        effects.into_iter().for_each(|effect| self.apply(effect));
    }

    fn plan(&mut self) {
        let cx = &mut self.cx;
        let mut edits = self.dc.input_edits(cx);
        if self.dc.coordinator().is_some_and(Coordinator::is_retry_due) {
            self.admission.retry_checks();
        }
        self.admission.note_missing_proofs(&mut edits, &mut self.dc, &self.fencing, cx);
        add_restart_probes(&mut edits, cx);
        let (mut planned, held) = match self.plan_without_refused_moves(&mut edits) {
            Ok(planned) => planned,
            Err(effects) => {
                effects.into_iter().for_each(|effect| self.apply(effect));
                return self.advance();
            }
        };
        let cx = &mut self.cx;
        self.checks.report_extra_copies(&planned, cx);
        if self.admission.announce_unmanaged(&planned, &self.fencing, cx) {
            return;
        }
        let Disarming { shutdowns, change } = self.fencing.disarming(&planned, cx);
        if change.is_none() || self.dc.store_distrust(change, cx) {
            planned.remove(|action| shutdowns.contains(&action.id));
        }
        let Steps { mut waits, fencings } = self.admission.review_plan(&mut planned, &self.fencing, cx);
        held.into_iter().for_each(|wait| wait.add_to(&mut waits));
        let for_proofs = Vec::from_iter(fencings.iter().map(|(node, ..)| node.clone()));
        let Some(effects) =
            self.dc.begin(planned, &edits, for_proofs, holds(&self.fencing, &self.admission), cx)
        else {
            return;
        };
        effects.into_iter().for_each(|effect| self.apply(effect));
        self.advance();
        for (target, operation, resource) in fencings {
            let reason = format!("the {operation} of {resource} needs proof that nothing runs there");
            let action = self.cx.options().fencing_action.name().into();
            self.fencing.fence_as_dc(target, action, 0, reason, Waiting::Proof, &mut self.cx);
        }
        self.status.publish_waits(waits, &self.admission, &mut self.cx);
    }

    /// Plans again with those services pinned whose move would be refused. A ban or a standby still stops them.
    fn plan_without_refused_moves(
        &mut self,
        edits: &mut InputEdits,
    ) -> Result<(Planned, Vec<Wait>), Vec<Effect>> {
        let mut pinned = BTreeMap::new();
        loop {
            let (planned, mut held) = self.dc.plan(edits, &self.cx)?;
            let refused = self.admission.refused_moves(&planned, &self.fencing, &mut self.cx);
            if refused.keys().all(|it| pinned.contains_key(it)) {
                held.extend(
                    pinned.into_iter().filter(|(it, _)| !refused.contains_key(it)).flat_map(|it| it.1),
                );
                return Ok((planned, held));
            }
            refused.keys().for_each(|it| edits.note(it.note(), it.node.clone(), it.resource.clone()));
            pinned.extend(refused);
        }
    }

    fn apply(&mut self, effect: Effect) {
        match effect {
            Effect::Send(body) => self.cx.send(body),
            Effect::Output(output) => self.cx.output.push(output),
            Effect::Error(text) => {
                self.cx.notice(Severity::Error, text);
            }
            Effect::TransitionDone { transition, complete, incomplete_actions } => {
                let kind = EventKind::TransitionDone { transition, complete, incomplete_actions };
                let event = self.cx.event(kind, None, self.cx.output.journal().plan_of(transition));
                self.cx.output.journal_mut().replace_reason(&Trigger::Sequel, event);
            }
            Effect::Fence { transition, action } => {
                self.fencing.fence_for_plan(transition, &action, &mut self.cx)
            }
            Effect::WithdrawFences { except } => {
                self.fencing.withdraw_unwanted(|target| except.iter().any(|it| it == target), &mut self.cx)
            }
            Effect::ProbeAgain(resources) => self.dc.probe_again(resources, &mut self.cx),
            Effect::StillIdle => self.on_idle(),
        }
    }

    /// There is nothing more to do for now: answers the clients that wait for that.
    pub(super) fn on_idle(&mut self) {
        if !self.cx.is_dc() && !self.cx.has(Feature::Waits) {
            self.admission.take_refusals(Vec::new());
        }
        self.dc.forget_lost_instances();
        self.dc.forget_loops();
        self.admission.forget_departures(&self.cx);
        for id in self.cx.store.idle_mut().set() {
            self.cx.reply(id, Reply::Done);
        }
    }
}

fn holds<'a>(fencing: &'a Fencing, admission: &'a Admission) -> Holds<'a> {
    Holds {
        awaits_confirmations: admission.awaits_confirmations(),
        fences: fencing.records(),
        gate: admission.gate(),
    }
}
