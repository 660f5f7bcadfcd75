//! The meta attributes for the guard and the service check of a systemd unit. The scheduler does not read them.

use std::time::Duration;

use cib::options::{RESOURCE_META_ATTRIBUTES, find};
use cib::value::{parse_boolean, parse_interval};
use xml::NodeId;

use crate::Configuration;

pub const GUARD: &str = "unit-guard";
pub const CHECK: &str = "service-check";
pub const JOB_WAIT: &str = "timer-job-wait";
pub const PART_OF: &str = "service-part-of";
pub const FILES: &str = "service-files";
pub const EXCLUDED_FILES: &str = "service-files-excluded";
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
    pub times: CheckTimes,
    /// How long recovery waits for a package upgrade.
    pub upgrade_wait: Duration,
    /// How long the stop of a timer waits for its job. `None`: the job is left alone.
    pub job_wait: Option<Duration>,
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
            grace: time("service-check-grace", 0),
        }
    }
}

impl Default for CheckTimes {
    fn default() -> CheckTimes {
        CheckTimes::read(|_| None)
    }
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
        Some(UnitSettings {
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

    pub fn is_guarded(&self) -> bool {
        self.guard == Some(true)
    }
}
