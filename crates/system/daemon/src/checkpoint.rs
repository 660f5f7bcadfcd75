//! The file of [`cluster::Checkpoint`] in `/run`, and the thread that writes it.
//!
//! The first line is a [`Header`] of a fixed length, which is overwritten in place. Each further line is an update, so a change
//! costs one small write. The file is rewritten when the updates have outgrown it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use cluster::Checkpoint;
use cluster::checkpoint::Update;
use platform::process::{boot_id, boot_time};
use serde::{Deserialize, Serialize};

use crate::agent_runs::lock;

const FORMAT: u32 = 1;
const HEADER_BYTES: usize = 160;

/// The updates may have so many bytes, however small the checkpoint is.
const SMALL: u64 = 256 << 10;

/// How often the header says that the daemon is alive.
const HEARTBEAT: Duration = Duration::from_secs(5);

/// A daemon that dies sooner after it has joined has crashed quickly. After so many of those in a row, the checkpoint is suspect.
const QUICK: Duration = Duration::from_secs(1);
const MOST_QUICK_CRASHES: u32 = 3;

/// How long a reply waits for its update to be written. `/run` is in memory, so only `--state-dir` can make that take long.
const PATIENCE: Duration = Duration::from_millis(100);

#[derive(Serialize, Deserialize)]
struct Header {
    format: u32,
    boot: String,
    /// Milliseconds since boot.
    alive_at: u64,
    /// How many daemons in a row have taken it, and not lived for [`QUICK`].
    starts: u32,
}

impl Header {
    fn now(starts: u32) -> Header {
        Header { format: FORMAT, boot: boot_id().to_owned(), alive_at: boot_time(), starts }
    }

    fn write(&self, file: &File) -> io::Result<()> {
        let line = format!("{:width$}\n", serde_json::to_string(self)?, width = HEADER_BYTES - 1);
        file.write_all_at(line.as_bytes(), 0)
    }
}

fn path(directory: &Path) -> PathBuf {
    directory.join("checkpoint")
}

pub(crate) fn exists(directory: &Path) -> bool {
    path(directory).exists()
}

pub(crate) fn remove(directory: &Path) {
    // there may be none
    let _ = fs::remove_file(path(directory));
}

/// An empty file, so that it can be created when there is no room for a checkpoint.
fn mark(directory: &Path) -> PathBuf {
    directory.join("unfinished")
}

/// Whether a daemon has taken part in the cluster, and has not left it.
pub(crate) fn is_unfinished(directory: &Path) -> bool {
    mark(directory).exists() || exists(directory)
}

/// For a daemon that is about to take part. Returns whether it has a predecessor that has not left.
pub(crate) fn mark_unfinished(directory: &Path) -> bool {
    let is_successor = is_unfinished(directory);
    // the checkpoint usually says the same
    let _ = File::create(mark(directory));
    is_successor
}

const ORDERLY_END: &str = "orderly-end";

/// Tells the successor that this daemon has not crashed.
pub(crate) fn mark_orderly_end(directory: &Path) {
    // at worst the restart is counted
    let _ = File::create(directory.join(ORDERLY_END));
}

pub(crate) fn take_orderly_end(directory: &Path) -> bool {
    fs::remove_file(directory.join(ORDERLY_END)).is_ok()
}

/// What the predecessor has left.
#[derive(Default)]
pub(crate) struct Found {
    pub checkpoint: Option<Checkpoint>,
    /// Milliseconds since it was last known to be alive.
    pub away: u64,
    starts: u32,
}

/// Reads the file, and counts this start in it.
pub(crate) fn take(directory: &Path) -> Found {
    let read = || {
        let bytes = fs::read(path(directory)).ok()?;
        // the last line may have been cut short
        let mut lines = bytes.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
        let header: Header = serde_json::from_slice(lines.next()?).ok()?;
        if (header.format, header.boot.as_str()) != (FORMAT, boot_id()) {
            return None;
        }
        if header.starts >= MOST_QUICK_CRASHES {
            tracing::warn!(
                "the daemon keeps crashing: it starts without its predecessor's history and attributes"
            );
            return None;
        }
        let mut checkpoint = Checkpoint::default();
        for line in lines {
            checkpoint.apply(&serde_json::from_slice(line).ok()?);
        }
        let header = Header { starts: header.starts + 1, ..header };
        let length = bytes.iter().rposition(|byte| *byte == b'\n')? as u64 + 1;
        let mut stored =
            Stored { file: File::options().write(true).open(path(directory)).ok()?, length, first_length: 0 };
        header.write(&stored.file).and_then(|()| stored.append(&Update::on_taking())).ok()?;
        Some(Found {
            checkpoint: Some(checkpoint),
            away: boot_time().saturating_sub(header.alive_at),
            starts: header.starts,
        })
    };
    read().unwrap_or_else(|| {
        remove(directory);
        Found::default()
    })
}

