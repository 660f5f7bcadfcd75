//! The executor's side of fencing: one order at a time for each device, with its delays and repetitions
//! (rules 4.7.6, 4.54, 4.61).

use serde::{Deserialize, Serialize};

use super::FenceOrder;
use super::device::Device;
use super::devices::Devices;
use super::inquiry::{METADATA_AGE, agent, agent_run};
use crate::executor::Executor;
use crate::interface::{Outbox, Output};
use crate::membership::NodeId;
use crate::message::Body;
use crate::operation::{AgentMetadata, ExecutionStatus, ExitCode, FenceAction, OperationId, OperationResult};
use crate::time::Now;

/// Pause before a failed action is repeated, in milliseconds.
const PAUSE: u64 = 1000;

/// How long an order waits for its withdrawal when the target has returned, in milliseconds (rule 4.22.11).
const JOIN_GRACE: u64 = 2000;

const SWITCH_ON: &str = "/on/";

/// Orders under way on this node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct FenceExecutor {
    jobs: Vec<FenceJob>,
    /// Random delays: a small generator, seeded once.
    random: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct FenceJob {
    order: FenceOrder,
    device: Device,
    state: State,
    /// Monotonic millisecond at which the time for the action itself is used up.
    until: u64,
    budget: u64,
    runs: u32,
    /// Its operation is not over.
    is_wanted: bool,
    /// A reboot that is done once the target is off; another job switches it on (rule 4.64.8).
    is_split: bool,
    /// See [`Circumstances::is_target_away`].
    #[serde(default)]
    was_target_away: bool,
    /// The runs that had begun before this order came.
    #[serde(default)]
    earlier_runs: Vec<OperationId>,
    /// See [`Circumstances::is_target_back`].
    #[serde(default)]
    is_target_back: bool,
    /// It has waited for [`JOIN_GRACE`].
    #[serde(default)]
    had_grace: bool,
}

/// What the node knows when an order comes.
#[derive(Clone, Copy, Debug)]
pub struct Circumstances {
    /// A reboot may be done as `off` and `on`.
    pub splits: bool,
    /// The target is a cluster node and no member, so that nothing can be started there or sent there.
    pub is_target_away: bool,
    /// The target has returned, so the order is likely to be withdrawn.
    pub is_target_back: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum State {
    Metadata,
    Delay(u64),
    /// The device is used as often as it bears (rule 4.61.3).
    Waiting,
    Running(OperationId),
    /// Before it is run again; the device stays taken.
    Pause(u64),
}

impl FenceExecutor {
    /// An idle one; `seed` for random delays.
    #[must_use]
    pub fn new(seed: u64) -> FenceExecutor {
        FenceExecutor { random: seed, ..FenceExecutor::default() }
    }

    /// Takes an order. Returns what is to be told.
    pub fn order(
        &mut self,
        order: FenceOrder,
        Circumstances { splits, is_target_away, is_target_back }: Circumstances,
        devices: &Devices,
        agents: &mut Executor,
        now: Now,
        out: &mut Outbox,
    ) -> Option<Body> {
        let Some(device) = devices.get(&order.device) else {
            return Some(told(
                &order,
                ExecutionStatus::NoFenceDevice,
                "the device is not configured any more",
            ));
        };
        let is_split = splits && order.action == FenceAction::Reboot && device.reboots_by_off_and_on();
        let run = |job: &FenceJob| if let State::Running(id) = job.state { Some(id) } else { None };
        let earlier_runs = self.jobs.iter().filter_map(run).collect();
        let job = FenceJob::new(order, device.clone(), State::Metadata);
        self.jobs.push(FenceJob {
            is_split,
            was_target_away: is_target_away,
            is_target_back,
            earlier_runs,
            ..job
        });
        self.metadata(agents, now, out);
        None
    }

