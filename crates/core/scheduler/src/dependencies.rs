//! Which resources depend on which (rule 4.33.1). Resources are named without their instance numbers, so that the
//! dependencies of several configurations can be combined.

use std::collections::{BTreeMap, BTreeSet};

use cib::base_name;
use cib::options::PlacementStrategy;
use transition::Action;

use crate::model::{Cause, Model, Name, NodeId, ResourceId, Side, Task};

/// Resources that are placed by utilization depend on each other through this name, which no resource can have.
const CAPACITY: &str = "#capacity";

/// A directed graph. The members of a group, clone or bundle depend on it, and the reverse.
#[derive(Clone, Debug, Default)]
pub struct Dependencies {
    needs: Edges,
    needed_by: Edges,
    /// Any other resource may depend on all, and the reverse: a deleted one has lost its constraints.
    known: BTreeSet<Name>,
    /// The names of remote, guest and bundle nodes, which are also those of their connections.
    remotes: BTreeSet<Name>,
}

type Edges = BTreeMap<Name, BTreeSet<Name>>;

impl Dependencies {
    pub fn of(model: &Model<'_>) -> Dependencies {
        let name = |id: ResourceId| base_name(&model.resources[id].id);
        let connection = |node: NodeId| model.nodes[node].connection;
        let uses_capacity = model.options.placement_strategy != PlacementStrategy::Default;
        let mut all = Dependencies::default();
        for (id, it) in model.resources.iter() {
            all.join(name(id), name(model.root_of(id)));
            if !it.removed {
                all.known.insert(name(id).into());
            }
            if uses_capacity && !it.utilization.is_empty() {
                all.join(name(id), CAPACITY);
            }
            let planned = it.actions.iter().map(|id| &model.actions[*id]).filter(|action| action.in_graph);
            let nodes = planned.filter_map(|action| action.node).chain(it.active_on.iter().copied());
            for needed in nodes.filter_map(connection).chain(it.launcher) {
                all.add(name(id), name(needed));
            }
        }
        for it in model.colocations.values() {
            all.add(name(it.dependent), name(it.primary));
        }
        for rule in model.orderings.iter().filter(|rule| matches!(rule.cause, Cause::Order(_))) {
            let ((first, first_ends), (then, then_ends)) =
                (side(model, &rule.first), side(model, &rule.then));
            // the stops of a symmetrical order come in reverse
            if matches!((first_ends, then_ends), (Some(true), Some(true) | None) | (None, Some(true))) {
                all.add(first, then);
            } else {
                all.add(then, first);
            }
        }
        all.remotes =
            model.nodes.values().filter(|it| it.is_pacemaker_remote()).map(|it| it.name.clone()).collect();
        all
    }

    pub fn add(&mut self, dependent: &str, needed: &str) {
        if dependent != needed && !self.needs.get(dependent).is_some_and(|all| all.contains(needed)) {
            self.needs.entry(dependent.into()).or_default().insert(needed.into());
            self.needed_by.entry(needed.into()).or_default().insert(dependent.into());
        }
    }

    /// Makes two resources depend on each other.
    pub fn join(&mut self, one: &str, other: &str) {
        self.add(one, other);
        self.add(other, one);
    }

    pub fn join_with_all(&mut self, resource: &str) {
        self.known.remove(resource);
    }

    /// Adds the dependencies of an earlier configuration.
    pub fn extend(&mut self, earlier: &Dependencies) {
        for (dependent, all) in &earlier.needs {
            all.iter().for_each(|needed| self.add(dependent, needed));
        }
    }

    pub fn resource_count(&self) -> usize {
        self.known.len()
    }

    /// False if the resource has to be treated as depending on all others.
    pub fn knows(&self, resource: &str) -> bool {
        self.known.contains(resource)
    }

    /// The resource that an action belongs to. The fencing of a remote or guest node belongs to its connection.
    pub fn resource_of<'a>(&self, action: &'a Action) -> Option<&'a str> {
        let fenced = || action.fence_operation().and(action.node.as_ref()).map(|node| &*node.name);
        action.instance.as_deref().map(base_name).or_else(|| fenced().filter(|it| self.remotes.contains(*it)))
    }

    /// These resources, and all that depend on one of them, directly or not.
    pub fn dependents<'a>(&'a self, resources: impl IntoIterator<Item = &'a str>) -> BTreeSet<&'a str> {
        reach(&self.needed_by, resources)
    }

    /// These resources, and all that one of them depends on, directly or not.
    pub fn needed<'a>(&'a self, resources: impl IntoIterator<Item = &'a str>) -> BTreeSet<&'a str> {
        reach(&self.needs, resources)
    }

    /// The direct dependencies on the paths that lead from one of these resources to another.
    pub(crate) fn between<'a>(&'a self, resources: &BTreeSet<&'a str>) -> Vec<(&'a str, &'a str)> {
        let dependents = self.dependents(resources.iter().copied());
        let mut edges = Vec::new();
        for from in self.needed(resources.iter().copied()) {
            let needs = self.needs.get(from).into_iter().flatten();
            edges.extend(needs.filter(|to| dependents.contains(&***to)).map(|to| (from, &**to)));
        }
        edges
    }
}

fn reach<'a>(edges: &'a Edges, from: impl IntoIterator<Item = &'a str>) -> BTreeSet<&'a str> {
    let (mut next, mut reached) = (Vec::from_iter(from), BTreeSet::new());
    while let Some(name) = next.pop() {
        if reached.insert(name) {
            next.extend(edges.get(name).into_iter().flatten().map(|it| &**it));
        }
    }
    reached
}

/// The resource on one side of an ordering, and whether its action ends a role. Resource sets are ordered through actions
/// that belong to no resource; those go by their keys.
fn side<'a>(model: &'a Model<'_>, side: &Side) -> (&'a str, Option<bool>) {
    let (resource, task) = match side {
        Side::Key { resource, task, .. } => (*resource, task),
        Side::Action(id) => match model.actions[*id].resource {
            Some(resource) => (resource, &model.actions[*id].task),
            None => return (&model.actions[*id].key, None),
        },
    };
    let ends = matches!(task, Task::Stop | Task::Stopped | Task::Demote | Task::Demoted);
    (base_name(&model.resources[resource].id), Some(ends))
}
