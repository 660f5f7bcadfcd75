//! What a roll has done: its interruptions, its record, and the report.

use std::collections::{BTreeMap, BTreeSet};

use api::events::{Data, Operation};
use client::Client;
use commands::roll::{Interruption, Roll, State, Step, Visit};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, clock};
use view::preview::duration;

use super::hosts;
use crate::drain::{alarms, steps};

/// The state is in the CIB, and a fencing can fail over and over.
const MAX_FINDINGS: usize = 50;

pub fn add_findings(roll: &mut Roll, texts: impl IntoIterator<Item = String>) {
    for text in texts {
        if roll.findings.len() < MAX_FINDINGS && !roll.findings.contains(&text) {
            roll.findings.push(text);
        }
    }
}

/// Puts the new alarms into the report. They do not stop the roll again.
pub fn add_alarms(session: &mut Session, roll: &mut Roll) -> Result<(), Problem> {
    let Some(seen) = &mut roll.seen else { return Ok(()) };
    let new = alarms::since(session, seen)?;
    seen.extend(new.iter().map(|it| it.key.clone()));
    add_findings(roll, new.into_iter().map(|it| it.text));
    Ok(())
}

/// Whether a node provides a service just before and after a moment.
struct Edge {
    at: u64,
    /// How long the operation took. The service has stopped or begun to serve somewhere within it.
    took: u64,
    node: String,
    was_up: bool,
    is_up: bool,
}

impl Edge {
    fn of(time_ms: u64, it: &Operation<'_>, is_promotable: bool) -> Option<Edge> {
        let (began, failed) = (time_ms.saturating_sub(it.executed_ms.unwrap_or(0)), it.has_failed);
        let (at, was_up, is_up) = match (it.action, is_promotable) {
            ("start" | "migrate_from", false) | ("promote", true) => (time_ms, false, !failed),
            ("stop", false) | ("demote", true) => (began, true, false),
            ("monitor", false) if failed => (time_ms, true, false),
            _ => return None,
        };
        Some(Edge { at, took: time_ms - began, node: it.node.to_owned(), was_up, is_up })
    }
}

/// A service on a lost node has no stop. It was there if its next edge is a start that follows no stop, or if it had started there.
fn add_losses(edges: &mut Vec<Edge>, losses: &[(u64, &str)]) {
    for (index, &(at, node)) in losses.iter().enumerate() {
        edges.sort_by_key(|it| it.at);
        let (before, after) = edges.split_at(edges.partition_point(|it| it.at <= at));
        let is_last_before = |start: &Edge| losses.get(index + 1).is_none_or(|next| next.0 > start.at);
        let was_there = match before.last() {
            Some(last) => last.is_up && last.node == node,
            None => after.first().is_some_and(|it| !it.was_up && is_last_before(it)),
        };
        edges.extend(was_there.then(|| Edge {
            at,
            took: 0,
            node: node.to_owned(),
            was_up: true,
            is_up: false,
        }));
    }
}

/// `up` are the nodes that provide the service after these edges.
fn gaps(service: &str, mut edges: Vec<Edge>, mut up: BTreeSet<String>) -> Vec<Interruption> {
    edges.sort_by_key(|it| it.at);
    for it in edges.iter().rev() {
        match it.was_up {
            true => up.insert(it.node.clone()),
            false => up.remove(&it.node),
        };
    }
    let mut found: Vec<Interruption> = Vec::new();
    let mut stop_took = 0;
    for Edge { at, took, node, is_up, .. } in edges {
        if is_up {
            if let Some(open) = found.last_mut().filter(|it| it.to.is_none()) {
                (open.to, open.duration_ms) = (Some(node.clone()), Some(at - open.began_ms));
                open.at_least_ms = Some((at - open.began_ms).saturating_sub(stop_took + took));
            }
            up.insert(node);
        } else if up.remove(&node) && up.is_empty() {
            stop_took = took;
            found.push(Interruption {
                service: service.to_owned(),
                from: node,
                to: None,
                duration_ms: None,
                began_ms: at,
                at_least_ms: None,
            });
        }
    }
    found
}

