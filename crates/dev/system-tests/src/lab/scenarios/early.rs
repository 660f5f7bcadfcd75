//! Early fencing: when it must act, and when it must not.

use std::io;
use std::thread::sleep;
use std::time::{Duration, Instant};

use test_support::hosts::Hosts;

use super::super::cluster::{Cluster, Stack, poll, wait};
use super::super::early::{Outcome, await_ready, lose, pause, prepare, resource, status};
use super::Figure;
use crate::live::client::now;

fn prepare_own(cluster: &Cluster) -> io::Result<()> {
    if cluster.stack == Stack::Reference {
        return Err(io::Error::new(io::ErrorKind::Unsupported, "the reference has no early fencing"));
    }
    prepare(cluster)
}

fn ensure(holds: bool, problem: &str) -> io::Result<()> {
    holds.then_some(()).ok_or_else(|| io::Error::other(problem))
}

/// Brings the host back; gives the outage.
fn conclude(cluster: &mut Cluster, victim: &str, outcome: &Outcome) -> io::Result<f64> {
    ensure(outcome.wrong.is_empty(), &outcome.wrong.join("; "))?;
    cluster.agents.set_switch("delay=0.3")?;
    cluster.restart(victim)?;
    await_ready(cluster)?;
    Ok(outcome.outage.unwrap_or_default())
}

/// The DC loses power, and its switch's word is enough.
pub fn dc(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    let victim = cluster.dc()?;
    let outcome = lose(cluster, &victim, |_| Ok(()))?;
    ensure(!outcome.was_switched, "the host was fenced in the ordinary way")?;
    cluster.settle()?;
    let why = cluster.ask(&["why", &resource(&victim)])?;
    ensure(why.contains("status check (fence: off)"), &format!("no timeline in:\n{why}"))?;
    println!("{why}");
    Ok(vec![("DC power loss to starting elsewhere, early fencing", conclude(cluster, &victim, &outcome)?)])
}

/// Without a clear "off" the host is fenced as without early fencing.
pub fn unclear(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    let mut figures = Vec::new();
    for (answer, what) in [
        ("hang", "power loss to starting elsewhere, status hangs"),
        ("fail", "power loss to starting elsewhere, status fails"),
        ("on", "power loss to starting elsewhere, status says on"),
    ] {
        cluster.agents.set_switch(&format!("delay=0.3 about=node3 answer={answer}"))?;
        let outcome = lose(cluster, "node3", |_| Ok(()))?;
        ensure(outcome.was_switched, "the host was not fenced")?;
        figures.push((what, conclude(cluster, "node3", &outcome)?));
    }
    Ok(figures)
}

/// A switch that says "off" about a running host is named, and not believed when that host stands still.
pub fn wrong_plug(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    cluster.agents.set_switch("about=node3 answer=off")?;
    // the switch is checked when early fencing is turned on
    cluster.property("early-fencing", "no")?;
    cluster.property("early-fencing", "if-off")?;
    poll("the complaint", || {
        status(cluster, "node2")["problems"].to_string().contains("node3 is off while")
    })?;
    let outcome = pause(cluster, "node3", Duration::from_secs(2), 3.3)?;
    ensure(outcome.wrong.is_empty(), &outcome.wrong.join("; "))?;
    poll("the silence in the statistics", || {
        status(cluster, "node1")["failover"]["longest_silence"]["node"] == "node3"
    })?;
    for command in ["status", "doctor"] {
        println!("{}", String::from_utf8_lossy(&cluster.tool("node1", &[command])?.stdout));
    }
    Ok(Vec::new())
}

/// The asker's daemon is killed before, between and after its two writes. Corosync's settings stay as they are.
pub fn asker_killed(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    let settings = |cluster: &Cluster| {
        let keys = ["totem.", "runtime.config.", "runtime.force_gather"];
        Ok::<_, io::Error>(cluster.hosts.command("node1", "corosync-cmapctl")?.args(keys).output()?.stdout)
    };
    let before = settings(cluster)?;
    let mut longest: f64 = 0.0;
    for after in [0, 60, 120, 180, 240] {
        let begun = now();
        let outcome = lose(cluster, "node3", |cluster| {
            wait("the answer", || cluster.agents.noted("said-off", begun).is_some())?;
            sleep(Duration::from_millis(after));
            cluster.hosts.signal("node1", "systole", "-KILL")?;
            cluster.start_manager("node1")
        })?;
        longest = longest.max(conclude(cluster, "node3", &outcome)?);
        ensure(!before.is_empty() && settings(cluster)? == before, "Corosync's settings have changed")?;
    }
    Ok(vec![("power loss to starting elsewhere, asker killed, longest", longest)])
}

/// A second host stands still while the ring is hurried, and is not lost.
pub fn second_pause(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    let mut longest: f64 = 0.0;
    for after in [0, 50, 100, 150, 200] {
        let begun = now();
        let outcome = lose(cluster, "node3", |cluster| {
            wait("the answer", || cluster.agents.noted("said-off", begun).is_some())?;
            sleep(Duration::from_millis(after));
            cluster.hosts.freeze("node2", true)?;
            sleep(Duration::from_millis(600));
            cluster.hosts.freeze("node2", false)
        })?;
        longest = longest.max(conclude(cluster, "node3", &outcome)?);
    }
    Ok(vec![("power loss to starting elsewhere, another host paused 0.6 s, longest", longest)])
}

/// Two nodes with a cut cable: both switches say "on", so one is switched off after Corosync's timeout.
pub fn cut(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    cluster.ask(&["crm_resource", "-r", "fence", "-p", "pcmk_delay_base", "-v", "node1:3s;node2:0s"])?;
    await_ready(cluster)?;
    let begun = now();
    cluster.hosts.cut("node2")?;
    cluster.wait_place(&resource("node2"), |place| place == "node1")?;
    let fenced = cluster.agents.noted("fence-begun", begun).map_or(0.0, |at| at - begun);
    ensure(fenced >= 2.0, "the other node was given up before Corosync's timeout")?;
    cluster.bring_back("node2")?;
    Ok(vec![("cable of two nodes cut to fencing, early fencing", fenced)])
}

/// A switch that reports a second after it has cut the power of a member: its result waits for the ring.
pub fn slow_switch(cluster: &mut Cluster) -> io::Result<Vec<Figure>> {
    prepare_own(cluster)?;
    let mut figures = Vec::new();
    for (early, what) in [
        ("no", "fencing of a member by a switch of 1 s"),
        ("if-off", "fencing of a member by a switch of 1 s, early fencing"),
    ] {
        cluster.property("early-fencing", early)?;
        cluster.agents.set_switch("lag=1")?;
        let begun = Instant::now();
        cluster.ask(&["fence", "test", "node3", "--yes"])?;
        figures.push((what, begun.elapsed().as_secs_f64()));
        cluster.property("early-fencing", "if-off")?;
        conclude(cluster, "node3", &Outcome::default())?;
    }
    Ok(figures)
}
