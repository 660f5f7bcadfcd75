//! One result of an operation, and what it means.

use serde::{Deserialize, Serialize};

use super::Digests;
use crate::NodeName;
use crate::operation::{ExecutionStatus, ExitCode, Op, OperationKey};

/// The UUID of operations that no transition ordered (rule 4.29.2).
pub const NO_TRANSITION: &str = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

/// The id under which a one-time result is kept, such as `web_last_0` (rule 4.29.3).
pub(crate) fn slot(resource: &str, kind: &str) -> String {
    [resource, "_", kind, "_0"].concat()
}

/// One `lrm_rsc_op`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// `operation_key`: `RSC_OP_INTERVAL`.
    pub key: OperationKey,
    /// Operation name after the reload mapping (rule 4.3.10).
    pub operation: Op,
    pub feature_set: String,
    pub transition_key: String,
    pub exit_reason: String,
    /// Name of the node that ran it.
    pub on_node: String,
    pub call_id: i64,
    pub exit_code: ExitCode,
    pub status: ExecutionStatus,
    /// The exit code that counts as success.
    pub expected: ExitCode,
    /// Milliseconds.
    pub interval: u64,
    /// Epoch seconds.
    pub last_change: i64,
    /// Milliseconds.
    pub executed: u64,
    /// Milliseconds.
    pub queued: u64,
    pub digests: Digests,
    /// Source and target, for migrations.
    pub migration: Option<(NodeName, NodeName)>,
}

impl Entry {
    /// The action that was run. It differs from `operation` for a reload (rule 4.3.10).
    #[must_use]
    pub fn action(&self) -> Op {
        let reload = [Op::Reload, Op::ReloadAgent].into_iter().find(|it| self.key.subject_of(it).is_some());
        reload.unwrap_or_else(|| self.operation.clone())
    }

    /// The action for people: `start`, `probe`, `pre-promote notification`.
    #[must_use]
    pub fn description(&self) -> String {
        let notification = self.key.as_str().strip_suffix("_0").and_then(|key| key.rsplit_once("_notify_"));
        match notification.filter(|_| self.operation == Op::Notify) {
            Some((first, action)) => {
                format!("{}-{action} notification", first.rsplit('_').next().unwrap_or(first))
            }
            None if self.is_probe() => "probe".to_owned(),
            None => self.action().to_string(),
        }
    }

    /// Whether the operation does something to the resource.
    #[must_use]
    pub fn changes_state(&self) -> bool {
        self.operation.changes_state(self.interval)
    }

    /// Orders the results of a resource. What the DC says on behalf of a node has no number, and is the latest.
    pub(super) fn turn(&self) -> (bool, i64) {
        (self.call_id < 0, self.call_id)
    }

    /// Whether the result counts as a failure (rule 4.29.5).
    #[must_use]
    pub fn is_failure(&self) -> bool {
        use ExecutionStatus as S;
        match self.status {
            S::Pending | S::Cancelled => false,
            S::TimedOut
            | S::Unsupported
            | S::Error
            | S::NotConnected
            | S::Refused
            | S::NoFenceDevice
            | S::NoSecrets => true,
            S::Done | S::HardError | S::FatalError | S::NotInstalled => {
                self.exit_code.plain() != self.expected
            }
        }
    }

    /// Whether the instance is promoted after this result, or has failed in that role.
    pub(crate) fn leaves_promoted(&self) -> bool {
        self.operation == Op::Promote
            || matches!(self.exit_code.plain(), ExitCode::PROMOTED | ExitCode::FAILED_PROMOTED)
    }

    /// A one-time monitor.
    #[must_use]
    pub fn is_probe(&self) -> bool {
        self.operation == Op::Monitor && self.interval == 0
    }

    /// A probe that finds its resource running or promoted. No plan expects that, and yet nothing has failed.
    #[must_use]
    pub fn has_found(&self) -> bool {
        self.is_probe() && self.status == ExecutionStatus::Done && self.exit_code.is_active()
    }

    /// A probe that reports a missing agent, or software or parameters that this node lacks. It counts as "not running".
    #[must_use]
    pub fn cannot_run(&self) -> bool {
        let is_local_problem =
            matches!(self.exit_code, ExitCode::NOT_INSTALLED | ExitCode::INVALID_PARAMETER);
        self.is_probe()
            && (self.status == ExecutionStatus::NotInstalled
                || self.status == ExecutionStatus::Done && is_local_problem)
    }

    /// Whether a resource stays locked to its node after this: a stop that worked, or a probe that found it
    /// inactive (rule 4.35.5). A lock after a failed stop would have the scheduler forget the failure.
    #[must_use]
    pub fn keeps_shutdown_lock(&self) -> bool {
        let code = if self.operation == Op::Stop {
            Some(ExitCode::OK)
        } else {
            self.is_probe().then_some(ExitCode::NOT_RUNNING)
        };
        self.status == ExecutionStatus::Done && code == Some(self.exit_code)
    }

    /// The slots it is written to (rule 4.29.3).
    #[must_use]
    pub fn slots(&self, resource: &str) -> Vec<String> {
        let last = || slot(resource, "last");
        if matches!(self.operation, Op::MigrateTo | Op::MigrateFrom) {
            vec![self.key.to_string()]
        } else if self.is_failure() {
            let failure = slot(resource, "last_failure");
            if self.interval == 0 { vec![failure, last()] } else { vec![failure] }
        } else if self.interval > 0 {
            vec![self.key.to_string()]
        } else {
            vec![last()]
        }
    }
}
