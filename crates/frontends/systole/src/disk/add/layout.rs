//! Finds the disk on each host, and checks that the hosts can use it as a shared or as a replicated disk.

use std::collections::BTreeMap;
use std::net::IpAddr;

use commands::watch::Watch;
use commands::{Problem, exit};
use host::disk::{Inspection, Layout, Link, Query};

use super::PerNode;
use super::measure::Kind;
use crate::disk::{hosts, refusal};
use crate::preconditions::refuse;

/// The other hosts look for the WWID of this host's disk, unless they have a path of their own.
pub fn inspect_all(
    watch: &mut Watch<'_>,
    origin: &String,
    nodes: &[String],
    given: &PerNode,
    links: &PerNode,
    query: Query,
) -> Result<BTreeMap<String, Inspection>, Problem> {
    let mut found: BTreeMap<String, Inspection> = BTreeMap::new();
    for node in [origin].into_iter().chain(nodes.iter().filter(|it| *it != origin)) {
        let missing =
            || Problem::new(exit::USAGE, format!("name the disk of {node} with --device {node}=PATH"));
        let device = given.of(node).or(given.of(origin)).ok_or_else(missing)?.clone();
        let wwid = found
            .get(origin)
            .and_then(|it| it.device.as_ref()?.wwid.clone())
            .filter(|_| !given.by_node.contains_key(node));
        let query = Query { device, wwid, address: link_of(links, node)?, ..query.clone() };
        found.insert(node.clone(), hosts::inspect(watch, node, query)?);
    }
    Ok(found)
}

fn link_of(links: &PerNode, node: &str) -> Result<Option<IpAddr>, Problem> {
    let bad = |text: &str| {
        Problem::new(exit::USAGE, format!("--link: '{}' is not like node1=10.0.0.1", commands::plain(text)))
    };
    links.general.as_deref().map_or(Ok(()), |text| Err(bad(text)))?;
    links.by_node.get(node).map(|text| text.parse().map_err(|_| bad(text))).transpose()
}

pub fn refuse_on_hosts(
    found: &BTreeMap<String, Inspection>,
    reasons: impl Fn(&Inspection) -> Vec<String>,
) -> Result<(), Problem> {
    refuse(
        found
            .iter()
            .flat_map(|(node, it)| reasons(it).into_iter().map(move |text| format!("on {node}: {text}")))
            .collect(),
    )
}

/// For a dry run.
pub fn guess(found: &BTreeMap<String, Inspection>) -> Kind {
    let wwids = Vec::from_iter(found.values().map(|it| it.device.as_ref().and_then(|it| it.wwid.as_ref())));
    let is_same = wwids.iter().all(|it| it.is_some() && *it == wwids[0]);
    if is_same || found.len() > 2 { Kind::Shared } else { Kind::Replicated }
}

pub fn layout(
    kind: Kind,
    expected: Option<Kind>,
    found: &BTreeMap<String, Inspection>,
    links: &PerNode,
) -> Result<Layout, Problem> {
    match (kind, expected) {
        (Kind::Shared, Some(Kind::Replicated)) => {
            Err(refusal("all hosts see the same disk, so it is shared, and not --replicated"))
        }
        (Kind::Replicated, Some(Kind::Shared)) => {
            Err(refusal("each host has a disk of its own, so it is not --shared"))
        }
        (Kind::Shared, _) => {
            refuse_on_hosts(found, |host| {
                let count = found.values().filter(|it| it.system_id == host.system_id).count();
                let twice = (count > 1)
                    .then(|| format!("LVM's system id '{}' is that of another host too", host.system_id));
                host.lvm.iter().cloned().chain(twice).collect()
            })?;
            Ok(Layout::Shared)
        }
        (Kind::Replicated, _) => link(found, links).map(Layout::Replicated),
    }
}

fn link(found: &BTreeMap<String, Inspection>, links: &PerNode) -> Result<Link, Problem> {
    if found.len() != 2 {
        return Err(Problem::new(
            exit::USAGE,
            "local disks are replicated between two nodes: choose them with --nodes",
        ));
    }
    refuse_on_hosts(found, |it| it.drbd.clone())?;
    let misnamed = found.iter().filter(|(node, it)| it.host_name != **node);
    refuse(
        misnamed
            .map(|(node, it)| {
                format!("DRBD needs the host's name to be the node's, but {node} is called {}", it.host_name)
            })
            .collect(),
    )?;
    let mut addresses = BTreeMap::new();
    for node in found.keys() {
        // the other host has to reach it, so its answer counts
        let resolved = found
            .iter()
            .find(|(other, _)| *other != node)
            .and_then(|(_, it)| it.addresses.get(node).copied());
        let unknown = || refusal(format!("the address of {node} is unknown: add --link {node}=ADDRESS"));
        addresses.insert(node.clone(), link_of(links, node)?.or(resolved).ok_or_else(unknown)?);
    }
    if links.by_node.len() == 1 || addresses.values().filter(|it| it.is_ipv6()).count() == 1 {
        return Err(Problem::new(
            exit::USAGE,
            "give --link for both nodes, with addresses of the same network",
        ));
    }
    Link::free(found.values(), addresses).ok_or_else(|| refusal("no port or minor is free for DRBD"))
}
