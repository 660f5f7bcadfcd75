//! Runs the searches for the resources' files beside the other passive checks. One that hangs makes only its own service unknown.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use view::health::files::TIMED_OUT;

use crate::files::Seeds;
use crate::files::items::{self, Report};
use crate::host::Host;

const TIMEOUT: Duration = Duration::from_secs(8);

/// For all resources of a host, so that its report stays below the cluster's limit.
const MAX_ITEMS: usize = 5000;

/// By the ids of the seeds. Also returns the subjects that hang.
pub(crate) async fn run(
    host: &Arc<Host>,
    all: Vec<(String, Seeds)>,
    skipped: &BTreeSet<String>,
) -> (BTreeMap<String, Report>, BTreeSet<String>) {
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    let tasks = Vec::from_iter(all.into_iter().filter(|it| !it.1.is_empty()).map(|(id, seeds)| {
        let (host, subject) = (host.clone(), format!("the files of {id}"));
        let search =
            tokio::time::timeout_at(deadline, agents::worker::run(move || items::report(&host, &seeds)));
        (id, (!skipped.contains(&subject)).then(|| tokio::spawn(search)), subject)
    }));
    let (mut reports, mut hanging, mut count) = (BTreeMap::new(), BTreeSet::new(), 0);
    for (id, task, subject) in tasks {
        let found = match task {
            Some(task) => task.await.ok().and_then(Result::ok),
            None => None,
        };
        let mut report = found.unwrap_or_else(|| {
            hanging.insert(subject);
            let fix = "look for a hanging mount, then run 'systole verify' again";
            Report { gap: Some((TIMED_OUT.to_owned(), fix)), has_timed_out: true, ..Report::default() }
        });
        if count + report.items.len() > MAX_ITEMS {
            report.items.clear();
            let text = "the services have too many files, so its files were not compared".to_owned();
            report.gap =
                Some((text, "leave some out with 'systole service files SERVICE --exclude DIRECTORY'"));
        }
        count += report.items.len();
        reports.insert(id, report);
    }
    (reports, hanging)
}

/// Only a note: some sites want it so, to prevent fencing loops.
pub(crate) fn boot_note() -> Option<String> {
    let exists = |path: &str| Path::new(path).symlink_metadata().is_ok();
    let is_off = exists("/run/systemd/units/invocation:pacemaker.service")
        && !exists("/etc/systemd/system/multi-user.target.wants/pacemaker.service");
    is_off.then(|| "the cluster is disabled at boot, so this host does not come back after a reboot or fencing; 'pcs cluster enable' changes that".to_owned())
}
