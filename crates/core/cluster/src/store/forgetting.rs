//! What a cleanup or a refresh means in the history, and what it must leave there.

use cib::base_name;
use cib::config::Constraint;

use super::Store;
use crate::attributes::SHUTDOWN;
use crate::history::{Entry, InFlightKey, ResourceHistory};
use crate::members::Membership;
use crate::{AnyNode, NodeName, Now, Op};

/// The resources of which the status has a history on a node.
pub struct Histories {
    pub node: AnyNode,
    pub name: NodeName,
    /// Sorted by their names without the numbers of instances.
    resources: Vec<String>,
    /// Nobody can look at what runs there.
    pub is_out_of_sight: bool,
}

impl Histories {
    fn new((node, name, mut resources): (String, String, Vec<String>)) -> Histories {
        resources.sort_by(|one, other| base_name(one).cmp(base_name(other)));
        Histories { node: AnyNode::from_id(&node), name: name.into(), resources, is_out_of_sight: false }
    }

    /// Whether they are those of the node with this name or id; true without one.
    pub fn is_on(&self, node: Option<&str>) -> bool {
        node.is_none_or(|node| self.name == node || *node == self.node.to_string())
    }

    /// Those with such names, with or without the numbers of instances; all of them if there are no names.
    pub fn meant_by(&self, names: Option<&[String]>, with_instances: bool) -> Vec<&str> {
        let Some(names) = names else { return self.resources.iter().map(String::as_str).collect() };
        let mut found = Vec::new();
        for name in names {
            let first = self.resources.partition_point(|one| base_name(one) < base_name(name));
            let alike = self.resources[first..].iter().take_while(|one| base_name(one) == base_name(name));
            let meant = alike.filter(|one| *one == name || with_instances && base_name(one) == name);
            found.extend(meant.map(String::as_str));
        }
        found.sort_unstable();
        found.dedup();
        found
    }
}

impl Store {
    /// Of each node in the status.
    pub fn shown_histories(&self) -> Vec<Histories> {
        self.replica.histories().into_iter().map(Histories::new).collect()
    }

    /// Whether nobody can look at what runs on a node, or soon nobody can: it is away or wants to leave, or is a remote one
    /// without a connection that works.
    pub fn is_out_of_sight(&self, node: &AnyNode, membership: &Membership) -> bool {
        let is_there = match node {
            AnyNode::Cluster(id) => {
                let cib = self.replica.states();
                let state = cib.status.node(&id.to_string());
                membership.members().contains(*id)
                    && state.is_some_and(|state| state.expected.as_deref() == Some("member"))
            }
            AnyNode::Remote(name) => self.replica.history().is_connected(name),
        };
        !is_there || self.attributes.table().get(SHUTDOWN, &membership.members().name_of_any(node)).is_some()
    }

    /// Whether the resource may be active on a node, as far as its history tells.
    pub fn may_be_active(&self, node: &AnyNode, resource: &str) -> bool {
        let cib = self.replica.typed();
        let state = cib.status.node(&node.to_string());
        let shown = state.and_then(|state| state.history.iter().find(|shown| *shown.id == *resource));
        shown.is_some_and(|shown| {
            ResourceHistory::read(shown).is_none_or(|history| !history.has_ended(resource))
        })
    }

    /// Without a history the stop would be in no plan, and nothing would wait for it: not what it needs, and not the services
    /// of a guest that it ends.
    pub fn is_being_stopped(&self, node: &AnyNode, resource: &str) -> bool {
        self.replica
            .history()
            .pending(node, resource)
            .any(|(_, operation)| operation.entry.operation == Op::Stop)
    }

    /// Whether the next plan looks for a resource on a node of which nothing is known (rule 3.8.2); where a rule decides
    /// about that, it may.
    pub fn is_looked_for(&self, resource: &str, node: &str, now: Now) -> bool {
        let plain = base_name(resource);
        let contains = |id: &str| self.replica.executor_ids(id).iter().any(|one| one == plain);
        let configuration = &self.replica.configured().configuration;
        let means = |id: &str| {
            let tag = configuration.tags.iter().find(|tag| *tag.id == *id);
            contains(id) || tag.is_some_and(|tag| tag.members.iter().any(|member| contains(member)))
        };
        let mut is_listed = None;
        for constraint in &configuration.constraints {
            let Constraint::Location(location) = constraint else { continue };
            let is_here = location.node.as_deref().is_none_or(|name| NodeName::same(node, name));
            let is_meant = || {
                let members = location.sets.iter().flat_map(|set| &set.members);
                location.rsc_pattern.is_some() || location.rsc.iter().chain(members).any(|id| means(id))
            };
            match location.resource_discovery.as_deref() {
                Some("never") if is_here && is_meant() => return false,
                Some("exclusive") if is_meant() => is_listed = Some(is_here || is_listed == Some(true)),
                _ => {}
            }
        }
        is_listed != Some(false) && self.replica.options(now.local()).enable_startup_probes
    }

    /// Forgets a resource's confirmed history on a node; the caller has that shown. Returns its pending recurring operations.
    pub fn forget_resource(&mut self, node: &AnyNode, resource: &str) -> Vec<InFlightKey> {
        if let Some(all) = self.replica.history_mut().nodes.get_mut(node) {
            all.remove(resource);
        }
        self.history()
            .pending(node, resource)
            .map(|(key, _)| key)
            .filter(|key| key.recurs())
            .cloned()
            .collect()
    }

    /// Forgets what fails on a node, and not what may run there; the caller has that shown.
    pub fn forget_failures_only(&mut self, node: &AnyNode, resource: &str) {
        if let Some(history) = self.replica.history_mut().known_mut(node, resource) {
            history.forget_failures_only(resource);
        }
    }

    /// Forgets the last failure of a resource, if it is of this operation or none is named.
    pub fn clear_last_failure(
        &mut self,
        node: &AnyNode,
        resource: &str,
        operation: Option<&str>,
        interval: u64,
    ) {
        let slot = crate::history::slot(resource, "last_failure");
        let is_meant = |entry: &Entry| {
            operation
                .is_none_or(|operation| entry.operation == operation.into() && entry.interval == interval)
        };
        let history = self.replica.history_mut().known_mut(node, resource);
        if let Some(history) = history.filter(|it| it.entries.get(&slot).is_some_and(|one| is_meant(one))) {
            history.entries.remove(&slot);
            self.show_history(node, resource);
        }
    }
}
