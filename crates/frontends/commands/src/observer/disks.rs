//! The trouble of disks that neither takes a service down nor blocks its failover.

use host::notify::incidents::{Observed, Trouble};
use view::health::Health;
use view::health::replication::Kind;
use view::why::{Cause, Manager};

use super::plain;

fn trouble(key: &str, cause: &Cause) -> Trouble {
    Trouble {
        key: key.to_owned(),
        text: plain(&cause.sentence()),
        advice: plain(&cause.labelled_advice(Manager::Systole)),
    }
}

/// A task for the space of each file system, and one for the primary's own copy of each replicated disk.
pub(super) fn tasks(health: &Health) -> impl Iterator<Item = Observed> {
    let space = health.disks.iter().map(|disk| {
        let mut own = health.risks.iter().filter(|it| it.resources.contains(&disk.id)).map(|it| &it.cause);
        let full = own.find(|it| it.issue_kind() == Some(api::IssueKind::DiskSpace));
        Observed::task(&disk.id, "disk-space", full.map(|it| trouble("full", it)), disk.space.is_some())
    });
    let replicated = health.services.iter().filter_map(|it| it.replication.as_ref());
    let copies = replicated.filter(|it| it.kind == Kind::Disk).map(|disk| {
        let problem = disk.primary().and_then(|it| it.problem.as_ref());
        let lost = problem.filter(|it| it.copy_trouble().is_some_and(|it| it.needs_administrator()));
        Observed::task(&disk.id, "primary-disk", lost.map(|it| trouble("disk", it)), disk.is_primary_reported)
    });
    space.chain(copies)
}
