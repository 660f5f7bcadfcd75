//! Goes through the merged records in order, drops what repeats, and adds what only the differences between inputs show.

mod inputs;

use std::collections::{BTreeMap, BTreeSet};

use api::{Event, Severity};
use cib::difference::Difference;
use cib::mask::Mask;
use view::incidents::{Fields, event};

use super::Moment;

/// Without a log, a cluster that has done nothing for so many milliseconds has become idle.
const QUIET: u64 = 3000;

/// The same after a failure, which may need a new DC first.
const ELECTION: u64 = 30_000;

/// Corosync's line about a lost token belongs to a loss within so many milliseconds.
const CONSENSUS: u64 = 120_000;

/// Logged changes of one plan that are kept.
const MAX_PLAN: usize = 1000;

const BY_TIME: &str =
    "the cause is unknown: a rule or a failure timeout may have taken effect, or a record is missing";

struct Walk<'w> {
    out: Vec<Event>,
    differences: &'w BTreeMap<(u64, u64), Vec<Difference>>,
    mask: &'w mut Mask,
    previous: Option<&'w Moment<'w>>,
    members: BTreeMap<String, bool>,
    leaving: BTreeSet<String>,
    attributes: BTreeMap<(String, String), String>,
    /// Resources with their nodes, and whether they are promoted.
    active: BTreeMap<(String, String), bool>,
    began: BTreeMap<[String; 3], u64>,
    /// Nodes whose fencing was planned, and when. No log shows how it went.
    to_fence: BTreeMap<String, u64>,
    /// Of them, those that the next input shows as fenced.
    fenced: Vec<String>,
    device: String,
    plan_lines: Vec<String>,
    planned_at: u64,
    awaits_plan: bool,
    /// The log will say when the cluster is idle.
    is_in_logged_plan: bool,
    /// When the token was last seen, and when that was noticed.
    token: Option<(u64, u64)>,
    quorum_lost_at: u64,
    /// The position of the last change of the configuration that a log shows.
    change: Option<usize>,
}

pub(super) fn events<'w>(
    merged: Vec<Event>,
    moments: &'w [Moment<'w>],
    differences: &'w BTreeMap<(u64, u64), Vec<Difference>>,
    mask: &'w mut Mask,
) -> Vec<Event> {
    let mut walk = Walk {
        out: Vec::new(),
        differences,
        mask,
        previous: None,
        members: BTreeMap::new(),
        leaving: BTreeSet::new(),
        attributes: BTreeMap::new(),
        active: BTreeMap::new(),
        began: BTreeMap::new(),
        to_fence: BTreeMap::new(),
        fenced: Vec::new(),
        device: String::new(),
        plan_lines: Vec::new(),
        planned_at: 0,
        awaits_plan: false,
        is_in_logged_plan: false,
        token: None,
        quorum_lost_at: 0,
        change: None,
    };
    let mut merged = merged.into_iter().peekable();
    for (index, moment) in moments.iter().enumerate() {
        // a log with whole seconds has the results of a plan at the same time as the plan
        while let Some(event) = merged.next_if(|it| it.time_ms <= moment.time_ms) {
            let is_own = event.what() == "plan_saved" && event.time_ms == moment.time_ms && moment.is_logged;
            if is_own
                && moment
                    .snapshot
                    .input
                    .as_ref()
                    .is_some_and(|it| event.field("file").starts_with(&format!("{}.", it.name)))
            {
                break;
            }
            walk.event(event);
        }
        walk.input(moment, moments.get(index + 1));
    }
    merged.for_each(|event| walk.event(event));
    walk.out
}

impl<'w> Walk<'w> {
    fn push(&mut self, mut event: Event) {
        event.time_ms = event.time_ms.max(self.out.last().map_or(0, |it| it.time_ms));
        if event.what() != "was_running" {
            event.node.clear();
        }
        self.awaits_plan |= event.has_failed()
            || matches!(event.what(), "view" | "attribute_changed" | "cib_changed" | "shutdown_requested");
        self.out.push(event);
    }

