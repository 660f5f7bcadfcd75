//! The OCF actions, with `start`, `stop` and `demote`.

use std::io;
use std::time::Duration;

use postgresql_types::{Database, Problem, Report, STANDBY_SCORE, State};

use crate::data::{Condition, NO_SPACE};
use crate::instance::{self, Instance, Role};
use crate::notes::{self, Durable, Volatile};
use crate::process::seconds;
use crate::query::Access;
use crate::{job, monitor, promote, server, unit};

pub const SUCCESS: u8 = 0;
pub const ERROR: u8 = 1;
pub const BAD_ARGUMENTS: u8 = 2;
const UNIMPLEMENTED: u8 = 3;
const NO_PERMISSION: u8 = 4;
const NOT_INSTALLED: u8 = 5;
const NOT_CONFIGURED: u8 = 6;
pub const NOT_RUNNING: u8 = 7;
pub const PROMOTED: u8 = 8;
pub const FAILED_PROMOTED: u8 = 9;

/// An exit code, and its reason.
pub struct Failure(pub u8, pub String);

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        Failure(ERROR, error.to_string())
    }
}

fn parameter(name: &str) -> Option<String> {
    std::env::var(format!("OCF_RESKEY_{name}")).ok()
}

/// Gives the exit code.
pub fn run(action: &str) -> u8 {
    perform(action).unwrap_or_else(|Failure(code, reason)| {
        let prefix =
            std::env::var("OCF_EXIT_REASON_PREFIX").unwrap_or_else(|_| "ocf-exit-reason:".to_owned());
        eprintln!("{prefix}{}", reason.replace('\n', " "));
        code
    })
}

fn perform(action: &str) -> Result<u8, Failure> {
    if !["start", "stop", "monitor", "promote", "demote", "validate-all"].contains(&action) {
        return Err(Failure(UNIMPLEMENTED, format!("there is no action {action:?}")));
    }
    let is_probe = action == "monitor" && parameter("CRM_meta_interval").is_none_or(|it| it == "0");
    // nothing can have started without these, and a failed stop would get the node fenced
    let unless_absent = |code, reason| match action {
        "stop" => Ok(SUCCESS),
        _ if is_probe => Ok(NOT_RUNNING),
        _ => Err(Failure(code, reason)),
    };
    let resource = std::env::var("OCF_RESOURCE_INSTANCE").unwrap_or_default();
    let database = match Database::of_parameters(resource.split(':').next().unwrap_or_default(), parameter) {
        Ok(database) => database,
        Err(reason) => {
            return stop_misconfigured(action).and_then(|()| unless_absent(NOT_CONFIGURED, reason));
        }
    };
    let program = database.layout.bindir.join("postgres");
    if ["start", "validate-all"].contains(&action) && !program.exists() {
        return Err(Failure(NOT_INSTALLED, format!("{} is not installed", program.display())));
    }
    if action == "validate-all" {
        return Ok(SUCCESS);
    }
    let instance = match Instance::open(database.clone(), parameter("CRM_meta_on_node")) {
        Ok(instance) => instance,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            stop_misconfigured(action)?;
            // its owner is unknown now, as while a directory server is down, but the server may still run
            if instance::is_started(&database) {
                return Err(error.into());
            }
            return unless_absent(NOT_INSTALLED, error.to_string());
        }
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            return Err(Failure(NO_PERMISSION, error.to_string()));
        }
        Err(error) => return Err(error.into()),
    };
    let timeout = parameter("CRM_meta_timeout")
        .and_then(|it| it.parse().ok())
        .map_or(seconds(20), Duration::from_millis);
    // the agent's own reason is more useful than the cluster's timeout
    let timeout = timeout.saturating_sub(seconds(3)).max(timeout / 2);
    if action == "monitor" {
        return monitor::monitor(&instance, is_probe, timeout);
    }
    instance.lock()?;
    match action {
        "start" => start(&instance),
        "promote" => promote::promote(&instance, timeout),
        "demote" => demote(&instance, timeout),
        _ => stop(&instance, timeout),
    }
    .map(|()| SUCCESS)
}

/// The stop after a bad change of the parameters gets the new ones. The stored membership has those of the running server.
fn stop_misconfigured(action: &str) -> Result<(), Failure> {
    let stored = parameter("datadir")
        .filter(|_| action == "stop")
        .and_then(|it| crate::setup::stored_instance(it.as_ref()).ok());
    stored.map_or(Ok(()), |instance| {
        instance.lock().map_err(Failure::from).and_then(|()| stop(&instance, seconds(60)))
    })
}

fn start(instance: &Instance) -> Result<(), Failure> {
    if instance.role().is_some() && server::postmaster(&instance.layout().datadir).is_some() {
        return Ok(());
    }
    job::end(instance)?;
    instance.forget_published()?;
    if instance.membership().is_some() && instance.durable.has(Durable::Original) {
        return take_over(instance);
    }
    start_standby(instance)
}

