//! The databases and disks, each with its copies.

use api::Visibility;
use serde::Serialize;
use view::health::Health;
use view::health::disks::Disk;
use view::health::replication::{Condition, Kind, Member, Replication};

use super::rows::Tone;
use crate::picture::Scene;

/// A replicated database, a replicated disk, or another file system of the cluster.
#[derive(Debug, Serialize)]
pub struct Store {
    /// The outermost resource, and the name of its service.
    id: String,
    name: String,
    kind: &'static str,
    /// The resources whose pages show it.
    resources: Vec<String>,
    /// Such as `2 current copies`.
    summary: Option<(Tone, String)>,
    copies: Vec<Copy>,
    file_systems: Vec<FileSystem>,
}

/// The copy on a node, or that node's access to a shared disk.
#[derive(Debug, Serialize)]
struct Copy {
    node: String,
    tone: Tone,
    /// With its lag or progress.
    text: String,
    progress: Option<u8>,
}

#[derive(Debug, Serialize)]
struct FileSystem {
    directory: String,
    used_percent: u8,
    text: String,
    is_nearly_full: bool,
}

/// None without a current view of the cluster.
pub fn all(scene: &Scene) -> Vec<Store> {
    let health = &scene.health;
    if !scene.has_status || health.facts.stale.is_some() {
        return Vec::new();
    }
    let replicated = health.services.iter().filter_map(|it| it.replication.as_ref());
    let replicated = replicated.filter(|it| it.kind != Kind::Other).map(|it| of_replication(scene, it));
    let is_reported = |it: &&Disk| it.space.is_some() || !it.visibility.is_empty();
    let others = health.disks.iter().filter(|it| it.replicated_by.is_empty()).filter(is_reported);
    replicated.chain(others.map(|it| of_disk(scene, it))).collect()
}

/// All resources of the service that `id` belongs to.
fn resources(health: &Health, id: &str) -> Vec<String> {
    let parts = health.named.find(id).into_iter().flat_map(|it| &it.parts);
    let mut all = Vec::from_iter(parts.flat_map(|it| [it.id.clone(), it.top.clone()]));
    all.sort();
    all.dedup();
    all
}

fn store(health: &Health, id: &str, kind: &'static str) -> Store {
    Store {
        id: health.service(id).map_or(id, |it| &it.top).to_owned(),
        name: health.name(id).to_owned(),
        kind,
        resources: resources(health, id),
        summary: None,
        copies: Vec::new(),
        file_systems: Vec::new(),
    }
}

fn of_replication(scene: &Scene, data: &Replication) -> Store {
    let health = &scene.health;
    let disks = Vec::from_iter(health.disks.iter().filter(|it| it.replicated_by.contains(&data.id)));
    let mut store =
        store(health, &data.id, if data.kind == Kind::Disk { "replicated disk" } else { "database" });
    store.resources.extend(disks.iter().flat_map(|it| resources(health, &it.id)));
    Store {
        summary: Some(summary(data)),
        copies: data.members.iter().map(copy).collect(),
        file_systems: disks.into_iter().filter_map(|it| file_system(scene, it)).collect(),
        ..store
    }
}

fn summary(data: &Replication) -> (Tone, String) {
    let all = data.members.len();
    match data.current_copies() {
        _ if data.frozen.is_some() => (Tone::Bad, "writes wait".to_owned()),
        _ if data.primary().is_none() => (Tone::Notable, "no primary".to_owned()),
        None => (Tone::Notable, "not verified".to_owned()),
        Some(1) => (Tone::Bad, "one copy only".to_owned()),
        Some(count) if count == all => (Tone::Good, format!("{count} current copies")),
        Some(count) => (Tone::Notable, format!("{count} of {all} copies are current")),
    }
}

fn copy(member: &Member) -> Copy {
    let tone = match member.condition {
        Condition::Current if member.problem.is_none() => Tone::Good,
        Condition::Behind => Tone::Bad,
        _ => Tone::Notable,
    };
    let text = if member.state == "primary" { member.state.to_owned() } else { member.describe() };
    Copy { node: member.node.clone(), tone, text, progress: member.progress }
}

fn of_disk(scene: &Scene, disk: &Disk) -> Store {
    let copy = |(node, visibility): (&String, &Visibility)| {
        let (tone, text) = match visibility {
            Visibility::Visible => (Tone::Good, "sees the disk"),
            Visibility::Missing => (Tone::Bad, "cannot see the disk"),
            Visibility::Partial => (Tone::Bad, "cannot see all disks"),
            Visibility::TooSmall => (Tone::Bad, "sees the disk's old size"),
            Visibility::Unknown => (Tone::Notable, "unknown"),
        };
        Copy { node: node.clone(), tone, text: text.to_owned(), progress: None }
    };
    Store {
        copies: disk.visibility.iter().map(copy).collect(),
        file_systems: Vec::from_iter(file_system(scene, disk)),
        ..store(&scene.health, &disk.id, if disk.visibility.is_empty() { "disk" } else { "shared disk" })
    }
}

fn file_system(scene: &Scene, disk: &Disk) -> Option<FileSystem> {
    Some(FileSystem {
        directory: scene.mask.text(&disk.directory),
        used_percent: disk.space?.used_percent,
        text: disk.usage()?,
        is_nearly_full: disk.is_nearly_full(),
    })
}
