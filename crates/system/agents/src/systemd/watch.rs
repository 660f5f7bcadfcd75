//! Waits for a unit to fail or stop, for `fast-detection` and after a start.

use std::time::Duration;

use tokio::sync::Semaphore;

use super::bus::{Bus, BusError};
use super::units::Unit;
use super::{Systemd, meaning};
use crate::exit_code;

/// Each watched unit takes a match rule. The system bus allows 512 for a connection, and operations need some too.
static MATCH_RULES: Semaphore = Semaphore::const_new(256);

/// Pause after systemd has refused a call.
const PAUSE: Duration = Duration::from_secs(1);

impl Systemd {
    /// Returns the unit's new state; `None` if it cannot be watched, or is an inactive unit that the cluster has not started.
    pub async fn wait_until_down(&self, kind: &str, on_active: impl FnOnce()) -> Option<String> {
        let (unit, _rule) = (Unit::of(kind)?, MATCH_RULES.try_acquire().ok()?);
        // it may have failed since the monitor, which is long ago if systemd was away
        self.monitor(&unit)
            .await
            .ok()
            .filter(|it| it.exit_code == exit_code::OK || self.0.overrides.is_set(&unit))?;
        on_active();
        Some(self.until_down(&unit).await)
    }

    /// Returns the unit's state once it is not active.
    pub(super) async fn until_down(&self, unit: &Unit) -> String {
        loop {
            match self.retry(|bus| async move { down(&bus, unit).await }).await {
                Ok(state) => return state,
                // no event: this says nothing about the unit
                Err(_) => tokio::time::sleep(PAUSE).await,
            }
        }
    }
}

async fn down(bus: &Bus, unit: &Unit) -> Result<String, BusError> {
    let mut signals = bus.signals();
    let path = bus.load(unit.name()).await?;
    let _watch = bus.watch(&path).await?;
    loop {
        let state = bus.state(&path).await?;
        if meaning(&state).is_some_and(|it| it.exit_code != exit_code::OK) {
            return Ok(state.active);
        }
        signals.change_of(&path).await?;
    }
}
