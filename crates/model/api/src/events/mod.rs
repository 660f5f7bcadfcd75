//! The fields of an [`Event`] as typed data. Their names are in `docs/reference/events.md`.
//!
//! Any field may be missing: the event may be old, or filtered for a user. A missing text is empty.

mod decode;
mod details;
pub(crate) mod entry;
mod sentences;
#[cfg(test)]
mod tests;

use crate::Event;

pub use details::{Cause, CauseKind, Departure, End, MemberEnd, PlannedChange, Running, Start};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Data<'e> {
    /// The daemon that wrote the event has started.
    Started(Start),
    /// It is exiting.
    Exiting {
        end: End,
        reason: &'e str,
        has_lost_corosync: bool,
    },
    View(View<'e>),
    /// It was gained or lost while the members stayed the same.
    Quorum(bool),
    Joined(Joined<'e>),
    ShutdownRequested {
        node: &'e str,
        asker: Asker<'e>,
    },
    Configured(Configured<'e>),
    Requested {
        request: &'e str,
    },
    /// An empty `value` removes it.
    Attribute {
        node: &'e str,
        name: &'e str,
        value: &'e str,
    },
    Planned(Planned<'e>),
    PlanInput {
        transition: &'e str,
        file: &'e str,
    },
    ActionStarted(Action<'e>),
    Operation(Operation<'e>),
    TransitionDone {
        transition: &'e str,
    },
    FenceStarted(Fence<'e>),
    FenceDone(Fence<'e>),
    Interlock {
        resource: &'e str,
        node: &'e str,
        is_refused: bool,
    },
    Settled,
    Silence {
        nodes: Vec<&'e str>,
        silent_ms: u64,
    },
    SecondCopy {
        resource: &'e str,
        nodes: Vec<&'e str>,
    },
    /// The message quotes a failed service or its processes.
    Evidence {
        resource: &'e str,
        node: &'e str,
    },
    FailoverSummary {
        node: &'e str,
    },
    /// Events that this node had missed were added to the stored ones.
    EventsReceived,
    Other,
}

/// The names of the fields that [`Position`] reads.
pub const POSITION_FIELDS: [&str; 6] =
    ["incarnation", "view_id", "delivery", "uptime_ms", "excerpt", "anchor"];

/// Where an event stands in the order that all members share. Releases before 0.6.0 did not record that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position<'e> {
    /// Of the daemon that has recorded it.
    pub incarnation: &'e str,
    /// The id of the membership view, and the number of the last message that was delivered in it.
    pub view: &'e str,
    pub delivery: u64,
    /// The daemon's monotonic clock.
    pub uptime_ms: Option<u64>,
    /// It was sent to a node that had missed it, with all that concerns others between these sequence numbers.
    pub excerpt: Option<(u64, u64)>,
    /// In an excerpt: the view, the delivery and the daemon's uptime of a join that the receiver has recorded too.
    pub anchor: Option<(&'e str, u64, u64)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct View<'e> {
    pub members: Vec<&'e str>,
    pub came: Vec<&'e str>,
    pub lost: Vec<MemberEnd>,
    pub is_quorate: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joined<'e> {
    pub dc: &'e str,
    pub members: Vec<&'e str>,
    /// Of the members that join for the first time since their daemon started.
    pub starts: Vec<Start>,
    pub maintenance: Option<bool>,
    running: &'e str,
}

impl Joined<'_> {
    /// The copies that work according to the members' histories.
    pub fn running(&self) -> Vec<Running> {
        details::parse(self.running)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Asker<'e> {
    pub user: &'e str,
    pub program: &'e str,
    pub origin: &'e str,
}

/// A change of the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configured<'e> {
    pub version: &'e str,
    pub asker: Asker<'e>,
    /// Ids of resources and constraints, and names of nodes and sections.
    pub touched: Vec<&'e str>,
    /// In words. Only the reader of a report adds them.
    pub differences: Vec<&'e str>,
    pub maintenance: Option<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Planned<'e> {
    /// Its number; for a plan of Pacemaker, the name of its input.
    pub transition: &'e str,
    pub actions: u64,
    /// For people: a line for each action.
    pub summary: &'e str,
    pub why: &'e str,
    changes: Option<&'e str>,
}

impl<'e> Planned<'e> {
    pub fn changes(&self) -> Vec<PlannedChange> {
        self.changes.map_or_else(|| sentences::changes(self.summary), details::parse)
    }

    /// The names and nodes of the attributes that led to it, if its release did not store their changes as events.
    pub fn unrecorded_attributes(&self) -> Vec<(&'e str, &'e str)> {
        self.why.split("; ").filter(|_| self.changes.is_none()).filter_map(sentences::attribute).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action<'e> {
    pub transition: &'e str,
    pub operation: &'e str,
    /// Without the number of an instance.
    pub resource: &'e str,
    pub node: &'e str,
    pub why: &'e str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation<'e> {
    /// Without and with the number of an instance.
    pub resource: &'e str,
    pub instance: &'e str,
    pub node: &'e str,
    pub action: &'e str,
    pub interval_ms: u64,
    pub executed_ms: Option<u64>,
    /// The cluster node that ran it, and when it saw the result, by its clock.
    pub executor: &'e str,
    pub ended_ms: Option<u64>,
    pub timeout_ms: Option<u64>,
    /// The execution status in Pacemaker's words, such as `Done`.
    pub status: &'e str,
    pub exit_code: Option<i32>,
    /// If another exit code was expected.
    pub expected: Option<i32>,
    pub exit_reason: &'e str,
    pub has_failed: bool,
    /// The interlock did not let it run.
    pub is_refused: bool,
    /// How long ago fast detection saw the failure, and what it saw.
    pub detected_after_ms: Option<u64>,
    pub why: &'e str,
}

impl<'e> Operation<'e> {
    /// Whether the agent ran to its end.
    pub fn is_done(&self) -> bool {
        matches!(self.status, "Done" | "")
    }

    pub fn has_timed_out(&self) -> bool {
        self.status.eq_ignore_ascii_case("timed out")
    }

    /// The exit reason, without the part that only says that the operation timed out.
    pub fn own_reason(&self) -> &'e str {
        if self.has_timed_out() { sentences::after_timeout(self.exit_reason) } else { self.exit_reason }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fence<'e> {
    pub id: &'e str,
    pub target: &'e str,
    pub action: &'e str,
    pub client: &'e str,
    pub user: &'e str,
    pub executor: &'e str,
    pub devices: Vec<&'e str>,
    pub at_ms: u64,
    /// Why it was requested, or why it failed.
    pub reason: &'e str,
    pub has_failed: bool,
}

impl<'e> Data<'e> {
    /// A monitor that went well, or a node attribute.
    pub fn is_routine(&self) -> bool {
        match self {
            Data::Operation(it) => it.action == "monitor" && !it.has_failed,
            Data::ActionStarted(it) => it.operation == "monitor",
            other => matches!(other, Data::Attribute { .. }),
        }
    }

    /// The transition that it belongs to.
    pub fn transition(&self) -> Option<&'e str> {
        match self {
            Data::Planned(Planned { transition, .. })
            | Data::ActionStarted(Action { transition, .. })
            | Data::PlanInput { transition, .. }
            | Data::TransitionDone { transition } => Some(transition),
            _ => None,
        }
    }
}

/// What an event of any kind is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mentions<'e> {
    pub nodes: Vec<&'e str>,
    pub resources: Vec<&'e str>,
    /// Free text, which may name others.
    pub text: &'e str,
}

/// An event with these fields. Empty ones are left out.
pub fn event(time_ms: u64, what: &str, message: &str, fields: &[(&str, &str)]) -> Event {
    let pairs = fields.iter().copied().chain([("what", what)]).filter(|(_, value)| !value.is_empty());
    Event {
        sequence: 0,
        time_ms,
        node: String::new(),
        severity: crate::Severity::Info,
        kind: what.to_owned(),
        message: message.to_owned(),
        fields: pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
    }
}

/// For tests: events from lines such as `1500 view members=node1+node2`. They are node1's, unless the time is `1500@node2`.
pub fn from_text(text: &str) -> Vec<Event> {
    let of_line = |line: &str| {
        let (time, message) = line.trim().split_once(' ')?;
        let (time, node) = time.split_once('@').unwrap_or((time, "node1"));
        let words = message.replace('+', "\n");
        let fields = Vec::from_iter(words.split(' ').filter_map(|word| word.split_once('=')));
        Some(Event {
            node: node.to_owned(),
            ..event(time.parse().ok()?, words.split(' ').next()?, message, &fields)
        })
    };
    text.lines().filter_map(of_line).collect()
}
