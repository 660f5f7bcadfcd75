//! Settings of nodes that last.

use xml::NodeId;

use crate::{Configuration, Note, Pair, Refusal, Review, maintenance};

impl Configuration {
    /// Names of the remote and guest nodes that resources make.
    pub fn remote_node_names(&self) -> Vec<String> {
        let name = |resource| match (self.attribute(resource, "provider"), self.attribute(resource, "type")) {
            ("pacemaker", "remote") => Some(self.id(resource).to_owned()),
            _ => self.meta(resource, "remote-node"),
        };
        self.resources().into_iter().filter_map(name).collect()
    }

    /// Names of the nodes of all kinds. Remote and guest nodes are listed in `nodes` only once they have a setting.
    pub fn all_node_names(&self) -> Vec<String> {
        let unlisted = self.remote_node_names().into_iter().filter(|name| self.node(name).is_none());
        self.node_names().into_iter().chain(unlisted).collect()
    }

    /// Whether there is a node of any kind with this name.
    pub fn has_node(&self, name: &str) -> bool {
        self.node(name).is_some() || self.remote_node_names().iter().any(|known| known == name)
    }

    /// The element of a node, made if it is a remote or guest node that has none yet.
    pub fn node_or_new(&mut self, name: &str) -> Option<NodeId> {
        if self.node(name).is_none() && self.has_node(name) {
            let nodes = self.section_or_new("nodes");
            self.append(nodes, "node", &[("id", name), ("uname", name), ("type", "remote")]);
        }
        self.node(name)
    }
}

/// The element of a node.
///
/// # Errors
/// No such node is configured.
pub(crate) fn node(
    configuration: &mut Configuration,
    name: &str,
    review: &mut Review,
) -> Result<NodeId, Refusal> {
    configuration.node_or_new(name).ok_or_else(|| review.refuse(Note::NoSuchNode { node: name.to_owned() }))
}

pub(crate) fn set_attributes(
    configuration: &mut Configuration,
    name: &str,
    values: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let node = node(configuration, name, review)?;
    if values.iter().any(|(name, value)| name == "maintenance" && value.is_empty()) {
        // also where it was given a reason and an end
        maintenance::end_of(configuration, node);
    }
    let id = format!("nodes-{}", configuration.id(node));
    configuration.set_values(node, "instance_attributes", &id, values);
    Ok(())
}
