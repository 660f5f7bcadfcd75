//! Plans that follow each other without a cause from outside (rule 4.33.5).
//!
//! What a plan has done can change what the scheduler decides, so each plan is followed by another. The
//! series ends with one that has nothing new, in a cluster and in a preview alike.

use std::collections::BTreeSet;

use crate::Name;
use crate::graph::Action;

/// The actions that the plans of a series have attempted.
#[derive(Clone, Debug, Default)]
pub struct Series(BTreeSet<(Name, Option<Name>)>);

impl Series {
    pub fn add<'a>(&mut self, actions: impl IntoIterator<Item = &'a Action>) {
        self.0.extend(actions.into_iter().map(what_and_where));
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether this series has attempted the action. To repeat a plan with only such actions would never end.
    #[must_use]
    pub fn has(&self, action: &Action) -> bool {
        self.0.contains(&what_and_where(action))
    }
}

fn what_and_where(action: &Action) -> (Name, Option<Name>) {
    (action.key.clone(), action.node.as_ref().map(|node| node.id.clone()))
}
