//! Carries out plans on paper, one after the other, and notes what is done and when.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::PlanOptions;
use serde::{Deserialize, Serialize};
use transition::{Action, Graph, Limits, Outcome, Series, Walker, Work};
use xml::Document;

use super::measured::Measured;
use crate::simulation::{Paper, set_down};

/// A time since the beginning, or between two moments, in milliseconds. What nobody has measured yet takes no time in
/// the one count, and its whole timeout in the other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Moment {
    pub measured: u64,
    pub at_most: u64,
}

impl Moment {
    fn plus(self, other: Moment) -> Moment {
        Moment {
            measured: self.measured.saturating_add(other.measured),
            at_most: self.at_most.saturating_add(other.at_most),
        }
    }

    fn later(self, other: Moment) -> Moment {
        Moment { measured: self.measured.max(other.measured), at_most: self.at_most.max(other.at_most) }
    }
}

/// What is done to a resource or a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Task {
    Start,
    Stop,
    Promote,
    Demote,
    MigrateTo,
    MigrateFrom,
    Reload,
    Fence,
    /// The node leaves the cluster.
    Leave,
}

impl Task {
    pub fn name(self) -> &'static str {
        match self {
            Task::Start => "start",
            Task::Stop => "stop",
            Task::Promote => "promote",
            Task::Demote => "demote",
            Task::MigrateTo => "migrate_to",
            Task::MigrateFrom => "migrate_from",
            Task::Reload => "reload",
            Task::Fence => "fence",
            Task::Leave => "leave",
        }
    }

    fn of(action: &Action) -> Option<Task> {
        match (action.work(), &*action.operation) {
            (Work::Fence, _) if action.fence_operation().is_some_and(|word| &**word != "on") => {
                Some(Task::Fence)
            }
            (Work::Shutdown, _) => Some(Task::Leave),
            (Work::Operation, "start") => Some(Task::Start),
            (Work::Operation, "stop") => Some(Task::Stop),
            (Work::Operation, "promote") => Some(Task::Promote),
            (Work::Operation, "demote") => Some(Task::Demote),
            (Work::Operation, "migrate_to") => Some(Task::MigrateTo),
            (Work::Operation, "migrate_from") => Some(Task::MigrateFrom),
            (Work::Operation, "reload" | "reload-agent") => Some(Task::Reload),
            _ => None,
        }
    }
}

/// One thing that is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    pub task: Task,
    /// As configured; none where a node is what it is about.
    pub resource: Option<String>,
    pub node: String,
    pub begins: Moment,
    pub ends: Moment,
    /// `off` or `reboot`, of fencing.
    pub how: Option<String>,
}

/// All that was done so far.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Course {
    pub steps: Vec<Step>,
    /// Why something is done to a resource, in the scheduler's words: the first reason.
    pub reasons: BTreeMap<String, String>,
    elapsed: Moment,
    /// Plan followed plan until nobody wanted to wait any more.
    pub endless: bool,
}

/// So many plans one after the other are enough: after the last one nothing but repetitions comes.
const ROUNDS: usize = 12;

impl Course {
    /// Plans and carries out until nothing is left to do.
    pub fn go_on(&mut self, document: &mut Document, now: Clock, measured: &Measured) {
        let mut current = super::newest(document);
        let mut series = Series::default();
        for round in 0..=ROUNDS {
            let (cib, _) = Cib::from_document(&current);
            let plan = scheduler::plan(&cib, now, PlanOptions::default());
            // what paper cannot show as done is planned again and again
            if series.has_done(&plan.graph) {
                break;
            }
            if round == ROUNDS {
                self.endless = true;
                break;
            }
            for it in scheduler::state::failure_records(&plan.model) {
                crate::simulation::set_transient(&mut current, &it.node, &it.name, &it.value);
            }
            let names = crate::simulation::names(&plan.model);
            let graph = Arc::new(plan.graph);
            series.add(graph.clone());
            self.note_reasons(&graph);
            self.carry_out(&mut current, graph, &names, now, measured);
        }
        take_status(document, &current);
    }

    fn note_reasons(&mut self, graph: &Graph) {
        for action in graph.actions().filter(|it| Task::of(it).is_some()) {
            if let Some((resource, reason)) = resource(action).zip(action.reason.as_ref()) {
                self.reasons.entry(resource).or_insert_with(|| reason.to_string());
            }
        }
    }

