//! A finished join round, from which each part takes what concerns it (rule 4.22.2).

use std::collections::{BTreeMap, BTreeSet};

use crate::join::{Decision, Hello, last_quorum_round};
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

    /// The number of the last round with quorum, once this one is over.
    pub fn quorum_round(&self) -> u64 {
        last_quorum_round(self.accepted()) + u64::from(self.dc.quorate)
    }

    /// What the members bring to the interlock, by their ids.
    pub fn summaries(&self) -> BTreeMap<u32, interlock::Summary> {
        let summary = |hello: &Hello| {
            let mut summary = hello.proofs.clone()?;
            // an older member would not restore them
            summary.closed.take_if(|_| !self.has(Feature::SavedClusterState));
            let is_seen = |id: &NodeId| {
                let mut runs = self.accepted().filter_map(|it| it.runs.get(id));
                runs.any(|run| Some(run) != hello.runs.get(id))
            };
            let nodes = self.dc.peers.iter().map(|it| it.id);
            let doubted = nodes.filter(|id| !self.has(Feature::ConfirmationsWithoutQuorum) || is_seen(id));
            doubted.for_each(|id| summary.doubt_confirmation(id.0));
            Some((hello.id.0, summary))
        };
        self.accepted().filter_map(summary).collect()
    }

    /// The absent nodes that the interlock knows as fenced or left. One that has survived its fencing may be fenced again.
    pub fn closed_nodes(&self) -> BTreeSet<NodeId> {
        // a resource that requires only quorum can have started in a later round, which needs no trust
        let trusted =
            self.accepted().filter(|it| it.proofs.as_ref().is_some_and(interlock::Summary::is_trusted));
        let is_outdated =
            trusted.map(|it| it.quorum_round).max().is_some_and(|it| it < last_quorum_round(self.accepted()));
        if !self.has(Feature::RememberedEnds) || is_outdated {
            return BTreeSet::new();
        }
        let summaries = self.summaries();
        let summaries = summaries.iter().map(|(id, it)| (*id, it)).collect();
        let has_survived = |id: &NodeId| {
            self.accepted()
                .any(|hello| hello.fencing.iter().any(|it| it.survived && it.is_about(hello.runs.get(id))))
        };
        let closed = interlock::Summary::closed_nodes(&summaries, self.dc.peers.len());
        closed.into_iter().map(NodeId).filter(|id| !has_survived(id)).collect()
    }

    /// The hosts that run only the messaging layer.
    pub fn without_daemon(&self) -> BTreeSet<NodeId> {
        self.dc.hosts.iter().copied().filter(|id| !self.daemons.contains(id)).collect()
    }
}
