//! Fence devices that can tell whether a host has power, and what they said (rules 4.64.2 to 4.64.4).

use std::collections::BTreeSet;

pub use cluster_types::fencing::power::{
    DIGEST_MARK, EARLY_CLIENT, PROVEN, is_current, is_power_agent, tested_devices,
};
use serde::{Deserialize, Serialize};

use super::FenceRecord;
use super::device::Device;
use super::devices::Devices;
use crate::Incarnation;
use crate::membership::NodeId;
use crate::operation::{ExecutionStatus, ExitCode, OperationResult};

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
        let tested = tested_devices(proof);
        if let Some(id) = all.suspected(target).into_iter().find(|id| tested.contains(id)) {
            return Err(match all.distrusted(target).contains(&id) {
                true => super::distrust::explanation(target, &id),
                false => super::distrust::suspicion(target, &id),
            });
        }
        // all of them: one of two power supplies proves nothing
        let is_tested = |level: &Vec<Device>| {
            BTreeSet::from_iter(level.iter().map(|device| &device.id)) == BTreeSet::from_iter(&tested)
        };
        let problem = match (levels.into_iter().find(is_tested), is_current(proof, target, all)) {
            (Some(devices), Some(true)) => return Ok(PowerLevel { devices, proof: proof.to_owned() }),
            (Some(_), Some(false)) => "not tested since its fence devices were changed",
            (Some(_), None) => "the last test did not record the devices' settings",
            (None, _) if proof.is_empty() => "its power status has never been tested",
            (None, _) => "the last test used other devices",
        };
        Err(format!("{problem}: systole fence test {target}"))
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
            (ExecutionStatus::Done, ExitCode::OK) => Power::On,
            (ExecutionStatus::Done, ExitCode::POWER_OFF) if says_off => Power::Off,
            _ => Power::Unknown,
        }
    }
}

/// What a host's devices said while it was alive. After `Off` they are not believed until they are proven again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerCheck {
    pub target: NodeId,
    /// The run of the target's daemon.
    pub run: Incarnation,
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
        assert!(is_switch("fence_ipmilan", "ip", "a") && is_switch("fence_apc", "ip", "a"));
        for kind in
            ["apc_snmp", "ipdu", "ilo_ssh", "ilo4_ssh", "ilo_mp", "amt", "amt_ws", "wti", "ipmilan_own"]
        {
            let agent = format!("fence_{kind}");
            assert!(
                !is_switch(&agent, "ip", "a") && is_switch(&agent, "pcmk_early_fencing", "true"),
                "{agent}"
            );
        }
        for agent in ["fence_virsh", "fence_aws", "fence_sbd", "fence_scsi", "fence_own"] {
            assert!(!is_switch(agent, "ip", "a"), "{agent}");
        }
        assert!(is_switch("fence_virsh", "pcmk_early_fencing", "true"));
        assert!(!is_switch("fence_ipmilan", "pcmk_early_fencing", "false"));
        assert!(!is_switch("fence_ipmilan", "pcmk_status_action", "reboot"));
    }

    fn device(id: &str, agent: &str, parameters: &str) -> Device {
        let pairs = parameters.split(' ').filter_map(|pair| pair.split_once('='));
        let parameters = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        Device::new(id, agent, parameters, Vec::new(), false)
    }

    #[test]
    fn a_device_that_takes_missing_for_off_is_never_asked() {
        for parameters in
            ["missing_as_off=1", "missing-as-off=yes", "missing_as_off=true pcmk_early_fencing=true"]
        {
            assert!(!device("d", "fence_hpblade", parameters).is_power_switch(), "{parameters}");
        }
        assert!(device("d", "fence_hpblade", "missing_as_off=false").is_power_switch());
    }

    #[test]
    fn a_proof_ends_with_any_change_that_concerns_its_node() {
        let holds = |agent: &str, change: &str| {
            let mut all = Devices::default();
            all.put(device("pdu", agent, &format!("ip=x pcmk_host_map=a:1;b:2 {change}")));
            // as 0.2.0 has stored it
            is_current(
                "2027-01-01T00:00:00Z off by pdu on b digest=ed13ebe3b15f4fc8c75c1123082b369e",
                "a",
                &all,
            ) == Some(true)
        };
        for change in ["", "pcmk_host_map=a:1;b:7;c:3", "pcmk_delay_max=5s", "pcmk_early_fencing=true"] {
            assert!(holds("fence_apc", change), "{change}");
        }
        for change in [
            "pcmk_host_map=a:2;b:1",
            "pcmk_host_map=b:2",
            "ip=y",
            "plug=4",
            "password=p",
            "pcmk_host_argument=none",
        ] {
            assert!(!holds("fence_apc", change), "{change}");
        }
        assert!(!holds("fence_wti", ""));
    }

    #[test]
    fn a_usage_error_is_not_off() {
        let power = |status, code, stdout: &str| {
            let plain = OperationResult::plain(OperationId(1), status, code, "");
            Power::of(&OperationResult { stdout: stdout.to_owned(), ..plain })
        };
        assert_eq!(power(ExecutionStatus::Done, ExitCode(2), "Status: OFF\n"), Power::Off);
        assert_eq!(power(ExecutionStatus::Done, ExitCode(2), "usage: on|off|status\n"), Power::Unknown);
        assert_eq!(power(ExecutionStatus::TimedOut, ExitCode(2), "Status: OFF\n"), Power::Unknown);
    }
}
