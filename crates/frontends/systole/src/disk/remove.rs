//! `systole disk remove`. The disk counts until its copy on the host has been compared, and it is never changed.

use change::disks::{Job, Mark};
use commands::steps::{Mode, Step, Steps};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, service};
use host::Places;
use host::disk::{Content, Disk, Task, copy, directory};
use postgresql_types::size;

use super::edits::{Edits, edit};
use super::hosts::{self, States};
use super::{has_disk, local, refusal, unchanged, unfinished};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole disk remove mariadb --dry-run\n  systole disk remove mariadb\n\nRun it on the host that has the disk mounted. The service is down while its data is copied, and then stays on that host.\nThe disk keeps its data. After an interruption, run it again. It also gives up an unfinished 'systole disk add'."
)]
pub struct Remove {
    /// The service, as 'systole service list' names it
    service: String,
    /// How long to wait for each start and stop; the copy has no limit
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the service stops
    #[arg(short, long)]
    yes: bool,
}

/// What is left to do.
enum Stage {
    /// `systole disk add` has not committed its copy.
    Unfinished,
    /// The data, of this size, has to be copied back.
    Mounted(u64),
    /// The data has been copied back, and the service has been stopped since.
    Returned,
    /// Only the hosts' records are left.
    Removed,
}

struct Plan {
    disk: Disk,
    stage: Stage,
    here: String,
    /// The other hosts of the disk that answer, and those that do not.
    others: Vec<String>,
    absent: Vec<String>,
}

impl Remove {
    pub(super) fn run(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let _lock = super::lock(self.dry_run)?;
        let now = watch.until(|_| Ok(None))?;
        let name = super::service_name(&now, &self.service)?;
        let plan = Plan::make(watch, &now, &name).map_err(unchanged)?;
        let edits = Edits::new(&plan.disk);
        if !plan.steps(&edits).run(watch, Mode { dry_run: self.dry_run, yes: self.yes })? {
            return Ok(());
        }
        let users = edits.users(&now.configuration)?;
        let hosts = service::until_up(watch, &name, &users)?;
        let state = if hosts.is_empty() {
            "is stopped".to_owned()
        } else {
            format!("is running on {}", hosts.join(", "))
        };
        println!("{name} {state}, with its data in {} on {}.", plan.disk.directory.display(), plan.here);
        if !matches!(plan.stage, Stage::Unfinished) {
            println!("It no longer fails over: the constraint {} keeps it there.", edits.ids.home);
        }
        println!(
            "The disk was left as it is. Before it can be used again, erase its signatures with 'wipefs --all'."
        );
        Ok(())
    }
}

impl Plan {
    fn make(watch: &mut Watch<'_>, now: &Snapshot, name: &str) -> Result<Plan, Problem> {
        let (states, here) = (States::ask(watch, now, name)?, now.live.node.clone());
        states.require(std::slice::from_ref(&here))?;
        let elsewhere =
            |node: &str| Err(refusal(format!("the data of {name} is on {node}: run this command there")));
        let Some(record) = states.record(&here) else {
            let other = states
                .mounted()
                .map(|(node, _)| node)
                .or(states.answered.values().find_map(|it| Some(&it.record.as_ref()?.disk.origin)));
            return other.filter(|it| **it != here).map_or(Err(super::no_disk(name)), |node| elsewhere(node));
        };
        let (disk, state) = (record.disk.clone(), &states.answered[&here]);
        let is_stopped = Mark::all(&now.cib.configuration)
            .any(|it| it.service == name && it.job == Job::Remove && it.stops);
        let stage = match (has_disk(now, name), states.mounted()) {
            (true, Some((node, _))) if *node != here => return elsewhere(node),
            (true, Some(_)) => Stage::Mounted(check_room(&disk)?),
            (true, None) if record.is_returned && is_stopped => Stage::Returned,
            (true, None) => {
                let keeper = states
                    .answered
                    .iter()
                    .find(|(_, it)| is_stopped && it.record.as_ref().is_some_and(|it| it.is_returned));
                return keeper.map_or_else(
                    || Err(refusal(format!("the disk of {name} has to be mounted for the copy: 'systole why {name}-files' shows why it is not"))),
                    |(node, _)| elsewhere(node),
                );
            }
            (false, _) if record.is_returned => Stage::Removed,
            (false, _) if disk.origin != here => return elsewhere(&disk.origin),
            (false, _)
                if record.is_set_aside || record.is_copied && state.content != Some(Content::Filling) =>
            {
                return Err(refusal(format!(
                    "the data of {name} is on the disk already: run 'systole disk add {name}' first"
                )));
            }
            (false, _) => Stage::Unfinished,
        };
        if let (Stage::Mounted(_), None) = (&stage, unfinished(now, name)) {
            service::Switch::of(now, &Edits::new(&disk).service(&now.configuration)?)?;
        }
        let (others, absent): (Vec<_>, Vec<_>) = disk
            .nodes()
            .into_iter()
            .filter(|it| *it != here)
            .partition(|it| states.answered.contains_key(it));
        states.require(&Vec::from_iter(absent.iter().filter(|it| now.is_online(it)).cloned()))?;
        Ok(Plan { disk, stage, here, others, absent })
    }

