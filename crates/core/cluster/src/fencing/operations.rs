//! An operation between its announcement and its result: offers, orders and agent runs (rules 4.51 to 4.54, 4.61).

use super::Fencing;
use super::early::may_split;
use super::own_devices;
use super::owned::{HAS_RETURNED, Step};
use super::scene::{Host, Scene};
use crate::context::Context;
use crate::execution::Execution;
use crate::fencing::executor::{Circumstances, switched_on};
use crate::fencing::{DC_CLIENT, FenceOrder, Offer, WATCHDOG_DEVICE};
use crate::{
    AnyNode, Body, EventKind, ExecutionStatus, ExitCode, FenceRecord, FenceRequest, FenceState, NodeId,
    OperationResult, Output, Severity,
};

/// Why a fencing operation was taken back.
const NOT_WANTED: &str = "it is not wanted any more";

impl Fencing {
    /// An operation is announced: everybody keeps it; an equal one that is under way is waited for instead (rule 4.61.1).
    /// Returns it if this node has to [`Fencing::begin`] it.
    pub fn on_announced(
        &mut self,
        from: NodeId,
        mut record: FenceRecord,
        cx: &mut Context,
    ) -> Option<FenceRecord> {
        cx.store.clear_idle();
        // during a round the sender has seen to it
        if cx.is_joined() && !cx.members().has_run(&record.owner) {
            record.origin = cx.name_of(from);
            record.owner = cx.members().run(from).cloned().unwrap_or_default();
        }
        if let Some(equal) = self.history.equal(&record).map(|equal| equal.id.clone()) {
            record.state = FenceState::Duplicate;
            record.merged_into = Some(equal.clone());
            if let Some(waiting) = self.waiting.remove(&record.id) {
                self.waiting.entry(equal).or_default().extend(waiting);
            }
        }
        if !self.history.take(&record) {
            return None;
        }
        let why = Some(record.reason.clone()).filter(|reason| !reason.is_empty());
        cx.event(EventKind::FenceStarted(record.clone()), why, cx.output.journal().plan());
        (record.state != FenceState::Duplicate && cx.membership.may_fence()).then_some(record)
    }

    /// Begins to own an operation if it is this node's, to say which devices it could use (rule 4.51.2), and to carry it out.
    pub fn begin(
        &mut self,
        record: &FenceRecord,
        request: FenceRequest,
        execution: &mut Execution,
        cx: &mut Context,
    ) {
        let (timeout, scene) = (request.timeout, Scene::new(&self.hearing, cx));
        let is_marked = self.is_disarmed(&record.target);
        if record.owner == scene.config.incarnation {
            let has_left = is_marked || scene.has_left_cleanly(&record.target, &self.history);
            self.owned.begin(record.clone(), request, has_left, &scene, self.devices.all());
            self.owned.skip(&record.id, self.devices_to_skip(record, cx));
            self.owned.queue(record, &self.history);
        }
        let offers = self.devices.offer(record, timeout, &mut Host::new(execution, cx));
        let mut steps: Vec<Step> = offers.into_iter().map(Step::Send).collect();
        steps.extend(self.owned.go_on(&record.id, &Scene::new(&self.hearing, cx), self.devices.all()));
        self.take_steps(steps, cx);
    }

    pub fn on_offer(
        &mut self,
        from: NodeId,
        id: &str,
        offers: Vec<Offer>,
        is_complete: bool,
        cx: &mut Context,
    ) {
        let scene = Scene::new(&self.hearing, cx);
        let steps = self.owned.take_offer(from, id, offers, is_complete, &scene, self.devices.all());
        self.take_steps(steps, cx);
    }

    /// A device is used: everybody notes by whom.
    pub fn note_order(&mut self, order: &FenceOrder, cx: &Context) {
        self.history.executing(order, &cx.name_of(order.executor));
    }

    /// Uses a device if the order is for this node, unless nobody wants that any more and none has begun.
    pub fn execute(&mut self, order: FenceOrder, execution: &mut Execution, cx: &mut Context) {
        if order.executor != cx.config().id {
            return;
        }
        if order.device == WATCHDOG_DEVICE {
            // not what was meant for the run before this one
            if order.target_incarnation.as_ref() == Some(&cx.config().incarnation) {
                let reason = "fenced by watchdog: this host takes itself down";
                cx.output.push(Output::Panic { reason: reason.to_owned() });
                cx.end(100, reason);
            }
            return;
        }
        if self.history.is_withdrawn(&order.operation) && !order.has_begun {
            cx.send(own_devices::refused(&order, NOT_WANTED));
        } else if !self.hold_for_status(&order, execution, cx) {
            self.use_device(order, execution, cx);
        }
    }

    /// Passes an order to this node's device, which acts after its delay.
    pub(super) fn use_device(&mut self, order: FenceOrder, execution: &mut Execution, cx: &mut Context) {
        let circumstances = Circumstances {
            splits: may_split(&order, self.devices.all(), cx),
            is_target_away: matches!(self.scene(cx).node(&order.target), AnyNode::Cluster(id) if !cx.view().members.contains(&id)),
            is_target_back: is_target_back(&order, self.history.get(&order.operation), &self.scene(cx), cx),
        };
        let told = self.devices.order(order, circumstances, &mut Host::new(execution, cx));
        told.into_iter().for_each(|body| cx.send(body));
    }

