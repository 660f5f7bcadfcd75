//! Fencings that repeat: the node's part in detecting loops (see [`super::loops`]), and the delay of a repetition.

use super::Fencing;
use super::loops;
use crate::context::Context;
use crate::fencing::loops::{FenceCause, FencingLoop, JOIN_WINDOW, LOSS_WINDOW};
use crate::{AnyNode, Feature, FenceRequest, FenceState, NodeName, Op};

/// A fencing that is planned within so many milliseconds of the previous one's success repeats it.
const REPEAT_WINDOW: u64 = 2000;

impl Fencing {
    fn has_joined_within(&self, node: &NodeName, window: i64, cx: &Context) -> bool {
        let AnyNode::Cluster(id) = self.scene(cx).node(node) else { return false };
        cx.hosts().started(id).is_some_and(|at| cx.now.epoch_ms.saturating_sub(at) < window)
    }

    /// The cause of a planned fencing. It has to be recorded, because fencing erases the node's operation history.
    pub(super) fn fence_cause(
        &self,
        request: &FenceRequest,
        planned_for: &str,
        cx: &Context,
    ) -> Option<FenceCause> {
        if !cx.has(Feature::FencingLoops) || !request.takes_down() {
            return None;
        }
        let histories =
            cx.replica().node_id(&request.target).map(|id| cx.history().of_node(&AnyNode::from_id(id)));
        let failed_stop = histories.into_iter().flatten().find_map(|(resource, history)| {
            let last =
                history.entries.values().filter(|it| it.operation == Op::Stop).max_by_key(|it| it.call_id)?;
            last.is_failure().then(|| (format!("stop of {resource} failed there"), last.exit_reason.clone()))
        });
        let is_lost = !self.scene(cx).is_online(&request.target);
        let window = if is_lost && failed_stop.is_none() { LOSS_WINDOW } else { JOIN_WINDOW };
        let (reason, exit_reason) = failed_stop.unwrap_or_else(|| (planned_for.to_owned(), String::new()));
        Some(FenceCause {
            reason,
            exit_reason,
            after_join: self.has_joined_within(&request.target, window, cx),
        })
    }

    /// Milliseconds by which a planned fencing is delayed. A fencing is repeated if its target joined while the device was
    /// working, and a host that boots faster than the device acts would do that each time. So the second repetition waits as
    /// long as the first took: the host joins, and the fencing is withdrawn.
    pub(super) fn repetition_delay(&mut self, target: &NodeName, cx: &Context) -> u64 {
        let (now, window) = (cx.now.epoch_ms, REPEAT_WINDOW + cx.options().transition_delay);
        let mut records = self.records().iter();
        let last =
            records.rfind(|it| it.target == *target && it.takes_down() && it.state == FenceState::Done);
        let ended = last.map(|it| it.at).filter(|at| now.abs_diff(*at) <= window);
        let begun = self.repetitions.remove(target);
        self.repetitions.extend(ended.map(|_| (target.clone(), now)));
        let took = ended.zip(begun).and_then(|(ended, begun)| u64::try_from(ended - begun).ok());
        // an older entry belongs to an earlier incident
        took.filter(|took| *took <= cx.options().fencing_timeout).unwrap_or(0)
    }

    /// The loops that have not ended. One ends when the node has joined and stayed.
    pub fn fencing_loops(&self, cx: &Context) -> Vec<FencingLoop> {
        let of_node = |node: &NodeName| {
            let (latest, times) = loops::find(self.records(), node)?;
            let is_out = self.scene(cx).is_about_latest_run(latest);
            let kept_out = is_out && cx.has(Feature::FencingLoops) && cx.options().fencing_loop_keeps_out;
            let found = FencingLoop { node: node.clone(), times, cause: latest.cause.clone()?, kept_out };
            (is_out || self.has_joined_within(node, JOIN_WINDOW, cx)).then_some(found)
        };
        cx.replica().cluster_nodes().iter().filter_map(|(_, name)| of_node(name)).collect()
    }

    /// The nodes that may not join.
    pub(super) fn kept_out(&self, cx: &Context) -> Vec<NodeName> {
        self.fencing_loops(cx).into_iter().filter(|it| it.kept_out).map(|it| it.node).collect()
    }
}
