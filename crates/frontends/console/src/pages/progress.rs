//! What the cluster is waiting for. It is read from the journal, so every node knows it, not only the DC.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::Event;
use change::Configuration;
use serde::Serialize;
use view::incidents::Fields;

/// Operations that are named.
const NAMED: usize = 2;

#[derive(Debug, Serialize)]
pub struct Progress {
    plan: u64,
    done: u64,
    total: u64,
    /// The longest-running first.
    waiting: Vec<Waiting>,
}

#[derive(Debug, Serialize)]
struct Waiting {
    what: String,
    since_ms: u64,
    limit_ms: Option<u64>,
}

/// None while the cluster is settled.
pub fn progress(events: &[Arc<Event>], configuration: &Configuration) -> Option<Progress> {
    let recent = events.rsplit(|event| event.what() == "settled").next()?;
    let (mut plan, mut done, mut open) = (None, 0, BTreeMap::new());
    for event in recent {
        let key = |operation| (event.field(operation), event.resource(), event.field("node"));
        let fencing = ("fencing", "", event.field("target"));
        match event.what() {
            "planned" => (plan, done) = (Some(event), 0),
            // these report no result
            "action_started"
                if event.resource().is_empty() || event.field("operation").starts_with("cancel") =>
            {
                done += 1
            }
            "action_started" => _ = open.insert(key("operation"), event.time_ms),
            "fence_started" => _ = open.insert(fencing, event.time_ms),
            "operation_done" => done += u64::from(open.remove(&key("action")).is_some()),
            "fence_done" => done += u64::from(open.remove(&fencing).is_some()),
            "view" => open.retain(|(_, resource, node), _| {
                resource.is_empty() || !event.field("lost").lines().any(|it| it == *node)
            }),
            _ => {}
        }
    }
    let mut open = Vec::from_iter(open);
    open.sort_by_key(|(_, since)| *since);
    let waiting = open.into_iter().take(NAMED).map(|((operation, resource, node), since_ms)| Waiting {
        what: if resource.is_empty() {
            format!("fencing of {node}")
        } else {
            format!("{operation} of {resource} on {node}")
        },
        since_ms,
        limit_ms: view::checkup::Timeouts::of(configuration).get(resource, operation, 0),
    });
    let total = plan?.number("actions");
    Some(Progress {
        plan: plan?.number("transition"),
        done: done.min(total),
        total,
        waiting: waiting.collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_of_the_plan_before_is_still_waited_for() {
        let journal = "1 planned transition=7 actions=2
            2 action_started operation=stop resource=cache node=node4
            3 planned transition=8 actions=3
            4 action_started operation=start resource=web node=node1
            5 operation_done action=start resource=web node=node1
            6 settled";
        let (events, empty) = (
            Vec::from_iter(view::incidents::from_text(journal).into_iter().map(std::sync::Arc::new)),
            Configuration::new(xml::Document::new("cib")),
        );
        let it = progress(&events[..5], &empty).unwrap();
        assert_eq!((it.plan, it.done, it.total, it.waiting.len()), (8, 1, 3, 1));
        assert_eq!((&*it.waiting[0].what, it.waiting[0].since_ms), ("stop of cache on node4", 2));
        assert!(progress(&events, &empty).is_none());
    }
}
