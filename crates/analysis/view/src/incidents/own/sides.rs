//! Compares the records of the nodes: which side of a split was the cluster, and what became of a lost member.

use std::cmp::Reverse;

use api::events::{Data, Departure, End, MemberEnd};

use super::order::{Moment, just_after, just_before};
use super::runs::{Entry, Membership, Run, Runs};
use super::{HEARTBEAT, LAG, MIN_SKEW, legacy};
use crate::incidents::record::{Loss, What};

const NEVER: Moment = (u64::MAX, i64::MAX);

impl Runs<'_> {
    /// Whether the cluster went on among other nodes than those of this view.
    pub fn is_outside(&self, run: &Run<'_>, own: &Membership<'_>) -> bool {
        let rank = |run: &Run<'_>, it: &Membership<'_>| {
            let first = it.view.members.first().unwrap_or(&run.node);
            (
                it.has_quorum,
                !self.is_fenced_in(run, it),
                it.view.members.len(),
                Reverse((it.at.0, (*first).to_owned())),
            )
        };
        let view = &own.view;
        // an excerpt that begins with the loss of a member continues a run
        let may_be_new = !view.is_quorate && (run.has_start || view.lost.is_empty());
        let is_better = |other: &Run<'_>| {
            let views = other.views_from(own.at);
            // a view that has this node is outdated, unless it means an earlier run
            let side = (views.iter().take_while(|it| it.at < own.at || !it.view.came.contains(&run.node)))
                .find(|it| !it.view.members.contains(&run.node) || may_be_new && it.at < run.from);
            let is_side = |it: &&Membership<'_>| {
                // a node that has just started, and waits for quorum, is not the other side of a split
                let is_waiting =
                    !it.view.is_quorate && it.view.came.contains(&other.node) && !view.lost.is_empty();
                !is_waiting && it.view.members.iter().all(|it| *it == run.node || !view.members.contains(it))
            };
            let is_unseen = !other.has_start && views.first().is_none_or(|it| it.at > own.at);
            is_unseen && !view.is_quorate && view.lost.is_empty()
                || side.filter(is_side).is_some_and(|it| rank(other, it) > rank(run, own))
        };
        // the excerpt of an idle node begins with its view of the split, which can come just after this one
        let late = (self.of_node.keys().filter_map(|node| self.around(node, own.at).1))
            .filter(|it| !it.has_start && it.from.0 <= own.at.0.saturating_add(LAG));
        let mut others = (self.alive_at(own.at).chain(late))
            .filter(|it| it.node != run.node && !view.members.contains(&it.node));
        self.is_fenced_in(run, own) || others.any(is_better)
    }

    /// Whether a node that this view has lost went on, and fenced its writer before they met again.
    fn is_fenced_in(&self, run: &Run<'_>, own: &Membership<'_>) -> bool {
        let until = run.views_from(own.at).get(1).map_or(NEVER, |it| it.at);
        own.view.lost.iter().filter(|it| has_vanished(it)).any(|end| {
            let until = until.min(self.launch_after(&end.node, own.at).map_or(NEVER, |it| it.at));
            let (current, next) = self.around(&end.node, own.at);
            let runs = current.into_iter().chain(next.filter(|it| !it.has_start));
            (runs.flat_map(|it| it.split_at(own.at).1))
                .take_while(|it| it.at < until && !is_arrival(it, run.node))
                .any(|it| matches!(&it.data, Data::FenceDone(it) if it.target == run.node && !it.has_failed && it.action != "on"))
        })
    }

    /// What it means that `witness` lost a member in this view.
    pub fn departure(&self, witness: &Run<'_>, view: &Membership<'_>, end: &MemberEnd) -> What {
        let (node, last_seen_ms) = (end.node.clone(), end.last_heard_ms);
        match self.loss(witness, view.at, end) {
            Some(Loss::Unknown) if !view.view.is_quorate && !view.has_quorum && has_vanished(end) => {
                What::Lost { node, last_seen_ms, how: Loss::OutOfReach }
            }
            Some(how) => What::Lost { node, last_seen_ms, how },
            None => What::Left { node },
        }
    }

    /// The last moment before `at` at which either record has both nodes as members.
    fn together(&self, witness: &Run<'_>, at: Moment, node: &str) -> Option<Moment> {
        let last = |run: &Run<'_>, other: &str| {
            let has_other = |it: &&Entry<'_>| match &it.data {
                Data::Joined(joined) => joined.members.contains(&other),
                _ => is_arrival(it, other),
            };
            run.split_at(at).0.iter().rfind(has_other).map(|it| it.at)
        };
        let own = self.split_at(node, at).0.iter().rev().take(2).find_map(|it| last(it, witness.node));
        last(witness, node).max(own)
    }

    /// `None` if it has left in order.
    fn loss(&self, witness: &Run<'_>, at: Moment, end: &MemberEnd) -> Option<Loss> {
        if end.how == Departure::Left {
            return None;
        }
        let (node, time) = (&*end.node, at.0);
        let since = self.together(witness, at, node).unwrap_or(just_before(witness.from));
        let later = witness.split_at(at).1;
        let back = later.iter().find(|it| is_arrival(it, node)).map(|it| it.at);
        // its next run may have begun before the others noticed
        let launch = self.launch_after(node, since).filter(|it| it.at < back.unwrap_or(NEVER));
        let until = launch.map(|it| it.at).or(back).unwrap_or(NEVER);
        let run = self.around(node, just_before(until)).0;
        let run =
            run.filter(|run| self.launch_after(node, just_after(run.from)).is_none_or(|it| it.at > since));
        let own = run.map_or(&[][..], |it| it.split_at(since).1);
        let own = || own.iter().take_while(|it| it.at < until);
        // a node that notices the others' silence is running
        let has_noticed = own().any(|it| {
            matches!(&it.data, Data::Silence { nodes, .. } if nodes.contains(&witness.node))
                && end.last_heard_ms.is_some_and(|heard| (heard..=time).contains(&it.seen_ms))
        });
        let has_lost_witness = |it: &Entry<'_>| {
            matches!(&it.data, Data::View(it) if it.lost.iter().any(|it| it.node == witness.node && has_vanished(it)))
                && (has_noticed || it.seen_ms <= time.saturating_add(LAG))
        };
        if has_vanished(end) && own().any(has_lost_witness) {
            return Some(Loss::CutOff);
        }
        let start = launch.map(|it| &it.start);
        // an excerpt without positions can span a restart
        let last_sign = run.map(|it| it.until).filter(|it| launch.is_none() || *it <= until.0);
        let last_sign = last_sign.max(start.and_then(|it| it.last_alive_ms)).unwrap_or(0);
        if end.how != Departure::Daemon && last_sign > time.saturating_add(LAG) {
            return Some(Loss::Unknown);
        }
        // while packets came from it, it was running, whatever its record has
        let was_down = launch.is_some_and(|it| it.is_own)
            && run.is_some()
            && !has_noticed
            && match end.last_heard_ms {
                Some(heard) => last_sign <= heard.saturating_add(MIN_SKEW),
                None => last_sign.saturating_add(HEARTBEAT) < time,
            };
        let is_fencing = |it: &Entry<'_>| matches!(&it.data, Data::FenceStarted(it) if it.target == node);
        let is_brief = back.is_some_and(|back| {
            (end.how == Departure::Daemon || legacy::may_be_restart(end, back.0.saturating_sub(time)))
                && !later.iter().take_while(|it| it.at < back).any(is_fencing)
        });
        let exit = start.map(|it| it.previous).or(run.and_then(|it| it.exit));
        Some(match (exit, start.and_then(|it| it.rebooted)) {
            _ if run.is_some_and(|it| it.has_lost_corosync) => Loss::CorosyncLost,
            (Some(End::Left), _) => return None,
            (Some(End::Replaced), _) => Loss::DaemonReplaced,
            (Some(End::Abrupt | End::Failed), Some(false)) if end.how != Departure::Host => Loss::DaemonEnded,
            (Some(End::Abrupt), Some(true)) if end.how == Departure::Host && was_down => Loss::Down,
            (None | Some(End::Unknown), _) if is_brief => Loss::Brief,
            _ => Loss::Unknown,
        })
    }
}

/// Whether a member may have gone on without the others.
pub(super) fn has_vanished(end: &MemberEnd) -> bool {
    matches!(end.how, Departure::Host | Departure::Unknown)
}

fn is_arrival(entry: &Entry<'_>, node: &str) -> bool {
    matches!(&entry.data, Data::View(it) if it.came.contains(&node))
}
