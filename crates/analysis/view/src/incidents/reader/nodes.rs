//! Nodes that start, join, leave and are lost.

use super::{MEMORY, Reader};
use crate::incidents::copies::End;
use crate::incidents::monitoring::Pause;
use crate::incidents::record::{Loss, Start, What};
use crate::incidents::words::{self, Predicate};
use crate::incidents::{Kind, advice};
use crate::preview::duration;

/// Changes of the membership within so many milliseconds are one.
const TOGETHER: u64 = 1000;

/// The fencing of a member takes effect within so many milliseconds of the request.
const FENCING: u64 = 300_000;

#[derive(Clone, Copy, Default)]
pub(super) struct Node<'r> {
    pub state: State,
    /// When it last stopped being a member.
    pub gone_ms: u64,
    /// When it last became one.
    pub joined_ms: u64,
    /// The incident in which it was last lost, fenced or shut down.
    pub incident: Option<usize>,
    /// The incident in which the cluster has decided to fence it.
    pub fencing_decided: Option<usize>,
    /// A pending fencing: when it was requested, and its incident.
    pub fencing: Option<(u64, usize)>,
    /// A resource that did not stop there, and that incident.
    pub failed_stop: Option<(&'r str, usize)>,
}

impl Node<'_> {
    /// The result of a fencing may be missing in the record. It is over if the node has remained a member for long enough.
    fn pending_fencing(&self, now: u64) -> Option<(u64, usize)> {
        self.fencing.filter(|&(requested, _)| match self.state {
            State::Lost | State::Fenced | State::Left | State::Restarting => true,
            _ if requested < self.joined_ms => now.saturating_sub(self.joined_ms) <= MEMORY,
            _ => now.saturating_sub(requested) <= FENCING,
        })
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum State {
    #[default]
    Unknown,
    Member,
    /// It was a member before a time without any record.
    Unseen,
    Leaving,
    Left,
    /// Only its daemon is gone.
    Restarting,
    Lost,
    Fenced,
}

impl<'r> Reader<'r> {
    pub(super) fn node(&mut self, name: &'r str) -> &mut Node<'r> {
        let node = self.nodes.entry(name).or_default();
        node.fencing = node.pending_fencing(self.now);
        node
    }

    /// The incident because of which a node cannot keep its services.
    pub(super) fn trouble(&self, name: &str) -> Option<usize> {
        let node = self.nodes.get(name)?;
        let is_away = !matches!(node.state, State::Unknown | State::Member | State::Unseen);
        node.pending_fencing(self.now)
            .map(|it| it.1)
            .or(node.fencing_decided)
            .or(node.incident.filter(|_| is_away))
    }

    /// The same, also if the node has just returned.
    pub(super) fn last_trouble(&self, name: &str) -> Option<usize> {
        let is_recent = |it: &usize| self.now.saturating_sub(self.causes[*it].last_ms) <= MEMORY;
        self.trouble(name).or_else(|| self.nodes.get(name)?.incident.filter(is_recent))
    }

    /// The incident of the node whose departure cost the quorum.
    pub(super) fn quorum_trouble(&self) -> Option<usize> {
        let since = self.quorum_lost?;
        let gone = self.nodes.values().filter(|it| it.gone_ms.abs_diff(since) <= MEMORY);
        gone.filter_map(|it| Some((it.gone_ms.abs_diff(since), it.incident?))).min().map(|it| it.1)
    }

    pub(super) fn quorum(&mut self, has_quorum: bool) {
        if has_quorum {
            self.quorum_lost = None;
        } else if self.quorum_lost.is_none() {
            self.quorum_lost = Some(self.now);
            self.quorum_trouble().into_iter().for_each(|it| self.step(it, "no quorum", true));
        }
    }

    pub(super) fn lose_sight(&mut self, since: u64) {
        for (name, node) in &mut self.nodes {
            (node.fencing, node.fencing_decided) = (None, None);
            (node.state, node.gone_ms) = match node.state {
                State::Member => (State::Unseen, since),
                State::Leaving => (State::Left, since),
                _ => continue,
            };
            node.incident.take_if(|_| node.state == State::Unseen);
            self.copies.monitoring.set(Pause::Absence((*name).to_owned()), true, since);
        }
    }

    pub(super) fn depart(&mut self, name: &'r str, state: State, index: usize, last_seen: Option<u64>) {
        if state != State::Left && !matches!(self.node(name).state, State::Lost | State::Fenced) {
            self.lose_starts(name);
        }
        let (now, node) = (self.now, self.node(name));
        if !matches!(node.state, State::Lost | State::Fenced) {
            node.gone_ms = now;
        }
        (node.state, node.incident) = (state, Some(index));
        self.copies.monitoring.set(Pause::Absence(name.to_owned()), true, last_seen.unwrap_or(now));
    }

    /// Begins an incident, or adds the node to one in which the same has happened to others.
    pub(super) fn begin_for(&mut self, name: &str, predicate: Predicate, last_seen: Option<u64>) -> usize {
        let first_ms = last_seen.unwrap_or(self.now);
        let same = self.find(|it| {
            let is_together = match predicate {
                Predicate::Crashed | Predicate::Restarted => first_ms < it.incident.time_ms,
                _ => self.now.abs_diff(it.incident.time_ms) <= TOGETHER,
            };
            it.predicate == Some(predicate) && is_together && !it.nodes.contains(name)
        });
        let index = same.unwrap_or_else(|| self.begin(predicate.kind(), "", None, None));
        let cause = &mut self.causes[index];
        cause.nodes.insert(name.to_owned());
        (cause.predicate, cause.first_ms) = (Some(predicate), cause.first_ms.min(first_ms));
        cause.incident.cause = predicate.of(&cause.nodes);
        cause.incident.failure |= predicate == Predicate::Lost(Loss::DaemonEnded);
        index
    }

    pub(super) fn lost(&mut self, name: &'r str, last_seen: Option<u64>, how: Loss) {
        let (now, node) = (self.now, *self.node(name));
        let state =
            if Predicate::Lost(how).kind() == Kind::Restart { State::Restarting } else { State::Lost };
        if node.state == state || matches!(node.state, State::Lost | State::Fenced | State::Left) {
            return;
        }
        let last_seen = last_seen.or(self.context.detection_ms.map(|it| now.saturating_sub(it)));
        // a fence device acts before it reports
        let fencing = node.fencing.map(|it| it.1);
        let index = fencing.unwrap_or_else(|| self.begin_for(name, Predicate::Lost(how), last_seen));
        self.depart(name, state, index, last_seen);
        match how {
            Loss::Unknown | Loss::OutOfReach | Loss::CutOff | Loss::Isolated => {
                self.copies.lose(name, End::possible(last_seen, now, Some(index)))
            }
            Loss::Down => self.copies.lose(name, End::certain(last_seen, now, Some(index))),
            Loss::Paused { from_ms, to_ms } => {
                for id in self.copies.on(name) {
                    self.copies.end(id, name, End::certain(Some(from_ms), from_ms, Some(index)));
                    self.copies.started(id, name, to_ms, to_ms);
                }
            }
            Loss::CorosyncEnded
            | Loss::CorosyncLost
            | Loss::DaemonEnded
            | Loss::DaemonReplaced
            | Loss::Brief => {}
        }
        match how {
            _ if fencing.is_some() => {}
            Loss::Unknown | Loss::OutOfReach => self
                .admit(index, format!("why {name} was lost, and whether it kept running: see its own logs")),
            Loss::Down => self.advise(index, [advice::of_dead_host(name)]),
            _ => {}
        }
    }

    pub(super) fn started(&mut self, start: &'r Start) {
        let (name, last_seen) = (&*start.node, start.last_seen_ms);
        let (node, has_rebooted) = (*self.node(name), start.has_rebooted == Some(true));
        let is_explained = node.fencing.is_some()
            || matches!(node.state, State::Lost | State::Fenced)
            || matches!(node.state, State::Restarting | State::Left) && !has_rebooted;
        if start.was_clean == Some(false) && !is_explained {
            let (predicate, state) = match start.has_rebooted {
                Some(true) => (Predicate::Crashed, State::Lost),
                Some(false) => (Predicate::Lost(Loss::DaemonEnded), State::Restarting),
                None => (Predicate::Restarted, State::Lost),
            };
            let index = self.begin_for(name, predicate, last_seen);
            self.depart(name, state, index, last_seen);
        } else if node.state == State::Unseen && start.has_rebooted != Some(false)
            || node.state == State::Leaving
        {
            self.node(name).state = State::Left;
        }
        let index = self.trouble(name);
        if start.has_rebooted != Some(false) {
            let down = has_rebooted.then(|| start.down_ms.unwrap_or(self.now).max(last_seen.unwrap_or(0)));
            self.copies.lose(name, End { down, ..End::possible(last_seen, self.now, index) });
        }
        if let Some(index) = index.filter(|it| self.causes[*it].incident.failure && self.is_current(*it)) {
            let what = if has_rebooted { "had rebooted, and started" } else { "started again" };
            let after = last_seen
                .map(|it| format!(" {} after its last sign of life", duration(self.now.saturating_sub(it))));
            self.step(index, &format!("{name} {what}{}", after.unwrap_or_default()), false);
        }
    }

    /// Whether the cluster is not done with it, or a service is still down because of it.
    fn is_current(&self, index: usize) -> bool {
        self.recent.contains(&index)
            || self.causes[index].affected.iter().any(|id| self.copies.down_by(id, self.now) == Some(index))
    }

    pub(super) fn joined(&mut self, name: &'r str) {
        let node = *self.node(name);
        let doubted = self.copies.regain(name, self.now);
        if matches!(node.state, State::Member | State::Leaving) {
            return;
        }
        if let Some(index) = self
            .trouble(name)
            .filter(|it| node.state == State::Restarting || !doubted.is_empty() || self.is_current(*it))
        {
            self.step(index, &format!("{name} joined"), false);
            self.causes[index].out_of_sight.extend(doubted.into_iter().map(str::to_owned));
        }
        node.incident.into_iter().for_each(|it| self.causes[it].is_repaired = true);
        *self.node(name) = Node {
            state: State::Member,
            joined_ms: self.now,
            failed_stop: None,
            fencing_decided: None,
            ..node
        };
        self.copies.monitoring.set(Pause::Absence(name.to_owned()), false, self.now);
        if !matches!(node.state, State::Restarting | State::Unseen) {
            self.begin_for(name, Predicate::Joined, None);
        }
    }

    /// A node can reboot and join before its fencing is confirmed. A later start there shows that it has remained a member.
    pub(super) fn worked(&mut self, name: &str, began: u64) {
        if let Some(node) =
            self.nodes.get_mut(name).filter(|it| it.state == State::Fenced && it.gone_ms < began)
        {
            node.state = State::Member;
            self.copies.regain(name, began);
            self.copies.monitoring.set(Pause::Absence(name.to_owned()), false, began);
        }
    }

    pub(super) fn shutdown_requested(&mut self, name: &'r str, by: &str) {
        if !matches!(self.node(name).state, State::Leaving | State::Lost | State::Fenced) {
            let title = format!("{name} requested shutdown{}", words::part(", ", by));
            let index = self.begin(Kind::Shutdown, &title, None, Some(name));
            let node = self.node(name);
            (node.state, node.incident) = (State::Leaving, Some(index));
        }
    }

    /// A decision blames this node. If it has asked for its shutdown during a join, the DC has acted on that before it was on record.
    pub(super) fn foresee_shutdown(&mut self, name: &str) {
        let (facts, now) = (&self.record.facts, self.now);
        let next = &facts[facts.partition_point(|it| it.time_ms < now)..];
        let request =
            next.iter().take_while(|it| it.time_ms <= now.saturating_add(TOGETHER)).find_map(|it| match &it
                .what
            {
                What::ShutdownRequested { node, by } if node == name => Some((node, by)),
                _ => None,
            });
        if let Some((node, by)) = request.filter(|_| self.trouble(name).is_none()) {
            self.shutdown_requested(node, by);
        }
    }

    pub(super) fn left(&mut self, name: &'r str) {
        let node = *self.node(name);
        if matches!(node.state, State::Left | State::Lost | State::Fenced) {
            return;
        }
        let requested = node.incident.filter(|_| node.state == State::Leaving);
        requested.into_iter().for_each(|it| self.step(it, &format!("{name} left"), false));
        let index = requested.unwrap_or_else(|| self.begin_for(name, Predicate::Left, None));
        self.depart(name, State::Left, index, None);
    }
}
