//! Passes results, fencings and departures to the gate (K4).

use std::collections::BTreeSet;

use interlock::{Host, Outcome, Policy, Remains, Waiver};

use super::{Admission, host};
use crate::context::Context;
use crate::dc::{Dc, Trigger};
use crate::execution::{Execution, outcome};
use crate::fencing::Fencing;
use crate::fencing::method::Method;
use crate::message::ResultMessage;
use crate::{AnyNode, Feature, FenceRecord, FenceState, NodeId, Scope};

impl Admission {
    pub fn take_proof_of_result(
        &mut self,
        result: &ResultMessage,
        dc: &mut Dc,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let ResultMessage { node, resource, entry, .. } = result;
        let keeps_proof = cx.has(Feature::FailedProbeKeepsProof) && entry.is_probe();
        // the DC has stopped waiting for an additional probe
        let overdue = (keeps_proof && !result.recorded).then_some(Outcome::NoAnswer);
        let Some(outcome) = outcome(entry).or(overdue) else { return };
        let Some((gate, policy)) = self.active_gate(fencing, cx) else { return };
        let migrates = policy.limits.resources.get(resource).is_some_and(|it| it.migrates)
            || gate.may_send(resource, &host(node), &policy);
        let is_launcher = policy.limits.nodes.values().any(|it| it.launcher.as_ref() == Some(resource));
        gate.finished(&entry.transition_key, resource, &host(node), outcome);
        if keeps_proof {
            gate.keep_proof(resource, &host(node));
        }
        let lacks_proof = |role| gate.worth_checking_on(resource, role, &host(node), &policy).is_some();
        let lacks_proof = policy.limited_roles(resource).any(lacks_proof);
        self.escalation.note_result((node.clone(), resource.clone()), entry, outcome, lacks_proof);
        self.check_guests(Some(resource), execution, fencing, cx);
        if outcome != Outcome::NotRun {
            self.retry_refused(dc, fencing, cx);
        }
        if migrates || is_launcher {
            self.plan_second_probes((!is_launcher).then_some(resource), dc, fencing, cx);
        }
    }

    /// Those of one launcher, or all.
    pub(super) fn check_guests(
        &mut self,
        only: Option<&str>,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        if !cx.has(Feature::Interlock) {
            return;
        }
        let ((admission, _, policy), mut dropped) = (self.with_policy(fencing, cx), Vec::new());
        for (id, node) in &policy.limits.nodes {
            if let Some(launcher) = node.launcher.as_deref().filter(|it| only.is_none_or(|only| only == *it))
            {
                dropped.extend(admission.check_guest(&Host::from(id.clone()), launcher, &policy));
            }
        }
        execution.refuse(dropped, "the guest does not run", cx);
    }

    /// After a result of this resource, or a fencing: a migration may have ended, so that a probe of its target counts now.
    fn plan_second_probes(&mut self, only: Option<&str>, dc: &mut Dc, fencing: &Fencing, cx: &mut Context) {
        if !cx.is_dc() || !cx.has(Feature::Interlock) {
            return;
        }
        let (admission, escalation, policy) = self.with_policy(fencing, cx);
        let is_due = |resource: &str| {
            policy.history.histories_of(resource).any(|(node, _)| {
                escalation.needs_check(admission.gate(), &policy, resource, &host(node))
                    && policy.is_reachable(&host(node))
                    && policy.history.pending(node, resource).all(|(key, _)| key.recurs())
            })
        };
        let migratable =
            policy.limits.resources.iter().filter(|(_, it)| it.migrates).map(|(name, _)| name.as_str());
        let due = Scope::of(
            only.into_iter().chain(migratable.take_while(|_| only.is_none())).filter(|it| is_due(it)),
        );
        if due != Scope::NONE {
            dc.trigger(Trigger::Reprobe, None, cx);
            dc.abort(&due);
        }
    }

    /// A fencing was announced, or its first device is ordered.
    pub fn note_fencing_order(
        &mut self,
        id: &str,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let Some(record) = fencing.record(id) else { return };
        match (cx.is_joined(), owner_of(record, cx)) {
            (true, Some(owner)) => {
                self.ordered_in_round.insert(id.to_owned());
                self.await_proof_of_fencing(id, owner, execution, fencing, cx);
            }
            (true, None) => {}
            // a newcomer does not know the owner yet
            (false, _) => self.deferred.push(id.to_owned()),
        }
    }

    /// K10: an answer to a fencing that was announced after the end of the round shows that the member has seen that end.
    pub fn note_offer(&mut self, id: &str, member: NodeId) {
        if self.ordered_in_round.contains(id) {
            self.note_heard(member);
        }
    }

    /// A join round has not ended. This daemon brings the fencings that it has ordered meanwhile to the next one, so that all
    /// members count them. It may have missed an unfencing, so that does not hold for storage fencing.
    pub(super) fn carry_own_fencings(&mut self, fencing: &Fencing, cx: &mut Context) {
        let (own, deferred) = (cx.config().id, std::mem::take(&mut self.deferred));
        for id in deferred.into_iter().filter(|_| !has_storage_devices(fencing)) {
            let record = fencing.record(&id).filter(|it| it.takes_down() && it.state.is_pending());
            let record = record.filter(|it| owner_of(it, cx) == Some(own));
            let target = record.and_then(|it| cx.any_node(&it.target));
            if let Some((target, (gate, policy))) = target.zip(self.active_gate(fencing, cx)) {
                gate.fencing_ordered_between_rounds(&id, own.0, &host(&target), &policy);
            }
        }
    }

