//! When it was last proven that a node can be fenced: by the newest operation that the cluster remembers, or by a
//! permanent attribute of the node, so that all nodes have it and restarts keep it.

use api::Fencing;
use change::{Change, Configuration};
use cluster_types::fencing::WATCHDOG_DEVICE;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::distrust::{DISTRUSTED, FalseSuccess, SUSPECTED, attribute_after_test};
pub use cluster_types::fencing::power::PROVEN;
use cluster_types::fencing::power::{DIGEST_MARK, EARLY_CLIENT, is_current, tested_devices};
pub use view::why::Unproven;

use crate::{Problem, Session};

/// Its fence devices answered and know it.
pub const CHECKED: &str = "fence-checked";

/// What was found out, and when.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proof {
    /// Epoch seconds.
    pub at: i64,
    /// How: `off by Power on node2`.
    pub how: String,
}

impl Proof {
    /// The attribute's value: `2026-11-26T18:00:00Z off by Power on node2`.
    fn to_value(&self) -> String {
        let at = jiff::Timestamp::from_second(self.at).map(|at| at.to_string()).unwrap_or_default();
        format!("{at} {}", self.how)
    }

    /// An operation after which the node was not heard again, whoever asked for it. A watchdog that was waited for,
    /// a human's word, or a node that was absent already, prove nothing.
    fn of(one: &Fencing) -> Option<Proof> {
        let by_device = one.devices.iter().any(|device| device != WATCHDOG_DEVICE);
        let took_down = one.state == "done" && one.action != "on" && !one.merged && !one.survived;
        (took_down && by_device && one.target_was_online && one.client != EARLY_CLIENT)
            .then(|| Proof::by(one))
    }

    fn by(one: &Fencing) -> Proof {
        let executor = one.executor.as_deref().unwrap_or("an unknown node");
        Proof { at: one.at, how: format!("{} by {} on {executor}", one.action, one.devices.join("+")) }
    }

    fn parse(value: &str) -> Option<Proof> {
        let (at, how) = value.split_once(' ')?;
        let at = at.parse::<jiff::Timestamp>().ok()?.as_second();
        Some(Proof { at, how: how.to_owned() })
    }
}

/// The newest proof that a node goes down by its devices as they are configured now. One that was written down counts only
/// if the node was not heard after that very operation.
pub fn proven(
    configuration: &Configuration,
    devices: &Devices,
    node: &str,
    history: &[Fencing],
) -> Result<Proof, Unproven> {
    let own = || history.iter().filter(|one| one.target.eq_ignore_ascii_case(node));
    let distrusted = devices.suspected(node);
    let is_trusted = |ids: &[String]| ids.iter().all(|id| !distrusted.contains(id));
    let stands = |proof: &Proof| {
        is_trusted(&tested_devices(&proof.to_value())) && !own().any(|one| one.survived && one.at == proof.at)
    };
    let written = read(configuration, node, PROVEN).filter(stands).map(|proof| {
        let holds = is_current(&proof.to_value(), node, devices) != Some(false);
        let how = match proof.how.rsplit_once(DIGEST_MARK) {
            Some((how, _)) => how.to_owned(),
            None => format!("{}; unknown whether the devices have changed since", proof.how),
        };
        (holds, Proof { how, ..proof })
    });
    let remembered = own().filter(|one| is_trusted(&one.devices));
    let remembered = remembered.filter_map(|one| Some((!one.devices_changed, Proof::of(one)?)));
    match remembered.chain(written).max_by_key(|(holds, proof)| (*holds, proof.at)) {
        Some((true, proof)) => Ok(proof),
        _ if !distrusted.is_empty() => Err(Unproven::Failed),
        Some((false, _)) => Err(Unproven::DevicesChanged),
        None => Err(Unproven::Never),
    }
}

/// Writes down that this operation took the node down, with the devices as they were before it.
pub(super) fn keep(
    session: &mut Session,
    node: &str,
    operation: &Fencing,
    devices: &Devices,
) -> Result<Proof, Problem> {
    let proof = Proof::by(operation);
    let how = format!("{}{DIGEST_MARK}{}", proof.how, devices.digest(node, &operation.devices));
    let mut values = vec![(PROVEN.to_owned(), Proof { at: proof.at, how }.to_value())];
    for name in [DISTRUSTED, SUSPECTED] {
        let lifted = attribute_after_test(node, name, &operation.devices, devices);
        values.extend(lifted.map(|value| (name.to_owned(), value)));
    }
    set(session, node, values)?;
    Ok(proof)
}

