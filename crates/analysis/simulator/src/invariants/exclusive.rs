//! Nothing runs twice: looked at whenever something is started or promoted.

use cluster::NodeId;

use crate::world::{Host, World};

/// What is broken when the resource, which no clone has, is started on this host now: another one has it, or is getting
/// it.
pub fn broken_by_start(world: &World, id: NodeId, resource: &str) -> Vec<String> {
    let has = |host: &Host| host.active.iter().any(|one| one == resource) || host.is_doing("start", resource);
    let text = |name: &str, other: &str| {
        format!("{resource} is started on {name} while it may be active on {other}")
    };
    let remote = world.remotes.iter().filter(|(_, host)| host.active.iter().any(|one| one == resource));
    let name = world.hosts.get(&id).map_or("", |host| host.name.as_str());
    let mut broken = others(world, id, has, text);
    broken.extend(remote.map(|(other, _)| text(name, other)));
    broken
}

/// The same when an instance of a clone of which one may be promoted is promoted.
pub fn broken_by_promotion(world: &World, id: NodeId, resource: &str) -> Vec<String> {
    let has =
        |host: &Host| host.promoted.iter().any(|one| one == resource) || host.is_doing("promote", resource);
    let text = |name: &str, other: &str| {
        format!("{resource} is promoted on {name} while it may be promoted on {other}")
    };
    others(world, id, has, text)
}

fn others(
    world: &World,
    id: NodeId,
    has: impl Fn(&Host) -> bool,
    text: impl Fn(&str, &str) -> String,
) -> Vec<String> {
    let Some(own) = world.hosts.get(&id) else { return Vec::new() };
    let others = world.hosts.values().filter(|host| host.id != id && has(host));
    others.map(|other| text(&own.name, &other.name)).collect()
}
