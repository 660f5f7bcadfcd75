//! What a result means for the transitions and the fail counts.

use super::Dc;
use super::trigger::Trigger;
use crate::context::Context;
use crate::history::InFlightKey;
use crate::message::ResultMessage;
use crate::store::Taken;
use crate::{AnyNode, AttributeUpdate, Body, EventId, ExecutionStatus, Op, Scope};

impl Dc {
    pub fn on_result(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        taken: &Taken,
        event: EventId,
        cx: &mut Context,
    ) {
        self.loops.note_result(key, &result.entry);
        let failed = result.entry.is_failure();
        let node = cx.name_of_any(&result.node);
        let (operation, resource, node) =
            (result.entry.operation.clone(), result.resource.clone(), node.into());
        let what = match failed {
            _ if result.entry.has_found() => Trigger::FoundRunning { resource, node },
            true => Trigger::OperationFailed { operation, resource, node },
            false => Trigger::ResultChanged { operation, resource, node },
        };
        cx.output.journal_mut().note_reason(&what, event);
        let Some(dc) = &mut self.coordinator else { return };
        let is_planned = taken.was_in_flight && dc.on_result(key, result);
        if taken.is_known {
            return;
        }
        if failed {
            self.count_failure(result, cx);
        }
        let is_news = match result.entry.status {
            // with a connection that has moved: nobody else orders it again
            ExecutionStatus::Cancelled => taken.was_in_flight && matches!(result.node, AnyNode::Remote(_)),
            // the plan took the probe for proof
            _ => {
                !is_planned || cx.history().missed_by(&result.node, &result.resource, &result.entry).is_some()
            }
        };
        if is_news {
            self.trigger(what, None, cx);
        }
    }

    /// Counts a failure where it counts (rules 4.30.1, 4.30.2).
    fn count_failure(&mut self, result: &ResultMessage, cx: &mut Context) {
        let entry = &result.entry;
        if !result.is_counted() {
            return;
        }
        // the node may have to give up all its resources
        if entry.operation == Op::Stop || matches!(result.on_fail.as_deref(), Some("fence" | "standby")) {
            self.abort(&Scope::All);
        }
        let fatal = match entry.operation {
            Op::Start => cx.options().start_failure_is_fatal,
            Op::Stop => true,
            _ => false,
        };
        let node = cx.name_of_any(&result.node);
        let suffix = format!("{}#{}_{}", result.resource, entry.operation, entry.interval);
        let mut updates = Vec::new();
        if result.raises_fail_count() {
            let value = if fatal { "INFINITY" } else { "value++" };
            updates.push(AttributeUpdate::set(&node, &format!("fail-count-{suffix}"), value));
        }
        let now = cx.now.epoch().to_string();
        updates.push(AttributeUpdate::set(&node, &format!("last-failure-{suffix}"), &now));
        cx.send(Body::Attributes { updates });
    }
}
