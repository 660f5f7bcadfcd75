//! Causes in words: a sentence for who asks why, a few words for a line of the status.

use super::cause::{Cause, Link, Moment, NodeTrouble, Obstacle, Relation, Votes};
use super::{FenceTrouble, FencingLoop, Guard};

/// `a, b and c`.
pub(super) fn list(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [one] => one.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

impl Obstacle {
    /// The whole chain, and where it ends.
    pub fn sentence(&self) -> String {
        let links: Vec<String> = self.through.iter().map(link).collect();
        let cause = cause(&self.cause);
        if links.is_empty() { cause } else { format!("{}: {cause}", links.join(", ")) }
    }

    /// The end of the chain in a few words.
    pub fn short(&self) -> String {
        let cause = short(&self.cause);
        match self.through.last() {
            Some(link) => format!("needs {}: {cause}", link.needs),
            None => cause,
        }
    }
}

impl Cause {
    /// The cause in a sentence.
    pub fn sentence(&self) -> String {
        cause(self)
    }

    /// The cause in a few words.
    pub fn short(&self) -> String {
        short(self)
    }
}

fn link(it: &Link) -> String {
    let relation = match it.relation {
        Relation::With => "must be with",
        Relation::After => "comes after",
        Relation::Inside => "runs inside",
    };
    let constraint = it.constraint.as_ref().map(|id| format!(" ({id})")).unwrap_or_default();
    format!("{} {relation} {}{constraint}", it.resource, it.needs)
}

fn cause(it: &Cause) -> String {
    match it {
        Cause::NoFenceDevice { .. } => {
            "fencing is enabled, and there is no fence device: the cluster starts nothing".to_owned()
        }
        Cause::ClusterMaintenance => "maintenance-mode is on: resources are not managed".to_owned(),
        Cause::StopAll => "stop-all-resources is on".to_owned(),
        Cause::NoQuorum { missing, votes } => no_quorum(missing, *votes),
        Cause::Ticket { ticket, elsewhere: true, .. } => format!("ticket {ticket} is held by another site"),
        Cause::Ticket { ticket, standby: false, .. } => format!("ticket {ticket} is not granted"),
        Cause::Ticket { ticket, standby: true, .. } => format!("ticket {ticket} is in standby"),
        Cause::TargetRole { on, role, .. } if role == "Stopped" => {
            format!("{on} is disabled (target-role=Stopped)")
        }
        Cause::TargetRole { on, role, .. } => format!("{on} may not be promoted (target-role={role})"),
        Cause::Fencing { node, trouble, needed } => fencing(node, trouble, *needed),
        Cause::FencingLoop { node, details: FencingLoop { times, reason, kept_out } } => {
            let state = if *kept_out { ", and is kept out" } else { "" };
            format!("{node} was fenced {times} times in a row right after joining{state}: {reason}")
        }
        Cause::Pending { node, promote: false } => format!("down until the start on {node} has finished"),
        Cause::Pending { node, promote: true } => format!("down until the promotion on {node} has finished"),
        Cause::Unsupported { feature_set } => {
            format!("the CIB has feature set {feature_set}, which is newer than this program supports")
        }
        Cause::LastVote { .. }
        | Cause::QuorumUnknown
        | Cause::NoOtherNode
        | Cause::NotAssessed
        | Cause::Waiting { .. }
        | Cause::Host { .. }
        | Cause::Database { .. }
        | Cause::FrozenWrites { .. }
        | Cause::Unfinished { .. }
        | Cause::Misconfigured { .. }
        | Cause::FenceRace
        | Cause::Probing { .. }
        | Cause::BeingFenced { .. }
        | Cause::Unexplained { .. } => short(it),
        Cause::RunsTwice { resource, nodes, promoted } => {
            let state = if *promoted { "promoted" } else { "running" };
            format!("{resource} is {state} on {} at the same time", list(nodes))
        }
        Cause::Bound { resource, node } => format!("permanent constraints allow {resource} only on {node}"),
        Cause::Unchecked { node, reason } => format!("{node} has not been checked: {reason}"),
        Cause::Detour { node } => {
            format!(
                "it would be started on {node}, whose checks fail; it can move on only if its stop succeeds there"
            )
        }
        Cause::Silent { node } => format!("{node} is silent: no packet comes from it, and it may be lost"),
        Cause::Stale { node, seconds } => api::StaleView::new(node, *seconds).text,
        Cause::StaleCopy { text, details, .. } => {
            crate::plain::plain(&format!("{text}{details}")).into_owned()
        }
        Cause::PromotedLater { resource } => {
            format!(
                "{resource} would have to start on another node first; only then does its agent say whether it can be promoted"
            )
        }
        Cause::Unmanaged { on, setting, .. } => {
            let value = if setting == "is-managed" { "false" } else { "true" };
            format!("{setting} of {on} is {value}: the cluster does not manage it")
        }
        Cause::Node { node, state } => format!("{node} {}", node_state(*state)),
        Cause::FencingAwaited { node, devices } => {
            let by =
                if devices.is_empty() { String::new() } else { format!(" by {}", devices.join(", else ")) };
            format!("{node} may still run it, and is being fenced{by}")
        }
        Cause::Failed { .. }
        | Cause::Recovering { .. }
        | Cause::SeveralTimes { .. }
        | Cause::WasMultiplyActive { .. }
        | Cause::Threshold { .. }
        | Cause::AgentMissing { .. } => failure(it),
        Cause::UnmetOrder { resource, constraint } => {
            format!(
                "order constraint {constraint} makes {resource} wait for an action that too few instances can run"
            )
        }
        Cause::OrderCycle { resources, .. } => {
            format!("{}, so the actions of {} wait for each other", short(it), list(resources))
        }
        Cause::NoNode { resource, reasons } => {
            format!("no node is left for {resource}: {}", reasons.join("; "))
        }
        Cause::Unrunnable { action, waits_for, constraint, unpromotable } => {
            let waits = waits_for.as_ref().map(|it| format!(": it waits for the {it}")).unwrap_or_default();
            let lacks = unpromotable
                .as_ref()
                .map(|it| format!(", and {it} lacks promotable=true"))
                .unwrap_or_default();
            format!(
                "the {action} cannot run{waits}{}{lacks}",
                in_parentheses(constraint.as_deref().unwrap_or_default())
            )
        }
        Cause::NoStandby { resource } => {
            format!(
                "{resource} has no standby that its agent has rated as in sync: if replication is synchronous, commits may be blocked"
            )
        }
        Cause::Starting { resource } => format!("{resource} is still starting"),
        Cause::Locked { resource, node } => {
            format!("{resource} waits for {node}, which was shut down (shutdown-lock)")
        }
        _ => placement(it),
    }
}

fn fencing(node: &str, trouble: &FenceTrouble, needed: bool) -> String {
    let text = match trouble {
        FenceTrouble::Impossible { reason, .. } => format!("{node} cannot be fenced: {reason}"),
        FenceTrouble::Distrusted { devices } => {
            format!("{node} cannot be fenced: {} reported success while it kept running", list(devices))
        }
        FenceTrouble::Failed { times: 1, reason } => format!("fencing of {node} failed: {reason}"),
        FenceTrouble::Failed { times, reason } => format!("fencing of {node} failed {times} times: {reason}"),
        FenceTrouble::Unverified => {
            format!("the fence devices for {node} have no host list, and have not been tested")
        }
    };
    if needed { format!("{text}; its resources cannot be recovered until it is fenced") } else { text }
}

fn in_parentheses(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!(" ({})", crate::plain::plain(text)) }
}