    /// The end of a join round. The daemon that a device is acting on has just answered, so the reset is still to come, and
    /// proves as much as one that is ordered now. That does not hold for storage fencing, which a daemon outlives.
    pub(super) fn renew_fencings_of_members(
        &mut self,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        if has_storage_devices(fencing) {
            return;
        }
        for record in fencing.records().iter().filter(|it| it.is_under_way()) {
            let owner = owner_of(record, cx);
            let is_present =
                cx.members().id(&record.target).is_some() && fencing.scene(cx).is_about_latest_run(record);
            if let Some(owner) = owner.filter(|_| is_present) {
                self.await_proof_of_fencing(&record.id, owner, execution, fencing, cx);
            }
        }
    }

    pub fn await_proof_of_fencing(
        &mut self,
        id: &str,
        owner: NodeId,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let record = fencing.record(id).filter(|record| record.takes_down());
        let Some(target) = record.and_then(|record| cx.any_node(&record.target)) else { return };
        if cx.has(Feature::Interlock) {
            let (admission, _, policy) = self.with_policy(fencing, cx);
            let dropped = admission.fencing_ordered(id, owner.0, &host(&target), &policy);
            execution.refuse(dropped, "the node is being fenced", cx);
        }
    }

    pub fn take_proof_of_fencing(
        &mut self,
        record: &FenceRecord,
        is_down: bool,
        dc: &mut Dc,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let mut devices = record.devices.iter().filter_map(|id| fencing.devices().get(id));
        let keeps_running = is_down && devices.any(|it| it.method() == Method::Storage);
        let survivor = cx.any_node(&record.target).filter(|_| keeps_running);
        let stays_off = cx.has(Feature::LastingConfirmations)
            && record.executor.as_deref() == Some(crate::fencing::HUMAN);
        let gate = self.orders.gate_mut();
        survivor.iter().for_each(|target| gate.note_survivors(&record.id, &host(target)));
        if stays_off {
            gate.note_confirmation(&record.id);
        }
        gate.fencing_finished(&record.id, is_down);
        if stays_off && is_down && cx.is_joined() && cx.has(Feature::ConfirmationsWithoutQuorum) {
            cx.any_node(&record.target).iter().for_each(|it| gate.keep_confirmation(&host(it)));
        }
        let is_unfenced = !record.takes_down() && record.state == FenceState::Done;
        if let Some(member) = cx.members().id(&record.target).filter(|_| is_unfenced) {
            self.orders.note_unfencing(member.0, cx.config().peers.len(), cx.view().quorate);
        }
        if is_down {
            self.check_guests(None, execution, fencing, cx);
            self.plan_second_probes(None, dc, fencing, cx);
        }
    }

    /// What may run on this host and in its guests.
    pub fn own_remains(&self, cx: &Context) -> Remains {
        let nodes = cx.limits().nodes.iter();
        let guests = nodes.filter_map(|(id, it)| Some((Host::from(id.clone()), it.launcher.as_deref()?)));
        self.gate().remains(cx.config().id.0, &Vec::from_iter(guests))
    }

    /// A fenced daemon was heard. The gate that a join round is about to make knows nothing of that.
    pub fn cancel_proof_of_fencing(
        &mut self,
        node: NodeId,
        remains: Remains,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        self.take_remains(node, &remains, fencing, cx);
        if !cx.is_joined() {
            self.deferred_survivors.push((node, remains));
        }
    }

    pub(super) fn take_remains(
        &mut self,
        node: NodeId,
        remains: &Remains,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        self.orders.gate_mut().cancel_fencing(remains);
        self.note_departure(&node.into(), fencing, cx);
    }

    /// The resources with a limit that were started or found on an absent node, or in its guests.
    pub fn remaining_services(&self, node: NodeId, cx: &Context) -> Vec<&str> {
        let (limits, used) = (cx.limits(), || self.gate().in_use());
        let own = Host::Node(node.0);
        let is_there = |host: &Host| {
            let launcher =
                limits.nodes.get(&String::from(host.clone())).and_then(|it| it.launcher.as_deref());
            *host == own || launcher.is_some_and(|launcher| used().any(|it| it == (&own, launcher)))
        };
        let is_limited =
            |resource: &str| limits.resources.get(resource).is_some_and(|it| it.copies.is_some());
        let all = used().filter(|(host, resource)| is_there(host) && is_limited(resource));
        Vec::from_iter(BTreeSet::from_iter(all.map(|(_, resource)| resource)))
    }

    /// A node is ordered to leave, or the connection to a remote node is stopped.
    pub fn note_departure(&mut self, node: &AnyNode, fencing: &Fencing, cx: &mut Context) {
        self.revoke_unchecked(&host(node), fencing, cx);
        let Some((gate, policy)) = self.active_gate(fencing, cx) else { return };
        let host = host(node);
        let configured = policy.limits.resources.keys().map(String::as_str);
        gate.left(&host, configured.filter(|it| policy.waiver(Some(it), &host) == Waiver::None));
    }

    pub fn forget_proof_if_deleted(
        &mut self,
        node: &AnyNode,
        resource: &str,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        if !cx.replica().is_configured(resource)
            && let Some((gate, policy)) = self.active_gate(fencing, cx)
            && !policy.limits.resources.contains_key(resource)
        {
            gate.forget(resource, &host(node));
        }
    }
}

/// The member that owns a fencing.
pub(super) fn owner_of(record: &FenceRecord, cx: &Context) -> Option<NodeId> {
    cx.members().ids().find(|it| cx.members().run(*it) == Some(&record.owner))
}

fn has_storage_devices(fencing: &Fencing) -> bool {
    fencing.devices().devices.iter().any(|it| it.method() == Method::Storage)
}
