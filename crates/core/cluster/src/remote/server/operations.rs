//! The operations of a remote host: one at a time for each resource, in order of arrival (rule 4.93.8).
//!
//! Only Pacemaker orders recurring operations. A Systole cluster node repeats them itself.

use std::collections::BTreeMap;

use crate::config::Leftover;
use crate::operation::{AgentName, AgentRun, ExecutionStatus, ExitCode, Op, OperationId, OperationResult};
use crate::remote::message::{Run, RunResult, errno};
use crate::time::Now;

/// Most operations that may wait for one resource.
const MOST_QUEUED: usize = 256;

pub(super) enum Progress {
    Run(AgentRun),
    Cancel(OperationId),
    Report(RunResult),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Operations {
    resources: BTreeMap<String, Resource>,
    calls: i32,
    runs: u64,
}

#[derive(Clone, Debug, Default)]
struct Resource {
    /// Set while the resource is registered.
    agent: Option<AgentName>,
    /// In order of arrival; a recurring one returns to the end after each run.
    queue: Vec<Call>,
    running: Option<Running>,
}

#[derive(Clone, Debug)]
struct Call {
    number: i32,
    agent: AgentName,
    run: Run,
    due: u64,
    /// The last result of a recurring operation: only changes are reported.
    reported: Option<(ExecutionStatus, ExitCode)>,
}

#[derive(Clone, Debug)]
struct Running {
    id: OperationId,
    /// None for a leftover or a cancelled operation: its result is dropped.
    call: Option<Call>,
    started: Now,
    /// When a leftover is killed.
    deadline: Option<u64>,
}

impl Operations {
    pub(super) fn after(leftovers: Vec<Leftover>, now: Now) -> Operations {
        let resource = |Leftover { id, resource, action, remaining }| {
            let deadline = Some(now.monotonic + if action == Op::Monitor { 0 } else { remaining });
            let running = Some(Running { id, call: None, started: now, deadline });
            (resource, Resource { running, ..Resource::default() })
        };
        Operations { resources: leftovers.into_iter().map(resource).collect(), ..Operations::default() }
    }

    pub(super) fn agent(&self, resource: &str) -> Option<&AgentName> {
        self.resources.get(resource)?.agent.as_ref()
    }

    pub(super) fn register(&mut self, resource: String, agent: AgentName) {
        self.resources.entry(resource).or_default().agent = Some(agent);
    }

    /// Operations that are not recurring still run to their end.
    pub(super) fn unregister(&mut self, name: &str, out: &mut Vec<Progress>) {
        let Some(resource) = self.resources.get_mut(name) else { return };
        resource.agent = None;
        resource.cancel(|_| true, out);
        if resource.is_unused() {
            self.resources.remove(name);
        }
    }

    /// Returns the number of the call, or a negative error (rule 4.93.3).
    pub(super) fn execute(&mut self, run: Run, now: Now, out: &mut Vec<Progress>) -> i64 {
        let Some(resource) = self.resources.get_mut(&run.resource) else { return errno::UNKNOWN_RESOURCE };
        let Some(agent) = resource.agent.clone() else { return errno::UNKNOWN_RESOURCE };
        if resource.queue.len() >= MOST_QUEUED {
            return errno::BUSY;
        }
        if run.action == Op::Stop {
            resource.cancel(|_| true, out);
        } else if run.interval > 0 {
            // it goes on under the new call (rule 4.10.4)
            resource.take_recurring(|old| (&old.action, old.interval) == (&run.action, run.interval));
        }
        // Pacemaker reads 32 bits
        self.calls = self.calls.checked_add(1).unwrap_or(1);
        let due = now.monotonic.saturating_add(run.start_delay);
        resource.queue.push(Call { number: self.calls, agent, run, due, reported: None });
        resource.advance(&mut self.runs, now, out);
        self.calls.into()
    }

    /// Ends a recurring operation. Returns 0 or a negative error.
    pub(super) fn cancel(&mut self, name: &str, action: &Op, interval: u64, out: &mut Vec<Progress>) -> i64 {
        let Some(resource) = self.resources.get_mut(name) else { return errno::UNKNOWN_RESOURCE };
        let found = resource.cancel(|run| run.action == *action && run.interval == interval, out);
        if found { 0 } else { errno::UNSUPPORTED }
    }

    pub(super) fn cancel_recurring(&mut self, out: &mut Vec<Progress>) {
        for resource in self.resources.values_mut() {
            resource.cancel(|_| true, out);
        }
    }

