//! What a node was unfenced with, as digests of the devices' parameters (rule 3.15.9).

use super::digest;
use crate::model::{ActionId, Difference, Model, NodeId, ResourceId, ScoreLine};

/// Writes the digests of all unfencing devices into a new fencing action. Returns whether one differs
/// from what the node was unfenced with.
pub(super) fn add_digests(model: &mut Model<'_>, node: NodeId, action: ActionId) -> bool {
    let (mut all, mut secure) = (String::new(), String::new());
    let mut differs = false;
    for device in devices(model) {
        // nobody switches a disabled device on, so the node is unfenced again when it is enabled
        let role = model.resources[device].meta.get("target-role");
        let is_disabled = role.is_some_and(|role| role.eq_ignore_ascii_case("stopped"));
        if is_disabled && model.applies(Difference::DisabledUnfencing) {
            continue;
        }
        let (full, private_left_out) = digest::of_device(model, device, node);
        let it = &model.resources[device];
        let kind = it.agent().map(|agent| agent.kind.clone()).unwrap_or_else(|| "".into());
        let full = format!("{}:{kind}:{full},", it.id);
        let private_left_out = format!("{}:{kind}:{private_left_out},", it.id);
        differs |= !is_disabled && has_changed(model, device, node, &full, &private_left_out);
        all.push_str(&full);
        secure.push_str(&private_left_out);
    }
    let action = &mut model.actions[action];
    action.set_meta("digests-all", all);
    action.set_meta("digests-secure", secure);
    differs
}

/// Compares a device's digest with those recorded in node attributes when the node was unfenced.
fn has_changed(model: &mut Model<'_>, device: ResourceId, node: NodeId, full: &str, secure: &str) -> bool {
    let attributes = &model.nodes[node].attributes;
    let Some(recorded) = attributes.get("#digests-all") else { return false };
    if recorded.contains(full) {
        return false;
    }
    let only_private = attributes.get("#digests-secure").is_some_and(|recorded| recorded.contains(secure));
    let (node, device) = (&model.nodes[node].name, &model.resources[device].id);
    let mut messages = Vec::new();
    if only_private {
        messages.push(format!("Only 'private' parameters to {device} for unfencing {node} changed"));
    } else {
        if model.plan_options.sanitized_input {
            // what to record where secrets are not known
            let digest = secure.trim_end_matches(',');
            messages.push(format!("Parameters to {device} for unfencing {node} changed, try '{digest}'"));
        }
        messages.push(format!("notice: Unfencing node {node} because the definition of {device} changed"));
    }
    if model.plan_options.show_scores {
        model.score_lines.extend(messages.into_iter().map(ScoreLine::Message));
    }
    !only_private
}

/// The devices that take part in unfencing: found depth first, listed in reverse.
fn devices(model: &Model<'_>) -> Vec<ResourceId> {
    let mut found = Vec::new();
    for top in &model.top {
        collect_devices(model, *top, &mut found);
    }
    found.reverse();
    found
}

fn collect_devices(model: &Model<'_>, resource: ResourceId, found: &mut Vec<ResourceId>) {
    let it = &model.resources[resource];
    for child in &it.children {
        collect_devices(model, *child, found);
    }
    let provides = it.meta.get("provides").is_some_and(|text| text.eq_ignore_ascii_case("unfencing"));
    let takes_part = provides || it.requires == crate::model::Requires::Unfencing;
    if it.is_fence_device && takes_part {
        found.push(resource);
    }
}
