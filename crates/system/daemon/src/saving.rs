//! The threads that write to disk what the node wants kept, so that it never waits for one.

mod mailbox;
mod progress;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc as blocking;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use cluster::{Changes, CibWriteError, Input};
use tokio::sync::mpsc;

use self::mailbox::Mailbox;
pub(crate) use self::progress::Progress;
use crate::driver::{PlanInput, Save};
use crate::journal::Journal;
use crate::storage::{PlanInputs, Storage};
use crate::{DaemonError, Paths, changes, stalls};

/// Takes what the node wants kept, without waiting. The threads finish their work and end when it is dropped.
pub(crate) struct Saves {
    cib: Arc<Mailbox>,
    state: Arc<Mailbox>,
    plans: blocking::SyncSender<PlanInput>,
    progress: Progress,
}

impl Saves {
    pub fn send(&self, save: Save) {
        match save {
            Save::Cib { .. } | Save::Discarded { .. } => self.cib.put(save),
            Save::PlanInput(input) => {
                let transition = input.transition;
                if self.plans.try_send(input).is_err() {
                    tracing::warn!(
                        "the input of transition {transition} was not saved: earlier ones are still being saved"
                    );
                }
            }
            _ => self.state.put(save),
        }
    }

    pub fn progress(&self) -> Progress {
        self.progress.clone()
    }
}

impl Drop for Saves {
    fn drop(&mut self) {
        self.cib.close();
        self.state.close();
    }
}

/// Starts a thread each for the CIB, the state directory and the inputs of plans: commands wait for the first, and the
/// others may be on another disk. The returned thread ends last. Its answers go to the node like any other result.
pub(crate) fn start_storage(
    paths: &Paths,
    results: mpsc::Sender<Input>,
    journal: Arc<Journal>,
) -> Result<(Saves, JoinHandle<()>), DaemonError> {
    let fail = |source| DaemonError::File { path: paths.state.clone(), source };
    let (plans_in, plans) = start_plan_inputs(paths, journal).map_err(fail)?;
    let progress = Progress::new(paths.cib.clone());
    tokio::spawn(progress.clone().report_hangs(results.clone()));
    let saves = Saves { cib: Arc::default(), state: Arc::default(), plans: plans_in, progress };

    let (mailbox, directory) = (saves.state.clone(), paths.state.clone());
    let work = move || write_state(&mailbox, &directory);
    let state = crate::disk_thread::spawn("state", work).map_err(fail)?;

    let (mailbox, progress, mut storage) = (saves.cib.clone(), saves.progress(), Storage::new(&paths.cib));
    let work = move || {
        while let Ok(save) = mailbox.take(Duration::MAX) {
            if let Save::Discarded { file, text } = &save
                && let Err(error) = storage.keep_discarded(file, text)
            {
                tracing::error!("the discarded configuration was not stored as {file}: {error}");
            }
            let Save::Cib { serial, text, digest } = save else { continue };
            let write = || storage.write(&text, &digest).err().map(CibWriteError::from);
            let error = progress.during(serial, &text, write);
            // at the end of the daemon nobody waits for it
            let _ = results.blocking_send(Input::CibWritten { serial, error });
        }
        let _ = (state.join(), plans.join());
    };
    Ok((saves, crate::disk_thread::spawn("storage", work).map_err(fail)?))
}

/// Writes the files of the state directory until the mailbox is closed.
fn write_state(saves: &Mailbox, state: &Path) {
    let mut history = HistoryWriter::new(state);
    while let Some(save) = history.next_save(saves, state) {
        match save {
            Save::QuorumRound(number) => {
                if let Err(error) = stalls::watch(state, || crate::storage::keep_quorum_round(state, number))
                {
                    tracing::warn!("the number of the last round with quorum was not stored: {error}");
                }
            }
            Save::Silences(silences) => {
                if let Err(error) = stalls::watch(state, || crate::silences::keep(state, silences)) {
                    tracing::warn!("the link silence statistics were not stored: {error}");
                }
            }
            Save::Changes(changes) => history.unwritten = Some(changes),
            // these have their own threads
            Save::Cib { .. } | Save::Discarded { .. } | Save::PlanInput(_) => {}
        }
    }
    if let Err(error) = history.files.fold() {
        tracing::warn!("the log of the configuration history was not folded into its snapshot: {error}");
    }
}

/// In a burst of changes, the history of the configuration is written only once in this time.
const BETWEEN_HISTORIES: Duration = Duration::from_millis(100);

/// The time after a failed write, as on a full disk, until the next attempt.
const RETRY: Duration = Duration::from_secs(10);

struct HistoryWriter {
    files: changes::Writer,
    /// The newest, which has the earlier ones in it.
    unwritten: Option<Changes>,
    not_before: Instant,
}

impl HistoryWriter {
    fn new(state: &Path) -> HistoryWriter {
        HistoryWriter { files: changes::Writer::new(state), unwritten: None, not_before: Instant::now() }
    }

