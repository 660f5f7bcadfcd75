//! Nodes: their state, how they can be fenced, what they offer to resources.

use std::collections::BTreeMap;

use api::events::Data;
use change::Pair;
use change::corosync::Member;
use cib::base_name;
use commands::fencing::{history, record};
use scheduler::model::NodeKind;
use serde::Serialize;
use view::status::NodeStatus;

use super::notices::{Line, timeline};
use super::resource::{Budget, Run, budgets, runs};
use super::{overview, pairs, section, text};
use crate::picture::{Picture, Scene};

/// A row of the list of nodes.
#[derive(Debug, Serialize)]
pub struct NodeRow {
    #[serde(flatten)]
    node: overview::Node,
    /// `member`, `remote` or `guest`.
    kind: &'static str,
    /// One for each Corosync link.
    addresses: Vec<String>,
    /// What the node reports about its links that are down.
    dead_links: Vec<String>,
    standby: bool,
    /// The standby is that of a drain.
    drained: bool,
    maintenance: bool,
    online: bool,
    running: Vec<String>,
    fenced_by: Vec<Vec<String>>,
    fencing_gaps: Vec<String>,
    proof: Option<Proof>,
    /// The last attempt to fence it, if that failed or left it running.
    fencing_failure: Option<String>,
    /// When and why it was last fenced.
    last_fenced: Option<String>,
}

/// The last time that a node went down by its devices.
#[derive(Debug, Serialize)]
pub struct Proof {
    /// Epoch seconds.
    at: i64,
    how: String,
    /// Known while the journal has the operation.
    took_ms: Option<u64>,
}

