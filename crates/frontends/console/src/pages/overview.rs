//! What every page has at hand: the state in one sentence, what needs attention, and what runs where.

use std::collections::BTreeSet;

use cib::options::NoQuorumPolicy;
use serde::Serialize;
use view::health::{Level, Service, State};
use view::overview::node_state;
use view::status::NodeStatus;
use view::why::Readiness;

use super::attention::{self, Attention};
use super::notices::{self, Line, Notice};
use super::objects::{Object, objects};
use super::progress::{Progress, progress};
use super::rows::{Mark, Row, Tone, by_service, rows};
use super::stores::{self, Store};
use crate::picture::Scene;

/// Lines of the journal that a page keeps, to show them if the manager stops answering.
const LAST_LINES: usize = 6;

#[derive(Debug, Serialize)]
pub struct Overview {
    cluster: Option<String>,
    /// The node that is asked; none for a saved CIB.
    node: Option<String>,
    /// What is shown if not, and whether it has a history.
    label: &'static str,
    has_history: bool,
    user: Option<String>,
    rights: api::Rights,
    /// The node's clock.
    time_ms: u64,
    /// Events up to this number are reflected here.
    last_event: u64,
    /// One sentence about the whole.
    verdict: String,
    tone: Tone,
    quorate: bool,
    /// Corosync's votes in words.
    votes: Option<String>,
    takes_changes: bool,
    fencing_enabled: bool,
    maintenance: bool,
    /// The last attempt to fence some node has failed, or a device has.
    fencing_fails: bool,
    problems: Vec<Attention>,
    pub risks: Vec<Attention>,
    leftovers: Vec<Attention>,
    pub notices: Vec<Notice>,
    nodes: Vec<Node>,
    rows: Vec<Row>,
    stores: Vec<Store>,
    objects: Vec<Object>,
    /// Id, and whether it is granted.
    tickets: Vec<(String, bool)>,
    progress: Option<Progress>,
    /// How far a roll is, and whether it needs an administrator.
    roll: Option<(String, bool)>,
    last_lines: Vec<Line>,
}

#[derive(Debug, Serialize)]
pub struct Node {
    name: String,
    state: &'static str,
    tone: Tone,
    dc: bool,
    guest: bool,
}

pub fn overview(scene: &Scene, user: Option<String>, time_ms: u64) -> Overview {
    let live = scene.live.as_ref();
    let votes = live.and_then(|live| live.quorum.as_ref()).map(api::Quorum::line);
    let mut rows = rows(&scene.status);
    for row in &mut rows {
        row.failover = failover(scene, &row.id);
        let addresses = scene.health.addresses.get(&row.id).into_iter().flatten();
        row.addresses = addresses.map(|it| scene.mask.text(it)).collect();
        add_health(row, scene);
    }
    let rows = by_service(rows, &scene.health.named);
    let (tone, verdict) = if let Some(text) = view::overview::excess(&scene.health) {
        (Tone::Bad, text + ".")
    } else if scene.is_quorate() {
        verdict(scene, &rows)
    } else {
        (Tone::Bad, no_quorum(scene, votes.as_deref()))
    };
    let name =
        || change::properties::of_all_sets(&scene.shown).into_iter().find(|(name, _)| name == "cluster-name");
    let mut overview = Overview {
        cluster: live.and_then(|live| live.cluster.clone()).or_else(|| Some(name()?.1)),
        node: live.map(|live| live.node.clone()),
        label: scene.label,
        has_history: live.is_some() || scene.past.is_some(),
        user,
        rights: scene.rights,
        time_ms,
        last_event: live.map_or(0, |live| live.last_event),
        verdict,
        tone,
        quorate: scene.is_quorate(),
        votes,
        takes_changes: scene.takes_changes(),
        fencing_enabled: scene.status.options.fencing_enabled,
        maintenance: scene.status.maintenance_mode,
        fencing_fails: scene
            .health
            .facts
            .fencing
            .values()
            .any(|it| matches!(it, view::why::FenceTrouble::Failed { .. }))
            || has_failed_device(scene),
        problems: attention::problems(scene),
        risks: attention::risks(scene),
        leftovers: attention::leftovers(scene),
        notices: notices::failures(scene),
        nodes: scene.status.nodes.iter().map(node).collect(),
        rows,
        stores: stores::all(scene),
        objects: objects(scene),
        tickets: scene.status.tickets.iter().map(|it| (it.id.clone(), it.granted)).collect(),
        progress: live.and_then(|_| progress(&scene.events, &scene.shown)),
        roll: commands::roll::summary(&scene.shown, &scene.status),
        last_lines: notices::lines(scene, |_| true).take(LAST_LINES).collect(),
    };
    if !scene.has_status {
        (overview.tone, overview.verdict) =
            (Tone::Notable, "This CIB has no status: what runs where is unknown.".to_owned());
        (overview.problems, overview.risks) = (Vec::new(), Vec::new());
        overview
            .nodes
            .iter_mut()
            .for_each(|it| (it.tone, it.state, it.dc) = (Tone::Notable, "unknown", false));
        for row in &mut overview.rows {
            (row.tone, row.state, row.note, row.failover) = (Tone::Notable, "unknown".to_owned(), None, None);
        }
    }
    overview
}

