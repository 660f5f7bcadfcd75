//! What the CIB does not say about a cluster.

use cib::iso8601::DateTime;
pub use quorum::Settings as Quorum;

use crate::bus::{QuorumDevice, Voting};
use crate::world::World;

#[derive(Clone, Debug)]
pub struct Conditions {
    /// In the local zone.
    pub now: DateTime,
    /// Milliseconds after which the others agree that a host is gone.
    pub noticed_after: u64,
    /// Milliseconds that a fence device needs, if that is known.
    pub fence_time: Option<u64>,
    /// `None` without the cluster's `corosync.conf`: each host has one vote, and two hosts have `two_node`.
    pub quorum: Option<Quorum>,
}

pub(super) fn apply_quorum(settings: &Quorum, world: &mut World) {
    world.bus.two_node = settings.two_node;
    world.bus.voting = Voting {
        votes: settings.votes.iter().map(|(name, votes)| (world.id(name), *votes)).collect(),
        expected: None,
        tie_breaker: settings.tie_breaker.as_ref().map(|name| world.id(name)),
        device: settings.device_votes.map(|votes| QuorumDevice { votes, works: true }),
    };
}
