//! Notices a DC that has work and does not answer (rule 4.21.7).

use serde::{Deserialize, Serialize};

use super::Node;
use crate::protocol::Feature;
use crate::{Body, NodeId, Outbox, Severity};

/// How long a DC with work may say nothing before it is queried, at least, in milliseconds.
const PATIENCE: u64 = 10_000;

/// After so many queries without an answer the silence is reported, and after one more all members join again.
const SILENT_AFTER: u32 = 2;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct DcWatch {
    /// When the DC was last heard or queried, or had nothing to do.
    heard_at: u64,
    query_at: Option<u64>,
    unanswered: u32,
    /// The join rounds that this has caused since the cluster was idle. Each doubles the patience: the DC may only be slow.
    rounds: u32,
}

impl DcWatch {
    pub fn begin_term(&mut self, now: u64) {
        *self = DcWatch { heard_at: now, rounds: self.rounds, ..DcWatch::default() };
    }

    pub fn hear_dc(&mut self, now: u64) {
        (self.heard_at, self.unanswered) = (now, 0);
    }

    pub fn is_silent(&self) -> bool {
        self.unanswered >= SILENT_AFTER
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.query_at
    }

    /// Returns whether a query is due. `token` is Corosync's token timeout.
    fn poll(&mut self, now: u64, token: u64) -> bool {
        let patience = PATIENCE.max(token) << self.rounds.min(5);
        let is_due = self.query_at.is_some() && self.heard_at + patience <= now;
        if self.query_at.is_none() {
            self.hear_dc(now);
        } else if is_due {
            self.heard_at = now;
        }
        self.query_at = Some(self.heard_at + patience);
        is_due
    }
}

impl Node {
    /// The end of each step.
    pub(super) fn watch_dc(&mut self, out: &mut Outbox) {
        if self.idle.is_idle() {
            self.dc_watch.rounds = 0;
        }
        if self.idle.is_idle() || !self.is_joined() || self.is_dc() || !self.has(Feature::Waits) {
            self.dc_watch.query_at = None;
            return;
        }
        let token = self.hearing.times().map_or(0, |times| times.token);
        if self.dc_watch.poll(self.now.monotonic, token)
            && !self.outgoing.on_their_way().any(|body| *body == Body::Query)
        {
            self.send(Body::Query, out);
        }
    }

    /// Only delivered queries count, so neither a stalled ring nor a stalled member makes the DC look silent.
    pub(super) fn on_query(&mut self, from: NodeId, out: &mut Outbox) {
        if self.is_dc() {
            return self.send(Body::Answer, out);
        }
        if from != self.config.id {
            return;
        }
        self.dc_watch.unanswered += 1;
        let reason = format!("the DC {} does not answer", self.dc().unwrap_or_default());
        if self.dc_watch.unanswered == SILENT_AFTER {
            self.notice(Severity::Warning, reason, out);
        } else if self.dc_watch.unanswered > SILENT_AFTER {
            self.dc_watch.rounds += 1;
            self.send(Body::Rejoin { reason }, out);
        }
    }
}
