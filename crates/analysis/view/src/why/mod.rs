//! Why a resource is where it is, or nowhere, and what to do about it.
//!
//! [`why`] and [`all`] run the scheduler with its reasons recorded and turn them into plain data; nothing is decided or
//! guessed here. What keeps a resource from being as it should be is an [`Obstacle`]: a chain of resources that ends in
//! a [`Cause`], each with the [`Remedy`] that mends it. Remedies are tried on a copy of the CIB ([`prospect`]), so
//! that the answer says what comes of them. Texts and JSON are made from the same data.

mod advice;
mod cause;
mod change;
mod copy_trouble;
mod cuts;
mod edit;
mod explain;
mod facts;
pub(crate) mod guard;
mod json;
mod kinds;
mod prospect;
mod readiness;
mod reasons;
mod remedy;
pub(crate) mod run;
pub(crate) mod search;
mod text;
pub(crate) mod waits;
mod words;

pub(crate) use self::change::mark_fenced;
pub use advice::Risk;
pub use cause::{Cause, DatabaseTrouble, Link, Moment, NodeTrouble, Obstacle, Relation, Votes};
pub use copy_trouble::CopyTrouble;
pub use facts::{ClusterWait, Complaint, Facts, FenceTrouble, FencingLoop, Unproven};
pub use guard::Guard;
pub use json::{
    json, obstacles as obstacles_as_json, readiness as readiness_as_json, shortfall as shortfall_word,
};
pub use prospect::{Prospect, prospect};
pub use readiness::Readiness;
pub use remedy::{Manager, Remedy, Target};
pub use search::Shortfall;
pub use text::{Style, lines, text};
pub use waits::Wait;

use cib::Cib;
use cib::iso8601::Clock;
use cib::value::{Role, Score};
use scheduler::model::ResourceId;

use run::Run;

/// The whole answer about one resource (or each primitive inside one).
#[derive(Clone, Debug, PartialEq)]
pub struct Why {
    pub parts: Vec<ResourceWhy>,
    pub manager: Manager,
}

/// The answer about one primitive or instance.
#[derive(Clone, Debug, PartialEq)]
pub struct ResourceWhy {
    pub name: String,
    /// With instance number.
    pub id: String,
    /// Where it is active.
    pub active_on: Vec<String>,
    /// Where those of these nodes are that are not cluster nodes, a sentence each.
    pub whereabouts: Vec<String>,
    pub role: Role,
    /// Where it would be after the next plan, and in which role.
    pub planned_on: Option<String>,
    pub next_role: Role,
    /// How it falls short of what is wished, after the next plan.
    pub shortfall: Option<Shortfall>,
    /// What has to change before it is as wished, or before the cluster acts on it.
    pub obstacles: Vec<Obstacle>,
    /// The same for the other nodes where it could run, the easiest first.
    pub elsewhere: Vec<Elsewhere>,
    /// What comes of changing that; none where it was not tried, or needs more than is known.
    pub prospect: Option<Prospect>,
    /// What else is notable: it failed and is recovered, it is no longer configured, …
    pub remarks: Vec<String>,
    /// What is watched, as a sentence.
    pub fast_detection: Option<String>,
    pub nodes: Vec<NodeWhy>,
    /// Why it gets that role.
    pub role_cause: String,
    /// What the next plan does with it, and why.
    pub actions: Vec<ActionWhy>,
    /// What would make it move; empty where obstacles say what to do.
    pub outlook: String,
    /// It is active, but has failed or its node is lost.
    pub is_failed: bool,
    /// The start, stop, promotion or demotion that is running now.
    pub in_progress: Option<String>,
    /// Of the whole service, on one of its instances; see [`crate::health::explain`].
    pub failover: Readiness,
}

/// What speaks against another node.
#[derive(Clone, Debug, PartialEq)]
pub struct Elsewhere {
    pub node: String,
    pub obstacles: Vec<Obstacle>,
}

/// One action of the next plan.
#[derive(Clone, Debug, PartialEq)]
pub struct ActionWhy {
    /// `start on node2`, and what keeps it from being done.
    pub what: String,
    /// What led to it, the first cause first.
    pub causes: Vec<String>,
    /// The actions that come before it, each with the reason.
    pub waits_for: Vec<String>,
}

/// One node as a place for a resource.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeWhy {
    pub name: String,
    pub score: Score,
    /// Why nothing can run there at all, if so.
    pub unavailable: Option<String>,
    /// What the score is made of, in the order in which it came about.
    pub contributions: Vec<Contribution>,
    /// What speaks for and against promoting it there, for an instance that is there.
    pub promotion: Vec<Contribution>,
    pub chosen: bool,
}

/// One part of a score.
#[derive(Clone, Debug, PartialEq)]
pub struct Contribution {
    /// `+60`, `-INFINITY`, `= 0`.
    pub change: String,
    pub cause: String,
}

