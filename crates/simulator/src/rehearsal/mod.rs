//! What a cluster survives: its own configuration is started here, and then a host, a network, a fence device or a service
//! fails, alone or one after the other. Nothing is estimated: the nodes that decide are those of the product.
//!
//! A [`Rehearsal`] is a cluster at rest. Each failure is tried on a copy of it.

mod failure;
mod service;
pub mod storm;

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::DateTime;
use cib::rule::RuleInput;
use cluster::{AttributeUpdate, Planner, Request, SchedulerPlanner};
use xml::Document;

pub use failure::Failure;
use service::{Places, Service};

use crate::scenario::Beginning;
use crate::world::World;

/// The services are looked at this often, in milliseconds.
const SLICE: u64 = 100;

/// So long nothing happens in a cluster that has dealt with a failure.
const CALM: u64 = 3_000;

/// So long a service is given that is still down: most monitors look again within it.
const PATIENCE: u64 = 65_000;

/// A cluster that never comes to rest is left alone after this time.
const LONGEST: u64 = 15 * 60_000;

/// Promotion scores are what agents set, so they come from the status; where it has none for a clone, each copy gets this.
const PROMOTION: &str = "5";

/// What only the real hosts know.
#[derive(Clone, Debug, Default)]
pub struct Conditions {
    /// Milliseconds after which the others agree that a host is gone.
    pub noticed_after: u64,
    /// Milliseconds that operations take, by `RESOURCE:ACTION`; all others take a second.
    pub durations: BTreeMap<String, u64>,
}

/// A service that was down for a while, or still is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outage {
    /// Id of the primitive, group or clone.
    pub service: String,
    /// Milliseconds; none if it stays down.
    pub time: Option<u64>,
    /// Where it runs then.
    pub nodes: Vec<String>,
    /// Primitives of it that do not run, or are promoted nowhere.
    pub missing: Vec<String>,
}

/// A cluster that runs its services.
#[derive(Clone, Debug)]
pub struct Rehearsal {
    world: World,
    conditions: Conditions,
    services: Vec<Service>,
    /// Node, name and value of what agents set.
    attributes: Vec<(String, String, String)>,
    /// Hosts that the others do not reach.
    cut_off: BTreeSet<String>,
    /// What the simulation leaves out or takes for granted.
    assumptions: Vec<String>,
    is_fencing: bool,
}

impl Rehearsal {
    /// Starts the cluster of a whole CIB and lets it come to rest.
    pub fn begin(cib: &str, conditions: Conditions) -> Result<Rehearsal, String> {
        let mut document = Document::parse(cib).map_err(|error| error.to_string())?;
        let (typed, _) = Cib::from_document(&document);
        let assumptions = service::leave_out(&mut document, &typed);
        let remotes = service::remote_hosts(&mut document);
        let guests = service::guests(&mut document);
        let (typed, _) = Cib::from_document(&document);
        let services = service::services(&typed.configuration);
        let attributes = attributes(&document, &services);
        let beginning = Beginning::of_cib(document, remotes)?;
        let mut world = beginning.world(planner);
        guests.iter().for_each(|(name, launcher)| world.add_guest(name, launcher));
        world.is_silent = true;
        // a host that has failed stays away until somebody looks after it
        world.reboot_after = None;
        world.losses_noticed_after = conditions.noticed_after;
        world.agents.durations.clone_from(&conditions.durations);
        let cut_off = BTreeSet::new();
        let is_fencing = typed.cluster_options(&RuleInput::at(DateTime::EPOCH)).options.fencing_enabled;
        let mut rehearsal =
            Rehearsal { world, conditions, services, attributes, cut_off, assumptions, is_fencing };
        beginning.nodes.iter().for_each(|name| rehearsal.world.start(name));
        rehearsal.world.run_while(LONGEST, World::is_settled);
        rehearsal.set_attributes(None);
        rehearsal.settle(&mut Watch::default(), PATIENCE);
        let places = Places::of(&rehearsal.world, &rehearsal.cut_off);
        rehearsal.services.iter_mut().for_each(|service| service.note_parts(&places));
        match rehearsal.world.violations.first() {
            Some(violation) => Err(violation.clone()),
            None => Ok(rehearsal),
        }
    }

