//! Fencing operations as the node takes part in them: asking for one, owning it, using a device for it
//! (rules 4.50 to 4.54, 4.61). What follows from a result is in `fenced`.

mod early;
mod fenced;
mod lingering;
mod loops;
mod own_devices;
mod owned;
mod scene;
mod survivors;
mod suspects;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Node;
use super::commands::refused;
use crate::Incarnation;
use crate::event::{Asker, EventKind, Severity};
use crate::fencing::devices::Devices;
use crate::fencing::executor::switched_on;
use crate::fencing::owner::Waiting;
use crate::fencing::{
    DC_CLIENT, FenceHistory, FenceOrder, FenceRecord, FenceState, Offer, RegisteredDevice, RegistryChange,
    WATCHDOG_DEVICE, watchdog,
};
use crate::interface::{Outbox, Output};
use crate::membership::NodeId;
use crate::message::Body;
use crate::operation::{ExecutionStatus, ExitCode, OperationResult};
use crate::protocol::Feature;
use crate::request::{FenceRequest, RefusalCode, Reply, RequestId};
use early::Early;
use lingering::Lingering;
use own_devices::OwnDevices;
use owned::{Owned, Step};
use scene::{Host, Scene};
use suspects::Suspects;

/// Why a fencing operation was taken back.
const NOT_WANTED: &str = "it is not wanted any more";

/// Everything a node keeps about fencing.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Fencing {
    devices: OwnDevices,
    history: FenceHistory,
    owned: Owned,
    early: Early,
    /// Who waits here for operations, whoever owns them.
    waiting: BTreeMap<String, Vec<Waiting>>,
    /// How many operations this node has asked for.
    count: u64,
    /// When this DC last planned a fencing that repeated the one before, in epoch milliseconds.
    #[serde(default)]
    repetitions: BTreeMap<crate::NodeName, i64>,
    suspects: Suspects,
    lingering: Option<Lingering>,
}

impl Fencing {
    pub fn new(seed: u64) -> Fencing {
        Fencing {
            devices: OwnDevices::new(seed),
            history: FenceHistory::default(),
            owned: Owned::default(),
            early: Early::default(),
            waiting: BTreeMap::new(),
            count: 0,
            repetitions: BTreeMap::new(),
            suspects: Suspects::default(),
            lingering: None,
        }
    }

    /// A join round begins: until it is over members may remember different operations.
    pub fn begin_round(&mut self) {
        self.history.begin_round();
    }

    /// Takes over the devices of the configuration.
    pub fn configure(&mut self, configured: Devices) {
        self.change_devices(|devices| devices.configure(configured));
    }

    fn change_devices<T>(&mut self, change: impl FnOnce(&mut OwnDevices) -> T) -> T {
        let old = self.devices.all().clone();
        let outcome = change(&mut self.devices);
        self.history.note_reconfiguration(&old, self.devices.all());
        self.early.outdate();
        self.suspects.forget_settled(self.devices.all());
        outcome
    }

    /// Configured and registered devices.
    pub fn devices(&self) -> &Devices {
        self.devices.all()
    }

    /// Devices that only this node has.
    pub fn registered(&self) -> Vec<RegisteredDevice> {
        self.devices.registered()
    }

    /// All operations that are remembered, oldest first.
    pub fn records(&self) -> &[FenceRecord] {
        self.history.records()
    }

    pub fn record(&self, id: &str) -> Option<&FenceRecord> {
        self.history.get(id)
    }

    /// Whether a node may still go down because of an operation, whoever owns it.
    pub fn is_under_way(&self) -> bool {
        self.history.is_under_way() || self.suspects.watched().next().is_some()
    }

    /// Forgets finished operations of a target, or of all.
    pub fn forget(&mut self, target: Option<&str>) {
        self.history.forget(target);
    }

    /// Forgets how often a node could not be fenced: it was removed.
    pub fn forget_failures(&mut self, target: &str) {
        self.history.forget_failures(target);
    }

