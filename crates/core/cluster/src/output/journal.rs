//! Numbers of events, and which led to what.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::event::Position;
use crate::history::InFlightKey;
use crate::{EventId, Incarnation, ViewId};

/// How many events are remembered as possible reasons of plans.
const MOST_REASONS: usize = 256;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Journal {
    last: u64,
    /// The event that stands for the hand-out of each operation under way.
    #[serde(with = "crate::text::pairs")]
    starts: BTreeMap<InFlightKey, EventId>,
    /// The latest transitions with their events, oldest first.
    plans: VecDeque<(u64, EventId)>,
    view: Option<EventId>,
    /// What lately happened that may be a reason to plan, with its event, oldest first.
    reasons: VecDeque<(String, EventId)>,
    #[serde(default)]
    position: Position,
}

impl Journal {
    pub fn begin(&mut self, incarnation: &Incarnation) {
        self.position.incarnation = incarnation.to_string();
    }

    /// To be called before the event of a new view.
    pub fn enter_view(&mut self, view: ViewId) {
        (self.position.view, self.position.delivery) = (view.0, 0);
    }

    /// A message of the current view is delivered. Void ones count too, so that all members count alike.
    pub fn count_delivery(&mut self) {
        self.position.delivery += 1;
    }

    pub fn position(&self, uptime_ms: u64) -> Position {
        Position { uptime_ms, ..self.position.clone() }
    }

    /// A number for another event.
    pub fn next(&mut self) -> EventId {
        self.last += 1;
        EventId(self.last)
    }

    /// An operation was handed out.
    pub fn operation_started(&mut self, key: InFlightKey, event: EventId) {
        self.starts.insert(key, event);
    }

    /// An operation ended: the event of its hand-out.
    pub fn operation_ended(&mut self, key: &InFlightKey) -> Option<EventId> {
        self.starts.remove(key)
    }

    /// Only these operations are still under way.
    pub fn keep_operations(&mut self, is_under_way: impl Fn(&InFlightKey) -> bool) {
        self.starts.retain(|key, _| is_under_way(key));
    }

    pub fn count(&self) -> u64 {
        self.last
    }

    pub fn planned(&mut self, transition: u64, event: EventId) {
        self.plans.push_back((transition, event));
        if self.plans.len() > MOST_REASONS {
            self.plans.pop_front();
        }
    }

    /// The event of a transition, as the cause of what it does.
    pub fn plan_of(&self, transition: u64) -> Vec<EventId> {
        Vec::from_iter(self.plans.iter().rev().find(|(id, _)| *id == transition).map(|(_, event)| *event))
    }

    /// The same for the newest transition.
    pub fn plan(&self) -> Vec<EventId> {
        Vec::from_iter(self.plans.back().map(|(_, event)| *event))
    }

    pub fn view_changed(&mut self, event: EventId) {
        self.view = Some(event);
    }

    /// The event of the current view, as the cause of a join round.
    pub fn view(&self) -> Vec<EventId> {
        Vec::from_iter(self.view)
    }

    /// Remembers an event as a possible reason of a plan.
    pub fn note_reason(&mut self, what: &impl ToString, event: EventId) {
        self.reasons.push_back((what.to_string(), event));
        if self.reasons.len() > MOST_REASONS {
            self.reasons.pop_front();
        }
    }

    /// The same for a reason of which only the latest event counts.
    pub fn replace_reason(&mut self, what: &impl ToString, event: EventId) {
        self.take_reasons(&[what.to_string()]);
        self.note_reason(what, event);
    }

    /// The events behind the reasons of a plan, oldest first.
    pub fn take_reasons(&mut self, because: &[String]) -> Vec<EventId> {
        let mut causes = Vec::new();
        self.reasons.retain(|(what, event)| {
            let is_cause = because.contains(what);
            if is_cause {
                causes.push(*event);
            }
            !is_cause
        });
        causes
    }

    pub fn check(&self) {
        assert!(self.reasons.len() <= MOST_REASONS, "reasons are forgotten in time");
        let known = self.starts.values().chain(self.plans.iter().map(|(_, event)| event)).chain(&self.view);
        assert!(known.max().is_none_or(|event| event.0 <= self.last), "causes have happened");
    }
}
