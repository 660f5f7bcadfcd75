//! Probes: finding out what is active where before anything is decided on assumptions (rule 3.8).

use super::{recurring, unfencing};
use crate::model::book::{NOT_RUNNING, fence_node, order, request_new};
use crate::model::{
    Cause, Difference, Discovery, Model, NodeId, Properties, ResourceId, ResourceKind, Side, Task,
};
use crate::placement::connection::{ConnectionState, connection_state};
use crate::state;
use cib::status::Note;
use cib::value::Role;

/// Probes what is not known yet, node by node (rule 3.8.1).
pub(super) fn schedule(model: &mut Model<'_>) {
    probe_unknown(model);
    probe_requested(model);
}

/// Adds the probes that the interlock needs, whatever the history and the discovery settings say.
fn probe_requested(model: &mut Model<'_>) {
    for status in &model.cib.status.nodes {
        let node = (!status.notes.is_empty()).then(|| state::find_node_by_id(model, &status.id));
        let Some(node) = node.flatten() else { continue };
        let is_reached = model.nodes[node].online
            && !model.nodes[node].unclean
            && !model.book.amendments.forbids_requested_probes(node);
        for name in status.noted(Note::Reprobe) {
            let Some(resource) = primitive_to_probe(model, name, node) else { continue };
            if planned(model, resource, node).is_none()
                && !follows_from_guest(model, resource, node)
                && is_reached
            {
                create(model, resource, node);
            }
            let probe = planned(model, resource, node);
            let timeout = crate::model::book::stop_timeout(model, resource);
            model.book.requested_probes.extend(probe.map(|probe| (probe, timeout)));
        }
    }
}

fn planned(model: &Model<'_>, resource: ResourceId, node: NodeId) -> Option<crate::model::ActionId> {
    let mut actions = model.resources[resource].actions.iter().copied();
    actions.find(|id| model.actions[*id].is_probe() && model.actions[*id].node == Some(node))
}

/// The primitive, or the instance of an anonymous clone, that the node's executor knows by this name.
fn primitive_to_probe(model: &Model<'_>, name: &str, node: NodeId) -> Option<ResourceId> {
    state::resource_by_id(model, name).or_else(|| {
        let first = state::resource_by_id(model, &format!("{name}:0"))?;
        let mut ancestors = std::iter::successors(Some(first), |it| model.resources[*it].parent);
        let instance = instance_to_probe(model, ancestors.find(|it| model.resources[*it].is_clone())?, node)?;
        state::resource_by_id(model, &format!("{name}:{}", model.resources[instance].instance?))
    })
}

fn probe_unknown(model: &mut Model<'_>) {
    if !model.options.enable_startup_probes {
        return;
    }
    let only_on: Vec<_> = model.top.iter().map(|top| discovered_only_on(model, *top)).collect();
    for node in model.node_order.clone() {
        if model.applies(Difference::UnknownGuest) {
            await_guest(model, node);
        }
        let it = &model.nodes[node];
        if !it.online {
            let is_lost = it.is_remote() && is_lost(model, node);
            if is_lost {
                fence_node(model, node, "the connection is unrecoverable", false);
            }
        } else if !it.unclean && it.probes_allowed && !stays_cut_off(model, node) {
            for (index, only_on) in only_on.iter().enumerate() {
                if only_on.as_ref().is_none_or(|nodes| nodes.contains(&node)) {
                    probe(model, model.top[index], node);
                }
            }
        }
    }
}

/// Whether a node's connection does not work and is not managed: no probe would get there, however often it is tried
/// (rule 3.8.7). On an unclean host a connection never counts as failed.
fn stays_cut_off(model: &Model<'_>, node: NodeId) -> bool {
    let it = &model.nodes[node];
    let is_down = || model.cib.status.node(&it.id).is_none_or(|state| state.member.time(1) <= 0);
    let connection = it.connection.map(|connection| &model.resources[connection]);
    model.applies(Difference::UnmanagedConnection)
        && connection.is_some_and(|it| !it.managed && (it.failed || is_down()))
}

/// The nodes of a primitive or group with exclusive discovery. With hundreds of remote nodes it is looked at on no other.
fn discovered_only_on(model: &Model<'_>, top: ResourceId) -> Option<Vec<NodeId>> {
    let it = &model.resources[top];
    (it.exclusive_discovery && (it.is_primitive() || it.is_group())).then(|| {
        let entries = it.children.iter().chain([&top]).flat_map(|one| model.resources[*one].allowed.iter());
        entries.filter(|entry| entry.discovery == Discovery::Exclusive).map(|entry| entry.node).collect()
    })
}

