//! The settings that let exactly one of two nodes survive a split (`docs/install/two-nodes.md`).

use change::{Change, Configuration, properties};
use cluster::fencing::race::{DEFAULT_HEAD_START, TIE_BREAKER};
use commands::{Problem, Session};
use view::why::Remedy;

const DELAY: &str = "priority-fencing-delay";

/// Turns the tie-breaker on, unless the cluster has a setting of its own. Returns whether it did.
///
/// The delay and the priority are not needed for that. They keep a head start under Pacemaker, and on nodes of older releases.
pub fn enable() -> Result<bool, Problem> {
    Session::open(None)?.edit("systole", |configuration: &mut Configuration| {
        if properties::of_all_sets(configuration).iter().any(|(name, _)| name == TIE_BREAKER || name == DELAY)
        {
            return Ok(false);
        }
        let values = vec![
            (TIE_BREAKER.to_owned(), "true".to_owned()),
            (DELAY.to_owned(), format!("{}s", DEFAULT_HEAD_START / 1000)),
        ];
        change::apply(configuration, &Change::SetProperties { values }, false)?;
        if !view::checkup::has_priorities(configuration) {
            Remedy::ResourceDefault("priority", "1".to_owned()).apply(configuration);
        }
        Ok(true)
    })
}
