//! One record for each cluster node: what has become of it, as far as this node knows. The store writes that into the status.
//!
//! A node that the interlock has closed is down. For the others the members' statuses count, so a wrong record can cause a
//! fencing or a wait, but no second start.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::agreement::Agreement;
use crate::join::{Hello, known_ends};
use crate::{Feature, Incarnation, NodeId, Now, View};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hosts(BTreeMap<NodeId, Record>);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Record {
    condition: Condition,
    /// It was fenced, and the membership has yet to notice that (rule 4.57.6).
    lingers: bool,
    /// The last run of its daemon that has left cleanly.
    left: Option<Incarnation>,
    /// When its latest known daemon started, in epoch milliseconds by this node's clock.
    started: Option<i64>,
    /// Something was started while it was away.
    missed_start: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    /// No member knows what has become of it, as after a start of the whole cluster.
    #[default]
    Unseen,
    /// The same, but it was in the membership without a daemon (rule 4.24.9).
    Pending,
    Member,
    /// Its host has been in the membership without its daemon since this moment.
    Restarting(u64),
    Lost,
    /// Its daemon answers, and stays out until a fencing has its result (rule 4.22.11).
    BeingFenced,
    /// It was fenced or has left.
    Down,
}

impl Hosts {
    fn record(&mut self, id: NodeId) -> &mut Record {
        self.0.entry(id).or_default()
    }

    fn such(&self, is_meant: impl Fn(&Record) -> bool) -> BTreeSet<NodeId> {
        self.0.iter().filter(|(_, record)| is_meant(record)).map(|(id, _)| *id).collect()
    }

    pub fn condition(&self, id: NodeId) -> Condition {
        self.0.get(&id).map_or(Condition::Unseen, |record| record.condition)
    }

    pub fn pending(&self) -> BTreeSet<NodeId> {
        self.such(|record| record.condition == Condition::Pending)
    }

    /// A new view: a node that was away in between is another run.
    pub fn enter_view(&mut self, view: &View, came: &[NodeId]) {
        self.0
            .iter_mut()
            .for_each(|(id, record)| record.lingers &= view.hosts.contains(id) && !came.contains(id));
    }

    /// It lives: the membership may have missed that it was away.
    pub fn heard(&mut self, id: NodeId) {
        self.record(id).lingers = false;
    }

    pub fn lingers(&self, id: NodeId) -> bool {
        self.0.get(&id).is_some_and(|record| record.lingers)
    }

    pub fn lingering(&self) -> BTreeSet<NodeId> {
        self.such(|record| record.lingers)
    }

    /// `lingers`: the view has its daemon.
    pub fn note_fenced(&mut self, id: NodeId, lingers: bool) {
        let record = self.record(id);
        (record.condition, record.lingers) = (Condition::Down, record.lingers || lingers);
    }

    /// A member is ordered to leave.
    pub fn note_leaving(&mut self, id: NodeId, run: Option<&Incarnation>) {
        let record = self.record(id);
        (record.condition, record.left) = (Condition::Down, run.cloned());
    }

    pub fn has_left(&self, id: NodeId, run: &Incarnation) -> bool {
        self.0.get(&id).is_some_and(|record| record.left.as_ref() == Some(run))
    }

    pub fn started(&self, id: NodeId) -> Option<i64> {
        self.0.get(&id)?.started
    }

    pub fn note_start_without(&mut self, absent: impl Iterator<Item = NodeId>) {
        absent.for_each(|id| self.record(id).missed_start = true);
    }

    pub fn started_without(&self) -> BTreeSet<NodeId> {
        self.such(|record| record.missed_start)
    }

    /// The latest moment at which a daemon has vanished from a host that stays.
    pub fn restarting_since(&self) -> Option<u64> {
        let since = |record: &Record| {
            if let Condition::Restarting(since) = record.condition { Some(since) } else { None }
        };
        self.0.values().filter_map(since).max()
    }

    /// The end of a join round. Returns what all members write of each absent node: whether it is certainly down, or nothing.
    pub fn take_round(&mut self, round: &Agreement<'_>, view: &View, now: Now) -> BTreeMap<NodeId, bool> {
        for hello in round.accepted() {
            let uptime = hello.now.saturating_mul(1000).saturating_sub(hello.started);
            let (record, started) = (self.record(hello.id), Some(now.epoch_ms.saturating_sub(uptime)));
            (record.condition, record.started, record.missed_start) = (Condition::Member, started, false);
        }
        let mut ends = known_ends(round.accepted());
        ends.extend(round.closed_nodes().into_iter().map(|id| (id, true)));
        let bare = round.without_daemon();
        let absent =
            round.dc.peers.iter().map(|peer| peer.id).chain(ends.keys().chain(self.0.keys()).copied());
        for id in BTreeSet::from_iter(absent).into_iter().filter(|id| !round.decision.members.contains(id)) {
            let (known, saved) = (ends.get(&id).copied(), saved_end(round, id));
            let was_pending = round.accepted().any(|hello| hello.pending.contains(&id));
            let is_pending = round.has(Feature::PendingNodes) && (bare.contains(&id) || was_pending);
            let record = self.record(id);
            record.condition = match known.or(saved) {
                _ if round.decision.being_fenced.contains_key(&id) => Condition::BeingFenced,
                Some(true) => Condition::Down,
                Some(false) if view.hosts.contains(&id) && !view.members.contains(&id) => {
                    match record.condition {
                        restarting @ Condition::Restarting(_) => restarting,
                        _ => Condition::Restarting(now.monotonic),
                    }
                }
                Some(false) => Condition::Lost,
                None if is_pending && !view.members.contains(&id) => Condition::Pending,
                None => Condition::Unseen,
            };
            if matches!(record.condition, Condition::Down | Condition::Pending) {
                ends.insert(id, true);
            }
        }
        ends
    }

    /// `hosts`: that the membership counts.
    pub fn check(&self, hosts: &[NodeId]) {
        assert!(
            self.lingering().iter().all(|id| hosts.contains(id)),
            "a fenced host that is gone is forgotten"
        );
    }
}

/// Whether a node was down for the predecessors of these daemons. That counts only if no daemon knows better.
fn saved_end(round: &Agreement<'_>, id: NodeId) -> Option<bool> {
    let summaries = || round.accepted().filter_map(|hello: &Hello| hello.proofs.as_ref());
    let saved = summaries().filter_map(|it| it.closed.as_ref()).map(|it| it.is_closed(id.0));
    let is_trusted = summaries().any(interlock::Summary::is_trusted);
    let saved = Vec::from_iter(saved.filter(|_| round.has(Feature::SavedClusterState) && !is_trusted));
    if saved.contains(&Some(false)) { Some(false) } else { saved.into_iter().min().flatten() }
}
