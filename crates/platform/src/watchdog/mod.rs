//! The watchdog of this host: a device that resets it unless it is fed, fed only while the node says that
//! all is well (rules 4.58, 4.59).
//!
//! With disks sbd feeds it, and fence devices of the agent fence_sbd are devices like any others (rule 4.60.6).
//!
//! Feeding is a thread of its own that does nothing else, so that no other work delays it. What it must
//! never do is to feed on the word of nobody: each word of the node is good for [`WatchdogTiming::stale`].

mod arming;
#[cfg(test)]
mod arming_tests;
mod device;
mod disk_loss;
#[cfg(test)]
mod double;
mod file;
mod kernel;
pub mod sbd;
mod self_fencing;
pub mod start_delay;
mod timeout_action;

use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use cluster_types::WatchdogTiming;

use arming::Armed;
use device::{Device, Port};
pub use disk_loss::DiskLossRisk;
pub use self_fencing::{Protection, SelfFencing};
pub use timeout_action::TimeoutAction;

/// Names the device that the daemon itself feeds.
pub const OWN_DEVICE: &str = "SYSTOLE_WATCHDOG_DEVICE";

/// The device that this daemon was told to feed: by its own environment only, so that nodes that share a machine leave
/// the machine's watchdog alone.
fn own_device() -> Option<PathBuf> {
    let named = std::env::var_os(OWN_DEVICE).filter(|text| !text.is_empty());
    named.map(PathBuf::from).or_else(sbd::diskless_device)
}

/// The node's word that all is well, and the thread that feeds on it.
pub struct Watchdog {
    pub timing: WatchdogTiming,
    /// A daemon that ended without disarming it has left it to this one, with all that runs on this host.
    taken_over: bool,
    shared: Arc<Shared>,
    thread: std::thread::JoinHandle<()>,
}

struct Shared {
    start: Instant,
    /// Milliseconds after `start` of the last word.
    well: AtomicU64,
    disarm: AtomicBool,
}

impl Watchdog {
    /// Arms the device. `bound`: milliseconds within which this host must be dead when it is not healthy.
    ///
    /// # Errors
    /// Why it cannot be relied on, and what to do. It is disarmed then.
    pub fn arm(path: &Path, bound: u64) -> Result<Watchdog, String> {
        // a file that stands for a watchdog must not take the machine down
        let action = if is_device(path) { TimeoutAction::of_host() } else { TimeoutAction::NONE };
        let watchdog = Watchdog::keeping(action, || arming::arm(&*port(path), bound));
        watchdog.map_err(|reason| format!("watchdog {}: {reason}", path.display()))
    }

    /// The thread is there before the device counts: nothing is left armed for want of it.
    fn keeping(
        action: TimeoutAction,
        arm: impl FnOnce() -> Result<Armed, String>,
    ) -> Result<Watchdog, String> {
        let shared = Arc::new(Shared {
            start: Instant::now(),
            well: AtomicU64::new(0),
            disarm: AtomicBool::new(false),
        });
        let (armed_in, armed) = mpsc::channel::<Armed>();
        let feeding = shared.clone();
        let thread = std::thread::Builder::new().name("watchdog".into()).spawn(move || {
            if let Ok(Armed { device, timing, .. }) = armed.recv() {
                keep(device, timing, action, &feeding);
            }
        });
        let thread = thread.map_err(|error| error.to_string())?;
        let armed = arm()?;
        let (timing, taken_over) = (armed.timing, armed.taken_over);
        // the thread waits for nothing else
        let _ = armed_in.send(armed);
        Ok(Watchdog { timing, taken_over, shared, thread })
    }

    /// All is well now.
    pub fn well(&self) {
        self.shared.well.store(self.shared.elapsed(), Ordering::Relaxed);
    }

    /// This host may go on without being watched: the node has left in order.
    pub fn disarm(self) {
        self.shared.disarm.store(true, Ordering::Relaxed);
        self.thread.thread().unpark();
        // a thread that panicked has not disarmed, and the device fires: nothing to do about it here
        let _ = self.thread.join();
    }

    /// The node has ended before it did anything on this host. The device fires only if an earlier daemon left it armed:
    /// else a host whose node is refused would be reset at each boot.
    pub fn disarm_unless_taken_over(self) {
        if !self.taken_over {
            self.disarm();
        }
    }
}

impl Shared {
    fn elapsed(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

/// Feeds the device while the last word is young enough.
fn keep(mut device: Box<dyn Device>, timing: WatchdogTiming, action: TimeoutAction, shared: &Shared) {
    let mut starving = false;
    let mut fed = shared.elapsed();
    while !shared.disarm.load(Ordering::Relaxed) {
        let age = shared.elapsed().saturating_sub(shared.well.load(Ordering::Relaxed));
        let is_well = age <= timing.stale;
        if is_well && let Err(error) = device.feed() {
            tracing::error!(%error, "the watchdog cannot be fed");
        }
        if is_well {
            fed = shared.elapsed();
        } else if starving && action.due_after(timing.device).is_some_and(|due| shared.elapsed() - fed >= due)
        {
            return action.perform(device);
        }
        if !is_well && !starving {
            action.prepare();
            tracing::error!(
                age_ms = age,
                fires_within_ms = timing.device,
                "this node is not healthy: its watchdog is not fed any more and will reset the host"
            );
        }
        starving = !is_well;
        std::thread::park_timeout(Duration::from_millis(timing.feed));
    }
    if let Err(error) = device.disarm() {
        tracing::error!(%error, "the watchdog could not be disarmed: it will reset this host");
    }
}

fn is_device(path: &Path) -> bool {
    std::fs::metadata(path).is_ok_and(|data| data.file_type().is_char_device())
}

/// A kernel watchdog, or a plain file that stands for one. What is missing in `/dev` is a driver, not a file.
fn port(path: &Path) -> Box<dyn Port> {
    match is_device(path) || path.parent() == Some(Path::new("/dev")) {
        true => Box::new(kernel::KernelPort { path: path.to_owned() }),
        false => Box::new(file::FilePort { path: path.to_owned() }),
    }
}

/// Arms a kernel watchdog and lets it starve, which resets this host: returns only if that fails. `tell` is given
/// the seconds left, each second.
///
/// # Errors
/// It cannot be opened or set, or it has not fired.
pub fn starve(path: &Path, seconds: u64, tell: &mut dyn FnMut(u64)) -> Result<(), String> {
    let is_device = std::fs::metadata(path).map_err(|error| error.to_string())?.file_type().is_char_device();
    match is_device {
        true => arming::starve(&*port(path), seconds, tell),
        false => Err("this is not a watchdog device".to_owned()),
    }
}

#[cfg(test)]
mod tests;
