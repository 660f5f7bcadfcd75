//! Follows each copy of each service, from the fact that shows it running to the fact that shows it gone.
//!
//! Of a promotable clone, only promoted instances are copies.

use std::collections::{BTreeMap, BTreeSet};

use super::Context;
use super::monitoring::Monitoring;
use super::record::Gap;

/// A service does not move within a gap that is shorter, in milliseconds.
const SHORT_GAP: u64 = 5000;

/// A copy that is found missing within so many milliseconds of its node's return ended with the loss of that node.
const AFTER_RETURN: u64 = 300_000;

/// After a gap of so many milliseconds, a copy may have ended for another reason than the one on record.
const LONG_GAP: u64 = 60_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Copy<'r> {
    pub node: &'r str,
    /// It may have served from `earliest`, and did from `since`.
    pub earliest: u64,
    pub since: u64,
    pub end: Option<End>,
    /// An agent has found it while another copy was running.
    pub is_additional: bool,
    /// When an agent last showed it running, and when the cluster last counted on it.
    confirmed: u64,
    listed: u64,
    /// Its end, if it turns out not to have survived the loss of its node, a failed stop or a monitor without an answer.
    doubt: Option<End>,
    /// When its node came back.
    returned: Option<u64>,
    /// Its end, if the stop that was decided is not on record.
    planned: Option<End>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct End {
    /// When the record first shows trouble.
    pub noticed: u64,
    /// It served until then, unless it had failed unnoticed.
    pub last_seen: Option<u64>,
    /// It served until then in any case.
    pub last_checked: Option<u64>,
    /// When it was down for certain.
    pub down: Option<u64>,
    pub incident: Option<usize>,
}

impl End {
    pub fn possible(last_seen: Option<u64>, noticed: u64, incident: Option<usize>) -> End {
        End { noticed, last_seen, last_checked: None, down: None, incident }
    }

    pub fn certain(last_seen: Option<u64>, down: u64, incident: Option<usize>) -> End {
        End { down: Some(down), ..End::possible(last_seen, down, incident) }
    }
}

#[derive(Default)]
struct Service<'r> {
    running: BTreeMap<&'r str, Copy<'r>>,
    ended: Vec<Copy<'r>>,
    /// When it was last known to be stopped on a node, and when all its places were last known.
    stopped: BTreeMap<&'r str, u64>,
    surveyed: Option<u64>,
    /// Since its last copy, a start may have succeeded without a result.
    may_have_run: bool,
}

pub(super) struct Copies<'r> {
    context: &'r Context,
    gaps: &'r [Gap],
    pub monitoring: Monitoring,
    services: BTreeMap<&'r str, Service<'r>>,
    /// The nodes that are lost or down, with the end of any copy that was there.
    lost: BTreeMap<&'r str, End>,
}

