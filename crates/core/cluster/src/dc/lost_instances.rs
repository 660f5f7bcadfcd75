//! A fencing erases the history of its node. If no transition was waiting for it, the clones with `notify=true` have not been
//! told of their lost instances yet, so those are kept for the next plan (rule 4.57.8).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Dc;
use crate::context::Context;
use crate::history::ResourceHistory;
use crate::{AnyNode, NodeId};

/// Every member keeps this until the cluster is idle, since the fenced node may be the DC.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LostInstances(Vec<(NodeId, String, ResourceHistory)>);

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

impl Dc {
    /// Before the history of a fenced node is erased. Remote and guest nodes are fenced only with their sets.
    pub fn keep_lost_instances(&mut self, id: &str, name: &str, cx: &Context) {
        let AnyNode::Cluster(node) = AnyNode::from_id(id) else { return };
        let notifying = &cx.limits().notifying;
        if notifying.is_empty() {
            return;
        }
        let planned = self.coordinator.as_ref().map(|dc| dc.awaiting_fencing(name)).unwrap_or_default();
        let cib = cx.replica().with_histories_of(&|it| it == id);
        let shown = cib.status.node(id).into_iter().flat_map(|state| &state.history);
        let owed =
            shown.filter(|it| notifying.contains(&*it.id) && !planned.contains(cib::base_name(&it.id)));
        let histories = owed.filter_map(|it| Some((it.id.to_string(), ResourceHistory::read(it)?)));
        let active = histories.filter(|(resource, history)| !history.has_ended(resource)).collect();
        self.lost_instances.add(node, active);
    }

    /// The cluster is idle.
    pub fn forget_lost_instances(&mut self) {
        self.lost_instances.retain(|_, _| false);
    }
}
