//! The power switch that fence agents use.
//!
//! An agent creates the file `off/HOST` or `cycle/HOST` in the shared folder, and waits until it is gone: the host is off
//! then. After `cycle` it boots again. Hosts without an init system have the file `on/HOST` while they are on.

use std::fs;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread::sleep;
use std::time::{Duration, SystemTime};

use super::Hosts;

/// The time that a real machine takes before its system starts. The others have missed it by then.
const BOOT: Duration = Duration::from_secs(12);

#[derive(Default)]
pub struct Switch {
    is_closed: AtomicBool,
    fenced: Mutex<Vec<(SystemTime, String)>>,
    latency: Mutex<Duration>,
}

impl Switch {
    /// Ends [`Hosts::serve`].
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    /// From now on, a host goes off this long after the request, even if the host that asked is off by then.
    pub fn set_latency(&self, latency: Duration) {
        *self.latency.lock().unwrap_or_else(PoisonError::into_inner) = latency;
    }

    /// The hosts that were fenced since the last call, and when.
    pub fn take_log(&self) -> Vec<(SystemTime, String)> {
        std::mem::take(&mut self.fenced.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn note(&self, host: &str) {
        self.fenced.lock().unwrap_or_else(PoisonError::into_inner).push((SystemTime::now(), host.to_owned()));
    }

    /// Pauses between two looks for requests. False when the switch is closed.
    pub(crate) fn stays_open(&self) -> bool {
        sleep(Duration::from_millis(5));
        !self.is_closed.load(Ordering::Relaxed)
    }

    pub(super) fn serve_files<H: Hosts + ?Sized>(&self, hosts: &H) -> io::Result<()> {
        let folders = ["off", "cycle"].map(|action| hosts.shared().join(action));
        folders.iter().try_for_each(fs::create_dir_all)?;
        let names = hosts.names();
        while self.stays_open() {
            for (folder, name) in folders.iter().flat_map(|one| names.iter().map(move |name| (one, name))) {
                if !folder.join(name).exists() {
                    continue;
                }
                let latency = *self.latency.lock().unwrap_or_else(PoisonError::into_inner);
                sleep(latency);
                self.note(name);
                hosts.power_off(name)?;
                fs::remove_file(folder.join(name))?;
                if folder.ends_with("cycle") {
                    sleep(BOOT);
                    hosts.power_on(name)?;
                }
            }
        }
        Ok(())
    }
}
