//! Feeding is a thread of its own that does nothing else, so that no other work delays it. Each healthy report of the node
//! allows it for [`WatchdogTiming::stale`], and a restarted daemon inherits that deadline (rule 4.59.10).
//!
//! The kernel also feeds a device when it is closed. So the thread closes it before the deadline, and nobody opens it afterwards
//! without a new report: the death of a daemon then cannot postpone the reset.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use cluster_types::WatchdogTiming;

use super::arming::{self, Armed};
use super::device::{Device, Port};
use super::{TimeoutAction, is_device, port};
use crate::process::boot_time;

/// The node's word that all is well, and the thread that feeds on it.
pub struct Watchdog {
    /// A daemon that ended without disarming it has left it to this one, with all that runs on this host.
    pub taken_over: bool,
    /// The longest pause between two reports.
    pub report_interval: Duration,
    shared: Arc<Shared>,
    thread: std::thread::JoinHandle<()>,
}

#[derive(Default)]
struct Shared {
    /// Until when the device may be fed, in milliseconds since boot.
    deadline: AtomicU64,
    /// See [`WatchdogTiming::stale`].
    stale: AtomicU64,
    is_starving: AtomicBool,
    disarm: AtomicBool,
}

impl Watchdog {
    /// Arms the device, or takes it over. `bound`: milliseconds within which this host must be dead when it is not healthy.
    /// `inherited`: the last [`deadline`](Self::deadline) of a daemon that has not disarmed it, if that is known.
    ///
    /// # Errors
    /// Why it cannot be relied on, and what to do. It is disarmed then, unless it was armed before.
    pub fn arm(path: &Path, bound: u64, inherited: Option<u64>) -> Result<Watchdog, String> {
        // a file that stands for a watchdog must not take the machine down
        let action = if is_device(path) { TimeoutAction::of_host() } else { TimeoutAction::NONE };
        let watchdog = Watchdog::start(port(path), action, bound, inherited);
        watchdog.map_err(|reason| format!("watchdog {}: {reason}", path.display()))
    }

    /// The thread is there before the device counts: nothing is left armed for want of it.
    pub(super) fn start(
        port: Box<dyn Port>,
        action: TimeoutAction,
        bound: u64,
        inherited: Option<u64>,
    ) -> Result<Watchdog, String> {
        let (shared, (feeder_in, feeder)) = (Arc::new(Shared::default()), mpsc::channel::<Feeder>());
        let thread = std::thread::Builder::new()
            .name("watchdog".into())
            .spawn(move || feeder.recv().into_iter().for_each(Feeder::run))
            .map_err(|error| error.to_string())?;
        let taken_over = port.is_armed().unwrap_or(inherited.is_some());
        let inherited = taken_over.then(|| inherited.unwrap_or(0));
        // the device's own timing is known only when it is open
        let strictest = WatchdogTiming::with_device(bound, (bound / 1000).saturating_sub(1));
        let is_overdue = |it: &WatchdogTiming| {
            inherited.is_some_and(|deadline| deadline < boot_time() + it.feed) && !port.may_be_busy()
        };
        let (device, timing) = match strictest.filter(is_overdue) {
            Some(timing) => (None, timing),
            None => arming::arm(&*port, bound, taken_over).map(|it| (Some(it.device), it.timing))?,
        };
        shared.stale.store(timing.stale, Ordering::SeqCst);
        shared.deadline.store(inherited.unwrap_or(boot_time() + timing.stale), Ordering::SeqCst);
        // the thread waits for nothing else
        let _ = feeder_in.send(Feeder { port, device, timing, action, shared: shared.clone() });
        Ok(Watchdog { taken_over, report_interval: Duration::from_millis(timing.report), shared, thread })
    }

    /// All is well now.
    pub fn well(&self) {
        let deadline = boot_time() + self.shared.stale.load(Ordering::SeqCst);
        self.shared.deadline.fetch_max(deadline, Ordering::SeqCst);
        if self.shared.is_starving.load(Ordering::SeqCst) {
            self.thread.thread().unpark();
        }
    }

    /// Until when the device is fed without another report, in milliseconds since boot.
    #[must_use]
    pub fn deadline(&self) -> u64 {
        self.shared.deadline.load(Ordering::SeqCst)
    }

    /// This host may go on without being watched: the node has left in order.
    pub fn disarm(self) {
        self.shared.disarm.store(true, Ordering::SeqCst);
        self.thread.thread().unpark();
        // a thread that panicked has not disarmed, and the device fires: nothing to do about it here
        let _ = self.thread.join();
    }
}

/// Ends well before the deadline, so that a thread that wakes a little late can still close the device.
pub(super) fn pause_after_feeding(interval: u64, until_deadline: u64) -> u64 {
    interval.min(until_deadline / 2)
}

struct Feeder {
    port: Box<dyn Port>,
    /// `None` while it is closed. It is armed all the same.
    device: Option<Box<dyn Device>>,
    timing: WatchdogTiming,
    action: TimeoutAction,
    shared: Arc<Shared>,
}

impl Feeder {
    fn run(mut self) {
        let (mut fed, mut has_warned) = (boot_time(), false);
        while !self.shared.disarm.load(Ordering::SeqCst) {
            // set first, so that no report is missed while this thread decides to sleep
            self.shared.is_starving.store(true, Ordering::SeqCst);
            let (now, deadline) = (boot_time(), self.shared.deadline.load(Ordering::SeqCst));
            let mut pause = self.timing.feed;
            if now + self.timing.feed <= deadline {
                self.shared.is_starving.store(false, Ordering::SeqCst);
                (fed, has_warned) = (now, false);
                if let Err(error) = self.feed() {
                    tracing::error!(error, "the watchdog cannot be fed");
                }
                pause = pause_after_feeding(self.timing.feed, deadline - now);
            } else if self.device.take_if(|_| now <= deadline).is_some() {
                fed = now;
            } else if now >= fed + self.timing.feed && !std::mem::replace(&mut has_warned, true) {
                self.action.prepare();
                tracing::error!(
                    fires_within_ms = self.timing.device,
                    "this node is not healthy: its watchdog is not fed any more and will reset the host"
                );
            } else if self.action.due_after(self.timing.device).is_some_and(|due| now - fed >= due) {
                self.action.perform(|| self.disarm());
                // closing would feed it
                return std::mem::forget(self.device);
            }
            std::thread::park_timeout(Duration::from_millis(pause));
        }
        self.disarm();
    }

    fn feed(&mut self) -> Result<(), String> {
        let mut device = match self.device.take() {
            Some(device) => device,
            None => {
                let Armed { device, timing } = arming::arm(&*self.port, self.timing.bound, true)?;
                // the last report was counted with the strictest timing
                self.shared
                    .deadline
                    .fetch_add(timing.stale.saturating_sub(self.timing.stale), Ordering::SeqCst);
                self.shared.stale.store(timing.stale, Ordering::SeqCst);
                self.timing = timing;
                device
            }
        };
        let fed = device.feed();
        self.device = Some(device);
        fed.map_err(|error| error.to_string())
    }

    /// It stops when it is closed.
    fn disarm(&mut self) {
        let device = self.device.take().map_or_else(|| self.port.open(), Ok);
        if let Err(error) = device.and_then(|mut it| it.disarm().map_err(|error| error.to_string())) {
            tracing::error!(error, "the watchdog could not be disarmed: it will reset this host");
        }
    }
}
