//! This node's wish to leave the cluster (rule 4.34).

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Leaving {
    /// Epoch seconds of the wish.
    since: Option<i64>,
    /// When it leaves with resources running, if they are not stopped before.
    escalate_at: Option<u64>,
    /// The DC has told it to leave, so all members know.
    is_ordered: bool,
}

impl Leaving {
    /// False if it has been wished before.
    pub fn begin(&mut self, at: i64, escalate_at: u64) -> bool {
        let is_new = self.since.is_none();
        if is_new {
            *self = Leaving { since: Some(at), escalate_at: Some(escalate_at), is_ordered: false };
        }
        is_new
    }

    pub fn note_order(&mut self) {
        self.is_ordered = true;
    }

    pub fn is_ordered(&self) -> bool {
        self.is_ordered
    }

    pub fn since(&self) -> Option<i64> {
        self.since
    }

    pub fn is_wanted(&self) -> bool {
        self.since.is_some()
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.escalate_at
    }

    pub fn is_overdue(&self, now: u64) -> bool {
        self.escalate_at.is_some_and(|at| at <= now)
    }

    pub fn check(&self) {
        assert_eq!(self.since.is_some(), self.escalate_at.is_some(), "leaving has an end");
    }
}
