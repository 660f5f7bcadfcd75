//! Which events a returning node has missed. Both sides work that out from their stored events, so it survives restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use api::events::Position;
use api::{Event, Severity};

/// A node stops recording some time before the others declare it lost.
const BEFORE_LOSS_MS: u64 = 120_000;

/// Events without a position, and with the same text, are one event if their times are this close.
const CLOCK_TOLERANCE_MS: u64 = 2_000;

/// For one message.
const MOST_BYTES: usize = 1 << 20;

/// One of a node's own events, with the membership right after it.
struct Seen<'e> {
    event: &'e Event,
    members: BTreeSet<&'e str>,
    has_quorum: bool,
}

fn own_events<'e>(node: &'e str, stored: &'e [Event]) -> Vec<Seen<'e>> {
    // the log may begin in the middle of a run
    let (mut members, mut has_quorum, mut sequence) = (BTreeSet::from([node]), true, 1);
    let seen = |event: &'e Event| {
        if event.sequence <= std::mem::replace(&mut sequence, event.sequence) {
            (members, has_quorum) = (BTreeSet::from([node]), false);
        }
        if event.is("joined") {
            members = field(event, "members").lines().collect();
        } else if event.is("view") {
            members.retain(|name| field(event, "members").lines().any(|it| it == *name));
            has_quorum = field(event, "quorate") == "true";
        }
        Seen { event, members: members.clone(), has_quorum }
    };
    stored.iter().filter(|it| it.node == node).map(seen).collect()
}

fn field<'e>(event: &'e Event, name: &str) -> &'e str {
    event.fields.get(name).map_or("", String::as_str)
}

/// The events to send to the nodes that have joined during the last `new` of the stored events. Of the present members
/// that saw an event, only the first sends it.
pub fn to_share<'e>(node: &'e str, stored: &'e [Event], new: usize) -> Vec<Event> {
    let seen = own_events(node, stored);
    let Some(present) = seen.last().map(|it| &it.members) else { return Vec::new() };
    let away_since = |name: &str| {
        let away =
            seen.iter().rposition(|it| !it.members.contains(name)).filter(|at| at + 1 + new >= seen.len())?;
        let together = seen[..away].iter().rposition(|it| it.members.contains(name));
        let earliest = together.map_or(0, |at| seen[at + 1].event.time_ms.saturating_sub(BEFORE_LOSS_MS));
        let before = &seen[..together.unwrap_or(0)];
        Some(before.iter().rposition(|it| it.event.time_ms < earliest).map_or(0, |at| at + 1))
    };
    let returned: BTreeMap<&str, usize> =
        present.iter().filter_map(|it| Some((*it, away_since(it)?))).collect();
    let Some(since) = returned.values().min() else { return Vec::new() };
    let is_sender = |it: &Seen<'_>| {
        it.members.intersection(present).find(|name| !returned.contains_key(*name)) == Some(&node)
    };
    let ranges = seen[*since..]
        .chunk_by(|one, next| is_sender(one) == is_sender(next) && one.event.sequence < next.event.sequence);
    let is_common =
        |it: &&Seen<'_>| it.event.is("joined") && returned.keys().all(|name| it.members.contains(name));
    let anchor =
        |it: Position<'e>| Some((it.incarnation, format!("{} {} {}", it.view, it.delivery, it.uptime_ms?)));
    let anchors = seen.iter().filter(is_common).filter_map(|it| anchor(Position::of(it.event)?)).collect();
    within_limit(ranges.filter(|it| is_sender(&it[0])).flat_map(|it| excerpt(it, &anchors)).collect())
}

