//! Keeps the [permit](platform::unit_guard) of a unit while the cluster runs it here (rule 4.6.10). Units without a guard get one
//! too: so no start depends on the configuration having been read, and a running unit can get a guard.

use std::io;

use super::bus::{Bus, BusError};
use super::units::Unit;
use super::{LAST_LOOK, Systemd, Verb};

/// The unit's own name, if the resource uses an alias.
pub(super) async fn own_name(bus: &Bus, unit: &Unit, path: &str) -> Result<String, BusError> {
    let id = bus.unit_text(path, "Id").await?;
    Ok(Unit::of(&id).as_ref().unwrap_or(unit).name().to_owned())
}

fn log_failure(unit: &str, result: io::Result<()>) {
    if let Err(error) = result {
        tracing::warn!(unit, %error, "cannot update the permit that a guarded unit needs");
    }
}

impl Systemd {
    /// Before a job: so nothing can start the unit again while it stops.
    pub(super) fn update_permit(&self, name: &str, verb: Verb) {
        match verb {
            Verb::Start | Verb::Restart => log_failure(name, self.0.guards.permit(name)),
            Verb::Stop => log_failure(name, self.0.guards.revoke(name)),
            Verb::Reload => {}
        }
    }

    /// False while the unit starts or stops, and if systemd does not answer in time. Unlike a monitor, it changes nothing.
    pub async fn is_inactive(&self, name: &str, limit: std::time::Duration) -> bool {
        let ask = async {
            let bus = self.bus().await?;
            bus.unit_text(&bus.load(name).await?, "ActiveState").await
        };
        matches!(tokio::time::timeout(limit, ask).await, Ok(Ok(state)) if state == "inactive" || state == "failed")
    }

    /// The cluster has found the unit active here, or has found that it needs no stop. An administrator's permit stays.
    pub async fn adopt(&self, kind: &str, is_active: bool) {
        let guards = &self.0.guards;
        let Some(unit) = Unit::of(kind).filter(|it| !(is_active && guards.has_permit(it.name()))) else {
            return;
        };
        let ask = async {
            let bus = self.bus().await?;
            own_name(&bus, &unit, &bus.load(unit.name()).await?).await
        };
        let name = tokio::time::timeout(LAST_LOOK, ask).await.ok().and_then(Result::ok);
        let name = name.as_deref().unwrap_or(unit.name());
        if !guards.is_lifted(name) {
            self.update_permit(name, if is_active { Verb::Start } else { Verb::Stop });
        }
    }
}
