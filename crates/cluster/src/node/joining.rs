//! Views and join rounds: hearing everybody once, then doing what the decision says, on every node alike.

use std::collections::{BTreeMap, BTreeSet};

use super::Node;
use super::commands::id_in_status;
use super::legacy::Doubts;
use super::members::Members;
use cib::options::NoQuorumPolicy;

use cib::iso8601::DateTime;
use cib::status::{MemberState, NodeState};
use scheduler::WITHOUT_QUORUM;

use super::trigger::Trigger;
use crate::alerts::Occasion;
use crate::attributes::Attributes;
use crate::changes::Changes;
use crate::checkpoint::FEATURE_SET_ATTRIBUTE;
use crate::config::StartState;
use crate::event::{EventKind, Severity};
use crate::fencing::UNFENCING_ATTRIBUTES;
use crate::history::ResourceHistory;
use crate::interface::{Outbox, Output};
use crate::join::{Decision, Hello, dc_version, known_ends, last_quorum_round};
use crate::membership::{AnyNode, NodeId, View};
use crate::message::Body;
use crate::operation::AgentName;
use crate::replica::{Version, node_state_path};
use crate::request::{AttributeUpdate, Edit, Phase};
use crate::state_form::StateForm;
use crate::text::Fragment;
use crate::{Incarnation, NodeName};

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
        self.fenced_hosts.enter_view(&view, &came);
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
        self.fenced_hosts.enter_view(&view, &[]);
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
            // a host without a manager came or went: what is known of its node is decided anew by all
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
        self.round.begin(number, now + self.options().join_integration_timeout);
        self.fenced_hosts.begin_round(&self.view.members, number == 0, now);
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
            started: self.started.unwrap_or(self.now.epoch_ms),
            kept_out: self.kept_out(),
            fresh: self.fresh,
            is_dc: self.is_dc(),
            was_quorate: self.quorum.was_there(),
            quorate: self.view.quorate,
            hosts: self.view.hosts.iter().copied().filter(|id| !self.fenced_hosts.contains(*id)).collect(),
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
        states.filter_map(|state| Some((NodeId(state.id.parse().ok()?), is_down(state)))).collect()
    }

    pub(super) fn on_hello(&mut self, hello: Hello, out: &mut Outbox) {
        let id = hello.id;
        if self.phase != Phase::Joining || !self.round.hear(hello) {
            return;
        }
        self.fenced_hosts.heard(id);
        self.incompatible.heard(id);
        self.decide_if_complete(out);
    }

    fn decide_if_complete(&mut self, out: &mut Outbox) {
        let Some(decision) = self.round.result(&self.view.members) else { return };
        if let Some((_, reason)) = decision.refused.iter().find(|(id, _)| *id == self.config.id) {
            let reason = reason.clone();
            self.event(EventKind::JoinRefused { reason: reason.clone() }, None, Vec::new(), out);
            self.end(100, &reason, out);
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

    pub(super) fn on_rejoin(&mut self, reason: &str, out: &mut Outbox) {
        self.notice(Severity::Warning, format!("all members join again: {reason}"), out);
        self.join_again(out);
    }

    /// Does what the round decided (rule 4.22.2): members, their true histories, attributes, node states. Every member
    /// runs this with the same hellos and the same CIB.
    fn complete(&mut self, decision: Decision, out: &mut Outbox) {
        let hellos = self.round.end();
        let Some(dc) = hellos.get(&decision.dc) else { return };
        self.fenced_hosts.end_round();
        self.incompatible.end_round();
        let round = Incarnation::from(format!("{}.{}", self.view.id.0, self.round.number()));
        let is_expected = self.is_expected_round(&decision, &hellos);
        self.members = Members::new(&decision, &hellos, &round);
        self.doubt_fences(&decision, &hellos, &round);
        if decision.status_from.is_none() {
            self.drop_stale_status(out);
        }
        self.take_history(&decision, &hellos);
        self.lost_instances.retain(|node, _| !decision.members.contains(&node));
        self.dc = self.is_dc().then(|| self.dc.take().unwrap_or_default());
        self.as_dc(|dc, context| dc.after_round(is_expected, context));
        self.take_attributes(&decision, dc, &hellos);
        self.take_fencing(&decision, dc, &hellos, out);
        let mut changes = self.join_changes(&decision, dc, &hellos);
        changes.extend(self.take_lineage(&decision, &hellos));
        let before = self.replica.version();
        if let Err(problem) = self.replica.apply(&changes, &dc.name, dc.now) {
            let text = format!("the join could not be written into the CIB: {problem}");
            self.notice(Severity::Error, text, out);
        }
        self.after_own_change(before);
        let shown = self.join_histories(&decision);
        self.write_histories(shown.iter().map(|(node, resource)| (node, resource.as_str())));
        self.take_proofs(&hellos);
        self.finish_round(&decision, dc, &hellos, out);
        self.take_found_off(dc, &hellos, out);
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

    /// The resources of whose histories the CIB has to show something, or to show it no more.
    fn join_histories(&self, decision: &Decision) -> Vec<(AnyNode, String)> {
        let shown = self.replica.histories().into_iter();
        let mut shown: BTreeMap<AnyNode, Vec<String>> =
            shown.map(|(id, _, resources)| (AnyNode::from_id(&id), resources)).collect();
        let known = self.history.nodes.keys().chain(shown.keys());
        let remote: BTreeSet<AnyNode> =
            known.filter(|node| matches!(node, AnyNode::Remote(_))).cloned().collect();
        let of_node = |node: AnyNode| {
            let mut resources = self.history.resources_of(&node);
            resources.extend(shown.remove(&node).unwrap_or_default());
            resources.sort();
            resources.dedup();
            resources.into_iter().map(|resource| (node.clone(), resource)).collect::<Vec<_>>()
        };
        let members = decision.members.iter().copied().map(AnyNode::Cluster);
        members.chain(remote).flat_map(of_node).collect()
    }

    fn take_history(&mut self, decision: &Decision, hellos: &BTreeMap<NodeId, Hello>) {
        let locked = self.locked_resources(decision, hellos);
        let known = std::mem::take(&mut self.history).in_flight;
        for hello in decision.members.iter().filter_map(|id| hellos.get(id)) {
            self.history.nodes.extend(hello.history.nodes.clone());
            self.history.in_flight.extend(hello.history.in_flight.clone());
            self.history.migrations.extend(hello.history.migrations.clone());
        }
        // older members do not tell timeouts and start delays
        for (key, operation) in &mut self.history.in_flight {
            if let Some(own) =
                known.get(key).filter(|own| own.entry.transition_key == operation.entry.transition_key)
            {
                operation.timeout = operation.timeout.max(own.timeout);
                operation.start_delay = operation.start_delay.max(own.start_delay);
            }
        }
        let in_flight = &self.history.in_flight;
        self.journal.keep_operations(|key| in_flight.contains_key(key));
        for (node, resource, history) in locked {
            self.history.nodes.entry(node.into()).or_default().entry(resource).or_insert(history);
        }
        self.take_remote_history();
        self.history.find_migrated();
        if self.has_interlock() {
            self.history.close_abandoned_migrations();
        } else {
            // older members would not write it into their replicas
            self.history.nodes.values_mut().flat_map(BTreeMap::values_mut).for_each(|it| it.watched = None);
        }
        self.history.put_targets_before();
    }

    /// Of remote nodes to which no member is connected the CIB tells what was known last (rule 4.73.4).
    fn take_remote_history(&mut self) {
        let cib =
            self.replica.with_histories_of(&|id| self.history.executor_of(&AnyNode::from_id(id)).is_none());
        for state in cib.status.nodes.iter().filter(|state| !state.history.is_empty()) {
            let node = AnyNode::from_id(&state.id);
            let known = state.history.iter();
            let known = known.filter_map(|shown| Some((shown.id.to_string(), ResourceHistory::read(shown)?)));
            self.history.nodes.insert(node, known.collect());
        }
    }

    /// Resources locked to a node that comes back: they stay locked, without operations (rule 4.22.7).
    fn locked_resources(
        &self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
    ) -> Vec<(NodeId, String, ResourceHistory)> {
        let fresh = |id: &&NodeId| hellos.get(id).is_some_and(|hello| hello.fresh);
        let mut locked = Vec::new();
        for id in decision.members.iter().filter(fresh) {
            let cib = self.replica.with_histories_of(&|known| known.parse() == Ok(id.0));
            let state = cib.status.node(&id.to_string());
            for resource in state.iter().flat_map(|state| &state.history) {
                let (Some(lock), Some(agent)) = (resource.shutdown_lock, AgentName::read(resource)) else {
                    continue;
                };
                let mut history = ResourceHistory::new(agent);
                history.shutdown_lock = Some(lock);
                locked.push((*id, resource.id.to_string(), history));
            }
        }
        locked
    }

    /// Each member's own values win; the DC's for remote nodes; values of lost nodes are gone, unless only their daemon
    /// restarts (rule 4.28). Each member's feature set is one of its attributes (rule 4.22.5).
    fn take_attributes(&mut self, decision: &Decision, dc: &Hello, hellos: &BTreeMap<NodeId, Hello>) {
        let mut attributes: Attributes = dc.attributes.clone();
        let cluster_nodes = self.cluster_node_names(dc, hellos);
        for name in attributes.nodes() {
            if cluster_nodes.iter().any(|known| *known == name) {
                attributes.forget_node(&name);
            }
        }
        for hello in decision.members.iter().filter_map(|id| hellos.get(id)) {
            attributes.take_node(&hello.attributes, &hello.name);
        }
        let kept = self.kept_attributes(decision, dc, hellos);
        kept.nodes().iter().for_each(|name| attributes.take_node(&kept, name));
        for hello in decision.members.iter().filter_map(|id| hellos.get(id)) {
            attributes.update(
                &AttributeUpdate::set(&hello.name, FEATURE_SET_ATTRIBUTE, &hello.feature_set),
                &hello.name,
            );
            attributes.update(&without_quorum(&hello.name, !hello.had_quorum && !dc.quorate), &hello.name);
            // a node that was cut off from its storage during a split still remembers its earlier unfencing
            if self.level() >= 2 && hellos.values().any(|other| was_fenced_by(other, hello)) {
                for name in UNFENCING_ATTRIBUTES {
                    attributes.update(&AttributeUpdate::delete(&hello.name, name), &hello.name);
                }
            }
            if let Some(at) = hello.shutting_down {
                attributes.update(&AttributeUpdate::set(&hello.name, SHUTDOWN, &at.to_string()), &hello.name);
            }
        }
        // the last connection may have been made too late for those who are away now
        for (name, _) in self.replica.all_nodes().iter().filter(|(id, _)| self.replica.is_remote(id)) {
            let is_late = !dc.quorate && self.history.executor_of(&AnyNode::from_id(name)).is_some();
            attributes.update(&without_quorum(name, is_late), name);
        }
        if self.level() >= 4 {
            attributes.drop_unused();
        }
        self.attributes.replace(attributes);
    }

    fn cluster_node_names(&self, dc: &Hello, hellos: &BTreeMap<NodeId, Hello>) -> Vec<NodeName> {
        let mut names: Vec<NodeName> = dc.peers.iter().map(|peer| peer.name.clone()).collect();
        names.extend(hellos.values().map(|hello| hello.name.clone()));
        names.extend(self.replica.cluster_nodes().into_iter().map(|(_, name)| name));
        names
    }

    /// What the round changes in the CIB: node states, attributes, facts about DC and quorum.
    fn join_changes(
        &mut self,
        decision: &Decision,
        dc: &Hello,
        hellos: &BTreeMap<NodeId, Hello>,
    ) -> Vec<Edit> {
        let (cib, form) = (self.replica.states(), self.state_form());
        let mut changes = vec![modify(root_text(dc, cib.root.feature_set.as_deref()))];
        changes.extend(self.configuration_changes(decision, dc, hellos));
        for hello in decision.members.iter().filter_map(|id| hellos.get(id)) {
            let known = cib.status.node(&hello.id.to_string());
            if known.is_some() {
                let path = node_state_path(&hello.id.to_string());
                changes.push(delete(format!("{path}/transient_attributes")));
            }
            let time = |since: i64| if since > 1 && !hello.fresh { since } else { dc.now };
            let since = time(known.map_or(0, |state| form.member(state).time(dc.now)));
            let online = time(known.map_or(0, |state| state.peer.time()));
            let mut out = Fragment::new();
            out.open("node_state").attribute("id", hello.id).attribute("uname", &hello.name);
            let joined = [("join", "member"), ("expected", "member"), ("crm-debug-origin", "join")];
            form.write(&mut out, since, Some(online), &joined);
            out.open("lrm").attribute("id", hello.id).open("lrm_resources");
            changes.push(modify_status(out.finish()));
        }
        changes.extend(self.changes_of_lost(decision, dc, hellos));
        changes.extend(self.remote_states_in_words());
        changes.extend(self.states_of_connected(dc.now));
        let id = |name: &str| id_in_status(name, &self.members, &cib.status.nodes, &self.replica);
        let flush = self.attributes.flush_all(&id);
        changes.extend(flush.modify.into_iter().map(modify_status));
        changes
    }

    /// The states of nodes that are away (rule 4.24.3). One of which nobody here can know what became of it has none, as
    /// after a start of the whole cluster.
    fn changes_of_lost(
        &self,
        decision: &Decision,
        dc: &Hello,
        hellos: &BTreeMap<NodeId, Hello>,
    ) -> Vec<Edit> {
        let ends = known_ends(decision.members.iter().filter_map(|id| hellos.get(id)));
        let cib = self.replica.states();
        let mut names: BTreeMap<String, NodeName> = self.replica.cluster_nodes().into_iter().collect();
        let states = cib.status.nodes.iter().filter(|state| !state.remote_node);
        names.extend(
            states.map(|state| (state.id.to_string(), state.uname.as_deref().unwrap_or_default().into())),
        );
        let is_member = |id: &str| decision.members.iter().any(|member| *id == *member.to_string());
        names.retain(|id, _| !is_member(id) && !self.replica.is_remote(id));
        let mut changes = Vec::new();
        for (id, name) in names {
            let state = cib.status.node(&id);
            let end = ends.iter().find(|(known, _)| known.to_string() == id).map(|(_, is_down)| *is_down);
            let gone = match end {
                Some(_) => format!("{}/transient_attributes", node_state_path(&id)),
                None => node_state_path(&id),
            };
            changes.extend(state.map(|_| delete(gone)));
            let lost = |is_down| state_of_lost(&id, &name, state, is_down, dc, self.state_form());
            changes.extend(end.map(lost).map(modify_status));
        }
        changes
    }

    /// Nodes and properties that the cluster itself maintains (rules 4.20.7, 4.21.5, 4.22.6).
    fn configuration_changes(
        &self,
        decision: &Decision,
        dc: &Hello,
        hellos: &BTreeMap<NodeId, Hello>,
    ) -> Vec<Edit> {
        let mut nodes: BTreeMap<NodeId, NodeName> =
            dc.peers.iter().map(|peer| (peer.id, peer.name.clone())).collect();
        nodes.extend(
            decision
                .members
                .iter()
                .filter_map(|id| hellos.get(id))
                .map(|hello| (hello.id, hello.name.clone())),
        );
        let mut changes = Vec::new();
        for (id, name) in self.replica.cluster_nodes() {
            let other_id = nodes.iter().any(|(now, known)| *known == name && now.to_string() != id);
            if other_id {
                changes.push(delete(format!("/cib/configuration/nodes/node[@id='{id}']")));
                changes.push(delete(node_state_path(&id)));
            }
        }
        for (id, name) in &nodes {
            let mut out = Fragment::new();
            out.open("nodes").open("node").attribute("id", id).attribute("uname", name);
            let start = hellos
                .get(id)
                .filter(|hello| hello.fresh)
                .map_or(StartState::Default, |hello| hello.start_state);
            if start != StartState::Default {
                out.open("instance_attributes").attribute("id", format!("nodes-{id}"));
                out.open("nvpair").attribute("id", format!("nodes-{id}-standby"));
                out.attribute("name", "standby").attribute("value", start == StartState::Standby);
            }
            changes.push(modify_scope("nodes", out.finish()));
        }
        let mut properties = vec![
            ("dc-version", dc_version(dc, self.level())),
            ("cluster-infrastructure", dc.infrastructure.clone()),
            ("have-watchdog", dc.have_watchdog.to_string()),
        ];
        // the DC's moment for all, in the zone that all nodes of a cluster share
        let now = DateTime::from_timestamp(dc.now, self.now.offset);
        // an upgraded node that starts alone must not make its configuration the newest
        if self.level() >= 2 && !dc.quorate && self.replica.property("dc-version", now).is_some() {
            properties.retain(|(name, _)| *name != "dc-version");
        }
        if let (Some(name), None) = (&dc.cluster_name, self.replica.property("cluster-name", now)) {
            properties.push(("cluster-name", name.clone()));
        }
        for (name, value) in properties {
            if self.replica.property(name, now).as_deref() != Some(&value) {
                changes.push(set_property(name, &value));
            }
        }
        changes
    }

    fn finish_round(
        &mut self,
        decision: &Decision,
        dc: &Hello,
        hellos: &BTreeMap<NodeId, Hello>,
        out: &mut Outbox,
    ) {
        self.phase = if self.leaving.is_wanted() { Phase::ShuttingDown } else { Phase::Joined };
        self.fresh = false;
        let accepted = || decision.members.iter().filter_map(|id| hellos.get(id));
        let all_had = accepted().all(|hello| hello.had_quorum);
        let last = last_quorum_round(accepted());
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
        let mut rejoin = self.review_restarts(decision, hellos);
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
        let missing = self.replica.cluster_nodes().iter().any(|(id, _)| !seen(id));
        let age = u64::try_from(self.now.epoch_ms - self.started.unwrap_or(self.now.epoch_ms)).unwrap_or(0);
        let wait = self.options().dc_deadtime.saturating_sub(age);
        (missing && wait > 0).then_some(self.now.monotonic + wait)
    }
}

/// Whether one member knows the present incarnation of another as down.
fn was_fenced_by(witness: &Hello, member: &Hello) -> bool {
    witness.ends.get(&member.id) == Some(&true) && witness.runs.get(&member.id) == Some(&member.incarnation)
}

/// What is said of a node that is away. `is_down`: it is so for certain.
fn state_of_lost(
    id: &str,
    name: &str,
    state: Option<&NodeState>,
    is_down: bool,
    dc: &Hello,
    form: StateForm,
) -> String {
    let is_host = dc.hosts.iter().any(|host| *id == *host.to_string());
    let since = state.map_or(dc.now, |state| since_when_without_manager(state, dc.now, form));
    let mut out = Fragment::new();
    out.open("node_state").attribute("id", id);
    if state.is_none() {
        out.attribute("uname", name);
    }
    let away = [("join", "down"), ("expected", if is_down { "down" } else { "member" })];
    form.write(&mut out, if is_host { since } else { 0 }, Some(0), &away);
    out.finish()
}

/// `in_ccm` of a host whose manager does not run (rule 4.24.1): 1 if it did, else since when the host is a member, so
/// that `node-pending-timeout` counts from then (rule 4.24.6). `now`: epoch seconds.
fn since_when_without_manager(state: &NodeState, now: i64, form: StateForm) -> i64 {
    match form.member(state) {
        _ if state.peer.time() > 0 => 1,
        MemberState::Member => 1,
        MemberState::Since(time) => time,
        MemberState::NotMember | MemberState::Unknown => now,
    }
}

/// An older feature set stays: Pacemaker, should it come back, refuses a CIB of one that it does not know (rule 6.17.1).
fn root_text(dc: &Hello, written: Option<&str>) -> String {
    let is_older = |written: &&str| cib::value::compare_versions(written, &dc.feature_set).is_lt();
    let mut out = Fragment::new();
    out.open("cib").attribute("crm_feature_set", written.filter(is_older).unwrap_or(&dc.feature_set));
    out.attribute("have-quorum", u8::from(dc.quorate)).attribute("dc-uuid", dc.id);
    out.finish()
}

/// Merges into the whole document.
pub(super) fn modify(xml: String) -> Edit {
    Edit::Modify { scope: None, xpath: None, xml, allow_create: true, score: false }
}

pub(super) fn modify_scope(scope: &str, xml: String) -> Edit {
    Edit::Modify { scope: Some(scope.to_owned()), xpath: None, xml, allow_create: true, score: false }
}

/// Merges a `node_state`.
pub(super) fn modify_status(node_state: String) -> Edit {
    modify_scope("status", format!("<status>{node_state}</status>"))
}

/// Makes an absent node unclean.
pub(super) fn expect_member(id: &str, name: &str) -> Edit {
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", id).attribute("uname", name).attribute("expected", "member");
    modify_status(state.finish())
}

pub(super) fn delete(xpath: String) -> Edit {
    Edit::DeleteXpath { xpath, all: true }
}

/// Sets a cluster property where the cluster itself keeps them.
pub(super) fn set_property(name: &str, value: &str) -> Edit {
    let mut out = Fragment::new();
    out.open("crm_config").open("cluster_property_set").attribute("id", cib::nvpair::BOOTSTRAP_OPTIONS);
    out.open("nvpair").attribute("id", format!("{}-{name}", cib::nvpair::BOOTSTRAP_OPTIONS));
    out.attribute("name", name).attribute("value", value);
    modify_scope("crm_config", out.finish())
}

/// Says of a node whether those who gain quorum next may take it for down (rule 4.24.7).
pub(super) fn without_quorum(node: &str, is_late: bool) -> AttributeUpdate {
    match is_late {
        true => AttributeUpdate::set(node, WITHOUT_QUORUM, "true"),
        false => AttributeUpdate::delete(node, WITHOUT_QUORUM),
    }
}
