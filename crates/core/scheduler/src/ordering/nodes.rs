//! What becomes of nodes: fencing, shutdown, recovery of guests (S9; rule 3.14).

use super::{fencing, summary};
use crate::model::book::{self, relate};
use crate::model::{ActionId, Cause, Difference, Model, NodeId, Properties, ResourceId, Task};
use crate::state;

/// What happens to the nodes, in node-list order (S9; rules 3.14.5 to 3.14.7).
pub fn create(model: &mut Model<'_>) {
    let some_managed = model.top.iter().any(|top| any_managed(model, *top));
    let mut sequence = Sequence::default();
    for index in 0..model.node_order.len() {
        let node = model.node_order[index];
        let it = &model.nodes[node];
        if it.is_guest() {
            if it.remote_reset && some_managed && state::can_fence(model, node) {
                fence_guest(model, node);
            }
        } else if it.unclean && some_managed && state::can_fence(model, node) {
            let fence = book::fence(model, node, None, false, Some("node is unclean"), false);
            fencing::order(model, fence);
            sequence.add(model, node, fence, true);
        } else if it.online && it.shutdown && !it.is_pacemaker_remote() {
            let shutdown = shut_down(model, node);
            sequence.add(model, node, shutdown, false);
        }
    }
    sequence.finish(model);
}

/// Fencing of the nodes for which it is due, where nothing else is planned. Guests go with what launches them.
pub(crate) fn create_alone(model: &mut Model<'_>) {
    let some_managed = model.top.iter().any(|top| any_managed(model, *top));
    let mut sequence = Sequence::default();
    for node in model.node_order.clone() {
        let it = &model.nodes[node];
        if !it.is_guest() && it.unclean && some_managed && state::can_fence(model, node) {
            let fence = book::fence(model, node, None, false, Some("node is unclean"), false);
            sequence.add(model, node, fence, true);
        }
    }
    sequence.finish(model);
}

/// Whether the resource or anything inside is managed (rule 3.14.11).
fn any_managed(model: &Model<'_>, resource: ResourceId) -> bool {
    let it = &model.resources[resource];
    it.managed || it.children.iter().any(|child| any_managed(model, *child))
}

/// The order of node actions among each other (rule 3.14.6).
#[derive(Default)]
struct Sequence {
    /// Fencing actions of other nodes, oldest first.
    fencing: Vec<ActionId>,
    /// Shutdowns of other nodes, oldest first.
    shutdowns: Vec<ActionId>,
    /// What happens to the DC, and whether it is fencing.
    dc: Option<(ActionId, bool)>,
}

impl Sequence {
    fn add(&mut self, model: &mut Model<'_>, node: NodeId, action: ActionId, is_fencing: bool) {
        if model.nodes[node].already_fenced {
            model.actions[action].pseudo = true;
            model.actions[action].runnable = true;
        } else if model.nodes[node].is_dc {
            self.dc = Some((action, is_fencing));
        } else if is_fencing {
            if let Some(&previous) = self.fencing.last().filter(|_| !model.options.concurrent_fencing) {
                relate(model, previous, action, Properties::PLAIN);
            }
            self.fencing.push(action);
        } else {
            self.shutdowns.push(action);
        }
    }

    fn finish(self, model: &mut Model<'_>) {
        let Some((dc, is_fencing)) = self.dc else { return };
        if !is_fencing {
            for shutdown in self.shutdowns.iter().rev() {
                relate(model, *shutdown, dc, Properties::PLAIN);
            }
        }
        let last_only = !model.options.concurrent_fencing;
        let firsts = self.fencing.iter().rev().take(if last_only { 1 } else { usize::MAX });
        for fence in firsts {
            relate(model, *fence, dc, Properties::PLAIN);
        }
    }
}

fn shut_down(model: &mut Model<'_>, node: NodeId) -> ActionId {
    let key = format!("do_shutdown-{}", model.nodes[node].name);
    let cause = Cause::NodeState(node);
    let (id, _) = book::ownerless(model, &key, Task::Shutdown, Some(node), cause);
    book::require(model, id, cause);
    model.actions[id].set_meta("op_no_wait", "true");
    fencing::order_shutdown(model, id);
    id
}

/// Recovery of a guest or bundle node (rule 3.14.7): implied by what happens to its launcher.
fn fence_guest(model: &mut Model<'_>, node: NodeId) {
    let launcher = state::launcher_of_node(model, node);
    let mut stop = None;
    let mut operation = "off";
    if let Some(launcher) = launcher {
        // of several stops the newest counts
        stop = summary::find_first(model, launcher, &Task::Stop, None);
        if summary::find_first(model, launcher, &Task::Start, None).is_some() {
            operation = "reboot";
        }
    }
    let fence = book::fence(model, node, Some(operation), false, Some("guest is unclean"), false);
    let action = &mut model.actions[fence];
    action.pseudo = true;
    action.runnable = true;
    order_guest_fencing(model, node, fence, stop);
    if let Some(launcher) = launcher.filter(|_| model.applies(Difference::GuestFencing)) {
        await_launcher(model, node, launcher, fence);
    }
    fencing::order(model, fence);
}

/// A launcher that counts as stopped may yet be found running, or run on a node that has yet to be fenced (rule 3.8.7).
fn await_launcher(model: &mut Model<'_>, node: NodeId, launcher: ResourceId, fence: ActionId) {
    let mut firsts = model.resources[launcher].actions.clone();
    firsts.retain(|action| model.actions[*action].is_probe());
    for host in state::unseen_hosts(model, node) {
        if state::can_fence(model, host) {
            firsts.push(book::fence(model, host, None, false, None, false));
        }
    }
    for first in firsts {
        relate(model, first, fence, Properties::PLAIN);
    }
}

fn order_guest_fencing(model: &mut Model<'_>, node: NodeId, fence: ActionId, stop: Option<ActionId>) {
    let implied = Properties::FIRST_GATES_THEN | Properties::FIRST_PULLS_THEN;
    match stop {
        Some(stop) if model.actions[stop].pseudo => {
            if let Some(host) = model.actions[stop].node {
                let host_fencing = book::fence(model, host, None, false, None, false);
                relate(model, host_fencing, fence, implied);
            }
        }
        Some(stop) => {
            relate(model, stop, fence, implied);
        }
        None => {
            let connection = model.nodes[node].connection;
            let stop = connection.and_then(|it| summary::find_first(model, it, &Task::Stop, None));
            if let Some(stop) = stop {
                relate(model, stop, fence, Properties::PLAIN);
            }
        }
    }
}
