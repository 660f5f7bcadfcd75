//! What follows every story on Systole, because a lost proof shows only at the next start: each service is failed once, and then
//! moved. Of a clone, that is one instance, and the promoted one if there is any. `crm_resource --fail` and a ban do this without
//! waiting for a monitor.
//!
//! First the hooks of the services are removed, except those of probes. Nothing is cleaned up, since that would probe again.
//! The cluster's status and `crm_simulate` say which services can take part, and the notes give the reason for each that cannot.
//!
//! These are the facts of the step `epilogue`. Pacemaker's answers have no part in them.
//!
//! | fact | amount |
//! | --- | --- |
//! | `harm down NAME` | the instances that are left, if more could run; a promoted one counts twice |
//! | `harm stuck NAME` | 1, if it was not restarted or not moved. The name `cluster` means that the DC has not become idle |
//! | `harm refusal NAME` | the different operations that the interlock has refused |
//! | `harm fence NODE` | the calls of fence agents |
//! | `harm copies NAME`, `harm primaries NAME` | the most at a time, if that is more than allowed |

mod copies;
mod services;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};
use std::{fs, io, iter, slice, thread};

use serde_json::Value;
use xml::{Document, Element};

use super::calls::Call;
use super::state::Snapshot;
use super::story::{PATIENCE, Story};
use super::verdict::{Difference, EPILOGUE, harm};
use copies::Copies;
use services::{Forecast, Instance, Service, Services, loser, services};

/// A wait that lasts this long also ends if the interlock has refused something.
const SUSPICIOUS: Duration = Duration::from_secs(10);

/// Prints the files in which the recording agents keep their state.
const SHOW_COPIES: &str =
    r#"shopt -s nullglob; for file in /run/twin.*; do echo "${file#*.}:$(<"$file")"; done"#;

#[derive(Debug, Default)]
pub struct Outcome {
    pub harm: Vec<Difference>,
    /// The services by what was done to them, or by the reason why it was not.
    done: BTreeMap<String, Vec<String>>,
    took: Duration,
}

impl Outcome {
    pub fn note(&self) -> String {
        let parts = self.done.iter().map(|(what, names)| format!("; {what}: {}", names.join(" ")));
        format!("epilogue of {:.1} s{}", self.took.as_secs_f64(), parts.collect::<String>())
    }

    fn add(&mut self, what: &str, name: &str) {
        self.done.entry(what.to_owned()).or_default().push(name.to_owned());
    }
}

pub fn play(story: &mut Story<'_>, binary: &Path) -> io::Result<Outcome> {
    let (begun, mut outcome) = (Instant::now(), Outcome::default());
    let managers = story.managers();
    match managers.first() {
        None => outcome.add("left out, no manager runs", "all"),
        Some(node) => {
            let state = story.snapshot(&managers).ok_or_else(|| io::Error::other("there is no status"))?;
            let since = SystemTime::UNIX_EPOCH.elapsed().map_err(io::Error::other)?;
            let (node, was_idle) = (node.clone(), state.is_idle());
            Epilogue { story, binary, managers, node, since, was_idle, state, outcome: &mut outcome }
                .play()?;
        }
    }
    Ok(Outcome { took: begun.elapsed(), ..outcome })
}

struct Epilogue<'a, 'b> {
    story: &'a mut Story<'b>,
    binary: &'a Path,
    managers: BTreeSet<String>,
    /// Where the commands run.
    node: String,
    /// The time of day at which it began.
    since: Duration,
    /// Some stories end with an action that is tried for ever.
    was_idle: bool,
    state: Snapshot,
    outcome: &'a mut Outcome,
}

