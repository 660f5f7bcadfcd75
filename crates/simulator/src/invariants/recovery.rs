//! Once faults have ended, the cluster becomes idle and really runs the services that a new cluster would start on the same nodes.

use cib::config::{Operation, ResourceKind};
use cib::status::{MemberState, PeerState};
use cib::{Cib, base_name};
use cluster::{FenceState, Node, Planner, SchedulerPlanner};
use transition::Work;

use super::copies::{Policy, is_service, pairs, primitives};
use super::{fixed_point, is_at_fixed_point, replicas_agree};
use crate::world::World;

fn quorate_node(world: &World) -> Option<&Node> {
    world.hosts.values().filter_map(|host| host.node.as_ref()).find(|node| node.status().view.quorate)
}

/// Whether fencing has failed so often that the cluster waits for its next recheck.
pub fn waits_for_fencing(world: &World) -> bool {
    quorate_node(world).is_some_and(|node| {
        fixed_point::has_given_up(node, &SchedulerPlanner.plan(&node.cib(), world.now(0).local()))
    })
}

/// A node with quorum, and the remote nodes that it has failed to fence and for which no device is configured.
pub fn remotes_without_device(world: &World) -> Option<(String, Vec<String>)> {
    let node = quorate_node(world).filter(|_| waits_for_fencing(world))?;
    let (status, mut policy) = (node.status(), Policy::default());
    policy.add(&node.cib(), world.now(0));
    let has_failed =
        |name: &String| status.fencing.iter().any(|it| it.target == *name && it.state == FenceState::Failed);
    Some((status.name.to_string(), policy.without_device.into_iter().filter(has_failed).collect()))
}

/// Whether the interlock waits for a remote node whose connection is unmanaged: only an administrator can end that.
pub fn waits_for_unmanaged_remote(world: &World) -> bool {
    quorate_node(world).is_some_and(|node| {
        let unmanaged = SchedulerPlanner.plan(&node.cib(), world.now(0).local()).unmanaged.resources;
        let is_left_alone = |host: &str| unmanaged.contains(host) && world.connected_to(host).is_empty();
        let refusals = node.status().refusals;
        !refusals.is_empty()
            && refusals.iter().all(|it| it.missing.iter().any(|(host, _)| is_left_alone(host)))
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
        let operations = || primitive.operations.iter().flatten();
        let monitors = |role| {
            operations()
                .any(|it: &Operation| it.interval > 0 && it.is_enabled() && it.attributes.get("role") == role)
        };
        let has_roles = lineage.iter().any(|it| {
matches!(&it.kind, ResourceKind::Bundle(bundle) if bundle.container.iter().any(|it| it.promoted_max > 0))
                || pairs(&it.meta).any(|(name, _)| name == "promotable")
        });
        primitive.class.as_deref() == Some("stonith")
            || monitors(None)
                && (!has_roles || monitors(Some("Promoted")))
                && operations().all(|it| it.attributes.get("on-fail") != Some("ignore"))
    })
}

/// The cluster is idle, and rightly so. Nothing is expected without quorum.
pub fn is_idle(world: &World) -> Result<(), String> {
    if quorate_node(world).is_none() {
        return Ok(());
    }
    if !world.is_settled() {
        return Err("the cluster does not become idle".to_owned());
    }
    replicas_agree(world)?;
    is_at_fixed_point(world)
}

/// Every service runs and is promoted if it can be, and none more often than it may.
pub fn services_run(world: &World) -> Result<(), String> {
    let Some(cib) = quorate_node(world).map(Node::cib).filter(|cib| !is_held_back(world, cib)) else {
        return Ok(());
    };
    if let Some(excess) = world.watch.copies.as_ref().and_then(|copies| copies.excess()) {
        return Err(format!("there are still {excess}"));
    }
    // not the containers of bundles: any replica will do
    let services = primitives(&cib.configuration)
        .into_iter()
        .filter(|(it, _)| is_service(it.class.as_deref(), it.agent_type.as_deref()));
    let services: Vec<String> = services.map(|(_, lineage)| lineage[0].id.to_string()).collect();
    let planned = SchedulerPlanner.plan(&without_past(cib), world.now(0).local());
    for action in planned.graph.actions().filter(|action| action.work() == Work::Operation) {
        let service =
            action.primitive.as_ref().filter(|it| services.iter().any(|id| id == base_name(&it.id)));
        let Some(id) = service.map(|it| base_name(&it.id)) else { continue };
        let is_in = |resources: &[String]| resources.iter().any(|one| base_name(one) == id);
        match &*action.operation {
            "start" if !world.services().any(|(_, active, _)| is_in(active)) => {
                return Err(format!("{id} is not running on any node"));
            }
            "promote" if !world.services().any(|(_, _, promoted)| is_in(promoted)) => {
                return Err(format!("{id} is not promoted on any node"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Whether the configuration tells the cluster to leave services as they are.
fn is_held_back(world: &World, cib: &Cib) -> bool {
    let configuration = &cib.configuration;
    let resources = primitives(configuration).into_iter().flat_map(|(_, lineage)| lineage).map(|it| &it.meta);
    let nodes = configuration.nodes.iter().map(|node| &node.instance_attributes);
    let blocks =
        resources.chain(nodes).chain([&configuration.cluster_properties, &configuration.rsc_defaults]);
    blocks.flat_map(|blocks| pairs(blocks)).any(|(name, value)| {
        match (name, cib::value::parse_boolean(value)) {
            ("maintenance" | "maintenance-mode", Some(true)) | ("is-managed", Some(false)) => true,
            ("shutdown-lock", Some(true)) => world.hosts.values().any(|host| host.node.is_none()),
            ("multiple-active", _) => matches!(value, "block" | "stop_only"),
            _ => false,
        }
    })
}

/// The same cluster before anything ran, with its missing nodes safely down.
fn without_past(mut cib: Cib) -> Cib {
    for state in &mut cib.status.nodes {
        state.history.clear();
        if !state.remote_node && state.peer == PeerState::Offline {
            state.member = MemberState::NotMember;
            (state.join, state.expected) = (Some("down".into()), Some("down".into()));
        }
    }
    cib
}
