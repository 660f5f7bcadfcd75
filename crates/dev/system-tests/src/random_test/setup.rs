//! Builds the cluster of the random test: the PostgreSQL guide's, with a web server. One more host has the writing client.

use std::io;
use std::path::Path;

use test_support::trees::Kind;

use super::Manager;
use crate::cluster::{self, Backend, Cluster, Setup};
use crate::script::play::Player;
use crate::script::{Script, guide};

/// Corosync's timeout, in milliseconds.
pub const TOKEN: u64 = 5000;

pub fn names(nodes: usize) -> Vec<String> {
    (1..=nodes).map(|number| format!("node{number}")).collect()
}

pub fn boot(manager: Manager, nodes: usize, binary: &Path) -> io::Result<Cluster> {
    let script = script(manager, nodes)?;
    let backend = Backend::Containers(Kind::Database("postgresql"));
    let cluster =
        Cluster::boot(Setup { backend, count: nodes + 1, binary, peer: manager.name(), with_rpm: false })?;
    let player = Player::new(&cluster);
    script.steps.iter().try_for_each(|step| player.play(step))?;
    drop(player);
    Ok(cluster)
}

fn script(manager: Manager, nodes: usize) -> io::Result<Script> {
    let mut text = guide::load(&cluster::folder().join(format!("random/{}.part", manager.name())))?;
    let names = names(nodes);
    for (old, new) in [
        ("node2,node3$", format!("{}$", names[1..].join(","))),
        ("node1 node2 node3", names.join(" ")),
        ("=TOKEN", format!("={TOKEN}")),
    ] {
        if !text.contains(old) {
            return Err(io::Error::other(format!("the random test's setup no longer has '{old}'")));
        }
        text = text.replace(old, &new);
    }
    Script::parse(&text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random_test::script::SIZES;
    use crate::script::Line;

    #[test]
    fn the_guide_is_adapted_to_each_size() {
        for (manager, nodes) in
            [Manager::Systole, Manager::Pacemaker].into_iter().flat_map(|it| SIZES.map(|size| (it, size)))
        {
            let lines = script(manager, nodes).unwrap().steps.into_iter().flat_map(|it| it.lines);
            let hosts =
                lines.flat_map(|it| if let Line::Typed(typed) = it { typed.hosts } else { Vec::new() });
            assert_eq!(hosts.max(), names(nodes).pop());
        }
    }
}
