//! The periods that no record covers. A member with quorum records all that the cluster does.

use std::collections::{BTreeMap, BTreeSet};

use api::events::Data;

use super::HEARTBEAT;
use super::runs::{Run, Runs};
use crate::incidents::Context;
use crate::incidents::record::Gap;

type Period = (u64, u64);

/// Oldest first.
pub(super) fn gaps(runs: &Runs<'_>, context: &Context) -> Vec<Gap> {
    let views = || runs.all().flat_map(|it| &it.views);
    let first_quorum = views().filter(|it| it.view.is_quorate || it.has_quorum).map(|it| it.at.0).min();
    let mut first_seen: BTreeMap<&str, u64> = BTreeMap::new();
    for (time, view) in views().map(|it| (it.at.0, &it.view)) {
        for node in view.members.iter().copied().chain(view.lost.iter().map(|it| &*it.node)) {
            first_seen.entry(node).and_modify(|it| *it = (*it).min(time)).or_insert(time);
        }
    }
    let members = views().flat_map(|it| it.view.members.iter().copied());
    let nodes: BTreeSet<&str> = match context.nodes.is_empty() {
        true => members.collect(),
        false => context.nodes.keys().map(String::as_str).collect(),
    };
    let end = runs.all().map(|it| it.until).max().unwrap_or(0);
    let unrecorded = holes(runs.all().map(|it| (it.from.0, it.until)).collect(), end);
    let mut gaps = Vec::new();
    for (from_ms, to_ms) in holes(runs.all().flat_map(|it| with_quorum(it, end)).collect(), end) {
        let witnesses = Vec::from_iter(runs.alive_at((from_ms, i64::MAX)).filter(|it| it.until >= to_ms));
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
    let changes = run.entries.iter().filter_map(|it| match &it.data {
        Data::View(view) => Some((it.at.0, view.is_quorate)),
        Data::Quorum(has_quorum) => Some((it.at.0, *has_quorum)),
        _ => None,
    });
    let ends = changes.clone().map(|it| it.0).chain([if run.is_running { end } else { run.until }]);
    // a record may begin in the middle of a run
    let states = [(run.from.0, !run.has_start)].into_iter().chain(changes);
    states.zip(ends).filter(|it| it.0.1).map(|((from, _), to)| (from, to)).collect()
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
    let (current, next) = runs.around(node, (from, i64::MAX));
    let is_recorded = current.is_some_and(|it| it.until >= to || next.is_some_and(|it| it.has_start));
    let launch =
        runs.launch_after(node, (from, i64::MIN)).filter(|it| next.is_none_or(|next| next.from.0 >= it.at.0));
    let was_down =
        launch.and_then(|it| it.start.last_alive_ms).is_some_and(|it| it <= from.saturating_add(HEARTBEAT));
    let views =
        witnesses.iter().flat_map(|it| it.views_from((from, i64::MIN)).iter().take_while(|it| it.at.0 <= to));
    let mut lost = views.flat_map(|it| &it.view.lost);
    let has_vanished = lost.any(|it| it.node == node && super::sides::has_vanished(it));
    !is_recorded && !was_down && (witnesses.is_empty() || has_vanished)
}
