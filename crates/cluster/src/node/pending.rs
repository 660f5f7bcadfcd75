//! Operations of earlier plans that are still pending (rule 4.33.1).
//!
//! A new plan *adopts* one that it has too: the result completes that action. Any other is *assumed* to succeed. It has no
//! action, so it becomes an extra input of the actions that rely on its result.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::Dependencies;
use transition::{Action, Graph, Walker, Work};

use super::runner::{Resolution, is_anonymous, order};
use crate::executor::Job;
use crate::history::{History, InFlight, InFlightKey, digests};
use crate::planner::in_flight_key;
use crate::{AnyNode, Incarnation, Op};

/// An operation without a result.
pub struct Pending {
    key: InFlightKey,
    /// It applies another definition than the plan has. Only its result tells whether a reload or a restart has to follow.
    is_outdated: bool,
}

impl Pending {
    pub fn of(history: &History, graph: &Graph) -> Vec<Pending> {
        let mut outdated = BTreeSet::new();
        let applies_parameters = |op: Op| matches!(op, Op::Start | Op::Promote) || op.is_reload();
        for action in graph.actions().filter(|action| applies_parameters(Op::of(action))) {
            let Some(planned) = in_flight_key(action) else { continue };
            for (key, operation) in history.pending(&planned.node, &planned.resource) {
                if operation.entry.changes_state()
                    && operation.entry.operation != Op::Stop
                    && !has_same_definition(&order(action, 0, &Incarnation::default()), operation)
                {
                    outdated.insert(key);
                }
            }
        }
        let pending = |(key, operation): (&InFlightKey, &InFlight)| Pending {
            key: key.clone(),
            is_outdated: outdated.contains(key) || operation.entry.operation.is_reload(),
        };
        history.in_flight.iter().map(pending).collect()
    }
}

/// Whether the job has the agent and the parameters that the operation was ordered with.
pub fn has_same_definition(job: &Job, operation: &InFlight) -> bool {
    job.agent == operation.agent && digests(&job.parameters, job.interval, None).all == operation.digest
}

/// The assumed operations, each with the actions that wait for it.
#[derive(Clone, Debug)]
pub struct Assumed(BTreeMap<InFlightKey, Waiting>);

#[derive(Clone, Debug)]
struct Waiting {
    actions: Vec<u32>,
    is_outdated: bool,
}

impl Assumed {
    pub fn new(
        pending: Vec<Pending>,
        adopted: &BTreeMap<InFlightKey, u32>,
        dependencies: &Dependencies,
        walker: &mut Walker,
    ) -> Assumed {
        let running: BTreeSet<u32> = adopted.values().copied().collect();
        let mut all = BTreeMap::new();
        for one in pending.into_iter().filter(|one| !adopted.contains_key(&one.key)) {
            let mut actions = followers(&one, walker, dependencies);
            actions.retain(|id| !running.contains(id));
            actions.iter().for_each(|id| walker.add_input(*id));
            all.insert(one.key, Waiting { actions, is_outdated: one.is_outdated });
        }
        Assumed(all)
    }

    pub fn keys(&self) -> impl Iterator<Item = &InFlightKey> {
        self.0.keys()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The operation has ended. The plan cannot account for the result of an outdated one.
    pub fn finish(&mut self, key: &InFlightKey, walker: &mut Walker) -> Resolution {
        let Some(waiting) = self.0.remove(key) else { return Resolution::Unknown };
        waiting.actions.into_iter().for_each(|id| walker.confirm_input(id));
        if waiting.is_outdated { Resolution::Unknown } else { Resolution::PlannedAround }
    }
}

/// The actions that rely on the operation's result.
fn followers(
    Pending { key, is_outdated }: &Pending,
    walker: &Walker,
    dependencies: &Dependencies,
) -> Vec<u32> {
    if key.recurs() {
        return followers_of_first_monitor(key, walker);
    }
    let is = |operation: Op| key.key.subject_of(&operation).is_some();
    let ordered: &[Op] = if is(Op::Stop) || is(Op::Demote) {
        &[Op::Start, Op::Promote, Op::MigrateTo, Op::Stop, Op::Demote]
    } else if is(Op::Promote) {
        &[Op::Start, Op::Promote, Op::MigrateTo]
    } else {
        &[]
    };
    let dependents = dependencies.dependents([key.resource.as_str()]);
    let waits = |action: &&Action| {
        let is_there = || is_on(action, &key.node);
        let resource = action.primitive.as_ref().map_or("", |it| &it.id);
        let is_same = || resource == key.resource && (!is_anonymous(action) || is_there());
        match action.work() {
            Work::Operation => {
                let is_ordered = *is_outdated || ordered.contains(&Op::of(action));
                is_same() || is_ordered && dependents.contains(resource)
            }
            Work::Forget => is_same(),
            // nobody would learn the result
            Work::Shutdown => is_there(),
            _ => false,
        }
    };
    walker.graph().actions().filter(waits).map(|action| action.id).collect()
}

/// Whatever changes the resource's state ends a recurring operation (rule 4.10.5). But a switchover waits: the first monitor of a
/// promoted instance often writes the promotion scores one by one, and the plan may have seen only some of them.
fn followers_of_first_monitor(key: &InFlightKey, walker: &Walker) -> Vec<u32> {
    let own = || {
        walker.graph().actions().filter(|it| it.primitive.as_ref().is_some_and(|it| *it.id == *key.resource))
    };
    let is_planned =
        |operation: Op| own().any(|action| Op::of(action) == operation && is_on(action, &key.node));
    let is_switchover = is_planned(Op::Demote) && !is_planned(Op::Stop);
    own().filter(|_| is_switchover).map(|action| action.id).collect()
}

fn is_on(action: &Action, node: &AnyNode) -> bool {
    action.node.as_ref().is_some_and(|it| AnyNode::from_id(&it.id) == *node)
}
