//! Times the steps of each fail-over, by this node's clock (rule 4.64.10).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Node;
use crate::Op;
use crate::event::{EventKind, Severity, Topic};
use crate::failover::Loss;
use crate::fencing::FenceState;
use crate::interface::Outbox;
use crate::membership::NodeId;
use crate::ring::RingTimes;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Losses {
    /// Recoveries under way, with the moment of the host's last packet.
    open: BTreeMap<NodeId, (u64, Loss)>,
    /// The last finished one of each host.
    finished: BTreeMap<NodeId, Loss>,
}

impl Losses {
    pub fn finished(&self) -> Vec<Loss> {
        self.finished.values().cloned().collect()
    }

    /// The host's devices said "off" so long after its last packet.
    pub fn answered(&mut self, host: NodeId, after: u64) {
        if let Some((_, loss)) = self.open.get_mut(&host) {
            loss.answered = Some(after.min(loss.ring));
        }
    }

    pub fn observe(&mut self, event: &EventKind, now: u64) {
        for (since, loss) in self.open.values_mut() {
            match event {
                EventKind::FenceDone(record)
                    if record.state == FenceState::Done
                        && record.takes_down()
                        && record.target == loss.node =>
                {
                    loss.fenced.get_or_insert(now - *since);
                    loss.devices.clone_from(&record.devices);
                }
                EventKind::OperationDone { node, resource, action, failed: false, .. }
                    if *node != loss.node && matches!(Op::from(&**action), Op::Start | Op::Promote) =>
                {
                    if let Some(running) = loss.resources.get_mut(resource) {
                        *running = Some(now - *since);
                    }
                }
                _ => {}
            }
        }
    }
}

impl Node {
    /// A member is not in the new ring.
    pub(super) fn begin_loss(&mut self, host: NodeId, times: RingTimes) {
        let (Some(since), Some(silent)) = (self.hearing.silent_since(host), times.silence) else { return };
        let ring = self.now.monotonic - since;
        let histories = self.history.nodes.get(&host.into()).into_iter().flatten();
        let active = histories.filter(|(id, history)| history.is_active(id));
        let loss = Loss {
            node: self.known_name(host),
            at: self.now.epoch_ms.saturating_sub_unsigned(ring).div_euclid(1000),
            silent,
            answered: None,
            ring,
            fenced: None,
            devices: Vec::new(),
            resources: active.map(|(id, _)| (id.clone(), None)).collect(),
        };
        self.losses.open.insert(host, (since, loss));
    }

    /// A recovery is over when the cluster is idle after the fencing, or the host is back and nothing is left to start.
    pub(super) fn report_losses(&mut self, out: &mut Outbox) {
        for (host, (since, loss)) in std::mem::take(&mut self.losses.open) {
            let is_down = loss.fenced.is_some() || !self.options().fencing_enabled;
            let is_recovering = loss.fenced.is_some() && loss.resources.values().any(Option::is_none);
            let is_over =
                !is_recovering && self.view.members.contains(&host) || is_down && self.idle.is_idle();
            if !is_over {
                self.losses.open.insert(host, (since, loss));
            } else if is_down {
                let running = loss.resources.values().flatten().max().copied();
                let (node, timeline) = (&loss.node, loss.timeline(running));
                let elsewhere = |id: &String| {
                    self.history.nodes.values().any(|it| it.get(id).is_some_and(|it| it.is_active(id)))
                };
                let down = loss.resources.iter().filter(|(id, at)| at.is_none() && !elsewhere(id));
                let text = match Vec::from_iter(down.map(|(id, _)| id.as_str())).join(", ") {
                    down if down.is_empty() => format!("the fail-over from {node} took {timeline}"),
                    down => format!("the fail-over from {node} has left {down} down after {timeline}"),
                };
                let kind = EventKind::Notice { severity: Severity::Info, text, topic: Some(Topic::Failover) };
                self.event(kind, None, Vec::new(), out);
                self.losses.finished.insert(host, loss);
            }
        }
    }
}
