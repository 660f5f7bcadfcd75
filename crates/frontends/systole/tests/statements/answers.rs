//! What `status` and `incidents` would print on a simulated node, made by the code of the daemon and the commands.

use std::collections::BTreeMap;

use api::Event;
use api::events::Data;
use cluster::Node;
use commands::past::Past;
use daemon::event_log::gaps;
use serde_json::{Value, json};
use simulator::World;
use xml::Document;

/// The stored events of each node, with those that the others have sent it after a join.
#[derive(Default)]
pub struct EventLogs {
    stored: BTreeMap<String, Vec<Event>>,
    /// So many of the world's events have been looked at.
    read: usize,
}

impl EventLogs {
    pub fn update(&mut self, world: &World) {
        // a daemon stores the events of half a second together
        for batch in world.events[self.read..].chunk_by(|one, next| one.0 / 500 == next.0 / 500) {
            let mut new: BTreeMap<&str, Vec<Event>> = BTreeMap::new();
            for (_, id, event) in batch {
                let name = &world.hosts[id].name;
                new.entry(name).or_default().extend(daemon::describe_if_stored(name, event.clone()));
            }
            new.iter().for_each(|(name, events)| {
                self.stored.entry((*name).to_owned()).or_default().extend(events.clone())
            });
            for (name, events) in new {
                let joins = events.iter().map(Data::of).rfind(|it| matches!(it, Data::Joined(_)));
                let Some(Data::Joined(join)) = joins else { continue };
                let shared = gaps::to_share(name, &self.stored[name], events.len());
                for member in join.members {
                    let stored = self.stored.entry(member.to_owned()).or_default();
                    let missed = gaps::missed(member, stored, shared.clone());
                    stored.extend(missed);
                }
            }
        }
        self.read = world.events.len();
    }

    /// From the records of these nodes.
    fn past(&self, records: &[String], node: &Node, now: u64) -> Past {
        let events = records.iter().filter_map(|it| self.stored.get(it)).flatten().cloned().collect();
        let mut past = Past::of_events(events, Some(&document(node)), now);
        past.context.detection_ms = Some(DETECTION);
        past
    }

    /// Those of all incidents that are shown by default.
    pub fn causes(&self, records: &[String], node: &Node, now: u64) -> Vec<String> {
        let all = self.past(records, node, now).incidents(&(0..=u64::MAX));
        all.into_iter().filter(|it| it.is_notable()).map(|it| it.cause).collect()
    }

    pub fn incidents(&self, records: &[String], node: &Node, since: u64, now: u64) -> Value {
        let past = self.past(records, node, now);
        let gaps = Vec::from_iter(past.record.gaps.iter().filter(|it| !it.is_cluster_down));
        json!({ "gaps": gaps, "incidents": past.incidents(&(since..=now)) })
    }
}

/// The time in which the simulated membership notices a lost host.
const DETECTION: u64 = 1000;

fn document(node: &Node) -> Document {
    Document::parse_owned(node.cib_text()).expect("a node writes XML")
}

/// The nodes whose records `incidents` gets there.
pub fn members(node: &Node) -> Vec<String> {
    daemon::status_of(node.status()).members.into_iter().filter(|it| it.online).map(|it| it.name).collect()
}

pub fn status(node: &Node, now: u64) -> Value {
    let (configuration, cib) = (change::Configuration::new(document(node)), node.cib());
    let mut facts = commands::health::facts(&configuration, &cib, Some(&daemon::status_of(node.status())));
    // nothing checks simulated hosts, and they have no Corosync to ask
    (facts.hosts, facts.quorum) = (None, None);
    let clock = cib::iso8601::DateTime::from_timestamp((now / 1000).cast_signed(), 0).into();
    let (health, status) = view::health::assess_with_status(&cib, clock, &facts);
    view::status::json::json(&status, &health)
}
