//! The changes of the configuration. Each can be repeated.

use change::disks::{self, Ids, Job, Mark};
use change::groups::Beside;
use change::services::{Service, Services, ids};
use change::{Change, Configuration};
use commands::Problem;
use commands::watch::Watch;
use host::disk::Disk;
use wizards::DiskParts;

use super::{is_replicated, refusal};

pub fn edit(
    watch: &mut Watch<'_>,
    change: impl Fn(&mut Configuration) -> Result<(), Problem>,
) -> Result<(), Problem> {
    watch.session.edit("systole", change)
}

pub fn apply(configuration: &mut Configuration, changes: &[Change]) -> Result<(), Problem> {
    Ok(changes.iter().try_for_each(|it| change::apply(configuration, it, true).map(drop))?)
}

/// The resources of one disk.
pub struct Edits<'d> {
    disk: &'d Disk,
    nodes: Vec<String>,
    volume: String,
    pub ids: Ids,
}

impl<'d> Edits<'d> {
    pub fn new(disk: &'d Disk) -> Edits<'d> {
        Edits { disk, nodes: disk.nodes(), volume: disk.volume(), ids: Ids::of(&disk.service) }
    }

    fn parts(&self) -> DiskParts<'_> {
        DiskParts {
            service: &self.disk.service,
            is_replicated: is_replicated(self.disk),
            nodes: &self.nodes,
            volume: &self.volume,
        }
    }

    /// The primitive that provides the volume.
    pub fn provider(&self) -> &str {
        if is_replicated(self.disk) { &self.ids.drbd } else { &self.ids.volume }
    }

    pub fn service(&self, configuration: &Configuration) -> Result<Service, Problem> {
        let name = &self.disk.service;
        Services::of(configuration)
            .find(name)
            .cloned()
            .ok_or_else(|| refusal(format!("{name} has been removed meanwhile")))
    }

    /// The members of the service that use the disk, in the order of their start.
    pub fn users(&self, configuration: &Configuration) -> Result<Vec<String>, Problem> {
        let service = self.service(configuration)?;
        let own = service
            .parts
            .iter()
            .filter(|it| it.top == service.top && !self.ids.resources().contains(&&*it.id));
        Ok(own.map(|it| it.id.clone()).collect())
    }

    fn mark(&self, job: Job, stops: bool) -> Mark {
        Mark { service: self.disk.service.clone(), job, stops }
    }

    /// Keeps the service on this node.
    pub fn pin(&self, configuration: &mut Configuration, job: Job, node: &str) -> Result<(), Problem> {
        let top = self.service(configuration)?.top;
        disks::bar(configuration, &self.mark(job, false).id(&top), &top, None, Some(node));
        Ok(())
    }

    /// Keeps these resources off all nodes. Unlike a `target-role`, this leaves the administrator's own settings alone, and
    /// `pcs resource enable` does not undo it.
    pub fn stop(&self, configuration: &mut Configuration, job: Job, resources: &[String]) {
        for id in
            resources.iter().filter(|id| configuration.resource(id).is_some()).cloned().collect::<Vec<_>>()
        {
            disks::bar(configuration, &self.mark(job, true).id(&id), &id, None, None);
        }
    }

    /// Removes the marks whose constraint ids are selected.
    pub fn unmark(&self, configuration: &mut Configuration, is_selected: impl Fn(&Mark, &str) -> bool) {
        let own = Mark::with_ids(configuration)
            .into_iter()
            .filter(|(mark, id)| mark.service == self.disk.service && is_selected(mark, id));
        for element in Vec::from_iter(own.filter_map(|(_, id)| configuration.by_id(&id))) {
            configuration.document.remove(element);
        }
    }

    /// The volume group or DRBD, active on the node with the data.
    pub fn add_provider(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let id = self.parts().provider_id();
        if configuration.resource(&id).is_none() {
            apply(configuration, &self.parts().provider())?;
        }
        let role = is_replicated(self.disk).then_some("Promoted");
        disks::bar(configuration, &self.mark(Job::Add, false).id(&id), &id, role, Some(&self.disk.origin));
        Ok(())
    }

    /// The private mount.
    pub fn add_filling(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let stop = self.mark(Job::Add, true).id(&self.ids.filling);
        self.unmark(configuration, |_, id| id == stop);
        if configuration.resource(&self.ids.filling).is_some() {
            return Ok(());
        }
        let directory = host::disk::private_mount(&self.disk.service);
        apply(configuration, &self.parts().filling(&directory.to_string_lossy()))
    }

    /// The disk goes first in the service's group, and all marks are removed.
    pub fn join(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let service = self.service(configuration)?;
        let users = self.users(configuration)?;
        self.unmark(configuration, |_, _| true);
        self.delete(configuration, &[&self.ids.filling])?;
        if let Some(home) = configuration.by_id(&self.ids.home) {
            configuration.document.remove(home);
        }
        if configuration.resource(&self.ids.files).is_some() {
            return Ok(());
        }
        let has_group = users.iter().all(|id| *id != service.top);
        let group = if has_group { service.top } else { ids::group(&service.name) };
        let mut changes = vec![self.parts().files(&self.disk.directory.to_string_lossy())];
        if !has_group {
            changes.push(Change::AddGroup { id: group.clone(), members: users.clone() });
            changes.push(wizards::service_settings(&group));
        }
        let beside = users.first().map(|first| Beside { member: first.clone(), before: true });
        changes.push(Change::Group { id: group.clone(), members: self.parts().members(), beside });
        changes.extend(self.parts().constraints(&group));
        apply(configuration, &changes)
    }

    /// The outermost resources of the disk that exist, or its members of the service's group.
    pub fn existing(&self, configuration: &Configuration) -> Vec<String> {
        let all = [&self.ids.files, &self.ids.filling, &self.parts().provider_id()].map(String::clone);
        all.into_iter().filter(|id| configuration.resource(id).is_some()).collect()
    }

    fn delete(&self, configuration: &mut Configuration, ids: &[&String]) -> Result<(), Problem> {
        let resources = Vec::from_iter(
            ids.iter().filter(|id| configuration.resource(id).is_some()).map(|id| (*id).clone()),
        );
        apply(
            configuration,
            &Vec::from_iter((!resources.is_empty()).then_some(Change::DeleteResources { resources })),
        )
    }

    /// Removes all resources and marks of the disk. With `home`, the service stays on that node.
    pub fn remove(&self, configuration: &mut Configuration, home: Option<&str>) -> Result<(), Problem> {
        self.unmark(configuration, |_, _| true);
        self.delete(configuration, &Vec::from_iter(&self.existing(configuration)))?;
        if home.is_some() {
            let top = self.service(configuration)?.top;
            disks::bar(configuration, &self.ids.home, &top, None, home);
        }
        Ok(())
    }
}