    /// What the simulation leaves out or takes for granted.
    #[must_use]
    pub fn assumptions(&self) -> &[String] {
        &self.assumptions
    }

    /// Whether hosts that are lost are fenced: without that, services may run twice.
    #[must_use]
    pub fn is_fencing(&self) -> bool {
        self.is_fencing
    }

    /// What must never happen, and did.
    #[must_use]
    pub fn violations(&self) -> &[String] {
        &self.world.violations
    }

    /// Services of which no part runs although nothing has failed.
    #[must_use]
    pub fn idle(&self) -> Vec<&str> {
        self.services.iter().filter(|service| service.is_idle()).map(|service| service.id.as_str()).collect()
    }

    /// The configuration with the status, as those see it who have quorum, if anybody has.
    #[must_use]
    pub fn cib(&self) -> Option<String> {
        self.contact().map(|name| self.world.node(&name).cib_text())
    }

    /// All that can fail.
    #[must_use]
    pub fn failures(&self) -> Vec<Failure> {
        let hosts = self.world.hosts.values().map(|host| host.name.clone());
        let hosts: Vec<String> = hosts.collect();
        // a guest fails with the resource that starts it
        let remotes = self.world.remotes.iter().filter(|(_, host)| !host.is_guest()).map(|(name, _)| name);
        let devices = service::fence_devices(&self.services).map(Failure::Device);
        let power = hosts.iter().chain(remotes).cloned().map(Failure::Power);
        let cuts = hosts.iter().filter(|_| hosts.len() > 1).cloned().map(Failure::Cut);
        let parts = self.services.iter().flat_map(Service::running_parts).map(Failure::Service);
        devices.chain(power).chain(cuts).chain(parts).collect()
    }

    /// Lets something fail and the cluster deal with it. Services that were down before are not told of.
    pub fn suffer(&mut self, failure: &Failure) -> Vec<Outage> {
        let mut patience = PATIENCE;
        if let Failure::Service(part) = failure {
            patience += self.wait_for_monitor(part);
        }
        let mut watch = Watch::begin(self);
        self.strike(failure);
        watch.look(self);
        if let Failure::Cut(_) = failure {
            self.world.run(self.conditions.noticed_after);
            self.split();
        }
        self.settle(&mut watch, patience);
        watch.outages(self)
    }

    /// Lets something fail. The membership has not noticed yet that a host is cut off.
    fn strike(&mut self, failure: &Failure) {
        match failure {
            Failure::Device(device) => {
                self.world.agents.codes.extend(device_actions(device).map(|key| (key, 1)))
            }
            Failure::Power(host) if self.world.remotes.contains_key(host) => {
                self.world.power_off_remote(host)
            }
            Failure::Power(host) => self.world.power_off(host),
            Failure::Cut(host) => drop(self.cut_off.insert(host.clone())),
            Failure::Service(part) => self.break_part(part),
        }
    }

    /// Takes a failure back. A host is switched on, and the cluster is started there.
    fn mend(&mut self, failure: &Failure) {
        match failure {
            Failure::Device(device) => {
                self.world.agents.codes.retain(|key, _| !device_actions(device).contains(key))
            }
            Failure::Power(host) if self.world.remotes.contains_key(host) => self.world.power_on_remote(host),
            Failure::Power(host) | Failure::Cut(host) => {
                if self.cut_off.remove(host) {
                    self.split();
                }
                if !self.world.host(host).powered {
                    self.world.power_on(host);
                }
                self.world.start(host);
            }
            Failure::Service(_) => {}
        }
    }

