//! What a node reports about itself and its cluster.

use serde::{Deserialize, Serialize};

use crate::{Checks, Failover, FenceDevice, StaleView, Version};

/// `GET /v1/status`: the state of one node and what it knows of its cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Status {
    /// Name of the answering node.
    pub node: String,
    /// Its id.
    pub node_id: u32,
    /// Program version.
    pub software: String,
    /// Feature set of the configuration and protocol, e.g. `3.20.5`.
    pub feature_set: String,
    /// Process id of the daemon.
    pub pid: u32,
    /// Milliseconds since the daemon's start.
    pub uptime_ms: u64,
    /// Cluster name, if configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// `offline`, `starting`, `joining`, `member`, `dc`, `leaving`, `failed`.
    pub state: String,
    /// Name of the DC, if one has been elected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dc: Option<String>,
    /// Whether this partition has quorum.
    pub quorate: bool,
    /// Quorum details from Corosync; absent on the embedded bus.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quorum: Option<Quorum>,
    /// Every configured node and its state as this node sees it.
    pub members: Vec<Member>,
    /// Version of this node's copy of the configuration.
    pub version: Version,
    /// The DC's transition; none on other nodes and while idle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transition: Option<Transition>,
    /// Operations this node is running now.
    pub operations: Vec<RunningOperation>,
    /// Recurring monitors of this node.
    pub recurring: usize,
    /// The cluster is idle: the last transition is complete and nothing has happened since.
    pub settled: bool,
    /// The cluster-wide fencing history.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fencing: Vec<Fencing>,
    /// Fence devices that were registered with this node only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub registered: Vec<FenceDevice>,
    /// Failure detection times for hosts; absent on the embedded bus.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failover: Option<Failover>,
    /// Sequence number of the newest event of the journal.
    pub last_event: u64,
    /// Transition statistics since this daemon started.
    #[serde(default)]
    pub plans: PlanTimes,
    /// Active problems of this daemon: a damaged configuration file that was replaced, a full disk, …
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Present while the node does not receive the cluster's messages. Absent before 0.6.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale: Option<StaleView>,
    /// What the problems of resources are about. Absent before 0.5.0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problem_subjects: Vec<ProblemSubject>,
    /// By node: the resources whose probe after a maintenance or a restart has failed. Absent before 0.6.0.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub unprobed: std::collections::BTreeMap<String, Vec<String>>,
    /// Operations that the interlock refuses until it has a proof. They are among the problems too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<InterlockRefusal>,
    /// What the cluster waits for; those that need an administrator first. Users who may not read the whole CIB get only the
    /// waits that name no resource.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waiting: Vec<Wait>,
    /// Nodes that are fenced whenever they join.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fencing_loops: Vec<FencingLoop>,
    /// The actions on all nodes that related resources wait for. Empty for users who may not read the whole CIB.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<PendingAction>,
    /// The host checks, if the query asks for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checks: Option<Checks>,
}

/// An action that the DC has dispatched, and that has no result yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PendingAction {
    /// With the instance number, for a unique clone.
    pub resource: String,
    /// Where it runs.
    pub node: String,
    /// Such as `start`, `probe` or `pre-promote notification`.
    pub action: String,
    /// The resources that wait for it because they read a node attribute that it may have written. `*` stands for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub readers: Vec<String>,
}

/// A node that was fenced repeatedly for one cause, each time right after joining.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FencingLoop {
    /// Its name.
    pub node: String,
    /// How many times in a row.
    pub times: usize,
    /// Why, with the agent's exit reason.
    pub cause: String,
    /// It may not join until its fencing history is cleaned up.
    pub kept_out: bool,
}

/// Something that the cluster waits for, and how to end that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Wait {
    /// Such as `fencing-failed`. Later releases may add kinds.
    pub kind: String,
    /// The nodes that it is about.
    pub nodes: Vec<String>,
    /// What is awaited, and why.
    pub text: String,
    /// The resources whose operations wait. Empty if it holds up all recovery.
    pub resources: Vec<String>,
    /// Whether the cluster has no further step of its own.
    pub needs_administrator: bool,
    /// Seconds since the epoch.
    pub since: Option<i64>,
    /// When the cluster takes its next step at the latest, in seconds since the epoch.
    pub deadline: Option<i64>,
    /// Each of them is enough.
    pub remedies: Vec<Remedy>,
}

