//! The remote daemon as the first process of a container (rules 4.74.4 and 4.98.5): it starts the real daemon as a child,
//! passes signals on and reaps orphans.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;

use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};
use tokio::signal::unix::{SignalKind, signal};

const ENVIRONMENT: &str = "/etc/pacemaker/pcmk-init.env";

pub(super) fn is_wanted() -> bool {
    match crate::host_setting("remote_pid1").as_deref() {
        Some("full" | "vars") => true,
        _ => std::process::id() == 1,
    }
}

/// Returns the daemon's exit code.
pub(super) async fn run() -> io::Result<i32> {
    let mut children = signal(SignalKind::child())?;
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let settings =
        change::environment::assignments(&std::fs::read_to_string(ENVIRONMENT).unwrap_or_default());
    let mut words = std::env::args_os();
    let child = Command::new(platform::program::path()?)
        .arg0(words.next().unwrap_or_default())
        .args(words)
        .envs(settings.into_iter().filter(|(name, _)| std::env::var_os(name).is_none()))
        .env("PCMK_remote_pid1", "off")
        .process_group(0)
        .spawn()?;
    let daemon = Pid::from_child(&child);
    loop {
        tokio::select! {
            _ = children.recv() => {}
            _ = terminate.recv() => kill_process(daemon, Signal::TERM)?,
            _ = interrupt.recv() => kill_process(daemon, Signal::TERM)?,
        }
        while let Some((pid, status)) = wait(WaitOptions::NOHANG)? {
            if pid == daemon {
                return Ok(status.exit_status().unwrap_or(1));
            }
        }
    }
}