    /// `may_fence`: this node takes part in fencing now.
    pub fn next_deadline(&self, may_fence: bool) -> Option<u64> {
        let owned = self.owned.next_deadline().filter(|_| may_fence);
        let others =
            [self.devices.next_deadline(), self.early.next_deadline(), self.suspects.next_deadline()];
        others.into_iter().chain([owned]).flatten().min()
    }

    pub fn check(&self) {
        self.owned.check(&self.history);
        assert!(self.waiting.values().all(|waiting| !waiting.is_empty()), "somebody waits for each of these");
    }

    /// The record of a new operation that this node asks for.
    fn new_record(&mut self, request: &FenceRequest, user: Option<String>, scene: &Scene<'_>) -> FenceRecord {
        self.count += 1;
        FenceRecord {
            id: format!("{}-{}", scene.config.incarnation, self.count),
            target: request.target.clone(),
            action: request.action.clone(),
            client: request.client.clone(),
            user,
            origin: scene.config.name.to_string(),
            owner: scene.config.incarnation.clone(),
            executor: None,
            devices: Vec::new(),
            state: FenceState::Querying,
            at: scene.now.epoch_ms,
            reason: String::new(),
            status: 0,
            merged_into: None,
            target_incarnation: scene.latest_run(&request.target),
            survived: false,
            survival: None,
            devices_changed: false,
            target_was_online: scene.is_online(&request.target),
            cause: None,
        }
    }

    fn add_waiting(&mut self, operation: String, waiting: Waiting) {
        let all = self.waiting.entry(operation).or_default();
        all.extend((!all.contains(&waiting)).then_some(waiting));
    }

    /// An operation is announced; an equal one that is under way is waited for instead (rule 4.61.1). False if it is
    /// known already.
    fn take_announced(&mut self, record: &mut FenceRecord) -> bool {
        if let Some(equal) = self.history.equal(record).map(|equal| equal.id.clone()) {
            record.state = FenceState::Duplicate;
            record.merged_into = Some(equal.clone());
            if let Some(waiting) = self.waiting.remove(&record.id) {
                self.waiting.entry(equal).or_default().extend(waiting);
            }
        }
        self.history.take(record)
    }

    /// Begins to own an operation if it is this node's, to say which devices it could use, and to carry it out.
    fn begin(
        &mut self,
        record: &FenceRecord,
        request: FenceRequest,
        (scene, mut host): (Scene<'_>, Host<'_>),
        out: &mut Outbox,
    ) -> Vec<Step> {
        let timeout = request.timeout;
        if record.owner == scene.config.incarnation {
            let has_left = scene.has_left_cleanly(&record.target, &self.history);
            self.owned.begin(record.clone(), request, has_left, &scene, self.devices.all());
            self.owned.skip(&record.id, self.suspects.skipped(record));
            self.owned.queue(record, &self.history);
        }
        let offers = self.devices.offer(record, timeout, &mut host, out);
        let mut steps: Vec<Step> = offers.into_iter().map(Step::Send).collect();
        steps.extend(self.owned.go_on(&record.id, &scene, self.devices.all()));
        steps
    }

