//! The meta attributes for the guard and the service check of a systemd unit. The scheduler does not read them.

use std::time::Duration;

use cib::options::{RESOURCE_META_ATTRIBUTES, find};
use cib::value::{parse_boolean, parse_interval};
use xml::NodeId;

use crate::Configuration;

pub const GUARD: &str = "unit-guard";
pub const CHECK: &str = "service-check";
pub const SCOPE: &str = "service-check-scope";
pub const JOB_WAIT: &str = "timer-job-wait";
pub const PART_OF: &str = "service-part-of";
pub const FILES: &str = "service-files";
pub const EXCLUDED_FILES: &str = "service-files-excluded";
const GRACE: &str = "service-check-grace";
const UPGRADE_WAIT: &str = "package-upgrade-wait";

/// The monitor interval for a unit with a check. Its attempts and the grace period add 14 s until a hung server is killed.
pub const CHECK_INTERVAL: &str = "1s";

/// Of a primitive of class `systemd`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitSettings {
    pub resource: String,
    /// The resource's type, which may lack `.service`.
    pub unit: String,
    pub guard: Option<bool>,
    /// As it is configured, so it may be invalid.
    pub check: Option<String>,
    /// `None` acts like [`Scope::Unit`], but nobody has chosen that.
    pub scope: Option<Scope>,
    pub times: CheckTimes,
    /// Its grace period is configured, and not the default.
    pub has_own_grace: bool,
    /// The id of its group.
    pub group: Option<String>,
    /// The resource that it was added with.
    pub part_of: Option<String>,
    /// It has a recurring monitor.
    pub has_monitor: bool,
    /// An earlier member of its group is neither a unit nor an address, so it may be a server.
    pub follows_agent: bool,
    /// How long recovery waits for a package upgrade.
    pub upgrade_wait: Duration,
    /// How long the stop of a timer waits for its job. `None`: the job is left alone.
    pub job_wait: Option<Duration>,
}

/// What a check judges; see [`crate::check_scope`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Unit,
    Group,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CheckTimes {
    /// For one answer.
    pub timeout: Duration,
    /// For the first success after a start.
    pub wait: Duration,
    /// For the stop of a service that does not answer.
    pub grace: Duration,
}

/// An invalid value gives the default, and so does one below `least` milliseconds.
fn duration(name: &str, value: Option<String>, least: u64) -> Duration {
    let default = || parse_interval(find(RESOURCE_META_ATTRIBUTES, name)?.default?);
    let own = value.and_then(|it| parse_interval(&it)).filter(|it| *it >= least);
    Duration::from_millis(own.or_else(default).unwrap_or_default())
}

/// [`UnitSettings::upgrade_wait`] without the meta attribute.
pub fn default_upgrade_wait() -> Duration {
    duration(UPGRADE_WAIT, None, 0)
}

/// The paths in the value of [`FILES`] or [`EXCLUDED_FILES`].
pub fn paths(list: &str) -> Vec<String> {
    list.split_whitespace().map(|it| it.replace("%20", " ").replace("%25", "%")).collect()
}

/// The opposite of [`paths`].
pub fn path_list(paths: &[String]) -> String {
    Vec::from_iter(paths.iter().map(|it| it.replace('%', "%25").replace(' ', "%20"))).join(" ")
}

impl CheckTimes {
    fn read(meta: impl Fn(&str) -> Option<String>) -> CheckTimes {
        let time = |name: &str, least: u64| duration(name, meta(name), least);
        CheckTimes {
            timeout: time("service-check-timeout", 1),
            wait: time("service-check-wait", 0),
            grace: time(GRACE, 0),
        }
    }
}

impl Default for CheckTimes {
    fn default() -> CheckTimes {
        CheckTimes::read(|_| None)
    }
}

/// Whether it is a service unit, with or without `.service`. Other types of units have no processes that can hang.
pub fn is_service(unit: &str) -> bool {
    ![".socket", ".mount", ".timer", ".path"].iter().any(|it| unit.ends_with(it))
}

