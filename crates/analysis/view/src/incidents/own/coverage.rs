//! The periods that no record covers. A member with quorum records all that the cluster does.

use std::collections::{BTreeMap, BTreeSet};

use super::runs::{Run, Runs};
use crate::incidents::Context;
use crate::incidents::record::Gap;

/// A daemon notes that it is alive at this interval, in milliseconds.
const HEARTBEAT: u64 = 10_000;

type Period = (u64, u64);

/// Oldest first.
pub(super) fn gaps(runs: &Runs<'_>, context: &Context) -> Vec<Gap> {
    let views = || runs.all().flat_map(|it| &it.views);
    let first_quorum = views().filter(|it| it.1.is_quorate).map(|it| it.0).min();
    let mut first_seen: BTreeMap<&str, u64> = BTreeMap::new();
    for (time, view) in views() {
        for node in view.members.iter().copied().chain(view.lost.iter().map(|it| &*it.node)) {
            first_seen.entry(node).and_modify(|it| *it = (*it).min(*time)).or_insert(*time);
        }
    }
    let members = views().flat_map(|it| it.1.members.iter().copied());
    let nodes: BTreeSet<&str> = match context.nodes.is_empty() {
        true => members.collect(),
        false => context.nodes.keys().map(String::as_str).collect(),
    };
    let end = runs.all().map(|it| it.until).max().unwrap_or(0);
    let unrecorded = holes(runs.all().map(|it| (it.from, it.until)).collect(), end);
    let mut gaps = Vec::new();
    for (from_ms, to_ms) in holes(runs.all().flat_map(|it| with_quorum(it, end)).collect(), end) {
        let witnesses = Vec::from_iter(runs.alive_at(from_ms).filter(|it| it.until >= to_ms));
        let ask = nodes.iter().filter(|it| may_know_more(runs, it, &witnesses, (from_ms, to_ms)));
        let mut ask = Vec::from_iter(ask.map(|it| (*it).to_owned()));
        // fewer cannot have had quorum
        let may_have_had_quorum = 2 * ask.len() >= nodes.len();
        // a node that had never been a member could have quorum only together with one that had
        if first_quorum.is_some_and(|it| it <= from_ms) {
            ask.retain(|it| first_seen.get(&**it).is_some_and(|it| *it < to_ms));
        }
        if !ask.is_empty() && may_have_had_quorum {
            let covered = witnesses.iter().map(|it| it.node.to_owned()).collect();
            let to_ms = if to_ms == end { end.max(context.end_ms) } else { to_ms };
            gaps.push(Gap { from_ms, to_ms, covered, ask, is_cluster_down: false });
        } else {
            let down = unrecorded[unrecorded.partition_point(|it| it.0 < from_ms)..]
                .iter()
                .take_while(|it| it.1 <= to_ms);
            gaps.extend(down.map(|&(from_ms, to_ms)| Gap {
                from_ms,
                to_ms,
                covered: Vec::new(),
                ask: ask.clone(),
                is_cluster_down: ask.is_empty(),
            }));
        }
    }
    gaps
}

fn with_quorum(run: &Run<'_>, end: u64) -> Vec<Period> {
    // a record may begin in the middle of a run
    let changes =
        [(run.from, !run.has_start)].into_iter().chain(run.views.iter().map(|it| (it.0, it.1.is_quorate)));

    let ends = run.views.iter().map(|it| it.0).chain([if run.is_running { end } else { run.until }]);
    changes.zip(ends).filter(|it| it.0.1).map(|((from, _), to)| (from, to)).collect()
}

/// The times between the periods, and after the last.
fn holes(mut periods: Vec<Period>, end: u64) -> Vec<Period> {
    periods.sort_unstable();
    let mut reached = periods.first().map_or(end, |it| it.0);
    let mut holes = Vec::new();
    for (from, to) in periods.into_iter().chain([(end, end)]) {
        holes.extend((reached < from).then_some((reached, from)));
        reached = reached.max(to);
    }
    holes
}

/// Whether a node may have run in a period without its record being here.
fn may_know_more(runs: &Runs<'_>, node: &str, witnesses: &[&Run<'_>], (from, to): Period) -> bool {
    let (current, next) = runs.around(node, from);
    let is_recorded = current.is_some_and(|it| it.until >= to || next.is_some_and(|it| it.has_start));
    let start = runs.starts.get(node).and_then(|it| it.range(from..).next());
    let start = start.filter(|(started, _)| next.is_none_or(|it| it.from >= **started));
    let was_down =
        start.and_then(|it| it.1.last_alive_ms).is_some_and(|it| it <= from.saturating_add(HEARTBEAT));
    let mut lost = witnesses.iter().flat_map(|it| it.views_in(from, to)).flat_map(|it| &it.1.lost);
    let has_vanished = lost.any(|it| it.node == node && super::sides::has_vanished(it));
    !is_recorded && !was_down && (witnesses.is_empty() || has_vanished)
}
