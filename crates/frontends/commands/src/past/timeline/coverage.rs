//! The periods for which the record of the DC is missing. Only the DC knows the decisions, and what the other nodes did.

use std::collections::{BTreeMap, BTreeSet};

use view::incidents::record::Gap;

use super::entry::{Entry, between, near};
use super::runs::{Run, Runs};
use super::sides::{AT_ONCE, Sides};
use super::token::{CONSENSUS, silent_since};
use crate::past::messages::Message;

/// A start that ends so many milliseconds after the record of a DC was dispatched by another.
const STRAGGLER: u64 = 60_000;

type Period = (u64, u64);

struct Source<'e> {
    entries: &'e [Entry],
    runs: &'e Runs,
    sides: &'e Sides,
    nodes: &'e BTreeSet<String>,
}

/// Oldest first.
pub(super) fn gaps(
    entries: &[Entry],
    runs: &Runs,
    sides: &Sides,
    nodes: &BTreeSet<String>,
    end_ms: u64,
) -> Vec<Gap> {
    let Some(first) = entries.iter().find(|it| it.message.node().is_some() || it.message.is_of_dc()) else {
        return Vec::new();
    };
    let source = Source { entries, runs, sides, nodes };
    let mut covered = source.terms();
    covered.extend(source.between_inputs());
    covered.sort_unstable();
    let (mut gaps, mut until) = (Vec::new(), None);
    for (from_ms, to_ms) in covered.into_iter().chain([(end_ms, end_ms)]) {
        let hole = (until.unwrap_or(first.time_ms), from_ms);
        if hole.0 < hole.1 {
            gaps.extend(source.gap(hole, until.is_some(), from_ms == end_ms));
        }
        until = until.max(Some(to_ms));
    }
    gaps
}

