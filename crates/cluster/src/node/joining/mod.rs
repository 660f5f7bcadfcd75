//! Views and join rounds: hearing everybody once, then doing what the decision says, on every node alike.

mod agreement;
mod round;

use std::collections::BTreeMap;

use cib::options::NoQuorumPolicy;
use cib::status::{MemberState, NodeState};

use super::Node;
use super::commands::id_in_status;
use super::edits::{delete, modify_status};
use super::hosts::{Condition, states};
use super::legacy::Doubts;
use super::members::Members;
use super::trigger::Trigger;
use crate::alerts::Occasion;
use crate::changes::Changes;
use crate::event::{EventKind, Severity};
use crate::interface::{Outbox, Output};
use crate::join::{Decision, Hello, last_quorum_round};
use crate::membership::{NodeId, View};
use crate::message::Body;
use crate::protocol::Feature;
use crate::replica::Version;
use crate::request::{Edit, Phase};
use crate::{FenceRecord, FenceState, Incarnation};
pub(super) use agreement::{Agreement, without_quorum};
pub(super) use round::Round;

/// The attribute that asks for an orderly leave.
pub const SHUTDOWN: &str = "shutdown";

impl Node {
    pub(super) fn on_view(&mut self, view: View, out: &mut Outbox) {
        if !view.members.contains(&self.config.id) {
            if self.view.members.contains(&self.config.id) {
                self.end(1, "this node is not in the membership any more", out);
            }
            return;
        }
        self.before_view(&view);
        self.restart.enter_view(&view, self.config.id);
        if view.id == self.view.id && view.members == self.view.members {
            self.on_quorum(view, out);
            return;
        }
        let names = |ids: &[NodeId]| ids.iter().map(|id| self.known_name(*id)).collect::<Vec<_>>();
        let came: Vec<NodeId> =
            view.members.iter().filter(|id| !self.view.members.contains(id)).copied().collect();
        let lost: Vec<NodeId> =
            self.view.members.iter().filter(|id| !view.members.contains(id)).copied().collect();
        let kind = EventKind::View {
            members: names(&view.members),
            came: names(&came),
            lost: names(&lost),
            quorate: view.quorate,
        };
        let event = self.event(kind, None, Vec::new(), out);
        self.journal.view_changed(event);
        self.alert_of_hosts(&view, out);
        self.hosts.enter_view(&view, &came);
        let lost_quorum = self.view.quorate && !view.quorate;
        self.incompatible.enter_view(&view);
        self.view = view;
        if lost_quorum && self.dies_without_quorum(out) {
            return;
        }
        self.enter_round(0, out);
    }

    /// With a watchdog and `no-quorum-policy=fence`, a node that loses quorum takes itself down without waiting for a DC
    /// (rule 4.37.1), unless it is leaving.
    fn dies_without_quorum(&mut self, out: &mut Outbox) -> bool {
        let policy = self.options().effective_no_quorum_policy(false, self.quorum.had());
        let dies = policy == NoQuorumPolicy::Fence && self.config.have_watchdog && !self.leaving.is_wanted();
        if dies {
            let reason = "quorum was lost, and no-quorum-policy is fence: this host takes itself down";
            out.push(Output::Panic { reason: reason.to_owned() });
            self.end(100, reason, out);
        }
        dies
    }

    /// Every node alerts of every host that came or went (rule 4.11.5).
    fn alert_of_hosts(&mut self, view: &View, out: &mut Outbox) {
        let came = view.hosts.iter().filter(|id| !self.view.hosts.contains(id)).map(|id| (*id, true));
        let lost = self.view.hosts.iter().filter(|id| !view.hosts.contains(id)).map(|id| (*id, false));
        for (id, member) in came.chain(lost).collect::<Vec<_>>() {
            let name = self.known_name(id);
            self.alert(&Occasion::Node { name: &name, id: &id.to_string(), member }, out);
        }
    }

    /// A node's name from wherever it is known.
    pub(super) fn known_name(&self, id: NodeId) -> String {
        if let Some(member) = self.members.get(id) {
            return member.name().to_owned();
        }
        if let Some(peer) = self.config.peers.iter().find(|peer| peer.id == id) {
            return peer.name.to_string();
        }
        // taken out of the messaging configuration, and not yet of the CIB
        let id = id.to_string();
        let configured = self.replica.cluster_nodes().into_iter().find(|(known, _)| *known == id);
        configured.map_or(id, |(_, name)| name.to_string())
    }

