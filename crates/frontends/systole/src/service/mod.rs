//! `systole service`: systemd units as services of the cluster.

mod add;
mod list;
mod manage;

use std::process::ExitCode;
use std::time::Duration;

use commands::watch::Watch;
use commands::{Effect, Session};

use crate::format::Format;
use crate::steps::finish;

/// How long a removal waits by default, in seconds: longer than any stop timeout that `service add` sets.
pub const STOP_WAIT: u32 = 3700;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Check a systemd unit on all nodes, and let the cluster run it
    Add(add::Add),
    /// List the services, with their nodes, addresses and checks
    #[command(after_help = "Examples:\n  systole service list\n  systole service list --json")]
    List(Format),
    /// Move a service and its address to another node
    Move(manage::Move),
    /// Stop a service, and remove it with its address and sockets
    Remove(manage::Remove),
    #[command(flatten)]
    Guard(crate::service_guard::Command),
}

impl Command {
    pub fn effect(&self) -> Effect {
        match self {
            Command::Add(_) | Command::Guard(_) => Effect::ChangesHostByPlan,
            Command::List(_) => Effect::Reads,
            Command::Move(_) | Command::Remove(_) => Effect::ChangesCib,
        }
    }
}

pub fn run(command: &Command) -> ExitCode {
    match command {
        Command::Add(arguments) => finish("service add", add::add(arguments)),
        Command::List(format) => finish("service list", list::list(format)),
        Command::Move(arguments) => finish("service move", arguments.run()),
        Command::Remove(arguments) => finish("service remove", arguments.run()),
        Command::Guard(command) => crate::service_guard::run(command),
    }
}

pub fn watch(session: &mut Session, seconds: u32) -> Watch<'_> {
    Watch {
        session,
        timeout: Duration::from_secs(seconds.into()),
        say: &|line| eprintln!("{line}"),
        guard: &|_| Ok(()),
    }
}
