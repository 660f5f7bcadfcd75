//! Times the steps of each fail-over, by this node's clock (rule 4.64.10).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Outputs;
use crate::event::{Subject, Topic};
use crate::failover::Loss;
use crate::members::Membership;
use crate::ring::RingTimes;
use crate::store::Store;
use crate::{EventKind, FenceState, NodeId, Now, Op, Severity};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Losses {
    /// Recoveries under way, with the moment of the host's last packet.
    open: BTreeMap<NodeId, (u64, Loss)>,
    /// The last finished one of each host.
    finished: BTreeMap<NodeId, Loss>,
}

impl Losses {
    pub fn observe(&mut self, event: &EventKind, now: u64) {
        for (since, loss) in self.open.values_mut() {
            match event {
                EventKind::Joined { .. } => _ = loss.joined.get_or_insert(now - *since),
                EventKind::FenceStarted(record)
                    if loss.fenced.is_none() && record.takes_down() && record.target == loss.node =>
                {
                    loss.requested.get_or_insert(now - *since);
                }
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

impl Outputs {
    /// The last finished failover from each host.
    pub fn finished_losses(&self) -> Vec<Loss> {
        self.losses.finished.values().cloned().collect()
    }

    /// The host's devices said "off" so long after its last packet.
    pub fn note_answered(&mut self, host: NodeId, after: u64) {
        if let Some((_, loss)) = self.losses.open.get_mut(&host) {
            loss.answered = Some(after.min(loss.ring));
        }
    }

    /// A member is not in the new ring. `since`: the moment of its last packet, if it has been silent.
    pub fn begin_loss(
        &mut self,
        host: NodeId,
        since: Option<u64>,
        times: RingTimes,
        membership: &Membership,
        store: &Store,
        now: Now,
    ) {
        let (Some(since), Some(silent)) = (since, times.silence) else { return };
        let ring = now.monotonic - since;
        let histories = store.history().of_node(&host.into()).iter();
        let active = histories.filter(|(id, history)| history.is_active(id));
        let loss = Loss {
            node: store.known_name(host, membership),
            at: now.epoch_ms.saturating_sub_unsigned(ring).div_euclid(1000),
            silent,
            answered: None,
            ring,
            joined: None,
            requested: None,
            fenced: None,
            devices: Vec::new(),
            resources: active.map(|(id, _)| (id.clone(), None)).collect(),
        };
        self.losses.open.insert(host, (since, loss));
    }

    /// A recovery is over when the cluster is idle after the fencing, or the host is back and nothing is left to start.
    pub fn report_losses(&mut self, membership: &Membership, store: &Store, now: Now) {
        for (host, (since, loss)) in std::mem::take(&mut self.losses.open) {
            let is_down = loss.fenced.is_some() || !store.replica().options(now.local()).fencing_enabled;
            let is_recovering = loss.fenced.is_some() && loss.resources.values().any(Option::is_none);
            let is_over =
                !is_recovering && membership.view().members.contains(&host) || is_down && store.is_idle();
            if !is_over {
                self.losses.open.insert(host, (since, loss));
            } else if is_down {
                let running = loss.resources.values().flatten().max().copied();
                let (node, timeline) = (&loss.node, loss.timeline(running));
                let elsewhere =
                    |id: &String| store.history().histories_of(id).any(|(_, it)| it.is_active(id));
                let down = loss.resources.iter().filter(|(id, at)| at.is_none() && !elsewhere(id));
                let text = match Vec::from_iter(down.map(|(id, _)| id.as_str())).join(", ") {
                    down if down.is_empty() => format!("the fail-over from {node} took {timeline}"),
                    down => format!("the fail-over from {node} has left {down} down after {timeline}"),
                };
                let kind = EventKind::Notice {
                    severity: Severity::Info,
                    text,
                    topic: Some(Topic::Failover),
                    subject: Subject::node(node),
                };
                self.event(kind, None, Vec::new(), now);
                self.losses.finished.insert(host, loss);
            }
        }
    }
}
