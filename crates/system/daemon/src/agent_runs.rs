//! Carries out what the node wants of agents and remote hosts, beside the node's thread, and hands the results back.

pub(crate) mod evidence;
pub(crate) mod metadata;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use agents::{Agent, Agents, Control, Outcome, Status, process};
use cluster::remote::{LinkId, LinkOrder};
use cluster::{
    AgentName, AgentRun, ExecutionStatus, ExitCode, FenceRun, Input, Leftover, Op, OperationId,
    OperationResult,
};
use platform::process::boot_time;
use tokio::sync::{mpsc, oneshot};

use crate::alerts::Admitted;
use crate::masking::Masker;
use crate::operations::Operations;
use crate::records::{Record, Records};
use crate::remote::Links;
use crate::units::Units;
use crate::watchers::Watchers;

/// Most bytes of an agent's output that the node is given: fence agents' lists are far shorter.
const MAX_OUTPUT: usize = 64 << 10;

/// Most bytes of it that are logged.
const MAX_LOGGED: usize = 2000;

/// What the node's thread asks for.
#[derive(Debug)]
pub(crate) enum Task {
    Run(AgentRun),
    Cancel(OperationId),
    Fence(FenceRun),
    FetchMetadata { id: OperationId, agent: AgentName },
    Alert(Admitted),
    Remote { link: LinkId, order: LinkOrder },
}

/// A task and when it was asked for.
pub(crate) struct Job {
    pub task: Task,
    pub asked: Instant,
}

/// Runs agents on the runtime that it is called in.
pub(crate) struct AgentRuns {
    agents: Arc<Agents>,
    masker: Arc<Masker>,
    results: mpsc::Sender<Input>,
    records: Arc<Records>,
    operations: Arc<Operations>,
    cancels: Arc<Mutex<BTreeMap<OperationId, oneshot::Sender<()>>>>,
    links: Links,
    watchers: Arc<Watchers>,
    pub past: Arc<crate::checks::Record>,
    pub units: Arc<Units>,
}

impl AgentRuns {
    /// `directory`: for the records. `checkpoint`: none on a remote node.
    pub(crate) fn new(
        agents: Arc<Agents>,
        masker: Arc<Masker>,
        results: mpsc::Sender<Input>,
        directory: &Path,
        checkpoint: Option<crate::checkpoint::Writer>,
    ) -> AgentRuns {
        AgentRuns {
            watchers: Arc::new(Watchers::new(&agents, directory.to_owned(), results.clone())),
            units: Arc::new(Units::new(agents.systemd.clone(), masker.clone(), directory, results.clone())),
            masker,
            agents,
            links: Links::new(results.clone()),
            results,
            records: Arc::new(Records::open(directory)),
            operations: Arc::new(Operations::new(directory, checkpoint)),
            cancels: Arc::default(),
            past: Arc::default(),
        }
    }

    /// Serves until the node's thread ends.
    pub(crate) async fn serve(mut self, mut orders: mpsc::UnboundedReceiver<Job>) {
        while let Some(order) = orders.recv().await {
            match order.task {
                Task::Run(operation) => self.run(operation, order.asked),
                Task::Fence(run) => self.fence(run, order.asked),
                Task::FetchMetadata { id, agent } => self.fetch_metadata(id, agent),
                Task::Cancel(id) => self.cancel(id),
                Task::Remote { link, order } => self.links.order(link, order),
                Task::Alert(admitted) => drop(tokio::spawn(admitted.execute(
                    self.agents.clone(),
                    self.masker.clone(),
                    self.past.clone(),
                ))),
            }
        }
    }

