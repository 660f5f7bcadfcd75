//! The journal: what happened on this node, kept in memory for those who watch, with texts for people.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use api::{Event, PlanTimes, Severity};
use cluster::event::{DaemonEnd, Position, Start, Topic};
use cluster::{Asker, EventKind, Sight};
use platform::zone::now_ms;
use tokio::sync::{Notify, watch};

use crate::event_log::Quota;
use crate::logging::{Phrases, log_event};

/// Entries that are kept for late readers.
const KEPT: usize = 10_000;

/// Entries of one node. Writers never wait for readers; a reader that is too late finds a gap.
pub(crate) struct Journal {
    node: String,
    entries: Mutex<VecDeque<Arc<Entry>>>,
    newest: watch::Sender<u64>,
    new_reader: Notify,
    plans: Mutex<PlanClock>,
    phrases: Mutex<Phrases>,
    configurations: AtomicU64,
}

/// Measures plans from their announcement until the cluster is settled or the next plan takes over.
#[derive(Default)]
struct PlanClock {
    begun_ms: Option<u64>,
    times: PlanTimes,
}

impl PlanClock {
    fn note(&mut self, kind: &EventKind, at_ms: u64) {
        let next = match kind {
            EventKind::Planned { actions, .. } => (*actions > 0).then_some(at_ms),
            EventKind::Settled => None,
            _ => return,
        };
        if let Some(begun) = std::mem::replace(&mut self.begun_ms, next) {
            let last_ms = at_ms.saturating_sub(begun);
            self.times =
                PlanTimes { count: self.times.count + 1, total_ms: self.times.total_ms + last_ms, last_ms };
        }
    }
}

/// An entry as it is kept. What only readers want is made when one comes.
pub(crate) struct Entry {
    pub sequence: u64,
    time_ms: u64,
    severity: Severity,
    kind: &'static str,
    content: Content,
    /// An entry of the daemon itself has that of the node's last event. A remote host has none.
    position: Option<Arc<Position>>,
}

enum Content {
    /// Of the daemon itself.
    Text(String),
    /// Another node has sent events that this one missed.
    Received {
        from: String,
        count: usize,
    },
    Stale(api::StaleView),
    /// The view was stale for so many seconds.
    CurrentAgain(u64),
    /// The last entry of a daemon.
    Stopped {
        code: i32,
        reason: String,
    },
    PlanInput {
        transition: u64,
        file: String,
    },
    Event {
        kind: EventKind,
        why: Option<String>,
    },
}

impl Content {
    /// An event of the node, without the value of a secret attribute. Passwords in URLs are masked in its texts.
    fn event(mut kind: EventKind, why: Option<String>) -> Content {
        if let EventKind::AttributeChanged { name, value: Some(value), .. } = &mut kind
            && api::sounds_secret(name)
        {
            api::MASKED.clone_into(value);
        }
        Content::Event { kind, why }
    }

    fn is_plan(&self) -> bool {
        matches!(self, Content::Event { kind: EventKind::Planned { .. }, .. })
    }

    fn is_evidence(&self) -> bool {
        matches!(self, Content::Event { kind: EventKind::Notice { topic: Some(Topic::Evidence), .. }, .. })
    }

    fn message(&self) -> String {
        let text = match self {
            Content::Text(text) => text.clone(),
            Content::Stale(it) => it.text.clone(),
            Content::CurrentAgain(seconds) => {
                format!("this node hears the cluster again; its view was stale for about {seconds} s")
            }
            Content::Stopped { code, reason } => format!("the daemon stops with exit code {code}: {reason}"),
            Content::Received { from, count } => format!("missed events received from {from}: {count}"),
            Content::PlanInput { transition, file } => {
                format!("the input of transition {transition} is {file}")
            }
            Content::Event { kind, why: Some(why) } => format!("{} ({why})", words(kind)),
            Content::Event { kind, why: None } => words(kind),
        };
        api::mask_urls(&text).into_owned()
    }

