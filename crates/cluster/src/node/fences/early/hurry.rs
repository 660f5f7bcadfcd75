//! Ending Corosync's wait for hosts that are off, and sparing the living hosts that such a ring leaves out
//! (rules 4.64.6, 4.64.7).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::NodeName;
use crate::interface::{Outbox, Output};
use crate::membership::{NodeId, View};
use crate::node::Node;
use crate::ring::RingTimes;

/// DLM would fence a host that is left out by mistake.
pub(super) const HAS_DLM: &str = "Corosync's timeout is not shortened in a cluster with DLM";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Hurry {
    /// The hosts for which the present ring was hurried.
    without: Vec<NodeId>,
    /// Members that left before their time was up, and when it is. Nothing is planned meanwhile.
    missing: BTreeMap<NodeId, u64>,
}

impl Hurry {
    pub fn expire(&mut self, now: u64) {
        self.missing.retain(|_, until| *until > now);
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.missing.values().min().copied()
    }
}

impl Node {
    /// Why rings are not hurried, if so.
    pub(super) fn hurry_obstacle(&self) -> Option<&'static str> {
        let options = self.options();
        if !options.early_fencing_hurry {
            return Some("early-fencing-hurry is off");
        }
        if self.replica.configured().configuration.lock_manager().is_some() {
            return Some(HAS_DLM);
        }
        // a host that is left out by mistake loses quorum, and its watchdog would not wait
        let has_watchdog =
            self.config.have_watchdog || options.have_watchdog || options.fencing_watchdog_timeout != 0;
        has_watchdog.then_some("Corosync's timeout is not shortened where hosts have watchdogs")
    }

    /// Only if all silent hosts are off, and only by their first asker: two nodes that hurry at the same moment would
    /// throw each other out.
    pub(super) fn hurry_ring(&mut self, out: &mut Outbox) {
        let is_silent = |id: &NodeId| self.hearing.silent_since(*id).is_some();
        let without: Vec<NodeId> = self.view.hosts.iter().copied().filter(is_silent).collect();
        let is_off = |id: &NodeId| {
            let watch = self.fencing.early.watches.get(id).filter(|watch| watch.found.is_some());
            watch.is_some_and(|watch| self.askers(*id, &watch.level).next() == Some(self.config.id))
        };
        let is_due =
            !without.is_empty() && without != self.fencing.early.hurry.without && without.iter().all(is_off);
        if is_due && self.view.quorate && self.hurry_obstacle().is_none() {
            self.fencing.early.hurry.without.clone_from(&without);
            out.push(Output::HurryRing { hosts: self.view.hosts.clone(), without });
        }
    }

    /// `lost`: members that the new view lacks. No message can tell this node that the ring was hurried, so it judges by
    /// the time.
    pub(in crate::node) fn await_missing(&mut self, lost: &[NodeId], view: &View, times: RingTimes) {
        let now = self.now.monotonic;
        let came_early = match lost.iter().filter_map(|id| self.hearing.silent_since(*id)).min() {
            Some(since) => now < since + times.shortest_timeout(),
            // this node may have stood still, and be the one that was left out
            None => lost.len() > 1,
        };
        let may_be_hurried =
            came_early && !self.fencing.early.watches.is_empty() && self.hurry_obstacle().is_none();
        let hurry = &mut self.fencing.early.hurry;
        hurry.without.retain(|id| view.members.contains(id));
        hurry.missing.retain(|id, _| !view.members.contains(id));
        // a wait may go on over several rings
        if may_be_hurried || !hurry.missing.is_empty() {
            let until = |id: NodeId| self.hearing.silent_since(id).unwrap_or(now) + times.timeout();
            hurry.missing.extend(lost.iter().map(|id| (*id, until(*id))));
        }
    }

    /// A host that was fenced is not waited for.
    pub(in crate::node) fn give_up_missing(&mut self, target: &str) {
        let mut missing = std::mem::take(&mut self.fencing.early.hurry.missing);
        missing.retain(|id, _| !NodeName::same(target, &self.known_name(*id)));
        self.fencing.early.hurry.missing = missing;
    }

    pub(in crate::node) fn awaits_missing(&self) -> bool {
        !self.fencing.early.hurry.missing.is_empty()
    }
}
