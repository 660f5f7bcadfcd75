//! Actions that the scheduler has taken out of its plan because they wait for each other, and the constraints that make them.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::model::{ActionId, Cause as Reason, Model, Name};
use transition::{Cut, Violation};

use super::Cause;

#[derive(Debug, Default)]
pub(crate) struct Cycles {
    causes: Vec<Cause>,
    /// The actions of each cycle and all that wait for them, with the index of their cause.
    actions: BTreeMap<ActionId, usize>,
}

impl Cycles {
    /// `model` has its reasons recorded.
    pub fn of(model: &Model<'_>, cuts: &[Cut]) -> Cycles {
        let mut found = Cycles::default();
        let mut by_key: BTreeMap<&Name, Vec<ActionId>> = BTreeMap::new();
        cuts.iter()
            .flat_map(removed)
            .for_each(|id| by_key.entry(&model.actions[id].key).or_default().push(id));
        for cut in cuts {
            let Violation::Cycle { keys } = &cut.violation else { continue };
            let steps = Vec::from_iter(keys.iter().filter_map(|key| by_key.get(key)).map(Vec::as_slice));
            found.actions.extend(removed(cut).map(|id| (id, found.causes.len())));
            found.causes.push(cause(model, &steps));
        }
        found
    }

    /// A [`Cause::OrderCycle`], if that is why the action never runs.
    pub fn holding(&self, action: ActionId) -> Option<&Cause> {
        self.actions.get(&action).map(|index| &self.causes[*index])
    }
}

fn removed(cut: &Cut) -> impl Iterator<Item = ActionId> {
    cut.ids.iter().copied().filter_map(ActionId::from_number)
}

/// Each step waits for the one before it, and the first for the last. A step has an action for each node that shares its key.
fn cause(model: &Model<'_>, steps: &[&[ActionId]]) -> Cause {
    let (mut constraints, mut group) = (BTreeSet::new(), None);
    for (firsts, thens) in steps.iter().zip(steps.iter().cycle().skip(1)) {
        let pairs = firsts.iter().flat_map(|first| thens.iter().map(move |then| (*first, *then)));
        for (first, then) in pairs {
            match model.reasons.of_relation(first, then) {
                Some(Reason::Order(index)) => {
                    let constraint = model.cib.configuration.constraints.get(index as usize);
                    constraints.extend(constraint.map(|it| it.id().to_string()));
                }
                Some(Reason::PartOf(_)) => group = group.or_else(|| group_of(model, then)),
                _ => {}
            }
        }
    }
    let owners = steps.iter().flat_map(|step| step.iter()).filter_map(|id| model.actions[*id].resource);
    let resources = BTreeSet::from_iter(owners.map(|id| model.resources[id].configured_id.to_string()));
    Cause::OrderCycle {
        constraints: Vec::from_iter(constraints),
        group,
        resources: Vec::from_iter(resources),
    }
}

fn group_of(model: &Model<'_>, action: ActionId) -> Option<String> {
    let around = std::iter::successors(model.actions[action].resource, |id| model.resources[*id].parent);
    around.map(|id| &model.resources[id]).find(|it| it.is_group()).map(|it| it.configured_id.to_string())
}
