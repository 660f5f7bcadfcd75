//! What becomes of a plan that the graph checker refuses: it is made sound in a way that leaves no service down for
//! the sake of an order alone.
//!
//! Least first: an order that means nothing here is dropped from the graph; a migration that no order allows becomes a
//! stop and a start, or a configured ordering that contradicts others is left out, and the plan is made anew; only what
//! is left is cut out of the plan.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{
    ActionId, Cause, Difference, Model, NodeId, Properties, ResourceId, Severity, Side, Task,
};
use crate::{graph, state};
use cib::config::Constraint;
use cib::value::Score;
use transition::{Fault, Graph, Violation, World};

/// So many times a plan is made anew.
const MOST_ATTEMPTS: usize = 8;

/// So many times orders are dropped from one graph.
const MOST_ROUNDS: usize = 100;

/// What the next attempt does otherwise than the configuration and the rules say.
#[derive(Clone, Debug, Default)]
pub(crate) struct Amendments {
    /// Configured orderings that are left out, by index among the CIB's constraints, with what they led to.
    left_out: BTreeMap<u32, String>,
    /// Pairs of resources between which all orderings count in full, whatever rule 3.20.3 says.
    whole: BTreeSet<(ResourceId, ResourceId)>,
    /// Resources that are stopped and started instead of being migrated.
    unmigrated: BTreeSet<ResourceId>,
    /// Guests without a connection that are reset, because their launchers restart or move anyway.
    reset: BTreeSet<NodeId>,
    /// Guests in which the interlock's probes are left out, because they would have to come before and after a restart.
    unprobed: BTreeSet<NodeId>,
    attempts: usize,
}

impl Amendments {
    pub fn leaves_out(&self, constraint: u32) -> bool {
        self.left_out.contains_key(&constraint)
    }

    /// Whether orderings between these two count in full.
    pub fn are_whole(&self, model: &Model<'_>, first: ActionId, then: ActionId) -> bool {
        !self.whole.is_empty()
            && model.actions[first].resource.zip(model.actions[then].resource).is_some_and(|(first, then)| {
                self.whole.contains(&(first, then)) || self.whole.contains(&(then, first))
            })
    }

    pub fn forbids_migration(&self, resource: ResourceId) -> bool {
        self.unmigrated.contains(&resource)
    }

    pub fn forbids_reconnection(&self, guest: NodeId) -> bool {
        self.reset.contains(&guest)
    }

    pub fn forbids_requested_probes(&self, guest: NodeId) -> bool {
        self.unprobed.contains(&guest)
    }

    fn len(&self) -> usize {
        self.left_out.len() + self.whole.len() + self.unmigrated.len()
    }
}

/// Makes a graph sound. `Some`: a new plan with these amendments keeps more of it than cutting would.
pub(crate) fn mend(
    model: &mut Model<'_>,
    graph: &mut Graph,
    cuts: &mut Vec<transition::Cut>,
) -> Option<Amendments> {
    let halves = half_migrations(model, graph);
    if !halves.is_subset(&model.book.amendments.unmigrated) {
        let mut amendments = model.book.amendments.clone();
        amendments.unmigrated.extend(halves);
        return Some(amendments);
    }
    let restarted = restarted_guests(model);
    if !restarted.is_empty() {
        let mut amendments = model.book.amendments.clone();
        amendments.reset.extend(restarted);
        return Some(amendments);
    }
    let world = graph::world(model);
    let faults = drop_moot_orders(model, graph, &world);
    if !faults.is_empty() {
        let mut amendments = model.book.amendments.clone();
        let probed = model.book.requested_probes.iter().filter_map(|(probe, _)| model.actions[*probe].node);
        amendments.unprobed.extend(probed.filter(|node| launcher_starts(model, *node)));
        if amendments.unprobed != model.book.amendments.unprobed {
            return Some(amendments);
        }
        let before = amendments.len();
        if amendments.attempts < MOST_ATTEMPTS {
            faults.iter().for_each(|fault| amend(model, graph, fault, &mut amendments));
        }
        if amendments.len() > before {
            amendments.attempts += 1;
            return Some(amendments);
        }
        *cuts = transition::cut(graph, &world);
    }
    tell_amendments(model);
    None
}

