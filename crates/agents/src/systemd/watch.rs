//! Waits for a unit to fail or stop, for `fast-detection` and after a start.

use tokio::sync::Semaphore;

use super::bus::{Bus, BusError};
use super::units::Unit;
use super::{RECONNECT, Systemd, meaning};
use crate::exit_code;

/// Each watched unit takes a match rule. The system bus allows 512 for a connection, and operations need some too.
static MATCH_RULES: Semaphore = Semaphore::const_new(256);

impl Systemd {
    /// Returns the unit's new state; `None` if it is not active to begin with, or cannot be watched.
    pub(crate) async fn wait_until_down(&self, kind: &str, on_active: impl FnOnce()) -> Option<String> {
        let (unit, _rule) = (Unit::of(kind)?, MATCH_RULES.try_acquire().ok()?);
        self.monitor(&unit).await.ok().filter(|it| it.exit_code == exit_code::OK)?;
        on_active();
        Some(self.until_down(&unit).await)
    }

    /// Returns the unit's state once it is not active.
    pub(super) async fn until_down(&self, unit: &Unit) -> String {
        loop {
            match down(&*self.regained().await, unit).await {
                Ok(state) => return state,
                // no event: a monitor would fail while the bus or systemd restarts
                Err(_) => tokio::time::sleep(RECONNECT).await,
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
