//! Why a resource that has a node cannot be started there: the first thing in the plan that everything waits for.

use std::collections::BTreeSet;

use cib::options::NoQuorumPolicy;
use cib::value::Score;
use scheduler::model::{ActionId, Cause as Reason, Model, NodeId, Properties, ResourceId, Task};

use super::{Search, here};
use crate::why::cause::{Cause, Obstacle, Relation};

/// What makes one action impossible because another one is.
const GATES: [Properties; 4] =
    [Properties::FIRST_GATES_THEN, Properties::ASYMMETRIC, Properties::RESTART, Properties::MINIMUM_RUNNABLE];

/// The nodes that must be fenced before the resource, which runs nowhere, can be started.
pub(super) fn fencing_before(model: &Model, leaf: ResourceId) -> Vec<NodeId> {
    let it = &model.resources[leaf];
    let starts =
        it.actions.iter().map(|id| &model.actions[*id]).filter(|it| it.task == Task::Start && !it.optional);
    let first = starts.flat_map(|start| &start.inputs).map(|input| &model.actions[input.action]);
    let fencing = first.filter(|first| first.task == Task::Fence && !first.optional && !first.pseudo);
    // a remote node is lost together with the host that was connected to it
    let hosts = |node: NodeId| {
        let connection = model.nodes[node].connection.map(|id| model.resources[id].active_on.clone());
        std::iter::once(node).chain(connection.unwrap_or_default())
    };
    let mut nodes: Vec<NodeId> = fencing.filter_map(|fencing| fencing.node).flat_map(hosts).collect();
    nodes.sort();
    nodes.dedup();
    nodes.retain(|node| model.nodes[*node].unclean);
    nodes
}

impl Search<'_, '_> {
    pub(super) fn fencing(&self, leaf: ResourceId) -> Vec<Obstacle> {
        let nodes = fencing_before(self.model, leaf).into_iter().map(|node| self.node_name(node));
        let awaited = nodes.map(|node| {
            let devices = self.run.facts.devices.get(&node).cloned().unwrap_or_default();
            let stuck = self.run.facts.fencing_cause(&node, true).filter(Cause::is_fault);
            here(stuck.unwrap_or(Cause::FencingAwaited { node, devices }))
        });
        awaited.collect()
    }

    pub(super) fn start(&mut self, leaf: ResourceId, node: NodeId) -> Vec<Obstacle> {
        let actions = self.model.resources[leaf].actions.clone();
        let is_start = |id: &ActionId| {
            let action = &self.model.actions[*id];
            action.task == Task::Start && action.node == Some(node) && !action.runnable
        };
        let starts: Vec<ActionId> = actions.into_iter().filter(is_start).collect();
        let mut seen = BTreeSet::new();
        starts
            .into_iter()
            .map(|id| self.of_action(leaf, id, None, &mut seen))
            .find(|it| !it.is_empty())
            .or_else(|| Some(self.unfenced(leaf)).filter(|it| !it.is_empty()))
            .unwrap_or_else(|| {
                Vec::from_iter(self.frozen().or_else(|| self.unmet_order(leaf, &seen)).map(here))
            })
    }

    /// A frozen partition does not finish a restart either, for which the scheduler records no reason.
    fn frozen(&self) -> Option<Cause> {
        (!self.model.quorate && self.model.no_quorum_policy == NoQuorumPolicy::Freeze)
            .then(|| self.no_quorum())
    }

    /// The order constraint for which one of the `blocked` actions counts too few runnable inputs.
    fn unmet_order(&self, leaf: ResourceId, blocked: &BTreeSet<ActionId>) -> Option<Cause> {
        let counters = blocked.iter().filter(|id| self.model.actions[**id].minimum_runnable.is_some());
        let constraint = counters.flat_map(|id| self.model.causes(*id)).find_map(|cause| match cause {
            Reason::Order(index) => self.constraint(index),
            _ => None,
        })?;
        Some(Cause::UnmetOrder { resource: self.name(leaf), constraint })
    }

    /// The unclean nodes: nothing starts while one of them cannot be fenced.
    fn unfenced(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let model = self.model;
        let nodes = model.node_order.iter().filter(|node| model.nodes[**node].unclean);
        nodes.flat_map(|node| self.of_node(leaf, *node)).collect()
    }

