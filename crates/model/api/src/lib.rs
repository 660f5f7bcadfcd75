//! The words of the node's HTTP interface: what a request says and what an answer means.
//!
//! Shared by the daemon, which serves them, and every client. Plain data only: nothing here opens a
//! socket or decides anything. Adding an optional field is compatible; renaming or removing one is not,
//! and needs a new path prefix instead of `/v1`.

#![warn(clippy::iter_over_hash_type)]

mod change;
mod checks;
mod disks;
pub mod events;
mod failover;
mod issue_kind;
mod legacy;
mod records;
mod secret;
mod session;
mod shell;
mod units;
mod vitals;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub use change::{Change, ChangesQuery, Difference, DifferenceKind, Patches, Undo, encoded, plain};
pub use checks::{
    CheckAction, CheckOrder, CheckOrdered, CheckTrial, Checks, ComparedItem, HostChecks, HostIssue, Impact,
    Listener, ResourceChecks, StatusQuery, TrialResult, Validation,
};
pub use disks::{DiskReport, DiskSpace, DrbdReport, Visibility};
pub use failover::{Failover, LossForecast, Recovery, Silence};
pub use issue_kind::IssueKind;
pub use records::{ClusterEvents, MissingRecord};
pub use secret::{
    MASKED, STASHED, SecretValues, is_masked, mask_urls, sounds_secret, stands_for, url_passwords,
};
pub use session::{Rights, SESSION_HEADER, Session, SignIn};
pub use shell::shell_word;
pub use units::{UnitAction, UnitDetails, UnitOnHost, UnitReport, UnitRequest};
pub use vitals::{StaleView, vital_signs};

/// Path prefix of this version of the interface.
pub const PREFIX: &str = "/v1";

/// Header by which root acts as another user, with that user's rights; from anybody else it counts for nothing.
pub const USER_HEADER: &str = "x-cib-user";

/// Header with the whole command that asks, for the history of the configuration; percent-encoded where it must be.
pub const COMMAND_HEADER: &str = "x-command";

/// Header with the name of who logged in, from a program that root runs.
pub const LOGIN_HEADER: &str = "x-login";

/// Header that names the agent on whose behalf a program writes, encoded like [`COMMAND_HEADER`].
pub const AGENT_HEADER: &str = "x-agent";

/// The value of [`AGENT_HEADER`] for the programs that DRBD runs.
pub const DRBD_HANDLER: &str = "DRBD's fence-peer handler";

/// Header with a unique text for one run of a command. Its writes become one entry of the history.
pub const INVOCATION_HEADER: &str = "x-invocation";

/// Response header with the warning that a change is not on the node's disk, encoded like [`COMMAND_HEADER`].
pub const NOT_STORED_HEADER: &str = "x-not-stored";

/// Longest request body a node accepts, in bytes. A ten-thousand-resource configuration is about a third of it.
pub const MAX_BODY: usize = 32 << 20;

/// An error: the body of every non-2xx response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Problem {
    /// Stable error code, such as `permission-denied`, `no-such-object`, `invalid-xml`, `schema`, `old-version`.
    pub code: String,
    /// A stable code that refines `code`, if there is one: `masked-value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Exit code of the classic tools for this error (4 permission, 105 no such object, …).
    pub exit_code: u8,
    /// Human-readable error message.
    pub message: String,
    /// Further lines: the location and a suggested fix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<String>,
    /// Position in the XML that was sent, if the problem has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
}

/// A position in a text; line and column start at 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Place {
    /// Line.
    pub line: u32,
    /// Column.
    pub column: u32,
}

impl Problem {
    /// The `reason` when the input has a mask for which no single value is stored.
    pub const MASKED_VALUE: &str = "masked-value";

    /// Whether the reason is [`Problem::MASKED_VALUE`].
    pub fn is_masked_value(&self) -> bool {
        self.reason.as_deref().map_or_else(|| legacy::is_masked_value(self), |it| it == Self::MASKED_VALUE)
    }

    /// A problem without details.
    pub fn new(code: impl Into<String>, exit_code: u8, message: impl Into<String>) -> Self {
        Problem {
            code: code.into(),
            reason: None,
            exit_code,
            message: message.into(),
            details: Vec::new(),
            place: None,
        }
    }
}

impl std::fmt::Display for Problem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)?;
        if let Some(place) = self.place {
            write!(f, " (line {}, column {})", place.line, place.column)?;
        }
        self.details.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

impl std::error::Error for Problem {}

/// Version of the configuration, compared in field order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Version {
    /// Set by administrators only.
    pub admin_epoch: u64,
    /// Counts changes of the configuration.
    pub epoch: u64,
    /// Counts changes of the status since the last change of the configuration.
    pub num_updates: u64,
}

/// What to do to the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum CibOperation {
    /// Add a new element; an existing one with its id is an error.
    Create,
    /// Merge into the element with the same id.
    Modify,
    /// Replace the existing element.
    Replace,
    /// Remove the element that matches (or all that match an XPath, with `delete_all`).
    Delete,
    /// Apply a patchset (`diff` element).
    Patch,
    /// Increment `epoch` without any other change.
    Bump,
    /// Upgrade the document to the newest schema.
    Upgrade,
    /// Empty the configuration.
    Erase,
    /// Several changes (`steps`) that take effect together or not at all.
    Commit,
}

