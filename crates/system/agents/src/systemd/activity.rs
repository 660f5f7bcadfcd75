//! Tells a unit that was asked to stop from one that has failed by itself.

use std::sync::Arc;
use std::time::Duration;

use super::Systemd;
use super::bus::{Bus, BusError};
use super::units::Unit;

/// Long enough for a reload of systemd, which package upgrades cause.
const TIMEOUT: Duration = Duration::from_secs(5);

/// What a unit is doing, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    /// Since this time on the monotonic clock.
    Active(Duration),
    /// It is starting or stopping, without an error so far.
    Changing,
    /// It has ended cleanly, or with an error after it was asked to stop.
    Stopped,
    /// It has crashed, or its start has failed.
    Failed,
}

impl Systemd {
    /// `None` if systemd does not answer in time.
    pub async fn activity(&self, kind: &str) -> Option<Activity> {
        let unit = &Unit::of(kind)?;
        let ask = self.retry(|bus: Arc<Bus>| async move { activity(&bus, unit).await });
        tokio::time::timeout(TIMEOUT, ask).await.ok()?.ok()
    }
}

async fn activity(bus: &Bus, unit: &Unit) -> Result<Activity, BusError> {
    let path = bus.load(unit.name()).await?;
    let (when_well, is_well) = match &*bus.unit_text(&path, "ActiveState").await? {
        "inactive" => return Ok(Activity::Stopped),
        "activating" | "deactivating" => (Activity::Changing, true),
        "failed" => (Activity::Stopped, false),
        _ => {
            let since = bus.unit_time(&path, "ActiveEnterTimestampMonotonic").await?;
            return Ok(Activity::Active(Duration::from_micros(since)));
        }
    };
    if !unit.is_service() {
        return Ok(if is_well { when_well } else { Activity::Failed });
    }
    let is_requested = match &*bus.service_text(&path, "Result").await? {
        "success" => is_well,
        // many services exit with an error on SIGTERM; a crash ends the main process before the unit stops being active
        "exit-code" | "signal" | "timeout" => {
            let left = bus.unit_time(&path, "ActiveExitTimestampMonotonic").await?;
            bus.service_time(&path, "ExecMainStartTimestampMonotonic").await? < left
                && left < bus.service_time(&path, "ExecMainExitTimestampMonotonic").await?
        }
        _ => false,
    };
    Ok(if is_requested { when_well } else { Activity::Failed })
}
