//! What a run is told by: the events of all nodes, each once and in few words.

use std::collections::BTreeMap;

use cluster::{Event, EventKind, FenceRecord, FenceState, NodeId, Severity};

use crate::world::World;

/// Operations that are told when they begin.
const TOLD: [&str; 8] =
    ["start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload", "reload-agent"];

/// Makes one story of what all nodes say. Most events are seen by every member: such a one is told when the first speaks
/// of it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Narrator {
    /// How many events were looked at.
    seen: usize,
    /// How often each thing was told.
    told: BTreeMap<String, usize>,
    /// How often each node spoke of it.
    heard: BTreeMap<NodeId, BTreeMap<String, usize>>,
    quorum: BTreeMap<NodeId, bool>,
}

impl Narrator {
    /// What has happened since it was asked last, with the moments.
    pub fn news(&mut self, world: &World) -> Vec<(u64, String)> {
        let mut news = Vec::new();
        for (at, node, event) in world.events.iter().skip(self.seen) {
            let Some(text) = self.text(world, *node, event) else { continue };
            let is_new = self.is_new(*node, &text);
            if let EventKind::Joined { members, .. } = &event.kind
                && is_new
            {
                self.level(world, members, &text, *node);
            }
            if is_new {
                news.push((*at, text));
            }
        }
        self.seen = world.events.len();
        news
    }

    fn is_new(&mut self, node: NodeId, text: &str) -> bool {
        let heard = self.heard.entry(node).or_default().entry(text.to_owned()).or_default();
        *heard += 1;
        let told = self.told.entry(text.to_owned()).or_default();
        let is_new = *heard > *told;
        *told = (*told).max(*heard);
        is_new
    }

    /// All members of a new round have heard what was told before it, whoever was away; from here on they see the same.
    fn level(&mut self, world: &World, members: &[String], round: &str, first: NodeId) {
        let mut before = self.told.clone();
        before.entry(round.to_owned()).and_modify(|count| *count -= 1);
        for id in members.iter().map(|name| world.id(name)).filter(|id| *id != first) {
            self.heard.insert(id, before.clone());
        }
        self.heard.insert(first, self.told.clone());
    }

    fn text(&mut self, world: &World, node: NodeId, event: &Event) -> Option<String> {
        match &event.kind {
            EventKind::View { quorate, .. } => {
                self.quorum.insert(node, *quorate);
                None
            }
            EventKind::Joined { dc, members, .. } => {
                let quorum = if self.quorum.get(&node) == Some(&false) { ", no quorum" } else { "" };
                Some(format!("members {}; DC {dc}{quorum}", members.join(" ")))
            }
            EventKind::ActionStarted { operation, resource: Some(resource), node: Some(node), .. } => {
                TOLD.contains(&operation.as_str()).then(|| format!("{operation} {resource} on {node}"))
            }
            EventKind::OperationDone {
                node, resource, action, interval, status, exit_code, failed, ..
            } => {
                let is_news = action == "monitor" && status == "Done" && (*failed || *interval == 0);
                let how = match (status.as_str(), exit_code) {
                    (_, 0) if is_news => return Some(format!("{resource} was found running on {node}")),
                    (_, 8) if is_news => return Some(format!("{resource} was found promoted on {node}")),
                    _ if !failed => return None,
                    ("Done", 7) => "not running".to_owned(),
                    ("Done", code) => format!("exit code {code}"),
                    (status, _) => status.to_lowercase(),
                };
                Some(format!("{action} {resource} on {node} failed: {how}"))
            }
            EventKind::AttributeChanged { name, node, value, .. } => {
                // times and digests say nothing that is not told already
                let is_told =
                    !name.starts_with('#') && !name.starts_with("last-failure-") && name != "shutdown";
                let value = value.as_deref().unwrap_or_default();
                is_told.then(|| format!("attribute {node} {name}={value}"))
            }
            EventKind::FenceStarted(record) => {
                Some(format!("fence {} ({}), wanted by {}", record.target, record.action, record.client))
            }
            EventKind::Interlock(report) => Some(report.to_string()),
            EventKind::FenceDone(record) => Some(fence_end(record)),
            EventKind::Notice { severity, text, .. } if *severity >= Severity::Warning => {
                Some(text.replace('\n', " "))
            }
            EventKind::Ended { reason } => {
                let name = world.hosts.get(&node).map_or("", |host| &host.name);
                Some(format!("{name} leaves: {reason}"))
            }
            _ => None,
        }
    }
}

fn fence_end(record: &FenceRecord) -> String {
    let target = &record.target;
    match (&record.executor, record.state) {
        (_, FenceState::Failed) => format!("fencing of {target} failed: {}", record.reason),
        (Some(executor), _) => format!("{target} was fenced by {executor}"),
        (None, _) => format!("{target} was fenced"),
    }
}

/// What really runs where: a line for each service, by name.
pub(super) fn status(world: &World) -> Vec<String> {
    let mut places: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (host, active, promoted) in world.services() {
        for resource in active {
            let role = if promoted.contains(resource) { " (promoted)" } else { "" };
            places.entry(resource).or_default().push(format!("{host}{role}"));
        }
    }
    let mut lines =
        Vec::from_iter(places.iter().map(|(resource, nodes)| format!("{resource}: {}", nodes.join(", "))));
    lines.extend(places.is_empty().then(|| "nothing runs".to_owned()));
    let waits = crate::invariants::progress::waits_for_administrator(world).into_iter();
    lines.extend(waits.map(|(_, wait)| format!("waiting: {}. To end that, {}", wait.text, wait.advice())));
    lines
}
