//! Nothing is started before somebody knows that it has ended elsewhere: by its agent, by a check, by its arrival on
//! another host, or because its host was fenced. That it happens not to run there any more is no excuse.

use std::collections::BTreeMap;

use cluster::{Event, EventKind, FenceState, NodeId};

use crate::world::World;

/// Where services have to be reckoned with, and since when.
#[derive(Clone, Debug, Default)]
pub struct Whereabouts {
    places: BTreeMap<String, BTreeMap<NodeId, u64>>,
    /// The source of each service whose last operation sent it away.
    sent: BTreeMap<String, NodeId>,
}

/// What is broken when a service is started on this host now; from now on it has to be reckoned with here.
pub fn broken_by_start(world: &mut World, id: NodeId, resource: &str) -> Vec<String> {
    if !world.watch.exclusive.iter().any(|one| one == resource) {
        return Vec::new();
    }
    world.watch.whereabouts.sent.remove(resource);
    let places = world.watch.whereabouts.places.entry(resource.to_owned()).or_default();
    let others: Vec<NodeId> = places.keys().filter(|other| **other != id).copied().collect();
    places.insert(id, world.time);
    let text =
        |other| format!("{resource} is started on node{id} before anybody knows its end on node{other}");
    others.into_iter().map(text).collect()
}

/// Takes what a node says has happened.
pub fn learn(world: &mut World, event: &Event) {
    match &event.kind {
        EventKind::OperationDone { node, resource, action, status, exit_code, .. } if status == "Done" => {
            let id = world.id(node);
            let Whereabouts { places, sent } = &mut world.watch.whereabouts;
            let ended = match (action.as_str(), exit_code) {
                ("stop", 0) | ("monitor", 7) => Some(id),
                ("migrate_to", 0) => {
                    sent.insert(resource.clone(), id);
                    None
                }
                // it has arrived: the stop on the source only tidies up
                ("migrate_from", 0) => sent.remove(resource),
                _ => None,
            };
            if let (Some(places), Some(ended)) = (places.get_mut(resource), ended) {
                places.remove(&ended);
            }
        }
        EventKind::FenceDone(record) if record.state == FenceState::Done && record.takes_down() => {
            let id = world.id(&record.target);
            let Some(off_at) = world.hosts.get(&id).and_then(|host| host.off_at) else { return };
            for places in world.watch.whereabouts.places.values_mut() {
                // a late success says nothing of what was started since
                places.retain(|place, since| *place != id || *since > off_at);
            }
        }
        _ => {}
    }
}
