//! Unfencing: giving a node (back) its access to what fencing would take away (rules 3.14.8, 3.14.9, 3.15.9).

use crate::model::book::{fence, relate};
use crate::model::{ActionId, Difference, Model, NodeId, Properties, ResourceId};
use crate::placement::in_iteration_order;

/// Orders an action that needs the node to be unfenced after that (rule 3.14.8), and has the node
/// unfenced if it is not known to be.
pub(super) fn order_before(
    model: &mut Model<'_>,
    resource: ResourceId,
    node: NodeId,
    action: ActionId,
    properties: Properties,
) {
    let it = &model.resources[resource];
    let needs_it = it.requires == crate::model::Requires::Unfencing;
    let concerns_it = needs_it || (it.is_fence_device && model.have_unfencing);
    if !concerns_it {
        return;
    }
    let unfence = fence(model, node, Some("on"), true, None, false);
    relate(model, unfence, action, properties);
    if !is_unfenced(model, node) {
        let task = model.actions[action].task.name();
        let reason = format!("required by {} {task}", model.resources[resource].id);
        trigger(model, None, node, &reason);
    }
}

fn is_unfenced(model: &Model<'_>, node: NodeId) -> bool {
    model.nodes[node].attributes.get("#node-unfenced").is_some_and(|value| **value != *"0")
}

/// Has `node` unfenced (rule 3.14.9). With a `resource`, only if that is a fence device; where the node cannot be
/// unfenced, all others are that the device may run on.
pub(super) fn trigger(model: &mut Model<'_>, resource: Option<ResourceId>, node: NodeId, reason: &str) {
    if !model.have_unfencing || resource.is_some_and(|it| !model.resources[it].is_fence_device) {
        return;
    }
    // an unmanaged device is not restarted, so its history would ask for this in each plan; the nodes' digests still apply
    if model.applies(Difference::DisabledUnfencing) && resource.is_some_and(|it| !model.resources[it].managed)
    {
        return;
    }
    let nodes = match resource {
        Some(device) if !can_be_unfenced(model, node) => {
            let entries = in_iteration_order(model, &model.resources[device].allowed);
            entries.into_iter().map(|entry| entry.node).collect()
        }
        _ => vec![node],
    };
    for node in nodes {
        if can_be_unfenced(model, node) {
            fence(model, node, Some("on"), false, Some(reason), false);
        }
    }
}

fn can_be_unfenced(model: &Model<'_>, node: NodeId) -> bool {
    let it = &model.nodes[node];
    it.online && !it.unclean && !it.shutdown
}