    fn event(&mut self, event: Event) {
        let now = event.time_ms;
        match event.what() {
            "operation_began" => _ = self.began.insert(subject(&event), now),
            "operation_done" => self.operation(event),
            "token_lost" => self.token = Some((now.saturating_sub(event.number("token")), now)),
            "quorum_lost" => self.lose_quorum(now),
            "daemons_ended" if self.leaving.contains(event.field("node")) => {
                self.set_member(now, event.field("node"), false)
            }
            "view" if event.field("came").is_empty() => self.set_member(now, event.field("lost"), false),
            "view" => self.set_member(now, event.field("came"), true),
            "attribute_changed" => self.set_attribute(
                now,
                event.field("node"),
                event.field("name"),
                event.field("before"),
                event.field("value"),
            ),
            "plan_line"
                if self.plan_lines.len() < MAX_PLAN
                    && !self.plan_lines.iter().any(|it| it == event.field("text")) =>
            {
                self.plan_lines.push(event.field("text").to_owned())
            }
            "plan_saved" => {
                let lines = std::mem::take(&mut self.plan_lines);
                self.plan(now, &lines, "");
                self.is_in_logged_plan = true;
            }
            "fence_device" => event.field("devices").clone_into(&mut self.device),
            "fence_done" => self.fence_done(event),
            "cib_changed" => {
                self.change = Some(self.out.len());
                self.push(Event {
                    message: format!("the configuration was changed with {}", event.field("program")),
                    ..event
                });
            }
            "settled" => self.settle(now),
            "fence_started" => {
                self.push(Event { message: format!("fencing of {} began", event.field("target")), ..event })
            }
            "notice" | "was_running" => self.push(event),
            _ => {}
        }
    }

    fn settle(&mut self, now: u64) {
        (self.awaits_plan, self.is_in_logged_plan) = (false, false);
        if self.out.last().is_some_and(|it| it.what() != "settled") {
            self.push(event(now, "settled", "the cluster is idle", &[]));
        }
    }

    /// Pacemaker saves no input after a plan that went well.
    fn settle_before(&mut self, now: u64) {
        let last = self.out.last().map_or(0, |it| it.time_ms);
        let quiet = if self.awaits_plan { ELECTION } else { QUIET };
        if !self.is_in_logged_plan && self.to_fence.is_empty() && last + quiet <= now {
            self.settle(last);
        }
    }

    fn operation(&mut self, mut event: Event) {
        let (now, key) = (event.time_ms, (event.resource().to_owned(), event.field("node").to_owned()));
        let limit =
            || event.field("exit_reason").split_once("complete within ").and_then(|it| readable(it.1));
        let began = self.began.remove(&subject(&event)).map(|it| now.saturating_sub(it));
        if let Some(length) = limit().or(began) {
            event.fields.entry("executed".to_owned()).or_insert_with(|| length.to_string());
        }
        // the history keeps only the last operation, so a restart leaves no stop there
        let hidden = match (event.field("action"), event.has_failed()) {
            ("monitor", true) => {
                self.settle_before(now);
                None
            }
            ("start", _) => self.active.insert(key.clone(), false).map(|_| "stop"),
            ("promote", _) => self.active.insert(key.clone(), true).filter(|it| *it).map(|_| "demote"),
            ("demote", _) => self.active.insert(key.clone(), false).and(None),
            ("stop", _) => self.active.remove(&key).and(None),
            _ => None,
        };
        if matches!(event.field("action"), "start" | "promote") {
            self.confirm_fenced(now);
        }
        if let Some(action) = hidden {
            let (executed, last_seen) = (event.field("executed"), self.planned_at.to_string());
            let fields = [
                ("resource", &*key.0),
                ("node", &key.1),
                ("action", action),
                ("executed", executed),
                ("last_seen", &last_seen),
                ("assumed", "true"),
            ];
            self.push(Event {
                severity: Severity::Debug,
                ..view::incidents::event(now, "operation_done", "", &fields)
            });
        }
        let result = match event.field("exit_reason") {
            _ if !event.has_failed() => "ok",
            "" => "failed",
            reason => reason,
        };
        let message = format!("{} {} on {}: {result}", event.field("action"), key.0, key.1);
        self.push(Event {
            message,
            severity: if event.has_failed() { Severity::Warning } else { Severity::Info },
            ..event
        });
    }

    fn lose_quorum(&mut self, now: u64) {
        self.quorum_lost_at = now;
        if let Some(last) = self.out.last_mut().filter(|it| it.what() == "view" && it.time_ms + QUIET >= now)
        {
            last.fields.insert("quorate".to_owned(), "false".to_owned());
        }
    }

