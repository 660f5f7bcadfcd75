//! Views and join rounds: hearing everybody once, then doing what the decision says, on every node alike.

use cib::options::NoQuorumPolicy;

use super::Node;
use crate::alerts::Occasion;
use crate::attributes::{DISCARDED, problem_update};
use crate::context::Context;
use crate::dc::Trigger;
use crate::event::{MemberStart, Subject, Topic};
use crate::join::Decision;
use crate::join::Hello;
use crate::members::{Agreement, Resolution};
use crate::replica::Version;
use crate::{Body, Changes, EventKind, FenceRecord, FenceState, NodeId, Output, Phase, Severity, View};

impl Node {
    pub(super) fn on_view(&mut self, view: View) {
        if !view.members.contains(&self.cx.config().id) {
            if self.cx.view().members.contains(&self.cx.config().id) {
                self.cx.end(1, "this node is not in the membership any more");
            }
            return;
        }
        let is_at_stake = view.quorate && !self.cx.view().quorate && self.cx.store.has_shared_status();
        let until = is_at_stake.then(|| self.cx.now.monotonic + self.cx.options().dc_deadtime);
        let view = self.cx.membership.await_daemons(view, until);
        self.fencing.before_view(&view, &mut self.cx);
        self.restart.enter_view(&view, self.cx.config().id);
        if view.id == self.cx.view().id && view.members == self.cx.view().members {
            self.on_quorum(view);
            return;
        }
        let names = |ids: &[NodeId]| ids.iter().map(|id| self.cx.known_name(*id)).collect::<Vec<_>>();
        let came: Vec<NodeId> =
            view.members.iter().filter(|id| !self.cx.view().members.contains(id)).copied().collect();
        let lost: Vec<NodeId> =
            self.cx.view().members.iter().filter(|id| !view.members.contains(id)).copied().collect();
        let (epoch_ms, now) = (self.cx.now.epoch_ms.unsigned_abs(), self.cx.now.monotonic);
        let heard = |id| self.fencing.silent_since(id).map(|at| epoch_ms.saturating_sub(now - at));
        let kind = EventKind::View {
            members: names(&view.members),
            came: names(&came),
            lost: names(&lost),
            quorate: view.quorate,
            ends: lost
                .iter()
                .map(|id| self.cx.membership.end_of(*id, self.cx.known_name(*id), &view, heard(*id)))
                .collect(),
        };
        self.cx.output.journal_mut().enter_view(view.id);
        let event = self.cx.event(kind, None, Vec::new());
        self.cx.output.journal_mut().view_changed(event);
        self.alert_of_hosts(&view);
        let lost_quorum = self.cx.view().quorate && !view.quorate;
        self.cx.membership.enter_view(view, &came);
        if lost_quorum && self.dies_without_quorum() {
            return;
        }
        self.enter_round(0);
    }

    /// Counts a quorum whose daemons have not come. The round that follows drops what may be outdated.
    pub(super) fn stop_awaiting_daemons(&mut self) {
        let Some(view) = self.cx.membership.take_overdue_quorum(self.cx.now.monotonic) else { return };
        self.on_view(view);
        if self.cx.is_joined() && self.cx.is_dc() {
            self.cx.send(Body::Rejoin { reason: "quorum has returned without the daemons".to_owned() });
        }
    }

    /// With a watchdog and `no-quorum-policy=fence`, a node that loses quorum takes itself down without waiting for a DC
    /// (rule 4.37.1), unless it is leaving.
    fn dies_without_quorum(&mut self) -> bool {
        let policy = self.cx.options().effective_no_quorum_policy(false, self.cx.membership.quorum().had());
        let dies = policy == NoQuorumPolicy::Fence
            && self.cx.config().have_watchdog
            && !self.cx.membership.leaving().is_wanted();
        if dies {
            let reason = "quorum was lost, and no-quorum-policy is fence: this host takes itself down";
            self.cx.output.push(Output::Panic { reason: reason.to_owned() });
            self.cx.end(100, reason);
        }
        dies
    }

