//! Finds the hosts whose clocks are off, from the events that every node logs at the same moment.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::entry::Entry;
use crate::past::messages::Message;

/// Measurements of one difference agree within so many milliseconds.
const SPREAD: i64 = 1000;

/// A smaller difference may be a delay in logging.
const LEAST: i64 = 500;

/// No two time zones are further apart.
const MOST: i64 = 26 * 3_600_000;

/// By how many milliseconds each such clock is ahead. The clock in the middle is taken to be right.
/// `precision_ms`: by how much the stamps of one moment can differ.
pub(super) fn ahead(entries: &[Entry], precision_ms: u64) -> BTreeMap<Rc<str>, i64> {
    // an event that a host has logged at different times cannot be matched
    let mut logs: BTreeMap<&Rc<str>, BTreeMap<String, Option<i64>>> = BTreeMap::new();
    for (entry, key) in entries.iter().filter_map(|it| Some((it, shared(&it.message)?))) {
        let time = entry.time_ms.cast_signed();
        let known = logs.entry(&entry.host).or_default().entry(key).or_insert(Some(time));
        *known = known.filter(|it| (it - time).abs() <= SPREAD);
    }
    let Some((longest, reference)) = logs.iter().max_by_key(|it| it.1.len()) else { return BTreeMap::new() };
    let mut all = Vec::from_iter(logs.iter().filter_map(|(host, times)| {
        let differences = times.iter().filter_map(|(key, time)| Some((*time)? - (*reference.get(key)?)?));
        Some((if host == longest { 0 } else { agreed(differences.collect())? }, Rc::clone(host)))
    }));
    all.sort();
    let middle = if all.len() > 2 { all[all.len() / 2].0 } else { 0 };
    let least = LEAST + precision_ms.cast_signed();
    all.into_iter().map(|(ahead, host)| (host, ahead - middle)).filter(|it| it.1.abs() >= least).collect()
}

pub(super) fn warning(node: &str, ahead_ms: i64) -> String {
    let (length, side) =
        (view::preview::duration(ahead_ms.unsigned_abs()), if ahead_ms > 0 { "ahead" } else { "behind" });
    format!("which clock is right: that of {node} was {length} {side}, and its times were corrected by that")
}

fn shared(message: &Message) -> Option<String> {
    match message {
        Message::Ring { id, .. } => Some(format!("ring {id}")),
        Message::Attribute { node, name, before: Some(before), value } => {
            Some(format!("{node} {name} {before} {value}"))
        }
        Message::Committed { version, program, origin } => Some(format!("{version:?} {program} {origin}")),
        Message::Fenced { target, executor, .. } => Some(format!("fenced {target} {executor}")),
        Message::Gone(node) => Some(format!("gone {node}")),
        _ => None,
    }
}

/// The median, if most measurements and at least two are close to it.
fn agreed(mut differences: Vec<i64>) -> Option<i64> {
    differences.sort_unstable();
    let median = *differences.get(differences.len() / 2)?;
    let close = differences.iter().filter(|it| (*it - median).abs() <= SPREAD).count();
    (close >= 2 && 2 * close > differences.len() && median.abs() <= MOST).then_some(median)
}
