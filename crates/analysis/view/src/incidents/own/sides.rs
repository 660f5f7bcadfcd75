//! Compares the records of the nodes: which side of a split was the cluster, and what became of a lost member.

use std::cmp::Reverse;

use api::events::{Data, Departure, End, MemberEnd, Operation, View};

use super::runs::{Entry, Run, Runs, SAME_TIME, STARTING};
use crate::incidents::record::{Loss, What};

/// Corosync reports a silent node as lost within so many milliseconds.
const MAX_SILENCE: u64 = 120_000;

/// Both sides of a split notice it within so many milliseconds of each other.
const MUTUAL: u64 = 3000;

/// So many events before a result are searched for a silence, so that a flood takes linear time.
const MAX_HELD: usize = 500;

/// A silence that ends without the loss of a member lasts at most so many milliseconds.
const SHORT_SILENCE: u64 = 20_000;

impl Runs<'_> {
    /// Corosync delivers nothing while a member is silent. Since when a result that arrives at this time may have waited.
    pub fn held_since(&self, run: &Run<'_>, time: u64, result: &Operation<'_>) -> Option<u64> {
        let began = time.saturating_sub(result.executed_ms.unwrap_or(0));
        let (mut since, mut limit) = (None, SHORT_SILENCE);
        for it in run.entries_in(time.saturating_sub(MAX_SILENCE), time).iter().rev().take(MAX_HELD) {
            match &it.data {
                Data::Planned(_) if since.is_none() && result.interval_ms == 0 && it.time <= began => break,
                Data::View(_) | Data::Operation(_) | Data::Attribute { .. } if time - it.time > SAME_TIME => {
                    break;
                }
                Data::View(view) => {
                    let heard =
                        view.lost.iter().filter(|it| has_vanished(it)).filter_map(|it| it.last_heard_ms);
                    let own = self.silent_reboot(run, it.time).filter(|_| view.came.contains(&result.node));
                    since = heard.map(|it| self.corrected(run.node, it)).chain(own).chain(since).min();
                    limit = MAX_SILENCE;
                }
                Data::Silence { silent_ms, .. } => {
                    since = since.into_iter().chain([it.time.saturating_sub(*silent_ms)]).min()
                }
                _ => {}
            }
        }
        since.filter(|it| (time.saturating_sub(limit)..time).contains(it))
    }

    /// Since when the writer itself was silent, if it has crashed and may be back before the others have given up on it.
    fn silent_reboot(&self, run: &Run<'_>, time: u64) -> Option<u64> {
        let start = self.starts.get(run.node)?.range(..=time).next_back()?.1;
        let has_crashed = start.rebooted == Some(true) && start.previous == End::Abrupt;
        start.last_alive_ms.filter(|it| has_crashed && time.saturating_sub(*it) <= SHORT_SILENCE)
    }

    /// After a silence, a new daemon can record its join before `witness` records the end of the old one.
    pub fn is_replaced_already(&self, witness: &Run<'_>, time: u64, end: &MemberEnd) -> bool {
        let from = time.saturating_sub(SAME_TIME);
        let is_arrival = |(at, view): &(u64, View<'_>)| {
            (from..time).contains(at)
                && view.came.contains(&&*end.node)
                && view.members.contains(&witness.node)
        };
        let has_arrival = |run: &Run<'_>| run.views_in(from, time).iter().any(is_arrival);
        end.how == Departure::Daemon
            && self.around(&end.node, time).0.is_some_and(has_arrival)
            && !has_arrival(witness)
    }

    /// Whether the cluster went on among other nodes than those of this view.
    pub fn is_outside(&self, run: &Run<'_>, time: u64, view: &View<'_>) -> bool {
        let rank = |run: &Run<'_>, time: u64, view: &View<'_>| {
            (
                view.is_quorate,
                !self.is_fenced_in(run, time, view),
                view.members.len(),
                Reverse((time, run.node.to_owned())),
            )
        };
        // an excerpt that begins with the loss of a member continues a run
        let may_be_new = run.has_start || view.lost.is_empty();
        let is_better = |other: &Run<'_>| {
            let views = other.views_in(time, time.saturating_add(MUTUAL));
            // a view that has this node is outdated, unless it means an earlier run
            let is_apart = |(at, it): &&(u64, View<'_>)| {
                !it.members.contains(&run.node) || may_be_new && *at < run.from && !view.is_quorate
            };
            let is_disjoint = |it: &&(u64, View<'_>)| {
                it.1.members.iter().all(|it| *it == run.node || !view.members.contains(it))
            };
            // a node that has just started, and waits for quorum, is not the other side of a split
            let is_side = |it: &&(u64, View<'_>)| {
                it.1.is_quorate || !it.1.came.contains(&other.node) || view.lost.is_empty()
            };
            views.is_empty() && !other.has_start && !view.is_quorate && view.lost.is_empty()
                || views
                    .iter()
                    .filter(is_apart)
                    .filter(is_disjoint)
                    .filter(is_side)
                    .any(|(at, it)| rank(other, *at, it) > rank(run, time, view))
        };
        let mut others =
            self.alive_at(time).filter(|it| it.node != run.node && !view.members.contains(&it.node));
        self.is_fenced_in(run, time, view) || others.any(is_better)
    }

    /// Whether a node that this view has lost went on, and fenced its writer.
    fn is_fenced_in(&self, run: &Run<'_>, time: u64, view: &View<'_>) -> bool {
        let next = run.views.get(run.views.partition_point(|it| it.0 <= time)).map(|it| it.0);
        let restart =
            self.around(run.node, time).1.filter(|it| it.has_start).map(|it| it.from.saturating_add(MUTUAL));
        let until = next.unwrap_or(run.until.saturating_add(MAX_SILENCE)).min(restart.unwrap_or(u64::MAX));
        let is_apart = |it: &&Entry<'_>| !matches!(&it.data, Data::View(it) if it.came.contains(&run.node));
        let others = view.lost.iter().filter(|it| has_vanished(it)).flat_map(|it| {
            let (current, next) = self.around(&it.node, time);
            let has_restarted = |next: &Run<'_>| {
                self.starts.get(next.node).is_some_and(|it| it.range(time..=next.from).next().is_some())
            };
            current.into_iter().chain(next.filter(|it| !it.has_start && !has_restarted(it)))
        });
        others.flat_map(|it| it.entries_in(time, until).iter().take_while(is_apart)).any(|it| {
            matches!(&it.data, Data::FenceDone(it) if it.target == run.node && !it.has_failed && it.action != "on")
        })
    }

    /// What it means that `witness` lost a member at this time. `was_leaving`: that had requested its shutdown.
    pub fn departure(&self, witness: &Run<'_>, time: u64, end: &MemberEnd, was_leaving: bool) -> What {
        let node = end.node.clone();

        if end.how == Departure::Left
            || end.how == Departure::Unknown && was_leaving && !begins_fencing(witness, time, &node)
        {
            return What::Left { node };
        }
        let heard = end.last_heard_ms.map(|it| self.corrected(witness.node, it));
        let last_seen_ms = heard.max(silent_since(witness, time, Some(&node)));
        let is_minority = witness.views_in(time, time).last().is_some_and(|it| !it.1.is_quorate);
        match self.loss(witness, time, end) {
            Some(Loss::Unknown) if is_minority && has_vanished(end) => {
                What::Lost { node, last_seen_ms, how: Loss::OutOfReach }
            }
            Some(how) => What::Lost { node, last_seen_ms, how },
            None => What::Left { node },
        }
    }

    /// When a node last joined `witness` before this time. An excerpt lacks the joins that its receiver has recorded too.
    fn arrival(&self, witness: &Run<'_>, time: u64, node: &str) -> Option<u64> {
        let last = |run: &Run<'_>, until: u64, other: &str| {
            let is_arrival = |it: &&Entry<'_>| match &it.data {
                Data::View(view) => view.came.contains(&other),
                Data::Joined(joined) => joined.members.contains(&other),
                _ => false,
            };
            run.entries_in(0, until).iter().rfind(is_arrival).map(|it| it.time)
        };
        let earlier = time.saturating_sub(SAME_TIME);
        let own = self.around(node, earlier).0.filter(|_| self.excerpts.contains(witness.node));
        last(witness, time.saturating_sub(1), node).max(own.and_then(|it| last(it, earlier, witness.node)))
    }

    /// Since when a silent member has delayed the views that `witness` gets at this time.
    fn stalled_since(&self, witness: &Run<'_>, time: u64) -> u64 {
        let from = time.saturating_sub(SAME_TIME);
        let lost = witness.views_in(from, time).iter().filter(|it| it.0 >= from).flat_map(|it| &it.1.lost);
        let heard = lost.filter(|it| has_vanished(it)).filter_map(|it| it.last_heard_ms).max();
        silent_since(witness, time, None).or(heard.map(|it| self.corrected(witness.node, it))).unwrap_or(time)
    }

    /// `None` if its own record shows that it left in order.
    fn loss(&self, witness: &Run<'_>, time: u64, end: &MemberEnd) -> Option<Loss> {
        // its next run may have begun before the others noticed
        let came = self.arrival(witness, time, &end.node);
        let later = &witness.views[witness.views.partition_point(|it| it.0 < time)..];
        let back = later.iter().find(|it| it.1.came.contains(&&*end.node)).map_or(u64::MAX, |it| it.0);
        let earliest = came.unwrap_or_else(|| self.stalled_since(witness, time).saturating_sub(SAME_TIME));
        let mut starts =
            self.starts.get(&end.node).into_iter().flat_map(|it| it.range(earliest..)).map(|it| it.1);
        let start = starts
            .find(|it| Some(self.first_sign(it)) > came)
            .filter(|it| self.first_sign(it) <= back.saturating_add(SAME_TIME));
        let (run, next) =
            self.around(&end.node, start.map_or(time, |it| it.started_ms.min(time)).saturating_sub(1));
        let has_lost_witness = |(at, view): &(u64, View<'_>)| {
            Some(*at) >= came
                && at.abs_diff(time) <= MUTUAL
                && view.lost.iter().any(|it| it.node == witness.node && has_vanished(it))
        };
        if has_vanished(end)
            && run.into_iter().chain(next.filter(|it| !it.has_start)).any(|it| {
                it.views_in(time.saturating_sub(MUTUAL), time.saturating_add(MUTUAL))
                    .iter()
                    .any(has_lost_witness)
            })
        {
            return Some(Loss::CutOff);
        }
        // an excerpt can span a restart
        let until = run.map(|it| it.until).filter(|until| start.is_none_or(|it| *until < it.started_ms));
        let last_sign = until.max(start.and_then(|it| it.last_alive_ms));
        if last_sign > Some(time.saturating_add(SAME_TIME)) {
            return Some(Loss::Unknown);
        }
        let has_own_record =
            next.is_some_and(|it| it.entries.iter().any(|it| matches!(it.data, Data::Started(_))));
        // a node that notices the others' silence is running
        let was_silent =
            run.is_some_and(|it| it.until <= time && silent_since(it, time, Some(witness.node)).is_none());
        let is_brief = end.how != Departure::Host
            && back - time <= STARTING
            && silent_since(witness, time, Some(&end.node)).is_none()
            && !begins_fencing(witness, time, &end.node);
        let exit = start.map(|it| it.previous).or(run.and_then(|it| it.exit));
        Some(match (exit, start.and_then(|it| it.rebooted)) {
            _ if run.is_some_and(|it| it.has_lost_corosync) => Loss::CorosyncEnded,
            (Some(End::Left), _) => return None,
            (Some(End::Replaced), _) => Loss::DaemonReplaced,
            (Some(End::Abrupt | End::Failed), Some(false)) if end.how != Departure::Host => Loss::DaemonEnded,
            (Some(End::Abrupt), Some(true)) if end.how == Departure::Host && has_own_record && was_silent => {
                Loss::Down
            }
            (None | Some(End::Unknown), _) if is_brief => Loss::Brief,
            _ => Loss::Unknown,
        })
    }
}

/// Whether a member may have gone on without the others.
pub(super) fn has_vanished(end: &MemberEnd) -> bool {
    matches!(end.how, Departure::Host | Departure::Unknown)
}

fn begins_fencing(run: &Run<'_>, time: u64, node: &str) -> bool {
    let next = run.entries_in(time, time.saturating_add(MUTUAL));
    next.iter().any(|it| matches!(&it.data, Data::FenceStarted(it) if it.target == node))
}

/// Since when a run had not heard a node, or any node, before its view of this time.
pub(super) fn silent_since(run: &Run<'_>, time: u64, node: Option<&str>) -> Option<u64> {
    let entries = run.entries_in(time.saturating_sub(MAX_SILENCE), time).iter().rev();
    entries.take_while(|it| it.time == time || !matches!(it.data, Data::Joined(_))).find_map(|it| {
        match &it.data {
            Data::Silence { nodes, silent_ms } if node.is_none_or(|it| nodes.contains(&it)) => {
                Some(it.time.saturating_sub(*silent_ms))
            }
            _ => None,
        }
    })
}