    /// Takes over what an earlier daemon has begun: see [`cluster::Restored`].
    pub(crate) fn inherit(&self) -> (Vec<cluster::Job>, Vec<Leftover>) {
        let (jobs, without_job) = self.operations.inherit();
        let mut leftovers = Vec::new();
        for (leftover, record) in self.records.leftovers() {
            let (cancelled, records) = (self.cancellable(leftover.id), self.records.clone());
            self.report_end(leftover.id, async move {
                outlive(&record, cancelled).await;
                records.remove(record.pid);
            });
            leftovers.push(leftover);
        }
        for (record, note) in without_job {
            let (id, remaining) =
                (OperationId(leftovers.len() as u64 + 1), note.deadline.saturating_sub(boot_time()));
            leftovers.push(Leftover { id, resource: note.resource, action: note.action, remaining });
            // its shim sees to the timeout
            self.report_end(id, async move {
                agents::shim::wait(&record, note.deadline, note.spare_group).await;
                record.remove();
            });
        }
        (jobs, leftovers)
    }

    fn report_end(&self, leftover: OperationId, end: impl Future<Output = ()> + Send + 'static) {
        let (results, cancels) = (self.results.clone(), self.cancels.clone());
        tokio::spawn(async move {
            end.await;
            lock(&cancels).remove(&leftover);
            let result = OperationResult::plain(leftover, ExecutionStatus::Cancelled, ExitCode::ERROR, "");
            // at the end of the daemon nobody wants it
            let _ = results.send(Input::OperationDone(result)).await;
        });
    }

    fn run(&self, operation: AgentRun, asked: Instant) {
        let (cancelled, masker) = (self.cancellable(operation.id), self.masker.clone());
        let (agents, results, records, cancels) =
            (self.agents.clone(), self.results.clone(), self.records.clone(), self.cancels.clone());
        let (watchers, operations, past, units) =
            (self.watchers.clone(), self.operations.clone(), self.past.clone(), self.units.clone());
        tokio::spawn(async move {
            let (id, queued, run) = (operation.id, asked.elapsed(), run_of(&operation));
            let outcome = match &run {
                Ok(run) => {
                    let process_list = watchers.prepare(&operation, run);
                    let outcome = if operation.interval == 0 && operation.action != Op::Monitor {
                        units
                            .change(run, Box::pin(operations.run(&agents, &operation, run, process_list)))
                            .await
                    } else if run.agent.class == agents::Class::Systemd {
                        units.monitor(run, cancelled).await
                    } else {
                        run_monitor(&agents, run, Record::of(&operation), &records, cancelled).await
                    };
                    let outcome = masker
                        .outcome(without_unused_output(outcome), Some((&run.agent, &run.parameters)))
                        .await;
                    log_failure(&run.resource, &run.action, &outcome);
                    past.observe(run, &outcome);
                    evidence::collect(run, &outcome, &past);
                    outcome
                }
                Err(error) => broken_definition(error.to_string()),
            };
            lock(&cancels).remove(&id);
            let result = result(id, outcome, queued);
            // a held unit is down, and its hold raises the next alarm
            let is_running = result.status == ExecutionStatus::Done
                && result.exit_code.is_active()
                && !units.is_held(&operation.resource);
            let Ok(permit) = results.reserve().await else { return };
            // before the node can order the next operation, which may end the watcher
            if let Some(monitor) =
                run.ok().filter(|_| is_running && operation.interval > 0 && operation.is_watched())
            {
                watchers.found_running(monitor);
            }
            permit.send(Input::OperationDone(result));
        });
    }

    fn fence(&self, run: FenceRun, asked: Instant) {
        let (cancelled, masker) = (self.cancellable(run.id), self.masker.clone());
        let (agents, results, cancels) = (self.agents.clone(), self.results.clone(), self.cancels.clone());
        tokio::spawn(async move {
            let id = run.id;
            let queued = asked.elapsed();
            let run = agents::FenceRun {
                agent: run.agent,
                device: run.device,
                input: run.input,
                timeout: Duration::from_millis(run.timeout),
            };
            let outcome =
                agents.fence(&run, Control { cancelled: Some(cancelled), ..Control::default() }).await;
            let agent = Agent { class: agents::Class::Stonith, provider: None, kind: run.agent.clone() };
            let parameters = run.input.into_iter().filter(|(name, _)| name != "action").collect();
            let outcome = masker.outcome(outcome, Some((&agent, &parameters))).await;
            log_failure(&run.agent, "fence", &outcome);
            lock(&cancels).remove(&id);
            let _ = results.send(Input::FenceDone(result(id, outcome, queued))).await;
        });
    }

