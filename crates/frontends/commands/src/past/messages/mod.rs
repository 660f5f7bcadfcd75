//! What single lines of Pacemaker 1.1 to 3.0, Corosync and the host mean.

mod decisions;
mod edits;
pub(super) mod hints;
pub(super) mod results;
mod table;
#[cfg(test)]
mod tests;

use view::incidents::record::{Change, Verb, What};

use self::results::{Key, Reported};
use super::pattern::{self, Program};

/// Without a node, it is about the host that wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Message {
    /// The host's first or last line in a file, or its last before a boot.
    HostAlive,
    /// The same among the lines of Pacemaker's daemons.
    PacemakerAlive,
    /// The boot was at most so long before this line.
    Booted {
        within_ms: u64,
    },
    CorosyncStarted,
    CorosyncStopped,
    CorosyncDied,
    Started,
    /// Only `pacemakerd` is new. It has taken over the running daemons.
    Resumed,
    Stopping,
    Stopped,
    ControllerDied,
    Paused {
        length_ms: u64,
    },

    /// Corosync has had no token for so long.
    TokenLost {
        silent_ms: Option<u64>,
    },
    /// The same as a warning. The token may still come.
    TokenLate {
        silent_ms: u64,
    },
    /// A membership of Corosync, with the ids of nodes.
    Ring {
        id: String,
        joined: Vec<String>,
        left: Vec<String>,
    },
    /// A member has left without saying so.
    Unannounced,
    /// Corosync was stopped on some member.
    Announced,
    Member(String),
    /// For whatever reason.
    Gone(String),
    /// The peer of one daemon is gone. The node's other daemons may be running.
    PeerGone(String),
    /// It is gone, and was expected to run.
    Unclean(String),
    Leaving(String),
    Quorum(bool),

    Election,
    Elected,
    /// Another node is DC.
    Follows,
    DcIs(String),
    Planned(Change),
    SecondCopy(String),
    /// `input` is its name, and `snapshot` its position among those of the source.
    Calculated {
        input: String,
        snapshot: Option<usize>,
    },
    /// What follows is read from the input at this position. `is_next`: no decision is missing before it.
    Snapshot {
        position: usize,
        is_next: bool,
    },
    /// All actions that were dispatched have a result.
    TransitionDone,
    ResultMissing,
    Idle,

    Began {
        key: Key,
        node: String,
        is_by_dc: bool,
    },
    Result(Box<Reported>),
    Cancelled(Key),
    /// Only clones get notifications.
    Notified(String),
    /// The name of a fence device.
    Device(String),
    ExitReason {
        key: Key,
        reason: String,
    },

    /// `by`: the program that asked for it, unless the cluster decided it.
    FenceRequested {
        target: String,
        by: Option<String>,
    },
    DeviceSucceeded {
        target: String,
        device: String,
    },
    Fenced {
        target: String,
        executor: String,
        by: Option<String>,
    },
    FenceFailed {
        target: String,
        reason: String,
    },
    ToldOfOwnFencing {
        executor: String,
    },

    /// `before` is `None` if the line does not have it.
    Attribute {
        node: String,
        name: String,
        before: Option<String>,
        value: String,
    },
    /// A request has left the CIB at the beginning of this admin epoch and epoch.
    Committed {
        version: (u32, u32),
        program: String,
        origin: String,
    },
    /// One part of a change of the configuration.
    Edited(cib::difference::Difference),
    /// It needs no context.
    Fact(Box<What>),
}

impl Message {
    pub fn read(program: Program, message: &str) -> Option<Message> {
        let (text, details) = split(message);
        table::rows(program).find_map(|(pattern, meaning)| meaning(pattern::parts(pattern, text)?, details))
    }

    /// Whether only the DC writes it.
    pub fn is_of_dc(&self) -> bool {
        use Message::*;
        match self {
            Result(it) => matches!(it.witness, results::Witness::Dc | results::Witness::Scheduler),
            Began { is_by_dc, .. } => *is_by_dc,
            _ => matches!(
                self,
                Elected | Planned(_) | SecondCopy(_) | Calculated { .. } | TransitionDone | Idle
            ),
        }
    }

    /// The node that it shows to be out of the membership without a shutdown.
    pub fn unclean(&self) -> Option<&str> {
        match self {
            Message::Unclean(node) => Some(node),
            Message::Planned(it) if it.verb == Verb::Fence => ["no longer", "un-expectedly down"]
                .iter()
                .any(|words| it.reason.contains(words))
                .then_some(&*it.from),
            _ => None,
        }
    }

    pub fn is_shutdown_request(&self) -> bool {
        match self {
            Message::Attribute { name, value, .. } => name == "shutdown" && !matches!(&**value, "" | "0"),
            _ => matches!(self, Message::Stopping | Message::Leaving(_)),
        }
    }

    /// The node that it names.
    pub fn node(&self) -> Option<&str> {
        use Message::*;
        let name = match self {
            Member(node) | Gone(node) | PeerGone(node) | Unclean(node) | Leaving(node) | DcIs(node) => node,
            Began { node, .. } | Attribute { node, .. } => node,
            DeviceSucceeded { target, .. }
            | FenceRequested { target, .. }
            | Fenced { target, .. }
            | FenceFailed { target, .. } => target,
            ToldOfOwnFencing { executor } => executor,
            Result(it) => &it.operation.node,
            Planned(it) => it.nodes().1,
            _ => "",
        };
        Some(name).filter(|it| !it.is_empty())
    }
}

/// The text that every log has, and the details that only Pacemaker's own has.
pub(super) fn split(message: &str) -> (&str, &str) {
    message.rsplit_once("| ").map_or((message, ""), |it| (it.0.trim_end(), it.1))
}

fn milliseconds(text: &str) -> Option<u64> {
    text.split('.').next()?.parse::<u32>().ok().map(u64::from)
}
