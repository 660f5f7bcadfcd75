//! What the cluster waits for, and what ends that (`docs/fencing/guarantees.md`). Every reader prints this one list.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{NodeName, Op, Unproven};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wait {
    pub kind: WaitKind,
    /// The nodes that it is about.
    pub nodes: Vec<NodeName>,
    /// What is awaited, and why.
    pub text: String,
    /// The operations that wait, each with its resource. Empty if it holds up all recovery.
    pub blocked: Vec<(Op, String)>,
    /// Epoch seconds.
    pub since: Option<i64>,
    /// When the cluster takes the next step at the latest, in epoch seconds.
    pub deadline: Option<i64>,
    /// Each of them is enough. There is at least one.
    pub remedies: Vec<Remedy>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WaitKind {
    /// For members that have not answered.
    JoinRound,
    SilentDc,
    /// For nodes that may still be starting or restarting.
    NodeStart,
    Fencing,
    Connection,
    /// For a probe or stop that proves a resource absent.
    Proof,
    Operation,
    Backoff,

    Quorum,
    /// A host runs Corosync without the daemon.
    PendingNode,
    FencingFailed,
    /// It is not done, because it would lose quorum.
    FencingWithheld,
    /// A node has left while the resource may have been running there.
    LeftNode,
    /// The cluster may neither reach nor fence a host.
    UnmanagedNode,
    /// Neither a probe nor a stop has proved the resource absent.
    ProofFailed,
    /// A recovery needs the stop of a resource that is unmanaged or blocked.
    BlockedStop,
    /// An agent's attribute aborts one transition after another.
    AgentLoop,
    /// A move would undo the last one.
    HeldMove,
}

impl WaitKind {
    /// Whether the cluster takes the next step without an administrator.
    #[must_use]
    pub fn ends_by_itself(self) -> bool {
        self < WaitKind::Quorum
    }

    /// Whether a service stays down, or recovery is held up, until an administrator acts. A held move harms nothing.
    #[must_use]
    pub fn needs_administrator(self) -> bool {
        !self.ends_by_itself() && self != WaitKind::HeldMove
    }

    /// As in JSON.
    #[must_use]
    pub fn name(self) -> String {
        serde_json::to_value(self).ok().and_then(|it| it.as_str().map(str::to_owned)).unwrap_or_default()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remedy {
    /// On all of these nodes.
    StartCluster(Vec<NodeName>),
    /// Switch the host off, and say so.
    Confirm(NodeName),
    RestartDaemon(NodeName),
    RepairFencing(NodeName),
    RepairUnfencing(NodeName),
    /// Make the agent work on that node, and clean up.
    RepairAgent {
        resource: String,
        node: NodeName,
    },
    /// End the maintenance of a node, or have its connection managed.
    Manage(NodeName),
    /// End whatever keeps the cluster from stopping this resource.
    ManageResource(String),
    Fence(NodeName),
    /// Repair the agent of one of these resources, and leave them alone until then.
    EndLoop {
        attribute: String,
        resources: Vec<String>,
    },
    Stickiness(String),
    /// A cleanup is new input, which releases a held move.
    Release(String),
    /// Nothing is wrong yet.
    Follow,
}

/// What only the DC knows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Published {
    pub waits: Vec<Wait>,
    pub refusals: Vec<Unproven>,
}

impl Wait {
    /// One about a single node.
    pub(crate) fn new(kind: WaitKind, node: &NodeName, text: String, remedies: Vec<Remedy>) -> Wait {
        Wait {
            kind,
            nodes: vec![node.clone()],
            text,
            blocked: Vec::new(),
            since: None,
            deadline: None,
            remedies,
        }
    }

    pub(crate) fn blocking(mut self, operation: Op, resource: &str) -> Wait {
        self.blocked.push((operation, resource.to_owned()));
        self
    }

    /// The same wait for several resources is listed once.
    pub(crate) fn add_to(self, all: &mut Vec<Wait>) {
        let Some(known) = all.iter_mut().find(|it| it.is_same(&self)) else { return all.push(self) };
        let new = Vec::from_iter(self.blocked.into_iter().filter(|it| !known.blocked.contains(it)));
        known.blocked.extend(new);
    }

