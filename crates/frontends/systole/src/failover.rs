//! What `status` and `why` say about the time that a fail-over takes (rules 4.64.9, 4.64.10).

use api::{Failover, LossForecast};
use cluster::ring::seconds;
use commands::clock;
use view::findings::timing::{observed, time};
use view::why::Why;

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
    lines.push(format!("  * {}; near misses of the token: {near_misses}", observed(failover, clock::LOCAL)));
    lines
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
                time(one.at, clock::LOCAL),
                one.timeline
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            lines(
                &Failover {
                    forecasts,
                    token_ms: 1650,
                    consensus_ms: 1980,
                    silence_ms: Some(450),
                    observed_days: 3,
                    ..Failover::default()
                },
                false
            )[1..],
            [
                "  * Corosync waits 3.63 s (token 1.65 s, consensus 1.98 s)",
                "  * a, b: power loss noticed after 3.63 s: early-fencing is off",
                "  * c: SILENT for 0.90 s; power loss noticed after 3.63 s: early-fencing is off",
                "  * no running host was silent for 0.45 s or more in 3 days; near misses of the token: 0",
            ]
        );
    }
}