    /// Updates [`Circumstances::is_target_back`] of all orders.
    pub fn note_returns(&mut self, is_target_back: impl Fn(&FenceOrder) -> bool) {
        self.jobs.iter_mut().for_each(|job| job.is_target_back = is_target_back(&job.order));
    }

    /// The operation is over: what has not begun of it does no harm any more, and what runs is not repeated.
    pub fn forget(&mut self, operation: &str, agents: &mut Executor) {
        let mut forgotten = |job: &mut FenceJob| {
            job.is_wanted &= job.order.operation != operation;
            !job.is_wanted && !matches!(job.state, State::Running(_))
        };
        for job in self.jobs.extract_if(.., &mut forgotten) {
            if matches!(job.state, State::Pause(_)) {
                agents.release_device(&job.device.id);
            }
        }
    }

    /// Nobody wants the operation any more: a device that has not begun does not, which is told; one that runs is not run
    /// again.
    pub fn withdraw(&mut self, operation: &str, reason: &str, agents: &mut Executor) -> Vec<Body> {
        let mut left = |job: &mut FenceJob| {
            let is_meant = job.order.operation == operation && !job.order.has_begun;
            job.is_wanted &= !is_meant;
            is_meant && !matches!(job.state, State::Running(_))
        };
        let left = self.jobs.extract_if(.., &mut left).inspect(|job| {
            if matches!(job.state, State::Pause(_)) {
                agents.release_device(&job.device.id);
            }
        });
        left.map(|job| told(&job.order, ExecutionStatus::Cancelled, reason)).collect()
    }

    /// The operations for which an agent has run here, and may run again.
    pub fn begun(&self) -> impl Iterator<Item = &str> {
        self.jobs.iter().filter(|job| job.runs > 0).map(|job| job.order.operation.as_str())
    }

    /// Goes on with orders that waited for metadata.
    pub fn metadata(&mut self, agents: &mut Executor, now: Now, out: &mut Outbox) {
        let mut jobs = std::mem::take(&mut self.jobs);
        for job in jobs.iter_mut().filter(|job| job.state == State::Metadata) {
            let agent = agent(&job.device);
            let fetching = agents.fetch_metadata(&agent, METADATA_AGE, now, out);
            if fetching && agents.agent_metadata(&agent).is_none() {
                continue;
            }
            match self.delay(job) {
                0 => job.begin(agents, now, out),
                delay => job.state = State::Delay(now.monotonic + delay),
            }
        }
        self.jobs = jobs;
    }

    /// Milliseconds to wait before an off or reboot (rule 4.54.1).
    fn delay(&mut self, job: &FenceJob) -> u64 {
        let Some(requested) = job.order.delay.filter(|_| job.order.action != FenceAction::On) else {
            return 0;
        };
        let (base, max) = job.device.delays(&job.order.target);
        // whole seconds
        let spread = (max - base) / 1000;
        requested + base + if spread == 0 { 0 } else { self.draw() % (spread + 1) * 1000 }
    }

    /// The device of a run of this part.
    #[must_use]
    pub fn device_of(&self, run: OperationId) -> Option<&str> {
        self.jobs.iter().find(|job| job.state == State::Running(run)).map(|job| job.device.id.as_str())
    }

    /// Takes the end of a run and returns what is to be told; `None` if it is not of this part.
    pub fn done(&mut self, result: &OperationResult, agents: &mut Executor, now: Now) -> Option<Vec<Body>> {
        let at = self.jobs.iter().position(|job| job.state == State::Running(result.id))?;
        let mut job = self.jobs.remove(at);
        let device = job.device.id.clone();
        if has_succeeded(result) {
            agents.release_device(&device);
            let mut all = vec![told(&job.order, ExecutionStatus::Done, "")];
            all.extend(self.merge(&job, result.id));
            if job.is_split {
                let FenceOrder { operation, executor, target, timeout, .. } = &job.order;
                let on = switch_on(operation, *executor, &device, target, *timeout);
                // before any `off` that waits for the device
                self.jobs.insert(0, FenceJob::new(on, job.device, State::Waiting));
            }
            return Some(all);
        }
        let (status, reason) = failure_of(&device, result);
        let used = job.budget.saturating_sub(job.until.saturating_sub(now.monotonic));
        let may_repeat = job.is_wanted && job.runs < job.device.attempts(job.order.action.as_str());
        if may_repeat && status != ExecutionStatus::TimedOut && used * 10 < job.budget * 7 {
            job.state = State::Pause(now.monotonic + PAUSE);
            self.jobs.push(job);
            return Some(Vec::new());
        }
        agents.release_device(&device);
        Some(vec![told(&job.order, status, &reason)])
    }

