//! Keeps promotions within `promoted-max` at every moment of a plan (rule 3.29.6).
//!
//! Pacemaker orders promotions after demotions only through the pseudo-actions of the clone. When one of those cannot run,
//! the ordering is lost. So this pass looks at the primitives themselves, after all states have settled.

use std::collections::BTreeMap;

use super::effects::{self, State};
use super::{propagate, triggers};
use crate::model::{ActionId, Model, Name, NodeId, Properties, ResourceId, Task, book};
use cib::value::Role;

pub(super) fn limit(model: &mut Model<'_>) {
    let mut instances: BTreeMap<(ResourceId, Name), Vec<ResourceId>> = BTreeMap::new();
    for (id, it) in model.resources.iter().filter(|(_, it)| it.is_primitive()) {
        if it.current_role == Role::Promoted || it.next_role == Role::Promoted {
            instances.entry((model.top_of(id), it.configured_id.clone())).or_default().push(id);
        }
    }
    for ((clone, _), instances) in instances {
        if let Some(most) = model.resources[clone].clone_settings().map(|it| it.promoted_max) {
            limit_primitive(model, &instances, usize::try_from(most).unwrap_or(0));
        }
    }
}

fn limit_primitive(model: &mut Model<'_>, instances: &[ResourceId], most: usize) {
    let planned = |instance: &ResourceId| book::of_task(model, *instance, &Task::Promote, 0);
    let mut promotions: Vec<ActionId> = instances.iter().flat_map(planned).collect();
    promotions.retain(|it| triggers::enters(model, *it) && !model.actions[*it].pseudo);
    let mut demotions = Vec::new();
    let mut staying = Vec::new();
    for (instance, node) in promoted(model, instances) {
        let demotion =
            book::of_task(model, instance, &Task::Demote, 0).find(|it| model.actions[*it].node == Some(node));
        match demotion.filter(|it| triggers::enters(model, *it)) {
            Some(demotion) => demotions.push(demotion),
            None => {
                // promoting it again adds no promoted instance
                promotions.retain(|it| {
                    (model.actions[*it].resource, model.actions[*it].node) != (Some(instance), Some(node))
                });
                staying.push(demotion);
            }
        }
    }
    if staying.len() + demotions.len() + promotions.len() <= most {
        return;
    }
    let blocked_demotion = staying.iter().flatten().find(|it| !model.actions[**it].runnable);
    for (index, promotion) in promotions.into_iter().enumerate() {
        if staying.len() + index >= most {
            effects::clear(model, promotion, State::Runnable, *blocked_demotion.unwrap_or(&promotion));
            propagate::block_colocated(model, promotion);
            propagate::visit_followers(model, promotion);
        } else {
            let awaited = triggers::awaited_by(model, promotion);
            for demotion in demotions.iter().filter(|it| !awaited.contains(it)) {
                book::relate(model, *demotion, promotion, Properties::FIRST_GATES_THEN);
            }
        }
    }
}

/// The promoted instances with their nodes. A lost node counts only for a resource that requires fencing.
fn promoted(model: &Model<'_>, instances: &[ResourceId]) -> Vec<(ResourceId, NodeId)> {
    let mut found = Vec::new();
    for &instance in instances.iter().filter(|it| model.resources[**it].current_role == Role::Promoted) {
        let it = &model.resources[instance];
        let counts = |node: &&NodeId| {
            it.needs_fencing() || (model.nodes[**node].online && !model.nodes[**node].unclean)
        };
        found.extend(it.active_on.iter().filter(counts).map(|node| (instance, *node)));
    }
    found
}
