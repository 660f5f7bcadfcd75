//! Results that no agent gave: what an administrator pretends, and what this node knows by itself.

use std::collections::BTreeMap;

use super::Node;
use crate::history::{Entry, NO_TRANSITION, digests};
use crate::interface::Outbox;
use crate::join::FEATURE_SET;
use crate::membership::AnyNode;
use crate::message::{Body, ResultMessage};
use crate::operation::{AgentName, ExecutionStatus, ExitCode, Op, OperationKey};

/// What is to be known of a resource.
pub struct Pretended<'a> {
    pub resource: &'a str,
    pub agent: AgentName,
    pub operation: Op,
    pub exit_code: ExitCode,
    pub reason: &'a str,
}

impl Node {
    /// Has everybody take this for the result of an operation on a node for which this one speaks.
    pub(super) fn pretend(&mut self, node: &AnyNode, what: Pretended<'_>, out: &mut Outbox) {
        let Pretended { resource, agent, operation, exit_code, reason } = what;
        let entry = Entry {
            key: OperationKey::new(resource, &operation, 0),
            operation,
            feature_set: FEATURE_SET.to_owned(),
            transition_key: format!("0:-1:0:{NO_TRANSITION}"),
            exit_reason: reason.to_owned(),
            on_node: self.name_of_any(node),
            call_id: self.remotes.executor(node).unwrap_or(&mut self.executor).take_call(),
            exit_code,
            status: ExecutionStatus::Done,
            expected: ExitCode::OK,
            interval: 0,
            last_change: self.now.epoch(),
            executed: 0,
            queued: 0,
            digests: digests(&BTreeMap::new(), 0, None),
            migration: None,
        };
        let message = ResultMessage {
            node: node.clone(),
            executor: self.config.id,
            resource: resource.to_owned(),
            agent,
            container: None,
            shutdown_lock: None,
            entry,
            recorded: true,
            repeated: false,
            on_fail: None,
            alarm: None,
        };
        self.send(Body::Results(vec![message]), out);
    }
}
