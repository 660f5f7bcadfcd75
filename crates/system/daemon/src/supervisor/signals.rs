//! SIGTERM and SIGINT, which a thread passes on to the daemon; and SIGUSR2, which executes the installed program.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};

use platform::program;
use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

use crate::agent_runs::lock;
use crate::logging;

/// Tells the supervisor of the new program which daemon to replace.
pub(super) const OLD_DAEMON: &str = "SYSTOLE_OLD_DAEMON";

#[derive(Clone, Default)]
pub(super) struct Signals(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The node was asked to stop.
    is_asked: bool,
    target: Option<Pid>,
    /// A request to stop is kept from the target, which it would kill.
    is_held: bool,
}

impl State {
    fn forward(&self) {
        // it may have ended in this moment
        let _ =
            self.target.filter(|_| self.is_asked && !self.is_held).map(|pid| kill_process(pid, Signal::TERM));
    }
}

impl Signals {
    /// `is_asked`: the request to stop has come already.
    pub fn start(is_asked: bool) -> io::Result<Signals> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (signals, (ready_in, ready)) = (Signals::default(), std::sync::mpsc::channel());
        lock(&signals.0).is_asked = is_asked;
        let own = signals.clone();
        std::thread::Builder::new().name("signals".to_owned()).spawn(move || {
            runtime.block_on(async move {
                let streams = [SignalKind::terminate(), SignalKind::interrupt(), SignalKind::user_defined2()].map(signal);
                let _ = ready_in.send(());
                let [Ok(mut term), Ok(mut int), Ok(mut usr2)] = streams else { return };
                loop {
                    own.take(tokio::select! { biased; _ = term.recv() => true, _ = int.recv() => true, _ = usr2.recv() => false });
                }
            });
        })?;
        let _ = ready.recv();
        Ok(signals)
    }

    fn take(&self, is_stop: bool) {
        // while this is locked, no other daemon is started
        let mut state = lock(&self.0);
        if is_stop {
            // only once: during an upgrade, a second signal would end a daemon before 0.6.0 with its resources running
            if !std::mem::replace(&mut state.is_asked, true) {
                state.forward();
            }
        } else if let Some(pid) = state.target.filter(|_| !state.is_asked) {
            logging::flush();
            logging::stderr_line(
                logging::Priority::Error,
                &format!("systole daemon: cannot run the new program: {}", upgrade(pid)),
            );
        }
    }

    /// Whether the node is to stop.
    pub fn asked(&self) -> bool {
        lock(&self.0).is_asked
    }

    /// The daemon that gets the signals from now on. `is_held`: a request to stop waits for [`release`](Self::release).
    pub fn forward_to(&self, daemon: Option<Pid>, is_held: bool) {
        let mut state = lock(&self.0);
        (state.target, state.is_held) = (daemon, is_held);
        // asked before there was anybody to ask
        state.forward();
    }

    /// False if requests were not being held.
    pub fn release(&self) -> bool {
        let mut state = lock(&self.0);
        let was_held = std::mem::take(&mut state.is_held);
        if was_held {
            state.forward();
        }
        was_held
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
