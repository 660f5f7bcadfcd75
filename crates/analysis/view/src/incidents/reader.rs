//! Goes through the events in order, and begins and ends the incidents.

use std::collections::{BTreeMap, BTreeSet};

use api::{Event, Severity};

use super::causes::{attribute, changes, failure, is_cleanup};
use super::outages::Outages;
use super::{
    ATTRIBUTE_DELAY, Context, Fields, Incident, Kind, MAX_CHANGES, Step, UNKNOWN, decisions, prevention,
};
use crate::preview::duration;

/// Evidence is recorded at most so many milliseconds before its failure.
const EVIDENCE_LEAD: u64 = 500;

/// The cluster usually decides within so many milliseconds of a cause.
const REACTION: u64 = 2000;

/// Oldest first.
pub fn incidents<'e>(events: impl IntoIterator<Item = &'e Event>, context: &'e Context) -> Vec<Incident> {
    let events = Vec::from_iter(events);
    let mut reader = Reader {
        context,
        incidents: Vec::new(),
        outages: Outages::new(context, &events),
        leaving: BTreeSet::new(),
        fencing: BTreeMap::new(),
        attribute: None,
        alone: BTreeMap::new(),
        evidence: Vec::new(),
        inputs: BTreeMap::new(),
    };
    events.into_iter().for_each(|event| reader.read(event));
    let mut all = reader.incidents;
    for outage in reader.outages.finish() {
        all.get_mut(outage.incident).into_iter().for_each(|it| it.outages.push(outage.clone()));
    }
    for step in all.iter_mut().flat_map(|it| &mut it.steps) {
        let Some(number) = step.input.take() else { continue };
        // the numbers begin again with each DC
        let near = (&*number, step.time_ms.saturating_sub(1000))..=(&*number, step.time_ms + ATTRIBUTE_DELAY);
        let file = reader.inputs.range(near).next().map(|it| (*it.1).to_owned());
        step.input = file.or_else(|| number.starts_with("pe-").then(|| number.clone()));
    }
    for event in reader.evidence {
        // it may be recorded just before its failure
        let before = all.partition_point(|it| it.time_ms <= event.time_ms + EVIDENCE_LEAD);
        let (text, failure) =
            (context.mask.text(&event.message), all[..before].iter_mut().rev().take(3).find(|it| it.failure));
        if let Some(it) = failure.filter(|it| it.evidence.len() < MAX_CHANGES && !it.evidence.contains(&text))
        {
            it.evidence.push(text);
        }
    }
    // without the DC's record, a service may have gone to a node that is not on record either
    for it in all.iter_mut().filter(|it| context.lacks_nodes && it.plan.is_none()) {
        let end = it.steps.last().map(|it| it.time_ms);
        it.outages.retain(|it| {
            it.ended_ms.map_or_else(|| context.down.contains(&it.service), |ended| Some(ended) <= end)
        });
        it.open = false;
        if it.kind == Kind::LostNode {
            it.cause += " (why is unknown: the DC, whose record is missing, may have fenced it)";
        }
    }
    all.retain(|it| it.failure || !it.steps.is_empty());
    for it in all.iter_mut().filter(|it| it.failure || !it.outages.is_empty()) {
        it.prevention
            .splice(..0, prevention::of_kind(it.kind, &it.node).filter(|_| it.kind != Kind::Fencing));
    }
    all
}

struct Reader<'e> {
    context: &'e Context,
    incidents: Vec<Incident>,
    outages: Outages<'e>,
    /// Nodes that asked to leave: they are not lost.
    leaving: BTreeSet<&'e str>,
    /// The start and the target of each fencing operation, by its id.
    fencing: BTreeMap<&'e str, (u64, &'e str)>,
    /// The last change of a node attribute since the cluster was idle.
    attribute: Option<&'e Event>,
    /// Nodes that have recorded the loss of the majority, and when.
    alone: BTreeMap<&'e str, u64>,
    evidence: Vec<&'e Event>,
    /// The files of scheduler inputs, by the number of the transition and the time.
    inputs: BTreeMap<(&'e str, u64), &'e str>,
}

