//! Causes, each with the resources that it affects.

use std::collections::{BTreeMap, BTreeSet};

use cluster_types::fencing::race::HEAD_START;

use super::service::{Service, is_disabled};
use crate::why::run::Run;
use crate::why::search::{trouble, unmanaged};
use crate::why::{Cause, NodeTrouble, Readiness, Shortcoming, guard};

/// A cause, and the resources that it affects.
#[derive(Clone, Debug, PartialEq)]
pub struct Finding {
    pub cause: Cause,
    /// Empty if it affects none yet.
    pub resources: Vec<String>,
}

/// Everything that is not in its normal state now, whether requested or not.
pub(super) fn present(run: &Run<'_>, shortcomings: &[Shortcoming], services: &[Service]) -> Vec<Finding> {
    let of_instances = shortcomings.iter().flat_map(|it| {
        // what else would keep a disabled resource from running is no problem
        let is_off = is_disabled(&it.obstacles);
        let causes = it.obstacles.iter().map(|it| &it.cause).filter(move |cause| !is_off || cause.disables());
        causes.map(|cause| (cause.clone(), Some(it.name.as_str())))
    });
    let of_services = services
        .iter()
        .flat_map(|service| service.obstacles.iter().map(move |it| (service, &it.cause)))
        .filter(|(service, cause)| service.should_run() || matches!(cause, Cause::RunsTwice { .. }))
        .map(|(service, cause)| (cause.clone(), Some(service.id.as_str())));
    let general = of_nodes(run).into_iter().chain(of_cluster(run)).map(|cause| (cause, None));
    grouped(of_instances.chain(of_services).chain(general))
}

pub(super) fn of_failover(services: &[Service], is_wanted: fn(&Readiness) -> bool) -> Vec<Finding> {
    grouped(services.iter().filter(|it| is_wanted(&it.failover)).flat_map(|service| {
        service.failover.obstacles().iter().map(|it| (it.cause.clone(), Some(service.id.as_str())))
    }))
}

/// The problems among what the hosts have found, and the risks.
pub(super) fn of_hosts(all: Vec<(Cause, Option<&str>)>) -> (Vec<Finding>, Vec<Finding>) {
    grouped(all.into_iter()).into_iter().partition(|it| it.cause.impact() == Some(api::Impact::Outage))
}

/// The risk that neither of two nodes survives a split.
pub(super) fn fence_race(run: &Run<'_>) -> Option<Finding> {
    let options = &run.model.options;
    let online = Vec::from_iter(run.model.nodes.values().filter(|it| it.online && !it.is_pacemaker_remote()));
    let [one, other] = online[..] else { return None };
    let has_head_start = options.fencing_tie_breaker
        || options.priority_fencing_delay >= HEAD_START && one.priority != other.priority;
    (run.facts.devices_tie && options.fencing_enabled && !has_head_start)
        .then(|| Finding { cause: Cause::FenceRace, resources: Vec::new() })
}

fn grouped<'n>(all: impl Iterator<Item = (Cause, Option<&'n str>)>) -> Vec<Finding> {
    let mut causes: BTreeMap<Cause, BTreeSet<String>> = BTreeMap::new();
    for (cause, resource) in all {
        causes.entry(cause).or_default().extend(resource.map(str::to_owned));
    }
    causes.into_iter().map(|(cause, names)| Finding { cause, resources: Vec::from_iter(names) }).collect()
}

fn of_nodes(run: &Run<'_>) -> Vec<Cause> {
    let (model, mut found) = (&run.model, Vec::new());
    for (id, node) in model.nodes.iter().filter(|(_, node)| !node.is_guest()) {
        // a remote node is offline because of its connection, which is a resource
        let state = trouble(model, id).filter(|it| *it != NodeTrouble::Offline || node.connection.is_none());
        found.extend(state.map(|state| run.facts.node_cause(&node.name, state)));
        found.extend(run.facts.loop_cause(&node.name));
        if model.options.fencing_enabled && model.have_fencing && !node.is_pacemaker_remote() {
            found.extend(run.facts.fencing_cause(&node.name, node.unclean).filter(Cause::is_fault));
        }
    }
    found
}

fn of_cluster(run: &Run<'_>) -> Vec<Cause> {
    let model = &run.model;
    let mut found = guard::outdated_copies(model);
    let unwatched = model.resources.iter().filter(|(_, it)| it.is_primitive() && !it.managed && !it.removed);
    found.extend(unwatched.filter_map(|(id, _)| unmanaged(run, id)).filter(Cause::is_maintenance));
    // running resources are neither stopped nor recovered either
    if model.options.fencing_enabled && !model.have_fencing && !model.top.is_empty() {
        found.push(Cause::NoFenceDevice { option: run.fencing_option() });
    }
    found.extend(Cause::of_unsupported(run.cib));
    found
}
