//! Everything that leaves the node.
//!
//! [`Outputs`] owns the outbox of the present step, the messages that have not come back yet, the journal's numbers and
//! causes, the alerts, and the timing of failovers, which it reads from the events. It takes messages, events and replies.

pub mod alerts;
mod journal;
mod losses;
mod operations;
mod outgoing;

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::alerts::{Alerts, Occasion};
use crate::event::Subject;
use crate::members::Membership;
use crate::message::ResultMessage;
use crate::store::Store;
use crate::{Body, Event, EventId, EventKind, Now, Outbox, Output, Phase, Severity};
use journal::Journal;
use losses::Losses;
pub(crate) use outgoing::{BATCH_DELAY, Outgoing};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Outputs {
    /// The driver's during a step, and empty between steps.
    #[serde(skip)]
    outbox: Outbox,
    outgoing: Outgoing,
    journal: Journal,
    alerts: Alerts,
    losses: Losses,
}

impl Outputs {
    /// For the executors, which append to it themselves.
    pub fn outbox(&mut self) -> &mut Outbox {
        &mut self.outbox
    }

    pub fn push(&mut self, output: Output) {
        self.outbox.push(output);
    }

    pub fn extend(&mut self, outputs: impl IntoIterator<Item = Output>) {
        self.outbox.extend(outputs);
    }

    /// Sends when possible: now, or after the join round.
    pub fn send(&mut self, body: Body, membership: &Membership) {
        if !matches!(body, Body::Execute { .. }) {
            self.flush_results(membership);
        }
        if membership.is_joined() || membership.phase() == Phase::Joining && body.goes_on_in_rounds() {
            self.outgoing.send(&body);
            self.broadcast(body, membership);
        } else {
            self.outgoing.postpone(body);
        }
    }

    /// Sends now, and never again.
    pub fn broadcast(&mut self, body: Body, membership: &Membership) {
        self.outbox.push(Output::Broadcast(membership.message(body)));
    }

    pub fn outgoing(&self) -> &Outgoing {
        &self.outgoing
    }

    /// See [`Outgoing::delivered`].
    pub fn note_delivered(&mut self, body: &Body) {
        self.outgoing.delivered(body);
    }

    /// See [`Outgoing::begin_round`].
    pub fn begin_round(&mut self, membership: &Membership) -> VecDeque<Body> {
        self.outgoing.begin_round(!membership.is_fresh())
    }

    /// Sends what has waited for the end of the join round.
    pub fn end_round(&mut self, membership: &Membership) {
        self.outgoing.end_round().into_iter().for_each(|body| self.send(body, membership));
    }

    /// Adds a result that is sent by this moment at the latest.
    pub fn add_result(&mut self, result: ResultMessage, until: u64) {
        self.outgoing.add_result(result, until);
    }

    /// Sends results that something waits for, or that have waited for others long enough; and all, unless this host goes
    /// on with more operations than it has cores.
    pub fn flush_batched(&mut self, membership: &Membership, store: &Store, now: Now) {
        if !self.outgoing.has_results() {
            return;
        }
        let operations = store.history().pending_on(&membership.config().id.into()).count();
        let cores = membership.config().cores as usize;
        let results = self.outgoing.take_due_results(now.monotonic, operations, cores);
        if !results.is_empty() {
            self.send(Body::Results(results), membership);
        }
    }

    /// Sends all results there are.
    pub fn flush_results(&mut self, membership: &Membership) {
        let results = self.outgoing.take_results();
        if !results.is_empty() {
            self.send(Body::Results(results), membership);
        }
    }

    pub fn event(&mut self, kind: EventKind, why: Option<String>, causes: Vec<EventId>, now: Now) -> EventId {
        self.losses.observe(&kind, now.monotonic);
        let id = self.journal.next();
        let position = Some(self.journal.position(now.monotonic));
        self.outbox.push(Output::Event(Event { id, at: now.epoch_ms, kind, why, causes, position }));
        id
    }

    pub fn notice(&mut self, severity: Severity, text: String, now: Now) -> EventId {
        self.event(
            EventKind::Notice { severity, text, topic: None, subject: Subject::default() },
            None,
            Vec::new(),
            now,
        )
    }

    pub fn journal(&self) -> &Journal {
        &self.journal
    }

    pub fn journal_mut(&mut self) -> &mut Journal {
        &mut self.journal
    }

    /// Takes the alerts of a new configuration.
    pub fn configure(&mut self, store: &Store, now: Now) {
        self.alerts = store.replica().alerts(std::mem::take(&mut self.alerts), now.local());
    }

    /// Has the alert agents run that want to know of it.
    pub fn alert(&mut self, occasion: &Occasion<'_>, now: Now) {
        self.outbox.extend(self.alerts.runs(occasion, now.epoch_ms).into_iter().map(Output::Alert));
    }

    /// Ends this node: code 0 for good, 100 to stay down.
    pub fn end(&mut self, code: i32, reason: &str, membership: &mut Membership, store: &mut Store, now: Now) {
        self.event(EventKind::Ended { reason: reason.to_owned() }, None, Vec::new(), now);
        self.outbox.extend(store.take_unsaved_changes());
        self.outbox.push(Output::Leave { code, reason: reason.to_owned() });
        membership.end();
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.outgoing.next_deadline()
    }

    pub fn check(&self, membership: &Membership) {
        self.outgoing.check(membership.is_joined());
        self.journal.check();
    }
}
