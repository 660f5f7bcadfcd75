//! When no cause is known: the scheduler's own reasons against each node, or the action that cannot run and what it waits for.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::model::{ActionId, Cause as Reason, ResourceId, Task};

use super::Search;
use crate::why::cause::Cause;
use crate::why::{reasons, run};

impl Search<'_, '_> {
    pub(super) fn fallback(&self, leaf: ResourceId) -> Option<Cause> {
        let it = &self.model.resources[leaf];
        let is_stuck = |id: &ActionId| {
            let action = &self.model.actions[*id];
            matches!(action.task, Task::Start | Task::Promote)
                && action.node == it.assigned
                && !action.runnable
        };
        match it.assigned {
            Some(_) => it.actions.iter().copied().find(is_stuck).map(|id| self.unrunnable(id)),
            None => self.no_node(leaf),
        }
    }

    fn no_node(&self, leaf: ResourceId) -> Option<Cause> {
        let mut nodes = BTreeMap::<String, Vec<String>>::new();
        for node in self.model.node_order.iter().copied().filter(|it| self.run.lost != Some(*it)) {
            let own = self.against(leaf, node).into_iter().map(|it| reasons::cause(self.model, it));
            let state = run::unavailable(&self.model.nodes[node]).map(|it| format!("the node is {it}"));
            own.chain(state).for_each(|it| nodes.entry(it).or_default().push(self.node_name(node)));
        }
        let reasons = Vec::from_iter(
            nodes.iter().map(|(reason, nodes)| format!("on {}, {reason}", nodes.join(" and "))),
        );
        (!reasons.is_empty()).then(|| Cause::NoNode { resource: self.name(leaf), reasons })
    }

    /// Follows the actions that cannot run to the first one.
    fn unrunnable(&self, id: ActionId) -> Cause {
        let (mut seen, mut first, mut order) = (BTreeSet::from([id]), id, None);
        while let Some(next) = self.blocked_inputs(first, order).into_iter().find(|it| seen.insert(it.0)) {
            (first, order) = next;
        }
        let own_order = self.run.causes.get(&first).into_iter().flatten().find_map(|it| match it {
            Reason::Order(index) => Some(*index),
            _ => None,
        });
        let action = &self.model.actions[first];
        let whole = action.resource.map(|it| &self.model.resources[self.model.top_of(it)]);
        let awaits_promotion = matches!(action.task, Task::Promote | Task::Promoted);
        let unpromotable = whole.filter(|it| awaits_promotion && it.is_clone() && !it.promotable);
        Cause::Unrunnable {
            action: reasons::action(self.model, id),
            waits_for: (first != id).then(|| reasons::action(self.model, first)),
            constraint: order.or(own_order).and_then(|it| self.constraint(it)),
            unpromotable: unpromotable.map(|it| it.configured_id.to_string()),
        }
    }
}
