//! `multiple-active=stop_only` keeps a resource stopped until a cleanup (rule 2.6.7).
//!
//! After the stops, the history no longer shows that the resource was active twice. So that is recorded as a fail count,
//! which the status shows and a cleanup or `failure-timeout` removes.

use super::{history, running};
use crate::model::{Cause, Model, MultipleActive, NodeId, Resource, ResourceId};

/// A transient node attribute that is set when a plan is executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailureRecord {
    pub node: String,
    pub name: String,
    pub value: String,
}

/// Bans the resources that have a record.
pub(super) fn keep_stopped(model: &mut Model) {
    for resource in model.resources.ids() {
        if !found_multiply_active_on(model, resource).is_empty() {
            running::ban_by_replacement(model, resource, Cause::MultiplyActive(resource));
        }
    }
}

/// The nodes that record that a resource with `stop_only` was active on several.
pub fn found_multiply_active_on(model: &Model, resource: ResourceId) -> Vec<NodeId> {
    let it = &model.resources[resource];
    if !is_stop_only(it) {
        return Vec::new();
    }
    let name = attribute("fail-count", it);
    let has_record =
        |node: &NodeId| model.nodes[*node].attributes.get(name.as_str()).is_some_and(|count| &**count != "0");
    model.node_order.iter().copied().filter(has_record).collect()
}

/// The records that are missing for resources that are active on several nodes now.
pub fn failure_records(model: &Model) -> Vec<FailureRecord> {
    let mut records = Vec::new();
    for (id, it) in model.resources.iter().filter(|(_, it)| it.active_on.len() > 1 && is_stop_only(it)) {
        let nodes: Vec<&NodeId> =
            it.active_on.iter().filter(|node| is_confirmed(model, it, **node)).collect();
        if nodes.len() < 2 || !found_multiply_active_on(model, id).is_empty() {
            continue;
        }
        for node in nodes.into_iter().map(|node| &model.nodes[*node]).filter(|node| node.online) {
            records.extend([("fail-count", 1), ("last-failure", model.now)].map(|(kind, value)| {
                FailureRecord {
                    node: node.name.to_string(),
                    name: attribute(kind, it),
                    value: value.to_string(),
                }
            }));
        }
    }
    records
}

fn is_stop_only(it: &Resource) -> bool {
    it.multiple_active == MultipleActive::StopOnly && it.is_primitive() && it.managed
}

fn attribute(kind: &str, it: &Resource) -> String {
    format!("{kind}-{}#multiple-active_0", it.id)
}

/// Whether the agent reported the resource as running there. A failed probe or an unfinished migration is only a suspicion.
fn is_confirmed(model: &Model, it: &Resource, node: NodeId) -> bool {
    let history = history::history(model, node).iter().find(|history| *history.id == *it.id);
    let entries = history.map(history::sorted_entries).unwrap_or_default();
    entries.into_iter().rfind(|entry| entry.interval == 0).is_some_and(history::reports_running)
}
