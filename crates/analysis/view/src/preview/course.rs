//! Carries out plans on paper, one after the other, and notes what is done and when.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::{Model, PlanOptions};
use serde::{Deserialize, Serialize};
use transition::{Action, Graph, Limits, Outcome, Series, Walker, Work};
use xml::Document;

use super::bound::Timeouts;
use super::fencing::{Equipment, Fencer, Fencing, Request};
use super::measured::Measured;
use super::quorum::Quorum;
use crate::simulation::{Paper, names, set_down};

/// A time since the beginning, or between two moments, in milliseconds. `measured` is an estimate from earlier runs, in which
/// an operation without a record takes no time. `at_most` is from timeouts.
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

    /// `None` for an action that users do not notice.
    pub fn of(action: &Action) -> Option<Task> {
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
    /// [`Timeouts::before`] and [`Timeouts::until_end`], with those of all earlier plans.
    pub(super) timeouts: (u64, u64),
}

/// All that was done so far.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Course {
    pub steps: Vec<Step>,
    /// Why something is done to a resource, in the scheduler's words: the first reason.
    pub reasons: BTreeMap<String, String>,
    elapsed: Moment,
    /// The sum of the timeouts of all actions so far.
    timeouts: u64,
    pub quorum: Quorum,
    pub equipment: Equipment,
    pub checks: api::Checks,
    pub fencings: Vec<Fencing>,
    /// Why nodes that have to be fenced cannot be.
    pub failed_fencings: BTreeSet<String>,
    pub unknowns: BTreeSet<String>,
    pub warnings: BTreeSet<String>,
    /// Plan followed plan until nobody wanted to wait any more.
    pub endless: bool,
}

/// So many plans one after the other are enough: after the last one nothing but repetitions comes.
const ROUNDS: usize = 12;

impl Course {
    pub fn new(document: &Document) -> Course {
        Course { quorum: Quorum::of(document), ..Course::default() }
    }

    /// An empty one for the same cluster.
    pub fn restart(&self) -> Course {
        Course { quorum: self.quorum.clone(), equipment: self.equipment.clone(), ..Course::default() }
    }

    /// Plans and carries out until nothing is left to do.
    pub fn go_on(&mut self, document: &mut Document, now: Clock, measured: &Measured) {
        let mut current = super::newest(document);
        let mut series = Series::default();
        for round in 0..=ROUNDS {
            self.quorum.update(&mut current);
            let (cib, _) = Cib::from_document(&current);
            let plan = scheduler::plan(&cib, now, PlanOptions::default());
            // what paper cannot show as done is planned again and again
            if plan.graph.actions().all(|it| series.has(it)) {
                break;
            }
            if round == ROUNDS {
                self.endless = true;
                break;
            }
            for it in scheduler::state::failure_records(&plan.model) {
                crate::simulation::set_transient(&mut current, &it.node, &it.name, &it.value);
            }
            if round == 0 {
                let delay = plan.model.options.transition_delay;
                self.wait(Moment { measured: delay, at_most: delay });
            }
            let graph = Arc::new(plan.graph);
            series.add(graph.actions());
            self.note_reasons(&graph);
            self.carry_out(&mut current, graph, &plan.model, now, measured);
            drop_stale_digests(&mut current);
        }
        take_status(document, &current);
        self.quorum.update(document);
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
        model: &Model<'_>,
        now: Clock,
        measured: &Measured,
    ) {
        let (names, mut timeouts) = (names(model), Timeouts::of(&graph));
        let (mut ends, mut steps) = (BTreeMap::<u32, Moment>::new(), Vec::new());
        let mut paper = Paper::new(&names, now.timestamp(), graph.failed_start_infinite);
        let mut walker = Walker::new(graph);
        while let Some(action) = walker.next(&Limits::none()) {
            let Some(time) = self.time_of(&action, model, now, measured) else {
                walker.finish(action.id, Outcome::Failed);
                continue;
            };
            paper.perform(document, &action);
            note_unfencing(document, &action, now);
            walker.finish(action.id, Outcome::Done);
            let inputs = timeouts.inputs(action.id).iter().filter_map(|id| ends.get(id)).copied();
            let begins = inputs.fold(self.elapsed, Moment::later);
            ends.insert(action.id, begins.plus(time));
            timeouts.add(action.id, time.at_most);
            let Some((task, node)) = Task::of(&action).zip(action.node.as_ref()) else { continue };
            if task == Task::Leave {
                set_down(document, &node.name);
            }
            let resource = resource(&action).filter(|_| !matches!(task, Task::Fence | Task::Leave));
            steps.push((action.id, task, resource, node.name.to_string(), begins));
        }
        for (id, task, resource, node, begins) in steps {
            // the services of a lost node are down before its fencing begins
            let before = if task == Task::Fence { 0 } else { timeouts.before(id) };
            let timeouts = (self.timeouts + before, self.timeouts + timeouts.until_end(id));
            self.steps.push(Step { task, resource, node, begins, ends: ends[&id], timeouts });
        }
        self.elapsed = ends.into_values().fold(self.elapsed, Moment::later);
        self.timeouts += timeouts.total;
    }

