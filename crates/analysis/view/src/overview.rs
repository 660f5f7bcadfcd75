//! The cluster at a glance: a short verdict, one row for each service, and the nodes by state.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::findings::{Problem, Severity};
use crate::health::replication::Kind;
use crate::health::{Health, Level, Service, State};
use crate::status::{NodeStatus, Status};
use crate::why::{Cause, Readiness};

/// How much attention something needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tone {
    Good,
    /// An administrator wants it so, or it is pending.
    Notable,
    Bad,
}

/// A [service](change::services), which is as well as its worst part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub name: String,
    pub state: (Tone, String),
    /// Where it serves: of a promotable clone, the primaries.
    pub nodes: Vec<String>,
    pub addresses: Vec<String>,
    /// `None` while it is not up.
    pub failover: Option<(Tone, &'static str)>,
}

/// In the order of the configuration.
pub fn rows(health: &Health, status: &Status) -> Vec<Row> {
    let tops = BTreeMap::from_iter(status.resources.iter().map(|it| (&*it.common().id, it.common())));
    let rows = health.named.iter().filter_map(|service| {
        let top = tops.get(&*service.top)?;
        let parts = Some(health.parts(service)).filter(|it| !it.is_empty())?;
        let excess = parts.iter().find_map(|it| it.excess.as_ref());
        let has = |state: State| parts.iter().any(|it| it.state == state);
        let (tone, word) = match () {
            () if has(State::Unknown) => (Tone::Bad, "unknown"),
            () if has(State::Down) => (Tone::Bad, "down"),
            () if has(State::Starting) => (Tone::Notable, "starting"),
            () if has(State::Degraded) || parts.iter().any(|it| health.outage(it).is_some()) => {
                (Tone::Bad, "degraded")
            }
            () if top.maintenance || parts.iter().any(|it| it.is_unmonitored) => {
                (Tone::Notable, "maintenance")
            }
            () if !top.managed => (Tone::Notable, "unmanaged"),
            () if !has(State::Up) => (Tone::Notable, "disabled"),
            () if has(State::Disabled) => (Tone::Notable, "partly up"),
            () => (Tone::Good, "up"),
        };
        let hosts = || Vec::from_iter(BTreeSet::from_iter(parts.iter().flat_map(|it| it.hosts.clone())));
        let is_up = excess.is_none() && !parts.iter().any(|it| it.is_down());
        Some(Row {
            name: service.name.clone(),
            state: excess.map_or((tone, word.to_owned()), |it| {
                (Tone::Bad, it.count() + if it.is_certain { "" } else { "?" })
            }),
            nodes: excess.map_or_else(hosts, |it| it.nodes.clone()),
            addresses: Vec::from_iter(BTreeSet::from_iter(
                service.tops().into_iter().filter_map(|it| health.addresses.get(it)).flatten().cloned(),
            )),
            failover: parts.iter().filter_map(|it| readiness(&it.failover)).max().filter(|_| is_up),
        })
    });
    rows.collect()
}

fn readiness(it: &Readiness) -> Option<(Tone, &'static str)> {
    match it {
        Readiness::NotApplicable => None,
        Readiness::Bound(_) => Some((Tone::Good, "bound")),
        Readiness::Ready => Some((Tone::Good, "ready")),
        Readiness::Unknown(_) => Some((Tone::Notable, "unknown")),
        Readiness::Blocked(_) => Some((Tone::Bad, "blocked")),
    }
}

/// Which services have too many copies, if any.
pub fn excess(health: &Health) -> Option<String> {
    let mut all = health.services.iter().filter_map(|it| Some((&it.id, it.excess.as_ref()?)));
    let (id, first) = all.next()?;
    Some(match all.count() {
        0 => format!("{id} {}", first.predicate()),
        more => format!("{id} {}, like {}", first.predicate(), count(more, "other service")),
    })
}

/// `1 node`, `2 nodes`.
pub fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// One word for the whole cluster, and the one or two facts that matter most. `CRITICAL` and `PROBLEM` are [`Level::Problem`].
pub fn verdict(health: &Health, status: &Status, problems: &[Problem]) -> (Tone, &'static str, String) {
    let worst = problems.iter().map(|it| it.severity).max();
    let (tone, word) = match health.level() {
        _ if health.is_critical() => (Tone::Bad, "CRITICAL"),
        Level::Problem => (Tone::Bad, "PROBLEM"),
        _ if health.wished.iter().any(|it| it.cause.is_maintenance()) => (Tone::Notable, "MAINTENANCE"),
        level if level == Level::Warning || worst == Some(Severity::Critical) => (Tone::Notable, "WARNING"),
        Level::Ok => (Tone::Good, "OK"),
        _ => (Tone::Notable, "UP"),
    };
    if let Some(stale) = &health.facts.stale {
        return (tone, word, format!("{}; the state of services and nodes is unknown", stale.short()));
    }
    let mut facts = Vec::from_iter(facts(health, status).take(2));
    let (noun, number) = match health.level() {
        Level::Problem => ("problem", problems.iter().filter(|it| it.is_active).count()),
        _ => ("warning", problems.iter().filter(|it| it.severity > Severity::Note).count()),
    };
    if number > 0 && facts.len() == 1 && !health.is_critical() {
        facts.push(count(number, noun));
    }
    (tone, word, facts.join("; "))
}

