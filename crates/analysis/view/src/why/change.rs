//! What a remedy changes in the CIB once it has been done and the cluster has taken notice: for trying it on a copy.

use cib::Cib;
use cib::base_name;
use cib::config::{Constraint, LocationConstraint, Primitive, Resource, ResourceKind, XmlAttributes};
use cib::nvpair::{Block, Pair};
use cib::status::{HistoryEntry, MemberState, NodeState, PeerState, TicketState};
use cib::value::{Score, ScoreText, parse_integer};

use super::cause::NodeTrouble;
use super::remedy::{Remedy, Target};

impl Target for Cib {
    fn take(&mut self, remedy: &Remedy) -> Option<()> {
        let cib = self;
        match remedy {
            Remedy::AddFenceDevice => configuration(cib).resources.push(fence_device()),
            Remedy::Option { name, value } => set(&mut configuration(cib).cluster_properties, name, value),
            Remedy::Quorum { missing, unblock } => {
                cib.root.have_quorum = true;
                missing.iter().filter(|_| !unblock).for_each(|node| start(cib, node));
            }
            Remedy::Ticket { ticket, .. } => grant(cib, ticket),
            Remedy::Enable { resource, promote: true } => set_meta(cib, resource, "target-role", "Promoted"),
            Remedy::Enable { resource, promote: false } => remove_meta(cib, resource, "target-role"),
            Remedy::Manage { resource, setting } => remove_meta(cib, resource, setting),
            Remedy::Node { node, state } => bring_back(cib, node, *state),
            Remedy::ConfirmFenced { node } => {
                mark_fenced(cib, node);
                // the same transition stops the failed connection of a remote node
                for state in &mut cib.status.nodes {
                    state.history.retain(|it| *it.id != **node || it.agent_type.as_deref() != Some("remote"));
                }
            }
            Remedy::Cleanup { resource, nodes } if nodes.is_empty() => {
                cib.status.nodes.iter_mut().for_each(|state| forget(state, resource));
            }
            Remedy::Cleanup { resource, nodes } => {
                nodes.iter().for_each(|node| forget(state_of(cib, node), resource));
            }
            Remedy::Capacity { node, attribute, more } => add_capacity(cib, node, attribute, *more),
            Remedy::RemoveConstraint { constraint, .. } => {
                configuration(cib).constraints.retain(|it| **it.id() != **constraint);
            }
            Remedy::RemoveRule(id) => configuration(cib).constraints.retain(|it| {
                !matches!(it, Constraint::Location(it) if it.rule.as_ref().is_some_and(|it| it.id.as_deref() == Some(&**id)))
            }),
            Remedy::Meta(resource, name, value) => set_meta(cib, resource, name, value),
            Remedy::Allow { resource, node, exclusive } => {
                configuration(cib).constraints.push(location(resource, node, Score::ZERO, *exclusive));
            }
            Remedy::Avoid { resource, node } => {
                configuration(cib).constraints.push(location(resource, node, Score::MINUS_INFINITY, false))
            }
            Remedy::Health { node, attributes } => {
                attributes.iter().for_each(|name| remove_attribute(cib, node, name));
            }
            Remedy::PromotionScore { node, attribute, .. } => {
                set(&mut state_of(cib, node).transient_attributes, attribute, "INFINITY");
            }
            Remedy::Unlock { resource, node } => {
                unlock(cib, resource);
                // the lock is renewed for as long as the node is shutting down
                remove_attribute(cib, node, "shutdown");
            }
            Remedy::More { resource, setting, value } => more_instances(cib, resource, setting, *value),
            _ => return None,
        }
        Some(())
    }
}

/// Gives a node the status that it has right after it was fenced.
pub(crate) fn mark_fenced(cib: &mut Cib, node: &str) {
    let state = state_of(cib, node);
    *state = NodeState {
        member: MemberState::NotMember,
        peer: PeerState::Offline,
        join: Some("down".into()),
        expected: Some("down".into()),
        was_fenced: true,
        transient_attributes: Vec::new(),
        history: Vec::new(),
        ..state.clone()
    };
}

