//! Nodes by their names and ids, and what is left of one that is down or removed.

use std::collections::BTreeMap;

use cib::status::{MemberState, NodeState};

use super::edits::{delete, modify_scope};
use super::{Store, Written};
use crate::members::{Condition, Membership};
use crate::replica::node_state_path;
use crate::request::unknown_node;
use crate::store::states;
use crate::text::{Fragment, as_id};
use crate::{AnyNode, Edit, NodeId, NodeName, Refusal, RefusalCode};

impl Store {
    /// A node of any kind by its name.
    pub fn any_node(&self, name: &str, membership: &Membership) -> Option<AnyNode> {
        let member = membership.members().id(name).map(AnyNode::Cluster);
        member.or_else(|| self.replica.node_id(name).map(AnyNode::from_id))
    }

    /// A node's name from wherever it is known.
    pub fn known_name(&self, id: NodeId, membership: &Membership) -> String {
        if let Some(member) = membership.members().get(id) {
            return member.name().to_owned();
        }
        if let Some(peer) = membership.config().peers.iter().find(|peer| peer.id == id) {
            return peer.name.to_string();
        }
        // taken out of the messaging configuration, and not yet of the CIB
        let id = id.to_string();
        let configured = self.replica.cluster_nodes().into_iter().find(|(known, _)| *known == id);
        configured.map_or(id, |(_, name)| name.to_string())
    }

    /// The node's name as the cluster writes it; nothing for unknown ones.
    pub fn attribute_node(&self, name: &str, membership: &Membership) -> Option<String> {
        if let Some(member) = membership.members().id(name) {
            return Some(membership.members().name(member));
        }
        let known = self
            .replica
            .all_nodes()
            .into_iter()
            .find(|(id, known)| known == name || NodeName::same(name, id));
        known.map(|(_, name)| name.to_string())
    }

    /// The change that sets or deletes an attribute in `nodes`.
    pub fn permanent_attribute(&self, node: &str, name: &str, value: Option<&str>) -> Result<Edit, Refusal> {
        let nodes = self.replica.all_nodes();
        let known = nodes.iter().find(|(id, known)| known == node || id == node);
        let Some((id, uname)) = known else { return Err(unknown_node(node)) };
        Ok(match value {
            Some(value) => {
                let mut out = Fragment::new();
                out.open("nodes").open("node").attribute("id", id).attribute("uname", uname);
                if self.replica.is_remote(id) {
                    out.attribute("type", "remote");
                }
                out.open("instance_attributes").attribute("id", as_id(&format!("nodes-{id}")));
                out.open("nvpair").attribute("id", as_id(&format!("nodes-{id}-{name}")));
                out.attribute("name", name).attribute("value", value);
                modify_scope("nodes", out.finish())
            }
            None => Edit::DeleteXpath {
                xpath: format!(
                    "/cib/configuration/nodes/node[@id={}]/instance_attributes/nvpair[@name='{name}']",
                    xml::xpath::literal(id)
                ),
                all: true,
            },
        })
    }

    /// Who is expected to be a member has not ended in an orderly way, and was not fenced; and nothing is known of who has
    /// only attributes.
    pub fn ends(&self, membership: &Membership) -> BTreeMap<NodeId, bool> {
        let is_down = |state: &NodeState| {
            state.member != MemberState::Unknown && state.expected.as_deref() != Some("member")
        };
        let cib = self.replica.states();
        let states = cib.status.nodes.iter().filter(|state| !state.remote_node);
        let ends = states.filter_map(|state| Some((NodeId(state.id.parse().ok()?), is_down(state))));
        ends.filter(|(id, _)| membership.hosts().condition(*id) != Condition::Pending).collect()
    }

    /// The state of a node that is certainly down (rule 4.57.1), also of one that was never seen (rule 4.57.4) or is
    /// remote (rule 4.57.5). Not even the membership speaks for it until it is heard again, or plans made before it notices
    /// would wait for a node that seems to be starting. `at`: epoch seconds of its end.
    pub fn write_node_down(&mut self, id: &str, name: &str, at: i64, membership: &Membership) {
        let path = node_state_path(id);
        let mut changes = Vec::new();
        if self.replica.has(&path) {
            changes.push(delete(format!("{path}/lrm")));
            changes.push(delete(format!("{path}/transient_attributes")));
        }
        changes.push(states::fenced(
            id,
            name,
            self.replica.is_remote(id).then_some(at),
            membership.state_form(),
        ));
        self.attributes.forget_node(name);
        let lost = self.replica.history_mut().forget_node(&AnyNode::from_id(id));
        self.write_status(&changes, membership);
        if !lost.is_empty() {
            self.write_histories(lost.iter().map(|(node, resource)| (node, resource.as_str())));
        }
    }

    /// A node that is down is forgotten (rule 4.24.5). Returns its name as the CIB had it.
    pub fn remove_node(
        &mut self,
        name: &str,
        at: i64,
        membership: &Membership,
    ) -> Result<(NodeName, Written), Refusal> {
        let invalid = |message| Refusal { code: RefusalCode::Invalid, message };
        if membership.members().id(name).is_some() {
            return Err(invalid(format!("{name} is a member: stop the cluster there before removing it")));
        }
        let known = self.replica.node_named(name);
        // of a deleted remote node only the state is left (rule 4.86.1)
        let deleted =
            self.remote_state(name).filter(|state| state.remote_node).map(|_| (name.to_owned(), name.into()));
        let (id, name) = known.or(deleted).ok_or_else(|| unknown_node(name))?;
        if let node @ AnyNode::Remote(_) = AnyNode::from_id(&id) {
            if self.history().executor_of(&node).is_some() {
                return Err(invalid(format!("{name} is connected: delete its resource first")));
            }
            self.replica.history_mut().forget_node(&node);
        }
        self.attributes.forget_node(&name);
        let changes = [
            delete(format!("/cib/configuration/nodes/node[@id={}]", xml::xpath::literal(&id))),
            delete(node_state_path(&id)),
        ];
        Ok((name, self.write_own(&changes, at, membership)))
    }
}
