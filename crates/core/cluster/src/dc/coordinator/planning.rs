//! Turns a plan into a transition, without the sets that are busy (rule 4.33.1).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::base_name;
use scheduler::{Deferred, Dependencies, Sets};
use transition::{Action, Graph, Work};

use super::runner::{Runner, fencing_target, has_effect};
use super::{Coordinator, Effect, Facts};
use crate::context::Context;
use crate::event::Severity;
use crate::interface::Output;
use crate::message::Body;
use crate::planner::{InputEdits, Planned};
use crate::remote::host::is_connection;
use crate::request::AttributeUpdate;
use crate::{AnyNode, NodeName, Op, Scope};

/// At least so long until a planned recheck, in milliseconds (rule 4.25.2).
const SHORTEST_RECHECK: u64 = 500;

impl Coordinator {
    /// Begins a transition with the part of the plan that need not wait, and returns the other part. `writers`: see
    /// [`crate::dc::writers`]. `for_proofs`: the nodes that the interlock has fenced. `last`: the number of the last transition.
    pub fn begin(
        &mut self,
        mut planned: Planned,
        edits: &InputEdits,
        writers: &BTreeMap<String, Scope>,
        for_proofs: Vec<NodeName>,
        last: &mut u64,
        facts: &Facts<'_>,
    ) -> (Deferred, Vec<Effect>) {
        let now = facts.now.monotonic;
        let (recheck_at, size) = (recheck_at(&planned.graph, facts), planned.dependencies.resource_count());
        if !planned.violations.is_empty() {
            let reason =
                format!("the transition would violate an invariant ({})", planned.violations.join("; "));
            return (Deferred::default(), self.fail_plan(&reason, size, edits, *last, facts));
        }
        self.problem = None;
        self.leave_first(&mut planned, facts);
        let mut fenced: Vec<NodeName> =
            planned.graph.actions().filter_map(fencing_target).map(NodeName::from).collect();
        fenced.extend(connection_attempts(&planned.graph, facts));
        self.runners.iter_mut().for_each(|runner| runner.skip_fencings_except(&fenced));
        fenced.extend(for_proofs);
        let mut effects = vec![Effect::WithdrawFences { except: fenced }];
        let dependencies = self.combined(&planned.dependencies, writers, facts);
        let (sets, deferred) = self.defer(&planned.graph, &dependencies, facts);
        self.refreshed.retain(|(_, resource)| deferred.resources.contains(base_name(resource)));
        if !deferred.is_empty() {
            deferred.remove_from(Arc::make_mut(&mut planned.graph), &dependencies);
        }
        let blocked = self.series.still_blocked(&planned.graph);
        let is_repeat = |action: &Action| self.series.has(action) || blocked.contains(&action.id);
        let is_new = |action: &Action| has_effect(action) && !is_repeat(action) && !self.has_open(action);
        let has_work = planned.graph.actions().any(is_new);
        *last += u64::from(has_work || self.schedule.has_triggers());
        let because = self.schedule.planned(&deferred, recheck_at, size, now);
        let is_deferred = |name: &str| {
            scheduler::resource_of_attribute(name).is_some_and(|it| deferred.resources.contains(it))
        };
        let records = planned.failure_records.iter().filter(|it| !is_deferred(&it.name));
        let updates = Vec::from_iter(records.map(|it| AttributeUpdate::set(&it.node, &it.name, &it.value)));
        effects.extend((!updates.is_empty()).then_some(Effect::Send(Body::Attributes { updates })));
        if has_work {
            effects.push(saved_input(
                edits,
                &deferred,
                planned.severity.unwrap_or(Severity::Info),
                *last,
                facts,
            ));
            self.moves.note(&planned.graph, facts.cx);
            // only the newest transition knows all that has to happen before a node leaves
            self.runners.iter_mut().for_each(Runner::skip_shutdowns);
            self.runners.push(Runner::new(*last, planned, sets, &because));
        } else if !self.is_busy() {
            self.series.clear();
        }
        (deferred, effects)
    }

    /// A service that keeps failing on another node must not keep the DC from leaving. As in Pacemaker, the next DC recovers it
    /// (rule 4.34.8).
    fn leave_first(&self, planned: &mut Planned, cx: &Context) {
        if !self.is_leave_overtaken || self.is_busy() {
            return;
        }
        let is_own = |it: &Action| it.executor().is_some_and(|node| cx.config().name == *node.name);
        let own = Vec::from_iter(planned.graph.synapses.iter().filter(|it| is_own(&it.action)));
        let [shutdown] = own[..] else { return };
        let others_leave = planned
            .graph
            .actions()
            .any(|it| matches!(it.work(), Work::Fence | Work::Shutdown) && !is_own(it));
        if shutdown.action.work() == Work::Shutdown && shutdown.triggers.is_empty() && !others_leave {
            let id = shutdown.action.id;
            planned.remove(|it| it.id != id);
        }
    }

    /// Nothing is done until an event leads to a plan that works (rule 4.25.5). `size`: the number of resources, if it is known.
    pub fn fail_plan(
        &mut self,
        reason: &str,
        size: usize,
        edits: &InputEdits,
        last: u64,
        cx: &Context,
    ) -> Vec<Effect> {
        let (deferred, now) = (Deferred::default(), cx.now.monotonic);
        self.abort(&Scope::All);
        self.note_closed();
        self.schedule.planned(&deferred, recheck_at(&Graph::default(), cx), size, now);
        let text = format!(
            "{reason}, so nothing is started, stopped or fenced. Undo the last change ('systole history'), and please report \
             this with the newest pe-error file"
        );
        self.problem = Some(text.clone());
        vec![saved_input(edits, &deferred, Severity::Error, last, cx), Effect::Error(text)]
    }

