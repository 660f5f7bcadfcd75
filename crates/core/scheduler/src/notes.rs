//! What the DC has noted in the input about refused actions and held moves (rules 4.33.7, 4.33.8).

use cib::status::Note;
use cib::value::Score;

use crate::model::{ActionId, Model, NodeId, ResourceId, Task};
use crate::state;

/// The primitives and instances that have this note, each with the node.
fn noted(model: &Model<'_>, note: Note) -> Vec<(ResourceId, NodeId)> {
    let mut found = Vec::new();
    for status in model.cib.status.nodes.iter().filter(|it| it.noted(note).next().is_some()) {
        let Some(node) = state::find_node_by_id(model, &status.id) else { continue };
        let names = std::collections::BTreeSet::from_iter(status.noted(note));
        let named = model
            .resources
            .iter()
            .filter(|(_, it)| it.is_primitive() && names.contains(&**it.printable_id()));
        found.extend(named.map(|(id, _)| (id, node)));
    }
    found
}

/// Before stickiness is applied.
pub(crate) fn pin(model: &mut Model<'_>) {
    for (resource, node) in noted(model, Note::Pinned) {
        if model.resources[resource].active_on.contains(&node) {
            model.resources[resource].stickiness = Score::INFINITY;
        }
    }
}

/// The instances, and their groups, that are the first choice for the promoted role.
pub(crate) fn pinned_roles(model: &Model<'_>) -> Vec<ResourceId> {
    let pinned = noted(model, Note::PinnedRole).into_iter();
    let pinned = pinned.filter(|(resource, node)| model.resources[*resource].active_on.contains(node));
    pinned.flat_map(|(resource, _)| model.resources[resource].parent.into_iter().chain([resource])).collect()
}

/// Makes the refused actions unrunnable, so that orderings and notifications take account of that. Returns them.
pub(crate) fn block_refused(model: &mut Model<'_>) -> Vec<ActionId> {
    let mut blocked = Vec::new();
    for (note, task) in [(Note::RefusedStart, Task::Start), (Note::RefusedPromotion, Task::Promote)] {
        for (resource, node) in noted(model, note) {
            let is_refused = |id: &ActionId| {
                let it = &model.actions[*id];
                it.task == task && it.node == Some(node) && it.runnable && !it.optional && !it.pseudo
            };
            blocked.extend(model.resources[resource].actions.iter().copied().filter(is_refused));
        }
    }
    for id in &blocked {
        model.actions[*id].runnable = false;
        model.actions[*id].reason = Some("the interlock lacks a proof".into());
    }
    blocked
}
