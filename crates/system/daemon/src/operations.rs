//! Operations that change something. Each has a record in `/run` from before it begins until the checkpoint has its result, so
//! that the next daemon can take over (rules 4.38.8, 4.38.9). Monitors and probes are in [`crate::records`].

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;

use agents::shim::{self, Record, Stage};
use agents::{Agents, Control, Outcome, Run, Status, process};
use cluster::checkpoint::LONGEST_GAP;
use cluster::{AgentRun, Job, Op};
use platform::process::{Identity, boot_id, boot_time};
use serde::{Deserialize, Serialize};

use crate::agent_runs::{lock, milliseconds};
use crate::checkpoint;
use crate::reserve::Reserve;

const FORMAT: u32 = 1;
const PREFIX: &str = "operation-";

/// The daemon's part of a record. The next release reads it too: only add fields, with defaults.
#[derive(Serialize, Deserialize)]
pub(crate) struct Note {
    format: u32,
    boot: String,
    pub resource: String,
    pub action: Op,
    /// Both in milliseconds since boot.
    began: u64,
    pub deadline: u64,
    pub spare_group: bool,
    /// A remote node has none: the result ends with the connection that has asked for it.
    job: Option<Job>,
}

pub(crate) struct Operations {
    directory: PathBuf,
    checkpoint: Option<checkpoint::Writer>,
    reserve: Reserve,
    /// The predecessor's, by transition key, until the node asks for them.
    inherited: Mutex<BTreeMap<String, (Record, Note)>>,
    /// By resource: agents that could not be killed.
    survivors: Mutex<BTreeMap<String, Identity>>,
}

fn path(directory: &Path, key: &str) -> PathBuf {
    directory.join(format!("{PREFIX}{}", key.replace('/', "%")))
}

/// The checkpoint has the result of the operation with this transition key.
pub(crate) fn release(directory: &Path, key: &str) {
    Record::at(&path(directory, key)).remove();
}

/// Whether a successor has to know of the operation.
fn matters(record: &Record, note: &Note) -> bool {
    let is_running = record.is_locked() || record.progress().is_ok_and(|it| it.agent().is_some());
    let is_news = |it: shim::Progress| {
        // an old success says less than a probe
        it.stage != Stage::Ordered
            && it.succeeded_at().is_none_or(|at| boot_time().saturating_sub(at) <= LONGEST_GAP)
    };
    (note.format, note.boot.as_str()) == (FORMAT, boot_id())
        && (is_running || note.job.is_some() && record.progress().is_ok_and(is_news))
}

/// Whether the action may run without a record. Any other could activate the resource after a successor has found it stopped.
fn may_run_unrecorded(action: &Op) -> bool {
    matches!(action, Op::Stop | Op::Demote | Op::Notify)
}

impl Operations {
    pub fn new(directory: &Path, checkpoint: Option<checkpoint::Writer>) -> Operations {
        Operations {
            directory: directory.to_owned(),
            checkpoint,
            reserve: Reserve::open(directory),
            inherited: Mutex::default(),
            survivors: Mutex::default(),
        }
    }

    /// The predecessor's jobs, oldest first; and its running operations without one.
    pub fn inherit(&self) -> (Vec<Job>, Vec<(Record, Note)>) {
        let entries = std::fs::read_dir(&self.directory).into_iter().flatten().flatten();
        let records = entries.filter(|it| it.file_name().to_string_lossy().starts_with(PREFIX));
        let mut found = Vec::new();
        for record in records.map(|it| Record::at(&it.path())) {
            match record.note().ok().filter(|note| matters(&record, note)) {
                Some(note) => found.push((record, note)),
                None => record.remove(),
            }
        }
        found.sort_by_key(|(_, note): &(_, Note)| note.began);
        let (mut jobs, mut others) = (Vec::new(), Vec::new());
        for (record, mut note) in found {
            match note.job.take() {
                Some(job) => {
                    lock(&self.inherited).insert(job.transition_key.clone(), (record, note));
                    jobs.push(job);
                }
                None => others.push((record, note)),
            }
        }
        (jobs, others)
    }

