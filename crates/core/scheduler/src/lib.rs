//! Decides what the cluster should do: a pure function from the CIB to a transition graph.
//!
//! The pipeline reads from top to bottom; each stage is a module with a narrow entry point that
//! works on one [`model::Model`]:
//!
//! 1. [`state`]: typed CIB → nodes, resources, what runs where (chapter 1 of the specification)
//! 2. [`placement`]: constraints, scores, a node and a role for each resource instance (chapter 2)
//! 3. [`actions`]: what must be done to get from the current to the next state (chapter 3a)
//! 4. [`ordering`]: in which order, and what blocks what (chapter 3b)
//! 5. [`graph`]: the transition graph that the runner walks (chapter 3c)
//!
//! It must never perform IO, read a clock, iterate a hash map or see XML.

#![warn(clippy::iter_over_hash_type)]

pub mod actions;
pub mod constraints;
mod dependencies;
mod given_up;
pub mod graph;
pub mod limits;
mod mend;
pub mod model;
mod notes;
pub mod ordering;
pub mod placement;
mod sets;
pub mod state;

use std::collections::BTreeSet;

use cib::iso8601::Clock;
pub use dependencies::Dependencies;
use model::{Mode, Model, Notice, PlanOptions, Severity};
pub use sets::{Deferred, Sets};

/// The node attribute of a member that has not had quorum since its start, and of a remote node without quorum (rule 4.24.7).
pub const WITHOUT_QUORUM: &str = "#without-quorum";

/// What should be done now, with everything that led to it.
pub struct Plan<'a> {
    /// What leads from the current state to the wanted one; sound.
    pub graph: transition::Graph,
    /// What had to be left out of the graph because it would break an invariant or never run. The model's
    /// notices tell each.
    pub cuts: Vec<transition::Cut>,
    /// The finished run: final scores, roles, actions, reasons and notices.
    pub model: Model<'a>,
}

impl Plan<'_> {
    /// What the graph would break if it were executed (design principle 4); empty for a sound one.
    pub fn violations(&self) -> Vec<transition::Violation> {
        transition::check(&self.graph, &graph::world(&self.model))
    }

    /// The services that may migrate, by the names of their histories.
    pub fn migratable(&self) -> Vec<String> {
        let is_service = |it: &&model::Resource| it.children.is_empty() && !it.is_remote_connection;
        let all = self.model.resources.values().filter(|it| it.allow_migrate).filter(is_service);
        all.map(|it| if it.unique { &it.id } else { &it.configured_id }.to_string()).collect()
    }

    /// The actions that the plan wants and the interlock has refused: task, resource and node.
    pub fn refused(&self) -> impl Iterator<Item = (&model::Task, &str, &str)> {
        self.model.book.refused.iter().filter_map(|id| self.named(*id))
    }

    /// The numbers of the probes that the interlock has asked for, each with the `timeout` of a stop in its place.
    pub fn requested_probes(&self) -> impl Iterator<Item = (u32, Option<transition::Name>)> {
        self.model.book.requested_probes.iter().map(|(id, timeout)| (id.number(), timeout.clone()))
    }

    /// The resources that cannot start because a pending node cannot be probed, each with that node.
    pub fn awaiting_pending(&self) -> impl Iterator<Item = (&str, &str)> {
        let model = &self.model;
        let is_blocked = |id: &model::ActionId| {
            let it = &model.actions[*id];
            it.task == model::Task::Start && !it.optional && !it.runnable
        };
        let is_awaited = move |id: &model::ActionId| {
            let probe = &model.actions[*id];
            probe.is_probe()
                && probe.node.is_some_and(|node| model.nodes[node].pending)
                && probe.resource.is_some_and(|it| model.resources[it].actions.iter().any(is_blocked))
        };
        model
            .actions
            .ids()
            .filter(is_awaited)
            .filter_map(|id| self.named(id).map(|(_, name, node)| (name, node)))
    }

    /// The failed resources that cannot be stopped for their recovery, each with the unmanaged or blocked resource that would
    /// have to stop first.
    pub fn blocked_recoveries(&self) -> impl Iterator<Item = (&model::Resource, &model::Resource)> {
        let model = &self.model;
        let failed = model.resources.values().filter(|it| it.is_primitive() && it.failed && it.managed);
        failed.filter_map(move |failed| {
            let is_stuck =
                |id: &model::ActionId| !model.actions[*id].runnable && !model.actions[*id].optional;
            let mut open = Vec::from_iter(failed.actions.iter().copied().filter(is_stuck));
            let mut seen = BTreeSet::new();
            while let Some(id) = open.pop() {
                for input in model.actions[id].inputs.iter().map(|it| it.action).filter(|it| seen.insert(*it))
                {
                    let action = &model.actions[input];
                    let owner = action.resource.map(|it| &model.resources[it]);
                    let is_held =
                        |it: &&model::Resource| it.is_primitive() && !it.managed && !it.active_on.is_empty();
                    match owner.filter(is_held) {
                        Some(held) if action.task == model::Task::Stop => return Some((failed, held)),
                        _ => open.extend((!action.runnable).then_some(input)),
                    }
                }
            }
            None
        })
    }

    fn named(&self, action: model::ActionId) -> Option<(&model::Task, &str, &str)> {
        let (model, it) = (&self.model, &self.model.actions[action]);
        Some((&it.task, model.resources[it.resource?].printable_id(), &model.nodes[it.node?].name))
    }

    /// Ids of the remote nodes on which the plan does all that is needed: they are reached, and no action there is blocked,
    /// other than a start.
    pub fn remotes_in_reach(&self) -> BTreeSet<String> {
        let model = &self.model;
        let blocked = model
            .actions
            .values()
            .filter(|action| !action.optional && !action.in_graph && action.interval == 0)
            .filter(|action| action.task != model::Task::Start);
        let blocked: BTreeSet<_> = blocked.filter_map(|action| action.node).collect();
        let free =
            model.node_order.iter().filter(|node| !blocked.contains(node)).map(|node| &model.nodes[*node]);
        free.filter(|node| node.is_remote() && node.online && !node.unclean)
            .map(|node| node.id.to_string())
            .collect()
    }

    /// What people must be told of the input and of the plan: each warning and error once, in the order found.
    pub fn warnings(&self) -> Vec<&Notice> {
        let mut known = BTreeSet::new();
        let grave = self.model.notices.iter().filter(|notice| notice.severity >= Severity::Warning);
        grave.filter(|notice| known.insert(&notice.text)).collect()
    }
}