    /// Why an action cannot be done, seen from `leaf`, which waits for it because of `constraint`.
    pub(super) fn of_action(
        &mut self,
        leaf: ResourceId,
        id: ActionId,
        constraint: Option<u32>,
        seen: &mut BTreeSet<ActionId>,
    ) -> Vec<Obstacle> {
        if !seen.insert(id) {
            return Vec::new();
        }
        let own = self.own_reason(leaf, id, constraint);
        if !own.is_empty() {
            return own;
        }
        for (first, constraint) in self.blocked_inputs(id, constraint) {
            let found = self.of_action(leaf, first, constraint, seen);
            if !found.is_empty() {
                return found;
            }
        }
        self.without_partner(self.model.actions[id].resource.unwrap_or(leaf))
    }

    /// What of the action itself makes it impossible.
    fn own_reason(&mut self, leaf: ResourceId, id: ActionId, constraint: Option<u32>) -> Vec<Obstacle> {
        if let Some(hold) = self.run.cuts.holding(id) {
            // an unmanaged group or clone has no actions in the plan, but its managed members wait for them
            let collective = hold.awaited.filter(|it| !self.model.resources[*it].is_primitive());
            let unmanaged = collective.and_then(|it| super::unmanaged(self.run, it));
            return vec![here(unmanaged.unwrap_or_else(|| hold.cause.clone()))];
        }
        let action = &self.model.actions[id];
        if self.run.causes.get(&id).is_some_and(|causes| causes.contains(&Reason::NoQuorum)) {
            return vec![here(self.no_quorum())];
        }
        let other =
            action.resource.filter(|other| *other != leaf && self.model.resources[*other].is_primitive());
        if let Some(other) = other {
            let found = self.beyond(leaf, Relation::After, other, constraint);
            if !found.is_empty() {
                return found;
            }
        }
        match action.node {
            Some(node) if !action.pseudo && !self.model.nodes[node].online => self.of_node(leaf, node),
            Some(node)
                if !action.pseudo && (self.model.nodes[node].pending || self.model.nodes[node].unclean) =>
            {
                self.of_node(leaf, node)
            }
            _ => Vec::new(),
        }
    }

    /// Impossible actions that the action waits for, each with the order constraint on the way.
    pub(super) fn blocked_inputs(
        &self,
        id: ActionId,
        constraint: Option<u32>,
    ) -> Vec<(ActionId, Option<u32>)> {
        let inputs = self.model.actions[id].inputs.iter().rev();
        let blocked = inputs.filter(|input| {
            GATES.into_iter().any(|gate| input.properties.has(gate))
                && !self.model.actions[input.action].runnable
        });
        let with_constraint = |input: &scheduler::model::Relation| {
            let own = match self.model.reasons.of_relation(input.action, id) {
                Some(Reason::Order(index)) => Some(index),
                _ => None,
            };
            (input.action, own.or(constraint))
        };
        // what was carried to the members of a collective has no relation of its own
        let carried = self.run.causes.get(&id).into_iter().flatten().filter_map(|cause| match cause {
            Reason::Action(first) if !self.model.actions[*first].runnable => Some((*first, constraint)),
            _ => None,
        });
        blocked.map(with_constraint).chain(carried).collect()
    }

    /// A mandatory partner of the resource, or of what is around it, that will not run either.
    pub(super) fn without_partner(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let together = scheduler::placement::colocation::this_with(self.model, leaf);
        for id in together {
            let it = &self.model.colocations[id];
            if it.score < Score::INFINITY {
                continue;
            }
            let found = self.beyond(leaf, Relation::With, it.primary, it.source);
            if !found.is_empty() {
                return found;
            }
        }
        self.after_what_is_down(leaf)
    }

    /// Something in an order constraint before the resource that will not run.
    fn after_what_is_down(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let around: Vec<ResourceId> =
            std::iter::successors(Some(leaf), |id| self.model.resources[*id].parent).collect();
        let rules = self.model.orderings.iter();
        let firsts: Vec<(ResourceId, Reason)> = rules
            .filter(|rule| matches!(rule.cause, Reason::Order(_)))
            .filter(|rule| rule.properties.shares(Properties::FIRST_GATES_THEN | Properties::ASYMMETRIC))
            .filter_map(|rule| match (&rule.first, &rule.then) {
                (
                    scheduler::model::Side::Key { resource: first, .. },
                    scheduler::model::Side::Key { resource: then, .. },
                ) if around.contains(then) => Some((*first, rule.cause)),
                _ => None,
            })
            .collect();
        for (first, cause) in firsts {
            let index = if let Reason::Order(index) = cause { Some(index) } else { None };
            let found = self.beyond(leaf, Relation::After, first, index);
            if !found.is_empty() {
                return found;
            }
        }
        Vec::new()
    }
}
