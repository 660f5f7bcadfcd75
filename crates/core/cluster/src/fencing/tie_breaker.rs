//! `fencing-tie-breaker`: the delays that let exactly one of two nodes survive a split (rule 4.54.4).
//!
//! The sides cannot talk, so each derives its delay from what both knew. In head starts, the favoured node waits 0 and the other 1.
//! A node that has lost its clients' link adds 2. Thus the delays differ, whatever each side knows about the links.

use cib::client_link::{DOWN, LINK_PREFIX};
use cib::options::NoQuorumPolicy;

use super::Fencing;
use super::race::{self, Race};
use crate::context::Context;
use crate::{AnyNode, NodeId, View};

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
        let AnyNode::Cluster(id) = self.scene(cx).node(target) else { return None };
        let ignores_quorum = options.no_quorum_policy == NoQuorumPolicy::Ignore;
        let is_pair = cx.config().peers.len() == 2;
        if !options.fencing_tie_breaker || ignores_quorum && !is_pair {
            return None;
        }
        let has_third_vote = !is_pair || self.hearing.quorum_delay > 0 && !ignores_quorum;
        let race = self.devices().race(&[cx.config().name.to_string(), target.to_owned()]);
        let devices_decide = matches!(race, Some((Race::FirstWins | Race::SecondWins, _)));
        if has_third_vote || devices_decide || cx.view().hosts.contains(&id) {
            return Some(0);
        }
        let mut attributes = cx.store.attributes().of_node(&cx.config().name);
        let has_lost_link = attributes.any(|(name, _, value)| name.starts_with(LINK_PREFIX) && value == DOWN);
        Some(race::tie_breaker_delay(options.priority_fencing_delay, self.is_favoured, has_lost_link))
    }
}
