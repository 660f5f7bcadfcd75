//! The owner's side of a fencing operation: hearing who could use what, ordering one use of a device after
//! the other, and knowing when it is over (rules 4.51 to 4.54).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::devices::Devices;
use super::distrust::{TEST_CLIENT, explanation};
use super::walk::{Offers, Verdict, Walk};
use super::{FenceOrder, FenceRecord, Offer, WATCHDOG_DEVICE, watchdog};
use crate::Incarnation;
use crate::membership::{NodeId, View};
use crate::operation::{ExecutionStatus, FenceAction};
use crate::request::{FenceRequest, RequestId};

/// Who waits for the result beside the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Waiting {
    /// An action of the DC's transition.
    Action(u64, u32),
    Client(RequestId),
    /// An action that the interlock refuses.
    Proof,
}

/// What the owner knows when it decides.
#[derive(Clone, Debug)]
pub struct Context<'a> {
    pub devices: &'a Devices,
    /// Members now, the owner first.
    pub members: &'a [NodeId],
    /// Milliseconds after which the target's watchdog has fired, if it can be relied on (rule 4.59.5).
    pub watchdog: Option<u64>,
    /// Monotonic milliseconds.
    pub now: u64,
}

/// A fencing operation at its owner.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FenceOperation {
    pub record: FenceRecord,
    pub request: FenceRequest,
    /// Monotonic millisecond after which it fails. With levels, it only ends the repetition of failed ones.
    deadline: u64,
    /// It is the cluster's unfencing of a node that is not there any more: no further device is switched on.
    pub has_lost_target: bool,
    /// The target is known to have left cleanly, which disarms its watchdog.
    pub is_disarmed: bool,
    /// The target's host was outside the membership at the request, and has not been ordered to reset itself.
    #[serde(default)]
    pub was_out_of_reach: bool,
    /// Without the levels that need a skipped device.
    topology: Vec<Vec<String>>,
    /// Every level needs a skipped device.
    has_no_level_left: bool,
    /// See [`Devices::skipped`].
    skipped: BTreeSet<String>,
    /// Members that were asked for their devices.
    asked: Vec<NodeId>,
    offers: Offers,
    /// Until when missing answers are waited for.
    gather_until: u64,
    walk: Option<Walk>,
    awaiting: Option<Awaited>,
    attempts: u32,
    used_delay: bool,
    last_failure: Option<(ExecutionStatus, String)>,
    /// Nobody wants it any more, and no device had acted when that was said.
    is_withdrawn: bool,
    /// Ids of the operations that have to end first.
    after: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Awaited {
    attempt: u32,
    /// `None`: the target's watchdog is waited for.
    executor: Option<NodeId>,
    device: String,
    /// Monotonic millisecond at which waiting ends.
    until: u64,
    /// The target was outside the membership at some time during the wait.
    was_absent: bool,
    /// Since then it may have had quorum, and fed its watchdog again.
    may_have_recovered: bool,
    /// How long a watchdog is waited for.
    length: u64,
    /// This node is without quorum, which the target may have. The wait begins again when that ends.
    is_interrupted: bool,
}

impl Awaited {
    fn new(attempt: u32, executor: Option<NodeId>, device: String, until: u64) -> Awaited {
        Awaited {
            attempt,
            executor,
            device,
            until,
            was_absent: false,
            may_have_recovered: false,
            length: 0,
            is_interrupted: false,
        }
    }
}

/// What the owner does next.
#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    /// Answers or a result are awaited.
    Wait,
    Order(FenceOrder),
    /// Nobody has to do anything: the target's watchdog is waited for.
    Watchdog(u32),
    Succeeded,
    Failed(ExecutionStatus, String),
}

