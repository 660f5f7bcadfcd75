//! The watchdog of this host: a device that resets it unless it is fed, fed only while the node says that
//! all is well (rules 4.58, 4.59).
//!
//! With disks sbd feeds it, and fence devices of the agent fence_sbd are devices like any others (rule 4.60.6).

mod arming;
#[cfg(test)]
mod arming_tests;
mod device;
mod disk_loss;
#[cfg(test)]
mod double;
mod feeding;
mod file;
mod kernel;
pub mod sbd;
mod self_fencing;
pub mod start_delay;
mod timeout_action;

use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use device::Port;
pub use disk_loss::DiskLossRisk;
pub use feeding::Watchdog;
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
