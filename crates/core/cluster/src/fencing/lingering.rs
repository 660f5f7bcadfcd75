//! The end of a daemon that has heard of its own fencing (rules 4.58.2, 4.58.6).
//!
//! Its end stops Corosync, after which nobody could see the host go down. So it first stays in the view for a moment, and does
//! nothing.

use interlock::Remains;
use serde::{Deserialize, Serialize};

use super::Fencing;
use super::distrust::{FalseSuccess, TEST_CLIENT};
use crate::context::Context;
use crate::execution::Execution;
use crate::message::Survivor;
use crate::request::refused;
use crate::{Body, Feature, FenceRecord, Input, Output, RefusalCode, Severity};

/// Milliseconds after its answer within which a device may still take its target down.
pub const GRACE: u64 = 10_000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lingering {
    until: u64,
    last_message: Body,
    reason: String,
}

impl Fencing {
    /// Milliseconds for which the target has to be heard after a success, to prove that these devices do not work.
    pub(super) fn time_for_proof(&self, record: &FenceRecord, failure: &FalseSuccess, cx: &Context) -> u64 {
        let devices = failure.devices.iter().filter_map(|id| self.devices().get(id));
        let timeouts = devices.map(|it| it.timeout(record.action.as_str(), cx.options().fencing_timeout));
        timeouts
            .filter(|_| record.client != TEST_CLIENT && cx.has(Feature::SuspectedDevices))
            .fold(GRACE, u64::max)
    }

    /// How long the target lingers. The proof is not awaited if another device can finish the fencing.
    pub(super) fn grace(&self, record: &FenceRecord, failure: &FalseSuccess, cx: &Context) -> u64 {
        match self.can_fence_without(&failure.target, &failure.devices, cx) {
            true => GRACE,
            false => self.time_for_proof(record, failure, cx),
        }
    }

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
        let (resets_itself, has_level) = (cx.config().have_watchdog, cx.has(Feature::SuspectedDevices));
        // at earlier levels, a host that resets itself would clear a device that has done nothing
        let failure = self.false_success(record, execution).filter(|_| has_level || !resets_itself);
        let grace = failure.filter(|_| remains.is_some() && !panics).map(|it| self.grace(record, &it, cx));
        let resets_itself = resets_itself && has_level;
        let survivor = remains.map(|remains| Survivor {
            remains,
            boot,
            lingers: false,
            has_outlasted: false,
            resets_itself,
        });
        let message = |lingers| Body::FenceSurvived {
            operation: record.id.clone(),
            survivor: survivor.clone().map(|it| Survivor { lingers, ..it }),
        };
        cx.broadcast(message(grace.is_some()));
        let Some(grace) = grace else { return cx.end(100, &reason) };
        let text = format!("{reason}: waiting {} s for this host to go down", grace / 1000);
        cx.notice(Severity::Error, text);
        cx.membership.end();
        let until = cx.now.monotonic + grace;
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
        if let Some(Lingering { mut last_message, reason, .. }) = self.lingering.take_if(|_| is_over) {
            if let Body::FenceSurvived { survivor: Some(it), .. } = &mut last_message {
                it.has_outlasted = until <= cx.now.monotonic && cx.has(Feature::SuspectedDevices);
            }
            cx.broadcast(last_message);
            cx.end(100, &reason);
        }
    }

    pub fn lingers_until(&self) -> Option<u64> {
        self.lingering.as_ref().map(|it| it.until)
    }
}