    fn fetch_metadata(&self, id: OperationId, agent: AgentName) {
        let (agents, results) = (self.agents.clone(), self.results.clone());
        tokio::spawn(async move {
            let metadata = match agent_of(&agent) {
                Ok(agent) => metadata::get(&agents, &agent, true).await,
                Err(_) => None,
            };
            let _ = results.send(Input::Metadata { id, metadata }).await;
        });
    }

    fn cancellable(&self, id: OperationId) -> oneshot::Receiver<()> {
        let (cancel, cancelled) = oneshot::channel();
        lock(&self.cancels).insert(id, cancel);
        cancelled
    }

    fn cancel(&self, id: OperationId) {
        if let Some(cancel) = lock(&self.cancels).remove(&id) {
            // it may have ended in this moment
            let _ = cancel.send(());
        }
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

fn run_of(operation: &AgentRun) -> Result<agents::Run, agents::NameError> {
    Ok(agents::Run {
        agent: agent_of(&operation.agent)?,
        action: operation.action.to_string(),
        resource: operation.resource.clone(),
        parameters: operation.parameters.clone(),
        timeout: Duration::from_millis(operation.timeout),
        interval: Duration::from_millis(operation.interval),
        spare_group: operation.spare_group,
    })
}

/// Without a shim: the next daemon only kills it.
async fn run_monitor(
    agents: &Agents,
    run: &agents::Run,
    record: Record,
    records: &Arc<Records>,
    cancelled: oneshot::Receiver<()>,
) -> Outcome {
    let (noted, noting) = (Arc::new(Mutex::new(None)), records.clone());
    let remember = noted.clone();
    let started = Box::new(move |pid| {
        noting.add(record.of_process(pid));
        *lock(&remember) = Some(pid);
    });
    let control = Control { started: Some(started), cancelled: Some(cancelled), ..Control::default() };
    let outcome = agents.run(run, control).await;
    lock(&noted).iter().for_each(|pid| records.remove(*pid));
    outcome
}

/// Of a resource whose agent cannot even be named (rule 4.10.10).
fn broken_definition(reason: String) -> Outcome {
    Outcome {
        status: Status::Error,
        exit_code: 6,
        exit_reason: reason,
        stdout: String::new(),
        stderr: String::new(),
        executed: Duration::ZERO,
    }
}

fn is_routine(outcome: &Outcome) -> bool {
    outcome.status == Status::Done && matches!(outcome.exit_code, 0 | 7 | 8)
}

/// Many agents print something in each monitor. Only the debug log would show that, so it is not worth reading the secrets for.
fn without_unused_output(outcome: Outcome) -> Outcome {
    let is_active = is_routine(&outcome) && outcome.exit_code != agents::exit_code::NOT_RUNNING;
    if !is_active || !outcome.exit_reason.is_empty() || tracing::enabled!(tracing::Level::DEBUG) {
        return outcome;
    }
    // the standard output of a success may be an answer
    let stdout = if outcome.exit_code == agents::exit_code::OK { outcome.stdout } else { String::new() };
    Outcome { stdout, stderr: String::new(), ..outcome }
}

/// Rule 4.2.6.
fn log_failure(subject: &str, action: &str, outcome: &Outcome) {
    if is_routine(outcome) {
        tracing::debug!(subject, action, stderr = %shown(&outcome.stderr), "agent exited");
        return;
    }
    tracing::info!(
        subject,
        action,
        status = ?outcome.status,
        exit_code = outcome.exit_code,
        reason = outcome.exit_reason,
        stderr = %shown(&outcome.stderr),
        stdout = %shown(&outcome.stdout),
        "agent exited"
    );
}

/// As much of an agent's output as belongs into a log, and how much more there was.
fn shown(text: &str) -> String {
    let shown = cut(text, MAX_LOGGED);
    match text.len() - shown.len() {
        0 => shown,
        more => format!("{shown}… ({more} bytes more)"),
    }
}

fn agent_of(name: &AgentName) -> Result<Agent, agents::NameError> {
    Agent::new(&name.class, name.provider.as_deref(), &name.agent_type)
}

fn result(id: OperationId, outcome: Outcome, queued: Duration) -> OperationResult {
    OperationResult {
        id,
        status: match outcome.status {
            Status::Done => ExecutionStatus::Done,
            Status::Cancelled => ExecutionStatus::Cancelled,
            Status::TimedOut => ExecutionStatus::TimedOut,
            Status::Unsupported => ExecutionStatus::Unsupported,
            Status::Error => ExecutionStatus::Error,
            Status::NotInstalled => ExecutionStatus::NotInstalled,
            Status::NoSecrets => ExecutionStatus::NoSecrets,
            Status::Unknown => return OperationResult::unknown(id),
        },
        exit_code: ExitCode(outcome.exit_code),
        exit_reason: cut(&outcome.exit_reason, 1000),
        stdout: cut(&outcome.stdout, MAX_OUTPUT),
        stderr: cut(&outcome.stderr, MAX_OUTPUT),
        queued: milliseconds(queued),
        executed: milliseconds(outcome.executed),
        is_unknown: false,
    }
}

pub(crate) fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// At most `limit` bytes, whole characters.
fn cut(text: &str, limit: usize) -> String {
    let end = (0..=limit.min(text.len())).rev().find(|end| text.is_char_boundary(*end)).unwrap_or(0);
    text[..end].to_owned()
}

/// Waits for the end of an agent without a shim that is not our child.
async fn outlive(record: &Record, cancelled: oneshot::Receiver<()>) {
    let Some(agent) = record.process() else { return };
    tokio::select! {
        () = process::end_of(agent) => {}
        Ok(()) = cancelled => {
            process::kill(agent.pid, !record.spare_group);
            let _ = tokio::time::timeout(process::KILL_GRACE, process::end_of(agent)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_4_10_10_an_agent_that_cannot_be_named_is_told_as_a_result() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let directory = tempfile::tempdir().unwrap();
        for (class, provider) in [("upstart", None), ("ocf", None)] {
            let agent = AgentName { class: class.to_owned(), provider, agent_type: "x".to_owned() };
            let operation = AgentRun {
                id: OperationId::FIRST,
                resource: "r".to_owned(),
                agent,
                action: Op::Start,
                parameters: BTreeMap::new(),
                timeout: 1000,
                interval: 0,
                spare_group: false,
                job: None,
            };
            let (results, mut received) = mpsc::channel(1);
            let input = runtime.block_on(async {
                AgentRuns::new(
                    Arc::default(),
                    Masker::of_configuration(None),
                    results,
                    directory.path(),
                    None,
                )
                .run(operation, Instant::now());
                received.recv().await
            });
            let Some(Input::OperationDone(outcome)) = input else { panic!("{input:?}") };
            assert_eq!((outcome.status, outcome.exit_code), (ExecutionStatus::Error, ExitCode(6)));
            assert!(!outcome.exit_reason.is_empty());
        }
    }

    #[test]
    fn long_output_is_cut_between_characters() {
        assert_eq!(cut("aü", 2), "a");
        assert_eq!(cut("aü", 3), "aü");
        assert_eq!(shown("short"), "short");
        assert!(shown(&"x".repeat(MAX_LOGGED + 7)).ends_with("x… (7 bytes more)"));
    }
}
