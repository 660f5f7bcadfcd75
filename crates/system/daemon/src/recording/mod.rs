//! Records the node's inputs for `systole replay`. It never holds the node up and never fails it: when the disk is slow or full,
//! steps are left out, and a new file begins later.

mod files;

use std::path::PathBuf;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

use cluster::{Input, Node, Now, recording};

pub use files::{Batches, list};

/// Steps without events are written when so many bytes have gathered: an idle node rarely touches its disk.
const BATCH: usize = 128 << 10;

/// Milliseconds after which steps with events are written.
const DELAY: u64 = 1000;

/// After so many bytes of steps a new file begins, between two plans; after twice as many the file ends in any case.
const FILE: usize = 32 << 20;

/// Milliseconds without recording after the disk did not take a batch.
const PAUSE: u64 = 60_000;

/// Batches that may wait for the disk.
const WAITING: usize = 64;

/// The recorder of one run of a daemon.
pub(crate) struct Recorder {
    /// Hands the batches of each new file to the thread that writes. One file may wait, so a disk that hangs holds two.
    files: Option<SyncSender<Receiver<Vec<u8>>>>,
    writer: JoinHandle<()>,
    file: Option<OpenFile>,
    /// No file begins before this monotonic millisecond.
    paused_until: u64,
    lines: Vec<u8>,
    due: Option<u64>,
}

/// The file that is being recorded.
struct OpenFile {
    batches: SyncSender<Vec<u8>>,
    /// Bytes of steps so far.
    size: usize,
}

impl Recorder {
    /// Nothing if the host's settings switch recording off.
    pub fn new(directory: PathBuf) -> Option<Recorder> {
        let is_wanted =
            std::env::var("SYSTOLE_RECORD").map_or(true, |value| cib::value::is_true(Some(&value)));
        if !is_wanted {
            return None;
        }
        let (files, waiting) = sync_channel::<Receiver<Vec<u8>>>(1);
        let write = move || {
            for batches in waiting {
                if let Err(error) = files::write(&directory, batches) {
                    tracing::warn!("no recording for 'systole replay' in {}: {error}", directory.display());
                }
            }
        };
        let writer = crate::disk_thread::spawn("recording", write);
        let writer =
            writer.inspect_err(|error| tracing::warn!("no recording for 'systole replay': {error}")).ok()?;
        Some(Recorder {
            files: Some(files),
            writer,
            file: None,
            paused_until: 0,
            lines: Vec::new(),
            due: None,
        })
    }

    /// Notes a step before the node takes it, so that one in which it panics is there too. `payloads`: of its messages.
    pub fn note(&mut self, node: &Node, now: Now, inputs: &[Input], payloads: &[Vec<u8>]) {
        if self.file.as_ref().is_none_or(|file| file.size >= FILE) && now.monotonic >= self.paused_until {
            self.begin_file(node, now.monotonic);
        }
        let Some(file) = self.file.as_mut().filter(|file| file.size < 2 * FILE) else { return };
        let before = self.lines.len();
        recording::write_step(node, now, inputs, payloads, &mut self.lines);
        file.size += self.lines.len() - before;
    }

    /// Writes what is due after a step.
    pub fn after_step(&mut self, now: u64, had_events: bool) {
        if had_events {
            self.due.get_or_insert(now + DELAY);
        }
        if self.lines.len() >= BATCH || self.due.is_some_and(|due| due <= now) {
            self.flush(now);
        }
    }

    /// When it wants a step although nothing has happened.
    pub fn next_deadline(&self) -> Option<u64> {
        self.due
    }

    fn begin_file(&mut self, node: &Node, now: u64) {
        let Some(beginning) = recording::beginning(node) else { return };
        self.flush(now);
        let (batches, waiting) = sync_channel(WAITING);
        let is_taken = self.files.as_ref().is_some_and(|files| files.try_send(waiting).is_ok());
        self.file = is_taken.then_some(OpenFile { batches, size: 0 });
        self.lines = beginning;
        self.flush(now);
    }

    fn flush(&mut self, now: u64) {
        self.due = None;
        let lines = std::mem::take(&mut self.lines);
        if !lines.is_empty() && self.file.as_ref().is_none_or(|file| file.batches.try_send(lines).is_err()) {
            tracing::warn!(
                "the recording for 'systole replay' is paused for a minute: the disk is too slow or not writable"
            );
            (self.file, self.paused_until) = (None, now + PAUSE);
        }
    }
}

impl Drop for Recorder {
    /// The last steps matter most, but a node that has to end does not wait for a disk that hangs.
    fn drop(&mut self) {
        self.flush(0);
        (self.file, self.files) = (None, None);
        for _ in (0..50).take_while(|_| !self.writer.is_finished()) {
            std::thread::sleep(std::time::Duration::from_millis(2));
        }
    }
}
