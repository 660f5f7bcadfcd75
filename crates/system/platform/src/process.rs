//! Process information from `/proc`.

use std::io;
use std::os::fd::OwnedFd;
use std::sync::OnceLock;

use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, pidfd_open};

/// Of a `stat` line the name in parentheses, and the fields from the third on, which come behind it.
pub fn stat_fields(stat: &str) -> Option<(&str, Vec<&str>)> {
    let (before, after) = stat.rsplit_once(')')?;
    let (_, name) = before.split_once('(')?;
    Some((name, after.split_whitespace().collect()))
}

/// How long a process has been running.
pub fn age(pid: u32) -> Option<std::time::Duration> {
    /// `USER_HZ`.
    const TICKS: f64 = 100.0;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let started: f64 = stat_fields(&stat)?.1.get(19)?.parse().ok()?;
    let uptime: f64 = std::fs::read_to_string("/proc/uptime").ok()?.split(' ').next()?.parse().ok()?;
    std::time::Duration::try_from_secs_f64(uptime - started / TICKS).ok()
}

/// The control group in which systemd tracks a process, such as `/system.slice/a.service`. Empty if the process is gone.
pub fn control_group(pid: u32) -> String {
    let text = std::fs::read_to_string(format!("/proc/{pid}/cgroup")).unwrap_or_default();
    let of_version_1 = text.lines().find_map(|it| Some(it.split_once(":name=systemd:")?.1));
    of_version_1.or_else(|| text.lines().find_map(|it| it.strip_prefix("0::"))).unwrap_or_default().to_owned()
}

/// One process of this boot. A later one may get the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub pid: u32,
    /// Hundredths of a second since boot.
    pub started: u64,
}

impl Identity {
    /// `None` if there is no such process, or only its exit status.
    pub fn of(pid: u32) -> Option<Identity> {
        state(pid)
            .ok()
            .filter(|it| !it.is_zombie || it.threads > 1)
            .map(|it| Identity { pid, started: it.started })
    }

    /// If `/proc` cannot be read, as without free file descriptors, the process counts as alive.
    pub fn is_alive(self) -> bool {
        match state(self.pid) {
            Ok(it) => it.started == self.started && (!it.is_zombie || it.threads > 1),
            Err(error) => matches!(
                error.raw_os_error().map(Errno::from_raw_os_error),
                Some(Errno::MFILE | Errno::NFILE | Errno::NOMEM)
            ),
        }
    }

    /// Whether its first thread has exited. Another one may still be waiting for a disk.
    pub fn is_exiting(self) -> bool {
        state(self.pid).is_ok_and(|it| it.is_zombie)
    }

    /// Whether a signal has stopped it.
    pub fn is_stopped(self) -> bool {
        state(self.pid).is_ok_and(|it| it.is_stopped)
    }

    /// A descriptor that becomes readable when the process has ended. Linux has that since 5.3; without it, poll
    /// [`Identity::is_alive`].
    pub fn descriptor(self) -> Option<OwnedFd> {
        pidfd_open(Pid::from_raw(self.pid.try_into().ok()?)?, PidfdFlags::empty())
            .ok()
            .filter(|_| self.is_alive())
    }
}

struct State {
    started: u64,
    threads: u64,
    is_zombie: bool,
    is_stopped: bool,
}

fn state(pid: u32) -> io::Result<State> {
    let stat = std::fs::read(format!("/proc/{pid}/stat"))?;
    let read = |stat: &str| {
        let (_, fields) = stat_fields(stat)?;
        let (state, number) = (*fields.first()?, |at: usize| fields.get(at)?.parse().ok());
        let (is_zombie, is_stopped) = (matches!(state, "Z" | "X"), matches!(state, "T" | "t"));
        Some(State { started: number(19)?, threads: number(17)?, is_zombie, is_stopped })
    };
    read(&String::from_utf8_lossy(&stat)).ok_or(io::ErrorKind::InvalidData.into())
}

/// Milliseconds since boot. Unlike the wall clock it never jumps, and all processes share it.
pub fn boot_time() -> u64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    now.tv_sec.unsigned_abs() * 1000 + now.tv_nsec.unsigned_abs() / 1_000_000
}

/// Tells this boot from all others. Empty if the kernel does not say.
pub fn boot_id() -> &'static str {
    static ID: OnceLock<String> = OnceLock::new();
    ID.get_or_init(|| {
        std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default().trim().to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_known_by_its_start_and_is_dead_before_it_is_reaped() {
        let before = boot_time() / 10;
        let mut child = std::process::Command::new("sleep").arg("600").spawn().unwrap();
        let identity = Identity::of(child.id()).unwrap();
        assert!((before..=boot_time() / 10).contains(&identity.started) && identity.is_alive());
        assert!(!Identity { started: identity.started + 1, ..identity }.is_alive());
        child.kill().unwrap();
        while identity.is_alive() {
            std::thread::yield_now();
        }
        assert!(identity.is_exiting());
        child.wait().unwrap();
    }
}
