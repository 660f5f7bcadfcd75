//! The next plan as a graph of the actions that users know: no pseudo actions, probes or monitors.

use std::collections::{BTreeMap, BTreeSet};

use cib::iso8601::Clock;
use serde::Serialize;
use view::preview::Task;

/// A larger graph cannot be read, and is left out.
const MAX_ACTIONS: usize = 80;

#[derive(Debug, Serialize)]
pub struct Action {
    pub id: u32,
    pub label: String,
    /// `None` for housekeeping, such as clearing a fail count.
    pub task: Option<Task>,
    /// The actions that it waits for directly. They come before it in the list.
    pub after: Vec<u32>,
}

/// `stop web on node1`, `fence node2`.
pub fn label(operation: &str, resource: Option<&str>, node: &str) -> String {
    match resource {
        Some(resource) => format!("{operation} {resource} on {node}"),
        None => format!("{} {node}", operation.replace("stonith", "fence")),
    }
}

pub fn of(document: &xml::Document, now: Clock) -> Vec<Action> {
    let (cib, _) = cib::Cib::from_document(document);
    let graph = scheduler::plan(&cib, now, scheduler::model::PlanOptions::default()).graph;
    let shown = graph
        .actions()
        .filter(|it| !it.is_pseudo() && !["monitor", "cancel", "notify"].contains(&&*it.operation));
    let labels: BTreeMap<u32, (String, Option<Task>)> = shown
        .filter_map(|it| {
            Some((
                it.id,
                (
                    label(&it.operation, it.primitive.as_ref().map(|it| &*it.id), &it.node.as_ref()?.name),
                    Task::of(it),
                ),
            ))
        })
        .collect();
    if labels.len() > MAX_ACTIONS {
        return Vec::new();
    }
    let inputs =
        graph.synapses.iter().map(|it| (it.action.id, it.triggers.iter().map(|input| input.id).collect()));
    let inputs: BTreeMap<u32, Vec<u32>> = inputs.collect();
    let shown_before = |id: &u32| (*id, before(*id, &inputs).filter(|it| labels.contains_key(it)).collect());
    let earlier: BTreeMap<u32, BTreeSet<u32>> = labels.keys().map(shown_before).collect();
    let action = |(id, (label, task)): (u32, (String, Option<Task>))| {
        let is_direct = |one: &u32| !earlier[&id].iter().any(|other| earlier[other].contains(one));
        Action { id, label, task, after: earlier[&id].iter().copied().filter(is_direct).collect() }
    };
    let mut actions: Vec<Action> = labels.into_iter().map(action).collect();
    actions.sort_by_key(|it| earlier[&it.id].len());
    actions
}

/// All that an action waits for, directly or not.
fn before(id: u32, inputs: &BTreeMap<u32, Vec<u32>>) -> impl Iterator<Item = u32> {
    let (mut found, mut next) = (BTreeSet::new(), vec![id]);
    while let Some(id) = next.pop() {
        next.extend(inputs.get(&id).into_iter().flatten().filter(|input| found.insert(**input)));
    }
    found.into_iter()
}