    /// Waits for something to save, and writes the history meanwhile when that is due. Nothing at the daemon's end.
    fn next_save(&mut self, saves: &Mailbox, state: &Path) -> Option<Save> {
        while let Some(changes) = &self.unwritten {
            let pause = self.not_before.checked_duration_since(Instant::now());
            let is_end = match pause.map(|pause| saves.take(pause)) {
                Some(Ok(save)) => return Some(save),
                other => matches!(other, Some(Err(blocking::RecvTimeoutError::Disconnected))),
            };
            match stalls::watch(state, || self.files.keep(changes)) {
                Ok(()) => (self.unwritten, self.not_before) = (None, Instant::now() + BETWEEN_HISTORIES),
                Err(error) => {
                    tracing::warn!("the configuration history was not stored: {error}");
                    self.not_before = Instant::now() + RETRY;
                }
            }
            if is_end {
                return None;
            }
        }
        saves.take(Duration::MAX).ok()
    }
}

/// Most inputs of plans that wait for being saved.
const WAITING_PLANS: usize = 16;

/// How nice the thread is that compresses the inputs of plans: nobody waits for them, agents come first.
const NICEST: i32 = 19;

/// How long an input of a plan may wait before it is compressed: what the plan does comes first.
const BEFORE_COMPRESSING: Duration = Duration::from_secs(1);

/// Bytes of inputs that wait so; beyond them they are compressed at once.
const MOST_UNCOMPRESSED: usize = 8 << 20;

/// Compressing takes a while; the configuration must not wait for it.
fn start_plan_inputs(
    paths: &Paths,
    journal: Arc<Journal>,
) -> io::Result<(blocking::SyncSender<PlanInput>, JoinHandle<()>)> {
    let mut plans = PlanInputs::new(&paths.plans);
    let (plans_in, waiting) = blocking::sync_channel::<PlanInput>(WAITING_PLANS);
    let work = move || {
        if let Err(error) = rustix::process::setpriority_process(None, NICEST) {
            tracing::debug!(%error, "cannot lower the priority for compressing scheduler inputs");
        }
        while let Ok(first) = waiting.recv() {
            let until = Instant::now() + BEFORE_COMPRESSING;
            take_plan(&mut plans, first, &journal);
            while plans.unwritten() < MOST_UNCOMPRESSED
                && let Ok(next) = waiting.recv_timeout(until.saturating_duration_since(Instant::now()))
            {
                take_plan(&mut plans, next, &journal);
            }
            for (path, error) in plans.write() {
                tracing::warn!(%error, "a scheduler input was not saved in {}", path.display());
            }
        }
    };
    Ok((plans_in, crate::disk_thread::spawn("plans", work)?))
}

/// Says that there is a plan and where its input goes, in the words that support tools look for (rule 4.39.3).
fn take_plan(plans: &mut PlanInputs, input: PlanInput, journal: &Journal) {
    let PlanInput { transition, severity, input, most } = input;
    let text = input.map(|input| input.text()).unwrap_or_default();
    let series = match severity {
        cluster::Severity::Info => "pe-input",
        cluster::Severity::Warning => "pe-warn",
        cluster::Severity::Error => "pe-error",
    };
    let saved = match plans.take(series, text, most) {
        Ok(Some(path)) => {
            journal.plan_input(transition, &path);
            format!(", saving inputs in {}", path.display())
        }
        Ok(None) => String::new(),
        Err(error) => {
            tracing::warn!(%error, "the input of transition {transition} was not saved");
            return;
        }
    };
    match severity {
        cluster::Severity::Info => tracing::info!("Calculated transition {transition}{saved}"),
        cluster::Severity::Warning => tracing::warn!("Calculated transition {transition}{saved}"),
        cluster::Severity::Error => tracing::error!("Calculated transition {transition}{saved}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A closed mailbox with one thing to save.
    fn last_save() -> Mailbox {
        let saves = Mailbox::default();
        saves.put(Save::QuorumRound(1));
        saves.close();
        saves
    }

    #[test]
    fn a_failed_write_is_repeated() {
        let directory = tempfile::tempdir().unwrap();
        let (state, saves) = (&directory.path().join("missing"), last_save());
        let (unwritten, not_before) = (Some(Changes::default()), Instant::now() - RETRY);
        let mut history = HistoryWriter { unwritten, not_before, ..HistoryWriter::new(state) };
        assert!(history.next_save(&saves, state).is_some());
        std::fs::create_dir(state).unwrap();
        assert!(history.next_save(&saves, state).is_none() && state.join("changes.json").exists());
    }

    #[test]
    fn a_history_that_waits_is_written_at_the_end_and_holds_up_nothing_else() {
        let (state, saves) = (tempfile::tempdir().unwrap(), last_save());
        let is_written = || state.path().join("changes.json").exists();
        let (unwritten, not_before) = (Some(Changes::default()), Instant::now() + Duration::from_secs(3600));
        let mut history = HistoryWriter { unwritten, not_before, ..HistoryWriter::new(state.path()) };
        assert!(history.next_save(&saves, state.path()).is_some() && !is_written());
        assert!(history.next_save(&saves, state.path()).is_none() && is_written());
    }
}