/// Updates the interruptions since the beginning of the visit, from this node's events.
pub fn measure(visit: &mut Visit, now: &Snapshot) {
    visit.ended_ms = (visit.step == Step::Done).then(clock::now_ms);
    let events = Client::connect(Client::default_socket()).and_then(Client::past_events);
    let (Some(began), Ok((events, _))) = (visit.began_ms, events) else { return };
    let mut by_service: BTreeMap<&str, Vec<(u64, Operation<'_>)>> = BTreeMap::new();
    let mut lost = Vec::new();
    for event in events.iter().filter(|it| it.time_ms >= began) {
        match Data::of(event) {
            Data::Operation(it) => by_service.entry(it.resource).or_default().push((event.time_ms, it)),
            Data::View(it) => lost.extend(it.lost.into_iter().map(|it| (event.time_ms, it.node))),
            _ => {}
        }
    }
    let losses = lost.iter().map(|(time, node)| (*time, &**node));
    let is_fenced = |&(_, node): &(u64, &str)| {
        now.live.fencing.iter().any(|it| it.target == node && it.at_ms.unsigned_abs() >= began)
    };
    let losses = Vec::from_iter(losses.filter(is_fenced));
    let of_service = |it: &view::health::copies::Copies| {
        let events = by_service.get(&*it.service.id).into_iter().flatten();
        let mut edges =
            events.filter_map(|(time, result)| Edge::of(*time, result, it.service.promotable)).collect();
        add_losses(&mut edges, &losses);
        gaps(&it.service.id, edges, it.serving().map(|it| it.node.clone()).collect())
    };
    visit.interruptions = now.survey.services.iter().flat_map(of_service).collect();
}

pub fn placement(now: &Snapshot) -> BTreeMap<String, Vec<String>> {
    let services = now.survey.services.iter().map(|it| &it.service).filter(|it| it.should_run());
    services.map(|it| (it.id.clone(), it.hosts.clone())).collect()
}

/// Stores the record, and only then removes the roll from the CIB: a terminal that sees it go reads the record.
pub fn finish(watch: &mut Watch<'_>, roll: &mut Roll, state: State) -> Result<(), Problem> {
    roll.services = placement(&watch.until(|_| Ok(None))?);
    (roll.state, roll.ended) = (state, Some(clock::now().timestamp()));
    add_alarms(watch.session, roll)?;
    (roll.seen, roll.inhibited) = (None, None);
    hosts::keep(roll)?;
    let guard = watch.guard;
    watch.session.edit(steps::CLIENT, |it| guard(it).map(|()| Roll::remove(it)))
}

pub fn text(roll: &Roll) -> String {
    let took = duration((roll.ended.unwrap_or(roll.began) - roll.began).unsigned_abs() * 1000);
    let ending = match roll.state {
        State::Running => "is in progress".to_owned(),
        State::Stopped => format!("has stopped after {took}"),
        State::Aborted => format!("was aborted after {took}"),
        State::Done => format!("is complete, after {took}"),
    };
    let mut lines = vec![format!("The roll of {} {ending}.", clock::short(roll.began))];
    for it in &roll.nodes {
        lines.push(format!("  {}: {}", it.node, work(roll, it)));
        lines.extend(it.interruptions.iter().map(|it| match it.to.as_ref().zip(it.duration_ms) {
            Some((to, time)) => {
                let least = it.at_least_ms.map(duration).filter(|it| *it != duration(time));
                let least = least.map(|it| format!("{it} to ")).unwrap_or_default();
                format!("    {} was down for {least}{} ({} -> {to})", it.service, duration(time), it.from)
            }
            None => format!("    {} has been down since {}", it.service, clock::time_of_day(it.began_ms)),
        }));
    }
    if !roll.findings.is_empty() {
        lines.push("During this roll:".to_owned());
        lines.extend(roll.findings.iter().map(|it| format!("  {it}")));
        lines.push(
            "Outages from these may be longer than shown, or missing: see 'systole incidents'.".to_owned(),
        );
    } else if roll.nodes.iter().all(|it| it.interruptions.is_empty()) {
        lines.push("No service was interrupted.".to_owned());
    }
    let mut by_place: BTreeMap<&[String], Vec<&str>> = BTreeMap::new();
    roll.services.iter().for_each(|(id, hosts)| by_place.entry(hosts).or_default().push(id));
    lines.extend(by_place.iter().map(|(hosts, ids)| match hosts {
        [] => format!("Down: {}", ids.join(", ")),
        _ => format!("On {}: {}", hosts.join(", "), ids.join(", ")),
    }));
    lines.iter().map(|line| format!("{}\n", commands::plain(line))).collect()
}

fn work(roll: &Roll, visit: &Visit) -> String {
    let word = |step: Step| match step {
        Step::Drain => Some("drained".to_owned()),
        Step::Update => roll.script.as_ref().map(|it| format!("ran {it}")),
        Step::Reboot => Some("rebooted".to_owned()),
        Step::Undrain => Some("put back".to_owned()),
        _ => None,
    };
    let mut words = Vec::from_iter(roll.steps().into_iter().filter(|it| *it < visit.step).filter_map(word));
    words.push(match (visit.step, visit.began_ms.zip(visit.ended_ms)) {
        (Step::Pending, _) => "not begun".to_owned(),
        (_, Some((began, ended))) => format!("in {}", duration(ended.saturating_sub(began))),
        _ => "not finished".to_owned(),
    });
    words.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `edges` are like `a- b+`, one second apart.
    fn found(edges: &str, up: &str) -> Vec<(String, Option<String>, Option<u64>)> {
        let edge = |(it, at): (&str, u64)| Edge {
            at: at * 1000,
            took: 100,
            node: it[..1].to_owned(),
            was_up: it.ends_with('-'),
            is_up: it.ends_with('+'),
        };
        let up = up.split_whitespace().map(str::to_owned).collect();
        let all = gaps("web", edges.split(' ').zip(0..).map(edge).collect(), up);
        assert!(all.iter().all(|it| it.at_least_ms == it.duration_ms.map(|it| it - 200)));
        all.into_iter().map(|it| (it.from, it.to, it.duration_ms)).collect()
    }

    #[test]
    fn a_service_is_down_only_while_no_node_provides_it() {
        let gap = |to: &str, seconds: u64| ("a".to_owned(), Some(to.to_owned()), Some(seconds * 1000));
        assert_eq!(found("a- b+", "b"), [gap("b", 1)]);
        assert_eq!(found("a- b! b- a+", "a"), [gap("a", 3)], "a failed start, and the stop after it");
        assert_eq!(found("a-", ""), [("a".to_owned(), None, None)]);
        assert_eq!(found("a- a+", "a b"), [], "another instance of a clone stays");
        assert_eq!(found("b+ a-", "b"), [], "a live migration");
    }
}