    /// Operations of plans that are to be taken back: what `is_wanted` says of no target any more, as far as no device has
    /// begun (rule 4.55.6); and always what has come back since as another run: a device that is used only now would hit
    /// the run that has joined, and if that one is lost again, this proves nothing of it.
    fn unwanted(&self, scene: &Scene<'_>, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let is_unwanted = |record: &&FenceRecord| {
            !(scene.is_about_latest_run(record) && (is_wanted(&record.target) || scene.dlm_awaits(record)))
        };
        self.history.taking_down(DC_CLIENT).filter(is_unwanted).map(|record| record.id.clone()).collect()
    }

    /// Nobody wants an operation any more.
    fn withdraw(&mut self, id: &str, (scene, mut host): (Scene<'_>, Host<'_>)) -> Vec<Step> {
        if !self.history.withdraw(id) {
            return Vec::new();
        }
        let has_returned = self.history.get(id).is_some_and(|record| !scene.is_about_latest_run(record));
        let reason = if has_returned { "the node has come back meanwhile" } else { NOT_WANTED };
        let told = self.devices.withdraw(id, reason, &mut host);
        let mut steps: Vec<Step> = told.into_iter().map(Step::Send).collect();
        steps.extend(self.owned.withdraw(id, reason, &scene));
        steps
    }

    /// Uses a device as ordered, unless nobody wants that any more and none has begun.
    fn use_device(
        &mut self,
        order: FenceOrder,
        splits: bool,
        mut host: Host<'_>,
        out: &mut Outbox,
    ) -> Option<Body> {
        if self.history.is_withdrawn(&order.operation) && !order.has_begun {
            return Some(own_devices::refused(&order, NOT_WANTED));
        }
        self.devices.order(order, splits, &mut host, out)
    }

    /// Limits and delays of what this node does, and of what it owns if it takes part in fencing now.
    fn check_limits(
        &mut self,
        may_fence: bool,
        (scene, mut host): (Scene<'_>, Host<'_>),
        out: &mut Outbox,
    ) -> Vec<Step> {
        self.devices.check_delays(&mut host, out);
        if may_fence {
            self.owned.check_limits(&self.history, &scene, self.devices.all())
        } else {
            Vec::new()
        }
    }
}

/// Whether an operation does what a plan wants (rule 4.61.1): an equal one, and where the node is to go down any that
/// takes it down. A reboot on top of an administrator's `off` would switch the node on again.
fn serves(record: &FenceRecord, request: &FenceRequest, latest_run: Option<&Incarnation>) -> bool {
    let on_itself = record.executor.as_ref().is_some_and(|name| record.target == name);
    let both_down = record.takes_down() && request.takes_down() && !on_itself;
    record.target == request.target
        && (record.action == request.action || both_down)
        && record.is_about(latest_run)
}

impl Node {
    /// Fencing, with what it has to know of the rest of the node.
    fn fencing_parts(&mut self) -> (&mut Fencing, (Scene<'_>, Host<'_>)) {
        let (config, now) = (&self.config, self.now);
        let (view, members, replica, history) = (&self.view, &self.members, &self.replica, &self.history);
        let scene = Scene {
            config,
            now,
            view,
            members,
            replica,
            history,
            hosts: &self.hosts,
            hearing: &self.hearing,
        };
        let host = Host { config, now, agents: &mut self.executor, history };
        (&mut self.fencing, (scene, host))
    }

