//! The times between the copies of a service.

use serde::Serialize;

use super::Context;
use super::copies::{Copy, End};
use super::record::Gap;
use crate::preview::duration;

/// A shorter time, in milliseconds, is not worth a mention as a limit.
const NEGLIGIBLE: u64 = 100;

/// Monitors pause for less than this, in milliseconds, when a node or its daemon restarts.
const MONITORS_OFF: u64 = 30_000;

/// A time in which no node provided a service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Outage {
    pub service: String,
    pub from: String,
    /// `None` while it is down.
    pub to: Option<String>,
    /// When it was down for certain, and its last sign of life. That is `None` if the source does not show one.
    pub began_ms: u64,
    pub last_seen_ms: Option<u64>,
    pub ended_ms: Option<u64>,
    pub at_least_ms: u64,
    /// `None` while it is down, or without a last sign of life.
    pub at_most_ms: Option<u64>,
    /// The part of `at_most_ms` that counts only if the service had failed since its last monitor.
    pub unmonitored_ms: u64,
    /// The record has a gap here, in which the service may have run.
    pub in_gap: bool,
    /// The same in words, such as `down for 3.0 s to 13 s`, usually without `unmonitored_ms`.
    pub length: String,
    /// What kept the cluster from recovering it.
    pub obstacle: Option<String>,
    /// The position of its incident.
    #[serde(skip)]
    pub(super) incident: Option<usize>,
}

/// Oldest first. A time in which some copy may have run throughout is not an outage.
pub(super) fn of_service(
    id: &str,
    mut copies: Vec<Copy<'_>>,
    gaps: &[Gap],
    context: &Context,
) -> Vec<Outage> {
    // without a CIB, its other instances are not on record
    if context.is_pacemaker && context.nodes.is_empty() && context.clones.contains(id) {
        return Vec::new();
    }
    copies.sort_by_key(|it| it.since);
    let mut all = Vec::new();
    let mut last: Option<(&str, End)> = None;
    for copy in &copies {
        // within one second of a log, a copy may have been found before the other one ended
        let follows = |down: u64| down < copy.since || down == copy.since && !copy.is_additional;
        let before = last.filter(|(_, end)| end.down.is_some_and(follows));
        all.extend(before.map(|(from, end)| between(id, from, end, Some(copy), gaps, context)));
        let Some(end) = copy.end else { return all };
        let overlapping = last.filter(|_| before.is_none());
        last = Some(overlapping.map_or((copy.node, end), |other| {
            let (node, both) = later(other, (copy.node, end));
            // a second copy that is stopped along with the first one has never been the service's place
            let is_second =
                end.incident.is_some() && end.incident == other.1.incident && !context.clones.contains(id);
            (if is_second { other.0 } else { node }, both)
        }));
    }
    let is_deleted = !context.nodes.is_empty() && !context.services.contains_key(id);
    all.extend(last.filter(|_| !is_deleted).map(|(from, end)| between(id, from, end, None, gaps, context)));
    all
}

/// The end of two copies together.
fn later<'r>(one: (&'r str, End), other: (&'r str, End)) -> (&'r str, End) {
    let (node, end) = std::cmp::max_by_key(one, other, |(_, end)| end.last_seen.unwrap_or(end.noticed));
    (node, End { down: end.down.and(one.1.down.max(other.1.down)), ..end })
}

fn between(
    id: &str,
    from: &str,
    end: End,
    next: Option<&Copy<'_>>,
    gaps: &[Gap],
    context: &Context,
) -> Outage {
    let (began_ms, ended_ms) = (end.down.unwrap_or(end.noticed), next.map(|it| it.since));
    let (first, last) = (end.last_seen.unwrap_or(began_ms), ended_ms.unwrap_or(context.end_ms));
    let gap_after = |time| Gap::within(gaps, time, last).find(|it| it.is_notable() && it.to_ms > time);
    let is_down_now = next.is_none() && context.services.get(id).is_some_and(|it| !it.is_up);
    let down_until = next
        .map(|it| it.earliest.min(it.since))
        .or(is_down_now.then_some(last))
        .filter(|_| end.down.is_some());
    let down_until = down_until.unwrap_or(0).min(gap_after(began_ms).map_or(u64::MAX, |it| it.from_ms));
    let mut outage = Outage {
        service: id.to_owned(),
        from: from.to_owned(),
        to: next.map(|it| it.node.to_owned()),
        began_ms,
        last_seen_ms: end.last_checked,
        ended_ms,
        at_least_ms: down_until.saturating_sub(began_ms).saturating_sub(context.precision_ms),
        at_most_ms: ended_ms
            .zip(end.last_checked)
            .map(|(end, seen)| end.saturating_sub(seen).saturating_add(context.precision_ms)),
        unmonitored_ms: end.last_checked.map_or(0, |it| first.saturating_sub(it)),
        in_gap: gap_after(first).is_some(),
        length: String::new(),
        obstacle: context.obstacles.get(id).filter(|_| is_down_now).map(|it| context.mask.text(it)),
        incident: end.incident,
    };
    outage.length = match next {
        Some(_) => outage.range(context.services.get(id).and_then(|it| it.interval_ms).unwrap_or(0)),
        None if !is_down_now => "not seen running again in this record".to_owned(),
        None if end.down.is_none() => "still down or out of reach".to_owned(),
        None if outage.in_gap => "down where the record ends, since an unknown time".to_owned(),
        None if outage.at_least_ms == 0 => "still down where the record ends".to_owned(),
        None => format!("still down after {}", duration(outage.at_least_ms)),
    };
    outage
}

impl Outage {
    /// The usual time since the last monitor is left out, but not a time in which monitors were off.
    fn range(&self, interval_ms: u64) -> String {
        let least = (self.at_least_ms >= NEGLIGIBLE).then(|| duration(self.at_least_ms));
        let Some(at_most_ms) = self.at_most_ms else {
            return least.map_or_else(
                || "down for an unknown time".to_owned(),
                |it| format!("down for at least {it}"),
            );
        };
        let (most, worst) = (duration(at_most_ms.saturating_sub(self.unmonitored_ms)), duration(at_most_ms));
        let is_usual = self.unmonitored_ms.saturating_sub(interval_ms) <= MONITORS_OFF;
        let unnoticed = if is_usual || worst == most {
            String::new()
        } else {
            format!(" ({worst} if it had failed while it was not monitored)")
        };
        match least {
            _ if self.in_gap => format!("down for an unknown part of {worst}"),
            Some(least) if least == most => format!("down for {most}{unnoticed}"),
            Some(least) => format!("down for {least} to {most}{unnoticed}"),
            None => format!("down for up to {most}{unnoticed}"),
        }
    }
}
