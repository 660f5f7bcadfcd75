//! One finished run of the scheduler with its reasons, indexed for questions.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::Clock;
use cib::value::Role;
use scheduler::model::{
    ActionId, Cause as Reason, Contribution as Part, Id, Model, Node, NodeId, Origin, PlanOptions, Resource,
    ResourceId,
};

use super::cuts::Cuts;
use super::search::{Search, shortfall};
use super::{Cause, Facts, Obstacle};
use crate::health::storage::Storage;
use crate::status::monitor::FailCount;

/// A finished run of the scheduler with its reasons.
pub(crate) struct Run<'c> {
    pub model: Model<'c>,
    pub graph: transition::Graph,
    pub facts: &'c Facts,
    pub cib: &'c Cib,
    pub now: Clock,
    /// Failures that count, as of before the run.
    pub fail_counts: Vec<FailCount>,
    /// Role and place of each resource before the run.
    pub before: Vec<(Role, Vec<NodeId>)>,
    /// The node on which each resource works before the run, and in which role.
    pub working: Vec<Option<(NodeId, Role)>>,
    /// A node that is assumed to be lost; obstacles are looked for on the others.
    pub lost: Option<NodeId>,
    /// Obstacles that were found already. Without this, a chain of dependencies costs exponential time.
    pub known: RefCell<BTreeMap<ResourceId, Vec<Obstacle>>>,
    /// Positions of the contributions to each resource's scores.
    contributions: BTreeMap<ResourceId, Vec<usize>>,
    pub causes: BTreeMap<ActionId, Vec<Reason>>,
    pub cuts: Cuts,
    pub without: Without<'c>,
    pub storage: Storage,
    /// The resources that maintain a node attribute, by its name.
    pub writers: BTreeMap<String, Vec<ResourceId>>,
}

impl<'c> Run<'c> {
    pub fn new(cib: &'c Cib, now: Clock, facts: &'c Facts) -> Run<'c> {
        Run::from_state(Run::state(cib, now), now, facts)
    }

    /// What a run begins with.
    pub fn state(cib: &'c Cib, now: Clock) -> Model<'c> {
        scheduler::state::build(cib, now, PlanOptions { record_reasons: true, ..PlanOptions::default() })
    }

    pub fn from_state(model: Model<'c>, now: Clock, facts: &'c Facts) -> Run<'c> {
        Run::after_loss(model, now, facts, None)
    }

    /// `lost` is fenced in this model, and is assumed to stay away.
    pub fn after_loss(mut model: Model<'c>, now: Clock, facts: &'c Facts, lost: Option<NodeId>) -> Run<'c> {
        // the scheduler would expect a remote node to reconnect
        let keep_out = |model: &mut Model<'c>| {
            if let Some(node) = lost {
                model.nodes[node].standby = true;
            }
        };
        keep_out(&mut model);
        let cib = model.cib;
        let state = |it: &Resource| (it.current_role, it.active_on.clone());
        let before = model.resources.values().map(state).collect();
        let working = model.resources.values().map(|it| working(&model, it)).collect();
        let fail_counts = crate::status::monitor::fail_counts(&mut model);
        let storage = Storage::of(&mut model);
        let writers = super::search::attributes::writers(&mut model);
        let (model, graph, cuts) = match scheduler::plan_from(model, now, keep_out) {
            Ok(plan) => (plan.model, plan.graph, plan.cuts),
            Err(unfinished) => (*unfinished, transition::Graph::default(), Vec::new()),
        };
        let cuts = Cuts::of(&model, &cuts);
        let mut contributions: BTreeMap<ResourceId, Vec<usize>> = BTreeMap::new();
        for (position, part) in model.reasons.contributions.iter().enumerate() {
            contributions.entry(part.resource).or_default().push(position);
        }
        let mut causes: BTreeMap<ActionId, Vec<Reason>> = BTreeMap::new();
        for (action, cause) in &model.reasons.actions {
            causes.entry(*action).or_default().push(*cause);
        }
        let without = Without { cib, now, plans: BTreeMap::new() };
        Run {
            model,
            graph,
            facts,
            cib,
            now,
            fail_counts,
            before,
            working,
            lost,
            known: RefCell::default(),
            contributions,
            causes,
            cuts,
            without,
            storage,
            writers,
        }
    }

    /// The recorded parts of a score, in order.
    pub fn contributions_to(&self, resource: ResourceId, node: NodeId) -> impl Iterator<Item = &Part> {
        let positions = self.contributions.get(&resource).into_iter().flatten();
        let parts = positions.map(|position| &self.model.reasons.contributions[*position]);
        parts.filter(move |part| part.node == node)
    }

    /// The name under which fencing is enabled here.
    pub fn fencing_option(&self) -> String {
        let sets = &self.cib.configuration.cluster_properties;
        let is_new = sets.iter().any(|set| set.pairs.iter().any(|pair| &*pair.name == "fencing-enabled"));
        if is_new { "fencing-enabled" } else { "stonith-enabled" }.to_owned()
    }

    /// That there is no quorum, and who is missing.
    pub fn no_quorum(&self) -> Cause {
        let nodes = self.model.node_order.iter().map(|node| &self.model.nodes[*node]);
        let missing = nodes.filter(|node| !node.online && !node.is_pacemaker_remote());
        Cause::NoQuorum {
            missing: missing.map(|node| node.name.to_string()).collect(),
            votes: self.facts.votes,
        }
    }

    /// Whether the primitive is not as wished. A surplus instance of a clone that has one on each node is.
    pub fn falls_short(&self, leaf: ResourceId) -> bool {
        let may_be_surplus =
            self.model.resources[leaf].instance.is_some() || self.model.resources[leaf].parent.is_some();
        shortfall(&self.model, leaf).is_some()
            && !(may_be_surplus && self.obstacles(leaf).iter().any(Obstacle::is_surplus))
    }

    /// What keeps a resource from being as it should be.
    pub fn obstacles(&self, resource: ResourceId) -> Vec<Obstacle> {
        Search::answer(self, resource)
    }

    /// [`Model::origin`] by this run's own index.
    pub fn origin(&self, cause: Reason, seen: &mut BTreeSet<ActionId>) -> Option<Origin> {
        let Reason::Action(action) = cause else { return self.model.origin(cause) };
        let causes = self.causes.get(&action).filter(|_| seen.insert(action))?;
        causes.iter().find_map(|cause| self.origin(*cause, seen))
    }
}

