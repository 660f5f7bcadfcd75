//! How causes are classified.

use super::{Cause, CopyTrouble, DatabaseTrouble, FenceTrouble, Guard, NodeTrouble};

impl Cause {
    /// An administrator asked for it.
    pub fn is_requested(&self) -> bool {
        self.disables()
            || matches!(
                self,
                Cause::Node {
                    state: NodeTrouble::Standby
                        | NodeTrouble::Maintenance
                        | NodeTrouble::Leaving
                        | NodeTrouble::Rolling,
                    ..
                }
            )
    }

    /// With it, the cluster is not meant to bring the resource up.
    pub(crate) fn disables(&self) -> bool {
        matches!(
            self,
            Cause::TargetRole { .. }
                | Cause::Unmanaged { .. }
                | Cause::ClusterMaintenance
                | Cause::StopAll
                | Cause::Unfinished { is_stopped: true, .. }
                | Cause::Ticket { elsewhere: true, .. }
        )
    }

    pub fn is_maintenance(&self) -> bool {
        matches!(self, Cause::ClusterMaintenance | Cause::Node { state: NodeTrouble::Maintenance, .. })
            || matches!(self, Cause::Unmanaged { setting, .. } if setting == "maintenance")
    }

    /// An operation failed.
    pub fn is_failure(&self) -> bool {
        matches!(
            self,
            Cause::Failed { .. }
                | Cause::Threshold { .. }
                | Cause::AgentMissing { .. }
                | Cause::Recovering { .. }
        )
    }

    /// Something is broken, as opposed to configured that way or shut down.
    pub fn is_fault(&self) -> bool {
        match self {
            // the service and its node work
            Cause::Database {
                trouble:
                    DatabaseTrouble::Archiver
                    | DatabaseTrouble::Storage
                    | DatabaseTrouble::Consumer
                    | DatabaseTrouble::Timeline
                    | DatabaseTrouble::Subscription
                    | DatabaseTrouble::Removal
                    | DatabaseTrouble::Address,
                ..
            } => false,
            Cause::Fencing { .. }
            | Cause::NoPromotionScore { .. }
            | Cause::Host { .. }
            | Cause::Database { .. } => !self.is_uncertain(),
            Cause::Banned {
                guard: Some(Guard::Drbd { .. } | Guard::Attributes { reported: true, .. }),
                ..
            }
            | Cause::Node {
                state: NodeTrouble::Unclean | NodeTrouble::Failed | NodeTrouble::StandbyOnFail,
                ..
            }
            | Cause::FencingLoop { .. }
            | Cause::RunsTwice { .. }
            | Cause::StaleCopy { .. }
            | Cause::FrozenWrites { .. }
            | Cause::OrderCycle { .. }
            | Cause::Misconfigured { .. }
            | Cause::NoFenceDevice { .. }
            | Cause::NoQuorum { .. }
            | Cause::Health { .. } => true,
            _ => self.is_failure(),
        }
    }

    /// It may or may not prevent a failover. An agent can set a missing promotion score once the primary is gone.
    pub(crate) fn is_uncertain(&self) -> bool {
        matches!(
            self,
            Cause::Fencing { trouble: FenceTrouble::Unverified, .. }
                | Cause::NoPromotionScore { score: None, .. }
                | Cause::Starting { .. }
                | Cause::QuorumUnknown
                | Cause::Database { trouble: DatabaseTrouble::Unknown, .. }
                | Cause::NotAssessed
                | Cause::Unchecked { .. }
                | Cause::Detour { .. }
                | Cause::Probing { .. }
                | Cause::Silent { .. }
                | Cause::Stale { .. }
                | Cause::BeingFenced { .. }
                | Cause::PromotedLater { .. }
        ) || self.impact().is_some_and(|it| it < api::Impact::Failed)
            || self.issue_kind() == Some(api::IssueKind::Stale)
    }

    /// Of a copy of a replicated disk.
    pub fn copy_trouble(&self) -> Option<CopyTrouble> {
        if let Cause::StaleCopy { trouble, .. } = self { Some(*trouble) } else { None }
    }

    /// Of an issue that a host has found.
    pub fn impact(&self) -> Option<api::Impact> {
        if let Cause::Host { issue, .. } = self { Some(issue.impact) } else { None }
    }

    /// The word with which `accepted-findings` accepts it.
    pub fn key(&self) -> Option<String> {
        match self {
            Cause::Host { issue, .. } => Some(issue.key()),
            Cause::Bound { .. } => Some("bound".to_owned()),
            _ => None,
        }
    }

    /// A copy runs that should not.
    pub fn is_second_copy(&self) -> bool {
        matches!(
            self,
            Cause::RunsTwice { .. }
                | Cause::SeveralTimes { .. }
                | Cause::Misconfigured { is_damaging: true, .. }
        ) || self.issue_kind() == Some(api::IssueKind::Running)
    }

    /// The issue that a host has found.
    pub fn issue(&self) -> Option<&api::HostIssue> {
        if let Cause::Host { issue, .. } = self { Some(issue) } else { None }
    }

    /// Of an issue that a host has found, if this release knows the kind.
    pub fn issue_kind(&self) -> Option<api::IssueKind> {
        self.issue()?.known_kind()
    }

    /// The node that it is about, or on which it holds for a resource.
    pub fn place(&self) -> Option<&str> {
        match self {
            Cause::Failed { node, .. }
            | Cause::Threshold { node, .. }
            | Cause::AgentMissing { node, .. }
            | Cause::Recovering { node, .. }
            | Cause::Capacity { node, .. }
            | Cause::Banned { node, .. }
            | Cause::NotAllowed { node, .. }
            | Cause::Apart { node, .. }
            | Cause::Tied { node, .. }
            | Cause::NoPromotionScore { node, .. }
            | Cause::Locked { node, .. }
            | Cause::Unchecked { node, .. }
            | Cause::Detour { node }
            | Cause::Probing { node }
            | Cause::Database { node, .. }
            | Cause::FrozenWrites { node, .. }
            | Cause::StaleCopy { node, .. } => Some(node),
            _ => self.node(),
        }
    }

    /// The node that it is about.
    pub fn node(&self) -> Option<&str> {
        match self {
            Cause::Node { node, .. }
            | Cause::FencingAwaited { node, .. }
            | Cause::Fencing { node, .. }
            | Cause::FencingLoop { node, .. }
            | Cause::Host { node, .. }
            | Cause::Silent { node }
            | Cause::Stale { node, .. }
            | Cause::BeingFenced { node }
            | Cause::Health { node, .. } => Some(node),
            _ => None,
        }
    }
}