    /// Every node alerts of every host that came or went (rule 4.11.5).
    fn alert_of_hosts(&mut self, view: &View) {
        let came = view.hosts.iter().filter(|id| !self.cx.view().hosts.contains(id)).map(|id| (*id, true));
        let lost = self.cx.view().hosts.iter().filter(|id| !view.hosts.contains(id)).map(|id| (*id, false));
        for (id, member) in came.chain(lost).collect::<Vec<_>>() {
            let name = self.cx.known_name(id);
            self.cx.alert(&Occasion::Node { name: &name, id: &id.to_string(), member });
        }
    }

    fn on_quorum(&mut self, view: View) {
        let gained = view.quorate && !self.cx.view().quorate;
        let lost = !view.quorate && self.cx.view().quorate;
        let hosts_changed = view.hosts != self.cx.view().hosts;
        self.alert_of_hosts(&view);
        let is_changed = self.cx.membership.update_view(view);
        if gained || lost {
            let (topic, trigger) = if gained {
                (Topic::Quorum, Trigger::QuorumGained)
            } else {
                (Topic::NoQuorum, Trigger::QuorumLost)
            };
            self.cx.notice_about(topic, Subject::default(), Severity::Info, trigger.to_string());
        }
        if lost && self.dies_without_quorum() {
            return;
        }
        if !self.cx.is_joined() || !is_changed {
            return;
        }
        let number = self.cx.membership.take_quorum(gained);
        self.cx.output.extend(number.map(Output::KeepQuorumRound));
        self.review_proofs();
        self.dc.on_quorum(gained, lost, &mut self.cx);
        if hosts_changed && self.cx.is_dc() {
            // a host without a daemon came or went: all members decide its state again
            self.cx.send(Body::Rejoin { reason: "hosts without a cluster manager came or went".to_owned() });
        }
    }

    /// Has all members present themselves again in the same view; everybody does so at this point of the order.
    pub(super) fn join_again(&mut self) {
        self.enter_round(self.cx.membership.round().number() + 1);
    }

    /// Begins a join round: everything of the last one is void, and this node presents itself.
    fn enter_round(&mut self, number: u32) {
        let cx = &mut self.cx;
        let timeout = cx.options().join_integration_timeout;
        cx.membership.begin_round(number, timeout, cx.now);
        self.fencing.begin_round();
        self.requests.begin_round();
        self.execution.begin_round(cx);
        cx.store.clear_idle();
        let mut hello = cx.membership.hello(cx.now);
        // before the store, because it drops the operations that have not begun
        self.admission.add_to_hello(&mut hello, self.restart.inherited(), &self.fencing, cx);
        cx.store.add_to_hello(&mut hello, &cx.membership);
        self.fencing.add_to_hello(&mut hello, cx);
        self.restart.add_to_hello(&mut hello, cx);
        cx.broadcast(Body::Hello(Box::new(hello)));
        // what of fencing has not been heard is said again in this round
        for body in cx.output.begin_round(&cx.membership) {
            self.fencing.send_anew(body, cx);
        }
    }

    pub(super) fn on_hello(&mut self, hello: Hello) {
        if self.cx.membership.hear(hello) {
            self.decide_if_complete();
        }
    }

    fn decide_if_complete(&mut self) {
        let Some(decision) = self.cx.membership.decision() else { return };
        if let Some((_, reason)) = decision.refused.iter().find(|(id, _)| *id == self.cx.config().id) {
            let reason = reason.clone();
            self.cx.event(EventKind::JoinRefused { reason: reason.clone() }, None, Vec::new());
            self.cx.end(100, &reason);
        } else if let Some(record) = decision.being_fenced.get(&self.cx.config().id) {
            self.stay_out(record);
        } else if decision.copy_needed {
            if decision.cib_from == self.cx.config().id {
                let (version, digest) = (self.cx.replica().version(), self.cx.replica().digest());
                let text = self.cx.replica().text();
                let changes = Some(self.cx.store.changes().for_copy(text.len()));
                self.cx.broadcast(Body::CibCopy { version, digest, text, changes });
            }
            self.await_copy(decision);
        } else {
            self.complete(decision);
        }
    }

