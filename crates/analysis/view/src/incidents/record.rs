//! The input of the timeline: what a source shows, on one clock and without repeats. Any fact may come without the others.

use std::sync::Arc;

use serde::Serialize;

#[derive(Clone, Debug, Default)]
pub struct Record {
    /// Oldest first.
    pub facts: Vec<Fact>,
    /// Oldest first; they do not overlap.
    pub gaps: Vec<Gap>,
    pub quotes: Vec<Quote>,
}

/// A period for which the source lacks the decisions, and the operations of some nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Gap {
    pub from_ms: u64,
    pub to_ms: u64,
    /// The nodes whose own operations are on record nevertheless.
    pub covered: Vec<String>,
    /// The nodes that may have the missing record, if their names are known.
    pub ask: Vec<String>,
    /// The cluster ran on no node, so it started nothing, and no other record exists.
    #[serde(skip)]
    pub is_cluster_down: bool,
}

impl Gap {
    /// In a shorter one, such as the last unwritten events of a host, no service can have started and stopped again.
    pub fn is_notable(&self) -> bool {
        !self.is_cluster_down && self.to_ms.saturating_sub(self.from_ms) >= 2000
    }

    /// Those of the sorted gaps that overlap a period.
    pub(super) fn within(gaps: &[Gap], from_ms: u64, to_ms: u64) -> impl Iterator<Item = &Gap> {
        gaps[gaps.partition_point(|it| it.to_ms < from_ms)..].iter().take_while(move |it| it.from_ms <= to_ms)
    }
}

/// A line of a log that may explain a failure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Quote {
    pub time_ms: u64,
    /// The node that it is about; empty if that may be any.
    pub node: String,
    /// `None` if it is about the host or the membership.
    pub resource: Option<String>,
    /// Such as `corosync` or `kernel`.
    pub program: String,
    pub text: String,
    pub file: Option<String>,
    pub line: Option<u64>,
    /// Advice that this line supports.
    #[serde(skip)]
    pub advice: Option<String>,
    /// An error of the scheduler or of an agent. It is listed even if no incident quotes it.
    #[serde(skip)]
    pub is_error: bool,
}

impl Quote {
    /// The text after the name of its program.
    pub fn words(&self) -> String {
        if self.program.is_empty() { self.text.clone() } else { format!("{}: {}", self.program, self.text) }
    }

    /// `FILE:LINE`
    pub fn place(&self) -> Option<String> {
        let file = self.file.as_ref()?;
        Some(self.line.map_or_else(|| file.clone(), |line| format!("{file}:{line}")))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// It had happened by then.
    pub time_ms: u64,
    /// Less than `time_ms` if only a range is known.
    pub earliest_ms: u64,
    pub what: What,
}

impl Fact {
    pub fn at(time_ms: u64, what: What) -> Fact {
        Fact { time_ms, earliest_ms: time_ms, what }
    }
}

/// All nodes that provide a service; for a promotable clone, those where it is promoted.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Placement {
    pub resource: String,
    pub nodes: Vec<String>,
}

impl What {
    /// Takes resources with their nodes. `None` if there are none.
    pub(super) fn seen(places: impl IntoIterator<Item = (String, Vec<String>)>) -> Option<What> {
        let all = Vec::from_iter(
            places.into_iter().map(|(resource, nodes)| Arc::new(Placement { resource, nodes })),
        );
        (!all.is_empty()).then_some(What::Seen(all))
    }
}

/// Resources are named without the number of an instance. A text that is not known is empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum What {
    Started(Start),
    Joined {
        node: String,
    },
    ShutdownRequested {
        node: String,
        by: String,
    },
    /// After a clean shutdown.
    Left {
        node: String,
    },
    Lost {
        node: String,
        last_seen_ms: Option<u64>,
        how: Loss,
    },
    Quorum(bool),
    Operation(Operation),
    /// Where services run according to a CIB. Thousands of CIBs share most of their entries.
    Seen(Vec<Arc<Placement>>),
    /// More copies or primaries than are allowed.
    SecondCopy {
        resource: String,
        nodes: Vec<String>,
    },
    /// `input`: the name of the scheduler's input.
    Decision {
        input: Option<String>,
        changes: Vec<Change>,
    },
    Idle,
    /// `by`: the user or program, unless the cluster decided it.
    FenceRequested {
        target: String,
        by: Option<String>,
        reason: String,
    },
    Fenced {
        target: String,
        device: String,
        executor: String,
    },
    FenceFailed {
        target: String,
        reason: String,
    },
    /// An empty `value` removes it.
    Attribute {
        node: String,
        name: String,
        before: String,
        value: String,
    },
    /// `subjects`: the resources and nodes that it concerns; empty if that may be any. `by`: such as `by ann with pcs on n1`.
    Configured {
        differences: Vec<String>,
        subjects: Vec<String>,
        by: String,
    },
    /// Monitors end or resume for a resource or a node, or else for the cluster.
    Maintenance {
        subject: Option<String>,
        is_on: bool,
    },
    /// A cleanup, for example.
    Requested {
        text: String,
        resource: Option<String>,
    },
    /// A step of the incident of this node or resource, or else of the current incident.
    Note {
        subject: Option<String>,
        text: String,
        is_failure: bool,
    },
}

/// The cluster manager has started on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Start {
    pub node: String,
    /// Whether the host has booted since the previous run, and whether that run ended in order.
    pub has_rebooted: Option<bool>,
    pub was_clean: Option<bool>,
    /// The last sign of life of the previous run.
    pub last_seen_ms: Option<u64>,
    /// When a host that has rebooted was down for certain, such as the time of its boot.
    pub down_ms: Option<u64>,
}

