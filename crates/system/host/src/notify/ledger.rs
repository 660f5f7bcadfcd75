//! What has been said about each service, and who has got which message.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::incidents::Record;
use crate::Places;

/// A message that cannot be delivered is dropped after so many seconds, or after so many later ones.
const LIFETIME: i64 = 24 * 3600;
const KEPT: usize = 20;

/// What a message says about one service.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub service: String,
    /// `down`, `unknown`, `moved`, `restarted`, `no-failover`, `up` or `resolved`.
    pub event: String,
    /// Where it runs.
    pub nodes: Vec<String>,
    pub summary: String,
    pub cause: String,
    pub advice: String,
    /// What the cluster has done, for how long the service was down, and the output of a failed start. Each may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub recovery: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub downtime: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub error: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// The same in each copy of the message.
    pub id: String,
    /// Epoch seconds.
    pub at: i64,
    pub cluster: String,
    /// The node that has written it.
    pub node: String,
    pub entries: Vec<Entry>,
    /// The names of the receivers that have yet to get it.
    pub pending: BTreeSet<String>,
}

impl Message {
    pub fn subject(&self) -> String {
        let more = match self.entries.len() {
            0 | 1 => String::new(),
            count => format!(" (and {} more)", count - 1),
        };
        format!("[{}] {}{more}", self.cluster, self.entries.first().map_or("", |it| &it.summary))
    }

    pub fn time(&self) -> String {
        jiff::Timestamp::from_second(self.at).unwrap_or_default().to_string()
    }

    /// Services with the same cause share its lines.
    pub fn text(&self) -> String {
        let mut text = String::new();
        for alike in
            self.entries.chunk_by(|one, next| (&one.cause, &one.advice) == (&next.cause, &next.advice))
        {
            text.extend(alike.iter().map(|it| format!("{}.\n", it.summary)));
            let distinct = |line: &dyn Fn(&Entry) -> String| {
                let (lines, mut seen) = (Vec::from_iter(alike.iter().map(line)), BTreeSet::new());
                let parts = lines.iter().flat_map(|it| clauses(it));
                Vec::from_iter(parts.filter(|it| !it.is_empty() && seen.insert(*it))).join("; ")
            };
            let downtime = |it: &Entry| match alike.len() > 1 && !it.downtime.is_empty() {
                true => format!("{}: {}", it.service, it.downtime),
                false => it.downtime.clone(),
            };
            let lines = [
                ("Cause", alike[0].cause.clone()),
                ("Error", distinct(&|it| it.error.clone())),
                ("Recovery", distinct(&|it| it.recovery.clone())),
                ("Downtime", distinct(&downtime)),
                ("What to do", alike[0].advice.clone()),
            ];
            text.extend(
                lines.iter().filter(|it| !it.1.is_empty()).map(|(title, line)| format!("{title}: {line}\n")),
            );
            text.push('\n');
        }
        text + &format!("Cluster {}, as seen by {} at {}", self.cluster, self.node, self.time())
    }
}

/// Splits at each semicolon outside of parentheses.
fn clauses(text: &str) -> impl Iterator<Item = &str> {
    let mut depth = 0_usize;
    let ends = move |it: char| {
        depth = (depth + usize::from(it == '(')).saturating_sub(usize::from(it == ')'));
        it == ';' && depth == 0
    };
    text.split(ends).map(str::trim)
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ledger {
    pub records: BTreeMap<String, Record>,
    /// The oldest first.
    pub messages: Vec<Message>,
}

pub(super) fn path(places: &Places) -> PathBuf {
    places.state().join("notify-ledger-1.json")
}

impl Ledger {
    /// Gives the receivers that the other host knows to have got a message.
    pub fn merge(&mut self, other: &Ledger, now: i64) -> BTreeSet<String> {
        for (name, record) in &other.records {
            let merged = self.records.get(name).map_or_else(|| record.clone(), |known| known.merged(record));
            self.records.insert(name.clone(), merged);
        }
        let mut reached = BTreeSet::new();
        for message in &other.messages {
            match self.messages.iter_mut().find(|it| it.id == message.id) {
                Some(known) => {
                    reached.extend(&known.pending - &message.pending);
                    known.pending = &known.pending & &message.pending;
                }
                None => self.messages.push(message.clone()),
            }
        }
        self.prune(now);
        reached
    }

    /// A host that sees the whole cluster withdraws each "may be down" that is still waiting, which would read like a new fault.
    pub fn withdraw_doubts(&mut self) {
        let doubts = self.messages.iter_mut().filter(|it| it.entries.iter().all(|it| it.event == "unknown"));
        doubts.for_each(|it| it.pending.clear());
    }

    pub fn prune(&mut self, now: i64) {
        self.messages.sort_by(|one, other| (one.at, &one.id).cmp(&(other.at, &other.id)));
        self.messages.retain(|it| now - it.at < LIFETIME);
        self.messages.drain(..self.messages.len().saturating_sub(KEPT));
        self.records.retain(|_, it| !it.is_removed || now - it.changed < LIFETIME);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_with_one_cause_share_its_lines() {
        let entry = |name: &str| Entry {
            service: name.into(),
            summary: format!("{name} has moved"),
            cause: "n1 was lost".into(),
            recovery: format!("n1 fenced; {name} started on n2"),
            downtime: "9 s".into(),
            ..Entry::default()
        };
        let (id, cluster, node, entries) =
            ("1".into(), "c".into(), "n2".into(), vec![entry("a"), entry("b")]);
        let text = Message { id, at: 0, cluster, node, entries, pending: BTreeSet::new() }.text();
        let expected = "a has moved.\nb has moved.\nCause: n1 was lost\nRecovery: n1 fenced; a started on n2; b started on n2\nDowntime: a: 9 s; b: 9 s\n\n";
        assert!(text.starts_with(expected), "{text}");
    }

    #[test]
    fn a_line_is_not_split_within_parentheses() {
        assert_eq!(Vec::from_iter(clauses("a (b; c); d); e")), ["a (b; c)", "d)", "e"]);
    }

    #[test]
    fn only_a_message_that_knows_nothing_is_withdrawn() {
        let message = |events: &[&str]| Message {
            id: String::new(),
            at: 0,
            cluster: String::new(),
            node: String::new(),
            entries: events.iter().map(|it| Entry { event: (*it).into(), ..Entry::default() }).collect(),
            pending: ["a".to_owned()].into(),
        };
        let messages = vec![message(&["unknown"]), message(&["down", "unknown"]), message(&["moved"])];
        let mut ledger = Ledger { messages, ..Ledger::default() };
        ledger.withdraw_doubts();
        assert_eq!(Vec::from_iter(ledger.messages.iter().map(|it| it.pending.len())), [0, 1, 1]);
    }

    #[test]
    fn a_message_is_delivered_once_any_host_has_done_that() {
        let ledger = |pending: &[&str]| {
            let pending = pending.iter().map(|it| (*it).to_owned()).collect();
            let message = Message {
                id: "1".into(),
                at: 0,
                cluster: "c".into(),
                node: "n".into(),
                entries: Vec::new(),
                pending,
            };
            Ledger { messages: vec![message], ..Ledger::default() }
        };
        let mut own = Ledger::default();
        assert!(own.merge(&ledger(&["a", "b"]), 1).is_empty());
        assert_eq!(own.merge(&ledger(&["b"]), 1), ["a".to_owned()].into());
        own.merge(&ledger(&["a", "b"]), 1);
        assert_eq!(own, ledger(&["b"]));
        own.prune(LIFETIME);
        assert!(own.messages.is_empty());
    }
}
