//! Orderings around connections of remote and guest nodes (rule 3.31).

use crate::model::book::{fence_node, order};
use crate::model::{ActionId, Cause, Difference, Model, NodeId, Properties, ResourceId, Side, Task};
use crate::placement::connection::{ConnectionState, connection_state};
use crate::state;
use cib::value::Role;

/// Rules between actions on remote and guest nodes and their connections (S8).
pub fn create(model: &mut Model<'_>) {
    if !model.have_remote_nodes {
        return;
    }
    let ids: Vec<ActionId> = model.actions.ids().rev().collect();
    for action in ids {
        let Some(resource) = model.actions[action].resource else { continue };
        let clears = model.actions[action].task == Task::ClearFailcount;
        if clears && model.resources[resource].remote_node.is_some() {
            let start = Side::task(resource, Task::Start);
            order(model, Side::Action(action), start, Properties::PLAIN, Cause::Action(action));
            continue;
        }
        order_action(model, action, resource);
        if model.applies(Difference::MigrationConnection) && model.actions[action].task == Task::MigrateTo {
            await_target(model, action, resource);
        }
    }
}

fn order_action(model: &mut Model<'_>, action: ActionId, resource: ResourceId) {
    let Some(node) = model.actions[action].node.filter(|_| !model.actions[action].pseudo) else { return };
    let Some(connection) = model.nodes[node].connection.filter(|_| model.nodes[node].is_pacemaker_remote())
    else {
        return;
    };
    if model.actions[action].task == Task::Start {
        stops_elsewhere(model, resource, node, connection);
    }
    match model.resources[connection].launcher {
        Some(launcher) => on_guest(model, action, node, connection, launcher),
        None => on_remote(model, action, node, connection),
    }
}

/// A resource is sent to a remote or guest node only when that can be reached (rule 1.14.10).
fn await_target(model: &mut Model<'_>, action: ActionId, resource: ResourceId) {
    let connection = model.resources[resource].assigned.and_then(|target| model.nodes[target].connection);
    if let Some(connection) = connection.filter(|it| model.resources[*it].current_role != Role::Started) {
        after_start(model, connection, action, Properties::NONE);
    }
}

/// Rule 3.31.3: a resource leaves its old node when the new one can be reached.
fn stops_elsewhere(model: &mut Model<'_>, resource: ResourceId, node: NodeId, connection: ResourceId) {
    for index in (0..model.resources[resource].actions.len()).rev() {
        let stop = model.resources[resource].actions[index];
        if model.actions[stop].task == Task::Stop && model.actions[stop].node != Some(node) {
            let start = Side::task(connection, Task::Start);
            order(model, start, Side::Action(stop), Properties::PLAIN, Cause::Launcher(connection));
        }
    }
}

/// The task as far as the connection is concerned: a migration is a stop.
fn effective_task(model: &Model<'_>, action: ActionId) -> Task {
    match &model.actions[action].task {
        Task::MigrateTo | Task::MigrateFrom => Task::Stop,
        task => task.clone(),
    }
}

fn after_start(model: &mut Model<'_>, connection: ResourceId, action: ActionId, more: Properties) {
    let properties = Properties::GUEST_ALLOWED | Properties::FIRST_GATES_THEN | more;
    let start = Side::task(connection, Task::Start);
    order(model, start, Side::Action(action), properties, Cause::Launcher(connection));
}

fn before_stop(model: &mut Model<'_>, connection: ResourceId, action: ActionId, more: Properties) {
    let properties = Properties::GUEST_ALLOWED | more;
    let stop = Side::task(connection, Task::Stop);
    order(model, Side::Action(action), stop, properties, Cause::Launcher(connection));
}

/// Rule 3.31.4.
fn on_remote(model: &mut Model<'_>, action: ActionId, node: NodeId, connection: ResourceId) {
    let is_broken = model.resources[connection].failed && !model.options.fencing_enabled;
    let connection_is = match connection_state(model, node) {
        ConnectionState::Alive if is_broken && model.applies(Difference::BrokenConnection) => {
            ConnectionState::Resting
        }
        state => state,
    };
    let none = Properties::NONE;
    match effective_task(model, action) {
        Task::Start | Task::Promote => {
            let failed = connection_is == ConnectionState::Failed;
            after_start(model, connection, action, if failed { Properties::FIRST_PULLS_THEN } else { none });
        }
        Task::Stop => match connection_is {
            ConnectionState::Alive => before_stop(model, connection, action, Properties::THEN_PULLS_FIRST),
            ConnectionState::Failed => {
                fence(model, node, "resources are active but connection is unrecoverable");
            }
            _ if model.resources[connection].next_role == Role::Stopped => {
                before_stop(model, connection, action, Properties::THEN_PULLS_FIRST);
            }
            _ => after_start(model, connection, action, none),
        },
        Task::Demote => {
            if matches!(connection_is, ConnectionState::Resting | ConnectionState::Unknown) {
                after_start(model, connection, action, none);
            }
        }
        _ if model.actions[action].interval > 0 => {
            after_start(model, connection, action, Properties::FIRST_PULLS_THEN);
        }
        task => {
            if task == Task::Monitor && connection_is == ConnectionState::Failed {
                fence(model, node, "resources are in unknown state and connection is unrecoverable");
            }
            if is_leaving(model, node, connection) {
                before_stop(model, connection, action, Properties::FIRST_GATES_THEN);
            } else {
                after_start(model, connection, action, none);
            }
        }
    }
}

fn is_leaving(model: &Model<'_>, node: NodeId, connection: ResourceId) -> bool {
    state::current_node(model, connection).is_some()
        && connection_state(model, node) == ConnectionState::Stopped
}

/// Rule 3.31.5.
fn on_guest(
    model: &mut Model<'_>,
    action: ActionId,
    node: NodeId,
    connection: ResourceId,
    launcher: ResourceId,
) {
    let failed = model.resources[launcher].failed;
    if failed {
        fence(model, node, "container failed");
    }
    let recurring = model.actions[action].interval > 0;
    match effective_task(model, action) {
        Task::Start | Task::Promote => {
            after_start(model, launcher, action, Properties::FIRST_PULLS_THEN);
            after_start(model, connection, action, Properties::NONE);
        }
        Task::Stop | Task::Demote if state::is_reconnecting(model, node) => {
            if model.resources[connection].assigned.is_some() {
                after_start(model, connection, action, Properties::NONE);
            } else {
                fence(model, node, "resources are active but the connection stays stopped");
            }
        }
        Task::Stop | Task::Demote => {
            if !failed {
                before_stop(model, connection, action, Properties::NONE);
            }
        }
        Task::Monitor if recurring => after_start(model, connection, action, Properties::FIRST_PULLS_THEN),
        _ if recurring => {}
        // rule 3.8.7
        Task::Monitor if model.applies(Difference::UnknownGuest) && is_leaving(model, node, connection) => {
            before_stop(model, connection, action, Properties::NONE);
        }
        _ => after_start(model, connection, action, Properties::NONE),
    }
}

fn fence(model: &mut Model<'_>, node: NodeId, reason: &str) {
    fence_node(model, node, reason, false);
}
