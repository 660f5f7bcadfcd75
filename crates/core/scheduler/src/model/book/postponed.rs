//! Comparisons of what ran with the configuration (rule 3.15) that wait until resources have their places.

use super::digest::{self, Comparison};
use crate::model::{Model, NodeId, ResourceId, Task};
use cib::status::HistoryEntry;

/// A comparison that needs to know where a bundle's container goes.
pub(crate) struct Postponed<'a> {
    pub resource: ResourceId,
    pub node: NodeId,
    pub entry: &'a HistoryEntry,
    pub purpose: Purpose,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The operation is thought to be in effect.
    Active,
    /// The last failure, whose count may have to be forgotten.
    LastFailure,
}

/// Whether the parameters have changed since the failure that `entry` records (rule 1.18.4 step 4). Where
/// that cannot be known before resources are assigned, the answer is no, and the fail count is cleared later.
pub fn parameters_changed_since_failure<'a>(
    model: &mut Model<'a>,
    resource: ResourceId,
    node: NodeId,
    entry: &'a HistoryEntry,
) -> bool {
    if digest::has_host_address(model, resource) {
        let purpose = Purpose::LastFailure;
        model.book.postponed.push(Postponed { resource, node, entry, purpose });
        return false;
    }
    differs(model, resource, node, entry)
}

/// Whether it ran with other parameters than are configured now.
pub(crate) fn differs(
    model: &mut Model<'_>,
    resource: ResourceId,
    node: NodeId,
    entry: &HistoryEntry,
) -> bool {
    let task = Task::parse(entry.operation().unwrap_or_default());
    let comparison = digest::compare(model, resource, &task, node, entry).comparison;
    matches!(comparison, Comparison::Different | Comparison::Restart)
}
