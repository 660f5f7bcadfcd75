//! Has the gate judge the operations that the DC dispatches (K2, K3).

use interlock::{Action, Decision, Gap, Host, Order, Verdict};

use super::{Admission, host, name_of_host};
use crate::context::Context;
use crate::dc::{Dc, Trigger};
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::history::InFlightKey;
use crate::message::{InterlockMessage, Task, Work};
use crate::planner::InputEdits;
use crate::{AnyNode, Body, EventKind, Feature, Job, NodeId, NodeName, Op, Unproven};

/// The target or source of a migration.
fn other_end(job: &Job) -> Option<&str> {
    match job.operation {
        Op::MigrateTo => job.meta("migrate_target"),
        Op::MigrateFrom => job.meta("migrate_source"),
        _ => None,
    }
}

impl Admission {
    /// Every member passes the work to its gate. False if this node is its executor, and has refused it or makes it wait.
    pub fn admit(&mut self, item: &Work, execution: &Execution, fencing: &Fencing, cx: &mut Context) -> bool {
        let Task::Run(job) = &item.task else { return true };
        let (own, is_enforced, question) = (cx.config().id, cx.options().interlock_enforced, self.asked + 1);
        let order = cx.has(Feature::Interlock).then(|| gate_order(item, job, cx)).flatten();
        let (decision, gaps) = order.map_or((Decision::Begin, Vec::new()), |order| {
            let (admission, _, policy) = self.with_policy(fencing, cx);
            admission.admit(own.0, &order, is_enforced, &policy)
        });
        if !gaps.is_empty() {
            let report = unproven(job, &gaps, is_enforced, cx);
            let reason = report.to_string();
            cx.send(Body::Interlock(InterlockMessage::Unproven(report)));
            if decision == Decision::Refuse {
                execution.refuse(vec![(item.node.clone(), Job::clone(job))], &reason, cx);
                return false;
            }
        }
        let (admission, host) = (&mut self.orders, host(&item.node));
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

    /// After the work of one message is admitted.
    pub fn ask_for_acknowledgements(&mut self, cx: &mut Context) {
        if let Some(number) = self.orders.last_question().filter(|it| *it > self.asked) {
            self.asked = number;
            cx.send(Body::Interlock(InterlockMessage::Ask { number }));
        }
    }

    /// Asks all members to acknowledge the messages so far. The number that it returns is valid until the next join round.
    pub fn ask_members(&mut self, cx: &mut Context) -> u64 {
        self.asked += 1;
        cx.send(Body::Interlock(InterlockMessage::Ask { number: self.asked }));
        self.asked
    }

    pub fn has_acknowledged(&self, member: NodeId, number: u64) -> bool {
        self.acknowledged.get(&member).is_some_and(|last| *last >= number)
    }

    pub(super) fn begin_acknowledged(
        &mut self,
        execution: &mut Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let (own, is_enforced) = (cx.config().id.0, cx.options().interlock_enforced);
        let (admission, _, policy) = self.with_policy(fencing, cx);
        for ((node, job), is_admitted) in admission.take_acknowledged(own, is_enforced, &policy) {
            let pending = cx.history().operation(&InFlightKey::of(&node, &job));
            if is_admitted && pending.is_some_and(|it| it.entry.transition_key == job.transition_key) {
                execution.run(&node, job, cx);
            } else {
                execution.refuse(vec![(node, job)], "not all members acknowledged the operation in time", cx);
            }
        }
    }

    /// A refusal is reported once. Returns whether it is new.
    pub(super) fn on_unproven(&mut self, report: Unproven, cx: &mut Context) -> bool {
        let is_new = self.escalation.add_refusal(&report);
        if is_new {
            cx.event(EventKind::Interlock(report), None, cx.output.journal().plan());
        }
        is_new
    }

    /// Ends the refusals whose proofs have arrived, and their backoff.
    pub(super) fn retry_refused(&mut self, dc: &mut Dc, fencing: &Fencing, cx: &mut Context) {
        let mut kept = Vec::new();
        for report in self.refusals().to_vec() {
            if let Some(gaps) = self.gaps_of(&report, fencing, cx) {
                let missing = gaps.iter().map(|(host, gap)| (name_of_host(host, cx), *gap)).collect();
                kept.push(Unproven { missing, ..report });
            } else {
                dc.end_backoff(Some([report.resource.as_str()].into()));
                dc.trigger(Trigger::ProofObtained { resource: report.resource }, None, cx);
            }
        }
        self.escalation.set_refusals(kept);
    }

    /// `None` if it would not be refused again.
    fn gaps_of(
        &mut self,
        report: &Unproven,
        fencing: &Fencing,
        cx: &mut Context,
    ) -> Option<Vec<(Host, Gap)>> {
        let node = cx.any_node(&report.node)?;
        let action = gate_action(&report.operation, report.other_end.as_deref(), cx)?;
        let executor = cx.history().executor_of(&node)?.0;
        let order = Order { id: "", resource: &report.resource, host: host(&node), executor, action };
        let (gate, policy) = cx.options().interlock_enforced.then(|| self.active_gate(fencing, cx))??;
        if let Verdict::Refused(gaps) = gate.judge(&order, &policy) { Some(gaps) } else { None }
    }

    /// Before a plan is made.
    pub fn note_missing_proofs(
        &mut self,
        edits: &mut InputEdits,
        dc: &mut Dc,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        self.retry_refused(dc, fencing, cx);
        self.escalate(fencing, cx, |escalation, situation| escalation.edit_input(situation, edits));
    }
}

fn gate_action(operation: &Op, other_end: Option<&str>, cx: &Context) -> Option<Action> {
    let name = other_end.unwrap_or_default();
    let other = || host(&cx.any_node(name).unwrap_or_else(|| AnyNode::from_id(name)));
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
fn gate_order<'a>(item: &Work, job: &'a Job, cx: &Context) -> Option<Order<'a>> {
    let action = gate_action(&job.operation, other_end(job), cx).filter(|_| job.interval == 0)?;
    let (id, resource) = (&job.transition_key, &job.resource);
    Some(Order { id, resource, host: host(&item.node), executor: item.executor.0, action })
}

fn unproven(job: &Job, gaps: &[(Host, Gap)], refused: bool, cx: &Context) -> Unproven {
    Unproven {
        operation: job.operation.clone(),
        resource: job.resource.clone(),
        node: job.on_node.as_str().into(),
        other_end: other_end(job).map(NodeName::from),
        missing: gaps.iter().map(|(host, gap)| (name_of_host(host, cx), *gap)).collect(),
        refused,
    }
}
