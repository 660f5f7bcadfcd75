//! Fencing operations that this node owns: it has one device used after the other, and announces the one result
//! (rules 4.51 to 4.54).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::owner::Context;
use super::scene::Scene;
use crate::fencing::devices::Devices;
use crate::fencing::owner::{FenceOperation, Next};
use crate::fencing::walk::Verdict;
use crate::fencing::{DC_CLIENT, FenceHistory, FenceOrder, Offer, WATCHDOG_DEVICE};
use crate::{AnyNode, Body, ExecutionStatus, FenceRecord, FenceRequest, FenceState, NodeId};

/// The reason of a withdrawal.
pub const HAS_RETURNED: &str = "the node has come back meanwhile";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Owned {
    /// By the id of their records.
    operations: BTreeMap<String, FenceOperation>,
}

/// What fencing has its node do.
#[derive(Clone, Debug)]
pub enum Step {
    Send(Body),
    Warn(String),
    /// An operation that this node owns is over.
    Announce(FenceRecord),
}

/// Why an operation failed.
type Failure = (ExecutionStatus, String);

impl Owned {
    /// An operation of this node was announced.
    pub fn begin(
        &mut self,
        record: FenceRecord,
        request: FenceRequest,
        has_left_cleanly: bool,
        scene: &Scene<'_>,
        devices: &Devices,
    ) {
        let target = scene.members.id(&request.target);
        let members = scene.present();
        let watchdog = scene.watchdog_wait(&request.target, devices);
        let context = Context { devices, members: &members, watchdog, now: scene.now.monotonic };
        let id = record.id.clone();
        let mut operation = FenceOperation::new(record, request, target, &context);
        operation.is_disarmed = has_left_cleanly;
        operation.was_out_of_reach = matches!(scene.node(&operation.record.target), AnyNode::Cluster(id) if !scene.view.hosts.contains(&id));
        self.operations.insert(id, operation);
    }

    pub fn skip(&mut self, id: &str, devices: BTreeSet<String>) {
        self.operations.entry(id.to_owned()).and_modify(|operation| operation.skip(devices));
    }

    /// The devices of the level that this order of this node begins. Empty if it continues a level, or is not awaited.
    pub fn beginning_level(&self, order: &FenceOrder) -> Vec<String> {
        self.operations.get(&order.operation).map(|it| it.beginning_level(order.attempt)).unwrap_or_default()
    }

    /// Allows the present attempt of an operation so many more milliseconds.
    pub fn extend_limits(&mut self, id: &str, more: u64) {
        self.operations.entry(id.to_owned()).and_modify(|operation| operation.extend_limits(more));
    }

    /// Lets a new operation wait for those that could undo it, or that it could undo.
    pub fn queue(&mut self, new: &FenceRecord, history: &FenceHistory) {
        let is_earlier =
            |one: &&FenceRecord| one.id != new.id && one.state.is_pending() && one.target == new.target;
        if let Some(operation) = self.operations.get_mut(&new.id) {
            operation.wait_for(history.records().iter().filter(is_earlier));
        }
    }

    /// A member says which devices it could use.
    pub fn take_offer(
        &mut self,
        from: NodeId,
        id: &str,
        offers: Vec<Offer>,
        is_complete: bool,
        scene: &Scene<'_>,
        devices: &Devices,
    ) -> Vec<Step> {
        let Some(operation) = self.operations.get_mut(id) else { return Vec::new() };
        operation.offer(from, offers, is_complete);
        self.go_on(id, scene, devices)
    }

    /// A device was used.
    pub fn take_result(
        &mut self,
        id: &str,
        attempt: u32,
        (status, reason): (ExecutionStatus, &str),
        scene: &Scene<'_>,
        devices: &Devices,
    ) -> Vec<Step> {
        let Some(operation) = self.operations.get_mut(id) else { return Vec::new() };
        let verdict = operation.result(attempt, status == ExecutionStatus::Done, status, reason);
        verdict.map_or_else(Vec::new, |verdict| self.after_attempt(id, verdict, scene, devices))
    }

    /// The owner's next step.
    pub fn go_on(&mut self, id: &str, scene: &Scene<'_>, devices: &Devices) -> Vec<Step> {
        let Some(operation) = self.operations.get_mut(id) else { return Vec::new() };
        // the DC's withdrawal would come too late for a watchdog, which cannot be called off
        let record = &operation.record;
        let is_unused = record.client == DC_CLIENT && record.takes_down() && record.executor.is_none();
        if is_unused && scene.members.id(&record.target).is_some() && !scene.is_about_latest_run(record) {
            return self.withdraw(id, HAS_RETURNED, scene);
        }
        let members = scene.present();
        let watchdog = scene.watchdog_wait(&operation.request.target, devices);
        let context = Context { devices, members: &members, watchdog, now: scene.now.monotonic };
        match operation.next(&context) {
            Next::Wait => Vec::new(),
            Next::Order(order) => vec![order_use(operation, order, scene)],
            Next::Watchdog(attempt) => wait_for_watchdog(operation, attempt, scene),
            Next::Succeeded => self.end(id, None, scene),
            Next::Failed(status, reason) => self.end(id, Some((status, reason)), scene),
        }
    }

    fn after_attempt(
        &mut self,
        id: &str,
        verdict: Verdict,
        scene: &Scene<'_>,
        devices: &Devices,
    ) -> Vec<Step> {
        match verdict {
            Verdict::GoOn => self.go_on(id, scene, devices),
            Verdict::Done => self.end(id, None, scene),
            Verdict::Over => {
                let failure = self.operations.get(id).map(FenceOperation::failure);
                self.end(id, failure, scene)
            }
        }
    }

