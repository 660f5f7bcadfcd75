//! `systole database`: a replicated PostgreSQL (`docs/guides/postgresql.md`). The agent's package does the work on each host.

mod add;
mod address;
mod hosts;
mod mirror;
mod password;
mod progress;
mod rebuild;
mod remove;
mod status;
mod survey;
mod switchover;

use std::process::ExitCode;

use change::Configuration;
use commands::service::databases;
use commands::watch::Snapshot;
use commands::{Effect, Problem, exit};
use postgresql_types::Database;

use crate::format::Format;
use crate::steps::{finish, refusal, unchanged};
pub use switchover::switch_over;

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Turn this host's PostgreSQL server into a replicated one
    Add(add::Add),
    /// Show each copy's role and lag, and whether a failover is possible
    #[command(after_help = "Examples:\n  systole database status\n  systole database status --json")]
    Status(Format),
    /// Rename a standby's data directory, and copy the primary's
    Rebuild(rebuild::Rebuild),
    /// Give the agent's role a new password on all members
    RotatePassword(password::RotatePassword),
    /// Have the standbys mirror the primary's ALTER SYSTEM
    MirrorSettings(mirror::MirrorSettings),
    /// Make one copy a plain server again, and retire the others
    Remove(remove::Remove),
}

impl Command {
    pub fn effect(&self) -> Effect {
        if matches!(self, Command::Status(_)) { Effect::Reads } else { Effect::ChangesHostByPlan }
    }
}

pub fn run(command: &Command) -> ExitCode {
    match command {
        Command::Add(arguments) => finish("database add", arguments.run()),
        Command::Status(format) => finish("database status", status::show(format)),
        Command::Rebuild(arguments) => finish("database rebuild", arguments.run()),
        Command::RotatePassword(arguments) => finish("database rotate-password", arguments.run()),
        Command::MirrorSettings(arguments) => finish("database mirror-settings", arguments.run()),
        Command::Remove(arguments) => finish("database remove", arguments.run()),
    }
}

/// The database with this name, or the only one.
fn find(configuration: &Configuration, name: Option<&str>) -> Result<Database, Problem> {
    let all = databases(configuration);
    let names = Vec::from_iter(all.iter().map(|it| configuration.id(*it))).join(", ");
    let meant =
        Vec::from_iter(all.iter().filter(|it| name.is_none_or(|name| name == configuration.id(**it))));
    match (&meant[..], name) {
        ([one], _) => {
            Database::of_parameters(configuration.id(**one), |it| configuration.parameter(**one, it))
                .map_err(|text| refusal(format!("{}: {text}", configuration.id(**one))))
        }
        ([], Some(name)) if !all.is_empty() => {
            Err(Problem::new(exit::NO_SUCH, format!("there is no database '{name}', only {names}")))
        }
        ([], _) => Err(Problem::new(
            exit::NO_SUCH,
            "there is no replicated database: 'systole database add' makes one",
        )),
        _ => Err(Problem::new(exit::USAGE, format!("choose one of {names} with --name"))),
    }
}

fn check_member(database: &Database, node: &str) -> Result<(), Problem> {
    let text = || {
        format!(
            "'{node}' has no copy of {}: its members are {}",
            database.resource,
            database.names().join(", ")
        )
    };
    database.member(node).map(drop).ok_or_else(|| Problem::new(exit::NO_SUCH, text()))
}

fn service<'s>(now: &'s Snapshot, database: &Database) -> Option<&'s view::health::Service> {
    now.survey.services.iter().map(|it| &it.service).find(|it| it.id == database.resource)
}

fn clone_of(now: &Snapshot, database: &Database) -> String {
    service(now, database).map_or(&database.resource, |it| &it.top).clone()
}

/// The node of the primary, for a command that needs one.
fn primary(now: &Snapshot, database: &Database) -> Result<String, Problem> {
    let id = &database.resource;
    let found = state(now, database)?.primary().map(|it| it.node.clone());
    found.ok_or_else(|| {
        unchanged(refusal(format!("{id} has no primary: 'systole database status' shows why")))
    })
}

/// What the agents report.
fn state<'s>(
    now: &'s Snapshot,
    database: &Database,
) -> Result<&'s view::health::database::Database, Problem> {
    let found = service(now, database).and_then(|it| it.database.as_ref());
    found.ok_or_else(|| refusal(format!("{} has been removed meanwhile", database.resource)))
}
