//! Asks the hosts about guards and service checks, before and after a change of those.

use std::collections::BTreeMap;
use std::net::{IpAddr, ToSocketAddrs};
use std::time::Duration;

use api::{CheckAction, HostChecks, HostIssue, IssueKind, TrialResult};
use change::Configuration;
use change::service_check::{Check, Host};
use change::unit_settings::UnitSettings;

use crate::watch::{Snapshot, Watch};
use crate::{Problem, Session, exit};

fn reports(watch: &mut Watch<'_>) -> Result<api::Checks, Problem> {
    Ok(watch.session.client()?.status_with_checks()?.checks.unwrap_or_default())
}

/// A line for each text, with all nodes that have it.
fn by_text<'a>(all: impl Iterator<Item = (&'a HostChecks, String)>) -> Vec<String> {
    let mut nodes: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    all.for_each(|(host, text)| nodes.entry(text).or_default().push(&host.node));
    nodes.iter().map(|(text, nodes)| format!("on {}, {}", nodes.join(", "), crate::plain(text))).collect()
}

/// A sentence that names the online nodes which ignore guards and checks.
pub fn too_old(watch: &mut Watch<'_>) -> Result<Option<String>, Problem> {
    let (now, checks) = (Snapshot::of(watch.session)?, reports(watch)?);
    if let Some(reason) = checks.unavailable {
        return Ok(Some(format!(
            "guards and service checks need release 0.5.0 on all nodes, which cannot be confirmed: {reason}"
        )));
    }
    let has_reported = |it: &api::Member| !it.joined || checks.hosts.iter().any(|host| host.node == it.name);
    let hosts = match now.live.members.iter().all(has_reported) {
        true => checks.hosts,
        false => watch.order_checks(CheckAction::Passive, Vec::new()).and_then(|_| reports(watch))?.hosts,
    };
    let old = hosts.iter().filter(|it| it.guards.is_none() && now.is_online(&it.node));
    let old = Vec::from_iter(old.map(|it| &*it.node)).join(", ");
    Ok((!old.is_empty()).then(|| {
        format!("the release on {old} is too old for guards and service checks: upgrade it to 0.5.0")
    }))
}

/// What the hosts have found with a check.
pub struct Trial {
    /// Nodes.
    pub passed: Vec<String>,
    /// Sentences.
    pub failures: Vec<String>,
    pub warnings: Vec<String>,
}

impl Trial {
    /// Runs the check once wherever the unit is active. It need not be a resource.
    pub fn run(watch: &mut Watch<'_>, unit: &str, check: &Check) -> Result<Trial, Problem> {
        if let Some(text) = too_old(watch)? {
            return Ok(Trial { passed: Vec::new(), failures: vec![text], warnings: Vec::new() });
        }
        let id = watch.order_checks(CheckAction::Service, vec![unit.to_owned(), check.to_string()])?;
        let hosts = reports(watch)?.hosts;
        let with = |result| {
            hosts.iter().filter_map(move |host| {
                Some((host, &host.trials.iter().find(|it| (it.id, it.result) == (id, result))?.reason))
            })
        };
        let lines = |result, verb: &str| {
            by_text(with(result).map(|(host, reason)| (host, format!("the check {check} {verb}: {reason}"))))
        };
        Ok(Trial {
            passed: with(TrialResult::Passed).map(|it| it.0.node.clone()).collect(),
            failures: lines(TrialResult::Failed, "fails"),
            warnings: lines(TrialResult::Unusable, "cannot run"),
        })
    }
}

