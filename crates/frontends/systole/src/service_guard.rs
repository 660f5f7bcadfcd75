//! `systole service check`, `guard` and `unguard`.

use std::io;
use std::process::ExitCode;
use std::time::Duration;

use change::check_scope::{self, ScopedCheck};
use change::service_check::Check;
use change::unit_settings::{CHECK, GUARD, UnitSettings};
use change::{Change, Configuration};
use commands::service_guard::{Trial, host_issues, too_old, try_check};
use commands::steps::print_dry_run;
use commands::watch::Watch;
use commands::{Problem, Session, exit};
use platform::unit_guard::{self, Guards};

/// How long the hosts are waited for.
const TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// Set, try or remove the check that asks a service as a client would
    Check(SetCheck),
    /// Let only the cluster start a service's unit
    Guard(SetGuard),
    /// Lift the guard of a unit on this host; needs root, but no running cluster
    Unguard(Unguard),
}

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service check nginx http://localhost/health\n  systole service check redis script:ping\n  systole service check nginx            try the configured check\n  systole service check nginx --remove\n\nNothing is restarted. Exits with 1 if the check fails."
)]
pub struct SetCheck {
    /// A resource of class systemd, or its group
    name: String,
    /// An HTTP or HTTPS URL, tcp:PORT, or script:NAME for a file in /etc/systole/service-checks.d
    check: Option<Check>,
    /// Remove the check
    #[arg(long, conflicts_with = "check")]
    remove: bool,
    /// Set it even if it fails now
    #[arg(long, requires = "check")]
    force: bool,
    /// Try it, without changing anything
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service guard nginx\n  systole service guard nginx --off\n\nNothing is restarted."
)]
pub struct SetGuard {
    /// A resource of class systemd, or a group or clone with such resources
    name: String,
    /// Remove the guard from all nodes
    #[arg(long)]
    off: bool,
    /// Name the units, without changing anything
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service unguard nginx\n  systole service unguard nginx --restore\n\nThe guard holds again after a reboot, or when the cluster starts or stops the unit on this host."
)]
pub struct Unguard {
    /// The unit; its sockets go with it
    unit: String,
    /// Remove the guard of a unit that the cluster no longer runs
    #[arg(long)]
    permanent: bool,
    /// Let the guard hold again
    #[arg(long, conflicts_with = "permanent")]
    restore: bool,
    /// Name the units, without changing anything
    #[arg(long)]
    dry_run: bool,
}

pub fn run(command: &Command) -> ExitCode {
    let (name, outcome) = match command {
        Command::Check(it) => ("service check", with_cluster(|watch| check(watch, it))),
        Command::Guard(it) => ("service guard", with_cluster(|watch| guard(watch, it))),
        Command::Unguard(it) => ("service unguard", unguard(it).map_err(|it| refusal(it.to_string()))),
    };
    crate::steps::finish(name, outcome)
}

fn refusal(text: String) -> Problem {
    Problem::new(exit::ERROR, text)
}

fn warn(warnings: impl IntoIterator<Item = String>) {
    warnings.into_iter().for_each(|it| eprintln!("Warning: {it}"));
}

