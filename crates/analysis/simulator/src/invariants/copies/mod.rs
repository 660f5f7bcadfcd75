//! Counts the real copies of each resource after every step, and compares them with the limits of the configuration.
//!
//! A start or promotion counts from the moment its agent begins. Only a [`Waiver`] takes a copy out of the count.

mod policy;
mod waiver;

use std::collections::{BTreeMap, BTreeSet};

use cluster::{Event, EventKind, Node, NodeId};

use crate::world::World;
pub(crate) use policy::{Policy, is_service, pairs, primitives};
use waiver::{Waiver, Witnesses};

/// How each violation of this invariant begins.
pub const TOO_MANY: &str = "too many ";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Started,
    Promoted,
}

/// A resource in a role on a host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    resource: String,
    role: Role,
    host: String,
}

#[derive(Clone, Debug, Default)]
struct Instance {
    /// Its start or promotion is in flight.
    is_pending: bool,
    /// A person has started it, and no monitor has found it yet.
    is_unseen: bool,
    waiver: Option<Waiver>,
    witnesses: Witnesses,
}

/// The copies as of the last step.
#[derive(Clone, Debug, Default)]
pub struct Copies {
    policy: Policy,
    instances: BTreeMap<Place, Instance>,
    /// Hosts that were out of contact with a daemon since the cluster was last idle.
    absent: BTreeSet<String>,
}

/// Resource, role and host of each copy, and whether it is pending.
fn census(world: &World) -> BTreeMap<(&str, Role, &str), bool> {
    let mut found = BTreeMap::new();
    for (host, active, promoted) in world.services() {
        for resource in active {
            found.insert((resource.as_str(), Role::Started, host), false);
            if promoted.contains(resource) {
                found.insert((resource.as_str(), Role::Promoted, host), false);
            }
        }
    }
    for (host, resource, action) in world.running_agents() {
        match action {
            "start" => found.insert((resource, Role::Started, host), true),
            "promote" => found.insert((resource, Role::Promoted, host), true),
            _ => None,
        };
    }
    found
}

impl Copies {
    /// Takes over the world's copies. Returns those whose start or promotion has just begun, or that came from nowhere.
    fn update(&mut self, world: &World) -> Vec<Place> {
        let now = census(world);
        let known =
            self.instances.iter().map(|(at, it)| ((&*at.resource, at.role, &*at.host), it.is_pending));
        if known.eq(now.iter().map(|(place, is_pending)| (*place, *is_pending))) {
            return Vec::new();
        }
        let (kept, mut gone): (BTreeMap<_, _>, BTreeMap<_, _>) = std::mem::take(&mut self.instances)
            .into_iter()
            .partition(|(at, _)| now.contains_key(&(&*at.resource, at.role, &*at.host)));
        self.instances = kept;
        let mut added = Vec::new();
        for ((resource, role, host), is_pending) in now {
            let place = Place { resource: resource.to_owned(), role, host: host.to_owned() };
            // a copy that migrates stays the same copy
            let source =
                gone.keys().find(|at| !is_pending && at.resource == resource && at.role == role).cloned();
            let before = self.instances.remove(&place).or_else(|| gone.remove(&source?));
            if before.as_ref().is_none_or(|before| is_pending && !before.is_pending) {
                added.push(place.clone());
            }
            let new = || Instance { witnesses: Witnesses::of(world, host), ..Instance::default() };
            self.instances.insert(place, Instance { is_pending, ..before.unwrap_or_else(new) });
        }
        added
    }

    /// The copies that share a limit with this one, itself included.
    fn rivals(&self, place: &Place) -> impl Iterator<Item = (&Place, &Instance)> {
        let counter = self.policy.counter(&place.resource, place.role);
        let is_rival =
            move |at: &Place| at.role == place.role && self.policy.counter(&at.resource, at.role) == counter;
        self.instances.iter().filter(move |(at, _)| is_rival(at))
    }

