//! The file systems of the cluster and the disks below them, according to the reports of the hosts (`docs/operate/disks.md`).
//! The copies of a replicated disk are in [`super::replication`].

pub mod remedies;

use std::collections::{BTreeMap, BTreeSet};

use api::{DiskReport, DiskSpace, HostIssue, Impact, IssueKind, Visibility};
use change::disks::Mark;
use cib::nvpair::{self, Values};
use cib::rule::RuleInput;
use scheduler::model::{Model, ResourceId};
use serde::{Deserialize, Serialize};

use super::service::Service;
use super::subjects::Subjects;
use crate::why::Cause;
use crate::why::run::Run;

/// From so many percent of its blocks or inodes, a file system is nearly full.
const NEARLY_FULL: u8 = 90;

/// What the hosts look at for a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// By DRBD's name for the resource.
    Drbd(String),
    VolumeGroup(String),
    /// By its mount point.
    FileSystem(String),
}

impl Source {
    /// `None` for another agent, and for a volume group that needs `lvmlockd` or may be activated without all its disks.
    pub fn of(model: &Model, id: ResourceId) -> Option<Source> {
        let value = |name| parameter(model, id, name);
        let is_special = || {
            value("vg_access_mode").is_some_and(|it| it == "lvmlockd")
                || ["partial_activation", "degraded_activation"]
                    .iter()
                    .any(|it| cib::value::is_true(value(it).as_deref()))
        };
        match &*model.resources[id].agent()?.kind {
            "drbd" => Some(Source::Drbd(value("drbd_resource").unwrap_or_default())),
            "LVM-activate" if !is_special() => value("vgname").map(Source::VolumeGroup),
            "LVM" if !is_special() => value("volgrpname").map(Source::VolumeGroup),
            "Filesystem" => value("directory").map(Source::FileSystem),
            _ => None,
        }
    }
}

/// Without regard to rules about nodes.
pub(super) fn parameter(model: &Model, id: ResourceId, name: &str) -> Option<String> {
    let mut values = Values::new();
    let blocks = &scheduler::state::definition(model, id).parameters;
    nvpair::unpack(blocks, &RuleInput::at(model.state.clock), None, &mut values);
    values.get(name).map(|it| it.to_string())
}

/// By subject: what the hosts look at. A volume group that has to run with DRBD, iSCSI or an unknown agent is left out, because
/// a standby may get its disks only in a failover.
pub fn sources(model: &Model, subjects: &Subjects) -> BTreeMap<usize, Source> {
    let all = subjects.all.iter().enumerate();
    let mut found =
        BTreeMap::from_iter(all.clone().filter_map(|(at, it)| Some((at, Source::of(model, it.checked)?))));
    if found.values().any(|it| matches!(it, Source::VolumeGroup(_))) {
        let may_provide_disks = |id: ResourceId| {
            let kind = model.resources[id].agent().map_or("", |it| &*it.kind);
            !matches!(kind, "LVM" | "LVM-activate" | "Filesystem")
                && change::services::address_parameter(kind).is_none()
        };
        let layered =
            subjects.with_dependents(all.filter(|(_, it)| may_provide_disks(it.checked)).map(|(at, _)| at));
        found.retain(|at, it| !matches!(it, Source::VolumeGroup(_)) || !layered.contains(at));
    }
    found
}

/// What a host has last reported for a primitive.
pub(super) fn report<'r>(run: &'r Run<'_>, id: &str, node: &str) -> Option<&'r DiskReport> {
    let host = run.facts.hosts.as_ref()?.hosts.iter().find(|it| it.node.eq_ignore_ascii_case(node))?;
    host.resources.iter().find(|it| it.id == id)?.disk.as_ref()
}

/// What follows from the report of a host, which is `None` from a release before 0.7.0. `is_active`: the resource runs there.
pub(super) fn issue(source: &Source, report: Option<&DiskReport>, is_active: bool) -> Option<HostIssue> {
    let unknown = |name: &str, what: String| {
        let (reason, fix) = match report {
            None => ("its release does not report disks", "upgrade Systole"),
            Some(it) => (it.error.as_deref()?, "run 'systole verify'"),
        };
        Some(HostIssue::new(IssueKind::DiskUnknown, name, Impact::Unknown, format!("{what}: {reason}"), fix))
    };
    match source {
        Source::Drbd(name) if is_active => {
            unknown(name, format!("the state of the DRBD resource {name} is unknown"))
        }
        Source::VolumeGroup(name) if !is_active => match report.and_then(|it| it.visibility) {
            Some(visibility) => invisible(name, visibility),
            None => unknown(name, format!("it is unknown whether the volume group {name} is visible")),
        },
        Source::FileSystem(directory) if is_active => nearly_full(directory, report?.space?),
        _ => None,
    }
}

