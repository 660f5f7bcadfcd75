//! How soon lost hosts are noticed.

use serde::{Deserialize, Serialize};

/// Forecasts and observations of the answering node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Failover {
    /// Corosync's effective token timeout, including `token_coefficient`.
    pub token_ms: u64,
    /// Corosync's consensus timeout.
    pub consensus_ms: u64,
    /// The shortest detectable silence; absent on transports other than knet.
    pub silence_ms: Option<u64>,
    /// One for each member.
    pub forecasts: Vec<LossForecast>,
    /// On how many of the last 30 days this node has observed the others.
    pub observed_days: usize,
    /// How often in those days the token was lost and all hosts stayed.
    pub near_misses: u64,
    /// The longest token timeout that expired in one of them.
    pub lost_token_ms: Option<u64>,
    /// The longest silence of a running host in those days.
    pub longest_silence: Option<Silence>,
    /// Resources that were recovered after the last loss of each host, since this daemon started.
    pub recoveries: Vec<Recovery>,
}

/// What would happen if a host lost power.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LossForecast {
    /// The host.
    pub node: String,
    /// Time until a new membership forms without it.
    pub noticed_after_ms: u64,
    /// Human-readable explanation.
    pub reason: String,
    /// For how long it has been silent, if it is.
    pub silent_for_ms: Option<u64>,
}

/// A host sent nothing for a while, and stayed a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Silence {
    /// The host.
    pub node: String,
    /// Duration.
    pub length_ms: u64,
    /// Epoch seconds of its end.
    pub at: i64,
}

/// A resource was started or promoted elsewhere after its host was lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Recovery {
    /// The resource.
    pub resource: String,
    /// The lost host.
    pub node: String,
    /// Epoch seconds of that host's last packet.
    pub at: i64,
    /// From then until the resource ran again.
    pub took_ms: u64,
    /// Human-readable breakdown of that time.
    pub timeline: String,
}
