//! What the driver may ask between two steps.

use super::Node;
use crate::dc::Coordinator;
use crate::replica::Version;
use crate::{NodeStatus, Phase, WatchdogDuty};

impl Node {
    /// The level of the protocol that all members know: newer forms of messages are not used. 0 before the first join.
    #[must_use]
    pub fn level(&self) -> u16 {
        self.cx.members().level()
    }

    /// The CIB as this node has it, as XML text: for tests, the simulator and local readers.
    #[must_use]
    pub fn cib_text(&self) -> String {
        self.cx.replica().text()
    }

    /// The same in typed form.
    #[must_use]
    pub fn cib(&self) -> cib::Cib {
        cib::Cib::clone(&self.cx.replica().typed())
    }

    #[must_use]
    pub fn has_resources(&self) -> bool {
        self.cx.store.has_resources()
    }

    /// Version and digest of the replica.
    #[must_use]
    pub fn cib_version(&self) -> (Version, String) {
        (self.cx.replica().version(), self.cx.replica().digest())
    }

    /// Whether it is the DC and has a plan that is not finished.
    pub(crate) fn is_running_plan(&self) -> bool {
        self.dc.coordinator().is_some_and(Coordinator::is_running_plan)
    }

    pub(crate) fn event_count(&self) -> u64 {
        self.cx.output.journal().count()
    }

    /// Where this node is in its life.
    #[must_use]
    pub fn phase(&self) -> Phase {
        self.cx.membership.phase()
    }

    /// Whether it was asked to leave the cluster.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.cx.membership.leaving().is_wanted()
    }

    /// The name of the DC, if there is one.
    #[must_use]
    pub fn dc(&self) -> Option<&str> {
        self.cx.membership.dc_name()
    }

    /// Whether the last plan was carried out and nothing has happened since.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.cx.store.is_idle()
    }

    /// What this node knows of itself and the cluster.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.status.of_node(&self.dc, &self.execution, &self.fencing, &self.admission, &self.cx)
    }

    /// What a restart of this daemon would interrupt now (rule 4.38.10).
    #[must_use]
    pub fn restart_waits_for(&self) -> Option<String> {
        crate::restart::restart_waits_for(&self.dc, &self.fencing, &self.cx)
    }

    /// What a successor has to inherit.
    #[must_use]
    pub fn watchdog_duty(&self) -> WatchdogDuty {
        self.watchdog.duty(&self.fencing, &self.cx)
    }

    /// Whether the watchdog may be fed (rule 4.60.3).
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        self.fencing.lingers_until().is_none() && self.watchdog.is_healthy(&self.fencing, &self.cx)
    }

    /// For a node that has ended with this code.
    #[must_use]
    pub fn may_disarm_watchdog(&self, code: i32) -> bool {
        self.watchdog.may_disarm(code, &self.execution, &self.fencing, &self.cx)
    }
}
