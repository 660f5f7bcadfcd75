//! `systole disk add`. The original directory counts until the file system's label changes, and the disk from then on. The hosts
//! decide that from the disk itself, so a repeat can go through all steps again.

mod layout;
mod measure;
mod options;
mod plan;
mod survey;

use change::disks::Job;
use commands::steps::{Mode, Step, Steps};
use commands::watch::Watch;
use commands::{Problem, service};
use host::Places;
use host::disk::{Content, Task, copy};
use postgresql_types::size;

use super::edits::{Edits, edit};
use super::{hosts, is_replicated, local, unchanged, waits};
pub use options::Add;
use options::PerNode;
use plan::Plan;
pub use survey::references;

impl Add {
    fn mode(&self) -> Mode {
        Mode { dry_run: self.dry_run, yes: self.yes }
    }

    pub(super) fn run(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let _lock = super::lock(self.dry_run)?;
        let now = watch.until(|_| Ok(None))?;
        let name = super::service_name(&now, &self.service)?;
        match Plan::make(self, watch, &now, &name).map_err(unchanged)? {
            Some(plan) => drop(steps(&plan, &Edits::new(&plan.disk)).run(watch, self.mode())?),
            None => println!("Nothing to do: the data of {name} is on its disk already."),
        }
        if self.dry_run {
            return Ok(());
        }
        let first = crate::service::find_service(&now.configuration, &name)?
            .main_parts()
            .next()
            .map(|it| it.id.clone());
        crate::service::report(watch, first.as_deref().unwrap_or(&name))
    }
}

fn steps<'a>(plan: &'a Plan, edits: &'a Edits<'a>) -> Steps<'a> {
    let (disk, name) = (&plan.disk, &*plan.disk.service);
    let mut steps = Steps::new(plan.title());
    steps.ask_first();
    steps.on_failure(format!(
        "Run 'systole disk add {name}' to continue, or 'systole disk remove {name}' to give up."
    ));
    let note = Task::Note { disk: Box::new(disk.clone()), overwrite: plan.overwrite.clone() };
    steps.then(format!("{name} is kept on {} until this command has finished", disk.origin), move |watch| {
        // the record on this host comes first, because a repeat looks for it
        let others = disk.nodes().into_iter().filter(|it| *it != disk.origin);
        hosts::perform(watch, &Vec::from_iter([disk.origin.clone()].into_iter().chain(others)), name, &note)?;
        edit(watch, |it| edits.pin(it, Job::Add, &disk.origin))
    });
    if !plan.has_provider {
        prepare(&mut steps, plan);
    }
    steps.then(format!("the cluster starts {} on {}", edits.provider(), disk.origin), move |watch| {
        waits::retry(watch, edits.provider())?;
        edit(watch, |it| edits.add_provider(it))?;
        // after the commit, it may be in the group of the stopped service
        if plan.is_committed { Ok(()) } else { waits::until_serving(watch, edits.provider(), &disk.origin) }
    });
    if !plan.is_committed {
        fill(&mut steps, plan, edits);
    }
    steps.on_failure(format!(
        "The data is on the disk, and {name} may be down. Run 'systole disk add {name}' to continue."
    ));
    let text = format!(
        "{} is renamed to {0}.saved-TIME, and becomes an empty mount point",
        disk.directory.display()
    );
    steps.then(format!("{}: {text}", disk.nodes().join(", ")), move |watch| {
        // after a power loss, the configuration may be older than the disk
        stop(watch, edits, true)?;
        if plan.is_committed {
            hosts::perform(watch, &disk.nodes(), name, &Task::Guard)?;
        }
        hosts::perform(watch, &disk.nodes(), name, &Task::SetAside)
    });
    steps.then(format!("{name} starts on the disk"), move |watch| {
        if plan.is_committed {
            // with an old configuration, the cluster has tried to start it on the bare mount point
            super::clean_up(
                &edits.service(&change::Configuration::new(watch.session.cib()?))?.top,
                &disk.origin,
            );
        }
        edit(watch, |it| edits.join(it))
    });
    steps.note(&plan.notes());
    steps
}

