//! Corosync's votes: weights, `auto_tie_breaker` and the quorum device.

use std::collections::BTreeMap;

use cluster::NodeId;

use super::{Bus, Delivery};

/// The default is a plain majority of hosts.
#[derive(Clone, Debug, Default)]
pub struct Voting {
    /// A host that is not listed has one vote.
    pub votes: BTreeMap<NodeId, u32>,
    /// Replaces the sum of all votes.
    pub expected: Option<u32>,
    /// The half with this host wins an even split.
    pub tie_breaker: Option<NodeId>,
    pub device: Option<QuorumDevice>,
}

/// Votes for the largest partition that reaches it.
#[derive(Clone, Debug)]
pub struct QuorumDevice {
    pub votes: u32,
    pub works: bool,
}

impl Bus {
    /// Whether these hosts, which are one partition, have enough votes.
    pub(crate) fn has_votes(&self, hosts: &[NodeId]) -> bool {
        let Voting { votes, expected, tie_breaker, device } = &self.voting;
        let of = |id: &NodeId| votes.get(id).copied().unwrap_or(1);
        let of_device = device.as_ref().map_or(0, |it| it.votes);
        let expected = expected.unwrap_or_else(|| self.parts.keys().map(of).sum::<u32>() + of_device);
        let present: u32 = hosts.iter().map(of).sum();
        let has_device = device.as_ref().is_some_and(|it| it.works && self.is_chosen(hosts));
        let breaks_tie = device.is_none() && tie_breaker.is_some_and(|id| hosts.contains(&id));
        quorum::is_enough(present + if has_device { of_device } else { 0 }, expected, breaks_tie)
    }

    fn is_chosen(&self, hosts: &[NodeId]) -> bool {
        self.chosen_part().is_some_and(|part| hosts.iter().any(|id| self.part(*id) == part))
    }

    /// After a change of the membership. The device's vote can leave or reach a partition whose hosts have stayed the same.
    pub(super) fn follow_device(&mut self, now: u64) {
        let chosen = self.voting.device.as_ref().and_then(|_| self.chosen_part());
        if std::mem::replace(&mut self.voted_for, chosen) != chosen {
            self.recount(now);
        }
    }

    pub(crate) fn set_quorum_device(&mut self, works: bool, now: u64) {
        self.voting.device.iter_mut().for_each(|device| device.works = works);
        self.recount(now);
    }

    fn chosen_part(&self) -> Option<u32> {
        let mut ranks: BTreeMap<u32, (usize, bool)> = BTreeMap::new();
        for id in self.members.keys().chain(&self.unmanned).filter(|id| !self.isolated.contains(id)) {
            let (size, breaks_tie) = ranks.entry(self.part(*id)).or_default();
            *size += 1;
            *breaks_tie |= self.voting.tie_breaker == Some(*id);
        }
        ranks.into_iter().max_by_key(|(_, rank)| *rank).map(|(part, _)| part)
    }

    /// Reports quorum again after a change of [`Bus::voting`].
    pub(crate) fn recount(&mut self, now: u64) {
        let view = |component| self.view(component, &self.views[&component]);
        let views: Vec<_> = self.members.values().map(|member| view(member.component)).collect();
        for (member, view) in self.members.values_mut().zip(views) {
            let after = member.inbox.back().map_or(now, |(at, _)| *at);
            member.inbox.push_back(((now + 1).max(after), Delivery::View(view)));
        }
    }
}