impl FenceOperation {
    /// An operation for which `members` have just been asked; `target`: its id if it is one of them.
    #[must_use]
    pub fn new(
        record: FenceRecord,
        request: FenceRequest,
        target: Option<NodeId>,
        context: &Context<'_>,
    ) -> FenceOperation {
        let gather_until = context.now + 6 * request.timeout / 5;
        let skipped = context.devices.skipped(&request.target, &request.client);
        let mut operation = FenceOperation {
            has_no_level_left: false,
            topology: match request.takes_down() {
                true => context.devices.levels_by_trust(&request.target, &request.client),
                false => context.devices.topology(&request.target),
            },
            skipped: BTreeSet::new(),
            is_disarmed: false,
            was_out_of_reach: false,
            asked: context.members.to_vec(),
            offers: Offers::about(target),
            gather_until,
            deadline: gather_until + 6 * request.timeout / 5 + request.delay.unwrap_or(0),
            walk: None,
            awaiting: None,
            attempts: 0,
            used_delay: false,
            last_failure: None,
            is_withdrawn: false,
            has_lost_target: false,
            after: Vec::new(),
            record,
            request,
        };
        operation.skip(skipped);
        operation
    }

    /// Leaves out these devices, and the levels that need them, unless the target is to be switched on.
    pub fn skip(&mut self, devices: BTreeSet<String>) {
        self.skipped.extend(devices.into_iter().filter(|_| self.request.takes_down()));
        let has_levels = !self.topology.is_empty();
        self.topology.retain(|level| level.iter().all(|device| !self.skipped.contains(device)));
        self.has_no_level_left |= has_levels && self.topology.is_empty();
    }

    /// A device is going to be used. `incarnation`: the latest known run of the target. Where several devices have to act
    /// together, what counts is the run at the first of them.
    pub fn begin_use(&mut self, executor: String, incarnation: Option<Incarnation>) {
        self.record.executor = Some(executor);
        if self.record.devices.is_empty() {
            self.record.target_incarnation = incarnation;
        }
    }

