//! What several wizards are made of.

use std::net::IpAddr;

use change::catalog::AgentName;
use change::creation::Primitive;
use change::operations::Operation;
use change::{Change, Colocation, Order, Pair};

use crate::{Answers, Kind, Need, Parameter};

pub(crate) const fn required(name: &'static str, kind: Kind, about: &'static str) -> Parameter {
    Parameter { name, kind, need: Need::Required, about }
}

pub(crate) const fn optional(name: &'static str, kind: Kind, about: &'static str) -> Parameter {
    Parameter { name, kind, need: Need::Optional, about }
}

pub(crate) const fn usual(
    name: &'static str,
    kind: Kind,
    value: &'static str,
    about: &'static str,
) -> Parameter {
    Parameter { name, kind, need: Need::Default(value), about }
}

pub(crate) const ID: Parameter = required("id", Kind::Id, "id of the new resource");
pub(crate) const IP: Parameter = optional("ip", Kind::Address, "address that comes up before the service");
pub(crate) const NETMASK: Parameter =
    optional("cidr_netmask", Kind::Number(1, 128), "length of the address's network prefix, such as 24");
pub(crate) const DEVICE: Parameter =
    optional("device", Kind::Text, "block device or share that is mounted before the service starts");
pub(crate) const DIRECTORY: Parameter = usual("directory", Kind::Path, "/srv", "mount point");
pub(crate) const FSTYPE: Parameter = usual("fstype", Kind::Text, "ext4", "file system type");

/// For clones whose agent has the action `notify`.
pub(crate) const NOTIFY: (&str, &str) = ("notify", "true");

/// A primitive, part by part.
pub(crate) struct Draft(Primitive);

/// `agent` is `CLASS:PROVIDER:TYPE` or `CLASS:TYPE`.
pub(crate) fn primitive(id: impl Into<String>, agent: &str) -> Draft {
    let agent = AgentName::parse(agent).unwrap_or_else(|| AgentName {
        class: "systemd".to_owned(),
        provider: None,
        kind: agent.to_owned(),
    });
    Draft(Primitive { id: id.into(), agent, ..Primitive::default() })
}

