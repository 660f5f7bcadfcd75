//! What `systole disk add` checks in the configuration and the service's units.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use api::{UnitAction, UnitDetails, UnitRequest};
use change::Configuration;
use change::disks::Ids;
use change::services::{Kind, Service, Services, ids};
use commands::watch::Watch;
use commands::{Problem, exit};
use host::disk::Inspection;

use crate::disk::refusal;

/// These cut a host off from its disks, and leave it running.
const STORAGE_FENCING: [&str; 2] = ["fence_scsi", "fence_mpath"];

/// What speaks against a disk for this service.
pub fn of_service(configuration: &Configuration, service: &Service) -> Vec<String> {
    let (name, own) = (&service.name, Ids::of(&service.name));
    let shape = configuration.resource(&service.top).map(|it| configuration.name(it));
    if service.is_database() {
        return vec![format!("{name} is a replicated database, so each of its members has its own copy")];
    }
    if !matches!(shape, Some("primitive" | "group")) {
        return vec![format!(
            "{name} is a clone or bundle, and only one host at a time can mount such a disk"
        )];
    }
    let group = (shape == Some("primitive")).then(|| ids::group(name));
    let taken = own.resources().into_iter().chain(group.as_deref()).filter(|id| configuration.defines(id));
    taken.map(|id| format!("the id {id} is in use: rename or remove that resource")).collect()
}

/// By resource: those of its parameters that name a device.
pub fn references(configuration: &Configuration) -> BTreeMap<String, String> {
    let devices = |(id, values): (String, Vec<String>)| {
        let words = values.iter().flat_map(|it| it.split(|c: char| c.is_whitespace() || ";,".contains(c)));
        let text = Vec::from_iter(words.filter(|it| it.starts_with("/dev/"))).join(" ");
        (!text.is_empty()).then_some((id, text))
    };
    parameters(configuration).filter_map(devices).collect()
}

/// The values of each resource's parameters.
fn parameters(configuration: &Configuration) -> impl Iterator<Item = (String, Vec<String>)> {
    configuration.resources().into_iter().map(|resource| {
        let sets = configuration
            .children(resource)
            .into_iter()
            .filter(|it| configuration.name(*it) == "instance_attributes");
        (
            configuration.id(resource).to_owned(),
            sets.flat_map(|it| configuration.pairs(it)).map(|(_, value)| value).collect(),
        )
    })
}

/// The ids of the fence devices that only cut off disks, and whether there is another way to fence.
fn storage_fencing(configuration: &Configuration) -> (Vec<String>, bool) {
    let devices = configuration.resources().into_iter().filter(|it| configuration.is_fence_device(*it));
    let (storage, others): (Vec<_>, Vec<_>) =
        devices.partition(|it| STORAGE_FENCING.contains(&&*configuration.agent(*it).kind));
    (storage.into_iter().map(|it| configuration.id(it).to_owned()).collect(), !others.is_empty())
}

/// The resources that use the disk of a host already.
pub fn rivals(configuration: &Configuration, found: &Inspection) -> Vec<String> {
    let (fencing, _) = storage_fencing(configuration);
    let others = found.named_by.iter().filter(|id| !fencing.contains(id));
    others.map(|id| format!("the resource {id} uses this disk")).collect()
}

/// What speaks against the cluster's fencing, for this kind of disk.
pub fn of_fencing(configuration: &Configuration, is_replicated: bool, found: &Inspection) -> Vec<String> {
    let (storage, has_other) = storage_fencing(configuration);
    if is_replicated {
        let text = || {
            format!(
                "{} only cuts a host off from shared disks, which does not stop DRBD: add a power switch",
                storage.join(", ")
            )
        };
        return Vec::from_iter((!storage.is_empty() && !has_other).then(text));
    }
    let omitting = storage.iter().filter(|id| !found.named_by.contains(id));
    omitting
        .map(|id| {
            format!(
                "the fence device {id} would not cut a host off from this disk: add the disk to its 'devices'"
            )
        })
        .collect()
}

/// What one host says about the systemd units of a service.
#[derive(Default)]
pub struct Units {
    /// With the jobs of timers, and the instances of wrappers.
    pub names: Vec<String>,
    pub data: BTreeSet<PathBuf>,
}

