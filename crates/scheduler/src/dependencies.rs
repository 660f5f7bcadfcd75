//! Which resources may have to wait for a pending operation of another (rule 4.33.1).

use std::collections::BTreeSet;

use cib::base_name;
use cib::options::PlacementStrategy;

use crate::model::{ActionId, Index, Model, Name, Resource, ResourceId, Side, Task};

/// The orderings between top-level resources.
#[derive(Clone, Debug, Default)]
pub struct Dependencies {
    /// The top-level resource of each primitive. It lacks those that can affect others without a constraint: through a
    /// remote node, a container or a node's capacity, or because their constraints were deleted with them.
    top_of: Index<Name, ResourceId>,
    followers: Index<Step, Vec<Step>>,
}

/// One end of an ordering.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Step {
    /// A start or promotion.
    Up(ResourceId),
    /// A stop or demotion.
    Down(ResourceId),
    /// Resource sets are ordered through actions that belong to no resource.
    Action(ActionId),
}

/// Some resources, and all that are ordered after their starts or stops, directly or not.
pub struct Dependents<'a> {
    top_of: &'a Index<Name, ResourceId>,
    /// `None`: all resources.
    steps: Option<BTreeSet<Step>>,
}

impl Dependencies {
    pub fn of(model: &Model<'_>) -> Dependencies {
        let mut followers: Index<Step, Vec<Step>> = Index::default();
        for rule in &model.orderings {
            match step(model, &rule.first).zip(step(model, &rule.then)) {
                // a restart that really happens has its orderings in the graph
                Some((Step::Up(first) | Step::Down(first), Step::Up(then) | Step::Down(then)))
                    if first == then => {}
                Some((first, then)) => followers.entry(first).or_default().push(then),
                None => {}
            }
        }
        let unbounded = model.resources.iter().filter(|(_, it)| may_affect_any(model, it));
        let unbounded: BTreeSet<ResourceId> = unbounded.map(|(id, _)| model.top_of(id)).collect();
        let primitives = model.resources.iter().filter(|(_, it)| it.is_primitive());
        let tops = primitives.map(|(id, it)| (it.configured_id.clone(), model.top_of(id)));
        Dependencies { top_of: tops.filter(|(_, top)| !unbounded.contains(top)).collect(), followers }
    }

    pub fn dependents<'a>(&self, primitives: impl IntoIterator<Item = &'a str>) -> Dependents<'_> {
        let tops: Option<Vec<_>> = primitives.into_iter().map(|it| self.top_of.get(base_name(it))).collect();
        let steps = tops.map(|tops| {
            let mut open: Vec<Step> =
                tops.into_iter().flat_map(|top| [Step::Up(*top), Step::Down(*top)]).collect();
            let mut reached = BTreeSet::new();
            while let Some(step) = open.pop() {
                if reached.insert(step) {
                    open.extend(self.followers.get(&step).into_iter().flatten());
                }
            }
            reached
        });
        Dependents { top_of: &self.top_of, steps }
    }
}

impl Dependents<'_> {
    pub fn contains(&self, primitive: &str) -> bool {
        let known = self.steps.as_ref().zip(self.top_of.get(base_name(primitive)));
        known.is_none_or(|(steps, top)| steps.contains(&Step::Up(*top)) || steps.contains(&Step::Down(*top)))
    }
}

fn step(model: &Model<'_>, side: &Side) -> Option<Step> {
    let (resource, task) = match side {
        Side::Key { resource, task, .. } => (*resource, task),
        Side::Action(id) => match model.actions[*id].resource {
            Some(resource) => (resource, &model.actions[*id].task),
            None => return Some(Step::Action(*id)),
        },
    };
    match task {
        Task::Start | Task::Started | Task::Promote | Task::Promoted => {
            Some(Step::Up(model.top_of(resource)))
        }
        Task::Stop | Task::Stopped | Task::Demote | Task::Demoted => Some(Step::Down(model.top_of(resource))),
        _ => None,
    }
}

fn may_affect_any(model: &Model<'_>, it: &Resource) -> bool {
    let uses_capacity =
        !it.utilization.is_empty() && model.options.placement_strategy != PlacementStrategy::Default;
    uses_capacity || it.is_remote_connection || !it.launched.is_empty() || (it.removed && it.parent.is_none())
}
