//! Notices a DC that has work and does not answer (rule 4.21.7).

use serde::{Deserialize, Serialize};

use super::Dc;
use crate::context::Context;
use crate::{Body, Feature, NodeId, Severity};

/// How long a DC with work may say nothing before it is queried, at least, in milliseconds.
const PATIENCE: u64 = 10_000;

/// After so many queries without an answer the silence is reported, and after one more all members join again.
const SILENT_AFTER: u32 = 2;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DcWatch {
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

impl Dc {
    /// A message of this member is delivered.
    pub fn hear(&mut self, from: NodeId, cx: &Context) {
        if cx.members().dc() == Some(from) {
            self.watch.hear_dc(cx.now.monotonic);
        }
    }

    /// The end of each step. `token`: Corosync's token timeout.
    pub fn watch_dc(&mut self, token: u64, cx: &mut Context) {
        if cx.store.is_idle() {
            self.watch.rounds = 0;
        }
        if cx.store.is_idle() || !cx.is_joined() || cx.is_dc() || !cx.has(Feature::Waits) {
            self.watch.query_at = None;
            return;
        }

        if self.watch.poll(cx.now.monotonic, token)
            && !cx.output.outgoing().on_their_way().any(|body| *body == Body::Query)
        {
            cx.send(Body::Query);
        }
    }

    /// Only delivered queries count, so neither a stalled ring nor a stalled member makes the DC look silent.
    pub fn on_query(&mut self, from: NodeId, cx: &mut Context) {
        if cx.is_dc() {
            return cx.send(Body::Answer);
        }
        if from != cx.config().id {
            return;
        }
        self.watch.unanswered += 1;
        let reason = format!("the DC {} does not answer", cx.membership.dc_name().unwrap_or_default());
        if self.watch.unanswered == SILENT_AFTER {
            cx.notice(Severity::Warning, reason);
        } else if self.watch.unanswered > SILENT_AFTER {
            self.watch.rounds += 1;
            cx.send(Body::Rejoin { reason });
        }
    }
}
