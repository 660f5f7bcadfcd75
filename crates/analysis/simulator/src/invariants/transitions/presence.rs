//! Which hosts each daemon has been in contact with, and since when. Moments are values of `World::happened`, since many
//! events share a millisecond.

use std::collections::BTreeMap;

use cluster::{EventKind, FenceAction, FenceState, NodeId};

use crate::world::World;

/// One incarnation of a node's daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Daemon {
    pub id: NodeId,
    run: u32,
}

impl Daemon {
    pub fn on(world: &World, id: NodeId) -> Daemon {
        Daemon { id, run: world.hosts.get(&id).map_or(0, |host| host.runs) }
    }

    pub fn node(self, world: &World) -> Option<&cluster::Node> {
        world.hosts.get(&self.id).filter(|host| host.runs == self.run)?.node.as_ref()
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Presence {
    /// When each daemon's current members joined it.
    members: BTreeMap<Daemon, BTreeMap<String, usize>>,
    /// When each DC took over.
    leaders: BTreeMap<Daemon, usize>,
    /// When the connection to a remote or guest node last failed, started, stopped or moved.
    disconnected: BTreeMap<String, usize>,
    /// By daemon and host: the fencings that have ended.
    fencings: BTreeMap<(Daemon, String), Vec<Fencing>>,
}

#[derive(Clone, Debug)]
struct Fencing {
    ended: usize,
    is_done: bool,
    /// When the host joined, if it was a member at the end.
    joined: Option<usize>,
}

impl Presence {
    pub fn learn(&mut self, world: &World, daemon: Daemon, event: &EventKind) {
        match event {
            EventKind::View { lost, .. } => {
                self.members.entry(daemon).or_default().retain(|name, _| !lost.contains(name));
            }
            EventKind::Joined { dc, members, .. } => {
                let known = self.members.entry(daemon).or_default();
                let since =
                    |name: &String| (name.clone(), known.get(name).copied().unwrap_or(world.happened));
                *known = members.iter().map(since).collect();
                if world.id(dc) == daemon.id {
                    self.leaders.entry(daemon).or_insert(world.happened);
                } else {
                    self.leaders.remove(&daemon);
                }
            }
            EventKind::FenceDone(record) if record.action != FenceAction::On => {
                let joined =
                    self.members.get(&daemon).and_then(|members| members.get(&*record.target)).copied();
                let ends = self.fencings.entry((daemon, record.target.to_string())).or_default();
                ends.push(Fencing {
                    ended: world.happened,
                    is_done: record.state == FenceState::Done,
                    joined,
                });
            }
            _ => {}
        }
    }

    /// Does nothing unless the resource is a connection.
    pub fn disconnect(&mut self, world: &World, resource: &str) {
        if world.remotes.contains_key(resource) {
            self.disconnected.insert(resource.to_owned(), world.happened);
        }
    }

    /// Whether a host of any kind has been in contact with this daemon's partition ever since.
    pub fn has_stayed(&self, world: &World, daemon: Daemon, host: &str, since: usize) -> bool {
        if world.remotes.contains_key(host) {
            return self.disconnected.get(host).is_none_or(|at| *at < since)
                && world
                    .connected_to(host)
                    .iter()
                    .any(|holder| self.has_stayed(world, daemon, holder, since));
        }
        self.members.get(&daemon).and_then(|members| members.get(host)).is_some_and(|at| *at < since)
    }

    pub fn has_stayed_dc(&self, world: &World, daemon: Daemon, since: usize) -> bool {
        daemon.node(world).is_some() && self.leaders.get(&daemon).is_some_and(|at| *at < since)
    }

    /// Whether the first fencing since then succeeded before the host had rejoined. A retry belongs to another transition.
    pub fn was_fenced(&self, daemon: Daemon, host: &str, since: usize) -> bool {
        let mut ends = self.fencings.get(&(daemon, host.to_owned())).into_iter().flatten();
        ends.find(|it| it.ended >= since)
            .is_some_and(|it| it.is_done && it.joined.is_none_or(|at| at < since))
    }
}
