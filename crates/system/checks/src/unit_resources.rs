//! Whether a resource suits its systemd unit: the faults that `service add` avoids or refuses.

use std::io;
use std::time::Duration;

use api::{HostIssue, Impact, IssueKind};
use change::service_check::Check;
use platform::unit::{Fault, MAX_TIMEOUT, Unit, is_listening};
use platform::unit_guard::Guards;
use scheduler::model::{Model, ResourceId};
use scheduler::state;

use crate::host::Host;

/// A unit with systemd's default timeout says nothing about the time that it needs.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(90);

const OPERATIONS: [&str; 2] = ["start", "stop"];

/// The settings of a resource that is run through systemd.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    id: String,
    /// Its group, or itself. `None` if a colocation may keep it with other resources.
    pub top: Option<String>,
    is_cloned: bool,
    has_check: bool,
    check_port: Option<u16>,
    timeouts: [Duration; 2],
}

pub(crate) fn full_name(kind: &str) -> Option<String> {
    agents::systemd::units::Unit::of(kind).map(|it| it.name().to_owned()).filter(|it| !it.contains("@."))
}

/// With the name of the unit.
pub(crate) fn settings(model: &mut Model<'_>, id: ResourceId) -> Option<(String, Settings)> {
    let is_script = |kind: &str| agents::SearchPath::default().init_script(kind).exists();
    let agent = model.resources[id]
        .agent()
        .filter(|it| &*it.class == "systemd" || &*it.class == "service" && !is_script(&it.kind))?;
    let unit = full_name(&agent.kind)?;
    let timeouts = OPERATIONS.map(|name| {
        let operation = state::operations(model, id).iter().position(|it| &*it.name == name);
        let timeout = state::operation_meta(model, id, operation, name, 0).get("timeout").cloned();
        Duration::from_millis(cib::value::operation_timeout(timeout.as_deref()).into())
    });
    let (it, is_cloned) = (&model.resources[id], model.resources[model.top_of(id)].is_clone());
    let check = it.meta.get(change::unit_settings::CHECK);
    let (has_check, check_port) = (check.is_some(), check.and_then(|it| it.parse::<Check>().ok()?.port()));
    let top = Some(model.resources[model.top_of(id)].id.to_string());
    Some((
        unit,
        Settings { id: it.configured_id.to_string(), top, is_cloned, has_check, check_port, timeouts },
    ))
}

pub(crate) fn issues(host: &Host, kind: &str, unit: &Unit) -> io::Result<Vec<HostIssue>> {
    let Some(settings) = full_name(kind).and_then(|it| host.units.get(&it)) else { return Ok(Vec::new()) };
    let add_again =
        format!("run 'systole service remove {}', and add it again with 'systole service add'", settings.id);
    let mut found = short_timeouts(settings, unit);
    if let Some(fault) = unit.fault().filter(|it| *it != Fault::Untracked || !settings.has_check) {
        let fix = if matches!(fault, Fault::Wrapper(_)) { &add_again } else { fault.fix() };
        found.push(HostIssue::new(
            IssueKind::Control,
            unit.name(),
            Impact::Risk,
            format!("{kind} {}", fault.text()),
            fix,
        ));
    }
    found.extend(stop_risk(host, settings, unit).map(|risk| {
        let fix = "make sure that its stop ends a hung service within the unit's TimeoutStopSec";
        view::health::hosts::note(IssueKind::UnitStop, unit.name(), format!("{kind} {risk}"), fix)
    }));
    if settings.is_cloned {
        return Ok(found);
    }
    for socket in unit.sockets()?.iter().map(Unit::name).filter(|it| !host.units.contains_key(*it)) {
        let effect = if Guards::system().holds(unit.name()) {
            "does not move with it"
        } else {
            "can start a second copy"
        };
        let text = format!("{socket} activates {kind} but is not a resource, so it {effect}");
        found.push(HostIssue::new(
            IssueKind::Socket,
            socket,
            Impact::Risk,
            text,
            format!("disable and stop it; or {add_again}"),
        ));
    }
    found.extend(pulled_in(host, settings, unit)?);
    let data = unit.local_data(&|path| host.is_on_storage(path));
    found.extend(data.iter().map(|it| view::health::hosts::local_data(kind, &it.to_string_lossy())));
    Ok(found)
}

/// Why a stop can get the node fenced. It follows the unit's name in a sentence.
fn stop_risk(host: &Host, settings: &Settings, unit: &Unit) -> Option<String> {
    let is_elsewhere =
        |port: &u16| unit.is_active() && is_listening(*port) && !unit.service().listens_on(*port);
    let Some(port) = settings.check_port.filter(is_elsewhere) else {
        return unit.stop_risk(settings.check_port);
    };
    let holds_port = |name: &String| {
        Unit::inspect(name)
            .is_ok_and(|it| it.service().listens_on(port) || it.get("Listen").contains(&format!(":{port} ")))
    };
    if host.units.iter().any(|(name, other)| other.top == settings.top && holds_port(name)) {
        return unit.stop_risk(None);
    }
    unit.stop_risk(Some(port)).or_else(|| {
        Some(format!("does not contain the server on port {port}, so a hang can get its node fenced unless that server stops with its group"))
    })
}

/// The units that start with this one, but are not in its group.
fn pulled_in(host: &Host, settings: &Settings, unit: &Unit) -> io::Result<Vec<HostIssue>> {
    let is_beside = |other: &Settings| other.top == settings.top;
    let (name, mut found) = (unit.name().trim_end_matches(".service"), Vec::new());
    for other in unit.pulled_in(&|it| host.units.get(it).is_some_and(is_beside))? {
        let mut issue = view::health::hosts::pulled_in(name, other.name().trim_end_matches(".service"));
        match host.units.get(other.name()) {
            Some(it) if it.is_cloned || is_beside(it) => continue,
            Some(it) => {
                issue.text = format!(
                    "{name} pulls in {}, but that is not in its group, and may run on another node",
                    it.id
                );
                issue.fix = format!("run 'systole service remove {}'; then {}", it.id, issue.fix);
            }
            None if platform::unit::mount_point(other.name()).is_some_and(|it| host.is_on_storage(&it)) => {
                continue;
            }
            // the helpers of a package are usually meant to run on each host
            None if other.is_packaged() => issue.impact = Impact::Elsewhere,
            None => {}
        }
        found.push(issue);
    }
    Ok(found)
}

fn short_timeouts(settings: &Settings, unit: &Unit) -> Vec<HostIssue> {
    // for the start of a oneshot unit, the default is infinity
    let allowed =
        [unit.start_timeout().or(unit.is_oneshot().then_some(DEFAULT_TIMEOUT)), unit.stop_timeout()];
    let issue = |(at, operation): (usize, &str)| {
        let (id, given) = (&settings.id, settings.timeouts[at]);
        (allowed[at].unwrap_or(MAX_TIMEOUT).min(MAX_TIMEOUT) > given.max(DEFAULT_TIMEOUT)).then(|| {
            let time = allowed[at].map_or_else(|| "any time".to_owned(), |it| format!("{} s", it.as_secs()));
            let text = format!(
                "{} may take {time} to {operation}, but the {operation} timeout of {id} is {} s",
                unit.name(),
                given.as_secs()
            );
            let fix = format!(
                "systole resource update {id} op {operation} timeout={}s",
                unit.operation_timeouts()[at].as_secs()
            );
            HostIssue::new(IssueKind::UnitTimeout, operation, Impact::Risk, text, fix)
        })
    };
    OPERATIONS.into_iter().enumerate().filter_map(issue).collect()
}
