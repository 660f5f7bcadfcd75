//! Decides when a service deserves a message. It does no IO, and all times are epoch seconds.
//!
//! A change is announced once it has lasted a little. An incident ends after a calm period, which grows if its cause keeps coming
//! back. Within an incident, each further message needs a state that has lasted longer, unless a separate fault has interrupted the service.

mod entries;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Entry;
pub use entries::ROLL;

/// How long a state must last: after a fault, without a visible fault, and for a node that cannot know the whole cluster.
const DELAY: i64 = 8;
const SOFT_DELAY: i64 = 120;
const PARTIAL_DELAY: i64 = 20;

/// The first message waits no longer than this for a service that never settles.
const MAX_FIRST_DELAY: i64 = 45;

/// An incident has so many messages before the delays grow, besides the last one.
const PROMPT_MESSAGES: u32 = 2;

/// An incident tells so many faults and moves apart.
const MAX_KEYS: usize = 16;

const CALM: i64 = 20;
const MAX_DELAY: i64 = 600;

/// The end of an incident waits so long for the other services that the same fault has hit, so that one message tells of all.
const JOINT_END: i64 = 120;

/// A cause that returns within this time makes the next incident last longer.
const MEMORY: i64 = 1800;

/// An incident can precede the news that it explains by so long, as when the watching host was lost with it.
const LOOK_BACK: i64 = 600;

/// The key of a failed operation.
pub const FAILURE: &str = "failure";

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