    fn fields(&self) -> BTreeMap<String, String> {
        if let Content::PlanInput { transition, file } = self {
            return [("transition".to_owned(), transition.to_string()), ("file".to_owned(), file.clone())]
                .into();
        }
        if let Content::Stopped { code, reason } = self {
            let (end, reason) = (crate::event_log::end_of(*code), api::mask_urls(reason));
            return fields(
                &serde_json::json!({ "what": "stopped", "exit_code": code, "end": end, "reason": reason }),
            );
        }
        if let Content::Stale(api::StaleView { seconds, .. }) | Content::CurrentAgain(seconds) = self {
            let what = if matches!(self, Content::Stale(_)) { "view_stale" } else { "view_current" };
            return fields(&serde_json::json!({ "what": what, "seconds": seconds }));
        }
        if let Content::Received { .. } = self {
            return [("what".to_owned(), "events_received".to_owned())].into();
        }
        let Content::Event { kind, why } = self else { return BTreeMap::new() };
        let mut fields = fields(kind);
        fields.extend(why.clone().map(|why| ("why".to_owned(), why)));
        fields.values_mut().for_each(|text| *text = api::mask_urls(text).into_owned());
        fields
    }
}

/// A plan that another one replaces keeps only its first lines: a large cluster starts with many plans of thousands of them.
fn shorten_last_plan(entries: &mut VecDeque<Arc<Entry>>) {
    const LINES: usize = 200;
    let last = entries.iter_mut().rfind(|entry| entry.content.is_plan()).and_then(Arc::get_mut);
    if let Some(Entry { content: Content::Event { kind: EventKind::Planned { summary, .. }, .. }, .. }) = last
        && summary.len() > LINES
    {
        *summary = [&summary[..LINES], &[format!("and {} more", summary.len() - LINES)]].concat();
    }
}

impl Entry {
    /// Successful monitors, and attributes that the scheduler does not read, are too many to store.
    fn is_notable(&self) -> bool {
        let Content::Event { kind, .. } = &self.content else { return true };
        match kind {
            EventKind::ActionStarted { operation, .. } => operation != "monitor",
            EventKind::OperationDone { action, interval, failed, .. } => {
                *failed || action != "monitor" || *interval == 0
            }
            EventKind::AttributeChanged { decisive, .. } => *decisive,
            _ => self.severity > Severity::Debug,
        }
    }

    /// Whether readers may be allowed to know other things after it than before.
    pub(crate) fn may_change_rights(&self) -> bool {
        let Content::Event { kind, .. } = &self.content else { return false };
        matches!(kind, EventKind::CibChanged { configuration: true, .. } | EventKind::Joined { .. })
    }

    fn event(&self, node: &str, content: &Content) -> Event {
        let mut fields = content.fields();
        if let Some(it) = &self.position {
            let uptime = matches!(content, Content::Event { .. }).then_some(it.uptime_ms);
            fields.extend(self::fields(&serde_json::json!({
                "incarnation": it.incarnation,
                "view_id": format!("{:x}", it.view),
                "delivery": it.delivery,
                "uptime_ms": uptime,
            })));
        }
        Event {
            sequence: self.sequence,
            time_ms: self.time_ms,
            node: node.to_owned(),
            severity: self.severity,
            kind: self.kind.to_owned(),
            message: content.message(),
            fields,
        }
    }
}

/// An event of this node as its journal would show it.
pub fn describe(node: &str, event: cluster::Event) -> Event {
    let entry = entry_of(event);
    entry.event(node, &entry.content)
}

/// The same, if the daemon would store it.
pub fn describe_if_stored(node: &str, event: cluster::Event) -> Option<Event> {
    let entry = entry_of(event);
    entry.is_notable().then(|| entry.event(node, &entry.content))
}

fn entry_of(event: cluster::Event) -> Entry {
    let ((severity, kind), time_ms) = (class(&event.kind), u64::try_from(event.at).unwrap_or(0));
    let (content, position) = (Content::event(event.kind, event.why), event.position.map(Arc::new));
    Entry { sequence: event.id.0, time_ms, severity, kind, content, position }
}

