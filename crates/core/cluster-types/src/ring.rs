//! What the messaging layer knows about hosts before the membership changes (rule 4.64.1). Times are milliseconds.

use serde::{Deserialize, Serialize};

use crate::membership::NodeId;

/// Corosync's default for `quorum.device.sync_timeout`.
pub const DEFAULT_QUORUM_DEVICE_TIMEOUT: u64 = 30_000;

/// An observation of this host's messaging layer. It is local, and not ordered with views or messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RingEvent {
    /// The timeouts in force; sent first, and when they change.
    Times(RingTimes),
    /// How long a new ring may wait for the quorum device; 0 without one. Sent when it changes.
    QuorumDevice { timeout: u64 },
    /// No packet has come from a host, on any link, for `length`.
    Silent { host: NodeId, length: u64 },
    /// A silent host is heard again, after `length` in all.
    Heard { host: NodeId, length: u64 },
    /// The token was lost, and the new ring has the same hosts.
    NearMiss,
    /// An attempt to hurry was given up; the ring forms at its usual time.
    NotHurried { reason: String },
    /// DLM has started or stopped. The messaging layer hurries no ring while it runs.
    Dlm { runs: bool },
}

/// Corosync's timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RingTimes {
    /// As in force: with `token_coefficient` for each node beyond the second.
    pub token: u64,
    pub consensus: u64,
    /// How long an idle ring rests between two rounds of the token.
    pub hold: u64,
    /// After how long [`RingEvent::Silent`] comes; `None` on transports without pings.
    pub silence: Option<u64>,
}

impl RingTimes {
    /// From the loss of a host to the ring without it.
    #[must_use]
    pub fn timeout(self) -> u64 {
        self.token + self.consensus
    }

    /// The least that can look like: the token's timer may have been running, and packets are counted late.
    #[must_use]
    pub fn shortest_timeout(self) -> u64 {
        self.timeout().saturating_sub(self.hold + self.silence.unwrap_or(0))
    }
}

/// Milliseconds for people: `0.45 s`.
#[must_use]
pub fn seconds(milliseconds: u64) -> String {
    let hundredths = (milliseconds + 5) / 10;
    format!("{}.{:02} s", hundredths / 100, hundredths % 100)
}
