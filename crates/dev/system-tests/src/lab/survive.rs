//! What `systole survive` foretells, beside what real hosts then do. Each run of the lab draws another cluster and failure.

use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};

use serde_json::Value;

use test_support::hosts::{Hosts, Namespaces};

use super::Figure;
use super::steps::{recorded, restart, settle, wait, wait_up_to};
use super::watcher::places;
use crate::cluster::{Cluster, SYSTOLE};
use crate::figures::median;
use crate::live::client::now;
use random::Random;

/// How often the failure is played.
const REPEATS: usize = 5;

/// By this part the forecast may lie outside of what was seen.
const MARGIN: f64 = 0.2;

/// Services with their primitives.
const SERVICES: [(&str, &[&str]); 3] = [("site", &["d1", "d2"]), ("d3", &["d3"]), ("d4", &["d4"])];

/// Seconds that each affected service is down; none if it stays down.
type Outages = BTreeMap<String, Option<f64>>;

pub fn forecast(cluster: &Cluster<Namespaces>, run: usize) -> io::Result<Vec<Figure>> {
    if cluster.peer() != SYSTOLE {
        return Ok(Vec::new());
    }
    let mut random = Random::new(run as u64 + 1);
    let home = configure(cluster, &mut random)?;
    let kind = random.word(&["power", "power", "network", "service"]);
    let name = if kind == "service" { random.word(&["d1", "d2", "d3"]) } else { home };
    cluster.run("node1", "cibadmin --query >$SHARED/before.xml")?;
    let (mut seen, mut switched) = (Vec::new(), Vec::new());
    for _ in 0..REPEATS {
        let since = now();
        seen.push(play(cluster, kind, name)?);
        let noted = |what| recorded(cluster, what, since);
        switched.extend(noted("fence-begun").zip(noted("fence-ended")).map(|(begun, ended)| ended - begun));
    }
    // the lab's switch takes as long as the kernel needs to clear a host away; no configuration tells that
    let fence_time = if switched.is_empty() { 1.0 } else { median(&switched) };
    let foretold = foretold(cluster, fence_time, kind, name)?;
    let story = format!(
        "{run}: {kind} of {name}, switch {fence_time:.1} s: foretold {foretold:.1?}, seen {seen:.1?}"
    );
    println!("    {story}");
    let verdict = |outages: &Outages| -> Vec<_> {
        outages.iter().map(|(id, time)| (id.clone(), time.is_some())).collect()
    };
    let is_near = |(id, time): (&String, &Option<f64>)| {
        let times = || seen.iter().filter_map(|outages| outages[id]);
        time.is_none_or(|time| {
            times().any(|one| one * (1.0 - MARGIN) <= time) && times().any(|one| time <= one * (1.0 + MARGIN))
        })
    };
    if seen.iter().all(|outages| verdict(outages) == verdict(&foretold)) && foretold.iter().all(is_near) {
        return Ok(Vec::new());
    }
    Err(io::Error::other(story))
}

/// Loads a drawn configuration. Returns the site's node.
fn configure(cluster: &Cluster<Namespaces>, random: &mut Random) -> io::Result<&'static str> {
    const NODES: [&str; 3] = ["node1", "node2", "node3"];
    let service = |id| {
        let pause = random.count(100, 900);
        format!("primitive {id} ocf:lab:timed params pause=0.{pause} op monitor interval=2s")
    };
    let mut statements = Vec::from(["d1", "d2", "d3", "d4"].map(service));
    let delay = random.word(&["", "", "pcmk_delay_base=1s"]);
    statements.extend([format!("$(power_switch fence {delay})"), "group site d1 d2".to_owned()]);
    let location = |id: &str, node: &str, score: &str| format!("location {id}-{node} {id} {score}: {node}");
    let (home, only) = (random.word(&NODES), random.word(&NODES));
    statements.extend([location("site", home, "500"), location("d3", random.word(&NODES), "100")]);
    let elsewhere = random.word(&["-100", "-inf"]);
    statements.extend(NODES.map(|node| location("d4", node, if node == only { "100" } else { elsewhere })));
    statements.push(random.word(&["", "order o Mandatory: site d3", "colocation c inf: d3 site"]).to_owned());
    let statements = statements.join("\n");
    cluster.run("node1", &format!("configure \"{statements}\" 'property stonith-enabled=true'; settle"))?;
    Ok(home)
}

/// `fence_time`: in seconds.
fn foretold(cluster: &Cluster<Namespaces>, fence_time: f64, kind: &str, name: &str) -> io::Result<Outages> {
    let line = format!(
        "systole survive $SHARED/before.xml --json --token 1000 --fence-time {:.0}",
        fence_time * 1e3
    );
    let output = cluster.output("node1", &line)?;
    let answer: Value = serde_json::from_slice(&output.stdout)?;
    let is_meant =
        |course: &&Value| course["failures"][0]["kind"] == kind && course["failures"][0]["name"] == name;
    let course = answer["failures"].as_array().into_iter().flatten().find(is_meant);
    let outages = course
        .and_then(|course| course["outages"].as_array())
        .ok_or_else(|| io::Error::other("no forecast"))?;
    let outage = |one: &Value| {
        (
            one["service"].as_str().unwrap_or_default().to_owned(),
            one["milliseconds"].as_f64().map(|it| it / 1e3),
        )
    };
    Ok(outages.iter().map(outage).collect())
}

/// Lets it fail, watches the services until the cluster has dealt with that, and repairs it.
fn play(cluster: &Cluster<Namespaces>, kind: &str, name: &str) -> io::Result<Outages> {
    // taking a host away may take a second of its own
    let mut failed = Instant::now();
    match kind {
        "power" => cluster.hosts.power_off(name)?,
        "network" => cluster.hosts.cut(name)?,
        _ => {
            let host = places(&cluster.hosts, name)
                .pop()
                .ok_or_else(|| io::Error::other(format!("{name} does not run")))?;
            std::fs::write(cluster.hosts.inside(&host, &format!("/run/doomed-{name}"))?, "")?;
            failed = wait("the service's end", || places(&cluster.hosts, name).is_empty())?;
        }
    }
    let outages = watch(cluster, name, failed)?;
    if kind == "service" { settle(cluster) } else { restart(cluster, name) }?;
    Ok(outages)
}

/// `lost`: a host whose services nobody reaches.
fn watch(cluster: &Cluster<Namespaces>, lost: &str, failed: Instant) -> io::Result<Outages> {
    /// What is not back so long after the site is stays down.
    const AFTER_THE_SITE: Duration = Duration::from_secs(4);
    let runs = |part: &&str| places(&cluster.hosts, part).iter().any(|host| host != lost);
    let (mut looked, mut times) = (failed, BTreeMap::new());
    let mut down = || {
        let passed = std::mem::replace(&mut looked, Instant::now()).elapsed().as_secs_f64();
        let down: Vec<&str> =
            SERVICES.iter().filter(|(_, parts)| !parts.iter().all(runs)).map(|(id, _)| *id).collect();
        down.iter().for_each(|id| *times.entry(*id).or_insert(0.0) += passed);
        std::thread::sleep(Duration::from_millis(20));
        down
    };
    wait("the site", || !down().contains(&"site"))?;
    let _ = wait_up_to(AFTER_THE_SITE, "all services", || down().is_empty());
    let down = down();
    Ok(times.into_iter().map(|(id, time)| (id.to_owned(), (!down.contains(&id)).then_some(time))).collect())
}