fn pair(name: &str, value: &str) -> Pair {
    Pair { id: None, name: name.into(), value: value.into(), by_reference: false, line: 0 }
}

/// Sets a value in a list of blocks, over whatever they say.
fn set(blocks: &mut Vec<Block>, name: &str, value: &str) {
    remove(blocks, name);
    let score = Some(ScoreText::Number(Score::INFINITY));
    let pairs = vec![pair(name, value)];
    blocks.insert(0, Block { id: None, score, rule: None, pairs, by_reference: false, line: 0 });
}

fn remove(blocks: &mut [Block], name: &str) {
    blocks.iter_mut().for_each(|block| block.pairs.retain(|pair| *pair.name != *name));
}

fn fence_device() -> Resource {
    let kind = ResourceKind::Primitive(Primitive {
        class: Some("stonith".into()),
        provider: None,
        agent_type: Some("fence_any".into()),
        template: None,
        operations: None,
    });
    let (meta, instance_attributes, utilization) = Default::default();
    let attributes = [("id", "fencing"), ("class", "stonith"), ("type", "fence_any")];
    let attributes = XmlAttributes(attributes.map(|(name, value)| (name.into(), value.into())).to_vec());
    Resource { id: "fencing".into(), attributes, meta, instance_attributes, utilization, kind, line: 0 }
}

/// The resource with this id, wherever it is.
fn resource_mut<'c>(resources: &'c mut [Resource], id: &str) -> Option<&'c mut Resource> {
    resources.iter_mut().find_map(|it| {
        if *it.id == *id {
            return Some(it);
        }
        match &mut it.kind {
            ResourceKind::Primitive(_) => None,
            ResourceKind::Group(members) => resource_mut(members, id),
            ResourceKind::Clone(inner) => resource_mut(std::slice::from_mut(inner.as_deref_mut()?), id),
            ResourceKind::Bundle(bundle) => {
                resource_mut(std::slice::from_mut(bundle.primitive.as_mut()?), id)
            }
        }
    })
}

fn set_meta(cib: &mut Cib, resource: &str, name: &str, value: &str) {
    if let Some(found) = resource_mut(&mut configuration(cib).resources, resource) {
        set(&mut found.meta, name, value);
    }
}

/// The resource then inherits the value of its parent, its template or the defaults, which may still be in the way.
fn remove_meta(cib: &mut Cib, resource: &str, name: &str) {
    if let Some(found) = resource_mut(&mut configuration(cib).resources, resource) {
        remove(&mut found.meta, name);
    }
}

fn more_instances(cib: &mut Cib, resource: &str, setting: &str, value: i32) {
    let Some(found) = resource_mut(&mut configuration(cib).resources, resource) else { return };
    match &mut found.kind {
        ResourceKind::Bundle(bundle) => {
            if let Some(container) = &mut bundle.container {
                container.replicas_per_host = value.unsigned_abs();
            }
        }
        _ => set(&mut found.meta, setting, &value.to_string()),
    }
}

/// The status of a node, made if there is none.
fn state_of<'c>(cib: &'c mut Cib, node: &str) -> &'c mut NodeState {
    let is_it = |name: Option<&str>| name.is_some_and(|name| name.eq_ignore_ascii_case(node));
    let configured = cib.configuration.nodes.iter().find(|it| is_it(it.uname.as_deref()));
    let id = configured.map_or_else(|| node.into(), |it| it.id.clone());
    let states = &mut cib.status.nodes;
    let known = states.iter().position(|state| is_it(state.uname.as_deref()) || state.id == id);
    let position = known.unwrap_or_else(|| {
        states.push(NodeState { id, uname: Some(node.into()), ..NodeState::default() });
        states.len() - 1
    });
    &mut states[position]
}

/// The node is up and has joined.
fn start(cib: &mut Cib, node: &str) {
    remove_attribute(cib, node, "shutdown");
    let state = state_of(cib, node);
    state.member = MemberState::Member;
    state.peer = PeerState::Online;
    state.join = Some("member".into());
    state.expected = Some("member".into());
}