    fn carry_out(
        &mut self,
        document: &mut Document,
        graph: Arc<Graph>,
        names: &BTreeSet<String>,
        now: Clock,
        measured: &Measured,
    ) {
        let limit = cib::value::parse_interval(&graph.fencing_timeout).unwrap_or(60_000);
        let mut triggers: BTreeMap<u32, Vec<u32>> = graph
            .synapses
            .iter()
            .map(|it| (it.action.id, it.triggers.iter().map(|trigger| trigger.id).collect()))
            .collect();
        let mut ends: BTreeMap<u32, Moment> = BTreeMap::new();
        let mut last = self.elapsed;
        let mut paper = Paper::new(names, now.timestamp(), graph.failed_start_infinite);
        let mut walker = Walker::new(graph);
        while let Some(action) = walker.next(&Limits::none()) {
            paper.perform(document, &action);
            note_unfencing(document, &action, now);
            walker.finish(action.id, Outcome::Done);
            let before = triggers.remove(&action.id).unwrap_or_default();
            let inputs = before.iter().filter_map(|id| ends.get(id)).copied();
            let begins = inputs.fold(self.elapsed, Moment::later);
            let step = Task::of(&action).zip(action.node.as_ref());
            let time = match (step, resource(&action)) {
                (Some((Task::Fence, _)), _) => Moment { measured: 0, at_most: limit },
                (Some(_), Some(id)) => measured.time_of(&action, &id),
                // nobody misses a service for a probe or a notification that takes its usual moment
                _ => Moment::default(),
            };
            let end = begins.plus(time);
            ends.insert(action.id, end);
            last = last.later(end);
            let Some((task, node)) = step else { continue };
            if task == Task::Leave {
                set_down(document, &node.name);
            }
            self.steps.push(Step {
                task,
                resource: resource(&action).filter(|_| !matches!(task, Task::Fence | Task::Leave)),
                node: node.name.to_string(),
                begins,
                ends: end,
                how: action.fence_operation().map(|word| word.to_string()),
            });
        }
        self.elapsed = last;
    }

    /// A node is gone without anybody's doing.
    pub fn lose(&mut self, node: &str) {
        if !self.steps.last().is_some_and(|step| step.task == Task::Fence && step.node == *node) {
            self.of_node(Task::Leave, node, None);
        }
    }

    pub fn fence(&mut self, node: &str, how: &str) {
        self.of_node(Task::Fence, node, Some(how.to_owned()));
    }

    fn of_node(&mut self, task: Task, node: &str, how: Option<String>) {
        let (begins, ends) = (self.elapsed, self.elapsed);
        self.steps.push(Step { task, resource: None, node: node.to_owned(), begins, ends, how });
    }

    /// What is done to a resource.
    pub fn of<'c>(&'c self, resource: &'c str) -> impl Iterator<Item = &'c Step> {
        self.steps.iter().filter(move |step| step.resource.as_deref() == Some(resource))
    }

    /// Whether these steps of a resource are all that this course has for it, too.
    pub fn does_the_same(&self, steps: &[&Step], resource: &str) -> bool {
        let what = |step: &Step| (step.task, step.node.clone());
        let (mut own, mut other): (Vec<_>, Vec<_>) =
            (self.of(resource).map(what).collect(), steps.iter().map(|step| what(step)).collect());
        own.sort();
        other.sort();
        own == other
    }

    pub fn fenced(&self) -> Vec<(String, String)> {
        let fencing = self.steps.iter().filter(|step| step.task == Task::Fence);
        fencing.map(|step| (step.node.clone(), step.how.clone().unwrap_or_default())).collect()
    }

    pub fn leaving(&self) -> Vec<String> {
        let all = self.steps.iter().filter(|step| step.task == Task::Leave);
        all.map(|step| step.node.clone()).collect()
    }
}

/// The configured id of the resource that an action is about.
fn resource(action: &Action) -> Option<String> {
    let id = &action.primitive.as_ref()?.id;
    Some(cib::base_name(id).to_owned())
}

/// Takes over the status only: the configuration stays as the user has it.
fn take_status(document: &mut Document, from: &Document) {
    let root = document.root();
    if let Some(old) = document.child(root, "status") {
        document.remove(old);
    }
    if let Some(new) = from.child(from.root(), "status") {
        document.import(root, None, from, new);
    }
}

/// Records what a node was unfenced with, as the DC does; else every later plan would unfence it again.
fn note_unfencing(document: &mut Document, action: &Action, now: Clock) {
    let is_unfencing = action.fence_operation().is_some_and(|word| word.eq_ignore_ascii_case("on"));
    let Some(node) = action.node.as_ref().filter(|_| is_unfencing) else { return };
    let mut set =
        |name: &str, value: &str| crate::simulation::set_transient(document, &node.name, name, value);
    set("#node-unfenced", &now.timestamp().to_string());
    for (attribute, meta) in [("#digests-all", "digests_all"), ("#digests-secure", "digests_secure")] {
        if let Some(digests) = action.meta(meta) {
            set(attribute, digests);
        }
    }
}