    fn on_quorum(&mut self, view: View, out: &mut Outbox) {
        let gained = view.quorate && !self.view.quorate;
        let lost = !view.quorate && self.view.quorate;
        let hosts_changed = view.hosts != self.view.hosts;
        if gained || lost || hosts_changed {
            self.round.outdate();
        }
        self.hosts.enter_view(&view, &[]);
        self.alert_of_hosts(&view, out);
        self.view = view;
        if lost && self.dies_without_quorum(out) {
            return;
        }
        if !self.is_joined() || !(gained || lost || hosts_changed) {
            return;
        }
        let number = self.quorum.change(self.view.quorate, gained);
        out.extend(number.map(Output::KeepQuorumRound));
        self.review_proofs(out);
        self.on_quorum_as_dc(gained, lost, out);
        if hosts_changed && self.is_dc() {
            // a host without a daemon came or went: all members decide its state again
            self.send(
                Body::Rejoin { reason: "hosts without a cluster manager came or went".to_owned() },
                out,
            );
        }
    }

    /// Has all members present themselves again in the same view; everybody does so at this point of the order.
    pub(super) fn join_again(&mut self, out: &mut Outbox) {
        self.enter_round(self.round.number() + 1, out);
    }

    /// Begins a join round: everything of the last one is void, and this node presents itself.
    fn enter_round(&mut self, number: u32, out: &mut Outbox) {
        let now = self.now.monotonic;
        self.phase = Phase::Joining;
        self.fencing.begin_round();
        self.departures.begin_round(&mut self.history);
        self.idle.clear();
        let awaits_fenced = self.view.members.iter().any(|id| self.hosts.lingers(*id));
        self.round.begin(number, now, self.options().join_integration_timeout, awaits_fenced);
        self.incompatible.begin_round(self.view.id, &self.members, now);
        let hello = Box::new(self.hello_with_proofs());
        self.broadcast(Body::Hello(hello), out);
        // what of fencing has not been heard is said again in this round
        for body in self.outgoing.begin_round(!self.fresh) {
            self.send_anew(body, out);
        }
    }

    /// Sends again what concerns fencing; what a lost owner was to manage is this node's now.
    fn send_anew(&mut self, mut body: Body, out: &mut Outbox) {
        if let Body::FenceStarted { record, request } = &mut body {
            let owner = self.fencing_scene().owner(&request.target);
            record.origin = self.name_of(owner);
            record.owner = self.members.run(owner).cloned().unwrap_or_default();
        }
        self.send(body, out);
    }

    pub(super) fn hello(&self) -> Hello {
        self.with_restart(Hello {
            without_quorum_since: self.changes.without_quorum_since,
            changed_with_quorum: self.changes.last_with_quorum(self.replica.version().admin_epoch),
            is_blank: self.changes.is_empty() && !self.has_resources(),
            started: self.started.unwrap_or(self.now.epoch_ms),
            kept_out: self.kept_out(),
            fresh: self.fresh,
            is_dc: self.is_dc(),
            was_quorate: self.quorum.was_there(),
            quorate: self.view.quorate,
            hosts: self.view.hosts.iter().copied().filter(|id| !self.hosts.lingers(*id)).collect(),
            version: self.replica.version(),
            digest: self.replica.digest(),
            changes: Some(self.changes.mark()),
            history: self.history.known_by(self.config.id),
            attributes: self.attributes.table().clone(),
            fencing: self.fencing.records().to_vec(),
            found_off: self.found_off(),
            power_checks: self.power_checks(),
            runs: self.members.runs().clone(),
            remote_runs: self.members.remote_runs().clone(),
            quorum_round: self.quorum.round(),
            ends: self.ends(),
            pending: self.hosts.pending(),
            started_without: self.hosts.started_without(),
            irrevocable: self.irrevocable_fencings(),
            shutting_down: self.leaving.since(),
            had_quorum: self.quorum.had(),
            was_cut_off: self.quorum.was_cut_off(),
            now: self.now.epoch(),
            load: self.load.announced(),
            schema: self.replica.schema(),
            levels: self.levels,
            ..Hello::new(&self.config)
        })
    }

    /// Who is expected to be a member has not ended in an orderly way, and was not fenced; and nothing is known of who has
    /// only attributes.
    pub(super) fn ends(&self) -> BTreeMap<NodeId, bool> {
        let is_down = |state: &NodeState| {
            state.member != MemberState::Unknown && state.expected.as_deref() != Some("member")
        };
        let cib = self.replica.states();
        let states = cib.status.nodes.iter().filter(|state| !state.remote_node);
        let ends = states.filter_map(|state| Some((NodeId(state.id.parse().ok()?), is_down(state))));
        ends.filter(|(id, _)| self.hosts.condition(*id) != Condition::Pending).collect()
    }

