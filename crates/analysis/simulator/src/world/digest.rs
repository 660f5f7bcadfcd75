//! A hash of everything that the nodes of a run do, to show that a change of their code changes no behaviour.

use std::fmt;

use cluster::{HealthCheck, Node, NodeId, Output};

/// A node's status is hashed at every so many steps, since that takes longer than a step.
const STATUS_EVERY: u64 = 16;

/// FNV-1a, which is the same in every build.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Digest {
    hash: u64,
    steps: u64,
}

impl Default for Digest {
    fn default() -> Digest {
        Digest { hash: 0xcbf2_9ce4_8422_2325, steps: 0 }
    }
}

impl Digest {
    /// Adds a step: its outputs in their order, and all that a daemon asks its node afterwards.
    pub(super) fn add_step(&mut self, id: NodeId, time: u64, outputs: &[Output], node: &Node) {
        self.steps += 1;
        self.add(serde_json::to_vec(&(id, time, outputs, node.next_deadline(), node.watchdog_duty())));
        if self.steps.is_multiple_of(STATUS_EVERY) {
            // a copy, because these calls fill the node's caches
            let node = node.clone();
            let health = format!("{:?}", HealthCheck::default().of(&node, time));
            let watchdog = (node.is_healthy(), [0, 1, 100].map(|code| node.may_disarm_watchdog(code)));
            let answers = (node.status(), node.cib_version(), node.restart_waits_for(), health, watchdog);
            self.add(serde_json::to_vec(&answers));
        }
    }

    fn add(&mut self, json: serde_json::Result<Vec<u8>>) {
        for byte in json.expect("outputs and answers can be recorded") {
            self.hash = (self.hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
        }
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x} in {} steps", self.hash, self.steps)
    }
}

#[cfg(test)]
mod tests {
    use cluster::{Body, Input, Now, Request};

    use super::*;
    use crate::scenario::world_after;

    #[test]
    fn the_order_of_two_messages_changes_the_digest() {
        let world = world_after("nodes a b\nstart").unwrap();
        let (id, mut node, mut outputs) = (world.id("a"), world.node("a").clone(), Vec::new());
        let standby = |name: &str| Input::Request {
            id: cluster::RequestId(1),
            client: cluster::Client::default(),
            request: Request::Standby { node: name.to_owned(), on: true, until_restart: true },
        };
        let now = Now { monotonic: world.time, ..world.now(0) };
        node.step_all(now, [standby("a"), standby("b")], &mut outputs);
        let is_request =
            |it: &Output| matches!(it, Output::Broadcast(it) if matches!(it.body, Body::Asked(_)));
        outputs.retain(is_request);
        let digest = |outputs: &[Output]| {
            let mut digest = Digest::default();
            digest.add_step(id, now.monotonic, outputs, &node);
            digest
        };
        let before = digest(&outputs);
        assert_eq!(digest(&outputs), before);
        outputs.swap(0, 1);
        assert_ne!(digest(&outputs), before);
    }
}