    fn steps<'a>(&'a self, edits: &'a Edits<'a>) -> Steps<'a> {
        let (name, here) = (&*self.disk.service, &*self.here);
        let mut steps = Steps::new(format!("Removing the disk of {name}:"));
        steps.ask_first();
        steps.on_failure(format!("Run 'systole disk remove {name}' to continue."));
        match self.stage {
            Stage::Unfinished => {
                let text = format!(
                    "{} stays as it is, and the unfinished copy is given up",
                    self.disk.directory.display()
                );
                steps.push(hosts::step(&[here.to_owned()], name, &text, vec![Task::Abandon]));
                self.take_out(&mut steps, edits, None);
            }
            Stage::Mounted(bytes) => {
                self.copy_back(&mut steps, edits, bytes);
                self.take_out(&mut steps, edits, Some(here));
                steps.note(&super::interruption(name));
            }
            Stage::Returned => self.take_out(&mut steps, edits, Some(here)),
            Stage::Removed => {}
        }
        // this host comes last, because a repeat needs its record
        let nodes = Vec::from_iter(self.others.iter().cloned().chain([here.to_owned()]));
        steps.push(hosts::step(&nodes, name, "the record of the disk is removed", vec![Task::Forget]));
        for node in &self.absent {
            steps.note(&format!("{node} does not answer, so it keeps the disk's files, and cannot start {name} (docs/reference/disk-layout.md)."));
        }
        steps
    }

    fn copy_back<'a>(&'a self, steps: &mut Steps<'a>, edits: &'a Edits<'a>, bytes: u64) {
        let name = &*self.disk.service;
        let stopping =
            Step::new(format!("{name} stops, and the disk stays mounted on {}", self.here), move |watch| {
                // later steps wait for an idle cluster, and the service would be down meanwhile
                watch.idle()?;
                copy::distrust_returned(&Places::system(), name).map_err(local)?;
                let users = edits.users(&change::Configuration::new(watch.session.cib()?))?;
                edit(watch, |it| {
                    // an earlier run may have begun to unmount the disk
                    edits.unmark(it, |_, _| true);
                    edits.stop(it, Job::Remove, &users[..users.len().min(1)]);
                    edits.pin(it, Job::Remove, &self.here)
                })?;
                service::until_stopped(watch, &users)?;
                super::waits::until_serving(watch, &edits.ids.files, &self.here)
            });
        steps.push(stopping.with_undo(move |watch| {
            edit(watch, |it| {
                edits.unmark(it, |_, _| true);
                Ok(())
            })
        }));
        let text = format!(
            "{}: the data ({}) is copied to the host's own disk, and compared",
            self.here,
            size(bytes)
        );
        let copying = Step::new(text, move |watch| {
            let progress = |verb: &str, done: u64| {
                (watch.say)(&format!("{verb} {} of about {}", size(done), size(bytes)))
            };
            copy::from_disk(&Places::system(), name, &progress).map_err(local)
        });
        steps.push(copying.commits());
    }

    /// With `home`, the data that was copied back to that node takes the place of the mount.
    fn take_out<'a>(&'a self, steps: &mut Steps<'a>, edits: &'a Edits<'a>, home: Option<&'a str>) {
        let name = &*self.disk.service;
        steps.then("the cluster stops the disk", move |watch| {
            let ids = edits.existing(&change::Configuration::new(watch.session.cib()?));
            edit(watch, |it| {
                edits.stop(it, if home.is_some() { Job::Remove } else { Job::Add }, &ids);
                Ok(())
            })?;
            service::until_stopped(watch, &ids)
        });
        if let Some(node) = home {
            let text = format!("the copy becomes {}", self.disk.directory.display());
            steps.push(hosts::step(&[node.to_owned()], name, &text, vec![Task::Restore]));
        }
        let nodes = Vec::from_iter([self.here.clone()].into_iter().chain(self.others.iter().cloned()));
        steps.push(hosts::step(&nodes, name, "the units no longer need the disk", vec![Task::Release]));
        steps.then("the disk is removed from the configuration", move |watch| {
            edit(watch, |it| edits.remove(it, home))
        });
    }
}

/// Gives the size of the data.
fn check_room(disk: &Disk) -> Result<u64, Problem> {
    directory::refuse_interactive_users(&disk.directory).map_err(local)?;
    let (bytes, free) = (
        directory::inventory(&disk.directory).map_err(local)?.bytes,
        copy::room_for_return(disk).map_err(local)?,
    );
    match bytes + bytes / 50 < free {
        true => Ok(bytes),
        false => Err(refusal(format!(
            "the data needs {}, and only {} is free beside {}",
            size(bytes),
            size(free),
            disk.directory.display()
        ))),
    }
}
