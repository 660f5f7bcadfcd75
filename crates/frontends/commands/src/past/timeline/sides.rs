//! In a split, each side records that it has lost the other. The timeline follows the side that goes on.

use std::collections::BTreeMap;

use api::Event;
use view::incidents::{Fields, event};

use super::Moment;

/// Both sides notice a split within so many milliseconds.
const MUTUAL: u64 = 15_000;

/// For each node, the periods in which it was cut off.
#[derive(Default)]
pub(super) struct Aside(BTreeMap<String, BTreeMap<u64, u64>>);

impl Aside {
    pub fn covers(&self, node: &str, time_ms: u64) -> bool {
        self.0
            .get(short(node))
            .and_then(|it| it.range(..=time_ms).next_back())
            .is_some_and(|(_, until)| time_ms < *until)
    }
}

/// Logs have the host's name without its domain.
fn short(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

pub(super) fn is_same(one: &str, other: &str) -> bool {
    short(one) == short(other)
}

/// What one node has recorded about another.
struct Sighting<'e> {
    time_ms: u64,
    by: &'e str,
    node: &'e str,
    is_lost: bool,
}

/// Takes out what the side that was cut off has recorded, and leaves an event that it was running.
pub(super) fn separate(logged: &mut Vec<Event>, moments: &mut Vec<Moment<'_>>) -> Aside {
    let sightings = sightings(logged, moments);
    let without_quorum =
        logged.iter().filter(|it| it.what() == "quorum_lost").map(|it| (short(&it.node), it.time_ms));
    let alone =
        moments.iter().filter(|it| !it.snapshot.is_quorate).map(|it| (short(&it.snapshot.dc), it.time_ms));
    let is_fenced = |it: &&Event| it.what() == "fence_done" && !it.has_failed();
    let fenced = logged.iter().filter(is_fenced).map(|it| (short(it.field("target")), it.time_ms));
    let beaten = std::collections::BTreeSet::from_iter(without_quorum.chain(alone).chain(fenced));
    // the side that is without quorum or fenced first; of two without a record of that, the one that is heard of no more
    let defeat = |node: &str, since: u64| {
        let first = beaten
            .range((short(node), since.saturating_sub(MUTUAL))..=(short(node), since + 8 * MUTUAL))
            .next();
        let next = moments[moments.partition_point(|it| it.time_ms <= since + MUTUAL)..].first();
        (first.map_or(u64::MAX, |it| it.1), next.is_some_and(|it| is_same(&it.snapshot.dc, node)))
    };
    let (mut aside, mut running) = (Aside::default(), Vec::new());
    for (index, it) in sightings.iter().enumerate().filter(|it| it.1.is_lost) {
        let near = sightings[sightings.partition_point(|other| other.time_ms + MUTUAL < it.time_ms)..].iter();
        let mut near = near.take_while(|other| other.time_ms <= it.time_ms + MUTUAL);
        let Some(back) =
            near.find(|other| other.is_lost && is_same(other.by, it.node) && is_same(other.node, it.by))
        else {
            continue;
        };
        let since = it.time_ms.min(back.time_ms);
        if (defeat(it.node, since), it.node) > (defeat(it.by, since), back.node)
            || aside.covers(it.node, it.time_ms)
        {
            continue;
        }
        let returned = sightings[index..]
            .iter()
            .find(|other| !other.is_lost && other.node == it.node && !is_same(other.by, it.node));
        aside
            .0
            .entry(short(it.node).to_owned())
            .or_default()
            .insert(since.saturating_sub(1000), returned.map_or(u64::MAX, |it| it.time_ms));
        running.push(Event { node: it.node.to_owned(), ..event(it.time_ms + 1, "was_running", "", &[]) });
    }
    logged.retain(|it| !aside.covers(&it.node, it.time_ms));
    logged.extend(running);
    logged.sort_by_key(|it| it.time_ms);
    moments.retain(|it| !aside.covers(&it.snapshot.dc, it.time_ms));
    aside
}

/// The changes of membership, oldest first.
fn sightings<'e>(logged: &'e [Event], moments: &'e [Moment<'_>]) -> Vec<Sighting<'e>> {
    let of_line = |it: &'e Event| {
        let is_lost = !it.field("lost").is_empty();
        Sighting {
            time_ms: it.time_ms,
            by: &it.node,
            node: it.field(if is_lost { "lost" } else { "came" }),
            is_lost,
        }
    };
    let mut all = Vec::from_iter(logged.iter().filter(|it| it.what() == "view").map(of_line));
    let mut known = BTreeMap::new();
    for Moment { time_ms, snapshot, .. } in moments {
        for (node, state) in snapshot.nodes.iter().filter(|it| it.1.is_online || it.1.is_unclean) {
            if known.insert((&snapshot.dc, node), state.is_online) != Some(state.is_online) {
                all.push(Sighting { time_ms: *time_ms, by: &snapshot.dc, node, is_lost: !state.is_online });
            }
        }
    }
    all.sort_by_key(|it| it.time_ms);
    all
}