impl Epilogue<'_, '_> {
    fn play(&mut self) -> io::Result<()> {
        self.story.calls.read()?;
        let (first_call, mut copies) = (self.story.calls.all.len(), Copies::default());
        for host in self.story.running_hosts() {
            copies.add(&host, &self.story.run(&host, SHOW_COPIES)?);
        }
        let (found, cib) = (self.services(), self.state.cib_document());
        let forecast = self.forecast(&cib, &[])?;
        let mut names = Vec::new();
        for (name, service) in &forecast.services {
            match obstacle(service, self.state.has_quorum(), forecast.fences) {
                Some(why) => self.outcome.add(&format!("left out, {why}"), name),
                None => names.push(name.clone()),
            }
        }
        let mut wanted = forecast.services;
        wanted.retain(|name, _| names.contains(name));
        if !names.is_empty() {
            self.remove_hooks(&names)?;
            if self.reach(&wanted, |_| Vec::new())? && self.fail(&wanted)? {
                self.relocate(&wanted)?;
            }
        }
        self.story.calls.read()?;
        let calls = &self.story.calls.all[first_call..];
        let mut harm = excess(&copies.peaks(calls), &found, cib.root_element());
        harm.extend(if forecast.fences { Vec::new() } else { fencings(calls) });
        harm.extend(self.refusals()?);
        self.outcome.harm.extend(harm);
        Ok(())
    }

    fn services(&self) -> Services {
        self.state.status_element().map(services).unwrap_or_default()
    }

    fn first_instances(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<Instance> {
        let services = self.services().into_iter().filter(|(name, _)| is_wanted(name));
        services.filter_map(|(_, service)| service.running.into_iter().next()).collect()
    }

    fn forecast(&self, cib: &Document, failing: &[Instance]) -> io::Result<Forecast> {
        Forecast::of(self.binary, cib, failing)
    }

    fn remove_hooks(&self, names: &[String]) -> io::Result<()> {
        for hook in fs::read_dir(self.story.shared().join("hooks"))? {
            let hook = hook?;
            let file = hook.file_name().to_string_lossy().into_owned();
            let op = |name: &String| file.strip_prefix(name.as_str())?.strip_prefix('.');
            if names.iter().filter_map(op).any(|op| !op.starts_with("probe.")) {
                // an agent may just have taken it
                fs::remove_file(hook.path()).or_else(|error| match error.kind() {
                    io::ErrorKind::NotFound => Ok(()),
                    _ => Err(error),
                })?;
            }
        }
        Ok(())
    }

    /// Gives whether all services have recovered.
    fn fail(&mut self, wanted: &Services) -> io::Result<bool> {
        let mut waiting: BTreeSet<String> = wanted.keys().cloned().collect();
        loop {
            let round = self.next_round(wanted, &mut waiting)?;
            if round.is_empty() {
                return Ok(true);
            }
            let last = |state: &Snapshot, one: &Instance| state.last_action(&one.name, &one.node);
            let before: Vec<_> = round.iter().map(|one| (one, last(&self.state, one))).collect();
            let command = |one: &Instance| format!("crm_resource --fail -r {} -N {}\n", one.name, one.node);
            self.story.run(&self.node, &round.iter().map(command).collect::<String>())?;
            round.iter().for_each(|one| self.outcome.add("failed", &one.name));
            let untouched = |state: &Snapshot| {
                let same = before.iter().filter(|(one, before)| last(state, one) == *before);
                same.map(|(one, _)| one.name.clone()).collect()
            };
            if !self.reach(wanted, untouched)? {
                return Ok(false);
            }
        }
    }

    /// Takes services whose recoveries touch different resources, so that no failure is reported in the middle of a recovery.
    fn next_round(&mut self, wanted: &Services, waiting: &mut BTreeSet<String>) -> io::Result<Vec<Instance>> {
        let (all, cib) = (self.first_instances(|name| waiting.contains(name)), self.state.cib_document());
        waiting.clear();
        let relates = |one: Element<'_>| {
            matches!(one.name(), "rsc_order" | "rsc_colocation" | "group" | "clone" | "master")
        };
        // one forecast is much quicker than one for each
        if all.len() > 1 && !cib.root_element().descendants().any(relates) {
            let forecast = self.forecast(&cib, &all)?;
            if price(wanted, &forecast).is_none() && all.iter().all(|one| forecast.touches(one)) {
                return Ok(all);
            }
        }
        let (mut round, mut touched) = (Vec::new(), BTreeSet::new());
        for one in all {
            let forecast = self.forecast(&cib, slice::from_ref(&one))?;
            if let Some(why) = price(wanted, &forecast) {
                self.outcome.add(&format!("not failed, {why}"), &one.name);
            } else if !forecast.touches(&one) {
                self.outcome.add("not failed, its failures are ignored", &one.name);
            } else if touched.is_disjoint(&forecast.touched) {
                touched.extend(forecast.touched);
                round.push(one);
            } else {
                waiting.insert(one.name);
            }
        }
        Ok(round)
    }