    /// Runs the operation, or waits for it if the predecessor has begun it.
    pub async fn run(
        &self,
        agents: &Agents,
        operation: &AgentRun,
        run: &Run,
        process_list: Option<PathBuf>,
    ) -> Outcome {
        let inherited =
            operation.job.as_ref().and_then(|job| lock(&self.inherited).remove(&job.transition_key));
        let outcome = match inherited {
            Some((record, note)) => self.resume(agents, operation, run, &record, &note).await,
            None => self.begin(agents, operation, run, process_list).await,
        };
        // a failed stop would get the node fenced
        if outcome.status == Status::Unknown && operation.action == Op::Stop {
            tracing::warn!(resource = run.resource, "the result of the stop is unknown: repeating it");
            return self.begin(agents, operation, run, None).await;
        }
        outcome
    }

    async fn resume(
        &self,
        agents: &Agents,
        operation: &AgentRun,
        run: &Run,
        record: &Record,
        note: &Note,
    ) -> Outcome {
        let is_delegated = record.progress().is_ok_and(|it| it.stage == Stage::Delegated);
        if !is_delegated && let Some(ended) = shim::wait(record, note.deadline, note.spare_group).await {
            self.note_survivor(operation, record);
            return agents.conclude(run, ended).await;
        }
        match note.deadline.checked_sub(boot_time()) {
            // systemd joins the job that is running, and has nothing to do after one that has succeeded
            Some(left) => {
                self.begin(
                    agents,
                    operation,
                    &Run { timeout: Duration::from_millis(left), ..run.clone() },
                    None,
                )
                .await
            }
            None => Outcome::unknown(),
        }
    }

    async fn begin(
        &self,
        agents: &Agents,
        operation: &AgentRun,
        run: &Run,
        process_list: Option<PathBuf>,
    ) -> Outcome {
        let began = boot_time();
        let deadline = began.saturating_add(milliseconds(run.timeout));
        if let Some(refusal) = self.await_survivor(operation, run).await {
            return refusal;
        }
        let own_key = || format!("{}-{}", std::process::id(), operation.id.0);
        let key = operation.job.as_ref().map_or_else(own_key, |job| job.transition_key.clone());
        let note = Note {
            format: FORMAT,
            boot: boot_id().to_owned(),
            resource: operation.resource.clone(),
            action: operation.action.clone(),
            began,
            deadline,
            spare_group: operation.spare_group,
            job: operation.job.as_deref().cloned(),
        };
        let create = || std::future::ready(self.create(&key, &note));
        let record = match process::retry(run.timeout / 2, create).await {
            Ok(record) => record,
            Err(error) if may_run_unrecorded(&operation.action) => {
                tracing::warn!(%error, resource = run.resource, "cannot record the {}: it runs without a shim", run.action);
                self.checkpoint.iter().for_each(|it| it.suspend(&key));
                return agents.run(run, Control::default()).await;
            }
            Err(error) => {
                let (action, directory) = (&run.action, self.directory.display());
                let reason = format!(
                    "The {action} was not run, because it cannot be recorded in {directory}: {error}"
                );
                return Outcome::plain(Status::Error, agents::exit_code::ERROR, reason);
            }
        };
        let control = Control { record: Some(record.clone()), process_list, ..Control::default() };
        let outcome = agents.run(run, control).await;
        self.note_survivor(operation, &record);
        if operation.job.is_none() {
            record.remove();
        }
        outcome
    }

    /// The reserve is for operations that cannot be refused. Another process may take the room that it frees.
    fn create(&self, key: &str, note: &Note) -> io::Result<Record> {
        let create = || Record::create(path(&self.directory, key), note);
        self.reserve.refill();
        match create() {
            Err(error)
                if error.kind() == io::ErrorKind::StorageFull
                    && may_run_unrecorded(&note.action)
                    && self.reserve.release() =>
            {
                create()
            }
            result => result,
        }
    }

    fn note_survivor(&self, operation: &AgentRun, record: &Record) {
        let agent = record.progress().ok().filter(|_| operation.changes_state()).and_then(|it| it.agent());
        lock(&self.survivors).extend(agent.map(|it| (operation.resource.clone(), it)));
    }

    /// An agent that hangs in the kernel may still mount or start something, so no later change of the resource can be trusted.
    async fn await_survivor(&self, operation: &AgentRun, run: &Run) -> Option<Outcome> {
        let survivor =
            lock(&self.survivors).get(&operation.resource).copied().filter(|_| operation.changes_state())?;
        if tokio::time::timeout(run.timeout, process::end_of(survivor)).await.is_err() {
            let reason =
                format!("The agent of an earlier operation (process {}) cannot be killed", survivor.pid);
            return Some(Outcome::plain(Status::TimedOut, agents::exit_code::ERROR, reason));
        }
        lock(&self.survivors).remove(&operation.resource);
        None
    }
}
