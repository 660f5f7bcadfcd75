//! What clients may ask of a node, and what it answers.

pub use cib::RefusalCode;
pub use cluster_types::operation::PendingOperation;
use serde::{Deserialize, Serialize};

use crate::checks::{Action, CheckReply, CheckRequest};
use crate::event::Asker;
use crate::fencing::{FenceRecord, RegisteredDevice, RegistryChange};
use crate::membership::{NodeId, View};
use crate::{FenceAction, NodeName};

/// The kinds of change (rule 4.23.2 and the options of `cibadmin`).
pub use cib::Edit;

/// The driver's number of a client request; it comes back in [`crate::Output::Reply`], exactly once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// Who asks: written as `update-client` and `update-user`, and used for access control.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Client {
    /// The tool or daemon, for example `cibadmin`.
    pub program: String,
    /// The user's name if known.
    pub user: Option<String>,
    /// Names of the user's system groups, which may have access control lists of their own.
    #[serde(default)]
    pub groups: Vec<String>,
    /// The user is subject to access control lists (neither root nor the cluster's own user).
    pub restricted: bool,
    /// Who was logged in, if that is somebody else and the program may do everything anyway.
    #[serde(default)]
    pub login: Option<String>,
    /// The whole command, for the history.
    #[serde(default)]
    pub command: Option<String>,
    /// The agent that runs the program, such as "the agent of db".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent: Option<String>,
    /// The same for all writes of one run of a command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invocation: Option<String>,
}

impl Client {
    /// The cluster itself.
    #[must_use]
    pub fn of_cluster() -> Client {
        Client { program: "systole".to_owned(), ..Client::default() }
    }

    /// As whom the journal names it, when it asks on this node.
    #[must_use]
    pub fn at(&self, node: &str) -> Asker {
        Asker { user: self.user.clone(), program: self.program.clone(), origin: node.to_owned() }
    }
}

/// A request of a client. What it takes to make one is in [`crate::rights`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Read the local replica.
    Query(CibQuery),
    /// Change the CIB on all nodes.
    Change(CibChange),
    /// Set, delete or dampen a transient node attribute (rule 4.27); answered when it has been
    /// applied here, at its place in the order of all (rule 4.27.8).
    UpdateAttribute(AttributeUpdate),
    /// Read transient attributes from memory, private ones included (rule 4.26.4).
    QueryAttribute {
        name: Option<String>,
        node: Option<String>,
    },
    /// The same for one attribute. If it is or was in use, a node without a value has an empty one.
    QueryWithUnset {
        name: String,
        node: Option<String>,
    },
    /// Forget failures and history so that resources are probed again (rules 4.36.1 and, with
    /// `only_failed` false, 4.36.2).
    Cleanup {
        resource: Option<String>,
        node: Option<String>,
        operation: Option<String>,
        interval: Option<u64>,
        only_failed: bool,
    },
    /// Pretend that a resource failed (rule 4.36.3).
    FailResource {
        resource: String,
        node: String,
    },
    /// Set or clear the permanent (or, `until_restart`, transient) attribute `standby` of a node.
    Standby {
        node: String,
        on: bool,
        until_restart: bool,
    },
    /// Set or clear the attribute `maintenance` of a node; without one the property `maintenance-mode`.
    Maintenance {
        node: Option<String>,
        on: bool,
    },
    /// Grant, revoke or put in standby a ticket.
    Ticket {
        ticket: String,
        granted: Option<bool>,
        standby: Option<bool>,
    },
    /// Fence a node (rule 4.50.1); answered when done.
    Fence(FenceRequest),
    /// A human says that the node is down (rule 4.63).
    ConfirmFenced {
        target: String,
    },
    /// Forget finished fencing operations of a target (all without one).
    ForgetFencing {
        target: Option<String>,
    },
    /// Register a fence device or level with this node only, or forget one (rule 4.50.2).
    Register(RegistryChange),
    /// Forget a node that is down (rule 4.24.5).
    RemoveNode {
        name: String,
    },
    /// Stop this node's resources and end its part in the cluster; `now`: at once, resources running or not.
    Shutdown {
        now: bool,
    },
    /// What this node knows of itself and the cluster.
    Status,
    /// The history of the configuration after the change with this number.
    Changes {
        after: u64,
    },
    /// Answered when the cluster has nothing to do and nothing under way (at once if so now).
    WaitSettled,
    /// Answered when the daemon of a cluster node has replied to a new message, or after `timeout` milliseconds.
    Ping {
        node: String,
        timeout: u64,
    },
    Checks(CheckRequest),
}

