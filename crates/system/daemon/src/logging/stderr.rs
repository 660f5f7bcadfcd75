//! Standard error as a log. Under systemd it is a connection to journald, which is made again if journald was stopped.

use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::net::{SendFlags, send};

use super::queue::Queue;

const JOURNALD: &str = "/run/systemd/journal/stdout";

/// The first lines on a connection to journald: identifier, unit, priority, whether a line may begin with its own priority,
/// and whether to forward to syslog, the kernel's log and the console. These are the defaults of a service.
const GREETING: &[u8] = b"systole\n\n30\n1\n0\n0\n0\n";

pub(super) static QUEUE: Queue = Queue::new();

/// Starts the thread unless it runs, and returns whether it does.
pub(super) fn start() -> bool {
    static IS_STARTED: Mutex<bool> = Mutex::new(false);
    let mut is_started = IS_STARTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !*is_started {
        let work = || {
            let mut stream = Stream { journald: is_journal().then(|| JOURNALD.into()), again: None };
            QUEUE.serve(|line| stream.write(io::stderr().as_fd(), line))
        };
        *is_started = std::thread::Builder::new().name("log-stderr".to_owned()).spawn(work).is_ok();
    }
    *is_started
}

pub(super) fn push(line: &[u8]) {
    // on a host without free process ids, a socket still takes lines without blocking; other files wait for the thread
    if start() || send(io::stderr(), line, SendFlags::DONTWAIT | SendFlags::NOSIGNAL).is_err() {
        QUEUE.push(line);
    }
}

/// systemd names the device and inode of the connection that it made.
fn is_journal() -> bool {
    let own = rustix::fs::fstat(io::stderr()).map(|it| format!("{}:{}", it.st_dev, it.st_ino));
    own.is_ok_and(|own| std::env::var("JOURNAL_STREAM") == Ok(own))
}

struct Stream {
    /// journald's socket, if standard error leads there.
    journald: Option<PathBuf>,
    /// Replaces standard error.
    again: Option<UnixStream>,
}

impl Stream {
    fn write(&mut self, stderr: BorrowedFd<'_>, line: &[u8]) -> io::Result<()> {
        let written = write_all(self.again.as_ref().map_or(stderr, AsFd::as_fd), line);
        let Some(journald) = self.journald.as_ref().filter(|_| written.is_err()) else { return written };
        let again = self.again.insert(UnixStream::connect(journald)?);
        again.write_all(GREETING)?;
        again.write_all(line)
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

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn logging_resumes_when_journald_is_back() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("stdout");
        let mut stream = Stream { journald: Some(socket.clone()), again: None };
        let (stderr, first) = UnixStream::pair().unwrap();
        stream.write(stderr.as_fd(), b"a\n").unwrap();
        first.shutdown(std::net::Shutdown::Both).unwrap();
        assert!(stream.write(stderr.as_fd(), b"b\n").is_err());
        let journald = UnixListener::bind(&socket).unwrap();
        [b"c\n", b"d\n"].into_iter().for_each(|line| stream.write(stderr.as_fd(), line).unwrap());
        drop(stream);
        let received = io::read_to_string(journald.accept().unwrap().0).unwrap();
        assert_eq!(received.as_bytes(), [GREETING, b"c\nd\n"].concat());
    }
}
