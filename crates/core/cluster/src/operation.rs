//! Operations of resource agents and their results, as they pass between the node and its driver.

mod key;
mod name;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use cluster_types::operation::{
    AgentAction, AgentMetadata, AgentParameter, ExecutionStatus, ExitCode, FenceRun, OperationId,
};
pub use key::OperationKey;
pub use name::{FenceAction, Op};

/// The agent behind a resource (rule 4.1).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AgentName {
    /// `ocf`, `lsb`, `systemd`, `service`, `nagios` or `stonith`.
    pub class: String,
    /// Only for `ocf`.
    pub provider: Option<String>,
    #[serde(rename = "type")]
    pub agent_type: String,
}

/// One run of an agent. Repetition of recurring monitors is the node's: each run is a single execution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentRun {
    pub id: OperationId,
    /// The resource as the executor knows it (`OCF_RESOURCE_INSTANCE`, rule 4.3.2).
    pub resource: String,
    pub agent: AgentName,
    pub action: Op,
    /// Instance parameters, `crm_feature_set` and `CRM_meta_*`, ready to be prefixed with `OCF_RESKEY_`;
    /// `CRM_meta_op_target_rc` is already removed (rule 4.3.4).
    pub parameters: BTreeMap<String, String>,
    /// Milliseconds; when they have passed the driver kills the process group and reports
    /// [`ExecutionStatus::TimedOut`] (rule 4.2.5).
    pub timeout: u64,
    /// Milliseconds between runs; 0 for probes and one-shots. Information only.
    pub interval: u64,
    /// At the timeout kill only the agent's process, not its group (`on-fail=block`, rule 4.2.5).
    pub spare_group: bool,
    /// For all but monitors and probes: the driver records it, so that its successor can take the result (rule 4.38.8).
    #[serde(skip)]
    pub job: Option<std::sync::Arc<crate::Job>>,
}

/// The end of one run of an agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationResult {
    pub id: OperationId,
    pub status: ExecutionStatus,
    /// OCF exit code (rule 4.3.6).
    pub exit_code: ExitCode,
    /// The agent's own reason, or the driver's for failures outside the agent; empty if none.
    pub exit_reason: String,
    /// Captured standard output and error, already bounded by the driver (for logs, and for fence agents).
    pub stdout: String,
    pub stderr: String,
    /// Milliseconds from [`crate::Output::Run`] to the start of the process.
    pub queued: u64,
    /// Milliseconds that the process ran.
    pub executed: u64,
    /// Nobody saw the agent end. That is a failure, but raises no fail count (rule 4.38.9).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unknown: bool,
}

impl OperationResult {
    /// A result without output and timing: for tests, and where no process was run.
    #[must_use]
    pub fn plain(
        id: OperationId,
        status: ExecutionStatus,
        exit_code: ExitCode,
        exit_reason: &str,
    ) -> OperationResult {
        OperationResult {
            id,
            status,
            exit_code,
            exit_reason: exit_reason.to_owned(),
            stdout: String::new(),
            stderr: String::new(),
            queued: 0,
            executed: 0,
            is_unknown: false,
        }
    }

    /// The result of an operation whose agent nobody saw end.
    #[must_use]
    pub fn unknown(id: OperationId) -> OperationResult {
        let reason = "The result is unknown: the process that supervised the agent was killed";
        OperationResult {
            is_unknown: true,
            ..OperationResult::plain(id, ExecutionStatus::Error, ExitCode::ERROR, reason)
        }
    }
}
