//! How well-known fence agents work.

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

    /// Whether its success claims that the host has stopped. Switch ports and heuristics leave it running.
    #[must_use]
    pub fn stops_host(&self) -> bool {
        let kind = self.agent.strip_prefix("fence_").unwrap_or_default();
        let is_switch_port = matches!(kind, "aws_vpc_net" | "brocade" | "cisco_mds" | "ifmib" | "sanbox2");
        self.method() != Method::Storage
            && !is_switch_port
            && !kind.starts_with("heuristics_")
            && !self.is_watchdog()
    }

    /// Whether its success says nothing about the target: it only tests a condition, or is meant for trials.
    #[must_use]
    pub fn does_nothing(&self) -> bool {
        self.agent.starts_with("fence_heuristics_") || matches!(&*self.agent, "fence_dummy" | "null")
    }

    /// Whether it is the BMC of its target, and so loses power with it.
    #[must_use]
    pub fn is_bmc(&self) -> bool {
        self.bmc_address().is_some()
    }

    /// Where it reaches its BMC, if it is for one: a BMC controls one host, whatever target the agent gets.
    pub fn bmc_address(&self) -> Option<Vec<&str>> {
        let kind = self.agent.strip_prefix("fence_")?;
        let is_bmc = ["amt", "drac", "idrac", "ilo", "imm", "ipmilan", "redfish"]
            .iter()
            .any(|it| kind.starts_with(it));
        let is_chassis = matches!(kind, "drac5" | "ilo_moonshot");
        let value = |name: &str| self.parameters.get(name).map(String::as_str);
        let address = value("ip").or(value("ipaddr")).filter(|_| is_bmc && !is_chassis)?;
        let details =
            ["ipport", "target", "systems_uri", "plug", "port"].map(|name| value(name).unwrap_or_default());
        Some([&[address][..], &details].concat())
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
