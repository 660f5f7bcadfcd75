//! Has the gate judge the operations that the DC dispatches (K2, K3).

use interlock::{Action, Decision, Gap, Host, Order, Verdict};

use super::{OwnJob, Steps, any_node, host};
use crate::executor::Job;
use crate::message::{InterlockMessage, Task, Work};
use crate::node::Node;
use crate::node::commands::in_flight_key;
use crate::node::trigger::Trigger;
use crate::planner::{InputEdits, Planned};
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
        let (own, is_enforced, question) =
            (self.config.id, self.options().interlock_enforced, self.interlock.asked + 1);
        let order = self.has_interlock().then(|| self.gate_order(item, job)).flatten();
        let (decision, gaps) = order.map_or((Decision::Begin, Vec::new()), |order| {
            let (admission, _, policy) = self.admission();
            admission.admit(own.0, &order, is_enforced, &policy)
        });
        if !gaps.is_empty() {
            let report = self.report(job, &gaps, is_enforced);
            let reason = report.to_string();
            self.send(Body::Interlock(InterlockMessage::Unproven(report)), out);
            if decision == Decision::Refuse {
                self.refuse(vec![(item.node.clone(), Job::clone(job))], &reason);
                return false;
            }
        }
        let (admission, host) = (&mut self.interlock.admission, host(&item.node));
        let waits =
            decision == Decision::Wait || item.executor == own && admission.is_waiting(&job.resource, &host);
        if waits {
            admission.queue(
                &job.transition_key,
                &job.resource,
                host,
                question,
                (item.node.clone(), Job::clone(job)),
            );
        }
        !waits
    }

    /// The result leaves no trace in the history.
    pub(super) fn refuse(&mut self, jobs: Vec<OwnJob>, reason: &str) {
        for (node, job) in jobs {
            let result = self.executor.refuse(job, reason, self.now);
            self.tell_results_of(&node, vec![result]);
        }
    }

    /// After the work of one message is admitted.
    pub(in crate::node) fn ask_for_acknowledgements(&mut self, out: &mut Outbox) {
        if let Some(number) = self.interlock.admission.last_question().filter(|it| *it > self.interlock.asked)
        {
            self.interlock.asked = number;
            self.send(Body::Interlock(InterlockMessage::Ask { number }), out);
        }
    }

    pub(super) fn begin_acknowledged(&mut self, out: &mut Outbox) {
        let (own, is_enforced) = (self.config.id.0, self.options().interlock_enforced);
        let (admission, _, policy) = self.admission();
        for ((node, job), is_admitted) in admission.take_acknowledged(own, is_enforced, &policy) {
            let pending = self.history.in_flight.get(&in_flight_key(&node, &job));
            if is_admitted && pending.is_some_and(|it| it.entry.transition_key == job.transition_key) {
                self.begin_task(node, Task::Run(Box::new(job)), out);
            } else {
                self.refuse(vec![(node, job)], "not all members acknowledged the operation in time");
            }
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

    /// A refusal is reported once.
    pub(super) fn on_unproven(&mut self, report: Unproven, out: &mut Outbox) {
        if self.interlock.escalation.add_refusal(&report) {
            self.waits.outdate();
            self.event(EventKind::Interlock(report), None, self.journal.plan(), out);
        }
    }

    /// Ends the refusals whose proofs have arrived, and their backoff.
    pub(super) fn retry_refused(&mut self) {
        let mut kept = Vec::new();
        for report in self.interlock.refusals().to_vec() {
            if let Some(gaps) = self.gaps_of(&report) {
                let missing = gaps.iter().map(|(host, gap)| (self.name_of_host(host), *gap)).collect();
                kept.push(Unproven { missing, ..report });
            } else {
                self.repeats.forget(Some([report.resource.as_str()].into()));
                self.trigger(Trigger::ProofObtained { resource: report.resource }, None);
            }
        }
        self.interlock.escalation.set_refusals(kept);
    }

    /// `None` if it would not be refused again.
    fn gaps_of(&mut self, report: &Unproven) -> Option<Vec<(Host, Gap)>> {
        let node = self.any_node(&report.node)?;
        let action = self.gate_action(&report.operation, report.other_end.as_deref())?;
        let executor = self.history.executor_of(&node)?.0;
        let order = Order { id: "", resource: &report.resource, host: host(&node), executor, action };
        let (gate, policy) = self.enforced_gate()?;
        if let Verdict::Refused(gaps) = gate.judge(&order, &policy) { Some(gaps) } else { None }
    }

    /// Before a plan is made.
    pub(in crate::node) fn note_missing_proofs(&mut self, edits: &mut InputEdits) {
        self.retry_refused();
        self.escalate(|escalation, situation| escalation.edit_input(situation, edits));
    }

    /// After it.
    pub(in crate::node) fn steps_for_proofs(&mut self, planned: &mut Planned) -> Steps {
        self.escalate(|escalation, situation| escalation.take_plan(situation, planned))
    }
}