    pub(super) fn fencing_scene(&self) -> Scene<'_> {
        let (config, now) = (&self.config, self.now);
        let (view, members, replica, history) = (&self.view, &self.members, &self.replica, &self.history);
        Scene { config, now, view, members, replica, history, hosts: &self.hosts, hearing: &self.hearing }
    }

    /// Does what fencing wants.
    fn take_steps(&mut self, steps: Vec<Step>, out: &mut Outbox) {
        for step in steps {
            match step {
                Step::Send(body) => self.send(body, out),
                Step::Warn(text) => drop(self.notice(Severity::Warning, text, out)),
                Step::Announce(record) => self.send_fence_done(record, out),
            }
        }
    }

    /// A client wants a node to be fenced (rule 4.50.1). That takes neither quorum (rule 4.50.4) nor a DC (rule 4.50.3). A node
    /// that is shutting down asks too: its stop may be waiting for that very fencing.
    pub(super) fn on_fence_request(
        &mut self,
        id: RequestId,
        mut request: FenceRequest,
        asker: Asker,
        out: &mut Outbox,
    ) {
        if let Some(name) = self.fencing_scene().name_by_number(&request.target) {
            request.target = name;
        }
        let now = self.now.epoch();
        let FenceRequest { target, action, tolerance, .. } = &request;
        let recent = self.fencing.history.recent_success(target, action, *tolerance, now).cloned();
        if let Some(record) = recent {
            self.reply(id, Reply::Fenced(record), out);
        } else if self.may_fence() {
            let reason = format!("requested by {}", request.client);
            self.start_fence(request, asker.user, reason, Waiting::Client(id), out);
        } else {
            let text = "this node is not in the cluster now: use another node".to_owned();
            self.reply(id, refused(RefusalCode::Busy, text), out);
        }
    }

    /// A device or level is registered with this node, or forgotten (rule 4.50.2).
    pub(super) fn on_registration(&mut self, id: RequestId, change: RegistryChange, out: &mut Outbox) {
        let text = change.to_string();
        if let Err(problem) = self.fencing.change_devices(|devices| devices.register(change)) {
            self.reply(id, refused(RefusalCode::Invalid, problem), out);
            return;
        }
        self.notice(Severity::Info, text, out);
        self.reply(id, Reply::Done, out);
    }

    /// Asks for a fencing operation. `user`: who wants it, if it is a user; `reason`: why.
    pub(super) fn start_fence(
        &mut self,
        request: FenceRequest,
        user: Option<String>,
        reason: String,
        waiting: Waiting,
        out: &mut Outbox,
    ) {
        if let (Waiting::Action(..) | Waiting::Proof, Some(id)) = (&waiting, self.fence_under_way(&request)) {
            // the same plan again: nothing new has to be said
            self.fencing.add_waiting(id, waiting);
            return;
        }
        let cause = self.fence_cause(&request, &reason).filter(|_| matches!(waiting, Waiting::Action(..)));
        let (fencing, (scene, _)) = self.fencing_parts();
        let owner = scene.owner(&request.target);
        let record = FenceRecord {
            origin: scene.members.name(owner),
            owner: scene.members.run(owner).cloned().unwrap_or_default(),
            reason,
            cause,
            ..fencing.new_record(&request, user, &scene)
        };
        fencing.add_waiting(record.id.clone(), waiting);
        self.send(Body::FenceStarted { record, request }, out);
    }

    /// An operation that is under way, or has been asked for, and does what the plan wants.
    fn fence_under_way(&self, request: &FenceRequest) -> Option<String> {
        let run = self.fencing_scene().latest_run(&request.target);
        let asked = self.outgoing.undelivered().find_map(|body| match body {
            Body::FenceStarted { record, .. } if serves(record, request, run.as_ref()) => Some(record),
            _ => None,
        });
        let is_open = |record: &&FenceRecord| record.state.is_pending() && record.merged_into.is_none();
        let mut open = self.fencing.records().iter().filter(is_open);
        let found = asked.or_else(|| open.find(|record| serves(record, request, run.as_ref())));
        found.map(|record| record.id.clone())
    }

    /// An operation is announced: everybody keeps it and says which devices it could use; an equal one that
    /// is under way is waited for instead (rules 4.51.2, 4.61.1).
    pub(super) fn on_fence_started(
        &mut self,
        from: NodeId,
        mut record: FenceRecord,
        request: FenceRequest,
        out: &mut Outbox,
    ) {
        self.idle.clear();
        // during a round the sender has seen to it
        if self.is_joined() && !self.members.has_run(&record.owner) {
            record.origin = self.name_of(from);
            record.owner = self.members.run(from).cloned().unwrap_or_default();
        }
        if !self.fencing.take_announced(&mut record) {
            return;
        }
        let why = Some(record.reason.clone()).filter(|reason| !reason.is_empty());
        self.event(EventKind::FenceStarted(record.clone()), why, self.journal.plan(), out);
        if record.state == FenceState::Duplicate || !self.may_fence() {
            return;
        }
        self.note_fencing_order(&record.id);
        let (fencing, around) = self.fencing_parts();
        let steps = fencing.begin(&record, request, around, out);
        self.take_steps(steps, out);
    }

    pub(super) fn on_fence_offer(
        &mut self,
        from: NodeId,
        id: &str,
        offers: Vec<Offer>,
        is_complete: bool,
        out: &mut Outbox,
    ) {
        let (Fencing { owned, devices, .. }, (scene, _)) = self.fencing_parts();
        let steps = owned.take_offer(from, id, offers, is_complete, &scene, devices.all());
        self.take_steps(steps, out);
    }

    /// Announces a result. A join round that waits for the node that is certainly down goes on without it.
    pub(super) fn send_fence_done(&mut self, record: FenceRecord, out: &mut Outbox) {
        let is_down = self.fencing_scene().proves_end(&record);
        let target = self.member_id(&record.target).filter(|_| is_down);
        self.send(Body::FenceDone(record), out);
        self.proceed_without(target.into_iter().collect(), out);
    }

    /// Takes back what plans wanted fenced and the latest one does not.
    pub(super) fn withdraw_fences(&mut self, is_wanted: impl Fn(&str) -> bool, out: &mut Outbox) {
        if !self.is_dc() {
            return;
        }
        let operations = self.fencing.unwanted(&self.fencing_scene(), is_wanted);
        if !operations.is_empty() {
            self.send(Body::FenceWithdrawn { operations }, out);
        }
    }

    pub(super) fn on_fence_withdrawn(&mut self, operations: &[String], out: &mut Outbox) {
        for id in operations {
            let (fencing, around) = self.fencing_parts();
            let steps = fencing.withdraw(id, around);
            self.take_steps(steps, out);
        }
    }

    pub(super) fn check_fences(&mut self, out: &mut Outbox) {
        let may_fence = self.may_fence();
        let (fencing, around) = self.fencing_parts();
        fencing.suspects.watch(&around.0, &fencing.history);
        let steps = fencing.check_limits(may_fence, around, out);
        self.take_steps(steps, out);
    }

    /// A device is used: everybody notes by whom, and who is meant does it.
    pub(super) fn on_fence_execute(&mut self, order: FenceOrder, out: &mut Outbox) {
        let executor = self.name_of(order.executor);
        self.fencing.history.executing(&order, &executor);
        if !order.has_begun && order.action.takes_down() {
            self.note_fencing_order(&order.operation);
        }
        if order.executor != self.config.id {
            return;
        }
        if order.device == WATCHDOG_DEVICE {
            // not what was meant for the run before this one
            if order.target_incarnation.as_ref() == Some(&self.config.incarnation) {
                let reason = "fenced by watchdog: this host takes itself down";
                out.push(Output::Panic { reason: reason.to_owned() });
                self.end(100, reason, out);
            }
            return;
        }
        let splits = self.may_split(&order);
        let (fencing, (_, host)) = self.fencing_parts();
        let told = fencing.use_device(order, splits, host, out);
        told.into_iter().for_each(|body| self.send(body, out));
    }

    /// What a fence agent can do is known now.
    pub(super) fn on_fence_metadata(&mut self, out: &mut Outbox) {
        let (fencing, (_, mut host)) = self.fencing_parts();
        let told = fencing.devices.take_metadata(&mut host, out);
        told.into_iter().for_each(|body| self.send(body, out));
    }

    /// A fence agent's run ended: of a fencing operation, a question to a device, or a monitor of one.
    pub(super) fn on_fence_run_done(&mut self, result: OperationResult, out: &mut Outbox) {
        if self.take_power(&result) {
            return;
        }
        let (fencing, (_, mut host)) = self.fencing_parts();
        if let Some(told) = fencing.devices.take_result(&result, &mut host, out) {
            told.into_iter().for_each(|body| self.send(body, out));
        } else {
            let finished = self.executor.done(as_resource_result(result), self.now, out);
            self.tell_results(finished);
        }
    }

    /// Goes on with all that waits for devices that are free again, whoever has used them: fencing first, then
    /// questions, then monitors.
    pub(super) fn use_free_devices(&mut self, out: &mut Outbox) {
        while let Some(device) = self.executor.take_free_device() {
            let (fencing, (_, mut host)) = self.fencing_parts();
            let told = fencing.devices.use_free(&mut host, out);
            told.into_iter().for_each(|body| self.send(body, out));
            let finished = self.executor.device_free(&device, self.now, out);
            self.tell_results(finished);
        }
    }

    pub(super) fn on_fence_executed(
        &mut self,
        id: &str,
        attempt: u32,
        status: ExecutionStatus,
        reason: &str,
        out: &mut Outbox,
    ) {
        if let Some(target) = switched_on(id).filter(|_| status != ExecutionStatus::Done) {
            let text = format!("{target} was fenced and stays off, because switching it on failed: {reason}");
            self.notice(Severity::Warning, text, out);
        }
        let (Fencing { owned, devices, .. }, (scene, _)) = self.fencing_parts();
        let steps = owned.take_result(id, attempt, (status, reason), &scene, devices.all());
        self.take_steps(steps, out);
    }

    /// See [`crate::join::Hello::irrevocable`].
    pub(super) fn irrevocable_fencings(&self) -> BTreeSet<String> {
        let Fencing { owned, devices, history, .. } = &self.fencing;
        let is_awaited = |id: &str| {
            let is_for_client =
                |it: &FenceRecord| it.client != DC_CLIENT || self.fencing_scene().dlm_awaits(it);
            history.get(id).is_some_and(is_for_client) || !history.merged(id).is_empty()
        };
        let owned =
            owned.with_devices().filter(|(id, has_acted)| *has_acted || is_awaited(id)).map(|(id, _)| id);
        let done = self.outgoing.undelivered().filter_map(|body| match body {
            Body::FenceExecuted { operation, status: ExecutionStatus::Done, .. } => Some(operation.as_str()),
            Body::FenceDone(record) if record.state == FenceState::Done => Some(&record.id),
            _ => None,
        });
        let counts = |id: &&str| history.get(id).is_some_and(|it| it.is_under_way() && it.takes_down());
        let all = devices.begun().chain(owned).chain(done).filter(counts);
        all.filter(|_| Feature::OutWhileFenced.is_in(self.levels.newest)).map(str::to_owned).collect()
    }

    /// This node stays out of the cluster because of that fencing, and so fences nobody itself.
    pub(super) fn suspend_fencing(&mut self, record: &FenceRecord) {
        self.fencing.history.take(record);
        let pending =
            self.fencing.records().iter().filter(|it| it.state.is_pending()).map(|it| it.id.clone());
        Vec::from_iter(pending).iter().for_each(|id| self.forget_devices_of(id));
    }

    /// After how many milliseconds the others take this host for down, if watchdog fencing applies to it.
    pub(super) fn own_watchdog_wait(&self) -> Option<u64> {
        watchdog::wait(self.options().fencing_watchdog_timeout, self.config.watchdog_bound)
            .filter(|_| self.fencing.devices().watchdog_applies_to(&self.config.name))
    }

    /// Says once what is wrong with the configuration of fencing; a host that would live longer than others
    /// believe leaves (rule 4.59.3).
    pub(super) fn check_fencing_configuration(&mut self, out: &mut Outbox) {
        if !self.is_joined() {
            return;
        }
        let options = self.replica.options(self.now.local());
        let nodes = || self.replica.cluster_nodes().into_iter().map(|(_, name)| name.to_string()).collect();
        let Some(warnings) = self.fencing.devices.take_warnings(options, nodes) else { return };
        let is_dc = self.is_dc();
        for text in warnings.iter().filter(|_| is_dc) {
            self.notice(Severity::Warning, format!("fencing: {text}"), out);
        }
        let Some(wait) = self.own_watchdog_wait() else { return };
        let problem = self.config.watchdog_problem.as_deref();
        if let Err(problem) = watchdog::check(wait, problem, self.config.watchdog_bound) {
            self.notice(Severity::Error, problem.clone(), out);
            self.end(100, &problem, out);
        }
    }
}

/// How a device's monitor is recorded: a fence agent knows success and failure only.
fn as_resource_result(result: OperationResult) -> OperationResult {
    let failed = result.status == ExecutionStatus::Done && result.exit_code != ExitCode::OK;
    if failed {
        return OperationResult { exit_code: ExitCode::ERROR, status: ExecutionStatus::Error, ..result };
    }
    result
}
