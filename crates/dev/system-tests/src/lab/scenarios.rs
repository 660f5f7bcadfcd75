//! The scenarios behind the table "The manager itself" of `BENCHMARKS.md`.

use std::thread::sleep;
use std::time::{Duration, Instant};
use std::{fs, io};

use test_support::hosts::{Hosts, Namespaces, at_once};

use super::steps::{replace, settle, timed, wait, wait_running};
use super::watcher::places;
use super::{Figure, dummy};
use crate::cluster::{Cluster, SYSTOLE};
use crate::figures::{memory, threads_cpu};

/// Time over which an idle cluster is watched: three rounds of monitors.
const IDLE: Duration = Duration::from_secs(30);

pub fn cold_start(cluster: &Cluster<Namespaces>, _: usize) -> io::Result<Vec<Figure>> {
    replace(cluster, "resources", &dummies(1))?;
    settle(cluster)?;
    let hosts = cluster.hosts.names();
    hosts.iter().try_for_each(|host| cluster.hosts.power_off(host))?;
    at_once(&hosts, |host| cluster.hosts.power_on(host))?;
    cluster.everywhere("install_stack \"$PEER\"")?;
    let begun = Instant::now();
    cluster.everywhere("start_node")?;
    let running = wait("d1", || places(&cluster.hosts, "d1").len() == 1)?;
    cluster.run("node1", "all_online")?;
    Ok(vec![("cold start to first resource running", (running - begun).as_secs_f64())])
}

pub fn standby(cluster: &Cluster<Namespaces>, _: usize) -> io::Result<Vec<Figure>> {
    let prefer = |name| format!("<rsc_location id='p{name}' rsc='{name}' node='node2' score='100'/>");
    replace(cluster, "resources", &dummies(10))?;
    replace(cluster, "constraints", &names(10).map(prefer).collect::<String>())?;
    wait("all on node2", || names(10).all(|name| places(&cluster.hosts, &name) == ["node2"]))?;
    settle(cluster)?;
    let begun = timed(cluster, "node1", "crm_attribute -N node2 -n standby -v on")?;
    let has_moved = |name: String| matches!(&places(&cluster.hosts, &name)[..], [host] if host != "node2");
    let moved = wait("all moved", || names(10).all(has_moved))?;
    cluster.run("node1", "settle; crm_attribute -N node2 -n standby -D; settle")?;
    Ok(vec![("standby of a node with 10 resources to all moved", (moved - begun).as_secs_f64())])
}

pub fn hundred(cluster: &Cluster<Namespaces>, _: usize) -> io::Result<Vec<Figure>> {
    let [created, creating] = change(cluster, 100)?;
    let [deleted, deleting] = change(cluster, 0)?;
    Ok(vec![
        ("100 Dummies created to all running", created),
        ("CPU of all hosts for that, Corosync and agents included", creating),
        ("100 Dummies deleted to all stopped", deleted),
        ("CPU of all hosts for deleting, Corosync and agents included", deleting),
    ])
}

/// Replaces all resources. Gives the seconds until so many run, and the CPU seconds of all hosts until they are idle.
fn change(cluster: &Cluster<Namespaces>, count: usize) -> io::Result<[f64; 2]> {
    let cpu = || cluster.hosts.names().iter().map(|host| cluster.hosts.cpu_seconds(host)).sum::<f64>();
    let before = cpu();
    let begun = replace(cluster, "resources", &dummies(count))?;
    let done = wait_running(cluster, count)?;
    settle(cluster)?;
    Ok([(done - begun).as_secs_f64(), cpu() - before])
}

/// Memory and processor of the manager when nothing happens but monitors.
pub fn idle(cluster: &Cluster<Namespaces>, _: usize) -> io::Result<Vec<Figure>> {
    let empty = rest(cluster)?;
    change(cluster, 100)?;
    let loaded = rest(cluster)?;
    Ok(vec![
        ("idle without resources: memory of the manager on a node, PSS (MiB)", empty[0]),
        ("idle without resources: processor of the manager on a node (% of a core)", empty[1]),
        ("idle with 100 Dummies: memory of the manager on a node, PSS (MiB)", loaded[0]),
        ("idle with 100 Dummies: processor of the manager on a node (% of a core)", loaded[1]),
    ])
}

/// The MiB and the percents of a core that the manager's processes use on a node that is not the DC.
fn rest(cluster: &Cluster<Namespaces>) -> io::Result<[f64; 2]> {
    cluster.run("node1", "cast")?;
    let prefix = if cluster.peer() == SYSTOLE { SYSTOLE } else { "pacemaker" };
    let mut processes = cluster.hosts.processes(&cluster.resolve("victim"));
    processes.retain(|(_, name)| name.starts_with(prefix));
    if processes.is_empty() {
        return Err(io::Error::other(format!("no process is called {prefix}")));
    }
    let sum = |of: fn(u32) -> f64| processes.iter().map(|(pid, _)| of(*pid)).sum::<f64>();
    let before = sum(threads_cpu);
    sleep(IDLE);
    Ok([sum(memory), (sum(threads_cpu) - before) / IDLE.as_secs_f64() * 100.0])
}

/// A stop that takes long must not hold up the recovery of something else.
pub fn slow_stop(cluster: &Cluster<Namespaces>, _: usize) -> io::Result<Vec<Figure>> {
    cluster.run(
        "node1",
        "configure 'primitive d1 ocf:pacemaker:Dummy op monitor interval=60s' \
         'primitive slow ocf:heartbeat:Delay params startdelay=0 stopdelay=15 mondelay=0 op stop timeout=90s'
         settle; crm_resource -r slow -m -p target-role -v Stopped; sleep 1",
    )?;
    let host = places(&cluster.hosts, "d1").pop().ok_or_else(|| io::Error::other("d1 does not run"))?;
    let file = cluster.hosts.inside(&host, "/run/Dummy-d1.state")?;
    let started = || fs::metadata(&file).and_then(|data| data.modified()).ok();
    let before = started();
    let begun = timed(cluster, &host, &format!("crm_resource --fail -r d1 -N {host}"))?;
    let again = wait("d1 restarted", || started().is_some_and(|now| Some(now) != before))?;
    cluster.run("node1", "settle; crm_resource --cleanup -r d1")?;
    Ok(vec![("failed resource restarted during a stop of 15 s", (again - begun).as_secs_f64())])
}

fn names(count: usize) -> impl Iterator<Item = String> {
    (1..=count).map(|number| format!("d{number}"))
}

fn dummies(count: usize) -> String {
    names(count).map(|name| dummy(&name, "10s")).collect()
}
