//! What the scheduler's colocations and orderings guarantee between two resources, directly or through others.
//!
//! The scheduler has already expanded sets, tags, templates, groups and clones into these rules.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::Role;
use scheduler::model::{ActionId, Cause, Id, Model, OrderingRule, ResourceId, ResourceKind, Side, Task};

/// Resources that always share their nodes, such as the members of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Unit {
    resource: ResourceId,
    /// Only the nodes on which it is promoted.
    promoted: bool,
}

/// A point in the start of the cluster's resources.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Of(ResourceId, Task),
    /// It waits for some of several resources, as with `require-all=false`.
    Gate(ActionId),
}

pub(super) struct Ties<'m, 'c> {
    model: &'m Model<'c>,
    /// For each resource, the first instance of the same configured resource.
    first_instance: Vec<ResourceId>,
    /// The units on whose nodes each has to run.
    primaries: BTreeMap<Unit, Vec<Unit>>,
    /// The steps that each waits for.
    inputs: BTreeMap<Step, Vec<Step>>,
}

/// All that one primitive is tied to.
pub(super) struct Reach {
    own: Unit,
    /// The step after which its storage is available.
    ready: Step,
    with: BTreeSet<Unit>,
    after: BTreeSet<Step>,
    /// Those of `with` that are on one node at a time.
    anchors: BTreeSet<Unit>,
}

impl Reach {
    /// Whether it runs only where the other one does, as long as both run.
    pub fn is_with(&self, other: &Reach) -> bool {
        self.with.contains(&other.own) || self.shares_node(other)
    }

    /// Whether both are on the same, single node.
    pub fn shares_node(&self, other: &Reach) -> bool {
        !self.anchors.is_disjoint(&other.anchors)
    }

    pub fn is_after(&self, other: &Reach) -> bool {
        self.after.contains(&other.ready)
    }

    /// Whether it is on one node at a time, so that a failover has to start it.
    pub fn is_single(&self) -> bool {
        !self.anchors.is_empty()
    }
}

impl<'m, 'c> Ties<'m, 'c> {
    /// `model` is scheduled.
    pub fn of(model: &'m Model<'c>) -> Ties<'m, 'c> {
        let mut firsts = BTreeMap::new();
        let first_instance =
            model.resources.iter().map(|(id, it)| *firsts.entry(&it.configured_id).or_insert(id)).collect();
        let mut ties = Ties { model, first_instance, primaries: BTreeMap::new(), inputs: BTreeMap::new() };
        for it in model.colocations.values().filter(|it| it.score.is_infinite()) {
            let is_same_node =
                it.node_attribute.as_deref().is_none_or(|name| ["#uname", "#id"].contains(&name));
            if is_same_node && it.dependent_role != Role::Unpromoted {
                let dependent = ties.unit(it.dependent, it.dependent_role == Role::Promoted);
                let primary = ties.unit(it.primary, it.primary_role == Role::Promoted);
                ties.primaries.entry(dependent).or_default().push(primary);
            }
        }
        for rule in &model.orderings {
            if let Some((first, then)) = ties.steps(rule) {
                ties.inputs.entry(then).or_default().push(first);
            }
        }
        ties
    }

    /// `promoted`: of its promoted role.
    pub fn reach(&self, primitive: ResourceId, promoted: bool) -> Reach {
        let own = self.unit(primitive, promoted);
        let with = reachable(own, |unit| {
            let primaries = self.primaries.get(unit).into_iter().flatten().copied();
            primaries.chain([Unit { promoted: false, ..*unit }]).collect()
        });
        let step = |task| Step::Of(self.first_instance[primitive.index()], task);
        let ready = step(if promoted { Task::Promote } else { Task::Start });
        let mut after = reachable(ready.clone(), |step| self.inputs.get(step).cloned().unwrap_or_default());
        after.remove(&ready);
        let anchors = with.iter().copied().filter(|it| self.has_one_node(*it)).collect();
        Reach { own, ready, with, after, anchors }
    }

    fn unit(&self, resource: ResourceId, promoted: bool) -> Unit {
        let holds_together = |id: &ResourceId| match &self.model.resources[*id].kind {
            // the members of a cloned group stay together in any case
            ResourceKind::Group(group) => group.colocated || self.model.resources[*id].parent.is_some(),
            _ => true,
        };
        let parent = |id: &ResourceId| self.model.resources[*id].parent.filter(holds_together);
        let resource = std::iter::successors(Some(resource), parent).last().unwrap_or(resource);
        Unit { resource, promoted: promoted && self.model.resources[resource].promotable }
    }

    fn has_one_node(&self, unit: Unit) -> bool {
        match &self.model.resources[unit.resource].kind {
            ResourceKind::Primitive(_) => true,
            ResourceKind::Group(group) => group.colocated,
            ResourceKind::Clone(clone) => clone.max == 1 || unit.promoted && clone.promoted_max == 1,
            ResourceKind::Bundle(_) => false,
        }
    }

    /// `None` for a rule that is not about starts and promotions, or that orders the instances of one clone.
    fn steps(&self, rule: &OrderingRule) -> Option<(Step, Step)> {
        let step = |side: &Side| match side {
            Side::Action(action) => matches!(rule.cause, Cause::Order(_)).then_some(Step::Gate(*action)),
            Side::Key { resource, task, .. } => {
                matches!(task, Task::Start | Task::Started | Task::Promote | Task::Promoted)
                    .then(|| Step::Of(self.first_instance[resource.index()], task.clone()))
            }
        };
        let (first, then) = (step(&rule.first)?, step(&rule.then)?);
        if first == then {
            return None;
        }
        let Step::Of(whole, task) = &first else { return Some((first, then)) };
        let is_inside =
            matches!(&then, Step::Of(part, _) if part == whole || self.model.is_ancestor(*whole, *part));
        // others wait for the end of the action of a group or clone
        match task.completed().filter(|_| self.model.resources[*whole].is_collective() && !is_inside) {
            Some(done) => Some((Step::Of(*whole, done), then)),
            None => Some((first, then)),
        }
    }
}

/// It includes `start`.
fn reachable<T: Clone + Ord>(start: T, next: impl Fn(&T) -> Vec<T>) -> BTreeSet<T> {
    let (mut found, mut open) = (BTreeSet::from([start.clone()]), vec![start]);
    while let Some(item) = open.pop() {
        open.extend(next(&item).into_iter().filter(|it| found.insert(it.clone())));
    }
    found
}