impl Units {
    pub fn of(
        watch: &mut Watch<'_>,
        configuration: &Configuration,
        service: &Service,
        node: &str,
    ) -> Result<Units, Problem> {
        let is_unit = |id: &str| {
            configuration
                .resource(id)
                .is_some_and(|it| matches!(&*configuration.agent(it).class, "systemd" | "service"))
        };
        let mut units = Units::default();
        for part in service.parts.iter().filter(|it| it.kind != Kind::Storage && is_unit(&it.id)) {
            let request = UnitRequest {
                unit: part.agent.clone(),
                action: UnitAction::Inspect,
                nodes: vec![node.to_owned()],
                address: None,
            };
            let Some(host) =
                watch.session.client()?.ask_units(&request)?.hosts.pop().filter(|it| it.load == "loaded")
            else {
                continue;
            };
            let UnitDetails { instances, job, local_data, .. } = *host.details.unwrap_or_default();
            units.names.extend([host.name].into_iter().chain(instances).chain(job));
            units.data.extend(local_data.into_iter().map(PathBuf::from));
        }
        units.names.sort();
        units.names.dedup();
        Ok(units)
    }
}

/// The data directories that the units and the hosts' checks have found, without those inside another.
pub fn data_directories(
    watch: &mut Watch<'_>,
    service: &Service,
    units: &Units,
) -> Result<Vec<PathBuf>, Problem> {
    let checks = watch.session.client()?.status_with_checks()?.checks.unwrap_or_default();
    let reports =
        checks.hosts.iter().flat_map(|it| &it.resources).filter(|it| service.part(&it.id).is_some());
    let found = reports
        .flat_map(|it| &it.issues)
        .filter(|it| it.is(api::IssueKind::LocalData))
        .map(|it| PathBuf::from(&it.subject));
    let all = BTreeSet::from_iter(
        found.chain(units.data.iter().cloned()).map(|it| it.canonicalize().unwrap_or(it)),
    );
    Ok(all
        .iter()
        .filter(|it| all.iter().all(|other| other == *it || !it.starts_with(other)))
        .cloned()
        .collect())
}

/// The directory that gets the disk, without links.
pub fn choose_directory(given: Option<&Path>, known: &[PathBuf], name: &str) -> Result<PathBuf, Problem> {
    let usage = |text: String| Err(Problem::new(exit::USAGE, commands::plain(&text)));
    let path = match (given, known) {
        (Some(path), _) => path,
        (None, [only]) => only,
        (None, []) => {
            return usage(format!(
                "it is unknown where {name} keeps its data: name the directory with --data"
            ));
        }
        (None, all) => {
            let names = Vec::from_iter(all.iter().map(|it| it.display().to_string())).join(", ");
            return usage(format!(
                "{name} has several data directories ({names}), and a disk takes one: choose it with --data"
            ));
        }
    };
    let found = path
        .canonicalize()
        .map_err(|error| refusal(commands::plain(&format!("{}: {error}", path.display()))))?;
    match found.is_dir() {
        true => Ok(found),
        false => usage(format!("{} is not a directory", found.display())),
    }
}

/// The other services that have data in this directory, or around it.
pub fn other_owners(
    watch: &mut Watch<'_>,
    configuration: &Configuration,
    service: &Service,
    directory: &Path,
    node: &str,
) -> Result<Vec<String>, Problem> {
    let mut all = Vec::new();
    let paths = BTreeMap::from_iter(parameters(configuration));
    for other in Services::of(configuration).iter() {
        let is_own = other.name == service.name;
        let mounts = other
            .parts_of(Kind::Storage)
            .filter_map(|it| it.value.as_deref())
            .filter(|it| it.starts_with('/'));
        let mut data = Vec::from_iter(mounts.map(PathBuf::from));
        if !is_own {
            data.extend(Units::of(watch, configuration, other, node)?.data);
        }
        let mut named = other
            .parts
            .iter()
            .filter(|_| !is_own)
            .filter_map(|it| paths.get(&it.id))
            .flatten()
            .map(PathBuf::from);
        let overlap = data.into_iter().find(|it| it.starts_with(directory) || directory.starts_with(it));
        let found = overlap.or_else(|| named.find(|it| it.starts_with(directory)));
        all.extend(found.map(|it| {
            format!(
                "the service {} uses {}, so {} cannot move",
                other.name,
                it.display(),
                directory.display()
            )
        }));
    }
    Ok(all)
}