/// What `systole incidents` tells about a service in a period.
#[derive(Debug, Clone, Default)]
pub struct Story {
    pub origin: Origin,
    /// The first failure, or else the first request.
    pub cause: String,
    /// What the cluster has done. Each of these texts may be empty.
    pub recovery: String,
    pub downtime: String,
    /// The unit's or agent's own words after a failed start.
    pub error: String,
    pub advice: String,
    /// An outage has not ended yet.
    pub is_open: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Origin {
    /// Each incident began with a change of the configuration, a standby or a shutdown.
    Request,
    /// The same, or with a node that has joined.
    Join,
    /// A failure, or anything else that nobody has asked for.
    #[default]
    Unplanned,
}

/// The cluster's record.
pub trait History {
    /// About these resources and nodes, from this time on. `None` if the record has no such incident, or cannot be read.
    fn story(&mut self, resources: &[String], nodes: &[String], since: i64) -> Option<Story>;
}

/// A service, as `status` assesses it now.
#[derive(Debug, Clone, Default)]
pub struct Observed {
    pub name: String,
    pub condition: Condition,
    pub hosts: Vec<String>,
    /// The ids of its primitives.
    pub parts: Vec<String>,
    /// The start or promotion of its copy; 0 if a probe has found that. `None` for several, of which one can restart without an outage.
    pub started: Option<i64>,
    /// It is known that it can fail over.
    pub is_ready: bool,
    /// Why the condition is not [`Condition::Up`].
    pub trouble: Option<Trouble>,
    /// A fault is behind that, and not a clean shutdown or a start in progress.
    pub is_fault: bool,
    /// It is down only until a start or promotion has finished.
    pub is_starting: bool,
    /// It is down only because its commits wait for a standby. `systole incidents` has no record of that.
    pub is_blocked: bool,
    pub failure: Option<Failure>,
}

/// The last failure of a service that has not been cleaned up.
#[derive(Debug, Clone)]
pub struct Failure {
    pub at: i64,
    pub resource: String,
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
    pub work: Work,
}

/// What the cluster's records say about planned work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Work {
    #[default]
    None,
    /// A node is out of service, or work has just ended, such as a change of the configuration.
    Recent,
    /// A roll, a drain or a move has not finished.
    Running,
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

impl Record {
    /// The later of two hosts' records. A node that was cut off has missed the moves that the others have told meanwhile, and its
    /// record would have them told again.
    pub(super) fn merged(&self, other: &Record) -> Record {
        let (earlier, later) = (self.min(other), self.max(other));
        let has_missed_move = later.condition == Condition::Unknown
            && earlier.condition != Condition::Unknown
            && earlier.hosts != later.hosts
            && later.started.is_some_and(|it| Some(it) <= earlier.started);
        if !has_missed_move {
            return later.clone();
        }
        // its own message needs an end too
        let incident = earlier.incident.clone().or_else(|| later.incident.clone());
        let incident = incident.map(|it| Incident { needs_end: true, ..it });
        Record { changed: later.changed, version: later.version + 1, incident, ..earlier.clone() }
    }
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
    /// The beginning of an outage whose cause or length no message has told yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    untold_since: Option<i64>,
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
    /// The key of the last fault that was seen.
    fault: Option<String>,
    /// There was planned work while the news arose.
    saw_work: bool,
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
        history: &mut dyn History,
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
            if case.is_due(0) {
                case.excuse(history);
            }
            cases.push(case);
        }
        // services with one fault share a message, even if they have settled a few seconds apart
        let unfinished = cases.iter().filter(|it| !it.is_over(DELAY - 2)).flat_map(Case::open_keys);
        let unfinished = BTreeSet::from_iter(unfinished.cloned());
        let can_end = |it: &Case<'_>, slack| {
            it.is_over(if it.open_keys().iter().any(|key| unfinished.contains(key)) {
                -JOINT_END
            } else {
                slack
            })
        };
        let slack = if cases.iter().any(|it| it.is_due(0) || can_end(it, 0)) { DELAY - 2 } else { 0 };
        let mut entries = Vec::new();
        for mut case in cases {
            if case.is_due(slack) {
                case.excuse(history);
            }
            if case.is_due(slack) {
                entries.push(case.announce(history));
            } else if can_end(&case, slack) {
                case.excuse(history);
                entries.extend(case.close(history));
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

    fn is_interrupted(&self) -> bool {
        self.has_moved() || self.pending.interruptions > 0
    }

    fn observe(&mut self) {
        let (seen, now) = (self.seen, self.now);
        let state = (seen.condition, seen.hosts.clone());
        let goes_down =
            seen.condition == Condition::Down && seen.is_fault && self.pending.state.0 != Condition::Down;
        let failure = seen.failure.as_ref().filter(|it| it.at > self.record.known_until);
        let new_failure = failure.filter(|it| it.at > self.pending.failed_at);
        if state != self.pending.state || new_failure.is_some() {
            (self.pending.state, self.pending.stable_since) = (state, now);
        }
        if let Some(failure) = new_failure {
            (self.pending.failed_at, self.pending.fault) = (failure.at, Some(FAILURE.to_owned()));
            self.pending.interruptions += 1;
        } else if goes_down && self.record.condition != Condition::Down && !is_task(&seen.name) {
            self.pending.interruptions = self.pending.interruptions.max(1);
        }
        let fault = match seen.condition {
            Condition::Down | Condition::Unknown if seen.is_fault => seen.trouble.as_ref(),
            _ => self.fault_of_old_host(),
        };
        if let Some(key) = fault.map(|it| it.key.clone()) {
            self.pending.fault = Some(key);
        }
        self.observe_start();
        if !seen.hosts.is_empty() && !self.is_interrupted() {
            self.record.hosts.clone_from(&seen.hosts);
        }
        self.note_news();
        let left = self.record.incident.as_ref().and_then(|it| it.left.as_ref());
        let is_calm = self.is_well() && left.is_none_or(|it| !self.nodes.faults.contains_key(it));
        self.pending.calm_since =
            is_calm.then(|| self.pending.calm_since.unwrap_or(now).max(self.pending.stable_since));
    }

    fn fault_of_old_host(&self) -> Option<&Trouble> {
        let is_away = self.has_moved() || self.seen.condition == Condition::Down;
        self.record.hosts.iter().find_map(|it| self.nodes.faults.get(it)).filter(|_| is_away)
    }

    fn note_news(&mut self) {
        let condition = self.seen.condition;
        let differs = condition != self.record.condition && condition != Condition::Planned;
        let has_news = differs || self.is_interrupted();
        self.pending.news_since = self.pending.news_since.or(Some(self.now)).filter(|_| has_news);
        self.pending.fault.take_if(|_| !has_news);
        self.pending.saw_work = has_news && self.pending.saw_work || self.nodes.work > Work::None;
    }

    /// The beginning of the period that the next message has to cover.
    fn since(&self) -> i64 {
        self.record.known_until.max(self.pending.news_since.unwrap_or(self.now) - LOOK_BACK)
    }

    /// Forgets a move or a restart that somebody has asked for, unless the receivers have heard of the outage.
    fn excuse(&mut self, history: &mut dyn History) {
        let is_out = |it: Condition| matches!(it, Condition::Down | Condition::Unknown);
        let has_failed = self.pending.failed_at > self.record.known_until;
        if !self.is_interrupted()
            || has_failed
            || is_out(self.seen.condition)
            || is_out(self.record.condition)
        {
            return;
        }
        let is_planned = match history.story(&self.seen.parts, &[], self.since()).map(|it| it.origin) {
            Some(Origin::Request) => true,
            Some(Origin::Unplanned) => false,
            Some(Origin::Join) | None => self.pending.saw_work && self.pending.fault.is_none(),
        };
        if is_planned {
            self.forget_interruptions();
            self.note_news();
        }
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
        if is_new && !is_reported {
            self.pending.interruptions = self.pending.interruptions.max(1);
        }
    }

    /// Planned work does not end the lack of a standby.
    fn is_well(&self) -> bool {
        self.seen.condition == Condition::Up
            || self.seen.condition == Condition::Planned
                && self.seen.hosts.is_empty()
                && !is_task(&self.seen.name)
    }

    /// The same for each recurrence of a fault.
    fn key(&self) -> String {
        let (past, present) = (self.pending.fault.as_ref(), self.seen.trouble.as_ref().map(|it| &it.key));
        let is_down = matches!(self.seen.condition, Condition::Down | Condition::Unknown);
        let key = if is_down { present.or(past) } else { past.or(present) };
        key.map_or("unknown", String::as_str).to_owned()
    }

    /// The same for each move away from the same hosts.
    fn key_of_move(&self) -> Option<String> {
        self.has_moved().then(|| format!("left {}", self.record.hosts.join(" ")))
    }

    /// The messages of the incident that count against the next one.
    fn recent_messages(&self) -> u32 {
        let key = self.key();
        let counts = |it: &&Incident| {
            self.now - it.last_sent < MAX_DELAY + 60
                || self.pending.interruptions > 1 && it.keys.contains(&key)
        };
        let sent = self.record.incident.as_ref().filter(counts).map_or(0, |it| it.sent);
        let is_new = |key: &String| {
            self.record.incident.iter().all(|it| !it.keys.contains(key) && it.keys.len() < MAX_KEYS)
        };
        let is_down = self.seen.condition == Condition::Down;
        let was_running = self.record.condition < Condition::Down;
        match () {
            () if was_running && (is_down || self.is_interrupted()) && is_new(&key) => 0,
            () if was_running && self.key_of_move().is_some_and(|it| is_new(&it)) => sent.min(1),
            () if is_down && is_new(&key) => sent.min(1),
            () => sent,
        }
    }

    fn is_due(&self, slack: i64) -> bool {
        let Some(since) = self.pending.news_since else { return false };
        let (sent, condition) = (self.recent_messages(), self.seen.condition);
        if is_task(&self.seen.name) && condition != Condition::Down {
            return false;
        }
        if self.is_well() && self.record.incident.is_some() {
            // the last message covers it, unless the service has come back, or has new trouble
            let is_known = |key| self.record.incident.iter().any(|it| it.keys.contains(key));
            let is_new = self.pending.fault.as_ref().is_some_and(|it| !is_known(it));
            if !is_new && !self.has_moved() {
                return false;
            }
        }
        let is_certain = self.seen.is_fault
            || self.pending.fault.is_some()
            || self.is_interrupted() && condition != Condition::Down
            || self.pending.interruptions > 0;
        let delay = match condition {
            Condition::Unknown => PARTIAL_DELAY,
            Condition::Down if is_certain && (sent >= PROMPT_MESSAGES || self.seen.is_starting) => 30,
            // any change of the configuration counts as recent work
            Condition::Down if !is_certain && self.seen.is_blocked && self.nodes.work < Work::Running => 30,
            _ if sent >= PROMPT_MESSAGES => doubled(60, sent - PROMPT_MESSAGES),
            Condition::NoFailover if !is_certain && self.nodes.work == Work::Running => MAX_DELAY,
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

    /// The keys of its incident, if a message has to report the end.
    fn open_keys(&self) -> &[String] {
        self.record.incident.as_ref().filter(|it| it.needs_end).map_or(&[], |it| &it.keys)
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

    /// The receivers know the present state.
    fn settle(&mut self) {
        let condition = self.seen.condition;
        self.record.condition = if condition == Condition::Planned { Condition::Up } else { condition };
        self.forget_interruptions();
        self.pending.news_since = None;
    }

    fn forget_interruptions(&mut self) {
        self.record.known_until = self.now.max(self.pending.failed_at);
        if !self.seen.hosts.is_empty() {
            self.record.hosts.clone_from(&self.seen.hosts);
        }
        (self.pending.interruptions, self.pending.fault) = (0, None);
    }
}
