//! Operations of earlier plans that are still pending (rule 4.33.1).
//!
//! A new plan *adopts* one that it has too: the result completes that action. Any other is *assumed* to succeed. It has no
//! action, so it becomes an extra input of the actions that rely on its result.

use std::collections::{BTreeMap, BTreeSet};

use scheduler::Dependencies;
use transition::{Action, Walker, Work};

use super::runner::is_anonymous;
use crate::history::InFlightKey;
use crate::{AnyNode, Op};

/// The assumed operations, each with the actions that wait for it.
#[derive(Clone, Debug)]
pub struct Assumed(BTreeMap<InFlightKey, Vec<u32>>);

impl Assumed {
    pub fn new(
        pending: Vec<InFlightKey>,
        adopted: &BTreeMap<InFlightKey, u32>,
        dependencies: &Dependencies,
        walker: &mut Walker,
    ) -> Assumed {
        let running: BTreeSet<u32> = adopted.values().copied().collect();
        let mut all = BTreeMap::new();
        for key in pending.into_iter().filter(|key| !adopted.contains_key(key)) {
            let mut waiting = followers(&key, walker, dependencies);
            waiting.retain(|id| !running.contains(id));
            waiting.iter().for_each(|id| walker.add_input(*id));
            all.insert(key, waiting);
        }
        Assumed(all)
    }

    pub fn keys(&self) -> impl Iterator<Item = &InFlightKey> {
        self.0.keys()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The operation has ended. False if it was not assumed.
    pub fn finish(&mut self, key: &InFlightKey, walker: &mut Walker) -> bool {
        let Some(waiting) = self.0.remove(key) else { return false };
        waiting.into_iter().for_each(|id| walker.confirm_input(id));
        true
    }
}

/// The actions that rely on the operation's result.
fn followers(key: &InFlightKey, walker: &Walker, dependencies: &Dependencies) -> Vec<u32> {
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
                is_same() || ordered.contains(&Op::of(action)) && dependents.contains(resource)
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