fn with_cluster(work: impl FnOnce(&mut Watch<'_>) -> Result<(), Problem>) -> Result<(), Problem> {
    let session = &mut Session::open(None)?;
    work(&mut Watch { session, timeout: TIMEOUT, say: &|line| eprintln!("{line}"), guard: &|_| Ok(()) })
}

/// At least one.
fn units_of(configuration: &Configuration, name: &str) -> Result<Vec<UnitSettings>, Problem> {
    let missing = || Problem::new(exit::NO_SUCH, format!("there is no resource '{}'", commands::plain(name)));
    let primitives = configuration.primitives(configuration.resource(name).ok_or_else(missing)?);
    match Vec::from_iter(primitives.into_iter().filter_map(|it| UnitSettings::of(configuration, it))) {
        units if units.is_empty() => Err(refusal(format!("{name} is not a resource of class systemd"))),
        units => Ok(units),
    }
}

fn set_meta(
    configuration: &mut Configuration,
    unit: &UnitSettings,
    name: &str,
    value: &str,
) -> Result<(), Problem> {
    let change = Change::SetMeta {
        resource: unit.resource.clone(),
        values: vec![(name.to_owned(), value.to_owned())],
    };
    Ok(change::apply(configuration, &change, false).map(drop)?)
}

/// The check that judges a resource.
fn check_of(configuration: &Configuration, id: &str) -> Option<ScopedCheck> {
    ScopedCheck::all(&UnitSettings::all(configuration)).into_iter().find(|it| it.judges(id))
}

/// The unit that has or gets the check of `name`. In a group without a check, that is the unit which names the service.
fn owner_in(configuration: &Configuration, name: &str) -> Result<UnitSettings, Problem> {
    let units = units_of(configuration, name)?;
    let checks = ScopedCheck::all(&units);
    match &checks[..] {
        [] => {
            let main = units.iter().find(|it| it.is_service() && it.part_of.is_none());
            Ok(main.unwrap_or(&units[0]).clone())
        }
        [only] => Ok(only.owner.clone()),
        _ => {
            let names = Vec::from_iter(checks.iter().map(|it| &*it.owner.resource)).join(", ");
            Err(refusal(format!("{name} has several checks: name one of {names}")))
        }
    }
}

fn check(watch: &mut Watch<'_>, arguments: &SetCheck) -> Result<(), Problem> {
    let (configuration, name) = (Configuration::new(watch.session.cib()?), &arguments.name);
    let mut unit = owner_in(&configuration, name)?;
    // any unit of a service stands for it, except to give that unit a check of its own
    if let Some(scoped) = check_of(&configuration, &unit.resource).filter(|_| arguments.check.is_none()) {
        unit = scoped.owner;
    }
    let unit = &unit;
    let value = match &arguments.check {
        Some(check) => {
            let tried = try_check(watch, &unit.unit, check, &[], None, arguments.force);
            warn(tried.map_err(|it| it.followed_by("Nothing was changed."))?);
            check.to_string()
        }
        None if arguments.remove => String::new(),
        None => return try_configured(watch, unit),
    };
    let edit = |configuration: &mut Configuration| {
        set_meta(configuration, unit, CHECK, &value)?;
        if !arguments.remove {
            // a deployment that repeats its command must not make a hang restart more units
            if unit.check.as_ref() != Some(&value) {
                check_scope::widen(configuration, &unit.resource);
            }
        } else if units_of(configuration, &unit.resource)?[0].check.is_some() {
            return Err(refusal(format!(
                "{name} inherits {CHECK} from its group, clone, template or the defaults: remove it there"
            )));
        }
        Ok(())
    };
    let mut after = configuration.clone();
    edit(&mut after)?;
    let scoped = check_of(&after, &unit.resource).filter(|_| !arguments.remove);
    warn(scoped.as_ref().and_then(without_monitor));
    let members = Vec::from_iter(scoped.iter().flat_map(|it| &it.members).map(|it| &*it.resource));
    let reach = match members.len() {
        0 | 1 => String::new(),
        _ => format!(" It judges these units together: {}.", members.join(", ")),
    };
    let outcome = if arguments.remove { "no check".to_owned() } else { format!("the check {value}") };
    if arguments.dry_run {
        print_dry_run(&format!("{name} has {outcome}.{reach}"));
        return Ok(());
    }
    watch.session.edit("systole", edit)?;
    // only the wait matters: the trial has said what the hosts find
    host_issues(watch, |_| false)?;
    println!("{name} has {outcome} now.{reach}");
    let mut attributes = configuration.document.root_element().descendants().filter_map(|it| it.attr("name"));
    let is_meant = |id: &str| id == unit.resource || members.contains(&id);
    if attributes.any(|it| view::health::last_copy::failed_resource(it).is_some_and(is_meant)) {
        let whole = unit.group.as_ref().filter(|_| members.len() > 1).unwrap_or(name);
        println!("Its earlier failures still count: 'systole resource cleanup {whole}' clears them.");
    }
    Ok(())
}

fn without_monitor(scoped: &ScopedCheck) -> Option<String> {
    let id = &scoped.first().resource;
    (!scoped.first().has_monitor)
        .then(|| format!("{id} has no monitor, so only its start is checked: run 'systole resource op add {id} monitor interval=10s'"))
}

fn try_configured(watch: &mut Watch<'_>, unit: &UnitSettings) -> Result<(), Problem> {
    let id = &unit.resource;
    let text = unit
        .check
        .as_ref()
        .ok_or_else(|| format!("{id} has no check: 'systole service check {id} CHECK' sets one"));
    let check: Check = text.and_then(|it| it.parse()).map_err(refusal)?;
    let Trial { passed, failures, warnings } = Trial::run(watch, &unit.unit, &check)?;
    warn(warnings);
    match (passed.is_empty(), failures.is_empty()) {
        (_, false) => return Err(refusal(failures.join("\n"))),
        (true, _) => return Err(refusal(format!("the check {check} could not ask a running copy of {id}"))),
        _ => println!("The check {check} passes on {}.", passed.join(", ")),
    }
    Ok(())
}

fn guard(watch: &mut Watch<'_>, arguments: &SetGuard) -> Result<(), Problem> {
    let configuration = Configuration::new(watch.session.cib()?);
    let mut units = units_of(&configuration, &arguments.name)?;
    let sockets = commands::service::sockets_of(&configuration, &arguments.name);
    let is_socket = |it: &UnitSettings| {
        sockets.iter().any(|socket| configuration.id(*socket) == it.resource) && !units.contains(it)
    };
    units.extend(Vec::from_iter(UnitSettings::all(&configuration).into_iter().filter(is_socket)));
    let names = Vec::from_iter(units.iter().map(|it| &*it.unit)).join(", ");
    let (names, state) = (commands::plain(&names), if arguments.off { "off" } else { "on" });
    warn(too_old(watch)?.filter(|_| !arguments.off));
    if arguments.dry_run {
        print_dry_run(&format!("The guard of {names} is {state}."));
        return Ok(());
    }
    let value = (!arguments.off).to_string();
    watch
        .session
        .edit("systole", |it| units.iter().try_for_each(|unit| set_meta(it, unit, GUARD, &value)))?;
    warn(host_issues(watch, |it| it.is(api::IssueKind::Guard) || it.is(api::IssueKind::Boot))?);
    println!("The guard of {names} is {state}.");
    Ok(())
}

/// Of a unit, its instances if it is a wrapper, and its sockets: those that have a guard here.
fn guarded_parts(guards: &Guards, given: &str) -> io::Result<Vec<String>> {
    let name = agents::systemd::units::Unit::of(given).map(|it| it.name().to_owned());
    let name =
        name.ok_or_else(|| io::Error::other(format!("{given:?} is not the name of a systemd unit")))?;
    let unit = platform::unit::Unit::inspect(&name)?;
    let mut parts = [vec![name.clone(), unit.name().to_owned()], unit.instances()].concat();
    parts.extend(unit.sockets()?.iter().map(|it| it.name().to_owned()));
    match guards.installed().into_iter().partition::<Vec<_>, _>(|it| parts.contains(it)) {
        (found, _) if !found.is_empty() => Ok(found),
        (_, others) if others.is_empty() => Err(io::Error::other("no unit has a guard on this host")),
        (_, others) => Err(io::Error::other(format!(
            "{name} has no guard on this host; these have one: {}",
            others.join(", ")
        ))),
    }
}

fn unguard(arguments: &Unguard) -> io::Result<()> {
    let guards = Guards::system();
    if arguments.dry_run {
        print_dry_run(&format!(
            "The guard of {} is changed.",
            guarded_parts(&guards, &arguments.unit)?.join(", ")
        ));
        return Ok(());
    }
    host::guard::check("change a unit's guard")?;
    if !rustix::process::geteuid().is_root() {
        return Err(io::Error::other("only root can change a guard"));
    }
    for unit in guarded_parts(&guards, &arguments.unit)? {
        if arguments.permanent {
            guards.remove(&unit).and_then(|()| unit_guard::reload())?;
            println!(
                "The guard of {unit} is removed from this host. It returns if a resource of this node has {GUARD}=true for it."
            );
        } else if guards.has_permit(&unit) && !guards.is_lifted(&unit) {
            println!(
                "The cluster has {unit} on this host, so it can be started here until the cluster stops it."
            );
        } else if arguments.restore {
            guards.restore(&unit)?;
            println!("The guard of {unit} holds again. It does not stop a running copy.");
        } else {
            guards.lift(&unit)?;
            println!(
                "The guard of {unit} is lifted on this host, until --restore or a reboot. Start it only if it runs nowhere else."
            );
        }
    }
    // a running daemon updates its findings; without one there are none
    let order = api::CheckOrder { action: api::CheckAction::Passive, subjects: Vec::new() };
    let _ = Session::open(None).and_then(|mut it| Ok(it.client()?.order_checks(&order)?));
    Ok(())
}
