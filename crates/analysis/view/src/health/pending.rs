//! Starts and promotions that are no problem: they recover from nothing, and are not overdue.

use std::collections::BTreeSet;

use cib::value::DEFAULT_OPERATION_TIMEOUT;
use scheduler::model::{Model, ResourceId};

use super::Finding;
use crate::why::Cause;
use crate::why::run::in_progress;

/// Seconds by which an operation may exceed its timeout: for queues, messages and the nodes' clocks.
pub(super) const GRACE: u64 = 60;

/// The status of a history entry whose operation is running.
const RUNNING: i64 = -1;

/// Takes the ordinary starts and promotions out of `problems`.
pub(super) fn take(model: &mut Model<'_>, problems: &mut Vec<Finding>) -> Vec<Finding> {
    let is_recovery = |it: &Finding| {
        it.cause.is_failure() || matches!(it.cause, Cause::Node { .. } | Cause::FencingAwaited { .. })
    };
    if problems.is_empty() || problems.iter().any(is_recovery) {
        return Vec::new();
    }
    let busy =
        Vec::from_iter(model.resources.iter().filter(|(_, it)| in_progress(it).is_some()).map(|(id, _)| id));
    if busy.iter().any(|it| is_overdue(model, *it)) {
        return Vec::new();
    }
    let busy: BTreeSet<&str> = busy.iter().map(|it| &*model.resources[*it].configured_id).collect();
    let is_pending = |it: &mut Finding| match &it.cause {
        Cause::Pending { .. } | Cause::Starting { .. } => true,
        // an agent sets its first score during the start
        Cause::NoPromotionScore { resource, score: None, .. } => busy.contains(cib::base_name(resource)),
        _ => false,
    };
    problems.extract_if(.., is_pending).collect()
}

/// Whether the running operation should have ended or timed out by now.
fn is_overdue(model: &mut Model<'_>, id: ResourceId) -> bool {
    let (cib, it) = (model.cib, &model.resources[id]);
    let state = it.pending_node.and_then(|node| cib.status.node(&model.nodes[node].id));
    let histories = state.into_iter().flat_map(|state| &state.history);
    let own = histories.filter(|history| cib::base_name(&history.id) == &*it.configured_id);
    let running =
        own.flat_map(|history| &history.entries).find(|it| it.op_status == Some(RUNNING) && it.interval == 0);
    let Some((task, since)) = running.and_then(|it| it.operation().zip(it.last_rc_change)) else {
        return false;
    };
    let operation = scheduler::state::operation(model, id, task, 0);
    let meta = scheduler::state::operation_meta(model, id, operation, task, 0);
    let time = |name: &str| meta.get(name).and_then(|text| cib::value::parse_interval(text));
    let timeout = time("timeout").unwrap_or(DEFAULT_OPERATION_TIMEOUT.into());
    let limit = timeout.saturating_add(time("start-delay").unwrap_or(0));
    model.now > since.saturating_add_unsigned(limit / 1000 + GRACE)
}
