//! A host that is taken out of a running cluster, and comes back into it.

use std::io;

use test_support::hosts::run;

use super::super::cluster::{Cluster, Stack, wait};
use super::{Figure, kills};
use crate::live::client::now;

/// The host may serve somebody else by then: the cluster must neither remember it nor fence it, whoever is the
/// DC, and however often the nodes join anew.
pub fn taken_out(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    cluster.power_off("node3")?;
    cluster.wait_online(2)?;
    cluster.settings.reload(&cluster.fixture, &cluster.names()[..2])?;
    cluster.ask(&["crm_node", "-R", "node3", "--force"])?;
    cluster.replace("resources", &cluster.fence_device(""))?;
    cluster.fencing(true)?;
    let since = now();
    for host in ["node1", "node2"] {
        kill_manager(cluster, host)?;
        cluster.wait_online(2)?;
        cluster.settle()?;
        let nodes = cluster.ask(&["cibadmin", "-Q", "-o", "nodes"])?;
        if nodes.contains("node3") {
            return Err(io::Error::other(format!("node3 is back after {host} joined anew: {nodes}")));
        }
    }
    if cluster.agents.noted("fence-begun", since).is_some() {
        return Err(io::Error::other("a host was fenced"));
    }
    cluster.fencing(false)?;
    cluster.settings.reload(&cluster.fixture, &cluster.names())?;
    cluster.bring_back("node3")?;
    Ok(Vec::new())
}

/// Kills what coordinates on a host; it is started again by who looks after it.
fn kill_manager(cluster: &Cluster, host: &str) -> io::Result<()> {
    let word = match cluster.stack {
        Stack::Systole => "--supervisor=",
        Stack::Reference => "pacemaker-controld",
    };
    let process = || kills::processes(cluster, host).into_iter().find(|(kind, _)| kind.contains(word));
    let (_, killed) = process().ok_or_else(|| io::Error::other(format!("no manager runs on {host}")))?;
    run("kill", &["-KILL", &killed.to_string()])?;
    wait("the manager again", || process().is_some_and(|(_, now)| now != killed)).map(drop)
}
