//! This node's questions to the power devices of one run of one host, and what the answers are worth (rule 4.64.4).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::executor::Executor;
use crate::fencing::device::Device;
use crate::fencing::inquiry::{agent, agent_run};
use crate::fencing::power::{FoundOff, Power, PowerLevel};
use crate::ring::RingTimes;
use crate::{Incarnation, Now, OperationId, Outbox, Output};

/// For how many milliseconds an "on" about the living host makes a later "off" credible.
const TRUST: u64 = 3_600_000;

/// Milliseconds until a living host's devices are asked again: after "on", and after no answer.
const RECHECK: u64 = TRUST / 2;
const RETRY: u64 = 60_000;

/// Milliseconds by which the second asker follows the first.
const TURN: u64 = 1_000;

/// Milliseconds between an answer about a silent host and the next question. A device may need a moment to notice a power loss.
const AGAIN: u64 = 500;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Watch {
    pub target: String,
    pub run: Incarnation,
    pub level: PowerLevel,
    pub found: Option<FoundOff>,
    question: Option<Question>,
    /// When all devices last said "on" about the living host.
    on_at: Option<u64>,
    check_at: u64,
    /// A question about the present silence has begun.
    was_asked: bool,
    /// Its last answer, unless that was "off".
    #[serde(default)]
    last_answer: Option<LastAnswer>,
    /// A device said "off": since then, or since the host was last heard again.
    said_off: Option<u64>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct LastAnswer {
    power: Power,
    at: u64,
    took: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Question {
    begun: u64,
    /// By then the devices are free again for ordinary fencing.
    until: u64,
    waiting: Vec<Device>,
    running: BTreeSet<OperationId>,
    answers: Vec<Power>,
}

/// What all devices together said.
pub enum Answer {
    /// About a host that is heard, after so many milliseconds.
    Checked(Power, u64),
    /// About a silent one. `Off` is credible.
    Silent(Power),
}

impl Watch {
    pub fn new(target: String, run: Incarnation, level: PowerLevel, now: u64) -> Watch {
        let (found, question, on_at, said_off) = (None, None, None, None);
        Watch {
            target,
            run,
            level,
            found,
            question,
            on_at,
            check_at: now,
            was_asked: false,
            last_answer: None,
            said_off,
        }
    }

    fn is_trusted(&self, now: u64) -> bool {
        self.on_at.is_some_and(|at| now < at + TRUST)
    }

    /// When the next question is due. `rank`: how many askers come before this node.
    pub fn due(&self, rank: u64, silent_since: Option<u64>, times: RingTimes, now: u64) -> Option<u64> {
        if self.question.is_some() || self.said_off.is_some() {
            return None;
        }
        let at = match silent_since {
            None => self.check_at,
            Some(_) if !self.is_trusted(now) => return None,
            Some(since) if self.was_asked => {
                let LastAnswer { at, took, .. } = self.last_answer?;
                let next = at + AGAIN + rank * TURN;
                // only if an answer can come before the devices are needed for ordinary fencing
                return (next.max(now) + took < since + times.shortest_timeout()).then_some(next);
            }
            Some(since) => since + times.silence?,
        };
        Some(at + rank * TURN)
    }

    pub fn ask(&mut self, silent_since: Option<u64>, times: RingTimes, now: u64) {
        self.was_asked = silent_since.is_some();
        self.question = Some(Question {
            begun: now,
            until: silent_since.unwrap_or(now) + times.shortest_timeout(),
            waiting: self.level.devices.clone(),
            running: BTreeSet::new(),
            answers: Vec::new(),
        });
    }

    /// Runs the agents of the devices that are free. Returns those runs with their devices.
    pub fn run_agents(
        &mut self,
        agents: &mut Executor,
        now: Now,
        out: &mut Outbox,
    ) -> Vec<(OperationId, String)> {
        let Some(question) = &mut self.question else { return Vec::new() };
        let mut runs = Vec::new();
        for device in std::mem::take(&mut question.waiting) {
            let name = agent(&device);
            let is_known = agents.agent_metadata(&name).is_some();
            let is_fetching = !is_known && agents.fetch_metadata(&name, RETRY, now, out);
            if question.runs_out(self.was_asked, now.monotonic) || !(is_known || is_fetching) {
                // without metadata the agent would not be told which plug is meant
                question.answers.push(Power::Unknown);
            } else if is_known && agents.take_device(&device.id, device.action_limit) {
                let id = agents.next_id();
                let left = question.begin_run(self.was_asked, now.monotonic);
                let timeout = device.timeout("status", left).min(left);
                let metadata = agents.agent_metadata(&name);
                out.push(Output::Fence(agent_run(
                    &device,
                    metadata,
                    id,
                    "status",
                    Some(&self.target),
                    timeout,
                )));
                question.running.insert(id);
                runs.push((id, device.id));
            } else {
                question.waiting.push(device);
            }
        }
        runs
    }

    pub fn take_result(&mut self, id: OperationId, power: Power) {
        if let Some(question) = &mut self.question
            && question.running.remove(&id)
        {
            question.answers.push(power);
        }
    }

    /// The answer, once all devices have given theirs.
    pub fn take_answer(&mut self, is_silent: bool, now: u64) -> Option<Answer> {
        let question = self.question.take_if(|one| one.waiting.is_empty() && one.running.is_empty())?;
        let all = |power| question.answers.iter().all(|one| *one == power);
        if question.answers.contains(&Power::Off) {
            let is_credible = all(Power::Off) && self.is_trusted(now);
            (self.said_off, self.on_at) = (Some(now), None);
            return is_silent.then_some(Answer::Silent(if is_credible {
                Power::Off
            } else {
                Power::Unknown
            }));
        }
        let power = if all(Power::On) { Power::On } else { Power::Unknown };
        if is_silent {
            let before = self.last_answer.replace(LastAnswer { power, at: now, took: now - question.begun });
            return before.is_none_or(|it| it.power != power).then_some(Answer::Silent(power));
        }
        self.on_at = (power == Power::On).then_some(now);
        self.check_at = now + if power == Power::On { RECHECK } else { RETRY };
        Some(Answer::Checked(power, now - question.begun))
    }

    /// The host is heard again, so no "off" counts.
    pub fn end_silence(&mut self, now: u64) {
        self.found = None;
        (self.was_asked, self.last_answer) = (false, None);
        self.said_off = self.said_off.map(|_| now);
    }

    /// If the same run is heard and a member at this moment, it has outlived an "off".
    pub fn refuted_at(&self, times: RingTimes) -> Option<u64> {
        self.said_off.map(|at| at + times.timeout())
    }
}

impl Question {
    /// Only a question about a silent host has to be over before the new ring.
    fn runs_out(&self, is_urgent: bool, now: u64) -> bool {
        is_urgent && now >= self.until
    }

    /// Milliseconds for an agent that starts now. A check's time counts from here, not from its wait for the device.
    fn begin_run(&mut self, is_urgent: bool, now: u64) -> u64 {
        if !is_urgent {
            self.until += now - self.begun;
            self.begun = now;
        }
        self.until.saturating_sub(now).max(1)
    }
}
