//! The status of the nodes that have no daemon to keep it: remote nodes, and the shutdown locks of nodes that are down. Each
//! member saves it, so that it survives a restart of all daemons (rule 4.38.12).

use std::collections::BTreeMap;

use cib::status::NodeState;
use serde::{Deserialize, Serialize};

use super::Store;
use super::edits::modify_status;
use crate::attributes::Attributes;
use crate::checkpoint::{Value, attribute_table, is_of_one_daemon};
use crate::history::ResourceHistory;
use crate::members::{Agreement, Membership};
use crate::state_form::StateForm;
use crate::text::Fragment;
use crate::{AnyNode, Edit, Feature, Now};

/// Only what no probe would find out again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedNode {
    name: String,
    remote: Option<RemoteState>,
    attributes: BTreeMap<String, Value>,
    pub histories: BTreeMap<String, ResourceHistory>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct RemoteState {
    /// Epoch seconds of its connection, or 0.
    since: i64,
    expected: Option<String>,
    is_fenced: bool,
    is_in_maintenance: bool,
}

impl Store {
    /// By id.
    pub fn saved_nodes(&self, membership: &Membership, now: Now) -> BTreeMap<String, SavedNode> {
        let is_absent = |id: &str| matches!(AnyNode::from_id(id), AnyNode::Cluster(id) if !membership.members().contains(id));
        let has_locks = self.replica.options(now.local()).shutdown_lock;
        let with_locks = has_locks.then(|| self.replica.with_histories_of(&is_absent));
        let states = self.replica.states();
        let saved = |state: &NodeState| {
            let node = match state.remote_node {
                true => self.saved_remote(state, membership.state_form(), now)?,
                false => saved_locks(state).filter(|_| is_absent(&state.id))?,
            };
            Some((state.id.to_string(), node))
        };
        with_locks.as_ref().unwrap_or(&states).status.nodes.iter().filter_map(saved).collect()
    }

    /// A guest's state follows from its launcher. Nothing can be probed behind an unmanaged connection.
    fn saved_remote(&self, state: &NodeState, form: StateForm, now: Now) -> Option<SavedNode> {
        let (name, facts) = (&*state.id, self.limits(now).nodes.get(&*state.id)?);
        let lasts = |(resource, it): &(&String, &ResourceHistory)| {
            facts.is_unmanaged || is_locked(it) || self.is_blocked(resource, it, now)
        };
        let without_monitors = |(resource, it): (&String, &ResourceHistory)| {
            let mut history = it.clone();
            history.forget_recurring();
            (resource.clone(), history)
        };
        let histories = self.history().of_node(&AnyNode::Remote(name.to_owned())).iter().filter(lasts);
        let attributes = self.attributes().of_node(name).filter(|(name, ..)| !is_of_one_daemon(name));
        let node = SavedNode {
            name: name.to_owned(),
            remote: Some(RemoteState {
                since: form.member(state).time(0),
                expected: state.expected.as_deref().map(str::to_owned),
                is_fenced: state.was_fenced,
                is_in_maintenance: state.was_in_maintenance,
            }),
            attributes: attributes.map(|(name, it, value)| (name.to_owned(), Value::of(it, value))).collect(),
            histories: histories.map(without_monitors).collect(),
        };
        (facts.launcher.is_none() || !node.attributes.is_empty() || !node.histories.is_empty())
            .then_some(node)
    }

    /// Writes the nodes that all members have saved alike, unless the status knows more of them. Returns their attributes.
    pub(super) fn restore_nodes(&mut self, round: &Agreement<'_>, membership: &Membership) -> Attributes {
        let (offers, mut attributes) = (round.saved_statuses(), Attributes::default());
        let Some(first) = offers.first().filter(|_| round.has(Feature::LastingRemoteStates)) else {
            return attributes;
        };
        let (cib, mut changes) =
            (self.replica.with_histories_of(&|id| first.nodes.contains_key(id)), Vec::new());
        for (id, node) in
            first.nodes.iter().filter(|(id, node)| offers.iter().all(|it| it.nodes.get(*id) == Some(node)))
        {
            let is_known = match (AnyNode::from_id(id), cib.status.node(id)) {
                (AnyNode::Cluster(_), state) => state.is_some_and(|it| !it.history.is_empty()),
                (AnyNode::Remote(_), state) => state.is_some() || !self.replica.is_remote(id),
            };
            if !is_known {
                changes.push(node.state(id, round.dc.now, membership.state_form()));
                attributes.take_node(&attribute_table(&node.attributes, &node.name), &node.name);
            }
        }
        self.write_status(&changes, membership);
        attributes
    }
}

fn is_locked(history: &ResourceHistory) -> bool {
    history.shutdown_lock.is_some_and(|it| it != 0)
}

fn saved_locks(state: &NodeState) -> Option<SavedNode> {
    let histories =
        state.history.iter().filter_map(|it| Some((it.id.to_string(), ResourceHistory::read(it)?)));
    let histories = BTreeMap::from_iter(histories.filter(|(_, it)| is_locked(it)));
    let name = state.uname.as_deref().filter(|_| !histories.is_empty())?.to_owned();
    Some(SavedNode { name, histories, ..SavedNode::default() })
}

impl SavedNode {
    /// `at`: epoch seconds.
    fn state(&self, id: &str, at: i64, form: StateForm) -> Edit {
        let mut out = Fragment::new();
        out.open("node_state").attribute("id", id).attribute("uname", &self.name);
        if let Some(remote) = &self.remote {
            out.attribute("remote_node", true)
                .attribute("node_fenced", if remote.is_fenced { at } else { 0 });
            out.attribute("node_in_maintenance", u8::from(remote.is_in_maintenance));
            let expected = Vec::from_iter(remote.expected.as_deref().map(|it| ("expected", it)));
            form.write(&mut out, remote.since, None, &expected);
        }
        if !self.histories.is_empty() {
            out.open("lrm").attribute("id", id).open("lrm_resources");
        }
        for (resource, history) in &self.histories {
            let element = history.element(resource);
            out.open("lrm_resource");
            element.attributes.iter().for_each(|(name, value)| _ = out.attribute(name, value));
            for entry in &element.entries {
                out.open("lrm_rsc_op");
                entry.iter().for_each(|(name, value)| _ = out.attribute(name, value));
                out.close();
            }
            out.close();
        }
        modify_status(out.finish())
    }
}
