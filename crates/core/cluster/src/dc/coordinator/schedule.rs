//! When the next plan is made, and for which reasons (rules 4.25, 4.33.5).

use scheduler::Deferred;
use serde::{Deserialize, Serialize};

use crate::Scope;
use crate::dc::trigger::Trigger;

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
    /// When the finished sets get their next plan, if others are still busy then.
    follow_up_at: Option<u64>,
    /// That moment has come.
    is_follow_up_due: bool,
    planned_at: u64,
    /// The number of resources in the last plan, and so its cost.
    size: u64,
}

/// While sets are busy, those that finish share their next plan. This is the time after the last one, in milliseconds for each
/// configured resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FollowUp {
    /// Other work may be waiting.
    Soon = 1,
    /// The set did as planned, so there is seldom more to do.
    Later = 100,
}

impl Schedule {
    pub fn hold(&mut self, until: Option<u64>) {
        self.hold_until = until;
    }

    pub fn held_until(&self) -> Option<u64> {
        self.hold_until
    }

    pub fn has(&self, trigger: &Trigger) -> bool {
        self.triggers.contains(trigger)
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

    pub fn follow_up(&mut self, when: FollowUp) {
        let at = self.planned_at + self.size * when as u64;
        self.follow_up_at = Some(self.follow_up_at.map_or(at, |known| known.min(at)));
    }

    pub fn is_wanted(&self) -> bool {
        self.has_triggers() || self.is_follow_up_due || self.follow_up_at.is_some()
    }

    /// Whether a plan is about to be made.
    pub fn is_imminent(&self) -> bool {
        self.has_triggers()
            || self.is_follow_up_due
            || self.follow_up_at.is_some_and(|at| at <= self.planned_at + self.size)
    }

    pub fn has_triggers(&self) -> bool {
        !self.triggers.is_empty()
    }

    pub fn is_due(&self, now: u64, is_busy: bool) -> bool {
        let follows = self.is_follow_up_due || self.follow_up_at.is_some_and(|at| at <= now || !is_busy);
        (self.has_triggers() || follows) && self.hold_until.is_none() && self.delay_until.is_none()
    }

    /// A moment in the past asks for a step at once: no other input may come.
    pub fn next_deadline(&self, is_busy: bool) -> Option<u64> {
        let follow_up = self.follow_up_at.map(|at| if is_busy { at } else { self.planned_at });
        let waits = [self.hold_until, self.delay_until, follow_up].into_iter().filter(|_| self.is_wanted());
        waits.chain([self.recheck_at]).flatten().min()
    }

    /// Takes the moments that have come. Returns whether it is time for a recheck.
    pub fn take_due(&mut self, now: u64, is_busy: bool) -> bool {
        self.hold_until.take_if(|at| *at <= now);
        self.delay_until.take_if(|at| *at <= now);
        self.is_follow_up_due |= self.follow_up_at.take_if(|at| *at <= now || !is_busy).is_some();
        self.recheck_at.take_if(|at| *at <= now).is_some()
    }

    pub fn take_aborted(&mut self) -> Scope {
        std::mem::take(&mut self.aborted)
    }

    /// A plan was made. Returns its reasons, and keeps those of the work that it has deferred.
    pub fn planned(
        &mut self,
        deferred: &Deferred,
        recheck_at: Option<u64>,
        size: usize,
        now: u64,
    ) -> Vec<Trigger> {
        (self.recheck_at, self.size, self.planned_at) = (recheck_at, size as u64, now);
        let is_follow_up = self.follow_up_at.take().is_some() | std::mem::take(&mut self.is_follow_up_due);
        let is_waiting = |it: &Trigger| it.resource().is_some_and(|name| deferred.resources.contains(name));
        self.deferred.retain(|it| !self.triggers.contains(it));
        let earlier = self.deferred.iter().filter(|it| is_follow_up || it.resource().is_some());
        let mut reasons = Vec::from_iter(earlier.chain(&self.triggers).filter(|it| !is_waiting(it)));
        if reasons.is_empty() {
            reasons =
                if self.has_triggers() { self.triggers.iter().collect() } else { vec![&Trigger::Sequel] };
        }
        let reasons = reasons.into_iter().cloned().collect();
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
