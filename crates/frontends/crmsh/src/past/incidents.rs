//! Nodes that joined, were lost or were fenced: from Systole's events, and from the logs in a report of Pacemaker.

use api::events::Data;
use client::Client;

use super::{Past, log};

/// How Pacemaker logs these.
const PHRASES: [&str; 5] =
    ["state is now lost", "state is now member", "will be fenced", "was terminated", "was not terminated"];

/// Times and lines, for the nodes that are meant.
pub fn incidents(past: &Past, is_meant: impl Fn(&str) -> bool + Copy) -> Vec<(i64, String)> {
    let mut found = Vec::new();
    for event in commands::past::distinct(&events(past)) {
        let is_wanted = match Data::of(event) {
            Data::View(it) => it.came.iter().copied().chain(it.lost.iter().map(|it| &*it.node)).any(is_meant),
            Data::FenceStarted(it) | Data::FenceDone(it) => is_meant(it.target),
            _ => false,
        };
        if is_wanted {
            let time = i64::try_from(event.time_ms / 1000).unwrap_or_default();
            found.push((time, format!("{}  {}: {}", past.time(time), event.node, event.message)));
        }
    }
    for line in past.report.iter().flat_map(|_| log::lines(past).unwrap_or_default()) {
        let subject =
            PHRASES.iter().find_map(|it| line.text.split_once(it)?.0.split_whitespace().next_back());
        if subject.is_some_and(is_meant) {
            found.extend(line.time.map(|time| (time, line.text)));
        }
    }
    found
}

fn events(past: &Past) -> Vec<api::Event> {
    let Some(report) = &past.report else {
        let stored = Client::connect(Client::default_socket()).and_then(Client::cluster_events);
        return stored.map(|it| it.events).unwrap_or_default();
    };
    commands::past::own_events(report)
}
