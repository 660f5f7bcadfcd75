//! What every page has at hand: the state in one sentence, what needs attention, and what runs where.

use cib::options::NoQuorumPolicy;
use serde::Serialize;
use view::status::NodeStatus;

use super::attention::{self, Attention};
use super::notices::{self, Line, Notice};
use super::objects::{Object, objects};
use super::progress::{Progress, progress};
use super::rows::{Mark, Row, Tone, rows};
use crate::picture::Scene;

/// Lines of the journal that a page keeps, to show them if the manager stops answering.
const LAST_LINES: usize = 6;

#[derive(Debug, Serialize)]
pub struct Overview {
    cluster: Option<String>,
    /// The node that is asked; none for a saved CIB.
    node: Option<String>,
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
    problems: Vec<Attention>,
    pub risks: Vec<Attention>,
    leftovers: Vec<Attention>,
    pub notices: Vec<Notice>,
    nodes: Vec<Node>,
    rows: Vec<Row>,
    objects: Vec<Object>,
    /// Id, and whether it is granted.
    tickets: Vec<(String, bool)>,
    progress: Option<Progress>,
    last_lines: Vec<Line>,
}

#[derive(Debug, Serialize)]
pub struct Node {
    name: String,
    state: &'static str,
    tone: Tone,
    dc: bool,
}

pub fn overview(scene: &Scene, user: Option<String>, time_ms: u64) -> Overview {
    let live = scene.live.as_ref();
    let votes = live.and_then(|live| live.quorum.as_ref()).map(api::Quorum::line);
    let rows = rows(&scene.status);
    let (tone, verdict) = if scene.is_quorate() {
        verdict(scene, &rows)
    } else {
        (Tone::Bad, no_quorum(scene, votes.as_deref()))
    };
    let name =
        || change::properties::configured(&scene.shown).into_iter().find(|(name, _)| name == "cluster-name");
    Overview {
        cluster: live.and_then(|live| live.cluster.clone()).or_else(|| Some(name()?.1)),
        node: live.map(|live| live.node.clone()),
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
        problems: attention::problems(scene),
        risks: attention::risks(scene),
        leftovers: attention::leftovers(scene),
        notices: notices::failures(scene),
        nodes: scene.status.nodes.iter().map(node).collect(),
        rows,
        objects: objects(scene),
        tickets: scene.status.tickets.iter().map(|it| (it.id.clone(), it.granted)).collect(),
        progress: progress(&scene.events, &scene.shown),
        last_lines: notices::lines(scene, |_| true).take(LAST_LINES).collect(),
    }
}

fn verdict(scene: &Scene, rows: &[Row]) -> (Tone, String) {
    let is_active =
        |row: &Row| row.marks.values().any(|mark| ![Mark::Failed, Mark::FailedBefore].contains(mark));
    let bad = || rows.iter().filter(|row| row.depth == 0 && row.tone == Tone::Bad);
    let services = |active| Vec::from_iter(bad().filter(|row| is_active(row) == active).map(|row| &*row.id));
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
        (services(false), "services", "down"),
        (services(true), "services", "degraded"),
        (nodes("lost"), "nodes", "lost"),
        (nodes("offline"), "nodes", "offline"),
    ];
    let bad: Vec<String> = bad.into_iter().filter_map(clause).collect();
    let (tone, text) = match () {
        () if !bad.is_empty() => return (Tone::Bad, format!("{}.", bad.join("; "))),
        () if !scene.glance.is_well() => (Tone::Bad, "The cluster needs attention."),
        () if scene.status.maintenance_mode => {
            (Tone::Notable, "The cluster is in maintenance: nothing is monitored or recovered.")
        }
        () if rows.is_empty() => (Tone::Notable, "The cluster is up and has no resources."),
        () if rows.iter().any(|row| row.tone == Tone::Notable) => {
            (Tone::Notable, "Services run as configured; some are stopped, unmanaged or changing.")
        }
        () => (Tone::Good, "All services run."),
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
    Node { name: node.name.clone(), state, tone, dc: node.is_dc }
}

/// A node's state in a word or two.
fn node_state(node: &NodeStatus) -> (Tone, &'static str) {
    match node {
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
