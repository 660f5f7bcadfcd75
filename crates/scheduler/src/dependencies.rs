//! Which resources cannot affect each other, so that one need not wait for a pending operation of the other (rule 4.33.1).

use cib::base_name;
use cib::options::PlacementStrategy;

use crate::model::{Id, Index, Model, Name, Resource, Side};

/// Resources in sets that no constraint, group or clone connects, directly or through other resources.
///
/// A set is left out if it can affect others without a constraint: through a remote node, a container or a node's capacity,
/// or because its constraints were deleted with it.
#[derive(Clone, Debug, Default)]
pub struct Dependencies {
    set_of: Index<Name, usize>,
}

impl Dependencies {
    pub fn of(model: &Model<'_>) -> Dependencies {
        // one element for each resource, then for each action (resource sets are ordered through actions), then `shared`
        let shared = model.resources.len() + model.actions.len();
        let mut sets = Sets((0..=shared).collect());
        let element = |side: &Side| match side {
            Side::Key { resource, .. } => resource.index(),
            Side::Action(id) => {
                model.actions[*id].resource.map_or(model.resources.len() + id.index(), Id::index)
            }
        };
        for rule in &model.orderings {
            sets.join(element(&rule.first), element(&rule.then));
        }
        for colocation in model.colocations.values() {
            sets.join(colocation.dependent.index(), colocation.primary.index());
        }
        for (id, it) in model.resources.iter() {
            for other in it.parent.iter().chain(&it.launcher) {
                sets.join(id.index(), other.index());
            }
            if may_affect_any(model, it) {
                sets.join(id.index(), shared);
            }
        }
        let shared = sets.find(shared);
        let mut set_of = Index::default();
        for (id, it) in model.resources.iter().filter(|(_, it)| it.is_primitive()) {
            let set = sets.find(id.index());
            if set != shared {
                set_of.insert(it.configured_id.clone(), set);
            }
        }
        Dependencies { set_of }
    }

    /// Whether all dependencies of this primitive are known.
    pub fn covers(&self, resource: &str) -> bool {
        self.set_of.contains_key(base_name(resource))
    }

    /// Whether two primitives are known not to affect each other.
    pub fn are_independent(&self, one: &str, other: &str) -> bool {
        let set = |resource| self.set_of.get(base_name(resource));
        set(one).zip(set(other)).is_some_and(|(one, other)| one != other)
    }
}

fn may_affect_any(model: &Model<'_>, it: &Resource) -> bool {
    let uses_capacity =
        !it.utilization.is_empty() && model.options.placement_strategy != PlacementStrategy::Default;
    uses_capacity || it.is_remote_connection || (it.removed && it.parent.is_none())
}

/// Union-find: the parent of each element.
struct Sets(Vec<usize>);

impl Sets {
    fn find(&mut self, mut element: usize) -> usize {
        while self.0[element] != element {
            self.0[element] = self.0[self.0[element]];
            element = self.0[element];
        }
        element
    }

    fn join(&mut self, one: usize, other: usize) {
        let (one, other) = (self.find(one), self.find(other));
        self.0[one] = other;
    }
}
