//! That a node has to be fenced, whichever stage finds it out (rules 1.7.8, 3.14.1, 3.14.2).

use super::{actions, unfencing};
use crate::model::{ActionId, Cause, Model, NodeId, ResourceId, Task};
use crate::state;

/// Meta-attribute with the delay of rule 3.14.10, in seconds.
const PRIORITY_DELAY: &str = "priority-fencing-delay";

/// The fencing action of `node` (rules 3.14.1, 3.14.2): one per node and operation (`on`, `off`,
/// `reboot`; default the option `fencing-action`), created optional. Becomes required only if asked for
/// and possible. The first reason stays.
pub fn fence(
    model: &mut Model<'_>,
    node: NodeId,
    operation: Option<&str>,
    optional: bool,
    reason: Option<&str>,
    priority_delay: bool,
) -> ActionId {
    let operation = operation.unwrap_or(model.options.fencing_action.name());
    let key = format!("stonith-{}-{operation}", model.nodes[node].name);
    let (id, is_new) = actions::ownerless(model, &key, Task::Fence, Some(node), Cause::NodeState(node));
    let mut optional = optional;
    if is_new {
        let it = &model.nodes[node];
        let (name, node_id) = (it.name.clone(), it.id.clone());
        let action = &mut model.actions[id];
        action.set_meta("on_node", name);
        action.set_meta("on_node_uuid", node_id);
        action.set_meta("stonith_action", operation);
        if model.have_unfencing {
            optional &= !unfencing::add_digests(model, node, id);
        }
    }
    let wants_delay = priority_delay || model.actions[id].meta.contains_key(PRIORITY_DELAY);
    if model.options.priority_fencing_delay > 0 && wants_delay {
        let delay = delay_by_priority(model, node);
        model.actions[id].set_meta(PRIORITY_DELAY, delay.to_string());
    }
    if !optional && state::can_fence(model, node) {
        actions::require(model, id, Cause::NodeState(node));
    }
    if let Some(reason) = reason {
        model.actions[id].set_reason(reason);
    }
    id
}

/// "Fence N for REASON" while status is read or actions are made (rule 1.7.8): records that the node
/// cannot be trusted; whether it is fenced is decided at the end.
pub fn fence_node(model: &mut Model<'_>, node: NodeId, reason: &str, priority_delay: bool) {
    let it = &model.nodes[node];
    let connection = it.connection;
    if it.is_guest() {
        fail_launcher(model, node);
    } else if let Some(lost) = connection.filter(|connection| is_lost_guest(model, *connection)) {
        let lost = &mut model.resources[lost];
        lost.failed = true;
        lost.stop_required = true;
    } else if it.is_remote() {
        let managed = connection.is_none_or(|connection| model.resources[connection].managed);
        model.nodes[node].remote_reset |= managed;
        model.nodes[node].unclean = true;
        fence(model, node, None, true, Some(reason), false);
    } else if !it.unclean {
        model.nodes[node].unclean = true;
        fence(model, node, None, true, Some(reason), priority_delay);
    }
}

/// A guest node is fenced through the resource that launches it.
fn fail_launcher(model: &mut Model<'_>, node: NodeId) {
    let Some(launcher) = state::launcher_of_node(model, node) else { return };
    let it = &mut model.resources[launcher];
    if !it.failed && it.managed {
        it.failed = true;
        it.stop_required = true;
        model.nodes[node].remote_reset = true;
    }
}

/// The connection of a former guest node whose launcher is no longer configured.
fn is_lost_guest(model: &Model<'_>, connection: ResourceId) -> bool {
    let it = &model.resources[connection];
    it.removed_launched && it.launcher.is_none()
}

/// Rule 3.14.10, in seconds.
fn delay_by_priority(model: &Model<'_>, node: NodeId) -> u64 {
    let it = &model.nodes[node];
    let configured = cib::value::seconds_from_milliseconds(model.options.priority_fencing_delay);
    if it.is_pacemaker_remote() || it.online {
        return 0;
    }
    let members = || model.nodes.values().filter(|node| !node.is_pacemaker_remote());
    let total = members().count();
    let online = members().filter(|node| node.online).count();
    let highest = members().map(|node| node.priority).max().unwrap_or_default();
    let lowest = members().map(|node| node.priority).min().unwrap_or_default();
    if online > total / 2 || highest == lowest || it.priority < highest { 0 } else { configured }
}