    pub fn on_executed(
        &mut self,
        id: &str,
        attempt: u32,
        status: ExecutionStatus,
        reason: &str,
        cx: &mut Context,
    ) {
        if let Some(target) = switched_on(id).filter(|_| status != ExecutionStatus::Done) {
            let text = format!("{target} was fenced and stays off, because switching it on failed: {reason}");
            cx.notice(Severity::Warning, text);
        }
        let scene = Scene::new(&self.hearing, cx);
        let steps = self.owned.take_result(id, attempt, (status, reason), &scene, self.devices.all());
        self.take_steps(steps, cx);
    }

    /// Nobody wants an operation any more.
    pub fn on_withdrawn(&mut self, id: &str, execution: &mut Execution, cx: &mut Context) {
        if !self.history.withdraw(id) {
            return;
        }
        let has_returned =
            self.history.get(id).is_some_and(|record| !self.scene(cx).is_about_latest_run(record));
        let reason = if has_returned { HAS_RETURNED } else { NOT_WANTED };
        let mut told = self.devices.withdraw(id, reason, &mut Host::new(execution, cx));
        let held = self.status_checks.remove(|order| order.operation == id && !order.has_begun);
        told.extend(held.iter().map(|order| own_devices::refused(order, reason)));
        let mut steps: Vec<Step> = told.into_iter().map(Step::Send).collect();
        steps.extend(self.owned.withdraw(id, reason, &Scene::new(&self.hearing, cx)));
        self.take_steps(steps, cx);
    }

    /// Limits and delays of what this node does, and of what it owns if it takes part in fencing now.
    pub fn check_deadlines(&mut self, execution: &mut Execution, cx: &mut Context) {
        let scene = Scene::new(&self.hearing, cx);
        self.suspects.watch(&scene, &self.history);
        self.devices.note_returns(|it| is_target_back(it, self.history.get(&it.operation), &scene, cx));
        self.devices.check_delays(&mut Host::new(execution, cx));
        if cx.membership.may_fence() {
            let steps =
                self.owned.check_limits(&self.history, &Scene::new(&self.hearing, cx), self.devices.all());
            self.take_steps(steps, cx);
        }
    }

    /// What a fence agent can do is known now.
    pub fn on_metadata(&mut self, execution: &mut Execution, cx: &mut Context) {
        self.devices.take_metadata(&mut Host::new(execution, cx)).into_iter().for_each(|body| cx.send(body));
    }

    /// A fence agent's run ended: of a fencing operation, a question to a device, or a monitor of one.
    pub fn on_run_done(&mut self, result: OperationResult, execution: &mut Execution, cx: &mut Context) {
        if self.early.take_power(&result, execution.executor_mut())
            || self.status_checks.take_result(&result, &mut Host::new(execution, cx))
        {
            return;
        }
        if let Some(device) = self.devices.unreachable_device(&result) {
            self.status_checks.note_outage(device);
        }
        match self.devices.take_result(&result, &mut Host::new(execution, cx)) {
            Some(told) => told.into_iter().for_each(|body| cx.send(body)),
            None => execution.on_done(as_resource_result(result), cx),
        }
    }

    /// Goes on with all that waits for devices that are free again, whoever has used them: fencing first, then
    /// questions, then monitors.
    pub fn use_free_devices(&mut self, execution: &mut Execution, cx: &mut Context) {
        self.check_status(execution, cx);
        while let Some(device) = execution.executor_mut().take_free_device() {
            self.devices.use_free(&mut Host::new(execution, cx)).into_iter().for_each(|body| cx.send(body));
            execution.on_device_free(&device, cx);
        }
    }

    /// Nobody waits any more for what this node's devices were to do for an operation.
    pub fn forget_devices_of(&mut self, operation: &str, execution: &mut Execution, cx: &mut Context) {
        self.status_checks.remove(|order| order.operation == operation);
        self.devices.forget(operation, &mut Host::new(execution, cx));
    }

    /// Does what fencing wants.
    fn take_steps(&self, steps: Vec<Step>, cx: &mut Context) {
        for step in steps {
            match step {
                Step::Send(body) => cx.send(body),
                Step::Warn(text) => drop(cx.notice(Severity::Warning, text)),
                Step::Announce(record) => self.send_fence_done(record, cx),
            }
        }
    }

    /// Announces a result. A join round that waits for the node that is certainly down goes on without it.
    pub(super) fn send_fence_done(&self, record: FenceRecord, cx: &mut Context) {
        let is_down = self.scene(cx).proves_end(&record);
        let target = cx.members().id(&record.target).filter(|_| is_down);
        cx.send(Body::FenceDone(record));
        cx.membership.proceed_without(target).into_iter().for_each(|body| cx.broadcast(body));
    }
}

/// Whether an absent node that the DC wants fenced is joining, or has joined with a new daemon. This node's hello did not keep it
/// out, so a device that began now would reset a member, which would then be fenced again (rule 4.22.11).
fn is_target_back(order: &FenceOrder, record: Option<&FenceRecord>, scene: &Scene<'_>, cx: &Context) -> bool {
    record.is_some_and(|record| {
        let is_revocable = record.client == DC_CLIENT && record.takes_down() && !order.has_begun;
        is_revocable
            && if cx.is_joined() { !scene.is_about_latest_run(record) } else { !record.target_was_online }
            && matches!(scene.node(&order.target), AnyNode::Cluster(id) if scene.view.members.contains(&id))
    })
}

/// How a device's monitor is recorded: a fence agent knows success and failure only.
fn as_resource_result(result: OperationResult) -> OperationResult {
    let failed = result.status == ExecutionStatus::Done && result.exit_code != ExitCode::OK;
    if failed {
        return OperationResult { exit_code: ExitCode::ERROR, status: ExecutionStatus::Error, ..result };
    }
    result
}
