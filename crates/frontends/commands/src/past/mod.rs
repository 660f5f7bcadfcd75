//! What a cluster has done, as events: Systole's own, or reconstructed from Pacemaker's scheduler inputs and logs.

mod evidence;
mod explain;
mod inputs;
pub mod log;
mod messages;
mod names;
mod newest;
mod pattern;
pub mod report;
mod stored;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use api::Event;
use api::events::Data;
use scheduler::model::PlanOptions;
use view::incidents::record::Record;
use view::incidents::{self, Context, Incident, own};
use xml::Document;

pub use self::explain::{explain, explain_down};
use self::report::{Input, Report};
pub use self::stored::{records, stored_events};
use crate::clock;
pub use view::incidents::own::distinct;

#[derive(Default)]
pub struct Past {
    /// Oldest first.
    pub events: Arc<Vec<Arc<Event>>>,
    pub record: Record,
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
        let pacemakers =
            cib.filter(|it| crate::pacemaker::has_written(it.0)).map(|it| it.1.unsigned_abs() * 1000);
        let mut past = match own.last().map(|it| it.time_ms) {
            Some(last) if pacemakers > Some(last) => {
                let mut past = timeline::reconstruct(&report, cib, live.is_some());
                past.unknown.push(format!(
                    "what Systole did until {}, before Pacemaker took over. Read its events.jsonl alone for that",
                    clock::universal_time((last / 1000).cast_signed())
                ));
                past
            }
            Some(last) => {
                let end_ms = cib.map_or(last, |(_, time)| last.max(time.unsigned_abs() * 1000));
                let mut past = Past {
                    inputs: report.inputs().to_vec(),
                    ..Past::of_events(own, cib.map(|it| it.0), end_ms)
                };
                evidence::add(&mut past, &report, cib.map(|it| it.0));
                past
            }
            None => timeline::reconstruct(&report, cib, live.is_some()),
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

    /// Adds evidence from this host's journal to the failures that Systole has recorded in a period.
    pub fn add_journal(&mut self, cib: &Document, period: &RangeInclusive<u64>) {
        const LEAD_MS: u64 = 600_000;
        let Some(first) = self.incidents(period).into_iter().find(|it| it.failure) else { return };
        let report = Report::of_host(&[]).with_journal(Some(first.time_ms.saturating_sub(LEAD_MS)));
        evidence::add(self, &report, Some(cib));
        self.sources.extend(report.summaries());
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

/// The events of all nodes, oldest first. Most occur once for each node.
pub fn own_events(report: &Report) -> Vec<Event> {
    let mut events = Vec::from_iter(records(report).into_iter().flatten());
    let changes =
        report.files(report::Kind::Changes).filter_map(|it| serde_json::from_slice(&it.bytes().ok()?).ok());
    let changes: BTreeMap<String, Vec<String>> = changes.flat_map(|it: BTreeMap<_, _>| it).collect();
    for event in &mut events {
        let Data::Configured(change) = Data::of(event) else { continue };
        let differences = changes.get(change.version).map(|it| ("differences".to_owned(), it.join("\n")));
        event.fields.extend(differences);
    }
    events.sort_by_key(|it| it.time_ms);
    events
}