/// What may run in a guest starts nowhere while a probe may still find the guest, nor before the stop of a guest into
/// which no probe can look (rule 3.8.7).
fn await_guest(model: &mut Model<'_>, node: NodeId) {
    let Some((guest, connection)) = state::launcher_of_node(model, node).zip(model.nodes[node].connection)
    else {
        return;
    };
    if model.resources[model.top_of(guest)].bundle().is_some() {
        return;
    }
    let (properties, cause) = (Properties::PLAIN | Properties::GUEST_ALLOWED, Cause::Launcher(guest));
    let unknown = [guest, connection].into_iter().find(|one| may_be_found(model, *one));
    let leaves_unseen = !model.nodes[node].online
        && model.resources[guest].current_role > Role::Stopped
        && guest_will_stop(model, guest, node);
    if unknown.is_none() && !leaves_unseen {
        return;
    }
    if unknown == Some(guest) {
        order(model, Side::task(guest, Task::Monitor), Side::task(connection, Task::Stop), properties, cause);
    }
    // a bundle's addresses do not wait for the start of the bundle
    let replicas =
        model.top.iter().filter_map(|top| model.resources[*top].bundle()).flat_map(|it| &it.replicas);
    let candidates: Vec<_> = model.top.iter().copied().chain(replicas.filter_map(|it| it.ip)).collect();
    for top in candidates {
        if top == model.top_of(guest)
            || cannot_be_behind_a_connection(model, top, node)
            || !may_be_discovered(model, top, node)
        {
            continue;
        }
        let start = || Side::task(top, Task::Start);
        if let Some(unknown) = unknown {
            order(model, Side::task(unknown, Task::Monitor), start(), properties, cause);
        }
        if leaves_unseen && !is_wholly_probed(model, top, node) {
            order(model, Side::task(guest, Task::Stop), start(), Properties::PLAIN, cause);
        }
    }
}

fn is_wholly_probed(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    let children = &model.resources[resource].children;
    state::is_probed(model, resource, node)
        || (!children.is_empty() && children.iter().all(|child| is_wholly_probed(model, *child, node)))
}

/// Whether the resource counts as stopped only because some cluster node has not looked yet.
fn may_be_found(model: &Model<'_>, resource: ResourceId) -> bool {
    let is_unknown = |node: &NodeId| {
        let it = &model.nodes[*node];
        it.online && !it.is_pacemaker_remote() && !state::is_probed(model, resource, *node)
    };
    let mut requested = model.cib.status.nodes.iter().flat_map(|it| it.noted(Note::Reprobe));
    let it = &model.resources[resource];
    it.current_role == Role::Stopped
        && (model.node_order.iter().any(is_unknown) || requested.any(|name| *name == *it.id))
}

/// Whether a remote node that is offline may run resources, and no connection will find out (rule 4.73.10).
fn is_lost(model: &Model<'_>, node: NodeId) -> bool {
    let it = &model.nodes[node];
    match connection_state(model, node) {
        ConnectionState::Failed => true,
        // after a refresh, a probe may still find the connection over which the node has asked to leave
        ConnectionState::Stopped
            if it.shutdown && it.connection.is_some_and(|it| may_be_found(model, it)) =>
        {
            false
        }
        ConnectionState::Stopped if model.options.fencing_enabled && !it.maintenance => {
            model.cib.status.node(&it.id).is_some_and(|state| state.expected.as_deref() == Some("member"))
        }
        _ => false,
    }
}

/// Probes `resource` on `node` unless there is a reason not to (rule 3.8.2). Returns whether a probe of
/// it was created.
fn probe(model: &mut Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    if cannot_be_behind_a_connection(model, resource, node) {
        return false;
    }
    match &model.resources[resource].kind {
        ResourceKind::Primitive(_) => {}
        ResourceKind::Group(_) => return probe_members(model, resource, node),
        ResourceKind::Clone(_) => return probe_clone(model, resource, node),
        ResourceKind::Bundle(_) => return probe_bundle(model, resource, node),
    }
    let it = &model.resources[resource];
    let comes_with_container = it.launcher.is_some() && !it.is_remote_connection;
    if comes_with_container || it.removed || is_known_on(model, resource, node) {
        return false;
    }
    if !may_be_discovered(model, resource, node) || follows_from_guest(model, resource, node) {
        return false;
    }
    create(model, resource, node);
    true
}

/// The history of a migration with a remote node is read last. In a cloned group, it can then go to another instance than the
/// histories of the other members on its node.
fn is_known_on(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    let it = &model.resources[resource];
    let instances = &model.resources[model.top_of(resource)].children;
    let members = instances.iter().flat_map(|instance| &model.resources[*instance].children);
    let mut same = members.filter(|member| model.resources[**member].configured_id == it.configured_id);
    state::is_probed(model, resource, node)
        || it.allow_migrate
            && !it.unique
            && model.applies(Difference::MigrationUnreachable)
            && same.any(|member| state::is_probed(model, *member, node))
}