    /// Why the last plan has failed.
    pub fn problem(&self) -> Option<&str> {
        self.problem.as_deref()
    }

    /// The dependencies of the plan, of the running transitions, and of the pending operations.
    fn combined(
        &self,
        planned: &Dependencies,
        writers: &BTreeMap<String, Scope>,
        facts: &Facts<'_>,
    ) -> Dependencies {
        let mut all = planned.clone();
        self.runners.iter().for_each(|runner| all.extend(runner.dependencies()));
        for key in facts.history().operations().map(|(key, _)| key) {
            if let AnyNode::Remote(connection) = &key.node {
                all.add(base_name(&key.resource), connection);
            }
        }
        // without the interlock, an open migration holds up actions of other resources, which works only within a transition
        for migration in facts.history().migrations().filter(|_| facts.migrations.is_some()) {
            all.join_with_all(base_name(&migration.resource));
        }
        writers.iter().for_each(|(writer, readers)| readers.join(writer, &mut all));
        all
    }

    fn defer(&mut self, graph: &Graph, dependencies: &Dependencies, cx: &Context) -> (Sets, Deferred) {
        self.note_closed();
        let mut sets = Sets::new(graph, dependencies, &self.busy(cx));
        if let Scope::Resources(aborted) = self.schedule.take_aborted()
            && !aborted.is_empty()
        {
            // the new work of those resources may be in one set with work that was unrelated before
            let joined = sets.containing(aborted.iter().map(String::as_str));
            self.abort(&Scope::of(joined.iter().map(|it| &**it)));
            self.schedule.take_aborted();
            self.note_closed();
            sets = Sets::new(graph, dependencies, &self.busy(cx));
        }
        let mut nodes: BTreeSet<&str> = self.runners.iter().flat_map(Runner::busy_nodes).collect();
        for (_, operation) in cx.history().busy_operations() {
            let ends = operation
                .entry
                .migration
                .iter()
                .flat_map(|(source, target)| [source.as_str(), target.as_str()]);
            nodes.extend(ends.chain(cx.members().get(operation.executor).map(|it| it.name())));
        }
        let busy = self.busy(cx);
        // the target of an open migration may have to be probed when the busy sets have finished
        for migration in cx.history().migrations().filter(|_| !busy.is_empty()) {
            if let AnyNode::Cluster(target) = migration.target {
                nodes.extend(cx.members().get(target).map(|it| it.name()));
            }
        }
        let deferred = Deferred::new(graph, dependencies, &sets, &busy, &nodes);
        (sets, deferred)
    }

    fn busy<'a>(&'a self, cx: &'a Context) -> BTreeSet<&'a str> {
        let mut busy = self.busy_resources();
        busy.extend(cx.history().busy_operations().map(|(key, _)| base_name(&key.resource)));
        busy
    }

    /// Whether it is a fencing or a shutdown that a running transition has too.
    fn has_open(&self, action: &Action) -> bool {
        action.instance.is_none()
            && self.runners.iter().flat_map(Runner::node_actions).any(|it| it.key == action.key)
    }
}

fn recheck_at(graph: &Graph, cx: &Context) -> Option<u64> {
    let (now, interval) = (cx.now, cx.options().cluster_recheck_interval);
    let by_graph = graph.recheck_by.map(|at| {
        let wait = u64::try_from(at * 1000 - now.epoch_ms).unwrap_or(0);
        now.monotonic + wait.max(SHORTEST_RECHECK)
    });
    by_graph.into_iter().chain((interval > 0).then(|| now.monotonic + interval)).min()
}

fn saved_input(
    edits: &InputEdits,
    deferred: &Deferred,
    severity: Severity,
    transition: u64,
    cx: &Context,
) -> Effect {
    let options = cx.options();
    let most = match severity {
        Severity::Info => options.pe_input_series_max,
        Severity::Warning => options.pe_warn_series_max,
        Severity::Error => options.pe_error_series_max,
    };
    let input = (most != 0).then(|| cx.replica().plan_input(edits, deferred, cx.now.epoch()));
    Effect::Output(Output::SavePlanInput { transition, severity, input, most })
}

/// The remote nodes that are being tried again. Their fencing stays wanted until they answer: one that is off would otherwise be
/// tried from node to node for ever, while services wait for its probes (rule 4.55.6).
fn connection_attempts(graph: &Graph, cx: &Context) -> Vec<NodeName> {
    let planned = graph
        .actions()
        .filter(|it| Op::of(it) == Op::Start)
        .filter_map(|it| Some(&*it.primitive.as_ref()?.id));
    let pending = cx
        .history()
        .operations()
        .filter(|(_, it)| it.entry.operation == Op::Start && is_connection(&it.agent));
    let names = planned.chain(pending.map(|(key, _)| key.resource.as_str()));
    let is_silent = |name: &&str| {
        cx.replica().is_remote(name) && cx.history().executor_of(&AnyNode::from_id(name)).is_none()
    };
    names.filter(is_silent).map(NodeName::from).collect()
}
