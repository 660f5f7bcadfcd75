//! When this host's watchdog may be fed, and when it may be disarmed (rules 4.59.9, 4.59.10).

use serde::{Deserialize, Serialize};

use super::Node;
use crate::config::WatchdogDuty;
use crate::fencing::watchdog::{LEFT_ARMED, LEFT_RUNNING};
use crate::remote::host::is_connection;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Watchdog {
    /// An earlier daemon has left it armed.
    is_taken_over: bool,
    /// The predecessor's `is_relied_on` counts until this node has the configuration of a partition with quorum.
    duty: WatchdogDuty,
}

impl Watchdog {
    pub fn new(inherited: Option<WatchdogDuty>) -> Watchdog {
        Watchdog { is_taken_over: inherited.is_some(), duty: inherited.unwrap_or_default() }
    }
}

impl Node {
    /// Follows each input. Quorum counts before the join is complete here, because the others may complete it first.
    pub(super) fn update_watchdog_duty(&mut self) {
        self.watchdog.duty.had_quorum |= self.view.quorate;
        self.watchdog.duty.is_relied_on &= !(self.view.quorate && self.is_joined());
    }

    /// What a successor has to inherit.
    #[must_use]
    pub fn watchdog_duty(&self) -> WatchdogDuty {
        let duty = self.watchdog.duty;
        WatchdogDuty { is_relied_on: duty.is_relied_on || self.own_watchdog_wait().is_some(), ..duty }
    }

    /// Whether this host may live: the others may take it for dead after a while when watchdog fencing applies
    /// to it and its partition lost quorum (rule 4.60.3).
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        self.view.quorate || !self.watchdog.duty.had_quorum || !self.watchdog_duty().is_relied_on
    }

    /// For a node that has ended with this code. If the others were not told, they wait for the watchdog and then recover its
    /// resources, so it has to fire.
    #[must_use]
    pub fn may_disarm_watchdog(&self, code: i32) -> bool {
        let WatchdogDuty { had_quorum, is_relied_on } = self.watchdog_duty();
        // otherwise a host whose node is refused would be reset at each boot
        let is_unused = !self.watchdog.is_taken_over && self.executor.is_untouched();
        // after any other code a successor follows, which has to inherit the duty
        let is_final = matches!(code, 0 | 100);
        let is_planned = self.leaving.is_ordered() && !self.needs_reset();
        is_unused && (is_final || !is_relied_on)
            || !had_quorum && !self.may_run_resources()
            || code == 0 && (is_planned || !is_relied_on)
    }

    /// The warning for a planned leave while resources stay active.
    pub(super) fn watchdog_warning(&self) -> Option<&'static str> {
        let warning = if self.needs_reset() { LEFT_ARMED } else { LEFT_RUNNING };
        self.watchdog_duty().is_relied_on.then_some(warning)
    }

    /// A partition with quorum does not hear of this node's leave, and starts its resources after the watchdog's time.
    fn needs_reset(&self) -> bool {
        !self.is_healthy() && self.may_run_resources()
    }

    fn may_run_resources(&self) -> bool {
        let mut own = self.history.nodes.get(&self.config.id.into()).into_iter().flatten();
        // fence devices and connections end with the daemon
        own.any(|(name, it)| {
            it.agent.class != "stonith" && !is_connection(&it.agent) && it.highest_role(name).is_some()
        })
    }
}
