//! Keeps a node's daemon alive: two processes look after each other.
//!
//! The **supervisor** is what the administrator or systemd starts. It starts the **daemon** proper as its
//! child, and starts it again at once when it dies, so that the node is back before its peers give it up. One that
//! hangs it kills first. If the supervisor dies, the daemon goes on and starts another one (under systemd that is
//! systemd's part); a new supervisor takes over the daemon that it finds. Resources never notice any of it.
//!
//! After an upgrade, SIGUSR2 makes the supervisor execute the new program, which then replaces the daemon. The process id
//! stays, so systemd sees neither a failure nor a restart.
//!
//! ```text
//! supervisor.lock   held by the supervisor
//! daemon.pid        process of the daemon
//! daemon.exit       the daemon's last word, for a supervisor that is not its parent
//! ```

use std::fs::{self, File};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use platform::program;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, Signal, WaitOptions, kill_process, pidfd_open, waitpid};

use crate::pulse::{self, Pulse};
use crate::{DaemonError, PanicAction, end};

/// A daemon that lived shorter than this is started again with a pause that grows to the longest.
const LIVED: Duration = Duration::from_secs(10);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// Codes with which a daemon ends for good (rules 4.34.5 and 4.38.3): left as told, stay down, brought its host down.
const FINAL: [i32; 3] = [0, 100, PANICKED];

/// It brought its host down, or could not (rule 4.58.3).
const PANICKED: i32 = 101;

/// Tells the supervisor of the new program which daemon to replace.
const OLD_DAEMON: &str = "SYSTOLE_OLD_DAEMON";

/// What the supervisor needs to know.
#[derive(Debug, Clone)]
pub struct Supervision {
    /// The node's state directory.
    pub state: PathBuf,
    /// The daemon's arguments; the program is this one.
    pub arguments: Vec<String>,
    /// `PCMK_fail_fast`: a daemon that dies is not started again, and its host is brought down (rule 4.38.2).
    pub fail_fast: Option<PanicAction>,
}

impl Supervision {
    fn file(&self, name: &str) -> PathBuf {
        self.state.join(name)
    }

    fn fail(&self, name: &str) -> impl FnOnce(io::Error) -> DaemonError + use<> {
        let path = if name.is_empty() { self.state.clone() } else { self.file(name) };
        move |source| DaemonError::File { path, source }
    }

    /// Runs until the daemon ends for good. Gives its exit code.
    pub fn run(&self) -> Result<i32, DaemonError> {
        program::take_name();
        // before an upgrade takes it away
        program::path().map_err(self.fail("program"))?;
        crate::directories::restrict_umask();
        crate::directories::create(&self.state, platform::Access::OPEN).map_err(self.fail(""))?;
        let _lock = self.lock()?;
        let signals = Signals::block().map_err(self.fail("signals"))?;
        if let Some(code) = self.end_old_daemon() {
            return Ok(code);
        }
        let mut pause = Duration::ZERO;
        loop {
            let begun = Instant::now();
            let ended = self.one_life(&signals)?;
            if let Some(code) = last_word(ended, signals.asked()) {
                return Ok(code);
            }
            if let Some(action) = self.fail_fast {
                eprintln!("systole daemon: {}: PCMK_fail_fast: bringing this host down", describe(ended));
                end::panic(action, &self.state);
                return Ok(PANICKED);
            }
            if begun.elapsed() >= LIVED {
                pause = Duration::ZERO;
            }
            eprintln!("systole daemon: {}: restarting it", describe(ended));
            std::thread::sleep(pause);
            if signals.asked() {
                return Ok(0);
            }
            pause = (pause * 2).clamp(Duration::from_millis(50), LONGEST_PAUSE);
        }
    }

    /// Ends the daemon from before an upgrade, without stopping its resources. Gives its exit code if it had just ended for good.
    fn end_old_daemon(&self) -> Option<i32> {
        let pid = Pid::from_raw(std::env::var(OLD_DAEMON).ok()?.parse().ok()?)?;
        if let Some(handle) = pidfd_open(pid, PidfdFlags::empty()).ok().filter(|_| is_supervised(pid)) {
            eprintln!("systole daemon: handing over to release {}", env!("CARGO_PKG_VERSION"));
            let _ = kill_process(pid, Signal::KILL);
            await_end(&handle);
        }
        // it is not a child if it was taken over from an earlier supervisor
        let _ = waitpid(Some(pid), WaitOptions::NOHANG);
        self.noted_exit().filter(|code| FINAL.contains(code))
    }

    fn noted_exit(&self) -> Option<i32> {
        fs::read_to_string(self.file("daemon.exit")).ok()?.trim().parse().ok()
    }

