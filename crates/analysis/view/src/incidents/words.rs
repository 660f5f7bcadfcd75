//! Facts in words.

use std::collections::BTreeSet;

use super::Kind;
use super::record::{Change, Failure, Gap, Loss, Operation, Verb};
use crate::preview::duration;

pub(super) const UNKNOWN: &str = "the cause is unknown";

/// What has happened to one node, or to several together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Predicate {
    Lost(Loss),
    /// Only its own record shows that, at its next start.
    Crashed,
    /// The same, but it is not known whether its host has rebooted.
    Restarted,
    /// It was a member before a time without any record.
    Missing,
    Joined,
    Left,
}

impl Predicate {
    pub fn kind(self) -> Kind {
        match self {
            Predicate::Lost(Loss::CutOff) => Kind::Split,
            Predicate::Lost(Loss::DaemonEnded | Loss::DaemonReplaced | Loss::Brief) => Kind::Restart,
            Predicate::Joined => Kind::Join,
            Predicate::Left => Kind::Shutdown,
            _ => Kind::LostNode,
        }
    }

    pub fn of(self, nodes: &BTreeSet<String>) -> String {
        let (names, was) = (list(nodes), if nodes.len() == 1 { "was" } else { "were" });
        match self {
            Predicate::Lost(Loss::Unknown | Loss::Down) => format!("{names} {was} lost"),
            Predicate::Lost(Loss::CutOff) => {
                format!("the network was split: {names} {was} cut off, and kept running")
            }
            Predicate::Lost(Loss::Isolated) => {
                format!("{names} lost contact with the other nodes; {UNKNOWN}")
            }
            Predicate::Lost(Loss::Paused { from_ms, to_ms }) => {
                format!("{names} {was} lost: it stalled for {}", duration(to_ms.saturating_sub(from_ms)))
            }
            Predicate::Lost(Loss::CorosyncEnded) => format!("{names} {was} lost: Corosync ended there"),
            Predicate::Lost(Loss::CorosyncLost) => {
                format!("{names} {was} lost: Corosync ended or did not answer there")
            }
            Predicate::Lost(Loss::DaemonEnded) => format!("the daemon ended unexpectedly on {names}"),
            Predicate::Lost(Loss::DaemonReplaced) => {
                format!("the daemon was upgraded or replaced on {names}")
            }
            Predicate::Lost(Loss::Brief) => format!("the daemon was briefly absent on {names}; {UNKNOWN}"),
            Predicate::Lost(Loss::OutOfReach) => format!("contact with {names} was lost; {UNKNOWN}"),
            Predicate::Crashed => format!("{names} rebooted without a shutdown"),
            Predicate::Restarted => format!("the host or the daemon of {names} restarted without a shutdown"),
            Predicate::Missing => format!("{names} {was} missing after a time without any record"),
            Predicate::Joined => format!("{names} joined"),
            Predicate::Left => format!("{names} left"),
        }
    }
}

pub(super) fn list(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut names = names.into_iter().map(|it| it.as_ref().to_owned());
    let first = Vec::from_iter(names.by_ref().take(super::MAX_LINES)).join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// Nothing for an empty text.
pub(super) fn part(before: &str, text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{before}{text}") }
}

pub(super) fn failure(operation: &Operation, failure: &Failure) -> String {
    let Operation { resource, node, action, .. } = operation;
    let alarm = failure.alarm.iter().filter(|it| !it.1.is_empty()).map(|it| format!("{}; ", it.1));
    let reason = match failure.has_timed_out {
        true => {
            let limit = failure.timeout_ms.map(duration).unwrap_or_default();
            format!("timed out{}{}", part(" after ", &limit), part(", ", &failure.reason))
        }
        false => failure.reason.clone(),
    };
    format!(
        "{resource} failed{} ({}{action}{})",
        part(" on ", node),
        String::from_iter(alarm),
        part(": ", &reason)
    )
}

pub(super) fn sick_host(node: &str, resources: &BTreeSet<String>) -> String {
    format!("{node} could not complete operations: those of {} timed out or could not run", list(resources))
}

/// What a successful operation does, and that in words. `None` if it changes nothing.
pub(super) fn success(operation: &Operation) -> Option<(Verb, String)> {
    let (verb, done) = match &*operation.action {
        "start" => (Verb::Start, "started"),
        "stop" => (Verb::Stop, "stopped"),
        "promote" => (Verb::Promote, "promoted"),
        "demote" => (Verb::Demote, "demoted"),
        "migrate_from" => (Verb::Migrate, "arrived by live migration"),
        "reload" | "reload-agent" => (Verb::Reload, "reloaded"),
        _ => return None,
    };
    Some((verb, format!("{} {done}{}", operation.resource, part(" on ", &operation.node))))
}

pub(super) fn attribute(node: &str, name: &str, before: &str, value: &str) -> String {
    if let Some(id) = name.strip_prefix(cib::client_link::GATEWAY_PREFIX).filter(|_| !value.is_empty()) {
        let what = if value == "0" { "stopped answering" } else { "answers" };
        return format!("the gateway of {id} {what} on {node}");
    }
    match (before, value) {
        ("", "") => format!("the attribute {name} of {node} changed"),
        (_, "") => format!("the attribute {name} of {node} was removed"),
        _ => format!("the attribute {name} of {node} changed{} to {value}", part(" from ", before)),
    }
}

pub(super) fn configured(differences: &[String], by: &str) -> String {
    match differences {
        [] => format!("the configuration was changed{}", part(" ", by)),
        [_] | [_, _] | [_, _, _] => differences.join("; ") + &part(", ", by),
        [first, rest @ ..] => format!("{first}, and {} more changes{}", rest.len(), part(", ", by)),
    }
}

pub(super) fn second_copy(resource: &str, nodes: &[String]) -> String {
    format!("a second copy of {resource} was found{}", part(": it was active on ", &nodes.join(" and ")))
}

pub(super) fn fenced(target: &str, device: &str, executor: &str) -> String {
    format!("{target} fenced{}", part(" by ", if device.is_empty() { executor } else { device }))
}

pub(super) fn fence_failed(target: &str, reason: &str) -> String {
    format!("fencing of {target} failed{}", part(": ", reason))
}

/// The title for a change whose cause is not on record.
pub(super) fn unexplained(change: &Change) -> String {
    let more = if change.reason.is_empty() { "" } else { "beyond that, " };
    format!("the cluster decided to {change}; {more}{UNKNOWN}")
}

/// How to get what is missing in a gap.
pub fn where_to_ask(gap: &Gap) -> String {
    match &gap.ask[..] {
        [] => "add the records of the other nodes".to_owned(),
        nodes => format!("run this on {}, or add its record", nodes.join(" or ")),
    }
}
