//! With the faults still in place, a service that can run does run, unless a wait is needed: the service really runs on the
//! named host, or a device has really failed.
//!
//! The scheduler says what can run; it is compared with Pacemaker's elsewhere. The hosts say what does.

use std::collections::{BTreeMap, BTreeSet};

use cib::fencing::{DISTRUSTED, SUSPECTED};
use cib::value::Role;
use cib::{Cib, base_name};
use cluster::{ExecutionStatus, FenceRecord, FenceState, Node, Wait, WaitKind};
use scheduler::Plan;
use scheduler::model::{Model, Resource};
use transition::{Action, Work};

use super::copies::{is_service, pairs, primitives};
use super::recovery::{is_monitored, real_copies};
use super::{is_held, plan};
use crate::world::World;

/// How each violation of this invariant begins.
pub const NO_PROGRESS: &str = "no progress";

/// Milliseconds for which a service may be overdue: one default `cluster-recheck-interval`, and time to act after it.
pub const BOUND: u64 = 1_200_000;

/// Those of one node, with its name: of one with quorum, if there is any. While the DC hangs, no other wait than that for it can end.
pub fn waits_for_administrator(world: &World) -> Vec<(String, Wait)> {
    let awake = world.hosts.values().filter(|host| !world.bus.frozen.contains(&host.id));
    let Some(node) = world.quorate_node().or_else(|| awake.filter_map(|host| host.node.as_ref()).next())
    else {
        return Vec::new();
    };
    let status = node.status();
    let does_dc_hang = status.dc.as_ref().is_some_and(|it| world.bus.frozen.contains(&world.id(it)));
    status
        .waits
        .into_iter()
        .filter(|it| !it.kind.ends_by_itself())
        .filter(|it| !does_dc_hang || it.kind == WaitKind::FencingWithheld)
        .map(|it| (status.name.clone(), it))
        .collect()
}

/// What is overdue at this moment. Nothing is expected without quorum.
pub fn overdue(world: &World) -> BTreeSet<String> {
    let Some(node) = world.quorate_node() else { return BTreeSet::new() };
    let cib = node.cib();
    let plan = plan(world, &cib);
    let (mut unfenced, waits) = (failed_fencings(world, node), node.status().waits);
    let is_named = |host: &String, kinds: &[WaitKind]| {
        waits.iter().any(|it| kinds.contains(&it.kind) && it.nodes[0] == *host)
    };
    unfenced.retain(|host| is_named(host, &[WaitKind::FencingFailed, WaitKind::Fencing]));
    let hung =
        world.hosts.values().filter(|host| world.bus.frozen.contains(&host.id)).map(|host| host.name.clone());
    unfenced.extend(hung.filter(|host| is_named(host, &[WaitKind::FencingWithheld])));
    // nothing starts while such a host is absent
    if unfenced
        .iter()
        .any(|host| !plan.model.nodes.values().any(|it| *it.name == **host && it.online && !it.unclean))
    {
        return BTreeSet::new();
    }
    let hindered = hindered(world, node, &plan, &unfenced);
    let mut found = BTreeSet::new();
    for (primitive, lineage) in primitives(&cib.configuration) {
        let id = &*lineage[0].id;
        if !is_service(primitive.class.as_deref(), primitive.agent_type.as_deref()) {
            continue;
        }
        let is_watched = is_monitored(primitive, &lineage, BOUND);
        for (is_promotion, begin, problem) in
            [(false, "start", "does not run"), (true, "promote", "is not promoted")]
        {
            let begun = operations(&plan, id, begin).filter(|it| !hindered.contains(&it.id)).count();
            let kept = if is_watched { kept(world, &plan, id, is_promotion) } else { 0 };
            let (real, wanted) = (real_copies(world, id, is_promotion).count(), kept + begun);
            if real < wanted {
                found.insert(format!("a service {problem}: {id}"));
            }
        }
    }
    let may_stay = |id: &str| {
        let mut own = plan.model.resources.values().filter(|it| *it.configured_id == *id);
        own.any(|it| is_held(&plan.model, it))
            || world.services().any(|(host, ..)| world.agents.is_broken(world.id(host), host, id, None))
            || ["stop", "demote"]
                .iter()
                .any(|end| operations(&plan, id, end).any(|it| hindered.contains(&it.id)))
    };
    let excess = world.watch.copies.as_ref().and_then(|copies| copies.excess(|id| !may_stay(id)));
    found.extend(excess.map(|excess| format!("a limit stays exceeded: {excess}")));
    found
}

/// The actions of this name for any instance of a primitive.
pub(super) fn operations<'a>(
    plan: &'a Plan<'_>,
    id: &'a str,
    name: &'a str,
) -> impl Iterator<Item = &'a Action> {
    plan.graph.actions().filter(move |action| {
        action.work() == Work::Operation
            && *action.operation == *name
            && action.primitive.as_ref().is_some_and(|it| base_name(&it.id) == id)
    })
}

