//! Quorum that returns with hosts whose daemons have yet to start (rule 4.24.10). Only those daemons can tell whether tickets
//! and remote nodes have changed meanwhile, so the quorum does not count until they are there, or their time is up.

use serde::{Deserialize, Serialize};

use super::Membership;
use crate::{Feature, View};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Starting {
    #[default]
    Nobody,
    /// The present view has quorum, and that counts from this moment on.
    Until(u64),
    /// That moment has come.
    Overdue,
}

impl Membership {
    /// The view as it counts. `until`: the end of a wait that begins now; none if there is nothing to lose.
    pub fn await_daemons(&mut self, view: View, until: Option<u64>) -> View {
        let rests_on_silent =
            view.members.len() * 2 <= self.config.peers.len() && view.hosts.len() > view.members.len();
        let is_regained = view.quorate && !self.view.quorate && !self.fresh;
        let is_in_doubt = is_regained && rests_on_silent && self.has(Feature::RememberedEnds);
        self.starting = match (self.starting, until) {
            (waiting @ Starting::Until(_), _) if is_in_doubt => waiting,
            (Starting::Nobody, Some(until)) if is_in_doubt => Starting::Until(until),
            _ => Starting::Nobody,
        };
        View { quorate: view.quorate && self.starting == Starting::Nobody, ..view }
    }

    pub fn awaits_daemons_until(&self) -> Option<u64> {
        if let Starting::Until(until) = self.starting { Some(until) } else { None }
    }

    /// The view with its quorum, once the daemons have had their time.
    pub fn take_overdue_quorum(&mut self, now: u64) -> Option<View> {
        self.awaits_daemons_until().filter(|until| *until <= now)?;
        self.starting = Starting::Overdue;
        Some(View { quorate: true, ..self.view.clone() })
    }
}
