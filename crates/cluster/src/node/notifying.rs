//! Replaced plans that still owe notifications to a clone (rule 4.31.5).
//!
//! Such a plan dispatches nothing but those notifications. Until it has, new plans are reduced to the resources that are
//! independent of its clones; then a whole plan follows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use transition::{Action, Graph, Work};

use super::runner::{Earlier, Runner};
use super::trigger::Trigger;
use crate::operation::Op;
use crate::planner::{Planned, summary};

#[derive(Clone, Debug, Default)]
pub struct Notifying {
    runners: Vec<Runner>,
    /// The reasons for the reduced plans, which are also those of the whole one.
    deferred: Vec<Trigger>,
}

impl Notifying {
    /// Whether an aborted plan can go on beside its successor. An abort does not hold back resources with an infinite
    /// priority, the end of a guest, or this node's own leave.
    pub fn accepts(runner: &Runner) -> bool {
        runner.unfinished().all(|it| {
            let is_held_back = it.action.is_pseudo() || it.priority < transition::INFINITY;
            !concerns_node(&it.action) && (is_held_back || Op::of(&it.action) == Op::Notify)
        })
    }

    pub fn add(&mut self, runner: Runner) {
        self.runners.push(runner);
    }

    pub fn is_empty(&self) -> bool {
        self.runners.is_empty()
    }

    pub fn runners(&self) -> impl Iterator<Item = &Runner> {
        self.runners.iter()
    }

    pub fn runners_mut(&mut self) -> impl Iterator<Item = &mut Runner> {
        self.runners.iter_mut()
    }

    /// Drops the plans that owe nothing more. If there were any, returns the reasons to plan again and the deadlines of their
    /// pending operations.
    pub fn take_finished(&mut self) -> Option<(Vec<Trigger>, Earlier)> {
        let finished: Vec<Runner> = self.runners.extract_if(.., |it| !it.owes_notifications()).collect();
        if finished.is_empty() {
            return None;
        }
        let triggers =
            if self.is_empty() { std::mem::take(&mut self.deferred) } else { self.deferred.clone() };
        Some((triggers, finished.iter().flat_map(Runner::earlier).collect()))
    }

    /// Removes the actions that have to wait for the notifications.
    pub fn reduce(&mut self, planned: &mut Planned, triggers: &[Trigger]) {
        if self.is_empty() {
            return;
        }
        self.deferred.retain(|it| !triggers.contains(it));
        self.deferred.extend_from_slice(triggers);
        let notifications =
            self.runners().flat_map(Runner::unfinished).filter(|it| Op::of(&it.action) == Op::Notify);
        let clones: BTreeSet<&str> = notifications.filter_map(|it| resource(&it.action)).collect();
        let dependencies = &planned.dependencies;
        let graph = Arc::make_mut(&mut planned.graph);
        let all_wait = clones.is_empty() || graph.actions().any(concerns_node);
        let dependents = dependencies.dependents(clones);
        let is_free = |it: &str| !dependents.contains(it);
        remove_with_followers(graph, |it| all_wait || !(it.is_pseudo() || resource(it).is_some_and(is_free)));
        if graph.actions().all(|it| it.is_pseudo()) {
            graph.synapses.clear();
        }
        planned.summary = summary(graph).collect();
    }
}

fn resource(action: &Action) -> Option<&str> {
    action.primitive.as_ref().map(|it| &*it.id)
}

/// The fencing of a guest is a pseudo-action.
fn concerns_node(action: &Action) -> bool {
    matches!(action.work(), Work::Fence | Work::Shutdown | Work::Maintenance)
        || action.fence_operation().is_some()
}

fn remove_with_followers(graph: &mut Graph, is_removed: impl Fn(&Action) -> bool) {
    let mut followers: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
    for synapse in &graph.synapses {
        for trigger in &synapse.triggers {
            followers.entry(trigger.id).or_default().push(synapse.action.id);
        }
    }
    let mut open: Vec<u32> = graph.actions().filter(|it| is_removed(it)).map(|it| it.id).collect();
    let mut removed = BTreeSet::new();
    while let Some(id) = open.pop() {
        removed.insert(id);
        open.extend(followers.remove(&id).unwrap_or_default());
    }
    graph.synapses.retain(|it| !removed.contains(&it.action.id));
}
