//! What a cluster has done, as events: Systole's own, or reconstructed from Pacemaker's scheduler inputs and logs.

mod inputs;
mod lines;
pub mod log;
pub mod report;
mod stored;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use api::{Event, Severity};
use scheduler::model::PlanOptions;
use view::incidents::{self, Context, Fields, Incident, Kind, UNKNOWN, decisions};
use xml::Document;

use self::report::{Input, Report};
pub use self::stored::{records, stored_events};
use crate::clock;

/// The most by which the time of a plan and that of its saved input differ, in seconds.
const INPUT_DELAY: u64 = 5;

#[derive(Default)]
pub struct Past {
    /// Oldest first.
    pub events: Arc<Vec<Arc<Event>>>,
    pub context: Context,
    /// What the source does not show.
    pub unknown: Vec<String>,
    inputs: Vec<Input>,
    /// The files that were read.
    pub sources: Vec<report::Summary>,
}

impl Past {
    /// Systole's events, and its newest CIB.
    pub fn of_events(events: Vec<Event>, cib: Option<&Document>, end_ms: u64) -> Past {
        let mut context = Context { end_ms, ..Context::default() };
        cib.into_iter().for_each(|it| learn(&mut context, it));
        Past { events: Arc::new(events.into_iter().map(Arc::new).collect()), context, ..Past::default() }
    }

    /// `live`: the CIB of a Pacemaker that runs now.
    pub fn of_report(report: Report, live: Option<&Document>) -> Past {
        let saved = if live.is_none() { report.latest_cib() } else { None };
        let cib =
            live.map(|it| (it, clock::now().timestamp())).or(saved.as_ref().map(|(it, time)| (it, *time)));
        let own = own_events(&report);
        let mut past = match own.last().map(|it| it.time_ms) {
            Some(last) => {
                let end_ms = cib.map_or(last, |(_, time)| last.max(time.unsigned_abs() * 1000));
                Past { inputs: report.inputs().to_vec(), ..Past::of_events(own, cib.map(|it| it.0), end_ms) }
            }
            None => timeline::reconstruct(&report, cib),
        };
        past.sources = report.summaries();
        past.unknown.extend(report.doubts());
        past
    }

    /// From the files and the journal of this host, and the CIB of the Pacemaker that runs here.
    pub fn beside_pacemaker(cib: &Document, since_ms: Option<u64>) -> Past {
        let mut past =
            Past::of_report(Report::of_host(&crate::pacemaker::records()).with_journal(since_ms), Some(cib));
        past.unknown
            .push("what only other nodes have recorded. A report of crm_report has all nodes".to_owned());
        past
    }

    /// Oldest first.
    pub fn incidents(&self, period: &RangeInclusive<u64>) -> Vec<Incident> {
        let mut all = incidents::incidents(self.events.iter().map(|it| &**it), &self.context);
        all.retain(|it| it.overlaps(period));
        all
    }

    /// The scheduler input of this name that is nearest to a time, in seconds.
    pub fn input(&self, name: &str, time: i64) -> Option<Document> {
        let same = self.inputs.iter().filter(|it| name.split('.').next() == Some(&it.name));
        same.min_by_key(|it| it.time.abs_diff(time))?.read().ok()
    }
}

/// Takes the services, fence devices and secrets from a CIB.
pub fn learn(context: &mut Context, document: &Document) {
    let (cib, _) = cib::Cib::from_document(document);
    context.mask.learn(document);
    context.learn(document, &scheduler::state::build(&cib, clock::now().into(), PlanOptions::default()));
}

/// Runs the scheduler again for the newest `limit` decisions. `load` gets the name of an input, and its time in seconds.
pub fn explain(
    all: &mut [Incident],
    context: &Context,
    limit: usize,
    progress: &dyn Fn(&str),
    mut load: impl FnMut(&str, i64) -> Option<Document>,
) {
    let mut left = 0..limit;
    for incident in all.iter_mut().rev() {
        let mut first = None;
        for step in incident.steps.iter_mut().rev() {
            let (Some(name), time) = (&step.input, (step.time_ms / 1000).cast_signed()) else { continue };
            let Some(number) = left.next() else { return };
            progress(&format!("Explaining decision {}", number + 1));
            // the names of the files are used again in turn
            let is_that =
                |it: &Document| report::date(it).is_none_or(|date| date.abs_diff(time) <= INPUT_DELAY);
            let Some(document) = load(name, time).filter(is_that) else { continue };
            let (cib, now) = (cib::Cib::from_document(&document).0, clock::LOCAL.at(time).into());
            let Ok((lines, reason)) = cluster_types::contain_panic(|| decisions::explained(&cib, now)) else {
                continue;
            };
            // only the reasons change: what Pacemaker has logged is what it did
            let refined = |old: &String| {
                lines
                    .iter()
                    .find(|it| decisions::subject(it) == decisions::subject(old))
                    .unwrap_or(old)
                    .clone()
            };
            match context.is_pacemaker {
                true => step.set_changes(step.changes.iter().map(refined).collect(), &context.mask),
                false if lines.is_empty() => {}
                false => step.decide(lines, &context.mask),
            }
            first = reason;
        }
        if let Some(reason) = first.filter(|_| incident.kind == Kind::Other && incident.cause == UNKNOWN) {
            incident.cause = format!("{} (since when is unknown)", context.mask.text(&reason));
        }
    }
}

/// Each node records the whole cluster, so the longest record counts. The others show who ran on without quorum.
pub fn own_events(report: &Report) -> Vec<Event> {
    let mut records = records(report);
    let is_alone =
        |it: &Event| it.what() == "view" && it.field("quorate") == "false" && !it.field("lost").is_empty();
    let is_shared = |it: &&Event| it.severity > Severity::Debug && it.kind != "daemon";
    let own = |events: &[Event]| {
        events
            .iter()
            .filter(is_shared)
            .filter(|it| Some(&it.node) == events.last().map(|it| &it.node))
            .count()
    };
    records.sort_by_key(|it| (!it.iter().any(is_alone), own(it)));
    let mut events = records.pop().unwrap_or_default();
    for other in records.into_iter().flatten() {
        if is_alone(&other) {
            events
                .push(Event { node: other.node, ..incidents::event(other.time_ms, "was_running", "", &[]) });
        } else if other.kind == "plan-input" {
            events.push(other);
        }
    }
    let changes =
        report.files(report::Kind::Changes).filter_map(|it| serde_json::from_slice(&it.bytes().ok()?).ok());
    let changes: BTreeMap<String, Vec<String>> = changes.flat_map(|it: BTreeMap<_, _>| it).collect();
    for event in events.iter_mut().filter(|it| it.what() == "cib_changed") {
        event
            .fields
            .extend(changes.get(event.field("version")).map(|it| ("differences".to_owned(), it.join("\n"))));
    }
    events.sort_by_key(|it| it.time_ms);
    events
}