/// Writes down that the node kept running after this operation. The cluster does that itself if it hears the node's daemon.
pub(super) fn distrust(
    session: &mut Session,
    node: &str,
    operation: &Fencing,
    devices: &Devices,
) -> Result<(), Problem> {
    let used = operation.devices.iter().filter_map(|id| devices.get(id));
    let value =
        FalseSuccess::of(node, operation.at, used, devices).and_then(|it| it.attribute(DISTRUSTED, devices));
    value.map_or(Ok(()), |value| set(session, node, vec![(DISTRUSTED.to_owned(), value)]))
}

/// What is written down about a node.
pub fn read(configuration: &Configuration, node: &str, name: &str) -> Option<Proof> {
    let section = configuration.section("nodes")?;
    let is_node = |id: &xml::NodeId| configuration.attribute(*id, "uname").eq_ignore_ascii_case(node);
    let element = configuration.children(section).into_iter().find(is_node)?;
    let set = configuration.first_set(element, "instance_attributes")?;
    let (_, value) = configuration.pairs(set).into_iter().find(|(known, _)| known == name)?;
    Proof::parse(&value)
}

/// Writes it down.
pub fn write(session: &mut Session, node: &str, name: &str, proof: &Proof) -> Result<(), Problem> {
    set(session, node, vec![(name.to_owned(), proof.to_value())])
}

fn set(session: &mut Session, node: &str, values: Vec<(String, String)>) -> Result<(), Problem> {
    let change = Change::SetNodeAttributes { node: node.to_owned(), values };
    session.edit("systole", |configuration: &mut Configuration| {
        change::apply(configuration, &change, false).map(drop).map_err(Problem::from)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read() {
        let proof = Proof { at: 1_800_000_000, how: "off by Power on node2".to_owned() };
        assert_eq!(proof.to_value(), "2027-01-15T08:00:00Z off by Power on node2");
        assert_eq!(Proof::parse(&proof.to_value()), Some(proof));
        assert_eq!(Proof::parse("yesterday"), None);
    }

    fn event(action: &str, at: i64) -> Fencing {
        serde_json::from_value(serde_json::json!({
            "id": "1", "target": "node2", "action": action, "client": "pcs", "origin": "node1", "executor": "node1",
            "devices": ["pdu"], "state": "done", "at": at, "target_was_online": true
        }))
        .unwrap()
    }

    #[test]
    fn whoever_had_a_node_taken_down_has_proven_it() {
        let text = "<cib><configuration><nodes><node id=\"2\" uname=\"node2\"><instance_attributes id=\"a\">\
                    <nvpair id=\"b\" name=\"fence-proven\" value=\"1970-01-01T00:00:05Z off by old on node1\"/>\
                    </instance_attributes></node></nodes></configuration></cib>";
        let configuration = Configuration::new(xml::Document::parse(text).unwrap());
        let told = |history: &[Fencing]| {
            proven(&configuration, &Devices::default(), "NODE2", history)
                .ok()
                .map(|proof| format!("{} {}", proof.at, proof.how))
        };
        let written =
            Some("5 off by old on node1; unknown whether the devices have changed since".to_owned());
        assert_eq!(told(&[]), written);
        assert_eq!(told(&[event("reboot", 9), event("off", 3)]).unwrap(), "9 reboot by pdu on node1");
        let waited = Fencing { devices: vec!["watchdog".to_owned()], ..event("off", 9) };
        let confirmed = Fencing { devices: Vec::new(), ..event("off", 9) };
        let survived = Fencing { survived: true, ..event("off", 9) };
        let outdated = Fencing { devices_changed: true, ..event("off", 9) };
        let absent = Fencing { target_was_online: false, ..event("off", 9) };
        assert_eq!(told(&[event("on", 9), waited, confirmed, survived, outdated, absent]), written);
        assert_eq!(told(&[Fencing { survived: true, ..event("off", 5) }]), None);
    }
}
