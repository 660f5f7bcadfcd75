//! The cluster that one search explores.

use std::ops::Range;

pub const MAX_HOSTS: usize = 6;
pub const SERVICE: u8 = 0;
pub const LAUNCHER: u8 = 1;

/// An assumption of the interlock that the world breaks. The search must then find a double start.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Broken {
    Nothing,
    NoAcknowledgements,
    ProbeOvertakes,
    FencingSparesDaemon,
    QuorumIgnored,
    MigratableNotListed,
    LeaverStaysTrusted,
}

#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// Hosts are numbered with the cluster nodes first.
    pub nodes: u8,
    pub remotes: u8,
    /// The first remote host is a guest, which lives only while its launcher runs.
    pub guest: bool,
    pub migrate: bool,
    /// The limit is on promoted copies.
    pub roles: bool,
    pub limit: u32,
    /// How many operations and fencings can wait for their results at once.
    pub pending: u8,
    /// Starts report results too, refused orders are delivered, and stops are operations of their own. Without this a stop
    /// is a service that ends and a probe, which needs far fewer states.
    pub all_results: bool,
    pub broken: Broken,
}

impl Setup {
    pub const TWO_NODES: Setup = Setup {
        nodes: 2,
        remotes: 0,
        guest: false,
        migrate: false,
        roles: false,
        limit: 1,
        pending: 1,
        all_results: false,
        broken: Broken::Nothing,
    };

    pub fn hosts(&self) -> Range<u8> {
        0..self.nodes + self.remotes
    }

    pub fn resources(&self) -> Range<u8> {
        0..1 + u8::from(self.guest)
    }

    /// With `two_node`, each node has quorum alone.
    pub fn quorum(&self) -> u32 {
        if self.nodes == 2 || self.broken == Broken::QuorumIgnored {
            1
        } else {
            u32::from(self.nodes) / 2 + 1
        }
    }
}