/// What became of a member that did not shut down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Loss {
    /// It may have kept running until it was fenced.
    #[default]
    Unknown,
    /// The same, but the witnesses lost their quorum, so it may be they who were cut off.
    OutOfReach,
    /// Its own record ends before the others lost it.
    Down,
    /// It kept running on the other side of a split.
    CutOff,
    /// It lost contact with the others, and only its own record shows that.
    Isolated,
    /// The whole host stalled, and then went on.
    Paused {
        from_ms: u64,
        to_ms: u64,
    },
    /// The host and its services kept running in these cases.
    CorosyncEnded,
    /// Corosync has ended or did not answer, according to the daemon.
    CorosyncLost,
    DaemonEnded,
    /// An upgrade, or a restart on request.
    DaemonReplaced,
    /// One of those two: it was back at once, and its own record is missing.
    Brief,
}

/// The result of an operation. A probe is a `monitor` without an interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Operation {
    pub resource: String,
    pub node: String,
    pub action: String,
    /// `None` if the source does not show it.
    pub interval_ms: Option<u64>,
    pub began_ms: Option<u64>,
    pub outcome: Outcome,
}

impl Operation {
    /// It had not begun before this time. `earliest`: the same of its end.
    pub(super) fn began(&self, earliest: u64) -> u64 {
        let timeout = match &self.outcome {
            Outcome::Failed(it) if it.has_timed_out => it.timeout_ms.unwrap_or(0),
            _ => 0,
        };
        self.began_ms.unwrap_or(earliest).min(earliest.saturating_sub(timeout))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Outcome {
    /// For a monitor: it is running, and not promoted.
    #[default]
    Ok,
    FoundPromoted,
    FoundStopped,
    Failed(Failure),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    pub exit_code: Option<i32>,
    /// The agent's exit reason, or else the result in words. It may be empty for a timeout.
    pub reason: String,
    pub has_timed_out: bool,
    /// The agent could not be run, or did not run to its end.
    pub is_unanswered: bool,
    /// The configured timeout.
    pub timeout_ms: Option<u64>,
    pub was_promoted: bool,
    /// When fast detection saw the failure, and what it saw.
    pub alarm: Option<(u64, String)>,
}

impl Failure {
    /// Whether the agent says that it could not do its work: invalid parameters, missing permissions, a missing program or a wrong
    /// configuration.
    pub(super) fn is_of_setup(&self) -> bool {
        matches!(self.exit_code, Some(2 | 4..=6))
    }

    /// Whether it does not show the state of the service. That may have kept serving on a host that could not run the agent.
    pub(super) fn is_inconclusive(&self) -> bool {
        (self.has_timed_out || self.is_unanswered || self.is_of_setup()) && self.alarm.is_none()
    }
}

/// One line of a decision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    pub verb: Verb,
    /// Empty for a fencing.
    pub resource: String,
    /// Where it is active, or the target of a fencing. Empty for a start.
    pub from: String,
    /// Empty for a stop and a fencing.
    pub to: String,
    pub reason: String,
    pub is_blocked: bool,
    pub was_promoted: bool,
    /// Its cause, if that was recorded.
    pub blame: Option<Blame>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Blame {
    /// This node is lost, is to be fenced, or is shutting down.
    Node(String),
    /// This resource has failed, or has a second copy.
    Resource(String),
    NoQuorum,
    /// This node is in standby, or this resource was disabled or removed.
    Setting(String),
    Constraint(String),
}

/// In the order in which they are carried out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    Fence,
    Demote,
    Stop,
    Migrate,
    Recover,
    Restart,
    Move,
    #[default]
    Start,
    Promote,
    Reload,
}

impl Verb {
    const NAMES: [(Verb, &str); 11] = [
        (Verb::Fence, "fence"),
        (Verb::Demote, "demote"),
        (Verb::Stop, "stop"),
        (Verb::Migrate, "migrate"),
        (Verb::Recover, "recover"),
        (Verb::Restart, "restart"),
        (Verb::Restart, "re-promote"),
        (Verb::Move, "move"),
        (Verb::Start, "start"),
        (Verb::Promote, "promote"),
        (Verb::Reload, "reload"),
    ];

    /// From the word in a transition summary, in any case.
    pub fn parse(word: &str) -> Option<Verb> {
        Verb::NAMES.iter().find(|it| it.1.eq_ignore_ascii_case(word)).map(|it| it.0)
    }

    pub fn name(self) -> &'static str {
        Verb::NAMES.iter().find(|it| it.0 == self).map_or("", |it| it.1)
    }
}

impl Change {
    /// Whether both do the same, for whatever reason.
    pub fn is_same(&self, other: &Change) -> bool {
        (self.verb, &self.resource, self.nodes()) == (other.verb, &other.resource, other.nodes())
    }

    /// Whether it stops or demotes the resource where it is.
    pub(super) fn interrupts(&self) -> bool {
        matches!(self.verb, Verb::Demote | Verb::Stop | Verb::Recover | Verb::Restart | Verb::Move)
    }

    /// Origin and destination. They are equal unless it moves.
    pub fn nodes(&self) -> (&str, &str) {
        match (&*self.from, &*self.to) {
            ("", node) | (node, "") => (node, node),
            both => both,
        }
    }
}

impl std::fmt::Display for Change {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (verb, id) = (self.verb.name(), &self.resource);
        match self.nodes() {
            (node, _) if self.verb == Verb::Fence => write!(f, "{verb} {node}")?,
            ("", _) => write!(f, "{verb} {id}")?,
            (from, to) if from == to => write!(f, "{verb} {id} on {to}")?,
            (from, to) => write!(f, "{verb} {id} from {from} to {to}")?,
        }
        if !self.reason.is_empty() {
            write!(f, " ({})", self.reason)?;
        }
        f.write_str(if self.is_blocked { ", which is blocked" } else { "" })
    }
}
