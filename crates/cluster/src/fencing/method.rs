//! How well-known fence agents work. Forecasts use this; fencing itself does not.

use super::device::Device;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// A power switch, BMC, hypervisor or cloud, reached over a network. Unknown agents count as this.
    Power,
    /// sbd: a message on a shared disk.
    Disk,
    /// Cuts the target off from its storage, and leaves it running.
    Storage,
    /// Logs in to the target, so it cannot fence a dead or unreachable host.
    Login,
    /// Only waits for a crash kernel or a person.
    Passive,
}

/// Milliseconds. The second is sbd's default `msgwait`.
const USUAL_TIME: u64 = 5_000;
const USUAL_DISK_TIME: u64 = 10_000;

impl Device {
    #[must_use]
    pub fn method(&self) -> Method {
        match self.agent.as_str() {
            "fence_sbd" | "external/sbd" => Method::Disk,
            "fence_scsi" | "fence_mpath" => Method::Storage,
            "fence_ssh" | "ssh" | "external/ssh" => Method::Login,
            "fence_kdump" | "fence_manual" | "meatware" => Method::Passive,
            _ if self.unfences => Method::Storage,
            _ => Method::Power,
        }
    }

    /// Milliseconds that the agent itself waits before it acts: its parameter `delay`.
    #[must_use]
    pub fn agent_delay(&self) -> u64 {
        self.parameters.get("delay").and_then(|text| cib::value::parse_interval(text)).unwrap_or(0)
    }

    /// A guess at the milliseconds that it needs, without delays.
    #[must_use]
    pub fn usual_time(&self) -> u64 {
        if self.method() == Method::Disk { USUAL_DISK_TIME } else { USUAL_TIME }
    }
}
