//! Whether the cluster has nothing to do, and who wants to be told when it has not.

use serde::{Deserialize, Serialize};

use crate::RequestId;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Idle {
    is_idle: bool,
    waiting: Vec<RequestId>,
}

impl Idle {
    pub fn is_idle(&self) -> bool {
        self.is_idle
    }

    /// Something happened.
    pub fn clear(&mut self) {
        self.is_idle = false;
    }

    /// There is nothing more to do for now. Returns who waits for that.
    pub fn set(&mut self) -> Vec<RequestId> {
        self.is_idle = true;
        std::mem::take(&mut self.waiting)
    }

    /// Keeps a request that is answered when there is nothing more to do.
    pub fn wait(&mut self, request: RequestId) {
        self.waiting.push(request);
    }

    /// How many wait.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    pub fn check(&self) {
        assert!(!self.is_idle || self.waiting.is_empty(), "nobody waits for an idle cluster to be idle");
    }
}
