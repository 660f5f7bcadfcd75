//! `systole disk grow`. Each of its tools does nothing if its work is done, so a repeat finishes the job.

use commands::Problem;
use commands::steps::{Mode, Steps};
use commands::watch::Watch;
use host::disk::Task;
use postgresql_types::size;

use super::edits::Edits;
use super::{Found, hosts, is_replicated, refusal, unchanged};
use crate::resync;

/// The metadata of LVM or DRBD takes less than this, and a thousandth of the disk.
const METADATA: u64 = 8 << 20;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole disk grow mariadb\n\nFirst enlarge the disk, and rescan it on every host until 'lsblk' shows the new size. The service keeps running."
)]
pub struct Grow {
    /// The service, as 'systole service list' names it
    service: String,
    /// How long to wait without any progress
    #[arg(long, value_name = "SECONDS", default_value_t = 900)]
    pub timeout: u32,
    /// Check the hosts and show the plan, without changing anything
    #[arg(long)]
    dry_run: bool,
}

impl Grow {
    pub(super) fn run(&self, watch: &mut Watch<'_>) -> Result<(), Problem> {
        let _lock = super::lock(self.dry_run)?;
        let found = Found::of(watch, &self.service).map_err(unchanged)?;
        let (active, bytes) = check(&found).map_err(unchanged)?;
        let (disk, name) = (&found.disk, &*found.disk.service);
        let edits = Edits::new(disk);
        let mut steps = Steps::new(format!("Growing the disk of {name}:"));
        steps.on_failure(format!("Run 'systole disk grow {name}' to continue."));
        let text = format!("the volume and its file system grow to fill {}", size(bytes));
        steps.push(hosts::step(std::slice::from_ref(&active), name, &text, vec![Task::Grow]));
        for node in disk.nodes().into_iter().filter(|it| is_replicated(disk) && *it != active) {
            let id = edits.provider();
            steps.then(format!("{node}: the new space is synchronised"), move |watch| {
                // the hosts report a resynchronisation only at their next check
                watch.order_checks(api::CheckAction::Passive, vec![id.to_owned()])?;
                resync::until_current(watch, id, &node)
            });
        }
        if steps.run(watch, Mode { dry_run: self.dry_run, yes: true })? {
            crate::steps::refresh_checks();
            let now = hosts::state(watch, &active, name)?.volume_bytes.unwrap_or(0);
            println!("The disk of {name} has {}.", size(now));
        }
        Ok(())
    }
}

/// Gives the active node, and the size that all hosts have.
fn check(found: &Found) -> Result<(String, u64), Problem> {
    let (disk, (active, state)) = (&found.disk, found.active()?);
    found.states.require(&disk.nodes())?;
    let mut sizes = Vec::new();
    for node in disk.nodes() {
        let bytes = found.states.answered[&node].disk_bytes;
        sizes.push((
            bytes.ok_or_else(|| {
                refusal(format!("{node} cannot open its disk: 'systole disk status' shows more"))
            })?,
            node,
        ));
    }
    let smallest = sizes.iter().map(|(bytes, _)| *bytes).min().unwrap_or(0);
    let has_room = smallest.saturating_sub(smallest / 1000 + METADATA) > state.volume_bytes.unwrap_or(0);
    // a standby that has not seen a shared disk grow could not activate it; local disks may differ
    if sizes.iter().any(|(bytes, _)| *bytes != smallest) && !(is_replicated(disk) && has_room) {
        let list = Vec::from_iter(sizes.iter().map(|(bytes, node)| format!("{node} sees {}", size(*bytes))))
            .join(", ");
        return Err(refusal(format!(
            "not all hosts have the new size ({list}): enlarge or rescan the disk, until 'lsblk' shows it"
        )));
    }
    if is_replicated(disk) && !state.is_in_sync {
        return Err(refusal("both copies have to be current: 'systole disk status' shows what is wrong"));
    }
    Ok((active.clone(), smallest))
}
