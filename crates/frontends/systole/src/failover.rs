//! What `status`, `why` and `doctor` say about the time that a fail-over takes (rules 4.64.9, 4.64.10).

use api::{Failover, LossForecast};
use cluster::ring::seconds;
use view::why::Why;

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

/// The section of `systole status`.
pub fn lines(failover: &Failover, has_quorum_device: bool) -> Vec<String> {
    let Failover { token_ms, consensus_ms, near_misses, .. } = *failover;
    let mut lines = vec![
        "Loss of a host:".to_owned(),
        format!(
            "  * Corosync waits {} (token {}, consensus {})",
            seconds(token_ms + consensus_ms),
            seconds(token_ms),
            seconds(consensus_ms)
        ),
    ];
    let outlook = |one: &LossForecast| {
        let silent =
            one.silent_for_ms.map(|length| format!("SILENT for {}; ", seconds(length))).unwrap_or_default();
        format!("{silent}power loss noticed after {}: {}", seconds(one.noticed_after_ms), one.reason)
    };
    for alike in failover.forecasts.chunk_by(|one, next| outlook(one) == outlook(next)) {
        let nodes: Vec<&str> = alike.iter().map(|one| one.node.as_str()).collect();
        lines.push(format!("  * {}: {}", nodes.join(", "), outlook(&alike[0])));
    }
    if has_quorum_device {
        lines.push(
            "  * on top of that, the quorum device votes only after its own timeout for the host".to_owned(),
        );
    }
    lines.push(format!("  * {}; near misses of the token: {near_misses}", observed(failover)));
    lines
}

fn observed(failover: &Failover) -> String {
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
                time(one.at)
            )
        }
        (None, Some(shortest)) => {
            format!("no running host was silent for {} or more {days}", seconds(shortest))
        }
        (None, None) => "silences are measured only on the transport knet".to_owned(),
    }
}

fn time(at: i64) -> String {
    let zoned = |at: jiff::Timestamp| at.to_zoned(jiff::tz::TimeZone::system()).strftime("%F %T").to_string();
    jiff::Timestamp::from_second(at).map(zoned).unwrap_or_default()
}

/// Adds each resource's last recovery from a lost host.
pub fn explain(why: &mut Why, failover: &Failover) {
    for part in &mut why.parts {
        let own =
            failover.recoveries.iter().filter(|one| one.resource == part.name || one.resource == part.id);
        if let Some(one) = own.max_by_key(|one| one.at) {
            part.remarks.push(format!(
                "{} was lost at {}; recovery took {}",
                one.node,
                time(one.at),
                one.timeline
            ));
        }
    }
}

/// A proposal of `systole doctor`.
pub struct Proposal {
    pub number: u32,
    pub is_warning: bool,
    pub what: String,
    pub why: &'static str,
    pub command: String,
}

/// `nodes`: how many Corosync is configured for.
pub fn proposals(failover: &Failover, nodes: usize, fences_early: bool) -> Vec<Proposal> {
    let slow = failover.silence_ms.filter(|silence| fences_early && *silence > QUICK_SILENCE);
    let pings = slow.map(|silence| Proposal {
        number: 17,
        is_warning: false,
        what: format!("a silent host is seen only after {}", seconds(silence)),
        why: "early fencing waits for Corosync's pings, which are rare unless their interval is set",
        command: "set 'knet_ping_interval: 200' for each link in corosync.conf (docs/install/corosync.md)"
            .to_owned(),
    });
    token(failover, nodes).into_iter().chain(pings).collect()
}

fn token(failover: &Failover, nodes: usize) -> Option<Proposal> {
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
    (is_short || is_long).then(|| Proposal {
        number: if is_short { 15 } else { 16 },
        is_warning: is_short,
        what: format!(
            "Corosync waits {} for a silent host, and {} is recommended: {}; near misses: {}",
            seconds(timeout),
            seconds(proposed),
            observed(failover),
            failover.near_misses
        ),
        why: match is_short {
            true => "a running host that stalls a little longer is fenced",
            false => "a host that hangs would be noticed sooner; keep the token if longer pauses are expected (backups, migrations)",
        },
        command: format!("pcs cluster config update totem token={token}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let proposal = token(failover, 3)?;
        Some((proposal.number, proposal.command.rsplit('=').next()?.parse().ok()?))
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

    #[test]
    fn hosts_with_the_same_forecast_share_a_line() {
        let forecast = |node: &str, silent_for_ms| LossForecast {
            node: node.to_owned(),
            noticed_after_ms: 3630,
            reason: "early-fencing is off".to_owned(),
            silent_for_ms,
        };
        let forecasts = vec![forecast("a", None), forecast("b", None), forecast("c", Some(900))];
        assert_eq!(
            lines(&Failover { forecasts, ..seen(1000, 3, None, 0) }, false)[1..],
            [
                "  * Corosync waits 3.63 s (token 1.65 s, consensus 1.98 s)",
                "  * a, b: power loss noticed after 3.63 s: early-fencing is off",
                "  * c: SILENT for 0.90 s; power loss noticed after 3.63 s: early-fencing is off",
                "  * no running host was silent for 0.45 s or more in 3 days; near misses of the token: 0",
            ]
        );
    }
}
