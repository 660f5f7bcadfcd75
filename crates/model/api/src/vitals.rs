//! What a host needs for the cluster as a whole, and not for one resource.

use serde::{Deserialize, Serialize};

/// The remedies for failed vital signs.
pub mod vital_signs {
    /// What to do about [`crate::IssueKind::Stale`].
    pub const STALE_FIX: &str = "check the network between all hosts, in both directions: its MTU, packet loss and firewalls. \
        'journalctl -u corosync' shows retransmits";

    /// What to do about [`crate::IssueKind::QuorumDevice`].
    pub const QUORUM_DEVICE_FIX: &str = "check that corosync-qdevice runs and reaches corosync-qnetd (TCP port 5403); see 'corosync-qdevice-tool -s'";
}

/// The node no longer receives the cluster's messages, so its status describes the past.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StaleView {
    /// For how long at least.
    pub seconds: u64,
    /// The problem, as in `problems`.
    pub text: String,
}

impl StaleView {
    /// With its text.
    pub fn new(node: &str, seconds: u64) -> StaleView {
        let text = format!(
            "the view of {node} is stale: it has not heard the cluster for at least {seconds} s, probably because of the network"
        );
        StaleView { seconds, text }
    }
}
