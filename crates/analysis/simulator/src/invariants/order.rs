//! What needs something else runs only while that runs: looked at as agents are started, not as planned.

use cluster::{Event, EventKind, NodeId};

use crate::world::{Host, World};

/// A mandatory order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    pub first: String,
    pub then: String,
    /// The first one must be promoted.
    pub promoted: bool,
    /// It must run on the same host.
    pub together: bool,
}

impl Order {
    /// Whether the first one is there for a host, or ended without an order, which the cluster may not know yet.
    fn is_kept(&self, world: &World, id: NodeId) -> bool {
        let is_up = |host: &Host| {
            let of = if self.promoted { &host.promoted } else { &host.active };
            of.contains(&self.first) || host.ended_by_itself.contains(&self.first)
        };
        let mut hosts = world.hosts.values().filter(|host| !self.together || host.id == id);
        hosts.any(is_up)
    }
}

/// What is broken when the resource is started on this host now.
pub fn broken_by_start(world: &World, id: NodeId, resource: &str) -> Vec<String> {
    let has_quorum = world.hosts.get(&id).is_some_and(|host| host.without_quorum_since.is_none());
    // a daemon that hung obeys orders that the DC has given up long ago
    let is_late = world.hosts.get(&id).is_some_and(|host| host.thawed_at == Some(world.time));
    if is_late || world.watch.freezes && !has_quorum {
        return Vec::new();
    }
    let orders =
        world.watch.orders.iter().filter(|order| order.then == resource && !order.is_kept(world, id));
    orders.map(|order| format!("{resource} is started on node{id} before {}", order.first)).collect()
}

/// What is broken when the resource is stopped or demoted on this host now. What nobody has looked for since its history was
/// forgotten cannot be minded.
pub fn broken_by_end(world: &World, id: NodeId, action: &str, resource: &str) -> Vec<String> {
    let Some(host) = world.hosts.get(&id) else { return Vec::new() };
    let is_active =
        |then: &str| host.active.iter().any(|one| one == then) && host.known_active.contains(then);
    let is_meant = |order: &&super::Order| {
        order.first == resource && order.together && order.promoted == (action == "demote")
    };
    let orders = world.watch.orders.iter().filter(is_meant).filter(|order| is_active(&order.then));
    orders.map(|order| format!("{resource} ends on node{id} while {} needs it", order.then)).collect()
}

/// Takes what a node says has happened.
pub fn learn(world: &mut World, event: &Event) {
    match &event.kind {
        EventKind::OperationDone {
            node, resource, status, exit_code: 0 | 8, action, interval: 0, ..
        } if status == "Done" => {
            let id = world.id(node);
            let Some(host) = world.hosts.get_mut(&id) else { return };
            match action.as_str() {
                "start" | "monitor" | "migrate_from" => host.known_active.insert(resource.clone()),
                "stop" => host.known_active.remove(resource),
                _ => false,
            };
        }
        // somebody had all of it forgotten
        EventKind::Requested { .. } => world.hosts.values_mut().for_each(|host| host.known_active.clear()),
        _ => {}
    }
}
