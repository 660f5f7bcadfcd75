//! The state of remote nodes in the CIB (rule 4.73).

use cib::status::{MemberState, NodeState};

use super::edits::{delete, modify_scope, modify_status};
use super::{Store, Written};
use crate::history::ResourceHistory;
use crate::members::Membership;
use crate::message::RemoteUp;
use crate::replica::node_state_path;
use crate::state_form::StateForm;
use crate::text::{Fragment, as_id};
use crate::{AnyNode, Edit, Feature, NodeId, Now};

/// By how much moments of two hosts may differ that are one, in seconds (rule 4.73.6).
const TOLERANCE: i64 = 20;

impl Store {
    pub(super) fn remote_state(&self, name: &str) -> Option<NodeState> {
        self.replica.states().status.node(name).cloned()
    }

    /// Whether the loss of the connection is to be quiet (rule 4.73.5): as the DC has told.
    pub fn is_in_maintenance(&self, name: &str) -> bool {
        self.remote_state(name).is_some_and(|state| state.was_in_maintenance)
    }

    /// The member `from` has connected to a remote node.
    pub fn write_remote_up(
        &mut self,
        from: NodeId,
        up: &RemoteUp,
        membership: &Membership,
        now: Now,
    ) -> Written {
        let (name, form) = (&up.name, membership.state_form());
        let state = self.remote_state(name);
        // of what a lost member had under way there nobody will hear
        if up.taken_over && self.history().is_connected_by_another(name, from) {
            self.forget_remote_monitors(name);
            // another connection that was stopped meanwhile has said that the node is down
            if state.is_none_or(|state| state.member.time(up.at) <= 0) {
                self.write_status(&[connected_state(name, up.at, form)], membership);
            }
            return Written { has_new_configuration: false };
        }
        let member = state.map(|state| form.member(&state));
        self.forget_remote(name, member.is_some_and(|member| has_run_since(member, up)), membership, now);
        self.write_status(&[connected_state(name, up.at, form)], membership);
        self.write_own(start_state(up).as_slice(), up.at, membership)
    }

    /// Forgets what ran on a remote node, but for what is locked to it. If the host `has_run` all the time, it keeps its
    /// attributes, and the failures that wait for an administrator.
    fn forget_remote(&mut self, name: &str, has_run: bool, membership: &Membership, now: Now) {
        let node = AnyNode::Remote(name.to_owned());
        let mut blocked = self.history().of_node(&node).clone();
        let keeps_failures = has_run && membership.has(Feature::LastingRemoteStates);
        blocked.retain(|resource, it| keeps_failures && self.is_blocked(resource, it, now));
        blocked.values_mut().for_each(ResourceHistory::forget_recurring);
        let history = self.replica.history_mut();
        history.in_flight.retain(|key, _| key.node != node);
        if let Some(all) = history.nodes.get_mut(&node) {
            all.retain(|_, history| history.shutdown_lock.is_some_and(|lock| lock != 0));
            all.values_mut().for_each(|history| history.entries.clear());
            all.append(&mut blocked);
        }
        let shown = self.replica.histories().into_iter().find(|(id, ..)| id == name);
        let shown = shown.map(|(.., resources)| resources).unwrap_or_default();
        self.write_histories(shown.iter().map(|resource| (&node, resource.as_str())));
        if !has_run {
            self.forget_remote_attributes(name, membership);
        }
    }

    /// Whether a probe would end `on-fail=block`.
    pub(super) fn is_blocked(&self, resource: &str, history: &ResourceHistory, now: Now) -> bool {
        history.needs_recovery(resource) && self.limits(now).blocking.contains(resource)
    }

    /// Recurring operations ended with the connection that was taken over: the next plan has them again.
    fn forget_remote_monitors(&mut self, name: &str) {
        let node = AnyNode::Remote(name.to_owned());
        let Some(all) = self.replica.history_mut().nodes.get_mut(&node) else { return };
        all.values_mut().for_each(ResourceHistory::forget_recurring);
        let resources: Vec<String> = all.keys().cloned().collect();
        self.write_histories(resources.iter().map(|resource| (&node, resource.as_str())));
    }

    pub fn forget_remote_attributes(&mut self, name: &str, membership: &Membership) {
        self.attributes.forget_node(name);
        let path = format!("{}/transient_attributes", node_state_path(name));
        if self.replica.has(&path) {
            self.write_status(&[delete(path)], membership);
        }
    }

