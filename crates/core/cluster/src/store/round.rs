//! What a finished join round says about histories, attributes and the configuration (rule 4.22.2). Every member has the same
//! hellos and the same CIB, and so gets the same answers.

use std::collections::{BTreeMap, BTreeSet};

use cib::iso8601::DateTime;
use scheduler::WITHOUT_QUORUM;

use super::edits::{delete, modify, modify_scope, modify_status, set_property};
use super::node_attributes::id_in_status;
use super::{Store, Written};
use crate::attributes::{Attributes, SHUTDOWN};
use crate::checkpoint::{FEATURE_SET_ATTRIBUTE, SavedStatus, is_of_one_daemon};
use crate::fencing::UNFENCING_ATTRIBUTES;
use crate::history::{History, ResourceHistory};
use crate::join::{Hello, dc_version};
use crate::members::{Agreement, Membership};
use crate::replica::{Replica, node_state_path};
use crate::store::states;
use crate::text::Fragment;
use crate::{AgentName, AnyNode, AttributeUpdate, Edit, Feature, NodeId, NodeName, Now, StartState};

impl Agreement<'_> {
    /// What the members know of their own nodes.
    fn history(&self, replica: &Replica) -> History {
        let (mut history, known) = (History::default(), replica.history());
        for hello in self.accepted() {
            for (node, sent) in &hello.history.nodes {
                // most are unchanged, and replacing them in each round would fragment the heap
                let kept = known.nodes.get(node).filter(|it| *it == sent).unwrap_or(sent);
                history.nodes.insert(node.clone(), kept.clone());
            }
            history.in_flight.extend(hello.history.in_flight.clone());
            history.migrations.extend(hello.history.migrations.clone());
        }
        // older members do not tell timeouts and start delays
        for (key, operation) in &mut history.in_flight {
            if let Some(own) = known
                .in_flight
                .get(key)
                .filter(|own| own.entry.transition_key == operation.entry.transition_key)
            {
                operation.timeout = operation.timeout.max(own.timeout);
                operation.start_delay = operation.start_delay.max(own.start_delay);
            }
        }
        for (node, resource, locked) in self.locked_resources(replica) {
            history.nodes.entry(node.into()).or_default().entry(resource).or_insert(locked);
        }
        take_remote_history(&mut history, replica);
        history.find_migrated();
        if self.has(Feature::Interlock) {
            history.close_abandoned_migrations();
        } else {
            // older members would not write it into their replicas
            history.nodes.values_mut().flat_map(|it| it.values_mut()).for_each(|it| it.watched = None);
        }
        history.put_targets_before();
        history
    }

    /// Resources locked to a node that comes back: they stay locked, without operations (rule 4.22.7).
    fn locked_resources(&self, replica: &Replica) -> Vec<(NodeId, String, ResourceHistory)> {
        let Agreement { decision, hellos, .. } = *self;
        let fresh = |id: &&NodeId| hellos.get(id).is_some_and(|hello| hello.fresh);
        let mut locked = Vec::new();
        for id in decision.members.iter().filter(fresh) {
            let cib = replica.with_histories_of(&|known| known.parse() == Ok(id.0));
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

    /// The resources of whose histories the CIB has to show something, or to show it no more.
    fn shown_histories(&self, replica: &Replica, history: &History) -> Vec<(AnyNode, String)> {
        let shown = replica.histories().into_iter();
        let mut shown: BTreeMap<AnyNode, Vec<String>> =
            shown.map(|(id, _, resources)| (AnyNode::from_id(&id), resources)).collect();
        let known = history.nodes.keys().chain(shown.keys());
        let remote: BTreeSet<AnyNode> =
            known.filter(|node| matches!(node, AnyNode::Remote(_))).cloned().collect();
        let of_node = |node: AnyNode| {
            let mut resources = history.resources_of(&node);
            resources.extend(shown.remove(&node).unwrap_or_default());
            resources.sort();
            resources.dedup();
            resources.into_iter().map(|resource| (node.clone(), resource)).collect::<Vec<_>>()
        };
        let members = self.decision.members.iter().copied().map(AnyNode::Cluster);
        members.chain(remote).flat_map(of_node).collect()
    }

    /// Each member's own values win; the DC's for remote nodes; values of lost nodes are gone, unless only their daemon
    /// restarts (rule 4.28). Each member's feature set is one of its attributes (rule 4.22.5).
    fn attributes(&self, restored: &Attributes, replica: &Replica, history: &History) -> Attributes {
        let Agreement { dc, hellos, .. } = *self;
        let mut attributes: Attributes = dc.attributes.clone();
        let cluster_nodes = self.cluster_node_names(replica);
        for name in attributes.nodes() {
            if cluster_nodes.iter().any(|known| *known == name) {
                attributes.forget_node(&name);
            }
        }
        for hello in self.accepted() {
            attributes.take_node(&hello.attributes, &hello.name);
        }
        for kept in [&self.kept_attributes(), restored] {
            kept.nodes().iter().for_each(|name| attributes.take_node(kept, name));
        }
        for hello in self.accepted() {
            attributes.update(
                &AttributeUpdate::set(&hello.name, FEATURE_SET_ATTRIBUTE, &hello.feature_set),
                &hello.name,
            );
            attributes.update(&without_quorum(&hello.name, !hello.had_quorum && !dc.quorate), &hello.name);
            // a node that was cut off from its storage during a split still remembers its earlier unfencing
            if self.has(Feature::UnfencingAfterReturn)
                && hellos.values().any(|other| was_fenced_by(other, hello))
            {
                for name in UNFENCING_ATTRIBUTES {
                    attributes.update(&AttributeUpdate::delete(&hello.name, name), &hello.name);
                }
            }
            if let Some(at) = hello.shutting_down {
                attributes.update(&AttributeUpdate::set(&hello.name, SHUTDOWN, &at.to_string()), &hello.name);
            }
        }
        // the last connection may have been made too late for those who are away now
        for (name, _) in replica.all_nodes().iter().filter(|(id, _)| replica.is_remote(id)) {
            let is_late = !dc.quorate && history.executor_of(&AnyNode::from_id(name)).is_some();
            attributes.update(&without_quorum(name, is_late), name);
        }
        attributes
    }

    fn cluster_node_names(&self, replica: &Replica) -> Vec<NodeName> {
        let Agreement { dc, hellos, .. } = *self;
        let mut names: Vec<NodeName> = dc.peers.iter().map(|peer| peer.name.clone()).collect();
        names.extend(hellos.values().map(|hello| hello.name.clone()));
        names.extend(replica.cluster_nodes().into_iter().map(|(_, name)| name));
        names
    }

    /// The attributes of hosts whose daemon is restarting, or has just done so. The DC's are newer than the checkpoint's: another
    /// node may have set one meanwhile.
    fn kept_attributes(&self) -> Attributes {
        let Agreement { decision, dc, hellos, .. } = *self;
        let is_kept = |id: NodeId| match hellos.get(&id).filter(|_| decision.members.contains(&id)) {
            Some(hello) => hello.resumes_recent,
            None => dc.hosts.contains(&id) && dc.ends.get(&id) == Some(&false),
        };
        let mut kept = Attributes::default();
        for name in dc
            .peers
            .iter()
            .filter(|it| self.has(Feature::UnnoticedRestarts) && !dc.fresh && is_kept(it.id))
            .map(|it| &it.name)
        {
            kept.take_node(&dc.attributes, name);
            // the feature set shows that the DC has this node's attributes at all
            let ended = dc
                .attributes
                .of_node(name)
                .filter(|(it, ..)| is_of_one_daemon(it) && *it != FEATURE_SET_ATTRIBUTE);
            for (attribute, ..) in ended {
                kept.update(&AttributeUpdate::delete(name, attribute), name);
            }
            if kept.get(FEATURE_SET_ATTRIBUTE, name).is_none() {
                kept.forget_node(name);
            }
        }
        kept
    }

    /// The DC, quorum and the feature set. An older feature set stays: Pacemaker, should it come back, refuses a CIB of one that
    /// it does not know (rule 6.17.1).
    fn root_change(&self, replica: &Replica) -> Edit {
        let (dc, cib) = (self.dc, replica.states());
        let is_older = |written: &&str| cib::value::compare_versions(written, &dc.feature_set).is_lt();
        let mut out = Fragment::new();
        out.open("cib");
        out.attribute(
            "crm_feature_set",
            cib.root.feature_set.as_deref().filter(is_older).unwrap_or(&dc.feature_set),
        );
        out.attribute("have-quorum", u8::from(dc.quorate)).attribute("dc-uuid", dc.id);
        modify(out.finish())
    }

    /// Nodes and properties that the cluster itself maintains (rules 4.20.7, 4.21.5, 4.22.6).
    fn configuration_changes(&self, replica: &Replica, offset: i32) -> Vec<Edit> {
        let Agreement { dc, hellos, .. } = *self;
        let mut nodes: BTreeMap<NodeId, NodeName> =
            dc.peers.iter().map(|peer| (peer.id, peer.name.clone())).collect();
        nodes.extend(self.accepted().map(|hello| (hello.id, hello.name.clone())));
        let mut changes = Vec::new();
        for (id, name) in replica.cluster_nodes() {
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
            ("dc-version", dc_version(dc, self.level)),
            ("cluster-infrastructure", dc.infrastructure.clone()),
            ("have-watchdog", dc.have_watchdog.to_string()),
        ];
        // the DC's moment for all, in the zone that all nodes of a cluster share
        let now = DateTime::from_timestamp(dc.now, offset);
        // an upgraded node that starts alone must not make its configuration the newest
        if self.has(Feature::ReleaseInDcVersion)
            && !dc.quorate
            && replica.property("dc-version", now).is_some()
        {
            properties.retain(|(name, _)| *name != "dc-version");
        }
        if let (Some(name), None) = (&dc.cluster_name, replica.property("cluster-name", now)) {
            properties.push(("cluster-name", name.clone()));
        }
        for (name, value) in properties {
            if replica.property(name, now).as_deref() != Some(&value) {
                changes.push(set_property(name, &value));
            }
        }
        changes
    }

    /// What the daemons have saved, if they have all restarted and are all back (rule 4.38.12). Only what is alike in each
    /// counts: one may have heard of a change that the others have missed.
    pub(super) fn saved_statuses(&self) -> Vec<&SavedStatus> {
        let offers = Vec::from_iter(self.accepted().filter_map(|hello| hello.saved_status.as_ref()));
        let offers_too =
            |id: &NodeId| self.accepted().any(|hello| hello.id == *id && hello.saved_status.is_some());
        let is_complete =
            self.has(Feature::SavedClusterState) && offers.iter().flat_map(|it| &it.members).all(offers_too);
        if is_complete { offers } else { Vec::new() }
    }

    fn restored_tickets(&self, replica: &Replica) -> Vec<Edit> {
        let offers = self.saved_statuses();
        let Some(first) = offers.first() else { return Vec::new() };
        let (cib, mut changes) = (replica.states(), Vec::new());
        for (id, attributes) in &first.tickets {
            let expires =
                attributes.iter().find(|(name, _)| name == "expires").and_then(|(_, it)| it.parse().ok());
            if offers.iter().all(|it| it.tickets.get(id) == Some(attributes))
                && cib.status.tickets.iter().all(|known| *known.id != **id)
                && !expires.is_some_and(|at: i64| (1..=self.dc.now).contains(&at))
            {
                let mut out = Fragment::new();
                out.open("tickets").open("ticket_state").attribute("id", id);
                attributes.iter().for_each(|(name, value)| _ = out.attribute(name, value));
                changes.push(modify_status(out.finish()));
            }
        }
        changes
    }
}

/// Of remote nodes to which no member is connected the CIB tells what was known last (rule 4.73.4).
fn take_remote_history(history: &mut History, replica: &Replica) {
    let cib = replica.with_histories_of(&|id| history.executor_of(&AnyNode::from_id(id)).is_none());
    for state in cib.status.nodes.iter().filter(|state| !state.history.is_empty()) {
        let node = AnyNode::from_id(&state.id);
        let known = state.history.iter();
        let known = known.filter_map(|shown| Some((shown.id.to_string(), ResourceHistory::read(shown)?)));
        history.nodes.insert(node, known.collect());
    }
}

/// Whether one member knows the present incarnation of another as down.
fn was_fenced_by(witness: &Hello, member: &Hello) -> bool {
    witness.ends.get(&member.id) == Some(&true) && witness.runs.get(&member.id) == Some(&member.incarnation)
}

/// Says of a node whether those who gain quorum next may take it for down (rule 4.24.7).
pub fn without_quorum(node: &str, is_late: bool) -> AttributeUpdate {
    match is_late {
        true => AttributeUpdate::set(node, WITHOUT_QUORUM, "true"),
        false => AttributeUpdate::delete(node, WITHOUT_QUORUM),
    }
}

impl Store {
    pub fn add_to_hello(&self, hello: &mut Hello, membership: &Membership) {
        let version = self.replica.version();
        hello.without_quorum_since = self.changes.without_quorum_since;
        hello.changed_with_quorum = self.changes.last_with_quorum(version.admin_epoch);
        hello.is_blank = self.changes.is_empty() && !self.has_resources();
        hello.changes = Some(self.changes.mark());
        (hello.version, hello.digest, hello.schema) = (version, self.replica.digest(), self.replica.schema());
        hello.history = self.history().known_by(hello.id);
        hello.attributes = self.attributes().clone();
        hello.ends = self.ends(membership);
    }

    /// Whether [`Store::drop_stale_status`] would lose a granted ticket or the state of a remote node.
    pub fn has_shared_status(&self) -> bool {
        let cib = self.replica.states();
        cib.status.tickets.iter().any(|it| it.granted) || cib.status.nodes.iter().any(|it| it.remote_node)
    }

    /// No member knows what the last partition with quorum did: tickets and remote nodes are unknown, as after a start of the
    /// whole cluster (rule 4.22.9). Returns the tickets that were granted.
    pub fn drop_stale_status(&mut self, membership: &Membership) -> Vec<String> {
        let cib = self.replica.states();
        let stale = ["/cib/status/tickets", "/cib/status/node_state[@remote_node='true']"];
        let stale = stale.into_iter().filter(|path| self.replica.has(path));
        self.write_status(&Vec::from_iter(stale.map(|path| delete(path.to_owned()))), membership);
        cib.status.tickets.iter().filter(|it| it.granted).map(|it| it.id.to_string()).collect()
    }

    /// Takes the histories and attributes that the members have told. The CIB shows them after [`Store::write_round`].
    pub fn take_round(&mut self, round: &Agreement<'_>, membership: &Membership) {
        let restored = self.restore_nodes(round, membership);
        let history = round.history(&self.replica);
        *self.replica.history_mut() = history;
        self.attributes.replace(round.attributes(&restored, &self.replica, self.replica.history()));
        if round.has(Feature::UnusedAttributesDropped) {
            self.attributes.drop_unused();
        }
    }

    /// Writes the round into the CIB. `ends`: see [`states::absent`]. Also returns why that was refused, if it was.
    pub fn write_round(
        &mut self,
        round: &Agreement<'_>,
        ends: &BTreeMap<NodeId, bool>,
        membership: &Membership,
        now: Now,
    ) -> (Written, Option<String>) {
        let mut changes = self.join_changes(round, ends, membership, now);
        changes.extend(self.take_lineage(round.decision, round.hellos, membership));
        let before = self.replica.version();
        let problem = self.replica.apply(&changes, &round.dc.name, round.dc.now).err();
        let written = self.after_change(before, membership);
        let shown = round.shown_histories(&self.replica, self.history());
        self.write_histories(shown.iter().map(|(node, resource)| (node, resource.as_str())));
        (written, problem)
    }

    /// What the round changes in the CIB: node states, attributes, tickets, facts about DC and quorum.
    fn join_changes(
        &mut self,
        round: &Agreement<'_>,
        ends: &BTreeMap<NodeId, bool>,
        membership: &Membership,
        now: Now,
    ) -> Vec<Edit> {
        let (replica, form) = (&self.replica, membership.state_form());
        let mut changes = vec![round.root_change(replica)];
        changes.extend(round.configuration_changes(replica, now.offset));
        changes.extend(states::joined(round, replica, form));
        changes.extend(states::absent(round, ends, replica, form));
        changes.extend(self.remote_states_in_words(membership));
        changes.extend(self.states_of_connected(round.dc.now, membership));
        changes.extend(round.restored_tickets(replica));
        let cib = replica.states();
        let flush = self
            .attributes
            .flush_all(&|name| id_in_status(name, membership.members(), &cib.status.nodes, replica));
        changes.extend(flush.modify.into_iter().map(modify_status));
        changes
    }
}
