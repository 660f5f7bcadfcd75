//! The node's journal: what happened, why, and which earlier events led to it.
//!
//! Every node emits the events of what it sees; events that all nodes see in total order are emitted by
//! all of them. Ids are local to a node's run. Texts for people are made elsewhere from these.

mod facts;

use serde::{Deserialize, Serialize};

use crate::fencing::FenceRecord;
pub use facts::*;

/// Number of an event within one run of a node, ascending from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EventId(pub u64);

/// Something that happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    pub id: EventId,
    /// Milliseconds since the epoch.
    pub at: i64,
    pub kind: EventKind,
    /// The reason in words (the scheduler's for actions), if there is one beside the causes.
    pub why: Option<String>,
    /// The events that led to this one, oldest first.
    pub causes: Vec<EventId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<Position>,
}

/// Who asked for something.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asker {
    /// Name of the user, if known.
    pub user: Option<String>,
    /// With which program.
    pub program: String,
    /// On which node.
    pub origin: String,
}

impl std::fmt::Display for Asker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.user {
            Some(user) => write!(f, "{user} with {} on {}", self.program, self.origin),
            None => write!(f, "{} on {}", self.program, self.origin),
        }
    }
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum EventKind {
    /// The first event of a daemon.
    Started(Start),
    /// A new membership view; names, ascending by node id.
    View {
        members: Vec<String>,
        came: Vec<String>,
        lost: Vec<String>,
        quorate: bool,
        /// One for each of `lost`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        ends: Vec<MemberEnd>,
    },
    /// A join round ended: all members agree on DC and CIB.
    Joined {
        dc: String,
        members: Vec<String>,
        cib_version: String,
        cib_from: String,
        /// Of the daemons that were not members of this node's last round.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        starts: Vec<MemberStart>,
        /// `None` if there are too many.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        running: Option<Vec<Running>>,
        /// `maintenance-mode`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        maintenance: Option<bool>,
    },
    /// This node was refused by the cluster.
    JoinRefused {
        reason: String,
    },
    /// The CIB changed on request of a client.
    CibChanged {
        version: String,
        configuration: bool,
        /// The resources, constraints, nodes and other sections that have changed; `None` if there are too many.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        touched: Option<Vec<String>>,
        /// `maintenance-mode` after a change of the configuration.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        maintenance: Option<bool>,
        #[serde(flatten)]
        asker: Asker,
    },
    /// A client asks for something, and may.
    Requested {
        request: String,
        #[serde(flatten)]
        asker: Asker,
    },
    /// A transient attribute changed (`value` absent: deleted). Without asker the cluster did it itself.
    AttributeChanged {
        name: String,
        node: String,
        value: Option<String>,
        /// The scheduler may read it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        decisive: bool,
        #[serde(flatten)]
        asker: Option<Asker>,
    },
    /// The DC made a plan. `summary` has one line an action for people.
    Planned {
        transition: u64,
        actions: usize,
        summary: Vec<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        changes: Option<Vec<PlannedChange>>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        triggers: Vec<Cause>,
    },
    /// A planned action was handed out.
    ActionStarted {
        transition: u64,
        action: u32,
        operation: String,
        resource: Option<String>,
        node: Option<String>,
        /// The operation is a `monitor` that runs once.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        probe: bool,
    },
    /// A resource operation ended (also those of recurring monitors whose result changed).
    OperationDone {
        node: String,
        /// For a remote or guest node: the cluster node that holds its connection.
        through: Option<String>,
        resource: String,
        action: String,
        interval: u64,
        status: String,
        exit_code: i32,
        /// The exit code that was expected, if it is another one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expected: Option<i32>,
        exit_reason: String,
        /// Milliseconds.
        executed: u64,
        /// See [`crate::message::ResultMessage::ended_ms`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        ended_ms: Option<i64>,
        /// A probe that finds its resource running has not.
        failed: bool,
        /// Milliseconds since the event that `fast-detection` saw.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        detected_after: Option<u64>,
        /// The timeout that it has exceeded, in milliseconds.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeout: Option<u64>,
        /// The interlock has kept the agent from running.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        refused: bool,
    },
    /// A transition ended: everything done, or stopped early.
    TransitionDone {
        transition: u64,
        complete: bool,
        incomplete_actions: usize,
    },
    FenceStarted(FenceRecord),
    FenceDone(FenceRecord),
    /// What is remembered of fencing changed otherwise: learnt from nodes that joined, or forgotten on request
    /// (rule 4.62.3). How, in words.
    FenceHistoryChanged {
        how: String,
    },
    /// A node asked to leave; without asker because its host told it to.
    ShutdownRequested {
        node: String,
        #[serde(flatten)]
        asker: Option<Asker>,
    },
    /// An operation lacked a proof that its resource is absent elsewhere.
    Interlock(crate::Unproven),
    /// The cluster has nothing more to do.
    Settled,
    /// Something an administrator should know of.
    Notice {
        severity: Severity,
        text: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        topic: Option<Topic>,
        #[serde(flatten)]
        subject: Subject,
    },
    /// This node ends.
    Ended {
        reason: String,
    },
}

/// Marks the notices that programs look for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// The timeline of a finished failover.
    Failover,
    /// What an agent was waiting for at its timeout, or the last log lines of a failed unit.
    Evidence,
    /// No packets arrive from a member.
    Silence,
    SecondCopy,
    /// Gained or lost while the members stay the same.
    Quorum,
    NoQuorum,
    /// Of a remote node.
    Connected,
    Disconnected,
    ConnectionLost,
}

/// How bad a notice is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    Info,
    Warning,
    Error,
}