    /// Orders that wait to do what has just been done have succeeded too (rule 4.61.2), unless the target has come
    /// back or the device was reconfigured since. A reset that began before an order may have missed a service that has arrived
    /// in between.
    fn merge(&mut self, done: &FenceJob, run: OperationId) -> Vec<Body> {
        let FenceJob { order, device, .. } = done;
        let covers_later_orders = done.was_target_away || !order.action.takes_down();
        let same = |job: &FenceJob| {
            matches!(job.state, State::Waiting | State::Delay(_))
                && (&job.device, &job.order.target, &job.order.action)
                    == (device, &order.target, &order.action)
                && job.order.target_incarnation == order.target_incarnation
                && (covers_later_orders || !job.earlier_runs.contains(&run))
        };
        let (merged, kept) = std::mem::take(&mut self.jobs).into_iter().partition(same);
        self.jobs = kept;
        let merged: Vec<FenceJob> = merged;
        merged.iter().map(|job| told(&job.order, ExecutionStatus::Done, "")).collect()
    }

    /// Goes on with orders that waited for a device.
    pub fn device_free(&mut self, agents: &mut Executor, now: Now, out: &mut Outbox) {
        for job in self.jobs.iter_mut().filter(|job| job.state == State::Waiting) {
            job.begin(agents, now, out);
        }
    }

    /// Goes on after delays and pauses.
    pub fn deadline(&mut self, agents: &mut Executor, now: Now, out: &mut Outbox) {
        for job in &mut self.jobs {
            match job.state {
                State::Delay(until) if until <= now.monotonic => job.begin(agents, now, out),
                State::Pause(until) if until <= now.monotonic => match job.take_grace(now) {
                    Some(until) => job.state = State::Pause(until),
                    None => job.run(agents, now, out),
                },
                _ => {}
            }
        }
    }

    /// When [`FenceExecutor::deadline`] has something to do.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        let of = |job: &FenceJob| match job.state {
            State::Delay(until) | State::Pause(until) => Some(until),
            _ => None,
        };
        self.jobs.iter().filter_map(of).min()
    }

    fn draw(&mut self) -> u64 {
        let mut random = random::Random::new(self.random);
        let number = random.draw();
        self.random = random.state();
        number
    }
}

impl FenceJob {
    fn new(order: FenceOrder, device: Device, state: State) -> FenceJob {
        let budget = device.timeout(order.action.as_str(), order.timeout);
        FenceJob {
            order,
            device,
            state,
            until: 0,
            budget,
            runs: 0,
            is_wanted: true,
            is_split: false,
            was_target_away: false,
            earlier_runs: Vec::new(),
            is_target_back: false,
            had_grace: false,
        }
    }

    /// The end of the one wait for the order's withdrawal, if that is due now.
    fn take_grace(&mut self, now: Now) -> Option<u64> {
        let is_due = self.is_target_back && !std::mem::replace(&mut self.had_grace, true);
        is_due.then_some(now.monotonic + JOIN_GRACE)
    }

    /// Delays are over: acts as soon as the device is free.
    fn begin(&mut self, agents: &mut Executor, now: Now, out: &mut Outbox) {
        if let Some(until) = self.take_grace(now) {
            self.state = State::Delay(until);
            return;
        }
        if !agents.take_device(&self.device.id, self.device.action_limit) {
            self.state = State::Waiting;
            return;
        }
        self.until = now.monotonic + self.budget;
        self.run(agents, now, out);
    }

