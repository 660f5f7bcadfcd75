//! Reasons to make a new plan.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::event::{Cause, CauseKind};
use crate::{NodeName, Op, Scope};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trigger {
    /// Each set that finishes is followed by another plan (rule 4.33.5).
    Sequel,
    MembershipChanged,
    ConfigurationChanged,
    CibChanged,
    AttributesWritten,
    ContainerStopped {
        resource: String,
    },
    Recheck,
    MonitorCancelled {
        resource: String,
    },
    ActionTimedOut,
    QuorumGained,
    QuorumLost,
    CleanedUp,
    RemoteRemoved,
    Reprobe,
    ShutdownRequested(NodeName),
    NodeRemoved(NodeName),
    AttributesLost(NodeName),
    Connected(NodeName),
    Disconnected(NodeName),
    NoFenceDevice(NodeName),
    Fenced(NodeName),
    UnfencingOutdated(NodeName),
    AttributeChanged {
        name: String,
        node: NodeName,
    },
    FailuresCleared {
        resource: String,
        node: NodeName,
    },
    FencingFailed {
        node: NodeName,
        reason: String,
    },
    MigratedToAbsentNode {
        resource: String,
        node: NodeName,
    },
    MayHaveMigrated {
        resource: String,
    },
    ProofObtained {
        resource: String,
    },
    FoundRunning {
        resource: String,
        node: NodeName,
    },
    OperationFailed {
        operation: Op,
        resource: String,
        node: NodeName,
    },
    ResultChanged {
        operation: Op,
        resource: String,
        node: NodeName,
    },
}

impl Trigger {
    /// The one resource that it concerns, without an instance number. A remote node stands for its connection.
    pub fn resource(&self) -> Option<&str> {
        match self {
            Trigger::ContainerStopped { resource }
            | Trigger::MonitorCancelled { resource }
            | Trigger::FailuresCleared { resource, .. }
            | Trigger::MayHaveMigrated { resource }
            | Trigger::ProofObtained { resource }
            | Trigger::FoundRunning { resource, .. }
            | Trigger::OperationFailed { resource, .. }
            | Trigger::ResultChanged { resource, .. } => Some(cib::base_name(resource)),
            Trigger::Connected(node) | Trigger::Disconnected(node) | Trigger::AttributesLost(node) => {
                Some(node)
            }
            Trigger::AttributeChanged { name, .. } => scheduler::resource_of_attribute(name),
            _ => None,
        }
    }

    /// For the event of a plan. `None` for the cluster's own steps.
    pub fn cause(&self) -> Option<Cause> {
        Some(match self {
            Trigger::MembershipChanged => Cause::new(CauseKind::Membership),
            Trigger::ConfigurationChanged => Cause::new(CauseKind::Configuration),
            Trigger::CibChanged => Cause::new(CauseKind::Status),
            Trigger::AttributesWritten => Cause::new(CauseKind::AttributesWritten),
            Trigger::Recheck => Cause::new(CauseKind::Timer),
            Trigger::QuorumGained => Cause::new(CauseKind::Quorum),
            Trigger::QuorumLost => Cause::new(CauseKind::NoQuorum),
            Trigger::CleanedUp => Cause::new(CauseKind::Cleanup),
            Trigger::ShutdownRequested(node) => Cause::new(CauseKind::Shutdown).on(node),
            Trigger::Connected(node) => Cause::new(CauseKind::Connected).on(node),
            Trigger::Disconnected(node) => Cause::new(CauseKind::Disconnected).on(node),
            Trigger::Fenced(node) => Cause::new(CauseKind::Fenced).on(node),
            Trigger::FencingFailed { node, .. } => Cause::new(CauseKind::FencingFailed).on(node),
            Trigger::AttributeChanged { name, node } => Cause::new(CauseKind::Attribute).on(node).named(name),
            Trigger::FailuresCleared { resource, node } => {
                Cause::new(CauseKind::Cleanup).of(resource).on(node)
            }
            Trigger::FoundRunning { resource, node } => Cause::new(CauseKind::Found).of(resource).on(node),
            Trigger::OperationFailed { operation, resource, node } => {
                Cause::new(CauseKind::Failure).of(resource).on(node).named(operation.as_str())
            }
            _ => return None,
        })
    }