/// `POST /v1/cib`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CibChange {
    /// What to do.
    pub operation: CibOperation,
    /// Section to which it applies (`resources`, `constraints`, …); none means the whole document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub section: Option<String>,
    /// Target chosen by XPath instead of by section and id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xpath: Option<String>,
    /// The element to create, merge, replace or remove, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xml: Option<String>,
    /// `modify`: create what does not exist (`--allow-create`).
    #[serde(default)]
    pub allow_create: bool,
    /// `modify`: values `NAME++` and `NAME+=N` are arithmetic (`--score`).
    #[serde(default)]
    pub score_arithmetic: bool,
    /// `delete` by XPath: all matches, not just one (`--delete-all`).
    #[serde(default)]
    pub delete_all: bool,
    /// Has no effect. Accepted for compatibility with `cibadmin --force`.
    #[serde(default)]
    pub force: bool,
    /// `commit`: the changes, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "openapi", schema(no_recursion))]
    pub steps: Vec<CibChange>,
    /// The version that the change was made for: refused if the configuration has changed since. `num_updates` is ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<Version>,
    /// Validate the request without changing anything.
    #[serde(default)]
    pub dry_run: bool,
    /// Name of the tool, recorded in `update-client`.
    #[serde(default)]
    pub client: String,
}

impl CibChange {
    /// A request with everything optional left out.
    pub fn new(operation: CibOperation) -> Self {
        CibChange {
            operation,
            section: None,
            xpath: None,
            xml: None,
            allow_create: false,
            score_arithmetic: false,
            delete_all: false,
            force: false,
            steps: Vec::new(),
            expect: None,
            dry_run: false,
            client: String::new(),
        }
    }
}

/// Answer to an accepted [`CibChange`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CibChanged {
    /// Version after the change; unchanged if the request changed nothing.
    pub version: Version,
    /// Whether the configuration was changed, not only the status.
    pub configuration: bool,
    /// For a dry run: the resulting document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xml: Option<String>,
    /// Warnings about the accepted change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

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

/// The severity of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Detail.
    Debug,
    /// Normal operation.
    Info,
    /// Something changed that an administrator may want to know.
    Notice,
    /// A problem that the cluster handles itself.
    Warning,
    /// A problem that needs an administrator.
    Error,
}

/// One entry of the journal: `GET /v1/events` (server-sent events; `id` is `sequence`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Event {
    /// Counts from 1 on each start of a daemon and never jumps; a gap means that older entries were dropped.
    pub sequence: u64,
    /// Milliseconds since 1970-01-01 UTC.
    pub time_ms: u64,
    /// Node that wrote this entry.
    pub node: String,
    /// Weight.
    pub severity: Severity,
    /// Stable event kind: `membership`, `dc`, `join`, `cib`, `transition`, `operation`, `fence`, `attribute`, `daemon`, …
    pub kind: String,
    /// Human-readable message.
    pub message: String,
    /// Structured data; the names depend on the kind.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, String>,
}

impl Event {
    /// Whether its field `what`, which is finer than its kind, has this value.
    pub fn is(&self, what: &str) -> bool {
        self.fields.get("what").is_some_and(|it| it == what)
    }

    /// Whether it quotes a failed service or its processes. Only users who may write the whole CIB get such an event.
    pub fn is_evidence(&self) -> bool {
        self.fields.get("topic").is_some_and(|it| it == "evidence")
    }

    /// Whether this is the notice with the timeline of a finished failover.
    pub fn is_failover_summary(&self) -> bool {
        self.fields.get("topic").map_or_else(|| legacy::is_failover_summary(self), |it| it == "failover")
    }
}

/// Query of `GET /v1/events`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct EventQuery {
    /// Only entries after this sequence number; absent: only new ones. 0: all that are kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u64>,
    /// End the response after the stored entries instead of waiting for new ones.
    #[serde(default)]
    pub no_follow: bool,
}

/// Query of `GET /v1/cib`; the answer is XML text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct CibQuery {
    /// Only this section (`configuration`, `resources`, `status`, …).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub section: Option<String>,
    /// Only what this XPath selects; several results are wrapped in `xpath-query`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xpath: Option<String>,
    /// Omit the children of the returned elements.
    #[serde(default)]
    pub no_children: bool,
    /// With `xpath`: only the paths of the matches.
    #[serde(default)]
    pub paths_only: bool,
}

/// `POST /v1/attributes`: change a node attribute.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AttributeChange {
    /// Node; none: the answering node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Attribute name.
    pub name: String,
    /// New value, `value++` or `value+=N`; none removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// `name` is an extended regular expression over existing names.
    #[serde(default)]
    pub pattern: bool,
    /// Keep the value and change only the dampening.
    #[serde(default)]
    pub only_dampening: bool,
    /// Keep the value and write all values to the CIB again.
    #[serde(default)]
    pub refresh: bool,
    /// Dampening of this attribute in milliseconds, if it is to be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dampening_ms: Option<u64>,
    /// Set id in the status section instead of `status-NODEID`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<String>,
    /// Do not write it to the CIB.
    #[serde(default)]
    pub private: bool,
    /// Change `name` as utilization attribute.
    #[serde(default)]
    pub utilization: bool,
    /// Accept a node that is not known yet. Its value stays out of the CIB while the node is unknown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_unknown_node: bool,
}

