//! Puts all events on one clock: the one that most nodes have where their records end.

use std::collections::{BTreeMap, BinaryHeap};

use api::events::Data;

use super::MIN_SKEW;
use super::runs::{Entry, Run};

/// A part of a run in which the clock was not stepped.
struct Span<'e> {
    node: &'e str,
    first_ms: u64,
    last_ms: u64,
    /// It is the first of its run.
    is_first: bool,
    /// Each other span, with what must be added to its times to get those of this one.
    links: Vec<(Basis, usize, i64)>,
}

/// What relates two spans; the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    /// A clock is taken to be unchanged between two runs.
    SameHost,
    /// An excerpt names a join that the other has.
    Anchor,
    Uptime,
    /// So many events that both have.
    Events(usize),
}

fn difference(one: u64, other: u64) -> i64 {
    one.wrapping_sub(other).cast_signed()
}

fn link(spans: &mut [Span<'_>], basis: Basis, one: usize, other: usize, ahead: i64) {
    let ahead = if ahead.unsigned_abs() < MIN_SKEW { 0 } else { ahead };
    spans[one].links.push((basis, other, ahead));
    spans[other].links.push((basis, one, ahead.saturating_neg()));
}

pub(super) fn align(runs: &mut [Run<'_>]) {
    let (mut spans, of_entries) = divide(runs);
    let entries = runs.iter().flat_map(|it| &it.entries).zip(&of_entries);
    link_by_events(&mut spans, entries.clone());
    link_by_anchors(&mut spans, entries);
    let ends =
        BTreeMap::from_iter(spans.iter().enumerate().map(|(index, it)| ((it.node, it.last_ms), index)));
    for index in 0..spans.len() {
        let Span { node, first_ms, is_first, .. } = spans[index];
        let before = ends.range((node, 0)..(node, first_ms)).next_back().filter(|_| is_first);
        before.into_iter().for_each(|it| link(&mut spans, Basis::SameHost, *it.1, index, 0));
    }
    let (offsets, mut of_entries) = (offsets(&spans), of_entries.into_iter());
    for run in runs {
        let mut previous = 0;
        for (entry, span) in run.entries.iter_mut().zip(&mut of_entries) {
            // an entry without an uptime may be the first after a step
            previous = entry.seen_ms.saturating_add_signed(offsets[span]).max(previous);
            entry.seen_ms = previous;
        }
    }
}

/// With the span of each entry.
fn divide<'e>(runs: &[Run<'e>]) -> (Vec<Span<'e>>, Vec<usize>) {
    let (mut spans, mut of_entries) = (Vec::new(), Vec::new());
    let (mut daemon, mut previous) = (None, None);
    for run in runs {
        // the excerpts of one daemon follow each other, and share its uptime
        let own = run.entries.first().and_then(|it| it.position).map(|it| (run.node, it.incarnation));
        if std::mem::replace(&mut daemon, own) != own {
            previous = None;
        }
        for (index, entry) in run.entries.iter().enumerate() {
            let zero = entry.position.and_then(|it| it.uptime_ms).map(|it| entry.seen_ms.wrapping_sub(it));
            let step = previous.zip(zero).map(|(old, new)| difference(old, new));
            let step = step.filter(|it| index == 0 || it.unsigned_abs() >= MIN_SKEW);
            if index == 0 || step.is_some() {
                let (first_ms, new) = (entry.seen_ms, spans.len());
                spans.push(Span {
                    node: run.node,
                    first_ms,
                    last_ms: 0,
                    is_first: index == 0,
                    links: Vec::new(),
                });
                step.into_iter().for_each(|it| link(&mut spans, Basis::Uptime, new - 1, new, it));
            }
            previous = zero.or(previous);
            spans.last_mut().into_iter().for_each(|it| it.last_ms = entry.seen_ms);
            of_entries.push(spans.len() - 1);
        }
    }
    (spans, of_entries)
}

