//! How views and the messages of a join round change the membership (rules 4.20 to 4.22).

use std::collections::BTreeMap;

use super::Membership;
use super::accepted::Members;
use super::agreement::Agreement;
use crate::event::{Departure, MemberEnd, MemberStart};
use crate::join::{Decision, Hello};
use crate::{Body, Incarnation, NodeId, Now, Phase, View};

impl Membership {
    /// Takes a view with other daemons. `came`: those that the last one lacked.
    pub fn enter_view(&mut self, view: View, came: &[NodeId]) {
        self.hosts.enter_view(&view, came);
        self.incompatible.enter_view(&view);
        self.view = view;
    }

    /// Takes a view with the same daemons. Returns whether its quorum or its hosts have changed.
    pub fn update_view(&mut self, view: View) -> bool {
        let is_changed = view.quorate != self.view.quorate || view.hosts != self.view.hosts;
        if is_changed {
            self.round.outdate();
        }
        self.hosts.enter_view(&view, &[]);
        self.view = view;
        is_changed
    }

    /// The view's quorum counts between two rounds. Returns the number that is to be kept, if it is another.
    pub fn take_quorum(&mut self, is_gained: bool) -> Option<u64> {
        self.quorum.change(self.view.quorate, is_gained)
    }

    /// Begins a join round that waits so many milliseconds for silent members.
    pub fn begin_round(&mut self, number: u32, timeout: u64, now: Now) {
        self.phase = Phase::Joining;
        let awaits_fenced = self.view.members.iter().any(|id| self.hosts.lingers(*id));
        self.round.begin(number, now.monotonic, timeout, awaits_fenced);
        self.incompatible.begin_round(self.view.id, &self.members, now.monotonic);
    }

    /// This node's hello, to which the other parts have yet to add.
    pub fn hello(&self, now: Now) -> Hello {
        Hello {
            started: self.started.unwrap_or(now.epoch_ms),
            fresh: self.fresh,
            is_dc: self.is_dc(),
            was_quorate: self.quorum.was_there(),
            quorate: self.view.quorate,
            hosts: self.view.hosts.iter().copied().filter(|id| !self.hosts.lingers(*id)).collect(),
            runs: self.members.runs().clone(),
            remote_runs: self.members.remote_runs().clone(),
            quorum_round: self.quorum.round(),
            pending: self.hosts.pending(),
            started_without: self.hosts.started_without(),
            shutting_down: self.leaving.since(),
            had_quorum: self.quorum.had(),
            was_cut_off: self.quorum.was_cut_off(),
            now: now.epoch(),
            load: self.load.announced(),
            levels: self.levels,
            ..Hello::new(&self.config)
        }
    }

    /// False if no round waits for hellos.
    pub fn hear(&mut self, hello: Hello) -> bool {
        let id = hello.id;
        if self.phase != Phase::Joining || !self.round.hear(hello) {
            return false;
        }
        self.hosts.heard(id);
        self.incompatible.heard(id);
        true
    }

    /// A daemon that asks for another round is alive.
    pub fn hear_rejoin(&mut self, from: NodeId) {
        self.hosts.heard(from);
    }

    /// The round's result, once it waits for no hello.
    pub fn decision(&self) -> Option<Decision> {
        self.round.result(&self.view.members)
    }

    /// The round has ended without this node, because of this fencing (rule 4.22.11).
    pub fn stay_out(&mut self, fencing: String) {
        self.round.stay_out(fencing);
        self.incompatible.end_round();
    }

    /// See [`Round::await_copy`].
    pub fn await_copy(&mut self, decision: Decision, deadline: u64) {
        self.round.await_copy(decision, deadline);
    }

    /// See [`Round::take_decision`].
    pub fn take_decision(&mut self, from: NodeId) -> Option<Decision> {
        self.round.take_decision(from)
    }

    /// See [`Round::go_on_without`].
    pub fn go_on_without(&mut self, members: Vec<NodeId>, deadline: u64) -> bool {
        self.round.go_on_without(members, deadline)
    }

