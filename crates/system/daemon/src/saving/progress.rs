//! Which configuration is on disk, for the commands that wait until their change is.

use std::path::PathBuf;
use std::time::Duration;

use cluster::{CibWriteError, Input};
use tokio::sync::{mpsc, watch};

/// A write of the CIB that takes longer counts as failed until it ends. No command waits longer.
const LIMIT: Duration = Duration::from_secs(4);

/// `admin_epoch` and `epoch` of a configuration.
type Epochs = (u64, u64);

#[derive(Clone)]
pub(crate) struct Progress {
    state: watch::Sender<State>,
    directory: PathBuf,
}

#[derive(Default)]
struct State {
    /// No later configuration is on disk.
    stored: Epochs,
    /// The serial number of the write in progress.
    writing: Option<u64>,
    /// Why the last write failed, or that the present one hangs.
    error: Option<String>,
}

impl Progress {
    pub(super) fn new(directory: PathBuf) -> Progress {
        Progress { state: watch::Sender::default(), directory }
    }

    /// Runs `write`, which stores this text of the CIB.
    pub(super) fn during(
        &self,
        serial: u64,
        text: &str,
        write: impl FnOnce() -> Option<CibWriteError>,
    ) -> Option<CibWriteError> {
        let epochs = epochs(text);
        // a join can bring a lower version
        self.state.send_modify(|it| (it.writing, it.stored) = (Some(serial), it.stored.min(epochs)));
        let error = write();
        self.state.send_modify(|it| match &error {
            None => *it = State { stored: epochs, writing: None, error: None },
            Some(CibWriteError::Edited(text) | CibWriteError::Failed(text)) => {
                (it.writing, it.error) = (None, Some(text.clone()));
            }
        });
        error
    }

    /// Reports a write that hangs to the node as failed, so that the status of every node shows it.
    pub(super) async fn report_hangs(self, results: mpsc::Sender<Input>) -> Option<()> {
        let mut state = self.state.subscribe();
        loop {
            let serial = state.wait_for(|it| it.writing.is_some()).await.ok()?.writing?;
            let mut ended =
                std::pin::pin!(async { state.wait_for(|it| it.writing != Some(serial)).await.is_ok() });
            if tokio::time::timeout(LIMIT, &mut ended).await.is_ok() {
                continue;
            }
            let place = results.reserve().await.ok()?;
            // under the lock, so that the write's own result cannot come first
            self.state.send_modify(|it| {
                if it.writing == Some(serial) {
                    it.error = Some(self.hang());
                    place.send(Input::CibWritten { serial, error: Some(CibWriteError::Failed(self.hang())) });
                }
            });
            ended.await;
        }
    }

    fn hang(&self) -> String {
        format!(
            "a write to {} has been hanging for more than {} s",
            self.directory.display(),
            LIMIT.as_secs()
        )
    }

    /// Why the last write failed, or that the present one hangs.
    pub fn known_problem(&self) -> Option<String> {
        self.state.borrow().error.clone()
    }

    /// Waits until this version is on disk, or returns why it is not. It does not wait while a problem is known.
    pub async fn problem_with(&self, version: api::Version) -> Option<String> {
        let mut state = self.state.subscribe();
        let is_stored = |it: &State| it.stored >= (version.admin_epoch, version.epoch);
        match tokio::time::timeout(LIMIT, state.wait_for(|it| is_stored(it) || it.error.is_some())).await {
            Ok(state) => state.ok().filter(|it| !is_stored(it))?.error.clone(),
            Err(_) => {
                let (directory, seconds) = (self.directory.display(), LIMIT.as_secs());
                Some(format!("writing to {directory} has not finished after {seconds} s"))
            }
        }
    }
}

/// Reads the root's attributes without parsing the rest. Quotes in values are escaped, so none can pass for them.
fn epochs(text: &str) -> Epochs {
    let number = |start| text.split_once(start)?.1.split_once('"')?.0.parse().ok();
    (number(" admin_epoch=\"").unwrap_or(0), number(" epoch=\"").unwrap_or(0))
}
