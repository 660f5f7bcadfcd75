//! How much work one plan may take. Work is counted in steps and elements, never in time, so that every node and
//! every simulation comes to the same end.

use super::ids::{Id, ResourceId};

/// What a plan may take, whatever its size: some seconds and some hundred MiB.
const MOST: u64 = 60_000_000;

/// Further work for each resource, instances counted.
const MOST_PER_RESOURCE: u64 = 10_000;

/// What one element costs that stays until the plan is made (an ordering, a relation, a colocation), in steps.
pub const ELEMENT: u64 = 20;

/// Counts the work of one plan.
#[derive(Clone, Debug, Default)]
pub struct Budget {
    spent: u64,
    most: u64,
    /// What was spent for each resource, by index.
    by_resource: Vec<u64>,
}

impl Budget {
    /// The budget of a plan for so many resources.
    pub fn new(resources: usize) -> Budget {
        let most = MOST + MOST_PER_RESOURCE * resources as u64;
        Budget { spent: 0, most, by_resource: vec![0; resources] }
    }

    /// Counts work for a resource.
    pub fn spend(&mut self, resource: ResourceId, steps: u64) {
        self.spent += steps;
        if let Some(spent) = self.by_resource.get_mut(resource.index()) {
            *spent += steps;
        }
    }

    /// Whether the plan has to be given up. What still counts work may stop at any point then: nobody looks at
    /// its result.
    pub fn is_spent(&self) -> bool {
        self.spent > self.most
    }

    /// How much was spent.
    pub fn spent(&self) -> u64 {
        self.spent
    }

    /// The resources that took most of the work, at most so many, the costliest first.
    pub fn costliest(&self, most: usize) -> Vec<ResourceId> {
        let mut all: Vec<usize> =
            (0..self.by_resource.len()).filter(|at| self.by_resource[*at] > 0).collect();
        all.sort_by_key(|at| std::cmp::Reverse(self.by_resource[*at]));
        all.into_iter().take(most).map(ResourceId::from_index).collect()
    }
}
