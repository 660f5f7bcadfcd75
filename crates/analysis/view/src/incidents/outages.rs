//! Follows where services run, to know when each was down.

use std::collections::{BTreeMap, BTreeSet};

use api::Event;
use serde::Serialize;

use super::{Context, Fields};
use crate::preview::duration;

/// A time in which no node provided a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Outage {
    pub service: String,
    pub from: String,
    /// `None` while it is down.
    pub to: Option<String>,
    /// When it was down for certain, and its last sign of life. That is `None` if the source does not show one.
    pub began_ms: u64,
    pub last_seen_ms: Option<u64>,
    pub ended_ms: Option<u64>,
    pub at_least_ms: u64,
    /// `None` while it is down, or without a last sign of life.
    pub at_most_ms: Option<u64>,
    /// The same in words, such as `down for 3.0 s to 13 s`.
    pub length: String,
    /// The position of its incident.
    #[serde(skip)]
    pub(super) incident: usize,
}

impl Outage {
    fn in_words(&self) -> String {
        let least = duration(self.at_least_ms);
        match (self.ended_ms, self.at_most_ms.map(duration)) {
            (None, _) if self.at_least_ms == 0 => "still down where the record ends".to_owned(),
            (None, _) => format!("still down after {least}"),
            (_, None) => format!("down for at least {least}"),
            (_, Some(most)) if most == least => format!("down for {least}"),
            (_, Some(most)) if self.at_least_ms == 0 => format!("down for up to {most}"),
            (_, Some(most)) => format!("down for {least} to {most}"),
        }
    }
}

/// A node that is missing, and not known to be down.
#[derive(Clone, Debug, Default)]
struct Loss<'e> {
    at: u64,
    last_seen: Option<u64>,
    /// It was running afterwards, so its services were too.
    was_cut_off: bool,
    services: Vec<&'e str>,
    is_fenced: bool,
}

pub(super) struct Outages<'e> {
    context: &'e Context,
    pub all: Vec<Outage>,
    /// The position of the incident that new outages belong to.
    pub incident: usize,
    /// Where each service is provided, and since when.
    nodes: BTreeMap<&'e str, BTreeMap<&'e str, u64>>,
    open: BTreeMap<&'e str, usize>,
    promotable: BTreeSet<&'e str>,
    lost: BTreeMap<&'e str, Loss<'e>>,
    silent_since: BTreeMap<&'e str, u64>,
}