/// A fence device has failed, and runs nowhere.
fn has_failed_device(scene: &Scene) -> bool {
    let mut devices = scene.devices.devices.iter().filter_map(|it| scene.health.shortcomings.get(&it.id));
    devices.any(|it| it.obstacles.iter().any(|it| it.cause.is_failure()))
}

/// What the status of a resource does not show: too many copies, and what the hosts report.
fn add_health(row: &mut Row, scene: &Scene) {
    let health = &scene.health;
    for service in health.services.iter().filter(|it| it.top == row.id || it.id == row.id) {
        if let Some(excess) = &service.excess {
            (row.tone, row.state, row.failover) = (Tone::Bad, excess.predicate(), None);
            let columns =
                scene.status.nodes.iter().enumerate().filter(|(_, it)| excess.nodes.contains(&it.name));
            row.marks.extend(columns.map(|(at, _)| (at, Mark::Failed)));
        } else if let Some(issue) = health.outage(service) {
            row.tone = Tone::Bad;
            row.note.get_or_insert_with(|| scene.mask.text(&issue.short()));
        } else if service.is_down() && row.tone == Tone::Good {
            // it runs, but serves nobody
            row.tone = Tone::Bad;
            row.note = service.obstacles.first().map(|it| scene.mask.text(&it.short()));
        } else if let Some(fault) = service.replication.iter().flat_map(|it| &it.faults).next() {
            row.tone = Tone::Bad;
            row.note.get_or_insert_with(|| scene.mask.text(&fault.short()));
        } else if health.risks.iter().any(|it| {
            it.cause.issue_kind() == Some(api::IssueKind::SecondCopy) && it.resources.contains(&service.id)
        }) {
            row.tone = row.tone.max(Tone::Notable);
            row.note.get_or_insert_with(|| "had a second copy".to_owned());
        }
    }
}

/// The readiness of the least ready service in a resource.
fn failover(scene: &Scene, id: &str) -> Option<(&'static str, String)> {
    let parts = scene.health.services.iter().filter(|it| it.top == id || it.id == id);
    let worst = parts.map(|it| &it.failover).max_by_key(|it| match it {
        Readiness::NotApplicable | Readiness::Bound(_) => 0,
        Readiness::Ready => 1,
        Readiness::Unknown(_) => 2,
        Readiness::Blocked(_) => 3,
    })?;
    let reasons: BTreeSet<String> = worst.obstacles().iter().map(|it| it.short()).collect();
    Some((worst.name()?, scene.mask.text(&Vec::from_iter(reasons).join("; "))))
}

