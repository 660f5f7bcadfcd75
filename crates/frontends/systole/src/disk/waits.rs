//! Waits for the resources of a disk.

use std::time::{Duration, Instant};

use commands::Problem;
use commands::watch::{Snapshot, Watch};
use view::health::replication::{Condition, Replication};
use view::why::{CopyTrouble, Manager};

use super::refusal;

/// For so long, a host may still report the state from before a repair.
const OLD_REPORT: Duration = Duration::from_secs(45);

/// Forgets the failures of a primitive, so that a repeated command gets a new start.
pub fn retry(watch: &mut Watch<'_>, id: &str) -> Result<(), Problem> {
    let now = watch.idle()?;
    now.survey
        .fail_counts
        .iter()
        .filter(|it| cib::base_name(&it.resource) == id)
        .for_each(|it| super::clean_up(id, &it.node));
    Ok(())
}

/// Waits until a primitive serves on this node.
pub fn until_serving(watch: &mut Watch<'_>, id: &str, node: &str) -> Result<(), Problem> {
    let hosts = commands::service::until_up(watch, id, &[id.to_owned()])?;
    match hosts.iter().any(|it| it == node) {
        true => Ok(()),
        false => Err(refusal(format!("{id} is not running on {node}: 'systole why {id}' shows why"))),
    }
}

/// The copies of the DRBD primitive `id`.
pub fn copies<'s>(now: &'s Snapshot, id: &str) -> Option<&'s Replication> {
    now.survey.disks().find(|it| it.id == id)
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
