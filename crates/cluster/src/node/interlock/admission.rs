//! Has the gate judge the operations that the DC dispatches (K2, K3).

use cib::options::NoQuorumPolicy;
use interlock::{Action, Gap, Host, Order, Policy, Verdict};

use super::{any_node, host};
use crate::executor::Job;
use crate::message::{InterlockMessage, Task, Work};
use crate::node::Node;
use crate::node::commands::in_flight_key;
use crate::node::trigger::Trigger;
use crate::{AnyNode, Body, EventKind, NodeName, Op, Outbox, Unproven};

/// The target or source of a migration.
fn other_end(job: &Job) -> Option<&str> {
    match job.operation {
        Op::MigrateTo => job.meta("migrate_target"),
        Op::MigrateFrom => job.meta("migrate_source"),
        _ => None,
    }
}

impl Node {
    fn gate_action(&self, operation: &Op, other_end: Option<&str>) -> Option<Action> {
        let name = other_end.unwrap_or_default();
        let other = || host(&self.any_node(name).unwrap_or_else(|| AnyNode::from_id(name)));
        Some(match operation {
            Op::Start => Action::Start,
            Op::Promote => Action::Promote,
            Op::MigrateTo => Action::MigrateTo(other()),
            Op::MigrateFrom => Action::MigrateFrom(other()),
            Op::Stop => Action::Stop,
            Op::Demote => Action::Demote,
            Op::Monitor => Action::Probe,
            _ => return None,
        })
    }

    /// The order as the gate knows it, if it gives or removes a proof.
    fn gate_order<'a>(&self, item: &Work, job: &'a Job) -> Option<Order<'a>> {
        let action = self.gate_action(&job.operation, other_end(job)).filter(|_| job.interval == 0)?;
        let (id, resource) = (&job.transition_key, &job.resource);
        Some(Order { id, resource, host: host(&item.node), executor: item.executor.0, action })
    }

    /// Every member passes the work to its gate. False if this node is its executor, and has refused it or makes it wait.
    pub(in crate::node) fn admit(&mut self, item: &Work, out: &mut Outbox) -> bool {
        let Task::Run(job) = &item.task else { return true };
        let is_enforced = self.options().interlock_enforced;
        // even with `warn`, all members must know of a migration, or nobody would probe its target
        let is_acknowledged_first = is_enforced || job.operation == Op::MigrateTo;
        let must_wait = match self.verdict(item, job) {
            Verdict::Admitted => false,
            Verdict::AfterAcknowledgement => is_acknowledged_first,
            Verdict::Refused(gaps) => {
                let report = self.report(job, &gaps, is_enforced);
                let reason = report.to_string();
                self.send(Body::Interlock(InterlockMessage::Unproven(report)), out);
                if is_enforced {
                    self.refuse(&item.node, Job::clone(job), &reason);
                    return false;
                }
                is_acknowledged_first
            }
        };
        let waiting = &mut self.interlock.waiting;
        let must_wait =
            must_wait || item.executor == self.config.id && waiting.has(&item.node, &job.resource);
        if must_wait {
            waiting.add(item.node.clone(), Job::clone(job));
        }
        !must_wait
    }

    /// The result leaves no trace in the history, and the DC tries again with backoff.
    pub(super) fn refuse(&mut self, node: &AnyNode, job: Job, reason: &str) {
        let result = self.executor.refuse(job, reason, self.now);
        self.tell_results_of(node, vec![result]);
    }

    /// After the work of one message is admitted.
    pub(in crate::node) fn ask_for_acknowledgements(&mut self, out: &mut Outbox) {
        if let Some(number) = self.interlock.waiting.next_question() {
            self.send(Body::Interlock(InterlockMessage::Ask { number }), out);
        }
        self.begin_acknowledged(out);
    }

    pub(super) fn begin_acknowledged(&mut self, out: &mut Outbox) {
        let own = self.config.id;
        for (node, job) in self.interlock.waiting.take_acknowledged(self.interlock.gate.members()) {
            let pending = self.history.in_flight.get(&in_flight_key(&node, &job));
            let is_pending = pending.is_some_and(|it| it.entry.transition_key == job.transition_key);
            let is_trusted = self.enforced_gate().is_none_or(|(gate, policy)| {
                gate.is_trusted(own.0) || !policy.requires_fencing(&job.resource)
            });
            if is_pending && is_trusted {
                self.begin_task(node, Task::Run(Box::new(job)), out);
            } else {
                self.refuse(&node, job, "not all members acknowledged the operation in time");
            }
        }
    }

    /// Only the executor judges.
    fn verdict(&mut self, item: &Work, job: &Job) -> Verdict {
        let (is_own, has_confirmed) = (item.executor == self.config.id, self.interlock.confirmed.is_some());
        let Some(order) = self.gate_order(item, job) else { return Verdict::Admitted };
        let Some((gate, policy)) = self.gate() else { return Verdict::Admitted };
        let verdict = if is_own { gate.judge(&order, &policy) } else { Verdict::Admitted };
        gate.ordered(&order, &policy);
        match verdict {
            // the others confirm the round before they acknowledge the order
            Verdict::Refused(gaps) if has_confirmed && matches!(gaps[..], [(_, Gap::Untrusted)]) => {
                Verdict::AfterAcknowledgement
            }
            verdict => verdict,
        }
    }

    pub(super) fn name_of_host(&self, host: &Host) -> NodeName {
        match any_node(host) {
            AnyNode::Cluster(id) => self.known_name(id).into(),
            AnyNode::Remote(name) => name.into(),
        }
    }

    fn report(&self, job: &Job, gaps: &[(Host, Gap)], refused: bool) -> Unproven {
        Unproven {
            operation: job.operation.clone(),
            resource: job.resource.clone(),
            node: job.on_node.as_str().into(),
            other_end: other_end(job).map(NodeName::from),
            missing: gaps.iter().map(|(host, gap)| (self.name_of_host(host), *gap)).collect(),
            refused,
        }
    }

    /// A refusal that is repeated with backoff is reported once.
    pub(super) fn on_unproven(&mut self, report: Unproven, out: &mut Outbox) {
        let has_quorum = self.view.quorate || self.options().no_quorum_policy == NoQuorumPolicy::Ignore;
        if report.refused && self.is_dc() && has_quorum {
            self.fence_for_proofs(&report.resource, &report.operation, out);
        }
        if self.interlock.refusals.contains(&report) {
            return;
        }
        self.interlock.refusals.retain(|it| (&it.resource, &it.node) != (&report.resource, &report.node));
        self.interlock.refusals.extend(report.refused.then(|| report.clone()));
        self.event(EventKind::Interlock(report), None, self.journal.plan(), out);
    }

    /// Ends the refusals whose proofs have arrived, and their backoff.
    pub(super) fn retry_refused(&mut self) {
        for report in std::mem::take(&mut self.interlock.refusals) {
            if self.is_still_refused(&report) == Some(true) {
                self.interlock.refusals.push(report);
            } else {
                self.repeats.forget(Some([report.resource.as_str()].into()));
                self.trigger(Trigger::ProofObtained { resource: report.resource }, None);
            }
        }
    }

    fn is_still_refused(&mut self, report: &Unproven) -> Option<bool> {
        let node = self.any_node(&report.node)?;
        let action = self.gate_action(&report.operation, report.other_end.as_deref())?;
        let executor = self.history.executor_of(&node)?.0;
        let order = Order { id: "", resource: &report.resource, host: host(&node), executor, action };
        let (gate, policy) = self.enforced_gate()?;
        Some(matches!(gate.judge(&order, &policy), Verdict::Refused(_)))
    }
}