pub(crate) fn pairs(values: &[(&str, &str)]) -> Vec<Pair> {
    values.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

impl Draft {
    /// A parameter; an empty one is left out.
    pub fn with(mut self, name: &str, value: &str) -> Draft {
        if !value.is_empty() {
            self.0.parameters.push((name.to_owned(), value.to_owned()));
        }
        self
    }

    /// Parameters that have the names of answers.
    pub fn answers(self, answers: &Answers, names: &[&str]) -> Draft {
        names.iter().fold(self, |draft, name| draft.with(name, answers.get(name)))
    }

    pub fn meta(mut self, name: &str, value: &str) -> Draft {
        self.0.meta.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn operation(mut self, name: &str, values: &[(&str, &str)]) -> Draft {
        self.0.operations.push(Operation { name: name.to_owned(), values: pairs(values) });
        self
    }

    /// Starting, stopping and watching, with these time limits.
    pub fn times(self, start: &str, stop: &str, interval: &str, monitor: &str) -> Draft {
        self.operation("start", &[("timeout", start)])
            .operation("stop", &[("timeout", stop)])
            .operation("monitor", &[("interval", interval), ("timeout", monitor)])
    }

    /// The same for a resource that is promoted on some of its nodes.
    pub fn role_times(self, start: &str, interval: [&str; 2], monitor: &str) -> Draft {
        let draft = ["start", "stop", "promote", "demote"]
            .into_iter()
            .fold(self, |draft, name| draft.operation(name, &[("timeout", start)]));
        ["Promoted", "Unpromoted"].into_iter().zip(interval).fold(draft, |draft, (role, interval)| {
            draft.operation("monitor", &[("interval", interval), ("timeout", monitor), ("role", role)])
        })
    }

    pub fn change(self) -> Change {
        Change::AddPrimitive(self.0)
    }
}

pub(crate) fn address(id: &str, answers: &Answers) -> Draft {
    floating(id).answers(answers, &["ip", "cidr_netmask", "nic"])
}

/// An address, without its parameters.
pub(crate) fn floating(id: &str) -> Draft {
    primitive(id, "ocf:heartbeat:IPaddr2").times("20s", "20s", "10s", "20s")
}

/// The parameter for an IPv6 address. Without it, Linux takes the newest address as the source of the host's own connections,
/// which then break when the address moves, or are rejected by a server that knows the hosts by their addresses.
pub const NO_SOURCE: (&str, &str) = ("preferred_lft", "0");

pub(crate) fn floating_ip(id: &str, ip: IpAddr, prefix: Option<u8>) -> Draft {
    let prefix = prefix.map(|it| it.to_string()).unwrap_or_default();
    let address = floating(id).with("ip", &ip.to_string()).with("cidr_netmask", &prefix);
    if ip.is_ipv6() { address.with(NO_SOURCE.0, NO_SOURCE.1) } else { address }
}

pub(crate) fn filesystem(id: &str, answers: &Answers) -> Draft {
    primitive(id, "ocf:heartbeat:Filesystem")
        .answers(answers, &["device", "directory", "fstype", "options"])
        .times("60s", "60s", "20s", filesystem_monitor_timeout(answers))
}

/// DRBD suspends writes during a fencing, and the monitor must outlast that.
pub(crate) fn filesystem_monitor_timeout(answers: &Answers) -> &'static str {
    let is_on_drbd =
        answers.get("device").starts_with("/dev/drbd") || answers.has("drbd") || answers.has("drbd_resource");
    if is_on_drbd { "300s" } else { "40s" }
}

/// A service, after the file system and the address that were asked for with it. Several stand in a group.
pub(crate) fn service(answers: &Answers, service: Draft) -> Vec<Change> {
    let id = answers.get("id").to_owned();
    let mut parts = Vec::new();
    if answers.has("device") {
        parts.push((format!("{id}-files"), filesystem(&format!("{id}-files"), answers)));
    }
    if answers.has("ip") {
        parts.push((format!("{id}-address"), address(&format!("{id}-address"), answers)));
    }
    parts.push((id.clone(), service));
    let members: Vec<String> = parts.iter().map(|(id, _)| id.clone()).collect();
    let mut changes: Vec<Change> = parts.into_iter().map(|(_, part)| part.change()).collect();
    if members.len() > 1 {
        changes.push(Change::AddGroup { id: format!("{id}-group"), members });
    }
    changes
}

/// A promotable clone of a primitive, and an address where its promoted instance is, if one was asked for.
pub(crate) fn promotable(answers: &Answers, service: Draft, meta: &[(&str, &str)]) -> Vec<Change> {
    let id = answers.get("id");
    let clone = format!("{id}-clone");
    let meta = [&[("promotable", "true")], meta].concat();
    let container = Change::Clone { resource: id.to_owned(), id: Some(clone.clone()), meta: pairs(&meta) };
    let mut changes = vec![service.change(), container];
    if answers.has("ip") {
        let follower = format!("{id}-address");
        changes.push(address(&follower, answers).change());
        changes.extend(with_promoted(&follower, &clone));
    }
    changes
}

/// A resource runs where the promoted instance of a clone is, after its promotion.
pub(crate) fn with_promoted(follower: &str, clone: &str) -> [Change; 2] {
    follows(follower, clone, Some("Promoted"), "promote")
}

/// A resource runs where a clone has this role, after this action of the clone.
pub(crate) fn follows(follower: &str, clone: &str, role: Option<&str>, action: &str) -> [Change; 2] {
    [
        Change::AddColocation(Colocation {
            id: Some(format!("{follower}-with-{clone}")),
            dependent: follower.to_owned(),
            dependent_role: None,
            primary: clone.to_owned(),
            primary_role: role.map(str::to_owned),
            score: "INFINITY".to_owned(),
            options: Vec::new(),
        }),
        Change::AddOrder(Order {
            id: Some(format!("{follower}-after-{clone}")),
            first: clone.to_owned(),
            first_action: action.to_owned(),
            then: follower.to_owned(),
            then_action: "start".to_owned(),
            kind: None,
            options: Vec::new(),
        }),
    ]
}