/// Why the agent must leave this host's data alone.
fn obstacle(instance: &Instance) -> io::Result<Option<(Problem, String)>> {
    if instance.membership().is_none() {
        let (state, name) = (instance.durable.directory.display(), &instance.name);
        return Ok(Some((
            Problem::Missing,
            format!("{state} is missing, or is not that of the member {name} of this database"),
        )));
    }
    Ok(match instance.condition()? {
        Condition::Foreign(why) => Some((Problem::Foreign, why)),
        _ => None,
    })
}

fn start_standby(instance: &Instance) -> Result<(), Failure> {
    if let Some((problem, text)) = obstacle(instance)? {
        crate::stray::announce(instance);
        instance.publish(&Report::new(State::Stopped).with_problem(problem, &text), None);
        return Err(Failure(ERROR, format!("{text}: {}", problem.remedy(&instance.name))));
    }
    server::stop(&instance.layout().datadir, seconds(60))?;
    let is_usable = instance.condition()? == Condition::Usable;
    let state = match is_usable.then(|| server::launch(instance)) {
        Some(Ok(())) => State::Recovering,
        Some(Err(error))
            if instance.free_space() >= NO_SPACE
                && !instance.durable.has(Durable::Unproven)
                && !job::explains_exit(instance) =>
        {
            instance.volatile.clear(Volatile::Role)?;
            return Err(error.into());
        }
        // the job takes it from here
        _ => instance.set_role(Role::Repair).map(|()| State::Unusable)?,
    };
    instance.publish(&Report::new(state), None);
    Ok(())
}

/// The one restart of `systole database add`. If the server does not start with the agent's settings, its unit gets it back.
fn take_over(instance: &Instance) -> Result<(), Failure> {
    let layout = instance.layout();
    instance.write_settings(Some(&instance.quorum()))?;
    instance.configured("port")?;
    checkpoint(instance, seconds(120));
    let attempt = || {
        unit::take_over(layout)?;
        server::stop(&layout.datadir, seconds(120))?;
        instance.restore_signal()?;
        server::launch(instance)
    };
    if let Err(error) = attempt() {
        instance.volatile.clear(Volatile::Role)?;
        notes::remove(&instance.data("standby.signal"))?;
        unit::give_back(layout)?;
        return Err(error.into());
    }
    instance.durable.clear(Durable::Original)?;
    instance.publish(&Report::new(State::Recovering), Some(STANDBY_SCORE));
    Ok(())
}

/// While clients are still served, so that the shutdown has little left to write.
fn checkpoint(instance: &Instance, timeout: Duration) {
    let _ =
        instance.connect(&instance.name, Access::Plain, seconds(2)).and_then(|mut it| it.checkpoint(timeout));
}

fn shut_down(instance: &Instance, timeout: Duration) -> io::Result<()> {
    job::end(instance)?;
    let (began, is_hung) = (std::time::Instant::now(), instance.volatile.has(Volatile::Hung));
    if instance.role() == Some(Role::Primary) && !is_hung {
        crate::role::restore_if_refused(instance);
        checkpoint(instance, timeout / 3);
    }
    server::shut_down(
        instance,
        if is_hung { Duration::ZERO } else { timeout.saturating_sub(began.elapsed()) },
    )
}

pub fn stop(instance: &Instance, timeout: Duration) -> Result<(), Failure> {
    if instance.is_handed_over() {
        shut_down(instance, timeout)?;
    }
    [Volatile::Role, Volatile::Hung, Volatile::ArchiveGap]
        .into_iter()
        .try_for_each(|it| instance.volatile.clear(it))?;
    let stopped = Report::new(State::Stopped);
    let obstacle = obstacle(instance).ok().flatten().filter(|_| !instance.durable.has(Durable::Original));
    instance.publish(
        &obstacle.into_iter().fold(stopped, |report, (problem, text)| report.with_problem(problem, text)),
        None,
    );
    Ok(())
}

/// Also follows a refused promotion, after which the standby keeps running.
fn demote(instance: &Instance, timeout: Duration) -> Result<(), Failure> {
    let is_running = server::postmaster(&instance.layout().datadir).is_some();
    match instance.role() {
        None if !is_running || !instance.is_handed_over() => {
            Err(Failure(NOT_RUNNING, "the server is stopped".to_owned()))
        }
        Some(Role::Starting | Role::Repair) => Ok(()),
        Some(Role::Standby) if is_running && instance.data("standby.signal").exists() => Ok(()),
        _ => {
            shut_down(instance, timeout.saturating_sub(seconds(10)).max(timeout / 2))?;
            start_standby(instance)
        }
    }
}
