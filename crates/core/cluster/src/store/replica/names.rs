//! Looks up the nodes and resources of the configuration by name.

use std::collections::{BTreeMap, BTreeSet};

use cib::config::{NodeKind, Resource, ResourceKind};
use cib::text::Text;

use super::Replica;
use crate::NodeName;

/// What the configuration names, whatever the time is.
#[derive(Clone, Debug)]
pub(super) struct Names {
    /// Id, name and whether it is a cluster node, of each node of the configuration.
    nodes: Vec<(String, NodeName, bool)>,
    /// The executor's names of each resource that is no primitive, and of those in it.
    executor_ids: BTreeMap<String, Vec<String>>,
    primitives: BTreeSet<String>,
}

impl Replica {
    /// Ids and names of the cluster nodes in the configuration.
    #[must_use]
    pub fn cluster_nodes(&self) -> Vec<(String, NodeName)> {
        let nodes = &self.names().nodes;
        nodes
            .iter()
            .filter(|(_, _, member)| *member)
            .map(|(id, name, _)| (id.clone(), name.clone()))
            .collect()
    }

    /// Ids and names of all nodes in the configuration, remote ones that only a resource makes included.
    #[must_use]
    pub fn all_nodes(&self) -> Vec<(String, NodeName)> {
        self.names().nodes.iter().map(|(id, name, _)| (id.clone(), name.clone())).collect()
    }

    /// The id and the configured spelling of one of those, by its name.
    #[must_use]
    pub fn node_named(&self, name: &str) -> Option<(String, NodeName)> {
        let (id, known, _) = self.names().nodes.iter().find(|(_, known, _)| known == name)?;
        Some((id.clone(), known.clone()))
    }

    /// The id of one of those, by its name.
    #[must_use]
    pub fn node_id(&self, name: &str) -> Option<&str> {
        let mut nodes = self.names().nodes.iter();
        nodes.find(|(_, known, _)| known == name).map(|(id, _, _)| id.as_str())
    }

    /// Whether the node is configured as a remote one.
    #[must_use]
    pub fn is_remote(&self, id: &str) -> bool {
        self.names().nodes.iter().any(|(known, _, member)| known == id && !member)
    }

    /// The executor's names of all primitives in a resource (itself, or what a collective contains).
    #[must_use]
    pub fn executor_ids(&self, id: &str) -> Vec<String> {
        self.names().executor_ids.get(id).cloned().unwrap_or_else(|| vec![id.to_owned()])
    }

    /// Whether the executor's name is that of a primitive, or of an instance of one, that the configuration has.
    #[must_use]
    pub fn is_configured(&self, name: &str) -> bool {
        self.names().primitives.contains(cib::base_name(name))
    }

    /// Whether it is the id of a configured resource of any kind.
    pub(super) fn is_resource(&self, id: &str) -> bool {
        self.is_configured(id) || self.names().executor_ids.contains_key(id)
    }

    fn names(&self) -> &Names {
        self.names.get_or_init(|| {
            let typed = self.configured();
            let entries = typed.configuration.nodes.iter().map(|node| {
                let name = node.uname.as_deref().unwrap_or(&node.id).into();
                (node.id.to_string(), name, node.kind == NodeKind::Member)
            });
            let mut nodes: Vec<(String, NodeName, bool)> = entries.collect();
            for name in typed.configuration.resources.iter().flat_map(remote_nodes) {
                if !nodes.iter().any(|(_, known, _)| *known == name) {
                    nodes.push((name.clone(), name.into(), false));
                }
            }
            let mut executor_ids = BTreeMap::new();
            let resources = typed.configuration.resources.iter();
            let primitives = resources.flat_map(|one| note_executor_ids(one, &mut executor_ids)).collect();
            Names { nodes, executor_ids, primitives }
        })
    }
}

/// Names of the remote, guest and bundle nodes that a resource makes (rule 4.70.1).
fn remote_nodes(resource: &Resource) -> Vec<String> {
    match &resource.kind {
        ResourceKind::Primitive(primitive) => {
            let is = |text: &Option<Text>, word: &str| {
                text.as_deref().is_some_and(|text| text.eq_ignore_ascii_case(word))
            };
            let is_connection = is(&primitive.class, "ocf")
                && is(&primitive.provider, "pacemaker")
                && is(&primitive.agent_type, "remote");
            let pairs = resource.meta.iter().flat_map(|block| &block.pairs);
            let guest = pairs.rev().find(|pair| *pair.name == *"remote-node").map(|pair| &*pair.value);
            let name = if is_connection { Some(&*resource.id) } else { guest };
            name.map(str::to_owned).into_iter().collect()
        }
        ResourceKind::Group(members) => members.iter().flat_map(remote_nodes).collect(),
        ResourceKind::Bundle(bundle) if bundle.primitive.is_some() => {
            let replicas = bundle
                .container
                .as_ref()
                .map_or(0, |container| container.replicas.min(scheduler::state::MOST_REPLICAS));
            (0..replicas).map(|number| format!("{}-{number}", resource.id)).collect()
        }
        _ => Vec::new(),
    }
}

/// Notes the names for the resource and all in it; gives those of the resource.
fn note_executor_ids(resource: &Resource, ids: &mut BTreeMap<String, Vec<String>>) -> Vec<String> {
    let inner: Vec<&Resource> = match &resource.kind {
        ResourceKind::Primitive(_) | ResourceKind::Clone(None) => return vec![resource.id.to_string()],
        ResourceKind::Group(members) => members.iter().collect(),
        ResourceKind::Clone(Some(inner)) => vec![inner],
        ResourceKind::Bundle(bundle) => bundle.primitive.iter().collect(),
    };
    let primitives: Vec<String> = inner.into_iter().flat_map(|one| note_executor_ids(one, ids)).collect();
    let own = std::iter::once(resource.id.to_string());
    ids.insert(resource.id.to_string(), own.chain(primitives.iter().cloned()).collect());
    primitives
}