    /// `None` if the action cannot succeed.
    fn time_of(
        &mut self,
        action: &Action,
        model: &Model<'_>,
        now: Clock,
        measured: &Measured,
    ) -> Option<Moment> {
        match (action.work(), resource(action), &action.node) {
            (Work::Fence, _, Some(node)) => self.fence_by_plan(action, &node.name, model, now),
            (Work::Operation, Some(id), _) => Some(measured.time_of(action, &id)),
            _ => Some(Moment::default()),
        }
    }

    fn fence_by_plan(
        &mut self,
        action: &Action,
        node: &str,
        model: &Model<'_>,
        now: Clock,
    ) -> Option<Moment> {
        let delay = action.meta("priority_fencing_delay").or(action.meta("priority-fencing-delay"));
        let fencer = Fencer::of(model, now, &self.equipment);
        let delay = super::tie_breaker::delay(model, &fencer.devices, node, self.equipment.quorum_delay > 0)
            .or_else(|| delay.and_then(|it| cib::value::parse_interval(it)));
        let request = Request {
            node,
            operation: action.fence_operation().map_or("reboot", |it| it),
            timeout: model.options.fencing_timeout,
            delay: Task::of(action).map(|_| delay.unwrap_or(0)),
        };
        // the cluster does not wait for such a node if it has no device (rule 4.73.10)
        let is_idle_remote =
            || model.nodes.values().any(|it| *it.name == *node && it.is_remote() && it.running.is_empty());
        match fencer.forecast(request) {
            Ok(fencing) => {
                let time = fencing.time;
                self.fencings.extend(Task::of(action).map(|_| fencing));
                Some(time)
            }
            Err(why) => {
                self.failed_fencings.insert(why);
                is_idle_remote().then(Moment::default)
            }
        }
    }

    /// A node is gone without anybody's doing.
    pub fn lose(&mut self, node: &str) {
        if !self.steps.last().is_some_and(|step| step.task == Task::Fence && step.node == *node) {
            self.of_node(Task::Leave, node, Moment::default());
        }
    }

    /// A node is fenced by hand. Its services keep running during the delay.
    pub fn fence(&mut self, fencing: Fencing) {
        self.of_node(
            Task::Fence,
            &fencing.node,
            Moment { measured: fencing.time.measured - fencing.delay, ..fencing.time },
        );
        self.fencings.push(fencing);
    }

    fn of_node(&mut self, task: Task, node: &str, time: Moment) {
        let (begins, before) = (self.elapsed, self.timeouts);
        self.wait(time);
        let (ends, timeouts) = (self.elapsed, (before, self.timeouts));
        self.steps.push(Step { task, resource: None, node: node.to_owned(), begins, ends, timeouts });
    }

    fn wait(&mut self, time: Moment) {
        self.elapsed = self.elapsed.plus(time);
        self.timeouts += time.at_most;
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

/// A result on paper overwrites only a part of the entry before it. An old digest would cause a restart in every later plan.
fn drop_stale_digests(document: &mut Document) {
    let is_on_paper = |it: &xml::NodeId| document.attribute(*it, "crm-debug-origin") == Some("crm_simulate");
    for entry in Vec::from_iter(document.descendants(document.root()).filter(is_on_paper)) {
        document.remove_attribute(entry, "op-restart-digest");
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