fn invisible(name: &str, visibility: Visibility) -> Option<HostIssue> {
    let (impact, text) = match visibility {
        Visibility::Visible => return None,
        Visibility::Missing => {
            (Impact::Failed, format!("the disk of the volume group {name} is not visible"))
        }
        Visibility::Partial => (Impact::Failed, format!("a disk of the volume group {name} is not visible")),
        Visibility::TooSmall => {
            (Impact::Doubt, format!("a disk of the volume group {name} still has its old size"))
        }
        Visibility::Unknown => (Impact::Doubt, format!("the volume group {name} may not be usable")),
    };
    Some(HostIssue::new(IssueKind::Device, name, impact, text, remedies::of_volume_group(visibility)))
}

fn nearly_full(directory: &str, space: DiskSpace) -> Option<HostIssue> {
    let text = match space {
        DiskSpace { used_percent: used @ NEARLY_FULL.., .. } => format!("{directory} is {used} % full"),
        DiskSpace { inodes_used_percent: used @ NEARLY_FULL.., .. } => {
            format!("{directory} has used {used} % of its inodes")
        }
        _ => return None,
    };
    Some(HostIssue::new(IssueKind::DiskSpace, directory, Impact::Risk, text, remedies::of_space()))
}

/// The cause for a constraint that an unfinished command has left.
pub(crate) fn unfinished(configuration: &cib::config::Configuration, mark: &Mark) -> Cause {
    let is_stopped = Mark::all(configuration).any(|it| it.service == mark.service && it.stops);
    Cause::Unfinished { service: mark.service.clone(), command: mark.command(), is_stopped }
}

/// The unfinished commands. A service that one has stopped counts as disabled, so nothing else would warn of it.
pub(super) fn risks(cib: &cib::Cib) -> Vec<super::Finding> {
    let causes =
        BTreeSet::from_iter(Mark::all(&cib.configuration).map(|it| unfinished(&cib.configuration, &it)));
    let finding = |cause: Cause| match &cause {
        Cause::Unfinished { service, .. } => Some(super::Finding { resources: vec![service.clone()], cause }),
        _ => None,
    };
    causes.into_iter().filter_map(finding).collect()
}

/// A file system that the cluster mounts.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Disk {
    /// Of its primitive.
    pub id: String,
    pub directory: String,
    /// `None` unless a host that has it mounted reports that.
    pub space: Option<DiskSpace>,
    /// The primitives of the replicated disks that it has to run with. Each has a [`Service::replication`].
    pub replicated_by: Vec<String>,
    /// For each node that may mount it: whether that node sees the shared volume group below it. Empty without one.
    pub visibility: BTreeMap<String, Visibility>,
}

impl Disk {
    /// Such as `42 % of 20 GiB used`.
    pub fn usage(&self) -> Option<String> {
        let space = self.space?;
        Some(format!("{} % of {} used", space.used_percent, postgresql_types::size(space.size_bytes)))
    }

    pub fn is_nearly_full(&self) -> bool {
        self.space.is_some_and(|it| it.used_percent.max(it.inodes_used_percent) >= NEARLY_FULL)
    }
}

/// By id. `services` has the indexes of `subjects`.
pub(super) fn all(run: &Run<'_>, subjects: &Subjects, services: &[Service]) -> Vec<Disk> {
    let (model, sources) = (&run.model, sources(&run.model, subjects));
    let providers = sources.iter().filter(|(_, it)| !matches!(it, Source::FileSystem(_)));
    let users: BTreeMap<usize, BTreeSet<usize>> =
        providers.map(|(at, _)| (*at, subjects.with_dependents([*at]))).collect();
    let disk = |(index, source): (&usize, &Source)| {
        let (Source::FileSystem(directory), Some(service)) = (source, services.get(*index)) else {
            return None;
        };
        let space = service.hosts.iter().find_map(|node| report(run, &service.id, node)?.space);
        let (mut replicated_by, mut visibility) = (Vec::new(), BTreeMap::new());
        for provider in users.iter().filter(|(_, users)| users.contains(index)).map(|(at, _)| *at) {
            let id = &subjects.all[provider].id;
            if matches!(sources[&provider], Source::Drbd(_)) {
                replicated_by.push(id.clone());
                continue;
            }
            for node in subjects.lasting_hosts(provider).iter().map(|it| &model.nodes[*it]) {
                let seen = report(run, id, &node.name).filter(|_| node.online).and_then(|it| it.visibility);
                // of several volume groups, the first one with trouble counts
                let known = visibility.entry(node.name.to_string()).or_insert(Visibility::Visible);
                if *known == Visibility::Visible {
                    *known = seen.unwrap_or(Visibility::Unknown);
                }
            }
        }
        Some(Disk { id: service.id.clone(), directory: directory.clone(), space, replicated_by, visibility })
    };
    sources.iter().filter_map(disk).collect()
}
