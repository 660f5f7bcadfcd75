//! The data in events from which incidents are reconstructed (`docs/reference/events.md`).
//!
//! No decision depends on it. So it may be sent at every protocol level: older members skip it.

use serde::{Deserialize, Serialize};

/// Where an event stands in the order that all members share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Of the daemon that has recorded it.
    pub incarnation: String,
    /// The id of the membership view; 0 before the first one.
    pub view: u64,
    /// So many messages had been delivered in that view.
    pub delivery: u64,
    /// The daemon's monotonic clock, which shows where the host's clock was stepped.
    pub uptime_ms: u64,
}

/// The start of a daemon. Times are epoch milliseconds by the clock of its host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    pub started_ms: u64,
    /// The kernel's boot id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub boot: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub booted_ms: Option<u64>,
    /// Whether the host has booted since the previous daemon ran.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebooted: Option<bool>,
    pub previous: DaemonEnd,
    /// The previous daemon ran at least until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_alive_ms: Option<u64>,
}

/// How a daemon has ended, according to its own host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DaemonEnd {
    Left,
    /// By another release. Its resources kept running.
    Replaced,
    /// It exited with an error.
    Failed,
    /// It recorded no end: it was killed, or its host went down.
    Abrupt,
    #[default]
    #[serde(other)]
    Unknown,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStart {
    pub node: String,
    #[serde(flatten)]
    pub start: Start,
}

/// How a member has gone, as the others saw it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberEnd {
    pub node: String,
    pub how: Departure,
    /// Epoch milliseconds of the last packet from its host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_heard_ms: Option<u64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Departure {
    Left,
    Fenced,
    /// Its host is still in the membership.
    Daemon,
    /// Its host is not: it is down, cut off or paused.
    #[default]
    Host,
}

/// A working copy of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Running {
    pub resource: String,
    pub node: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub promoted: bool,
}

/// What a plan does to one resource, or a fencing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedChange {
    /// The scheduler's verb in lower case, or `fence`.
    pub verb: String,
    /// Empty for a fencing.
    pub resource: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Before the change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub promoted: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub blocked: bool,
    /// In the scheduler's words.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
}

/// A state that forces a change, or an event that has led to a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    pub kind: CauseKind,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Of the attribute, constraint or operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CauseKind {
    NodeLost,
    Failure,
    SecondCopy,
    Fencing,
    Shutdown,
    Standby,
    NoQuorum,
    Disabled,
    Removed,
    Constraint,
    Membership,
    Configuration,
    Status,
    Attribute,
    AttributesWritten,
    Timer,
    Quorum,
    Cleanup,
    Fenced,
    FencingFailed,
    Found,
    Connected,
    Disconnected,
    /// From a later release.
    #[default]
    #[serde(other)]
    Unknown,
}

impl Cause {
    pub(crate) fn new(kind: CauseKind) -> Cause {
        Cause { kind, ..Cause::default() }
    }

    pub(crate) fn of(self, resource: &str) -> Cause {
        Cause { resource: Some(resource.to_owned()), ..self }
    }

    pub(crate) fn on(self, node: &str) -> Cause {
        Cause { node: Some(node.to_owned()), ..self }
    }

    pub(crate) fn named(self, name: &str) -> Cause {
        Cause { name: Some(name.to_owned()), ..self }
    }
}

/// What a notice with a topic is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub promoted: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_ms: Option<u64>,
}

impl Subject {
    pub(crate) fn node(name: &str) -> Subject {
        Subject { nodes: vec![name.to_owned()], ..Subject::default() }
    }
}