    pub(super) fn done(&mut self, result: OperationResult, now: Now, out: &mut Vec<Progress>) {
        let is_meant = |one: &&mut Resource| one.running.as_ref().is_some_and(|run| run.id == result.id);
        let Some(resource) = self.resources.values_mut().find(is_meant) else { return };
        if let Some(Running { call: Some(mut call), started, .. }) = resource.running.take() {
            let essence = (result.status, result.exit_code);
            if call.reported.replace(essence) != Some(essence) {
                out.push(Progress::Report(call.result(result, started)));
            }
            if call.run.interval > 0 {
                call.due = now.monotonic.saturating_add(call.run.interval);
                resource.queue.push(call);
            }
        }
        resource.advance(&mut self.runs, now, out);
        self.resources.retain(|_, resource| !resource.is_unused());
    }

    pub(super) fn deadline(&mut self, now: Now, out: &mut Vec<Progress>) {
        for resource in self.resources.values_mut() {
            resource.advance(&mut self.runs, now, out);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<u64> {
        let of = |resource: &Resource| match &resource.running {
            Some(running) => running.deadline,
            None => resource.next().map(|at| resource.queue[at].due),
        };
        self.resources.values().filter_map(of).min()
    }
}

impl Resource {
    fn is_unused(&self) -> bool {
        self.agent.is_none() && self.queue.is_empty() && self.running.is_none()
    }

    /// Which call runs next. A start delay holds back later single operations, so that their order is kept.
    fn next(&self) -> Option<usize> {
        let single = self.queue.iter().position(|call| call.run.interval == 0);
        single.or_else(|| (0..self.queue.len()).min_by_key(|at| self.queue[*at].due))
    }

    fn advance(&mut self, runs: &mut u64, now: Now, out: &mut Vec<Progress>) {
        if let Some(running) = &mut self.running {
            let overdue = running.deadline.take_if(|at| *at <= now.monotonic);
            return out.extend(overdue.map(|_| Progress::Cancel(running.id)));
        }
        let Some(at) = self.next().filter(|at| self.queue[*at].due <= now.monotonic) else { return };
        let call = self.queue.remove(at);
        *runs += 1;
        let id = OperationId(OperationId::FIRST.0 + *runs);
        out.push(Progress::Run(call.agent_run(id)));
        self.running = Some(Running { id, call: Some(call), started: now, deadline: None });
    }

    /// Removes recurring operations. An agent that is running finishes.
    fn take_recurring(&mut self, which: impl Fn(&Run) -> bool) -> Vec<Call> {
        let is_meant = |call: &mut Call| call.run.interval > 0 && which(&call.run);
        let running = self.running.as_mut().and_then(|running| running.call.take_if(is_meant));
        self.queue.extract_if(.., is_meant).chain(running).collect()
    }

    /// Ends recurring operations and reports them as cancelled. Returns whether there were any.
    fn cancel(&mut self, which: impl Fn(&Run) -> bool, out: &mut Vec<Progress>) -> bool {
        let calls = self.take_recurring(which);
        let cancelled =
            || OperationResult::plain(OperationId(0), ExecutionStatus::Cancelled, ExitCode::OK, "");
        out.extend(calls.iter().map(|call| Progress::Report(call.result(cancelled(), Now::default()))));
        !calls.is_empty()
    }
}

impl Call {
    fn agent_run(&self, id: OperationId) -> AgentRun {
        let Run { resource, action, interval, timeout, parameters, .. } = self.run.clone();
        let spare_group = parameters.get("CRM_meta_on_fail").is_some_and(|value| value == "block");
        // a monitor that the cluster node repeats is no probe
        let repeated = parameters.get("CRM_meta_interval").and_then(|text| text.parse().ok());
        let (agent, interval) = (self.agent.clone(), repeated.unwrap_or(interval));
        AgentRun { id, resource, agent, action, parameters, timeout, interval, spare_group, job: None }
    }

    fn result(&self, result: OperationResult, started: Now) -> RunResult {
        RunResult {
            call: self.number.into(),
            run: self.run.clone(),
            exit_code: result.exit_code,
            status: result.status.number(),
            exit_reason: result.exit_reason,
            output: if result.stderr.is_empty() { result.stdout } else { result.stderr },
            executed: result.executed,
            queued: result.queued + started.monotonic.saturating_sub(self.due),
            started: started.epoch(),
        }
    }
}
