//! The thread that stores this node's events, and exchanges missed ones with other nodes.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::NodeId;
use cluster::event::DaemonEnd;
use tokio::sync::{mpsc, oneshot};

use super::{Quota, append, exchange, gaps, life, read_as_written};
use crate::driver::Command;
use crate::journal::Journal;

/// Events are collected for this long and written together.
const BATCH: Duration = Duration::from_millis(500);

/// Each member sends at most one message after a join round.
const WAITING: usize = 64;

enum Job {
    Received(String),
    /// A node wants all stored events.
    Asked(NodeId, u64),
    End(DaemonEnd, oneshot::Sender<()>),
}

pub(crate) struct Writer(mpsc::Sender<Job>);

/// Takes the events that other nodes send.
pub(crate) struct Inbox(mpsc::Sender<Job>);

impl Inbox {
    pub fn ask(&self, from: NodeId, id: u64) {
        // if the disk hangs, the asking node reports the missing answer
        let _ = self.0.try_send(Job::Asked(from, id));
    }

    pub fn offer(&self, events: String) {
        if self.0.try_send(Job::Received(events)).is_err() {
            tracing::warn!("events from another node were not stored: the disk is too slow");
        }
    }
}

impl Writer {
    /// Writes new events to the state directory until the process ends.
    pub fn start(
        journal: Arc<Journal>,
        state: PathBuf,
        commands: mpsc::Sender<Command>,
    ) -> io::Result<Writer> {
        let (sender, jobs) = mpsc::channel(WAITING);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
        let log = Log {
            journal,
            state,
            commands,
            last: 0,
            is_failing: false,
            first_unstored: None,
            quota: Quota::default(),
            end: DaemonEnd::Abrupt,
            sign_at: Instant::now(),
            is_synced: true,
        };
        crate::disk_thread::spawn("events", move || run(log, jobs, &runtime))?;
        Ok(Writer(sender))
    }

    pub fn inbox(&self) -> Inbox {
        Inbox(self.0.clone())
    }

    /// Stores the last events before the daemon ends. It does not wait for a disk that hangs.
    pub async fn flush(self, end: DaemonEnd) {
        let (done, written) = oneshot::channel();
        if self.0.try_send(Job::End(end, done)).is_ok() {
            // no successor is waiting after a leave
            let limit = if end == DaemonEnd::Left { 4 * BATCH } else { BATCH };
            let _ = tokio::time::timeout(limit, written).await;
        }
    }
}

fn run(mut log: Log, mut jobs: mpsc::Receiver<Job>, runtime: &tokio::runtime::Runtime) {
    let (mut newest, state) = (log.journal.watch(), log.state.clone());
    loop {
        let batch = async {
            let _ = newest.wait_for(|newest| *newest > log.last).await;
            tokio::time::sleep(BATCH).await;
        };
        let job = runtime.block_on(async {
            tokio::select! {
                Some(job) = jobs.recv() => Some(job),
                () = batch => None,
                () = tokio::time::sleep_until(log.sign_at.into()) => None,
            }
        });
        crate::stalls::watch(&state, || log.work(job));
    }
}

struct Log {
    journal: Arc<Journal>,
    state: PathBuf,
    commands: mpsc::Sender<Command>,
    /// The last entry of the journal that was looked at.
    last: u64,
    is_failing: bool,
    /// The value of `last` at the first write that failed.
    first_unstored: Option<u64>,
    quota: Quota,
    end: DaemonEnd,
    /// When the next sign of life is due.
    sign_at: Instant,
    is_synced: bool,
}

impl Log {
    fn work(&mut self, job: Option<Job>) {
        if let Some(Job::End(end, _)) = &job {
            (self.end, self.sign_at) = (*end, Instant::now());
            // before any wait for the disk; it is repeated below, where errors are reported
            let _ = life::write(&self.state, *end);
        }
        let mut outcome = self.store_own().and(self.sign_if_due());
        match job {
            Some(Job::Received(events)) => outcome = outcome.and_then(|()| self.store_missed(&events)),
            Some(Job::Asked(node, id)) => outcome = outcome.and(self.answer(node, id)),
            Some(Job::End(_, done)) => _ = done.send(()),
            None => {}
        }
        if let (Err(error), false) = (&outcome, self.is_failing) {
            tracing::warn!(%error, "events are not stored");
        }
        self.is_failing = outcome.is_err();
    }

    fn store_own(&mut self) -> io::Result<()> {
        let (events, last) = self.journal.notable_after(self.last, &mut self.quota);
        let before = std::mem::replace(&mut self.last, last);
        self.is_synced &= events.is_empty();
        append(&self.state, &events).inspect_err(|_| _ = self.first_unstored.get_or_insert(before))?;
        if events.iter().any(|it| it.is("joined")) {
            let shared = gaps::to_share(self.journal.name(), &read_as_written(&self.state), events.len());
            if !shared.is_empty() {
                // fails only at the end of the daemon
                let _ = self.commands.blocking_send(Command::ShareEvents(serde_json::to_string(&shared)?));
            }
        }
        Ok(())
    }

    fn sign_if_due(&mut self) -> io::Result<()> {
        if Instant::now() < self.sign_at {
            return Ok(());
        }
        self.sign_at = Instant::now() + life::INTERVAL;
        let synced =
            if std::mem::replace(&mut self.is_synced, true) { Ok(()) } else { super::sync(&self.state) };
        life::write(&self.state, self.end)?.sync_data().and(synced)
    }

    fn answer(&self, to: NodeId, id: u64) -> io::Result<()> {
        let mut lines = super::lines(&self.state);
        let unstored =
            self.first_unstored.map(|last| self.journal.notable_after(last, &mut Quota::default()).0);
        for event in unstored.unwrap_or_default() {
            lines.push(b'\n');
            serde_json::to_writer(&mut lines, &event)?;
        }
        let answer = exchange::Step::Answer { to, id, packed: exchange::pack(&lines)? };
        // fails only at the end of the daemon
        let _ = self.commands.blocking_send(Command::StoredEvents(answer));
        Ok(())
    }

    fn store_missed(&self, offered: &str) -> io::Result<()> {
        let offered = serde_json::from_str(offered)?;
        let missed = gaps::missed(self.journal.name(), &read_as_written(&self.state), offered);
        append(&self.state, &missed)?;
        if let Some(first) = missed.first() {
            self.journal.received(&first.node, missed.len());
        }
        Ok(())
    }
}
