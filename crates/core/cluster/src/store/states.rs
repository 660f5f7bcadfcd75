//! The `node_state` of cluster nodes (rule 4.24). Only these functions write it.

use std::collections::BTreeMap;

use cib::status::{MemberState, NodeState};

use super::edits::{delete, modify_status};
use crate::join::Hello;
use crate::members::Agreement;
use crate::replica::{Replica, node_state_path};
use crate::state_form::StateForm;
use crate::text::Fragment;
use crate::{AnyNode, Edit, NodeId, NodeName};

/// Of the members of a round.
pub fn joined(round: &Agreement<'_>, replica: &Replica, form: StateForm) -> Vec<Edit> {
    let (cib, dc, mut changes) = (replica.states(), round.dc, Vec::new());
    for hello in round.accepted() {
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
    changes
}

/// Of the nodes that are away (rule 4.24.3). `ends`: whether each is certainly down; one that is not listed has no state.
pub fn absent(
    round: &Agreement<'_>,
    ends: &BTreeMap<NodeId, bool>,
    replica: &Replica,
    form: StateForm,
) -> Vec<Edit> {
    let (decision, dc) = (round.decision, round.dc);
    let cib = replica.states();
    let mut names: BTreeMap<String, NodeName> = replica.cluster_nodes().into_iter().collect();
    let states = cib.status.nodes.iter().filter(|state| !state.remote_node);
    names.extend(
        states.map(|state| (state.id.to_string(), state.uname.as_deref().unwrap_or_default().into())),
    );
    let is_member = |id: &str| decision.members.iter().any(|member| *id == *member.to_string());
    names.retain(|id, _| !is_member(id) && !replica.is_remote(id));
    let mut changes = Vec::new();
    for (id, name) in names {
        let state = cib.status.node(&id);
        let end = ends.iter().find(|(known, _)| known.to_string() == id).map(|(_, is_down)| *is_down);
        let gone = match end {
            Some(_) => format!("{}/transient_attributes", node_state_path(&id)),
            None => node_state_path(&id),
        };
        changes.extend(state.map(|_| delete(gone)));
        let lost = |is_down| state_of_lost(&id, &name, state, is_down, dc, form);
        changes.extend(end.map(lost).map(modify_status));
    }
    changes
}

/// Of a node that is ordered to leave. Not before (rule 4.24.4): one that dies while it still stops its resources must be fenced.
pub fn leaving(node: &AnyNode) -> Edit {
    modify_status(format!("<node_state id=\"{node}\" expected=\"down\"/>"))
}

/// Of a node of any kind that is certainly down. `remote_since`: for a remote node, epoch seconds of its end.
pub fn fenced(id: &str, name: &str, remote_since: Option<i64>, form: StateForm) -> Edit {
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", id).attribute("uname", name);
    if let Some(at) = remote_since {
        let fenced = [("remote_node", "true"), ("node_fenced", &at.to_string()), ("expected", "down")];
        form.write(&mut state, 0, None, &fenced);
    } else {
        form.write(&mut state, 0, Some(0), &[("join", "down"), ("expected", "down")]);
    }
    modify_status(state.finish())
}

/// Makes an absent node unclean.
pub fn unclean(id: &str, name: &str) -> Edit {
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", id).attribute("uname", name).attribute("expected", "member");
    modify_status(state.finish())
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
