//! The daemon as its supervisor sees it: a child, or a process that an earlier supervisor has left.

use std::fs;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use platform::Paths;
use platform::process::Identity;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

/// The pause between two looks at a process where the kernel has no descriptors for them.
const PAUSE: Duration = Duration::from_millis(100);

/// A daemon whose other threads have not followed its first one within this time has a thread that waits for a disk.
const EXITING: Duration = Duration::from_millis(300);

pub(super) const EXIT_FILE: &str = "daemon.exit";

pub(super) struct Process {
    pub identity: Identity,
    descriptor: Option<OwnedFd>,
}

impl Process {
    /// Also of one that has ended already.
    pub fn of(pid: u32) -> Process {
        let identity = Identity::of(pid).unwrap_or(Identity { pid, started: 0 });
        Process { identity, descriptor: identity.descriptor() }
    }

    pub fn pid(&self) -> Option<Pid> {
        Pid::from_raw(self.identity.pid.try_into().ok()?)
    }

    pub fn signal(&self, signal: Signal) {
        // it may have ended in this moment
        let _ = self.pid().filter(|_| self.identity.is_alive()).map(|pid| kill_process(pid, signal));
    }

    fn is_gone_within(&self, wait: Duration) -> bool {
        let until = Instant::now() + wait;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            let is_gone = match (&self.descriptor, Timespec::try_from(left)) {
                (Some(it), Ok(left)) => {
                    poll(&mut [PollFd::new(it, PollFlags::IN)], Some(&left)).is_ok_and(|count| count > 0)
                }
                _ => !self.identity.is_alive(),
            };
            if is_gone || Instant::now() >= until {
                return is_gone;
            }
            if self.descriptor.is_none() {
                std::thread::sleep(left.min(PAUSE));
            }
        }
    }

    /// Whether it has ended, after waiting for that at most so long. A thread that hangs in a disk does not count.
    pub fn has_ended(&self, wait: Duration) -> bool {
        self.is_gone_within(wait)
            || self.identity.is_exiting() && (self.is_gone_within(EXITING) || self.identity.is_exiting())
    }
}

pub(super) struct Daemon {
    pub process: Process,
    /// Has its exit file and its pulse.
    pub directory: PathBuf,
    /// It is of a release before 0.4.0, which has those in the state directory.
    pub is_old: bool,
}

impl Daemon {
    pub fn started(pid: u32, paths: &Paths) -> Daemon {
        Daemon { process: Process::of(pid), directory: paths.runtime.clone(), is_old: false }
    }

    /// One that an earlier supervisor, or this one before an upgrade, has started. `known`: its id in the second case.
    pub fn find(paths: &Paths, known: Option<u32>) -> Option<Daemon> {
        let noted = fs::read_to_string(paths.pid_file()).ok().and_then(|text| text.trim().parse().ok());
        let listening = || {
            let peer =
                rustix::net::sockopt::socket_peercred(UnixStream::connect(&paths.socket).ok()?).ok()?;
            Some(peer.pid.as_raw_pid().unsigned_abs())
        };
        let pid = known
            .or(noted.filter(|pid| is_supervised(*pid)))
            .or_else(|| listening().filter(|pid| is_supervised(*pid)))?;
        let is_old = if paths.shared {
            !paths.runtime.join(crate::handover::SOCKET).exists()
        } else {
            noted != Some(pid)
        };
        let directory = if is_old { &paths.state } else { &paths.runtime };
        Some(Daemon { process: Process::of(pid), directory: directory.clone(), is_old })
    }

    /// After its end. What it has noted counts even if it had to be killed afterwards.
    pub fn status(&self) -> ExitStatus {
        let reaped = self.process.pid().and_then(|pid| waitpid(Some(pid), WaitOptions::NOHANG).ok()?);
        let noted = noted_exit(&self.directory).map(|code| code << 8);
        ExitStatus::from_raw(
            noted.or(reaped.map(|(_, status)| status.as_raw())).unwrap_or(Signal::KILL.as_raw()),
        )
    }
}

fn noted_exit(directory: &Path) -> Option<i32> {
    fs::read_to_string(directory.join(EXIT_FILE)).ok()?.trim().parse().ok()
}

/// The id in a stale file may belong to anything by now.
fn is_supervised(pid: u32) -> bool {
    let words = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    words.split(|byte| *byte == 0).any(|word| word.starts_with(b"--supervisor="))
}
