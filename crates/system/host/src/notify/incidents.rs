//! Decides when a service deserves a message. It does no IO, and all times are epoch seconds.
//!
//! A change is announced once it has lasted a little. An incident ends after a calm period, which grows if its cause keeps coming
//! back. Within an incident, each further message needs a state that has lasted longer.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Entry;

/// How long a state must last: after a fault, without a visible fault, and for a node that cannot know the whole cluster.
const DELAY: i64 = 8;
const SOFT_DELAY: i64 = 120;
const PARTIAL_DELAY: i64 = 20;

/// The first message waits no longer than this for a service that never settles.
const MAX_FIRST_DELAY: i64 = 45;

/// An incident has so many messages before the delays grow, besides the last one.
const PROMPT_MESSAGES: u32 = 2;

const CALM: i64 = 20;
const MAX_DELAY: i64 = 600;

/// A cause that returns within this time makes the next incident last longer.
const MEMORY: i64 = 1800;

const SEE_INCIDENTS: &str = "'systole incidents' shows what has happened";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Condition {
    #[default]
    Up,
    NoFailover,
    Down,
    /// The node that watches has no quorum or no current view.
    Unknown,
    /// It is disabled or in maintenance, or its nodes were taken out of service.
    Planned,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Trouble {
    /// The same for each recurrence.
    pub key: String,
    pub text: String,
    pub advice: String,
}

impl Trouble {
    /// For a message at a time when its advice no longer applies. That does not prove that the fault has ended.
    fn past(&self) -> Trouble {
        Trouble {
            key: self.key.clone(),
            text: format!("{} (at that time)", self.text),
            advice: SEE_INCIDENTS.to_owned(),
        }
    }
}

/// A service, as `status` assesses it now.
#[derive(Debug, Clone, Default)]
pub struct Observed {
    pub name: String,
    pub condition: Condition,
    pub hosts: Vec<String>,
    /// The start or promotion of its copy; 0 if a probe has found that. `None` for several, of which one can restart without an outage.
    pub started: Option<i64>,
    /// It is known that it can fail over.
    pub is_ready: bool,
    /// Why the condition is not [`Condition::Up`].
    pub trouble: Option<Trouble>,
    /// A fault is behind that, and not a clean shutdown or a start in progress.
    pub is_fault: bool,
    /// The time and the description of its last failure.
    pub failure: Option<(i64, Trouble)>,
}

impl Observed {
    /// A task of a service, such as `db/wal-archiving`, which can fail while the service is up. It has messages of its own, and no hosts.
    /// `trouble` is the reason why it is down; without one, `is_known` says whether it is known to work.
    pub fn task(service: &str, task: &str, trouble: Option<Trouble>, is_known: bool) -> Observed {
        let condition = match trouble {
            Some(_) => Condition::Down,
            None if is_known => Condition::Up,
            None => Condition::Planned,
        };
        let name = format!("{service}/{task}");
        Observed { name, condition, is_fault: trouble.is_some(), trouble, ..Observed::default() }
    }
}

/// Whether this is the name of an [`Observed::task`]. The id of a resource has no slash.
pub(super) fn is_task(name: &str) -> bool {
    name.contains('/')
}

/// What is known about the nodes.
#[derive(Debug, Clone, Default)]
pub struct Nodes {
    /// The faults that they have now.
    pub faults: BTreeMap<String, Trouble>,
    /// The time and the description of each one's last fencing.
    pub fencings: BTreeMap<String, (i64, Trouble)>,
    /// An administrator is at work: a node is in standby or was shut down, or the configuration has just changed.
    pub has_planned_work: bool,
}

/// What the receivers have been told about a service. The greater one is the later.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    pub(super) changed: i64,
    version: u64,
    pub(super) is_removed: bool,
    condition: Condition,
    hosts: Vec<String>,
    /// A later start shows an outage that no node has watched. `None` unless it has run since it was added or enabled.
    started: Option<i64>,
    /// Failures and fencings up to this time are known.
    known_until: i64,
    incident: Option<Incident>,
    /// The keys of recent incidents, with the times of their ends.
    past: Vec<(String, i64)>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Incident {
    keys: Vec<String>,
    sent: u32,
    last_sent: i64,
    /// The node that the service has left.
    left: Option<String>,
    /// Its messages so far leave something open.
    needs_end: bool,
}

/// What has happened to a service since its last message. It is lost when another node takes over.
#[derive(Debug, Default)]
struct Pending {
    state: (Condition, Vec<String>),
    stable_since: i64,
    news_since: Option<i64>,
    /// The time of the last failure that was counted.
    failed_at: i64,
    interruptions: u32,
    trouble: Option<Trouble>,
    /// Since when it is up, and the node that it has left is well.
    calm_since: Option<i64>,
}

#[derive(Debug, Default)]
pub struct Tracker(BTreeMap<String, Pending>);

fn doubled(seconds: i64, times: u32) -> i64 {
    (seconds << times.min(10)).min(MAX_DELAY)
}

impl Tracker {
    /// The entries of one message; none if there is nothing to say.
    pub fn step(
        &mut self,
        records: &mut BTreeMap<String, Record>,
        services: &[Observed],
        nodes: &Nodes,
        now: i64,
    ) -> Vec<Entry> {
        let before = records.clone();
        let is_gone = |name: &String| services.iter().all(|it| it.name != *name);
        self.0.retain(|name, _| !is_gone(name));
        records.iter_mut().filter(|it| is_gone(it.0)).for_each(|it| it.1.is_removed = true);
        let mut cases = Vec::new();
        for seen in services {
            let known = records.remove(&seen.name).filter(|it| !it.is_removed);
            let record = known.unwrap_or_else(|| Record {
                hosts: seen.hosts.clone(),
                known_until: now,
                ..Record::default()
            });
            let pending = self
                .0
                .remove(&seen.name)
                .unwrap_or_else(|| Pending { stable_since: now, ..Pending::default() });
            let mut case = Case { record, pending, seen, nodes, now };
            case.observe();
            cases.push(case);
        }
        // services with one fault share a message, even if they have settled a few seconds apart
        let slack = if cases.iter().any(|it| it.is_due(0) || it.is_over(0)) { DELAY - 2 } else { 0 };
        let mut entries = Vec::new();
        for mut case in cases {
            if case.is_due(slack) {
                entries.push(case.announce());
            } else if case.is_over(slack) {
                entries.extend(case.close());
            }
            records.insert(case.seen.name.clone(), case.record);
            self.0.insert(case.seen.name.clone(), case.pending);
        }
        for (name, record) in records.iter_mut().filter(|(name, it)| before.get(*name) != Some(it)) {
            let old = before.get(name);
            (record.changed, record.version) =
                (now.max(old.map_or(0, |it| it.changed)), old.map_or(0, |it| it.version) + 1);
        }
        entries.sort_by_key(|it| (it.event != "down", it.event == "resolved", it.cause.clone()));
        entries
    }
}

struct Case<'a> {
    record: Record,
    pending: Pending,
    seen: &'a Observed,
    nodes: &'a Nodes,
    now: i64,
}

