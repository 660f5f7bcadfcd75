//! Upper bounds for the time between two actions.
//!
//! The longest path is no bound: a parallel branch can be slower, and actions queue for a node's action limit. But some action is
//! always running, so the time is at most the sum of the timeouts of all actions that can run in between.

use std::collections::{BTreeMap, BTreeSet};

use transition::Graph;

/// The dependencies of a plan, and the timeouts of the actions that were executed.
#[derive(Default)]
pub(super) struct Timeouts {
    inputs: BTreeMap<u32, Vec<u32>>,
    followers: BTreeMap<u32, Vec<u32>>,
    timeouts: BTreeMap<u32, u64>,
    pub total: u64,
}

impl Timeouts {
    pub fn of(graph: &Graph) -> Timeouts {
        let mut it = Timeouts::default();
        for synapse in &graph.synapses {
            for input in &synapse.triggers {
                it.inputs.entry(synapse.action.id).or_default().push(input.id);
                it.followers.entry(input.id).or_default().push(synapse.action.id);
            }
        }
        it
    }

    pub fn add(&mut self, action: u32, timeout: u64) {
        self.timeouts.insert(action, timeout);
        self.total += timeout;
    }

    pub fn inputs(&self, action: u32) -> &[u32] {
        self.inputs.get(&action).map_or(&[], Vec::as_slice)
    }

    /// The sum for what must be over when the action begins.
    pub fn before(&self, action: u32) -> u64 {
        self.sum(action, &self.inputs)
    }

    /// The sum for what may have begun when the action ends.
    pub fn until_end(&self, action: u32) -> u64 {
        self.total - self.sum(action, &self.followers)
    }

    fn sum(&self, action: u32, edges: &BTreeMap<u32, Vec<u32>>) -> u64 {
        let (mut found, mut open) = (BTreeSet::new(), vec![action]);
        while let Some(id) = open.pop() {
            open.extend(edges.get(&id).into_iter().flatten().filter(|next| found.insert(**next)));
        }
        found.iter().filter_map(|id| self.timeouts.get(id)).sum()
    }
}
