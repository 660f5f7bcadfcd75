//! What a daemon leaves in `/run` for its successor: the checkpoint, and the records of its operations.

use std::collections::BTreeMap;

use cluster::checkpoint::{LONGEST_GAP, Update};
use cluster::{AgentRun, Checkpoint, ExecutionStatus, ExitCode, Input, Job, NodeId, Op, OperationResult};

use super::World;

#[derive(Clone, Debug, Default)]
pub struct Records {
    pub checkpoint: Option<Checkpoint>,
    /// The present daemon has written it.
    is_own: bool,
    /// When the last daemon that wrote it ended.
    left_at: u64,
    /// By transition key.
    operations: BTreeMap<String, Operation>,
}

#[derive(Clone, Debug)]
struct Operation {
    job: Job,
    began: u64,
    end: Option<End>,
    /// It is a predecessor's, and the present daemon has not asked for it yet.
    is_inherited: bool,
}

#[derive(Clone, Debug)]
enum End {
    Result(u64, OperationResult),
    /// Its shim was killed.
    Unknown,
}

impl Records {
    pub(super) fn update(&mut self, update: &Update) {
        if !std::mem::replace(&mut self.is_own, true) {
            self.checkpoint = None;
        }
        self.checkpoint.get_or_insert_default().apply(update);
        update.finished.iter().for_each(|key| drop(self.operations.remove(key)));
    }

    pub(super) fn end_daemon(&mut self, time: u64) {
        if std::mem::take(&mut self.is_own) {
            self.left_at = time;
        }
    }

    /// The operations for a daemon that starts, and for how long there has been none.
    pub(super) fn inherit(&mut self, time: u64) -> (Vec<Job>, u64) {
        self.operations.retain(|_, it| {
            it.is_inherited = true;
            !matches!(&it.end, Some(End::Result(at, result))
                if at + LONGEST_GAP < time && (result.status, result.exit_code) == (ExecutionStatus::Done, ExitCode::OK))
        });
        let mut all = Vec::from_iter(self.operations.values());
        all.sort_by_key(|it| it.began);
        (all.into_iter().map(|it| it.job.clone()).collect(), time - self.left_at)
    }

    pub(super) fn begin(&mut self, job: &Job, time: u64) {
        let operation = Operation { job: job.clone(), began: time, end: None, is_inherited: false };
        self.operations.insert(job.transition_key.clone(), operation);
    }

    pub(super) fn finish(&mut self, key: &str, result: &OperationResult, time: u64) {
        self.operations
            .get_mut(key)
            .into_iter()
            .for_each(|it| it.end = Some(End::Result(time, result.clone())));
    }
}

impl World {
    /// Whether the run is a predecessor's operation, for which no agent is started.
    pub(super) fn resume(&mut self, id: NodeId, run: &AgentRun) -> bool {
        let Some((host, job)) = self.hosts.get_mut(&id).zip(run.job.as_ref()) else { return false };
        let inherited = host.records.operations.get_mut(&job.transition_key).filter(|it| it.is_inherited);
        let Some(operation) = inherited else { return false };
        operation.is_inherited = false;
        let result = match operation.end.clone() {
            Some(End::Result(_, result)) => OperationResult { id: run.id, ..result },
            Some(End::Unknown) if run.action == Op::Stop => return false,
            Some(End::Unknown) => OperationResult::unknown(run.id),
            None => {
                for process in
                    host.processes.iter_mut().filter(|it| it.record.as_ref() == Some(&job.transition_key))
                {
                    (process.id, process.run) = (run.id, host.runs);
                }
                return true;
            }
        };
        self.after(id, 0, Input::OperationDone(result));
        true
    }

    /// Kills the daemon with its shims and their agents. A start leaves half a service behind, which a probe would find.
    pub fn crash_with_shims(&mut self, name: &str) {
        self.crash(name);
        let id = self.id(name);
        let Some(host) = self.hosts.get_mut(&id) else { return };
        for process in host.processes.extract_if(.., |it| it.record.is_some()) {
            let operation = process.record.and_then(|key| host.records.operations.get_mut(&key));
            operation.into_iter().for_each(|it| it.end = Some(End::Unknown));
            if process.action == "start" && !host.active.contains(&process.resource) {
                host.active.push(process.resource);
            }
        }
    }
}