    pub(super) fn on_hello(&mut self, hello: Hello, out: &mut Outbox) {
        let id = hello.id;
        if self.phase != Phase::Joining || !self.round.hear(hello) {
            return;
        }
        self.hosts.heard(id);
        self.incompatible.heard(id);
        self.decide_if_complete(out);
    }

    fn decide_if_complete(&mut self, out: &mut Outbox) {
        let Some(decision) = self.round.result(&self.view.members) else { return };
        if let Some((_, reason)) = decision.refused.iter().find(|(id, _)| *id == self.config.id) {
            let reason = reason.clone();
            self.event(EventKind::JoinRefused { reason: reason.clone() }, None, Vec::new(), out);
            self.end(100, &reason, out);
        } else if let Some(record) = decision.being_fenced.get(&self.config.id) {
            self.stay_out(record, out);
        } else if decision.copy_needed {
            if decision.cib_from == self.config.id {
                let (version, digest) = (self.replica.version(), self.replica.digest());
                let text = self.replica.text();
                let changes = Some(self.changes.for_copy(text.len()));
                self.broadcast(Body::CibCopy { version, digest, text, changes }, out);
            }
            self.await_copy(decision);
        } else {
            self.complete(decision, out);
        }
    }

    /// The round has ended without this node, because it is being fenced (rule 4.22.11).
    fn stay_out(&mut self, record: &FenceRecord, out: &mut Outbox) {
        self.round.stay_out(record.id.clone());
        self.incompatible.end_round();
        self.dc = None;
        self.suspend_fencing(record);
        let text = format!(
            "{} is fencing this node, which stays out of the cluster until that has ended",
            record.origin
        );
        self.notice(Severity::Warning, text, out);
    }

    /// All that a node hears while it stays out. After a failure the members begin another round by themselves.
    pub(super) fn on_message_while_out(&mut self, round: u32, body: &Body, out: &mut Outbox) {
        match body {
            Body::Hello(_) if round > self.round.number() => self.enter_round(round, out),
            Body::FenceDone(record) if self.round.awaited_fencing() == Some(&record.id) => {
                if record.state == FenceState::Done && record.is_about(Some(&self.config.incarnation)) {
                    self.on_own_fencing(record, out);
                } else if record.state == FenceState::Done {
                    self.broadcast(Body::Rejoin { reason: format!("{} is back", self.config.name) }, out);
                }
            }
            _ => {}
        }
    }

    fn await_copy(&mut self, decision: Decision) {
        let deadline = self.now.monotonic + self.options().join_finalization_timeout;
        self.round.await_copy(decision, deadline);
    }

    pub(super) fn on_cib_copy(
        &mut self,
        from: NodeId,
        version: Version,
        digest: &str,
        text: &str,
        changes: Option<Changes>,
        out: &mut Outbox,
    ) {
        let Some(decision) = self.round.take_decision(from) else { return };
        if let Some(informed) = decision.status_from.filter(|informed| *informed != from) {
            // the newest configuration comes with an old status: the member that has the newest one puts both together
            if informed == self.config.id {
                let (version, digest, text) = self.replica.with_own_status(text);
                self.broadcast(Body::CibCopy { version, digest, text, changes }, out);
            }
            return self.await_copy(Decision { cib_from: informed, ..decision });
        }
        if (self.replica.version(), self.replica.digest().as_str()) != (version, digest) {
            changes.iter().for_each(|winner| self.keep_discarded(winner, out));
            if let Err(problem) = self.replica.adopt(text) {
                let reason = format!("the cluster's CIB cannot be used here: {problem}");
                self.end(100, &reason, out);
                return;
            }
            self.cib_file.outdate();
            self.use_configuration();
        }
        if let Some(changes) = changes.filter(|changes| changes.mark() != self.changes.mark()) {
            self.changes = changes;
            self.has_unsaved_changes = true;
        }
        self.complete(decision, out);
    }

    /// Somebody stayed silent too long, or owes the CIB that won: the round goes on without (rule 4.22.4).
    pub(super) fn proceed_without_silent(&mut self, out: &mut Outbox) {
        match self.round.awaited_winner() {
            Some(winner) => self.broadcast(Body::Proceed { without: vec![winner] }, out),
            None => self.proceed_without(self.view.members.clone(), out),
        }
    }