/// The resources that would be received without being sent: an ordering has blocked only the first half of their migration.
fn half_migrations(model: &Model<'_>, graph: &Graph) -> BTreeSet<ResourceId> {
    if !model.applies(Difference::HalfMigration) {
        return BTreeSet::new();
    }
    let with = |task: Task| -> BTreeSet<ResourceId> {
        let actions =
            graph.actions().filter_map(|it| ActionId::from_number(it.id)).map(|id| &model.actions[id]);
        actions.filter(|it| it.task == task).filter_map(|it| it.resource).collect()
    };
    let mut halves = &with(Task::MigrateFrom) - &with(Task::MigrateTo);
    halves.retain(|it| model.resources[*it].partial_migration_target.is_none());
    halves
}

/// The guests that were to be reconnected, although their launchers stop first. Their resources could not be stopped.
fn restarted_guests(model: &Model<'_>) -> Vec<NodeId> {
    model
        .nodes
        .ids()
        .filter(|node| state::is_reconnecting(model, *node) && launcher_starts(model, *node))
        .collect()
}

fn launcher_starts(model: &Model<'_>, guest: NodeId) -> bool {
    state::launcher_of_node(model, guest).is_some_and(|launcher| {
        let mut actions = model.resources[launcher].actions.iter().map(|id| &model.actions[*id]);
        actions.any(|it| it.task == Task::Start && !it.optional && !it.pseudo)
    })
}

fn tell_amendments(model: &mut Model<'_>) {
    for resource in model.book.amendments.unmigrated.clone() {
        let id = &model.resources[resource].id;
        let text = format!(
            "{id} is stopped and started instead of migrated: no order of actions keeps its dependencies running during the migration"
        );
        model.notice(Severity::Warning, text, None);
    }
    for (index, why) in model.book.amendments.left_out.clone() {
        let Some(Constraint::Order(order)) = model.cib.configuration.constraints.get(index as usize) else {
            continue;
        };
        let text = format!("Ordering constraint '{}' is ignored, because with it {why}", order.id);
        model.notice(Severity::Warning, text, Some(order.line));
    }
}

/// Drops orders that mean nothing from the graph, until there are no more; what is wrong with it then.
fn drop_moot_orders(model: &Model<'_>, graph: &mut Graph, world: &World) -> Vec<Fault> {
    let mut faults = transition::faults(graph, world);
    for _ in 0..MOST_ROUNDS {
        let dropped = faults.iter().filter(|fault| drop_moot(model, graph, fault)).count();
        if dropped == 0 {
            break;
        }
        faults = transition::faults(graph, world);
    }
    faults
}

fn drop_moot(model: &Model<'_>, graph: &mut Graph, fault: &Fault) -> bool {
    match &fault.violation {
        Violation::Cycle { .. } => {
            let moot = edges(graph, fault).into_iter().find(|edge| is_moot_in_cycle(model, edge));
            moot.is_some_and(|edge| drop_trigger(graph, &edge))
        }
        Violation::MissingTrigger { .. } => {
            let known: BTreeSet<u32> = graph.actions().map(|action| action.id).collect();
            let Some(synapse) = fault.actions.first().and_then(|at| graph.synapses.get_mut(*at)) else {
                return false;
            };
            let then = ActionId::from_number(synapse.action.id);
            let before = synapse.triggers.len();
            synapse.triggers.retain(|trigger| {
                let pair = ActionId::from_number(trigger.id).zip(then);
                known.contains(&trigger.id)
                    || !pair.is_some_and(|(first, then)| will_never_be(model, first, then))
            });
            synapse.triggers.len() < before
        }
        _ => false,
    }
}

