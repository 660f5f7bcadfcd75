//! Results that no agent gave: what an administrator pretends, and what this node knows by itself.

use std::collections::BTreeMap;

use super::Execution;
use crate::context::Context;
use crate::history::{Entry, NO_TRANSITION, digests};
use crate::join::FEATURE_SET;
use crate::message::ResultMessage;
use crate::request::refused;
use crate::{AgentName, AnyNode, Body, ExecutionStatus, ExitCode, Op, OperationKey, RefusalCode, Reply};

/// What is to be known of a resource.
pub struct Pretended<'a> {
    pub resource: &'a str,
    pub agent: AgentName,
    pub operation: Op,
    pub exit_code: ExitCode,
    pub reason: &'a str,
}

impl Execution {
    /// Has everybody take this for the result of an operation on a node for which this one speaks.
    pub(super) fn pretend(&mut self, node: &AnyNode, what: Pretended<'_>, cx: &mut Context) {
        let Pretended { resource, agent, operation, exit_code, reason } = what;
        let entry = Entry {
            key: OperationKey::new(resource, &operation, 0),
            operation,
            feature_set: FEATURE_SET.to_owned(),
            transition_key: format!("0:-1:0:{NO_TRANSITION}"),
            exit_reason: reason.to_owned(),
            on_node: cx.name_of_any(node),
            call_id: self.remotes.executor(node).unwrap_or(&mut self.executor).take_call(),
            exit_code,
            status: ExecutionStatus::Done,
            expected: ExitCode::OK,
            interval: 0,
            last_change: cx.now.epoch(),
            executed: 0,
            queued: 0,
            digests: digests(&BTreeMap::new(), 0, None),
            migration: None,
        };
        let message = ResultMessage {
            node: node.clone(),
            executor: cx.config().id,
            resource: resource.to_owned(),
            agent,
            container: None,
            shutdown_lock: None,
            entry,
            recorded: true,
            repeated: false,
            on_fail: None,
            alarm: None,
            ended_ms: Some(cx.now.epoch_ms),
        };
        cx.send(Body::Results(vec![message]));
    }

    /// A pretended failure (rule 4.36.3).
    pub fn on_fail_resource(&mut self, resource: &str, node: &str, cx: &mut Context) -> Reply {
        let found = cx.any_node(node).and_then(|place| {
            let history = cx.history().resource(&place, resource)?;
            // this result replaces the one that records the role, and a promoted instance must be demoted before its stop
            let is_promoted = history.last(resource).is_some_and(Entry::leaves_promoted);
            let exit_code = if is_promoted { ExitCode::FAILED_PROMOTED } else { ExitCode::ERROR };
            Some((cx.history().executor_of(&place)?, place, history.agent.clone(), exit_code))
        });
        let Some((executor, place, agent, exit_code)) = found else {
            let text = format!(
                "{resource} has no history on {node}: only a resource that was run there can be failed"
            );
            return refused(RefusalCode::NotFound, text);
        };
        if executor == cx.config().id {
            let failure = Pretended {
                resource,
                agent,
                operation: Op::AsyncMonitor,
                exit_code,
                reason: "Simulated failure",
            };
            self.pretend(&place, failure, cx);
        }
        Reply::Done
    }
}