/// The events of one daemon that concern others, each with the range that they cover. The receivers drop the events that they have,
/// so only the anchor of its incarnation relates this clock to theirs.
fn excerpt(all: &[Seen<'_>], anchors: &BTreeMap<&str, String>) -> Vec<Event> {
    let range = format!("{}-{}", all[0].event.sequence, all[all.len() - 1].event.sequence);
    let mut events = Vec::from_iter(all.iter().filter(|it| concerns_others(it)).map(|it| it.event.clone()));
    for it in &mut events {
        let Some(anchor) = Position::of(it).map(|it| anchors.get(it.incarnation).cloned()) else { continue };
        it.fields.extend(anchor.map(|it| ("anchor".to_owned(), it)));
        it.fields.insert("excerpt".to_owned(), range.clone());
    }
    events
}

/// Not so a daemon's own affairs, or its wait for the others after a start.
fn concerns_others(it: &Seen<'_>) -> bool {
    match it.event.kind.as_str() {
        "daemon" | "plan-input" => false,
        "membership" | "join" | "settled" => it.has_quorum || !field(it.event, "lost").is_empty(),
        _ => true,
    }
}

/// Routine events are dropped first, the oldest first.
fn within_limit(mut events: Vec<Event>) -> Vec<Event> {
    let size = |it: &Event| serde_json::to_vec(it).map_or(0, |text| text.len());
    let mut bytes: usize = events.iter().map(size).sum();
    for severity in [Severity::Info, Severity::Error] {
        events.retain(|it| {
            let is_dropped = bytes > MOST_BYTES && it.severity <= severity;
            bytes -= if is_dropped { size(it) } else { 0 };
            !is_dropped
        });
    }
    events
}

/// The offered events that this node does not have. Of those without a position, only the ones from times when it was down or
/// without quorum.
pub fn missed(node: &str, stored: &[Event], mut offered: Vec<Event>) -> Vec<Event> {
    let own = own_events(node, stored);
    let covered = times_with_quorum(&own);
    // how far this node has come in each view; the current one is not over
    let mut reached = BTreeMap::from_iter(
        own.iter().filter_map(|it| Position::of(it.event)).map(|it| (it.view, it.delivery)),
    );
    reached.extend(own.last().and_then(|it| Position::of(it.event)).map(|it| (it.view, u64::MAX)));
    let is_unplaced = |it: &&Seen<'_>| it.event.kind != "daemon" && place(it.event).is_none();
    let last_unplaced = own.iter().rfind(is_unplaced).map(|it| it.event.time_ms + CLOCK_TOLERANCE_MS);
    let placed = BTreeSet::from_iter(stored.iter().filter_map(|it| Some((place(it)?, &*it.message))));
    let mut known: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    stored.iter().for_each(|it| known.entry(&it.message).or_default().push(it.time_ms));
    // each stored event accounts for one offered event
    let mut take_twin = |event: &Event| {
        let times = known.get_mut(event.message.as_str())?;
        Some(times.remove(times.iter().position(|it| it.abs_diff(event.time_ms) <= CLOCK_TOLERANCE_MS)?))
    };
    offered.retain(|it| match place(it).filter(|_| Some(it.time_ms) > last_unplaced) {
        _ if it.node == node => false,
        Some(place @ (view, delivery)) => {
            !placed.contains(&(place, &*it.message))
                && (it.is("view") || reached.get(view).is_none_or(|it| *it <= delivery))
        }
        None => take_twin(it).is_none() && !covered.iter().any(|span| span.contains(&it.time_ms)),
    });
    offered
}

fn place(event: &Event) -> Option<(&str, u64)> {
    Position::of(event).map(|it| (it.view, it.delivery))
}

fn times_with_quorum(seen: &[Seen<'_>]) -> Vec<RangeInclusive<u64>> {
    let spans = seen
        .chunk_by(|one, next| one.has_quorum == next.has_quorum && one.event.sequence < next.event.sequence);
    let past =
        spans.filter(|it| it[0].has_quorum).map(|it| it[0].event.time_ms..=it[it.len() - 1].event.time_ms);
    past.chain(seen.last().filter(|it| it.has_quorum).map(|it| it.event.time_ms..=u64::MAX)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From `MINUTE WHAT [MEMBERS]; …` for each run of the daemon. Two members have quorum.
    fn log(node: &str, runs: &[&str]) -> Vec<Event> {
        let event = |(line, sequence): (&str, u64)| {
            let words: Vec<&str> = line.split(' ').collect();
            let fields = [
                ("what", words[1].to_owned()),
                ("members", words[2..].join("\n")),
                ("quorate", (words.len() > 3).to_string()),
            ];
            Event {
                sequence,
                time_ms: words[0].parse::<u64>().unwrap() * 60_000,
                node: node.to_owned(),
                severity: Severity::Info,
                kind: "notice".to_owned(),
                message: words[1..].join(" "),
                fields: fields.map(|(name, value)| (name.to_owned(), value)).into(),
            }
        };
        runs.iter().flat_map(|run| run.split("; ").zip(1..)).map(event).collect()
    }

    const START: &str = "1 view a b c; 1 joined a b c";
    const LOSS: &str = "9 failed; 10 view a b; 10 joined a b; 11 fenced";
    const RETURN: &str = "99 view a b c; 99 joined a b c";

    #[test]
    fn a_fenced_node_gets_its_gap_once_also_after_a_restart_of_all() {
        let night = format!("{START}; {LOSS}");
        for runs in [vec![&*format!("{night}; {RETURN}")], vec![&night, RETURN]] {
            let mut stored = log("c", &[START, RETURN]);
            for peer in ["a", "b"] {
                stored.extend(missed("c", &stored, to_share(peer, &log(peer, &runs), 2)));
            }
            let messages: Vec<_> = stored[4..].iter().map(|it| &it.message).collect();
            assert_eq!(messages, ["failed", "view a b", "joined a b", "fenced"]);
        }
    }

    /// Each `view` line begins a view, which its minute names.
    fn placed(mut events: Vec<Event>, ahead_ms: u64) -> Vec<Event> {
        let (mut view, mut delivery) = (0, 0);
        for it in &mut events {
            (view, delivery) = if it.is("view") { (it.time_ms, 0) } else { (view, delivery + 1) };
            let position = [("incarnation", 1), ("view_id", view), ("delivery", delivery)];
            it.fields.extend(position.map(|(name, value)| (name.to_owned(), value.to_string())));
            it.time_ms += ahead_ms;
        }
        events
    }

    #[test]
    fn events_with_a_position_are_compared_without_clocks_and_state_their_range() {
        for ahead_ms in [0, 99 * 60_000] {
            let mut stored = placed(log("c", &[START, RETURN]), 0);
            let peer = placed(log("a", &[&format!("{START}; {LOSS}; {RETURN}")]), ahead_ms);
            let offered = to_share("a", &peer, 2);
            stored.extend(missed("c", &stored, offered.clone()));
            let messages: Vec<_> = stored[4..].iter().map(|it| &it.message).collect();
            assert_eq!(messages, ["failed", "view a b", "joined a b", "fenced"]);
            assert!(stored[4..].iter().all(|it| it.fields["excerpt"] == "3-8"), "{stored:?}");
            assert_eq!(missed("c", &stored, offered), []);
        }
    }

    #[test]
    fn the_majority_takes_nothing_from_a_node_that_was_cut_off() {
        let offered = to_share("c", &log("c", &[&format!("{START}; 10 view c; {RETURN}")]), 2);
        assert!(!offered.is_empty());
        let majority = format!("{START}; {LOSS}; {RETURN}");
        assert_eq!(missed("a", &log("a", &[&majority]), offered), []);
        assert_eq!(to_share("b", &log("b", &[&majority]), 2), [], "a sends them");
    }
}
