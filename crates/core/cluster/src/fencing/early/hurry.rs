//! Ending Corosync's wait for hosts that are off, and sparing the living hosts that such a ring leaves out
//! (rules 4.64.6, 4.64.7).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Early, askers};
use crate::context::Context;
use crate::fencing::hearing::Hearing;
use crate::ring::RingTimes;
use crate::{NodeId, NodeName, Output, View};

/// DLM would fence a host that is left out by mistake.
pub const HAS_DLM: &str = "Corosync's timeout is not shortened in a cluster with DLM";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hurry {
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

impl Early {
    /// Only if all silent hosts are off, and only by their first asker: two nodes that hurry at the same moment would
    /// throw each other out.
    pub(super) fn hurry_ring(&mut self, hearing: &Hearing, cx: &mut Context) {
        let is_silent = |id: &NodeId| hearing.silent_since(*id).is_some();
        let without: Vec<NodeId> = cx.view().hosts.iter().copied().filter(is_silent).collect();
        let is_off = |id: &NodeId| {
            let watch = self.watches.get(id).filter(|watch| watch.found.is_some());
            watch.is_some_and(|watch| askers(*id, &watch.level, hearing, cx).next() == Some(cx.config().id))
        };
        let is_due = !without.is_empty() && without != self.hurry.without && without.iter().all(is_off);
        if is_due && cx.view().quorate && hurry_obstacle(cx).is_none() {
            self.hurry.without.clone_from(&without);
            cx.output.push(Output::HurryRing { hosts: cx.view().hosts.clone(), without });
        }
    }

    /// `lost`: members that the new view lacks. No message can tell this node that the ring was hurried, so it judges by
    /// the time.
    pub fn await_missing(
        &mut self,
        lost: &[NodeId],
        view: &View,
        times: RingTimes,
        hearing: &Hearing,
        cx: &Context,
    ) {
        let now = cx.now.monotonic;
        let came_early = match lost.iter().filter_map(|id| hearing.silent_since(*id)).min() {
            Some(since) => now < since + times.shortest_timeout(),
            // this node may have stood still, and be the one that was left out
            None => lost.len() > 1,
        };
        let may_be_hurried = came_early && !self.watches.is_empty() && hurry_obstacle(cx).is_none();
        let hurry = &mut self.hurry;
        hurry.without.retain(|id| view.members.contains(id));
        hurry.missing.retain(|id, _| !view.members.contains(id));
        // a wait may go on over several rings
        if may_be_hurried || !hurry.missing.is_empty() {
            let until = |id: NodeId| hearing.silent_since(id).unwrap_or(now) + times.timeout();
            hurry.missing.extend(lost.iter().map(|id| (*id, until(*id))));
        }
    }

    /// A host that was fenced is not waited for.
    pub fn give_up_missing(&mut self, target: &str, cx: &Context) {
        self.hurry.missing.retain(|id, _| !NodeName::same(target, &cx.known_name(*id)));
    }

    pub fn awaits_missing(&self) -> bool {
        !self.hurry.missing.is_empty()
    }
}

/// Why rings are not hurried, if so.
pub(super) fn hurry_obstacle(cx: &Context) -> Option<&'static str> {
    let options = cx.options();
    if !options.early_fencing_hurry {
        return Some("early-fencing-hurry is off");
    }
    if cx.replica().configured().configuration.lock_manager().is_some() {
        return Some(HAS_DLM);
    }
    // a host that is left out by mistake loses quorum, and its watchdog would not wait
    let has_watchdog =
        cx.config().have_watchdog || options.have_watchdog || options.fencing_watchdog_timeout != 0;
    has_watchdog.then_some("Corosync's timeout is not shortened where hosts have watchdogs")
}