/// Up to a volume that the cluster can start.
fn prepare<'a>(steps: &mut Steps<'a>, plan: &'a Plan) {
    let (disk, name) = (&plan.disk, &*plan.disk.service);
    if !is_replicated(disk) {
        steps.push(hosts::step(
            &disk.nodes(),
            name,
            "LVM gets a system id, unless it has one",
            vec![Task::Configure],
        ));
        steps.then(
            format!("{}: the disk is OVERWRITTEN with the volume group {}", disk.origin, disk.name()),
            move |watch| {
                hosts::one(watch, &disk.origin, name, Task::Create)?;
                hosts::perform(watch, &disk.nodes(), name, &Task::Admit)
            },
        );
        return;
    }
    let text = format!("the disks are OVERWRITTEN for the DRBD resource {}", disk.name());
    steps.push(hosts::step(&disk.nodes(), name, &text, vec![Task::Configure, Task::Down, Task::Create]));
    steps.then("the two disks connect", move |watch| {
        let connected = hosts::perform(watch, &disk.nodes(), name, &Task::Adjust)
            .and_then(|()| hosts::one(watch, &disk.origin, name, Task::SkipFirstSync));
        // only the cluster runs DRBD from now on
        let stopped = hosts::perform(watch, &disk.nodes(), name, &Task::Down);
        connected.and(stopped)
    });
}

/// Up to the commit.
fn fill<'a>(steps: &mut Steps<'a>, plan: &'a Plan, edits: &'a Edits<'a>) {
    let (disk, name) = (&plan.disk, &*plan.disk.service);
    let is_committed = move |watch: &mut Watch<'_>| {
        Ok::<_, Problem>(hosts::state(watch, &disk.origin, name)?.content == Some(Content::Committed))
    };
    steps.then(format!("{}: the disk gets an ext4 file system", disk.origin), move |watch| {
        hosts::one(watch, &disk.origin, name, Task::Format { files: plan.files })?;
        if is_committed(watch)? {
            return Ok(());
        }
        waits::retry(watch, &edits.ids.filling)?;
        edit(watch, |it| edits.add_filling(it))?;
        waits::until_serving(watch, &edits.ids.filling, &disk.origin)
    });
    let stopping = Step::new(format!("{name} stops"), move |watch| {
        stop(watch, edits, false)?;
        hosts::perform(watch, &disk.nodes(), name, &Task::Guard)
    });
    steps.push(stopping.with_undo(move |watch| {
        // the host refuses that once the disk may count
        hosts::one(watch, &disk.origin, name, Task::Abandon)?;
        edit(watch, |it| {
            edits.unmark(it, |mark, _| mark.stops);
            Ok(())
        })
    }));
    let text = format!(
        "{} ({} in {} files) is copied to the disk, and compared",
        disk.directory.display(),
        size(plan.bytes),
        plan.files
    );
    steps.then(text, move |watch| {
        let progress = |verb: &str, bytes: u64| {
            (watch.say)(&format!("{verb} {} of about {}", size(bytes), size(plan.bytes)))
        };
        copy::to_disk(&Places::system(), name, &progress).map_err(local)
    });
    let commit = Step::new("the copy on the disk counts from now on", move |watch| {
        stop(watch, edits, true)?;
        hosts::perform(watch, std::slice::from_ref(&disk.origin), name, &Task::Commit)
    });
    steps.push(commit.commits());
}

/// Stops the service, and with `unmounts` also the private mount.
fn stop(watch: &mut Watch<'_>, edits: &Edits<'_>, unmounts: bool) -> Result<(), Problem> {
    let configuration = change::Configuration::new(watch.session.cib()?);
    let mut ids = vec![edits.service(&configuration)?.top];
    ids.extend(
        (unmounts && configuration.resource(&edits.ids.filling).is_some()).then(|| edits.ids.filling.clone()),
    );
    edit(watch, |it| {
        edits.stop(it, Job::Add, &ids);
        Ok(())
    })?;
    service::until_stopped(watch, &ids)
}
