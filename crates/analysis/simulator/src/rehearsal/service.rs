//! The resources whose outages are measured: each group, clone, bundle or single resource counts as one service here.

use std::collections::{BTreeMap, BTreeSet};

use change::services::Services;
use cib::base_name;
use cib::value::Role;
use scheduler::model::{Model, ResourceId};
use scheduler::state;

use crate::world::{ALARM_DELAY, World};

/// All services of a cluster.
#[derive(Debug, Default)]
pub(super) struct Catalog {
    /// By configured id.
    pub parts: BTreeMap<String, Part>,
    /// Each service with its parts, in the order of the configuration.
    pub services: Vec<(String, Vec<String>)>,
    /// The services as people know them, for the names in reports.
    pub named: Services,
    /// The parts that block from the loss of a host until that is fenced and has left the membership: DLM, GFS2 and OCFS2.
    pub locking: BTreeSet<String>,
    /// The containers of bundles without a primitive, each with its bundle.
    containers: BTreeMap<String, String>,
    bundle_nodes: BTreeSet<String>,
}

/// A primitive with all its instances, or a bundle without a primitive.
#[derive(Debug, Default)]
pub(super) struct Part {
    /// Index into [`Catalog::services`].
    pub service: usize,
    /// Before any failure.
    pub place: Place,
    pub is_cloned: bool,
    pub is_promotable: bool,
    pub is_managed: bool,
    pub promoted_max: usize,
    /// See [`view::health::replication::waits_for_standby`].
    pub waits_for_standby: bool,
    /// See [`view::health::replication::needs_peers`].
    pub needs_peers: Option<&'static str>,
    /// The rule of its agent, with the copies as they were before any failure.
    pub takeover: Option<view::health::replication::Takeover>,
    /// With such a rule: its service, and those that have to run with it.
    pub dependents: BTreeSet<usize>,
    /// Permanent constraints allow it only where it runs, so it is meant to go down with that host.
    pub is_bound: bool,
    /// Its crash raises an alarm of `fast-detection`.
    pub is_watched: bool,
    /// That is only assumed.
    pub is_watch_unreported: bool,
    monitors: Vec<Monitor>,
}

#[derive(Debug)]
pub(super) struct Monitor {
    /// Milliseconds.
    pub interval: u64,
    pub on_fail: OnFail,
    is_for_promoted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OnFail {
    Demote,
    /// `fence` or `standby`.
    ClearNode,
    Other,
}

/// The hosts of a part. An instance in a bundle counts for its container's host.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Place {
    pub active: BTreeSet<String>,
    pub promoted: BTreeSet<String>,
}

/// By part; one that runs nowhere is missing.
pub(super) type Places = BTreeMap<String, Place>;

impl Place {
    fn add(&mut self, host: &str, is_promoted: bool) {
        self.active.insert(host.to_owned());
        self.promoted.extend(is_promoted.then(|| host.to_owned()));
    }
}

impl Part {
    pub fn runs(&self) -> bool {
        !self.place.active.is_empty()
    }

    pub fn is_promoted(&self) -> bool {
        !self.place.promoted.is_empty()
    }

    /// The hosts on which it has the role that it had before any failure.
    pub fn serving<'a>(&self, place: Option<&'a Place>) -> impl Iterator<Item = &'a String> + use<'a> {
        place.map(|it| if self.is_promoted() { &it.promoted } else { &it.active }).into_iter().flatten()
    }

    /// The most frequent monitor of that role.
    pub fn monitor(&self) -> Option<&Monitor> {
        let of_role = self.monitors.iter().filter(|it| it.is_for_promoted == self.is_promoted());
        of_role.min_by_key(|it| it.interval)
    }

    pub fn interval(&self) -> u64 {
        self.monitor().map_or(0, |it| it.interval)
    }

    /// The most milliseconds from a crash to the next monitor.
    pub fn detection_time(&self) -> u64 {
        if self.is_watched { self.interval().min(ALARM_DELAY) } else { self.interval() }
    }

    fn of(model: &mut Model<'_>, id: ResourceId, service: usize) -> Part {
        let instances = model.resources[model.top_of(id)].children.len();
        let needs_peers = model.resources[model.top_of(id)]
            .is_clone()
            .then(|| view::health::replication::needs_peers(model, id, instances))
            .flatten();
        let (it, top) = (&model.resources[id], &model.resources[model.top_of(id)]);
        let monitors = state::operations(model, id).iter().filter_map(Monitor::of);
        Part {
            service,
            place: Place::default(),
            is_cloned: top.is_clone(),
            is_promotable: top.promotable,
            is_managed: it.managed,
            promoted_max: top.clone_settings().map_or(0, |it| it.promoted_max.unsigned_abs() as usize),
            waits_for_standby: view::health::replication::waits_for_standby(it),
            needs_peers,
            takeover: view::health::replication::Takeover::of(model, id, |node| {
                let instances = top.children.iter().map(|it| &model.resources[*it]);
                instances.filter(|it| it.active_on.contains(&node)).map(|it| it.current_role).max()
            }),
            dependents: BTreeSet::new(),
            is_bound: false,
            is_watched: it.fast_detection && it.managed,
            is_watch_unreported: false,
            monitors: monitors.collect(),
        }
    }
}

