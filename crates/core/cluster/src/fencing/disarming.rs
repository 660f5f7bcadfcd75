//! A node that leaves with running resources disarms its watchdog. The configuration says so before it leaves, because all
//! daemons that have seen it leave may restart (rule 4.59.11).

use cib::fencing::WATCHDOG_DISARMED;
use interlock::{Gate, Host};
use transition::{Action, Work};

use super::{DC_CLIENT, Fencing, watchdog};
use crate::attributes::SHUTDOWN;
use crate::context::Context;
use crate::history::ResourceHistory;
use crate::planner::{Planned, in_flight_key};
use crate::remote::host::is_connection;
use crate::{AnyNode, Edit, Feature, FenceRecord, Op};

/// The resources that may keep running on a node after its daemon has ended. Fence devices and connections end with it.
pub fn lasting_resources<'a>(node: &AnyNode, cx: &'a Context) -> impl Iterator<Item = &'a str> + use<'a> {
    let lasts = |(name, it): &(&String, &ResourceHistory)| {
        it.agent.class != "stonith" && !is_connection(&it.agent) && it.highest_role(name).is_some()
    };
    cx.history().of_node(node).iter().filter(lasts).map(|(name, _)| name.as_str())
}

/// The shutdowns of a plan that would disarm a watchdog unnoticed.
#[derive(Default)]
pub struct Disarming {
    /// The ids of those actions.
    pub shutdowns: Vec<u32>,
    /// Marks the nodes that have nothing left to stop. Until then, their watchdogs count.
    pub change: Option<Edit>,
}

impl Fencing {
    pub fn is_disarmed(&self, node: &str) -> bool {
        self.devices().node_attribute(node, WATCHDOG_DISARMED).is_some()
    }

    /// Whether the DC's fencing has failed only because its target has left and disarmed its watchdog. Plans then take that node
    /// for down. The interlock gets no proof, so it holds up what ran there, and nothing else.
    pub fn is_left_to_interlock(&self, record: &FenceRecord, gate: &Gate, cx: &Context) -> bool {
        let AnyNode::Cluster(id) = self.scene(cx).node(&record.target) else { return false };
        cx.has(Feature::DisarmedNodeIsDown)
            && cx.is_joined()
            && cx.options().interlock_enforced
            && record.client == DC_CLIENT
            && record.reason == watchdog::disarmed(&record.target)
            && gate.is_closed(&Host::Node(id.0))
            && cx.replica().has(&format!("{}/lrm", crate::replica::node_state_path(&id.to_string())))
    }

    /// Without quorum such a node leaves its watchdog armed, or has started nothing.
    pub fn disarming(&self, planned: &Planned, cx: &Context) -> Disarming {
        let (mut shutdowns, mut edits) = (Vec::new(), Vec::new());
        let is_shutdown = |it: &&Action| it.work() == Work::Shutdown;
        for action in planned.graph.actions().filter(is_shutdown) {
            let Some(node) = action.node.as_ref() else { continue };
            let id = AnyNode::from_id(&node.id);
            if self.scene(cx).watchdog_wait(&node.name, self.devices()).is_none()
                || self.is_disarmed(&node.name)
            {
                continue;
            }
            let stops = planned.graph.actions().filter(|it| Op::of(it) == Op::Stop).filter_map(in_flight_key);
            let stopped = Vec::from_iter(stops.filter(|it| it.node == id).map(|it| it.resource));
            if lasting_resources(&id, cx).any(|resource| stopped.iter().all(|it| it != resource)) {
                shutdowns.push(action.id);
                let is_due =
                    stopped.is_empty() && cx.history().busy_operations().all(|(key, _)| key.node != id);
                let mark = || cx.store.permanent_attribute(&node.name, WATCHDOG_DISARMED, Some("true")).ok();
                edits.extend(is_due.then(mark).flatten());
            }
        }
        Disarming { shutdowns, change: (!edits.is_empty()).then_some(Edit::Transaction(edits)) }
    }

    /// The change that removes the mark of a node that is back, or was fenced in another way.
    pub fn rearming_change(&self, cx: &Context) -> Option<Edit> {
        let marked = cx.config().peers.iter().filter(|it| cx.view().quorate && self.is_disarmed(&it.name));
        let is_over = |name: &str| match cx.members().id(name) {
            Some(_) => cx.store.attributes().get(SHUTDOWN, name).is_none(),
            None => self.records().iter().any(|it| it.target == name && self.scene(cx).proves_end(it)),
        };
        let over = marked.filter(|it| is_over(&it.name));
        let edits =
            over.filter_map(|it| cx.store.permanent_attribute(&it.name, WATCHDOG_DISARMED, None).ok());
        Some(Vec::from_iter(edits)).filter(|it| !it.is_empty()).map(Edit::Transaction)
    }
}
