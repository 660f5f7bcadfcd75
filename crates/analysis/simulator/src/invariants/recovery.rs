//! Once faults have ended, the cluster becomes idle and really runs the services that a new cluster would start on the same nodes.

use std::collections::BTreeSet;

use cib::config::{Operation, Primitive, Resource, ResourceKind};
use cib::rule::RuleInput;
use cib::status::{MemberState, PeerState};
use cib::value::{Role, Score};
use cib::{Cib, base_name};
use cluster::{FenceState, Node, Planner, SchedulerPlanner, Wait, WaitKind};
use scheduler::model::Model;

use super::copies::{Policy, is_service, pairs, primitives};
use super::progress::operations;
use super::{fixed_point, is_at_fixed_point, is_held, is_on_node_in_maintenance, plan, replicas_agree};
use crate::world::World;

/// How each violation of this invariant begins.
pub const NO_RECOVERY: &str = "no recovery";

/// Whether fencing has failed so often that the cluster waits for its next recheck.
pub fn waits_for_fencing(world: &World) -> bool {
    world.quorate_node().is_some_and(|node| {
        fixed_point::has_given_up(node, &SchedulerPlanner.plan(&node.cib(), world.now(0).local()))
    })
}

/// A node with quorum, and the remote nodes that it has failed to fence and for which no device is configured.
pub fn remotes_without_device(world: &World) -> Option<(String, Vec<String>)> {
    let node = world.quorate_node().filter(|_| waits_for_fencing(world))?;
    let (status, mut policy) = (node.status(), Policy::default());
    policy.add(&node.cib(), world.now(0));
    let has_failed =
        |name: &String| status.fencing.iter().any(|it| it.target == *name && it.state == FenceState::Failed);
    Some((status.name.to_string(), policy.without_device.into_iter().filter(has_failed).collect()))
}

/// A node with quorum, and the hosts that it waits for because a device has really left them running.
pub fn awaited_survivors(world: &World) -> Option<(String, Vec<String>)> {
    let (node, fencings) = (world.quorate_node()?, &world.watch.causes.as_ref()?.fencings);
    let status = node.status();
    let has_survived = |host: &str| fencings.has_survived(host) || fencings.has_useless_device(host);
    let hosts = status.waits.iter().filter(|it| !it.kind.ends_by_itself()).flat_map(|it| &it.nodes);
    let hosts = BTreeSet::from_iter(hosts.filter(|it| has_survived(it)).map(ToString::to_string));
    Some((status.name.to_string(), Vec::from_iter(hosts)))
}

/// Whether the cluster waits for a remote or guest node whose connection is unmanaged: only an administrator can end that.
pub fn waits_for_unmanaged_remote(world: &World) -> bool {
    world.quorate_node().is_some_and(|node| {
        let unmanaged = SchedulerPlanner.plan(&node.cib(), world.now(0).local()).unmanaged_hosts;
        let is_real =
            |it: &Wait| unmanaged.contains(&it.nodes[0]) && world.connected_to(&it.nodes[0]).is_empty();
        node.status().waits.iter().any(|it| it.kind == WaitKind::UnmanagedNode && is_real(it))
    })
}

/// Whether an operation has failed, which may keep a service down until it is cleaned up.
pub fn has_failures(cib: &Cib) -> bool {
    cib.status.nodes.iter().any(|state| {
        let mut entries = state.history.iter().flat_map(|history| &history.entries);
        pairs(&state.transient_attributes).any(|(name, _)| name.starts_with("fail-count-"))
            || entries.any(|entry| !matches!(entry.rc_code, Some(0 | 7 | 8)))
    })
}

/// Whether the cluster notices the failure of any service in any role, and acts on it.
pub fn notices_failures(cib: &Cib) -> bool {
    primitives(&cib.configuration).iter().all(|(primitive, lineage)| {
        primitive.class.as_deref() == Some("stonith") || is_monitored(primitive, lineage, u64::MAX)
    })
}

/// The same for one service, within so many milliseconds.
pub(super) fn is_monitored(primitive: &Primitive, lineage: &[&Resource], within: u64) -> bool {
    let operations = || primitive.operations.iter().flatten();
    let monitors = |role| {
        operations().any(|it: &Operation| {
            (1..=within).contains(&it.interval) && it.is_enabled() && it.attributes.get("role") == role
        })
    };
    let has_roles = lineage.iter().any(|it| {
        matches!(&it.kind, ResourceKind::Bundle(bundle) if bundle.container.iter().any(|it| it.promoted_max > 0))
            || pairs(&it.meta).any(|(name, _)| name == "promotable")
    });
    monitors(None) && (!has_roles || monitors(Some("Promoted"))) && !ignores_failures(primitive)
}

fn ignores_failures(primitive: &Primitive) -> bool {
    primitive.operations.iter().flatten().any(|it| it.attributes.get("on-fail") == Some("ignore"))
}

/// The host of each copy of a primitive that really runs, or is promoted.
pub(super) fn real_copies<'a>(
    world: &'a World,
    id: &'a str,
    is_promoted: bool,
) -> impl Iterator<Item = &'a str> {
    world.services().flat_map(move |(host, active, promoted)| {
        let copies = if is_promoted { promoted } else { active };
        copies
            .iter()
            .collect::<BTreeSet<_>>()
            .into_iter()
            .filter(move |one| base_name(one) == id)
            .map(move |_| host)
    })
}

