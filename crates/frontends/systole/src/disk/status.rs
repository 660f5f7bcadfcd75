//! `systole disk status`. It also shows the file systems that were configured by hand.

use api::Visibility;
use change::Configuration;
use change::disks::{DISK_OF, Mark};
use commands::{Problem, Session, health, plain};
use serde_json::{Value, json};
use view::health::disks::Disk;
use view::health::replication::Replication;
use view::health::{Health, Service};
use view::why::{Manager, Obstacle, Readiness, obstacles_as_json, readiness_as_json};

use crate::format::Format;

/// A mounted file system, with all that belongs to it.
struct Row<'h> {
    name: &'h str,
    disk: &'h Disk,
    mount: &'h Service,
    copies: Option<&'h Replication>,
    failover: &'h Readiness,
    problems: Vec<Obstacle>,
    /// `systole disk add` has made it.
    is_managed: bool,
}

pub(super) fn show(format: &Format) -> Result<(), Problem> {
    let mut session = Session::open(None)?;
    let configuration = Configuration::new(session.cib()?);
    let health = health::assess(&configuration, health::live(&mut session).as_ref());
    let mut marks = Vec::from_iter(
        Mark::with_ids(&configuration).into_iter().map(|(mark, _)| Mark { stops: false, ..mark }),
    );
    marks.sort();
    marks.dedup();
    let is_private =
        |it: &Row<'_>| marks.iter().any(|mark| change::disks::Ids::of(&mark.service).filling == it.disk.id);
    let rows = Vec::from_iter(
        health
            .disks
            .iter()
            .filter_map(|it| Row::of(&health, &configuration, it))
            .filter(|it| !is_private(it)),
    );
    if format.is_json() {
        let unfinished =
            Vec::from_iter(marks.iter().map(|it| json!({ "service": it.service, "command": it.command() })));
        println!(
            "{:#}",
            json!({ "disks": Value::from_iter(rows.iter().map(Row::json)), "unfinished": unfinished })
        );
        return Ok(());
    }
    let stale = health.facts.stale.iter().map(|it| format!("{}\n", it.sentence()));
    let unfinished = marks.iter().map(|it| {
        format!(
            "{}: '{}' has not finished. If it is no longer running, run it again.\n",
            it.service,
            it.command()
        )
    });
    match Vec::from_iter(stale.chain(rows.iter().map(Row::text)).chain(unfinished)) {
        texts if texts.is_empty() => {
            println!("The cluster mounts no disk: 'systole disk add' gives a service one.")
        }
        texts => print!("{}", texts.join("\n")),
    }
    Ok(())
}

