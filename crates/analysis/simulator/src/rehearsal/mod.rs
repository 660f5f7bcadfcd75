//! What a cluster survives. A [`Rehearsal`] is a user's cluster in the simulator, in its present state; each failure is tried on a
//! copy of it. The nodes that decide are those of the product.
//!
//! `start` reads the CIB, and `staging` reproduces its state. `inject` causes a failure, `watch` measures the outages, and `outcome`
//! gives the verdict. `race` and `batch` decide which runs a failure needs.

mod agents;
mod assumptions;
mod attributes;
mod batch;
mod carrier;
mod census;
mod conditions;
mod failure;
mod inject;
mod input;
mod monitors;
mod outcome;
mod race;
mod service;
mod staging;
mod start;
pub mod storm;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::options::ClusterOptions;

pub use conditions::{Conditions, Quorum};
pub use failure::Failure;
pub use input::{cluster_nodes, with_status_of};
pub use outcome::{Fencing, Outage, Outcome, Verdict};
pub use start::Start;

use crate::scenario::Watchdogs;
use crate::world::{Host, World};
use service::{Catalog, Part};
use watch::Watch;

/// The services are looked at this often, in milliseconds.
const SLICE: u64 = 100;

/// How long an idle cluster is given to recover a service: most monitors run again within it.
const PATIENCE: u64 = 65_000;

/// The simulation of a cluster that never comes to rest ends after this time.
const LONGEST: u64 = 60 * 60_000;

/// A cluster that runs its services.
#[derive(Clone, Debug)]
pub struct Rehearsal {
    world: World,
    base: Arc<Base>,
    /// Hosts without a cluster link.
    cut: BTreeSet<String>,
    unplugged: carrier::Unplugged,
    /// Cluster nodes that have failed, and when.
    lost: BTreeMap<String, u64>,
    /// The start of each host for which agents last set their attributes.
    lives: BTreeMap<String, u64>,
    watchdogs: Watchdogs,
    /// See [`monitors`].
    is_shortened: bool,
}

/// What no failure changes.
#[derive(Debug)]
struct Base {
    conditions: Conditions,
    options: ClusterOptions,
    /// See [`batch::properties`].
    properties: String,
    catalog: Catalog,
    /// See [`batch::dependents`].
    dependents: Vec<BTreeSet<usize>>,
    values: attributes::AgentValues,
    links: carrier::ClientLinks,
    long_monitors: monitors::LongMonitors,
    /// Hosts that are down before any failure.
    offline: BTreeSet<String>,
    /// [`PATIENCE`], and the time in which the loss of a remote node is noticed.
    patience: u64,
}

impl Rehearsal {
    /// The number of primitives.
    #[must_use]
    pub fn size(&self) -> usize {
        self.base.catalog.parts.len()
    }

    /// All that can fail.
    #[must_use]
    pub fn failures(&self) -> Vec<Failure> {
        let (world, catalog) = (&self.world, &self.base.catalog);
        let hosts: Vec<&String> = self.members().map(|host| &host.name).collect();
        // a guest fails with the resource that starts it
        let remotes =
            world.remotes.iter().filter(|(_, it)| it.powered && !it.is_guest()).map(|(name, _)| name);
        let cuts = if world.hosts.len() > 1 { &hosts[..] } else { &[] };
        // two hosts have one link
        let links = hosts.iter().skip(usize::from(hosts.len() <= 2));
        let parts =
            catalog.services.iter().flat_map(|(_, parts)| parts).filter(|id| catalog.parts[*id].runs());
        let mut all: Vec<Failure> = world.wiring.devices.keys().cloned().map(Failure::Device).collect();
        all.extend(world.bus.voting.device.as_ref().map(|_| Failure::QuorumDevice));
        all.extend(hosts.iter().copied().chain(remotes).cloned().map(Failure::Power));
        all.extend(cuts.iter().copied().cloned().map(Failure::Cut));
        all.extend(links.copied().cloned().map(Failure::Link));
        let carriers = cuts.iter().filter(|_| self.base.links.is_followed());
        all.extend(carriers.copied().cloned().map(Failure::Carrier));
        all.extend(parts.cloned().map(Failure::Service));
        all
    }

    /// Lets something fail, and the cluster deal with it.
    pub fn suffer(&mut self, failure: &Failure) -> Outcome {
        self.shorten_monitors();
        let mut outcome;
        match failure {
            Failure::Cut(_) | Failure::Link(_) => (*self, outcome) = self.partition(failure),
            Failure::Carrier(host) => outcome = self.lose_carrier(host),
            _ => outcome = self.play(failure),
        }
        if let Some(doubt) = failure.host().and_then(|_| self.quorum_doubt(&outcome)) {
            outcome.make_unknown(doubt);
        }
        outcome
    }

    /// The hosts come back that this failure has taken down. `None` if it is no failure of a host, or has ended the simulation.
    pub fn repair(&mut self, failure: &Failure) -> Option<Outcome> {
        failure.host().filter(|_| self.can_continue())?;
        let mut watch = Watch::begin(self);
        self.undo(failure);
        self.stopped_hosts().into_iter().for_each(|host| self.undo(&Failure::Power(host)));
        self.settle(&mut watch, self.base.patience);
        Some(self.judge(&watch))
    }

    /// Whether this failure is still possible after earlier ones.
    #[must_use]
    pub fn can_suffer(&self, failure: &Failure) -> bool {
        self.can_continue() && failure.host().is_none_or(|_| self.failures().contains(failure))
    }

    /// False after a double start.
    fn can_continue(&self) -> bool {
        self.world.violations.is_empty()
    }

    fn play(&mut self, failure: &Failure) -> Outcome {
        let interval = self.crashed(failure).map_or(0, Part::interval);
        self.wait_for_monitor(failure.name(), self.simulated(interval));
        let mut watch = Watch::begin(self);
        self.strike(failure);
        watch.look(self);
        match failure {
            Failure::Cut(_) | Failure::Link(_) => {
                self.run(&mut watch, self.base.conditions.noticed_after);
                self.split();
            }
            // what follows may interrupt a service even if the failure itself does not
            Failure::Power(host) if self.world.remotes.contains_key(host) => {
                let connection = self.base.catalog.parts.get(host).map_or(0, Part::interval);
                let passed = self.skip_to_monitor(&mut watch, connection);
                self.run(&mut watch, self.base.patience.saturating_sub(passed));
            }
            _ => {
                let passed = self.skip_to_monitor(&mut watch, interval);
                self.run(&mut watch, self.simulated(interval) - passed);
            }
        }
        self.settle(&mut watch, self.base.patience);
        self.judge(&watch)
    }

    fn run(&mut self, watch: &mut Watch, milliseconds: u64) {
        let end = self.world.time + milliseconds;
        while self.world.time < end && self.can_continue() {
            self.tick(watch);
        }
    }

    fn crashed(&self, failure: &Failure) -> Option<&Part> {
        let Failure::Service(id) = failure else { return None };
        self.base.catalog.parts.get(id)
    }

    fn members(&self) -> impl Iterator<Item = &Host> {
        self.world.hosts.values().filter(|host| host.node.is_some())
    }

    /// The node whose view counts: one with a network and quorum, if there is one.
    fn contact(&self) -> Option<&Host> {
        self.members().min_by_key(|it| {
            (
                self.world.bus.isolated.contains(&it.id),
                it.without_quorum_since.is_some(),
                self.cut.contains(&it.name),
            )
        })
    }
}
