//! The end of a daemon that has heard of its own fencing (rules 4.58.2, 4.58.6).
//!
//! Its end stops Corosync, after which nobody could see the host go down. So it first stays in the view for a moment, and does
//! nothing.

use interlock::Remains;
use serde::{Deserialize, Serialize};

use super::Fencing;
use crate::context::Context;
use crate::execution::Execution;
use crate::message::Survivor;
use crate::request::refused;
use crate::{Body, FenceRecord, Input, Output, RefusalCode, Severity};

/// Milliseconds after its answer within which a device may still take its target down.
pub const GRACE: u64 = 10_000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lingering {
    until: u64,
    last_message: Body,
    reason: String,
}

impl Fencing {
    /// Others say this node was fenced, and yet it runs (rule 4.57.6). `remains`: what may run on its host.
    pub fn on_own_fencing(
        &mut self,
        record: &FenceRecord,
        remains: Remains,
        execution: &Execution,
        cx: &mut Context,
    ) {
        let reason = format!("fenced by {} on behalf of {}", record.origin, record.client);
        let panics = cx.options().fencing_reaction_panic;
        if panics {
            cx.output.push(Output::Panic { reason: reason.clone() });
        }
        cx.output.flush_results(&cx.membership);
        let (remains, boot) =
            (self.claims_end(record, execution, cx).then_some(remains), cx.config().boot.clone());
        // a host that resets itself would clear a device that has done nothing
        let lingers = remains.is_some()
            && self.false_success(record, execution).is_some()
            && !panics
            && !cx.config().have_watchdog;
        let message = |lingers| Body::FenceSurvived {
            operation: record.id.clone(),
            survivor: remains.clone().map(|remains| Survivor { remains, boot: boot.clone(), lingers }),
        };
        cx.broadcast(message(lingers));
        if !lingers {
            return cx.end(100, &reason);
        }
        let text = format!("{reason}: waiting {} s for this host to go down", GRACE / 1000);
        cx.notice(Severity::Error, text);
        cx.membership.end();
        let until = cx.now.monotonic + GRACE;
        self.lingering = Some(Lingering { until, last_message: message(false), reason });
    }

    /// All that a node does with an input once it has ended.
    pub fn linger(&mut self, input: Input, cx: &mut Context) {
        let Some(until) = self.lingers_until() else { return };
        let is_over = until <= cx.now.monotonic
            || matches!(input, Input::Shutdown { .. } | Input::MessagingLost { .. });
        if let Input::Request { id, .. } = input {
            cx.reply(id, refused(RefusalCode::Busy, "this node was fenced: use another node".to_owned()));
        }
        if let Some(Lingering { last_message, reason, .. }) = self.lingering.take_if(|_| is_over) {
            cx.broadcast(last_message);
            cx.end(100, &reason);
        }
    }

    pub fn lingers_until(&self) -> Option<u64> {
        self.lingering.as_ref().map(|it| it.until)
    }
}
