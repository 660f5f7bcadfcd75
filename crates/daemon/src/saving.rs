//! The threads that write to disk what the node wants kept, so that it never waits for one.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc as blocking;
use std::time::{Duration, Instant};

use cluster::{Changes, CibWriteError, Input};
use tokio::sync::mpsc;

use crate::driver::{PlanInput, Save};
use crate::journal::Journal;
use crate::storage::{PlanInputs, Storage};
use crate::{DaemonError, Paths};

/// The thread that writes. Its answers go to the node like any other result.
pub(crate) fn start_storage(
    paths: &Paths,
    saves: blocking::Receiver<Save>,
    results: mpsc::Sender<Input>,
    journal: Arc<Journal>,
) -> Result<std::thread::JoinHandle<()>, DaemonError> {
    let mut storage = Storage::new(&paths.cib);
    let fail = |source| DaemonError::File { path: paths.state.clone(), source };
    let (plans_in, plans) = start_plan_inputs(paths, journal).map_err(fail)?;
    let state = paths.state.clone();
    let work = move || {
        let mut history = HistoryWriter { unwritten: None, not_before: Instant::now() };
        while let Some(save) = history.next_save(&saves, &state) {
            match save {
                Save::Cib { serial, text, digest } => {
                    let error = storage.write(&text, &digest).err().map(CibWriteError::from);
                    // at the end of the daemon nobody waits for it
                    let _ = results.blocking_send(Input::CibWritten { serial, error });
                }
                Save::QuorumRound(number) => {
                    if let Err(error) = crate::storage::keep_quorum_round(&state, number) {
                        tracing::warn!("the number of the last round with quorum was not stored: {error}");
                    }
                }
                Save::Silences(silences) => {
                    if let Err(error) = crate::silences::keep(&state, silences) {
                        tracing::warn!("the link silence statistics were not stored: {error}");
                    }
                }
                Save::Changes(changes) => history.unwritten = Some(changes),
                Save::PlanInput(input) => {
                    let transition = input.transition;
                    if plans_in.try_send(input).is_err() {
                        tracing::warn!(
                            "the input of transition {transition} was not saved: earlier ones are still being saved"
                        );
                    }
                }
            }
        }
        drop(plans_in);
        let _ = plans.join();
    };
    std::thread::Builder::new().name("storage".to_owned()).spawn(work).map_err(fail)
}

/// The history of the configuration is written whole, so in a burst of changes only once in this time.
const BETWEEN_HISTORIES: Duration = Duration::from_millis(100);

/// The time after a failed write, as on a full disk, until the next attempt.
const RETRY: Duration = Duration::from_secs(10);

struct HistoryWriter {
    /// The newest, which has the earlier ones in it.
    unwritten: Option<Changes>,
    not_before: Instant,
}

impl HistoryWriter {
    /// Waits for something to save, and writes the history meanwhile when that is due. Nothing at the daemon's end.
    fn next_save(&mut self, saves: &blocking::Receiver<Save>, state: &Path) -> Option<Save> {
        while let Some(changes) = &self.unwritten {
            let pause = self.not_before.checked_duration_since(Instant::now());
            let is_end = match pause.map(|pause| saves.recv_timeout(pause)) {
                Some(Ok(save)) => return Some(save),
                other => matches!(other, Some(Err(blocking::RecvTimeoutError::Disconnected))),
            };
            match crate::changes::keep(state, changes.clone()) {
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
        saves.recv().ok()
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
) -> io::Result<(blocking::SyncSender<PlanInput>, std::thread::JoinHandle<()>)> {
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
    Ok((plans_in, std::thread::Builder::new().name("plans".to_owned()).spawn(work)?))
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

    #[test]
    fn a_failed_write_is_repeated() {
        let state = tempfile::tempdir().unwrap();
        let mut history =
            HistoryWriter { unwritten: Some(Changes::default()), not_before: Instant::now() - RETRY };
        let (sender, saves) = blocking::channel();
        sender.send(Save::QuorumRound(1)).unwrap();
        drop(sender);
        assert!(history.next_save(&saves, &state.path().join("missing")).is_some());
        assert!(
            history.next_save(&saves, state.path()).is_none() && state.path().join("changes.json").exists()
        );
    }

    #[test]
    fn a_history_that_waits_is_written_at_the_end_and_holds_up_nothing_else() {
        let state = tempfile::tempdir().unwrap();
        let is_written = || state.path().join("changes.json").exists();
        let not_before = Instant::now() + Duration::from_secs(3600);
        let mut history = HistoryWriter { unwritten: Some(Changes::default()), not_before };
        let (sender, saves) = blocking::channel();
        sender.send(Save::QuorumRound(1)).unwrap();
        drop(sender);
        assert!(history.next_save(&saves, state.path()).is_some() && !is_written());
        assert!(history.next_save(&saves, state.path()).is_none() && is_written());
    }
}
