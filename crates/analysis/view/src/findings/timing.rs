//! Corosync's timeouts against the silences that were observed (rule 4.64.9).

use api::Failover;
use cib::iso8601::Zone;
use cluster_types::ring::seconds;

use super::{Cluster, Finding, Severity};
use crate::why::Remedy;

/// A shorter token is proposed only after so many days of observation.
const ENOUGH_DAYS: usize = 7;

/// Corosync's timeout should be so many times the longest silence.
const MARGIN: u64 = 3;

/// Fewer may come from hosts that start: a failed attempt to join also ends in a ring of the same hosts.
const NEAR_MISSES: u64 = 3;

/// No shorter token is proposed, in milliseconds.
const SHORTEST_TOKEN: u64 = 1000;

/// Corosync's default `token_coefficient`.
const TOKEN_PER_NODE: u64 = 650;

/// With `knet_ping_interval: 200` a silence is seen within so many milliseconds.
const QUICK_SILENCE: u64 = 600;

/// The longest silence, in words.
pub fn observed(failover: &Failover, zone: Zone) -> String {
    let days = match failover.observed_days {
        0 | 1 => "today".to_owned(),
        days => format!("in {days} days"),
    };
    match (&failover.longest_silence, failover.silence_ms) {
        (Some(one), _) => {
            format!(
                "longest silence of a running host {days}: {} ({}, {})",
                seconds(one.length_ms),
                one.node,
                time(one.at, zone)
            )
        }
        (None, Some(shortest)) => {
            format!("no running host was silent for {} or more {days}", seconds(shortest))
        }
        (None, None) => "silences are measured only on the transport knet".to_owned(),
    }
}

/// Epoch seconds as local time.
pub fn time(at: i64, zone: Zone) -> String {
    let time = zone.at(at);
    let ((month, day), (hour, minute, second)) = (time.month_and_day(), time.time_of_day());
    format!("{:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}", time.year)
}

pub(super) fn findings(cluster: Cluster<'_>, live: &api::Status, zone: Zone) -> Vec<Finding> {
    let Some(failover) = &live.failover else { return Vec::new() };
    let slow =
        failover.silence_ms.filter(|silence| cluster.options().early_fencing && *silence > QUICK_SILENCE);
    let pings = slow.map(|silence| {
        let what = format!("a silent host is seen only after {}", seconds(silence));
        let why = "early fencing waits for Corosync's pings, which are rare unless their interval is set";
        let steps = "set 'knet_ping_interval: 200' for each link in corosync.conf (docs/install/corosync.md)";
        Finding::new(17, Severity::Note, what, why, Remedy::Steps(steps.to_owned()))
    });
    token(failover, live.members.len(), zone).into_iter().chain(pings).map(Finding::interrupting).collect()
}

/// `nodes`: how many Corosync is configured for.
fn token(failover: &Failover, nodes: usize, zone: Zone) -> Option<Finding> {
    let timeout = failover.token_ms + failover.consensus_ms;
    let measured = failover.longest_silence.as_ref().map(|one| one.length_ms);
    // a lost token means that the ring stood for at least its timeout
    let seen = measured.max(failover.lost_token_ms.filter(|_| failover.near_misses >= NEAR_MISSES));
    let needed = MARGIN * seen.max(failover.silence_ms)?;
    // consensus is 1.2 times the token in force
    let share = TOKEN_PER_NODE * nodes.saturating_sub(2) as u64;
    let token = (needed * 10).div_ceil(22).saturating_sub(share).next_multiple_of(500).max(SHORTEST_TOKEN);
    let proposed = (token + share) * 22 / 10;
    let is_short = seen.is_some_and(|seen| MARGIN * seen > timeout);
    let is_long = failover.observed_days >= ENOUGH_DAYS && 2 * proposed <= timeout;
    let what = format!(
        "Corosync waits {} for a silent host, and {} is recommended: {}; near misses: {}",
        seconds(timeout),
        seconds(proposed),
        observed(failover, zone),
        failover.near_misses
    );
    let (number, severity, why) = match is_short {
        true => (15, Severity::Warning, "a running host that stalls a little longer is fenced"),
        false => (
            16,
            Severity::Note,
            "a host that hangs would be noticed sooner; keep the token if longer pauses are expected (backups, migrations)",
        ),
    };
    let remedy = Remedy::Steps(format!("pcs cluster config update totem token={token}"));
    (is_short || is_long).then(|| Finding::new(number, severity, what, why, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::why::Manager;

    fn seen(token: u64, observed_days: usize, longest: Option<u64>, near_misses: u64) -> Failover {
        let token_ms = token + TOKEN_PER_NODE;
        Failover {
            token_ms,
            consensus_ms: token_ms * 6 / 5,
            silence_ms: Some(450),
            observed_days,
            near_misses,
            lost_token_ms: (near_misses > 0).then_some(1650),
            longest_silence: longest.map(|length_ms| api::Silence { node: "c".to_owned(), length_ms, at: 0 }),
            ..Failover::default()
        }
    }

    fn proposed(failover: &Failover) -> Option<(u32, u64)> {
        let proposal = token(failover, 3, Zone::UTC)?;
        Some((proposal.number, proposal.remedy.command(Manager::Systole).rsplit('=').next()?.parse().ok()?))
    }

    #[test]
    fn a_longer_token_is_proposed_at_once_and_a_shorter_one_after_a_week() {
        assert_eq!(proposed(&seen(1000, 1, Some(2000), 1)), Some((15, 2500)));
        assert_eq!(proposed(&seen(2500, 30, Some(2000), 1)), None, "the proposal was followed");
        assert_eq!(proposed(&seen(1000, 1, None, 3)), Some((15, 2000)));
        assert_eq!(proposed(&seen(10_000, 6, None, 0)), None);
        assert_eq!(proposed(&seen(10_000, 7, None, 0)), Some((16, 1000)));
        assert_eq!(proposed(&seen(1000, 30, Some(900), 0)), None);
    }
}
