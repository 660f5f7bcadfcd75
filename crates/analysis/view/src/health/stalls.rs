//! The signs of a cluster that has stalled: a wait that is overdue, and a node that no longer receives messages.

use super::pending::GRACE;
use super::{Finding, Health, State};
use crate::why::search::here;
use crate::why::{Cause, ClusterWait, Readiness};

/// Seconds by which the node's own timers may be late. The deadline of an operation depends on another host.
const TIMER_GRACE: u64 = 10;

/// `now`: epoch seconds.
pub(super) fn note(health: &mut Health, now: i64) {
    for wait in health.facts.waiting.iter_mut().filter(|it| is_overdue(it, now)) {
        let check = format!("check the network between all hosts, and the load of {}", wait.nodes.join(", "));
        wait.text += ", and the cluster's next step is overdue";
        (wait.advice, wait.remedies) = (check.clone(), vec![check]);
        (wait.deadline, wait.needs_administrator) = (None, true);
        health.problems.push(Finding { cause: wait.cause(), resources: Vec::new() });
    }
    if let Some(cause) = health.facts.stale.clone() {
        forget_the_past(health, cause);
    }
}

fn is_overdue(wait: &ClusterWait, now: i64) -> bool {
    let grace = if wait.kind == "operation" { GRACE } else { TIMER_GRACE };
    wait.deadline.is_some_and(|at| now > at.saturating_add_unsigned(grace))
}

/// What follows from an old state would be a guess, and its advice may do harm. Only a second copy is too grave to drop.
fn forget_the_past(health: &mut Health, cause: Cause) {
    for service in &mut health.services {
        (service.state, service.failover) = (State::Unknown, Readiness::NotApplicable);
        service.obstacles = vec![here(cause.clone())];
    }
    health.problems.retain(|it| it.cause.is_second_copy());
    health.problems.insert(0, Finding { cause, resources: Vec::new() });
    for list in
        [&mut health.pending, &mut health.risks, &mut health.failover_blocked, &mut health.failover_unknown]
    {
        list.clear();
    }
    health.waits.clear();
    health.shortcomings.clear();
    health.facts.waiting.clear();
}