    /// Whether it brings news for the placement. Attributes count when they are written, by their names.
    pub fn is_input(&self) -> bool {
        !matches!(
            self,
            Trigger::Sequel
                | Trigger::Reprobe
                | Trigger::AttributeChanged { .. }
                | Trigger::AttributesWritten
        )
    }

    /// The resources whose transitions it aborts (rule 4.33.2).
    pub fn scope(&self) -> Scope {
        match self {
            Trigger::Sequel | Trigger::Recheck => Scope::NONE,
            // their senders know the resources
            Trigger::AttributeChanged { .. }
            | Trigger::AttributesWritten
            | Trigger::Reprobe
            | Trigger::MembershipChanged => Scope::NONE,
            _ => self.resource().map_or(Scope::All, |resource| Scope::of([resource])),
        }
    }
}

/// The text in [`crate::message::PlanNotice::because`]. Members use it to link a plan to its events, so a rewording loses
/// these links while a cluster runs two releases.
impl fmt::Display for Trigger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Trigger::Sequel => f.write_str("the last transition completed"),
            Trigger::MembershipChanged => f.write_str("the membership changed"),
            Trigger::ConfigurationChanged => f.write_str("the configuration changed"),
            Trigger::CibChanged => f.write_str("the CIB changed"),
            Trigger::AttributesWritten => f.write_str("node attributes were written"),
            Trigger::ContainerStopped { .. } => f.write_str("a container was stopped"),
            Trigger::MonitorCancelled { .. } => f.write_str("an earlier transition cancelled a monitor"),
            Trigger::Recheck => f.write_str("the recheck timer expired"),
            Trigger::ActionTimedOut => f.write_str("an action timed out"),
            Trigger::QuorumGained => f.write_str("quorum was gained"),
            Trigger::QuorumLost => f.write_str("quorum was lost"),
            Trigger::CleanedUp => f.write_str("histories were cleaned up"),
            Trigger::RemoteRemoved => f.write_str("a remote node was removed"),
            Trigger::Reprobe => f.write_str("a service may have migrated during its probe"),
            Trigger::ShutdownRequested(node) => write!(f, "{node} is shutting down"),
            Trigger::NodeRemoved(node) => write!(f, "{node} was removed"),
            Trigger::AttributesLost(node) => write!(f, "the attributes of {node} are gone"),
            Trigger::Connected(node) => write!(f, "{node} was connected"),
            Trigger::Disconnected(node) => write!(f, "{node} was disconnected"),
            Trigger::NoFenceDevice(node) => write!(f, "{node} has no fence device"),
            Trigger::Fenced(node) => write!(f, "{node} was fenced"),
            Trigger::UnfencingOutdated(node) => {
                write!(f, "fence devices changed during the unfencing of {node}")
            }
            Trigger::AttributeChanged { name, node } => write!(f, "attribute {name} of {node} changed"),
            Trigger::FailuresCleared { resource, node } => {
                write!(f, "failures of {resource} on {node} were cleared")
            }
            Trigger::FencingFailed { node, reason } => write!(f, "fencing of {node} failed: {reason}"),
            Trigger::MigratedToAbsentNode { resource, node } => {
                write!(f, "{resource} has migrated to {node}, which is absent")
            }
            Trigger::MayHaveMigrated { resource } => write!(f, "{resource} may have migrated"),
            Trigger::ProofObtained { resource } => write!(f, "the interlock no longer refuses {resource}"),
            Trigger::FoundRunning { resource, node } => write!(f, "{resource} was found running on {node}"),
            Trigger::OperationFailed { operation, resource, node } => {
                write!(f, "{operation} of {resource} failed on {node}")
            }
            Trigger::ResultChanged { operation, resource, node } => {
                write!(f, "{operation} of {resource} changed on {node}")
            }
        }
    }
}
