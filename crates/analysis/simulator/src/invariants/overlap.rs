//! An agent never runs for a resource that another one is starting or stopping on the same host.

use cluster::NodeId;

use crate::world::World;

/// What is broken when this action begins now.
pub fn broken_by(world: &World, id: NodeId, action: &str, resource: &str) -> Option<String> {
    let host = world.hosts.get(&id)?;
    let other =
        ["start", "stop", "promote", "demote"].into_iter().find(|other| host.is_doing(other, resource))?;
    Some(format!("{action} of {resource} begins on {} during its {other}", host.name))
}