/// Which kind of quorum is missing.
fn no_quorum(missing: &[String], votes: Option<Votes>) -> String {
    let mut absent = match missing {
        [] => String::new(),
        [one] => format!("; {one} is missing"),
        nodes => format!("; {} are missing", list(nodes)),
    };
    if votes.is_some_and(|it| it.lacks_device) {
        absent += "; the quorum device gives no vote";
    }
    match votes {
        Some(Votes { expected, wait_for_all: true, .. }) => {
            format!("no quorum: it waits until all {expected} nodes have been seen once{absent}")
        }
        Some(Votes { present, needed, expected, .. }) => {
            format!("no quorum: {present} of {expected} votes are present, {needed} are needed{absent}")
        }
        None => format!("this partition has no quorum{absent}"),
    }
}

fn node_state(state: NodeTrouble) -> &'static str {
    match state {
        NodeTrouble::Offline => "is offline",
        NodeTrouble::Joining => "is still joining",
        NodeTrouble::Rolling => "is out for a roll",
        NodeTrouble::Leaving => "is shutting down",
        NodeTrouble::Standby => "is in standby",
        NodeTrouble::StandbyOnFail => "is in standby after a failure (on-fail=standby)",
        NodeTrouble::Maintenance => "is in maintenance: its resources are not managed",
        NodeTrouble::Failed => "is online, but has to be fenced",
        NodeTrouble::Unclean => "is lost: the state of its resources is unknown until it has been fenced",
    }
}