fn verdict(scene: &Scene, rows: &[Row]) -> (Tone, String) {
    let health = &scene.health;
    let tops = |is_wanted: fn(&Service) -> bool| -> BTreeSet<&str> {
        health
            .services
            .iter()
            .filter(|it| health.is_noteworthy(it) && is_wanted(it))
            .map(|it| health.name(&it.top))
            .collect()
    };
    let (down, degraded) = (tops(Service::is_down), tops(|it| it.state == State::Degraded));
    let stuck = tops(|it| it.state == State::Down);
    let blocked = tops(|it| matches!(it.failover, Readiness::Blocked(_)));
    let nodes = |state| {
        Vec::from_iter(scene.status.nodes.iter().filter(|it| node_state(it).1 == state).map(|it| &*it.name))
    };
    let clause = |(names, plural, state): (Vec<&str>, &str, &str)| match names[..] {
        [] => None,
        [one] => Some(format!("{one} is {state}")),
        [one, other] => Some(format!("{one} and {other} are {state}")),
        _ => Some(format!("{} {plural} are {state}", names.len())),
    };
    let bad = [
        (Vec::from_iter(stuck.clone()), "services", "down"),
        (Vec::from_iter(&down - &stuck), "services", "starting"),
        (Vec::from_iter(&degraded - &down), "services", "degraded"),
        (nodes("lost"), "nodes", "lost"),
        (nodes("to be fenced"), "nodes", "to be fenced"),
        (nodes("offline"), "nodes", "offline"),
        (Vec::from_iter(&blocked - &down), "services", "unable to fail over"),
    ];
    let bad: Vec<String> = bad.into_iter().filter_map(clause).collect();
    let (tone, text) = match health.level() {
        _ if health.facts.stale.is_some() => {
            (Tone::Bad, "This node's view is stale: the state of services and nodes is unknown.")
        }
        Level::Problem if bad.is_empty() => (Tone::Bad, "The cluster needs attention."),
        Level::Problem => return (Tone::Bad, format!("{}.", bad.join("; "))),
        _ if scene.status.maintenance_mode => {
            (Tone::Notable, "The cluster is in maintenance: nothing is monitored or recovered.")
        }
        _ if !bad.is_empty() => return (Tone::Notable, format!("{}.", bad.join("; "))),
        _ if health.services.is_empty() => (Tone::Notable, "The cluster is up and has no services."),
        _ if health.risks.iter().any(|it| it.cause.issue_kind() == Some(api::IssueKind::SecondCopy)) => {
            (Tone::Notable, "A service has had a second copy: check its data.")
        }
        _ if rows.iter().any(|row| row.tone == Tone::Notable) => {
            (Tone::Notable, "No problems; some resources are disabled, unmanaged or pending.")
        }
        _ if health.risks.iter().any(|it| it.cause.issue_kind() == Some(api::IssueKind::DiskSpace)) => {
            (Tone::Notable, "All services are running, but a disk is nearly full.")
        }
        _ if !health.risks.is_empty() => {
            (Tone::Notable, "All services are running, but a failover is at risk.")
        }
        Level::Ok if health.services.iter().any(|it| it.bound_to.is_some()) => {
            (Tone::Good, "All services are running; those that are not bound to one host can fail over.")
        }
        Level::Ok if health.hosts.is_none() => {
            (Tone::Good, "All services are running and can fail over (hosts were not checked).")
        }
        Level::Ok => (Tone::Good, "All services are running and can fail over."),
        _ => (Tone::Notable, "All services are running; failover is not verified."),
    };
    (tone, text.to_owned())
}

fn no_quorum(scene: &Scene, votes: Option<&str>) -> String {
    let (policy, effect) = match scene.status.options.no_quorum_policy {
        NoQuorumPolicy::Stop => ("stop", "all services here are stopped"),
        NoQuorumPolicy::Freeze => ("freeze", "services here keep running, and none is taken over"),
        NoQuorumPolicy::Demote => ("demote", "promoted services here are demoted and the others stopped"),
        NoQuorumPolicy::Ignore => ("ignore", "services are managed as usual"),
        NoQuorumPolicy::Fence => ("fence", "the nodes here fence themselves"),
    };
    let votes = votes.map(|votes| format!(" ({votes})")).unwrap_or_default();
    format!("No quorum{votes}: {effect}, because no-quorum-policy is {policy}.")
}

pub fn node(node: &NodeStatus) -> Node {
    let (tone, state) = node_state(node);
    Node { name: node.name.clone(), state, tone, dc: node.is_dc, guest: node.launcher.is_some() }
}
