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
//! A request to stop outlives the daemon: if that ends without having left the cluster, a successor joins and leaves. It outlives the
//! supervisor too: systemd restarts nothing during a stop, so the unit then runs one with [`Supervision::finishes_stop`].
//!
//! The supervisor writes only to `/run`, and logs through a queue, so that no disk holds it up:
//!
//! ```text
//! supervisor.lock   held by the supervisor
//! daemon.pid        process of the daemon
//! daemon.exit       the daemon's last word, for a supervisor that is not its parent
//! supervised        touched while the daemon runs; tools wait for its successor while this is fresh
//! ```

mod process;
mod signals;
mod upgrade;

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use platform::{Paths, program};
use rustix::fs::{FlockOperation, flock};
use rustix::process::{Signal, WaitOptions};

use self::process::{Daemon, EXIT_FILE, Process};
use self::signals::{OLD_DAEMON, Signals};
use self::upgrade::{Progress, Upgrade};
use crate::logging::{self, Priority, stderr_line};
use crate::pulse::Pulse;
use crate::{DaemonError, PanicAction, checkpoint, end, handover};

/// A daemon that lived shorter than this is started again with a pause that grows to the longest.
const LIVED: Duration = Duration::from_secs(10);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

/// How long a request to stop waits for a restarted daemon to connect to Corosync.
const CONNECTING: Duration = Duration::from_secs(5);

/// The time for a daemon to answer a request to leave.
const ANSWER_TIME: Duration = Duration::from_secs(1);

/// So many daemons are started to complete a request to stop.
const MOST_STARTS_TO_LEAVE: u32 = 3;

/// Codes with which a daemon ends for good (rules 4.34.5 and 4.38.3): left as told, stay down, brought its host down.
pub(crate) const FINAL: [i32; 3] = [0, 100, PANICKED];

/// It brought its host down, or could not (rule 4.58.3).
const PANICKED: i32 = 101;

/// Set for a daemon that is started only to complete a stop. The signal comes later, and it might start resources before that.
pub(crate) const LEAVING: &str = "SYSTOLE_LEAVING";

const LOCK_FILE: &str = "supervisor.lock";

/// Why a daemon has ended, as far as the supervisor had a part in it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cause {
    Upgrade,
    /// It was to leave the cluster, and has not connected in time.
    NoConnection,
    Other,
}

/// What the supervisor needs to know.
#[derive(Debug, Clone)]
pub struct Supervision {
    pub paths: Paths,
    /// The daemon's arguments; the program is this one.
    pub arguments: Vec<String>,
    /// `PCMK_fail_fast`: a daemon that dies is not started again, and its host is brought down (rule 4.38.2).
    pub fail_fast: Option<PanicAction>,
    /// The node is to stop, and an earlier supervisor has died before it had left (rule 4.34.7).
    pub finishes_stop: bool,
}

impl Supervision {
    fn fail(&self, name: &str) -> impl FnOnce(io::Error) -> DaemonError + use<> {
        let path = if name.is_empty() { self.paths.runtime.clone() } else { self.paths.runtime.join(name) };
        move |source| DaemonError::File { path, source }
    }

    /// Runs until the daemon ends for good. Gives its exit code.
    pub fn run(&self) -> Result<i32, DaemonError> {
        program::take_name();
        // before an upgrade takes it away
        program::path().map_err(self.fail("program"))?;
        crate::directories::restrict_umask();
        crate::directories::create(&self.paths.runtime, platform::Access::OPEN).map_err(self.fail(""))?;
        let _locks = self.lock()?;
        let signals = Signals::start(self.finishes_stop).map_err(self.fail("signals"))?;
        // starts the log's thread while there are process ids
        logging::flush();
        let code = self.supervise(&signals);
        let _ = fs::remove_file(client::supervision_mark(&self.paths.socket));
        logging::flush();
        Ok(code)
    }

