//! The events of plans and operations, with their causes.

use super::Outputs;
use crate::history::InFlightKey;
use crate::members::Membership;
use crate::message::{PlanNotice, ResultMessage, Task, Work};
use crate::{AnyNode, EventId, EventKind, ExecutionStatus, Now, Op};

impl Outputs {
    /// Some work of a plan has been delivered.
    pub fn journal_plan(&mut self, plan: &PlanNotice, now: Now) {
        // a join round may have discarded the first message, or added this node
        if plan.first || self.journal.plan_of(plan.transition).is_empty() {
            let causes = self.journal.take_reasons(&plan.because);
            let kind = EventKind::Planned {
                transition: plan.transition,
                actions: plan.actions,
                summary: plan.summary.clone(),
                changes: plan.changes.clone(),
                triggers: plan.triggers.clone(),
            };
            let event = self.event(kind, Some(plan.because.join("; ")), causes, now);
            self.journal.planned(plan.transition, event);
        }
    }

    pub fn journal_start(&mut self, transition: u64, item: &Work, membership: &Membership, now: Now) {
        let node = Some(membership.members().name_of_any(&item.node));
        let (operation, resource) = match &item.task {
            Task::Run(order) => (order.operation.to_string(), Some(order.resource.clone())),
            Task::Cancel { resource, key } => (format!("cancel {key}"), Some(resource.clone())),
            Task::Shutdown => ("shutdown".to_owned(), None),
        };
        let probe =
            matches!(&item.task, Task::Run(order) if order.operation == Op::Monitor && order.interval == 0);
        let kind =
            EventKind::ActionStarted { transition, action: item.action, operation, resource, node, probe };
        let event = self.event(kind, item.reason.clone(), self.journal.plan_of(transition), now);
        if let Task::Run(order) = &item.task {
            self.journal.operation_started(InFlightKey::of(&item.node, order), event);
        }
    }

    pub fn journal_result(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        timeout: Option<u64>,
        membership: &Membership,
        now: Now,
    ) -> EventId {
        let causes = Vec::from_iter(self.journal.operation_ended(key));
        let entry = &result.entry;
        let kind = EventKind::OperationDone {
            through: matches!(result.node, AnyNode::Remote(_))
                .then(|| membership.members().name(result.executor)),
            node: membership.members().name_of_any(&result.node),
            resource: result.resource.clone(),
            action: entry.action().to_string(),
            interval: entry.interval,
            status: entry.status.text().to_owned(),
            exit_code: entry.exit_code.0,
            expected: (entry.expected != entry.exit_code).then_some(entry.expected.0),
            exit_reason: entry.exit_reason.clone(),
            executed: entry.executed,
            ended_ms: result.ended_ms,
            failed: entry.is_failure() && !entry.has_found(),
            detected_after: result.alarm.as_ref().map(|alarm| alarm.age),
            timeout: timeout.filter(|it| *it > 0 && entry.status == ExecutionStatus::TimedOut),
            refused: entry.status == ExecutionStatus::Refused,
        };
        self.event(kind, result.alarm.as_ref().map(|alarm| alarm.cause.clone()), causes, now)
    }
}
