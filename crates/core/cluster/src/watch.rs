//! What passes between a node and the watchers of `fast-detection` (`docs/configure/fast-detection.md`).
//!
//! Watchers get no orders: they follow the agent runs that have [`PARAMETER`]. So they work alike on a remote host.

use serde::{Deserialize, Serialize};

use crate::AgentRun;

pub const PARAMETER: &str = "CRM_meta_fast_detection";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchReport {
    pub resource: String,
    pub kind: WatchKind,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchKind {
    /// What is watched; empty if nothing can be. Repeated after each monitor, so that a lost report does no harm.
    Watching(String),
    Alarm(Alarm),
}

/// A sign that the service may have failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alarm {
    pub cause: String,
    /// Milliseconds since it happened.
    pub age: u64,
}

impl AgentRun {
    /// Whether its resource has `fast-detection`.
    #[must_use]
    pub fn is_watched(&self) -> bool {
        self.parameters.contains_key(PARAMETER)
    }

    /// Whether it may end or replace the service's processes.
    #[must_use]
    pub fn changes_state(&self) -> bool {
        self.action.changes_state(self.interval)
    }
}
