//! What follows from the result of an operation for those who wait for it (rules 4.55, 4.56, 4.61).

use super::Fencing;
use crate::context::Context;
use crate::dc::{Dc, Trigger};
use crate::fencing::owner::Waiting;
use crate::fencing::{DC_CLIENT, HUMAN, UNFENCING_ATTRIBUTES};
use crate::request::refused;
use crate::{
    AttributeUpdate, Body, ExecutionStatus, Feature, FenceAction, FenceRecord, FenceState, RefusalCode,
    Reply, Severity, Wait,
};

impl Fencing {
    /// Keeps the result of an operation. False if it was known.
    pub fn take_result(&mut self, record: &FenceRecord) -> bool {
        self.history.take(record)
    }

    /// A confirmation says that the host stays off. So it also covers a run that the asker has learned of only since.
    pub fn with_confirmed_run(&self, mut record: FenceRecord, cx: &Context) -> FenceRecord {
        let scene = self.scene(cx);
        let is_confirmation = record.executor.as_deref() == Some(HUMAN) && cx.has(Feature::RememberedEnds);
        if is_confirmation && record.target_incarnation.is_none() && !scene.is_online(&record.target) {
            record.target_incarnation = scene.latest_run(&record.target);
        }
        record
    }

    /// Operations that waited for this one end as it does (rule 4.61.1).
    pub fn end_merged(&mut self, record: &FenceRecord, dc: &mut Dc, cx: &mut Context) {
        let as_it = |merged| FenceRecord {
            state: record.state,
            status: record.status,
            reason: record.reason.clone(),
            executor: record.executor.clone(),
            devices: record.devices.clone(),
            at: record.at,
            ..merged
        };
        let ended: Vec<FenceRecord> = self.history.merged(&record.id).into_iter().map(as_it).collect();
        ended.iter().for_each(|one| _ = self.history.take(one));
        ended.iter().for_each(|one| self.tell_waiting(one, dc, cx));
    }

    /// Answers everybody on this node who waits for the operation.
    pub fn tell_waiting(&mut self, record: &FenceRecord, dc: &mut Dc, cx: &mut Context) {
        let success = record.state == FenceState::Done;
        // the plan may count on a device that this unfencing did not know (rule 4.56.3)
        let is_outdated =
            !record.takes_down() && self.history.get(&record.id).is_none_or(|known| known.devices_changed);
        let counts = success && !is_outdated && (!record.takes_down() || self.scene(cx).proves_end(record));
        let mut planned = false;
        let mut unfenced = None;
        for waiting in self.waiting.remove(&record.id).unwrap_or_default() {
            match waiting {
                Waiting::Client(id) => {
                    cx.reply(id, fence_reply(record));
                }
                Waiting::Proof => planned |= !success,
                Waiting::Action(transition, action) => {
                    let awaited =
                        dc.coordinator_mut().and_then(|dc| dc.finish_fencing(transition, action, counts));
                    let Some(action) = awaited else { continue };
                    planned = true;
                    if record.action == FenceAction::On && counts {
                        let digest = |name| action.meta(name).map(ToString::to_string);
                        unfenced = digest("digests_all").zip(digest("digests_secure"));
                    }
                }
            }
        }
        if let Some((all, secure)) = unfenced {
            let now = cx.now.epoch().to_string();
            let values = UNFENCING_ATTRIBUTES.into_iter().zip([now, all, secure]);
            let updates =
                values.map(|(name, value)| AttributeUpdate::set(&record.target, name, &value)).collect();
            cx.send(Body::Attributes { updates });
        }
        if is_outdated {
            dc.trigger(Trigger::UnfencingOutdated(record.target.clone()), None, cx);
        } else if !success {
            self.after_failed_fence(record, planned, dc, cx);
        } else if !planned || !counts {
            dc.trigger(Trigger::Fenced(record.target.clone()), None, cx);
        }
    }

    /// For a result that this node has only from a hello. The node may have been fenced or unfenced since, so the plan that
    /// follows the join round decides anew.
    pub(super) fn tell_waiting_late(&mut self, record: &FenceRecord, dc: &mut Dc, cx: &mut Context) {
        for waiting in self.waiting.remove(&record.id).unwrap_or_default() {
            match waiting {
                Waiting::Client(id) => cx.reply(id, fence_reply(record)),
                Waiting::Proof => {}
                Waiting::Action(transition, action) => {
                    dc.coordinator_mut().and_then(|dc| dc.finish_fencing(transition, action, false));
                }
            }
        }
    }

    /// No device, or too many failures in a row (rules 4.55.1, 4.55.2).
    fn is_last_attempt(&self, record: &FenceRecord, cx: &Context) -> bool {
        record.status == ExecutionStatus::NoFenceDevice.number()
            || self.history.failures(&record.target) >= cx.options().fencing_max_attempts
    }

    /// If the DC has given up a fencing or unfencing with this result.
    pub fn wait_after_last_attempt(&self, record: &FenceRecord, cx: &Context) -> Option<Wait> {
        let has_failed =
            record.state == FenceState::Failed && record.status != ExecutionStatus::Cancelled.number();
        let is_final = has_failed && record.client == DC_CLIENT && self.is_last_attempt(record, cx);
        let is_wanted = is_final && !self.scene(cx).unfences_absent_node(record, &self.history);
        is_wanted.then(|| self.failed_fencing(&record.target, record.takes_down()))?
    }

    /// Tried again at once, unless there is no hope for now (rule 4.55.1): nothing else keeps two nodes from fencing
    /// each other again and again (rule 4.55.5). The same for unfencing (rule 4.56.4).
    fn after_failed_fence(&self, record: &FenceRecord, planned: bool, dc: &mut Dc, cx: &mut Context) {
        // the return of an absent node triggers a plan
        if dc.coordinator().is_none() || self.scene(cx).unfences_absent_node(record, &self.history) {
            return;
        }
        if self.is_last_attempt(record, cx) {
            let text = format!("{} cannot be fenced: {}", record.target, record.reason);
            cx.notice(Severity::Error, text);
        } else if planned {
            let (node, reason) = (record.target.clone(), record.reason.clone());
            dc.trigger(Trigger::FencingFailed { node, reason }, None, cx);
        }
    }
}

fn fence_reply(record: &FenceRecord) -> Reply {
    if record.state == FenceState::Done {
        return Reply::Fenced(record.clone());
    }
    let code = if record.status == ExecutionStatus::TimedOut.number() {
        RefusalCode::TimedOut
    } else if [ExecutionStatus::NoFenceDevice, ExecutionStatus::NotInstalled]
        .iter()
        .any(|it| it.number() == record.status)
    {
        RefusalCode::NotFound
    } else {
        RefusalCode::Failed
    };
    refused(code, format!("fencing of {} failed: {}", record.target, record.reason))
}
