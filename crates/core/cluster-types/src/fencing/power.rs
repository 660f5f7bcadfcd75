//! Which devices switch power, and the record of their tests (rules 4.64.2 to 4.64.4).

use super::device::Device;
use super::devices::Devices;
use super::method::Method;

/// The node attribute that `systole fence test` writes: `TIME ACTION by DEVICE+DEVICE on NODE digest=DIGEST`.
pub const PROVEN: &str = "fence-proven";

/// What precedes [`Devices::digest`] in that value. Releases before 0.2.0 wrote neither.
pub const DIGEST_MARK: &str = " digest=";

/// The devices that a value of [`PROVEN`] names.
#[must_use]
pub fn tested_devices(proof: &str) -> Vec<String> {
    proof.split(' ').nth(3).unwrap_or_default().split('+').map(str::to_owned).collect()
}

/// Whether the devices of a value of [`PROVEN`] are configured as they were then; `None` if the value does not say.
#[must_use]
pub fn is_current(proof: &str, target: &str, all: &Devices) -> Option<bool> {
    proof.rsplit_once(DIGEST_MARK).map(|(_, digest)| digest == all.digest(target, &tested_devices(proof)))
}

/// The client in the record of a host that was found off.
pub const EARLY_CLIENT: &str = "early-fencing";

/// Agents of power switches and BMCs, without `fence_`, that say "off" only when the device does. Left out are:
///
/// * those that take every answer but "on" for "off": `amt`, `apc_snmp`, `ilo_mp`, `ilo*_ssh`, `ipdu`, and for groups of
///   outlets `raritan_px3` and `wti`;
/// * hypervisors and clouds: while a guest migrates, its old host truthfully says "off".
const POWER_AGENTS: [&str; 18] = [
    "apc",
    "bladecenter",
    "drac",
    "drac5",
    "eaton_snmp",
    "hpblade",
    "idrac",
    "ilo",
    "ilo2",
    "ilo3",
    "ilo4",
    "ilo5",
    "ilo_moonshot",
    "imm",
    "ipmilan",
    "ipmilanplus",
    "raritan",
    "redfish",
];

/// Whether it is a well-known agent of a power switch or BMC whose "off" can be believed.
#[must_use]
pub fn is_power_agent(agent: &str) -> bool {
    agent.strip_prefix("fence_").is_some_and(|kind| POWER_AGENTS.contains(&kind))
}

impl Device {
    /// Whether `off`, `on` and `status` are about the power of a machine that stays where it is.
    #[must_use]
    pub fn is_power_switch(&self) -> bool {
        let is_wanted = match self.parameters.get("pcmk_early_fencing") {
            Some(text) => cib::value::parse_boolean(text) == Some(true),
            None => is_power_agent(&self.agent),
        };
        let is_plain = ["off", "on", "status"].iter().all(|action| self.word(action) == *action);
        // agents accept both spellings
        let mut missing_as_off =
            ["missing_as_off", "missing-as-off"].into_iter().filter_map(|name| self.parameters.get(name));
        let guesses = missing_as_off.any(|text| cib::value::parse_boolean(text) != Some(false));
        is_wanted && is_plain && !guesses && !self.unfences && !self.is_watchdog()
    }

    /// Whether a `status` query shows that the device can be reached, as an `off` needs (rule 4.54.5).
    #[must_use]
    pub fn can_report_power(&self) -> bool {
        let is_real = !self.does_nothing() && !self.is_watchdog();
        self.method() == Method::Power && is_real && self.word("status") == "status"
    }

    /// Whether its reboot is the same as `off` and then `on` (rule 4.64.8).
    #[must_use]
    pub fn reboots_by_off_and_on(&self) -> bool {
        let cycles = self.parameters.get("method").is_some_and(|method| method.eq_ignore_ascii_case("cycle"));
        self.is_power_switch() && self.word("reboot") == "reboot" && !cycles
    }
}