    /// The round has ended without this node, because it is being fenced (rule 4.22.11).
    fn stay_out(&mut self, record: &FenceRecord) {
        self.cx.membership.stay_out(record.id.clone());
        self.dc.resign();
        self.fencing.suspend(record, &mut self.execution, &mut self.cx);
        let text = format!(
            "{} is fencing this node, which stays out of the cluster until that has ended",
            record.origin
        );
        self.cx.notice(Severity::Warning, text);
    }

    /// All that a node hears while it stays out. After a failure the members begin another round by themselves.
    pub(super) fn on_message_while_out(&mut self, round: u32, body: &Body) {
        match body {
            Body::Hello(_) if round > self.cx.membership.round().number() => self.enter_round(round),
            Body::FenceDone(record) if self.cx.membership.round().awaited_fencing() == Some(&record.id) => {
                if record.state == FenceState::Done && record.is_about(Some(&self.cx.config().incarnation)) {
                    self.on_own_fencing(record);
                } else if record.state == FenceState::Done {
                    self.cx.broadcast(Body::Rejoin { reason: format!("{} is back", self.cx.config().name) });
                }
            }
            _ => {}
        }
    }

    fn await_copy(&mut self, decision: Decision) {
        let deadline = self.cx.now.monotonic + self.cx.options().join_finalization_timeout;
        self.cx.membership.await_copy(decision, deadline);
    }

    pub(super) fn on_cib_copy(
        &mut self,
        from: NodeId,
        version: Version,
        digest: &str,
        text: &str,
        changes: Option<Changes>,
    ) {
        let Some(decision) = self.cx.membership.take_decision(from) else { return };
        if let Some(informed) = decision.status_from.filter(|informed| *informed != from) {
            // the newest configuration comes with an old status: the member that has the newest one puts both together
            if informed == self.cx.config().id {
                let (version, digest, text) = self.cx.replica().with_own_status(text);
                self.cx.broadcast(Body::CibCopy { version, digest, text, changes });
            }
            return self.await_copy(Decision { cib_from: informed, ..decision });
        }
        if (self.cx.replica().version(), self.cx.replica().digest().as_str()) != (version, digest) {
            changes.iter().for_each(|winner| self.keep_discarded(winner));
            match self.cx.store.adopt(text) {
                Ok(written) => _ = self.use_written(written),
                Err(problem) => {
                    return self.cx.end(100, &format!("the cluster's CIB cannot be used here: {problem}"));
                }
            }
        }
        changes.into_iter().for_each(|changes| self.cx.store.adopt_changes(changes));
        self.complete(decision);
    }

    /// Before this node adopts the winner's CIB: keeps its own, if that has changes which the winner's lacks.
    fn keep_discarded(&mut self, winner: &Changes) {
        let Some((text, keep)) = self.cx.store.discarded(winner, self.cx.now) else { return };
        let node = self.cx.config().name.clone();
        let problem = format!("{text}. To dismiss this, run 'attrd_updater -N {node} -n {DISCARDED} -D'");
        self.cx.notice(Severity::Warning, format!("on {node}, {text}"));
        self.cx.output.push(keep);
        self.cx.send(Body::Attributes { updates: vec![problem_update(&node, DISCARDED, Some(&problem))] });
    }

    pub(super) fn on_proceed(&mut self, without: Vec<NodeId>) {
        if self.cx.membership.phase() != Phase::Joining {
            return;
        }
        let deadline = self.cx.now.monotonic + self.cx.options().join_integration_timeout;
        if !self.cx.membership.go_on_without(without, deadline) {
            return;
        }
        if self.cx.membership.round().is_without(self.cx.config().id) {
            self.cx.end(1, "the cluster went on without this node");
            return;
        }
        self.decide_if_complete();
    }

    pub(super) fn on_rejoin(&mut self, from: NodeId, reason: &str) {
        self.cx.membership.hear_rejoin(from);
        self.cx.notice(Severity::Warning, format!("all members join again: {reason}"));
        self.join_again();
    }

    /// Goes on without the members whose messages cannot be read, or leaves the cluster to them.
    pub(super) fn resolve_incompatible(&mut self) {
        let cx = &mut self.cx;
        match cx.membership.resolve_incompatible(|id| cx.known_name(id)) {
            Some(Resolution::GoOn { without, notice }) => {
                cx.notice(Severity::Warning, notice);
                cx.membership.proceed_without(without).into_iter().for_each(|body| cx.broadcast(body));
            }
            Some(Resolution::Leave(reason)) => cx.end(100, &reason),
            None => {}
        }
    }

