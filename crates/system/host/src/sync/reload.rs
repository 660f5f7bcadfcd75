//! Reloads the units and replicated databases of a service that are active on this host.

use std::io;
use std::time::Duration;

use checks::files::Service;
use platform::process::Identity;
use platform::unit::{self, Unit};
use serde::{Deserialize, Serialize};

use super::Report;
use crate::program;

/// A service that rejects its new files may end just after its reload has succeeded.
const SETTLING: Duration = Duration::from_secs(2);

/// From the best to the worst. A service has the worst result of its units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Reloaded {
    /// No unit is active here, or none can reload.
    Nothing,
    Confirmed,
    /// Most reloads only send a signal. A service that rejects its new files may go on with the old ones, as HAProxy does.
    Requested,
    /// It was left out, because the configuration test fails.
    Withheld,
    Failed,
    /// The unit has ended, or was started again.
    Ended,
}

/// The processes of a unit besides its main process.
fn workers(unit: &Unit) -> Vec<Identity> {
    let mut all = unit::processes_in(unit.get("ControlGroup")).unwrap_or_default();
    all.retain(|it| it.pid.to_string() != unit.get("MainPID"));
    all
}

/// A server replaces its workers only after it has accepted its files.
fn has_new_workers(before: &[Identity], after: &[Identity]) -> bool {
    !before.is_empty() && !after.is_empty() && after.iter().all(|it| !before.contains(it))
}

pub(super) fn run(service: &Service, node: &str) -> io::Result<Report> {
    let (mut report, mut worst) = (Report::default(), Reloaded::Nothing);
    for (id, call) in &service.resources {
        if let Some(datadir) = service.databases.get(id).filter(|_| service.active_on.contains(node)) {
            match program::output(&[crate::database::PROGRAM, "reload", datadir]) {
                Ok(said) => report.notes.push(format!("{id}: {}", said.trim())),
                Err(error) => {
                    let failure = Some(format!("{id} has failed to reload: {error}"));
                    return Ok(Report { reloaded: Some(Reloaded::Failed), failure, ..report });
                }
            }
            worst = worst.max(Reloaded::Confirmed);
            continue;
        }
        let restart = format!("{id} has its old configuration until 'systole resource restart {id}'");
        let Some(name) = call.unit.as_ref() else {
            // an address has no configuration
            let is_stale = !call.probe
                && call.agent.rsplit(':').next().and_then(change::services::address_parameter).is_none();
            report
                .notes
                .extend(is_stale.then(|| format!("{restart}, because only a systemd unit can be reloaded")));
            continue;
        };
        let before = Unit::inspect(name)?;
        if !name.ends_with(".service") || before.get("ActiveState") != "active" {
            continue;
        }
        if before.get("NeedDaemonReload") == "yes" {
            platform::unit_guard::reload()?;
        }
        if before.get("CanReload") != "yes" {
            report.notes.push(format!("{restart}, because its unit cannot reload"));
            continue;
        }
        let result = reload(name, &before)?;
        worst = worst.max(result);
        let failure = |what: &str| Some(format!("{id} {what}: 'journalctl -u {name}' there shows why"));
        match result {
            Reloaded::Confirmed => report.notes.push(format!("{id} was reloaded")),
            Reloaded::Ended => report.failure = failure("has ended after its reload"),
            Reloaded::Failed => report.failure = failure("has failed to reload"),
            _ => report.notes.push(format!("a reload of {id} was requested, but cannot be confirmed")),
        }
        if report.failure.is_some() {
            break;
        }
    }
    Ok(Report { reloaded: Some(worst), ..report })
}

fn reload(name: &str, before: &Unit) -> io::Result<Reloaded> {
    let old_workers = workers(before);
    let has_reloaded = program::output(&["systemctl", "reload", "--", name]).is_ok();
    std::thread::sleep(SETTLING);
    let after = Unit::inspect(name)?;
    Ok(match () {
        () if !after.is_active() || after.get("InvocationID") != before.get("InvocationID") => {
            Reloaded::Ended
        }
        () if !has_reloaded => Reloaded::Failed,
        () if has_new_workers(&old_workers, &workers(&after)) => Reloaded::Confirmed,
        () => Reloaded::Requested,
    })
}
