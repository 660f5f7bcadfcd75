//! The words of the node's HTTP interface: what a request says and what an answer means.
//!
//! Shared by the daemon, which serves them, and every client. Plain data only: nothing here opens a
//! socket or decides anything. Adding an optional field is compatible; renaming or removing one is not,
//! and needs a new path prefix instead of `/v1`.

#![warn(clippy::iter_over_hash_type)]

mod agents;
mod attributes;
mod change;
mod checks;
mod cib;
mod disks;
pub mod events;
mod failover;
mod issue_kind;
mod legacy;
mod operations;
mod problem;
mod records;
mod secret;
mod session;
mod shell;
mod status;
mod units;
mod vitals;

pub use agents::{AgentQuery, MetadataQuery};
pub use attributes::{Attribute, AttributeChange, AttributeQuery};
pub use change::{Change, ChangesQuery, Difference, DifferenceKind, Patches, Undo, encoded, plain};
pub use checks::{
    CheckAction, CheckOrder, CheckOrdered, CheckTrial, Checks, ComparedItem, HostChecks, HostIssue, Impact,
    Listener, ResourceChecks, StatusQuery, TrialResult, Validation,
};
pub use cib::{CibChange, CibChanged, CibOperation, CibQuery, Version};
pub use disks::{DiskReport, DiskSpace, DrbdReport, Visibility};
pub use events::entry::{Event, EventQuery, Severity};
pub use failover::{Failover, LossForecast, Recovery, Silence};
pub use issue_kind::IssueKind;
pub use operations::{Done, FenceDevice, Operation, Ping};
pub use problem::{Place, Problem};
pub use records::{ClusterEvents, MissingRecord};
pub use secret::{
    MASKED, STASHED, SecretValues, is_masked, mask_urls, sounds_secret, stands_for, url_passwords,
};
pub use session::{Rights, SESSION_HEADER, Session, SignIn};
pub use shell::shell_word;
pub use status::{
    Fencing, FencingLoop, InterlockRefusal, Member, PendingAction, PlanTimes, ProblemSubject, Quorum, Remedy,
    RunningOperation, Status, Transition, Wait,
};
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
