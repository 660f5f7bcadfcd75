//! SIGTERM and SIGINT, which a thread passes on to the daemon; and SIGUSR2, which executes the installed program.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use platform::program;
use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

use crate::agent_runs::lock;
use crate::logging;

/// Tells the supervisor of the new program which daemon to replace.
pub(super) const OLD_DAEMON: &str = "SYSTOLE_OLD_DAEMON";

#[derive(Clone, Default)]
pub(super) struct Signals {
    asked: Arc<AtomicBool>,
    target: Arc<Mutex<Option<Pid>>>,
}

impl Signals {
    pub fn start() -> io::Result<Signals> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (signals, (ready_in, ready)) = (Signals::default(), std::sync::mpsc::channel());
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
        let was_stopping = self.asked.fetch_or(is_stop, Ordering::SeqCst);
        // while this is locked, no other daemon is started
        match *lock(&self.target) {
            Some(pid) if is_stop => _ = kill_process(pid, Signal::TERM),
            Some(pid) if !was_stopping => {
                logging::flush();
                logging::stderr_line(&format!(
                    "systole daemon: cannot run the new program: {}",
                    upgrade(pid)
                ));
            }
            _ => {}
        }
    }

    /// Whether the node is to stop.
    pub fn asked(&self) -> bool {
        self.asked.load(Ordering::SeqCst)
    }

    /// The daemon that gets the signals from now on.
    pub fn forward_to(&self, daemon: Option<Pid>) {
        *lock(&self.target) = daemon;
        // asked before there was anybody to ask
        let _ = daemon.filter(|_| self.asked()).map(|pid| kill_process(pid, Signal::TERM));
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
