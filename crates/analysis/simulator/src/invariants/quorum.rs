//! Without quorum nothing starts, and the CIB says whether there is quorum.

use cluster::{Event, EventKind, NodeId};

use crate::world::World;

/// What is broken when a node hears that a service is to be started. Only a loss of quorum that came a moment ago cannot
/// have been known when that was said.
pub fn broken_by(world: &World, id: NodeId, event: &Event) -> Option<String> {
    let EventKind::ActionStarted { operation, resource: Some(resource), .. } = &event.kind else {
        return None;
    };
    if !world.watch.needs_quorum || operation != "start" || !world.watch.exclusive.contains(resource) {
        return None;
    }
    knows_of_its_loss(world, id).then(|| format!("{resource} is started by node{id}, which has no quorum"))
}

/// Whether the node has been without quorum for so long that no order from before can still be under way.
pub(super) fn knows_of_its_loss(world: &World, id: NodeId) -> bool {
    let unheard = 4 * world.bus.delay + 100;
    world
        .hosts
        .get(&id)
        .and_then(|it| it.without_quorum_since)
        .is_some_and(|since| since + unheard < world.time)
}

/// Whoever is at rest shows in the CIB whether there is quorum.
pub fn quorum_is_shown(world: &World) -> Result<(), String> {
    let nodes = world.hosts.values().filter_map(|host| Some((&host.name, host.node.as_ref()?)));
    for (name, node) in nodes.filter(|(_, node)| node.phase() == cluster::Phase::Joined && node.is_idle()) {
        let (is_there, shown) = (node.status().view.quorate, node.cib().root.have_quorum);
        if shown != is_there {
            return Err(format!("{name} has quorum: {is_there}, and its CIB says {shown}"));
        }
    }
    Ok(())
}