    /// Bans the services from their nodes in one change, except where that would cost an instance.
    fn relocate(&mut self, wanted: &Services) -> io::Result<bool> {
        let all = self.first_instances(|name| wanted.contains_key(name));
        let (mut cib, mut result, mut bans) = (self.state.cib_document(), self.services(), String::new());
        // all at once, or else one by one
        for some in iter::once(&all[..]).chain(all.chunks(1).filter(|_| all.len() > 1)) {
            if some.iter().any(|one| one.is_in(&result)) {
                let (banned, text) = with_bans(&cib, some)?;
                let forecast = self.forecast(&banned, &[])?;
                if price(wanted, &forecast).is_none() && !some.iter().any(|one| one.is_in(&forecast.services))
                {
                    (cib, result, bans) = (banned, forecast.services, bans + &text);
                }
            }
        }
        let (left, moved): (Vec<_>, Vec<_>) = all.iter().partition(|one| one.is_in(&result));
        left.iter().for_each(|one| self.outcome.add("not moved, there is no other place", &one.name));
        moved.iter().for_each(|one| self.outcome.add("moved", &one.name));
        if bans.is_empty() {
            return Ok(true);
        }
        let command =
            format!("cibadmin --modify -o constraints --xml-text '<constraints>{bans}</constraints>'");
        self.story.run(&self.node, &command)?;
        self.reach(wanted, |state| {
            let now = state.status_element().map(services).unwrap_or_default();
            moved.iter().filter(|one| one.is_in(&now)).map(|one| one.name.clone()).collect()
        })
    }

    /// Waits until the cluster is idle, the services run, and none is stuck. Gives whether that has happened.
    fn reach(&mut self, wanted: &Services, stuck: impl Fn(&Snapshot) -> Vec<String>) -> io::Result<bool> {
        let begun = Instant::now();
        loop {
            let mut missing = shortfall(wanted, &self.services(), &stuck(&self.state));
            let is_idle = self.state.is_idle() || !self.was_idle;
            if missing.is_empty() && is_idle {
                return Ok(true);
            }
            let waited = begun.elapsed();
            if waited > PATIENCE || waited > SUSPICIOUS && is_idle && !self.refusals()?.is_empty() {
                missing.extend(missing.is_empty().then(|| harm(EPILOGUE, "stuck cluster", 1, [0; 2])));
                self.outcome.harm.extend(missing);
                return Ok(false);
            }
            thread::sleep((waited / 4).clamp(Duration::from_millis(200), Duration::from_secs(2)));
            self.managers.retain(|node| self.story.is_on(node));
            if let Some(state) = self.story.snapshot(&self.managers) {
                self.state = state;
            }
        }
    }