/// What went wrong before.
fn failure(it: &Cause) -> String {
    match it {
        Cause::Failed { resource, node, operation, result, blocked } => {
            let result = in_parentheses(result);
            let end = if *blocked { ": it is blocked until that is cleaned up" } else { "" };
            format!("{operation} of {resource} failed on {node}{result}{end}")
        }
        Cause::Recovering { resource, node, operation, result, .. } => format!(
            "{operation} of {resource} failed on {node}{}; recovery is in progress",
            in_parentheses(result)
        ),
        Cause::WasMultiplyActive { resource, nodes } => format!(
            "{resource} was found active more than once, on {}, and has multiple-active=stop_only",
            list(nodes)
        ),
        Cause::SeveralTimes { resource, nodes } => {
            format!("{resource} is active on {}: stop all but one by hand", list(nodes))
        }
        Cause::Threshold { resource, node, operation, result, failures, threshold, ends } => {
            let infinity = cib::value::Score::INFINITY.value();
            let failed = match (*failures, operation) {
                (number, Some(operation)) if number >= infinity => {
                    format!("{operation} of {resource} failed")
                }
                (1, _) => format!("{resource} failed once"),
                (number, _) if number >= infinity => format!("{resource} failed"),
                (number, _) => format!("{resource} failed {number} times"),
            };
            let allowed = match *threshold {
                number if number >= infinity => String::new(),
                number => format!(" (migration-threshold {number})"),
            };
            let ends = ends.map_or_else(|| "it is cleaned up".to_owned(), local);
            format!("{failed} on {node}{}: it cannot run there until {ends}{allowed}", in_parentheses(result))
        }
        Cause::AgentMissing { resource, node, agent, result } => {
            let result = in_parentheses(result);
            format!(
                "{agent} of {resource} is not installed on {node}, or lacks a dependency there{result}: install it"
            )
        }
        _ => String::new(),
    }
}

/// What keeps it off its node.
fn placement(it: &Cause) -> String {
    match it {
        Cause::Capacity { resource, node, attribute, need, offer } => {
            format!("{resource} needs {attribute} {need}, {node} has {offer} left")
        }
        Cause::Banned { resource, node, constraint, guard: Some(Guard::Drbd { .. }), .. } => format!(
            "DRBD has marked the copy of {resource} on {node} as out of date, so it cannot take over (constraint {constraint})"
        ),
        Cause::Banned { resource, node, constraint, rule, promoted, guard } => {
            let rule = rule.as_ref().map(|it| format!("rule {it} of ")).unwrap_or_default();
            let role = if *promoted { "the promoted role of " } else { "" };
            let because = match guard {
                Some(Guard::Attributes { values, .. }) => format!(", where {}", attribute_values(values)),
                _ => String::new(),
            };
            format!("{rule}constraint {constraint} keeps {role}{resource} off {node}{because}")
        }
        Cause::NotAllowed { resource, node, exclusive: false } => {
            format!("nothing allows {resource} on {node} (symmetric-cluster is false)")
        }
        Cause::NotAllowed { resource, node, exclusive: true } => format!(
            "{resource} may only run where a constraint with resource-discovery=exclusive names it, which none does for {node}"
        ),
        Cause::InsideOwnGuest { resource, node } => {
            format!("{resource} is placed on {node}, a guest node that it has to start first")
        }
        Cause::Health { node, attributes } => format!("{node} is not healthy ({})", attributes.join(", ")),
        Cause::Apart { resource, other, node, constraint, .. } => {
            format!("{resource} must not be with {other} ({constraint}), which is on {node}")
        }
        Cause::Tied { resource, other, node, constraint } => {
            format!("{resource} must be with {other} ({constraint}), which is not on {node}")
        }
        Cause::NoPromotionScore { resource, attribute, score: None, .. } => format!(
            "no promotion score: the agent of {resource} has not chosen an instance to promote ({attribute} is not set)"
        ),
        Cause::NoPromotionScore { resource, node, attribute, score: Some(0..) } => {
            format!("the promotion score of {resource} on {node} ({attribute}) is outweighed by other scores")
        }
        Cause::NoPromotionScore { resource, node, attribute, score: Some(score) } => {
            let score = cib::Score::new(i64::from(*score));
            format!(
                "the agent of {resource} says that it must not be promoted on {node} ({attribute}={score})"
            )
        }
        Cause::Full { resource, setting, value, unique } => {
            let but = if *unique { "" } else { "; more are only for an agent that can run twice on a node" };
            format!("{resource} has as many instances as {setting}={value} allows{but}")
        }
        _ => String::new(),
    }
}

