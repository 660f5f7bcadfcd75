//! What a node has reported about `fast-detection`. No plan depends on it.

use cib::value::Role;

use crate::model::{Model, NodeId, ResourceId};

/// The attribute of `lrm_resource` that says what is watched. It is empty if nothing can be.
pub const WATCHED: &str = "watched";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Watch<'a> {
    Off,
    Unmanaged,
    /// The resource has no recurring monitor for its role.
    NoMonitor,
    Unreported,
    Nothing,
    Active(&'a str),
}

/// For a resource that is active on the node in this role.
pub fn watch<'m>(model: &'m Model<'_>, resource: ResourceId, node: NodeId, role: Role) -> Watch<'m> {
    let it = &model.resources[resource];
    if !it.fast_detection {
        return Watch::Off;
    }
    if !it.managed {
        return Watch::Unmanaged;
    }
    let operations =
        super::operations(model, resource).iter().filter(|it| it.interval > 0 && it.is_enabled());
    let mut roles = operations.map(|it| it.attributes.get("role").and_then(Role::parse));
    if !roles.any(|wanted| {
        wanted != Some(Role::Stopped) && (wanted == Some(Role::Promoted)) == (role == Role::Promoted)
    }) {
        return Watch::NoMonitor;
    }
    let mut histories =
        model.cib.status.node(&model.nodes[node].id).into_iter().flat_map(|state| &state.history);
    let name = it.printable_id().to_string();
    let mut attributes =
        histories.find(|history| *history.id == *name).into_iter().flat_map(|it| &it.other_attributes);
    match attributes.find(|(name, _)| **name == *WATCHED).map(|(_, value)| &**value) {
        None => Watch::Unreported,
        Some("") => Watch::Nothing,
        Some(subject) => Watch::Active(subject),
    }
}
