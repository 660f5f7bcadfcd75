//! A start that overlaps the stop of the manager (rule 4.6.7). Of two ordered units, systemd runs the stop job first. The manager
//! in turn waits for the result of the start, so both would wait until its timeout.

use std::time::Duration;

use platform::drop_in::MANAGERS;

use super::Systemd;
use super::bus::BusError;
use super::units::Unit;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

impl Systemd {
    /// Runs beside the wait for a job, and removes the order of its unit if the job waits while the manager stops.
    pub(super) async fn prevent_deadlock(&self, unit: &Unit, job: &str) -> ! {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            // the wait for the job reports errors of the bus
            if self.unblock(unit, job).await == Ok(true) {
                std::future::pending::<!>().await;
            }
        }
    }

    /// Whether the job needs no further check.
    async fn unblock(&self, unit: &Unit, job: &str) -> Result<bool, BusError> {
        let (bus, overrides) = (self.bus().await?, &self.0.overrides);
        if !bus.is_waiting(job).await? {
            return Ok(true);
        }
        for manager in MANAGERS {
            if bus.unit_text(&bus.load(manager).await?, "ActiveState").await? == "deactivating" {
                if let Some(change) = overrides.remove_order(unit) {
                    overrides.publish(change, &bus).await?;
                }
                return Ok(true);
            }
        }
        Ok(false)
    }
}
