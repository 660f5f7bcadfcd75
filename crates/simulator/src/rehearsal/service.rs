//! What people see of a cluster's resources: each group, clone or single resource is one service, wherever its parts run.

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::config::{Configuration, Primitive, Resource, ResourceKind};
use xml::Document;

use crate::world::World;

/// A service, or a fence device, which nobody uses but the cluster.
#[derive(Clone, Debug)]
pub(super) struct Service {
    pub id: String,
    is_fence_device: bool,
    is_cloned: bool,
    parts: Vec<Part>,
}

#[derive(Clone, Debug)]
struct Part {
    id: String,
    /// Of its shortest monitor, in milliseconds.
    interval: Option<u64>,
    /// It ran before anything failed.
    runs: bool,
    /// A copy of it was promoted then.
    is_promoted: bool,
}

/// Where each primitive runs, as far as the others reach it, and where it is promoted.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Places {
    active: BTreeMap<String, Vec<String>>,
    promoted: BTreeMap<String, Vec<String>>,
}

impl Places {
    pub fn of(world: &World, cut_off: &BTreeSet<String>) -> Places {
        let mut places = Places::default();
        let note = |all: &mut BTreeMap<String, Vec<String>>, names: &[String], host: &str| {
            for name in names {
                all.entry(cib::base_name(name).to_owned()).or_default().push(host.to_owned());
            }
        };
        for host in world.hosts.values().filter(|host| !cut_off.contains(&host.name)) {
            note(&mut places.active, &host.active, &host.name);
            note(&mut places.promoted, &host.promoted, &host.name);
        }
        for (name, host) in &world.remotes {
            note(&mut places.active, &host.active, name);
            note(&mut places.promoted, &host.promoted, name);
        }
        places
    }
}

impl Part {
    fn is_missed(&self, places: &Places) -> bool {
        self.runs && !places.active.contains_key(&self.id)
            || self.is_promoted && !places.promoted.contains_key(&self.id)
    }
}

impl Service {
    /// Notes what runs while nothing has failed: that is what is missed later.
    pub fn note_parts(&mut self, places: &Places) {
        for part in &mut self.parts {
            part.runs = places.active.contains_key(&part.id);
            part.is_promoted = places.promoted.contains_key(&part.id);
        }
    }

    /// Whether no part of it runs although nothing has failed. Of a fence device nobody can tell.
    pub fn is_idle(&self) -> bool {
        !self.is_fence_device && !self.parts.iter().any(|part| part.runs)
    }

    /// Whether all runs that ran before anything failed. Nobody misses a fence device.
    pub fn is_up(&self, places: &Places) -> bool {
        self.is_fence_device || !self.parts.iter().any(|part| part.is_missed(places))
    }

    /// What ran before anything failed and does not now.
    pub fn missing(&self, places: &Places) -> Vec<String> {
        self.parts.iter().filter(|part| part.is_missed(places)).map(|part| part.id.clone()).collect()
    }

    /// Where it runs; where it is promoted, if it can be.
    pub fn nodes(&self, places: &Places) -> Vec<String> {
        let of = |part: &Part| match part.is_promoted {
            true => places.promoted.get(&part.id),
            false => places.active.get(&part.id),
        };
        let mut nodes: Vec<String> = self.parts.iter().filter_map(of).flatten().cloned().collect();
        nodes.sort();
        nodes.dedup();
        nodes
    }

    /// What runs and can fail.
    pub fn running_parts(&self) -> impl Iterator<Item = String> {
        let parts = self.parts.iter().filter(|part| part.runs && !self.is_fence_device);
        parts.map(|part| part.id.clone())
    }

    /// Primitives of which there are several copies.
    pub fn copies(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter(|_| self.is_cloned).map(|part| part.id.as_str())
    }

    /// Of the monitor of one of its parts, in milliseconds.
    pub fn interval(&self, part: &str) -> Option<u64> {
        self.parts.iter().find(|one| one.id == part)?.interval
    }
}

