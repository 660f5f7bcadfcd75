//! The names and addresses of remote and guest nodes. Names conflict only with names, and addresses with addresses.

use std::collections::{BTreeMap, BTreeSet};

use super::conflicts::{Conflict, Primitive};
use super::{Finding, Holder};
use crate::Configuration;

const DEFAULT_PORT: &str = "3121";

/// A remote or guest node, as its resource defines it.
pub(super) struct Remote {
    resource: String,
    name: String,
    /// The name, unless another address is set.
    address: String,
    port: String,
    is_guest: bool,
}

impl Remote {
    fn of(primitive: &Primitive<'_>) -> Option<Remote> {
        let (resource, is_guest) = (primitive.id().to_owned(), !primitive.agent().is_connection());
        let (name, address, port) = if is_guest {
            (primitive.meta("remote-node")?, primitive.meta("remote-addr"), primitive.meta("remote-port"))
        } else {
            let address = primitive.parameter("server").or_else(|| primitive.parameter("addr"));
            (resource.clone(), address, primitive.parameter("port"))
        };
        let (address, port) = (address.unwrap_or_else(|| name.clone()), port.unwrap_or(DEFAULT_PORT.into()));
        Some(Remote { resource, name, address, port, is_guest })
    }
}

pub(super) fn all(primitives: &[Primitive<'_>]) -> Vec<Remote> {
    primitives.iter().filter_map(Remote::of).collect()
}

/// `known` are the nodes before a change. Of two that conflict, the one that has changed is reported, or else the later.
pub(super) fn conflicts(configuration: &Configuration, nodes: &[Remote], known: &[Remote]) -> Vec<Conflict> {
    if nodes.is_empty() {
        return Vec::new();
    }
    let ids = configuration.own_ids().collect();
    let same_name = rivals(nodes, known, |it| &it.name, |it| &it.name);
    let same_address = rivals(nodes, known, |it| &it.address, |it| &it.port);
    let mut found = Vec::new();
    for ((node, namesakes), neighbours) in nodes.iter().zip(same_name).zip(same_address) {
        let by = namesakes.first().map(|_| Holder::RemoteNode).or_else(|| holder(configuration, &ids, node));
        let name = by.map(|by| Finding::NodeNameTaken { name: node.name.clone(), by });
        let other = neighbours.iter().find(|it| it.port == node.port).or(neighbours.first());
        let address = other.map(|other| Finding::SharedAddress {
            address: node.address.clone(),
            other: other.resource.clone(),
            is_same_port: other.port == node.port,
        });
        found.extend(name.into_iter().chain(address).map(|it| Conflict::new(&node.resource, it)));
    }
    found
}

/// For each node, those that had its `key` first. It has none if its `key` and `detail` are as in `known`.
fn rivals<'n>(
    nodes: &'n [Remote],
    known: &[Remote],
    key: fn(&Remote) -> &String,
    detail: fn(&Remote) -> &String,
) -> Vec<Vec<&'n Remote>> {
    let known: BTreeSet<_> = known.iter().map(|it| (&it.resource, key(it), detail(it))).collect();
    let is_known = |it: &Remote| known.contains(&(&it.resource, key(it), detail(it)));
    let mut holders: BTreeMap<&String, Vec<&Remote>> = BTreeMap::new();
    for node in nodes.iter().filter(|it| is_known(it)) {
        holders.entry(key(node)).or_default().push(node);
    }
    let of_node = |node: &'n Remote| {
        if is_known(node) {
            return Vec::new();
        }
        let all = holders.entry(key(node)).or_default();
        let earlier = all.clone();
        // one holder for each detail is enough
        all.extend(earlier.iter().all(|it| detail(it) != detail(node)).then_some(node));
        earlier
    };
    nodes.iter().map(of_node).collect()
}

/// What else has the name of a node.
fn holder(configuration: &Configuration, ids: &BTreeSet<&str>, node: &Remote) -> Option<Holder> {
    // the cluster creates a resource with the name of a guest
    if node.is_guest && ids.contains(&*node.name) {
        return Some(Holder::Id);
    }
    let entry = configuration.node(&node.name)?;
    match configuration.attribute(entry, "type") == "remote" || configuration.id(entry) == node.name {
        true => node.is_guest.then_some(Holder::NodeEntry),
        false => Some(Holder::ClusterNode),
    }
}
