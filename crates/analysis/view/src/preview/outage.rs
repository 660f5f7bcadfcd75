//! How long a service is down between two places.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::Role;

use super::course::{Moment, Step, Task};

/// The longest time in which nobody can use the resource though it runs before and after; nothing if there is none.
/// Of a promotable clone that is the time without a promoted instance.
pub(super) fn longest(before: &BTreeMap<String, Role>, steps: &[Step], resource: &str) -> Option<Moment> {
    let promoted = before.values().any(|role| *role == Role::Promoted);
    let up: BTreeSet<&str> = before
        .iter()
        .filter(|(_, role)| !promoted || **role == Role::Promoted)
        .map(|(node, _)| &**node)
        .collect();
    if up.is_empty() {
        return None;
    }
    // quick and slow agents lead to different orders
    let [usual, slow] =
        [measured, at_most].map(|pick| gaps(up.clone(), &events(steps, resource, promoted, pick)));
    let estimates = usual.iter().map(|(down, up)| up.ends.measured - down.begins.measured);
    let bounds = usual.iter().chain(&slow).map(|(down, up)| up.timeouts.1.saturating_sub(down.timeouts.0));
    Some(Moment { measured: estimates.max().unwrap_or(0), at_most: bounds.max()? })
}

fn measured(moment: Moment) -> u64 {
    moment.measured
}

fn at_most(moment: Moment) -> u64 {
    moment.at_most
}

/// When the resource goes up (`true`) or down on a node, in the order of time.
fn events<'s>(
    steps: &'s [Step],
    resource: &str,
    promoted: bool,
    pick: fn(Moment) -> u64,
) -> Vec<(u64, bool, &'s Step)> {
    let mut events = Vec::new();
    for step in steps {
        let of_node = matches!(step.task, Task::Fence | Task::Leave);
        if !of_node && step.resource.as_deref() != Some(resource) {
            continue;
        }
        let (at, is_up) = match (step.task, promoted) {
            (Task::Start | Task::MigrateFrom, false) | (Task::Promote, true) => (step.ends, true),
            (Task::Stop | Task::Fence | Task::Leave, _) | (Task::Demote, true) => (step.begins, false),
            _ => continue,
        };
        events.push((pick(at), is_up, step));
    }
    events.sort_by_key(|(at, _, _)| *at);
    events
}

/// The steps that begin and end each interruption.
fn gaps<'s>(mut up: BTreeSet<&'s str>, events: &[(u64, bool, &'s Step)]) -> Vec<(&'s Step, &'s Step)> {
    let (mut down, mut found) = (None, Vec::new());
    for &(_, is_up, step) in events {
        if is_up {
            up.insert(&step.node);
            found.extend(down.take().map(|down| (down, step)));
        } else if up.remove(&*step.node) && up.is_empty() {
            down = Some(step);
        }
    }
    found
}
