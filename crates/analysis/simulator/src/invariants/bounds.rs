//! No queue grows without bound.

use cluster::Output;

/// More than this is never wanted in one step of a small cluster.
const MOST_AT_ONCE: usize = 5000;

/// More than this never waits for a node that works.
const MOST_WAITING: usize = 5000;

/// After a step of a node: what it wants, and how much waits on the bus.
pub fn after_step(outbox: &[Output], waiting: usize, violations: &mut Vec<String>) {
    if outbox.len() > MOST_AT_ONCE {
        violations.push(format!("a node wants {} things at once", outbox.len()));
    }
    if waiting > MOST_WAITING {
        violations.push(format!("{waiting} messages wait for one node"));
    }
}