    /// The round goes on without those of these members that have said nothing.
    pub(super) fn proceed_without(&mut self, members: Vec<NodeId>, out: &mut Outbox) {
        let members = members.into_iter().filter(|id| self.view.members.contains(id));
        let without = self.round.silent_of(members);
        if self.phase == Phase::Joining && self.round.awaited_winner().is_none() && !without.is_empty() {
            self.broadcast(Body::Proceed { without }, out);
        }
    }

    /// The DC was fenced: the others choose another one, though the membership still counts it (rule 4.57.2).
    pub(super) fn replace_fenced_dc(&mut self, out: &mut Outbox) {
        self.notice(Severity::Info, "the DC was fenced: all members join again".to_owned(), out);
        self.join_again(out);
    }

    pub(super) fn on_proceed(&mut self, without: Vec<NodeId>, out: &mut Outbox) {
        if self.phase != Phase::Joining {
            return;
        }
        let deadline = self.now.monotonic + self.options().join_integration_timeout;
        if !self.round.go_on_without(without, deadline) {
            return;
        }
        if self.round.is_without(self.config.id) {
            self.end(1, "the cluster went on without this node", out);
            return;
        }
        self.decide_if_complete(out);
    }

    pub(super) fn on_rejoin(&mut self, from: NodeId, reason: &str, out: &mut Outbox) {
        self.hosts.heard(from);
        self.notice(Severity::Warning, format!("all members join again: {reason}"), out);
        self.join_again(out);
    }

    /// Does what the round decided (rule 4.22.2): members, their true histories, attributes, node states. Every member
    /// runs this with the same hellos and the same CIB.
    fn complete(&mut self, decision: Decision, out: &mut Outbox) {
        let mut hellos = self.round.end();
        hellos.retain(|id, _| !decision.being_fenced.contains_key(id));
        let (decision, hellos, daemons) = (&decision, &hellos, &self.view.members.clone());
        let Some(dc) = hellos.get(&decision.dc) else { return };
        self.incompatible.end_round();
        let name = Incarnation::from(format!("{}.{}", self.view.id.0, self.round.number()));
        let is_expected = self.is_expected_round(decision, hellos);
        self.members = Members::new(decision, hellos, &name);
        let round = Agreement { decision, dc, hellos, daemons, level: self.level() };
        self.doubt_fences(decision, hellos, &name);
        if decision.status_from.is_none() {
            self.drop_stale_status(out);
        }
        self.history = round.history(&self.history.in_flight, &self.replica);
        self.journal.keep_operations(|key| self.history.in_flight.contains_key(key));
        self.lost_instances.retain(|node, _| !decision.members.contains(&node));
        self.dc = self.is_dc().then(|| self.dc.take().unwrap_or_default());
        self.as_dc(|dc, context| dc.after_round(is_expected, context));
        self.attributes.replace(round.attributes(&self.replica, &self.history));
        if round.has(Feature::UnusedAttributesDropped) {
            self.attributes.drop_unused();
        }
        let ends = self.hosts.take_round(&round, &self.view, self.now);
        self.take_fencing(&round, out);
        let mut changes = self.join_changes(&round, &ends);
        changes.extend(self.take_lineage(decision, hellos));
        let before = self.replica.version();
        if let Err(problem) = self.replica.apply(&changes, &dc.name, dc.now) {
            let text = format!("the join could not be written into the CIB: {problem}");
            self.notice(Severity::Error, text, out);
        }
        self.after_own_change(before);
        let shown = round.shown_histories(&self.replica, &self.history);
        self.write_histories(shown.iter().map(|(node, resource)| (node, resource.as_str())));
        self.take_proofs(&round);
        self.finish_round(&round, out);
        self.take_found_off(dc, hellos, out);
        self.review_proofs(out);
        if dc.quorate {
            self.drop_stale_wishes(out);
        }
        self.review_migrations(out);
    }

    /// No member knows what the last partition with quorum did: tickets and remote nodes are unknown, as after a start of the
    /// whole cluster (rule 4.22.9).
    fn drop_stale_status(&mut self, out: &mut Outbox) {
        for ticket in self.replica.states().status.tickets.iter().filter(|ticket| ticket.granted) {
            let text = format!(
                "ticket {} may have been revoked while these nodes were away: it must be granted again",
                ticket.id
            );
            self.notice(Severity::Warning, text, out);
        }
        let stale = ["/cib/status/tickets", "/cib/status/node_state[@remote_node='true']"];
        let stale = stale.into_iter().filter(|path| self.replica.has(path));
        self.write_status(&stale.map(|path| delete(path.to_owned())).collect::<Vec<_>>());
    }