/// `pingd is 0 and site is not set`.
pub(super) fn attribute_values(values: &std::collections::BTreeMap<String, Option<String>>) -> String {
    let each =
        values.iter().map(|(name, value)| format!("{name} is {}", value.as_deref().unwrap_or("not set")));
    crate::plain::plain(&list(&each.collect::<Vec<_>>())).into_owned()
}

/// `YYYY-MM-DD HH:MM:SS`, with the zone that it is written in.
fn local(at: Moment) -> String {
    cib::iso8601::DateTime::from_timestamp(at.seconds, at.offset).to_string()
}

fn short(it: &Cause) -> String {
    match it {
        Cause::NoFenceDevice { .. } => "no fence device".to_owned(),
        Cause::ClusterMaintenance => "maintenance-mode".to_owned(),
        Cause::StopAll => "stop-all-resources".to_owned(),
        Cause::NoQuorum { .. } => "no quorum".to_owned(),
        Cause::Ticket { ticket, elsewhere: true, .. } => format!("ticket {ticket} at another site"),
        Cause::Ticket { ticket, .. } => format!("ticket {ticket} not granted"),
        Cause::RunsTwice { nodes, promoted: true, .. } => format!("promoted on {}", list(nodes)),
        Cause::RunsTwice { nodes, .. } => format!("running on {}", list(nodes)),
        Cause::Bound { resource, node } => format!("{resource} is bound to {node}"),
        Cause::Host { node, issue } => format!("on {node}, {}", crate::plain::plain(&issue.text)),
        Cause::Unchecked { node, .. } => format!("{node} has not been checked"),
        Cause::FenceRace => "two nodes can fence each other at the same moment".to_owned(),
        Cause::Detour { node } => format!("the checks of {node} fail"),
        Cause::Probing { node } => format!("probes are pending on {node}"),
        Cause::Silent { node } => format!("{node} is silent"),
        Cause::BeingFenced { node } => format!("a fencing of {node} is pending"),
        Cause::Stale { node, .. } => format!("the view of {node} is stale"),
        Cause::PromotedLater { resource } => format!("the promotion of {resource} depends on its agent"),
        Cause::TargetRole { role, .. } if role == "Stopped" => "disabled".to_owned(),
        Cause::TargetRole { role, .. } => format!("target-role {role}"),
        Cause::Unmanaged { on, setting, .. } if setting == "maintenance" => format!("{on} in maintenance"),
        Cause::Unmanaged { on, .. } => format!("{on} unmanaged"),
        Cause::Node { node, state } => format!("{node} {}", node_word(*state)),
        Cause::FencingAwaited { node, .. } => format!("waits for fencing of {node}"),
        Cause::Failed { node, operation, .. } => format!("{operation} failed on {node}"),
        Cause::WasMultiplyActive { .. } => "was active on several nodes".to_owned(),
        Cause::SeveralTimes { .. } => "active on several nodes".to_owned(),
        Cause::Threshold { node, operation: Some(operation), failures, .. }
            if *failures >= cib::value::Score::INFINITY.value() =>
        {
            format!("{operation} failed on {node}")
        }
        Cause::Threshold { node, .. } => format!("failed too often on {node}"),
        Cause::AgentMissing { node, .. } => format!("not installed on {node}"),
        Cause::Capacity { attribute, .. } => format!("no node has enough {attribute}"),
        Cause::Banned { node, guard: Some(Guard::Drbd { .. }), .. } => {
            format!("DRBD data out of date on {node}")
        }
        Cause::Banned { node, guard: Some(Guard::Attributes { values, .. }), .. } => {
            format!("not allowed on {node} while {}", attribute_values(values))
        }
        Cause::Banned { node, .. } | Cause::NotAllowed { node, .. } => format!("not allowed on {node}"),
        Cause::InsideOwnGuest { node, .. } => format!("placed on its own guest {node}"),
        Cause::Health { node, .. } => format!("{node} not healthy"),
        Cause::Apart { other, .. } => format!("must not be with {other}"),
        Cause::Tied { other, .. } => format!("must be with {other}"),
        Cause::NoPromotionScore { node, score: Some(..0), .. } => {
            format!("agent refuses promotion on {node}")
        }
        Cause::NoPromotionScore { node, score: Some(_), .. } => format!("promotion score too low on {node}"),
        Cause::NoPromotionScore { .. } => "no promotion score".to_owned(),
        Cause::Locked { node, .. } => format!("locked to {node}"),
        Cause::Full { setting, value, .. } => format!("{setting}={value}"),
        Cause::Starting { resource } => format!("{resource} is starting"),
        Cause::Fencing { node, trouble, .. } => match trouble {
            FenceTrouble::Impossible { .. } | FenceTrouble::Distrusted { .. } => {
                format!("{node} cannot be fenced")
            }
            FenceTrouble::Failed { .. } => format!("fencing of {node} failed"),
            FenceTrouble::Unverified => format!("fencing of {node} is untested"),
        },
        Cause::FencingLoop { node, .. } => format!("{node} is in a fencing loop"),
        Cause::Recovering { node, operation, .. } => {
            format!("recovering from a failed {operation} on {node}")
        }
        Cause::Pending { node, promote: false } => format!("starting on {node}"),
        Cause::Pending { node, promote: true } => format!("promoting on {node}"),
        Cause::LastVote { .. } => "quorum would be lost with one more node".to_owned(),
        Cause::QuorumUnknown => "quorum without a node depends on Corosync's settings".to_owned(),
        Cause::UnmetOrder { constraint, .. } => format!("order {constraint} cannot be met"),
        Cause::OrderCycle { constraints, group, .. } => contradiction(constraints, group.as_deref()),
        Cause::NoNode { .. } => "no node satisfies its constraints".to_owned(),
        Cause::Unrunnable { unpromotable: Some(clone), .. } => format!("{clone} is not promotable"),
        Cause::Unrunnable { waits_for: Some(first), .. } => format!("waits for the {first}"),
        Cause::Unrunnable { action, .. } => format!("the {action} cannot run"),
        Cause::NoStandby { .. } => "no standby in sync, commits may be blocked".to_owned(),
        Cause::Database { text, .. }
        | Cause::StaleCopy { text, .. }
        | Cause::FrozenWrites { text, .. }
        | Cause::Misconfigured { text, .. } => crate::plain::plain(text).into_owned(),
        Cause::Unfinished { command, .. } => format!("'{command}' has not finished"),
        Cause::NoOtherNode => "no other node can take over".to_owned(),
        Cause::NotAssessed => "the cluster is too large to check the loss of every host".to_owned(),
        Cause::Unsupported { feature_set } => format!("unsupported feature set {feature_set}"),
        Cause::Waiting { text, .. } => text.clone(),
        Cause::Unexplained { resource } => format!("{resource} is down for an unknown reason"),
    }
}

fn contradiction(constraints: &[String], group: Option<&str>) -> String {
    match (constraints, group) {
        ([], _) => "the plan has a cycle".to_owned(),
        ([one], Some(group)) => format!("the order {one} contradicts the group {group}"),
        ([one], None) => format!("the order {one} forms a cycle"),
        (all, Some(group)) => format!("the orders {} contradict the group {group}", list(all)),
        (all, None) => format!("the orders {} contradict each other", list(all)),
    }
}

fn node_word(state: NodeTrouble) -> &'static str {
    match state {
        NodeTrouble::Offline => "offline",
        NodeTrouble::Joining => "joining",
        NodeTrouble::Rolling => "out for a roll",
        NodeTrouble::Leaving => "leaving",
        NodeTrouble::Standby | NodeTrouble::StandbyOnFail => "in standby",
        NodeTrouble::Maintenance => "in maintenance",
        NodeTrouble::Unclean | NodeTrouble::Failed => "unclean",
    }
}
