//! The histories of one node, which hellos and the store share until one of them changes.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Weak};

use serde::{Deserialize, Serialize};

use super::ResourceHistory;

type ByResource = BTreeMap<String, ResourceHistory>;

/// A map that is copied on write.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct NodeHistory(Arc<ByResource>);

/// Identifies a [`NodeHistory`] until its next write. The default is that of a node without one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Revision(Weak<ByResource>);

impl NodeHistory {
    pub fn revision(&self) -> Revision {
        Revision(Arc::downgrade(&self.0))
    }
}

impl PartialEq for Revision {
    fn eq(&self, other: &Revision) -> bool {
        self.0.ptr_eq(&other.0)
    }
}

impl Deref for NodeHistory {
    type Target = ByResource;

    fn deref(&self) -> &ByResource {
        &self.0
    }
}

impl DerefMut for NodeHistory {
    /// With a weak reference, `make_mut` moves the map to a new address without copying its entries.
    fn deref_mut(&mut self) -> &mut ByResource {
        Arc::make_mut(&mut self.0)
    }
}

impl FromIterator<(String, ResourceHistory)> for NodeHistory {
    fn from_iter<T: IntoIterator<Item = (String, ResourceHistory)>>(all: T) -> NodeHistory {
        NodeHistory(Arc::new(all.into_iter().collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_ends_a_revision_with_or_without_a_copy() {
        let mut history = NodeHistory::default();
        let (first, copy) = (history.revision(), history.clone());
        history.clear();
        let second = history.revision();
        assert!(first == copy.revision() && first != second && second == history.revision());
        history.clear();
        assert_ne!(second, history.revision());
    }
}
