//! Requests during a restart of the daemon (rule 4.38.11): a client waits for the new daemon, and sends again what is safe
//! to send twice.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api::{AttributeChange, CibChange, CibOperation, Operation};

use crate::{Error, Result};

/// How long a client waits for the new daemon.
const WAIT: Duration = Duration::from_secs(10);

/// A supervisor touches its mark more often than this while it has a daemon that answers.
const FRESH: Duration = Duration::from_secs(20);

const PAUSE: Duration = Duration::from_millis(25);

/// A daemon that is dying can still take a connection or two.
const REPEATS: u32 = 3;

/// The file by which a supervisor tells that it replaces the daemon behind `socket` if that one ends.
pub fn supervision_mark(socket: &Path) -> PathBuf {
    socket.with_file_name("supervised")
}

fn is_supervised(socket: &Path) -> bool {
    let touched = std::fs::metadata(supervision_mark(socket)).and_then(|it| it.modified());
    // in the future after the clock was set back
    touched.is_ok_and(|time| time.elapsed().unwrap_or_default() < FRESH)
}

/// Connects, and waits for that while a supervisor restarts the daemon.
pub(crate) fn connect<T>(socket: &Path, open: impl Fn(&Path) -> Result<T>) -> Result<T> {
    let until = Instant::now() + WAIT;
    loop {
        match open(socket) {
            Err(Error::NotRunning { .. }) if Instant::now() < until && is_supervised(socket) => {
                std::thread::sleep(PAUSE);
            }
            result => return result,
        }
    }
}

/// Sends a request again if a supervised daemon has ended before its answer.
pub(crate) fn repeat<T>(
    socket: &Path,
    is_change: bool,
    mut send: impl FnMut(bool) -> Result<T>,
) -> Result<T> {
    let is_lost = |result: &Result<T>| match result {
        Err(Error::Broken { .. }) => true,
        Err(Error::Refused(problem)) => problem.code == "unavailable",
        _ => false,
    };
    let mut result = send(false);
    for attempt in 1..=REPEATS {
        if !is_lost(&result) || !is_supervised(socket) {
            break;
        }
        std::thread::sleep(PAUSE * attempt);
        result = send(true);
        if let Err(Error::Refused(problem)) = &mut result
            && is_change
        {
            problem
                .message
                .push_str(" (the daemon restarted during this request, so it may have been applied before)");
        }
    }
    result
}

/// A change that has the same effect if it is made twice, or that is refused the second time.
pub(crate) trait Repeatable {
    fn is_repeatable(&self) -> bool;
}

impl Repeatable for CibChange {
    fn is_repeatable(&self) -> bool {
        let adds = self.score_arithmetic || self.operation == CibOperation::Bump;
        // each time, it removes another match
        let removes_first =
            self.operation == CibOperation::Delete && self.xpath.is_some() && !self.delete_all;
        self.expect.is_some() || !adds && !removes_first && self.steps.iter().all(Repeatable::is_repeatable)
    }
}

impl Repeatable for AttributeChange {
    fn is_repeatable(&self) -> bool {
        !self.value.as_deref().is_some_and(|value| value.contains("++") || value.contains("+="))
    }
}

impl Repeatable for api::Ping {
    fn is_repeatable(&self) -> bool {
        true
    }
}

impl Repeatable for Operation {
    fn is_repeatable(&self) -> bool {
        use Operation::{Cleanup, Maintenance, Refresh, Standby, Ticket, WaitSettled};
        matches!(
            self,
            Cleanup { .. }
                | Refresh { .. }
                | Standby { .. }
                | Maintenance { .. }
                | Ticket { .. }
                | WaitSettled
        )
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::os::unix::net::UnixListener;
    use std::thread::{JoinHandle, spawn};

    use super::*;
    use crate::Client;

    fn supervised() -> (tempfile::TempDir, PathBuf) {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("api.sock");
        std::fs::write(supervision_mark(&socket), "").unwrap();
        (directory, socket)
    }

    /// A daemon that dies during the first request, and a successor that answers the next one.
    fn restarting(socket: &Path) -> JoinHandle<()> {
        let (first, socket) = (UnixListener::bind(socket).unwrap(), socket.to_owned());
        spawn(move || {
            let (mut stream, _) = first.accept().unwrap();
            assert!(stream.read(&mut [0; 4096]).unwrap() > 0);
            drop((first, stream));
            std::thread::sleep(Duration::from_millis(200));
            std::fs::remove_file(&socket).unwrap();
            let (mut stream, _) = UnixListener::bind(&socket).unwrap().accept().unwrap();
            if stream.read(&mut [0; 4096]).unwrap() > 0 {
                let body = serde_json::to_string(&api::Done::default()).unwrap();
                write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        })
    }

    fn set(value: &str) -> AttributeChange {
        AttributeChange { name: "a".into(), value: Some(value.into()), ..Default::default() }
    }

    #[test]
    fn a_value_is_sent_again_to_the_next_daemon() {
        let (_directory, socket) = supervised();
        let daemons = restarting(&socket);
        Client::connect(&socket).unwrap().change_attribute(&set("1")).unwrap();
        daemons.join().unwrap();
    }

    #[test]
    fn an_increment_is_not_sent_again() {
        let (_directory, socket) = supervised();
        let daemons = restarting(&socket);
        let result = Client::connect(&socket).unwrap().change_attribute(&set("value++"));
        assert!(matches!(result, Err(Error::Broken { .. })), "{result:?}");
        drop(Client::connect(&socket).unwrap());
        daemons.join().unwrap();
    }

    #[test]
    fn nobody_waits_for_a_supervisor_that_is_gone() {
        let (_directory, socket) = supervised();
        let mark = std::fs::File::options().write(true).open(supervision_mark(&socket)).unwrap();
        mark.set_modified(std::time::SystemTime::now() - FRESH).unwrap();
        let attempts = std::cell::Cell::new(0);
        let result = connect(&socket, |path| {
            attempts.set(attempts.get() + 1);
            Client::connect_once(path)
        });
        assert!(matches!(result, Err(Error::NotRunning { .. })));
        assert_eq!(attempts.get(), 1);
    }
}