/// One action that waits for another.
struct Edge {
    first: ActionId,
    then: ActionId,
    /// The number of the first, and the position of the other in the graph.
    trigger: u32,
    position: usize,
}

/// The orders that a cycle consists of.
fn edges(graph: &Graph, fault: &Fault) -> Vec<Edge> {
    let next = fault.actions.iter().cycle().skip(1);
    let pairs = fault.actions.iter().zip(next);
    let edge = |(first, then): (&usize, &usize)| {
        let (trigger, then_id) = (graph.synapses[*first].action.id, graph.synapses[*then].action.id);
        Some(Edge {
            first: ActionId::from_number(trigger)?,
            then: ActionId::from_number(then_id)?,
            trigger,
            position: *then,
        })
    };
    pairs.filter_map(edge).collect()
}

fn drop_trigger(graph: &mut Graph, edge: &Edge) -> bool {
    let triggers = &mut graph.synapses[edge.position].triggers;
    let before = triggers.len();
    triggers.retain(|trigger| trigger.id != edge.trigger);
    triggers.len() < before
}

/// A probe comes before what may stop or demote something else because of its result. Where it can only run after
/// that (on a guest that is about to be started again), it finds nothing that this would have to wait for.
fn is_moot_in_cycle(model: &Model<'_>, edge: &Edge) -> bool {
    let (first, then) = (&model.actions[edge.first], &model.actions[edge.then]);
    // a guest counts as fenced once its launcher is probed, also on remote nodes, so their connections cannot wait for that
    let connects = then.task == Task::Start
        && then
            .resource
            .map(|it| &model.resources[it])
            .is_some_and(|it| it.is_remote_connection && it.launcher.is_none());
    first.task == Task::Fence && first.pseudo && connects
        || first.is_probe()
            && first.resource != then.resource
            && matches!(then.task, Task::Stop | Task::Demote)
}

/// Whether nothing is lost if `then` does not wait for an action that is not going to happen, because the cluster
/// does not manage its resource.
fn will_never_be(model: &Model<'_>, first: ActionId, then: ActionId) -> bool {
    let (first, then) = (&model.actions[first], &model.actions[then]);
    let Some(unmanaged) = first.resource.filter(|resource| !model.resources[*resource].managed) else {
        return false;
    };
    match then.task {
        // a collective has done what it could
        Task::Started | Task::Promoted | Task::Other(_) => {
            then.pseudo && then.resource.is_none_or(|collective| model.is_ancestor(collective, unmanaged))
        }
        // what failed is lost to it already
        Task::Stop => {
            first.task == Task::Stop && then.resource.is_some_and(|resource| model.resources[resource].failed)
        }
        _ => false,
    }
}

/// Adds what would mend the fault in a new plan, if anything.
fn amend(model: &Model<'_>, graph: &Graph, fault: &Fault, amendments: &mut Amendments) {
    match &fault.violation {
        Violation::Cycle { .. } => {
            let migrating = migrating_in_cycle(model, graph, fault);
            if !migrating.is_empty() {
                return amendments.unmigrated.extend(migrating);
            }
            let weakest = edges(graph, fault)
                .iter()
                .filter_map(|edge| orderings_between(model, edge))
                .min_by_key(|found| (found.strength, std::cmp::Reverse(found.constraints.last().copied())));
            for constraint in weakest.into_iter().flat_map(|found| found.constraints) {
                amendments.left_out.entry(constraint).or_insert_with(|| fault.violation.to_string());
            }
        }
        Violation::StillNeeded { dependent, .. } => {
            let primary = fault.actions.first().and_then(|at| graph.synapses[*at].action.instance.as_deref());
            let find = |id: &str| crate::state::resource_by_id(model, id);
            if let Some(pair) = primary.and_then(find).zip(find(dependent)) {
                amendments.whole.insert(pair);
            }
        }
        _ => {}
    }
}