/// All services of a configuration.
pub(super) fn services(configuration: &Configuration) -> Vec<Service> {
    let service = |resource: &Resource| {
        let mut parts = Vec::new();
        collect(resource, &mut parts);
        let is_fence_device = matches!(&resource.kind, ResourceKind::Primitive(it) if is_fence_device(it));
        let is_cloned = matches!(resource.kind, ResourceKind::Clone(_));
        Service { id: resource.id.to_string(), is_fence_device, is_cloned, parts }
    };
    let services = configuration.resources.iter().map(service);
    services.filter(|service| !service.parts.is_empty()).collect()
}

pub(super) fn fence_devices(services: &[Service]) -> impl Iterator<Item = String> {
    services.iter().filter(|service| service.is_fence_device).map(|service| service.id.clone())
}

fn collect(resource: &Resource, parts: &mut Vec<Part>) {
    match &resource.kind {
        ResourceKind::Primitive(primitive) if is_connection(primitive) => {}
        ResourceKind::Primitive(primitive) => {
            let operations = primitive.operations.iter().flatten();
            let monitors = operations.filter(|it| &*it.name == "monitor" && it.interval > 0);
            let interval = monitors.map(|it| it.interval).min();
            parts.push(Part { id: resource.id.to_string(), interval, runs: false, is_promoted: false });
        }
        ResourceKind::Group(members) => members.iter().for_each(|member| collect(member, parts)),
        ResourceKind::Clone(inner) => inner.iter().for_each(|inner| collect(inner, parts)),
        ResourceKind::Bundle(_) => {}
    }
}

fn is_fence_device(primitive: &Primitive) -> bool {
    primitive.class.as_deref() == Some("stonith")
}

/// A connection to a remote node is no service: what it means for those behind it is seen there.
fn is_connection(primitive: &Primitive) -> bool {
    primitive.provider.as_deref() == Some("pacemaker") && primitive.agent_type.as_deref() == Some("remote")
}

/// Hosts that run services and are no members. Each is found by its name: addresses go from the configuration.
pub(super) fn remote_hosts(document: &mut Document) -> Vec<String> {
    let is_remote = |document: &Document, node| {
        let it = |name| document.attribute(node, name);
        document.name(node) == "primitive"
            && it("provider") == Some("pacemaker")
            && it("type") == Some("remote")
    };
    let (mut hosts, mut addresses) = (Vec::new(), Vec::new());
    for node in document.descendants(document.root()) {
        if is_remote(document, node) {
            hosts.extend(document.attribute(node, "id").map(str::to_owned));
        } else if document.attribute(node, "name") == Some("server")
            && document.ancestors(node).any(|above| is_remote(document, above))
        {
            addresses.push(node);
        }
    }
    addresses.into_iter().for_each(|address| document.remove(address));
    hosts
}

/// Takes out what cannot be simulated yet, and says so.
pub(super) fn leave_out(document: &mut Document, cib: &Cib) -> Vec<String> {
    let is_bundle = |resource: &&Resource| matches!(resource.kind, ResourceKind::Bundle(_));
    let bundles: Vec<&str> = cib.configuration.resources.iter().filter(is_bundle).map(|it| &*it.id).collect();
    let objects = language::objects(document);
    let chosen: Vec<_> = objects.iter().filter(|one| bundles.contains(&one.id.as_str())).collect();
    language::delete(document, &chosen);
    bundles.iter().map(|id| format!("bundle {id} is left out: containers are not simulated")).collect()
}

/// Guest nodes with the resources that start them. Each is found by its name: addresses go from the configuration.
pub(super) fn guests(document: &mut Document) -> Vec<(String, String)> {
    let named = |name| -> Vec<_> {
        document
            .descendants(document.root())
            .filter(|node| document.attribute(*node, "name") == Some(name))
            .collect()
    };
    let guest = |pair| {
        let launcher = document.ancestors(pair).find(|above| document.name(*above) == "primitive")?;
        Some((document.attribute(pair, "value")?.to_owned(), document.attribute(launcher, "id")?.to_owned()))
    };
    let guests = named("remote-node").into_iter().filter_map(guest).collect();
    named("remote-addr").into_iter().for_each(|address| document.remove(address));
    guests
}
