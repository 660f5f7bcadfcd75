//! Who is in the cluster right now, as the messaging layer tells it. Quorum is used as told, never computed.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The messaging layer's number of a node (32 bits, not zero); its decimal form is the node's id in the CIB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u32);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A node of any kind: where an operation takes place and whose history it enters, whoever carries it out.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AnyNode {
    Cluster(NodeId),
    /// A remote, guest or bundle node by its id in the CIB, which is its name too.
    Remote(String),
}

impl AnyNode {
    /// The node with this id in the CIB.
    #[must_use]
    pub fn from_id(id: &str) -> AnyNode {
        let number = id.parse().map(NodeId).ok().filter(|number| number.to_string() == id);
        number.map_or_else(|| AnyNode::Remote(id.to_owned()), AnyNode::Cluster)
    }
}

impl From<NodeId> for AnyNode {
    fn from(id: NodeId) -> AnyNode {
        AnyNode::Cluster(id)
    }
}

/// Its id in the CIB.
impl fmt::Display for AnyNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AnyNode::Cluster(id) => id.fmt(f),
            AnyNode::Remote(id) => f.write_str(id),
        }
    }
}

/// Names a view: equal at all members that moved into it together, never used twice by one of them.
/// (Embedded bus: its counter. Corosync: hash of the ring id and the group's sorted (node, process) pairs.)
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ViewId(pub u64);

/// A membership view (rule 4.20.1): delivered in order with the messages, and the same to all that move together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    pub id: ViewId,
    /// Hosts that the messaging layer counts as members ("cluster member"), ascending.
    pub hosts: Vec<NodeId>,
    /// Those whose cluster manager takes part ("manager online"), ascending; a subset of `hosts`.
    pub members: Vec<NodeId>,
    pub quorate: bool,
    /// Names the membership of hosts: it stays the same while only daemons come and go. 0 if the messaging layer has no name.
    #[serde(default, skip_serializing_if = "is_unnamed")]
    pub ring: u64,
}

fn is_unnamed(ring: &u64) -> bool {
    *ring == 0
}

/// The warning for a change that removes the entries of these members.
#[must_use]
pub fn restored_members(names: &[String]) -> String {
    format!(
        "the entry of a running node cannot be removed, and is created again: {}. Stop the cluster there first",
        names.join(", ")
    )
}
