//! What the CIB does not say about a cluster.

use std::collections::BTreeMap;

use cib::iso8601::DateTime;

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

/// The quorum settings of `corosync.conf`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quorum {
    /// By host; one if it is not listed.
    pub votes: BTreeMap<String, u32>,
    pub two_node: bool,
    /// The host that `auto_tie_breaker` or the quorum device favours.
    pub tie_breaker: Option<String>,
    /// Of the quorum device, if there is one.
    pub device_votes: Option<u32>,
    /// Its `sync_timeout` in milliseconds, which prolongs watchdog fencing.
    pub device_timeout: u64,
    /// Settings that are not simulated, and can change who has quorum.
    pub unsupported: Vec<String>,
}

impl Quorum {
    pub(super) fn apply(&self, world: &mut World) {
        world.bus.two_node = self.two_node;
        world.bus.voting = Voting {
            votes: self.votes.iter().map(|(name, votes)| (world.id(name), *votes)).collect(),
            expected: None,
            tie_breaker: self.tie_breaker.as_ref().map(|name| world.id(name)),
            device: self.device_votes.map(|votes| QuorumDevice { votes, works: true }),
        };
    }
}