    /// Waits for those of these earlier operations on the same target that must not overlap with it (rule 4.52.9).
    pub fn wait_for<'a>(&mut self, earlier: impl Iterator<Item = &'a FenceRecord>) {
        let takes_down = self.request.takes_down();
        let needs_several = takes_down && self.topology.iter().any(|level| level.len() > 1);
        let conflicts = |one: &&FenceRecord| {
            one.takes_down() != takes_down || needs_several && one.action == FenceAction::Reboot
        };
        self.after = earlier.filter(conflicts).map(|one| one.id.clone()).collect();
    }

    /// Waits no longer for those that have ended.
    pub fn keep_waiting(&mut self, is_pending: impl Fn(&str) -> bool) {
        self.after.retain(|id| is_pending(id));
    }

    /// Takes a member's answer (rule 4.51.2).
    pub fn offer(&mut self, node: NodeId, mut devices: Vec<Offer>, complete: bool) {
        devices.retain(|offer| !self.skipped.contains(&offer.device));
        self.offers.take(node, devices, complete);
    }

    /// The next order, or the end. To be called after each answer, result, loss of a member and deadline.
    pub fn next(&mut self, context: &Context<'_>) -> Next {
        if self.awaiting.is_some() || !self.after.is_empty() {
            return Next::Wait;
        }
        if self.has_lost_target {
            return Next::Failed(ExecutionStatus::Cancelled, "the node is not in the cluster".to_owned());
        }
        if self.has_no_level_left {
            return Next::Failed(ExecutionStatus::NoFenceDevice, self.why_skipped());
        }
        if self.walk.is_none() {
            if !self.is_ready(context) {
                return Next::Wait;
            }
            self.begin(context);
        }
        let may_repeat = context.now < self.deadline;
        let pick = self.walk.as_mut().and_then(|walk| walk.next(&self.offers, context.members, may_repeat));
        match pick {
            Some(pick) => match pick.executor {
                Some(node) => self.order(&pick.device, &pick.action, node, context),
                None => self.wait_for_watchdog(context),
            },
            None => self.exhausted(context),
        }
    }

    /// Whether enough was heard to begin (rules 4.51.4, 4.52.4). The target is not waited for if others can
    /// do it: it may well be what does not answer.
    fn is_ready(&self, context: &Context<'_>) -> bool {
        if context.now >= self.gather_until {
            return true;
        }
        let heard = |node: &&NodeId| !context.members.contains(node) || self.offers.is_complete(**node);
        let is_target = |node: &&NodeId| self.offers.target == Some(**node);
        if self.asked.iter().all(|node| heard(&node)) {
            return true;
        }
        if self.request.action == FenceAction::On {
            return false;
        }
        let others_heard = self.asked.iter().filter(|node| !is_target(node)).all(|node| heard(&node));
        let offered = |device: &String| {
            *device == WATCHDOG_DEVICE || self.offers.of_others().any(|offer| offer.device == *device)
        };
        match self.topology.is_empty() {
            true => {
                self.offers.of_others().any(|offer| offer.verified)
                    || others_heard && self.offers.of_others().next().is_some()
            }
            false => {
                self.topology.iter().flatten().all(offered)
                    || others_heard && self.topology.iter().any(|level| level.iter().all(offered))
            }
        }
    }

    fn begin(&mut self, context: &Context<'_>) {
        let unfencing = context.devices.unfencing(&self.request.target);
        let walk = Walk::new(&self.request.action, &self.topology, &unfencing, &self.offers);
        let uses = walk.uses(&self.offers);
        let longest = uses.iter().map(|(device, action)| self.time_of(device, action, context)).sum::<u64>();
        let limit = 6 * longest.max(self.request.timeout) / 5 + self.request.delay.unwrap_or(0);
        self.deadline = context.now + limit;
        self.walk = Some(walk);
    }

    /// Milliseconds that one use of a device may take, its own delays included.
    fn time_of(&self, device: &str, action: &FenceAction, context: &Context<'_>) -> u64 {
        if device == WATCHDOG_DEVICE {
            return context.watchdog.unwrap_or(0);
        }
        self.offers.limit(device, action).unwrap_or(self.request.timeout)
    }

    fn order(&mut self, device: &str, action: &FenceAction, executor: NodeId, context: &Context<'_>) -> Next {
        self.attempts += 1;
        // the requested delay holds for the first use only (rule 4.54.2)
        let delay = self.request.delay.map(|delay| if self.used_delay { 0 } else { delay });
        self.used_delay = true;
        let order = FenceOrder {
            operation: self.record.id.clone(),
            attempt: self.attempts,
            executor,
            device: device.to_owned(),
            target: self.request.target.clone(),
            target_incarnation: self.record.target_incarnation.clone(),
            action: action.to_owned(),
            timeout: self.request.timeout,
            delay,
            has_begun: !self.record.devices.is_empty(),
        };
        let limit = 6 * (self.time_of(device, action, context) + delay.unwrap_or(0)) / 5;
        self.awaiting =
            Some(Awaited::new(self.attempts, Some(executor), device.to_owned(), context.now + limit));
        Next::Order(order)
    }

    /// The devices of the level that this attempt begins. Without a topology, each device is a level.
    #[must_use]
    pub fn beginning_level(&self, attempt: u32) -> Vec<String> {
        match (self.awaiting.as_ref().filter(|it| it.attempt == attempt), &self.walk) {
            (Some(_), Some(Walk::Levels(walk))) => walk.beginning_level(),
            (Some(awaited), _) => vec![awaited.device.clone()],
            (None, _) => Vec::new(),
        }
    }

    /// Allows the present attempt so many more milliseconds.
    pub fn extend_limits(&mut self, more: u64) {
        self.deadline += more;
        self.awaiting.iter_mut().for_each(|awaited| awaited.until += more);
    }

    /// All ways were tried: perhaps the watchdog is left (rule 4.59.5).
    fn exhausted(&mut self, context: &Context<'_>) -> Next {
        if self.walk.as_ref().is_some_and(Walk::only_optional_left) {
            return Next::Succeeded;
        }
        let nobody = self.attempts == 0 && self.topology.is_empty() && self.request.action != FenceAction::On;
        if nobody && context.watchdog.is_some() {
            return self.wait_for_watchdog(context);
        }
        let (status, reason) = self.last_failure.clone().unwrap_or_else(|| {
            let missing = self.missing_devices();
            let reason = match self.topology.is_empty() {
                true if !self.skipped.is_empty() && self.request.client != TEST_CLIENT => self.why_skipped(),
                true if missing.is_empty() => cluster_types::fencing::NO_DEVICE.to_owned(),
                true => format!("no node can use {missing}: check its agent and location constraints"),
                false => format!("no node can use all devices of a level: nobody offers {missing}"),
            };
            (ExecutionStatus::NoFenceDevice, reason)
        });
        Next::Failed(status, reason)
    }

    fn why_skipped(&self) -> String {
        explanation(&self.request.target, &Vec::from_iter(self.skipped.iter().cloned()).join(" and "))
    }

    fn missing_devices(&self) -> String {
        let needed = self.walk.iter().flat_map(|walk| walk.uses(&self.offers)).map(|(device, _)| device);
        let missing: BTreeSet<String> =
            needed.filter(|device| !self.offers.all().any(|offer| offer.device == *device)).collect();
        Vec::from_iter(missing).join(", ")
    }

    fn wait_for_watchdog(&mut self, context: &Context<'_>) -> Next {
        self.attempts += 1;
        let device = WATCHDOG_DEVICE.to_owned();
        let Some(wait) = context.watchdog.filter(|_| !self.is_disarmed) else {
            self.last_failure = Some(match context.watchdog {
                Some(_) => (ExecutionStatus::NoFenceDevice, watchdog::disarmed(&self.request.target)),
                None => (ExecutionStatus::Error, "watchdog fencing does not apply to it".to_owned()),
            });
            if let Some(walk) = &mut self.walk {
                walk.result(false, false, &self.offers);
            }
            return self.next(context);
        };
        // it began when fencing was decided, not when the node was lost (rule 4.59.6)
        let until = context.now + wait;
        self.deadline = self.deadline.max(until + 6 * self.request.timeout / 5);
        self.awaiting = Some(Awaited { length: wait, ..Awaited::new(self.attempts, None, device, until) });
        Next::Watchdog(self.attempts)
    }

    /// Takes the result of an attempt. `None` if it is not awaited.
    pub fn result(
        &mut self,
        attempt: u32,
        success: bool,
        status: ExecutionStatus,
        reason: &str,
    ) -> Option<Verdict> {
        let awaited = self.awaiting.take_if(|awaited| awaited.attempt == attempt)?;
        if success {
            self.record.devices.push(awaited.device);
        } else {
            self.last_failure = Some((status, reason.to_owned()));
        }
        if self.is_withdrawn && !success {
            return Some(Verdict::Over);
        }
        let timed_out = status == ExecutionStatus::TimedOut;
        match &mut self.walk {
            Some(walk) if awaited.executor.is_some() || !self.topology.is_empty() => {
                Some(walk.result(success, timed_out, &self.offers))
            }
            _ => Some(if success { Verdict::Done } else { Verdict::Over }),
        }
    }

    /// Nobody wants it any more. True if it is over with that; else it ends as whoever uses the device says, or goes on,
    /// for a device has acted.
    pub fn withdraw(&mut self) -> bool {
        self.is_withdrawn = self.record.devices.is_empty();
        self.is_withdrawn && self.awaiting.is_none()
    }

    /// The failure that ends it when nothing else may be tried.
    #[must_use]
    pub fn failure(&self) -> (ExecutionStatus, String) {
        self.last_failure.clone().unwrap_or((ExecutionStatus::Error, "it failed".to_owned()))
    }

    /// Follows the target while its watchdog is waited for (rule 4.59.8). `has_restarted`: it has joined as a new incarnation.
    /// If its host never left the membership, only the daemon has restarted.
    pub fn watch_target(&mut self, target: NodeId, view: &View, has_restarted: bool, now: u64) {
        let Some(awaited) = &mut self.awaiting else { return };
        awaited.was_absent |= !view.hosts.contains(&target);
        // Corosync alone feeds no watchdog, and a daemon connects to it before it feeds one
        awaited.may_have_recovered |=
            (awaited.was_absent || self.was_out_of_reach) && view.members.contains(&target);
        if has_restarted {
            (awaited.may_have_recovered, awaited.is_interrupted) = (!awaited.was_absent, false);
        } else if awaited.executor.is_none() {
            let is_interrupted = awaited.was_absent && !view.quorate;
            if std::mem::replace(&mut awaited.is_interrupted, is_interrupted) && !is_interrupted {
                awaited.until = now + awaited.length;
            }
        }
    }

    /// Whether a device has been ordered, as opposed to waiting for offers or a watchdog.
    #[must_use]
    pub fn uses_device(&self) -> bool {
        self.awaiting.as_ref().map_or(!self.record.devices.is_empty(), |it| it.executor.is_some())
    }

    /// Ends the awaited attempt if its executor is lost or its time is over; a watchdog whose time is over
    /// has fired.
    pub fn expire(&mut self, context: &Context<'_>) -> Option<Verdict> {
        let awaited = self.awaiting.as_ref()?;
        let is_over = self.end_of(awaited) <= context.now;
        let attempt = awaited.attempt;
        match awaited.executor {
            None if is_over && (awaited.may_have_recovered || awaited.is_interrupted) => {
                let reason = "the node may have regained quorum before its watchdog fired";
                self.result(attempt, false, ExecutionStatus::Error, reason)
            }
            None if is_over && self.may_be_unarmed(awaited) => {
                let reason = "Corosync runs there without the daemon, so no watchdog resets it: start the cluster there";
                self.result(attempt, false, ExecutionStatus::Error, reason)
            }
            None if is_over => self.result(attempt, true, ExecutionStatus::Done, ""),
            Some(node) if !context.members.contains(&node) => {
                self.result(attempt, false, ExecutionStatus::Error, cluster_types::fencing::EXECUTOR_LOST)
            }
            Some(_) if is_over => {
                let reason = "no result from the node that uses the device";
                self.result(attempt, false, ExecutionStatus::Error, reason)
            }
            _ => None,
        }
    }

    /// Whether a watchdog is waited for on a host that stays in the membership, and whose daemon was never seen.
    fn may_be_unarmed(&self, awaited: &Awaited) -> bool {
        let was_seen = self.record.target_incarnation.is_some();
        awaited.executor.is_none() && !was_seen && !awaited.was_absent && !awaited.may_have_recovered
    }

    /// Corosync may need longer than the watchdog to notice a reset.
    fn end_of(&self, awaited: &Awaited) -> u64 {
        if awaited.is_interrupted {
            return self.deadline;
        }
        awaited.until + if self.may_be_unarmed(awaited) { self.request.timeout } else { 0 }
    }

    /// When the whole operation fails. With levels there is no such time, so that each of them is tried; every use of a device
    /// has its own limit (rule 4.53.3).
    #[must_use]
    pub fn time_limit(&self) -> Option<u64> {
        self.topology.is_empty().then_some(self.deadline)
    }

    /// When something has to be given up or begun.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        let gathering = (self.walk.is_none() && self.after.is_empty()).then_some(self.gather_until);
        let awaited = self.awaiting.as_ref().map(|awaited| self.end_of(awaited));
        [self.time_limit(), gathering, awaited].into_iter().flatten().min()
    }

    /// Whether all that counts was done: a reboot whose devices are off (rule 4.52.5).
    #[must_use]
    pub fn only_optional_left(&self) -> bool {
        self.walk.as_ref().is_some_and(Walk::only_optional_left)
    }
}

#[cfg(test)]
#[path = "owner_tests.rs"]
mod tests;
