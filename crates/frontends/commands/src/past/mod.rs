//! What a cluster has done, as events: Systole's own, or reconstructed from Pacemaker's scheduler inputs and logs.

mod explain;
mod inputs;
mod lines;
pub mod log;
pub mod report;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use api::Event;
use scheduler::model::PlanOptions;
use view::events::Data;
use view::incidents::record::Record;
use view::incidents::{self, Context, Incident, own};
use xml::Document;

pub use self::explain::{explain, explain_down};
use self::report::{Input, Report};
use crate::clock;

#[derive(Default)]
pub struct Past {
    /// Oldest first.
    pub events: Arc<Vec<Arc<Event>>>,
    pub record: Record,
    pub context: Context,
    /// What the source does not show.
    pub unknown: Vec<String>,
    inputs: Vec<Input>,
    /// Keeps the files of the inputs.
    _report: Option<Report>,
}

impl Past {
    /// Systole's events, and its newest CIB.
    pub fn of_events(events: Vec<Event>, cib: Option<&Document>, end_ms: u64) -> Past {
        Past::of_events_in(Context { end_ms, ..Context::default() }, &events, cib)
    }

    /// The same, with what else is known. The events may be those of several nodes.
    pub fn of_events_in(mut context: Context, events: &[Event], cib: Option<&Document>) -> Past {
        cib.into_iter().for_each(|it| learn(&mut context, it));
        let distinct = own::distinct(events).into_iter().cloned().map(Arc::new).collect();
        Past { events: Arc::new(distinct), record: own::record(events, &context), context, ..Past::default() }
    }

    /// What was reconstructed from Pacemaker's files.
    fn of_record(record: Record, context: Context) -> Past {
        let events = Arc::new(incidents::journal(&record).into_iter().map(Arc::new).collect());
        Past { events, record, context, ..Past::default() }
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
        for path in report.files(|name| name == "report.summary") {
            log::for_each_line(path, |line| {
                past.unknown.extend(
                    line.strip_prefix("Note: no data from node ").map(|it| format!("the record of {it}")),
                )
            });
        }
        Past { _report: Some(report), ..past }
    }

    /// From the files of this host, and the CIB of the Pacemaker that runs here.
    pub fn beside_pacemaker(cib: &Document) -> Past {
        let mut past = Past::of_report(Report::of_host(&crate::pacemaker::records()), Some(cib));
        past.unknown
            .push("what only other nodes have recorded. A report of crm_report has all nodes".to_owned());
        past
    }

    /// Oldest first.
    pub fn incidents(&self, period: &RangeInclusive<u64>) -> Vec<Incident> {
        let mut all = incidents::incidents(&self.record, &self.context);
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
    explain_down(context, &cib, clock::now().into());
}

/// The events in a daemon's state directory, oldest first. Damaged lines are skipped.
pub fn stored_events(state: &std::path::Path) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    for name in ["events.1.jsonl", "events.jsonl"] {
        log::for_each_line(&state.join(name), |line| events.extend(serde_json::from_str(line).ok()));
    }
    events.sort_by_key(|it| it.time_ms);
    events
}

/// The events of all nodes, oldest first. Most occur once for each node.
pub fn own_events(report: &Report) -> Vec<Event> {
    let states = report.files(|name| name == "events.jsonl").filter_map(|it| it.parent());
    let mut events = Vec::from_iter(states.flat_map(stored_events));
    let changes = report
        .files(|name| name == "changes.json")
        .filter_map(|it| serde_json::from_str(&crate::text_file::read(it).ok()?).ok());
    let changes: BTreeMap<String, Vec<String>> = changes.flat_map(|it: BTreeMap<_, _>| it).collect();
    for event in &mut events {
        let Data::Configured(change) = Data::of(event) else { continue };
        let differences = changes.get(change.version).map(|it| ("differences".to_owned(), it.join("\n")));
        event.fields.extend(differences);
    }
    events.sort_by_key(|it| it.time_ms);
    events
}