    /// Does what the round decided (rule 4.22.2): members, their true histories, attributes, node states. Every member
    /// runs this with the same hellos and the same CIB.
    fn complete(&mut self, decision: Decision) {
        let cx = &mut self.cx;
        let hellos = cx.membership.end_round(&decision);
        let (decision, hellos, daemons) = (&decision, &hellos, &cx.view().members.clone());
        let Some(dc) = hellos.get(&decision.dc) else { return };
        let is_expected = self.dc.is_expected_round(decision, hellos, cx);
        let starts = cx.membership.new_starts(decision, hellos);
        let name = cx.membership.take_members(decision, hellos);
        let round = Agreement { decision, dc, hellos, daemons, level: cx.members().level() };
        self.fencing.doubt_fences(decision, hellos, &name, cx);
        if decision.status_from.is_none() {
            for ticket in cx.store.drop_stale_status(&cx.membership) {
                let text = format!(
                    "ticket {ticket} may have been revoked while these nodes were away: it must be granted again"
                );
                cx.notice(Severity::Warning, text);
            }
        }
        cx.store.take_round(&round, &cx.membership);
        cx.output.journal_mut().keep_operations(|key| cx.store.history().is_pending(key));
        self.dc.take_round(is_expected, cx);
        let ends = cx.membership.take_hosts(&round, cx.now);
        self.fencing.take_round(&round, &mut self.dc, &mut self.execution, cx);
        let (written, problem) = cx.store.write_round(&round, &ends, &cx.membership, cx.now);
        self.report(
            problem.map(|it| (Severity::Error, format!("the join could not be written into the CIB: {it}"))),
        );
        self.use_written(written);
        self.admission.take_round(&round, &self.execution, &self.fencing, &mut self.cx);
        self.finish_round(&round, starts);
        self.take_found_off(&round);
        self.review_proofs();
        if dc.quorate {
            self.drop_stale_wishes();
        }
        self.review_migrations();
    }

    fn finish_round(&mut self, round: &Agreement<'_>, starts: Vec<MemberStart>) {
        let cx = &mut self.cx;
        cx.output.extend(cx.membership.finish_round(round).map(Output::KeepQuorumRound));
        self.status.begin_term();
        self.checks.begin_term(cx.members());
        let winner = round.hellos.get(&round.decision.configuration_from);
        let kind = EventKind::Joined {
            dc: round.dc.name.to_string(),
            members: cx.members().all().map(|member| member.name().to_owned()).collect(),
            cib_version: cx.replica().version().to_string(),
            cib_from: winner.map_or_else(String::new, |hello| hello.name.to_string()),
            starts,
            running: cx.store.running(&cx.membership),
            maintenance: Some(cx.replica().is_in_maintenance(cx.now.local())),
        };
        let joined = cx.event(kind, None, cx.output.journal().view());
        cx.output.journal_mut().note_reason(&Trigger::MembershipChanged, joined);
        let mut rejoin = self.restart.take_round(round, &mut self.execution, cx);
        if cx.is_dc() {
            report_older_releases(cx);
            if cx.membership.round().is_outdated() {
                rejoin = Some("quorum or hosts changed meanwhile".to_owned());
            }
        }
        self.dc.begin_term(self.fencing.token_timeout(), cx);
        self.restart.forget_unknown_guests(cx);
        if let Some(reason) = rejoin {
            // nothing is planned before that is delivered
            cx.send(Body::Rejoin { reason });
        }
        cx.output.end_round(&cx.membership);
        self.fencing.withdraw_unwanted(|_| true, cx);
    }
}

/// While a cluster is being upgraded it does what all its members can.
fn report_older_releases(cx: &mut Context) {
    let older = cx.members().of_older_release().join(", ");
    if !older.is_empty() {
        let text = format!(
            "older release on {older}: until it is upgraded, features of newer releases are unavailable"
        );
        cx.notice(Severity::Info, text);
    }
}