    fn supervise(&self, signals: &Signals) -> i32 {
        let old = std::env::var(OLD_DAEMON).ok().and_then(|pid| pid.parse().ok());
        let mut found = Daemon::find(&self.paths, old);
        found.iter().for_each(|daemon| upgrade::release(&self.paths, daemon));
        if self.finishes_stop {
            if found.is_none() && !checkpoint::is_unfinished(&self.paths.running) {
                return 0;
            }
            stderr_line(
                Priority::Warning,
                "systole daemon: the supervisor has died during a stop: finishing the stop",
            );
        }
        let mut upgrade = old.map(|pid| Upgrade::begin(&self.paths, pid));
        let (mut pause, mut starts_to_leave) = (Duration::ZERO, 0);
        loop {
            starts_to_leave += u32::from(signals.asked());
            let is_successor = checkpoint::is_unfinished(&self.paths.running);
            let must_leave =
                || checkpoint::is_unfinished(&self.paths.running) && starts_to_leave < MOST_STARTS_TO_LEAVE;
            let begun = Instant::now();
            let may_be_leaving = self.finishes_stop && found.is_some();
            let problem = match found.take().map_or_else(|| self.start(signals.asked()), Ok) {
                Ok(daemon) => {
                    signals.forward_to(daemon.process.pid(), is_successor || may_be_leaving);
                    let cause = self.watch(&daemon, upgrade.take(), signals, may_be_leaving);
                    signals.forward_to(None, false);
                    let ended = daemon.status();
                    let is_replaced = cause == Cause::Upgrade || ended.code() == Some(handover::EXIT_CODE);
                    let goes_on =
                        is_replaced || cause == Cause::Other && self.fail_fast.is_none() && must_leave();
                    // a stop that came too late for the old daemon goes to the new one
                    if let Some(code) = last_word(ended, signals.asked() && !goes_on) {
                        return code;
                    }
                    if is_replaced {
                        continue;
                    }
                    if let Some(action) = self.fail_fast {
                        stderr_line(
                            Priority::Critical,
                            &format!(
                                "systole daemon: {}: PCMK_fail_fast: bringing this host down",
                                describe(ended)
                            ),
                        );
                        logging::flush();
                        end::panic(action, &self.paths.state);
                        return PANICKED;
                    }
                    describe(ended)
                }
                Err(error) => format!("the daemon cannot be started: {error}"),
            };
            if begun.elapsed() >= LIVED {
                pause = Duration::ZERO;
            }
            stderr_line(Priority::Error, &format!("systole daemon: {problem}: restarting it"));
            std::thread::sleep(if signals.asked() { Duration::ZERO } else { pause });
            if signals.asked() && !must_leave() {
                return 0;
            }
            pause = (pause * 2).clamp(Duration::from_millis(50), LONGEST_PAUSE);
        }
    }

    /// Also takes the lock of releases before 0.4.0, if their file is there.
    fn lock(&self) -> Result<Vec<File>, DaemonError> {
        let (path, old_path) = (self.paths.runtime.join(LOCK_FILE), self.paths.state.join(LOCK_FILE));
        let own = File::options().read(true).write(true).create(true).truncate(false).open(&path);
        let mut files = vec![(own.map_err(self.fail(LOCK_FILE))?, &path)];
        files.extend(File::open(&old_path).ok().filter(|_| old_path != path).map(|file| (file, &old_path)));
        for (file, path) in &files {
            // the predecessor may be about to vanish
            let is_taken = (0..50).any(|_| {
                flock(file, FlockOperation::NonBlockingLockExclusive)
                    .map_err(|_| std::thread::sleep(Duration::from_millis(10)))
                    .is_ok()
            });
            if !is_taken {
                return Err(DaemonError::AlreadyRunning {
                    pid: fs::read_to_string(path).unwrap_or_default(),
                });
            }
        }
        // for messages only: a full disk keeps no node out
        let _ = fs::write(&path, std::process::id().to_string());
        Ok(files.into_iter().map(|(file, _)| file).collect())
    }

    fn start(&self, is_leaving: bool) -> io::Result<Daemon> {
        // predecessors that had to wait for a disk
        while let Ok(Some(_)) = rustix::process::wait(WaitOptions::NOHANG) {}
        let _ = fs::remove_file(self.paths.runtime.join(EXIT_FILE));
        let mut arguments = self.arguments.clone();
        arguments.push(format!("--supervisor={}", std::process::id()));
        let daemon = command(&arguments)?.envs(is_leaving.then_some((LEAVING, "1"))).spawn()?;
        Ok(Daemon::started(daemon.id(), &self.paths))
    }

