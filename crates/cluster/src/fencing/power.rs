//! Fence devices that can tell whether a host has power, and what they said (rules 4.64.2 to 4.64.4).

use serde::{Deserialize, Serialize};

use super::FenceRecord;
use super::device::Device;
use super::devices::Devices;
use crate::membership::NodeId;
use crate::operation::{ExecutionStatus, OperationResult};

/// The node attribute that `systole fence test` writes: `TIME ACTION by DEVICE+DEVICE on NODE`.
pub const PROVEN: &str = "fence-proven";

/// The client in the record of a host that was found off.
pub const EARLY_CLIENT: &str = "early-fencing";

/// How the agents of power switches and management boards are named after `fence_`. Hypervisors and clouds are left
/// out: while a guest migrates, its old host truthfully says "off".
const POWER_AGENTS: [&str; 14] = [
    "amt",
    "apc",
    "bladecenter",
    "drac",
    "eaton",
    "hpblade",
    "idrac",
    "ilo",
    "imm",
    "ipdu",
    "ipmilan",
    "raritan",
    "redfish",
    "wti",
];

impl Device {
    /// Whether `off`, `on` and `status` are about the power of a machine that stays where it is.
    #[must_use]
    pub fn is_power_switch(&self) -> bool {
        let kind = self.agent.strip_prefix("fence_").unwrap_or_default();
        let is_wanted = match self.parameters.get("pcmk_early_fencing") {
            Some(text) => cib::value::parse_boolean(text) == Some(true),
            None => POWER_AGENTS.iter().any(|known| kind.starts_with(known)),
        };
        let is_plain = ["off", "on", "status"].iter().all(|action| self.word(action) == *action);
        is_wanted && is_plain && !self.unfences && !self.is_watchdog()
    }

    /// Whether its reboot is the same as `off` and then `on` (rule 4.64.8).
    #[must_use]
    pub fn reboots_by_off_and_on(&self) -> bool {
        let cycles = self.parameters.get("method").is_some_and(|method| method.eq_ignore_ascii_case("cycle"));
        self.is_power_switch() && self.word("reboot") == "reboot" && !cycles
    }
}

/// The devices that together have been proven to cut a host's power.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerLevel {
    pub devices: Vec<Device>,
    /// The value of [`PROVEN`].
    pub proof: String,
}

impl PowerLevel {
    /// # Errors
    /// Why the host has none, and what to do.
    pub fn of(target: &str, all: &Devices) -> Result<PowerLevel, String> {
        let mut levels = all.topology(target);
        if levels.is_empty() {
            levels = all.devices.iter().map(|device| vec![device.id.clone()]).collect();
        }
        let switch = |id: &String| all.get(id).filter(|one| one.may_fence(target) && one.is_power_switch());
        let switches = |level: &Vec<String>| level.iter().map(|id| switch(id).cloned()).collect();
        let levels: Vec<Vec<Device>> =
            levels.iter().filter(|ids| !ids.is_empty()).filter_map(switches).collect();
        if levels.is_empty() {
            return Err("no fence device is known to be a power switch (pcmk_early_fencing)".to_owned());
        }
        let proof = all.node_attribute(target, PROVEN).unwrap_or_default();
        let proven = proof.split(' ').nth(3).unwrap_or_default();
        let is_proven = |device: &Device| proven.split('+').any(|id| id == device.id);
        let devices = levels.into_iter().find(|level| level.iter().all(is_proven));
        let devices = devices.ok_or_else(|| format!("not proven yet: systole fence test {target}"))?;
        Ok(PowerLevel { devices, proof: proof.to_owned() })
    }

    #[must_use]
    pub fn ids(&self) -> Vec<String> {
        self.devices.iter().map(|device| device.id.clone()).collect()
    }

    #[must_use]
    pub fn usable_by(&self, node: &str) -> bool {
        self.devices.iter().all(|device| device.usable_by(node))
    }
}

/// A device's answer to `status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Power {
    On,
    Off,
    Unknown,
}

impl Power {
    /// Exit code 2 alone is not "off": agents, shells and Python also use it for bad arguments.
    #[must_use]
    pub fn of(result: &OperationResult) -> Power {
        let says_off = result.stdout.lines().any(|line| line.trim().eq_ignore_ascii_case("status: off"));
        match (result.status, result.exit_code) {
            (ExecutionStatus::Done, 0) => Power::On,
            (ExecutionStatus::Done, 2) if says_off => Power::Off,
            _ => Power::Unknown,
        }
    }
}

/// What a host's devices said while it was alive. After `Off` they are not believed until they are proven again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerCheck {
    pub target: NodeId,
    /// The run of the target's daemon.
    pub run: String,
    pub asker: NodeId,
    /// [`PowerLevel::proof`] at that time.
    pub proof: String,
    pub power: Power,
    /// Milliseconds until the answer.
    pub took: u64,
}

/// A silent host is off. It counts as fenced in a join round with quorum and without it (rule 4.64.5).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundOff {
    pub target: NodeId,
    pub record: FenceRecord,
    /// Milliseconds from its last packet to the answer.
    pub after: u64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operation::OperationId;

    #[test]
    fn only_real_machines_are_asked_unless_told() {
        let is_switch = |agent: &str, name: &str, value: &str| {
            let parameters = [(name.to_owned(), value.to_owned())].into();
            Device::new("d", agent, parameters, Vec::new(), false).is_power_switch()
        };
        assert!(is_switch("fence_ipmilan", "ip", "a") && is_switch("fence_apc_snmp", "ip", "a"));
        for agent in ["fence_virsh", "fence_aws", "fence_sbd", "fence_scsi", "fence_own"] {
            assert!(!is_switch(agent, "ip", "a"), "{agent}");
        }
        assert!(is_switch("fence_virsh", "pcmk_early_fencing", "true"));
        assert!(!is_switch("fence_ipmilan", "pcmk_early_fencing", "false"));
        assert!(!is_switch("fence_ipmilan", "pcmk_status_action", "reboot"));
    }

    #[test]
    fn a_usage_error_is_not_off() {
        let power = |status, code, stdout: &str| {
            let plain = OperationResult::plain(OperationId(1), status, code, "");
            Power::of(&OperationResult { stdout: stdout.to_owned(), ..plain })
        };
        assert_eq!(power(ExecutionStatus::Done, 2, "Status: OFF\n"), Power::Off);
        assert_eq!(power(ExecutionStatus::Done, 2, "usage: on|off|status\n"), Power::Unknown);
        assert_eq!(power(ExecutionStatus::TimedOut, 2, "Status: OFF\n"), Power::Unknown);
    }
}