/// The most important first.
fn facts(health: &Health, status: &Status) -> impl Iterator<Item = String> {
    let say = |names: &BTreeSet<&str>, noun: &str, [one, many]: [&str; 2]| match names.first() {
        Some(name) if names.len() == 1 => Some(format!("{name} {one}")),
        first => first.map(|_| format!("{} {many}", count(names.len(), noun))),
    };
    let tops = |is_wanted: &dyn Fn(&Service) -> bool| {
        BTreeSet::from_iter(
            health
                .services
                .iter()
                .filter(|it| it.excess.is_none() && health.is_noteworthy(it) && is_wanted(it))
                .map(|it| health.name(&it.top)),
        )
    };
    let hosts = |state: &str| {
        let all = status.nodes.iter().filter(|it| it.launcher.is_none() && node_state(it).1 == state);
        say(&all.map(|it| &*it.name).collect(), "node", [&format!("is {state}"), &format!("are {state}")])
    };
    let (down, not_up) = (tops(&|it| it.state == State::Down), tops(&Service::is_down));
    let degraded = &tops(&|it| it.state == State::Degraded || health.outage(it).is_some()) - &not_up;
    let unmonitored = tops(&|it| it.is_unmonitored);
    // an unfinished removal leaves the address of a database running
    let stopped_databases = tops(&|it| {
        it.replication.as_ref().is_some_and(|it| it.kind == Kind::Database) && it.state == State::Disabled
    });
    let others = &(&not_up | &unmonitored) | &stopped_databases;
    let blocked = &tops(&|it| matches!(it.failover, Readiness::Blocked(_))) - &others;
    let up = &(&tops(&Service::is_up) - &others) - &degraded;
    let partly = &up & &tops(&|it| it.state == State::Disabled);
    let (up, blocked) = (&up - &partly, &blocked - &partly);
    let is_ready = health.level() == Level::Ok && health.services.iter().all(|it| it.bound_to.is_none());
    let unfinished = health.risks.iter().find_map(|it| match &it.cause {
        Cause::Unfinished { service, command, is_stopped: true } => {
            Some(format!("{service} is stopped until '{command}' has finished"))
        }
        _ => None,
    });
    let is_well =
        not_up.is_empty() && degraded.is_empty() && excess(health).is_none() && unfinished.is_none();
    let well = match say(&up, "service", ["is up", "are up"]) {
        None if health.services.is_empty() => "there are no services yet".to_owned(),
        None => "no service is running".to_owned(),
        Some(text) if is_ready => text + " and can fail over",
        Some(text) if blocked == up => text + ", but cannot fail over",
        Some(text) => text,
    };
    let has_risk = |kind| health.risks.iter().any(|it| it.cause.issue_kind() == Some(kind));
    let lacks_quorum = health.problems.iter().any(|it| matches!(it.cause, Cause::NoQuorum { .. }));
    let all = [
        excess(health),
        lacks_quorum.then(|| "no quorum".to_owned()),
        say(&down, "service", ["is down", "are down"]),
        unfinished,
        say(&(&not_up - &down), "service", ["is starting", "are starting"]),
        say(&degraded, "service", ["is degraded", "are degraded"]),
        say(&unmonitored, "service", ["is not monitored", "are not monitored"]),
        say(&partly, "service", ["is partly disabled", "are partly disabled"]),
        (is_well && (unmonitored.is_empty() && partly.is_empty() || !up.is_empty())).then_some(well),
        hosts("lost"),
        hosts("to be fenced"),
        hosts("offline"),
        (is_well && has_risk(api::IssueKind::SecondCopy)).then(|| "there was a second copy".to_owned()),
        say(&blocked, "service", ["cannot fail over"; 2]).filter(|_| is_well && blocked != up),
        (!status.options.fencing_enabled).then(|| "fencing is off".to_owned()),
        (health.level() == Level::Unknown).then(|| "failover is not verified".to_owned()),
        (is_ready && health.hosts.is_none()).then(|| "hosts were not checked".to_owned()),
    ];
    all.into_iter().flatten()
}

/// A node's state in a word or two.
pub fn node_state(node: &NodeStatus) -> (Tone, &'static str) {
    match node {
        node if node.unclean && node.online => (Tone::Bad, "to be fenced"),
        node if node.unclean => (Tone::Bad, "lost"),
        node if node.pending => (Tone::Notable, "joining"),
        node if !node.online => (Tone::Bad, "offline"),
        node if node.shutdown => (Tone::Notable, "leaving"),
        node if node.standby_on_fail => (Tone::Bad, "standby after a failure"),
        node if node.standby => (Tone::Notable, "standby"),
        node if node.maintenance => (Tone::Notable, "maintenance"),
        _ => (Tone::Good, "online"),
    }
}
