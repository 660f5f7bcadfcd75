//! The border to the scheduler: the node hands over what it knows and gets a transition graph with reasons.
//!
//! The scheduler decides on confirmed results only ([`InputEdits`]). The DC then removes the sets that have pending operations.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use cib::iso8601::DateTime;
use cib::live::HistoryChange;
use cib::status::{ALREADY_FENCED, DEFERRED_RESOURCES, DEFERRED_SHUTDOWNS, Note};
pub use cluster_types::contain_panic;
use transition::{Action, Graph, Work};

use crate::NodeName;
use crate::event::Severity;
use crate::history::{History, InFlightKey, ResourceHistory};
use crate::membership::{AnyNode, NodeId};
use crate::operation::{FenceAction, Op, OperationKey};

/// What came of planning.
#[derive(Clone, Debug, Default)]
pub struct Planned {
    pub graph: Arc<Graph>,
    /// For the event of the plan.
    pub changes: Vec<crate::event::PlannedChange>,
    /// The scheduler's warnings and errors.
    pub warnings: Vec<String>,
    /// The worst the scheduler had to say about the input.
    pub severity: Option<Severity>,
    /// Why the graph must not be executed; empty if it may be.
    pub violations: Vec<String>,
    /// See [`scheduler::Plan::remotes_in_reach`].
    pub remotes_in_reach: BTreeSet<String>,
    /// See [`scheduler::Plan::migratable`].
    pub migratable: Vec<String>,
    /// Node attributes that are set before the plan is executed.
    pub failure_records: Vec<scheduler::state::FailureRecord>,
    pub extra_copies: Vec<scheduler::state::ExtraCopies>,
    pub dependencies: Arc<scheduler::Dependencies>,
    pub unmanaged: Unmanaged,
    /// The remote and guest nodes whose connection or launcher is unmanaged.
    pub unmanaged_hosts: BTreeSet<NodeName>,
    /// See [`scheduler::Plan::refused`].
    pub refused: Vec<(Op, String, NodeName)>,
    /// See [`scheduler::Plan::awaiting_pending`].
    pub awaiting_pending: Vec<(String, NodeName)>,
    /// See [`scheduler::Plan::blocked_recoveries`].
    pub blocked_recoveries: Vec<crate::Wait>,
    /// See [`scheduler::Plan::requested_probes`].
    pub requested_probes: BTreeMap<u32, Option<transition::Name>>,
    /// See [`crate::Job::is_for_proof`].
    pub for_proofs: BTreeSet<u32>,
}

impl Planned {
    /// Takes these actions out of the graph, with all that waits for them.
    pub(crate) fn remove(&mut self, is_meant: impl Fn(&Action) -> bool) {
        let removed = self.graph.with_followers(is_meant);
        if !removed.is_empty() {
            Arc::make_mut(&mut self.graph).synapses.retain(|it| !removed.contains(&it.action.id));
        }
    }

    /// What the plan does, for people: a line for each real action, and for each warning.
    #[must_use]
    pub fn summary(&self) -> Vec<String> {
        let actions = self.graph.actions().filter(|action| !action.is_pseudo()).map(in_words);
        actions.chain(self.warnings.iter().map(|text| format!("warning: {text}"))).collect()
    }
}

/// What the administrator has put into maintenance or made unmanaged.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Unmanaged {
    /// By the names that executors use.
    pub resources: BTreeSet<String>,
    /// By id.
    pub nodes: BTreeSet<String>,
}

impl Unmanaged {
    pub(crate) fn with(&self, other: &Unmanaged) -> Unmanaged {
        Unmanaged { resources: &self.resources | &other.resources, nodes: &self.nodes | &other.nodes }
    }

    pub(crate) fn without(&self, other: &Unmanaged) -> Unmanaged {
        Unmanaged { resources: &self.resources - &other.resources, nodes: &self.nodes - &other.nodes }
    }

    fn of(model: &scheduler::model::Model<'_>) -> Unmanaged {
        let resources = model.resources.values().filter(|it| it.is_primitive() && !it.managed && !it.blocked);
        Unmanaged {
            resources: resources.map(|it| it.printable_id().to_string()).collect(),
            nodes: model.nodes.values().filter(|it| it.maintenance).map(|it| it.id.to_string()).collect(),
        }
    }
}

fn blocked_recoveries(plan: &scheduler::Plan<'_>) -> Vec<crate::Wait> {
    let waits = plan.blocked_recoveries().filter_map(|(failed, held)| {
        let node = NodeName::from(&*plan.model.nodes[*held.active_on.first()?].name);
        let resource = held.configured_id.to_string();
        let (state, remedy) = match held.failed && held.blocked {
            true => (
                "blocked by a failure",
                crate::Remedy::RepairAgent { resource: resource.clone(), node: node.clone() },
            ),
            false => ("not managed", crate::Remedy::ManageResource(resource.clone())),
        };
        let text = format!("a recovery needs the stop of {resource} on {node}, which is {state}");
        Some(
            crate::Wait::new(crate::WaitKind::BlockedStop, &node, text, vec![remedy])
                .blocking(Op::Start, failed.printable_id()),
        )
    });
    waits.collect()
}

