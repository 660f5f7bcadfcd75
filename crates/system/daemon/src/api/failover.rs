//! The node's forecasts and observations in the interface's types.

use cluster::failover::{FailoverStatus, Forecast, Loss};
use cluster::silences::Silence;

pub(super) fn failover(
    FailoverStatus { times, forecasts, silences, losses }: FailoverStatus,
) -> api::Failover {
    let silence = |Silence { node, milliseconds, at }| api::Silence { node, length_ms: milliseconds, at };
    api::Failover {
        token_ms: times.token,
        consensus_ms: times.consensus,
        silence_ms: times.silence,
        forecasts: forecasts.into_iter().map(forecast).collect(),
        observed_days: silences.days(),
        near_misses: silences.near_misses(),
        lost_token_ms: silences.lost_token(),
        longest_silence: silences.longest().cloned().map(silence),
        recoveries: losses.iter().flat_map(recoveries).collect(),
    }
}

fn forecast(Forecast { node, noticed_after, reason, silent_for }: Forecast) -> api::LossForecast {
    api::LossForecast { node, noticed_after_ms: noticed_after, reason, silent_for_ms: silent_for }
}

fn recoveries(loss: &Loss) -> impl Iterator<Item = api::Recovery> {
    loss.resources.iter().filter_map(|(resource, running)| {
        Some(api::Recovery {
            resource: resource.clone(),
            node: loss.node.clone(),
            at: loss.at,
            took_ms: (*running)?,
            timeline: loss.timeline(*running),
        })
    })
}
