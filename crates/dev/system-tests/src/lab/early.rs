//! A cluster that is set up for early fencing, and one power loss or pause in it with all that must hold.

use std::fs;
use std::io;
use std::thread::sleep;
use std::time::{Duration, SystemTime};

use serde_json::Value;

use test_support::hosts::Hosts;

use super::cluster::{Cluster, Stack, poll};
use crate::api::Api;
use crate::live::client::now;

/// What came of a loss or a pause.
#[derive(Debug, Default)]
pub struct Outcome {
    /// Seconds until the host's resource began to start elsewhere, if it did.
    pub outage: Option<f64>,
    /// The host was switched off in the ordinary way.
    pub was_switched: bool,
    /// What must never happen, and did.
    pub wrong: Vec<String>,
}

/// A resource on each host, named like it, and a power switch with these parameters that takes 0.3 s for every answer.
pub fn load(cluster: &Cluster, parameters: &[(&str, &str)]) -> io::Result<()> {
    let names = cluster.names();
    cluster.agents.set_switch("delay=0.3")?;
    let device = cluster.fence_device_with("fence", parameters);
    let resources: String = names.iter().map(|name| cluster.agents.timed(&resource(name))).collect();
    cluster.replace("resources", &(resources + &device))?;
    let location = |name: &String| {
        format!("<rsc_location id=\"l-{name}\" rsc=\"{}\" node=\"{name}\" score=\"100\"/>", resource(name))
    };
    cluster.replace("constraints", &names.iter().map(location).collect::<String>())?;
    cluster.fencing(true)
}

/// The same with a proven switch and early fencing, if the stack has it.
pub fn prepare(cluster: &Cluster) -> io::Result<()> {
    let is_own = cluster.stack == Stack::Systole;
    load(cluster, if is_own { &[("pcmk_early_fencing", "true")] } else { &[] })?;
    if is_own {
        // as `systole fence test` leaves it, which would cost a reboot of each host
        let status: serde_json::Value = serde_json::from_str(&cluster.ask(&["fence", "status", "--json"])?)?;
        for node in status["nodes"].as_array().into_iter().flatten() {
            let [name, digest] =
                [&node["node"], &node["digests"][0]].map(|it| it.as_str().unwrap_or_default());
            let proof = format!("2026-01-01T00:00:00Z off by fence on lab{} digest={digest}", now());
            cluster.ask(&["crm_attribute", "-N", name, "-n", "fence-proven", "-v", &proof])?;
        }
        cluster.property("early-fencing", "if-off")?;
        cluster.property("early-fencing-hurry", "true")?;
    }
    await_ready(cluster)
}

pub fn resource(host: &str) -> String {
    format!("of-{host}")
}

/// Until all resources are at home, the cluster is idle, and the switch is believed about every host.
pub fn await_ready(cluster: &Cluster) -> io::Result<()> {
    let names = cluster.names();
    poll("all resources at home", || names.iter().all(|name| cluster.places(&resource(name)) == [&**name]))?;
    if cluster.stack == Stack::Reference {
        return cluster.settle();
    }
    let is_early = |one: &&Value| {
        one["reason"].as_str().is_some_and(|text| text.ends_with("as soon as the host is silent"))
    };
    poll("the forecast of early fencing for all hosts", || {
        let status = status(cluster, &names[0]);
        let forecasts = status["failover"]["forecasts"].as_array().into_iter().flatten();
        let is_heard = |one: &&Value| one["silent_for_ms"].is_null();
        status["settled"] == true && forecasts.filter(is_early).filter(is_heard).count() == names.len()
    })
}

/// Null if the node does not answer.
pub fn status(cluster: &Cluster, host: &str) -> Value {
    let socket = cluster.hosts.inside(host, "/run/systole/api.sock").unwrap_or_default();
    Api::connect(&socket).and_then(|mut api| api.get_json("/v1/status")).unwrap_or_default()
}

