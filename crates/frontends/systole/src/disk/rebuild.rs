//! `systole disk rebuild`: gives one host what it needs for an existing disk. The service keeps running on another host.

use change::Configuration;
use commands::steps::{Mode, Steps};
use commands::watch::Watch;
use commands::{Problem, exit};
use host::disk::{Disk, Inspection, Query, Task};
use postgresql_types::size;
use view::health::replication::{Condition, Member};
use view::why::CopyTrouble;

use super::add::references;
use super::edits::{self, Edits, edit};
use super::{Found, hosts, is_replicated, refusal, unchanged};
use crate::preconditions::refuse;
use crate::resync;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole disk rebuild mariadb node2 --device /dev/sdc    a new local disk\n  systole disk rebuild mariadb node2                      a repaired disk, or a host that was installed again\n  systole disk rebuild mariadb node2 --accept-loss        give up node2's changes after a split brain\n\nThe service keeps running. Exits with 107 if --accept-loss is needed."
)]
pub struct Rebuild {
    /// The service, as 'systole service list' names it
    service: String,
    /// The node to repair or to add
    node: String,
    /// Its disk. Default: the one that it had
    #[arg(long, value_name = "PATH")]
    device: Option<String>,
    /// Use the new disk with this serial although it has unknown bytes
    #[arg(long, value_name = "SERIAL")]
    overwrite: Vec<String>,
    /// Discard the writes that only this node's copy has
    #[arg(long)]
    accept_loss: bool,
    /// How long to wait without any progress
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

/// What happens to the node's own copy.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Repair {
    /// The disk is shared.
    Admit,
    /// DRBD decides what it lacks.
    Reconnect,
    Discard,
    /// It gets a blank disk.
    Replace,
}

struct Plan {
    /// With the node's device.
    disk: Disk,
    repair: Repair,
    /// The node with the data that counts.
    source: String,
    /// The hosts of the disk that answer.
    hosts: Vec<String>,
    device_line: String,
}

impl Rebuild {
    pub(super) fn run(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let _lock = super::lock(self.dry_run)?;
        let found = Found::of(watch, &self.service).map_err(unchanged)?;
        let plan = self.plan(watch, &found).map_err(unchanged)?;
        let edits = Edits::new(&plan.disk);
        if self.steps(&plan, &edits).run(watch, Mode { dry_run: self.dry_run, yes: self.yes })? {
            let users = edits.service(&found.now.configuration)?;
            crate::service::report(watch, users.main_parts().next().map_or(&users.name, |it| &it.id))?;
        }
        Ok(())
    }

    fn plan(&self, watch: &mut Watch<'_>, found: &Found) -> Result<Plan, Problem> {
        let (node, mut disk) = (&self.node, found.disk.clone());
        let source = found.active()?.0.clone();
        found.states.require(std::slice::from_ref(node))?;
        let member = resync::copies(&found.now, Edits::new(&disk).provider()).and_then(|it| it.member(node));
        // DRBD's primary goes on with its peer's disk when its own has failed
        if source == *node && member.is_none_or(|it| it.condition == Condition::Current) {
            let name = &disk.service;
            return Err(refusal(format!(
                "{name} runs on {node}, so the data there counts. To replace that disk, move the service first"
            )));
        }
        if is_replicated(&disk) {
            self.check_source(found, &source)?;
        }
        let inspection = self.inspect(watch, found, &source)?;
        let device = inspection.device.as_ref().ok_or_else(|| refusal(format!("{node} has no such disk")))?;
        disk.devices.insert(node.clone(), device.path.clone());
        let repair = self.repair(found, &inspection, member, &device.path)?;
        let hosts =
            Vec::from_iter(disk.nodes().into_iter().filter(|it| found.states.answered.contains_key(it)));
        let device_line =
            format!("  {node}: {}, {}, serial {}", device.kernel_name, size(device.bytes), device.serial);
        Ok(Plan { disk, repair, source, hosts, device_line })
    }

    /// The other copy has to be current, and in use.
    fn check_source(&self, found: &Found, source: &str) -> Result<(), Problem> {
        let (name, node) = (&found.disk.service, &self.node);
        if !found.disk.devices.contains_key(node) {
            let nodes = found.disk.nodes().join(" and ");
            return Err(refusal(format!(
                "the disk of {name} is replicated between {nodes}; a new host has to get one of those names"
            )));
        }
        if source == node {
            return Err(refusal(format!(
                "{node} is DRBD's primary, and works with its peer's disk: run 'systole service move {name}' first"
            )));
        }
        match found.states.answered[source].copy.as_deref() {
            Some("UpToDate") => Ok(()),
            other => Err(refusal(format!(
                "the copy on {source} is {}, so it cannot be the source",
                other.unwrap_or("in an unknown state")
            ))),
        }
    }

    fn inspect(&self, watch: &mut Watch<'_>, found: &Found, source: &str) -> Result<Inspection, Problem> {
        let (disk, node) = (&found.disk, &self.node);
        let device = self
            .device
            .as_ref()
            .or(disk.devices.get(node))
            .or(disk.devices.get(source))
            .cloned()
            .unwrap_or_default();
        let owners = match hosts::one(watch, source, &disk.service, Task::ListOwners)? {
            host::disk::Answer::Owners(owners) => owners,
            _ => Vec::new(),
        };
        let query = Query {
            service: disk.service.clone(),
            device,
            wwid: None,
            overwrite: self.overwrite.clone(),
            directory: disk.directory.clone(),
            owners,
            references: references(&found.now.configuration),
            address: if let host::disk::Layout::Replicated(link) = &disk.layout {
                link.addresses.get(node).copied()
            } else {
                None
            },
            disk: Some(disk.clone()),
        };
        let mut inspection = hosts::inspect(watch, node, query)?;
        let mut reasons = std::mem::take(&mut inspection.errors);
        reasons.extend(if is_replicated(disk) { inspection.drbd.clone() } else { inspection.lvm.clone() });
        if !inspection.is_ours {
            reasons.extend(inspection.named_by.iter().map(|id| format!("the resource {id} uses this disk")));
        }
        refuse(reasons.into_iter().map(|it| format!("on {node}: {it}")).collect())?;
        Ok(inspection)
    }

