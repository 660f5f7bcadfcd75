//! A systemd unit on the cluster's hosts, before it becomes a resource.

use serde::{Deserialize, Serialize};

/// `POST /v1/units`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnitRequest {
    /// Such as `postfix` or `postfix.service`.
    pub unit: String,
    /// What each host does before it answers.
    pub action: UnitAction,
    /// The hosts.
    pub nodes: Vec<String>,
    /// An IP address that the hosts look for in their networks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
}

/// What a [`UnitRequest`] does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "kebab-case")]
pub enum UnitAction {
    /// Nothing.
    Inspect,
    /// Take it out of the boot sequence. It keeps running.
    Disable,
    /// Put it back.
    Enable,
    /// Give the running unit the drop-in that it would have if the cluster had started it.
    Keep,
    /// Stop it.
    Stop,
}

/// The answer to a [`UnitRequest`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnitReport {
    /// Why no host was asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unavailable: Option<String>,
    /// A node that is not a known host is missing.
    pub hosts: Vec<UnitOnHost>,
}

/// The unit on one host.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct UnitOnHost {
    /// Its node.
    pub node: String,
    /// Why the host has not answered, or the action has failed. The other fields are then empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The unit's own name, if it was asked for by an alias.
    pub name: String,
    /// systemd's `LoadState`, such as `loaded`, `not-found` or `masked`.
    pub load: String,
    /// It runs, or is starting or stopping.
    pub active: bool,
    /// It starts at boot.
    pub enabled: bool,
    /// Sockets, timers and paths that are active or enabled, and can start it.
    pub triggers: Vec<String>,
    /// The prefix length of the host's network that contains the address.
    pub prefix: Option<u8>,
    /// What has the address: an interface of the host, or a machine in that network.
    pub address_owner: Option<String>,
}
