//! The messages of Pacemaker that alert rules look for. `docs/reference/logs.md` promises each of them.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use cluster::event::{Departure, MemberEnd, PlannedChange, Subject, Topic};
use cluster::fencing::DC_CLIENT;
use cluster::fencing::power::EARLY_CLIENT;
use cluster::{EventKind, ExecutionStatus, FenceRecord, FenceState};

use super::Priority::{self, Error, Notice, Warning};
use super::event::{Labels, emit};

const CONTROLLER: &str = "pacemaker-controld";
const SCHEDULER: &str = "pacemaker-schedulerd";
const FENCER: &str = "pacemaker-fenced";

struct Phrase<'a> {
    program: &'static str,
    priority: Priority,
    text: String,
    /// Unless they are those of the whole event.
    labels: Option<Labels<'a>>,
}

fn phrase(program: &'static str, priority: Priority, text: String) -> Phrase<'static> {
    Phrase { program, priority, text, labels: None }
}

/// All nodes see most events. A message is logged only where Pacemaker logs it, so that an alert does not fire more often.
pub(crate) struct Phrases {
    node: String,
    is_dc: bool,
    is_quorate: bool,
    /// The members have changed, and their join round has not ended.
    is_joining: bool,
    /// Nodes whose host is there without its daemon. They are lost only when the cluster stops waiting for it (rule 4.38.1).
    restarting: BTreeSet<String>,
}

impl Phrases {
    pub(crate) fn new(node: &str) -> Phrases {
        Phrases {
            node: node.to_owned(),
            is_dc: false,
            is_quorate: false,
            is_joining: false,
            restarting: BTreeSet::new(),
        }
    }

    pub(crate) fn log(&mut self, kind: &str, event: &EventKind) {
        let lost = self.given_up(event);
        for Phrase { program, priority, text, labels } in self.of(&lost, event) {
            let labels = labels.unwrap_or_else(|| Labels::of(event));
            // the end tells `incidents`, and people, that Pacemaker has not written this
            emit(priority, Some(program), kind, &labels, &|| format!("{} | systole", api::mask_urls(&text)));
        }
    }

    /// The restarting nodes that the cluster no longer waits for. It plans nothing while it does.
    fn given_up(&mut self, event: &EventKind) -> BTreeSet<String> {
        match event {
            EventKind::Planned { .. } | EventKind::Settled if !self.is_joining => {
                std::mem::take(&mut self.restarting)
            }
            EventKind::FenceStarted(record) | EventKind::FenceDone(record) if record.takes_down() => {
                self.restarting.take(&*record.target).into_iter().collect()
            }
            _ => BTreeSet::new(),
        }
    }

    fn of<'a>(&mut self, given_up: &'a BTreeSet<String>, event: &'a EventKind) -> Vec<Phrase<'a>> {
        given_up.iter().map(|node| node_state(node, "lost", Warning)).chain(self.of_event(event)).collect()
    }

    fn departure<'a>(&mut self, end: &'a MemberEnd) -> Option<Phrase<'a>> {
        if end.how == Departure::Daemon {
            self.restarting.insert(end.node.clone());
            return None;
        }
        self.restarting.remove(&end.node);
        Some(node_state(&end.node, "lost", if end.how == Departure::Left { Notice } else { Warning }))
    }

    fn of_event<'a>(&mut self, event: &'a EventKind) -> Vec<Phrase<'a>> {
        match event {
            EventKind::Joined { dc, members, starts, .. } => {
                (self.is_dc, self.is_joining) = (*dc == self.node, false);
                // a host can boot faster than Corosync misses it
                let has_booted = |node: &&String| {
                    starts.iter().any(|it| it.node == **node && it.start.rebooted == Some(true))
                };
                let back = members.iter().filter(|node| self.restarting.remove(*node));
                back.filter(has_booted)
                    .flat_map(|it| [node_state(it, "lost", Warning), node_state(it, "member", Notice)])
                    .collect()
            }
            EventKind::View { came, ends, quorate, .. } => {
                self.is_joining |= !came.is_empty() || !ends.is_empty();
                let mut phrases = Vec::from_iter(ends.iter().filter_map(|end| self.departure(end)));
                let new = came.iter().filter(|node| !self.restarting.contains(*node));
                phrases.extend(new.map(|node| node_state(node, "member", Notice)));
                phrases.extend(self.quorum(*quorate));
                phrases
            }
            EventKind::Notice { topic: Some(topic), subject, .. } => self.notice(*topic, subject),
            EventKind::Planned { transition, changes, .. } if self.is_dc => {
                let end = phrase(SCHEDULER, Notice, format!("Calculated transition {transition}"));
                changes.iter().flatten().filter_map(planned).chain([end]).collect()
            }
            EventKind::FenceStarted(record) if record.origin == self.node => fence_request(record),
            EventKind::FenceDone(record) => fence_result(record),
            _ => self.operation(event),
        }
    }

    fn quorum(&mut self, is_quorate: bool) -> Option<Phrase<'static>> {
        let (priority, text) =
            if is_quorate { (Notice, "Quorum acquired") } else { (Warning, "Quorum lost") };
        let has_changed = std::mem::replace(&mut self.is_quorate, is_quorate) != is_quorate;
        has_changed.then(|| phrase(CONTROLLER, priority, text.to_owned()))
    }

    fn notice<'a>(&mut self, topic: Topic, subject: &'a Subject) -> Vec<Phrase<'a>> {
        let states =
            |state, priority| subject.nodes.iter().map(|it| node_state(it, state, priority)).collect();
        match topic {
            Topic::Quorum | Topic::NoQuorum => Vec::from_iter(self.quorum(topic == Topic::Quorum)),
            Topic::Connected => states("member", Notice),
            Topic::Disconnected => states("lost", Notice),
            Topic::ConnectionLost => states("lost", Warning),
            _ => Vec::new(),
        }
    }

    fn operation(&self, event: &EventKind) -> Vec<Phrase<'static>> {
        let EventKind::OperationDone {
            node,
            through,
            resource,
            action,
            interval,
            status,
            exit_code,
            exit_reason,
            failed,
            ..
        } = event
        else {
            return Vec::new();
        };
        let is_local = *through.as_ref().unwrap_or(node) == self.node;
        let is_unexpected = *failed && self.is_dc;
        if status == ExecutionStatus::Pending.text() || !(is_local || is_unexpected) {
            return Vec::new();
        }
        let action = if action == "monitor" && *interval == 0 { "probe" } else { action };
        let (priority, result) = match status.as_str() {
            it if it == ExecutionStatus::Done.text() => (Warning, exit_text(*exit_code)),
            it if it == ExecutionStatus::TimedOut.text() => (Error, "Timed Out"),
            other => (Error, other),
        };
        let reason = |before, after| match exit_reason.is_empty() {
            true => String::new(),
            false => format!("{before}{exit_reason}{after}"),
        };
        let mut phrases = Vec::new();
        if is_local {
            let text = format!(
                "Result of {action} operation for {resource} on {node}: {result}{}",
                reason(" (", ")")
            );
            phrases.push(phrase(CONTROLLER, if *failed { priority } else { Notice }, text));
        }
        if is_unexpected {
            let result = format!("{}{}", exit_text(*exit_code), reason(": ", ""));
            let text =
                format!("Unexpected result ({result}) was recorded for {action} of {resource} on {node}");
            phrases.push(phrase(SCHEDULER, Warning, text));
        }
        phrases
    }
}