/// Answers for `id` (a primitive, group, clone, bundle or an instance); `None` if there is no such resource.
/// With `node`, only that node is looked at.
pub fn why(cib: &Cib, now: Clock, id: &str, node: Option<&str>) -> Option<Why> {
    why_live(cib, now, id, node, &Facts::default())
}

/// [`why`] for a running cluster.
pub fn why_live(cib: &Cib, now: Clock, id: &str, node: Option<&str>, facts: &Facts) -> Option<Why> {
    answer(&mut Run::new(cib, now, facts), id, node)
}

pub(crate) fn answer(run: &mut Run<'_>, id: &str, node: Option<&str>) -> Option<Why> {
    let (resources, facts) = (meant(run, id), run.facts);
    if resources.is_empty() {
        return None;
    }
    let mut parts: Vec<ResourceWhy> =
        resources.into_iter().flat_map(|resource| run.parts(resource)).collect();
    let (mut tried, waits) = (prospect::Tried::default(), waits::all(run));
    for part in &mut parts {
        part.nodes.retain(|other| node.is_none_or(|node| node.eq_ignore_ascii_case(&other.name)));
        let awaited =
            Vec::from_iter(facts.waiting.iter().filter(|it| it.names(&part.name) && it.kind != "operation"));
        part.remarks.extend(facts.refusals.get(&part.name).filter(|_| awaited.is_empty()).cloned());
        part.remarks
            .extend(awaited.iter().map(|it| format!("waits: {}. To end that, {}", it.text, it.advice)));
        let wait = waits.get(&part.name).filter(|_| !part.actions.is_empty());
        part.remarks.extend(wait.map(|it| format!("waits for {it}, which is still running")));
        let is_replica = scheduler::state::resource_by_id(&run.model, &part.id)
            .and_then(|it| crate::health::replication::Replication::of_leaf(run, it))
            .is_some_and(|it| !it.repairs_itself());
        let cautions =
            Vec::from_iter(part.obstacles.iter().filter_map(|it| facts.caution(&it.cause, is_replica)));
        part.prospect = if cautions.is_empty() { tried.of(run, part) } else { None };
        part.remarks.extend(cautions);
        let authors =
            part.obstacles.iter().filter_map(|it| Some((it.cause.short(), facts.author(&it.cause)?)));
        part.remarks.extend(authors.map(|(what, author)| format!("{what}: {author}")).collect::<Vec<_>>());
    }
    Some(Why { parts, manager: facts.manager })
}

/// What people mean by `id`. Where the instances of a clone are all different, none of them has the name that the
/// configuration gives them, and all are meant.
fn meant(run: &Run<'_>, id: &str) -> Vec<ResourceId> {
    let instances = || {
        let all = run.model.resources.iter().filter(|(_, it)| *it.configured_id == *id);
        all.map(|(id, _)| id).collect()
    };
    scheduler::state::find_resource(&run.model, id).map_or_else(instances, |found| vec![found])
}

/// Answers for all configured resources, from one run; remedies are not tried.
pub fn all(cib: &Cib, now: Clock) -> Why {
    let facts = Facts::default();
    let mut run = Run::new(cib, now, &facts);
    let ids = cib.configuration.resources.iter();
    let resources: Vec<ResourceId> =
        ids.filter_map(|it| scheduler::state::find_resource(&run.model, &it.id)).collect();
    Why {
        parts: resources.into_iter().flat_map(|resource| run.parts(resource)).collect(),
        manager: facts.manager,
    }
}

/// A resource that is not as wished, and will not be after the next plan, or waits for something.
#[derive(Clone, Debug, PartialEq)]
pub struct Shortcoming {
    /// With instance number.
    pub id: String,
    pub name: String,
    pub shortfall: Shortfall,
    /// All that has to change.
    pub obstacles: Vec<Obstacle>,
}

/// All resources that are not as wished. Surplus instances of a clone that has one on each node are none of them.
pub fn shortcomings(cib: &Cib, now: Clock, facts: &Facts) -> Vec<Shortcoming> {
    all_shortcomings(&Run::new(cib, now, facts))
}

pub(crate) fn all_shortcomings(run: &Run<'_>) -> Vec<Shortcoming> {
    let primitives = run.model.resources.iter().filter(|(_, it)| it.is_primitive());
    let short = primitives.filter(|(id, _)| run.falls_short(*id));
    let found = short.filter_map(|(id, it)| {
        let (shortfall, obstacles) = (search::shortfall(&run.model, id)?, run.obstacles(id));
        let (id, name) = (it.id.to_string(), it.printable_id().to_string());
        Some(Shortcoming { id, name, shortfall, obstacles })
    });
    found.collect()
}
