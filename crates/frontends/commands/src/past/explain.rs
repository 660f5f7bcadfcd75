//! Adds the reasons that take a run of the scheduler on a saved input.

use cib::Cib;
use cib::iso8601::Clock;
use view::incidents::record::{Blame, Change, Verb};
use view::incidents::{Context, Incident, Outage, Step, decisions};
use xml::Document;

use super::report;
use crate::clock;

/// The most by which the time of a plan and that of its saved input differ, in seconds.
const INPUT_DELAY: u64 = 5;

/// A service that is back within so many milliseconds of a decision has not stayed down.
const STAYS_DOWN: u64 = 15_000;

/// Explains the newest `limit` decisions. `load` gets the name of an input, and its time in seconds.
pub fn explain(
    all: &mut [Incident],
    context: &Context,
    limit: usize,
    progress: &dyn Fn(&str),
    mut load: impl FnMut(&str, i64) -> Option<Document>,
) {
    let mut left = 0..limit;
    for incident in all.iter_mut().rev() {
        for step in incident.steps.iter_mut().rev() {
            let (Some(name), time) = (&step.input, (step.time_ms / 1000).cast_signed()) else { continue };
            let Some(number) = left.next() else { return };
            progress(&format!("Explaining decision {}", number + 1));
            // the names of the files are used again in turn
            let is_that =
                |it: &Document| report::date(it).is_none_or(|date| date.abs_diff(time) <= INPUT_DELAY);
            let Some(document) = load(name, time).filter(is_that) else {
                if incident.failure {
                    add_recorded_obstacles(&mut incident.outages, step, context);
                }
                continue;
            };
            let (cib, now) = (Cib::from_document(&document).0, clock::LOCAL.at(time).into());
            let Ok(changes) = cluster_types::contain_panic(|| decisions::explained(&cib, now)) else {
                continue;
            };
            step.decide(
                step.decided.iter().map(|it| refined(it, &changes, context)).collect(),
                &context.mask,
            );
            if incident.failure {
                add_obstacles(&mut incident.outages, step, &cib, now, context);
            }
        }
    }
}

/// What is on record is what the cluster did. But old releases of Systole recorded a move from a lost node as a start.
fn refined(old: &Change, changes: &[Change], context: &Context) -> Change {
    let is_start = |it: &Change| {
        matches!(it.verb, Verb::Start | Verb::Restart | Verb::Recover | Verb::Move | Verb::Migrate)
    };
    let is_fuller = |it: &&Change| {
        !context.is_pacemaker
            && is_start(old)
            && is_start(it)
            && it.resource == old.resource
            && it.nodes().1 == old.to
    };
    let new = changes.iter().find(|it| it.is_same(old)).or_else(|| changes.iter().find(is_fuller));
    Change { is_blocked: old.is_blocked, ..new.filter(|it| !it.reason.is_empty()).unwrap_or(old).clone() }
}

/// The outages without an obstacle whose services a decision left down.
fn left_down<'o>(outages: &'o mut [Outage], step: &Step, context: &Context) -> Vec<&'o mut Outage> {
    let is_recovered =
        |id: &str| {
            let mut own = step.decided.iter().filter(|it| it.resource == id && !it.is_blocked);
            own.any(|it| {
                if context.promotable.contains(id) { it.verb == Verb::Promote } else { it.verb > Verb::Stop }
            })
        };
    let stays_down = |it: &&mut Outage| {
        let is_long = it.ended_ms.is_none_or(|end| end.saturating_sub(step.time_ms) > STAYS_DOWN);
        it.obstacle.is_none()
            && is_long
            && it.last_seen_ms <= Some(step.time_ms)
            && !is_recovered(&it.service)
    };
    outages.iter_mut().filter(stays_down).collect()
}

/// Only the DC has a decision's input. Of the recorded causes, only a lack of quorum also keeps a service down.
fn add_recorded_obstacles(outages: &mut [Outage], step: &Step, context: &Context) {
    for outage in left_down(outages, step, context) {
        let mut own = step.decided.iter().filter(|it| it.resource == outage.service);
        outage.obstacle = own.find(|it| it.blame == Some(Blame::NoQuorum)).map(|it| it.reason.clone());
    }
}

/// Asks `why` about the services that a decision left down.
fn add_obstacles(outages: &mut [Outage], step: &Step, cib: &Cib, now: Clock, context: &Context) {
    let obstacles = std::cell::LazyCell::new(|| {
        cluster_types::contain_panic(|| decisions::obstacles(cib, now)).unwrap_or_default()
    });
    for outage in left_down(outages, step, context) {
        outage.obstacle = obstacles.get(&outage.service).map(|it| context.mask.text(it));
    }
}

/// Asks `why` about the services that are down in the latest CIB.
pub fn explain_down(context: &mut Context, cib: &Cib, now: Clock) {
    if context.services.values().any(|it| !it.is_up) {
        context.obstacles =
            cluster_types::contain_panic(|| decisions::obstacles(cib, now)).unwrap_or_default();
    }
}
