//! What a host needs for the cluster as a whole, and not for one resource.

use serde::{Deserialize, Serialize};

/// The kinds of [`crate::HostIssue`] for vital signs.
pub mod vital_signs {
    /// The daemon cannot record operations in the subject, so it refuses starts and promotions.
    pub const RUNTIME_DIRECTORY: &str = "runtime-directory";
    /// The daemon cannot store its state in the subject.
    pub const STATE_DIRECTORY: &str = "state-directory";
    /// Corosync cannot store its ring id in the subject, so it exits at the next change of the membership.
    pub const COROSYNC_DIRECTORY: &str = "corosync-directory";
    /// systemd does not answer.
    pub const SYSTEMD: &str = "systemd";
    /// The system bus does not answer, but systemd does.
    pub const DBUS: &str = "dbus";
    /// The quorum device gives this host no vote.
    pub const QUORUM_DEVICE: &str = "quorum-device";
    /// The monitor action of the fence device in the subject fails on this host.
    pub const FENCE_DEVICE: &str = "fence-device";
    /// The host receives no messages of the cluster, but can still send this one.
    pub const STALE: &str = "stale";

    /// Those that only matter for a failover.
    pub const FOR_FAILOVER: [&str; 7] =
        [RUNTIME_DIRECTORY, STATE_DIRECTORY, COROSYNC_DIRECTORY, SYSTEMD, DBUS, QUORUM_DEVICE, FENCE_DEVICE];

    /// What to do about [`STALE`].
    pub const STALE_FIX: &str = "check the network between all hosts, in both directions: its MTU, packet loss and firewalls. \
        'journalctl -u corosync' shows retransmits";

    /// What to do about [`QUORUM_DEVICE`].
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
