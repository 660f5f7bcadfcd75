//! `systole service`: systemd units as services of the cluster.

mod add;
mod address;
mod files;
mod list;
mod manage;
mod remove;
mod switch;
mod sync;
mod test;

use std::process::ExitCode;

use commands::Effect;

use crate::format::Format;
use crate::steps::finish;
pub use add::report;
pub use manage::find_service;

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
    /// Start a stopped service, and wait until it is up
    #[command(
        after_help = "Examples:\n  systole service start Website\n\nIt also enables the members that were disabled singly. Exits with 0 when the service is up, 1 if it was refused or did not start, and 124 after a timeout."
    )]
    Start(switch::Arguments),
    /// Stop a service with its addresses and storage, until it is started again
    #[command(
        after_help = "Examples:\n  systole service stop Website --dry-run\n  systole service stop Website\n\nServices that depend on it stop too. Exits with 0 when it has stopped, 1 if it was refused or did not stop, and 124 after a timeout."
    )]
    Stop(switch::Arguments),
    /// Stop a service with its addresses and storage, and start it again on the same node
    #[command(
        after_help = "Examples:\n  systole service restart Website\n\nServices that depend on it restart too, and a stopped service is started. Exits with 0 when the service is up, 1 if it was refused or did not start, and 124 after a timeout."
    )]
    Restart(switch::Arguments),
    /// Move a service and its address to another node
    Move(manage::Move),
    /// Start a service on each other node in turn, and report each outage
    Test(test::Test),
    /// Stop a service, and remove it with its address, sockets and further units
    Remove(remove::Remove),
    /// Add, remove or replace the addresses of a service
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
            Command::Start(_) | Command::Stop(_) | Command::Restart(_) => Effect::ChangesCib,
            Command::Move(_) | Command::Remove(_) => Effect::ChangesCib,
        }
    }
}

pub fn run(command: &Command) -> ExitCode {
    match command {
        Command::Add(arguments) => finish("service add", add::add(arguments)),
        Command::List(format) => finish("service list", list::list(format)),
        Command::Start(arguments) => finish("service start", arguments.start()),
        Command::Stop(arguments) => finish("service stop", arguments.stop()),
        Command::Restart(arguments) => finish("service restart", arguments.restart()),
        Command::Move(arguments) => finish("service move", arguments.run()),
        Command::Test(arguments) => finish("service test", arguments.run()),
        Command::Remove(arguments) => finish("service remove", arguments.run()),
        Command::Address(arguments) => finish("service address", arguments.run()),
        Command::Files(arguments) => finish("service files", arguments.run()),
        Command::Sync(arguments) => finish("service sync", arguments.run()),
        Command::Guard(command) => crate::service_guard::run(command),
    }
}
