//! The cluster at a glance: whether all is well, what is not, and a few words for each resource that is not as wished.

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::{Model, NodeId};

use super::run::Run;
use super::search::{trouble, unmanaged};
use super::{Cause, Facts, NodeTrouble, Obstacle, Shortcoming};
use crate::status::Status;
use crate::status::monitor::FailCount;

/// What is not as it should be, each cause once.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Glance {
    /// What nobody asked for.
    pub problems: Vec<Finding>,
    /// What somebody asked for: disabled, in standby, left alone.
    pub wished: Vec<Finding>,
    pub shortcomings: Vec<Shortcoming>,
    /// Nodes that are up, and nodes in all.
    pub nodes: (usize, usize),
    is_fencing_off: bool,
    facts: Facts,
}

/// A cause, and the resources that it keeps from being as they should be.
#[derive(Clone, Debug, PartialEq)]
pub struct Finding {
    pub cause: Cause,
    /// None for a node that no resource misses.
    pub resources: Vec<String>,
}

/// Plans once, and looks at everything.
pub fn glance(cib: &Cib, now: Clock, facts: &Facts) -> Glance {
    look_at(&Run::new(cib, now, facts))
}

/// The same with the status, but for its bans, and the failure counts: the state of the cluster is read once for all.
pub fn glance_with_status(cib: &Cib, now: Clock, facts: &Facts) -> (Glance, Status, Vec<FailCount>) {
    let mut model = Run::state(cib, now);
    let mut status = Status::of(&model);
    status.pings = crate::status::pings(&mut model);
    let run = Run::from_state(model, now, facts);
    (look_at(&run), status, run.fail_counts)
}

fn look_at(run: &Run<'_>) -> Glance {
    let shortcomings = super::all_shortcomings(run);
    let mut causes: BTreeMap<Cause, BTreeSet<String>> = BTreeMap::new();
    for it in &shortcomings {
        for obstacle in &it.obstacles {
            causes.entry(obstacle.cause.clone()).or_default().insert(it.name.clone());
        }
    }
    let nodes = || run.model.node_order.iter().copied().filter(|node| !run.model.nodes[*node].is_guest());
    // a remote node is offline because of its connection, which is a resource
    let by_itself = |cause: &Cause, node: NodeId| {
        !matches!(cause, Cause::Node { state: NodeTrouble::Offline, .. })
            || run.model.nodes[node].connection.is_none()
    };
    for cause in nodes().filter_map(|node| of_node(&run.model, node).filter(|cause| by_itself(cause, node))) {
        causes.entry(cause).or_default();
    }
    for cause in super::guard::outdated_copies(&run.model) {
        causes.entry(cause).or_default();
    }
    let unwatched =
        run.model.resources.iter().filter(|(_, it)| it.is_primitive() && !it.managed && !it.removed);
    for cause in unwatched.filter_map(|(id, _)| unmanaged(run, id)).filter(is_maintenance) {
        causes.entry(cause).or_default();
    }
    // also what runs is neither stopped nor recovered then
    if run.model.options.fencing_enabled && !run.model.have_fencing && !run.model.top.is_empty() {
        causes.entry(Cause::NoFenceDevice { option: run.fencing_option() }).or_default();
    }
    let found =
        causes.into_iter().map(|(cause, names)| Finding { cause, resources: names.into_iter().collect() });
    let (wished, problems) = found.partition(|finding| is_wished(&finding.cause));
    let up = nodes().filter(|node| run.model.nodes[*node].online).count();
    let (nodes, is_fencing_off) = ((up, nodes().count()), !run.model.options.fencing_enabled);
    Glance { problems, wished, shortcomings, nodes, is_fencing_off, facts: run.facts.clone() }
}

fn of_node(model: &Model, node: NodeId) -> Option<Cause> {
    trouble(model, node).map(|state| Cause::Node { node: model.nodes[node].name.to_string(), state })
}

fn is_maintenance(cause: &Cause) -> bool {
    matches!(cause, Cause::ClusterMaintenance | Cause::Node { state: NodeTrouble::Maintenance, .. })
        || matches!(cause, Cause::Unmanaged { setting, .. } if setting == "maintenance")
}

/// Whether somebody wants it so.
fn is_wished(cause: &Cause) -> bool {
    match cause {
        Cause::TargetRole { .. } | Cause::Unmanaged { .. } | Cause::ClusterMaintenance | Cause::StopAll => {
            true
        }
        Cause::Node { state, .. } => {
            matches!(state, NodeTrouble::Standby | NodeTrouble::Maintenance | NodeTrouble::Leaving)
        }
        _ => false,
    }
}

impl Glance {
    /// How many things there are that nobody asked for.
    pub fn how_many(&self) -> usize {
        self.problems.len() + self.complaints().len()
    }

    pub fn is_well(&self) -> bool {
        self.how_many() == 0
    }

    /// Whether its words would name who set something.
    pub fn wants_authors(&self) -> bool {
        self.problems.iter().chain(&self.wished).any(|finding| finding.cause.set_by().is_some())
    }

    /// See [`Facts::authors`].
    pub fn set_authors(&mut self, authors: BTreeMap<(String, String), String>) {
        self.facts.authors = authors;
    }

    /// What the nodes say is wrong, whole sentences.
    pub fn complaints(&self) -> &[String] {
        &self.facts.complaints
    }

    /// One line: whether all is well, and else what is not.
    pub fn verdict(&self) -> String {
        let text = |it: &Finding| finding(it, self.facts.author(&it.cause));
        let texts = |findings: &[Finding]| findings.iter().map(text).collect::<Vec<_>>();
        let complaints =
            self.complaints().iter().map(|it| it.split(": ").next().unwrap_or_default().to_owned());
        let problems = [texts(&self.problems), complaints.collect()].concat();
        match (problems.len(), self.wished.is_empty()) {
            (0, true) => {
                let but = if self.is_fencing_off { ", but fencing is off" } else { "" };
                format!("All is well: {} of {} nodes are up{but}", self.nodes.0, self.nodes.1)
            }
            (0, false) if self.wished.iter().any(|it| is_maintenance(&it.cause)) => {
                format!("Maintenance is on: {}", texts(&self.wished).join("; "))
            }
            (0, false) => {
                format!("All is well but for what was asked for: {}", texts(&self.wished).join("; "))
            }
            (1, _) => format!("1 problem: {}", problems.join("; ")),
            (number, _) => format!("{number} problems: {}", problems.join("; ")),
        }
    }

    /// A few words by resource id, with instance number.
    pub fn notes(&self) -> BTreeMap<String, String> {
        let note = |it: &Shortcoming| {
            let text = |it: &Obstacle| by(it.short(), self.facts.author(&it.cause));
            let texts: BTreeSet<String> = it.obstacles.iter().map(text).collect();
            (it.id.clone(), texts.into_iter().collect::<Vec<_>>().join(", "))
        };
        self.shortcomings.iter().map(note).collect()
    }
}

/// So many names are told, then how many more there are.
const NAMES: usize = 3;

/// `banned by alice, Tue 14:02`.
fn by(what: String, author: Option<&str>) -> String {
    author.map_or_else(|| what.clone(), |author| format!("{what} by {author}"))
}

fn finding(it: &Finding, author: Option<&str>) -> String {
    let cause = by(it.cause.short(), author);
    let names = it.resources.iter().take(NAMES).cloned().collect::<Vec<_>>().join(", ");
    match it.resources.len() {
        0 => cause,
        number if number > NAMES => format!("{cause} ({names} and {} more)", number - NAMES),
        _ => format!("{cause} ({names})"),
    }
}
