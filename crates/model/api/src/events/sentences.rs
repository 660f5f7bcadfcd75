//! What releases up to 0.4.0 recorded only in words. The texts here are theirs: do not change them when a message is reworded.

use std::collections::BTreeMap;

use super::{Data, End, PlannedChange};

/// `the daemon stops with exit code 75: REASON`
pub(super) fn exit(message: &str) -> Option<Data<'_>> {
    let (code, reason) = message.strip_prefix("the daemon stops with exit code ")?.split_once(": ")?;
    let end = match code {
        "0" => End::Left,
        "75" => End::Replaced,
        _ => End::Failed,
    };
    Some(exiting(end, reason))
}

pub(super) fn exiting(end: End, reason: &str) -> Data<'_> {
    let end = if reason == "shut down as planned" { End::Left } else { end };
    Data::Exiting { end, reason, has_lost_corosync: reason.starts_with("messaging lost") }
}

pub(super) fn notice(message: &str) -> Option<Data<'_>> {
    match message {
        "quorum was gained" => Some(Data::Quorum(true)),
        "quorum was lost" => Some(Data::Quorum(false)),
        _ => silence(message).or_else(|| second_copy(message)),
    }
}

/// `node1 has been silent for 0.45 s`
fn silence(message: &str) -> Option<Data<'_>> {
    let (node, length) = message.strip_suffix(" s")?.split_once(" has been silent for ")?;
    let length = std::time::Duration::try_from_secs_f64(length.parse().ok()?).ok()?;
    Some(Data::Silence { nodes: vec![node], silent_ms: length.as_millis().try_into().ok()? })
}

/// `web was found running on node1 and node2 at the same time: ...`
fn second_copy(message: &str) -> Option<Data<'_>> {
    let (resource, rest) = message.split_once(" at the same time")?.0.split_once(" was found ")?;
    Some(Data::SecondCopy { resource, nodes: rest.split_once(" on ")?.1.split(" and ").collect() })
}

/// `on node1, at the timeout of the start of web, ...` or `on node1, the last log lines of UNIT at the failed start of web:`
pub(super) fn evidence(message: &str) -> Data<'_> {
    let title = message.lines().next().unwrap_or_default();
    let operation = ["at the timeout of the ", " at the failed "].iter().find_map(|it| title.split_once(it));
    Data::Evidence {
        resource: operation.and_then(|it| it.1.split([' ', ',', ':']).nth(2)).unwrap_or_default(),
        node: title.strip_prefix("on ").and_then(|it| it.split(',').next()).unwrap_or_default(),
    }
}

/// `the fail-over from node1 took ...`
pub(super) fn failover(message: &str) -> Data<'_> {
    let node = message.split_once(" from ").and_then(|it| it.1.split([' ', ',']).next());
    Data::FailoverSummary { node: node.unwrap_or_default() }
}

/// `attribute pingd of node1 changed`
pub(super) fn attribute(trigger: &str) -> Option<(&str, &str)> {
    trigger.strip_prefix("attribute ")?.strip_suffix(" changed")?.split_once(" of ")
}

pub(super) fn is_refusal(exit_reason: &str) -> bool {
    exit_reason.starts_with("the interlock refuse")
}

/// `monitor did not complete within 20s: systemd does not answer`
pub(super) fn after_timeout(exit_reason: &str) -> &str {
    let rest = exit_reason.split_once("did not complete").map(|it| it.1);
    rest.map_or(exit_reason, |it| it.split_once(": ").map_or("", |it| it.1))
}

/// From a line for each action. A stop and a start of one resource become a restart or a move.
pub(super) fn changes(summary: &str) -> Vec<PlannedChange> {
    let (mut all, others): (Vec<_>, Vec<_>) =
        summary.lines().filter_map(action).partition(|it| it.verb == "stop");
    let mut stops: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    all.iter().enumerate().for_each(|(index, it)| stops.entry(it.resource.clone()).or_default().push(index));
    for change in others {
        match stops.get_mut(&change.resource).filter(|it| change.verb == "start" && !it.is_empty()) {
            Some(own) => {
                let here = own.iter().position(|it| all[*it].from == change.to);
                let stop = &mut all[own.swap_remove(here.unwrap_or(0))];
                stop.verb = if here.is_some() { "restart" } else { "move" }.to_owned();
                stop.to = change.to;
            }
            None => all.push(change),
        }
    }
    all
}

/// `stop web on node1 (REASON)` or `fence (reboot) on node1 (REASON)`
fn action(line: &str) -> Option<PlannedChange> {
    let (what, place) = line.split_once(" on ")?;
    let (node, reason) = place.strip_suffix(')').and_then(|it| it.split_once(" (")).unwrap_or((place, ""));
    let [verb, resource, from, to] = match what.split_once(' ')? {
        ("fence", action) if action != "(on)" => ["fence", "", node, ""],
        (verb @ ("stop" | "demote"), id) => [verb, id, node, ""],
        (verb @ ("start" | "promote"), id) => [verb, id, "", node],
        ("migrate_from", id) => ["start", id, "", node],
        ("reload" | "reload-agent", id) => ["reload", id, "", node],
        _ => return None,
    }
    .map(str::to_owned);
    Some(PlannedChange { verb, resource, from, to, reason: reason.to_owned(), ..PlannedChange::default() })
}
