//! The parts of a cleanup that the members do not carry out by themselves. The node that is asked broadcasts them first.

use cib::base_name;

use crate::context::Context;
use crate::history::Entry;
use crate::message::Forget;
use crate::{AttributeUpdate, Body, Request};

/// Members clear only the fail counts of resources that have a history on the node. A count can outlast that history: the
/// cleanup of one operation deletes the whole history, and leaves the counts of the other operations.
pub(super) fn clear_counts_without_history(request: &Request, cx: &mut Context) {
    let Request::Cleanup { resource, node, operation, interval, .. } = request else { return };
    let wanted = resource.as_deref().map(|id| cx.replica().executor_ids(id));
    let is_wanted =
        |id: &str| wanted.as_ref().is_none_or(|all| all.iter().any(|it| it == id || it == base_name(id)));
    let mut updates = Vec::new();
    for of in cx.store.shown_histories().into_iter().filter(|of| of.is_on(node.as_deref())) {
        for id in cx.store.counted_resources(&of.name).into_iter().filter(|id| is_wanted(id)) {
            if of.meant_by(Some(std::slice::from_ref(&id)), false).is_empty() {
                let counts = cx.store.failure_attributes(&of.name, &id, operation.as_deref(), *interval);
                updates.extend(counts.iter().map(|name| AttributeUpdate::delete(&of.name, name)));
            }
        }
    }
    if !updates.is_empty() {
        cx.send(Body::Attributes { updates });
    }
}

/// The status lists a degraded result among the failed actions, but members do not count it as a failure. So the node
/// that is asked for a cleanup has the resources with such results refreshed.
pub(super) fn refresh_degraded(request: &Request, cx: &mut Context) {
    let Request::Cleanup { resource, node, operation, interval, only_failed: true } = request else {
        return;
    };
    let is_meant = |entry: &Entry| {
        let is_named = |name: &str| entry.operation == name.into() && entry.interval == interval.unwrap_or(0);
        entry.exit_code != entry.exit_code.plain() && operation.as_deref().is_none_or(is_named)
    };
    let wanted = resource.as_deref().map(|id| cx.replica().executor_ids(id));
    let mut what = Vec::new();
    for of in cx.store.shown_histories().into_iter().filter(|of| of.is_on(node.as_deref())) {
        let is_degraded = |id: &&str| {
            cx.history().resource(&of.node, id).is_some_and(|it| it.entries.values().any(|it| is_meant(it)))
        };
        what.extend(of.meant_by(wanted.as_deref(), true).into_iter().filter(is_degraded).map(|id| Forget {
            resource: Some(id.to_owned()),
            node: Some(of.name.to_string()),
            operation: operation.clone(),
            interval: *interval,
            only_failed: false,
            by_administrator: true,
        }));
    }
    if !what.is_empty() {
        cx.send(Body::Forget { what, at: cx.now.epoch() });
    }
}
