//! Runs of agents, their results, and the agents' metadata.

mod exit_code;

use serde::{Deserialize, Serialize};

pub use exit_code::ExitCode;

/// Identifies one run of an agent on this node (operations, metadata and fence agents share the numbers).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OperationId(pub u64);

impl OperationId {
    /// The first id a node gives; smaller ones are free for what an earlier daemon has left running.
    pub const FIRST: OperationId = OperationId(1 << 32);
}

/// How an execution ended, apart from the exit code (rule 4.2.4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ExecutionStatus {
    Pending,
    Done,
    Cancelled,
    TimedOut,
    Unsupported,
    Error,
    HardError,
    FatalError,
    NotInstalled,
    NotConnected,
    Refused,
    NoFenceDevice,
    NoSecrets,
}

impl ExecutionStatus {
    /// The number written as `op-status`.
    #[must_use]
    pub fn number(self) -> i32 {
        match self {
            ExecutionStatus::Pending => -1,
            ExecutionStatus::Done => 0,
            ExecutionStatus::Cancelled => 1,
            ExecutionStatus::TimedOut => 2,
            ExecutionStatus::Unsupported => 3,
            ExecutionStatus::Error => 4,
            ExecutionStatus::HardError => 5,
            ExecutionStatus::FatalError => 6,
            ExecutionStatus::NotInstalled => 7,
            ExecutionStatus::NotConnected => 8,
            ExecutionStatus::Refused => 9,
            ExecutionStatus::NoFenceDevice => 10,
            ExecutionStatus::NoSecrets => 11,
        }
    }

    /// The status with this number.
    #[must_use]
    pub fn from_number(number: i64) -> Option<ExecutionStatus> {
        use ExecutionStatus as S;
        let all = [
            S::Pending,
            S::Done,
            S::Cancelled,
            S::TimedOut,
            S::Unsupported,
            S::Error,
            S::HardError,
            S::FatalError,
            S::NotInstalled,
            S::NotConnected,
            S::Refused,
            S::NoFenceDevice,
            S::NoSecrets,
        ];
        all.into_iter().find(|status| i64::from(status.number()) == number)
    }

    /// Its text in alerts and events (rule 4.2.4).
    #[must_use]
    pub fn text(self) -> &'static str {
        match self {
            ExecutionStatus::Pending => "Pending",
            ExecutionStatus::Done => "Done",
            ExecutionStatus::Cancelled => "Cancelled",
            ExecutionStatus::TimedOut => "Timed out",
            ExecutionStatus::Unsupported => "Unsupported",
            ExecutionStatus::Error => "Error",
            ExecutionStatus::HardError => "Hard error",
            ExecutionStatus::FatalError => "Fatal error",
            ExecutionStatus::NotInstalled => "Not installed",
            ExecutionStatus::NotConnected => "Internal communication failure",
            ExecutionStatus::Refused => "Cannot execute now",
            ExecutionStatus::NoFenceDevice => "No fence device",
            ExecutionStatus::NoSecrets => "CIB secrets unavailable",
        }
    }
}

/// One run of a fence agent: everything it reads is in `input`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FenceRun {
    pub id: OperationId,
    /// The stonith resource.
    pub device: String,
    /// File name of the agent (`fence_...`).
    pub agent: String,
    /// The word of `action=` after `pcmk_ACTION_action`.
    pub action: String,
    /// The node to be acted on, if the action has one.
    pub target: Option<String>,
    /// The `NAME=VALUE` pairs for standard input, one line each in this order (rule 4.7.3).
    pub input: Vec<(String, String)>,
    /// Milliseconds, as for [`AgentRun::timeout`].
    pub timeout: u64,
}

/// What the node needs to know of an agent's metadata (rules 4.4.1, 4.8.5).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentMetadata {
    /// Content of `version`: the OCF version the agent announces.
    pub ocf_version: Option<String>,
    pub actions: Vec<AgentAction>,
    pub parameters: Vec<AgentParameter>,
}

/// An action announced in metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentAction {
    pub name: String,
    /// Fence agents: `automatic` (or the old `required`) is true.
    pub automatic: bool,
    /// Fence agents: `on_target` is true.
    pub on_target: bool,
}

/// A parameter announced in metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentParameter {
    pub name: String,
    pub reloadable: bool,
    pub unique: bool,
    pub private: bool,
}

/// An operation that was dispatched and has no result yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingOperation {
    pub resource: String,
    pub node: String,
    /// `start`, `probe`, `pre-promote notification`, …
    pub action: String,
    /// The resources that read a node attribute which it may have written.
    pub readers: crate::Scope,
}
