//! Fence devices and levels as the configuration has them, and what they can do.

pub mod device;
pub mod devices;
pub mod distrust;
pub mod method;
pub mod mixup;
pub mod outlook;
pub mod power;
pub mod race;
pub mod watchdog;

/// The device that stands for waiting until a node's watchdog has fired (rules 4.52.7, 4.59.4).
pub const WATCHDOG_DEVICE: &str = "watchdog";

/// Milliseconds for a client's request that has no timeout.
pub const REQUEST_TIMEOUT: u64 = 120_000;

/// Who asks for what a plan has.
pub const DC_CLIENT: &str = "systole";

/// Its agent, which is part of the cluster manager.
pub const WATCHDOG_AGENT: &str = "fence_watchdog";

/// Reasons of failed fencings that say nothing about the device. Nodes exchange them, so the texts must not change.
pub const OWNER_LOST: &str = "the node that managed it is lost";
pub const EXECUTOR_LOST: &str = "the node that used the device is lost";
pub const TARGET_RETURNED: &str = "the node came back meanwhile, and was lost again";

/// The reason of a fencing for which no node has offered a device.
pub const NO_DEVICE: &str = "no device can fence it";
