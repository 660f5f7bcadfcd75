//! K5: work that takes effect on another host waits until all members have acknowledged its order. Corosync does not tell
//! whether the others have received a message, and one that missed the order would keep a proof that is no longer true.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::AnyNode;
use crate::executor::Job;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Waiting {
    /// In their order, each with the number of the question that it waits for.
    jobs: Vec<(u64, AnyNode, Job)>,
    /// The number of the last question in this round.
    asked: u64,
    /// The last one that each member has answered.
    answered: BTreeMap<u32, u64>,
}

impl Waiting {
    pub fn add(&mut self, node: AnyNode, job: Job) {
        self.jobs.push((self.asked + 1, node, job));
    }

    /// Later operations of the resource on that node have to queue behind it.
    pub fn has(&self, node: &AnyNode, resource: &str) -> bool {
        self.jobs.iter().any(|(_, on, job)| on == node && job.resource == resource)
    }

    /// The number of a question to send, if jobs were added since the last one.
    pub fn next_question(&mut self) -> Option<u64> {
        self.asked = self.jobs.last().map(|(number, ..)| *number).filter(|number| *number > self.asked)?;
        Some(self.asked)
    }

    pub fn answer(&mut self, member: u32, number: u64) {
        self.answered.insert(member, number);
    }

    pub fn take_acknowledged(&mut self, members: &BTreeSet<u32>) -> Vec<(AnyNode, Job)> {
        let by_all = members.iter().map(|member| self.answered.get(member).copied()).min().flatten();
        self.take(|number, _| Some(number) <= by_all)
    }

    pub fn take(&mut self, is_meant: impl Fn(u64, &AnyNode) -> bool) -> Vec<(AnyNode, Job)> {
        let taken = self.jobs.extract_if(.., |(number, node, _)| is_meant(*number, node));
        taken.map(|(_, node, job)| (node, job)).collect()
    }
}