/// What a problem of a daemon is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProblemSubject {
    /// The problem, as in `problems`.
    pub text: String,
    /// The node that it is about.
    pub node: String,
    /// The resources that fail there, or may still run there.
    pub resources: Vec<String>,
    /// Those of them that would be one copy too many, because they were started elsewhere.
    pub second_copies: Vec<String>,
}

/// One way to end a wait.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Remedy {
    /// What to do, with the command.
    pub text: String,
    /// Only for use after the steps in `text`.
    pub command: String,
}

/// An operation that waits for a proof that its resource is absent elsewhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct InterlockRefusal {
    /// With the instance number, for a unique clone.
    pub resource: String,
    /// The hosts whose proofs are missing.
    pub hosts: Vec<String>,
    /// The reason, and what to do.
    pub text: String,
}

/// Statistics of non-empty transitions, each timed until the cluster was idle or the next one began.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PlanTimes {
    /// Number of finished transitions.
    pub count: u64,
    /// Their total duration in milliseconds.
    pub total_ms: u64,
    /// Duration of the last one in milliseconds.
    pub last_ms: u64,
}

/// Votes and quorum options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Quorum {
    /// Votes of the whole cluster.
    pub expected_votes: u32,
    /// Votes of this partition.
    pub total_votes: u32,
    /// Votes that quorum needs.
    pub needed_votes: u32,
    /// Active options: `two_node`, `wait_for_all`, `last_man_standing`, `auto_tie_breaker`, `allow_downscale`.
    pub modes: Vec<String>,
    /// Description of the quorum device, if one is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// Whether the quorum device votes for this node. Absent without one, and before 0.6.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device_votes: Option<bool>,
}

impl Quorum {
    /// Human-readable message.
    #[must_use]
    pub fn line(&self) -> String {
        let mut text = format!(
            "{} of {} votes present, {} needed",
            self.total_votes, self.expected_votes, self.needed_votes
        );
        if !self.modes.is_empty() {
            text.push_str(&format!(" ({})", self.modes.join(", ")));
        }
        if let Some(device) = &self.device {
            text.push_str(&format!("; {device}"));
        }
        text
    }
}

/// A fencing operation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Fencing {
    /// Unique id.
    pub id: String,
    /// Target node.
    pub target: String,
    /// `off`, `reboot` or `on`.
    pub action: String,
    /// The requesting client.
    pub client: String,
    /// Node that owns the operation.
    pub origin: String,
    /// Node that ran the agent, `a human` for a confirmation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub executor: Option<String>,
    /// Devices that were used successfully.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub devices: Vec<String>,
    /// `pending`, `done` or `failed`.
    pub state: String,
    /// While it is pending: `querying`, `executing`, or `duplicate` if it is waiting for an identical operation.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phase: String,
    /// It was merged with an identical pending operation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub merged: bool,
    /// The target was still running after success was reported: the device is faulty, or cuts off something other than
    /// power.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub survived: bool,
    /// Its devices were reconfigured since it was requested.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub devices_changed: bool,
    /// The target was online when the fencing was requested.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub target_was_online: bool,
    /// Why the cluster fenced the node; absent if a client asked for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// Completion time (request time while pending), in seconds since 1970-01-01 UTC.
    pub at: i64,
    /// The same in milliseconds.
    #[serde(default)]
    pub at_ms: i64,
    /// Execution status of a failure: 2 timed out, 8 the device did not answer, 10 no device.
    #[serde(default)]
    pub status: i32,
    /// Why it failed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// One node in [`Status`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Member {
    /// Cluster node id.
    pub id: u32,
    /// Name.
    pub name: String,
    /// Whether it is in this node's membership view.
    pub member: bool,
    /// Whether its cluster manager takes part.
    pub online: bool,
    /// Whether the join is complete.
    pub joined: bool,
    /// An opaque name of the latest known start of its daemon.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<String>,
    /// Its feature set, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub feature_set: Option<String>,
    /// Why its running cluster manager cannot join, such as an incompatible protocol.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// The transition in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Transition {
    /// Number of the transition.
    pub number: u64,
    /// Actions in it.
    pub total: u32,
    /// Actions confirmed.
    pub done: u32,
    /// Pending actions, as `OPERATION_KEY on NODE`.
    pub waiting_for: Vec<String>,
    /// Why it was aborted, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aborted: Option<String>,
}

/// An operation in progress on the answering node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RunningOperation {
    /// Resource (executor's id).
    pub resource: String,
    /// Operation name.
    pub operation: String,
    /// Interval in milliseconds, 0 for one-shots.
    pub interval_ms: u64,
    /// Milliseconds since the agent was started.
    pub running_ms: u64,
}