impl Request {
    /// Whether it becomes a command in total order, which all members check and carry out alike.
    #[must_use]
    pub fn is_for_all(&self) -> bool {
        match self {
            Request::Change(_)
            | Request::UpdateAttribute(_)
            | Request::Cleanup { .. }
            | Request::FailResource { .. }
            | Request::Standby { .. }
            | Request::Maintenance { .. }
            | Request::Ticket { .. }
            | Request::ForgetFencing { .. }
            | Request::RemoveNode { .. } => true,
            Request::Query(_)
            | Request::QueryAttribute { .. }
            | Request::QueryWithUnset { .. }
            | Request::Fence(_)
            | Request::ConfirmFenced { .. }
            | Request::Register(_)
            | Request::Shutdown { .. }
            | Request::Status
            | Request::Changes { .. }
            | Request::Checks(_)
            | Request::Ping { .. }
            | Request::WaitSettled => false,
        }
    }

    /// Whether asking twice has the same effect as asking once.
    #[must_use]
    pub fn is_repeatable(&self) -> bool {
        match self {
            Request::UpdateAttribute(update) => {
                !matches!(&update.action, AttributeAction::Set(value) if value.contains("++") || value.contains("+="))
            }
            Request::Query(_)
            | Request::QueryAttribute { .. }
            | Request::QueryWithUnset { .. }
            | Request::Status
            | Request::Changes { .. }
            | Request::Ping { .. }
            | Request::WaitSettled => true,
            Request::Checks(request) => {
                !matches!(request, CheckRequest::Order { .. } | CheckRequest::Validate(_))
            }
            _ => false,
        }
    }

    /// What is asked for, for the journal; nothing if it is no news, or if the event that follows names who asked.
    #[must_use]
    pub fn words(&self) -> Option<String> {
        let on = |node: &Option<String>| node.as_ref().map(|node| format!(" on {node}")).unwrap_or_default();
        let of = |name: &Option<String>, all: &str| name.clone().unwrap_or_else(|| all.to_owned());
        let end = |on: bool| if on { "" } else { "the end of " };
        Some(match self {
            Request::Cleanup { resource, node, only_failed, .. } => {
                let what = if *only_failed { "cleanup" } else { "refresh" };
                format!("{what} of {}{}", of(resource, "all resources"), on(node))
            }
            Request::FailResource { resource, node } => format!("a failure of {resource} on {node}"),
            Request::Standby { node, on, .. } => format!("{}standby of {node}", end(*on)),
            Request::Maintenance { node, on } => {
                format!("{}maintenance of {}", end(*on), of(node, "the cluster"))
            }
            Request::Ticket { ticket, granted, standby } => {
                let change = match (granted, standby) {
                    (Some(true), _) => "grant",
                    (Some(false), _) => "revocation",
                    (None, Some(true)) => "standby",
                    (None, _) => "activation",
                };
                format!("{change} of ticket {ticket}")
            }
            Request::ConfirmFenced { target } => format!("confirmation that {target} is down"),
            Request::ForgetFencing { target } => {
                format!("cleanup of the fencing history of {}", of(target, "all nodes"))
            }
            Request::Register(_) => "a change of the fence devices registered with this node".to_owned(),
            Request::RemoveNode { name } => format!("removal of {name}"),
            Request::Shutdown { now: true } => "immediate shutdown of this node".to_owned(),
            Request::Shutdown { now: false } => "shutdown of this node".to_owned(),
            Request::Checks(CheckRequest::Order { action, subjects }) => {
                let what = match action {
                    Action::Passive => return None,
                    Action::Service => "a trial of a service check",
                    Action::Agents => "verification",
                    Action::Clear => "clearing of the past findings",
                    Action::Alerts => "a test of the alert",
                };
                format!(
                    "{what} of {}",
                    if subjects.is_empty() { "all".to_owned() } else { subjects.join(", ") }
                )
            }
            Request::Change(_)
            | Request::Checks(_)
            | Request::UpdateAttribute(_)
            | Request::Fence(_)
            | Request::Query(_)
            | Request::QueryAttribute { .. }
            | Request::QueryWithUnset { .. }
            | Request::Status
            | Request::Changes { .. }
            | Request::Ping { .. }
            | Request::WaitSettled => return None,
        })
    }
}

