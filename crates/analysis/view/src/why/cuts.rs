//! Actions that the scheduler has taken out of its plan because they would wait for ever, and the constraints that make them.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::model::{ActionId, Cause as Reason, Model, Name, ResourceId};
use transition::{Cut, Violation};

use super::{Cause, reasons};

#[derive(Debug, Default)]
pub(crate) struct Cuts {
    holds: Vec<Hold>,
    /// The actions that each cut has removed, with the index of what holds them.
    actions: BTreeMap<ActionId, usize>,
}

/// Why the actions of one cut never run.
#[derive(Debug)]
pub(crate) struct Hold {
    pub cause: Cause,
    /// The resource whose action they wait for, if that action is not in the plan.
    pub awaited: Option<ResourceId>,
}

impl Cuts {
    /// `model` has its reasons recorded.
    pub fn of(model: &Model<'_>, cuts: &[Cut]) -> Cuts {
        let mut found = Cuts::default();
        let mut by_key: BTreeMap<&Name, Vec<ActionId>> = BTreeMap::new();
        cuts.iter()
            .flat_map(removed)
            .for_each(|id| by_key.entry(&model.actions[id].key).or_default().push(id));
        for cut in cuts {
            let hold = match &cut.violation {
                Violation::Cycle { keys } => {
                    let steps = keys.iter().filter_map(|key| by_key.get(key)).map(Vec::as_slice);
                    Some(Hold { cause: cycle(model, &Vec::from_iter(steps)), awaited: None })
                }
                Violation::MissingTrigger { key, trigger } => {
                    by_key.get(key).into_iter().flatten().find_map(|id| missing_input(model, *id, trigger))
                }
                _ => None,
            };
            let Some(hold) = hold else { continue };
            found.actions.extend(removed(cut).map(|id| (id, found.holds.len())));
            found.holds.push(hold);
        }
        found
    }

    /// Why the action never runs, if it was taken out for that reason.
    pub fn holding(&self, action: ActionId) -> Option<&Hold> {
        self.actions.get(&action).map(|index| &self.holds[*index])
    }
}

fn removed(cut: &Cut) -> impl Iterator<Item = ActionId> {
    cut.ids.iter().copied().filter_map(ActionId::from_number)
}

/// `then` waits for the action with the key `trigger`, which is not in the plan.
fn missing_input(model: &Model<'_>, then: ActionId, trigger: &Name) -> Option<Hold> {
    let mut inputs = model.actions[then].inputs.iter().map(|it| it.action);
    let first = inputs.find(|id| model.actions[*id].key == *trigger)?;
    let constraint = match model.reasons.of_relation(first, then) {
        Some(Reason::Order(index)) => model.cib.configuration.constraints.get(index as usize),
        _ => None,
    };
    let cause = Cause::Unrunnable {
        action: reasons::action(model, then),
        waits_for: Some(reasons::action(model, first)),
        constraint: constraint.map(|it| it.id().to_string()),
        unpromotable: None,
    };
    Some(Hold { cause, awaited: model.actions[first].resource })
}

/// Each step waits for the one before it, and the first for the last. A step has an action for each node that shares its key.
fn cycle(model: &Model<'_>, steps: &[&[ActionId]]) -> Cause {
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
