//! Waits for the end of a process: by its descriptor, or by polling where the kernel has none (before Linux 5.3).

use std::io;
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

use platform::process::Identity;
use rustix::process::{Pid, PidfdFlags, Signal, WaitId, WaitIdOptions, WaitIdStatus, WaitOptions};
use tokio::io::unix::AsyncFd;

/// The pause between two polls is a tenth of the wait so far, within these limits.
const SHORTEST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// Ends when `look` finds something, which it is expected to do once the descriptor is readable.
async fn wait<T>(descriptor: Option<OwnedFd>, mut look: impl FnMut() -> Option<T>) -> T {
    // SAFETY: an OwnedFd names the same open descriptor for its whole life
    if let Some(Ok(descriptor)) = descriptor.map(|it| unsafe { AsyncFd::register(it) }) {
        let _ = descriptor.readable().await;
    }
    let began = Instant::now();
    loop {
        // also after the descriptor: a tracer such as `strace -f` gets the status first
        if let Some(found) = look() {
            return found;
        }
        tokio::time::sleep((began.elapsed() / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE)).await;
    }
}

/// Waits for the end of a process that need not be our child.
pub async fn end_of(process: Identity) {
    wait(process.descriptor(), || (!process.is_alive()).then_some(())).await;
}

/// Waits for the end of our child, and reaps it.
fn status_of(pid: Pid) -> impl Future<Output = io::Result<WaitIdStatus>> {
    let look =
        move || rustix::process::waitid(WaitId::Pid(pid), WaitIdOptions::EXITED | WaitIdOptions::NOHANG);
    wait(rustix::process::pidfd_open(pid, PidfdFlags::empty()).ok(), move || {
        look().map_err(io::Error::from).transpose()
    })
}

/// A child that does not outlive this.
pub(super) struct Child {
    pub pid: u32,
    /// Whether its whole group is killed with it.
    group: bool,
    is_reaped: bool,
}

impl Child {
    pub fn new(pid: u32, group: bool) -> Child {
        Child { pid, group, is_reaped: false }
    }

    pub async fn ended(&mut self) -> io::Result<WaitIdStatus> {
        let status = status_of(checked(self.pid).ok_or(io::ErrorKind::InvalidInput)?).await;
        self.is_reaped = true;
        status
    }
}

impl Drop for Child {
    /// Nobody waits for it any more: its group must not live on, and its end must still be taken.
    fn drop(&mut self) {
        let Some(pid) = checked(self.pid).filter(|_| !self.is_reaped) else { return };
        kill(self.pid, self.group);
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn(status_of(pid))),
            // on the thread that has spawned it
            Err(_) => drop(rustix::process::waitpid(Some(pid), WaitOptions::empty())),
        }
    }
}

/// As the kernel takes it; 0 stands for no process.
pub(super) fn checked(pid: u32) -> Option<Pid> {
    i32::try_from(pid).ok().and_then(Pid::from_raw)
}

/// Sends SIGKILL to a process or to the group that it leads.
pub fn kill(pid: u32, group: bool) {
    let Some(pid) = checked(pid) else { return };
    // it may be gone already
    let _ = if group {
        rustix::process::kill_process_group(pid, Signal::KILL)
    } else {
        rustix::process::kill_process(pid, Signal::KILL)
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_end_is_noticed_without_a_descriptor() {
        let mut child = std::process::Command::new("sleep").arg("0.1").spawn().unwrap();
        let identity = Identity::of(child.id()).unwrap();
        wait(None, || (!identity.is_alive()).then_some(())).await;
        assert!(child.try_wait().unwrap().is_some());
    }
}
