//! The connections to remote nodes, once they have their places (rule 3.31.2).

use crate::model::{Model, NodeId};
use crate::state;
use cib::value::Role;

/// What can be said about the connection to a remote node (rule 3.31.2).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConnectionState {
    Alive,
    /// It will be back, on the same or another host.
    Resting,
    Stopped,
    Failed,
    Unknown,
}

/// The state of a remote node's connection (rule 3.31.2).
pub fn connection_state(model: &Model<'_>, node: NodeId) -> ConnectionState {
    let Some(connection) = model.nodes[node].connection else { return ConnectionState::Unknown };
    let it = &model.resources[connection];
    let host = state::current_node(model, connection).map(|host| &model.nodes[host]);
    let host_unclean = host.is_some_and(|host| host.unclean);
    if it.next_role == Role::Stopped || it.assigned.is_none() {
        let remote = &model.nodes[node];
        let waits = it.next_role == Role::Stopped && it.reconnect_interval > 0;
        return if host_unclean {
            ConnectionState::Failed
        } else if !it.failed {
            ConnectionState::Stopped
        } else if waits && remote.remote_was_fenced && !shutdown_requested(model, node) {
            ConnectionState::Unknown
        } else {
            ConnectionState::Failed
        };
    }
    let Some(host) = host else { return ConnectionState::Unknown };
    let migrating = it.active_on.len() > 1
        && it.partial_migration_source.is_some()
        && it.partial_migration_target.is_some();
    if host_unclean || !host.online || migrating { ConnectionState::Resting } else { ConnectionState::Alive }
}

fn shutdown_requested(model: &Model<'_>, node: NodeId) -> bool {
    model.nodes[node].attributes.get("shutdown").is_some_and(|value| !matches!(&**value, "" | "0"))
}
