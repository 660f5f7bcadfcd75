//! The scheduler's reasons for scores, actions and orderings in words.

use cib::value::Score;
use scheduler::model::{ActionId, Cause as Reason, Model, NodeId, Origin, ResourceId};

use super::run::unavailable;

/// A cause in words, with the id and line of the configuration that it comes from.
pub fn cause(model: &Model, cause: Reason) -> String {
    let resource = |id: ResourceId| model.resources[id].printable_id().to_string();
    let node = |id: NodeId| model.nodes[id].name.to_string();
    match cause {
        Reason::Agent(id) => format!("{} can only run on cluster nodes", resource(id)),
        Reason::Unfencing(id) => format!("{} needs an unfenced node", resource(id)),
        Reason::NodeBase(id) => format!("the node's own score ({})", node(id)),
        Reason::SymmetricCluster => "symmetric-cluster: every node may run it".to_owned(),
        Reason::Location(id) => {
            let location = &model.locations[id];
            let name = location.source.map(|index| constraint(model, index));
            format!("location constraint {}", name.unwrap_or_else(|| location.id.to_string()))
        }
        Reason::Colocation(id) => {
            let it = &model.colocations[id];
            let (dependent, primary) = (resource(it.dependent), resource(it.primary));
            match it.source {
                Some(_) => {
                    format!("colocation {} of {dependent} with {primary}{}", it.id, line(model, it.source))
                }
                None if it.score < Score::INFINITY => format!("{dependent} prefers to be with {primary}"),
                None => format!("{dependent} must be with {primary}"),
            }
        }
        Reason::Stickiness(id) => format!("resource-stickiness of {}: it is active here", resource(id)),
        Reason::FailureThreshold { resource: id, fail_count, .. } => {
            format!("migration-threshold of {} reached ({fail_count} failures)", resource(id))
        }
        Reason::Failure { resource: id, node: on } => format!("{} failed on {}", resource(id), node(on)),
        Reason::Ticket(id) => format!("ticket {}", model.tickets[id].id),
        Reason::ShutdownLock { resource: id, node: on } => {
            format!("{} is locked to {}", resource(id), node(on))
        }
        Reason::ExclusiveDiscovery(id) => {
            format!("{} may only be probed where a constraint says so", resource(id))
        }
        Reason::NodeHealth(id) => format!("health of {}", node(id)),
        Reason::Utilization(id) => format!("capacity for {}", resource(id)),
        Reason::Unmanaged(id) => format!("{} is unmanaged and stays where it is", resource(id)),
        Reason::Maintenance(id) => format!("{} is in maintenance", node(id)),
        Reason::TargetRole(id) => format!("target-role of {}", resource(id)),
        Reason::Removed(id) => format!("{} is not configured any more", resource(id)),
        Reason::MultiplyActive(id) => format!("{} was found active on several nodes", resource(id)),
        Reason::PartOf(id) => format!("part of {}", resource(id)),
        Reason::Launcher(id) => format!("needs {}", resource(id)),
        Reason::NodeState(id) => {
            let state = unavailable(&model.nodes[id]).unwrap_or_else(|| "its state".to_owned());
            format!("{} is {state}", node(id))
        }
        Reason::NoQuorum => "this partition has no quorum".to_owned(),
        Reason::Order(index) => format!("order constraint {}", constraint(model, index)),
        Reason::Action(id) => format!("follows from {}", action(model, id)),
        Reason::DefinitionChanged { resource: id, node: on } => {
            format!("the definition of {} changed since it was started on {}", resource(id), node(on))
        }
        Reason::StateUnknown { resource: id, node: on } => {
            format!("the state of {} on {} is not known yet", resource(id), node(on))
        }
        Reason::Transition(id) => format!("{} is not yet in its target state", resource(id)),
        Reason::FencingRequested(id) => format!("fencing of {} was requested", node(id)),
        Reason::Promotion(id) => format!("promotion score of {}", resource(id)),
    }
}

/// Where a chain of causes ends, in words.
pub(super) fn origin_text(model: &Model, origin: Origin) -> String {
    let resource = |id: ResourceId| model.resources[id].printable_id().to_string();
    match origin {
        Origin::Resource(id) => format!("because of {}", resource(id)),
        Origin::Constraint(index) => format!("because of constraint {}", constraint(model, index)),
        Origin::Ticket(id) => format!("because of ticket {}", model.tickets[id].id),
        Origin::Option(name) => format!("because of option {name}"),
        Origin::History { resource: id, node } => {
            format!("because of the history of {} on {}", resource(id), model.nodes[node].name)
        }
        Origin::Node(node) => format!("because of the state of {}", model.nodes[node].name),
    }
}

pub(super) fn action(model: &Model, id: ActionId) -> String {
    let it = &model.actions[id];
    let resource =
        it.resource.map(|id| format!(" of {}", model.resources[id].printable_id())).unwrap_or_default();
    let on = it.node.map(|node| format!(" on {}", model.nodes[node].name)).unwrap_or_default();
    let task = if it.is_probe() { "probe" } else { it.task.name() };
    format!("{task}{resource}{on}")
}

fn line(model: &Model, source: Option<u32>) -> String {
    let constraints = &model.cib.configuration.constraints;
    let found = source.and_then(|index| constraints.get(index as usize));
    found
        .filter(|found| found.line() > 0)
        .map(|found| format!(" (line {} of the CIB)", found.line()))
        .unwrap_or_default()
}

fn constraint(model: &Model, index: u32) -> String {
    match model.cib.configuration.constraints.get(index as usize) {
        Some(found) => match super::guard::stored_ids(model.cib, found) {
            (id, Some(rule)) => format!("{id}, rule {rule}{}", line(model, Some(index))),
            (id, None) => format!("{id}{}", line(model, Some(index))),
        },
        None => "that was removed".to_owned(),
    }
}
