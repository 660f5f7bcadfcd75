//! Devices that reported success while their target kept running (rule 4.58.5). Until one of them is changed or they pass a
//! test, they are tried last for that target, or not at all if the failure is proven.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::device::Device;
use super::devices::Devices;
use crate::NodeName;

/// Their value is `DEVICE+DEVICE=DIGEST@TIME` for each failure, separated by spaces. The digest is
/// [`Devices::digest`] at that time, which is in epoch seconds.
pub use cib::fencing::{DISTRUSTED, SUSPECTED};

/// The client of a fencing test, the only operation that uses such devices.
pub const TEST_CLIENT: &str = "systole fence test";

/// A fencing that did not take its target down. Any of the devices may be at fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FalseSuccess {
    pub target: NodeName,
    pub devices: Vec<String>,
    digest: String,
    at: i64,
}

impl FalseSuccess {
    /// `None` if none of the devices that were used is meant to stop the host.
    #[must_use]
    pub fn of<'a>(
        target: &str,
        at: i64,
        used: impl Iterator<Item = &'a Device>,
        all: &Devices,
    ) -> Option<FalseSuccess> {
        let devices: BTreeSet<String> = used.filter(|it| it.stops_host()).map(|it| it.id.clone()).collect();
        let devices = Vec::from_iter(devices);
        let digest = all.digest(target, &devices);
        (!devices.is_empty()).then(|| FalseSuccess { target: target.into(), devices, digest, at })
    }

    /// The value of the attribute `name` that includes this failure; `None` if it has it already, or a device has changed since.
    #[must_use]
    pub fn attribute(&self, name: &str, all: &Devices) -> Option<String> {
        let mut known = stored(&self.target, name, all);
        if known.contains(self) || !self.is_current(all) {
            return None;
        }
        known.retain(|it| it.devices != self.devices);
        known.push(self.clone());
        Some(to_value(&known))
    }

    /// Whether no device has changed since.
    #[must_use]
    pub fn is_current(&self, all: &Devices) -> bool {
        self.digest == all.digest(&self.target, &self.devices)
    }
}

fn stored(target: &str, name: &str, all: &Devices) -> Vec<FalseSuccess> {
    let parse = |word: &str| {
        let (rest, at) = word.rsplit_once('@')?;
        let (devices, digest) = rest.rsplit_once('=')?;
        let devices = devices.split('+').map(str::to_owned).collect();
        Some(FalseSuccess { target: target.into(), devices, digest: digest.to_owned(), at: at.parse().ok()? })
    };
    all.node_attribute(target, name).unwrap_or_default().split_whitespace().filter_map(parse).collect()
}

fn to_value(failures: &[FalseSuccess]) -> String {
    let words = failures.iter().map(|it| format!("{}={}@{}", it.devices.join("+"), it.digest, it.at));
    words.collect::<Vec<_>>().join(" ")
}

/// The value of the attribute `name` after these devices have passed a test, possibly empty; `None` if it stays the same.
#[must_use]
pub fn attribute_after_test(target: &str, name: &str, passed: &[String], all: &Devices) -> Option<String> {
    let (lifted, kept): (Vec<_>, Vec<_>) =
        stored(target, name, all).into_iter().partition(|it| it.devices.iter().all(|id| passed.contains(id)));
    (!lifted.is_empty()).then(|| to_value(&kept))
}

/// Why such devices are skipped, and how to repair that.
#[must_use]
pub fn explanation(target: &str, devices: &str) -> String {
    format!(
        "{devices} reported success while {target} kept running, and is not used for it until its settings are corrected \
         or 'systole fence test {target}' passes"
    )
}

/// Why such devices are tried last.
#[must_use]
pub fn suspicion(target: &str, devices: &str) -> String {
    format!(
        "{devices} reported success while {target} kept running, and is tried last until 'systole fence test {target}' passes"
    )
}

impl Devices {
    /// The devices that must not be used to fence this node.
    #[must_use]
    pub fn distrusted(&self, target: &str) -> BTreeSet<String> {
        self.listed(target, DISTRUSTED).collect()
    }

    /// Those, and the ones that are tried last.
    #[must_use]
    pub fn suspected(&self, target: &str) -> BTreeSet<String> {
        self.listed(target, DISTRUSTED).chain(self.listed(target, SUSPECTED)).collect()
    }

