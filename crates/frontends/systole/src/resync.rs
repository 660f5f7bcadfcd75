//! Waits for the resynchronisation of a replicated disk.

use std::time::{Duration, Instant};

use commands::Problem;
use commands::watch::{Snapshot, Watch};
use view::health::replication::{Condition, Member, Replication};
use view::why::{CopyTrouble, Manager};

use crate::steps::refusal;

/// For so long, a host may still report the state from before a repair.
const OLD_REPORT: Duration = Duration::from_secs(45);

/// The copies of the DRBD primitive `id`.
pub fn copies<'s>(now: &'s Snapshot, id: &str) -> Option<&'s Replication> {
    now.survey.disks().find(|it| it.id == id)
}

/// Waits for the standbys of a service's replicated disks that are being resynchronised. Until then, such a node could serve only
/// for as long as its peer stays up.
pub fn until_resynchronised(watch: &mut Watch<'_>, service: &str) -> Result<(), Problem> {
    let now = Snapshot::of(watch.session)?;
    if now.survey.disks().all(|it| it.resyncing().next().is_none()) {
        return Ok(());
    }
    let health = commands::health::assess(&now.configuration, Some(&now.live));
    let ids =
        health.disks.iter().filter(|it| health.name(&it.id) == service).flat_map(|it| &it.replicated_by);
    for data in ids.filter_map(|id| copies(&now, id)) {
        let is_standby = |it: &&Member| data.primary().is_none_or(|primary| primary.node != it.node);
        for Member { node, .. } in data.resyncing().filter(is_standby) {
            (watch.say)(&format!(
                "The disk of {service} is being resynchronised on {node}, so the move waits."
            ));
            until_current(watch, &data.id, node)?;
        }
    }
    Ok(())
}

/// Waits until the copy on this node is current. The timeout begins again with each percent.
///
/// # Errors
/// The copy is in a state that does not end by itself, such as a split brain that DRBD has found only now.
pub fn until_current(watch: &mut Watch<'_>, id: &str, node: &str) -> Result<(), Problem> {
    let mut best = None;
    let mut stuck_since = None;
    loop {
        let before = best;
        let mut is_current = false;
        watch.until(|now| {
            let Some(member) = copies(now, id).and_then(|it| it.member(node)) else {
                return Err(refusal(format!("{id} has no copy on {node}")));
            };
            let stuck = member
                .problem
                .as_ref()
                .filter(|it| it.copy_trouble().is_some_and(CopyTrouble::needs_administrator));
            stuck_since = stuck.map(|_| stuck_since.unwrap_or_else(Instant::now));
            if let Some(cause) = stuck.filter(|_| stuck_since.is_some_and(|it| it.elapsed() > OLD_REPORT)) {
                let text = format!("{}\n  -> {}", cause.sentence(), cause.advice(Manager::Systole));
                return Err(refusal(text));
            }
            is_current = member.condition == Condition::Current && now.activity().is_none();
            best = best.max(member.progress);
            Ok((!is_current && best == before)
                .then(|| format!("the copy on {node}, which is {}", member.describe())))
        })?;
        if is_current {
            return Ok(());
        }
        (watch.say)(&format!("Resynchronised {} %", best.unwrap_or(0)));
    }
}
