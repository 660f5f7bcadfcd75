//! Passes results, fencings and departures to the gate (K4).

use std::collections::BTreeSet;

use interlock::{Host, Outcome, Policy, Remains, Role, Waiver};

use super::host;
use crate::Scope;
use crate::fencing::method::Method;
use crate::history::Entry;
use crate::message::ResultMessage;
use crate::node::Node;
use crate::node::trigger::Trigger;
use crate::protocol::Feature;
use crate::{AnyNode, ExecutionStatus, ExitCode, FenceRecord, NodeId, Op, Outbox};

/// `None` if it is of no interest to the gate.
fn outcome(entry: &Entry) -> Option<Outcome> {
    let is_monitor = entry.operation == Op::Monitor;
    Some(match (entry.status, entry.exit_code.plain()) {
        _ if entry.interval > 0 && !entry.is_failure() => return None,
        // the DC has stopped waiting; the executor's own result may still come
        (ExecutionStatus::TimedOut, _) if entry.call_id < 0 => return None,
        (ExecutionStatus::Refused, code) if code != ExitCode::PENDING => Outcome::NotRun,
        _ if entry.cannot_run() => Outcome::NotInstalled,
        (ExecutionStatus::Done, ExitCode::OK) if is_monitor => Outcome::Found(Role::Active),
        (ExecutionStatus::Done, ExitCode::PROMOTED | ExitCode::FAILED_PROMOTED) if is_monitor => {
            Outcome::Found(Role::Promoted)
        }
        (ExecutionStatus::Done, ExitCode::NOT_RUNNING) if is_monitor => Outcome::Succeeded,
        (ExecutionStatus::Done, ExitCode::OK) => Outcome::Succeeded,
        (ExecutionStatus::Done, _) => Outcome::Failed,
        _ => Outcome::NoAnswer,
    })
}

/// Whether the result says neither that the resource runs nor that it does not.
pub(in crate::node) fn is_error(entry: &Entry) -> bool {
    !matches!(outcome(entry), Some(Outcome::Succeeded | Outcome::Found(_)))
}

impl Node {
    pub(in crate::node) fn take_proof_of_result(&mut self, result: &ResultMessage) {
        let ResultMessage { node, resource, entry, .. } = result;
        let Some(outcome) = outcome(entry) else { return };
        let Some((gate, policy)) = self.gate() else { return };
        let migrates = policy.limits.resources.get(resource).is_some_and(|it| it.migrates)
            || gate.may_send(resource, &host(node), &policy);
        let is_launcher = policy.limits.nodes.values().any(|it| it.launcher.as_ref() == Some(resource));
        gate.finished(&entry.transition_key, resource, &host(node), outcome);
        let lacks_proof = |role| gate.worth_checking_on(resource, role, &host(node), &policy).is_some();
        let lacks_proof = policy.limited_roles(resource).any(lacks_proof);
        self.interlock.escalation.note_result((node.clone(), resource.clone()), entry, outcome, lacks_proof);
        self.check_guests(Some(resource));
        if outcome != Outcome::NotRun {
            self.retry_refused();
        }
        if migrates || is_launcher {
            self.plan_second_probes((!is_launcher).then_some(resource));
        }
    }

    /// Those of one launcher, or all.
    pub(super) fn check_guests(&mut self, only: Option<&str>) {
        if !self.has_interlock() {
            return;
        }
        let ((admission, _, policy), mut dropped) = (self.admission(), Vec::new());
        for (id, node) in &policy.limits.nodes {
            if let Some(launcher) = node.launcher.as_deref().filter(|it| only.is_none_or(|only| only == *it))
            {
                dropped.extend(admission.check_guest(&Host::from(id.clone()), launcher, &policy));
            }
        }
        self.refuse(dropped, "the guest does not run");
    }

