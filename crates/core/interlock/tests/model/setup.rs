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
    ConfirmedHostReturns,
    RingChangeIgnored,
    NumberIsNotStored,
    UnfencingIgnored,
    /// Any probe that fails counts as an additional one.
    ProofIsInvented,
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
    /// Hosts have boot ids, and a probe may report "not installed" for a running service whose start its executor remembers.
    pub boots: bool,
    /// An administrator confirms that hosts are off.
    pub confirmations: bool,
    /// Those need no witnesses, and the administrator keeps the host off while another daemon is missing.
    pub lasting: bool,
    /// Hosts are in the membership without a daemon, and daemons save the closed nodes.
    pub restarts: bool,
    /// The service is neither started nor probed on the last cluster node.
    pub quorum_node: bool,
    /// Nodes store the numbers of their rounds with quorum, and daemons remember ends. With two nodes the number stays 1.
    pub numbers: bool,
    /// Fencing only cuts a host off from the storage, and a node unfences itself while the service does not run there.
    pub storage: bool,
    /// Maintenances end, daemons inherit proofs, and probes and fencings can fail.
    pub failures: bool,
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
        boots: false,
        confirmations: false,
        lasting: false,
        restarts: false,
        quorum_node: false,
        numbers: false,
        storage: false,
        failures: false,
        broken: Broken::Nothing,
    };

    pub fn hosts(&self) -> Range<u8> {
        0..self.nodes + self.remotes
    }

    pub fn resources(&self) -> Range<u8> {
        0..1 + u8::from(self.guest)
    }

    pub fn is_quorum_node(&self, host: u8) -> bool {
        self.quorum_node && host == self.nodes - 1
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