impl<'e> Reader<'e> {
    fn read(&mut self, event: &'e Event) {
        if self.is_of_other_side(event) {
            return;
        }
        let cause = self.cause(event);
        self.close_if_without_effect(event, cause.is_some() || self.is_decisive(event) && !is_cleanup(event));
        if self.is_lost_again(event) {
            self.close();
        }
        let open = self.incidents.last().filter(|it| it.open).map(|it| it.failure);
        match (cause, open) {
            // a failure during planned work is an incident of its own
            (Some((kind, text)), None) => self.begin(event, kind, &text),
            (Some((kind, text)), Some(false)) if is_failure(kind) => self.begin(event, kind, &text),
            (Some((Kind::LostNode, _)), Some(_))
                if self.fencing.values().any(|it| it.1 == event.field("lost")) => {}
            (Some((kind, text)), Some(_)) => self.add(event, &text, is_failure(kind)),
            (None, _) => self.other(event, open.is_some()),
        }
        self.outages.incident = self.incidents.len().wrapping_sub(1);
        let target = event.field("target");
        // its loss follows, and is no new failure
        if event.what() == "fence_done"
            && !event.has_failed()
            && event.field("action") != "on"
            && !self.outages.is_lost(target)
        {
            self.leaving.insert(target);
        }
        self.outages.note(event);
        if event.what() == "view" {
            event.field("came").lines().for_each(|node| _ = self.leaving.remove(node));
            for node in event.field("lost").lines() {
                if !self.leaving.remove(node) {
                    self.outages.lose(node, event);
                    self.check_split(node, event.time_ms);
                }
            }
        }
        self.advise(event);
    }

    /// A request or change that needs no action is not followed by "settled", and must not be blamed for later events.
    fn close_if_without_effect(&mut self, event: &Event, is_cause: bool) {
        let limit = if is_cause { REACTION } else { ATTRIBUTE_DELAY };
        let last = self.incidents.last_mut().filter(|it| !it.failure && it.steps.is_empty());
        last.filter(|it| it.time_ms + limit < event.time_ms).into_iter().for_each(|it| it.open = false);
    }

    /// Without the DC's record, the cluster may never seem idle between two losses of a node.
    fn is_lost_again(&self, event: &Event) -> bool {
        let last =
            self.incidents.last().filter(|it| it.open && matches!(it.kind, Kind::LostNode | Kind::Split));
        last.is_some_and(|it| {
            event.field("lost").lines().any(|node| node == it.node && !self.outages.is_lost(node))
        })
    }

    fn is_decisive(&self, event: &Event) -> bool {
        event.what() == "attribute_changed" && self.context.is_decisive(event.field("name"))
    }

    /// What a node has recorded while the others had lost it only shows that it was running.
    fn is_of_other_side(&mut self, event: &'e Event) -> bool {
        let is_alone =
            event.what() == "view" && event.field("quorate") == "false" && !event.field("lost").is_empty();
        if is_alone || event.what() == "was_running" {
            self.alone.insert(&event.node, event.time_ms);
            self.check_split(&event.node, event.time_ms);
        }
        event.what() == "was_running"
            || self.outages.is_lost(&event.node)
                && event.field("came").is_empty()
                && event.field("topic") != "evidence"
    }

    fn check_split(&mut self, node: &str, now: u64) {
        let window = self.context.detection_ms.unwrap_or(0).max(15_000);
        let is_recent = |at: u64| at.abs_diff(now) <= window;
        let incident =
            self.incidents.last_mut().filter(|it| it.kind == Kind::LostNode && is_recent(it.time_ms));
        if let Some(it) =
            incident.filter(|it| it.node == node && self.alone.get(node).is_some_and(|at| is_recent(*at)))
        {
            (it.kind, it.cause) =
                (Kind::Split, format!("the network was split: {node} was cut off, and kept running"));
            self.outages.note_split(node);
        }
    }

    /// An event that begins no incident by itself.
    fn other(&mut self, event: &'e Event, is_open: bool) {
        match event.what() {
            // the cluster has given up, but the node's services are still down
            "settled" if self.outages.awaits_fencing() && !self.fencing.is_empty() => {}
            "settled" => self.close(),
            "attribute_changed" if is_cleanup(event) || self.is_decisive(event) => {
                self.attribute = Some(event)
            }
            "planned" => self.plan(event, is_open),
            _ if event.kind == "plan-input" => {
                _ = self.inputs.insert((event.field("transition"), event.time_ms), event.field("file"))
            }
            _ if event.field("topic") == "evidence" => self.evidence.push(event),
            // the node sums a failover up just after the cluster has become idle
            _ if event.is_failover_summary() => self.add(event, &event.message, false),
            _ => {
                if let Some(text) = self.step(event).filter(|_| is_open) {
                    self.add(event, &text, event.severity == Severity::Error || event.has_failed());
                }
            }
        }
    }