    pub(crate) fn is_same(&self, other: &Wait) -> bool {
        (self.kind, &self.nodes, &self.remedies) == (other.kind, &other.nodes, &other.remedies)
    }

    /// All remedies in one sentence.
    #[must_use]
    pub fn advice(&self) -> String {
        Vec::from_iter(self.remedies.iter().map(Remedy::to_string)).join("; or ")
    }
}

impl Remedy {
    /// The command that ends the wait, after what its text asks for.
    #[must_use]
    pub fn command(&self) -> String {
        match self {
            Remedy::StartCluster(nodes) => format!("pcs cluster start {}", names(nodes, " ")),
            Remedy::Confirm(node) => format!("pcs stonith confirm {node}"),
            // a new supervisor would keep the daemon, and a supervisor that hangs would start no new one
            Remedy::RestartDaemon(_) => {
                "kill -KILL $(cat /run/systole/daemon.pid) $(systemctl show -P MainPID pacemaker)".to_owned()
            }
            Remedy::RepairFencing(node) | Remedy::Fence(node) => format!("pcs stonith fence {node}"),
            Remedy::RepairUnfencing(node) => format!("stonith_admin --unfence {node}"),
            Remedy::Release(resource) => format!("pcs resource cleanup {resource}"),
            Remedy::RepairAgent { resource, node } => format!("pcs resource refresh {resource} node={node}"),
            Remedy::EndLoop { resources, .. } => format!("pcs resource unmanage {}", resources.join(" ")),
            Remedy::ManageResource(resource) => format!("systole why {resource}"),
            Remedy::Manage(node) => format!("systole why {node}"),
            Remedy::Stickiness(resource) => {
                format!("pcs resource meta {resource} resource-stickiness=INFINITY")
            }
            Remedy::Follow => cluster_types::FOLLOW.to_owned(),
        }
    }
}

impl fmt::Display for Remedy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let command = self.command();
        match self {
            Remedy::StartCluster(nodes) => {
                write!(f, "bring {} back: repair the network, or run '{command}'", names(nodes, " and "))
            }
            Remedy::Confirm(node) => {
                write!(f, "switch {node} off, keep it off until this is over, and run '{command}'")
            }
            Remedy::RestartDaemon(node) => write!(f, "restart the daemon with '{command}' on {node}"),
            Remedy::RepairFencing(node) | Remedy::RepairUnfencing(node) => {
                write!(f, "repair the fence device of {node}, and run '{command}'")
            }
            Remedy::Release(resource) => write!(f, "let {resource} move now ('{command}')"),
            Remedy::RepairAgent { resource, node } => {
                write!(
                    f,
                    "make the agent of {resource} work on {node}, stop the service there, and run '{command}'"
                )
            }
            Remedy::EndLoop { attribute, .. } if scheduler::resource_of_attribute(attribute).is_some() => {
                write!(f, "have the agent keep {attribute} unchanged; until then, '{command}' ends the loop")
            }
            Remedy::EndLoop { attribute, .. } => write!(
                f,
                "have the agent keep {attribute} unchanged, or private ('attrd_updater -p'); until then, '{command}' ends the loop"
            ),
            Remedy::Manage(node) => {
                write!(
                    f,
                    "end the maintenance of {node}, and have its connection managed ('{command}' shows the setting)"
                )
            }
            Remedy::ManageResource(resource) => {
                write!(f, "let the cluster manage {resource} again ('{command}' shows the setting)")
            }
            Remedy::Fence(node) => write!(f, "fence {node}, which stops all its services ('{command}')"),
            Remedy::Stickiness(resource) => write!(f, "keep {resource} where it is for good ('{command}')"),
            Remedy::Follow => write!(f, "the cluster goes on by itself; '{command}' shows its steps"),
        }
    }
}

pub(crate) fn names(nodes: &[NodeName], separator: &str) -> String {
    Vec::from_iter(nodes.iter().map(NodeName::to_string)).join(separator)
}