/// The open file.
pub(crate) struct Stored {
    file: File,
    length: u64,
    /// The length when it was last rewritten.
    first_length: u64,
}

impl Stored {
    /// Replaces the file, whole or not at all.
    pub fn create(directory: &Path, checkpoint: &Checkpoint, starts: u32) -> io::Result<Stored> {
        let new = directory.join("checkpoint.new");
        let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&new)?;
        let mut stored = Stored { file, length: HEADER_BYTES as u64, first_length: 0 };
        let written =
            Header::now(starts).write(&stored.file).and_then(|()| stored.append(&checkpoint.whole()));
        written
            .and_then(|()| fs::rename(&new, path(directory)))
            .inspect_err(|_| drop(fs::remove_file(&new)))?;
        Ok(Stored { first_length: stored.length, ..stored })
    }

    fn append(&mut self, update: &Update) -> io::Result<()> {
        let mut line = serde_json::to_vec(update)?;
        line.push(b'\n');
        self.file.write_all_at(&line, self.length)?;
        self.length += line.len() as u64;
        Ok(())
    }
}

/// What the thread has to do.
#[derive(Default)]
struct Work {
    update: Option<Update>,
    /// The transition keys of running operations without a record. A checkpoint would hide them from a successor.
    unrecorded: BTreeSet<String>,
    is_discarded: bool,
    /// Requests so far, and how many of them are carried out.
    asked: u64,
    done: u64,
}

#[derive(Clone, Default)]
pub(crate) struct Writer(Arc<(Mutex<Work>, Condvar)>);

impl Writer {
    pub fn start(directory: PathBuf, found: &Found) -> io::Result<Writer> {
        let (writer, starts) = (Writer::default(), found.starts);
        let own = writer.clone();
        crate::disk_thread::spawn("checkpoint", move || own.serve(&directory, starts))?;
        Ok(writer)
    }

    /// With `limit`, waits so long until it is carried out, unless the thread is behind already.
    fn ask(&self, limit: Option<Duration>, change: impl FnOnce(&mut Work)) {
        let (mut work, changed) = (lock(&self.0.0), &self.0.1);
        change(&mut work);
        work.asked += 1;
        changed.notify_all();
        let asked = work.asked;
        if let Some(limit) = limit.filter(|_| asked - work.done < 16) {
            drop(changed.wait_timeout_while(work, limit, |it| it.done < asked));
        }
    }

    /// `is_awaited`: a reply is about to confirm it.
    pub fn update(&self, update: Update, is_awaited: bool) {
        self.ask(is_awaited.then_some(PATIENCE), |work| work.update.get_or_insert_default().extend(update));
    }

    /// There is no checkpoint until this operation has finished.
    pub fn suspend(&self, transition_key: &str) {
        self.ask(Some(PATIENCE), |work| _ = work.unrecorded.insert(transition_key.to_owned()));
    }

    /// The node has left the cluster.
    pub fn discard(&self) {
        self.ask(None, |work| work.is_discarded = true);
        drop(self.0.1.wait_timeout_while(lock(&self.0.0), QUICK, |it| it.done < it.asked));
    }