    /// After a result of this resource, or a fencing: a migration may have ended, so that a probe of its target counts now.
    fn plan_second_probes(&mut self, only: Option<&str>) {
        if !self.is_dc() || !self.has_interlock() {
            return;
        }
        let (admission, escalation, policy) = self.admission();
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
            self.trigger(Trigger::Reprobe, None);
            self.abort(&due);
        }
    }

    /// A fencing was announced, or its first device is ordered.
    pub(in crate::node) fn note_fencing_order(&mut self, id: &str) {
        let Some(record) = self.fencing.record(id) else { return };
        let Some(owner) = self.members.ids().find(|it| self.members.run(*it) == Some(&record.owner)) else {
            return;
        };
        if self.is_joined() {
            self.await_proof_of_fencing(id, owner);
        } else {
            self.interlock.deferred_fencings.push((id.to_owned(), owner));
        }
    }

    pub(super) fn await_proof_of_fencing(&mut self, id: &str, owner: NodeId) {
        let record = self.fencing.record(id).filter(|record| record.takes_down());
        let Some(target) = record.and_then(|record| self.any_node(&record.target)) else { return };
        if self.has_interlock() {
            let (admission, _, policy) = self.admission();
            let dropped = admission.fencing_ordered(id, owner.0, &host(&target), &policy);
            self.refuse(dropped, "the node is being fenced");
        }
    }

    pub(in crate::node) fn take_proof_of_fencing(&mut self, record: &FenceRecord, is_down: bool) {
        let mut devices = record.devices.iter().filter_map(|id| self.fencing.devices().get(id));
        let keeps_running = is_down && devices.any(|it| it.method() == Method::Storage);
        let survivor = self.any_node(&record.target).filter(|_| keeps_running);
        let stays_off = self.has(Feature::LastingConfirmations)
            && record.executor.as_deref() == Some(crate::fencing::HUMAN);
        let gate = self.interlock.admission.gate_mut();
        survivor.iter().for_each(|target| gate.note_survivors(&host(target)));
        if stays_off {
            gate.note_confirmation(&record.id);
        }
        gate.fencing_finished(&record.id, is_down);
        if is_down {
            self.check_guests(None);
            self.plan_second_probes(None);
        }
    }

    /// What may run on this host and in its guests.
    pub(in crate::node) fn own_remains(&self) -> Remains {
        let nodes = self.configured_limits().nodes.iter();
        let guests = nodes.filter_map(|(id, it)| Some((Host::from(id.clone()), it.launcher.as_deref()?)));
        self.interlock.gate().remains(self.config.id.0, &Vec::from_iter(guests))
    }

    /// A fenced daemon was heard. The gate that a join round is about to make knows nothing of that.
    pub(in crate::node) fn cancel_proof_of_fencing(&mut self, node: NodeId, remains: Remains) {
        self.take_remains(node, &remains);
        if !self.is_joined() {
            self.interlock.deferred_survivors.push((node, remains));
        }
    }

    pub(super) fn take_remains(&mut self, node: NodeId, remains: &Remains) {
        self.interlock.admission.gate_mut().cancel_fencing(remains);
        self.note_departure(&node.into());
        self.restart.note_shared_change();
    }

    /// The member `witness` has seen the target go down after all.
    pub(in crate::node) fn restore_proof_of_fencing(
        &mut self,
        record: &FenceRecord,
        witness: NodeId,
        out: &mut Outbox,
    ) {
        self.await_proof_of_fencing(&record.id, witness);
        self.take_proof_of_fencing(record, true);
        self.restart.note_shared_change();
        self.review_proofs(out);
    }

    /// The resources with a limit that were started or found on an absent node, or in its guests.
    pub(in crate::node) fn remaining_services(&self, node: NodeId) -> Vec<&str> {
        let (limits, used) = (self.configured_limits(), || self.interlock.gate().in_use());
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
    pub(in crate::node) fn note_departure(&mut self, node: &AnyNode) {
        self.revoke_unchecked(&host(node));
        let Some((gate, policy)) = self.gate() else { return };
        let host = host(node);
        let configured = policy.limits.resources.keys().map(String::as_str);
        gate.left(&host, configured.filter(|it| policy.waiver(Some(it), &host) == Waiver::None));
    }

    pub(in crate::node) fn forget_proof_if_deleted(&mut self, node: &AnyNode, resource: &str) {
        if !self.replica.is_configured(resource)
            && let Some((gate, policy)) = self.gate()
            && !policy.limits.resources.contains_key(resource)
        {
            gate.forget(resource, &host(node));
        }
    }
}