    /// A remote node's connection was ended (rule 4.73.2): what ran there stays known. It is expected to be down only if
    /// nothing can run there that no history shows (rule 4.73.10). Returns whether that is news: a plan may want the same
    /// stop again.
    pub fn write_remote_down(&mut self, name: &str, is_vacated: bool, membership: &Membership) -> bool {
        let was_down =
            |state: &NodeState| state.was_in_maintenance || state.expected.as_deref() == Some("down");
        let was_connected = self.history().is_connected(name)
            || membership.has(Feature::LeaveDuringMove) && self.history().is_connected_after_move(name);
        let before = self.remote_state(name);
        let is_down = is_vacated && was_connected || before.as_ref().is_some_and(was_down);
        let expected = if is_down { "down" } else { "member" };
        self.write_status(
            &[member_state(name, 0, &[("expected", expected)], membership.state_form())],
            membership,
        );
        was_connected || self.remote_state(name) != before
    }

    /// Converts what was written before a rolling upgrade. A join round rewrites the states of cluster nodes anyway.
    pub(super) fn remote_states_in_words(&self, membership: &Membership) -> Vec<Edit> {
        if membership.state_form() != StateForm::Words {
            return Vec::new();
        }
        let convert =
            |known: &NodeState| member_state(&known.id, known.member.time(0), &[], StateForm::Words);
        let may_be_number = |state: &&NodeState| {
            state.remote_node && matches!(state.member, MemberState::Since(_) | MemberState::NotMember)
        };
        self.replica.states().status.nodes.iter().filter(may_be_number).map(convert).collect()
    }

    /// The states of remote nodes to which a member is connected, where the CIB that won a join round does not say so.
    pub(super) fn states_of_connected(&self, at: i64, membership: &Membership) -> Vec<Edit> {
        let is_shown = |state: NodeState| state.remote_node && state.expected.as_deref() == Some("member");
        let names = self.replica.all_nodes().into_iter().map(|(id, _)| id);
        let connected =
            names.filter(|id| self.replica.is_remote(id) && self.replica.history().is_connected(id));
        let unknown = connected.filter(|name| !self.remote_state(name).is_some_and(is_shown));
        unknown.map(|name| connected_state(&name, at, membership.state_form())).collect()
    }

    /// No device can fence this node. If it is a remote one, only its history counts from now on: a connection with a wrong
    /// address must not hold up the whole cluster (rule 4.73.10). Returns whether that has changed the CIB.
    pub fn give_up_remote(&mut self, name: &str, membership: &Membership) -> bool {
        let before = self.replica.version();
        if self.replica.is_remote(name) {
            self.write_status(&[state_change(name, &[("expected", "down")])], membership);
        }
        self.replica.version() != before
    }

    /// Everybody learns which remote nodes are in maintenance (rule 3.43.10).
    pub fn write_remote_maintenance(&mut self, nodes: &[(String, bool)], membership: &Membership) {
        let change = |(name, on): &(String, bool)| {
            state_change(name, &[("node_in_maintenance", if *on { "1" } else { "0" })])
        };
        self.write_status(&nodes.iter().map(change).collect::<Vec<_>>(), membership);
    }
}

/// What the remote host wants of its own `standby` attribute.
fn start_state(up: &RemoteUp) -> Option<Edit> {
    let standby = match up.start_state.as_deref() {
        Some("standby") => true,
        Some("online") => false,
        _ => return None,
    };
    let name = &up.name;
    let mut out = Fragment::new();
    out.open("nodes").open("node").attribute("id", name).attribute("uname", name).attribute("type", "remote");
    out.open("instance_attributes").attribute("id", as_id(&format!("nodes-{name}")));
    out.open("nvpair").attribute("id", as_id(&format!("nodes-{name}-standby")));
    out.attribute("name", "standby").attribute("value", standby);
    Some(modify_scope("nodes", out.finish()))
}

/// The start tag of a remote node's state.
fn open_state(name: &str) -> Fragment {
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", name).attribute("uname", name).attribute("remote_node", true);
    state
}

/// Sets attributes of a remote node's state.
fn state_change(name: &str, attributes: &[(&str, &str)]) -> Edit {
    let mut state = open_state(name);
    for (name, value) in attributes {
        state.attribute(name, value);
    }
    modify_status(state.finish())
}

/// Says since when a remote node is connected (0: it is not), and sets further attributes.
fn member_state(name: &str, since: i64, others: &[(&str, &str)], form: StateForm) -> Edit {
    let mut state = open_state(name);
    form.write(&mut state, since, None, others);
    modify_status(state.finish())
}

fn connected_state(name: &str, at: i64, form: StateForm) -> Edit {
    member_state(
        name,
        at,
        &[("node_fenced", "0"), ("expected", "member"), ("crm-debug-origin", "remote")],
        form,
    )
}

/// Whether the remote host's daemon has run since before the last connection to it, and so nothing of the host was lost
/// when the cluster node that held it was (rule 4.73.6).
fn has_run_since(member: MemberState, up: &RemoteUp) -> bool {
    let since = member.time(0);
    let uptime = up.uptime.and_then(|uptime| i64::try_from(uptime).ok());
    since > 1 && uptime.is_some_and(|uptime| up.at - uptime <= since + TOLERANCE)
}
