//! What the cluster is waiting for. It is read from the journal, so every node knows it, not only the DC.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::Event;
use change::Configuration;
use serde::Serialize;
use view::events::Data;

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
    let recent = events.rsplit(|event| Data::of(event) == Data::Settled).next()?;
    let (mut plan, mut done, mut open) = (None, 0, BTreeMap::new());
    for event in recent {
        match Data::of(event) {
            Data::Planned(it) => (plan, done) = (Some(it), 0),
            // these report no result
            Data::ActionStarted(it) if it.resource.is_empty() || it.operation.starts_with("cancel") => {
                done += 1
            }
            Data::ActionStarted(it) => _ = open.insert((it.operation, it.resource, it.node), event.time_ms),
            Data::FenceStarted(it) => _ = open.insert(("fencing", "", it.target), event.time_ms),
            Data::Operation(it) => {
                done += u64::from(open.remove(&(it.action, it.resource, it.node)).is_some())
            }
            Data::FenceDone(it) => done += u64::from(open.remove(&("fencing", "", it.target)).is_some()),
            Data::View(view) => open.retain(|(_, resource, node), _| {
                resource.is_empty() || !view.lost.iter().any(|it| it.node == *node)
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
    let total = plan?.actions;
    Some(Progress {
        plan: plan?.transition.parse().unwrap_or(0),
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
            Vec::from_iter(view::events::from_text(journal).into_iter().map(std::sync::Arc::new)),
            Configuration::new(xml::Document::new("cib")),
        );
        let it = progress(&events[..5], &empty).unwrap();
        assert_eq!((it.plan, it.done, it.total, it.waiting.len()), (8, 1, 3, 1));
        assert_eq!((&*it.waiting[0].what, it.waiting[0].since_ms), ("stop of cache on node4", 2));
        assert!(progress(&events, &empty).is_none());
    }
}