    fn plan(&mut self, event: &'e Event, is_open: bool) {
        let changes = changes(event, self.context);
        if changes.is_empty() {
            return;
        }
        match self.attribute.take().filter(|it| it.time_ms + ATTRIBUTE_DELAY >= event.time_ms) {
            _ if is_open => {}
            // the cluster is idle for a moment before a new member gets services
            cause
                if self.incidents.last().is_some_and(|it| {
                    it.is_join_before(event) && cause.is_none_or(|it| it.field("name").starts_with("master-"))
                }) =>
            {
                self.incidents.last_mut().into_iter().for_each(|it| it.open = true);
            }
            Some(cause) => self.begin(
                cause,
                if is_cleanup(cause) { Kind::Request } else { Kind::Attribute },
                &attribute(cause),
            ),
            None if event.field("why").is_empty() => self.begin(event, Kind::Other, UNKNOWN),
            None => self.begin(event, Kind::Other, event.field("why")),
        }
        let mut step = Step {
            time_ms: event.time_ms,
            input: Some(event.field("transition").to_owned()),
            ..Step::default()
        };
        step.decide(changes, &self.context.mask);
        let Some(incident) = self.incidents.last_mut() else { return };
        incident.plan.get_or_insert(event.time_ms);
        // a plan that only goes on with the last one decides nothing
        let is_known = |last: &Step| {
            step.changes
                .iter()
                .all(|line| last.changes.iter().any(|it| decisions::subject(it) == decisions::subject(line)))
        };
        if !incident
            .steps
            .iter()
            .rev()
            .take_while(|it| !it.failure || it.text.starts_with("fenc"))
            .find(|it| it.input.is_some())
            .is_some_and(is_known)
        {
            incident.push(step);
        }
    }

    fn begin(&mut self, event: &Event, kind: Kind, cause: &str) {
        self.incidents.last_mut().into_iter().for_each(|it| it.open = false);
        let node = event.field("lost").lines().next().unwrap_or(event.field("target")).to_owned();
        let (cause, failure) = (self.context.mask.text(cause), is_failure(kind));
        self.incidents.push(Incident {
            time_ms: event.time_ms,
            kind,
            cause,
            failure,
            open: true,
            node,
            ..Incident::default()
        });
    }

    fn close(&mut self) {
        self.incidents.last_mut().into_iter().for_each(|it| it.open = false);
        self.outages.settle();
        self.fencing.clear();
        self.attribute = None;
    }

    fn add(&mut self, event: &Event, text: &str, failure: bool) {
        let step =
            Step { time_ms: event.time_ms, text: self.context.mask.text(text), failure, ..Step::default() };
        self.incidents.last_mut().into_iter().for_each(|it| it.push(step.clone()));
    }

    fn advise(&mut self, event: &Event) {
        let advice = match event.what() {
            "operation_done" if event.has_failed() => {
                prevention::of_failure(event, self.context.is_pacemaker)
            }
            "fence_done" if event.has_failed() => {
                Vec::from_iter(prevention::of_kind(Kind::Fencing, event.field("target")))
            }
            _ => return,
        };
        let Some(incident) = self.incidents.last_mut().filter(|it| it.prevention.len() < MAX_CHANGES) else {
            return;
        };
        let new = Vec::from_iter(advice.into_iter().filter(|it| !incident.prevention.contains(it)));
        incident.prevention.extend(new);
    }