    fn lock(&self) -> Result<File, DaemonError> {
        let path = self.file("supervisor.lock");
        let options = || File::options().read(true).write(true).create(true).truncate(false).open(&path);
        let file = options().map_err(self.fail("supervisor.lock"))?;
        let lock = rustix::fs::FlockOperation::NonBlockingLockExclusive;
        // the predecessor may be about to vanish
        for _ in 0..50 {
            if rustix::fs::flock(&file, lock).is_ok() {
                // for messages only: a full disk keeps no node out
                let _ = fs::write(&path, std::process::id().to_string());
                return Ok(file);
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        let pid = fs::read_to_string(&path).unwrap_or_default();
        Err(DaemonError::AlreadyRunning { pid })
    }

    /// Takes over the daemon that runs, or starts one, and waits for its end.
    fn one_life(&self, signals: &Signals) -> Result<ExitStatus, DaemonError> {
        if let Some((pid, handle)) = self.living() {
            signals.forward_until_end(pid, &handle, &self.state);
            let code = self.noted_exit();
            return Ok(code.map_or(ExitStatus::from_raw(9), |code| ExitStatus::from_raw(code << 8)));
        }
        let _ = fs::remove_file(self.file("daemon.exit"));
        let mut child = self.start().map_err(self.fail("daemon"))?;
        let pid = Pid::from_child(&child);
        if let Ok(handle) = pidfd_open(pid, PidfdFlags::empty()) {
            signals.forward_until_end(pid, &handle, &self.state);
        }
        child.wait().map_err(self.fail("daemon"))
    }

    fn start(&self) -> io::Result<Child> {
        let mut command = program::again()?;
        command.args(&self.arguments).arg(format!("--supervisor={}", std::process::id()));
        // the signals that this process keeps to itself must reach the daemon
        command.stdin(Stdio::null()).env_remove(OLD_DAEMON);
        Signals::unblock_in(&mut command);
        command.spawn()
    }

    /// A daemon of this node that an earlier supervisor left.
    fn living(&self) -> Option<(Pid, OwnedFd)> {
        let pid: i32 = fs::read_to_string(self.file("daemon.pid")).ok()?.trim().parse().ok()?;
        let pid = Pid::from_raw(pid)?;
        let handle = pidfd_open(pid, PidfdFlags::empty()).ok()?;
        is_supervised(pid).then_some((pid, handle))
    }
}

/// The id in a stale file may belong to anything by now.
fn is_supervised(pid: Pid) -> bool {
    let words = fs::read(format!("/proc/{}/cmdline", pid.as_raw_nonzero())).unwrap_or_default();
    words.split(|byte| *byte == 0).any(|word| word.starts_with(b"--supervisor="))
}

/// The supervisor's own exit code, unless the daemon is to be started again. `asked`: both were told to end.
fn last_word(ended: ExitStatus, asked: bool) -> Option<i32> {
    match (ended.code(), ended.signal()) {
        (Some(code), _) => (asked || FINAL.contains(&code)).then_some(code),
        // one that still waits for Corosync has nothing to do before its end, and leaves it to the signal
        (None, Some(signal)) if signal == Signal::TERM.as_raw() => asked.then_some(0),
        // as a shell would say it
        (None, signal) => asked.then(|| 128 + signal.unwrap_or(0)),
    }
}

fn describe(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("the daemon exited with code {code}"),
        (None, Some(signal)) => format!("the daemon was killed by signal {signal}"),
        (None, None) => "the daemon exited".to_owned(),
    }
}

/// Executes the installed program in this process. Returns only if that fails.
fn upgrade(daemon: Pid) -> io::Error {
    let mut words = std::env::args_os();
    let name = PathBuf::from(words.next().unwrap_or_default());
    // monitoring looks for the process name `pacemakerd`, which comes from the link
    let file = if name.is_absolute() { name.clone() } else { program::path().unwrap_or_default() };
    Command::new(file).arg0(name).args(words).env(OLD_DAEMON, daemon.as_raw_nonzero().to_string()).exec()
}

/// SIGTERM and SIGINT, taken by a thread and passed on to the daemon; and SIGUSR2.
struct Signals {
    asked: Arc<AtomicBool>,
    target: Arc<std::sync::Mutex<Option<Pid>>>,
}

impl Signals {
    fn block() -> io::Result<Signals> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (asked, target) = (Arc::<AtomicBool>::default(), Arc::<std::sync::Mutex<Option<Pid>>>::default());
        let (noted, to) = (asked.clone(), target.clone());
        let (ready_in, ready) = std::sync::mpsc::channel();
        std::thread::Builder::new().name("signals".to_owned()).spawn(move || {
            runtime.block_on(async move {
                use tokio::signal::unix::{SignalKind, signal};
                let streams = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::user_defined2()].map(signal);
                let _ = ready_in.send(());
                let [Ok(mut term), Ok(mut int), Ok(mut usr2)] = streams else { return };
                loop {
                    let is_stop = tokio::select! { biased; _ = term.recv() => true, _ = int.recv() => true, _ = usr2.recv() => false };
                    let was_stopping = noted.fetch_or(is_stop, Ordering::SeqCst);
                    // while this is locked, no other daemon is started
                    let daemon = to.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
                    match *daemon {
                        Some(pid) if is_stop => _ = kill_process(pid, Signal::TERM),
                        Some(pid) if !was_stopping => {
                            let error = upgrade(pid);
                            eprintln!("systole daemon: cannot run the new program: {error}");
                        }
                        _ => {}
                    }
                }
            });
        })?;
        let _ = ready.recv();
        Ok(Signals { asked, target })
    }

    /// A terminal's Ctrl-C must reach the daemon once and not twice.
    fn unblock_in(command: &mut Command) {
        command.process_group(0);
    }

    fn asked(&self) -> bool {
        self.asked.load(Ordering::SeqCst)
    }

    /// Until then a daemon that hangs is ended.
    fn forward_until_end(&self, pid: Pid, handle: &OwnedFd, state: &Path) {
        *self.target.lock().unwrap_or_else(std::sync::PoisonError::into_inner) = Some(pid);
        if self.asked() {
            // asked before there was anybody to ask
            let _ = kill_process(pid, Signal::TERM);
        }
        end_if_it_hangs(pid, handle, state);
        await_end(handle);
        *self.target.lock().unwrap_or_else(std::sync::PoisonError::into_inner) = None;
    }
}

