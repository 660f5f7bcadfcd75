//! The file in which an operation outlives its daemon. The next release reads it too: only add fields, with defaults.
//!
//! It has a line of JSON for each of these:
//!
//! 1. [`Progress`], of a fixed length. It is overwritten in place, which works on a full file system too.
//! 2. The daemon's own note, written before anything is begun.
//! 3. The [`Order`] for the shim.
//! 4. The agent's [`Output`].
//!
//! The shim holds a lock on the file while it lives.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use platform::process::Identity;
use rustix::fs::{FlockOperation, flock};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::process::{End, Ended};

const PROGRESS_BYTES: usize = 256;

#[derive(Clone, Debug)]
pub struct Record(PathBuf);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Nothing has happened to the resource.
    #[default]
    Ordered,
    /// The agent may have run.
    Begun,
    /// The operation is a job of systemd, which is asked again for its result.
    Delegated,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Progress {
    pub stage: Stage,
    /// The agent's process id and start time.
    pub(super) agent: Option<(u32, u64)>,
    pub(super) end: Option<RecordedEnd>,
    /// Milliseconds that the agent ran.
    pub(super) executed: u64,
    /// Milliseconds since boot.
    pub(super) ended_at: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum RecordedEnd {
    Exited(i32),
    Signalled(i32),
    TimedOut,
    /// With the `errno`.
    NotStarted(i32),
}

/// The environment, umask and limits are the shim's own.
#[derive(Serialize, Deserialize)]
pub(super) struct Order {
    pub program: OsString,
    pub arguments: Vec<OsString>,
    /// Milliseconds since boot.
    pub deadline: u64,
    pub spare_group: bool,
    pub process_list: Option<OsString>,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Output {
    pub stdout: String,
    pub stderr: String,
}

impl Progress {
    /// The agent's process, if it still exists.
    #[must_use]
    pub fn agent(&self) -> Option<Identity> {
        self.agent.map(|(pid, started)| Identity { pid, started }).filter(|it| it.is_alive())
    }

    /// When the agent has exited with 0, in milliseconds since boot.
    #[must_use]
    pub fn succeeded_at(&self) -> Option<u64> {
        (self.end == Some(RecordedEnd::Exited(0))).then_some(self.ended_at)
    }

    pub(super) fn write(&self, file: &File) -> io::Result<()> {
        let line = format!("{:width$}\n", serde_json::to_string(self)?, width = PROGRESS_BYTES - 1);
        file.write_all_at(line.as_bytes(), 0)
    }
}

impl RecordedEnd {
    pub fn of(end: &End) -> Option<RecordedEnd> {
        Some(match end {
            End::Exited(code) => RecordedEnd::Exited(*code),
            End::Signalled(signal) => RecordedEnd::Signalled(*signal),
            End::TimedOut => RecordedEnd::TimedOut,
            End::NotStarted(error) => RecordedEnd::NotStarted(error.raw_os_error().unwrap_or(libc::EINVAL)),
            End::Cancelled | End::Unknown => return None,
        })
    }
}

pub(super) fn append(file: &File, line: &impl Serialize) -> io::Result<()> {
    let mut bytes = serde_json::to_vec(line)?;
    bytes.push(b'\n');
    file.write_all_at(&bytes, file.metadata()?.len())
}

/// The line with this number, counted from 1.
pub(super) fn read<T: DeserializeOwned>(file: &File, number: usize) -> io::Result<T> {
    let length = if number == 1 { PROGRESS_BYTES } else { file.metadata()?.len().try_into().unwrap_or(0) };
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, 0)?;
    Ok(serde_json::from_slice(bytes.split(|byte| *byte == b'\n').nth(number - 1).unwrap_or_default())?)
}

impl Record {
    /// Replaces the file. Only its owner can read it: parameters and output may have secrets.
    pub fn create(path: PathBuf, note: &impl Serialize) -> io::Result<Record> {
        let record = Record(path);
        record.remove();
        let file = File::options().write(true).create_new(true).mode(0o600).open(&record.0)?;
        Progress::default()
            .write(&file)
            .and_then(|()| append(&file, note))
            .inspect_err(|_| record.remove())?;
        Ok(record)
    }

    #[must_use]
    pub fn at(path: &Path) -> Record {
        Record(path.to_owned())
    }

    pub fn remove(&self) {
        // there may be none
        let _ = fs::remove_file(&self.0);
    }

    pub(super) fn open(&self) -> io::Result<File> {
        File::options().read(true).write(true).open(&self.0)
    }

    pub fn note<T: DeserializeOwned>(&self) -> io::Result<T> {
        read(&self.open()?, 2)
    }

    pub fn progress(&self) -> io::Result<Progress> {
        read(&self.open()?, 1)
    }

    pub(crate) fn set_stage(&self, stage: Stage) {
        self.set_progress(Progress { stage, ..Progress::default() });
    }

    /// For an agent that runs without a shim.
    pub(super) fn set_agent(&self, pid: u32) {
        let agent = Identity::of(pid).map(|it| (it.pid, it.started));
        self.set_progress(Progress { stage: Stage::Begun, agent, ..Progress::default() });
    }

    fn set_progress(&self, progress: Progress) {
        if let Err(error) = self.open().and_then(|file| progress.write(&file)) {
            tracing::warn!(%error, path = %self.0.display(), "cannot update the record of an operation");
        }
    }

    /// Adds the order. The lock lasts as long as the returned file, or any copy of it.
    pub(super) fn lock_with(&self, order: &Order) -> io::Result<File> {
        let file = self.open()?;
        flock(&file, FlockOperation::NonBlockingLockExclusive)?;
        append(&file, order).map(|()| file)
    }

    /// Whether its shim lives.
    #[must_use]
    pub fn is_locked(&self) -> bool {
        self.open().is_ok_and(|file| flock(&file, FlockOperation::NonBlockingLockShared).is_err())
    }

    /// `None` until the shim has stored it.
    pub(super) fn result(&self) -> io::Result<Option<Ended>> {
        let file = self.open()?;
        let progress: Progress = read(&file, 1)?;
        let end = match progress.end {
            None => return Ok(None),
            Some(RecordedEnd::Exited(code)) => End::Exited(code),
            Some(RecordedEnd::Signalled(signal)) => End::Signalled(signal),
            Some(RecordedEnd::TimedOut) => End::TimedOut,
            Some(RecordedEnd::NotStarted(number)) => End::NotStarted(io::Error::from_raw_os_error(number)),
        };
        // it is missing if it was empty, or the file system full
        let Output { stdout, stderr } = read(&file, 4).unwrap_or_default();
        let executed = Duration::from_millis(progress.executed);
        Ok(Some(Ended { end, stdout: stdout.into(), stderr: stderr.into(), executed }))
    }
}
