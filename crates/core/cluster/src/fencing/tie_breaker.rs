//! `fencing-tie-breaker`: the delays that let exactly one of two nodes survive a split (rule 4.54.4).
//!
//! The sides cannot talk, so each derives its delay from what both knew. In head starts, the favoured node waits 0 and the other 1.
//! A node that has lost its clients' link adds 2. Thus the delays differ, whatever each side knows about the links.
//! They count from the devices' answer to `status` (rule 4.54.5, [`super::status_checks`]).

use cib::client_link::{DOWN, LINK_PREFIX};
use cib::options::NoQuorumPolicy;

use super::executor::told;
use super::race::Standing;
use super::scene::Host;
use super::status_checks::{Answer, Checked};
use super::{DC_CLIENT, FenceOrder, Fencing};
use crate::context::Context;
use crate::execution::Execution;
use crate::{AnyNode, ExecutionStatus, NodeId, Severity, View};

/// What a node serves: the sum of its resources' priorities, then their number. A promoted instance adds one to each.
fn load(node: NodeId, cx: &Context) -> (i64, usize) {
    let histories = cx.history().of_node(&node.into()).iter();
    let active = histories.filter(|(id, it)| it.agent.class != "stonith" && it.is_active(id));
    active.fold((0, 0), |(sum, count), (id, it)| {
        let is_promoted = it.works(id) && it.highest_role(id) == Some(interlock::Role::Promoted);
        let priority = cx.limits().priorities.get(id).map_or(0, |it| i64::from(*it) + i64::from(is_promoted));
        (sum + priority, count + 1 + usize::from(is_promoted))
    })
}

impl Fencing {
    /// Compares the loads at the moment the peer leaves the view. Results that arrive later are known to one side only.
    pub(super) fn choose_favourite(&mut self, view: &View, cx: &Context) {
        let own = cx.config().id;
        if view.members.len() > 1 {
            self.is_favoured = false;
        } else if let Some(peer) = cx.view().members.iter().find(|it| **it != own)
            && cx.options().fencing_tie_breaker
        {
            self.is_favoured = (load(own, cx), *peer) > (load(*peer, cx), own);
        }
    }

    /// Milliseconds before the DC fences this node, in place of the scheduler's `priority-fencing-delay`. `None` leaves that in force.
    pub(super) fn tie_breaker_delay(&self, target: &str, cx: &Context) -> Option<u64> {
        let options = cx.options();
        let is_cluster_node = matches!(self.scene(cx).node(target), AnyNode::Cluster(_));
        let may_all_fence =
            options.no_quorum_policy == NoQuorumPolicy::Ignore && cx.config().peers.len() != 2;
        let applies = options.fencing_tie_breaker && is_cluster_node && !may_all_fence;
        applies.then(|| self.standing(target, cx).map_or(0, Standing::delay))
    }

    /// The other node, if the tie-breaker decides a split: there are two nodes, and no third vote.
    fn rival(&self, cx: &Context) -> Option<NodeId> {
        let config = cx.config();
        if config.peers.len() != 2 {
            return None;
        }
        let options = cx.options();
        let has_third_vote =
            self.hearing.quorum_delay > 0 && options.no_quorum_policy != NoQuorumPolicy::Ignore;
        let other = config.peers.iter().map(|peer| peer.id).find(|id| *id != config.id);
        other.filter(|_| options.fencing_tie_breaker && !has_third_vote)
    }

    /// This node's place in the race, if the target may be fencing this node at the same time.
    fn standing(&self, target: &str, cx: &Context) -> Option<Standing> {
        let rival = self.rival(cx).filter(|id| !cx.view().hosts.contains(id))?;
        if self.scene(cx).node(target) != AnyNode::Cluster(rival) {
            return None;
        }
        self.devices().standing(&[cx.config().name.to_string(), target.to_owned()]).or_else(|| {
            let mut attributes = cx.store.attributes().of_node(&cx.config().name);
            let has_lost_link =
                attributes.any(|(name, _, value)| name.starts_with(LINK_PREFIX) && value == DOWN);
            Some(Standing::new(cx.options().priority_fencing_delay, self.is_favoured, has_lost_link))
        })
    }

    /// Holds an order of the DC that begins a level in a race, until the level's devices have answered. False for any other order.
    pub(super) fn hold_for_status(
        &mut self,
        order: &FenceOrder,
        execution: &mut Execution,
        cx: &mut Context,
    ) -> bool {
        let is_by_dc = self.history.get(&order.operation).is_some_and(|it| it.client == DC_CLIENT);
        let standing = self.standing(&order.target, cx).filter(|_| is_by_dc && order.action.takes_down());
        let ids = self.owned.beginning_level(order);
        let Some(standing) = standing.filter(|_| !ids.is_empty()) else { return false };
        self.status_checks.ask_others(order, &ids, &mut Host::new(execution, cx));
        let level = Vec::from_iter(ids.iter().filter_map(|id| self.devices.all().get(id)));
        let Some(longest) = self.status_checks.hold(order, &level, standing, cx.now.monotonic) else {
            return false;
        };
        self.owned.extend_limits(&order.operation, longest);
        true
    }

    /// Runs the `status` queries that are due, and carries out the orders whose devices have answered.
    pub(super) fn check_status(&mut self, execution: &mut Execution, cx: &mut Context) {
        let rival = self.rival(cx).map(|id| (id, cx.known_name(id)));
        if rival.is_none() && self.status_checks.is_idle() {
            return;
        }
        if let Some((_, name)) = &rival {
            self.status_checks.configure(self.devices.all(), &cx.config().name, name);
        }
        for checked in self.status_checks.advance(&mut Host::new(execution, cx)) {
            match checked {
                Checked::Ready { order, answer } => {
                    report_answer(&order, answer, cx);
                    self.use_device(order, execution, cx);
                }
                Checked::Unanswered { order, reason } => {
                    cx.send(told(&order, ExecutionStatus::NotConnected, &reason))
                }
            }
        }
        let Some((id, name)) = rival.filter(|(id, _)| cx.view().hosts.contains(id)) else { return };
        self.status_checks.forget_outages();
        if self.status_checks.has_untried_devices() && self.may_try_devices(id, cx) {
            self.status_checks.try_devices(&name, &mut Host::new(execution, cx));
        }
    }

    /// Whether the peer is known to run, and nothing else needs the devices.
    fn may_try_devices(&self, peer: NodeId, cx: &Context) -> bool {
        let is_heard = cx.is_joined() && cx.members().contains(peer) && self.silent_since(peer).is_none();
        let options = cx.options();
        is_heard && options.fencing_enabled && !options.maintenance_mode && !self.history.is_under_way()
    }
}

fn report_answer(order: &FenceOrder, answer: Answer, cx: &mut Context) {
    let FenceOrder { device, target, .. } = order;
    let seconds = order.delay.unwrap_or(0) / 1000;
    let (severity, text) = match answer {
        Answer::Prompt if seconds == 0 => return,
        Answer::Prompt => (
            Severity::Info,
            format!("waiting {seconds} s before fencing {target}, which goes first in a split"),
        ),
        Answer::Off => {
            (Severity::Info, format!("{device} reports that {target} is off: fencing it without a delay"))
        }
        Answer::AfterOutage => (
            Severity::Warning,
            format!(
                "{device} was unreachable or slow, and has answered: waiting {seconds} s for {target} to return before fencing it"
            ),
        ),
    };
    cx.notice(severity, text);
}