    fn listed(&self, target: &str, name: &str) -> impl Iterator<Item = String> {
        stored(target, name, self).into_iter().filter(|it| it.is_current(self)).flat_map(|it| it.devices)
    }

    /// The levels of a fencing that takes this node down. Those with a suspected device come last, and first in a test. Without
    /// a topology, a suspicion makes a level of each device.
    #[must_use]
    pub fn levels_by_trust(&self, target: &str, client: &str) -> Vec<Vec<String>> {
        let (mut levels, suspected) = (self.topology(target), Vec::from_iter(self.listed(target, SUSPECTED)));
        let able = || self.devices.iter().filter(|it| !it.is_watchdog() && it.may_fence(target));
        if levels.is_empty() && !suspected.is_empty() && able().count() > 1 {
            levels.extend(able().map(|it| vec![it.id.clone()]));
        }
        levels.sort_by_key(|level| level.iter().any(|id| suspected.contains(id)) != (client == TEST_CLIENT));
        levels
    }

    /// The devices that a fencing of this node for this client leaves out. Without levels, a test leaves out all but the
    /// suspected ones, or it might never reach them.
    #[must_use]
    pub fn skipped(&self, target: &str, client: &str) -> BTreeSet<String> {
        if client != TEST_CLIENT {
            return self.distrusted(target);
        }
        let suspected = self.suspected(target);
        let has_choice = !suspected.is_empty() && self.topology(target).is_empty();
        self.devices
            .iter()
            .map(|it| it.id.clone())
            .filter(|id| has_choice && !suspected.contains(id))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Devices `a` and `b` with these plugs for n1, and a storage device.
    fn read(plugs: [u8; 2], attribute: &str) -> Devices {
        let device = |id: &str, agent: &str, plug: u8| {
            format!(
                "<primitive id='{id}' class='stonith' type='{agent}'><instance_attributes id='{id}-i'>\
                 <nvpair id='{id}-h' name='pcmk_host_map' value='n1:{plug};n2:9'/></instance_attributes></primitive>"
            )
        };
        let devices = device("a", "fence_apc", plugs[0])
            + &device("b", "fence_own", plugs[1])
            + &device("san", "fence_brocade", 1);
        let text = format!(
            "<cib validate-with='pacemaker-4.0'><configuration><crm_config/><nodes><node id='1' uname='n1'>\
             <instance_attributes id='i'><nvpair id='v' name='{DISTRUSTED}' value='{attribute}'/></instance_attributes></node>\
             </nodes><resources>{devices}</resources><constraints/></configuration><status/></cib>"
        );
        Devices::of_text(&text)
    }

    fn after_failure(all: &Devices, used: &[&str]) -> Option<String> {
        FalseSuccess::of("n1", 5, used.iter().filter_map(|id| all.get(id)), all)?.attribute(DISTRUSTED, all)
    }

    fn names(ids: BTreeSet<String>) -> String {
        Vec::from_iter(ids).join(" ")
    }

    #[test]
    fn distrust_concerns_one_target_and_ends_with_a_change_of_any_of_its_devices() {
        let value = after_failure(&read([1, 1], ""), &["a", "b", "san", "a"]).unwrap();
        assert_eq!(names(read([1, 1], &value).distrusted("N1")), "a b");
        assert_eq!(names(read([1, 1], &value).distrusted("n2")), "");
        assert_eq!(names(read([1, 2], &value).distrusted("n1")), "");
        assert_eq!(after_failure(&read([1, 1], &value), &["b", "a"]), None);
    }

    #[test]
    fn a_storage_device_is_expected_to_leave_its_target_running() {
        assert_eq!(after_failure(&read([1, 1], ""), &["san"]), None);
    }

    #[test]
    fn a_test_uses_distrusted_devices_and_clears_only_those_that_passed() {
        let one = after_failure(&read([1, 1], "rubbish"), &["a"]).unwrap();
        assert_eq!(names(read([1, 1], &one).skipped("n1", "pcs")), "a");
        assert_eq!(names(read([1, 1], &one).skipped("n1", TEST_CLIENT)), "b san");
        let both = read([1, 1], &after_failure(&read([1, 1], &one), &["b"]).unwrap());
        assert_eq!(names(both.distrusted("n1")), "a b");
        assert_eq!(attribute_after_test("n1", DISTRUSTED, &["b".to_owned()], &both), Some(one));
        assert_eq!(attribute_after_test("n1", DISTRUSTED, &["san".to_owned()], &both), None);
    }
}
