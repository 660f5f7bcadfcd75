//! Whatever is done has a cause.

use cluster::{Event, EventKind, NodeId};

pub fn broken_by(id: NodeId, event: &Event) -> Option<String> {
    let is_groundless = matches!(event.kind, EventKind::ActionStarted { .. }) && event.causes.is_empty();
    is_groundless.then(|| format!("node{id}: {:?} has no cause", event.kind))
}