    fn run(&mut self, agents: &mut Executor, now: Now, out: &mut Outbox) {
        let id = agents.next_id();
        self.runs += 1;
        self.state = State::Running(id);
        let metadata = agents.agent_metadata(&agent(&self.device));
        // without knowledge of a reboot it is switched off (rules 4.8.5, 4.51.3)
        let only_off = self.order.action == FenceAction::Reboot && !offers(metadata, "reboot");
        self.is_split &= ["reboot", "off", "on"].iter().all(|action| offers(metadata, action))
            && !has_automatic_on(metadata);
        let action = if only_off || self.is_split { "off" } else { self.order.action.as_str() };
        if only_off && self.runs == 1 {
            self.budget = self.device.timeout("off", self.order.timeout);
            self.until = now.monotonic + self.budget;
        }
        let timeout = self.until.saturating_sub(now.monotonic).max(1);
        let target = Some(self.order.target.as_str());
        out.push(Output::Fence(agent_run(&self.device, metadata, id, action, target, timeout)));
    }
}

/// The second half of a reboot whose operation is over. It has an id of its own, so that it is not forgotten with that.
#[must_use]
pub fn switch_on(operation: &str, executor: NodeId, device: &str, target: &str, timeout: u64) -> FenceOrder {
    FenceOrder {
        operation: format!("{operation}{SWITCH_ON}{target}"),
        attempt: 1,
        executor,
        device: device.to_owned(),
        target: target.into(),
        target_incarnation: None,
        action: FenceAction::On,
        timeout,
        delay: None,
        has_begun: true,
    }
}

/// The target, if the id is of a [`switch_on`].
#[must_use]
pub fn switched_on(operation: &str) -> Option<&str> {
    operation.split_once(SWITCH_ON).map(|(_, target)| target)
}

/// What is told of an order.
pub fn told(order: &FenceOrder, status: ExecutionStatus, reason: &str) -> Body {
    Body::FenceExecuted {
        operation: order.operation.clone(),
        attempt: order.attempt,
        status,
        reason: reason.to_owned(),
    }
}

fn offers(metadata: Option<&AgentMetadata>, action: &str) -> bool {
    metadata.is_some_and(|metadata| metadata.actions.iter().any(|one| one.name == action))
}

/// Whether the agent's `on` is unfencing, which no reboot may do (rule 4.52.5).
#[must_use]
pub fn has_automatic_on(metadata: Option<&AgentMetadata>) -> bool {
    metadata.is_some_and(|metadata| metadata.actions.iter().any(|one| one.name == "on" && one.automatic))
}

#[must_use]
pub fn has_succeeded(result: &OperationResult) -> bool {
    result.status == ExecutionStatus::Done && result.exit_code == ExitCode::OK
}

/// The status and the reason of an attempt that ends with this failed run (rule 4.7.7).
fn failure_of(device: &str, result: &OperationResult) -> (ExecutionStatus, String) {
    let status = match result.status {
        _ if says_timeout(&result.stderr) => ExecutionStatus::TimedOut,
        ExecutionStatus::Done => ExecutionStatus::Error,
        other => other,
    };
    (status, format!("{device}: {}", failure_text(result)))
}

fn says_timeout(stderr: &str) -> bool {
    let text = stderr.to_lowercase();
    text.contains("timed out") || text.contains("timeout")
}

/// What an agent said last, for people.
#[must_use]
pub fn failure_text(result: &OperationResult) -> String {
    let last = result.stderr.lines().rev().map(str::trim).find(|line| !line.is_empty());
    match last {
        _ if !result.exit_reason.is_empty() => result.exit_reason.clone(),
        Some(line) => line.to_owned(),
        None => format!("the fence agent ended with {} ({})", result.exit_code, result.status.text()),
    }
}