    /// Nobody wants an operation any more: it is over, unless a device is being used.
    pub fn withdraw(&mut self, id: &str, reason: &str, scene: &Scene<'_>) -> Vec<Step> {
        if !self.operations.get_mut(id).is_some_and(FenceOperation::withdraw) {
            return Vec::new();
        }
        self.end(id, Some((ExecutionStatus::Cancelled, reason.to_owned())), scene)
    }

    /// Limits of operations and attempts; executors that were lost.
    pub fn check_limits(
        &mut self,
        history: &FenceHistory,
        scene: &Scene<'_>,
        devices: &Devices,
    ) -> Vec<Step> {
        let now = scene.now.monotonic;
        let members = scene.present();
        let ids: Vec<String> = self.operations.keys().cloned().collect();
        let mut steps = Vec::new();
        for id in ids {
            let Some(operation) = self.operations.get_mut(&id) else { continue };
            operation.keep_waiting(|id| history.get(id).is_some_and(|record| record.state.is_pending()));
            operation.has_lost_target = scene.unfences_absent_node(&operation.record, history);
            if let AnyNode::Cluster(target) = scene.node(&operation.record.target) {
                let has_restarted = !scene.is_about_latest_run(&operation.record);
                operation.watch_target(target, scene.view, has_restarted, now);
            }
            if operation.time_limit().is_some_and(|limit| limit <= now) {
                let failure = (ExecutionStatus::TimedOut, "it took too long".to_owned());
                let failure = (!operation.only_optional_left()).then_some(failure);
                steps.extend(self.end(&id, failure, scene));
                continue;
            }
            let context = Context { devices, members: &members, watchdog: None, now };
            steps.extend(match operation.expire(&context) {
                Some(verdict) => self.after_attempt(&id, verdict, scene, devices),
                None => self.go_on(&id, scene, devices),
            });
        }
        steps
    }

    /// The one result. What was done to a run before the latest one proves nothing.
    fn end(&mut self, id: &str, failure: Option<Failure>, scene: &Scene<'_>) -> Vec<Step> {
        let Some(operation) = self.operations.remove(id) else { return Vec::new() };
        let state = if failure.is_none() { FenceState::Done } else { FenceState::Failed };
        let executor = operation.record.executor.clone().filter(|_| failure.is_none());
        let (status, reason) =
            failure.map_or((0, String::new()), |(status, reason)| (status.number(), reason));
        let at = scene.now.epoch_ms;
        let mut record = FenceRecord { state, reason, status, executor, at, ..operation.record };
        if state == FenceState::Done && record.takes_down() && scene.is_gone_again(&record) {
            record.state = FenceState::Failed;
            record.status = ExecutionStatus::Error.number();
            record.reason = cluster_types::fencing::TARGET_RETURNED.to_owned();
        }
        vec![Step::Announce(record)]
    }

    /// Drops the operations that the others have given up while they did not see this node: their records say so, and
    /// whatever a device still does proves nothing.
    pub fn drop_given_up(&mut self, history: &FenceHistory) -> Vec<FenceRecord> {
        let known = self.operations.keys().filter_map(|id| history.get(id));
        let given_up: Vec<FenceRecord> = known.filter(|record| !record.state.is_pending()).cloned().collect();
        given_up.iter().for_each(|record| drop(self.operations.remove(&record.id)));
        given_up
    }

    /// The operations that use devices, each with whether one of those has acted.
    pub fn with_devices(&self) -> impl Iterator<Item = (&str, bool)> {
        let all = self.operations.iter().filter(|(_, it)| it.uses_device());
        all.map(|(id, it)| (id.as_str(), !it.record.devices.is_empty()))
    }

    pub fn contains(&self, id: &str) -> bool {
        self.operations.contains_key(id)
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.operations.values().filter_map(FenceOperation::next_deadline).min()
    }

    pub fn check(&self, history: &FenceHistory) {
        let is_pending = |id: &String| history.get(id).is_some_and(|record| record.state.is_pending());
        assert!(self.operations.keys().all(is_pending), "what this node owns is known and has no result yet");
    }
}

fn order_use(operation: &mut FenceOperation, mut order: FenceOrder, scene: &Scene<'_>) -> Step {
    operation.begin_use(scene.members.name(order.executor), scene.latest_run(&order.target));
    order.target_incarnation.clone_from(&operation.record.target_incarnation);
    Step::Send(Body::FenceExecute(order))
}

/// The target's watchdog is waited for; a target that can be reached takes itself down at once (rule 4.59.5).
fn wait_for_watchdog(operation: &mut FenceOperation, attempt: u32, scene: &Scene<'_>) -> Vec<Step> {
    let target = operation.request.target.clone();
    let target_incarnation = scene.latest_run(&target);
    operation.begin_use(target.to_string(), target_incarnation.clone());
    let mut steps = vec![Step::Warn(format!("waiting for the watchdog of {target} to fire"))];
    // one that has just come back has quorum and feeds its watchdog, although it has not joined yet
    let returned = || match scene.node(&target) {
        AnyNode::Cluster(id) if !operation.was_out_of_reach => {
            Some(id).filter(|id| scene.view.members.contains(id))
        }
        _ => None,
    };
    if let Some(executor) = scene.members.id(&target).or_else(returned) {
        operation.was_out_of_reach = false;
        steps.push(Step::Send(Body::FenceExecute(FenceOrder {
            operation: operation.record.id.clone(),
            attempt,
            executor,
            device: WATCHDOG_DEVICE.to_owned(),
            target,
            target_incarnation,
            action: operation.request.action.clone(),
            timeout: 0,
            delay: None,
            has_begun: true,
        })));
    }
    steps
}