    /// What can begin an incident.
    fn cause(&mut self, event: &'e Event) -> Option<(Kind, String)> {
        match event.what() {
            "view" => self.membership(event),
            "operation_done" if event.has_failed() => Some((Kind::Failure, failure(event))),
            "fence_started" if event.field("action") != "on" => {
                self.fencing.insert(event.field("id"), (event.time_ms, event.field("target")));
                let by = Some(event.field("user")).filter(|it| !it.is_empty()).map(|it| format!(" by {it}"));
                let is_planned = event.field("client") == cluster_types::fencing::DC_CLIENT;
                let follows = self.incidents.last().is_some_and(|it| it.open && (it.failure || is_planned));
                let text =
                    format!("fencing of {} was requested{}", event.field("target"), by.unwrap_or_default());
                (!follows).then_some((Kind::Fencing, text))
            }
            "cib_changed" if event.field("configuration") == "true" => {
                Some((Kind::Change, self.change(event)))
            }
            "shutdown_requested" => {
                self.leaving.insert(event.field("node"));
                Some((Kind::Shutdown, event.message.clone()))
            }
            "requested" => Some((Kind::Request, event.message.clone())),
            _ => None,
        }
    }

    fn membership(&self, event: &Event) -> Option<(Kind, String)> {
        let (left, lost): (Vec<&str>, Vec<&str>) =
            event.field("lost").lines().partition(|it| self.leaving.contains(it));
        let came = Vec::from_iter(event.field("came").lines());
        let quorum = if event.field("quorate") == "false" { "; no quorum" } else { "" };
        let was_lost = if lost.len() == 1 { "was lost" } else { "were lost" };
        let all =
            [(lost, was_lost, Kind::LostNode), (left, "left", Kind::Shutdown), (came, "joined", Kind::Join)];
        let (nodes, verb, kind) = all.into_iter().find(|(nodes, ..)| !nodes.is_empty())?;
        Some((kind, format!("{} {verb}{quorum}", nodes.join(", "))))
    }

    fn change(&self, event: &Event) -> String {
        let part = |before: &str, name| {
            Some(event.field(name)).filter(|it| !it.is_empty()).map(|it| format!("{before}{it}"))
        };
        let who = String::from_iter(
            [part(" by ", "user"), part(" with ", "program"), part(" on ", "origin")].into_iter().flatten(),
        );
        let change = self.context.changes.iter().rfind(|it| it.version == event.field("version"));
        let hidden =
            |it: &api::Difference| match it.setting.as_ref().filter(|name| self.context.mask.is_secret(name))
            {
                Some(name) => format!("{}: {name} changed", it.id),
                None => it.text.clone(),
            };
        let recorded = change.into_iter().flat_map(|it| &it.differences).map(hidden);
        let all = Vec::from_iter(recorded.chain(event.field("differences").lines().map(str::to_owned)));
        match &all[..] {
            [] => format!("the configuration was changed{who}"),
            [_] | [_, _] | [_, _, _] => format!("{},{who}", all.join("; ")).trim_end_matches(',').to_owned(),
            [first, rest @ ..] => format!("{first}, and {} more changes,{who}", rest.len()),
        }
    }

    fn step(&self, event: &Event) -> Option<String> {
        let (target, devices) = (event.field("target"), event.field("devices").replace('\n', " and "));
        match event.what() {
            "operation_done"
                if !self.context.fence_devices.contains(event.resource())
                    && event.field("assumed").is_empty() =>
            {
                let done = match event.field("action") {
                    "start" => "started",
                    "stop" => "stopped",
                    "promote" => "promoted",
                    "demote" => "demoted",
                    "migrate_from" => "arrived by live migration",
                    "reload" | "reload-agent" => "reloaded",
                    _ => return None,
                };
                Some(format!("{} {done} on {}", event.resource(), event.field("node")))
            }
            "fence_done" if event.field("client") == "early-fencing" => {
                Some(format!("{target} was reported as powered off by {devices}"))
            }
            "fence_done" if !event.has_failed() && event.field("action") != "on" && !devices.is_empty() => {
                let took = self
                    .fencing
                    .get(event.field("id"))
                    .map(|it| format!(" in {}", duration(event.time_ms.saturating_sub(it.0))));
                Some(format!("{target} fenced by {devices}{}", took.unwrap_or_default()))
            }
            "fence_done" => Some(event.message.clone()),
            _ => (event.severity == Severity::Error).then(|| event.message.clone()),
        }
    }
}

fn is_failure(kind: Kind) -> bool {
    matches!(kind, Kind::Failure | Kind::LostNode | Kind::Split | Kind::Fencing)
}