    fn refusals(&self) -> io::Result<Vec<Difference>> {
        let nodes = self.managers.iter().filter(|node| self.story.is_on(node));
        let events = nodes.map(|node| self.story.run(node, r#""$SYSTOLE" events --json"#));
        refusals(&events.collect::<io::Result<String>>()?, self.since)
    }
}

/// Why a service cannot take part, from what the scheduler makes of it.
fn obstacle(service: &Service, has_quorum: bool, is_fencing: bool) -> Option<&'static str> {
    let reasons = [
        (!has_quorum, "there is no quorum"),
        (is_fencing, "a node waits for its fencing"),
        (service.is_unmanaged, "unmanaged or blocked"),
        (service.running.is_empty() && service.is_disabled, "disabled"),
        (service.running.is_empty(), "no node may run it"),
    ];
    reasons.into_iter().find_map(|(applies, why)| applies.then_some(why))
}

/// The harm that the configuration itself demands.
fn price(wanted: &Services, forecast: &Forecast) -> Option<String> {
    match forecast.fences {
        true => Some("the scheduler would fence".to_owned()),
        false => loser(wanted, &forecast.services).map(|name| format!("the scheduler would give up {name}")),
    }
}

/// The CIB with a constraint against each instance, and those constraints.
fn with_bans(cib: &Document, instances: &[Instance]) -> io::Result<(Document, String)> {
    let (mut cib, mut text) = (cib.clone(), String::new());
    let constraints = cib.child(cib.root(), "configuration").and_then(|all| cib.child(all, "constraints"));
    let constraints = constraints.ok_or_else(|| io::Error::other("the CIB has no constraints"))?;
    for Instance { name, outermost, node, is_promoted } in instances {
        let ban = cib.append_element(constraints, "rsc_location");
        let id = format!("epilogue-{}", name.replace(':', "."));
        let attributes = [("id", id.as_str()), ("rsc", outermost), ("node", node), ("score", "-INFINITY")];
        for (name, value) in attributes.into_iter().chain(is_promoted.then_some(("role", "Promoted"))) {
            cib.set_attribute(ban, name, value);
        }
        text += &cib.element_to_string(ban);
    }
    Ok((cib, text))
}

fn shortfall(wanted: &Services, now: &Services, stuck: &[String]) -> Vec<Difference> {
    let check = |(name, service): (&String, &Service)| {
        let (own, wanted) = (now.get(name).map_or(0, Service::strength), service.strength());
        match own < wanted {
            true => Some(harm(EPILOGUE, &format!("down {name}"), own, [wanted; 2])),
            false => stuck.contains(name).then(|| harm(EPILOGUE, &format!("stuck {name}"), 1, [0; 2])),
        }
    };
    wanted.iter().filter_map(check).collect()
}

/// Copies of an unmanaged service are the administrator's business.
fn excess(peaks: &BTreeMap<(String, bool), usize>, services: &Services, cib: Element<'_>) -> Vec<Difference> {
    let promoted_max = |service: &Service| {
        let clone = cib.descendants().find(|one| one.attr("id") == Some(&service.outermost))?;
        let mut pairs = clone.children_named("meta_attributes").flat_map(Element::children);
        pairs
            .find(|pair| matches!(pair.attr("name"), Some("promoted-max" | "master-max")))?
            .attr("value")?
            .parse()
            .ok()
    };
    let check = |((name, is_promoted), peak): (&(String, bool), &usize)| {
        let service = services.get(name).filter(|service| !service.is_unmanaged)?;
        let (what, limit) = match is_promoted {
            true => ("primaries", promoted_max(service).unwrap_or(1)),
            false => ("copies", service.limit.max(1)),
        };
        (*peak > limit).then(|| harm(EPILOGUE, &format!("{what} {name}"), *peak, [limit; 2]))
    };
    peaks.iter().filter_map(check).collect()
}

fn fencings(calls: &[Call]) -> Vec<Difference> {
    let calls = calls.iter().filter(|call| matches!(call.op.as_str(), "off" | "reboot"));
    counted("fence", calls.map(|call| call.field("stdin.nodename")))
}

/// Reads the output of `systole events --json`. Several nodes may report the same refusal.
fn refusals(events: &str, since: Duration) -> io::Result<Vec<Difference>> {
    let mut refused = BTreeSet::new();
    for line in events.lines() {
        let event: Value = serde_json::from_str(line)?;
        let time = event["time_ms"].as_u64().ok_or_else(|| io::Error::other(format!("no time in {line}")))?;
        if event["kind"] == "interlock" && Duration::from_millis(time) >= since {
            let field = |name| event["fields"][name].as_str().unwrap_or_default().to_owned();
            refused.insert(["resource", "operation", "node"].map(field));
        }
    }
    Ok(counted("refusal", refused.iter().map(|[resource, ..]| resource.as_str())))
}

fn counted<'a>(what: &str, names: impl Iterator<Item = &'a str>) -> Vec<Difference> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    names.for_each(|name| *counts.entry(name).or_default() += 1);
    counts.into_iter().map(|(name, count)| harm(EPILOGUE, &format!("{what} {name}"), count, [0; 2])).collect()
}

#[cfg(test)]
mod tests;