    /// Until the daemon has ended, or has been killed because it hung (rule 4.38.4). `may_be_leaving`: it may have had a SIGTERM
    /// already, and a second one would end a daemon before 0.6.0 with its resources running.
    fn watch(
        &self,
        daemon: &Daemon,
        mut upgrade: Option<Upgrade<'_>>,
        signals: &Signals,
        may_be_leaving: bool,
    ) -> Cause {
        let mut pulse = Pulse::of(daemon.process.identity.pid, &daemon.directory);
        let (mut pause, mut cause) = (Duration::ZERO, Cause::Other);
        let (begun, mut has_connected, mut has_agreed) = (Instant::now(), false, false);
        while !daemon.process.has_ended(pause) {
            match upgrade.as_mut().filter(|_| !signals.asked()).map(|it| it.advance(daemon)) {
                Some(Progress::Waiting) => {}
                Some(Progress::Done) => (upgrade, cause) = (None, Cause::Upgrade),
                Some(Progress::GivenUp) | None => upgrade = None,
            }
            if let Err(reason) = pulse.feel() {
                stderr_line(Priority::Error, &format!("systole daemon: {reason}: killing it"));
                daemon.process.signal(Signal::KILL);
                while !daemon.process.has_ended(upgrade::PAUSE) {}
            }
            if pulse.is_listening() {
                mark_supervised(&self.paths);
                has_connected = true;
            }
            if pulse.has_answered() && may_be_leaving {
                has_agreed = has_agreed || ask_to_leave(&self.paths).is_ok();
            } else if pulse.has_answered() {
                signals.release();
            } else if !has_connected && begun.elapsed() > CONNECTING && signals.asked() && signals.release() {
                stderr_line(
                    Priority::Error,
                    "systole daemon: no connection to the cluster: stopping without leaving it, so resources may still run",
                );
                cause = Cause::NoConnection;
            }
            pause = if upgrade.is_some() { pulse.pause().min(upgrade::PAUSE) } else { pulse.pause() };
        }
        cause
    }
}

/// In all releases, this changes nothing for a daemon that is leaving.
fn ask_to_leave(paths: &Paths) -> client::Result<api::Done> {
    let mut client = client::Client::connect_once(&paths.socket)?;
    client.set_timeout(ANSWER_TIME);
    client.operate(&api::Operation::Shutdown { now: false })
}

/// Without the mark, tools fail during a restart instead of waiting.
fn mark_supervised(paths: &Paths) {
    let file = File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .mode(0o600)
        .open(client::supervision_mark(&paths.socket));
    let _ = file.and_then(|file| file.set_modified(std::time::SystemTime::now()));
}

/// This program again. A terminal's Ctrl-C must reach the daemon once and not twice, so it gets a group of its own.
fn command(arguments: &[String]) -> io::Result<Command> {
    let mut command = program::again()?;
    command.args(arguments).stdin(Stdio::null()).env_remove(OLD_DAEMON).process_group(0);
    Ok(command)
}

/// The supervisor's own exit code, unless the daemon is to be started again. `asked`: both were told to end, and no successor has to
/// leave the cluster.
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

/// The daemon's part: writes down how it ended, for a supervisor that is not its parent.
pub(crate) fn note_end(paths: &Paths, code: i32) {
    let _ = fs::write(paths.runtime.join(EXIT_FILE), code.to_string());
}

/// The daemon's part: starts another supervisor when the present one dies. Under systemd it is systemd that
/// does so.
pub fn watch_supervisor(supervisor: u32, arguments: Vec<String>) {
    if std::env::var_os("INVOCATION_ID").is_some() {
        return;
    }
    let work = move || {
        let first = Process::of(supervisor);
        while !first.has_ended(Duration::from_secs(3600)) {}
        loop {
            match command(&arguments).and_then(|mut it| it.spawn()) {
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
