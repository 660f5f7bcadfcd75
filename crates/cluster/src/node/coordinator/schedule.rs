//! When the next plan is made, and for which reasons (rules 4.25, 4.33.5).

use scheduler::Deferred;
use serde::{Deserialize, Serialize};

use crate::Scope;
use crate::node::trigger::Trigger;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Schedule {
    /// No plan before this moment: nodes may still be starting, or quorum was just gained.
    hold_until: Option<u64>,
    /// `transition-delay` after the last trigger (rule 4.25.3).
    delay_until: Option<u64>,
    recheck_at: Option<u64>,
    /// The events since the last plan.
    triggers: Vec<Trigger>,
    /// The resources that those have aborted.
    aborted: Scope,
    /// Earlier events whose work had to wait for a busy set.
    deferred: Vec<Trigger>,
    /// A set has finished since the last plan.
    wants_follow_up: bool,
    /// While other sets are busy, follow-up plans wait for this moment, so that many sets share one.
    batch_until: Option<u64>,
}

impl Schedule {
    pub fn hold(&mut self, until: Option<u64>) {
        self.hold_until = until;
    }

    pub fn add(&mut self, what: Trigger, not_before: Option<u64>) {
        if !self.triggers.contains(&what) {
            self.triggers.push(what);
        }
        self.delay_until = not_before;
    }

    pub fn note_aborted(&mut self, scope: &Scope) {
        self.aborted.add(scope);
    }

    pub fn follow_up(&mut self, now: u64) {
        self.wants_follow_up = true;
        // no other input may come
        self.batch_until.get_or_insert(now);
    }

    pub fn is_wanted(&self) -> bool {
        self.has_triggers() || self.wants_follow_up
    }

    pub fn has_triggers(&self) -> bool {
        !self.triggers.is_empty()
    }

    pub fn is_due(&self, now: u64, is_busy: bool) -> bool {
        let is_batched = is_busy && !self.has_triggers() && self.batch_until.is_some_and(|until| until > now);
        self.is_wanted() && !is_batched && self.hold_until.is_none() && self.delay_until.is_none()
    }

    pub fn next_deadline(&self) -> Option<u64> {
        let waits =
            [self.hold_until, self.delay_until, self.batch_until].into_iter().filter(|_| self.is_wanted());
        waits.chain([self.recheck_at]).flatten().min()
    }

    /// Takes the moments that have come. Returns whether it is time for a recheck.
    pub fn take_due(&mut self, now: u64) -> bool {
        for moment in [&mut self.hold_until, &mut self.delay_until, &mut self.batch_until] {
            moment.take_if(|at| *at <= now);
        }
        self.recheck_at.take_if(|at| *at <= now).is_some()
    }

    pub fn take_aborted(&mut self) -> Scope {
        std::mem::take(&mut self.aborted)
    }

    /// A plan was made. Returns its reasons, and keeps those of the work that it has deferred.
    pub fn planned(&mut self, deferred: &Deferred, recheck_at: Option<u64>, batch_until: u64) -> Vec<String> {
        (self.recheck_at, self.batch_until) = (recheck_at, Some(batch_until));
        let is_follow_up = std::mem::take(&mut self.wants_follow_up);
        let is_waiting = |it: &Trigger| it.resource().is_some_and(|name| deferred.resources.contains(name));
        self.deferred.retain(|it| !self.triggers.contains(it));
        let earlier = self.deferred.iter().filter(|it| is_follow_up || it.resource().is_some());
        let mut reasons = Vec::from_iter(earlier.chain(&self.triggers).filter(|it| !is_waiting(it)));
        if reasons.is_empty() {
            reasons =
                if self.has_triggers() { self.triggers.iter().collect() } else { vec![&Trigger::Sequel] };
        }
        let reasons = reasons.into_iter().map(Trigger::to_string).collect();
        self.deferred.append(&mut self.triggers);
        self.deferred.retain(|it| is_waiting(it) || it.resource().is_none() && !deferred.is_empty());
        reasons
    }

    /// The events that no plan has fully answered yet.
    pub fn open_reasons(&self) -> Option<String> {
        let reasons = Vec::from_iter(self.deferred.iter().chain(&self.triggers).map(Trigger::to_string));
        (!reasons.is_empty()).then(|| reasons.join("; "))
    }
}