impl<'e> Outages<'e> {
    pub fn new(context: &'e Context, events: &[&'e Event]) -> Outages<'e> {
        let operations = || events.iter().filter(|it| it.what() == "operation_done" && !it.is_routine());
        let promoted = operations().filter(|it| matches!(it.field("action"), "promote" | "demote"));
        let promotable =
            promoted.map(|it| it.resource()).chain(context.promotable.iter().map(|it| &**it)).collect();
        let mut outages = Outages {
            context,
            all: Vec::new(),
            incident: 0,
            nodes: BTreeMap::new(),
            open: BTreeMap::new(),
            promotable,
            lost: BTreeMap::new(),
            silent_since: BTreeMap::new(),
        };
        // what no event mentions has been there all along
        let mentioned = BTreeSet::from_iter(
            operations().map(|it| it.resource()).chain(context.first_places.iter().map(|it| &*it.0)),
        );
        let last = context.last_places.iter().filter(|(id, _)| !mentioned.contains(&**id));
        for (id, node) in context.first_places.iter().chain(last) {
            outages.nodes.entry(id).or_default().insert(node, 0);
        }
        outages
    }

    /// Whether a lost node still keeps services from being recovered.
    pub fn awaits_fencing(&self) -> bool {
        self.lost.values().any(|it| !it.is_fenced && it.services.iter().any(|id| self.open.contains_key(id)))
    }

    pub fn is_lost(&self, node: &str) -> bool {
        self.lost.contains_key(node)
    }

    pub fn note(&mut self, event: &'e Event) {
        match (event.what(), event.field("action")) {
            ("notice", _) => self.silent_since.extend(silence(event)),
            ("view", _) => event.field("came").lines().for_each(|node| self.returned(node)),
            ("fence_done", "off" | "reboot") if !event.has_failed() => self.fenced(event),
            ("operation_done", _) if !self.context.fence_devices.contains(event.resource()) => {
                self.operation(event)
            }
            _ => {}
        }
    }

    fn operation(&mut self, event: &'e Event) {
        let (id, node, now) = (event.resource(), event.field("node"), event.time_ms);
        let (began, is_promotable) =
            (now.saturating_sub(event.number("executed")), self.promotable.contains(id));
        // the other side of a split
        if self.lost.get(node).is_some_and(|it| it.was_cut_off) {
            return;
        }
        match (event.field("action"), event.has_failed()) {
            ("monitor", true) if event.number("interval") > 0 => {
                let (certain, last_seen) = match event.number("detected_after") {
                    0 if event.has_timed_out() => (began, began.saturating_sub(event.number("interval"))),
                    0 => (now, began.saturating_sub(event.number("interval"))),
                    after => (now.saturating_sub(after), now.saturating_sub(after)),
                };
                let was_promoted = event.field("expected") == "8" || event.field("exit_code") == "9";
                self.ends(id, node, certain, Some(last_seen), !is_promotable || was_promoted);
            }
            ("monitor", false) if event.field("exit_code") == if is_promotable { "8" } else { "0" } => {
                self.begins(id, node, now, false)
            }
            (action @ ("stop" | "demote"), _) => self.ends(
                id,
                node,
                began,
                Some(last_seen(event, began)),
                !is_promotable || action == "demote",
            ),
            ("start" | "migrate_from", false) if !is_promotable => self.begins(id, node, now, true),
            ("promote", false) => self.begins(id, node, now, true),
            _ => {}
        }
    }

    /// The node has left without being asked to. `event` may say when it was last seen.
    pub fn lose(&mut self, node: &'e str, event: &Event) {
        let (at, bound) = (event.time_ms, self.context.detection_ms);
        let measured =
            self.silent_since.remove(node).filter(|it| bound.is_none_or(|bound| it + 2 * bound >= at));
        let last_seen =
            event.field("last_seen").parse().ok().or(measured).or(bound.map(|it| at.saturating_sub(it)));
        if !self.lost.contains_key(node) {
            let services = self.end_all(node, at, last_seen);
            self.lost.insert(node, Loss { at, last_seen, services, ..Loss::default() });
        }
    }

    pub fn note_split(&mut self, node: &str) {
        self.lost.get_mut(node).into_iter().for_each(|it| it.was_cut_off = true);
    }

    fn end_all(&mut self, node: &'e str, at: u64, last_seen: Option<u64>) -> Vec<&'e str> {
        let there = Vec::from_iter(self.nodes.iter().filter(|it| it.1.contains_key(node)).map(|it| *it.0));
        there.iter().for_each(|id| self.ends(id, node, at, last_seen, false));
        there
    }

    fn fenced(&mut self, event: &'e Event) {
        let (node, now) = (event.field("target"), event.time_ms);
        if !self.lost.contains_key(node) {
            self.end_all(node, now, Some(last_seen(event, now)));
        }
        let loss = self.lost.entry(node).or_insert(Loss { at: now, last_seen: Some(now), ..Loss::default() });
        loss.is_fenced = true;
        for index in loss.services.iter().filter(|_| loss.was_cut_off).filter_map(|id| self.open.get(id)) {
            self.all[*index].began_ms = now;
        }
    }

    /// If it was not fenced, only its daemon or its network was gone.
    fn returned(&mut self, node: &'e str) {
        let Some(loss) = self.lost.remove(node).filter(|it| !it.is_fenced) else { return };
        for id in loss.services {
            let was_replaced =
                self.nodes.get(id).is_some_and(|nodes| nodes.values().any(|since| *since > loss.at));
            if let Some(index) = self.open.remove(id) {
                self.all[index].incident = usize::MAX;
            }
            if !was_replaced {
                self.nodes.entry(id).or_default().insert(node, 0);
            }
        }
    }

    /// `implies_up`: the event shows that the node was providing it, even if its start is not on record.
    fn ends(&mut self, id: &'e str, node: &'e str, at: u64, last_seen: Option<u64>, implies_up: bool) {
        let is_unknown = !self.nodes.contains_key(id);
        if is_unknown && !implies_up {
            return;
        }
        let nodes = self.nodes.entry(id).or_default();
        let Some(since) = nodes.remove(node).or(is_unknown.then_some(0)) else { return };
        if nodes.is_empty() {
            self.begin_outage(id, node, at.max(since), last_seen.map(|it| it.max(since)));
        }
    }

    fn begin_outage(&mut self, id: &'e str, node: &str, began_ms: u64, last_seen_ms: Option<u64>) {
        self.open.insert(id, self.all.len());
        self.all.push(Outage {
            service: id.to_owned(),
            from: node.to_owned(),
            to: None,
            began_ms,
            last_seen_ms,
            ended_ms: None,
            at_least_ms: 0,
            at_most_ms: None,
            length: String::new(),
            incident: self.incident,
        });
    }

    fn begins(&mut self, id: &'e str, node: &'e str, at: u64, is_start: bool) {
        // one that was started before the record begins must have run on the lost node
        let lost =
            self.lost.iter().filter(|_| is_start && !self.nodes.contains_key(id)).max_by_key(|it| it.1.at);
        if let Some((from, since, last_seen)) = lost.map(|(from, it)| (*from, it.at, it.last_seen)) {
            self.begin_outage(id, from, since, last_seen);
        }
        self.nodes.entry(id).or_default().entry(node).or_insert(at);
        if let Some(index) = self.open.remove(id) {
            (self.all[index].to, self.all[index].ended_ms) = (Some(node.to_owned()), Some(at));
        }
    }

    /// The cluster is idle, so a later start has nothing to do with a node that was fenced.
    pub fn settle(&mut self) {
        self.lost.retain(|_, it| !it.is_fenced);
    }

    pub fn finish(mut self) -> Vec<Outage> {
        let Context { end_ms, precision_ms, .. } = *self.context;
        for it in &mut self.all {
            it.at_least_ms = it.ended_ms.unwrap_or(end_ms).saturating_sub(it.began_ms + precision_ms);
            it.at_most_ms =
                it.ended_ms.zip(it.last_seen_ms).map(|(end, seen)| (end + precision_ms).saturating_sub(seen));
            it.length = it.in_words();
        }
        // a resource that was deleted is not down
        self.all.retain(|it| it.ended_ms.is_some() || self.context.configured.contains(&it.service));
        self.all
    }
}

/// An event whose time is uncertain has the earliest one too.
fn last_seen(event: &Event, otherwise: u64) -> u64 {
    event.field("last_seen").parse().unwrap_or(otherwise)
}

/// From the notice `node1 has been silent for 0.45 s`.
fn silence(event: &Event) -> Option<(&str, u64)> {
    let (node, length) = event.message.strip_suffix(" s")?.split_once(" has been silent for ")?;
    let (seconds, hundredths) = length.split_once('.')?;
    let length =
        seconds.parse::<u64>().ok()?.checked_mul(1000)? + hundredths.get(..2)?.parse::<u64>().ok()? * 10;
    Some((node, event.time_ms.saturating_sub(length)))
}
