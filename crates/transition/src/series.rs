//! Plans that follow each other without a cause from outside (rule 4.33.5).
//!
//! What a plan has done can change what the scheduler decides, so each plan that ends well is followed by another. The
//! series ends with one that has nothing new, in a cluster and in a preview alike.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::graph::{Action, Graph};

/// The plans of a series that have ended.
#[derive(Clone, Debug, Default)]
pub struct Series(Vec<Arc<Graph>>);

impl Series {
    pub fn add(&mut self, graph: Arc<Graph>) {
        self.0.push(graph);
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether all that a plan wants has been done in this series. To do it again would never end.
    #[must_use]
    pub fn has_done(&self, graph: &Graph) -> bool {
        if graph.is_empty() {
            return true;
        }
        let done: BTreeSet<_> = self.0.iter().flat_map(|graph| graph.actions()).map(what_and_where).collect();
        graph.actions().all(|action| done.contains(&what_and_where(action)))
    }
}

fn what_and_where(action: &Action) -> (&str, Option<&str>) {
    (&action.key, action.node.as_ref().map(|node| &*node.id))
}
