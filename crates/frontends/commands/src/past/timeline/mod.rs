//! Reconstructs the events of a Pacemaker cluster. Logs have the better times, and scheduler inputs the details; either may be missing.

mod merge;
mod sides;
mod walk;

use std::sync::Arc;

use api::Event;
use scheduler::model::PlanOptions;
use view::incidents::{Context, Fields, places};
use xml::Document;

use super::report::Report;
use super::{Past, inputs, learn};
use crate::clock;

/// By how much a time may be off, in milliseconds, if it is from a log with whole seconds, or from a CIB.
const OF_SECONDS: u64 = 1000;
const OF_CIB: u64 = 2000;

/// A scheduler input at its place among the events.
struct Moment<'d> {
    time_ms: u64,
    snapshot: &'d inputs::Snapshot,
    /// The log of its DC is there.
    is_logged: bool,
}

/// `last`: the newest CIB, with its time.
pub(super) fn reconstruct(report: &Report, last: Option<(&Document, i64)>) -> Past {
    let mut digest = inputs::read(&report.undated_inputs(), last);
    let operations = Vec::from_iter(std::mem::take(&mut digest.operations).into_values());
    let mut unknown = Vec::new();
    let mut logged = merge::logs(report, &digest.snapshots, &operations, last.map(|it| it.1), &mut unknown);
    let mut moments = merge::moments(&digest.snapshots, &logged);
    let aside = sides::separate(&mut logged, &mut moments);
    let has_fractions = logged.iter().any(|it| it.time_ms % 1000 != 0);
    let precision_ms =
        match moments.iter().all(|it| it.is_logged || it.snapshot.input.is_none()) && !logged.is_empty() {
            true if has_fractions => 0,
            true => OF_SECONDS,
            false => OF_CIB,
        };
    let inputs = Vec::from_iter(moments.iter().filter_map(|it| it.snapshot.input.clone()));
    let silent = without_log(&logged, &moments);
    unknown.extend(gaps(&logged, &moments, &silent, &digest.unreadable));
    let lacks_nodes = !silent.is_empty() || moments.is_empty();
    let mut context = Context { precision_ms, is_pacemaker: true, lacks_nodes, ..Context::default() };
    last.into_iter().for_each(|it| learn(&mut context, it.0));
    let merged = merge::events(logged, operations, &moments, &aside);
    let events = walk::events(merged, &moments, &digest.differences, &mut context.mask);
    if let Some((first, document)) = inputs.first().and_then(|it| Some((it, it.read().ok()?))) {
        context.mask.learn(&document);
        context.first_places = first_places(&document, first.time, &events);
    }
    let ends = moments.last().map(|it| it.time_ms).into_iter().chain(events.last().map(|it| it.time_ms));
    context.end_ms = ends.chain(last.map(|it| it.1.unsigned_abs() * 1000)).max().unwrap_or(0);
    Past {
        events: Arc::new(events.into_iter().map(Arc::new).collect()),
        context,
        unknown,
        inputs,
        ..Past::default()
    }
}

/// Where services ran in the first input, unless an earlier event shows how they got there.
fn first_places(document: &Document, time: i64, events: &[Event]) -> Vec<(String, String)> {
    let (cib, _) = cib::Cib::from_document(document);
    let mut all =
        places(&scheduler::state::build(&cib, clock::LOCAL.at(time).into(), PlanOptions::default()));
    let earlier = events.iter().take_while(|it| it.time_ms < time.unsigned_abs() * 1000);
    let starts = earlier
        .filter(|it| it.what() == "operation_done" && matches!(it.field("action"), "start" | "promote"));
    let started = std::collections::BTreeSet::from_iter(starts.map(|it| (it.resource(), it.field("node"))));
    all.retain(|(id, node)| !started.contains(&(&**id, &**node)));
    all
}

fn without_log<'m>(logged: &[Event], moments: &'m [Moment<'_>]) -> Vec<&'m str> {
    let hosts = std::collections::BTreeSet::from_iter(logged.iter().map(|it| &*it.node));
    let nodes = moments.last().into_iter().flat_map(|it| it.snapshot.nodes.keys());
    nodes.map(String::as_str).filter(|it| !hosts.iter().any(|host| sides::is_same(host, it))).collect()
}

fn gaps(logged: &[Event], moments: &[Moment<'_>], silent: &[&str], unreadable: &[String]) -> Vec<String> {
    let has_inputs = moments.iter().any(|it| it.snapshot.input.is_some());
    let has_plans = logged.iter().any(|it| it.what() == "plan_saved");
    let all = [
        (logged.is_empty()).then(|| "how fencing went, and whether a lost node kept running: there are no logs. Times are to the second".to_owned()),
        (!logged.is_empty() && !silent.is_empty()).then(|| format!("what {} logged", silent.join(", "))),
        (!has_inputs && !has_plans).then(|| "the decisions, and the downtime of services that moved: only the node that was DC has them".to_owned()),
        unreadable.first().map(|it| format!("what {} unreadable scheduler inputs contain ({it})", unreadable.len())),
    ];
    all.into_iter().flatten().collect()
}
