//! Plans that follow each other without a cause from outside (rule 4.33.5).
//!
//! What a plan has done can change what the scheduler decides, so each plan is followed by another. The
//! series ends with one that has nothing new, in a cluster and in a preview alike.

use std::collections::BTreeSet;

use crate::Name;
use crate::graph::{Action, Graph};

/// The actions that the plans of a series have attempted.
#[derive(Clone, Debug, Default)]
pub struct Series {
    attempted: BTreeSet<Key>,
    /// Given up once, because something before them had failed.
    skipped: BTreeSet<Key>,
}

type Key = (Name, Option<Name>);

impl Series {
    pub fn add<'a>(&mut self, actions: impl IntoIterator<Item = &'a Action>) {
        self.attempted.extend(actions.into_iter().map(what_and_where));
    }

    /// The second time counts as an attempt, so that the series ends.
    pub fn add_skipped(&mut self, action: &Action) {
        if !self.skipped.insert(what_and_where(action)) {
            self.add([action]);
        }
    }

    /// Whether the next plan may still have the action if it is skipped now.
    #[must_use]
    pub fn has_second_chance(&self, action: &Action) -> bool {
        !self.has(action) && !self.skipped.contains(&what_and_where(action))
    }

    /// The actions of this plan that were skipped before, and still wait for one that was attempted.
    #[must_use]
    pub fn still_blocked(&self, graph: &Graph) -> BTreeSet<u32> {
        if self.skipped.is_empty() {
            return BTreeSet::new();
        }
        let followers = graph.with_followers(|it| !it.is_pseudo() && self.has(it));
        let skipped = graph.actions().filter(|it| self.skipped.contains(&what_and_where(it)));
        skipped.map(|it| it.id).filter(|id| followers.contains(id)).collect()
    }

    pub fn clear(&mut self) {
        *self = Series::default();
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.attempted.is_empty() && self.skipped.is_empty()
    }

    /// Whether this series has attempted the action. To repeat a plan with only such actions would never end.
    #[must_use]
    pub fn has(&self, action: &Action) -> bool {
        self.attempted.contains(&what_and_where(action))
    }
}

fn what_and_where(action: &Action) -> Key {
    (action.key.clone(), action.node.as_ref().map(|node| node.id.clone()))
}