impl Source<'_> {
    /// The periods in which a node with a log was DC, each from the election.
    fn terms(&self) -> Vec<Period> {
        let mut terms: Vec<Period> = Vec::new();
        // by node and run: its current term, and the last time at which another node was DC
        let mut states: BTreeMap<(&str, u64), (Option<usize>, Option<u64>)> = BTreeMap::new();
        for (position, entry) in self.entries.iter().enumerate().filter(|it| it.1.is_logged) {
            let (node, now) = (&*entry.host, entry.time_ms);
            let Some((run, span)) = self.runs.at(node, now).zip(self.runs.span(node)) else { continue };
            let (term, followed) = states.entry((node, run.first_ms)).or_default();
            let is_over = matches!(
                entry.message,
                Message::Follows
                    | Message::Election
                    | Message::Stopped
                    | Message::CorosyncDied
                    | Message::ControllerDied
            );
            if is_over || self.sides.apart(node, now).is_some() {
                term.take().into_iter().for_each(|it| terms[it].1 = now);
                *followed = Some(now);
            } else if term.is_none() && entry.message.is_of_dc() {
                let is_from_start =
                    followed.is_none() && (run.has_start || entry.message != Message::Elected);
                let from_ms = match is_from_start {
                    true if self.may_have_missed_dc(node, run) => {
                        self.quorate_since(node, run).unwrap_or(now)
                    }
                    true => run.first_ms.max(*span.start()),
                    false => self.vacant_since(position),
                };
                *term = Some(terms.len());
                terms.push((from_ms, run.last_ms));
            }
        }
        terms.retain(|it| it.0 <= it.1);
        terms
    }

    /// Until a restarted node has quorum, the nodes without a log may have a DC of their own.
    fn may_have_missed_dc(&self, node: &str, run: &Run) -> bool {
        self.runs.before(node, run).is_some() && self.nodes.iter().any(|it| self.runs.span(it).is_none())
    }

    fn quorate_since(&self, node: &str, run: &Run) -> Option<u64> {
        let mut own = between(self.entries, run.first_ms, run.last_ms).iter().filter(|it| *it.host == *node);
        let first = own.find(|it| matches!(it.message, Message::Quorum(_)))?;
        (first.message == Message::Quorum(true)).then_some(first.time_ms)
    }

    /// The DC before an election could do nothing since the token stopped, unless it is on a side with quorum.
    fn vacant_since(&self, election: usize) -> u64 {
        let has_quorum = near(self.entries, election, AT_ONCE, AT_ONCE)
            .iter()
            .all(|it| it.message != Message::Quorum(false));
        let silent = silent_since(near(self.entries, election, CONSENSUS, 0)).filter(|_| has_quorum);
        silent.unwrap_or(self.entries[election].time_ms.saturating_sub(AT_ONCE))
    }

    /// Without logs, inputs cover the time up to the next one that follows from them.
    fn between_inputs(&self) -> Vec<Period> {
        let mut previous: Option<&Entry> = None;
        Vec::from_iter(self.entries.iter().filter_map(|entry| {
            let Message::Snapshot { is_next, .. } = entry.message else { return None };
            let before =
                previous.replace(entry).filter(|it| is_next && !self.runs.covers(&it.host, it.time_ms));
            Some((before?.time_ms, entry.time_ms))
        }))
    }

    /// `None` if there was nothing to record. `is_after_dc`: the record of a DC ends where the period begins.
    fn gap(&self, (from_ms, to_ms): Period, is_after_dc: bool, is_last: bool) -> Option<Gap> {
        let inside = between(self.entries, from_ms, to_ms);
        let has_dc = inside.iter().any(|entry| match &entry.message {
            Message::Follows => entry.time_ms + AT_ONCE < to_ms || is_last,
            Message::Snapshot { position: 1.., is_next: false } => self.runs.nodes().next().is_none(),
            Message::Election => !is_after_dc && from_ms + AT_ONCE < entry.time_ms,
            Message::Result(it) if entry.is_logged && is_after_dc && !is_last => {
                it.operation.action == "start" && from_ms + STRAGGLER < entry.time_ms
            }
            Message::Result(it) => {
                entry.time_ms > from_ms + AT_ONCE && it.operation.action != "monitor"
                    || entry.is_logged && !is_after_dc
            }
            Message::Gone(_) | Message::Fenced { .. } | Message::Attribute { .. } => {
                entry.is_logged && !is_after_dc && is_last
            }
            _ => false,
        });
        // a member would have logged a new DC
        let stays = |run: &Run| {
            (run.next_ms.is_none() && is_last || run.last_ms >= to_ms)
                && run.shutdown_ms.is_none_or(|it| it >= to_ms)
        };
        let has_witness = self.runs.nodes().any(|it| {
            self.runs.at(it, from_ms).is_some_and(stays) && self.sides.apart(it, from_ms).is_none()
        });
        if !has_dc && (has_witness || !is_after_dc || self.runs.nodes().next().is_none()) {
            return None;
        }
        let is_covered = |node: &String| {
            self.runs
                .span(node)
                .is_some_and(|it| *it.start() <= from_ms + AT_ONCE && (is_last || to_ms <= *it.end()))
        };
        let (covered, mut ask): (Vec<String>, Vec<String>) = self.nodes.iter().cloned().partition(is_covered);
        if !has_dc && ask.is_empty() && covered.len() > 1 {
            let ends = covered
                .iter()
                .filter_map(|it| self.runs.at(it, from_ms))
                .map(|it| it.shutdown_ms.unwrap_or(it.last_ms));
            return Some(Gap {
                from_ms: ends.max()?.clamp(from_ms, to_ms),
                to_ms,
                covered,
                ask,
                is_cluster_down: true,
            });
        }
        let named = BTreeSet::from_iter(
            inside.iter().filter(|it| matches!(it.message, Message::DcIs(_))).map(Entry::node),
        );
        ask.sort_by_key(|it| !named.contains(&**it));
        Some(Gap { from_ms, to_ms, covered, ask, is_cluster_down: false })
    }
}