/// A member that stalls records some events late, so the median counts.
fn link_by_events<'a>(spans: &mut [Span<'_>], entries: impl Iterator<Item = (&'a Entry<'a>, &'a usize)>) {
    let (mut first, mut samples) = (BTreeMap::new(), BTreeMap::<_, Vec<i64>>::new());
    // each member makes its notices at a time of its own
    let is_delivered = |it: &Entry<'_>| it.event.kind != "notice" && it.data != Data::Other;
    for (entry, span) in entries.filter(|it| is_delivered(it.0)) {
        let (other, time) = *first.entry(entry.id).or_insert((*span, entry.seen_ms));
        if other != *span {
            samples.entry((other, *span)).or_default().push(difference(time, entry.seen_ms));
        }
    }
    for ((one, other), mut all) in samples {
        all.sort_unstable();
        link(spans, Basis::Events(all.len()), one, other, all[all.len() / 2]);
    }
}

fn link_by_anchors<'a>(
    spans: &mut [Span<'_>],
    entries: impl Iterator<Item = (&'a Entry<'a>, &'a usize)> + Clone,
) {
    let placed = entries.filter_map(|(entry, span)| Some((entry, entry.position?, *span)));
    let joins =
        placed.clone().filter(|(entry, it, _)| matches!(entry.data, Data::Joined(_)) && it.excerpt.is_none());
    let joins =
        BTreeMap::from_iter(joins.map(|(entry, it, span)| ((it.view, it.delivery), (span, entry.seen_ms))));
    let links = placed.filter_map(|(entry, it, span)| {
        let (view, delivery, uptime_ms) = it.anchor?;
        let (other, joined_ms) = *joins.get(&(view, delivery))?;
        let own_ms = entry.seen_ms.wrapping_sub(it.uptime_ms?).wrapping_add(uptime_ms);
        Some((span, (other, difference(joined_ms, own_ms))))
    });
    for (span, (other, ahead)) in BTreeMap::from_iter(links) {
        link(spans, Basis::Anchor, other, span, ahead);
    }
}

/// What is added to the times of each span. The strongest links decide.
fn offsets(spans: &[Span<'_>]) -> Vec<i64> {
    let mut offsets: Vec<Option<i64>> = vec![None; spans.len()];
    for root in 0..spans.len() {
        let (mut pending, mut linked) = (BinaryHeap::from([(Basis::SameHost, root, 0_i64)]), Vec::new());
        while let Some((_, index, offset)) = pending.pop() {
            if offsets[index].is_none() {
                offsets[index] = Some(offset);
                linked.push((index, offset));
                pending.extend(spans[index].links.iter().map(|it| (it.0, it.1, offset.saturating_add(it.2))));
            }
        }
        let reference = reference(spans, &linked);
        linked.into_iter().for_each(|(index, it)| offsets[index] = Some(it.saturating_sub(reference)));
    }
    offsets.into_iter().map(Option::unwrap_or_default).collect()
}

/// The offset that most nodes have in their last span. In a tie, the clock that has had it for the longest time wins.
fn reference(spans: &[Span<'_>], linked: &[(usize, i64)]) -> i64 {
    let mut all = Vec::from_iter(linked.iter().map(|(index, offset)| (&spans[*index], *offset)));
    all.sort_by_key(|(span, offset)| span.last_ms.saturating_add_signed(*offset));
    let last = BTreeMap::from_iter(all.iter().map(|(span, offset)| (span.node, *offset)));
    let mut support = BTreeMap::<i64, (usize, u64)>::new();
    last.values().for_each(|it| support.entry(*it).or_default().0 += 1);
    for (span, offset) in all {
        let length = &mut support.entry(offset).or_default().1;
        *length = length.saturating_add(span.last_ms.saturating_sub(span.first_ms));
    }
    support.into_iter().max_by_key(|it| it.1).map_or(0, |it| it.0)
}