    /// Whether the cluster looks at a primitive now and then: it does not notice the end of others.
    #[must_use]
    pub fn is_watched(&self, part: &str) -> bool {
        self.services.iter().any(|service| service.interval(part).is_some())
    }

    /// A host that has failed comes back; what is down meanwhile. None if it was no host that failed.
    pub fn repair(&mut self, failure: &Failure) -> Option<Vec<Outage>> {
        let (Failure::Power(host) | Failure::Cut(host)) = failure else { return None };
        let mut watch = Watch::begin(self);
        self.mend(failure);
        self.settle(&mut watch, PATIENCE);
        self.set_attributes(Some(host));
        self.settle(&mut watch, PATIENCE);
        Some(watch.outages(self))
    }

    /// Everybody who is cut off is alone.
    fn split(&mut self) {
        let alone: Vec<[&str; 1]> = self.cut_off.iter().map(|host| [host.as_str()]).collect();
        let groups: Vec<&[&str]> = alone.iter().map(<[&str; 1]>::as_slice).collect();
        self.world.split(&groups);
    }

    /// Lets the cluster do what it wants until it is at rest.
    fn settle(&mut self, watch: &mut Watch, patience: u64) {
        let (begun, mut seen) = (self.world.time, self.world.happened);
        let mut quiet_since = begun;
        loop {
            self.world.run(SLICE);
            let now = self.world.time;
            if self.world.happened != seen {
                seen = self.world.happened;
                if watch.look(self) {
                    quiet_since = now;
                }
            }
            if !self.world.is_settled() {
                quiet_since = now;
            }
            let enough = if watch.is_anything_down() { patience } else { CALM };
            let is_over = now - quiet_since >= enough || now - begun >= LONGEST + patience;
            if is_over || !self.world.violations.is_empty() {
                return;
            }
        }
    }

    /// The worst moment to fail is right after the agent has looked. Milliseconds until it looks again.
    fn wait_for_monitor(&mut self, part: &str) -> u64 {
        let interval = self.services.iter().find_map(|service| service.interval(part)).unwrap_or(0);
        let Some((host, name)) = self.find(part).filter(|_| interval > 0) else { return 0 };
        let looks =
            |world: &World| world.hosts.values().any(|it| it.name == host && it.is_doing("monitor", &name));
        if self.world.run_while(interval + PATIENCE, looks) {
            self.world.run_while(PATIENCE, |world| !looks(world));
        }
        interval
    }

    fn break_part(&mut self, part: &str) {
        let Some((host, name)) = self.find(part) else { return };
        match self.world.remotes.get_mut(&host) {
            Some(remote) => remote.active.retain(|one| *one != name),
            None => self.world.break_resource(&host, &name),
        }
    }

    /// The host that runs a part, the promoted one first, and what it is called there.
    fn find(&self, part: &str) -> Option<(String, String)> {
        let named = |names: &[String]| names.iter().find(|name| cib::base_name(name) == part).cloned();
        let hosts = self.world.hosts.values().filter(|host| !self.cut_off.contains(&host.name));
        let promoted = hosts.clone().find_map(|host| Some((host.name.clone(), named(&host.promoted)?)));
        let active = || hosts.clone().find_map(|host| Some((host.name.clone(), named(&host.active)?)));
        let remote =
            || self.world.remotes.iter().find_map(|(name, host)| Some((name.clone(), named(&host.active)?)));
        promoted.or_else(active).or_else(remote)
    }

    /// Agents set them again where a host was started.
    fn set_attributes(&mut self, only: Option<&str>) {
        let Some(contact) = self.contact() else { return };
        for (node, name, value) in &self.attributes {
            if only.is_none_or(|only| only == node) {
                let update = AttributeUpdate::set(node, name, value);
                self.world.request(&contact, Request::UpdateAttribute(update));
            }
        }
    }

    fn contact(&self) -> Option<String> {
        let mut running: Vec<_> = self.world.hosts.values().filter(|host| host.node.is_some()).collect();
        running.sort_by_key(|host| (self.cut_off.contains(&host.name), host.without_quorum_since.is_some()));
        running.first().map(|host| host.name.clone())
    }
}

