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
    /// Missing if the host has release 0.4.0, or the unit is not loaded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub details: Option<Box<UnitDetails>>,
}

/// What the cluster has to know to run a unit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default)]
pub struct UnitDetails {
    /// The services that do the work of a wrapper, target or socket.
    pub instances: Vec<String>,
    /// The wrappers whose only instance it is.
    pub wrappers: Vec<String>,
    /// The sockets that have to move with it.
    pub sockets: Vec<String>,
    /// The units that would start it without the cluster; also itself, if it is enabled.
    pub starters: Vec<String>,
    /// A guard keeps them from doing so.
    pub guarded: bool,
    /// Why the cluster cannot control it, and what to do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// systemd would not notice a crash. A check makes up for that, also if it is reported as the fault.
    pub needs_check: bool,
    /// The timeout that the cluster's start needs, in seconds.
    pub start_timeout_s: u64,
    /// The same for a stop.
    pub stop_timeout_s: u64,
    /// Why a stop that times out can get its node fenced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_risk: Option<String>,
    /// Its data directories on local disks.
    pub local_data: Vec<String>,
    /// The services and mounts that it pulls in, and that could move with it. This and the following exist from 0.6.0 on.
    pub pulled_in: Vec<String>,
    /// The services that pull it in.
    pub needed_by: Vec<String>,
    /// The units that it starts after.
    pub after: Vec<String>,
    /// The units whose stop also stops it.
    pub stops_with: Vec<String>,
    /// The unit that a timer or path unit starts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job: Option<String>,
    /// A timer that makes up for runs which it has missed.
    pub persistent: bool,
    /// It runs without the drop-in of a unit that the cluster controls. Release 0.6.0 reports neither this nor the next.
    pub lacks_drop_in: bool,
    /// The conditions of its unit file that would keep it from starting now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub false_condition: Option<String>,
}
