//! One power loss or pause of `cargo xtask lab series`, on a cluster that has run `prepare_early`. What must never happen is an error.

use std::io;
use std::thread::sleep;
use std::time::Duration;

use test_support::hosts::{Hosts, Namespaces, at_once};

use super::steps::{recorded, wait};
use super::watcher::places;
use crate::cluster::Cluster;
use crate::live::client::now;

/// What came of a loss or a pause.
#[derive(Debug, Default)]
pub struct Outcome {
    /// Seconds until the host's resource began to start elsewhere, if it did.
    pub outage: Option<f64>,
    /// Seconds until it began to be switched off in the ordinary way, if it was.
    pub switched: Option<f64>,
}

/// Cuts a host's power, and waits for the recovery. The host stays off.
pub fn lose(cluster: &Cluster<Namespaces>, victim: &str) -> io::Result<Outcome> {
    play(cluster, victim, |_| {
        cluster.hosts.power_off(victim)?;
        cluster.hosts.freeze(victim, false)?;
        wait("the recovery", || !places(&cluster.hosts, &format!("of-{victim}")).is_empty()).map(drop)
    })
}

/// Stops all of a host for a while. Corosync may give it up, but not before `earliest` seconds.
pub fn pause(
    cluster: &Cluster<Namespaces>,
    victim: &str,
    length: Duration,
    earliest: f64,
) -> io::Result<Outcome> {
    let outcome = play(cluster, victim, |survivor| {
        sleep(length);
        cluster.hosts.freeze(victim, false)?;
        cluster.run(survivor, "await_ring").map(drop)
    })?;
    match outcome.switched.map_or(outcome.outage.is_some(), |after| after < earliest) {
        true => Err(io::Error::other(format!("{victim} was fenced early"))),
        false => Ok(outcome),
    }
}

/// Freezes a host, so that it is silent from a known moment. `rest` gets another host.
fn play(
    cluster: &Cluster<Namespaces>,
    victim: &str,
    rest: impl FnOnce(&str) -> io::Result<()>,
) -> io::Result<Outcome> {
    let mut survivors = cluster.hosts.names();
    survivors.retain(|host| host != victim);
    let on_survivors = |line: &str| at_once(&survivors, |host| cluster.run(host, line).map(drop));
    on_survivors("mark_survivor")?;
    let begun = now();
    cluster.hosts.freeze(victim, true)?;
    rest(&survivors[0])?;
    on_survivors(&format!("has_survived {victim}"))?;
    let after = |action| recorded(cluster, action, begun).map(|at| at - begun);
    Ok(Outcome { outage: after("start"), switched: after("fence-begun") })
}