/// The copies that the cluster believes to be in order, and whose failure it would notice.
fn kept(world: &World, plan: &Plan<'_>, id: &str, is_promoted: bool) -> usize {
    let model = &plan.model;
    let is_sound = |it: &&Resource| {
        *it.configured_id == *id
            && !(it.failed || it.removed || is_held(model, it))
            && (!is_promoted || it.current_role == Role::Promoted)
    };
    let ends: &[&str] = if is_promoted { &["demote", "stop"] } else { &["stop", "migrate_to"] };
    let is_left = |host: &str| {
        let mut ending = ends.iter().flat_map(|end| operations(plan, id, end));
        ending.any(|action| action.node.as_ref().is_some_and(|node| *node.name == *host))
    };
    let places = model.resources.values().filter(is_sound).flat_map(|it| &it.active_on);
    let places = places.map(|node| &model.nodes[*node]).filter(|node| node.online && !node.unclean);
    places
        .filter(|it| !is_left(&it.name) && !world.agents.is_broken(world.id(&it.name), &it.name, id, None))
        .count()
}

/// The hosts whose last fencing or unfencing has failed, unless the cluster itself has refused it without need. A confirmation
/// ends that until the host is back.
fn failed_fencings(world: &World, node: &Node) -> Vec<String> {
    let mut records = node.status().fencing;
    records.retain(|it| !it.state.is_pending() && it.status != ExecutionStatus::Cancelled.number());
    records.sort_by_key(|it| it.at);
    let last = BTreeMap::from_iter(records.iter().map(|it| (it.target.to_string(), it)));
    let (accounts, skipped) =
        (world.watch.causes.as_ref().map(|it| &it.fencings), distrusted_devices(&node.cib()));
    let is_real = |(host, record): &(String, &FenceRecord)| {
        let is_skipped =
            record.status == ExecutionStatus::NoFenceDevice.number() && skipped.contains_key(host);
        record.state == FenceState::Failed
            && record.reason != cluster::fencing::watchdog::disarmed(host)
            && accounts.is_none_or(|it| {
                !it.is_confirmed(world, host) && (!is_skipped || it.has_useless_device(host))
            })
    };
    last.into_iter().filter(is_real).map(|(host, _)| host).collect()
}

/// By node, the devices that have lied about its fencing.
pub fn distrusted_devices(cib: &Cib) -> BTreeMap<String, BTreeSet<String>> {
    let of_node = |node: &cib::config::Node| {
        let values =
            pairs(&node.instance_attributes).filter(|(name, _)| [DISTRUSTED, SUSPECTED].contains(name));
        let devices = values
            .flat_map(|it| it.1.split_whitespace())
            .filter_map(|it| it.split('=').next())
            .flat_map(|it| it.split('+'));
        let devices = BTreeSet::from_iter(devices.map(str::to_owned));
        Some((node.uname.as_deref()?.to_owned(), devices)).filter(|(_, it)| !it.is_empty())
    };
    cib.configuration.nodes.iter().filter_map(of_node).collect()
}

/// The actions that cannot succeed while the faults last, and those that are ordered after them.
fn hindered(world: &World, node: &Node, plan: &Plan<'_>, unfenced: &[String]) -> BTreeSet<u32> {
    let waits = node.status().waits;
    let blocked = waits
        .iter()
        .flat_map(|wait| wait.blocked.iter().filter(|(_, it)| has_cause(world, &plan.model, wait, it)));
    let waiting: Vec<&str> = blocked.map(|(_, resource)| base_name(resource)).collect();
    let cannot_succeed = |action: &Action| {
        let host = action.node.as_ref().map_or("", |node| &node.name);
        match (action.work(), &action.primitive) {
            (Work::Fence, _) => unfenced.iter().any(|it| it == host),
            // a failed probe is a result like any other
            (Work::Operation, Some(it)) if *action.operation != *"monitor" => {
                waiting.contains(&base_name(&it.id))
                    || world.agents.is_broken(world.id(host), host, &it.id, action.timeout().map(u64::from))
            }
            _ => false,
        }
    };
    let mut found: BTreeSet<u32> =
        plan.graph.actions().filter(|it| cannot_succeed(it)).map(|it| it.id).collect();
    loop {
        let later = plan.graph.synapses.iter().filter(|synapse| {
            !found.contains(&synapse.action.id) && synapse.triggers.iter().any(|it| found.contains(&it.id))
        });
        let later: Vec<u32> = later.map(|synapse| synapse.action.id).collect();
        if later.is_empty() {
            return found;
        }
        found.extend(later);
    }
}

/// Whether the hosts bear out a wait of this resource.
fn has_cause(world: &World, model: &Model<'_>, wait: &Wait, resource: &str) -> bool {
    let host = &*wait.nodes[0];
    let connection = model.nodes.values().find(|it| *it.name == *host).and_then(|it| it.connection);
    let is_there =
        || world.watch.causes.as_ref().is_some_and(|it| it.fencings.was_left_on(world, resource, host));
    match wait.kind {
        WaitKind::LeftNode | WaitKind::FencingFailed => is_there(),
        WaitKind::UnmanagedNode => {
            let mut links =
                connection.into_iter().chain(connection.and_then(|it| model.resources[it].launcher));
            is_there() || links.any(|it| !model.resources[it].managed) && world.connected_to(host).is_empty()
        }
        WaitKind::PendingNode => world.host(host).node.is_none(),
        WaitKind::ProofFailed => is_there() && world.agents.is_broken(world.id(host), host, resource, None),
        _ => false,
    }
}