fn is_recurring_monitor(configuration: &Configuration, operation: NodeId) -> bool {
    let get = |name| configuration.attribute(operation, name);
    get("name") == "monitor"
        && get("role") != "Stopped"
        && parse_boolean(get("enabled")) != Some(false)
        && parse_interval(get("interval")).is_some_and(|it| it > 0)
}

/// The recurring monitors that a primitive or template has itself, for a resource that runs.
pub fn monitors(configuration: &Configuration, owner: NodeId) -> Vec<NodeId> {
    let mut all = crate::operations::elements(configuration, owner);
    all.retain(|it| is_recurring_monitor(configuration, *it));
    all
}

impl UnitSettings {
    /// Values come from the primitive, its template, its group or clone, and the resource defaults. Rules are not evaluated.
    /// `None` for other classes, and in a bundle.
    pub fn of(configuration: &Configuration, primitive: NodeId) -> Option<UnitSettings> {
        let template =
            configuration.document.attribute(primitive, "template").and_then(|it| configuration.by_id(it));
        let agent = configuration.agent(template.unwrap_or(primitive));
        let parents =
            std::iter::successors(configuration.container(primitive), |it| configuration.container(*it));
        let owners = Vec::from_iter(
            [primitive]
                .into_iter()
                .chain(template)
                .chain(parents)
                .chain(configuration.section("rsc_defaults")),
        );
        if !agent.class.eq_ignore_ascii_case("systemd")
            || owners.iter().any(|it| configuration.name(*it) == "bundle")
        {
            return None;
        }
        let meta = |name: &str| owners.iter().find_map(|it| configuration.meta(*it, name));
        // a socket starts before the service that would answer its group's check
        let check =
            if agent.kind.ends_with(".socket") { configuration.meta(primitive, CHECK) } else { meta(CHECK) };
        let group = configuration.container(primitive).filter(|it| configuration.name(*it) == "group");
        let members = group.map(|it| configuration.primitives(it)).unwrap_or_default();
        let mut earlier =
            members.into_iter().take_while(|it| *it != primitive).map(|it| configuration.agent(it));
        Some(UnitSettings {
            scope: meta(SCOPE).and_then(|it| match &*it.to_ascii_lowercase() {
                "unit" => Some(Scope::Unit),
                "group" => Some(Scope::Group),
                _ => None,
            }),
            has_own_grace: meta(GRACE).is_some(),
            group: group.map(|it| configuration.id(it).to_owned()),
            part_of: configuration.meta(primitive, PART_OF),
            has_monitor: template
                .into_iter()
                .chain([primitive])
                .any(|it| !monitors(configuration, it).is_empty()),
            follows_agent: earlier.any(|it| it.class != "systemd" && !it.kind.starts_with("IP")),
            resource: configuration.id(primitive).to_owned(),
            guard: meta(GUARD).and_then(|it| parse_boolean(&it)),
            check: check.filter(|it| !it.is_empty()),
            upgrade_wait: duration(UPGRADE_WAIT, meta(UPGRADE_WAIT), 0),
            job_wait: meta(JOB_WAIT).and_then(|it| parse_interval(&it)).map(Duration::from_millis),
            times: CheckTimes::read(meta),
            unit: agent.kind,
        })
    }

    pub fn all(configuration: &Configuration) -> Vec<UnitSettings> {
        configuration.resources().into_iter().filter_map(|it| UnitSettings::of(configuration, it)).collect()
    }

    pub fn is_service(&self) -> bool {
        is_service(&self.unit)
    }

    /// The resource that names the service which it belongs to.
    pub fn service(&self) -> &str {
        self.part_of.as_deref().unwrap_or(&self.resource)
    }

    pub fn is_guarded(&self) -> bool {
        self.guard == Some(true)
    }
}
