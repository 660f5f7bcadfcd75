//! Timing of nodes that take themselves down (rule 4.59), so that others may simply wait until they are dead
//! (rule 4.59.1): everything follows from one declared bound.
//!
//! The bound is the time within which a host that is not healthy any more is certainly dead
//! (`SBD_WATCHDOG_TIMEOUT` of the host). The daemon says again and again that it is healthy; the watchdog is
//! fed only while that was said not longer than [`Timing::stale`] ago, and fires [`Timing::device`] after the
//! last feeding. Both together are the bound. Others may take the host for dead when the cluster's
//! `fencing-watchdog-timeout` has passed, which is refused below the bound.

/// Shortest bound that can be kept: a hardware watchdog counts whole seconds, and one of them is the daemon's.
pub const SHORTEST_BOUND: u64 = 2_000;

/// The warning for a node that leaves cleanly while its resources keep running.
pub const LEFT_RUNNING: &str =
    "This disarms the watchdog, so it cannot fence this node until the cluster runs there again";

/// The same for a node that has lost quorum.
pub const LEFT_ARMED: &str = "This node has lost quorum, so the watchdog stays armed and will reset the host";

/// What a bound means, all in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// What was declared.
    pub bound: u64,
    /// Timeout of the watchdog device: whole seconds.
    pub device: u64,
    /// How old the last word that all is well may be when the device is fed.
    pub stale: u64,
    /// Pause between feedings.
    pub feed: u64,
    /// Longest pause between two words that all is well.
    pub report: u64,
}

impl Timing {
    /// Whether a bound can be kept at all.
    ///
    /// # Errors
    /// It is too short.
    pub fn check_bound(bound: u64) -> Result<(), String> {
        if bound >= SHORTEST_BOUND {
            return Ok(());
        }
        let shortest = SHORTEST_BOUND / 1000;
        Err(format!("a watchdog timeout of {bound} ms is too short: set at least {shortest} s"))
    }

    /// The whole seconds to which a device may be set for a bound, best first: half of it, then what is nearest above,
    /// then below.
    pub fn device_seconds(bound: u64) -> impl Iterator<Item = u64> {
        let (half, longest) = ((bound / 2000).max(1), (bound / 1000).saturating_sub(1));
        (half..=longest).chain((1..half).rev())
    }

    /// The timing with a device that fires after so many seconds. `None`: that would be too late, since at least one
    /// second of the bound must be left for the daemon.
    #[must_use]
    pub fn with_device(bound: u64, seconds: u64) -> Option<Timing> {
        let device = seconds.checked_mul(1000)?;
        let stale = bound.checked_sub(device).filter(|stale| *stale >= 1000 && device > 0)?;
        Some(Timing { bound, device, stale, feed: device.min(stale) / 4, report: stale / 4 })
    }
}

/// How long the others wait for a node's watchdog, in milliseconds; `None` if watchdog fencing is off.
/// `property`: `fencing-watchdog-timeout`, negative for twice the host's bound (rule 4.59.2).
#[must_use]
pub fn wait(property: i64, bound: Option<u64>) -> Option<u64> {
    match property {
        0 => None,
        1.. => u64::try_from(property).ok(),
        _ => bound.filter(|bound| *bound > 0).map(|bound| 2 * bound),
    }
}

/// Extends `wait` for a target that keeps feeding its watchdog for `delay` while it tries to reach the quorum device (rule
/// 4.84.3).
#[must_use]
pub fn with_quorum_delay(wait: u64, bound: Option<u64>, delay: u64) -> u64 {
    wait.max(bound.unwrap_or(wait).min(wait).saturating_add(delay))
}

/// Why a node that left cleanly cannot be fenced by waiting, and what to do (rule 4.59.9).
#[must_use]
pub fn disarmed(node: &str) -> String {
    format!(
        "{node} left the cluster cleanly, which disarmed its watchdog: start the cluster there, or switch the host off and \
         run 'pcs stonith confirm {node}'"
    )
}

/// Why this host must not take part in watchdog fencing as configured (rule 4.59.3). `problem`: why nothing here resets a
/// host that has lost its quorum or its manager.
///
/// # Errors
/// There is such a problem, or others would wait for less than the bound.
pub fn check(wait: u64, problem: Option<&str>, bound: Option<u64>) -> Result<(), String> {
    if let Some(problem) = problem {
        return Err(format!(
            "stonith-watchdog-timeout is set, so other nodes could assume that this host is down while it is \
             running: {problem}. Or unset the property"
        ));
    }
    match bound {
        Some(bound) if wait < bound => Err(format!(
            "stonith-watchdog-timeout ({wait} ms) is shorter than this host's watchdog timeout ({bound} ms): \
             others would start its resources before it is dead; set at least {} s, better {} s",
            bound.div_ceil(1000),
            (2 * bound).div_ceil(1000)
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_host_that_says_nothing_is_dead_within_the_bound(bound in 2_000_u64..600_000, choice in 0_usize..600) {
            let all: Vec<u64> = Timing::device_seconds(bound).collect();
            let timing = Timing::with_device(bound, all[choice % all.len()]).unwrap();
            prop_assert!(timing.stale + timing.device <= timing.bound);
            // many words and feedings fit in: one that comes late does no harm
            prop_assert!(timing.feed * 4 <= timing.device && timing.report * 4 <= timing.stale);
            prop_assert!(timing.device.is_multiple_of(1000) && timing.device > 0 && timing.report > 0);
        }
    }

    #[test]
    fn rule_4_59_2_what_the_property_means() {
        assert_eq!(wait(0, Some(5000)), None);
        assert_eq!(wait(12_000, None), Some(12_000));
        assert_eq!(wait(-1, Some(5000)), Some(10_000));
        assert_eq!(wait(-1, None), None);
    }

    #[test]
    fn rule_4_84_3_the_wait_covers_a_slow_quorum_device() {
        assert_eq!(with_quorum_delay(10_000, Some(5000), 0), 10_000);
        assert_eq!(with_quorum_delay(10_000, Some(5000), 30_000), 35_000);
        assert_eq!(with_quorum_delay(70_000, Some(35_000), 30_000), 70_000);
        assert_eq!(with_quorum_delay(10_000, None, 30_000), 40_000);
    }

    #[test]
    fn rule_4_59_3_a_host_that_could_live_longer_is_refused() {
        assert!(check(10_000, None, Some(5000)).is_ok());
        assert!(check(4999, None, Some(5000)).is_err_and(|text| text.contains("at least 5 s")));
        assert!(check(10_000, Some("no disks"), None).is_err_and(|text| text.contains("no disks")));
    }

    #[test]
    fn the_bound_is_shared_by_device_and_daemon() {
        assert!(Timing::check_bound(1999).is_err() && Timing::check_bound(2000).is_ok());
        assert_eq!(Timing::device_seconds(5000).collect::<Vec<_>>(), [2, 3, 4, 1]);
        assert_eq!(Timing::device_seconds(2000).collect::<Vec<_>>(), [1]);
        assert_eq!(Timing::with_device(5000, 5), None);
    }
}
