//! `systole service`: systemd units as services of the cluster.

mod add;
mod address;
mod files;
mod list;
mod manage;
mod remove;
mod sync;
mod test;

use std::process::ExitCode;

use commands::Effect;

use crate::format::Format;
use crate::steps::finish;

/// How long a removal waits by default, in seconds: longer than any stop timeout that `service add` sets.
pub const STOP_WAIT: u32 = 3700;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Check systemd units on all nodes, and let the cluster run them
    Add(add::Add),
    /// List the services, with their nodes, addresses and checks
    #[command(after_help = "Examples:\n  systole service list\n  systole service list --json")]
    List(Format),
    /// Move a service and its address to another node
    Move(manage::Move),
    /// Start a service on each other node in turn, and report each outage
    Test(test::Test),
    /// Stop a service, and remove it with its address, sockets and further units
    Remove(remove::Remove),
    /// Give a service another address, together with its check
    Address(address::Address),
    /// List a service's files, or add and exclude paths
    Files(files::Files),
    /// Copy this host's configuration of a service to the other nodes, test it, and reload the service
    Sync(sync::Sync),
    #[command(flatten)]
    Guard(crate::service_guard::Command),
}

impl Command {
    pub fn effect(&self) -> Effect {
        match self {
            Command::Add(_) | Command::Guard(_) => Effect::ChangesHostByPlan,
            Command::Address(_) | Command::Sync(_) | Command::Test(_) => Effect::ChangesHostByPlan,
            Command::Files(arguments) => arguments.effect(),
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
        Command::Test(arguments) => finish("service test", arguments.run()),
        Command::Remove(arguments) => finish("service remove", arguments.run()),
        Command::Address(arguments) => finish("service address", arguments.run()),
        Command::Files(arguments) => finish("service files", arguments.run()),
        Command::Sync(arguments) => finish("service sync", arguments.run()),
        Command::Guard(command) => crate::service_guard::run(command),
    }
}