    /// What the round changes in the CIB: node states, attributes, tickets, facts about DC and quorum.
    fn join_changes(&mut self, round: &Agreement<'_>, ends: &BTreeMap<NodeId, bool>) -> Vec<Edit> {
        let (replica, form) = (&self.replica, self.state_form());
        let mut changes = vec![round.root_change(replica)];
        changes.extend(round.configuration_changes(replica, self.now.offset));
        changes.extend(states::joined(round, replica, form));
        changes.extend(states::absent(round, ends, replica, form));
        changes.extend(self.remote_states_in_words());
        changes.extend(self.states_of_connected(round.dc.now));
        changes.extend(round.restored_tickets(replica));
        let cib = replica.states();
        let flush =
            self.attributes.flush_all(&|name| id_in_status(name, &self.members, &cib.status.nodes, replica));
        changes.extend(flush.modify.into_iter().map(modify_status));
        changes
    }

    fn finish_round(&mut self, round: &Agreement<'_>, out: &mut Outbox) {
        let Agreement { decision, dc, hellos, .. } = *round;
        self.phase = if self.leaving.is_wanted() { Phase::ShuttingDown } else { Phase::Joined };
        self.fresh = false;
        self.waits = Default::default();
        self.dc_watch.begin_term(self.now.monotonic);
        let run = |id| Some((self.members.name(id).into(), self.members.run(id)?.clone()));
        self.checks.begin_term(self.members.ids().filter_map(run).collect());
        let all_had = round.accepted().all(|hello| hello.had_quorum);
        let last = last_quorum_round(round.accepted());
        let number = self.quorum.join(dc.quorate, self.view.quorate, all_had, last);
        out.extend(number.map(Output::KeepQuorumRound));
        let kind = EventKind::Joined {
            dc: dc.name.to_string(),
            members: self.members.all().map(|member| member.name().to_owned()).collect(),
            cib_version: self.replica.version().to_string(),
            cib_from: hellos
                .get(&decision.configuration_from)
                .map_or_else(String::new, |hello| hello.name.to_string()),
        };
        let joined = self.event(kind, None, self.journal.view(), out);
        self.journal.note_reason(&Trigger::MembershipChanged, joined);
        let mut rejoin = self.review_restarts(round);
        if self.is_dc() {
            self.report_older_releases(out);
            let hold = self.planning_hold();
            self.as_dc(|dc, _| dc.begin_term(hold));
            self.doubts = Doubts::default();
            self.trigger(Trigger::MembershipChanged, None);
            if self.round.is_outdated() {
                rejoin = Some("quorum or hosts changed meanwhile".to_owned());
            }
        }
        self.forget_unknown_guests(out);
        if let Some(reason) = rejoin {
            // nothing is planned before that is delivered
            self.send(Body::Rejoin { reason }, out);
        }
        for body in self.outgoing.end_round() {
            self.send(body, out);
        }
        self.withdraw_fences(|_| true, out);
    }

    /// While a cluster is being upgraded it does what all its members can.
    fn report_older_releases(&mut self, out: &mut Outbox) {
        let older = self.members.of_older_release().join(", ");
        if !older.is_empty() {
            let text = format!(
                "older release on {older}: until it is upgraded, features of newer releases are unavailable"
            );
            self.notice(Severity::Info, text, out);
        }
    }

    /// Until when nothing is planned.
    fn planning_hold(&self) -> Option<u64> {
        self.start_hold().max(self.return_hold())
    }

    /// Nodes that were never seen may still be starting (rules 4.21.2 and 4.41.1).
    fn start_hold(&self) -> Option<u64> {
        let cib = self.replica.states();
        let seen = |id: &str| cib.status.nodes.iter().any(|state| *state.id == *id);
        let is_starting = self.hosts.pending().iter().any(|id| self.view.hosts.contains(id));
        let missing = is_starting || self.replica.cluster_nodes().iter().any(|(id, _)| !seen(id));
        let age = u64::try_from(self.now.epoch_ms - self.started.unwrap_or(self.now.epoch_ms)).unwrap_or(0);
        let wait = self.options().dc_deadtime.saturating_sub(age);
        (missing && wait > 0).then_some(self.now.monotonic + wait)
    }
}
