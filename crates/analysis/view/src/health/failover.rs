//! Whether a service would come back if its host were lost now. That needs quorum without the host, a way to fence it, and
//! a plan that brings the service up elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use cib::Cib;
use cib::options::NoQuorumPolicy;
use quorum::{Outlook, Votes};
use scheduler::model::{Id, NodeId, ResourceId};
use scheduler::state::{find_node, find_resource, launcher_of_node};

use super::evidence::Evidence;
use super::service::{self, Service};
use super::subjects::accepts;
use super::vitals::Survivors;
use crate::why::run::{Run, planned};
use crate::why::search::{here, unmanaged};
use crate::why::{Cause, ClusterWait, Obstacle, Readiness, mark_fenced};

/// The limit on hosts × nodes × resources, which the cost of an assessment is proportional to.
pub(crate) const WORK_LIMIT: usize = 400_000;

/// Fills in [`Service::failover`]. It is unknown for the hosts that exceed `work_limit`.
pub(super) fn assess(run: &Run<'_>, evidence: &Evidence, services: &mut [Service], work_limit: usize) {
    let subjects =
        BTreeMap::from_iter(evidence.subjects.all.iter().zip(0..).map(|(it, index)| (&*it.id, index)));
    let bound =
        |id: &str| Some(run.model.nodes[evidence.subjects.bound_to(*subjects.get(id)?)?].name.to_string());
    let mut by_host: BTreeMap<NodeId, BTreeSet<usize>> = BTreeMap::new();
    for (index, service) in services.iter_mut().enumerate() {
        let is_intended =
            || service.hosts.first().filter(|_| accepts(&run.model, service.instances[0], "bound")).cloned();
        let only_host = bound(&service.id);
        service.bound_to = only_host.clone().or_else(is_intended);
        if let Some(node) = only_host.filter(|_| service.is_up()) {
            let obstacle = here(Cause::Bound { resource: service.id.clone(), node });
            service.failover = Readiness::Bound(Box::new(Readiness::Blocked(vec![obstacle])));
            continue;
        }
        let instances = service.instances.iter().filter(|_| service.is_up());
        for host in instances.filter_map(|it| service::serves_on(run, *it)) {
            by_host.entry(host).or_default().insert(index);
        }
    }
    let affordable = work_limit / (run.model.nodes.len() * run.model.resources.len()).max(1);
    let verdicts = super::replication::against_failovers(run, &evidence.subjects);
    let mut found: BTreeMap<usize, BTreeSet<Obstacle>> = BTreeMap::new();
    for (number, (host, indexes)) in by_host.into_iter().enumerate() {
        let hosted: Vec<&Service> = indexes.iter().map(|index| &services[*index]).collect();
        let own = match number < affordable {
            true => placement(run, host, &hosted),
            false => vec![(vec![here(Cause::NotAssessed)], BTreeSet::new()); hosted.len()],
        };
        let survivors = Survivors::of(run, &run.model.nodes[host].name);
        let common: Vec<Obstacle> = quorum(run, host, &survivors)
            .into_iter()
            .chain(fencing(run, evidence, host, &survivors))
            .chain(evidence.hazards.of_host(&run.model.nodes[host].name))
            .map(here)
            .collect();
        for (index, (own, targets)) in indexes.into_iter().zip(own) {
            let of_hosts = evidence.obstacles(run, subjects[&*services[index].id], host, &targets);
            let own = own.into_iter().map(|it| as_forecast(run, it, &bound));
            // the verdict on the copies follows below, and says more than the missing score
            let verdict = verdicts.get(&subjects[&*services[index].id]).map_or(&[][..], Vec::as_slice);
            let own =
                own.filter(|it| verdict.iter().all(|known| discriminant(known) != discriminant(&it.cause)));
            found.entry(index).or_default().extend(own.chain(of_hosts).chain(common.iter().cloned()));
        }
    }
    for (index, obstacles) in found {
        let service = &mut services[index];
        let standby = service.replication.as_ref().and_then(|it| it.no_standby.clone());
        let standby = standby.filter(|_| service.obstacles.is_empty());
        let of_copies = verdicts.get(&subjects[&*service.id]).into_iter().flatten().cloned();
        let waits = run.facts.waiting.iter().filter(|it| it.needs_administrator && it.names(&service.id));
        let hazards = evidence.hazards.of_service(subjects[&*service.id]);
        let causes = standby.into_iter().chain(of_copies).chain(hazards).chain(waits.map(ClusterWait::cause));
        let actual = Readiness::of(obstacles.into_iter().chain(causes.map(here)));
        service.failover =
            if service.bound_to.is_some() { Readiness::Bound(Box::new(actual)) } else { actual };
    }
}

/// An obstacle of the simulated failover, as it has to be put for the cluster as it is.
fn as_forecast(run: &Run<'_>, obstacle: Obstacle, bound: &dyn Fn(&str) -> Option<String>) -> Obstacle {
    let cause = match obstacle.cause {
        Cause::Starting { resource } => {
            Cause::PromotedLater { resource: cib::base_name(&resource).to_owned() }
        }
        Cause::Banned { ref resource, .. } | Cause::NotAllowed { ref resource, .. } => {
            let first = find_resource(&run.model, resource)
                .and_then(|it| crate::why::run::leaves(&run.model, it).pop());
            match first.and_then(|it| bound(&run.model.resources[it].configured_id)) {
                Some(node) => Cause::Bound { resource: resource.clone(), node },
                None => obstacle.cause,
            }
        }
        other => other,
    };
    Obstacle { cause, ..obstacle }
}