    fn set_member(&mut self, now: u64, node: &str, is_member: bool) {
        if self.members.insert(node.to_owned(), is_member) == Some(is_member) {
            return;
        }
        self.leaving.remove(node);
        self.attributes.retain(|(of, _), _| of != node);
        self.active.retain(|(_, on), _| on != node);
        self.settle_before(now);
        let (name, message) = if is_member {
            ("came", format!("{node} joined"))
        } else {
            ("lost", format!("{node} is no member any more"))
        };
        if let Some(last) =
            self.out.last_mut().filter(|it| !it.field(name).is_empty() && it.time_ms + 1000 >= now)
        {
            last.fields.entry(name.to_owned()).and_modify(|it| *it += &format!("\n{node}"));
            return last.message += &format!("; {message}");
        }
        let last_seen = self
            .token
            .filter(|it| it.1 + CONSENSUS >= now && !is_member)
            .map(|it| it.0.to_string())
            .unwrap_or_default();
        let quorate = if self.quorum_lost_at + QUIET >= now { "false" } else { "" };
        self.token = None;
        self.push(event(
            now,
            "view",
            &message,
            &[(name, node), ("last_seen", &last_seen), ("quorate", quorate)],
        ));
    }

    fn set_attribute(&mut self, now: u64, node: &str, name: &str, before: &str, value: &str) {
        let is_known = self
            .attributes
            .insert((node.to_owned(), name.to_owned()), value.to_owned())
            .is_some_and(|it| it == value);
        if name == "shutdown" && !matches!(value, "" | "0") {
            self.leave(now, node, "is shutting down");
        } else if !is_known && self.members.get(node) != Some(&false) {
            let [before, value] = [before, value].map(|it| self.mask.value(name, it).into_owned());
            let fields = [("node", node), ("name", name), ("before", &before), ("value", &value)];
            self.push(event(
                now,
                "attribute_changed",
                &format!("attribute {name} of {node}: {value}"),
                &fields,
            ));
        }
    }

    fn leave(&mut self, now: u64, node: &str, words: &str) {
        if self.members.get(node) != Some(&false) && self.leaving.insert(node.to_owned()) {
            self.push(event(now, "shutdown_requested", &format!("{node} {words}"), &[("node", node)]));
        }
    }

    fn fence_done(&mut self, mut event: Event) {
        if !event.has_failed() {
            let target = event.field("target").to_owned();
            self.to_fence.remove(&target);
            self.fenced.retain(|it| *it != target);
            self.active.retain(|(_, on), _| *on != target);
            event.fields.extend(
                (!self.device.is_empty()).then(|| ("devices".to_owned(), std::mem::take(&mut self.device))),
            );
        }
        self.push(event);
    }

    /// The latest moment at which these nodes can have been fenced.
    fn confirm_fenced(&mut self, now: u64) {
        for node in std::mem::take(&mut self.fenced) {
            let since = self.to_fence.get(&node).unwrap_or(&now).to_string();
            let fields = [("id", &*node), ("target", &node), ("action", "off"), ("last_seen", &since)];
            self.fence_done(event(
                now,
                "fence_done",
                &format!("{node} was fenced by now; when and how is unknown"),
                &fields,
            ));
            self.set_member(now, &node, false);
            self.awaits_plan = false;
        }
    }

    fn plan(&mut self, now: u64, lines: &[String], input: &str) {
        if !lines.is_empty() {
            let why = if self.planned_at == 0 && self.previous.is_none() { "" } else { BY_TIME };
            let fields = [("summary", &*lines.join("\n")), ("transition", input), ("why", why)];
            self.push(event(now, "planned", &lines.join("; "), &fields));
            self.planned_at = now;
        }
        self.awaits_plan = false;
    }
}

/// Milliseconds of a duration such as `1m30s`.
fn readable(text: &str) -> Option<u64> {
    text.parse::<jiff::SignedDuration>().ok().and_then(|it| u64::try_from(it.as_millis()).ok())
}

fn subject(operation: &Event) -> [String; 3] {
    [operation.resource(), operation.field("node"), operation.field("action")].map(str::to_owned)
}