/// Which part of the CIB is wanted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CibQuery {
    /// A section (`configuration`, `nodes`, `resources`, `constraints`, `crm_config`, `status`, …).
    pub scope: Option<String>,
    pub xpath: Option<String>,
    /// With `xpath`: only the paths of what matches.
    pub paths_only: bool,
    /// Leave out the children of what matches.
    pub no_children: bool,
}

/// A change of the CIB. Answered after the local replica has applied it (rules 4.23.1 and 5c.9.6).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CibChange {
    pub operation: Edit,
    /// Apply to a copy and answer what would be, but change nothing.
    pub dry_run: bool,
}

/// What an attribute update does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributeAction {
    /// Set the value (`value++` and `value+=N` are expanded, rule 4.27.6).
    Set(String),
    Delete,
    /// Only change the dampening.
    Dampening,
    /// Write everything again now.
    Refresh,
}

/// A change of a transient node attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeUpdate {
    /// Exact name; with `pattern` an expression over existing names.
    pub name: String,
    pub pattern: bool,
    pub action: AttributeAction,
    /// The node; default the local one.
    pub node: Option<String>,
    /// Milliseconds to collect further changes before the CIB is written; `None` keeps what is set.
    pub dampening: Option<u64>,
    /// Never written to the CIB.
    pub private: bool,
    /// Block id instead of `status-NODEID`.
    pub set_id: Option<String>,
    /// Write as a utilization attribute.
    pub utilization: bool,
    /// Keep the value even if the node is not known yet (rule 4.27.2).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_unknown_node: bool,
}

impl AttributeUpdate {
    /// Set `name` of `node` to `value`, written at once.
    #[must_use]
    pub fn set(node: &str, name: &str, value: &str) -> AttributeUpdate {
        AttributeUpdate {
            name: name.to_owned(),
            pattern: false,
            action: AttributeAction::Set(value.to_owned()),
            node: Some(node.to_owned()),
            dampening: None,
            private: false,
            set_id: None,
            utilization: false,
            allow_unknown_node: false,
        }
    }

    /// Delete `name` of `node`.
    #[must_use]
    pub fn delete(node: &str, name: &str) -> AttributeUpdate {
        AttributeUpdate { action: AttributeAction::Delete, ..AttributeUpdate::set(node, name, "") }
    }
}

/// A request for fencing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FenceRequest {
    pub target: NodeName,
    pub action: FenceAction,
    /// Milliseconds.
    pub timeout: u64,
    /// Milliseconds to wait before the first device; `None`: no delays at all, the devices' own included.
    pub delay: Option<u64>,
    /// Seconds: a success of the same action this young counts (rule 4.50.5).
    pub tolerance: u64,
    /// Who asks, for the record.
    pub client: String,
}

impl FenceRequest {
    /// Whether it makes the target go down.
    #[must_use]
    pub fn takes_down(&self) -> bool {
        self.action.takes_down()
    }
}

/// What a problem in a [`NodeStatus`] is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProblemSubject {
    /// The problem, as in `problems`.
    pub text: String,
    /// The node that it is about.
    pub node: String,
    /// The resources that fail there, or may still run there.
    pub resources: Vec<String>,
    /// Those of them that would be one copy too many, because they were started elsewhere.
    pub second_copies: Vec<String>,
}

