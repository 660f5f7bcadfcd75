//! The end of a daemon that has heard of its own fencing (rules 4.58.2, 4.58.6).
//!
//! Its end stops Corosync, after which nobody could see the host go down. So it first stays in the view for a moment, and does
//! nothing.

use serde::{Deserialize, Serialize};

use crate::event::Severity;
use crate::fencing::FenceRecord;
use crate::interface::{Input, Outbox, Output};
use crate::message::{Body, Survivor};
use crate::node::Node;
use crate::node::commands::refused;
use crate::request::{Phase, RefusalCode};

/// Milliseconds after its answer within which a device may still take its target down.
pub(super) const GRACE: u64 = 10_000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Lingering {
    until: u64,
    last_message: Body,
    reason: String,
}

impl Node {
    /// Others say this node was fenced, and yet it runs (rule 4.57.6).
    pub(in crate::node) fn on_own_fencing(&mut self, record: &FenceRecord, out: &mut Outbox) {
        let reason = format!("fenced by {} on behalf of {}", record.origin, record.client);
        let panics = self.options().fencing_reaction_panic;
        if panics {
            out.push(Output::Panic { reason: reason.clone() });
        }
        self.flush_results(out);
        let (remains, boot) = (self.claims_end(record).then(|| self.own_remains()), self.config.boot.clone());
        // a host that resets itself would clear a device that has done nothing
        let lingers = remains.is_some()
            && self.false_success(record).is_some()
            && !panics
            && !self.config.have_watchdog;
        let message = |lingers| Body::FenceSurvived {
            operation: record.id.clone(),
            survivor: remains.clone().map(|remains| Survivor { remains, boot: boot.clone(), lingers }),
        };
        self.broadcast(message(lingers), out);
        if !lingers {
            return self.end(100, &reason, out);
        }
        let text = format!("{reason}: waiting {} s for this host to go down", GRACE / 1000);
        self.notice(Severity::Error, text, out);
        (self.phase, self.dc) = (Phase::Ended, None);
        let until = self.now.monotonic + GRACE;
        self.fencing.lingering = Some(Lingering { until, last_message: message(false), reason });
    }

    /// All that a node does with an input once it has ended.
    pub(in crate::node) fn linger(&mut self, input: Input, out: &mut Outbox) {
        let Some(until) = self.lingers_until() else { return };
        let is_over = until <= self.now.monotonic
            || matches!(input, Input::Shutdown { .. } | Input::MessagingLost { .. });
        if let Input::Request { id, .. } = input {
            self.reply(
                id,
                refused(RefusalCode::Busy, "this node was fenced: use another node".to_owned()),
                out,
            );
        }
        if let Some(Lingering { last_message, reason, .. }) = self.fencing.lingering.take_if(|_| is_over) {
            self.broadcast(last_message, out);
            self.end(100, &reason, out);
        }
    }

    pub(in crate::node) fn lingers_until(&self) -> Option<u64> {
        self.fencing.lingering.as_ref().map(|it| it.until)
    }
}