/// Tries a check before it is configured, and gives the warnings. `new_address`: the service's, if it is not configured yet.
///
/// # Errors
/// It asks another machine. Without `force` also: it fails on every running copy or on the one that is `kept_on` a node, or a node is too old.
pub fn try_check(
    watch: &mut Watch<'_>,
    unit: &str,
    check: &Check,
    new_addresses: &[IpAddr],
    kept_on: Option<&String>,
    force: bool,
) -> Result<Vec<String>, Problem> {
    let (mut tried, floating) =
        (check.clone(), floating_addresses(&Configuration::new(watch.session.cib()?)));
    if let Some(host) = tried.host_mut() {
        let addresses = resolve(host)?;
        if !addresses.iter().any(|it| it.is_loopback() || floating.contains(it)) {
            if !new_addresses.iter().any(|it| addresses.contains(it)) {
                let text =
                    format!("a check asks only localhost or the service's address, and {host} is neither");
                return Err(Problem::new(exit::ERROR, text));
            }
            *host = Host::Localhost;
        }
    }
    let Trial { passed, failures, mut warnings } = Trial::run(watch, unit, &tried)?;
    if let Some(node) = kept_on.filter(|it| !force && !passed.is_empty() && !passed.contains(it)) {
        let text = format!(
            "the check {tried} passes on {}, but not on {node}, whose copy would be kept",
            passed.join(", ")
        );
        let lines = [vec![text], failures, warnings].concat();
        return Err(Problem::new(exit::ERROR, lines.join("\n"))
            .followed_by("Repair that copy, or name another node with --node. --force goes on anyway."));
    }
    match (passed.is_empty(), failures.is_empty()) {
        (true, false) if !force => {
            return Err(
                Problem::new(exit::ERROR, failures.join("\n")).followed_by("--force adds the check anyway.")
            );
        }
        (true, true) if warnings.is_empty() => {
            (watch.say)(&format!("The check was not tried, because no node reports {unit} as active."))
        }
        (true, _) => {}
        (false, _) => (watch.say)(&format!("The check {tried} passes on {}.", passed.join(", "))),
    }
    warnings.extend(failures);
    if matches!(check, Check::Tcp { .. }) {
        warnings.push(
            "a TCP connection also succeeds when the server hangs; a URL or a script finds that".to_owned(),
        );
    }
    Ok(warnings)
}

fn resolve(host: &Host) -> Result<Vec<IpAddr>, Problem> {
    match host {
        Host::Localhost => Ok(vec![std::net::Ipv4Addr::LOCALHOST.into()]),
        Host::Address(address) => Ok(vec![*address]),
        Host::Name(name) => match (&**name, 0).to_socket_addrs() {
            Ok(found) => Ok(found.map(|it| it.ip()).collect()),
            Err(error) => Err(Problem::new(
                exit::ERROR,
                format!("{name}: {error}; use localhost or the service's address"),
            )),
        },
    }
}

fn floating_addresses(configuration: &Configuration) -> Vec<IpAddr> {
    let values =
        configuration.resources().into_iter().filter(|it| configuration.agent(*it).kind.starts_with("IP"));
    values
        .flat_map(|it| ["ip", "ipv6addr"].map(|name| configuration.parameter(it, name)?.parse().ok()))
        .flatten()
        .collect()
}

/// Waits until the hosts have followed the configuration. Gives a line for each of their issues that is meant.
pub fn host_issues(
    watch: &mut Watch<'_>,
    is_meant: impl Fn(&HostIssue) -> bool,
) -> Result<Vec<String>, Problem> {
    if reports(watch)?.unavailable.is_some() {
        return Ok(Vec::new());
    }
    let id = watch.order_checks(CheckAction::Passive, Vec::new())?;
    let hosts = reports(watch)?.hosts;
    let issues = hosts.iter().filter(|it| it.done.contains(&id)).flat_map(|host| {
        host.resources.iter().flat_map(|it| &it.issues).chain(&host.issues).map(move |it| (host, it))
    });
    Ok(by_text(
        issues.filter(|it| is_meant(it.1)).map(|(host, it)| (host, format!("{}: {} there", it.text, it.fix))),
    ))
}

/// After the resources of these units were removed: a line for each guard that stays, with the command that removes it.
pub fn kept_guards(watch: &mut Watch<'_>, units: &[String]) -> Result<Vec<String>, Problem> {
    let is_same =
        |one: &str, other: &str| one.trim_end_matches(".service") == other.trim_end_matches(".service");
    host_issues(watch, |it| {
        it.is(IssueKind::GuardLeft) && units.iter().any(|unit| is_same(unit, &it.subject))
    })
}

/// The guarded units in these resources.
pub fn guarded_units(configuration: &Configuration, ids: &[String]) -> Vec<String> {
    let primitives =
        ids.iter().filter_map(|id| configuration.resource(id)).flat_map(|it| configuration.primitives(it));
    primitives
        .filter_map(|it| UnitSettings::of(configuration, it))
        .filter(UnitSettings::is_guarded)
        .map(|it| it.unit)
        .collect()
}

/// Prints [`kept_guards`] for a command that has succeeded either way. If the hosts cannot be asked, `doctor` reports them later.
pub fn warn_of_kept_guards(session: &mut Session, units: &[String]) {
    let mut watch = Watch {
        session,
        timeout: Duration::from_secs(30),
        say: &|line| eprintln!("{line}"),
        guard: &|_| Ok(()),
    };
    if !units.is_empty() {
        kept_guards(&mut watch, units)
            .unwrap_or_default()
            .iter()
            .for_each(|line| eprintln!("Warning: {line}"));
    }
}
