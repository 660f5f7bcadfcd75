//! The thread that stores this node's events, and exchanges missed ones with other nodes.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::{append, gaps, read_as_written};
use crate::driver::Command;
use crate::journal::Journal;

/// Events are collected for this long and written together.
const BATCH: Duration = Duration::from_millis(500);

/// Each member sends at most one message after a join round.
const WAITING: usize = 64;

enum Job {
    Received(String),
    Flush(oneshot::Sender<()>),
}

pub(crate) struct Writer(mpsc::Sender<Job>);

/// Takes the events that other nodes send.
pub(crate) struct Inbox(mpsc::Sender<Job>);

impl Inbox {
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
        let log = Log { journal, state, commands, last: 0, is_failing: false };
        crate::disk_thread::spawn("events", move || run(log, jobs, &runtime))?;
        Ok(Writer(sender))
    }

    pub fn inbox(&self) -> Inbox {
        Inbox(self.0.clone())
    }

    /// Stores the last events before the daemon ends. It does not wait for a disk that hangs.
    pub async fn flush(self) {
        let (done, written) = oneshot::channel();
        if self.0.try_send(Job::Flush(done)).is_ok() {
            let _ = tokio::time::timeout(BATCH, written).await;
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
}

impl Log {
    fn work(&mut self, job: Option<Job>) {
        let mut outcome = self.store_own();
        match job {
            Some(Job::Received(events)) => outcome = outcome.and_then(|()| self.store_missed(&events)),
            Some(Job::Flush(done)) => _ = done.send(()),
            None => {}
        }
        if let (Err(error), false) = (&outcome, self.is_failing) {
            tracing::warn!(%error, "events are not stored");
        }
        self.is_failing = outcome.is_err();
    }

    fn store_own(&mut self) -> io::Result<()> {
        let (events, last) = self.journal.notable_after(self.last);
        self.last = last;
        append(&self.state, &events)?;
        if events.iter().any(|it| it.is("joined")) {
            let shared = gaps::to_share(self.journal.name(), &read_as_written(&self.state), events.len());
            if !shared.is_empty() {
                // fails only at the end of the daemon
                let _ = self.commands.blocking_send(Command::ShareEvents(serde_json::to_string(&shared)?));
            }
        }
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
