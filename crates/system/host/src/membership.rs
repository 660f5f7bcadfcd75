//! Whether a known host is a member of this host's cluster. A password login makes a host known, and lets it choose its name
//! and change the list of hosts, so neither of those is enough.

use std::net::IpAddr;

use crate::hosts::Host;
use crate::identity::Identity;
use crate::{Places, facts, fleet};

/// The name of the caller's node. Its key must be at an address that `corosync.conf` has for that node.
pub(crate) fn node_of(places: &Places, identity: &Identity, caller: &str, peer: IpAddr) -> Option<String> {
    let (hosts, conf) = (identity.hosts(), places.read_corosync_conf().ok()?);
    let owner = |node: &str| hosts.owner(&hosts.get(hosts.find(node)?)?.key);
    let member = conf.members().into_iter().find(|it| owner(&it.name) == Some(caller))?;
    let known = hosts.get(caller)?;
    let is_peer = |address: &String| facts::resolve(address).addresses.contains(&peer.to_canonical());
    let has_key =
        |address: &String| fleet::has_key(identity, &Host { address: address.clone(), ..known.clone() });
    (member.addresses.iter().any(is_peer) || member.addresses.iter().any(has_key))
        .then(|| crate::node_names::in_cluster(places, &conf, &member))
}
