//! Has the gate judge the operations that the DC dispatches (K2, K3).

use interlock::{Action, Gap, Host, Order, Verdict};

use super::{any_node, host};
use crate::executor::Job;
use crate::message::{InterlockMessage, Task, Work};
use crate::node::Node;
use crate::{AnyNode, Body, EventKind, NodeName, Op, Outbox, Unproven};

impl Node {
    /// The order as the gate knows it, if it gives or removes a proof.
    fn gate_order<'a>(&self, item: &Work, job: &'a Job) -> Option<Order<'a>> {
        let end = |meta| {
            let name = job.meta(meta).unwrap_or_default();
            host(&self.any_node(name).unwrap_or_else(|| AnyNode::from_id(name)))
        };
        let action = match job.operation {
            _ if job.interval > 0 => return None,
            Op::Start => Action::Start,
            Op::Promote => Action::Promote,
            Op::MigrateTo => Action::MigrateTo(end("migrate_target")),
            Op::MigrateFrom => Action::MigrateFrom(end("migrate_source")),
            Op::Stop => Action::Stop,
            Op::Demote => Action::Demote,
            Op::Monitor => Action::Probe,
            _ => return None,
        };
        let (id, resource) = (&job.transition_key, &job.resource);
        Some(Order { id, resource, host: host(&item.node), executor: item.executor.0, action })
    }

    /// Every member passes the work to its gate. Its executor reports missing proofs.
    pub(in crate::node) fn admit(&mut self, item: &Work, out: &mut Outbox) {
        let Task::Run(job) = &item.task else { return };
        if let Verdict::Refused(gaps) = self.verdict(item, job) {
            let report = self.report(job, &gaps, false);
            self.send(Body::Interlock(InterlockMessage::Unproven(report)), out);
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
            missing: gaps.iter().map(|(host, gap)| (self.name_of_host(host), *gap)).collect(),
            refused,
        }
    }

    pub(super) fn on_unproven(&mut self, report: Unproven, out: &mut Outbox) {
        self.event(EventKind::Interlock(report), None, self.journal.plan(), out);
    }
}