fn unmanaged_hosts(model: &scheduler::model::Model<'_>) -> BTreeSet<NodeName> {
    let is_unmanaged = |connection| {
        let launcher = model.resources[connection].launcher;
        launcher.into_iter().chain([connection]).any(|it| !model.resources[it].managed)
    };
    let hosts = model.nodes.values().filter(|it| it.connection.is_some_and(is_unmanaged));
    hosts.map(|it| NodeName::from(&*it.name)).collect()
}

/// Makes plans. Production and simulator use the scheduler; scenario tests may use a simple one.
pub trait Planner: Send + fmt::Debug {
    /// The plan for this CIB. `now`: in the local zone.
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned;

    /// One like this, for a copy of the node.
    fn another(&self) -> Box<dyn Planner>;
}

impl Default for Box<dyn Planner> {
    fn default() -> Box<dyn Planner> {
        Box::new(SchedulerPlanner)
    }
}

impl Clone for Box<dyn Planner> {
    fn clone(&self) -> Box<dyn Planner> {
        (**self).another()
    }
}

/// How the scheduler's input differs from the replica. The same edits go into the saved input, so that it reproduces the plan.
#[derive(Debug)]
pub struct InputEdits {
    no_quorum_panic: bool,
    /// By node and resource: wherever an operation is pending, and the instances on `fenced` nodes.
    histories: BTreeMap<(AnyNode, String), Option<ResourceHistory>>,
    /// See [`ALREADY_FENCED`].
    fenced: BTreeSet<AnyNode>,
    notes: BTreeMap<(AnyNode, Note), BTreeSet<String>>,
}

impl InputEdits {
    /// The status shows only confirmed results. Monitors with a start delay are the exception, or each plan would have them
    /// again. `lost`: the instances on fenced nodes that their clones have to be notified of.
    pub(crate) fn new(
        history: &History,
        lost: &[(NodeId, String, ResourceHistory)],
        no_quorum_panic: bool,
    ) -> InputEdits {
        let mut histories = BTreeMap::new();
        for (key, operation) in history.operations() {
            let confirmed = || history.resource(&key.node, &key.resource).cloned();
            let shown = histories.entry((key.node.clone(), key.resource.clone())).or_insert_with(confirmed);
            if let Some(shown) = shown.as_mut().filter(|_| operation.is_delayed_monitor()) {
                shown.assume_monitor(&key.resource, &operation.entry);
            }
        }
        histories.extend(
            lost.iter().map(|(node, resource, it)| (((*node).into(), resource.clone()), Some(it.clone()))),
        );
        let fenced = lost.iter().map(|(node, ..)| (*node).into()).collect();
        InputEdits { no_quorum_panic, histories, fenced, notes: BTreeMap::new() }
    }

    pub(crate) fn note(&mut self, note: Note, node: AnyNode, resource: String) {
        self.notes.entry((node, note)).or_default().insert(resource);
    }

    /// Leaves out the history of a resource on a node.
    pub(crate) fn hide(&mut self, history: (AnyNode, String)) {
        self.histories.insert(history, None);
    }

    fn is_already_fenced(&self, id: &str) -> bool {
        self.fenced.contains(&AnyNode::from_id(id))
    }

    /// The notes of the node with this id, with their values.
    fn notes(&self, id: &str) -> impl Iterator<Item = (Note, String)> {
        let node = AnyNode::from_id(id);
        let own =
            self.notes.range((node.clone(), Note::ALL[0])..).take_while(move |((it, _), _)| *it == node);
        own.map(|((_, note), resources)| {
            (*note, Vec::from_iter(resources.iter().map(String::as_str)).join(" "))
        })
    }

    /// Edits the typed CIB that the DC plans with.
    pub fn apply(&self, cib: &mut cib::Cib) {
        cib.root.no_quorum_panic = self.no_quorum_panic;
        for state in &mut cib.status.nodes {
            state.notes =
                self.notes(&state.id).map(|(note, resources)| (note, resources.as_str().into())).collect();
            state.is_already_fenced = self.is_already_fenced(&state.id);
        }
        for ((node, resource), edited) in &self.histories {
            let id = node.to_string();
            let Some(state) = cib.status.nodes.iter_mut().find(|state| *state.id == *id) else { continue };
            let position = state.history.iter().position(|known| *known.id == **resource);
            match (position, edited.as_ref().map(|results| results.typed(resource))) {
                (Some(at), Some(typed)) => state.history[at] = typed,
                (Some(at), None) => {
                    state.history.remove(at);
                }
                (None, Some(typed)) => state.history.push(typed),
                (None, None) => {}
            }
        }
    }

