//! The verdict on one failure, with its reasons.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use cib::options::NoQuorumPolicy;
use cib::value::Role;
use cluster::fencing::WATCHDOG_DEVICE;
use cluster::fencing::method::Method;
use cluster::fencing::mixup::{Mixup, mixups};
use cluster::{FenceRecord, FenceState};
use view::health;
use view::why::{self, Cause, Facts, NodeTrouble, Obstacle};

use super::watch::Watch;
use super::{LONGEST, Rehearsal};

/// From best to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    #[default]
    Survives,
    Unknown,
    Fails,
}

/// A service that was down for a while, or still is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outage {
    /// Id of the primitive, group, clone or bundle.
    pub service: String,
    /// The name that `status` shows. A database and its address have an outage each, with the same name.
    pub name: String,
    /// Milliseconds; none if it stays down.
    pub time: Option<u64>,
    /// Where it runs then.
    pub nodes: Vec<String>,
    /// Why it stays down.
    pub why: Option<String>,
}

impl Outage {
    /// Milliseconds; the most there are if it stays down.
    #[must_use]
    pub fn length(&self) -> u64 {
        self.time.unwrap_or(u64::MAX)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fencing {
    pub target: String,
    /// `None`: the target's watchdog.
    pub by: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcome {
    pub verdict: Verdict,
    /// Services that were down before are not listed.
    pub outages: Vec<Outage>,
    pub fencings: Vec<Fencing>,
    /// A service was about to run twice. The simulation ends there.
    pub runs_twice: Option<String>,
    pub unknown_because: Option<String>,
    /// A risk that does not change the verdict.
    pub note: Option<String>,
}

impl Outcome {
    /// The simulated result is only one of the possible ones.
    pub(super) fn make_unknown(&mut self, reason: String) {
        self.verdict = Verdict::Unknown;
        self.unknown_because.get_or_insert(reason);
    }

    /// The real result may be worse.
    pub(super) fn doubt(&mut self, reason: String) {
        if self.verdict != Verdict::Fails {
            self.make_unknown(reason);
        }
    }

    /// Orders outcomes from best to worst.
    pub(super) fn severity(&self) -> (Verdict, u64) {
        (self.verdict, self.outages.iter().filter_map(|it| it.time).sum())
    }
}

impl Rehearsal {
    pub(super) fn judge(&self, watch: &Watch) -> Outcome {
        let mut outcome = Outcome::default();
        if let Some(violation) = self.world.violations.first() {
            outcome.runs_twice = self.double_start();
            match outcome.runs_twice {
                Some(_) => outcome.verdict = Verdict::Fails,
                None => outcome.make_unknown(format!("the simulation stopped: {violation}")),
            }
            return outcome;
        }
        outcome.outages = self.outages(watch);
        for it in self.fencings(watch.begun).filter(|it| it.state == FenceState::Done) {
            let by = it.executor.filter(|_| it.devices != [WATCHDOG_DEVICE]);
            outcome.fencings.push(Fencing { target: it.target.to_string(), by });
        }
        outcome.fencings.dedup();
        if self.is_anything_lost(watch) {
            outcome.verdict = Verdict::Fails;
            if let Some(attributes) = self.attributes_that_would_help(watch) {
                outcome.make_unknown(format!(
                    "recovery depends on whether agents set {attributes} on another node"
                ));
            }
        }
        self.note_refusals(watch, &mut outcome);
        if let Some(host) = self.unfenced().filter(|_| outcome.verdict == Verdict::Survives) {
            outcome.note =
                Some(format!("{host} is not fenced, so the cluster cannot recover from any further failure"));
        }
        if watch.is_endless && self.unfenced().is_none() {
            outcome.make_unknown(format!("the cluster is still busy after {} minutes", LONGEST / 60_000));
        }
        if let Some(host) = self.left_running(watch.begun) {
            outcome.doubt(format!(
                "{host} loses only its storage and keeps quorum, so its other services may run twice"
            ));
        }
        if let Some(mixup) = self.mixup(watch.begun) {
            outcome.doubt(mixup.to_string());
        }
        if let Some(id) = self.lone_primary(watch) {
            outcome.doubt(format!(
                "{id} is left without a standby: if replication is synchronous, commits are blocked"
            ));
        }
        for (id, part) in &self.base.catalog.parts {
            let has_fewer = watch.places.get(id).is_some_and(|it| it.active.len() < part.place.active.len());
            if let Some(reason) = part.needs_peers.filter(|_| has_fewer) {
                outcome.doubt(format!("{id} is left with fewer instances: {reason}"));
            }
        }
        outcome
    }

    /// A device that has been used may have reset another host than its target.
    fn mixup(&self, since: u64) -> Option<Mixup> {
        let is_used = |(node, device): &(cluster::NodeName, String)| {
            self.fencings(since).any(|it| it.target == *node && it.devices.contains(device))
        };
        mixups(&Vec::from_iter(self.world.wiring.devices.values().cloned()))
            .into_iter()
            .find(|it| it.nodes.iter().any(is_used))
    }

    /// Whether a service stays down, other than one that is bound to a host which is gone.
    fn is_anything_lost(&self, watch: &Watch) -> bool {
        let catalog = &self.base.catalog;
        let is_gone = |host: &String| {
            let machine = self.world.machine_of(host);
            self.lost.contains_key(host)
                || self.unplugged.iter().any(|it| it.0 == *host)
                || self.lost.contains_key(machine)
                || self.fencings(watch.begun).any(|it| it.target == *host)
        };
        let is_expected =
            |id: &String| catalog.parts[id].is_bound && catalog.parts[id].place.active.iter().all(is_gone);
        let down = watch.down.iter().filter(|(_, (_, since))| since.is_some());
        down.flat_map(|(service, _)| catalog.missing(*service, &watch.places)).any(|id| !is_expected(id))
    }

    /// Simulated agents promote any instance. A real one may refuse, with too few copies.
    fn note_refusals(&self, watch: &Watch, outcome: &mut Outcome) {
        let catalog = &self.base.catalog;
        for (id, part, takeover) in
            catalog.parts.iter().filter_map(|(id, it)| Some((id, it, it.takeover.as_ref()?)))
        {
            let Some(place) = watch.places.get(id).filter(|it| !it.promoted.is_empty()) else { continue };
            if let Some(why) = takeover.obstacle_with(|node| place.active.contains(node)) {
                for service in part.dependents.iter().map(|it| catalog.services[*it].0.clone()) {
                    outcome.outages.retain(|it| it.service != service);
                    outcome.outages.push(Outage {
                        name: catalog.named.name(&service).to_owned(),
                        service,
                        time: None,
                        nodes: Vec::new(),
                        why: Some(why.clone()),
                    });
                }
                (outcome.verdict, outcome.unknown_because) = (Verdict::Fails, None);
            }
        }
    }

    fn lone_primary(&self, watch: &Watch) -> Option<&String> {
        let databases = self.base.catalog.parts.iter().filter(|(_, part)| part.waits_for_standby);
        databases
            .map(|(id, _)| id)
            .find(|id| watch.places.get(*id).is_some_and(|it| it.active == it.promoted))
    }

    pub(super) fn outages(&self, watch: &Watch) -> Vec<Outage> {
        let (catalog, reasons) = (&self.base.catalog, LazyCell::new(|| self.known_reasons()));
        let outage = |(&service, &(time, since)): (&usize, &(u64, Option<u64>))| Outage {
            service: catalog.services[service].0.clone(),
            name: catalog.named.name(&catalog.services[service].0).to_owned(),
            time: since.is_none().then_some(time),
            nodes: catalog.hosts(service, &watch.places),
            why: catalog.missing(service, &watch.places).next().map(|part| self.reason(part, &reasons)),
        };
        watch.down.iter().map(outage).collect()
    }

    /// The cluster's own diagnosis of each part that it knows to be down.
    fn known_reasons(&self) -> BTreeMap<String, String> {
        let Some((host, node)) = self.contact().and_then(|it| Some((it, it.node.as_ref()?))) else {
            return BTreeMap::new();
        };
        let facts = Facts {
            refusals: node.status().refusals.iter().map(|it| (it.resource.clone(), it.to_string())).collect(),
            ..Facts::default()
        };
        let (cib, now) = (node.cib(), cib::iso8601::Clock::from(self.world.now(host.clock).local()));
        let details = LazyCell::new(|| why::all(&cib, now).parts);
        let is_offline = |it: &Obstacle| matches!(it.cause, Cause::Node { state: NodeTrouble::Offline, .. });
        let reason = |mut service: health::Service| {
            // that the failed host is offline does not say why no other takes over
            if service.obstacles.iter().all(is_offline) {
                let instances = details.iter().filter(|it| cib::base_name(&it.id) == service.id);
                service
                    .obstacles
                    .extend(instances.flat_map(|it| &it.elsewhere).flat_map(|it| it.obstacles.clone()));
            }
            (service.id.clone(), service.reason())
        };
        health::services(&cib, now, &facts).into_iter().filter(|it| !it.is_up()).map(reason).collect()
    }

    fn reason(&self, id: &str, known: &BTreeMap<String, String>) -> String {
        let Some(contact) = self.contact() else { return "no node is left".to_owned() };
        if self.world.bus.isolated.contains(&contact.id) {
            return format!("only {} is left, which has no network", contact.name);
        }
        if contact.without_quorum_since.is_some()
            && self.base.options.no_quorum_policy != NoQuorumPolicy::Ignore
        {
            return "the remaining nodes have no quorum".to_owned();
        }
        if let Some(host) = self.keeps_locks().filter(|_| self.base.catalog.locking.contains(id)) {
            return format!(
                "fencing is off, so {id} waits for the locks of {host} for ever, or both sides write"
            );
        }
        if let Some(reason) = self.stranded(id) {
            return reason;
        }
        let part = &self.base.catalog.parts[id];
        let last_attempt =
            self.fencings(0).max_by_key(|it| it.at).filter(|it| it.state == FenceState::Failed);
        match (last_attempt, known.get(id), self.unfenced()) {
            (Some(attempt), ..) => format!("fencing of {} fails: {}", attempt.target, attempt.reason),
            _ if part.is_bound && known.contains_key(id) => format!("{id} is bound to its host on purpose"),
            _ if !part.is_managed => format!("{id} is unmanaged or in maintenance"),
            (_, Some(reason), _) => reason.clone(),
            (_, _, Some(host)) => format!("{host} is not fenced"),
            _ if part.monitor().is_some() => {
                format!("the cluster ignores or does not notice the failure of {id}")
            }
            _ if part.is_promoted() => {
                format!("{id} has no monitor for the promoted role, so its failure is not noticed")
            }
            _ => format!("{id} has no monitor, so its failure is not noticed"),
        }
    }

    /// The attempts to take a host down that have ended since this moment of the simulation.
    fn fencings(&self, since: u64) -> impl Iterator<Item = FenceRecord> {
        self.contact().into_iter().flat_map(move |host| {
            let since = self.world.now(host.clock).epoch_ms - (self.world.time - since) as i64;
            let all = host.node.iter().flat_map(|node| node.status().fencing);
            all.filter(move |it| it.takes_down() && !it.state.is_pending() && it.at >= since)
        })
    }

    /// A host that has failed, for whose fencing the cluster still waits.
    pub(super) fn unfenced(&self) -> Option<&String> {
        let contact = self.contact().filter(|_| self.base.options.fencing_enabled)?;
        let is_resolved = |host: &String, since| {
            self.fencings(since)
                .any(|it| it.state == FenceState::Done && (it.target == *host || contact.name == *host))
        };
        self.lost.iter().find(|(host, since)| !is_resolved(host, **since)).map(|(host, _)| host)
    }

    /// A host that storage fencing would have left at work.
    fn left_running(&self, since: u64) -> Option<&String> {
        let wiring = &self.world.wiring;
        let mut shots = wiring.shots.iter().filter(|it| it.at >= since && it.hit_quorate_host);
        let is_storage_only = shots.clone().all(|it| wiring.devices[&it.device].method() == Method::Storage);
        shots.next().filter(|_| is_storage_only && !self.cut.is_empty()).map(|it| &it.target)
    }

    fn attributes_that_would_help(&self, watch: &Watch) -> Option<String> {
        let updates =
            Some(self.possible_reactions()).filter(|it| !it.is_empty() && self.unfenced().is_none())?;
        let names: BTreeSet<String> = updates.iter().map(|it| it.name.clone()).collect();
        let (mut cluster, mut watch) = (self.clone(), watch.clone());
        cluster.set_attributes(updates);
        cluster.settle(&mut watch, self.base.patience);
        (!watch.is_anything_down()).then(|| Vec::from_iter(names).join(", "))
    }

    /// A resource that is active or promoted on more hosts than it may be, and why that is possible.
    fn double_start(&self) -> Option<String> {
        let (world, catalog, options) = (&self.world, &self.base.catalog, &self.base.options);
        let done = world.services().flat_map(|(host, active, promoted)| {
            let started = active.iter().map(move |it| (host, &**it, "start"));
            started.chain(promoted.iter().map(move |it| (host, &**it, "promote")))
        });
        let mut copies: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
        for (host, resource, action) in done.chain(world.running_agents()) {
            copies.entry((resource, action)).or_default().insert(host);
        }
        let excess = |((resource, action), hosts): ((&str, &str), BTreeSet<&str>)| {
            let (state, limit) = match (action, catalog.parts.get(catalog.part_of(resource))) {
                ("start", part) if part.is_none_or(|it| !it.is_cloned) => ("active", 1),
                ("promote", Some(part)) => ("promoted", part.promoted_max),
                _ => return None,
            };
            (hosts.len() > limit).then(|| (resource.to_owned(), state, Vec::from_iter(hosts).join(" and ")))
        };
        let (first, state, hosts) = copies.into_iter().find_map(excess)?;
        // the simulation ends at the first one, so the plans of both sides show the others
        let (plans, mut planned) = (self.own_plans(), BTreeMap::<(&str, &str), BTreeSet<&str>>::new());
        plans.iter().for_each(|(host, resource, action)| {
            _ = planned.entry((resource, action)).or_default().insert(host)
        });
        let others = planned.into_iter().filter_map(excess).filter(|it| it.0 != first);
        let others = Vec::from_iter(
            others.map(|it| if it.1 == "active" { it.0 } else { format!("the primary of {}", it.0) }),
        );
        let more = if others.is_empty() {
            String::new()
        } else {
            format!(", and {} would run twice too", others.join(", "))
        };
        let what = format!("{first} is {state} on {hosts}{more}");
        let why = if !options.fencing_enabled {
            "fencing is off"
        } else if options.fencing_watchdog_timeout != 0 && world.bus.two_node {
            "with two_node both nodes keep quorum, so no watchdog fires"
        } else {
            "it does not wait for fencing (see the waivers in 'systole doctor'; if none applies, please report this)"
        };
        Some(format!("{what}: {why}"))
    }

    /// What each side of a split is to run or promote according to its own CIB: its first host, the service and the action.
    fn own_plans(&self) -> Vec<(&str, String, &'static str)> {
        let mut all = Vec::new();
        for (host, node) in self.world.hosts.values().filter_map(|it| Some((it, it.node.as_ref()?))) {
            let (cib, now) = (node.cib(), self.world.now(host.clock).local());
            let model = scheduler::plan(&cib, now.into(), scheduler::model::PlanOptions::default()).model;
            let is_online = |name: &&str| model.nodes.values().any(|it| it.online && *it.name == **name);
            let side = self.world.hosts.values().map(|it| &*it.name).find(is_online).unwrap_or(&*host.name);
            let own = model.resources.values().filter(|it| it.assigned.is_some());
            for it in
                own.filter(|it| it.is_primitive() && self.base.catalog.parts.contains_key(&*it.configured_id))
            {
                let actions =
                    [("start", it.next_role > Role::Stopped), ("promote", it.next_role == Role::Promoted)];
                all.extend(
                    actions
                        .iter()
                        .filter(|it| it.1)
                        .map(|(action, _)| (side, it.configured_id.to_string(), *action)),
                );
            }
        }
        all
    }

    /// Why the result of a host's failure depends on quorum settings that are not known or not simulated.
    pub(super) fn quorum_doubt(&self, outcome: &Outcome) -> Option<String> {
        let (world, quorum) = (&self.world, &self.base.conditions.quorum);
        let has_no_quorum = self.contact().is_none_or(|it| it.without_quorum_since.is_some());
        let relies_on_watchdog = self.base.options.fencing_watchdog_timeout != 0
            && (outcome.runs_twice.is_some() || outcome.fencings.iter().any(|it| it.by.is_none()));
        match quorum {
            None if world.bus.two_node && relies_on_watchdog => Some(
                "watchdog fencing of two nodes needs a quorum device; give --corosync-conf to show whether there is one"
                    .to_owned(),
            ),
            _ if world.bus.voting.expected.is_some() => {
                Some("the number of online nodes does not explain the cluster's present quorum state".to_owned())
            }
            Some(quorum) if !quorum.unsupported.is_empty() && (has_no_quorum || world.hosts.len() == 2) => {
                Some(format!("quorum depends on {}, which is not simulated", quorum.unsupported.join(" and ")))
            }
            _ => None,
        }
    }
}
