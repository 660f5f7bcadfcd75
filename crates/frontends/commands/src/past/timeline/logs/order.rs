//! Orders the lines of different hosts within one second by cause and effect, where their stamps have no fraction.

use std::collections::{BTreeMap, BTreeSet};

use super::super::entry::Entry;
use crate::past::messages::Message;
use crate::past::messages::results::Witness;

pub(super) fn sort(entries: &mut [Entry]) {
    // only the lines of the DC have the order of the whole cluster; without them, a stop precedes a start elsewhere
    let mut ranks = BTreeMap::new();
    for it in &*entries {
        let rank = match operation(it) {
            _ if it.message.is_of_dc() => 0,
            Some((_, "stop" | "demote")) => 1,
            _ => 2,
        };
        ranks
            .entry((it.time_ms, it.host.clone()))
            .and_modify(|it: &mut u8| *it = rank.min(*it))
            .or_insert(rank);
    }
    entries.sort_by_cached_key(|it| (it.time_ms, ranks[&(it.time_ms, it.host.clone())]));
    for second in entries.chunk_by_mut(|one, next| one.time_ms / 1000 == next.time_ms / 1000) {
        if second.iter().any(is_whole) {
            arrange(second);
        }
    }
}

fn is_whole(entry: &Entry) -> bool {
    entry.time_ms.is_multiple_of(1000)
}

/// The resource and action of a node's line about its own operation.
fn operation(entry: &Entry) -> Option<(&str, &str)> {
    match &entry.message {
        Message::Began { key, is_by_dc: false, .. } | Message::ExitReason { key, .. } => {
            Some((&key.resource, key.action))
        }
        Message::Result(it) if matches!(it.witness, Witness::Controller | Witness::Executor) => {
            Some((&it.operation.resource, &it.operation.action))
        }
        _ => None,
    }
}

fn arrange(second: &mut [Entry]) {
    let slots = slots(second);
    if slots.is_empty() {
        return;
    }
    let key = |index: usize| slots.get(&index).map_or((index + 1, false), |it| (*it, true));
    let mut sorted = Vec::from_iter(second.iter().cloned().enumerate());
    sorted.sort_by_key(|it| key(it.0));
    let mut time_ms = 0;
    for (place, (_, entry)) in second.iter_mut().zip(sorted) {
        time_ms = entry.time_ms.max(time_ms);
        *place = Entry { time_ms, earliest_ms: time_ms, ..entry };
    }
}

/// For each line about an operation of another node than the DC: how many entries precede it. It comes right after its dispatch,
/// and so before all that the DC does next.
fn slots(second: &[Entry]) -> BTreeMap<usize, usize> {
    let dcs = BTreeSet::from_iter(second.iter().filter(|it| it.message.is_of_dc()).map(|it| &it.host));
    let has_whole_dc = second.iter().filter(|it| dcs.contains(&it.host)).all(is_whole);
    let is_moved = |it: &Entry| !dcs.is_empty() && !dcs.contains(&it.host) && (has_whole_dc || is_whole(it));
    let dispatches =
        BTreeSet::from_iter(second.iter().enumerate().filter_map(|(index, it)| match &it.message {
            Message::Began { key, node, is_by_dc: true } => {
                Some(((&**node, &*key.resource, key.action), index + 1))
            }
            _ => None,
        }));
    // a failure without a dispatch is news to the DC, which may have been finishing something else
    let reaction =
        second.iter().position(|it| matches!(it.message, Message::Planned(_))).unwrap_or(second.len());
    let idle = second[..reaction].iter().rposition(|it| it.message == Message::Idle).map_or(0, |it| it + 1);
    let (mut slots, mut limits) = (BTreeMap::new(), BTreeMap::new());
    // backwards, because a node runs operations in the order of their dispatch, and the earliest may be from the second before
    for (index, entry) in second.iter().enumerate().rev().filter(|it| is_moved(it.1)) {
        let Some((resource, action)) = operation(entry) else { continue };
        let (key, limit) =
            ((entry.node(), resource, action), limits.entry((&entry.host, resource)).or_insert(usize::MAX));
        let dispatch = dispatches.range((key, 0)..=(key, *limit)).next_back().map(|it| it.1);
        let has_failed = matches!(&entry.message, Message::Result(it) if it.has_failed());
        *limit = dispatch.unwrap_or(*limit);
        slots.insert(index, dispatch.unwrap_or(if has_failed { idle } else { 0 }));
    }
    // the lines of one host keep their order
    let mut reached = BTreeMap::new();
    for (index, slot) in &mut slots {
        let earlier = reached.entry(&second[*index].host).or_insert(0);
        *slot = (*slot).max(*earlier);
        *earlier = *slot;
    }
    slots
}