/// The operation that is changing the resource's role now.
pub(crate) fn in_progress(resource: &Resource) -> Option<&str> {
    let task =
        resource.pending_task.as_deref().filter(|task| ["start", "stop", "promote", "demote"].contains(task));
    task.or(resource.start_pending.then_some("start"))
}

fn working(model: &Model, resource: &Resource) -> Option<(NodeId, Role)> {
    let node =
        *resource.active_on.iter().find(|node| model.nodes[**node].online && !model.nodes[**node].unclean)?;
    match in_progress(resource) {
        _ if resource.failed || resource.current_role <= Role::Stopped => None,
        Some("promote" | "demote") => Some((node, Role::Unpromoted)),
        Some(_) => None,
        None => Some((node, resource.current_role)),
    }
}

/// What the scheduler would do if a node could run nothing: asked of itself, once for each node.
pub(crate) struct Without<'c> {
    cib: &'c Cib,
    now: Clock,
    plans: BTreeMap<NodeId, Vec<Option<String>>>,
}

impl Without<'_> {
    /// Where the resource would be without that node.
    pub fn place(&mut self, node: NodeId, resource: ResourceId) -> Option<String> {
        let (cib, now) = (self.cib, self.now);
        let places = self.plans.entry(node).or_insert_with(|| {
            let mut model = scheduler::state::build(cib, now, PlanOptions::default());
            model.nodes[node].standby = true;
            scheduler::schedule(&mut model);
            let ids = model.resources.iter().map(|(id, _)| id);
            ids.map(|id| planned(&model, id).map(|node| model.nodes[node].name.to_string())).collect()
        });
        places.get(resource.index()).cloned().flatten()
    }
}

/// The node on which the resource will be active.
pub(crate) fn planned(model: &Model, resource: ResourceId) -> Option<NodeId> {
    let it = &model.resources[resource];
    it.assigned.filter(|_| it.next_role > Role::Stopped)
}

/// The node itself, or for a guest node the one where what it runs in will be; what that is, if it will be
/// nowhere.
pub(crate) fn host(model: &Model, node: NodeId) -> Result<NodeId, ResourceId> {
    match model.nodes[node].connection.and_then(|id| model.resources[id].launcher) {
        Some(launcher) => planned(model, launcher).ok_or(launcher),
        None => Ok(node),
    }
}

/// The primitives below a resource, surplus instances left out.
pub(crate) fn leaves(model: &Model, resource: ResourceId) -> Vec<ResourceId> {
    let it = &model.resources[resource];
    if it.is_primitive() {
        return if it.removed && it.active_on.is_empty() { Vec::new() } else { vec![resource] };
    }
    let children = it.children.clone();
    children.into_iter().flat_map(|child| leaves(model, child)).collect()
}

/// Why a node is not available (rule 2.4.1).
pub(crate) fn unavailable(node: &Node) -> Option<String> {
    let reasons = [
        (!node.online, "offline"),
        (node.unclean, "unclean: it must be fenced first"),
        (node.shutdown, "shutting down"),
        (node.pending, "still joining"),
        (node.standby && !node.pending, "in standby"),
        (node.maintenance, "in maintenance"),
    ];
    let words: Vec<&str> = reasons.into_iter().filter(|(holds, _)| *holds).map(|(_, word)| word).collect();
    (!words.is_empty()).then(|| words.join(", "))
}
