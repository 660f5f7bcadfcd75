//! Gives each quoted line to the incident that it is about.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use serde::Serialize;

use super::causes::Cause;
use super::record::Quote;
use super::{Context, Incident, Kind, MAX_LINES, add_line};

/// A line may be so many milliseconds older than the first sign of a failure, or newer than the last.
const BEFORE: u64 = 60_000;
const AFTER: u64 = 5000;

/// So many incidents before and after a line are considered.
const NEIGHBOURS: usize = 50;

/// `causes` are sorted by time. Of too many lines, the nearest to a failure are kept.
pub(super) fn attach(causes: &mut [Cause], quotes: &[Quote], context: &Context) {
    let mut found = Vec::from_iter(quotes.iter().filter_map(|quote| {
        let next = causes.partition_point(|it| it.incident.time_ms < quote.time_ms);
        let near = next.saturating_sub(NEIGHBOURS)..causes.len().min(next + NEIGHBOURS);
        let own = near.filter(|it| is_about(quote, &causes[*it]));
        Some((own.filter_map(|it| Some((distance(quote, &causes[it])?, it))).min()?, quote))
    }));
    found.sort_by_key(|it| it.0);
    for ((_, index), quote) in found {
        let (quotes, text) = (&mut causes[index].incident.quotes, context.mask.text(&quote.text));
        if quotes.len() < MAX_LINES && !quotes.iter().any(|it| it.text == text) {
            quotes.push(Quote { text, ..quote.clone() });
        }
    }
    for incident in causes.iter_mut().map(|it| &mut it.incident) {
        incident.quotes.sort_by_key(|it| (it.time_ms, it.line));
        incident.evidence = incident.quotes.iter().map(in_words).collect();
        incident
            .quotes
            .iter()
            .filter_map(|it| it.advice.clone())
            .for_each(|it| add_line(&mut incident.prevention, it));
    }
}

fn is_about(quote: &Quote, cause: &Cause) -> bool {
    let is_there = quote.node.is_empty() || cause.nodes.contains(&quote.node);
    let is_unplanned = cause.incident.failure
        || cause.incident.steps.iter().any(|it| it.failure)
        || matches!(cause.incident.kind, Kind::Attribute | Kind::Other);
    // an agent such as `ping` or `ethmonitor` gives its name to its attribute
    let agent =
        quote.program.split_once('(').map(|it| it.0).filter(|_| cause.incident.kind == Kind::Attribute);
    let is_writer = agent.is_some_and(|it| cause.incident.cause.contains(it));
    is_unplanned
        && match &quote.resource {
            Some(id) => {
                cause.resources.contains(id) || is_there && (cause.affected.contains(id) || is_writer)
            }
            None => is_there,
        }
}

/// To the cause or the nearest failed step; `None` if that is too far.
fn distance(quote: &Quote, cause: &Cause) -> Option<u64> {
    let steps = cause.incident.steps.iter().filter(|it| it.failure).map(|it| (it.time_ms, it.time_ms));
    let distances = steps.chain([(cause.first_ms, cause.incident.time_ms)]).filter_map(|(from, to)| {
        let (early, late) = (from.saturating_sub(quote.time_ms), quote.time_ms.saturating_sub(to));
        (early <= BEFORE && late <= AFTER).then_some(early.max(late))
    });
    distances.min()
}

fn in_words(quote: &Quote) -> String {
    quote.place().map_or_else(|| quote.words(), |place| format!("{} ({place})", quote.words()))
}

/// An error of the scheduler or of an agent that no incident quotes.
#[derive(Clone, Debug, Serialize)]
pub struct Unexplained {
    /// Its last occurrence.
    #[serde(flatten)]
    pub quote: Quote,
    pub first_ms: u64,
    pub count: usize,
}

/// The distinct errors of a period, oldest first. `quotes` are sorted by time.
pub fn unexplained(
    quotes: &[Quote],
    shown: &[Incident],
    period: &RangeInclusive<u64>,
    context: &Context,
) -> Vec<Unexplained> {
    let mut distinct = BTreeMap::<_, Unexplained>::new();
    for quote in quotes.iter().filter(|it| it.is_error && period.contains(&it.time_ms)) {
        let new = || Unexplained { quote: quote.clone(), first_ms: quote.time_ms, count: 0 };
        let known = distinct.entry((&quote.resource, &quote.text)).or_insert_with(new);
        (known.quote, known.count) = (quote.clone(), known.count + 1);
    }
    let quoted =
        BTreeSet::from_iter(shown.iter().flat_map(|it| &it.quotes).map(|it| (&it.resource, &it.text)));
    let mut all = Vec::from_iter(distinct.into_values());
    all.iter_mut().for_each(|it| it.quote.text = context.mask.text(&it.quote.text));
    all.retain(|it| !quoted.contains(&(&it.quote.resource, &it.quote.text)));
    all.sort_by_key(|it| it.first_ms);
    all
}