impl<'r> Copies<'r> {
    pub fn new(context: &'r Context, gaps: &'r [Gap]) -> Copies<'r> {
        Copies {
            context,
            gaps,
            monitoring: Monitoring::default(),
            services: BTreeMap::new(),
            lost: BTreeMap::new(),
        }
    }

    pub fn is_known(&self, id: &str) -> bool {
        self.services.contains_key(id)
    }

    pub fn runs_on(&self, id: &str, node: &str) -> bool {
        self.services.get(id).is_some_and(|it| it.running.contains_key(node))
    }

    /// It runs there, and nothing has put that in doubt.
    pub fn is_sound(&self, id: &str, node: &str) -> bool {
        self.services.get(id).and_then(|it| it.running.get(node)).is_some_and(|it| it.open_doubt().is_none())
    }

    pub fn on(&self, node: &str) -> Vec<&'r str> {
        self.services.iter().filter(|it| it.1.running.contains_key(node)).map(|it| *it.0).collect()
    }

    pub fn places(&self, id: &str) -> Vec<&'r str> {
        self.services.get(id).into_iter().flat_map(|it| it.running.keys().copied()).collect()
    }

    /// The incident that keeps a service down.
    pub fn down_by(&self, id: &str, now: u64) -> Option<usize> {
        let service = self.services.get(id)?;
        let doubts: Vec<End> = Option::from_iter(service.running.values().map(|it| it.recent_doubt(now)))?;
        let end = doubts.first().copied().or_else(|| service.ended.last()?.end)?;
        let is_long = |it: &Gap| {
            !it.is_cluster_down && it.to_ms.min(now).saturating_sub(it.from_ms.max(end.noticed)) > LONG_GAP
        };
        end.incident.filter(|_| !Gap::within(self.gaps, end.noticed, now).any(is_long))
    }

    /// The cluster has started or promoted it, which it does only if the copies that this one replaces are gone.
    pub fn started(&mut self, id: &'r str, node: &'r str, began: u64, now: u64) {
        let (is_clone, is_configured) =
            (self.context.clones.contains(id), self.context.services.contains_key(id));
        for other in self.places(id) {
            let is_ending =
                self.copy(id, other).is_some_and(|it| it.planned.or(it.recent_doubt(now)).is_some());
            if other == node || !is_clone && (is_configured || is_ending) {
                self.missing(id, other, began, None);
            }
        }
        let earliest = if self.services.get(id).is_some_and(|it| it.may_have_run) { 0 } else { began };
        self.found(id, node, now);
        self.copy(id, node).into_iter().for_each(|it| (it.earliest, it.since) = (earliest, now));
    }

    /// The result of its start or promotion will not come.
    pub fn lose_start(&mut self, id: &str) {
        self.services.get_mut(id).into_iter().for_each(|it| it.may_have_run = it.running.is_empty());
    }

    /// An agent shows it running.
    pub fn found(&mut self, id: &'r str, node: &'r str, now: u64) {
        let is_lost = self.lost.contains_key(node);
        let is_additional = !self.runs_on(id, node) && self.places(id).iter().any(|it| self.is_sound(id, it));
        let copy = self.add(id, node, now);
        copy.is_additional |= is_additional;
        (copy.confirmed, copy.planned) = (now, None);
        copy.doubt.take_if(|_| copy.returned.is_some() || !is_lost);
    }

    /// The cluster acts as if it ran there. That is news only if the record does not know better.
    pub fn presumed(&mut self, id: &'r str, node: &'r str, now: u64) {
        let service = self.services.entry(id).or_default();
        let known = service.stopped.get(node).copied().max(service.surveyed);
        let is_hidden = |since| self.gaps_of(node, since, now).any(|it| !it.is_cluster_down);
        if self.runs_on(id, node) || known.is_none_or(is_hidden) {
            self.listed(id, node, now);
        }
    }

    /// A CIB has it on these nodes only.
    pub fn surveyed(&mut self, id: &'r str, nodes: &'r [String], now: u64) {
        for node in self.places(id) {
            if !nodes.iter().any(|it| it == node) && !self.lost.contains_key(node) {
                self.missing(id, node, now, None);
            }
        }
        for node in nodes {
            match self.lost.contains_key(&**node) {
                true => self.presumed(id, node, now),
                // its failure has been ignored or cleaned up
                false => {
                    let copy = self.add(id, node, now);
                    copy.doubt.take_if(|_| copy.returned.is_none());
                }
            }
        }
        self.services.entry(id).or_default().surveyed = Some(now);
    }

    pub fn plan_stop(&mut self, id: &str, node: &str, end: End) {
        self.copy(id, node).into_iter().for_each(|it| _ = it.planned.get_or_insert(end));
    }

    /// It may have ended.
    pub fn doubt(&mut self, id: &str, node: &str, end: End) {
        if let Some(copy) = self.copy(id, node).filter(|it| it.open_doubt().is_none()) {
            (copy.doubt, copy.returned) = (Some(end), None);
        }
    }

    /// It has ended. If it was in doubt already, that is when and why.
    pub fn end(&mut self, id: &'r str, node: &'r str, end: End) {
        let service = self.services.entry(id).or_default();
        service.stopped.insert(node, end.noticed);
        let Some(mut copy) = service.running.remove(node) else { return };
        let mut end = copy.open_doubt().map_or(end, |it| End { down: end.down, ..it });
        if let Some(gap) = self.gaps_of(node, copy.listed, end.noticed).next() {
            let hidden = gap.from_ms.max(copy.listed);
            let is_long = end.last_seen.unwrap_or(end.noticed).saturating_sub(hidden) > LONG_GAP;
            end.incident = end.incident.filter(|_| gap.is_cluster_down || !is_long);
            end.last_seen = Some(end.last_seen.map_or(hidden, |it| it.min(hidden)));
        }
        // a clock may have been set back
        end.last_seen = end.last_seen.map(|it| it.min(end.down.unwrap_or(end.noticed)));
        let interval = self.context.services.get(id).and_then(|it| it.interval_ms).unwrap_or(0);
        let checked = |seen: u64| {
            end.last_checked.unwrap_or_else(|| self.monitoring.last_check(id, node, seen, interval)).min(seen)
        };
        end.last_checked = end.last_seen.map(|it| checked(it).max(copy.confirmed));
        end.last_seen = end.last_seen.map(|it| it.max(copy.confirmed));
        end.down = end.down.map(|it| it.max(copy.confirmed));
        // it may have become known only through its end
        copy.since = copy.since.min(end.noticed.max(copy.confirmed));
        self.services.entry(id).or_default().ended.push(Copy { end: Some(end), ..copy });
    }

    /// It is not there, and no stop is on record. `last_check`: when a monitor would last have noticed that.
    pub fn missing(&mut self, id: &'r str, node: &'r str, now: u64, last_check: Option<u64>) {
        let copy = self.copy(id, node).cloned().unwrap_or_default();
        let hidden = self.gaps_of(node, copy.listed, now).next().map(|it| it.from_ms.max(copy.listed));
        let unexplained = End {
            last_checked: last_check,
            ..End::possible(last_check.or(hidden).or(Some(copy.listed)), now, None)
        };
        let end = copy.planned.or(copy.recent_doubt(now)).unwrap_or(unexplained);
        self.end(id, node, End { down: Some(now), ..end });
    }

    /// All copies on a node have ended, or may have.
    pub fn lose(&mut self, node: &'r str, end: End) {
        let known = self.lost.entry(node).or_insert(end);
        known.down = known.down.or(end.down);
        self.on(node).into_iter().for_each(|id| self.apply(id, node, end));
    }

    /// The node is back. Gives the services that were in doubt.
    pub fn regain(&mut self, node: &str, now: u64) -> BTreeSet<&'r str> {
        if self.lost.remove(node).is_none() {
            return BTreeSet::new();
        }
        let regain = |(id, service): (&&'r str, &mut Service<'r>)| {
            service.running.get_mut(node).filter(|it| it.open_doubt().is_some())?.returned = Some(now);
            Some(*id)
        };
        self.services.iter_mut().filter_map(regain).collect()
    }

    /// All copies of each service.
    pub fn finish(mut self) -> impl Iterator<Item = (&'r str, Vec<Copy<'r>>)> {
        for (node, end) in std::mem::take(&mut self.lost) {
            for id in self.on(node) {
                if self.copy(id, node).is_some_and(|it| it.open_doubt().is_some()) {
                    self.end(id, node, End { down: None, ..end });
                }
            }
        }
        self.services
            .into_iter()
            .map(|(id, it)| (id, it.ended.into_iter().chain(it.running.into_values()).collect()))
    }

    fn apply(&mut self, id: &'r str, node: &'r str, end: End) {
        if end.down.is_some() { self.end(id, node, end) } else { self.doubt(id, node, end) }
    }

    fn listed(&mut self, id: &'r str, node: &'r str, now: u64) {
        let loss = self.lost.get(node).copied().filter(|_| !self.runs_on(id, node));
        self.add(id, node, now);
        loss.into_iter().for_each(|end| self.apply(id, node, end));
    }

    fn add(&mut self, id: &'r str, node: &'r str, now: u64) -> &mut Copy<'r> {
        let service = self.services.entry(id).or_default();
        let stopped = service.stopped.get(node).copied().max(service.surveyed);
        // nothing suggests that this instance was down while the others were
        let since = if stopped.is_none() && self.context.clones.contains(id) { 0 } else { now };
        let new = Copy { node, earliest: stopped.unwrap_or(0), since, ..Copy::default() };
        service.may_have_run = false;
        let copy = service.running.entry(node).or_insert(new);
        copy.listed = now;
        copy
    }

    fn copy(&mut self, id: &str, node: &str) -> Option<&mut Copy<'r>> {
        self.services.get_mut(id)?.running.get_mut(node)
    }

    /// The gaps that hide what happened on a node in a period.
    fn gaps_of(&self, node: &'r str, from: u64, to: u64) -> impl Iterator<Item = &'r Gap> + use<'r> {
        let length = move |it: &Gap| it.to_ms.min(to).saturating_sub(it.from_ms.max(from));
        Gap::within(self.gaps, from, to)
            .filter(move |it| length(it) >= SHORT_GAP && !it.covered.iter().any(|it| it == node))
    }
}

impl Copy<'_> {
    fn open_doubt(&self) -> Option<End> {
        self.doubt.filter(|_| self.returned.is_none())
    }

    fn recent_doubt(&self, now: u64) -> Option<End> {
        self.doubt.filter(|_| self.returned.is_none_or(|it| now.saturating_sub(it) <= AFTER_RETURN))
    }
}
