//! A fencing erases the history of its node. If no transition was waiting for it, the clones with `notify=true` have not been
//! told of their lost instances yet, so those are kept for the next plan (rule 4.57.8).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::history::ResourceHistory;
use crate::membership::NodeId;

/// Every member keeps this until the cluster is idle, since the fenced node may be the DC.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct LostInstances(Vec<(NodeId, String, ResourceHistory)>);

impl LostInstances {
    pub fn add(&mut self, node: NodeId, histories: BTreeMap<String, ResourceHistory>) {
        self.0.extend(histories.into_iter().map(|(resource, history)| (node, resource, history)));
    }

    pub fn all(&self) -> &[(NodeId, String, ResourceHistory)] {
        &self.0
    }

    /// Returns whether any was dropped.
    pub fn retain(&mut self, is_kept: impl Fn(NodeId, &str) -> bool) -> bool {
        self.0.extract_if(.., |(node, resource, _)| !is_kept(*node, resource)).count() > 0
    }
}
