//! Ends the stop of a unit whose service has hung (rule 4.6.12).

use std::time::Duration;

use super::bus::{Bus, BusError};
use super::units::Unit;
use super::{RECONNECT, Systemd};

impl Systemd {
    /// Waits until the unit has been stopping for `grace`, and kills its processes. Returns whether it has. The caller limits the time.
    pub async fn kill_when_stopping(&self, kind: &str, grace: Duration) -> bool {
        let Some(unit) = &Unit::of(kind).filter(Unit::is_service) else { return false };
        let stage = async || {
            self.retry(|bus| async move { bus.unit_text(&bus.load(unit.name()).await?, "SubState").await })
                .await
        };
        // not `stop-post`: the service has ended by then, and its cleanup runs
        let is_stopping =
            async || matches!(stage().await.as_deref(), Ok("stop" | "stop-sigterm" | "final-sigterm"));
        while !is_stopping().await {
            tokio::time::sleep(RECONNECT).await;
        }
        tokio::time::sleep(grace).await;
        is_stopping().await && self.retry(|bus| async move { kill(&bus, unit).await }).await.is_ok()
    }
}

/// With `KillMode=process`, the children of the main process are meant to outlive it.
async fn kill(bus: &Bus, unit: &Unit) -> Result<(), BusError> {
    if !bus.spares_children(&bus.load(unit.name()).await?).await? {
        return bus.kill(unit.name(), "all").await;
    }
    // there is one only while `ExecStop` runs
    let _ = bus.kill(unit.name(), "control").await;
    bus.kill(unit.name(), "main").await
}
