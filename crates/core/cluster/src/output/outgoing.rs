//! What this node has to say: messages on their way, messages that wait for the end of a join round, and results of
//! operations that are sent together.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::Body;
use crate::message::ResultMessage;

/// Longest delay of non-urgent results and of work for busy nodes, so that they share a message, in milliseconds.
pub const BATCH_DELAY: u64 = 10;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Outgoing {
    /// Sent and not yet delivered here, oldest first.
    sent: VecDeque<Body>,
    /// To be sent when the join round is over.
    postponed: VecDeque<Body>,
    results: Vec<ResultMessage>,
    /// When the results are sent at the latest.
    results_due: Option<u64>,
}

impl Outgoing {
    /// Notes a message that is sent now.
    pub fn send(&mut self, body: &Body) {
        self.sent.push_back(body.clone());
    }

    /// Keeps a message for the end of the join round.
    pub fn postpone(&mut self, body: Body) {
        self.postponed.push_back(body);
    }

    /// One of this node's messages came back. A replayed one takes no other's place.
    pub fn delivered(&mut self, body: &Body) {
        if self.sent.front() == Some(body) {
            self.sent.pop_front();
        }
    }

    /// What was sent and has not come back.
    pub fn on_their_way(&self) -> impl Iterator<Item = &Body> {
        self.sent.iter()
    }

    /// Everything that others do not know yet, but for results.
    pub fn undelivered(&self) -> impl Iterator<Item = &Body> {
        self.sent.iter().chain(&self.postponed)
    }

    /// How many messages wait for the end of the round.
    pub fn postponed(&self) -> usize {
        self.postponed.len()
    }

    /// A join round makes void what is on its way: what still matters is sent again after it. Returns what may be sent
    /// again at once.
    pub fn begin_round(&mut self, resend: bool) -> VecDeque<Body> {
        let sent = std::mem::take(&mut self.sent);
        for body in sent.into_iter().filter(Body::outlives_round).rev() {
            self.postponed.push_front(body);
        }
        if !resend {
            return VecDeque::new();
        }
        let (at_once, later) =
            std::mem::take(&mut self.postponed).into_iter().partition(Body::goes_on_in_rounds);
        self.postponed = later;
        at_once
    }

    /// The join round is over: what waited for that.
    pub fn end_round(&mut self) -> VecDeque<Body> {
        std::mem::take(&mut self.postponed)
    }

    /// Adds a result that is to be sent until this moment.
    pub fn add_result(&mut self, result: ResultMessage, until: u64) {
        self.results_due = Some(self.results_due.map_or(until, |earlier| earlier.min(until)));
        self.results.push(result);
    }

    /// Results that are due. `others`: how many operations go on here beside these; a host that has fewer than
    /// `cores` must not run out of work, and sends all it has.
    pub fn take_due_results(&mut self, now: u64, operations: usize, cores: usize) -> Vec<ResultMessage> {
        let others = operations.saturating_sub(self.results.len());
        let are_due = self.results_due.is_some_and(|until| until <= now || others <= cores);
        if are_due { self.take_results() } else { Vec::new() }
    }

    /// Whether there are results to be sent.
    pub fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    /// All results there are.
    pub fn take_results(&mut self) -> Vec<ResultMessage> {
        self.results_due = None;
        std::mem::take(&mut self.results)
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.results_due
    }

    /// `is_joined`: no join round is under way.
    pub fn check(&self, is_joined: bool) {
        assert_eq!(self.results_due.is_some(), !self.results.is_empty(), "results are sent in time");
        assert!(!is_joined || self.postponed.is_empty(), "nothing is postponed without a round");
    }
}