/// One attribute value: an element of the answer of `GET /v1/attributes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Attribute {
    /// Node name.
    pub node: String,
    /// Attribute name.
    pub name: String,
    /// Value.
    pub value: String,
}

/// Query of `GET /v1/attributes`: transient attributes from this node's memory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct AttributeQuery {
    /// Only this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Only this attribute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// With `name`, if that attribute is or was in use: an empty value for `node` if it has none, or without `node` for each
    /// node whose value was deleted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unset: bool,
}

/// `POST /v1/operations`: administrative operations that are more than a change of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "operation", rename_all = "snake_case")]
pub enum Operation {
    /// Clear failures and reprobe.
    Cleanup {
        /// Resource; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
        /// Node; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// Only failures of this operation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        action: Option<String>,
        /// And of this interval, in milliseconds.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        interval_ms: Option<u64>,
    },
    /// Clear the whole operation history and reprobe.
    Refresh {
        /// Resource; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
        /// Node; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
    },
    /// Mark a running resource as failed.
    Fail {
        /// Resource.
        resource: String,
        /// Node.
        node: String,
    },
    /// Set or remove the `standby` attribute of a node.
    Standby {
        /// Node; none: the answering one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// On or off.
        on: bool,
        /// Only until the node's daemon restarts.
        #[serde(default)]
        until_restart: bool,
    },
    /// Set or remove the `maintenance` attribute of a node; without node the property `maintenance-mode`.
    Maintenance {
        /// Node; none: the whole cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// On or off.
        on: bool,
    },
    /// Stop this node's resources and its daemon. Returns immediately.
    Shutdown {
        /// Do not wait for the resources.
        #[serde(default)]
        now: bool,
    },
    /// Fence a node at an administrator's request.
    Fence {
        /// Target.
        node: String,
        /// `off`, `reboot` or `on`.
        action: String,
        /// Timeout in milliseconds (default: 120 s).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeout_ms: Option<u64>,
        /// Delay in milliseconds; if absent, all delays are skipped, including those of the devices.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        delay_ms: Option<u64>,
        /// Do nothing if the same action succeeded within this many seconds.
        #[serde(default)]
        tolerance_s: u64,
        /// Client name for the fencing history.
        #[serde(default)]
        client: String,
    },
    /// Confirm manually that the node is down.
    ConfirmFenced {
        /// Target.
        node: String,
    },
    /// Clear finished operations from the fencing history.
    ForgetFencing {
        /// Target; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
    },
    /// Register a fence device with the answering node only, until its daemon exits; one of the same name is replaced.
    /// Only for root.
    RegisterFenceDevice(FenceDevice),
    /// Deregister a fence device; its definition in the CIB, if any, applies again.
    DeregisterFenceDevice {
        /// Its id.
        device: String,
    },
    /// Add devices to a level of the topology, with the answering node only. Only for root.
    RegisterFenceLevel {
        /// `NAME`, `@PATTERN` or `ATTRIBUTE=VALUE`.
        target: String,
        /// 1 to 9.
        level: u32,
        /// Devices, all of which are needed.
        devices: Vec<String>,
    },
    /// Deregister a fencing level.
    DeregisterFenceLevel {
        /// As it was registered.
        target: String,
        /// 1 to 9; 0: all levels.
        level: u32,
    },
    /// Grant or revoke a ticket, or put it in standby.
    Ticket {
        /// Its id.
        ticket: String,
        /// Grant or revoke.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        granted: Option<bool>,
        /// Put in standby or activate.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        standby: Option<bool>,
    },
    /// Returns when the cluster is idle.
    WaitSettled,
    /// Remove a node that is down (`crm_node -R`).
    RemoveNode {
        /// Node name.
        node: String,
    },
}

/// A fence device that is registered with a node, outside the CIB.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FenceDevice {
    /// Its id.
    pub device: String,
    /// File name of the agent.
    pub agent: String,
    /// As in the resource's `instance_attributes`. Users who may not register devices see only the `pcmk_…` parameters,
    /// because the others may be secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
}

/// `POST /v1/nodes/ping`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ping {
    /// The name of a cluster node.
    pub node: String,
    /// How long to wait for its answer, in milliseconds; at most 120 s are used.
    pub timeout_ms: u64,
}

/// Answer to an accepted [`Operation`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Done {
    /// Human-readable results, one per line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<String>,
}

/// Query of `GET /v1/agents`: without a class, the classes; with `ocf` and no provider, the providers;
/// else the agent types.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct AgentQuery {
    /// Class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<String>,
    /// Provider, for class `ocf`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
}

/// Query of `GET /v1/agents/metadata`; the answer is XML text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
pub struct MetadataQuery {
    /// `class:type` or `class:provider:type`.
    pub agent: String,
}