/// Cuts a host's power, does something `meanwhile`, and waits for the recovery. The host stays off.
pub fn lose(
    cluster: &mut Cluster,
    victim: &str,
    meanwhile: impl FnOnce(&mut Cluster) -> io::Result<()>,
) -> io::Result<Outcome> {
    let before = Before::note(cluster, victim)?;
    // silent from this moment, however long the rest takes
    cluster.hosts.freeze(victim, true)?;
    cluster.power_off(victim)?;
    cluster.hosts.freeze(victim, false)?;
    meanwhile(cluster)?;
    poll("the recovery", || !cluster.places(&resource(victim)).is_empty())?;
    Ok(before.compare(cluster, victim))
}

/// Stops all of a host for a while. Corosync may give it up, but not before `earliest` seconds.
pub fn pause(cluster: &Cluster, victim: &str, length: Duration, earliest: f64) -> io::Result<Outcome> {
    let before = Before::note(cluster, victim)?;
    cluster.hosts.freeze(victim, true)?;
    sleep(length);
    cluster.hosts.freeze(victim, false)?;
    let survivor = &before.survivors[0].name;
    // a change is answered when the ring turns again, with or without the host
    let socket = cluster.hosts.inside(survivor, "/run/systole/api.sock")?;
    let change = serde_json::json!({ "name": "lab", "value": before.at.to_string(), "private": true });
    Api::connect(&socket)
        .and_then(|mut api| api.post("/v1/attributes", &change))
        .map_err(io::Error::other)?;
    poll("an idle cluster", || {
        let status = status(cluster, survivor);
        let mut fencing = status["fencing"].as_array().into_iter().flatten();
        status["settled"] == true && fencing.all(|one| one["state"] == "done" || one["state"] == "failed")
    })?;
    let mut outcome = before.compare(cluster, victim);
    let fenced = cluster.agents.noted("fence-begun", before.at).map(|at| at - before.at);
    if fenced.map_or(outcome.outage.is_some(), |after| after < earliest) {
        outcome.wrong.push(format!("{victim} was fenced early"));
    }
    Ok(outcome)
}

/// What the other hosts were like.
struct Before {
    at: f64,
    survivors: Vec<Survivor>,
}

struct Survivor {
    name: String,
    started: Option<SystemTime>,
}

const LOG: &str = "var/log/corosync/corosync.log";

impl Before {
    fn note(cluster: &Cluster, victim: &str) -> io::Result<Before> {
        let mut survivors = Vec::new();
        for name in cluster.names().into_iter().filter(|name| name != victim) {
            fs::write(cluster.hosts.disk(&name).join(LOG), "")?;
            survivors.push(Survivor { started: started(cluster, &name), name });
        }
        Ok(Before { at: now(), survivors })
    }

    fn compare(&self, cluster: &Cluster, victim: &str) -> Outcome {
        let noted = |what| cluster.agents.noted(what, self.at);
        let outage = noted("start-begun").map(|at| at - self.at);
        let mut wrong = cluster.violations();
        for Survivor { name, started: before } in &self.survivors {
            let log = fs::read_to_string(cluster.hosts.disk(name).join(LOG)).unwrap_or_default();
            let mut left =
                log.lines().filter_map(|line| line.split_once("A new membership")?.1.split_once("left: "));
            let faults = [
                (outage.is_some() && left.clone().next().is_none(), "has logged no new ring"),
                (left.any(|(_, ids)| format!("node{}", ids.trim()) != victim), "lost a survivor"),
                (log.contains("non-primary component"), "lost quorum"),
                (started(cluster, name) != *before, "lost or restarted its own resource"),
            ];
            wrong.extend(faults.iter().filter(|(is, _)| *is).map(|(_, text)| format!("{name} {text}")));
        }
        Outcome { outage, was_switched: noted("fence-begun").is_some(), wrong }
    }
}

/// When a host's own resource was started there.
fn started(cluster: &Cluster, host: &str) -> Option<SystemTime> {
    let file = cluster.hosts.inside(host, &format!("/run/Dummy-{}.state", resource(host))).ok()?;
    fs::metadata(file).ok()?.modified().ok()
}
