//! Reconstructs the record of a Pacemaker cluster. Logs have the better times, and scheduler inputs the details; either may be missing.
//!
//! First, both become one list of [`Entry`]s on one clock: `logs`, `skew` and `snapshots`. `runs` finds when each node ran, and `sides`
//! takes out the view of a node that was cut off. Then each kind of fact is read from that list by a module of its own.

mod changes;
mod coverage;
mod decisions;
mod entry;
mod fencing;
mod logs;
mod members;
mod operations;
mod runs;
mod sides;
mod skew;
mod snapshots;
#[cfg(test)]
mod tests;
mod token;

use std::collections::BTreeSet;

use view::incidents::Context;
use view::incidents::record::{Fact, Record};
use xml::Document;

use self::entry::Entry;
use self::runs::Runs;
use super::evidence::Evidence;
use super::inputs::{self, Digest};
use super::report::{self, Report};
use super::{Past, learn};

/// So many lines of evidence are shown of a source that has nothing else.
const MAX_ORPHANS: usize = 5;

/// `last`: the newest CIB, with its time. `is_live`: it is from a running cluster.
pub(super) fn reconstruct(report: &Report, last: Option<(&Document, i64)>, is_live: bool) -> Past {
    let mut digest = inputs::read(&report.undated_inputs(), last);
    let (mut context, mut unknown) = (context(&digest, last), Vec::new());
    let mask = context.mask.clone();
    let mut evidence = Evidence::new(last.map(|it| it.0), &mask);
    let (mut entries, hosts) =
        logs::read(report, &digest, last.map(|it| it.1), &mut evidence, &mut context, &mut unknown);
    let runs = Runs::of(&entries);
    let last = last
        .filter(|it| report::has_status(it.0))
        .map(|it| (it.0, time_of_cib(it, is_live, &entries, &digest)));
    snapshots::add(&mut entries, &mut digest, last.map(|it| it.1), &runs, &hosts, &context);
    let nodes = nodes(&entries, &digest, &runs);
    let sides = sides::separate(&mut entries, &runs, nodes.len());

    context.precision_ms = hosts.precision_ms;
    context.end_ms = entries.last().map(|it| it.time_ms).max(last.map(|it| it.1)).unwrap_or(0);

    let gaps = coverage::gaps(&entries, &runs, &sides, &nodes, context.end_ms);
    let fencing = fencing::facts(&entries, &runs);
    let mut placed = members::facts(&entries, &runs, &sides, &fencing);
    placed.extend(fencing);
    placed.extend(changes::facts(&entries, &digest, &context));
    placed.extend(operations::facts(&entries, &mask, &mut unknown));
    placed.extend(decisions::facts(&entries, &digest.snapshots, &gaps));
    unknown.extend(missing(&digest, &runs, &nodes));
    drop(entries);

    // an input has its own place among the entries, which is before the results of its plan
    let is_input =
        |cib| report::date(cib).is_some() && digest.snapshots.last().is_some_and(|it| it.input.is_some());
    let seen = last.into_iter().filter(|it| !is_input(it.0)).flat_map(|(cib, time_ms)| {
        decisions::seen(cib, time_ms).into_iter().map(move |it| Fact::at(time_ms, it))
    });
    placed.extend(seen.map(|it| (usize::MAX, it)));
    placed.sort_by_cached_key(|(position, fact)| (fact.time_ms, *position));
    let facts = Vec::from_iter(placed.into_iter().map(|it| it.1));
    let quotes = evidence.quotes(
        &facts,
        |host, stamp| (hosts.node(host).to_owned(), hosts.time_ms(host, stamp)),
        &mut unknown,
    );
    let orphans =
        quotes.iter().filter(|it| !it.is_error).take(if facts.is_empty() { MAX_ORPHANS } else { 0 });
    unknown.extend(
        orphans.map(|it| {
            format!("what followed {}: {}", it.place().unwrap_or_default(), mask.text(&it.words()))
        }),
    );
    let mut past = Past::of_record(Record { facts, gaps, quotes }, context);
    past.unknown.extend(unknown);
    past.inputs = digest.snapshots.into_iter().filter_map(|it| it.input).collect();
    past
}

/// Its mask also has the secrets that have been replaced since.
fn context(digest: &Digest, last: Option<(&Document, i64)>) -> Context {
    let mut context = Context { is_pacemaker: true, ..Context::default() };
    last.into_iter().for_each(|it| learn(&mut context, it.0));
    digest.secrets.iter().for_each(|(name, value)| context.mask.add_parameter(name, value));
    context
}

/// A saved CIB has only the time of its file, which may be that of a later copy.
fn time_of_cib((cib, time): (&Document, i64), is_live: bool, entries: &[Entry], digest: &Digest) -> u64 {
    let end_of = |second: u64| second.min(u32::MAX.into()) * 1000 + 999;
    let inputs = digest.snapshots.iter().filter(|it| it.input.is_some()).map(|it| it.rank.0.unsigned_abs());
    let recorded = inputs.chain(digest.operations.values().map(|it| it.ended)).max().map(end_of);
    let newest = recorded.max(entries.last().map(|it| it.time_ms));
    end_of(time.unsigned_abs())
        .min(newest.filter(|_| !is_live && report::date(cib).is_none()).unwrap_or(u64::MAX))
}

/// The nodes that can be DC, as far as the source names them.
fn nodes(entries: &[Entry], digest: &Digest, runs: &Runs) -> BTreeSet<String> {
    if let Some(last) = digest.snapshots.last() {
        return last.nodes.iter().filter(|it| !it.1.is_remote).map(|it| it.0.clone()).collect();
    }
    let named = BTreeSet::from_iter(
        entries.iter().filter_map(|it| it.message.node()).chain(runs.nodes().filter(|it| !it.is_empty())),
    );
    named.into_iter().take(logs::MAX_HOSTS).map(str::to_owned).collect()
}

fn missing(digest: &Digest, runs: &Runs, nodes: &BTreeSet<String>) -> impl Iterator<Item = String> {
    let silent = Vec::from_iter(nodes.iter().map(String::as_str).filter(|it| runs.span(it).is_none()));
    let logs = match runs.nodes().next() {
        None if digest.snapshots.is_empty() => {
            Some("what the cluster did: there is neither a log of Pacemaker nor a scheduler input".to_owned())
        }
        None => Some("how fencing went, and whether a lost node kept running: there are no logs".to_owned()),
        Some(_) => (!silent.is_empty()).then(|| format!("what {} logged", silent.join(", "))),
    };
    let unreadable = digest.unreadable.first();
    logs.into_iter().chain(
        unreadable
            .map(|it| format!("what {} unreadable scheduler inputs contain ({it})", digest.unreadable.len())),
    )
}
