//! `systole disk`: a shared or replicated disk that moves with its service (`docs/guides/disk.md`). `host::disk` does the work on
//! each host.

mod add;
mod edits;
mod grow;
mod hosts;
mod promote;
mod rebuild;
mod remove;
mod status;
mod waits;

use std::process::ExitCode;

use change::disks::{Job, Mark};
use commands::watch::{Snapshot, Watch};
use commands::{Effect, Problem, Session, exit};
use host::disk::{Disk, Layout, State};

use crate::format::Format;
use crate::steps::{finish, refusal, unchanged};

#[derive(Debug, clap::Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Format a blank disk, and move a service's data to it
    Add(add::Add),
    /// Show each disk, its copies, and whether a failover is possible
    #[command(after_help = "Examples:\n  systole disk status\n  systole disk status --json")]
    Status(Format),
    /// Use the space of a disk that was enlarged
    Grow(grow::Grow),
    /// Prepare a new disk or host, or repair a split brain
    Rebuild(rebuild::Rebuild),
    /// Use a copy that may be out of date, because the other host is lost
    Promote(promote::Promote),
    /// Copy the data back to one host, and stop using the disk
    Remove(remove::Remove),
}

impl Command {
    pub fn effect(&self) -> Effect {
        if matches!(self, Command::Status(_)) { Effect::Reads } else { Effect::ChangesHostByPlan }
    }
}

pub fn run(command: &Command) -> ExitCode {
    match command {
        Command::Add(arguments) => {
            finish("disk add", with_cluster(arguments.timeout, |it| arguments.run(it)))
        }
        Command::Status(format) => finish("disk status", status::show(format)),
        Command::Grow(arguments) => {
            finish("disk grow", with_cluster(arguments.timeout, |it| arguments.run(it)))
        }
        Command::Rebuild(arguments) => {
            finish("disk rebuild", with_cluster(arguments.timeout, |it| arguments.run(it)))
        }
        Command::Promote(arguments) => {
            finish("disk promote", with_cluster(arguments.timeout, |it| arguments.run(it)))
        }
        Command::Remove(arguments) => {
            finish("disk remove", with_cluster(arguments.timeout, |it| arguments.run(it)))
        }
    }
}

fn with_cluster(
    timeout: u32,
    work: impl FnOnce(&mut Watch<'_>) -> Result<(), Problem>,
) -> Result<(), Problem> {
    crate::steps::require_root()?;
    let mut session = Session::open(None)?;
    work(&mut crate::steps::watch(&mut session, timeout))
}

/// Keeps other commands for disks on this host away while it exists. A dry run needs none.
fn lock(is_dry_run: bool) -> Result<Option<std::fs::File>, Problem> {
    (!is_dry_run).then(|| host::disk::lock_command(&host::Places::system()).map_err(local)).transpose()
}

/// For what this process does on its own host.
fn local(error: std::io::Error) -> Problem {
    refusal(commands::plain(&error.to_string()))
}

/// The name of the service that the user means.
fn service_name(now: &Snapshot, name: &str) -> Result<String, Problem> {
    let of_disk = now.configuration.resource(name).and_then(|it| {
        let first = *now.configuration.primitives(it).first()?;
        now.configuration.meta(first, change::disks::DISK_OF)
    });
    // the hosts' checks know a service by its unit
    let services = change::services::Services::of(&now.configuration);
    let name = match of_disk.or(services.find(name).or(services.of_unit(name)).map(|it| it.name.clone())) {
        Some(name) => name,
        None => crate::service::find_service(&now.configuration, name)?.name,
    };
    change::disks::check_name(&name).map_err(refusal)?;
    Ok(name)
}

/// The command that has begun for this service, and not finished.
fn unfinished(now: &Snapshot, service: &str) -> Option<Job> {
    Mark::all(&now.cib.configuration).find(|it| it.service == service).map(|it| it.job)
}

/// Whether the cluster mounts a disk on the service's data directory.
fn has_disk(now: &Snapshot, service: &str) -> bool {
    let files = now.configuration.resource(&change::disks::Ids::of(service).files);
    files.is_some_and(|it| now.configuration.meta(it, change::disks::DISK_OF).is_some())
}

fn is_replicated(disk: &Disk) -> bool {
    matches!(disk.layout, Layout::Replicated(_))
}

/// A finished disk, with what its hosts say about it.
struct Found {
    now: Snapshot,
    disk: Disk,
    states: hosts::States,
}

impl Found {
    fn of(watch: &mut Watch<'_>, name: &str) -> Result<Found, Problem> {
        let now = watch.until(|_| Ok(None))?;
        let service = service_name(&now, name)?;
        if let Some(job) = unfinished(&now, &service) {
            return Err(refusal(format!(
                "'systole disk {} {service}' has not finished: run it again first",
                job.name()
            )));
        }
        if !has_disk(&now, &service) {
            return Err(no_disk(&service));
        }
        let states = hosts::States::ask(watch, &now, &service)?;
        // the active host has the record that counts: another may have missed a rebuild
        let active = states.mounted().and_then(|(_, state)| state.record.as_ref());
        let record = active.or_else(|| states.answered.values().find_map(|it| it.record.as_ref()));
        let disk = record
            .ok_or_else(|| refusal(format!("no host that answers has a record of the disk of {service}")))?
            .disk
            .clone();
        Ok(Found { now, disk, states })
    }

    /// The node that has the disk mounted.
    fn active(&self) -> Result<(&String, &State), Problem> {
        let service = &self.disk.service;
        self.states.mounted().ok_or_else(|| {
            refusal(format!("the disk of {service} is not mounted: 'systole why {service}' shows why"))
        })
    }
}

/// Forgets the failures of a resource on a node.
fn clean_up(resource: &str, node: &str) {
    let ended = commands::own::ask("crm_resource", &["--cleanup", "--resource", resource, "--node", node]);
    if ended.code != 0 {
        eprintln!("Warning: the failures of {resource} were not cleaned up: {}", ended.stderr.trim());
    }
}

/// A line of the plan, because a command that is killed cannot say this.
fn interruption(service: &str) -> String {
    format!("If this command is interrupted, {service} may stay down until you run it again.")
}

fn no_disk(service: &str) -> Problem {
    Problem::new(
        exit::NO_SUCH,
        format!("{service} has no disk of 'systole disk add': 'systole disk status' shows all"),
    )
}