    /// Sets the attributes that only a saved input has in its `status` element.
    pub(crate) fn mark(
        &self,
        document: &mut xml::Document,
        section: xml::NodeId,
        deferred: &scheduler::Deferred,
    ) {
        for (name, all) in
            [(DEFERRED_RESOURCES, &deferred.resources), (DEFERRED_SHUTDOWNS, &deferred.shutdowns)]
        {
            if !all.is_empty() {
                document.set_attribute(section, name, &Vec::from_iter(all.iter().map(|it| &**it)).join(" "));
            }
        }
        for state in Vec::from_iter(document.children(section)) {
            let id = document.attribute(state, "id").unwrap_or_default().to_owned();
            for (note, resources) in self.notes(&id) {
                document.set_attribute(state, note.attribute(), &resources);
            }
            if self.is_already_fenced(&id) {
                document.set_attribute(state, ALREADY_FENCED, "true");
            }
        }
    }

    pub(crate) fn no_quorum_panic(&self) -> bool {
        self.no_quorum_panic
    }

    /// The edits of histories as changes of a document.
    pub(crate) fn history_changes(&self) -> Vec<HistoryChange<'_>> {
        let mut changes = Vec::new();
        for ((node, resource), edited) in &self.histories {
            let element = edited.as_ref().map(|results| results.element(resource));
            changes.push(HistoryChange { node: node.to_string().into(), resource: resource.into(), element });
        }
        changes
    }
}

/// The key under which an operation of the graph would be under way; nothing for other actions.
#[must_use]
pub fn in_flight_key(action: &Action) -> Option<InFlightKey> {
    if action.work() != Work::Operation {
        return None;
    }
    let node = AnyNode::from_id(&action.node.as_ref()?.id);
    let resource = action.primitive.as_ref()?.id.to_string();
    Some(InFlightKey { node, resource, key: executor_key(action) })
}

/// The key by which the executor and its history know an operation. The graph calls an instance that has no
/// history yet by its own name (`db:2_start_0`); for the executor it is `db`, like all that came before.
#[must_use]
pub fn executor_key(action: &Action) -> OperationKey {
    let renamed =
        action.primitive.as_ref().zip(action.instance.as_ref()).and_then(|(primitive, instance)| {
            action.key.strip_prefix(&**instance).map(|rest| format!("{}{rest}", primitive.id))
        });
    renamed.unwrap_or_else(|| action.key.to_string()).into()
}

/// The real scheduler.
#[derive(Clone, Copy, Debug, Default)]
pub struct SchedulerPlanner;

impl Planner for SchedulerPlanner {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        let options = scheduler::model::PlanOptions::default();
        let plan = scheduler::plan(cib, now.into(), options);
        let violations = plan.violations();
        let warnings = plan.warnings();
        let dependencies = scheduler::Dependencies::of(&plan.model);
        let extra_copies = scheduler::state::extra_copies(&plan.model);
        Planned {
            changes: super::changes::of(&plan.model, &dependencies, &extra_copies),
            // line numbers mean nothing in a live CIB
            warnings: warnings.iter().map(|it| it.text.clone()).collect(),
            severity: warnings.iter().map(|notice| severity(notice.severity)).max(),
            violations: violations.iter().map(ToString::to_string).collect(),
            remotes_in_reach: plan.remotes_in_reach(),
            migratable: plan.migratable(),
            unmanaged: Unmanaged::of(&plan.model),
            unmanaged_hosts: unmanaged_hosts(&plan.model),
            dependencies: Arc::new(dependencies),
            failure_records: scheduler::state::failure_records(&plan.model),
            extra_copies,
            refused: (plan.refused())
                .map(|(task, resource, node)| {
                    let operation =
                        if *task == scheduler::model::Task::Promote { Op::Promote } else { Op::Start };
                    (operation, resource.to_owned(), node.into())
                })
                .collect(),
            awaiting_pending: plan
                .awaiting_pending()
                .map(|(it, node)| (it.to_owned(), node.into()))
                .collect(),
            blocked_recoveries: blocked_recoveries(&plan),
            requested_probes: plan.requested_probes().collect(),
            for_proofs: BTreeSet::new(),
            graph: Arc::new(plan.graph),
        }
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(*self)
    }
}

/// How bad what the scheduler says is for the saved input.
fn severity(severity: scheduler::model::Severity) -> Severity {
    use scheduler::model::Severity as Found;
    match severity {
        Found::Info | Found::Notice => Severity::Info,
        Found::Warning | Found::ConfigurationWarning => Severity::Warning,
        Found::Error | Found::ConfigurationError | Found::Limit => Severity::Error,
    }
}

/// An action with its reason, as one line for people.
fn in_words(action: &Action) -> String {
    let what = match action.work() {
        Work::Fence => format!("fence ({})", FenceAction::of(action)),
        Work::Cancel => {
            format!("cancel {}", action.cancelled_operation().map_or(Op::Monitor.as_str(), |word| word))
        }
        Work::Shutdown => "shut down".to_owned(),
        _ if Op::of(action) == Op::Monitor && action.interval() == 0 => "probe".to_owned(),
        _ => action.operation.to_string(),
    };
    let resource = action.primitive.as_ref().map(|one| format!(" {}", one.id)).unwrap_or_default();
    let node = action.node.as_ref().map(|node| format!(" on {}", node.name)).unwrap_or_default();
    let reason = action.reason.as_ref().map(|reason| format!(" ({reason})")).unwrap_or_default();
    format!("{what}{resource}{node}{reason}")
}
