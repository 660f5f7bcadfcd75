//! Hosts that were fenced and that the membership still counts, as members or as hosts (rule 4.57.6).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::membership::{NodeId, View};

/// How long a member whose last run was fenced has to present another one, in milliseconds.
const PATIENCE: u64 = 1_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct FencedHosts {
    hosts: BTreeSet<NodeId>,
    /// When the join round goes on without those of them that say nothing.
    deadline: Option<u64>,
}

impl FencedHosts {
    pub fn add(&mut self, id: NodeId) {
        self.hosts.insert(id);
    }

    /// It lives: the membership may have missed that it was away.
    pub fn heard(&mut self, id: NodeId) {
        self.hosts.remove(&id);
    }

    pub fn contains(&self, id: NodeId) -> bool {
        self.hosts.contains(&id)
    }

    pub fn all(&self) -> Vec<NodeId> {
        self.hosts.iter().copied().collect()
    }

    /// A new view: whoever was away in between is another run.
    pub fn enter_view(&mut self, view: &View, came: &[NodeId]) {
        self.hosts.retain(|id| view.hosts.contains(id) && !came.contains(id));
    }

    /// Begins a join round. `is_new_view`: there may be another run that has not spoken yet.
    pub fn begin_round(&mut self, members: &[NodeId], is_new_view: bool, now: u64) {
        let patience = if is_new_view { PATIENCE } else { 0 };
        let is_some = self.hosts.iter().any(|id| members.contains(id));
        self.deadline = is_some.then_some(now + patience);
    }

    pub fn end_round(&mut self) {
        self.deadline = None;
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.deadline
    }

    /// Whether they have had their time to present themselves.
    pub fn take_due(&mut self, now: u64) -> bool {
        self.deadline.take_if(|at| *at <= now).is_some()
    }

    /// `hosts`: that the membership counts; `is_joining`: a round is under way.
    pub fn check(&self, hosts: &[NodeId], is_joining: bool) {
        assert!(self.hosts.iter().all(|id| hosts.contains(id)), "a fenced host that is gone is forgotten");
        assert!(is_joining || self.deadline.is_none(), "only a round waits for fenced hosts");
    }
}
