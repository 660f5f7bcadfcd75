//! What the scheduler decided, and the state that it decided on.

use std::collections::{BTreeMap, BTreeSet};

use view::incidents::record::{Change, Gap, Outcome, Verb, What};
use xml::Document;

use super::entry::{Entry, Placed, near};
use super::sides::AT_ONCE;
use crate::past::inputs::Snapshot;
use crate::past::messages::Message;

/// The probes that have found a second copy are at most so many milliseconds before the decision.
const PROBES: u64 = 60_000;

/// The logged changes of one decision.
#[derive(Default)]
struct Listed<'e> {
    changes: Vec<Change>,
    positions: BTreeMap<Identity<'e>, usize>,
    /// The position of its last line.
    last: usize,
}

type Identity<'c> = (Verb, &'c str, (&'c str, &'c str));

fn identity(change: &Change) -> Identity<'_> {
    (change.verb, &change.resource, change.nodes())
}

impl<'e> Listed<'e> {
    fn add(&mut self, position: usize, change: &'e Change) {
        self.last = position;
        if !self.positions.contains_key(&identity(change)) {
            self.positions.insert(identity(change), self.changes.len());
            self.changes.push(change.clone());
        }
    }

    /// What Pacemaker has logged is what it did, also where our scheduler would decide otherwise. Only the reasons are ours.
    fn with_reasons(mut self, snapshot: Option<&'e Snapshot>) -> Vec<Change> {
        for ours in snapshot.into_iter().flat_map(|it| &it.plan) {
            if let Some(position) = self.positions.get(&identity(ours)) {
                let logged = &mut self.changes[*position];
                logged.blame = ours.blame.clone().or(logged.blame.take());
                if !ours.reason.is_empty() {
                    logged.reason.clone_from(&ours.reason);
                }
            }
        }
        self.changes
    }
}

pub(super) fn facts(entries: &[Entry], snapshots: &[Snapshot], gaps: &[Gap]) -> Vec<Placed> {
    let (mut facts, mut listed, mut gaps_at_last_input) = (Vec::new(), Listed::default(), None);
    let mut push = |position: usize, what: What| {
        if !matches!(&what, What::Decision { changes, .. } if changes.is_empty()) {
            facts.push((position, entries[position].fact(what)));
        }
    };
    let lists_changes = entries.iter().any(|it| matches!(it.message, Message::Planned(_)));
    for (position, entry) in entries.iter().enumerate() {
        // an excerpt may lack the line that ends the list
        let is_over = matches!(entry.message, Message::Began { is_by_dc: true, .. })
            || entries[listed.last].time_ms + 2 * AT_ONCE < entry.time_ms;
        if is_over && !listed.changes.is_empty() {
            push(listed.last, What::Decision { input: None, changes: std::mem::take(&mut listed).changes });
        }
        match &entry.message {
            Message::Planned(change) => listed.add(position, change),
            Message::Calculated { snapshot, .. } => {
                let snapshot = snapshot.map(|it| &snapshots[it]);
                let changes = match snapshot {
                    Some(it) if !entry.is_logged || !lists_changes => it.plan.clone(),
                    _ => std::mem::take(&mut listed).with_reasons(snapshot),
                };
                snapshot
                    .into_iter()
                    .flat_map(|it| &it.seen)
                    .filter(|it| matches!(it, What::SecondCopy { .. }))
                    .for_each(|it| push(position, it.clone()));
                push(
                    position,
                    What::Decision {
                        input: snapshot.and_then(|it| Some(it.input.as_ref()?.name.clone())),
                        changes,
                    },
                );
            }
            // between gaps, the operations show where services run
            Message::Snapshot { position: index, .. } => {
                let passed = gaps.partition_point(|it| it.from_ms < entry.time_ms);
                let snapshot = &snapshots[*index];
                let is_last = index + 1 == snapshots.len();
                if snapshot.input.is_some() && (gaps_at_last_input.replace(passed) != Some(passed) || is_last)
                {
                    snapshot.seen.iter().for_each(|it| push(position, it.clone()));
                }
            }
            Message::SecondCopy(resource) => {
                let nodes = found_on(near(entries, position, PROBES, 0), resource);
                push(position, What::SecondCopy { resource: resource.clone(), nodes });
            }
            Message::Idle => push(position, What::Idle),
            _ => {}
        }
    }
    push(listed.last, What::Decision { input: None, changes: listed.changes });
    facts
}

/// Where services run according to a CIB.
pub(super) fn seen(document: &Document, time_ms: u64) -> Vec<What> {
    let now = crate::clock::LOCAL.at((time_ms / 1000).cast_signed()).into();
    let seen = || {
        view::incidents::seen(&view::incidents::decisions::model(&cib::Cib::from_document(document).0, now))
    };
    cluster_types::contain_panic(seen).unwrap_or_default()
}

/// Empty unless probes name at least two nodes.
fn found_on(before: &[Entry], resource: &str) -> Vec<String> {
    let found = before.iter().filter(|entry| {
        matches!(&entry.message, Message::Result(it) if it.operation.resource == resource
            && it.operation.action == "monitor" && it.operation.interval_ms == Some(0) && it.operation.outcome == Outcome::Ok)
    });
    let nodes = BTreeSet::from_iter(found.map(Entry::node));
    if nodes.len() > 1 { nodes.into_iter().map(str::to_owned).collect() } else { Vec::new() }
}
