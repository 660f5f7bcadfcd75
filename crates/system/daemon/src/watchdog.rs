//! The daemon's own watchdog, and the file in `/run` from which a successor inherits its state (rule 4.59.10).
//!
//! The file exists while the watchdog is armed. It is apart from the checkpoint, which may be discarded, and has a fixed length, so
//! that it can be overwritten on a full file system.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use cluster::{Node, WatchdogDuty};
use platform::process::boot_id;
use platform::watchdog::{Protection, SelfFencing};
use serde::{Deserialize, Serialize};

const RECORD_BYTES: usize = 256;

/// The next release reads it too: only add fields, with defaults.
#[derive(Serialize, Deserialize)]
struct Record {
    boot: String,
    /// The process that wrote it.
    pid: u32,
    /// See [`platform::watchdog::Watchdog::deadline`].
    deadline: u64,
    duty: WatchdogDuty,
}

fn path(directory: &Path) -> PathBuf {
    directory.join("watchdog")
}

impl Record {
    fn new(deadline: u64, duty: WatchdogDuty) -> Record {
        Record { boot: boot_id().to_owned(), pid: std::process::id(), deadline, duty }
    }

    fn read(directory: &Path) -> Option<Record> {
        let record: Record = serde_json::from_slice(&fs::read(path(directory)).ok()?).ok()?;
        (record.boot == boot_id()).then_some(record)
    }

    /// `file` is opened if need be. After a failure there is no record, since an old one may deny that there was quorum.
    fn write(&self, directory: &Path, file: &mut Option<File>) -> io::Result<()> {
        let open =
            || File::options().write(true).create(true).truncate(false).mode(0o600).open(path(directory));
        let line = format!("{:width$}\n", serde_json::to_string(self)?, width = RECORD_BYTES - 1);
        let written =
            file.take().map_or_else(open, Ok).and_then(|it| it.write_all_at(line.as_bytes(), 0).map(|()| it));
        *file = Some(written.inspect_err(|_| drop(fs::remove_file(path(directory))))?);
        Ok(())
    }
}

pub(crate) struct Watchdog {
    device: platform::watchdog::Watchdog,
    /// For [`cluster::Restored::watchdog`].
    pub inherited: Option<WatchdogDuty>,
    directory: PathBuf,
    file: Option<File>,
    has_warned: bool,
}

impl Watchdog {
    /// Arms the watchdog or takes it over, if this host has one for the daemon.
    pub fn begin(directory: &Path) -> (Protection, Option<Watchdog>) {
        let record = Record::read(directory);
        let mut protection = SelfFencing::of_host().begin(record.as_ref().map(|it| it.deadline));
        let watchdog = protection.watchdog.take().map(|device| {
            // without a record, resources may run here
            let duty = record.map_or(WatchdogDuty { had_quorum: true, is_relied_on: false }, |it| it.duty);
            let (inherited, directory) = (device.taken_over.then_some(duty), directory.to_owned());
            let mut watchdog = Watchdog { device, inherited, directory, file: None, has_warned: false };
            watchdog.record(inherited.unwrap_or_default());
            watchdog
        });
        (protection, watchdog)
    }

    pub fn report_interval(&self) -> Duration {
        self.device.report_interval
    }

    /// Has to come before the outputs of the node's last step.
    pub fn report(&mut self, node: &Node) {
        if node.is_healthy() {
            self.device.well();
        }
        self.record(node.watchdog_duty());
    }

    fn record(&mut self, duty: WatchdogDuty) {
        let written = Record::new(self.device.deadline(), duty).write(&self.directory, &mut self.file);
        if let Err(error) = written
            && !std::mem::replace(&mut self.has_warned, true)
        {
            let path = path(&self.directory);
            tracing::warn!(
                "a restart of the daemon without quorum would reset this host: {}: {error}",
                path.display()
            );
        }
    }

    pub fn disarm(self) {
        self.device.disarm();
        // there may be none
        let _ = fs::remove_file(path(&self.directory));
    }
}

/// The supervisor's part in the upgrade of a daemon before 0.5.0, which writes no record.
pub(crate) struct OldDaemon {
    /// See [`cluster::WatchdogTiming::bound`].
    bound: u64,
    /// Since when it has been seen without quorum, in milliseconds since boot.
    without_quorum_since: Option<u64>,
    /// When it was last known to feed the watchdog.
    healthy_at: u64,
}

impl OldDaemon {
    /// `None` unless this daemon feeds a watchdog without a record.
    pub fn find(directory: &Path, pid: u32) -> Option<OldDaemon> {
        let SelfFencing::Own { bound, .. } = SelfFencing::of_host() else { return None };
        let old = OldDaemon { bound, without_quorum_since: None, healthy_at: 0 };
        Record::read(directory).is_none_or(|it| it.pid != pid).then_some(old)
    }

    /// Whether it may be replaced. Without quorum it may be starving its watchdog, and its end would feed that. If the host is
    /// still there after the watchdog's time, it needs no quorum.
    pub fn is_healthy(&mut self, is_quorate: bool, now: u64) -> bool {
        self.without_quorum_since = (!is_quorate).then(|| self.without_quorum_since.unwrap_or(now));
        self.healthy_at = now;
        self.without_quorum_since.is_none_or(|since| now > since + self.bound)
    }

    /// Writes the record for a daemon that was healthy, and is ending.
    pub fn hand_over(&self, directory: &Path) {
        let duty = WatchdogDuty { had_quorum: self.without_quorum_since.is_none(), is_relied_on: false };
        // every timing leaves the daemon a second
        let record = Record::new(self.healthy_at + 1000, duty);
        if let Err(error) = record.write(directory, &mut None) {
            let path = path(directory);
            crate::logging::stderr_line(
                crate::logging::Priority::Warning,
                &format!("systole daemon: cannot write {}: {error}", path.display()),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_daemon_without_quorum_is_replaced_only_after_the_time_of_its_watchdog() {
        let directory = tempfile::tempdir().unwrap();
        let had_quorum = |old: &OldDaemon| {
            old.hand_over(directory.path());
            Record::read(directory.path()).unwrap().duty.had_quorum
        };
        let mut old = OldDaemon { bound: 5000, without_quorum_since: None, healthy_at: 0 };
        assert!(!old.is_healthy(false, 0));
        assert!(old.is_healthy(true, 4000) && had_quorum(&old));
        assert!(!old.is_healthy(false, 4500) && !old.is_healthy(false, 9500));
        assert!(old.is_healthy(false, 9600) && !had_quorum(&old));
    }

    #[test]
    fn a_record_of_another_boot_is_ignored() {
        let directory = tempfile::tempdir().unwrap();
        let record = Record { boot: "other".to_owned(), ..Record::new(1, WatchdogDuty::default()) };
        record.write(directory.path(), &mut None).unwrap();
        assert!(Record::read(directory.path()).is_none());
    }
}