impl Case<'_> {
    fn has_moved(&self) -> bool {
        let (old, new) = (&self.record.hosts, &self.seen.hosts);
        !old.is_empty() && !new.is_empty() && !old.iter().any(|it| new.contains(it))
    }

    /// The fencing of one of these nodes that no message has covered.
    fn fencing<'n>(&self, mut nodes: impl Iterator<Item = &'n String>) -> Option<&Trouble> {
        nodes
            .find_map(|it| self.nodes.fencings.get(it).filter(|it| it.0 > self.record.known_until))
            .map(|it| &it.1)
    }

    fn observe(&mut self) {
        let (seen, now) = (self.seen, self.now);
        let state = (seen.condition, seen.hosts.clone());
        let goes_down =
            seen.condition == Condition::Down && seen.is_fault && self.pending.state.0 != Condition::Down;
        let failure =
            seen.failure.as_ref().filter(|it| it.0 > self.record.known_until.max(self.pending.failed_at));
        if state != self.pending.state || failure.is_some() {
            (self.pending.state, self.pending.stable_since) = (state, now);
        }
        if let Some((at, trouble)) = failure {
            (self.pending.failed_at, self.pending.trouble) = (*at, Some(trouble.clone()));
            self.pending.interruptions += 1;
        } else if goes_down && self.record.condition != Condition::Down && !is_task(&seen.name) {
            self.pending.interruptions = self.pending.interruptions.max(1);
        }
        let is_away = self.has_moved() || seen.condition == Condition::Down;
        let of_old_host = || {
            self.fencing(self.record.hosts.iter()).or(self
                .record
                .hosts
                .iter()
                .find_map(|it| self.nodes.faults.get(it)))
        };
        let trouble = match seen.condition {
            Condition::Down | Condition::Unknown if seen.is_fault => seen.trouble.as_ref(),
            _ => is_away.then(of_old_host).flatten(),
        };
        // the failure itself says more than the recovery from it
        let failure = seen.failure.as_ref().filter(|it| it.0 > self.record.known_until).map(|it| &it.1.key);
        if let Some(trouble) = trouble.filter(|it| Some(&it.key) != failure).cloned() {
            self.pending.trouble = Some(trouble);
        }
        self.observe_start();
        let is_quiet = self.pending.trouble.is_none() && self.pending.interruptions == 0;
        // a planned move is no news
        if is_quiet && !seen.hosts.is_empty() && (!self.has_moved() || self.nodes.has_planned_work) {
            self.record.hosts.clone_from(&seen.hosts);
        }
        let differs = seen.condition != self.record.condition && seen.condition != Condition::Planned;
        let has_news = differs || self.has_moved() || self.pending.interruptions > 0;
        self.pending.news_since = self.pending.news_since.or(Some(now)).filter(|_| has_news);
        if !has_news {
            self.pending.trouble = None;
        }
        let left = self.record.incident.as_ref().and_then(|it| it.left.as_ref());
        let is_calm = self.is_well() && left.is_none_or(|it| !self.nodes.faults.contains_key(it));
        self.pending.calm_since =
            is_calm.then(|| self.pending.calm_since.unwrap_or(now).max(self.pending.stable_since));
    }

    fn observe_start(&mut self) {
        let seen = self.seen;
        if seen.hosts.is_empty() {
            self.record.started.take_if(|_| seen.condition == Condition::Planned);
            return;
        }
        let is_new = std::mem::replace(&mut self.record.started, seen.started)
            .is_some_and(|it| Some(it) < seen.started);
        let is_reported = matches!(self.record.condition, Condition::Down | Condition::Unknown);
        if is_new && !is_reported && (self.pending.trouble.is_some() || !self.nodes.has_planned_work) {
            self.pending.interruptions = self.pending.interruptions.max(1);
        }
    }

    /// Whether it describes an event, or a state that still holds.
    fn still_applies(&self, trouble: &Trouble) -> bool {
        let events = self.nodes.fencings.values().chain(&self.seen.failure).map(|it| &it.1);
        let mut all = events.chain(self.nodes.faults.values()).chain(&self.seen.trouble);
        all.any(|it| it.key == trouble.key && it.advice == trouble.advice)
    }

    /// Planned work does not end the lack of a standby.
    fn is_well(&self) -> bool {
        self.seen.condition == Condition::Up
            || self.seen.condition == Condition::Planned
                && self.seen.hosts.is_empty()
                && !is_task(&self.seen.name)
    }

    fn trouble(&self) -> Trouble {
        let unknown = || Trouble {
            key: "unknown".to_owned(),
            text: "unknown".to_owned(),
            advice: SEE_INCIDENTS.to_owned(),
        };
        let past = self
            .pending
            .trouble
            .as_ref()
            .map(|it| if self.still_applies(it) { it.clone() } else { it.past() });
        let (past, present) = (past.as_ref(), self.seen.trouble.as_ref());
        let is_down = matches!(self.seen.condition, Condition::Down | Condition::Unknown);
        match (past, present) {
            (_, Some(present)) if is_down => present.clone(),
            (Some(past), Some(present)) if !past.text.contains(&present.text) => Trouble {
                text: format!("{}; {}", past.text, present.text),
                advice: present.advice.clone(),
                key: past.key.clone(),
            },
            _ => past.or(present).cloned().unwrap_or_else(unknown),
        }
    }

    /// The messages of the incident that count against the next one.
    fn recent_messages(&self) -> u32 {
        let key = self.trouble().key;
        let counts = |it: &&Incident| {
            self.now - it.last_sent < MAX_DELAY + 60
                || self.pending.interruptions > 1 && it.keys.contains(&key)
        };
        let sent = self.record.incident.as_ref().filter(counts).map_or(0, |it| it.sent);
        let is_new_outage = self.seen.condition == Condition::Down
            && self.record.incident.iter().all(|it| !it.keys.contains(&key));
        if is_new_outage { sent.min(1) } else { sent }
    }

    fn is_due(&self, slack: i64) -> bool {
        let Some(since) = self.pending.news_since else { return false };
        let (sent, condition) = (self.recent_messages(), self.seen.condition);
        if is_task(&self.seen.name) && condition != Condition::Down {
            return false;
        }
        if self.is_well() && self.record.incident.is_some() {
            // the last message covers it, unless the service has come back, or has new trouble
            let is_new =
                self.pending.trouble.as_ref().is_some_and(|trouble| {
                    self.record.incident.iter().all(|it| !it.keys.contains(&trouble.key))
                });
            if !is_new && !self.has_moved() {
                return false;
            }
        }
        let is_certain = self.seen.is_fault
            || self.pending.trouble.is_some()
            || self.pending.interruptions > 0
            || self.fencing(self.nodes.fencings.keys()).is_some();
        let delay = match condition {
            Condition::Unknown => PARTIAL_DELAY,
            Condition::Down if sent >= PROMPT_MESSAGES && is_certain => 30,
            _ if sent >= PROMPT_MESSAGES => doubled(60, sent - PROMPT_MESSAGES),
            Condition::Down | Condition::NoFailover if !is_certain && condition > self.record.condition => {
                SOFT_DELAY
            }
            _ => DELAY - slack,
        };
        let repeats_down = condition == Condition::Down && self.record.condition == Condition::Down;
        !repeats_down
            && (self.now - self.pending.stable_since >= delay
                || sent == 0 && is_certain && self.now - since >= MAX_FIRST_DELAY)
    }

    fn is_over(&self, slack: i64) -> bool {
        let Some((incident, since)) = self.record.incident.as_ref().zip(self.pending.calm_since) else {
            return false;
        };
        let repeats = self
            .record
            .past
            .iter()
            .filter(|it| self.now - it.1 < MEMORY && incident.keys.contains(&it.0))
            .count() as u32;
        let unrest = repeats.saturating_sub(1)
            + self.pending.interruptions
            + incident.sent.saturating_sub(PROMPT_MESSAGES);
        self.now - since.max(incident.last_sent) >= doubled(CALM, unrest) - slack
    }

    fn entry(&self, event: &str, summary: String, trouble: Trouble) -> Entry {
        let Observed { name, hosts, .. } = self.seen;
        Entry {
            service: name.clone(),
            event: event.to_owned(),
            nodes: hosts.clone(),
            summary,
            cause: trouble.text,
            advice: trouble.advice,
        }
    }

    fn times(&self) -> String {
        match self.pending.interruptions {
            0 | 1 => String::new(),
            count => format!(" (it has failed {count} times since the last message)"),
        }
    }

    /// The receivers know the present state.
    fn settle(&mut self) {
        let (seen, record) = (self.seen, &mut self.record);
        record.condition = if seen.condition == Condition::Planned { Condition::Up } else { seen.condition };
        record.known_until = self.now.max(self.pending.failed_at);
        if !seen.hosts.is_empty() {
            record.hosts.clone_from(&seen.hosts);
        }
        (self.pending.news_since, self.pending.interruptions, self.pending.trouble) = (None, 0, None);
    }

    fn announce(&mut self) -> Entry {
        let (Observed { name, condition, .. }, hosts) = (self.seen, self.seen.hosts.join(", "));
        let was_out = matches!(self.record.condition, Condition::Down | Condition::Unknown);
        let (event, what) = match condition {
            Condition::Down => ("down", "is down".to_owned()),
            Condition::Unknown => ("unknown", "may be down".to_owned()),
            _ if self.has_moved() => {
                ("moved", format!("has moved from {} to {hosts}", self.record.hosts.join(", ")))
            }
            _ if hosts.is_empty() => ("down", "has failed, and is now stopped on purpose".to_owned()),
            _ if was_out => ("up", format!("is up again on {hosts}")),
            _ if self.pending.interruptions > 0 => {
                ("restarted", format!("was interrupted, and runs again on {hosts}"))
            }
            Condition::NoFailover => ("no-failover", format!("runs on {hosts}")),
            _ => ("up", format!("is up on {hosts}")),
        };
        let caveat = if *condition == Condition::NoFailover { ", but cannot fail over" } else { "" };
        let (trouble, sent) = (self.trouble(), self.recent_messages());
        let left = self.record.hosts.first().filter(|_| self.has_moved()).cloned();
        let entry = self.entry(event, format!("{name} {what}{caveat}{}", self.times()), trouble.clone());
        let incident = self.record.incident.get_or_insert_default();
        incident.needs_end |= event != "restarted" || *condition != Condition::Up;
        (incident.sent, incident.last_sent, incident.left) =
            (sent + 1, self.now, left.or(incident.left.take()));
        if !incident.keys.contains(&trouble.key) && incident.keys.len() < 16 {
            incident.keys.push(trouble.key);
        }
        self.settle();
        entry
    }

    fn close(&mut self) -> Option<Entry> {
        let (incident, now) = (self.record.incident.take()?, self.now);
        self.record.past.retain(|it| now - it.1 < MEMORY);
        self.record.past.extend(incident.keys.into_iter().take(1).map(|it| (it, now)));
        let (name, hosts) = (&self.seen.name, self.seen.hosts.join(", "));
        let state = match (hosts.is_empty(), self.seen.is_ready) {
            _ if is_task(name) => "works again".to_owned(),
            (true, _) => "is stopped on purpose".to_owned(),
            (false, true) => format!("is up on {hosts}, and can fail over"),
            (false, false) => format!("is up on {hosts}"),
        };
        let entry =
            self.entry("resolved", format!("Resolved: {name} {state}{}", self.times()), Trouble::default());
        let is_worth_it = incident.needs_end || self.pending.interruptions > 0;
        self.settle();
        is_worth_it.then_some(entry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each step is `SECONDS CONDITION HOST [WORD...]`; `failed` is a failure at its beginning, `fault` one of the node n1, and `takeover` a
    /// new tracker. With `restarted`, the service has a later start.
    fn entries(steps: &str) -> Vec<Entry> {
        let (mut tracker, mut records, mut now, mut failure, mut sent) =
            (Tracker::default(), BTreeMap::new(), 1000, None, Vec::new());
        let trouble =
            |key: &str| Trouble { key: key.to_owned(), text: key.to_owned(), advice: String::new() };
        for step in ["10 up n1"].into_iter().chain(steps.split(", ")) {
            let words = Vec::from_iter(step.split(' '));
            let has = |word: &str| words.contains(&word);
            let conditions = [
                ("lone", Condition::NoFailover),
                ("down", Condition::Down),
                ("unknown", Condition::Unknown),
                ("planned", Condition::Planned),
            ];
            let condition = conditions.iter().find(|it| has(it.0)).map_or(Condition::Up, |it| it.1);
            failure = has("failed").then(|| (now, trouble("failure"))).or(failure);
            tracker = if has("takeover") { Tracker::default() } else { tracker };
            let seen = Observed {
                name: "web".to_owned(),
                condition,
                hosts: Vec::from_iter(Some(words[2].to_owned()).filter(|it| it != "-")),
                started: Some(has("restarted").into()),
                is_ready: condition == Condition::Up,
                trouble: (condition != Condition::Up).then(|| trouble("n1")),
                is_fault: has("fault") && condition != Condition::Up,
                failure: failure.clone(),
            };
            let faults = BTreeMap::from_iter(has("fault").then(|| ("n1".to_owned(), trouble("n1"))));
            let nodes = Nodes { faults, has_planned_work: has("work"), ..Nodes::default() };
            for _ in 0..words[0].parse().unwrap() {
                sent.extend(tracker.step(&mut records, std::slice::from_ref(&seen), &nodes, now));
                now += 1;
            }
        }
        sent
    }

    fn events(steps: &str) -> String {
        Vec::from_iter(entries(steps).into_iter().map(|it| it.event)).join(" ")
    }

    #[test]
    fn a_task_is_down_until_it_is_known_to_work() {
        let summaries = |steps: &[(i64, &str)]| {
            let (mut tracker, mut records, mut sent) = (Tracker::default(), BTreeMap::new(), Vec::new());
            let states = steps.iter().flat_map(|(seconds, state)| (0..*seconds).map(|_| *state));
            for (now, state) in (1000..).zip(states) {
                let trouble = (state == "fails").then(Trouble::default);
                let task = Observed::task("db", "backup", trouble, state == "works");
                sent.extend(tracker.step(&mut records, &[task], &Nodes::default(), now));
            }
            Vec::from_iter(sent.into_iter().map(|it| it.summary))
        };
        assert!(summaries(&[(60, "works"), (3, "fails"), (60, "works"), (60, "unknown")]).is_empty());
        let outage = [(60, "fails"), (900, "unknown"), (5, "works"), (60, "fails"), (60, "works")];
        assert_eq!(summaries(&outage[..4]), ["db/backup is down"]);
        assert_eq!(summaries(&outage), ["db/backup is down", "Resolved: db/backup works again"]);
    }

    #[test]
    fn a_new_start_shows_an_outage_that_no_node_has_watched() {
        assert_eq!(events("60 up n1 restarted takeover"), "restarted");
        assert_eq!(events("15 unknown - fault work, 60 up n1 restarted work"), "restarted");
        assert_eq!(events("15 unknown - fault, 60 up n1"), "", "the majority has kept it running");
        assert_eq!(events("60 up n1 restarted work, 60 up n1 restarted"), "");
        assert_eq!(events("900 planned -, 60 up n1 restarted"), "");
        assert_eq!(events("30 down - fault, 30 up n1 restarted"), "down resolved");
    }

    #[test]
    fn a_message_gives_no_advice_for_a_fault_that_is_over() {
        let first = |steps| entries(steps).into_iter().map(|it| [it.cause, it.advice]).next().unwrap();
        assert_eq!(first("4 down - fault, 60 up n1"), ["n1 (at that time)", SEE_INCIDENTS]);
        assert_eq!(first("4 down - fault, 60 up n2 fault"), ["n1", ""]);
        assert_eq!(first("4 down - failed, 60 up n1"), ["failure", ""]);
    }

    #[test]
    fn an_outage_has_a_message_and_an_end() {
        assert_eq!(events("4 down - fault, 900 lone n2 fault, 60 up n2"), "moved resolved");
        assert_eq!(events("60 down - fault, 60 lone n2 fault, 60 up n2"), "down moved resolved");
        assert_eq!(events("900 up n2 fault"), "moved");
        assert_eq!(events("60 lone n1 fault, 60 up n1"), "no-failover resolved");
        assert_eq!(events("60 unknown - fault, 60 up n1"), "unknown resolved");
        assert_eq!(events("1 down - failed, 900 up n1"), "restarted");
        assert_eq!(events("60 up n2"), "moved resolved", "a move without a known cause");
    }

    #[test]
    fn planned_work_is_silent_unless_it_goes_wrong() {
        assert_eq!(
            events(
                "5 down - work, 900 planned n2 work, 60 lone n2 work, 5 down - work, 60 up n1 work, 900 planned -, 9 down -, 60 up n1"
            ),
            ""
        );
        assert_eq!(events("900 lone n1 work"), "no-failover", "the node has not come back");
        assert_eq!(events("5 down - work, 30 down - failed work"), "down");
        assert_eq!(events("30 down - fault, 60 planned -"), "down resolved");
    }

    #[test]
    fn flapping_does_not_flood() {
        for cycle in [
            "2 down - failed, 3 up n1",
            "1 down - failed, 15 up n1",
            "1 down - failed, 40 up n1",
            "15 down - fault, 15 up n1",
            "12 lone n1 fault, 12 up n1",
            "12 up n2 failed, 12 up n1 failed",
        ] {
            let sent = events(&format!("{}, 700 up n1", [cycle; 30].join(", ")));
            assert!(
                (2..=6).contains(&sent.split(' ').count()) && sent.ends_with("resolved"),
                "{cycle}: {sent}"
            );
        }
    }

    #[test]
    fn a_lasting_outage_is_reported_also_while_messages_are_held() {
        let sent =
            events(&format!("{}, 40 down - fault", ["12 up n2 failed, 12 up n1 failed"; 5].join(", ")));
        assert!(sent.ends_with("down"), "{sent}");
    }

    #[test]
    fn another_node_goes_on_without_repeating_or_losing_a_message() {
        assert_eq!(events("30 down - fault, 30 down - fault takeover, 60 up n1 takeover"), "down resolved");
        assert_eq!(events("30 lone n2 fault takeover"), "moved");
    }
}