fn quorum(run: &Run<'_>, host: NodeId, survivors: &Survivors<'_>) -> Vec<Cause> {
    let model = &run.model;
    if model.no_quorum_policy == NoQuorumPolicy::Ignore {
        return Vec::new();
    }
    if !model.quorate {
        return vec![run.no_quorum()];
    }
    let members = || model.nodes.values().filter(|node| !node.is_pacemaker_remote());
    let missing: Vec<String> = members().filter(|it| !it.online).map(|it| it.name.to_string()).collect();
    let online = || members().filter(|it| it.online).map(|it| &*it.name);
    if model.nodes[host].is_pacemaker_remote() || online().count() < 2 {
        return Vec::new();
    }
    let votes = run.facts.quorum.clone().unwrap_or_else(|| Votes::assumed(online(), members().count()));
    let votes = survivors.votes(votes);
    match votes.after_losing([&*model.nodes[host].name]) {
        Outlook::Kept => survivors.against_quorum(&votes),
        Outlook::Lost if matches!(&missing[..], [node] if run.facts.rolling.as_ref() == Some(node)) => {
            vec![run.facts.node_cause(&missing[0], crate::why::NodeTrouble::Offline)]
        }
        Outlook::Lost => vec![Cause::LastVote { missing }],
        Outlook::Unknown { .. } => vec![Cause::QuorumUnknown],
    }
}

fn fencing(run: &Run<'_>, evidence: &Evidence, host: NodeId, survivors: &Survivors<'_>) -> Vec<Cause> {
    let (model, name) = (&run.model, &*run.model.nodes[host].name);
    if !model.options.fencing_enabled || !model.have_fencing {
        return Vec::new();
    }
    let failures = |device: &String| -> Vec<Cause> {
        let obstacles = find_resource(model, device).map(|it| run.obstacles(it)).unwrap_or_default();
        obstacles
            .into_iter()
            .map(|it| it.cause)
            .filter(Cause::is_failure)
            .chain(survivors.against_device(evidence.table.as_ref(), device))
            .collect()
    };
    let of_way = |way: &Vec<String>| Vec::from_iter(way.iter().flat_map(failures));
    let mut ways: Vec<Vec<Cause>> = run.facts.ways.get(name).into_iter().flatten().map(of_way).collect();
    if ways.iter().any(Vec::is_empty) {
        ways.clear();
    }
    run.facts.fencing_cause(name, false).into_iter().chain(ways.concat()).collect()
}

/// For each service, what keeps it down once the host has been fenced, and the nodes that would take it over.
fn placement(run: &Run<'_>, host: NodeId, services: &[&Service]) -> Vec<(Vec<Obstacle>, BTreeSet<String>)> {
    let cib = without(run, host);
    let model = Run::state(&cib, run.now);
    let lost = find_node(&model, &run.model.nodes[host].name);
    let after = Run::after_loss(model, run.now, run.facts, lost);
    let instances = service::instances(&after.model);
    let of_service = |service: &&Service| {
        let mut hosted = service.instances.iter().filter(|it| service::serves_on(run, **it) == Some(host));
        let own = instances.get(&*service.id).map_or(&[][..], Vec::as_slice);
        let obstacles = match hosted.find_map(|it| unmanaged(run, *it)) {
            Some(cause) => vec![here(cause)],
            None => remaining(&after, own, needed(run, service)),
        };
        let serving = own.iter().filter(|it| service::will_serve(&after.model, **it));
        let hosts = serving
            .filter_map(|it| target(&after.model, *it))
            .map(|it| after.model.nodes[it].name.to_string());
        (obstacles, hosts.filter(|it| !service.hosts.contains(it)).collect())
    };
    services.iter().map(of_service).collect()
}

/// Where the instance will run; for one in a bundle, where its container will.
fn target(model: &scheduler::model::Model, instance: ResourceId) -> Option<NodeId> {
    let node = planned(model, instance)?;
    launcher_of_node(model, node)
        .filter(|it| model.bundle_of(*it).is_some())
        .map_or(Some(node), |it| planned(model, it))
}

/// How many instances have to be up afterwards. Those of a unique clone cannot replace each other.
fn needed(run: &Run<'_>, service: &Service) -> usize {
    let is_unique = |it: ResourceId| run.model.resources[it].unique && run.model.bundle_of(it).is_none();
    service
        .instances
        .iter()
        .filter(|it| is_unique(**it) && service::serves_on(run, **it).is_some())
        .count()
        .max(1)
}

fn remaining(after: &Run<'_>, instances: &[ResourceId], needed: usize) -> Vec<Obstacle> {
    if instances.iter().filter(|it| service::will_serve(&after.model, **it)).count() >= needed {
        return Vec::new();
    }
    let found = service::obstacles(after, instances);
    if found.is_empty() { vec![here(Cause::NoOtherNode)] } else { found }
}

/// The CIB after the host, and with it its guests, have been fenced.
fn without(run: &Run<'_>, host: NodeId) -> Cib {
    let is_guest =
        |node| launcher_of_node(&run.model, node).is_some_and(|it| run.before[it.index()].1.contains(&host));
    let mut cib = run.cib.clone();
    for (_, node) in run.model.nodes.iter().filter(|(id, _)| *id == host || is_guest(*id)) {
        mark_fenced(&mut cib, &node.name);
    }
    cib
}
