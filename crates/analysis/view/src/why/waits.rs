//! The running actions that resources are waiting for (rule 4.33.1).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cib::base_name;
use cluster_types::PendingOperation;
use scheduler::{Dependencies, Sets};
use serde::Serialize;
use transition::{Action, Work};

use super::run::Run;

/// The running action that the next step of a resource has to wait for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Wait {
    pub action: String,
    pub resource: String,
    pub node: String,
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the {} of {} on {}", self.action, self.resource, self.node)
    }
}

/// By the name of the waiting resource.
pub(crate) fn all(run: &Run<'_>) -> BTreeMap<String, Wait> {
    let (graph, pending) = (&run.graph, &run.facts.pending);
    if pending.is_empty() {
        return BTreeMap::new();
    }
    let mut dependencies = Dependencies::of(&run.model);
    pending.iter().for_each(|it| it.readers.join(base_name(&it.resource), &mut dependencies));
    let sets = Sets::new(graph, &dependencies, &pending.iter().map(|it| base_name(&it.resource)).collect());
    let followers = |it: &PendingOperation| graph.with_followers(|action| is_running(action, it));
    let followers: Vec<BTreeSet<u32>> = pending.iter().map(followers).collect();
    let (mut waits, mut working) = (BTreeMap::new(), BTreeSet::new());
    for action in graph.actions().filter(|it| changes_resource(it)) {
        let Some(name) = action.primitive.as_ref().map(|it| it.id.to_string()) else { continue };
        if pending.iter().any(|it| is_running(action, it)) {
            working.insert(name);
            continue;
        }
        let in_set = |(it, _): &(&PendingOperation, _)| {
            sets.of_resource(base_name(&it.resource)) == sets.of_action(action.id)
        };
        // an action that it is ordered after says most
        let first = pending
            .iter()
            .zip(&followers)
            .filter(in_set)
            .min_by_key(|(_, after)| !after.contains(&action.id));
        if let Some((PendingOperation { action, resource, node, .. }, _)) = first {
            waits.entry(name).or_insert(Wait {
                action: action.clone(),
                resource: resource.clone(),
                node: node.clone(),
            });
        }
    }
    waits.retain(|name, _| !working.contains(name));
    waits
}

fn changes_resource(action: &Action) -> bool {
    action.work() == Work::Operation && !matches!(&*action.operation, "monitor" | "notify")
}

fn is_running(action: &Action, operation: &PendingOperation) -> bool {
    *action.operation == *operation.action
        && action.primitive.as_ref().is_some_and(|it| base_name(&it.id) == base_name(&operation.resource))
        && action.node.as_ref().is_some_and(|it| *it.name == *operation.node)
}
