//! A cluster is idle only when the scheduler has nothing to start, stop, promote or fence: no service stays down that may run.

use cluster::planner::Planned;
use cluster::{FenceState, Node, Planner, SchedulerPlanner, WaitKind};
use transition::Work;

use crate::world::World;

/// More milliseconds than any clock is wrong by.
const BEFORE_ALL_CLOCKS: i64 = 86_400_000;

/// Plans once more for a settled whole cluster.
pub fn is_at_fixed_point(world: &World) -> Result<(), String> {
    let Some(node) = world.hosts.values().find_map(|host| host.node.as_ref()) else { return Ok(()) };
    let planned = SchedulerPlanner.plan(&node.cib(), world.now(0).local());
    let wants = |work| planned.graph.actions().any(|action| action.work() == work);
    let does_only = |operations: &[&str]| {
        planned.graph.actions().all(|action| action.is_pseudo() || operations.contains(&&*action.operation))
    };
    // a monitor that fails from its first run on is wanted again by every plan, if nothing recovers the resource
    if does_only(&["monitor"]) && super::wishes::has_unmanaged(&node.cib()) {
        return Ok(());
    }
    if node.status().waits.iter().any(|it| it.kind == WaitKind::HeldMove) && only_moves(&planned) {
        return Ok(());
    }
    // when a failure expires depends on clocks that may have jumped
    if has_given_up(node, &planned)
        || wants(Work::ClearFailCount)
        || !wants(Work::Operation) && !wants(Work::Fence)
    {
        return Ok(());
    }
    // a failed probe has no count, so its expiry is noticed only at the next recheck
    let before_expiry = world.now(-BEFORE_ALL_CLOCKS - world.time as i64).local();
    if SchedulerPlanner
        .plan(&node.cib(), before_expiry)
        .graph
        .actions()
        .all(|action| !matches!(action.work(), Work::Operation | Work::Fence))
    {
        return Ok(());
    }
    Err(format!("the cluster is idle, and the scheduler wants: {}", planned.summary().join(", ")))
}

/// Whether the plan fences nothing, and starts and promotes no more than it stops and demotes: nothing is down for lack of it.
fn only_moves(planned: &Planned) -> bool {
    let count = |operation: &str| {
        planned.graph.actions().filter(|it| !it.is_pseudo() && &*it.operation == operation).count()
    };
    planned.graph.actions().all(|it| it.work() != Work::Fence)
        && count("start") <= count("stop")
        && count("promote") <= count("demote")
}

/// Fencing that keeps failing is given up until the next recheck (rule 4.55.1); until then, so is what waits for it.
pub(super) fn has_given_up(node: &Node, planned: &Planned) -> bool {
    planned.graph.actions().any(|action| action.work() == Work::Fence)
        && node.status().fencing.iter().any(|one| one.state == FenceState::Failed)
}
