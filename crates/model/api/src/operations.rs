//! Administrative operations, and their answers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// `POST /v1/operations`: administrative operations that are more than a change of the configuration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "operation", rename_all = "snake_case")]
pub enum Operation {
    /// Clear failures and reprobe.
    Cleanup {
        /// Resource; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
        /// Node; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// Only failures of this operation.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        action: Option<String>,
        /// And of this interval, in milliseconds.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        interval_ms: Option<u64>,
    },
    /// Clear the whole operation history and reprobe.
    Refresh {
        /// Resource; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        resource: Option<String>,
        /// Node; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
    },
    /// Mark a running resource as failed.
    Fail {
        /// Resource.
        resource: String,
        /// Node.
        node: String,
    },
    /// Set or remove the `standby` attribute of a node.
    Standby {
        /// Node; none: the answering one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// On or off.
        on: bool,
        /// Only until the node's daemon restarts.
        #[serde(default)]
        until_restart: bool,
    },
    /// Set or remove the `maintenance` attribute of a node; without node the property `maintenance-mode`.
    Maintenance {
        /// Node; none: the whole cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// On or off.
        on: bool,
    },
    /// Stop this node's resources and its daemon. Returns immediately.
    Shutdown {
        /// Do not wait for the resources.
        #[serde(default)]
        now: bool,
    },
    /// Fence a node at an administrator's request.
    Fence {
        /// Target.
        node: String,
        /// `off`, `reboot` or `on`.
        action: String,
        /// Timeout in milliseconds (default: 120 s).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeout_ms: Option<u64>,
        /// Delay in milliseconds; if absent, all delays are skipped, including those of the devices.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        delay_ms: Option<u64>,
        /// Do nothing if the same action succeeded within this many seconds.
        #[serde(default)]
        tolerance_s: u64,
        /// Client name for the fencing history.
        #[serde(default)]
        client: String,
    },
    /// Confirm manually that the node is down.
    ConfirmFenced {
        /// Target.
        node: String,
    },
    /// Clear finished operations from the fencing history.
    ForgetFencing {
        /// Target; none: all.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<String>,
    },
    /// Register a fence device with the answering node only, until its daemon exits; one of the same name is replaced.
    /// Only for root.
    RegisterFenceDevice(FenceDevice),
    /// Deregister a fence device; its definition in the CIB, if any, applies again.
    DeregisterFenceDevice {
        /// Its id.
        device: String,
    },
    /// Add devices to a level of the topology, with the answering node only. Only for root.
    RegisterFenceLevel {
        /// `NAME`, `@PATTERN` or `ATTRIBUTE=VALUE`.
        target: String,
        /// 1 to 9.
        level: u32,
        /// Devices, all of which are needed.
        devices: Vec<String>,
    },
    /// Deregister a fencing level.
    DeregisterFenceLevel {
        /// As it was registered.
        target: String,
        /// 1 to 9; 0: all levels.
        level: u32,
    },
    /// Grant or revoke a ticket, or put it in standby.
    Ticket {
        /// Its id.
        ticket: String,
        /// Grant or revoke.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        granted: Option<bool>,
        /// Put in standby or activate.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        standby: Option<bool>,
    },
    /// Returns when the cluster is idle.
    WaitSettled,
    /// Remove a node that is down (`crm_node -R`).
    RemoveNode {
        /// Node name.
        node: String,
    },
}

/// A fence device that is registered with a node, outside the CIB.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FenceDevice {
    /// Its id.
    pub device: String,
    /// File name of the agent.
    pub agent: String,
    /// As in the resource's `instance_attributes`. Users who may not register devices see only the `pcmk_…` parameters,
    /// because the others may be secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
}

/// `POST /v1/nodes/ping`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Ping {
    /// The name of a cluster node.
    pub node: String,
    /// How long to wait for its answer, in milliseconds; at most 120 s are used.
    pub timeout_ms: u64,
}

/// Answer to an accepted [`Operation`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Done {
    /// Human-readable results, one per line.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<String>,
}
