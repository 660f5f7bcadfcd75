//! What would have prevented an incident, or shortened it. Each function takes the fact that supports its advice.

use super::Context;
use super::record::{Change, Failure, Operation, Verb};
use crate::preview::duration;

/// From this monitor interval on, in milliseconds, finding the failure takes longer than a usual recovery.
const LONG_INTERVAL: u64 = 20_000;

/// `is_first`: the resource had not failed before. A broken one can hang for any time.
pub(super) fn of_failure(
    operation: &Operation,
    failure: &Failure,
    is_first: bool,
    context: &Context,
) -> Vec<String> {
    let Operation { resource: id, node, action, .. } = operation;
    if context.fence_devices.contains(id) && !failure.is_of_setup() {
        return vec![format!("Check that {node} can reach the device of {id}, and log in to it")];
    }
    // any other reason says what it was waiting for
    let may_be_slow = failure.reason.is_empty() || failure.reason.ends_with("activating");
    let timeout =
        failure.timeout_ms.filter(|_| failure.has_timed_out && is_first && may_be_slow).map(|limit| {
            format!("If {id} was only slow, give its {action} a timeout of more than {}", duration(limit))
        });
    // the setup of a resource that has run was right; an agent that cannot fork has the same exit codes
    let setup =
        (failure.is_of_setup() && (action != "monitor" || operation.interval_ms == Some(0))).then(|| {
            format!("The agent reports a problem with the setup of {id}: run 'systole verify' on {node}")
        });
    let is_late = |interval: &u64| {
        *interval >= LONG_INTERVAL && failure.alarm.is_none() && failure.exit_code == Some(7)
    };
    let sooner = if context.is_pacemaker { "a shorter interval" } else { "fast-detection=true" };
    let late = operation.interval_ms.filter(is_late).map(|interval| {
        format!("{id} is monitored every {}; with {sooner}, a crash is noticed sooner", duration(interval))
    });
    [timeout, setup, late].into_iter().flatten().collect()
}

pub(super) fn of_sick_host(node: &str) -> String {
    format!("Look for hanging storage, a lack of memory or processes, or overload on {node}")
}

pub(super) fn of_fencing_after_stop(id: &str, node: &str) -> String {
    format!("The failed stop led to the fencing. Remove what kept {id} from stopping on {node}")
}

pub(super) fn of_failed_fencing(node: &str) -> String {
    format!("An attempt to fence {node} failed: check its fence device, and test it")
}

/// The node's own record ends without a shutdown, and before any fencing.
pub(super) fn of_dead_host(node: &str) -> String {
    format!(
        "The record of {node} ends abruptly before its loss: see 'journalctl -b -1 -e' there, and its BMC or hypervisor"
    )
}

pub(super) fn of_second_copy(id: &str) -> String {
    format!("Check the data of {id}, and find out what started the second copy")
}

/// For a change that follows from the return of a node.
pub(super) fn of_return(change: &Change, context: &Context) -> Option<String> {
    let is_loose = change.verb == Verb::Move && !context.services.get(&change.resource)?.is_sticky;
    is_loose.then(|| {
        format!(
            "{} has no resource-stickiness; enough of it prevents the move when a node returns",
            change.resource
        )
    })
}