fn await_end(handle: &OwnedFd) {
    while !has_ended(handle, None) {}
}

/// Whether the process has ended, after waiting for it at most so long.
fn has_ended(handle: &OwnedFd, wait: Option<Duration>) -> bool {
    let wait = wait.and_then(|wait| Timespec::try_from(wait).ok());
    let mut list = [PollFd::new(handle, PollFlags::IN)];
    matches!(poll(&mut list, wait.as_ref()), Ok(count) if count > 0)
}

/// Returns when the daemon has ended, or has been ended because it hung (rule 4.38.4).
fn end_if_it_hangs(pid: Pid, handle: &OwnedFd, state: &Path) {
    let mut pulse = Pulse::of(pid.as_raw_nonzero().get().unsigned_abs(), state);
    // a question that is not answered takes its time itself
    while !has_ended(handle, Some(if pulse.is_felt() { pulse::PAUSE } else { Duration::ZERO })) {
        if let Err(reason) = pulse.feel() {
            eprintln!("systole daemon: {reason}: killing it");
            let _ = kill_process(pid, Signal::KILL);
            return;
        }
    }
}

/// The daemon's part: writes down how it ended, for a supervisor that is not its parent.
pub(crate) fn note_end(state: &Path, code: i32) {
    let _ = fs::write(state.join("daemon.exit"), code.to_string());
}

/// The daemon's part: starts another supervisor when the present one dies. Under systemd it is systemd that
/// does so.
pub fn watch_supervisor(supervisor: u32, arguments: Vec<String>) {
    if std::env::var_os("INVOCATION_ID").is_some() {
        return;
    }
    let work = move || {
        let pid = i32::try_from(supervisor).ok().and_then(Pid::from_raw);
        if let Some(handle) = pid.and_then(|pid| pidfd_open(pid, PidfdFlags::empty()).ok()) {
            await_end(&handle);
        }
        loop {
            let started = program::again().and_then(|mut command| {
                command.args(&arguments).stdin(Stdio::null());
                Signals::unblock_in(&mut command);
                command.spawn()
            });
            match started {
                Ok(mut child) => drop(child.wait()),
                Err(error) => tracing::error!(%error, "cannot start a new supervisor"),
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    };
    if let Err(error) = std::thread::Builder::new().name("supervisor-watch".to_owned()).spawn(work) {
        tracing::error!(%error, "cannot monitor the supervisor");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_was_asked_to_end_is_not_started_again_however_it_ended() {
        let exit = |code: i32| ExitStatus::from_raw(code << 8);
        let signal = ExitStatus::from_raw;
        let asked = [exit(0), exit(1), exit(100), signal(15), signal(11)].map(|ended| last_word(ended, true));
        assert_eq!(asked, [Some(0), Some(1), Some(100), Some(0), Some(139)]);
        let alone =
            [exit(0), exit(1), exit(100), signal(15), signal(11)].map(|ended| last_word(ended, false));
        assert_eq!(alone, [Some(0), None, Some(100), None, None]);
    }
}