/// Decides what the cluster should do, as of the time of `clock` (rule 3.1.1). `cib` is of the newest schema.
pub fn plan<'a>(cib: &'a cib::Cib, clock: Clock, options: PlanOptions) -> Plan<'a> {
    match plan_from(state::build(cib, clock, options.clone()), clock, |_| {}) {
        Ok(plan) => without_deferred(plan),
        Err(spent) => given_up::plan(cib, clock, options, *spent),
    }
}

/// The same as [`plan`], for a caller that has built the model and has read or changed it. It includes deferred work.
/// A plan can take several attempts, so `change` repeats the caller's changes on each new model.
///
/// # Errors
/// The unfinished model, if the budget is spent.
pub fn plan_from<'a>(
    mut model: Model<'a>,
    clock: Clock,
    change: impl Fn(&mut Model<'a>),
) -> Result<Plan<'a>, Box<Model<'a>>> {
    loop {
        let mut graph = schedule(&mut model);
        if model.budget.is_spent() {
            return Err(Box::new(model));
        }
        let mut cuts = Vec::new();
        let Some(amendments) = mend::mend(&mut model, &mut graph, &mut cuts) else {
            return Ok(finished(model, graph, cuts));
        };
        let (cib, options) = (model.cib, model.plan_options.clone());
        // a model of a large cluster takes much memory
        drop(model);
        model = state::build_amended(cib, clock, options, amendments);
        change(&mut model);
    }
}

fn finished<'a>(mut model: Model<'a>, graph: transition::Graph, cuts: Vec<transition::Cut>) -> Plan<'a> {
    for cut in &cuts {
        model.notice(Severity::Warning, cut.to_string(), None);
    }
    if !cuts.is_empty() {
        actions::take_back(&mut model, cuts.iter().flat_map(|cut| cut.ids.iter().copied()));
    }
    Plan { graph, cuts, model }
}

fn without_deferred(mut plan: Plan<'_>) -> Plan<'_> {
    let deferred = Deferred::read(&plan.model.cib.status);
    if plan.model.plan_options.mode == Mode::Cluster && !deferred.is_empty() {
        let removed = deferred.remove_from(&mut plan.graph, &Dependencies::of(&plan.model));
        actions::take_back(&mut plan.model, removed.into_iter());
    }
    plan
}

/// Node attributes that mean something to the scheduler without being configured, and concern the whole node.
pub const NODE_ATTRIBUTES: [&str; 6] =
    ["standby", "maintenance", "shutdown", "terminate", "site-name", "resource-discovery-enabled"];

/// The beginnings of those that concern one resource.
const RESOURCE_ATTRIBUTES: [&str; 3] = ["fail-count-", "last-failure-", "master-"];

/// The resource whose failures or promotion score a node attribute of this name holds, without an instance number.
pub fn resource_of_attribute(name: &str) -> Option<&str> {
    let rest = RESOURCE_ATTRIBUTES.iter().find_map(|prefix| name.strip_prefix(prefix))?;
    rest.split('#').next().map(cib::base_name)
}

/// Whether a node attribute of this name can change a plan though no configuration names it (rule 4.26.3).
pub fn knows_attribute(name: &str) -> bool {
    NODE_ATTRIBUTES.iter().chain(&RESOURCE_ATTRIBUTES).any(|part| name.contains(part))
}

/// All stages after the first, on a model that knows the current state. The graph may break invariants
/// ([`plan`] mends it), and means nothing if the budget is spent.
pub fn schedule(model: &mut Model<'_>) -> transition::Graph {
    constraints::unpack(model);
    notes::pin(model);
    placement::apply_node_criteria(model);
    ordering::implicit::create(model);
    actions::check_history(model);
    placement::assign(model);
    if model.budget.is_spent() {
        return transition::Graph::default();
    }
    actions::create(model);
    model.book.refused = notes::block_refused(model);
    ordering::remote::create(model);
    ordering::nodes::create(model);
    ordering::apply(model);
    if model.budget.is_spent() {
        return transition::Graph::default();
    }
    actions::summarize(model);
    graph::build(model)
}