/// The answer to a request.
#[allow(clippy::large_enum_variant, reason = "a handful are alive at a time")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// Done; nothing more to say.
    Done,
    /// XML of what was asked for (a query; a dry run's result).
    Xml(String),
    /// A change was applied; the version it led to (`admin_epoch.epoch.num_updates`).
    Changed {
        version: String,
        configuration: bool,
        /// What the change brought that is probably a mistake, with the right name if one is near.
        warnings: Vec<String>,
    },
    Attributes(Vec<AttributeValue>),
    Status(Box<NodeStatus>),
    Changes(Vec<crate::changes::ConfigurationChange>),
    /// Fencing ended well; by whom.
    Fenced(FenceRecord),
    Checks(CheckReply),
    Refused(Refusal),
}

/// A value of a transient attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeValue {
    pub name: String,
    pub node: String,
    pub value: String,
}

/// A request that was not carried out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    pub code: RefusalCode,
    /// What is wrong, where, and what to do about it.
    pub message: String,
}

/// Where a node is in its life (rule 4.41).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// No view yet.
    Starting,
    /// A join round is under way.
    Joining,
    /// In the cluster.
    Joined,
    /// Leaving: resources are being stopped.
    ShuttingDown,
    /// Gone (left or failed): every further input is ignored.
    Ended,
}

/// What a node knows of itself and the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeStatus {
    pub id: NodeId,
    pub name: String,
    pub phase: Phase,
    pub view: View,
    /// Name of the DC, if there is one.
    pub dc: Option<String>,
    pub feature_set: String,
    /// Version of the local replica.
    pub cib_version: String,
    pub peers: Vec<PeerStatus>,
    /// Under way, on the DC only.
    pub transition: Option<TransitionStatus>,
    /// The last plan has been carried out and nothing has happened since (known on every node).
    pub settled: bool,
    pub fencing: Vec<FenceRecord>,
    /// Fence devices that were registered with this node (rule 4.50.2).
    pub registered: Vec<RegisteredDevice>,
    /// None on a messaging layer without a ring.
    pub failover: Option<crate::failover::FailoverStatus>,
    /// Operations running here: (resource, action, milliseconds since the start).
    pub running: Vec<RunningOperation>,
    /// Recurring monitors scheduled here.
    pub recurring: usize,
    /// What goes wrong in the cluster all the time, a sentence each.
    pub problems: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problem_subjects: Vec<ProblemSubject>,
    /// Each node and resource whose additional probe has failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unprobed: Vec<(crate::NodeName, String)>,
    /// Operations that the interlock refuses.
    #[serde(default)]
    pub refusals: Vec<crate::Unproven>,
    #[serde(default)]
    pub fencing_loops: Vec<crate::fencing::loops::FencingLoop>,
    /// The operations on any node that related resources wait for.
    #[serde(default)]
    pub pending: Vec<PendingOperation>,
    #[serde(default)]
    pub waits: Vec<crate::Wait>,
}

/// A node as another sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerStatus {
    pub id: NodeId,
    pub name: String,
    /// The messaging layer counts the host.
    pub member: bool,
    /// Its cluster manager takes part.
    pub online: bool,
    /// The DC has accepted it.
    pub joined: bool,
    /// The latest known incarnation of its daemon.
    pub incarnation: Option<String>,
    pub feature_set: Option<String>,
    /// Why its manager, which is there, takes no part.
    pub problem: Option<String>,
}

/// A transition that is being carried out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransitionStatus {
    pub id: u64,
    pub actions: usize,
    pub done: usize,
    pub in_flight: Vec<String>,
    /// Re-planning is due.
    pub aborted: Option<String>,
}

/// An operation that runs on this node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningOperation {
    pub resource: String,
    pub action: String,
    pub interval: u64,
    /// Milliseconds since it was handed to the driver.
    pub since: u64,
}

pub(crate) fn refused(code: RefusalCode, message: String) -> Reply {
    Reply::Refused(Refusal { code, message })
}

pub(crate) fn unknown_node(node: &str) -> Refusal {
    Refusal { code: RefusalCode::NotFound, message: format!("unknown node {node}") }
}
