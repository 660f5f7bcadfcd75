//! What a host reports about the disks of the cluster.

use serde::{Deserialize, Serialize};

/// A DRBD resource, a volume group or a file system, as one host sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct DiskReport {
    /// Why the host cannot tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Of a DRBD resource that is up on this host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drbd: Option<DrbdReport>,
    /// Of a volume group on shared disks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub visibility: Option<Visibility>,
    /// Of a file system on a block device that is mounted on this host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub space: Option<DiskSpace>,
}

/// The state of a DRBD resource in DRBD's own words. With several volumes or peers, each field has the worst state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct DrbdReport {
    /// Such as `UpToDate` or `Diskless`.
    pub disk: String,
    /// Such as `Connected`, `Connecting` or `StandAlone`.
    pub connection: String,
    /// Such as `Established`, `SyncSource` or `SyncTarget`.
    pub replication: String,
    /// As `disk`, or `DUnknown`.
    pub peer_disk: String,
    /// Why writes are suspended, such as `fencing`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspended: Option<String>,
    /// The connection is `StandAlone`, and the kernel's log gives a split brain as the reason.
    pub split_brain: bool,
    /// How much is known to differ from the peer, rounded down to a power of two. Less than 1 MiB is 0.
    pub out_of_sync_bytes: u64,
    /// How much of the disk is in sync.
    pub in_sync_percent: u8,
}

/// Whether a host has the disks of a volume group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Visibility {
    /// It sees all of them.
    Visible,
    /// It sees none.
    Missing,
    /// It sees only some.
    Partial,
    /// It has not noticed that one of them has grown.
    TooSmall,
    /// A word of a later release.
    #[serde(other)]
    Unknown,
}

/// How full a file system is. A fall of one percentage point is not reported, so that a warning does not come and go.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct DiskSpace {
    /// Without the blocks that are reserved for root.
    pub size_bytes: u64,
    /// As `df` shows it.
    pub used_percent: u8,
    /// 0 if the file system has no fixed number of inodes.
    pub inodes_used_percent: u8,
}
