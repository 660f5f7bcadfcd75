//! What fencing makes the cluster wait for.

use super::Fencing;
use crate::context::Context;
use crate::{ExecutionStatus, FenceRecord, FenceState, NodeName, Now, Remedy, Wait, WaitKind};

impl Fencing {
    /// For the operations that are under way, and the hosts that may still go down.
    pub fn waits(&self, now: Now) -> impl Iterator<Item = Wait> {
        let pending = self.records().iter().filter(|it| it.is_under_way()).map(|record| {
            let (target, what) = (&record.target, if record.takes_down() { "fenced" } else { "unfenced" });
            let remedies = std::iter::once(Remedy::Follow)
                .chain(record.takes_down().then(|| Remedy::Confirm(target.clone())));
            let wait =
                Wait::new(WaitKind::Fencing, target, format!("{target} is being {what}"), remedies.collect());
            Wait { since: Some(record.seconds()), ..wait }
        });
        pending.chain(self.waits_for_survivors(now))
    }

    /// For the hosts that may still go down.
    fn waits_for_survivors(&self, now: Now) -> impl Iterator<Item = Wait> {
        self.suspects.watched().map(move |(node, until)| {
            let text = format!("{node} was reported as fenced, and has not gone down yet");
            let remedies = vec![Remedy::Follow, Remedy::Confirm(node.clone())];
            Wait { deadline: Some(now.epoch_of(until)), ..Wait::new(WaitKind::Fencing, node, text, remedies) }
        })
    }

    /// For an operation that lacks a proof from this node, if the reason is a false fencing.
    pub fn wait_for_survivor(&self, node: &NodeName, cx: &Context) -> Option<Wait> {
        let record = self.false_fencing(node, cx)?;
        self.waits_for_survivors(cx.now).find(|it| it.nodes[0] == *node).or_else(|| {
            let text = format!(
                "{node} kept running after it was reported as fenced, so its services may still run there"
            );
            let mut remedies = vec![Remedy::StartCluster(vec![node.clone()]), Remedy::Confirm(node.clone())];
            remedies.extend(
                self.can_fence_without(node, &record.devices, cx).then(|| Remedy::Fence(node.clone())),
            );
            Some(Wait::new(WaitKind::LeftNode, node, text, remedies))
        })
    }

    /// If the last fencing, or unfencing, of the node that has ended was a failure.
    pub fn failed_fencing(&self, target: &NodeName, takes_down: bool) -> Option<Wait> {
        let has_ended =
            |it: &&FenceRecord| !it.state.is_pending() && it.status != ExecutionStatus::Cancelled.number();
        let records =
            self.records().iter().filter(|it| it.target == *target && it.takes_down() == takes_down);
        let last =
            records.filter(has_ended).max_by_key(|it| it.at).filter(|it| it.state == FenceState::Failed)?;
        let (what, mut remedies) = match takes_down {
            true => ("fenced", vec![Remedy::Confirm(target.clone()), Remedy::RepairFencing(target.clone())]),
            false => ("unfenced", vec![Remedy::RepairUnfencing(target.clone())]),
        };
        remedies.truncate(if self.devices().has_device_for(target) { 2 } else { 1 });
        Some(Wait::new(
            WaitKind::FencingFailed,
            target,
            format!("{target} cannot be {what}: {}", last.reason),
            remedies,
        ))
    }
}