    /// The message by which the round goes on without those of these members that have said nothing.
    pub fn proceed_without(&self, members: impl IntoIterator<Item = NodeId>) -> Option<Body> {
        let without = self.round.silent_of(members.into_iter().filter(|id| self.view.members.contains(id)));
        let is_open = self.phase == Phase::Joining && self.round.awaited_winner().is_none();
        (is_open && !without.is_empty()).then_some(Body::Proceed { without })
    }

    /// The same for members whose time is up: silent ones, one that owes the CIB that won (rule 4.22.4), and fenced ones.
    pub fn take_overdue(&mut self, now: Now) -> Vec<Body> {
        let mut messages = Vec::new();
        if self.round.take_due(now.monotonic) {
            messages.extend(match self.round.awaited_winner() {
                Some(winner) => Some(Body::Proceed { without: vec![winner] }),
                None => self.proceed_without(self.view.members.clone()),
            });
        }
        if self.round.take_fenced_due(now.monotonic) {
            messages.extend(self.proceed_without(self.hosts.lingering()));
        }
        messages
    }

    /// Ends the round. Returns the hellos, except those of the nodes that stay out.
    pub fn end_round(&mut self, decision: &Decision) -> BTreeMap<NodeId, Hello> {
        let mut hellos = self.round.end();
        hellos.retain(|id, _| !decision.being_fenced.contains_key(id));
        hellos
    }

    /// Takes the members of the round. Returns a name for it that is never used twice.
    pub fn take_members(&mut self, decision: &Decision, hellos: &BTreeMap<NodeId, Hello>) -> Incarnation {
        self.incompatible.end_round();
        let name = Incarnation::from(format!("{}.{}", self.view.id.0, self.round.number()));
        self.members = Members::new(decision, hellos, &name);
        name
    }

    /// The starts of the daemons that a round adds. A daemon often has its first round alone, so it need not be fresh.
    pub fn new_starts(&self, decision: &Decision, hellos: &BTreeMap<NodeId, Hello>) -> Vec<MemberStart> {
        let is_new =
            |it: &&Hello| !self.members.contains(it.id) || self.members.run(it.id) != Some(&it.incarnation);
        let new = decision.members.iter().filter_map(|id| hellos.get(id)).filter(is_new);
        new.filter_map(|it| Some(MemberStart { node: it.name.to_string(), start: it.start.clone()? }))
            .collect()
    }

    /// How a member has gone that is not in the `next` view.
    pub fn end_of(&self, id: NodeId, node: String, next: &View, last_heard_ms: Option<u64>) -> MemberEnd {
        let how = if self.hosts.lingers(id) {
            Departure::Fenced
        } else if self.members.run(id).is_some_and(|run| self.hosts.has_left(id, run)) {
            Departure::Left
        } else if next.hosts.contains(&id) {
            Departure::Daemon
        } else {
            Departure::Host
        };
        MemberEnd { node, how, last_heard_ms }
    }

    /// See [`Hosts::take_round`].
    pub fn take_hosts(&mut self, round: &Agreement<'_>, now: Now) -> BTreeMap<NodeId, bool> {
        self.hosts.take_round(round, &self.view, now)
    }

    /// This node is a member from now on. Returns the number of the quorum's round that is to be kept, if it is another.
    pub fn finish_round(&mut self, round: &Agreement<'_>) -> Option<u64> {
        self.phase = if self.leaving.is_wanted() { Phase::ShuttingDown } else { Phase::Joined };
        self.fresh = false;
        let all_had = round.accepted().all(|hello| hello.had_quorum);
        self.quorum.join(round.dc.quorate, self.view.quorate, all_had, round.quorum_round())
    }

    /// Whether the members have quorum by themselves. When a split ends, the hosts may be back before their daemons are.
    pub fn has_confirmed_quorum(&self, decision: &Decision) -> bool {
        let count = decision.members.len();
        self.view.quorate && (count * 2 > self.config.peers.len() || count >= self.view.hosts.len())
    }
}