    fn repair(
        &self,
        found: &Found,
        inspection: &Inspection,
        member: Option<&Member>,
        path: &str,
    ) -> Result<Repair, Problem> {
        let (name, node) = (&found.disk.service, &self.node);
        let trouble = member.and_then(|it| it.problem.as_ref()?.copy_trouble());
        match (is_replicated(&found.disk), inspection.is_ours) {
            (false, true) => Ok(Repair::Admit),
            (false, false) => Err(refusal(format!(
                "on {node}: {path} is not the shared disk of {name}: name that with --device"
            ))),
            (true, true) if trouble == Some(CopyTrouble::SplitBrain) && !self.accept_loss => {
                Err(Problem::new(
                    exit::UNSAFE,
                    format!(
                        "the copy on {node} may have writes that the other lacks. To look at it first, run this on {node}:\n  \
                     mount -t ext4 -o ro,noload,loop {path} /mnt\nTo discard those writes, unmount it, and add --accept-loss."
                    ),
                ))
            }
            (true, true)
                if self.accept_loss
                    && member.is_some_and(|it| it.condition == Condition::Behind)
                    && trouble != Some(CopyTrouble::NoDisk) =>
            {
                Ok(Repair::Discard)
            }
            (true, true) => Ok(Repair::Reconnect),
            (true, false) => {
                let needed = found.active()?.1.volume_bytes.unwrap_or(0);
                let bytes = inspection.device.as_ref().map_or(0, |it| it.bytes);
                if bytes < needed + needed / 32768 + (36 << 10) {
                    return Err(refusal(format!(
                        "on {node}: {path} has {bytes} bytes, which is too small for a copy of {needed} bytes and DRBD's metadata"
                    )));
                }
                Ok(Repair::Replace)
            }
        }
    }

    fn steps<'a>(&'a self, plan: &'a Plan, edits: &'a Edits<'a>) -> Steps<'a> {
        let (name, node) = (&*plan.disk.service, std::slice::from_ref(&self.node));
        let mut steps = Steps::new(format!("Rebuilding the disk of {name} on {}:", self.node));
        steps.ask_first();
        steps.on_failure(format!(
            "{name} keeps running on {}. Run this command again to continue.",
            plan.source
        ));
        let note = |overwrite: Vec<String>| Task::Note { disk: Box::new(plan.disk.clone()), overwrite };
        steps.then(
            format!("{}: the disk is configured, and the units depend on it", self.node),
            move |watch| {
                if plan.repair == Repair::Replace && hosts::state(watch, &self.node, name)?.record.is_some() {
                    hosts::perform(watch, node, name, &Task::Detach)?;
                }
                hosts::perform(watch, node, name, &note(self.overwrite.clone()))?;
                hosts::perform(watch, &plan.hosts, name, &note(Vec::new()))?;
                // both files of DRBD have the node's device, and the secret
                let configured = if plan.repair == Repair::Admit { node } else { &plan.hosts };
                hosts::perform(watch, configured, name, &Task::Configure)?;
                [Task::Guard, Task::SetAside]
                    .iter()
                    .try_for_each(|task| hosts::perform(watch, node, name, task))
            },
        );
        match plan.repair {
            Repair::Admit => {
                steps.push(hosts::step(node, name, "LVM finds the volume group", vec![Task::Admit]))
            }
            Repair::Reconnect => {}
            Repair::Discard => steps.push(hosts::step(
                node,
                name,
                "the writes that only this copy has are DISCARDED",
                vec![Task::Discard],
            )),
            Repair::Replace => {
                steps.push(hosts::step(node, name, "the blank disk is OVERWRITTEN", vec![Task::Create]))
            }
        }
        steps.then(format!("the cluster may use {}", self.node), move |watch| self.admit(watch, plan, edits));
        if plan.repair != Repair::Admit {
            steps.then(format!("{} gets what it lacks from {}", self.node, plan.source), move |watch| {
                watch.order_checks(api::CheckAction::Passive, vec![edits.provider().to_owned()])?;
                resync::until_current(watch, edits.provider(), &self.node)
            });
        }
        steps.note(&format!("The disk:\n{}", plan.device_line));
        steps
    }

    fn admit(&self, watch: &mut Watch<'_>, plan: &Plan, edits: &Edits<'_>) -> Result<(), Problem> {
        let (name, id) = (&plan.disk.service, edits.provider());
        if plan.repair == Repair::Admit {
            edit(watch, |it: &mut Configuration| edits::apply(it, &[wizards::only_on(id, &self.node, "0")]))?;
        } else {
            let now = watch.idle()?;
            let is_running = resync::copies(&now, id)
                .and_then(|it| it.member(&self.node))
                .is_some_and(|it| it.role.is_some());
            // otherwise the cluster starts DRBD there
            if is_running && plan.repair != Repair::Discard {
                hosts::one(watch, &self.node, name, Task::Adjust)?;
            }
            hosts::one(watch, &plan.source, name, Task::Adjust)?;
        }
        // a start that has failed for want of the disk would keep it off the node
        for resource in [id, &edits.ids.files] {
            super::clean_up(resource, &self.node);
        }
        watch.idle().map(drop)
    }
}
