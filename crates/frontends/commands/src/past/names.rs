//! A log has the name of a host, which may differ from that of its node.

use std::collections::BTreeSet;

/// The node with this name, or else the only one that differs just in its domain or case.
pub(super) fn node_of<'n>(host: &str, nodes: &BTreeSet<&'n str>) -> Option<&'n str> {
    let mut similar = nodes.iter().filter(|it| short(it).eq_ignore_ascii_case(short(host)));
    nodes.get(host).or_else(|| similar.next().filter(|_| similar.next().is_none())).copied()
}

fn short(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}
