//! When this host's watchdog may be fed, and when it may be disarmed (rules 4.59.9, 4.59.10).
//!
//! [`Watchdog`] owns the duty that a daemon inherits from its predecessor and leaves to its successor. It answers the driver.

use serde::{Deserialize, Serialize};

use crate::WatchdogDuty;
use crate::context::Context;
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::fencing::disarming::lasting_resources;
use crate::fencing::watchdog::{LEFT_ARMED, LEFT_RUNNING};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Watchdog {
    /// An earlier daemon has left it armed.
    is_taken_over: bool,
    /// The predecessor's `is_relied_on` counts until this node has the configuration of a partition with quorum.
    duty: WatchdogDuty,
}

impl Watchdog {
    pub fn new(inherited: Option<WatchdogDuty>) -> Watchdog {
        Watchdog { is_taken_over: inherited.is_some(), duty: inherited.unwrap_or_default() }
    }

    pub fn check(&self, cx: &Context) {
        assert!(self.duty.had_quorum || !cx.view().quorate, "quorum counts as soon as a view has it");
    }

    /// Follows each input. Quorum counts before the join is complete here, because the others may complete it first.
    pub fn update(&mut self, cx: &Context) {
        self.duty.had_quorum |= cx.view().quorate;
        self.duty.is_relied_on &= !(cx.view().quorate && cx.is_joined());
    }

    /// What a successor has to inherit.
    pub fn duty(&self, fencing: &Fencing, cx: &Context) -> WatchdogDuty {
        let duty = self.duty;
        WatchdogDuty { is_relied_on: duty.is_relied_on || fencing.own_watchdog_wait(cx).is_some(), ..duty }
    }

    /// Whether this host may live: the others may take it for dead after a while when watchdog fencing applies
    /// to it and its partition lost quorum (rule 4.60.3).
    pub fn is_healthy(&self, fencing: &Fencing, cx: &Context) -> bool {
        cx.view().quorate || !self.duty.had_quorum || !self.duty(fencing, cx).is_relied_on
    }

    /// For a node that has ended with this code. If the others were not told, they wait for the watchdog and then recover its
    /// resources, so it has to fire.
    pub fn may_disarm(&self, code: i32, execution: &Execution, fencing: &Fencing, cx: &Context) -> bool {
        let WatchdogDuty { had_quorum, is_relied_on } = self.duty(fencing, cx);
        // otherwise a host whose node is refused would be reset at each boot
        let is_unused = !self.is_taken_over && execution.executor().is_untouched();
        // after any other code a successor follows, which has to inherit the duty
        let is_final = matches!(code, 0 | 100);
        let is_planned = cx.membership.leaving().is_ordered() && !self.needs_reset(fencing, cx);
        is_unused && (is_final || !is_relied_on)
            || !had_quorum && !may_run_resources(cx)
            || code == 0 && (is_planned || !is_relied_on)
    }

    /// The warning for a planned leave while resources stay active.
    pub fn warning(&self, fencing: &Fencing, cx: &Context) -> Option<&'static str> {
        let warning = if self.needs_reset(fencing, cx) { LEFT_ARMED } else { LEFT_RUNNING };
        self.duty(fencing, cx).is_relied_on.then_some(warning)
    }

    /// A partition with quorum does not hear of this node's leave, and starts its resources after the watchdog's time.
    fn needs_reset(&self, fencing: &Fencing, cx: &Context) -> bool {
        !self.is_healthy(fencing, cx) && may_run_resources(cx)
    }
}

fn may_run_resources(cx: &Context) -> bool {
    lasting_resources(&cx.config().id.into(), cx).next().is_some()
}
