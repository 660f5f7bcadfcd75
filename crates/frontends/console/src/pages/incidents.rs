//! Incidents, and the outages of one resource.

use std::ops::RangeInclusive;

use api::events::Data;
use serde::Serialize;
use view::incidents::{Context, Incident, Outage, own};

use crate::cluster::Cluster;
use crate::picture::Scene;

const MAX_INCIDENTS: usize = 100;
const MAX_OUTAGES: usize = 200;

/// Members record a plan within this time of each other.
const SAME_PLAN_MS: u64 = 3000;

/// So many of the newest decisions get full reasons: pages are made again at each change.
const EXPLAINED: usize = 4;

/// The outages of a resource in the time that is on record.
#[derive(Debug, Default, Serialize)]
pub struct Availability {
    from_ms: u64,
    to_ms: u64,
    /// Newest first.
    outages: Vec<Gap>,
}

#[derive(Debug, Serialize)]
struct Gap {
    #[serde(flatten)]
    outage: Outage,
    incident: u64,
    cause: String,
    failure: bool,
}

fn context(scene: &Scene) -> Context {
    let failover = scene.live.as_ref().and_then(|it| it.failover.as_ref());
    match &scene.past {
        Some(past) => past.context.clone(),
        None => Context {
            end_ms: commands::clock::now_ms(),
            detection_ms: failover.map(|it| it.token_ms + it.consensus_ms),
            ..scene.context.clone()
        },
    }
}

/// Oldest first.
pub fn all(scene: &Scene) -> Vec<Incident> {
    read(scene, &[], &context(scene))
}

/// `others`: events of other nodes.
fn read(scene: &Scene, others: &[api::Event], context: &Context) -> Vec<Incident> {
    let events = scene.events.iter().map(|it| &**it).chain(others);
    match &scene.past {
        Some(past) => view::incidents::incidents(&past.record, context),
        None => view::incidents::incidents(&own::record(events, context), context),
    }
}

/// Newest first.
pub fn incidents(scene: &Scene, cluster: &Cluster, period: &RangeInclusive<u64>) -> Vec<Incident> {
    let mut context = context(scene);
    commands::past::explain_down(&mut context, &scene.cib, scene.now);
    let mut all = read(scene, &cluster.records(scene), &context);
    all.retain(|it| it.overlaps(period));
    all.drain(..all.len().saturating_sub(MAX_INCIDENTS));
    commands::past::explain(&mut all, &context, EXPLAINED, &|_| {}, |name, time| {
        cluster.plan_input(name, time).ok()
    });
    // pages address a plan by the time at which this node recorded it
    let plans = Vec::from_iter(
        scene.events.iter().filter(|it| matches!(Data::of(it), Data::Planned(_))).map(|it| it.time_ms),
    );
    for it in &mut all {
        it.plan = it.plan.and_then(|time| {
            plans
                .iter()
                .copied()
                .min_by_key(|it| it.abs_diff(time))
                .filter(|it| it.abs_diff(time) <= SAME_PLAN_MS)
        });
    }
    all.reverse();
    all
}

/// `None` without a record.
pub fn availability(scene: &Scene, is_own: impl Fn(&str) -> bool) -> Option<Availability> {
    let gaps = |it: Incident| {
        let own = it.outages.into_iter().filter(|outage| is_own(&outage.service));
        own.map(move |outage| Gap {
            outage,
            incident: it.time_ms,
            cause: it.cause.clone(),
            failure: it.failure,
        })
    };
    let outages = all(scene).into_iter().rev().flat_map(gaps).take(MAX_OUTAGES).collect();
    Some(Availability { from_ms: scene.events.first()?.time_ms, to_ms: context(scene).end_ms, outages })
}