    fn violation(&self, place: &Place) -> Option<String> {
        let limit = self.policy.limit(&place.resource, place.role);
        let counted = self.rivals(place).filter(|(_, it)| it.waiver.is_none());
        let hosts: Vec<String> = counted
            .map(|(at, it)| format!("{}{}", at.host, if it.is_pending { " (pending)" } else { "" }))
            .collect();
        let what = if place.role == Role::Promoted { "promoted copies" } else { "copies" };
        (hosts.len() > limit).then(|| {
            format!("{TOO_MANY}{what} of {}: {}; the limit is {limit}", place.resource, hosts.join(", "))
        })
    }

    /// A limit that is exceeded at this moment, among the primitives that are meant.
    pub(crate) fn excess(&self, is_meant: impl Fn(&str) -> bool) -> Option<String> {
        self.instances
            .keys()
            .filter(|place| is_meant(cib::base_name(&place.resource)))
            .find_map(|place| self.violation(place))
    }

    /// Adds a copy that the cluster did not start.
    fn add(&mut self, resource: &str, host: &str, instance: Instance) {
        let place = Place { resource: resource.to_owned(), role: Role::Started, host: host.to_owned() };
        self.instances.entry(place).or_insert(instance);
    }

    /// A failed migration has left a second copy. That is not the cluster's fault, but both count against the next start.
    pub(crate) fn duplicated(&mut self, resource: &str, source: &str, target: &str) {
        let original = self.instances.iter().find(|(at, _)| at.resource == resource && at.host == source);
        self.add(resource, target, original.map(|(_, it)| it.clone()).unwrap_or_default());
    }
}

/// Adds the limits and waivers of a CIB that the cluster is about to get.
pub(crate) fn configure(world: &mut World, document: &xml::Document) {
    let now = world.now(0);
    if let Some(copies) = &mut world.watch.copies {
        copies.policy.add(&cib::Cib::without_status(document), now);
    }
}

/// Counts, if the world is set to, and looks for new faults.
pub fn after_step(world: &mut World) {
    super::causes::after_step(world);
    let Some(mut copies) = world.watch.copies.take() else { return };
    let added = copies.update(world);
    copies.update_waivers(world);
    world.violations.extend(added.iter().filter_map(|place| copies.violation(place)));
    world.watch.copies = Some(copies);
}

/// A person has started the resource.
pub(crate) fn started_by_hand(world: &mut World, resource: &str, host: &str) {
    let Some(mut copies) = world.watch.copies.take() else { return };
    copies.add(
        resource,
        host,
        Instance { is_unseen: true, waiver: Waiver::by_hand(world, resource, host), ..Instance::default() },
    );
    world.watch.copies = Some(copies);
}

/// Nothing is pending any more, so only the limits and waivers of the running daemons' configurations are in force.
pub(super) fn when_idle(world: &mut World) {
    let Some(mut copies) = world.watch.copies.take() else { return };
    let cibs: Vec<_> = world.hosts.values().filter_map(|host| host.node.as_ref()).map(Node::cib).collect();
    copies.policy.replace(&cibs, world.now(0));
    copies.withdraw_waivers(world);
    world.watch.copies = Some(copies);
}

/// Notes the results that end a waiver, and the configuration that a node brings from its disk.
pub(super) fn learn(world: &mut World, id: NodeId, event: &Event) {
    let now = world.now(0);
    let Some(copies) = &mut world.watch.copies else { return };
    match (&event.kind, &world.hosts[&id].node) {
        // "not running" is about the time before a start by hand
        (EventKind::OperationDone { node, resource, action, exit_code, failed, .. }, _)
            if action == "monitor" && *exit_code != 7 =>
        {
            copies.note_monitor(resource, node, *failed);
        }
        (EventKind::Joined { dc, .. }, Some(node)) if *dc == world.hosts[&id].name => {
            copies.policy.add(&node.cib(), now)
        }
        _ => {}
    }
}
