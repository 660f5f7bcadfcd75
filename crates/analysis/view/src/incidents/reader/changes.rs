//! Decisions: each change goes to the incident of its own cause.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{MAX_RECENT, Reader};
use crate::incidents::causes::{Cause, Link};
use crate::incidents::copies::End;
use crate::incidents::record::{Blame, Change, Verb};
use crate::incidents::{Kind, Step, advice, words};

impl<'r> Reader<'r> {
    pub(super) fn decision(&mut self, input: Option<&str>, changes: &'r [Change]) {
        for change in changes {
            if let Some(Blame::Node(node)) = &change.blame {
                self.foresee_shutdown(node);
            }
        }
        let is_new =
            |it: &&Change| !self.context.fence_devices.contains(&it.resource) && !self.is_decided(it);
        let mut new = Vec::from_iter(changes.iter().filter(is_new));
        // the clearest first, so that dependent resources can follow them
        new.sort_by_cached_key(|it| {
            (it.verb != Verb::Fence, self.blamed(it).is_none(), Reverse(self.best_link(it)), it.verb)
        });
        let mut shares: BTreeMap<usize, Vec<Change>> = BTreeMap::new();
        for change in new {
            let index = match change.verb {
                Verb::Fence => self.fencing_decided(change),
                _ => self.cause_of(change),
            };
            self.assign(change, index);
            shares.entry(index).or_default().push(change.clone());
        }
        for (index, changes) in shares {
            let mut step = Step { time_ms: self.now, input: input.map(str::to_owned), ..Step::default() };
            step.decide(changes, &self.context.mask);
            let incident = &mut self.causes[index].incident;
            incident.plan.get_or_insert(self.now);
            let is_unblocked = |old: &Change| {
                old.is_blocked && step.decided.iter().any(|it| it.is_same(old) && !it.is_blocked)
            };
            incident.steps.pop_if(|it| !it.decided.is_empty() && it.decided.iter().all(is_unblocked));
            if incident.steps.last().is_none_or(|it| it.text != step.text) {
                incident.push(step);
            }
        }
        self.recent.iter().for_each(|it| self.causes[*it].is_considered = true);
    }

    /// Whether it only goes on with an earlier decision.
    fn is_decided(&self, change: &Change) -> bool {
        let is_rest = |it: &Change| {
            change.verb == Verb::Start
                && it.verb < Verb::Start
                && it.verb > Verb::Stop
                && it.nodes().1 == change.to
        };
        let mut earlier = self.decided.get(&*change.resource).into_iter().flatten();
        earlier.any(|(it, _)| it.is_blocked == change.is_blocked && (it.is_same(change) || is_rest(it)))
    }

    fn assign(&mut self, change: &'r Change, index: usize) {
        let (id, from) = (&*change.resource, change.nodes().0);
        self.affect(index, id);
        self.decided.entry(id).or_default().push((change, index));
        if self.causes[index].incident.kind == Kind::Join {
            self.advise(index, advice::of_return(change, self.context));
        }
        if !change.interrupts() {
            return;
        }
        if !from.is_empty()
            && (change.was_promoted || change.verb == Verb::Demote || !self.promotable.contains(id))
        {
            self.copies.presumed(id, from, self.now);
        }
        if !change.is_blocked {
            let last_seen = (change.verb != Verb::Recover).then_some(self.now);
            self.copies.plan_stop(id, from, End::possible(last_seen, self.now, Some(index)));
        }
    }

    /// A node that is lost may have carried out the starts that were decided for it.
    pub(super) fn lose_starts(&mut self, node: &str) {
        for (change, _) in self.decided.values().flatten().filter(|it| it.0.nodes().1 == node) {
            let serves = match change.verb {
                Verb::Recover | Verb::Restart | Verb::Move | Verb::Start => {
                    change.was_promoted || !self.promotable.contains(&*change.resource)
                }
                verb => verb == Verb::Promote,
            };
            if serves && !change.is_blocked {
                self.copies.lose_start(&change.resource);
            }
        }
    }

    /// The incident that a change belongs to. Without a cause on record, that is one which says so.
    pub(super) fn cause_of(&mut self, change: &Change) -> usize {
        let known = self.blamed(change).or_else(|| Some(self.best_link(change)?.1));
        let index = known
            .or_else(|| self.find(|it| it.incident.kind == Kind::Other && it.incident.time_ms == self.now));
        let index = index.unwrap_or_else(|| {
            self.begin(Kind::Other, &words::unexplained(change), None, Some(change.nodes().0))
        });
        self.causes[index].incident.failure |= known.is_none() && change.verb == Verb::Recover;
        index
    }

    /// The incident of the recorded cause.
    pub(super) fn blamed(&self, change: &Change) -> Option<usize> {
        let names = |it: &Cause, name| it.resources.contains(name) || it.nodes.contains(name);
        let is_change = |it: &Cause, name| it.incident.kind == Kind::Change && names(it, name);
        match change.blame.as_ref()? {
            Blame::Node(node) => self.trouble(node).or_else(|| self.last_trouble(node)),
            Blame::NoQuorum => self.quorum_trouble(),
            Blame::Constraint(id) => self.find(|it| is_change(it, id)),
            // maintenance or a lack of quorum can delay the effect of these
            Blame::Resource(id) => self
                .find_earlier(|it| it.incident.failure && it.resources.contains(id))
                .filter(|it| self.recent.contains(it) || self.causes[*it].incident.plan.is_none()),
            Blame::Setting(name) => self
                .find(|it| is_change(it, name))
                .or_else(|| {
                    self.find(|it| {
                        it.incident.kind == Kind::Attribute && it.resources.is_empty() && names(it, name)
                    })
                })
                .or_else(|| self.find_earlier(|it| is_change(it, name))),
        }
    }

    pub(super) fn find_earlier(&self, fits: impl Fn(&Cause) -> bool) -> Option<usize> {
        (0..self.causes.len()).rev().take(MAX_RECENT).find(|it| fits(&self.causes[*it]))
    }

    /// Of equal links, the newest cause wins. In a gap the true cause may be missing, so weak links do not count.
    pub(super) fn best_link(&self, change: &Change) -> Option<(Link, usize)> {
        let is_start = matches!(change.verb, Verb::Start | Verb::Promote);
        let is_stop = matches!(change.verb, Verb::Stop | Verb::Demote);
        let outage = self.copies.down_by(&change.resource, self.now).filter(|_| is_start);
        let of_state = [
            (Link::Origin, self.trouble(&change.from).filter(|_| !is_start)),
            (Link::State, self.quorum_trouble().filter(|_| is_stop)),
            (Link::State, outage.filter(|it| self.causes[*it].incident.failure)),
            (Link::Timing, outage),
            // a node that was cut off can still be stopping its services when it is back
            (
                Link::Family,
                self.last_trouble(&change.from)
                    .filter(|it| self.causes[*it].incident.kind == Kind::Split && is_stop),
            ),
        ];
        let recent =
            self.recent.iter().filter_map(|it| Some((self.causes[*it].link(change, self.context)?, *it)));
        let best = of_state.into_iter().filter_map(|(link, index)| Some((link, index?))).chain(recent).max();
        best.filter(|it| {
            it.0 > Link::Destination || change.verb == Verb::Start && it.0 > Link::Timing || !self.is_in_gap()
        })
    }
}
