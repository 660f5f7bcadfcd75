//! How causes are classified.

use super::{Cause, FenceTrouble, Guard, NodeTrouble};

impl Cause {
    /// An administrator asked for it.
    pub fn is_requested(&self) -> bool {
        self.disables()
            || matches!(
                self,
                Cause::Node {
                    state: NodeTrouble::Standby | NodeTrouble::Maintenance | NodeTrouble::Leaving,
                    ..
                }
            )
    }

    /// With it, the cluster is not meant to bring the resource up.
    pub(crate) fn disables(&self) -> bool {
        matches!(
            self,
            Cause::TargetRole { .. } | Cause::Unmanaged { .. } | Cause::ClusterMaintenance | Cause::StopAll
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
            Cause::Fencing { .. } | Cause::NoPromotionScore { .. } => !self.is_uncertain(),
            Cause::Banned {
                guard: Some(Guard::Drbd { .. } | Guard::Attributes { reported: true, .. }),
                ..
            }
            | Cause::Node { state: NodeTrouble::Unclean | NodeTrouble::StandbyOnFail, .. }
            | Cause::FencingLoop { .. }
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
        )
    }

    /// The node that it is about.
    pub fn node(&self) -> Option<&str> {
        match self {
            Cause::Node { node, .. }
            | Cause::FencingAwaited { node, .. }
            | Cause::Fencing { node, .. }
            | Cause::FencingLoop { node, .. }
            | Cause::Health { node, .. } => Some(node),
            _ => None,
        }
    }
}