impl Journal {
    pub(crate) fn new(node: &str) -> Journal {
        Journal {
            node: node.to_owned(),
            entries: Mutex::default(),
            newest: watch::Sender::new(0),
            new_reader: Notify::new(),
            plans: Mutex::default(),
            phrases: Mutex::new(Phrases::new(node)),
            configurations: AtomicU64::new(0),
        }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Arc<Entry>>> {
        self.entries.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Number of the newest entry; changes when one is added.
    pub(crate) fn watch(&self) -> watch::Receiver<u64> {
        self.new_reader.notify_one();
        self.newest.subscribe()
    }

    /// Waits until somebody follows the journal.
    pub(crate) async fn followed(&self) {
        while self.newest.is_closed() {
            self.new_reader.notified().await;
        }
    }

    /// Waits until nobody does.
    pub(crate) async fn unfollowed(&self) {
        self.newest.closed().await;
    }

    /// Grows whenever the configuration may have changed. It stays 0 on a remote host.
    pub(crate) fn configurations(&self) -> u64 {
        self.configurations.load(Ordering::SeqCst)
    }

    pub(crate) fn newest(&self) -> u64 {
        *self.newest.borrow()
    }

    /// Entries after a number, oldest first, at most a hundred.
    pub(crate) fn after(&self, sequence: u64) -> Vec<Arc<Entry>> {
        let entries = self.lock();
        // their numbers have no gaps
        let before = entries.front().map_or(0, |oldest| oldest.sequence - 1);
        let known = usize::try_from(sequence.saturating_sub(before)).unwrap_or(usize::MAX);
        entries.iter().skip(known).take(100).cloned().collect()
    }

    /// An entry for a reader: the whole of it, or what he may know of it.
    pub(crate) fn tell(&self, entry: &Entry, sight: Option<&Sight>) -> Option<Event> {
        let Some(sight) = sight else { return Some(entry.event(&self.node, &entry.content)) };
        // what the daemon says in its own words may speak of anything
        let Content::Event { kind, .. } = &entry.content else { return None };
        Some(entry.event(&self.node, &Content::Event { kind: sight.of(kind)?, why: None }))
    }

    /// Adds an entry of the daemon itself.
    pub(crate) fn daemon(&self, severity: Severity, message: impl Into<String>) {
        self.add(severity, severity, "daemon", Content::Text(message.into()), now_ms());
    }

    pub(crate) fn stale(&self, view: api::StaleView) {
        self.add(Severity::Error, Severity::Error, "daemon", Content::Stale(view), now_ms());
    }

    pub(crate) fn current_again(&self, seconds: u64) {
        self.add(Severity::Notice, Severity::Notice, "daemon", Content::CurrentAgain(seconds), now_ms());
    }

    pub(crate) fn stopped(&self, code: i32, reason: String) {
        let severity = if crate::event_log::end_of(code) == DaemonEnd::Failed {
            Severity::Error
        } else {
            Severity::Notice
        };
        self.add(severity, severity, "daemon", Content::Stopped { code, reason }, now_ms());
    }

    pub(crate) fn name(&self) -> &str {
        &self.node
    }

    /// Notes that events of another node were added to the stored ones.
    pub(crate) fn received(&self, from: &str, count: usize) {
        self.add(
            Severity::Info,
            Severity::Info,
            "daemon",
            Content::Received { from: from.to_owned(), count },
            now_ms(),
        );
    }

    /// Notes the file in which the input of a plan is saved.
    pub(crate) fn plan_input(&self, transition: u64, path: &std::path::Path) {
        let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        self.add(
            Severity::Debug,
            Severity::Debug,
            "plan-input",
            Content::PlanInput { transition, file },
            now_ms(),
        );
    }

    /// The events after a number that are worth storing, and the number of the last entry that was looked at.
    pub(crate) fn notable_after(&self, mut last: u64, quota: &mut Quota) -> (Vec<Event>, u64) {
        let (mut events, newest) = (Vec::new(), self.newest());
        while last < newest {
            for entry in self.after(last) {
                last = entry.sequence;
                let is_stored = match &entry.content {
                    Content::Event { kind, .. } => entry.is_notable() && quota.admits(kind),
                    _ => true,
                };
                events.extend(is_stored.then(|| entry.event(&self.node, &entry.content)));
            }
        }
        (events, last)
    }

    pub(crate) fn plan_times(&self) -> PlanTimes {
        self.plans.lock().unwrap_or_else(std::sync::PoisonError::into_inner).times
    }

    /// Adds the entry of a remote host that the cluster's CIB has changed.
    pub(crate) fn cib_changed(&self) {
        self.add(
            Severity::Debug,
            Severity::Debug,
            "cib",
            Content::Text("the CIB changed".to_owned()),
            now_ms(),
        );
    }

    /// Adds an entry of the node.
    pub(crate) fn node(&self, event: cluster::Event) {
        let at = u64::try_from(event.at).unwrap_or(0);
        self.plans.lock().unwrap_or_else(std::sync::PoisonError::into_inner).note(&event.kind, at);
        let (severity, kind) = class(&event.kind);
        self.phrases.lock().unwrap_or_else(std::sync::PoisonError::into_inner).log(kind, &event.kind);
        let logged =
            if self.is_routine_elsewhere(&event.kind, severity) { Severity::Debug } else { severity };
        let content = Content::event(event.kind, event.why);
        self.add_at(event.position, severity, logged, kind, content, at);
    }

    /// What other nodes do, and do well, is in their own logs, and the whole of it in the DC's plans.
    fn is_routine_elsewhere(&self, kind: &EventKind, severity: Severity) -> bool {
        let node = match kind {
            EventKind::ActionStarted { node, .. } => node.as_deref(),
            EventKind::OperationDone { node, through, .. } => Some(through.as_deref().unwrap_or(node)),
            _ => None,
        };
        severity == Severity::Info && node.is_some_and(|node| node != self.node)
    }

    fn add(&self, severity: Severity, logged: Severity, kind: &'static str, content: Content, time_ms: u64) {
        self.add_at(None, severity, logged, kind, content, time_ms);
    }

    fn add_at(
        &self,
        position: Option<Position>,
        severity: Severity,
        logged: Severity,
        kind: &'static str,
        content: Content,
        time_ms: u64,
    ) {
        // more users can read the log than a unit's journal
        if !content.is_evidence() {
            let event = if let Content::Event { kind, .. } = &content { Some(kind) } else { None };
            log_event(logged.into(), kind, event, || content.message());
        }
        let mut entries = self.lock();
        if content.is_plan() {
            shorten_last_plan(&mut entries);
        }
        let sequence = entries.back().map_or(0, |entry| entry.sequence) + 1;
        let position = position.map(Arc::new).or_else(|| entries.back()?.position.clone());
        if entries.len() >= KEPT {
            entries.pop_front();
        }
        let entry = Entry { sequence, time_ms, severity, kind, content, position };
        self.configurations.fetch_add(entry.may_change_rights().into(), Ordering::SeqCst);
        entries.push_back(Arc::new(entry));
        drop(entries);
        self.newest.send_replace(sequence);
    }
}

/// How much an event matters, and what sort it is.
fn class(kind: &EventKind) -> (Severity, &'static str) {
    use Severity::{Debug, Error, Info, Notice, Warning};
    match kind {
        EventKind::View { lost, quorate, .. } => {
            (if lost.is_empty() && *quorate { Notice } else { Warning }, "membership")
        }
        EventKind::Joined { .. } => (Notice, "join"),
        EventKind::JoinRefused { .. } => (Error, "join"),
        EventKind::CibChanged { configuration, .. } => (if *configuration { Info } else { Debug }, "cib"),
        EventKind::Requested { .. } => (Notice, "notice"),
        EventKind::AttributeChanged { .. } => (Info, "attribute"),
        EventKind::Planned { actions, .. } => (if *actions == 0 { Debug } else { Info }, "transition"),
        EventKind::ActionStarted { .. } => (Info, "action"),
        EventKind::OperationDone { failed, .. } => (if *failed { Warning } else { Info }, "operation"),
        EventKind::TransitionDone { .. } => (Info, "transition"),
        EventKind::FenceStarted(_) => (Warning, "fence"),
        EventKind::FenceDone(record) => {
            (if record.state == cluster::FenceState::Failed { Error } else { Notice }, "fence")
        }
        EventKind::Interlock(report) => (if report.refused { Warning } else { Notice }, "interlock"),
        EventKind::FenceHistoryChanged { .. } => (Info, "fence"),
        EventKind::ShutdownRequested { .. } => (Notice, "membership"),
        EventKind::Settled => (Info, "settled"),
        EventKind::Notice { severity, .. } => {
            let severity = match severity {
                cluster::Severity::Info => Info,
                cluster::Severity::Warning => Warning,
                cluster::Severity::Error => Error,
            };
            (severity, "notice")
        }
        EventKind::Started(_) | EventKind::Ended { .. } => (Notice, "daemon"),
    }
}

fn words(kind: &EventKind) -> String {
    match kind {
        EventKind::View { members, came, lost, quorate, .. } => {
            let mut text = format!("members: {}", list(members));
            if !came.is_empty() {
                text.push_str(&format!("; joined: {}", list(came)));
            }
            if !lost.is_empty() {
                text.push_str(&format!("; lost: {}", list(lost)));
            }
            text.push_str(if *quorate { "; quorum" } else { "; NO quorum" });
            text
        }
        EventKind::Joined { dc, members, cib_version, cib_from, .. } => {
            format!(
                "join of {} complete: DC is {dc}, configuration {cib_version} from {cib_from}",
                list(members)
            )
        }
        EventKind::Started(start) => started(start),
        EventKind::JoinRefused { reason } => format!("refused by the cluster: {reason}"),
        EventKind::CibChanged { version, configuration, asker, .. } => {
            let what = if *configuration { "configuration" } else { "status" };
            format!("{what} changed to {version} by {asker}")
        }
        EventKind::Requested { request, asker } => format!("{request}, requested by {asker}"),
        EventKind::AttributeChanged { name, node, value: Some(value), asker, .. } => {
            format!("{name}={value} on {node}{}", by(asker))
        }
        EventKind::AttributeChanged { name, node, value: None, asker, .. } => {
            format!("{name} removed on {node}{}", by(asker))
        }
        EventKind::Planned { transition, actions, summary, .. } => match summary.as_slice() {
            [] => format!("transition {transition}: {actions} actions"),
            lines => format!("transition {transition}: {}", without_repeats(lines)),
        },
        EventKind::ActionStarted { operation, resource, node, probe, .. } => {
            let operation = if *probe { "probe" } else { operation };
            let subject = resource.as_ref().map(|name| format!(" {name}")).unwrap_or_default();
            let place = node.as_ref().map(|name| format!(" on {name}")).unwrap_or_default();
            format!("{operation}{subject}{place}")
        }
        EventKind::OperationDone { .. } => operation(kind),
        EventKind::TransitionDone { transition, complete: true, .. } => {
            format!("transition {transition} is complete")
        }
        EventKind::TransitionDone { transition, complete: false, incomplete_actions } => {
            format!("transition {transition} ended with {incomplete_actions} actions left")
        }
        EventKind::FenceStarted(record) => {
            let user = record.user.as_ref().map(|user| format!("{user} with ")).unwrap_or_default();
            format!("fencing: {} of {} requested by {user}{}", record.action, record.target, record.client)
        }
        EventKind::FenceDone(record) => fence_end(record),
        EventKind::Interlock(report) => report.to_string(),
        EventKind::FenceHistoryChanged { how } => how.clone(),
        EventKind::ShutdownRequested { node, asker } => format!("{node} requested shutdown{}", by(asker)),
        EventKind::Settled => "the cluster is idle".to_owned(),
        EventKind::Notice { text, .. } => text.clone(),
        EventKind::Ended { reason } => format!("this node is exiting: {reason}"),
    }
}

fn started(start: &Start) -> String {
    let before = match (start.previous, start.rebooted) {
        (DaemonEnd::Replaced, Some(false)) => ", and replaces the previous one",
        (DaemonEnd::Failed, _) => "; the previous one exited with an error",
        (DaemonEnd::Abrupt, Some(true)) => "; the host has restarted without leaving the cluster",
        (DaemonEnd::Abrupt, _) => "; the previous one ended without leaving the cluster",
        (_, Some(true)) => " after a reboot",
        _ => "",
    };
    format!("the daemon has started{before}")
}

/// A plan notifies the same instance before and after each of its steps.
fn without_repeats(lines: &[String]) -> String {
    let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
    lines.iter().for_each(|line| *counts.entry(line).or_default() += 1);
    let first = |line| {
        counts
            .remove(line)
            .map(|count| if count == 1 { String::clone(line) } else { format!("{line} ({count} times)") })
    };
    lines.iter().filter_map(first).collect::<Vec<_>>().join("; ")
}

fn operation(kind: &EventKind) -> String {
    let EventKind::OperationDone {
        node,
        through,
        resource,
        action,
        interval,
        status,
        exit_code,
        exit_reason,
        executed,
        failed,
        ..
    } = kind
    else {
        return String::new();
    };
    let every =
        if *interval > 0 { format!(" (every {} s)", *interval as f64 / 1000.0) } else { String::new() };
    let verb = if action == "monitor" && *interval == 0 { "probe" } else { action };
    let through = through.as_ref().map(|name| format!(" through {name}")).unwrap_or_default();
    let mut text = format!("{verb} {resource} on {node}{through}{every}: ");
    // of a probe, and of a monitor that expects the resource to be stopped, "ok" would say the wrong thing
    let is_found = *exit_code == 0 && action == "monitor" && (*interval == 0 || *failed);
    let result = if is_found { "running".to_owned() } else { result_word(*exit_code) };
    match (failed, status.as_str()) {
        (true, "Done") => text.push_str(&format!("failed, {result} (exit code {exit_code})")),
        (true, status) => text.push_str(&format!("failed, {status}, exit code {exit_code}")),
        (false, "Pending") => return text + "its first run is delayed",
        (false, _) => text.push_str(&result),
    }
    if !exit_reason.is_empty() {
        text.push_str(&format!(", '{exit_reason}'"));
    }
    format!("{text}, {executed} ms")
}

/// What an agent's exit code says of its resource.
fn result_word(exit_code: i32) -> String {
    match exit_code {
        0 => "ok".to_owned(),
        193.. => format!("exit code {exit_code}"),
        code => view::status::words::result(i64::from(code)).to_lowercase(),
    }
}

fn fence_end(record: &cluster::FenceRecord) -> String {
    let who = record.executor.as_ref().map(|name| format!(" by {name}")).unwrap_or_default();
    let (action, target) = (&record.action, &record.target);
    match record.state {
        cluster::FenceState::Failed => format!("fencing: {action} of {target} failed: {}", record.reason),
        _ if record.devices == [cluster::fencing::WATCHDOG_DEVICE] => {
            format!("fencing: {action} of {target} done: its watchdog timeout has passed")
        }
        _ => format!("fencing: {action} of {target} done{who}"),
    }
}

/// Who wanted it, if it was not the cluster itself.
fn by(asker: &Option<Asker>) -> String {
    asker.as_ref().map(|asker| format!(", by {asker}")).unwrap_or_default()
}

fn list(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

/// The event's own data, flattened.
fn fields(kind: &impl serde::Serialize) -> BTreeMap<String, String> {
    let Ok(serde_json::Value::Object(map)) = serde_json::to_value(kind) else { return BTreeMap::new() };
    map.into_iter()
        .filter_map(|(name, value)| match value {
            serde_json::Value::Null => None,
            serde_json::Value::String(text) => Some((name, text)),
            serde_json::Value::Array(items) => {
                let texts: Vec<String> = items
                    .iter()
                    .map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned))
                    .collect();
                Some((name, texts.join("\n")))
            }
            other => Some((name, other.to_string())),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn readers_resume_and_old_entries_go() {
        let journal = Journal::new("node1");
        for number in 0..KEPT + 5 {
            journal.daemon(Severity::Debug, number.to_string());
        }
        assert_eq!(journal.newest(), KEPT as u64 + 5);
        assert_eq!(journal.after(0)[0].sequence, 6);
        assert_eq!(journal.after(KEPT as u64 + 3).len(), 2);
        assert!(journal.after(u64::MAX).is_empty());
    }

    #[test]
    fn what_others_do_well_is_not_logged_but_kept() {
        let started = |node: &str| EventKind::ActionStarted {
            transition: 1,
            action: 2,
            operation: "start".into(),
            resource: Some("WEB".into()),
            node: Some(node.into()),
            probe: false,
        };
        let journal = Journal::new("node1");
        assert!(journal.is_routine_elsewhere(&started("node2"), Severity::Info));
        assert!(!journal.is_routine_elsewhere(&started("node1"), Severity::Info));
        assert!(!journal.is_routine_elsewhere(&started("node2"), Severity::Warning));
        let (id, kind) = (cluster::EventId(1), started("node2"));
        journal.node(cluster::Event { id, at: 0, kind, why: None, causes: Vec::new(), position: None });
        let event = journal.tell(&journal.after(0)[0], None).unwrap();
        assert_eq!((&*event.message, event.severity), ("start WEB on node2", Severity::Info));
    }

    #[test]
    fn a_plan_lists_a_repeated_action_once() {
        assert_eq!(
            without_repeats(&["notify", "stop", "notify"].map(str::to_owned)),
            "notify (2 times); stop"
        );
    }

    #[test]
    fn a_probe_says_what_it_found() {
        for (exit_code, found) in [(0, "running"), (7, "not running"), (8, "promoted")] {
            let kind = EventKind::OperationDone {
                node: "node2".into(),
                through: None,
                resource: "WEB".into(),
                action: "monitor".into(),
                interval: 0,
                status: "Done".into(),
                exit_code,
                expected: None,
                exit_reason: String::new(),
                executed: 12,
                ended_ms: None,
                failed: false,
                detected_after: None,
                timeout: None,
                refused: false,
            };
            assert_eq!(operation(&kind), format!("probe WEB on node2: {found}, 12 ms"));
        }
    }

    #[test]
    fn an_event_has_words_and_data() {
        let kind = EventKind::OperationDone {
            node: "node2".into(),
            through: None,
            resource: "WEB".into(),
            action: "monitor".into(),
            interval: 10_000,
            status: "Done".into(),
            exit_code: 7,
            expected: Some(0),
            exit_reason: "gone".into(),
            executed: 12,
            ended_ms: None,
            failed: true,
            detected_after: None,
            timeout: None,
            refused: false,
        };
        let journal = Journal::new("node1");
        journal.node(cluster::Event {
            id: cluster::EventId(1),
            at: 0,
            kind,
            why: Some("because".into()),
            causes: Vec::new(),
            position: None,
        });
        let event = journal.tell(&journal.after(0)[0], None).unwrap();
        assert_eq!(
            event.message,
            "monitor WEB on node2 (every 10 s): failed, not running (exit code 7), 'gone', 12 ms (because)"
        );
        assert_eq!((&*event.fields["resource"], &*event.fields["why"]), ("WEB", "because"));
        assert_eq!(event.severity, Severity::Warning);
    }
}
