//! What checkers, clients and nodes say to each other about host checks.

use serde::{Deserialize, Serialize};

use crate::NodeName;

/// The longest report, in bytes.
pub const MAX_REPORT: usize = 2 << 20;

/// A report counts for so many milliseconds. Hosts send one every five minutes.
pub const LIFETIME: u64 = 660_000;

/// Of a host's checker, or of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckRequest {
    /// Answered when there is news since `seen`.
    Await {
        seen: Option<Stamp>,
    },
    /// The asking host's.
    Report(Report),
    /// For the events: what the asking host knows about a failure.
    Evidence(String),
    List,
    Order {
        action: Action,
        subjects: Vec<String>,
    },
    /// Only of a daemon, which has checked that its client may make the change.
    Validate(Vec<ValidationCall>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckReply {
    Due(Due),
    Reports(Vec<Listed>),
    /// Why there are none.
    Unavailable(String),
    Ordered(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckMessage {
    /// `at`: epoch seconds of the sender.
    Report {
        node: NodeName,
        at: i64,
        report: Report,
    },
    Order(Order),
    SecondCopy(SecondCopy),
    Evidence(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Of the digests. It begins with its creation time, and all hosts adopt the oldest.
    pub key: String,
    pub text: String,
    pub digests: Vec<String>,
}

/// A report as clients get it: without the key, and with equal numbers for equal digests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listed {
    pub node: NodeName,
    pub text: String,
    /// Empty until the host has adopted the common key.
    pub versions: Vec<u32>,
    /// Seconds by which the sender's clock is ahead of this node's.
    pub clock_offset: i64,
}

/// Changes whenever a checker may have work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    /// Counts the rounds with a new member, which has no reports yet.
    pub joins: u64,
    pub messages: u64,
    /// `admin_epoch` and `epoch`.
    pub configuration: (u32, u32),
}

/// What a checker needs to know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Due {
    pub stamp: Stamp,
    pub node: NodeName,
    pub key: Option<String>,
    /// The latest ones, finished or not.
    pub orders: Vec<Order>,
    /// The latest ones on this node.
    pub copies: Vec<SecondCopy>,
    /// The latest ones that concern this node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cleanups: Vec<Cleanup>,
}

/// A client has cleared failures.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleanup {
    /// Ids of primitives; `None` for all.
    pub resources: Option<Vec<String>>,
    /// `None` for all.
    pub node: Option<String>,
    /// Epoch milliseconds of its delivery on this member.
    pub at_ms: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub id: u64,
    pub action: Action,
    /// Empty for all.
    pub subjects: Vec<String>,
    /// From level 6 on. A checker gets only those of its host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub validations: Vec<ValidationCall>,
}

/// A call of an agent with parameters that are not configured yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValidationCall {
    pub node: NodeName,
    /// In the daemons' own format.
    pub call: String,
}

/// What hosts do besides the passive checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    Passive,
    Agents,
    Clear,
    Alerts,
    /// From level 5 on.
    Service,
}

/// The DC has found too many copies of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecondCopy {
    pub resource: String,
    pub nodes: Vec<String>,
    pub promoted: bool,
    /// Epoch seconds.
    pub at: i64,
}

impl std::fmt::Display for SecondCopy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let state = if self.promoted { "promoted" } else { "running" };
        write!(f, "{} was found {state} on {} at the same time", self.resource, self.nodes.join(" and "))
    }
}