/// In the words of Pacemaker 2.1.
fn exit_text(code: i32) -> &'static str {
    match code {
        0 => "ok",
        2 => "invalid parameter",
        3 => "unimplemented feature",
        4 => "insufficient privileges",
        5 => "not installed",
        6 => "not configured",
        7 => "not running",
        8 => "promoted",
        9 => "promoted (failed)",
        190 => "OCF_DEGRADED",
        191 => "promoted (degraded)",
        _ => "error",
    }
}

fn node_state<'a>(node: &'a str, state: &str, priority: Priority) -> Phrase<'a> {
    let text = format!("Node {node} state is now {state}");
    Phrase { program: CONTROLLER, priority, text, labels: Some(Labels::node(node)) }
}

/// A fencing is logged when it is requested, which may be before any plan.
fn planned(change: &PlannedChange) -> Option<Phrase<'_>> {
    let resource = Some(change.resource.as_str()).filter(|it| !it.is_empty())?;
    let mut verb = change.verb.clone();
    verb.get_mut(..1)?.make_ascii_uppercase();
    let mut nodes = Vec::from_iter(change.from.iter().chain(&change.to).map(String::as_str));
    nodes.dedup();
    let reason = change.reason.as_ref().map(|it| format!("  due to {it}")).unwrap_or_default();
    let blocked = if change.blocked { " (blocked)" } else { "" };
    let text =
        format!("Actions: {verb:<10} {resource}   ( {} ){reason}{blocked} | LogAction", nodes.join(" -> "));
    Some(Phrase {
        program: SCHEDULER,
        priority: Notice,
        text,
        labels: Some(Labels { resource: Some(resource), nodes }),
    })
}

fn fence_request(record: &FenceRecord) -> Vec<Phrase<'static>> {
    let FenceRecord { target, action, client, reason, .. } = record;
    let mut phrases = Vec::new();
    if [DC_CLIENT, EARLY_CLIENT].contains(&client.as_str()) && record.takes_down() {
        phrases.extend([
            phrase(SCHEDULER, Warning, format!("Cluster node {target} will be fenced: {reason}")),
            phrase(SCHEDULER, Warning, format!("Scheduling node {target} for fencing")),
            phrase(
                SCHEDULER,
                Notice,
                format!("Actions: Fence ({action}) {target} '{reason}' | LogNodeActions"),
            ),
            phrase(CONTROLLER, Notice, format!("Requesting fencing ({action}) of node {target}")),
        ]);
    }
    phrases.push(phrase(FENCER, Notice, format!("Client {client} wants to fence ({action}) {target}")));
    phrases
}

fn fence_result(record: &FenceRecord) -> Vec<Phrase<'static>> {
    let FenceRecord { target, action, client, origin, reason, .. } = record;
    let executor = record.executor.as_deref().unwrap_or("the cluster");
    let (priority, was, result) = match record.state {
        FenceState::Failed => (Error, "was not", format!("Error occurred ({reason})")),
        _ => (Notice, "was", "OK".to_owned()),
    };
    let end = format!("{client}@{origin}: {result}");
    let text = format!("Operation '{action}' targeting {target} by {executor} for {end}");
    let mut phrases = vec![phrase(FENCER, priority, text)];
    if record.takes_down() {
        let text = format!("Peer {target} {was} terminated ({action}) by {executor} on behalf of {end}");
        phrases.push(phrase(CONTROLLER, priority, text));
    }
    phrases
}