/// Whether the configuration has this primitive probed on the node.
pub(crate) fn is_probed_on(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    model.options.enable_startup_probes
        && !cannot_be_behind_a_connection(model, resource, node)
        && may_be_discovered(model, resource, node)
}

/// Fence devices, guests' launchers and connections do not run on such nodes.
fn cannot_be_behind_a_connection(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    let (it, host) = (&model.resources[resource], &model.nodes[node]);
    host.is_pacemaker_remote()
        && (it.is_fence_device
            || it.is_remote_connection
            || (host.is_guest() && contains_guest(model, resource) && !may_nest(model, resource, node)))
}

/// A bundle's container may run in a guest, unless that guest is a container of a bundle itself.
fn may_nest(model: &Model<'_>, launcher: ResourceId, guest: NodeId) -> bool {
    model.applies(Difference::BundleInGuest)
        && model.bundle_of(launcher).is_some()
        && state::launcher_of_node(model, guest).is_some_and(|it| model.bundle_of(it).is_none())
}

fn contains_guest(model: &Model<'_>, resource: ResourceId) -> bool {
    let it = &model.resources[resource];
    it.launched.iter().any(|launched| model.resources[*launched].is_remote_connection)
}

/// What `resource-discovery` says.
pub fn may_be_discovered(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    let top = model.top_of(resource);
    let it = &model.resources[resource];
    let entry = it.allowed.get(node);
    if it.exclusive_discovery || model.resources[top].exclusive_discovery {
        return entry.is_some_and(|entry| entry.discovery == Discovery::Exclusive);
    }
    entry.map_or(model.nodes[node].discovery, |entry| entry.discovery) != Discovery::Never
}

/// Whether the state inside a guest follows from that of the guest, which is stopped or will be.
fn follows_from_guest(model: &mut Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    if !model.nodes[node].is_guest() {
        return false;
    }
    let Some(guest) = state::launcher_of_node(model, node) else { return false };
    let then = Side::task(model.top_of(resource), Task::Start);
    let cause = Cause::Launcher(guest);
    if model.resources[guest].current_role == Role::Stopped {
        let assigned = model.resources[guest].assigned;
        if assigned.is_some_and(|assigned| !state::is_probed(model, guest, assigned)) {
            order(model, Side::task(guest, Task::Monitor), then, Properties::PLAIN, cause);
        }
        return true;
    }
    if guest_will_stop(model, guest, node) {
        order(model, Side::task(guest, Task::Stop), then, Properties::PLAIN, cause);
        return true;
    }
    false
}

fn guest_will_stop(model: &Model<'_>, guest: ResourceId, node: NodeId) -> bool {
    let (it, node) = (&model.resources[guest], &model.nodes[node]);
    let moves = it.current_role > Role::Stopped
        && it.assigned.is_some_and(|assigned| !it.active_on.contains(&assigned));
    let may_migrate = it.allow_migrate && model.applies(Difference::GuestMigration);
    node.remote_reset || node.unclean || it.failed || it.next_role == Role::Stopped || moves && !may_migrate
}

fn probe_members(model: &mut Model<'_>, group: ResourceId, node: NodeId) -> bool {
    let mut any = false;
    for index in 0..model.resources[group].children.len() {
        any |= probe(model, model.resources[group].children[index], node);
    }
    any
}

/// Rule 3.8.3.
fn probe_clone(model: &mut Model<'_>, clone: ResourceId, node: NodeId) -> bool {
    let it = &model.resources[clone];
    let is_enabled = it.allowed.get(node).is_some_and(|entry| entry.discovery == Discovery::Exclusive);
    if it.exclusive_discovery && !is_enabled {
        model.resources[clone].allowed.remove(node);
        return false;
    }
    sort_by_number(model, clone);
    if model.resources[clone].unique {
        return probe_members(model, clone, node);
    }
    match instance_to_probe(model, clone, node) {
        Some(instance) => probe(model, instance, node),
        None => false,
    }
}

fn sort_by_number(model: &mut Model<'_>, clone: ResourceId) {
    let children = &model.resources[clone].children;
    let number = |id: &ResourceId| model.resources[*id].instance;
    if !children.is_sorted_by_key(number) {
        let mut sorted = children.clone();
        sorted.sort_by_key(number);
        model.resources[clone].children = sorted;
    }
}

