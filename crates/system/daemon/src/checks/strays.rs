//! Units that run on this host although the cluster has not started them. No monitor runs on a standby to notice that.

use std::path::Path;

use api::{HostIssue, Impact, IssueKind, ResourceChecks};
use platform::{drop_in, unit};

use super::{Record, on_disk};

/// Other hosts look for its text in the report, also those of other releases.
pub(crate) fn issue(id: &str) -> HostIssue {
    let text = format!("{id} is running, but the cluster has not started it");
    let fix = format!("check the data, stop it by hand, and run 'systole verify {id}'");
    HostIssue::new(IssueKind::Running, "", Impact::Outage, text, fix)
}

/// `reports` is in the order of `checked`. If systemd does not answer, the passive checks report that.
pub(super) async fn add_to(reports: &mut [ResourceChecks], checked: &[checks::Checked], record: &Record) {
    let idle_unit =
        |it: &checks::Checked| it.unit.clone().filter(|_| !record.with(|past| past.is_up(&it.id)));
    let mut units = Vec::from_iter(checked.iter().filter_map(idle_unit));
    if units.is_empty() || !unit::has_systemd() {
        return;
    }
    let ask = move || {
        // before and after, because the cluster may start or stop one meanwhile
        units.retain(|it| !was_started(it));
        Vec::from_iter(unit::running(units).into_iter().flatten().filter(|it| !was_started(it)))
    };
    let running = on_disk(ask).await.unwrap_or_default();
    for (report, it) in reports.iter_mut().zip(checked) {
        if idle_unit(it).is_some_and(|it| running.contains(&it)) && !report.issues.contains(&issue(&it.id)) {
            report.issues.push(issue(&it.id));
        }
    }
}

fn was_started(unit: &str) -> bool {
    Path::new(drop_in::DIRECTORY).join(format!("{unit}.d")).join(drop_in::FILE).exists()
}
