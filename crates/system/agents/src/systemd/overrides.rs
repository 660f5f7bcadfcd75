//! Sets and removes the [drop-ins](platform::drop_in) of units, and has systemd reload them.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use platform::drop_in::{self, DESCRIPTION, DIRECTORY, FILE};

use super::bus::{Bus, BusError};
use super::units::Unit;

/// Lies beside the drop-in while a start is pending, and names its job. systemd ignores files without `.conf`.
const START_JOB: &str = "systole-start-job";

/// All drop-ins of this host.
pub(super) struct Overrides {
    directory: PathBuf,
    /// Number of changes so far.
    changes: AtomicU64,
    /// How many of them systemd knows.
    known: tokio::sync::Mutex<u64>,
}

impl Default for Overrides {
    fn default() -> Overrides {
        Overrides::below(Path::new(DIRECTORY))
    }
}

impl Overrides {
    /// In another directory than the system's.
    pub(super) fn below(directory: &Path) -> Overrides {
        Overrides {
            directory: directory.to_path_buf(),
            changes: AtomicU64::new(0),
            known: tokio::sync::Mutex::new(0),
        }
    }

    /// Before a start. Gives the change to [publish](Overrides::publish), if there is one.
    pub(super) fn set(&self, unit: &Unit) -> Option<u64> {
        if let Err(error) = drop_in::write(&self.directory, unit.name()) {
            let directory = self.directory.display();
            tracing::warn!(unit = unit.name(), %error, %directory, "no drop-in: systemd may stop this unit before the cluster");
            return None;
        }
        Some(self.count_change())
    }

    /// Keeps the drop-in, but no longer orders the unit before the manager.
    pub(super) fn remove_order(&self, unit: &Unit) -> Option<u64> {
        (self.is_set(unit) && drop_in::write_unordered(&self.directory, unit.name()).is_ok())
            .then(|| self.count_change())
    }

    /// Before a stop: with it, systemd would wait for the end of the cluster before it stops the unit. `description` is the
    /// one that systemd has: an earlier daemon may have died between the removal and the reload.
    pub(super) fn remove(&self, unit: &Unit, description: &str) -> Option<u64> {
        let directory = self.directory_of(unit);
        self.forget_start(unit);
        let is_removed = fs::remove_file(directory.join(FILE)).is_ok();
        if is_removed {
            // others may have put theirs there
            let _ = fs::remove_dir(directory);
        }
        (is_removed || description.starts_with(DESCRIPTION)).then(|| self.count_change())
    }

    /// Whether the cluster has started this unit, and not stopped it since.
    pub(super) fn is_set(&self, unit: &Unit) -> bool {
        self.directory_of(unit).join(FILE).exists()
    }

    /// Lets the next daemon find a start's job, if this one dies before the result.
    pub(super) fn note_start(&self, unit: &Unit, job: &str) {
        // without the note it asks for the start again, which systemd merges with a job that still runs
        let _ = fs::write(self.directory_of(unit).join(START_JOB), job);
    }

    /// The job of a start whose result nobody has got.
    pub(super) fn interrupted_start(&self, unit: &Unit) -> Option<String> {
        fs::read_to_string(self.directory_of(unit).join(START_JOB)).ok().filter(|job| !job.is_empty())
    }

    pub(super) fn forget_start(&self, unit: &Unit) {
        // usually there is none
        let _ = fs::remove_file(self.directory_of(unit).join(START_JOB));
    }

    fn count_change(&self) -> u64 {
        self.changes.fetch_add(1, Ordering::SeqCst) + 1
    }

    fn directory_of(&self, unit: &Unit) -> PathBuf {
        self.directory.join(format!("{}.d", unit.name()))
    }

    /// Lets systemd read its configuration again. That takes long on a host with many units, so changes that
    /// are made while it does share the next time. It may refuse, with little room in `/run` or after many
    /// reloads, and starts and stops units all the same: drop-ins matter at shutdown, and the next change asks again.
    pub(super) async fn publish(&self, own: u64, bus: &Bus) -> Result<(), BusError> {
        let mut known = self.known.lock().await;
        if *known < own {
            let covered = self.changes.load(Ordering::SeqCst);
            match bus.reload_configuration().await {
                Ok(()) => *known = covered,
                Err(error @ BusError::Refused { .. }) => {
                    tracing::warn!(%error, "cannot set the order in which systemd stops the cluster's units");
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
