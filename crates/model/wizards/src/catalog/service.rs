//! A systemd unit with the recommended settings, for `systole service add` and the console.

use change::Change;

use crate::parts::{ID, IP, NETMASK, address, optional, pairs, primitive, required};
use crate::{Answers, Category, Kind, Wizard};

/// A crash is noticed at once, and the third one in ten minutes moves the service. It does not move back by itself.
const SETTINGS: [(&str, &str); 4] = [
    ("fast-detection", "true"),
    ("resource-stickiness", "100"),
    ("migration-threshold", "3"),
    ("failure-timeout", "10min"),
];

/// In the console it takes the place of the crm shell's wizard of this name, which knows no hosts.
pub static SERVICE: Wizard = Wizard {
    name: "systemd-unit",
    other_names: &[],
    category: Category::Basic,
    title: "Any service that systemd can run",
    about: "One unit on one node at a time, optionally with a floating IP address. The unit must be installed on each \
            node. It is checked there and taken out of the boot sequence, so that the cluster alone starts it.",
    parameters: &[
        ID,
        required("unit", Kind::Text, "name of the unit, such as grafana-server"),
        IP,
        NETMASK,
        optional(
            "node",
            Kind::Text,
            "node on which it starts or keeps running; copies on other nodes are stopped",
        ),
    ],
    example: &[("id", "charts"), ("unit", "grafana-server"), ("ip", "192.0.2.11")],
    make: |answers| <[_; 2]>::from(service_parts(answers)).concat(),
};

/// The changes for the address and its group, and those for the unit. The first can be made without the second.
pub fn service_parts(answers: &Answers) -> (Vec<Change>, Vec<Change>) {
    let (id, unit) = (answers.get("id"), answers.get("unit").trim_end_matches(".service"));
    let unit = primitive(id, &format!("systemd:{unit}")).times("100s", "100s", "10s", "100s").change();
    let settings =
        |resource: &str| Change::SetMeta { resource: resource.to_owned(), values: pairs(&SETTINGS) };
    if !answers.has("ip") {
        return (Vec::new(), vec![unit, settings(id)]);
    }
    let (first, group) = (format!("{id}-address"), format!("{id}-group"));
    let join =
        |member: &str| Change::Group { id: group.clone(), members: vec![member.to_owned()], beside: None };
    (vec![address(&first, answers).change(), join(&first), settings(&group)], vec![unit, join(id)])
}
