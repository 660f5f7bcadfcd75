//! `systole disk promote`, the emergency exit of a replicated disk whose other host is lost.

use change::disks;
use commands::steps::{Mode, Steps};
use commands::watch::Watch;
use commands::{Problem, exit, own};
use host::disk::Task;

use super::edits::{Edits, edit};
use super::{Found, hosts, is_replicated, refusal, unchanged, waits};
use crate::resync;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole disk promote mariadb --accept-loss --confirm-off node1\n\nUse it only if the other host cannot be brought back: the writes that only that host has are lost.\nExits with 107 if --accept-loss or --confirm-off is missing."
)]
pub struct Promote {
    /// The service, as 'systole service list' names it
    service: String,
    /// Use the remaining copy although it may lack confirmed writes
    #[arg(long)]
    accept_loss: bool,
    /// This host is powered off, and will not be started while the other one is down
    #[arg(long, value_name = "NODE")]
    confirm_off: Option<String>,
    /// How long to wait for each start
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Do not ask
    #[arg(short, long)]
    yes: bool,
}

struct Plan {
    survivor: String,
    lost: String,
}

impl Promote {
    pub(super) fn run(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let _lock = super::lock(self.dry_run)?;
        let found = Found::of(watch, &self.service).map_err(unchanged)?;
        let plan = self.plan(&found).map_err(unchanged)?;
        let (edits, name) = (Edits::new(&found.disk), &found.disk.service);
        if !steps(&found, &plan, &edits).run(watch, Mode { dry_run: self.dry_run, yes: self.yes })? {
            return Ok(());
        }
        let Plan { survivor, lost } = &plan;
        println!(
            "{name} uses the copy on {survivor}, which is now the only one.\nNever start {lost} while {survivor} is down: it would serve its own \
             copy. When both run, give that copy up:\n  systole disk rebuild {name} {lost} --accept-loss"
        );
        Ok(())
    }

    fn plan(&self, found: &Found) -> Result<Plan, Problem> {
        let (disk, name) = (&found.disk, &found.disk.service);
        if !is_replicated(disk) {
            return Err(refusal(format!(
                "the disk of {name} is shared, so it has no copy to promote: 'systole why {name}' shows what it waits for"
            )));
        }
        if let Some((node, _)) = found.states.mounted() {
            return Err(refusal(format!("the disk of {name} is in use on {node}")));
        }
        let is_there = |node: &String| found.states.answered.contains_key(node) || found.now.is_online(node);
        let (there, lost): (Vec<_>, Vec<_>) = disk.nodes().into_iter().partition(is_there);
        let ([survivor], [lost]) = (&there[..], &lost[..]) else {
            return Err(refusal(match there.len() {
                0 => format!("no host with a copy of {name} answers"),
                _ => "both hosts answer, so nothing has to be lost: repair the replication link, or power off the host that you give up".to_owned(),
            }));
        };
        found.states.require(std::slice::from_ref(survivor))?;
        match found.states.answered[survivor].copy.as_deref() {
            Some("UpToDate" | "Consistent" | "Outdated") => {}
            state => {
                let state = state.unwrap_or("in an unknown state");
                return Err(refusal(format!(
                    "the copy on {survivor} is {state}, so it is not a whole file system: bring {lost} back, or restore a backup"
                )));
            }
        }
        // going on without quorum takes every absent node to be off
        let mut nodes = found.now.configuration.node_names().into_iter();
        if let Some(other) =
            nodes.find(|it| !found.now.live.quorate && it != lost && !found.now.is_online(it))
        {
            return Err(refusal(format!(
                "the cluster has no quorum, and {other} is missing too: start that node first"
            )));
        }
        let mut needs = Vec::new();
        if !self.accept_loss {
            needs.push(format!("The copy on {survivor} may lack writes that {lost} has confirmed. To lose them, add --accept-loss."));
        }
        if self.confirm_off.as_ref() != Some(lost) {
            needs.push(format!("{lost} cannot be reached, and could be using its copy. Make sure that its power is off, and add --confirm-off {lost}"));
        }
        match needs.is_empty() {
            true => Ok(Plan { survivor: survivor.clone(), lost: lost.clone() }),
            false => Err(Problem::new(exit::UNSAFE, needs.join(" "))),
        }
    }
}

fn steps<'a>(found: &'a Found, plan: &'a Plan, edits: &'a Edits<'a>) -> Steps<'a> {
    let (name, Plan { survivor, lost }) = (&*found.disk.service, plan);
    let mut steps = Steps::new(format!("Promoting the copy of {name} on {survivor}:"));
    steps.ask_first();
    steps.on_failure("Run this command again to continue.");
    let has_quorum = found.now.live.quorate;
    steps.then(format!("{lost}: taken to be off"), move |_| {
        // a node of a pair that boots alone waits for the other one
        let ended = match has_quorum {
            true => own::ask("stonith_admin", &["--confirm", lost]),
            false => own::ask("pcs", &["quorum", "unblock", "--force"]),
        };
        (ended.code == 0).then_some(()).ok_or_else(|| refusal(ended.stderr.trim()))
    });
    let is_forced = found.states.answered[survivor].copy.as_deref() != Some("UpToDate");
    // DRBD's handler removes it after the next resynchronisation
    let id = format!("drbd-fence-by-handler-{}-{}", found.disk.name(), edits.ids.clone);
    steps.then(format!("only {survivor} may be promoted"), move |watch| {
        edit(watch, |it| {
            disks::hand_over(it, &id, &edits.ids.clone, survivor, is_forced);
            Ok(())
        })?;
        let is_started = |now: &_| {
            resync::copies(now, edits.provider())
                .and_then(|it| it.member(survivor))
                .is_some_and(|it| it.role.is_some())
        };
        watch
            .until(|now| {
                Ok(now.activity().or((!is_started(now)).then(|| format!("the start of DRBD on {survivor}"))))
            })
            .map(drop)
    });
    let text = format!("its copy is declared current, and the writes that only {lost} has are LOST");
    steps.push(hosts::step(std::slice::from_ref(survivor), name, &text, vec![Task::Force]));
    steps.then(format!("{name} starts on {survivor}"), move |watch| {
        waits::until_serving(watch, edits.provider(), survivor)?;
        commands::service::until_up(watch, name, &edits.users(&found.now.configuration)?).map(drop)
    });
    steps
}
