//! A finished join round, from which each part takes what concerns it (rule 4.22.2).

use std::collections::{BTreeMap, BTreeSet};

use crate::join::{Decision, Hello};
use crate::{Feature, NodeId};

#[derive(Clone, Copy)]
pub struct Agreement<'a> {
    pub decision: &'a Decision,
    pub dc: &'a Hello,
    /// Also of those that were refused.
    pub hellos: &'a BTreeMap<NodeId, Hello>,
    /// The daemons of the view, whether or not they have answered.
    pub daemons: &'a [NodeId],
    pub level: u16,
}

impl<'a> Agreement<'a> {
    pub fn accepted(&self) -> impl Iterator<Item = &'a Hello> + Clone + use<'a> {
        let hellos = self.hellos;
        self.decision.members.iter().filter_map(move |id| hellos.get(id))
    }

    pub fn has(&self, feature: Feature) -> bool {
        feature.is_in(self.level)
    }

    /// The hosts that run only the messaging layer.
    pub fn without_daemon(&self) -> BTreeSet<NodeId> {
        self.dc.hosts.iter().copied().filter(|id| !self.daemons.contains(id)).collect()
    }
}
