//! The join round that is under way: who has presented itself, and what the round still waits for.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::NodeId;
use crate::join::{Decision, Hello, decide};

/// How long a member whose last run was fenced has to present another one, in milliseconds.
const PATIENCE: u64 = 1_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Round {
    /// Number of the round within its view.
    number: u32,
    hellos: BTreeMap<NodeId, Hello>,
    /// Members without which the round goes on.
    silent: BTreeSet<NodeId>,
    /// When it goes on without those that say nothing.
    deadline: Option<u64>,
    /// When it goes on without those of them that were fenced.
    fenced_deadline: Option<u64>,
    /// It has ended without this node, which waits for the result of this fencing.
    awaited_fencing: Option<String>,
    /// It is decided, but the winner's CIB is still on its way.
    awaiting_copy: Option<Decision>,
    /// Quorum or hosts have changed since this node presented itself.
    outdated: bool,
}

impl Round {
    /// Begins a round that waits for `timeout` for members that say nothing. `awaits_fenced`: some were fenced; only in a
    /// new view may there be another run of them that has not spoken yet.
    pub fn begin(&mut self, number: u32, now: u64, timeout: u64, awaits_fenced: bool) {
        let fenced_deadline = awaits_fenced.then_some(if number == 0 { now + PATIENCE } else { now });
        *self = Round { number, deadline: Some(now + timeout), fenced_deadline, ..Round::default() };
    }

    pub fn stay_out(&mut self, fencing: String) {
        self.end();
        self.awaited_fencing = Some(fencing);
    }

    pub fn awaited_fencing(&self) -> Option<&String> {
        self.awaited_fencing.as_ref()
    }

    pub fn number(&self) -> u32 {
        self.number
    }

    /// Takes what a member says of itself. False if the round is decided already.
    pub fn hear(&mut self, hello: Hello) -> bool {
        if self.awaiting_copy.is_none() {
            self.hellos.insert(hello.id, hello);
        }
        self.awaiting_copy.is_none()
    }

    pub fn has_heard(&self, id: NodeId) -> bool {
        self.hellos.contains_key(&id)
    }

    pub fn heard(&self) -> impl ExactSizeIterator<Item = &Hello> {
        self.hellos.values()
    }

    /// The result, once each of these members has presented itself or is not waited for.
    pub fn result(&self, members: &[NodeId]) -> Option<Decision> {
        let is_settled = |id: &NodeId| self.hellos.contains_key(id) || self.silent.contains(id);
        members.iter().all(is_settled).then(|| decide(&self.hellos)).flatten()
    }

    /// The round is decided; who won it has to send its CIB until this moment.
    pub fn await_copy(&mut self, decision: Decision, deadline: u64) {
        self.awaiting_copy = Some(decision);
        self.deadline = Some(deadline);
    }

    /// Who has to send its CIB.
    pub fn awaited_winner(&self) -> Option<NodeId> {
        self.awaiting_copy.as_ref().map(|decision| decision.cib_from)
    }

    /// What was decided, when the winner's CIB has come from this member.
    pub fn take_decision(&mut self, from: NodeId) -> Option<Decision> {
        self.awaiting_copy.take_if(|decision| decision.cib_from == from)
    }

    /// Those of these members that have said nothing.
    pub fn silent_of(&self, members: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
        members.into_iter().filter(|id| !self.hellos.contains_key(id)).collect()
    }

    /// Goes on without these members unless they have presented themselves meanwhile; without one that won the round and
    /// owes its CIB all is decided anew, until `deadline` at the latest. False if the round waits for another one.
    pub fn go_on_without(&mut self, members: Vec<NodeId>, deadline: u64) -> bool {
        if let Some(winner) = self.awaited_winner() {
            if !members.contains(&winner) {
                return false;
            }
            self.awaiting_copy = None;
            self.hellos.remove(&winner);
            self.deadline = Some(deadline);
        }
        let silent = self.silent_of(members);
        self.silent.extend(silent);
        true
    }

    /// Whether the round goes on without this member.
    pub fn is_without(&self, id: NodeId) -> bool {
        self.silent.contains(&id)
    }

    /// Ends the round. Returns what all have said.
    pub fn end(&mut self) -> BTreeMap<NodeId, Hello> {
        (self.deadline, self.fenced_deadline) = (None, None);
        self.silent.clear();
        std::mem::take(&mut self.hellos)
    }

    /// Quorum or hosts have changed: what this node said of them in this round is not true any more.
    pub fn outdate(&mut self) {
        self.outdated = true;
    }

    pub fn is_outdated(&self) -> bool {
        self.outdated
    }

    pub fn deadline(&self) -> Option<u64> {
        self.deadline
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.deadline.into_iter().chain(self.fenced_deadline).min()
    }

    /// Whether the fenced members have had their time to present themselves.
    pub fn take_fenced_due(&mut self, now: u64) -> bool {
        self.fenced_deadline.take_if(|at| *at <= now).is_some()
    }

    /// Whether the members that say nothing have had their time.
    pub fn take_due(&mut self, now: u64) -> bool {
        self.deadline.take_if(|at| *at <= now).is_some()
    }

    /// `members`: of the view; `is_joining`: a round is under way.
    pub fn check(&self, members: &[NodeId], is_joining: bool) {
        if !is_joining {
            let is_over =
                self.hellos.is_empty() && self.next_deadline().is_none() && self.awaiting_copy.is_none();
            assert!(is_over, "a round that is over waits for nothing");
        }
        assert!(self.hellos.keys().all(|id| members.contains(id)), "only members take part in a round");
        let winner = self.awaited_winner();
        assert!(winner.is_none_or(|id| self.hellos.contains_key(&id)), "who won the round took part in it");
    }
}
