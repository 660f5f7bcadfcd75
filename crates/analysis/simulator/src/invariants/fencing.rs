//! A fencing that is announced as done has ended the run of the daemon that it names.

use cluster::{Event, EventKind, FenceState};

use crate::world::World;

pub fn broken_by(world: &World, event: &Event) -> Option<String> {
    let EventKind::FenceDone(record) = &event.kind else { return None };
    let is_proof = record.state == FenceState::Done && record.takes_down() && !record.devices.is_empty();
    let host = world.hosts.get(&world.id(&record.target)).filter(|_| world.watch.is_on && is_proof)?;
    let lives = host.node.is_some() && record.is_about(Some(&host.incarnation().into()));
    lives.then(|| format!("{} is announced as fenced, and its daemon still runs", host.name))
}