    fn serve(&self, directory: &Path, mut starts: u32) {
        // the predecessor's file stays until this daemon has joined
        let (mut checkpoint, mut stored) = (None::<Checkpoint>, None::<Stored>);
        let (mut heartbeat, mut has_warned) = (Instant::now() + HEARTBEAT, false);
        loop {
            let wait = heartbeat.saturating_duration_since(Instant::now());
            let waited = self.0.1.wait_timeout_while(lock(&self.0.0), wait, |it| it.done == it.asked);
            let mut work = waited.unwrap_or_else(PoisonError::into_inner).0;
            let (update, asked) = (work.update.take(), work.asked);
            update.iter().flat_map(|it| &it.finished).for_each(|key| _ = work.unrecorded.remove(key));
            let is_void = work.is_discarded || !work.unrecorded.is_empty();
            let has_left = work.is_discarded;
            drop(work);
            if has_left {
                // it may be gone already
                let _ = fs::remove_file(mark(directory));
            }
            if let Some(update) = &update {
                heartbeat = if checkpoint.is_none() { Instant::now() + QUICK } else { heartbeat };
                checkpoint.get_or_insert_default().apply(update);
            }
            let is_due = Instant::now() >= heartbeat;
            if is_due {
                (heartbeat, starts) =
                    (Instant::now() + HEARTBEAT, if checkpoint.is_some() { 0 } else { starts });
            }
            let written =
                match (&checkpoint, stored.take().filter(|it| it.length < 2 * it.first_length + SMALL)) {
                    _ if is_void => Err(None),
                    (None, _) => Ok(None),
                    (Some(checkpoint), None) => {
                        Stored::create(directory, checkpoint, starts).map(Some).map_err(Some)
                    }
                    (Some(_), Some(mut it)) => {
                        let appended = update.as_ref().map_or(Ok(()), |update| it.append(update));
                        let marked = if is_due { Header::now(starts).write(&it.file) } else { Ok(()) };
                        appended.and(marked).map(|()| Some(it)).map_err(Some)
                    }
                };
            match written {
                Ok(file) => (stored, has_warned) = (file, false),
                Err(error) => {
                    remove(directory);
                    if let Some(error) = error.filter(|_| !std::mem::replace(&mut has_warned, true)) {
                        let place = directory.display();
                        tracing::warn!(
                            "a restart of the daemon would lose this node's attributes: {place}: {error}"
                        );
                    }
                }
            }
            update
                .iter()
                .flat_map(|it| &it.finished)
                .for_each(|key| crate::operations::release(directory, key));
            lock(&self.0.0).done = asked;
            self.0.1.notify_all();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(value: usize) -> Update {
        let value = format!(
            r#"{{"value":"{value}","private":false,"dampening":0,"set_id":null,"utilization":false}}"#
        );
        serde_json::from_str(&format!(r#"{{"resources":{{}},"attributes":{{"pingd":{value}}}}}"#)).unwrap()
    }

    fn value(directory: &Path) -> Option<String> {
        Some(take(directory).checkpoint?.attributes("n").get("pingd", "n")?.to_owned())
    }

    fn wait(writer: &Writer) {
        drop(writer.0.1.wait_while(lock(&writer.0.0), |it| it.done < it.asked));
    }

    #[test]
    fn the_file_has_the_last_update_and_stays_small() {
        let directory = tempfile::tempdir().unwrap();
        let writer = Writer::start(directory.path().to_owned(), &Found::default()).unwrap();
        for number in 0..=5000 {
            writer.update(update(number), false);
            wait(&writer);
        }
        assert!(fs::metadata(path(directory.path())).unwrap().len() < SMALL + 1000);
        assert_eq!(value(directory.path()).as_deref(), Some("5000"));
        writer.discard();
        wait(&writer);
        assert!(!exists(directory.path()));
    }

    #[test]
    fn an_operation_without_a_record_suspends_it() {
        let directory = tempfile::tempdir().unwrap();
        let writer = Writer::start(directory.path().to_owned(), &Found::default()).unwrap();
        writer.update(update(1), false);
        writer.suspend("key");
        writer.update(update(2), false);
        wait(&writer);
        assert!(!exists(directory.path()));
        let mut last = Update::default();
        last.finished.push("key".to_owned());
        writer.update(last, false);
        wait(&writer);
        assert_eq!(value(directory.path()).as_deref(), Some("2"));
    }

    #[test]
    fn a_torn_update_is_skipped_and_three_quick_crashes_delete_it() {
        let directory = tempfile::tempdir().unwrap();
        let mut stored = Stored::create(directory.path(), &Checkpoint::default(), 0).unwrap();
        stored.append(&update(1)).and_then(|()| stored.append(&update(2))).unwrap();
        stored.file.set_len(stored.length - 1).unwrap();
        assert_eq!(
            [(); 4].map(|()| value(directory.path()).map(|it| it == "1")),
            [Some(true), Some(true), Some(true), None]
        );
        assert!(!exists(directory.path()));
    }

    #[test]
    fn one_of_another_boot_or_format_is_ignored() {
        let directory = tempfile::tempdir().unwrap();
        for header in
            [Header { boot: "other".to_owned(), ..Header::now(0) }, Header { format: 2, ..Header::now(0) }]
        {
            header.write(&Stored::create(directory.path(), &Checkpoint::default(), 0).unwrap().file).unwrap();
            assert!(take(directory.path()).checkpoint.is_none());
        }
    }
}
