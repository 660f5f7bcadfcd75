//! The `status` query that precedes a fencing race of two nodes (rule 4.54.5).
//!
//! A delay only decides the race if the devices act as soon as it ends. While their network is down, the agents of both nodes
//! keep retrying, and would switch both hosts off when it returns. So an order is held here until its devices have answered.
//! Nothing is switched here, and a held order can always be withdrawn.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::FenceOrder;
use super::device::Device;
use super::devices::Devices;
use super::executor::failure_text;
use super::inquiry::{agent, agent_run};
use super::power::Power;
use super::race::{SLOW_ANSWER, Standing};
use super::scene::Host;
use crate::{ExecutionStatus, ExitCode, OperationId, OperationResult, Output};

/// Milliseconds from the start of a failed query to the next one. Without that pause, a device that fails at once would use up
/// `fencing-max-attempts` within seconds.
const RETRY: u64 = 10_000;

/// Milliseconds until a device whose `status` has never worked is asked again. The time doubles up to the second value.
const FIRST_TRIAL_PAUSE: u64 = 60_000;
const LONGEST_TRIAL_PAUSE: u64 = 3_600_000;

/// Milliseconds for a query about a running peer. It keeps the device from a fencing meanwhile.
const TRIAL_TIMEOUT: u64 = 20_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct StatusChecks {
    /// The devices that this node may ask about its peer, by id.
    devices: BTreeMap<String, Candidate>,
    /// `devices` matches the configuration.
    is_current: bool,
    held: Vec<Held>,
    /// Agents that run. They may outlive their order.
    runs: BTreeMap<OperationId, Run>,
    deadline: Option<u64>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Candidate {
    device: Device,
    /// With these parameters, it has reported the running peer as on.
    has_worked: bool,
    /// Since the peer was lost, it has failed or answered slowly.
    was_unreachable: bool,
    /// It has been asked since the peer was lost.
    was_asked: bool,
    /// It is not asked before this monotonic millisecond.
    ask_at: u64,
    trial_pause: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Run {
    device: Device,
    began: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Held {
    order: FenceOrder,
    standing: Standing,
    /// The devices whose answers are needed.
    asked: Vec<String>,
    /// Those of them whose agent has not been started.
    waiting: Vec<String>,
    running: BTreeSet<OperationId>,
    since: u64,
    /// All devices that can cut the target's power are switches, and have said "off" so far.
    is_off: bool,
    /// Why a device has not answered.
    failure: Option<String>,
}

/// The end of an order's wait.
pub enum Checked {
    /// All devices have answered, and the order has its final delay.
    Ready {
        order: FenceOrder,
        answer: Answer,
    },
    Unanswered {
        order: FenceOrder,
        reason: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    Prompt,
    /// A device has failed or was slow since the peer was lost.
    AfterOutage,
    Off,
}

impl StatusChecks {
    pub fn outdate(&mut self) {
        self.is_current = false;
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.deadline
    }

    /// Whether there is nothing to do unless the cluster is a pair with the tie-breaker.
    pub fn is_idle(&self) -> bool {
        self.held.is_empty() && self.deadline.is_none()
    }

    /// Takes over the devices that `own` may use for `peer`. One whose parameters have changed must work anew.
    pub fn configure(&mut self, all: &Devices, own: &str, peer: &str) {
        if std::mem::replace(&mut self.is_current, true) {
            return;
        }
        let mut old = std::mem::take(&mut self.devices);
        let is_candidate = |it: &&Device| it.can_report_power() && it.may_fence(peer) && it.usable_by(own);
        for device in all.devices.iter().filter(is_candidate) {
            let same = old.remove(&device.id).filter(|it| it.device.digest(peer) == device.digest(peer));
            let candidate = match same {
                Some(known) => Candidate { device: device.clone(), ..known },
                None => Candidate::new(device.clone()),
            };
            self.devices.insert(device.id.clone(), candidate);
        }
    }

    /// The peer's host is in the membership, so no failure so far belongs to its next loss.
    pub fn forget_outages(&mut self) {
        self.devices.values_mut().for_each(|it| (it.was_unreachable, it.was_asked) = (false, false));
    }

    /// Another action of this device has failed, or was slow.
    pub fn note_outage(&mut self, device: &str) {
        self.devices.entry(device.to_owned()).and_modify(|it| it.was_unreachable = true);
    }

    /// Asks the devices of the other levels once. Their turn may come after the network has returned, and they would then seem
    /// to have been reachable all along.
    pub fn ask_others(&mut self, order: &FenceOrder, level: &[String], host: &mut Host<'_>) {
        let is_due = |it: &&Candidate| it.has_worked && !it.was_asked && !level.contains(&it.device.id);
        for Candidate { device, .. } in Vec::from_iter(self.devices.values().filter(is_due).cloned()) {
            let timeout = device.timeout("status", order.timeout);
            self.start(device, &order.target, timeout, host);
        }
    }

    /// Holds an order that begins this level, unless all of its devices are exempt. Returns the milliseconds that this can add to
    /// the order.
    pub fn hold(
        &mut self,
        order: &FenceOrder,
        level: &[&Device],
        standing: Standing,
        now: u64,
    ) -> Option<u64> {
        let is_asked = |device: &Device| self.devices.get(&device.id).is_some_and(|it| it.has_worked);
        let asked = || level.iter().filter(|it| is_asked(it));
        let timeout = asked().map(|it| it.timeout("status", order.timeout)).max()?;
        let ids = Vec::from_iter(asked().map(|it| it.id.clone()));
        let is_off = level.iter().all(|it| it.does_nothing() || is_asked(it) && it.is_power_switch());
        let longest = RETRY + order.timeout + timeout + standing.delay_after_outage();
        self.held.push(Held {
            order: order.clone(),
            standing,
            asked: ids.clone(),
            waiting: ids,
            running: BTreeSet::new(),
            since: now,
            is_off,
            failure: None,
        });
        Some(longest)
    }

    /// Removes and returns the held orders that match.
    pub fn remove(&mut self, is_meant: impl Fn(&FenceOrder) -> bool) -> Vec<FenceOrder> {
        self.held.extract_if(.., |held| is_meant(&held.order)).map(|held| held.order).collect()
    }

    /// Starts the queries of held orders that are due, and returns the orders whose wait is over.
    pub fn advance(&mut self, host: &mut Host<'_>) -> Vec<Checked> {
        self.deadline = None;
        let mut checked = Vec::new();
        for mut held in std::mem::take(&mut self.held) {
            for id in std::mem::take(&mut held.waiting) {
                self.ask_for(&mut held, id, host);
            }
            if let Some(reason) = held.failure {
                checked.push(Checked::Unanswered { order: held.order, reason });
            } else if held.waiting.is_empty() && held.running.is_empty() {
                checked.push(self.release(held));
            } else {
                self.held.push(held);
            }
        }
        checked
    }

    fn ask_for(&mut self, held: &mut Held, id: String, host: &mut Host<'_>) {
        // a device that was deleted or changed meanwhile is exempt
        let Some(candidate) = self.devices.get_mut(&id).filter(|it| it.has_worked && held.failure.is_none())
        else {
            held.is_off = false;
            return;
        };
        let now = host.now.monotonic;
        let due = candidate.ask_at.clamp(held.since, held.since + RETRY);
        let limit = due + held.order.timeout;
        // an agent that keeps the device busy is probably waiting for it too
        candidate.was_unreachable |= now > due + SLOW_ANSWER;
        let device = candidate.device.clone();
        let timeout = device.timeout("status", held.order.timeout);
        if now >= limit {
            held.failure = Some(format!("{id}: another action kept it busy"));
        } else if now >= due
            && let Some(run) = self.start(device, &held.order.target, timeout, host)
        {
            held.running.insert(run);
        } else {
            held.waiting.push(id);
            self.wake_at(if now < due { due } else { limit });
        }
    }

    fn release(&self, held: Held) -> Checked {
        let Held { mut order, standing, .. } = held;
        let was_unreachable = |id: &String| self.devices.get(id).is_some_and(|it| it.was_unreachable);
        let (answer, delay) = if held.is_off {
            (Answer::Off, 0)
        } else if held.asked.iter().any(was_unreachable) {
            (Answer::AfterOutage, standing.delay_after_outage())
        } else {
            (Answer::Prompt, standing.delay())
        };
        // a longer delay than the tie-breaker's is that of a repeated fencing
        let other_delay = order.delay.filter(|requested| *requested > standing.delay()).unwrap_or(0);
        order.delay = Some(delay.max(other_delay));
        Checked::Ready { order, answer }
    }

    /// Whether [`StatusChecks::try_devices`] has anything left to find out.
    pub fn has_untried_devices(&self) -> bool {
        self.devices.values().any(|it| !it.has_worked)
    }

    /// Finds out, while the peer runs, whose `status` works. Only an agent that offers the action is asked.
    pub fn try_devices(&mut self, peer: &str, host: &mut Host<'_>) {
        let now = host.now.monotonic;
        let is_asked = |id: &String| self.runs.values().any(|run| run.device.id == *id);
        let untried = self.devices.values().filter(|it| !it.has_worked && !is_asked(&it.device.id));
        for Candidate { device, ask_at, .. } in Vec::from_iter(untried.cloned()) {
            if now < ask_at {
                self.wake_at(ask_at);
                continue;
            }
            let name = agent(&device);
            let offers_status = match host.agents.agent_metadata(&name) {
                Some(metadata) => metadata.actions.iter().any(|it| it.name == "status"),
                None => {
                    host.agents.fetch_metadata(&name, LONGEST_TRIAL_PAUSE, host.now, host.out);
                    false
                }
            };
            if offers_status {
                let timeout = device.timeout("status", TRIAL_TIMEOUT);
                self.start(device, peer, timeout, host);
            }
        }
    }

    /// `None` if the device is busy.
    fn start(
        &mut self,
        device: Device,
        target: &str,
        timeout: u64,
        host: &mut Host<'_>,
    ) -> Option<OperationId> {
        if !host.agents.take_device(&device.id, device.action_limit) {
            return None;
        }
        self.devices.entry(device.id.clone()).and_modify(|it| it.was_asked = true);
        let id = host.agents.next_id();
        let metadata = host.agents.agent_metadata(&agent(&device));
        host.out.push(Output::Fence(agent_run(&device, metadata, id, "status", Some(target), timeout)));
        self.runs.insert(id, Run { device, began: host.now.monotonic });
        Some(id)
    }

    fn wake_at(&mut self, at: u64) {
        self.deadline = Some(self.deadline.map_or(at, |earlier| earlier.min(at)));
    }

    /// False if the run was not a query of this part.
    pub fn take_result(&mut self, result: &OperationResult, host: &mut Host<'_>) -> bool {
        let Some(run) = self.runs.remove(&result.id) else { return false };
        host.agents.release_device(&run.device.id);
        let power = Power::of(result);
        // some agents report "off" only by their exit code, which is an answer, but too vague to skip the delay
        let has_answered = result.status == ExecutionStatus::Done
            && matches!(result.exit_code, ExitCode::OK | ExitCode::POWER_OFF);
        let same = |it: &&mut Candidate| {
            it.device.agent == run.device.agent && it.device.parameters == run.device.parameters
        };
        if let Some(candidate) = self.devices.get_mut(&run.device.id).filter(same) {
            candidate.take_answer(power, has_answered, run.began, host.now.monotonic);
        }
        for held in &mut self.held {
            if held.running.remove(&result.id) {
                held.is_off &= power == Power::Off;
                if !has_answered {
                    held.failure = Some(format!("{}: {}", run.device.id, failure_text(result)));
                }
            }
        }
        true
    }
}

impl Candidate {
    fn new(device: Device) -> Candidate {
        Candidate {
            device,
            has_worked: false,
            was_unreachable: false,
            was_asked: false,
            ask_at: 0,
            trial_pause: FIRST_TRIAL_PAUSE,
        }
    }

    fn take_answer(&mut self, power: Power, has_answered: bool, began: u64, now: u64) {
        self.was_unreachable |= !has_answered || now - began > SLOW_ANSWER;
        self.has_worked |= power == Power::On;
        if !self.has_worked {
            self.ask_at = now + self.trial_pause;
            self.trial_pause = (2 * self.trial_pause).min(LONGEST_TRIAL_PAUSE);
        } else if !has_answered {
            self.ask_at = began + RETRY;
        }
    }
}