impl Monitor {
    fn of(operation: &cib::config::Operation) -> Option<Monitor> {
        let role = operation.attributes.get("role");
        let on_fail = match operation.attributes.get("on-fail") {
            Some("demote") => OnFail::Demote,
            Some("fence" | "standby") => OnFail::ClearNode,
            _ => OnFail::Other,
        };
        let is_for_promoted = matches!(role, Some("Promoted" | "Master"));
        (operation.interval > 0 && operation.is_enabled() && role != Some("Stopped")).then_some(Monitor {
            interval: operation.interval,
            on_fail,
            is_for_promoted,
        })
    }
}

impl Catalog {
    pub fn of(model: &mut Model<'_>) -> Catalog {
        let mut catalog =
            Catalog { named: Services::of_typed(&model.cib.configuration), ..Catalog::default() };
        for resource in &model.cib.configuration.resources {
            let Some(top) = state::resource_by_id(model, &resource.id) else { continue };
            catalog.services.push((resource.id.to_string(), Vec::new()));
            catalog.collect(model, top);
        }
        catalog
    }

    /// `model` is scheduled.
    pub fn find_dependents(&mut self, model: &Model<'_>) {
        let subjects = view::health::subjects::Subjects::of(model);
        for (index, subject) in subjects.all.iter().enumerate() {
            if self.parts.get(&subject.id).is_some_and(|it| it.takeover.is_some()) {
                let parts = subjects
                    .with_dependents([index])
                    .into_iter()
                    .filter_map(|it| self.parts.get(&subjects.all[it].id));
                let services = parts.filter(|it| it.runs()).map(|it| it.service).collect();
                self.parts.entry(subject.id.clone()).and_modify(|it| it.dependents = services);
            }
        }
    }

    fn collect(&mut self, model: &mut Model<'_>, id: ResourceId) {
        let it = &model.resources[id];
        let mut below = it.children.clone();
        if let Some(bundle) = it.bundle() {
            below = bundle.replicas.iter().map(|it| it.child.unwrap_or(it.container)).collect();
            for replica in &bundle.replicas {
                self.bundle_nodes.extend(replica.node.map(|node| model.nodes[node].name.to_string()));
                if replica.child.is_none() {
                    self.containers
                        .insert(model.resources[replica.container].id.to_string(), it.id.to_string());
                }
            }
        } else if it.is_primitive() && !it.is_fence_device && !it.is_remote_connection {
            self.add(model, id);
        }
        below.into_iter().for_each(|child| self.collect(model, child));
    }

    fn add(&mut self, model: &mut Model<'_>, id: ResourceId) {
        let (name, service) = (self.part_of(&model.resources[id].id).to_owned(), self.services.len() - 1);
        let part = self.parts.entry(name.clone()).or_insert_with(|| {
            self.locking.extend(view::health::uses_locks(model, id).then(|| name.clone()));
            self.services[service].1.push(name);
            Part::of(model, id, service)
        });
        let it = &model.resources[id];
        for node in it.active_on.iter().copied().filter(|node| model.nodes[*node].online) {
            let container = state::launcher_of_node(model, node).filter(|it| model.bundle_of(*it).is_some());
            let host = container.and_then(|it| state::current_node(model, it)).unwrap_or(node);
            part.place.add(&model.nodes[host].name, it.current_role == Role::Promoted);
            let watch = state::watch(model, id, node, it.current_role);
            part.is_watched &= watch != state::Watch::Nothing;
            part.is_watch_unreported |= watch == state::Watch::Unreported;
        }
    }

    /// `resource`: the name that its agent is called with.
    pub fn part_of<'a>(&'a self, resource: &'a str) -> &'a str {
        self.containers.get(resource).map_or_else(|| base_name(resource), String::as_str)
    }

    /// The name under which the services of a host count; `None` if it has no network.
    pub fn reached_as<'w>(&self, world: &'w World, host: &'w str) -> Option<&'w str> {
        let machine = world.machine_of(host);
        let name = if self.bundle_nodes.contains(host) { machine } else { host };
        (!world.bus.isolated.contains(&world.id(machine))).then_some(name)
    }

    /// Where the wanted parts really run, on hosts that have a network.
    pub fn places(&self, world: &World, is_wanted: impl Fn(&str) -> bool) -> Places {
        let mut places = Places::new();
        for (host, active, promoted) in world.services() {
            let Some(host) = self.reached_as(world, host) else { continue };
            for name in active.iter().filter(|name| is_wanted(self.part_of(name))) {
                places.entry(self.part_of(name).to_owned()).or_default().add(host, promoted.contains(name));
            }
        }
        places
    }

    /// The parts of a service that served before any failure, and do not now.
    pub fn missing<'a>(&'a self, service: usize, places: &'a Places) -> impl Iterator<Item = &'a String> {
        self.services[service].1.iter().filter(move |id| {
            let part = &self.parts[*id];
            part.runs() && part.serving(places.get(*id)).next().is_none()
        })
    }

    /// Where a service runs; where it is promoted, if it was.
    pub fn hosts(&self, service: usize, places: &Places) -> Vec<String> {
        let hosts = self.services[service].1.iter().flat_map(|id| self.parts[id].serving(places.get(id)));
        BTreeSet::from_iter(hosts).into_iter().cloned().collect()
    }
}
