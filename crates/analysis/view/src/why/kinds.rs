//! How causes are classified.

use super::{Cause, FenceTrouble, Guard, NodeTrouble};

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
                | Cause::Ticket { elsewhere: true, .. }
        )
    }

    pub fn is_maintenance(&self) -> bool {
        matches!(self, Cause::ClusterMaintenance | Cause::Node { state: NodeTrouble::Maintenance, .. })
            || matches!(self, Cause::Unmanaged { setting, .. } if setting == "maintenance")
    }

    /// An operation failed.
    pub(crate) fn is_failure(&self) -> bool {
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
            Cause::Fencing { .. } | Cause::NoPromotionScore { .. } | Cause::Host { .. } => {
                !self.is_uncertain()
            }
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
                | Cause::NotAssessed
                | Cause::Unchecked { .. }
                | Cause::Detour { .. }
                | Cause::Probing { .. }
                | Cause::Silent { .. }
                | Cause::BeingFenced { .. }
                | Cause::PromotedLater { .. }
        ) || self.impact().is_some_and(|it| it < api::Impact::Failed)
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

    /// The node that it is about.
    pub fn node(&self) -> Option<&str> {
        match self {
            Cause::Node { node, .. }
            | Cause::FencingAwaited { node, .. }
            | Cause::Fencing { node, .. }
            | Cause::FencingLoop { node, .. }
            | Cause::Host { node, .. }
            | Cause::Silent { node }
            | Cause::BeingFenced { node }
            | Cause::Health { node, .. } => Some(node),
            _ => None,
        }
    }
}