#[derive(Debug, Serialize)]
pub struct NodePage {
    #[serde(flatten)]
    row: NodeRow,
    /// The state of its cluster services.
    services: Vec<(&'static str, String)>,
    /// The fencing levels that name it.
    levels: Vec<Vec<String>>,
    attributes: Vec<Pair>,
    /// Attributes that end with its daemon.
    transient: Vec<Pair>,
    utilization: Vec<Pair>,
    /// How much of it the running resources take.
    used: BTreeMap<String, i64>,
    budgets: Vec<Budget>,
    runs: Vec<Run>,
    timeline: Vec<Line>,
}

pub fn nodes(scene: &Scene) -> Vec<NodeRow> {
    let members = corosync_members(scene);
    scene.status.nodes.iter().map(|node| row(scene, node, &members)).collect()
}

fn corosync_members(scene: &Scene) -> Vec<Member> {
    let quorum = scene.live.as_ref().and_then(|it| it.quorum.as_ref());
    let conf = quorum.and_then(|_| host::Places::system().read_corosync_conf().ok());
    conf.map(|it| it.members()).unwrap_or_default()
}

fn row(scene: &Scene, node: &NodeStatus, members: &[Member]) -> NodeRow {
    let member = members.iter().find(|it| it.name == node.name);
    let ways = scene.fencing.get(&node.name).cloned().unwrap_or_default();
    let attempts = fence_history(scene).iter().filter(|it| it.target == node.name && it.state != "pending");
    let failure = attempts.max_by_key(|it| it.at_ms).and_then(|it| match it.survived {
        true => Some("it kept running although the device reported success".to_owned()),
        false => (it.state == "failed").then(|| scene.mask.text(&it.reason)),
    });
    let issues = scene
        .health
        .hosts
        .iter()
        .flat_map(|it| &it.nodes)
        .filter(|it| it.name == node.name)
        .flat_map(|it| &it.issues);
    NodeRow {
        node: overview::node(node),
        kind: match node.kind {
            NodeKind::Remote => "remote",
            NodeKind::Guest => "guest",
            NodeKind::Cluster => "member",
        },
        addresses: member.map(|it| it.addresses.clone()).unwrap_or_default(),
        dead_links: issues.filter(|it| it.is(api::IssueKind::Link)).map(|it| it.text.clone()).collect(),
        drained: node.standby && commands::drain::mark::Mark::of(&scene.shown, &node.name).is_some(),
        standby: node.standby,
        maintenance: node.maintenance,
        online: node.online,
        running: node.running.clone(),
        fenced_by: ways.devices,
        fencing_gaps: ways.gaps,
        proof: proof(scene, &node.name).map(|it| Proof {
            took_ms: fence_time(scene, &node.name, it.at),
            at: it.at,
            how: it.how,
        }),
        fencing_failure: failure,
        last_fenced: history::last_cause(fence_history(scene), &node.name).map(|it| scene.mask.text(&it)),
    }
}

fn fence_history(scene: &Scene) -> &[api::Fencing] {
    scene.live.as_ref().map(|live| &live.fencing[..]).unwrap_or_default()
}

pub fn proof(scene: &Scene, node: &str) -> Option<record::Proof> {
    record::proven(&scene.shown, &scene.devices, node, fence_history(scene)).ok()
}

/// How long the fencing took that ended at this second.
fn fence_time(scene: &Scene, node: &str, at: i64) -> Option<u64> {
    let mut events = scene.events.iter().rev().filter(|it| it.kind == "fence");
    let (id, done_ms) = events.find_map(|event| match Data::of(event) {
        Data::FenceDone(it) if it.target == node && it.at_ms / 1000 == at.cast_unsigned() => {
            Some((it.id, event.time_ms))
        }
        _ => None,
    })?;
    let begun = events.find(|it| matches!(Data::of(it), Data::FenceStarted(it) if it.id == id))?;
    done_ms.checked_sub(begun.time_ms)
}

pub fn node(scene: &Scene, name: &str) -> Option<NodePage> {
    let node = scene.status.nodes.iter().find(|node| node.name == name)?;
    let attributes = configured(scene, name, "instance_attributes");
    let is_internal =
        |name: &str| ["#", "fail-count-", "last-failure-"].iter().any(|start| name.starts_with(start));
    let masked = |(name, value): &Pair| (name.clone(), scene.mask.value(name, value).into_owned());
    let is_shown =
        |it: &&Pair| !is_internal(&it.0) && !scene.mask.is_secret(&it.0) && !attributes.contains(&masked(it));
    Some(NodePage {
        row: row(scene, node, &corosync_members(scene)),
        services: node
            .whereabouts
            .as_ref()
            .map_or_else(|| services(scene, name), |it| vec![("Location", it.to_string())]),
        levels: levels(&scene.shown, name),
        transient: node.attributes.iter().filter(is_shown).map(masked).collect(),
        attributes,
        utilization: configured(scene, name, "utilization"),
        used: used(&needs(scene), node),
        budgets: budgets(scene).into_iter().filter(|it| it.node == name).collect(),
        runs: runs(scene, |_, node| node == name),
        timeline: timeline(scene, name),
    })
}

/// The devices of each fencing level that names this node.
pub fn levels(configuration: &change::Configuration, node: &str) -> Vec<Vec<String>> {
    let levels = section(configuration, "fencing-topology").filter(|it| it.attr("target") == Some(node));
    let levels: BTreeMap<_, _> = levels.map(|it| (text(it, "index"), text(it, "devices"))).collect();
    levels.values().map(|devices| devices.split(',').map(str::to_owned).collect()).collect()
}

fn services(scene: &Scene, name: &str) -> Vec<(&'static str, String)> {
    let mut services = Vec::new();
    if let Some(member) = scene.live.iter().flat_map(|live| &live.members).find(|it| it.name == name) {
        let manager = match (member.online, member.joined) {
            (true, true) => "running",
            (true, false) => "joining",
            (false, _) if member.member => "not running",
            (false, _) => "unknown",
        };
        services.push(("Membership", if member.member { "member" } else { "not a member" }.to_owned()));
        services.push(("Daemon", member.problem.clone().unwrap_or_else(|| manager.to_owned())));
    }
    services.push(("SBD and watchdog", watchdog(scene)));
    services
}

/// Self-fencing, as the cluster's options and devices tell.
fn watchdog(picture: &Picture) -> String {
    let (shown, options) = (&picture.shown, &picture.status.options);
    let mut parts = vec![
        if options.have_watchdog { "the cluster has a watchdog" } else { "no watchdog in use" }.to_owned(),
    ];
    if let Ok(time @ 1..) = u64::try_from(options.fencing_watchdog_timeout) {
        parts.push(format!("a lost node counts as self-fenced after {}", view::preview::duration(time)));
    }
    let disks = shown
        .resources()
        .into_iter()
        .filter(|it| ["fence_sbd", "external/sbd"].contains(&shown.attribute(*it, "type")));
    parts.extend(disks.map(|it| format!("fencing by shared disk with {}", shown.id(it))));
    parts.join("; ")
}

fn configured(picture: &Picture, node: &str, tag: &str) -> Vec<Pair> {
    picture.shown.node(node).map(|it| pairs(picture.shown.document.element(it), tag)).unwrap_or_default()
}

/// Utilization by resource.
fn needs(picture: &Picture) -> BTreeMap<&str, Vec<Pair>> {
    let shown = &picture.shown;
    shown
        .resources()
        .into_iter()
        .map(|it| (shown.id(it), pairs(shown.document.element(it), "utilization")))
        .collect()
}

fn amount(text: &str) -> i64 {
    text.parse::<i32>().map_or(0, i64::from)
}

fn used(needs: &BTreeMap<&str, Vec<Pair>>, node: &NodeStatus) -> BTreeMap<String, i64> {
    let mut used = BTreeMap::new();
    for (name, value) in node.running.iter().filter_map(|id| needs.get(base_name(id))).flatten() {
        *used.entry(name.clone()).or_default() += amount(value);
    }
    used
}

/// The nodes whose capacity covers a resource's needs beside what else runs there.
pub fn with_room_for(picture: &Picture, resource: &str, wanted: &[Pair]) -> Vec<String> {
    let mut others = needs(picture);
    others.remove(resource);
    let has_room = |node: &&NodeStatus| {
        let (used, offered) =
            (used(&others, node), BTreeMap::from_iter(configured(picture, &node.name, "utilization")));
        let free = |name| offered.get(name).map_or(0, |it| amount(it)) - used.get(name).unwrap_or(&0);
        wanted.iter().all(|(name, value)| amount(value) <= free(name))
    };
    picture.status.nodes.iter().filter(has_room).map(|node| node.name.clone()).collect()
}
