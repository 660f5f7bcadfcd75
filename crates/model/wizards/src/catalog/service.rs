//! A systemd unit with the recommended settings, for `systole service add` and the console.

use std::net::IpAddr;

use change::Change;
use change::client_link::{Follows, GATEWAY_PREFIX};
use change::unit_settings::{CHECK, CHECK_INTERVAL, GUARD, JOB_WAIT};

use crate::parts::{ID, IP, NETMASK, NO_SOURCE, address, floating_ip, optional, pairs, primitive, required};
use crate::{Answers, Category, Kind, Wizard};

/// A crash is noticed at once, and the third one in ten minutes moves the service. It does not move back by itself.
pub const SERVICE_SETTINGS: [(&str, &str); 4] = [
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
        optional("gateway", Kind::Address, "address to ping; the service prefers nodes that get an answer"),
        optional(
            "node",
            Kind::Text,
            "node on which it starts or keeps running; copies on other nodes are stopped",
        ),
        optional(
            "check",
            Kind::Text,
            "URL, TCP port or script that shows whether clients are served, such as http://localhost/",
        ),
        optional(
            "force",
            Kind::YesNo,
            "add it even if the cluster cannot control the unit, or the check fails",
        ),
    ],
    example: &[("id", "charts"), ("unit", "grafana-server"), ("ip", "192.0.2.11")],
    make: |answers| {
        let mut all = <[_; 2]>::from(service_parts(answers, &UnitNeeds::default())).concat();
        if answers.has("gateway") {
            let (clone, rule) =
                gateway_parts(&format!("{}-address", answers.get("id")), answers.get("gateway"));
            all.extend(clone.into_iter().chain([rule]));
        }
        all
    },
};

/// The shortest timeout of a unit's operations, in seconds, as in `pcs`.
const MIN_TIMEOUT: u64 = 100;

/// How long the stop of a timer waits for its job, and the time that it has afterwards to stop the job, in seconds.
const JOB_TIMES: [u64; 2] = [300, 120];

/// What the hosts have reported about the unit.
#[derive(Debug, Default)]
pub struct UnitNeeds {
    pub start_timeout_s: u64,
    pub stop_timeout_s: u64,
    pub sockets: Vec<String>,
    /// Further units will join its group.
    pub has_members: bool,
}

/// Gives a service or its group the recommended settings.
pub fn service_settings(resource: &str) -> Change {
    Change::SetMeta { resource: resource.to_owned(), values: pairs(&SERVICE_SETTINGS) }
}

/// The changes for the address and its group, and those for the units. The first can be made without the second.
pub fn service_parts(answers: &Answers, needs: &UnitNeeds) -> (Vec<Change>, Vec<Change>) {
    let (id, group) = (answers.get("id"), format!("{}-group", answers.get("id")));
    let has_job = [".timer", ".path"].iter().any(|it| answers.get("unit").ends_with(it));
    let stop_timeout_s = if has_job { JOB_TIMES.iter().sum() } else { needs.stop_timeout_s };
    let [start, stop, monitor] =
        [needs.start_timeout_s, stop_timeout_s, 0].map(|it| format!("{}s", it.max(MIN_TIMEOUT)));
    let unit = |id: &str, name: &str, interval: &str| {
        primitive(id, &format!("systemd:{name}")).times(&start, &stop, interval, &monitor).meta(GUARD, "true")
    };
    let join =
        |member: &str| Change::Group { id: group.clone(), members: vec![member.to_owned()], beside: None };
    let mut units = Vec::new();
    for (number, socket) in (1..).zip(&needs.sockets) {
        let id = if number == 1 { format!("{id}-socket") } else { format!("{id}-socket{number}") };
        // a socket may go down with its service, just before the cluster stops it
        units.extend([unit(&id, socket, "10s").meta("fast-detection", "false").change(), join(&id)]);
    }
    let interval = if answers.has("check") { CHECK_INTERVAL } else { "10s" };
    let service = unit(id, answers.get("unit").trim_end_matches(".service"), interval);
    let service = if has_job { service.meta(JOB_WAIT, &format!("{}s", JOB_TIMES[0])) } else { service };
    units.push(
        if answers.has("check") { service.meta(CHECK, answers.get("check")) } else { service }.change(),
    );
    let has_group = answers.has("ip") || !needs.sockets.is_empty() || needs.has_members;
    units.extend(has_group.then(|| join(id)));
    if !answers.has("ip") {
        units.push(service_settings(if has_group { &group } else { id }));
        return (Vec::new(), units);
    }
    let first = format!("{id}-address");
    let rule = Change::AddNetworkRule { address: first.clone(), follows: Follows::Link };
    let address = address(&first, answers);
    let address =
        if answers.get("ip").contains(':') { address.with(NO_SOURCE.0, NO_SOURCE.1) } else { address };
    (vec![address.change(), join(&first), service_settings(&group), rule], units)
}

/// The resource of a further address of a service.
pub fn service_address(id: &str, ip: IpAddr, prefix: Option<u8>) -> Change {
    floating_ip(id, ip, prefix).change()
}

/// The id of the ping resource for an address resource.
pub fn gateway_id(address: &str) -> String {
    format!("{}-gateway", change::services::ids::name_of_address(address).unwrap_or(address))
}

/// The changes for a ping clone, and the rule that makes the address resource follow it.
pub fn gateway_parts(address: &str, gateway: &str) -> (Vec<Change>, Change) {
    let id = gateway_id(address);
    // the dampening outlasts a round of pings, so that all nodes report a dead gateway together
    let ping = primitive(&id, "ocf:pacemaker:ping")
        .with("host_list", gateway)
        .with("name", &format!("{GATEWAY_PREFIX}{address}"))
        .with("attempts", "2")
        .with("timeout", "1")
        .with("dampen", "6s")
        .times("60s", "20s", "2s", "60s");
    let clone = Change::Clone { resource: id.clone(), id: Some(format!("{id}-clone")), meta: Vec::new() };
    (
        vec![ping.change(), clone],
        Change::AddNetworkRule { address: address.to_owned(), follows: Follows::Gateway },
    )
}
