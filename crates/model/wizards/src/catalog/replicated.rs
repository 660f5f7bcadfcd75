//! The resources of `systole database add`. They need prepared hosts, so there is no wizard for them.

use std::net::IpAddr;

use change::client_link::Follows;
use change::constraints::Subject;
use change::{Change, Location, Order};

use crate::parts::{floating_ip, pairs, primitive, with_promoted};

pub struct DatabaseParts<'a> {
    pub id: &'a str,
    pub agent: &'a str,
    pub parameters: &'a [(&'a str, String)],
    pub nodes: &'a [String],
    pub address: IpAddr,
    pub prefix: Option<u8>,
    /// Resources may run on any node, unless a constraint forbids it.
    pub is_symmetric: bool,
}

/// The resource runs, and is probed, only on the nodes that have such a constraint.
pub fn only_on(resource: &str, node: &str, score: &str) -> Change {
    Change::AddLocation(Location {
        id: None,
        subject: Subject::Resource(resource.to_owned()),
        node: node.to_owned(),
        score: score.to_owned(),
        resource_discovery: Some("exclusive".to_owned()),
    })
}

pub fn database_parts(parts: &DatabaseParts<'_>) -> Vec<Change> {
    let (id, clone, address) = (parts.id, format!("{}-clone", parts.id), format!("{}-address", parts.id));
    let server =
        parts.parameters.iter().fold(primitive(id, parts.agent), |it, (name, value)| it.with(name, value));
    // the agent's demotion restarts a failed primary as a standby, which saves the stop and the start
    let demote = ("on-fail", "demote");
    let server = ["start", "stop", "demote"]
        .into_iter()
        .fold(server, |it, name| it.operation(name, &[("timeout", "300s")]))
        .operation("promote", &[("timeout", "300s"), demote])
        .operation("monitor", &[("interval", "2s"), ("timeout", "20s"), ("role", "Promoted"), demote])
        .operation("monitor", &[("interval", "3s"), ("timeout", "20s"), ("role", "Unpromoted")]);
    let count = parts.nodes.len().to_string();
    let meta = [
        ("promotable", "true"),
        ("clone-max", &count),
        ("fast-detection", "true"),
        ("failure-timeout", "10min"),
    ];
    let floating = floating_ip(&address, parts.address, parts.prefix);
    let mut changes = vec![
        server.change(),
        Change::Clone { resource: id.to_owned(), id: Some(clone.clone()), meta: pairs(&meta) },
        floating.meta("fast-detection", "true").meta("failure-timeout", "10min").change(),
    ];
    // clients learn of a shutdown through the address, so it outlasts the demotion
    let orders = with_promoted(&address, &clone).into_iter().flat_map(super::databases::stop_after_demotion);
    changes.extend(orders.map(|change| match change {
        // a mandatory order would block the stop whenever there is no primary to demote
        Change::AddOrder(order) if order.then_action == "stop" => {
            Change::AddOrder(Order { kind: Some("Optional".to_owned()), ..order })
        }
        other => other,
    }));
    changes.extend(parts.nodes.iter().map(|node| only_on(&clone, node, "0")));
    match parts.is_symmetric {
        true => changes.push(Change::AddNetworkRule { address, follows: Follows::Link }),
        false => changes.extend(parts.nodes.iter().map(|node| only_on(&address, node, "0"))),
    }
    changes
}