/// The resources whose migrations wait for the cycle and are waited for by it: those of all machines on one storage.
fn migrating_in_cycle(model: &Model<'_>, graph: &Graph, fault: &Fault) -> Vec<ResourceId> {
    let action = |id: u32| ActionId::from_number(id).map(|id| &model.actions[id]);
    let migrates = |id: u32| action(id).is_some_and(|it| it.task == Task::MigrateFrom);
    let ids = fault.actions.iter().map(|at| graph.synapses[*at].action.id);
    let Some(start) = ids.into_iter().find(|id| migrates(*id)) else { return Vec::new() };
    let (mut inputs, mut outputs) = (BTreeMap::<u32, Vec<u32>>::new(), BTreeMap::<u32, Vec<u32>>::new());
    for synapse in &graph.synapses {
        for trigger in &synapse.triggers {
            inputs.entry(synapse.action.id).or_default().push(trigger.id);
            outputs.entry(trigger.id).or_default().push(synapse.action.id);
        }
    }
    let reached = |edges: &BTreeMap<u32, Vec<u32>>| {
        let (mut seen, mut open) = (BTreeSet::from([start]), vec![start]);
        while let Some(id) = open.pop() {
            open.extend(edges.get(&id).into_iter().flatten().filter(|next| seen.insert(**next)));
        }
        seen
    };
    let (before, after) = (reached(&inputs), reached(&outputs));
    before.intersection(&after).filter(|id| migrates(**id)).filter_map(|id| action(*id)?.resource).collect()
}

/// The configured orderings behind one order of the graph.
struct Orderings {
    /// Ascending, without repetition.
    constraints: BTreeSet<u32>,
    strength: Strength,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Strength {
    /// `kind=Optional` or `Serialize`: only if both happen anyway.
    Optional,
    Asymmetric,
    Mandatory,
    /// Mandatory, and the second has to be where the first is.
    Colocated,
}

/// None if the order does not come from the configuration alone.
fn orderings_between(model: &Model<'_>, edge: &Edge) -> Option<Orderings> {
    let mut found = Orderings { constraints: BTreeSet::new(), strength: Strength::Optional };
    for rule in &model.orderings {
        if !stands_for(model, &rule.first, edge.first) || !stands_for(model, &rule.then, edge.then) {
            continue;
        }
        let Cause::Order(constraint) = rule.cause else { return None };
        found.constraints.insert(constraint);
        found.strength = found.strength.max(strength(model, rule));
    }
    (!found.constraints.is_empty()).then_some(found)
}

fn strength(model: &Model<'_>, rule: &crate::model::OrderingRule) -> Strength {
    let (first, then) = (
        crate::model::book::side_resource(model, &rule.first),
        crate::model::book::side_resource(model, &rule.then),
    );
    let backwards = rule.properties.has(Properties::THEN_PULLS_FIRST);
    let (dependent, primary) = if backwards { (first, then) } else { (then, first) };
    let together = |colocation: &crate::model::Colocation| {
        colocation.score == Score::INFINITY
            && Some(colocation.dependent) == dependent
            && Some(colocation.primary) == primary
    };
    if matches!(rule.properties, Properties::PLAIN | Properties::SERIALIZE) {
        Strength::Optional
    } else if rule.properties.has(Properties::ASYMMETRIC) {
        Strength::Asymmetric
    } else if model.colocations.values().any(together) {
        Strength::Colocated
    } else {
        Strength::Mandatory
    }
}

/// Whether the side of a rule is this action, or one that reports it done or does it for a part.
fn stands_for(model: &Model<'_>, side: &Side, action: ActionId) -> bool {
    match side {
        Side::Action(one) => *one == action,
        Side::Key { resource, task, interval } => {
            let it = &model.actions[action];
            it.interval == *interval
                && (it.task == *task || task.completed().as_ref() == Some(&it.task) || it.is_notification())
                && it.resource.is_some_and(|own| own == *resource || model.is_ancestor(*resource, own))
        }
    }
}