/// The one instance of an anonymous clone that stands for the clone on `node`.
fn instance_to_probe(model: &Model<'_>, clone: ResourceId, node: NodeId) -> Option<ResourceId> {
    let instances = &model.resources[clone].children;
    let known = instances.iter().find(|instance| is_probed_in_part(model, **instance, node));
    let assigned =
        || instances.iter().find(|instance| state::location(model, **instance, false) == Some(node));
    known.or_else(assigned).or_else(|| instances.first()).copied()
}

fn is_probed_in_part(model: &Model<'_>, resource: ResourceId, node: NodeId) -> bool {
    let it = &model.resources[resource];
    if it.is_primitive() {
        return state::is_probed(model, resource, node);
    }
    it.children.iter().any(|child| is_probed_in_part(model, *child, node))
}

/// Rule 3.8.4.
fn probe_bundle(model: &mut Model<'_>, bundle: ResourceId, node: NodeId) -> bool {
    let Some(settings) = model.resources[bundle].bundle() else { return false };
    let alone_on_host = settings.replicas_per_host <= 1;
    let replicas = settings.replicas.clone();
    let mut any = false;
    for replica in &replicas {
        if let Some(ip) = replica.ip {
            any |= probe(model, ip, node);
        }
        if let Some(child) = replica.child.filter(|_| replica.node == Some(node)) {
            any |= probe(model, child, node);
        }
        if probe(model, replica.container, node) {
            any = true;
            if alone_on_host {
                let others = replicas.iter().map(|other| other.container);
                hold_back(model, replica.container, others);
            }
        }
        if let Some(connection) = replica.connection {
            if probe(model, connection, node) {
                any = true;
                order_connection_probe(model, replica.container, connection, node);
            }
        }
    }
    any
}

/// No other replica may start on a host before it is known that none is there already.
fn hold_back(model: &mut Model<'_>, container: ResourceId, others: impl Iterator<Item = ResourceId>) {
    let properties = Properties::PLAIN | Properties::SAME_NODE;
    for other in others.filter(|other| *other != container) {
        let (first, then) = (Side::task(container, Task::Monitor), Side::task(other, Task::Start));
        order(model, first, then, properties, Cause::Launcher(container));
    }
}

fn order_connection_probe(
    model: &mut Model<'_>,
    container: ResourceId,
    connection: ResourceId,
    node: NodeId,
) {
    if let Some(probe) = planned(model, connection, node) {
        let (first, then) = (Side::task(container, Task::Start), Side::Action(probe));
        order(model, first, then, Properties::NESTED_PROBE, Cause::Launcher(container));
    }
}

/// Rules 3.8.5 and 3.8.6.
fn create(model: &mut Model<'_>, resource: ResourceId, node: NodeId) {
    let cause = Cause::StateUnknown { resource, node };
    let probe = request_new(model, resource, Task::Monitor, 0, Some(node), false, cause);
    model.actions[probe].optional = false;
    unfencing::order_before(model, resource, node, probe, Properties::PLAIN);
    let it = &model.resources[resource];
    let expected = if !it.active_on.contains(&node) {
        Some(NOT_RUNNING)
    } else if it.current_role == Role::Promoted {
        Some(recurring::RUNNING_PROMOTED)
    } else {
        None
    };
    if let Some(expected) = expected {
        model.actions[probe].set_meta("op_target_rc", expected);
    }
    order_start_after(model, resource, probe, cause);
    if model.applies(Difference::ProbeBeforePromotion) && !awaits_connection(model, node) {
        // also where no instance is to start, one may be found promoted (rule 3.8.7)
        let top = model.top_of(resource);
        if model.resources[top].promotable || model.resources[top].is_bundle() {
            order(model, Side::Action(probe), Side::task(top, Task::Promote), Properties::PLAIN, cause);
            model.actions_extra.probes_before_promotion.entry(top).or_default().push(probe);
        }
    }
}

/// Whether the node's connection has yet to start, which may itself be ordered after anything but what is in its bundle.
fn awaits_connection(model: &Model<'_>, node: NodeId) -> bool {
    let connection = model.nodes[node].connection.filter(|it| model.bundle_of(*it).is_none());
    connection.is_some_and(|it| model.resources[it].current_role != Role::Started)
}

fn order_start_after(
    model: &mut Model<'_>,
    resource: ResourceId,
    probe: crate::model::ActionId,
    cause: Cause,
) {
    let top = model.top_of(resource);
    let whole = if model.resources[top].is_clone() { top } else { resource };
    let mut properties = Properties::PLAIN;
    if !model.actions[probe].runnable && model.resources[whole].active_on.is_empty() {
        properties |= Properties::FIRST_GATES_THEN;
    }
    order(model, Side::Action(probe), Side::task(whole, Task::Start), properties, cause);
    if model.resources[whole].reloading {
        order(model, Side::Action(probe), Side::task(whole, Task::Reload), Properties::PLAIN, cause);
    }
}
