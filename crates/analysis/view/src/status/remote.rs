//! Where remote, guest and bundle nodes really are.

use std::fmt;

use scheduler::model::{Model, NodeId, ResourceId};
use scheduler::state;

use super::Status;

/// How the cluster reaches a node that is not a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Whereabouts {
    /// The virtual machine or container that it runs in; none for a remote node.
    pub launcher: Option<String>,
    /// The node that runs the launcher.
    pub host: Option<String>,
    /// The cluster node that holds the connection.
    pub connection: Option<String>,
}

impl Whereabouts {
    /// None for a cluster node. `place` says where a resource is active.
    pub(crate) fn of(
        model: &Model,
        node: NodeId,
        place: impl Fn(ResourceId) -> Option<NodeId>,
    ) -> Option<Whereabouts> {
        let name = |resource| place(resource).map(|node| model.nodes[node].name.to_string());
        let connection = name(model.nodes[node].connection?);
        let launcher = state::launcher_of_node(model, node);
        let host = launcher.and_then(name);
        Some(Whereabouts {
            launcher: launcher.map(|it| model.resources[it].id.to_string()),
            host,
            connection,
        })
    }
}

impl fmt::Display for Whereabouts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.launcher, &self.host) {
            (Some(launcher), Some(host)) => write!(f, "inside {launcher} on {host}")?,
            (Some(launcher), None) => write!(f, "inside {launcher}, which is stopped")?,
            (None, _) => f.write_str("a remote host")?,
        }
        match &self.connection {
            Some(node) => write!(f, ", connected through {node}"),
            None => f.write_str(", not connected"),
        }
    }
}

/// One line for each node that is not a member: where it is and what it runs.
pub fn lines(status: &Status) -> Vec<String> {
    let line = |node: &super::NodeStatus| {
        let runs = if node.running.is_empty() {
            String::new()
        } else {
            format!("; runs {}", node.running.join(", "))
        };
        Some(format!("{}: {}{runs}", node.name, node.whereabouts.as_ref()?))
    };
    status.nodes.iter().filter_map(line).collect()
}