impl<'h> Row<'h> {
    fn of(health: &'h Health, configuration: &Configuration, disk: &'h Disk) -> Option<Row<'h>> {
        let mount = health.service(&disk.id)?;
        let replica = disk.replicated_by.iter().find_map(|id| health.service(id));
        let parts = health.named.find(&disk.id).map(|it| health.parts(it)).unwrap_or_default();
        // a disk is of no use on a host that cannot run the rest of its service
        let rank = |it: &&Readiness| match it {
            Readiness::Blocked(_) | Readiness::Bound(_) => 2,
            Readiness::Unknown(_) => 1,
            _ => 0,
        };
        let failover = parts.iter().map(|it| &it.failover).chain([&mount.failover]).max_by_key(rank)?;
        let of_hosts = health.risks.iter().filter(|it| it.resources.contains(&disk.id));
        let mut problems = Vec::from_iter(
            mount
                .obstacles
                .iter()
                .chain(replica.iter().flat_map(|it| &it.obstacles))
                .map(|it| it.cause.clone()),
        );
        problems.extend(of_hosts.map(|it| it.cause.clone()));
        problems.retain(|cause| failover.obstacles().iter().all(|it| it.cause != *cause));
        problems.sort();
        problems.dedup();
        Some(Row {
            name: health.name(&disk.id),
            disk,
            mount,
            copies: replica.and_then(|it| it.replication.as_ref()),
            failover,
            problems: problems.into_iter().map(|cause| Obstacle { cause, through: Vec::new() }).collect(),
            is_managed: configuration
                .resource(&disk.id)
                .is_some_and(|it| configuration.meta(it, DISK_OF).is_some()),
        })
    }

    fn kind(&self) -> &'static str {
        match (self.copies, self.disk.visibility.is_empty()) {
            (Some(_), _) => "replicated",
            (None, false) => "shared",
            (None, true) => "other",
        }
    }

    fn json(&self) -> Value {
        json!({
            "service": self.name,
            "resource": self.disk.id,
            "directory": self.disk.directory,
            "kind": self.kind(),
            "made_by_disk_add": self.is_managed,
            "state": self.mount.state.name(),
            "mounted_on": self.mount.hosts,
            "space": self.disk.space,
            "replication": self.copies.map(Replication::json),
            "visibility": self.disk.visibility,
            "failover": readiness_as_json(self.failover, Manager::Systole),
            "problems": obstacles_as_json(&self.problems, Manager::Systole),
        })
    }

    fn text(&self) -> String {
        let kind = if self.kind() == "other" { String::new() } else { format!(" on a {} disk", self.kind()) };
        let usage = self.disk.usage().map(|it| format!(", {it}")).unwrap_or_default();
        let mut lines = vec![format!("{}: {}{kind}{usage}", self.name, plain(&self.disk.directory))];
        let hosts = self.hosts();
        let width = hosts.iter().map(|(node, _)| node.len()).max().unwrap_or(0);
        lines.extend(hosts.iter().map(|(node, state)| format!("  {:width$}  {state}", plain(node))));
        lines.extend(self.mount.hosts.is_empty().then(|| "Mounted: nowhere".to_owned()));
        lines.extend(self.copies.filter(|it| it.primary().is_some()).map(|copies| {
            match copies.current_copies() {
                _ if copies.frozen.is_some() => "Writes: frozen",
                Some(2..) => "Writes: on both copies",
                Some(_) => "Writes: on one copy only",
                None => "Writes: unknown on how many copies",
            }
            .to_owned()
        }));
        lines.extend(match self.failover {
            Readiness::Ready => Some("Failover: possible".to_owned()),
            Readiness::Blocked(_) | Readiness::Bound(_) => {
                Some(format!("Failover: not possible{}", list(self.failover.obstacles())))
            }
            Readiness::Unknown(all) => Some(format!("Failover: unknown{}", list(all))),
            Readiness::NotApplicable => None,
        });
        lines.extend((!self.problems.is_empty()).then(|| format!("Problems:{}", list(&self.problems))));
        lines.join("\n") + "\n"
    }

    /// Each node with the state of its disk.
    fn hosts(&self) -> Vec<(&str, String)> {
        let is_active = |node: &str| self.mount.hosts.iter().any(|it| it == node);
        if let Some(copies) = self.copies {
            let state = |it: &view::health::replication::Member| match is_active(&it.node) {
                true => format!("mounted, {}", it.describe()),
                false => it.describe(),
            };
            return copies.members.iter().map(|it| (&*it.node, state(it))).collect();
        }
        let state = |node: &str, visibility: Visibility| match visibility {
            _ if is_active(node) => "mounted",
            Visibility::Visible => "sees the disk",
            Visibility::Missing | Visibility::Partial => "does not see the disk",
            Visibility::TooSmall => "sees the disk with its old size",
            Visibility::Unknown => "unknown whether it sees the disk",
        };
        let unlisted = self
            .mount
            .hosts
            .iter()
            .filter(|it| !self.disk.visibility.contains_key(*it))
            .map(|it| (&**it, "mounted".to_owned()));
        self.disk
            .visibility
            .iter()
            .map(|(node, seen)| (&**node, state(node, *seen).to_owned()))
            .chain(unlisted)
            .collect()
    }
}

fn list(all: &[Obstacle]) -> String {
    let item = |it: &Obstacle| {
        format!("\n  * {}\n    -> {}", plain(&it.sentence()), plain(&it.cause.advice(Manager::Systole)))
    };
    all.iter().map(item).collect()
}
