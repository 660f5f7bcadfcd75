//! Lets one sync run at a time in the cluster.
//!
//! A sender locks a file on its own host, and then asks the other hosts whether theirs is locked. Of two senders, at least one
//! sees the other's lock. The kernel releases the lock of a killed sender, so nothing has to expire.

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::receive;
use crate::{Places, files};

const TIMEOUT: Duration = Duration::from_secs(600);
const PAUSE: Duration = Duration::from_millis(500);

fn directory(places: &Places) -> PathBuf {
    places.state().join("sending")
}

pub(super) fn is_sending(places: &Places) -> bool {
    files::is_locked(&directory(places))
}

/// Whether this host sends, or still writes the files of a sender that was killed.
pub(super) fn is_busy(places: &Places) -> bool {
    is_sending(places) || files::is_locked(&receive::backups(places))
}

/// Waits until no other sync runs. The turn lasts until the file is dropped. `busy` finds the first other node that [is busy](is_busy).
pub(super) fn take(
    places: &Places,
    own: &str,
    busy: impl Fn() -> Option<String>,
    say: &dyn Fn(&str),
) -> io::Result<File> {
    let (began, mut held, mut has_said) = (Instant::now(), None, false);
    loop {
        if held.is_none() {
            held = files::try_lock(&directory(places))?;
        }
        let is_free_here = held.is_some() && !files::is_locked(&receive::backups(places));
        let other = if is_free_here { busy() } else { Some(own.to_owned()) };
        let Some(other) = other else {
            return held.ok_or_else(|| io::Error::other("the lock was lost"));
        };
        // of two that wait for each other, the first by name goes first
        held.take_if(|_| *other < *own);
        if began.elapsed() > TIMEOUT {
            return Err(io::Error::other(format!(
                "another sync is still running on {other}, and may be waiting for an approval\nNothing was changed."
            )));
        }
        if !std::mem::replace(&mut has_said, true) {
            say(&format!("Waiting for another sync on {other}"));
        }
        std::thread::sleep(PAUSE);
    }
}
