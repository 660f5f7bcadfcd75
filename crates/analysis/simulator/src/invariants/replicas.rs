//! The CIB is one document.

use std::collections::BTreeMap;

use crate::world::World;

/// Replicas of nodes that share a view are equal if their versions are equal.
pub fn replicas_agree(world: &World) -> Result<(), String> {
    let mut seen = BTreeMap::new();
    for host in world.hosts.values() {
        let Some(node) = host.node.as_ref().filter(|node| node.phase() == cluster::Phase::Joined) else {
            continue;
        };
        let (version, digest) = node.cib_version();
        let key = (node.status().view.id, version);
        let (first, known) = seen.entry(key).or_insert_with(|| (host.name.clone(), digest.clone()));
        if *known != digest {
            return Err(format!("{first} and {} have different CIBs of version {version}", host.name));
        }
    }
    Ok(())
}