/// The cluster is idle, and rightly so. Nothing is expected without quorum.
pub fn is_idle(world: &World) -> Result<(), String> {
    if world.quorate_node().is_none() {
        return Ok(());
    }
    if !world.is_settled() {
        return Err("the cluster does not become idle".to_owned());
    }
    replicas_agree(world)?;
    is_at_fixed_point(world)
}

/// Every service has as many running and promoted copies as a new cluster would give it, and none has more than it may.
pub fn services_run(world: &World) -> Result<(), String> {
    let Some(cib) = world.quorate_node().map(Node::cib) else { return Ok(()) };
    let held = held_places(&plan(world, &cib).model);
    let is_free = |id: &str| !held.iter().any(|(resource, _)| resource == id);
    if let Some(excess) = world.watch.copies.as_ref().and_then(|copies| copies.excess(is_free)) {
        return Err(format!("a limit stays exceeded: {excess}"));
    }
    let fresh = without_past(cib.clone(), &held, &reached_hosts(world));
    let probes = cib.cluster_options(&RuleInput::at(world.now(0).local())).options.enable_startup_probes;
    let planned = plan(world, &fresh);
    // stickiness rightly keeps two instances on one host, where fewer can be promoted or have a colocated one
    let most = if has_stacked_instances(world) { 1 } else { usize::MAX };
    // not the containers of bundles: any replica will do
    let services = primitives(&cib.configuration)
        .into_iter()
        .filter(|(it, _)| is_service(it.class.as_deref(), it.agent_type.as_deref()))
        // nothing would make the cluster restart it
        .filter(|(it, _)| probes || !ignores_failures(it));
    for id in services.map(|(_, lineage)| &*lineage[0].id) {
        for (is_promotion, begin, state) in [(false, "start", "running"), (true, "promote", "promoted")] {
            let is_free = |host: &&str| is_promotion || !held.contains(&(id.to_owned(), (*host).to_owned()));
            let real = real_copies(world, id, is_promotion).filter(is_free).count();
            let most = if is_bound_to_one_node(&planned.model, id) { 1 } else { most };
            let wanted = operations(&planned, id, begin).take(most).count();
            if real < wanted {
                return Err(format!("a service lacks {state} copies: {id} has {real} of {wanted}"));
            }
        }
    }
    Ok(())
}

/// Whether all instances have to be with one primitive. A new cluster's first plan ignores that if the primitive's node is not
/// connected yet.
fn is_bound_to_one_node(model: &Model<'_>, id: &str) -> bool {
    let mut own = model.resources.iter().filter(|(_, it)| *it.configured_id == *id);
    let top = own.next().map(|(own, _)| model.top_of(own));
    model.colocations.values().any(|it| {
        let is_for_all_roles = it.dependent_role == Role::Unknown && it.node_attribute.is_none();
        let is_single = model.resources[model.top_of(it.primary)].is_primitive();
        Some(it.dependent) == top && it.score == Score::INFINITY && is_for_all_roles && is_single
    })
}

fn has_stacked_instances(world: &World) -> bool {
    world.services().any(|(_, active, _)| {
        let instances = BTreeSet::from_iter(active);
        BTreeSet::from_iter(instances.iter().map(|id| base_name(id))).len() < instances.len()
    })
}

/// The primitives that the cluster must leave as they are, each with the hosts where that holds.
fn held_places(model: &Model<'_>) -> BTreeSet<(String, String)> {
    let mut places = BTreeSet::new();
    for resource in model.resources.values().filter(|it| it.is_primitive()) {
        let is_local = is_on_node_in_maintenance(model, resource);
        let hosts = model.nodes.values().filter(|it| it.maintenance || !is_local && is_held(model, resource));
        places.extend(hosts.map(|host| (resource.configured_id.to_string(), host.name.to_string())));
    }
    places
}

/// The connections to the guest nodes that are really connected, and their launchers. A plan places nothing rightly on a guest
/// that has yet to start: it ignores its standby, for example.
fn reached_hosts(world: &World) -> BTreeSet<&str> {
    let connected = world.remotes.iter().filter(|(name, _)| !world.connected_to(name).is_empty());
    connected.filter_map(|(name, host)| Some([name.as_str(), host.launcher.as_deref()?])).flatten().collect()
}

/// The same cluster before anything ran but what is held or `kept`, with its missing nodes safely down.
fn without_past(mut cib: Cib, held: &BTreeSet<(String, String)>, kept: &BTreeSet<&str>) -> Cib {
    for state in &mut cib.status.nodes {
        let host = state.uname.as_deref().unwrap_or(&state.id).to_owned();
        state.history.retain(|it| {
            kept.contains(&*it.id) || held.contains(&(base_name(&it.id).to_owned(), host.clone()))
        });
        if !state.remote_node && state.peer == PeerState::Offline {
            state.member = MemberState::NotMember;
            (state.join, state.expected) = (Some("down".into()), Some("down".into()));
        }
    }
    cib
}