fn bring_back(cib: &mut Cib, node: &str, state: NodeTrouble) {
    match state {
        NodeTrouble::Offline | NodeTrouble::Joining | NodeTrouble::Leaving | NodeTrouble::Rolling => {
            start(cib, node)
        }
        NodeTrouble::Standby => remove_attribute(cib, node, "standby"),
        NodeTrouble::Maintenance => remove_attribute(cib, node, "maintenance"),
        NodeTrouble::StandbyOnFail => {
            let is_failed = |entry: &HistoryEntry| entry.rc_code != Some(i64::from(entry.expected_rc()));
            state_of(cib, node).history.retain(|history| !history.entries.iter().any(is_failed));
        }
        NodeTrouble::Unclean | NodeTrouble::Failed => {
            Remedy::ConfirmFenced { node: node.to_owned() }.apply(cib);
        }
    }
}

fn remove_attribute(cib: &mut Cib, node: &str, name: &str) {
    let of_it =
        |it: &&mut cib::config::Node| it.uname.as_deref().unwrap_or(&it.id).eq_ignore_ascii_case(node);
    if let Some(configured) = configuration(cib).nodes.iter_mut().find(of_it) {
        remove(&mut configured.instance_attributes, name);
    }
    remove(&mut state_of(cib, node).transient_attributes, name);
}

fn grant(cib: &mut Cib, ticket: &str) {
    cib.status.tickets.retain(|it| *it.id != *ticket);
    let (standby, last_granted, attributes) = Default::default();
    let state = TicketState { id: ticket.into(), granted: true, standby, last_granted, attributes, line: 0 };
    cib.status.tickets.push(state);
}

/// Forgets all that is known of a resource, or of the instances of one, on a node.
fn forget(state: &mut NodeState, resource: &str) {
    state.history.retain(|history| base_name(&history.id) != resource);
    let of_it = |name: &str| {
        let rest = name.strip_prefix("fail-count-").or_else(|| name.strip_prefix("last-failure-"));
        rest.and_then(|rest| rest.split('#').next()).is_some_and(|id| base_name(id) == resource)
    };
    state.transient_attributes.iter_mut().for_each(|block| block.pairs.retain(|it| !of_it(&it.name)));
}

fn add_capacity(cib: &mut Cib, node: &str, attribute: &str, more: i32) {
    let nodes = &mut configuration(cib).nodes;
    let known = nodes.iter().position(|it| it.uname.as_deref().unwrap_or(&it.id).eq_ignore_ascii_case(node));
    // a remote or guest node needs no entry until it has attributes
    let position = known.unwrap_or_else(|| {
        let (score, instance_attributes, utilization) = Default::default();
        let (id, uname, kind) = (node.into(), Some(node.into()), cib::config::NodeKind::Remote);
        nodes.insert(
            0,
            cib::config::Node { id, uname, kind, score, instance_attributes, utilization, line: 0 },
        );
        0
    });
    let found = &mut nodes[position];
    let pairs = found.utilization.iter().flat_map(|block| &block.pairs);
    let now = pairs.filter(|pair| *pair.name == *attribute).find_map(|pair| parse_integer(&pair.value));
    set(&mut found.utilization, attribute, &(now.unwrap_or(0) + i64::from(more)).to_string());
}

fn location(resource: &str, node: &str, score: Score, exclusive: bool) -> Constraint {
    Constraint::Location(LocationConstraint {
        id: format!("{resource}-on-{node}").into(),
        rsc: Some(resource.into()),
        rsc_pattern: None,
        role: None,
        node: Some(node.into()),
        score: Some(ScoreText::Number(score)),
        rule: None,
        resource_discovery: exclusive.then(|| "exclusive".into()),
        sets: Vec::new(),
        line: 0,
    })
}

fn unlock(cib: &mut Cib, resource: &str) {
    let histories = cib.status.nodes.iter_mut().flat_map(|node| &mut node.history);
    histories
        .filter(|history| base_name(&history.id) == resource)
        .for_each(|history| history.shutdown_lock = None);
}

fn configuration(cib: &mut Cib) -> &mut cib::config::Configuration {
    std::sync::Arc::make_mut(&mut cib.configuration)
}