/// Since when each service is down, and for how long it was before.
#[derive(Clone, Debug, Default)]
struct Watch {
    /// Those that were down from the beginning: by position.
    ignored: BTreeSet<usize>,
    down: BTreeMap<usize, (u64, Option<u64>)>,
    places: Places,
}

impl Watch {
    fn begin(rehearsal: &Rehearsal) -> Watch {
        let mut watch = Watch::default();
        watch.look(rehearsal);
        watch.ignored = std::mem::take(&mut watch.down).into_keys().collect();
        watch
    }

    /// Notes what is down now. True if something runs elsewhere than before.
    fn look(&mut self, rehearsal: &Rehearsal) -> bool {
        let now = rehearsal.world.time;
        let places = Places::of(&rehearsal.world, &rehearsal.cut_off);
        if places == self.places {
            return false;
        }
        for (index, service) in rehearsal.services.iter().enumerate() {
            if self.ignored.contains(&index) {
                continue;
            }
            match (service.is_up(&places), self.down.get_mut(&index)) {
                (false, None) => drop(self.down.insert(index, (0, Some(now)))),
                (false, Some((_, since @ None))) => *since = Some(now),
                (true, Some((time, since))) => *time += since.take().map_or(0, |since| now - since),
                _ => {}
            }
        }
        self.places = places;
        true
    }

    fn is_anything_down(&self) -> bool {
        self.down.values().any(|(_, since)| since.is_some())
    }

    fn outages(&self, rehearsal: &Rehearsal) -> Vec<Outage> {
        let outage = |(index, (time, since)): (&usize, &(u64, Option<u64>))| {
            let service = rehearsal.services.get(*index)?;
            let time = since.is_none().then_some(*time);
            let (nodes, missing) = (service.nodes(&self.places), service.missing(&self.places));
            Some(Outage { service: service.id.clone(), time, nodes, missing })
        };
        self.down.iter().filter_map(outage).collect()
    }
}

/// What agents have set on the nodes; every copy of a clone could be promoted if nothing is known.
fn attributes(document: &Document, services: &[Service]) -> Vec<(String, String, String)> {
    const OWN: [&str; 5] = ["fail-count-", "last-failure-", "#", "shutdown", "probe_complete"];
    let root = document.root();
    let attribute = |node, name| document.attribute(node, name).unwrap_or_default();
    let mut found = Vec::new();
    let states = document.child(root, "status").into_iter().flat_map(|status| document.children(status));
    for state in states {
        let of_node = document
            .child(state, "transient_attributes")
            .into_iter()
            .flat_map(|all| document.descendants(all));
        for pair in of_node.filter(|node| document.name(*node) == "nvpair") {
            let (name, value) = (attribute(pair, "name"), attribute(pair, "value"));
            if !OWN.iter().any(|own| name.starts_with(own)) {
                found.push((attribute(state, "uname").to_owned(), name.to_owned(), value.to_owned()));
            }
        }
    }
    let nodes = document.child(root, "configuration").and_then(|all| document.child(all, "nodes"));
    let nodes: Vec<&str> = nodes
        .into_iter()
        .flat_map(|all| document.children(all))
        .map(|node| attribute(node, "uname"))
        .collect();
    for part in services.iter().flat_map(Service::copies) {
        let name = format!("master-{part}");
        if !found.iter().any(|(_, known, _)| *known == name) {
            found.extend(nodes.iter().map(|node| ((*node).to_owned(), name.clone(), PROMOTION.to_owned())));
        }
    }
    found
}

fn device_actions(device: &str) -> [String; 6] {
    ["monitor", "status", "start", "off", "on", "reboot"].map(|action| format!("{device}:{action}"))
}

fn planner() -> Box<dyn Planner> {
    Box::new(SchedulerPlanner)
}
