//! Standard error as a log. If it leads to journald, lines go there directly.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::{Arc, Mutex, PoisonError};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::net::{SendFlags, send};

use super::journald::{self, Journald};
use super::line::{Line, Priority};
use super::queue::Queue;

pub(super) static QUEUE: Queue = Queue::new();

/// Starts the thread unless it runs, and returns whether it does.
pub(super) fn start() -> bool {
    static IS_STARTED: Mutex<bool> = Mutex::new(false);
    let mut is_started = IS_STARTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_started {
        let work = || {
            let report = |text| QUEUE.push(Line::new(Priority::Warning, text).into());
            let journald = journald::has_stderr().then(|| Journald::new(crate::host_setting, report));
            let write = |text: String| write_all(io::stderr().as_fd(), text.as_bytes());
            QUEUE.serve(|line| match &journald {
                Some(journald) => journald.send(line).or_else(|_| write(journald::for_stderr(line))),
                None => write(line.for_file()),
            })
        };
        *is_started = std::thread::Builder::new().name("log-stderr".to_owned()).spawn(work).is_ok();
    }
    *is_started
}

pub(super) fn push(line: Arc<Line>) {
    let flags = SendFlags::DONTWAIT | SendFlags::NOSIGNAL;
    // on a host without free process ids, a socket still takes lines without blocking; other files wait for the thread
    if start() || send(io::stderr(), journald::for_stderr(&line).as_bytes(), flags).is_err() {
        QUEUE.push(line);
    }
}

/// Does not take the lock of [`io::stderr`], and waits even if another process has made the descriptor non-blocking.
fn write_all(to: BorrowedFd<'_>, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match rustix::io::write(to, bytes) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(count) => bytes = &bytes[count..],
            Err(Errno::INTR) => {}
            Err(Errno::AGAIN) => _ = poll(&mut [PollFd::new(&to, PollFlags::OUT)], None),
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
