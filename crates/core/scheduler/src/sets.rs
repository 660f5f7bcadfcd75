//! Splits the pending and the planned work into sets of related resources (rule 4.33.1). Each set has one transition at a time.

use std::collections::{BTreeMap, BTreeSet};

use cib::status::Status;
use transition::{Action, Graph, Work};

use crate::Dependencies;
use crate::model::Name;

/// Each set is known by a number. The fencing and the shutdown of a cluster node are in none.
#[derive(Clone, Debug, Default)]
pub struct Sets {
    of_resource: BTreeMap<Name, usize>,
    /// By id.
    of_action: BTreeMap<u32, usize>,
}

impl Sets {
    /// Two resources with work are in one set if one depends on the other, or if the graph orders their actions. `pending`: the
    /// resources that earlier transitions are working on.
    pub fn new(graph: &Graph, dependencies: &Dependencies, pending: &BTreeSet<&str>) -> Sets {
        let mut partition = Partition::default();
        let mut of_action = BTreeMap::new();
        let mut with_work = pending.clone();
        let mut is_one_set = pending.iter().any(|it| !dependencies.knows(it));
        for action in graph.actions() {
            if let Some(resource) = dependencies.resource_of(action) {
                with_work.insert(resource);
                is_one_set |= action.work() == Work::Operation && !dependencies.knows(resource);
                of_action.insert(action.id, partition.number(resource));
            } else if action.fence_operation().is_none() && action.work() != Work::Shutdown {
                of_action.insert(action.id, partition.add());
            }
        }
        for synapse in &graph.synapses {
            let Some(then) = of_action.get(&synapse.action.id) else { continue };
            let firsts = synapse.triggers.iter().filter_map(|first| of_action.get(&first.id));
            firsts.for_each(|first| partition.join(*first, *then));
        }
        let mut related = dependencies.between(&with_work);
        if is_one_set {
            related.extend(with_work.iter().copied().zip(with_work.iter().copied().skip(1)));
        }
        for (one, other) in related {
            let (one, other) = (partition.number(one), partition.number(other));
            partition.join(one, other);
        }
        of_action.values_mut().for_each(|number| *number = partition.set(*number));
        let with_set = |resource: &str| {
            let number = partition.numbers.get(resource).copied().unwrap_or_else(|| partition.add());
            (resource.into(), partition.set(number))
        };
        Sets { of_resource: with_work.into_iter().map(with_set).collect(), of_action }
    }

    pub fn of_resource(&self, resource: &str) -> Option<usize> {
        self.of_resource.get(resource).copied()
    }

    pub fn of_action(&self, id: u32) -> Option<usize> {
        self.of_action.get(&id).copied()
    }

    /// All resources in the sets of these.
    pub fn containing<'a>(&self, resources: impl IntoIterator<Item = &'a str>) -> BTreeSet<Name> {
        let sets: BTreeSet<usize> = resources.into_iter().filter_map(|it| self.of_resource(it)).collect();
        self.of_resource.iter().filter(|(_, set)| sets.contains(set)).map(|(name, _)| name.clone()).collect()
    }
}

/// Disjoint sets of numbers, some of which stand for names.
#[derive(Default)]
struct Partition<'a> {
    numbers: BTreeMap<&'a str, usize>,
    parents: Vec<usize>,
}

impl<'a> Partition<'a> {
    fn add(&mut self) -> usize {
        self.parents.push(self.parents.len());
        self.parents.len() - 1
    }

    fn number(&mut self, name: &'a str) -> usize {
        let number = self.numbers.get(name).copied().unwrap_or_else(|| self.add());
        *self.numbers.entry(name).or_insert(number)
    }

    fn set(&mut self, mut number: usize) -> usize {
        while self.parents[number] != number {
            self.parents[number] = self.parents[self.parents[number]];
            number = self.parents[number];
        }
        number
    }

    fn join(&mut self, one: usize, other: usize) {
        let one = self.set(one);
        self.parents[one] = self.set(other);
    }
}

/// The work that a transition leaves to a later one.
#[derive(Clone, Debug, Default)]
pub struct Deferred {
    pub resources: BTreeSet<Name>,
    /// The nodes that do not shut down yet.
    pub shutdowns: BTreeSet<Name>,
}

impl Deferred {
    /// The sets of the `busy` resources, and all sets that have an action after theirs. A shutdown is deferred on the nodes
    /// that those actions involve, and on the `busy_nodes`.
    pub fn new(
        graph: &Graph,
        dependencies: &Dependencies,
        sets: &Sets,
        busy: &BTreeSet<&str>,
        busy_nodes: &BTreeSet<&str>,
    ) -> Deferred {
        let mut deferred =
            Deferred { resources: sets.containing(busy.iter().copied()), ..Deferred::default() };
        loop {
            let ids = graph.with_followers(|action| deferred.has(action, dependencies));
            let actions = || graph.actions().filter(|action| ids.contains(&action.id));
            let resources = actions().filter_map(|action| dependencies.resource_of(action));
            let mut more = sets.containing(resources);
            if more.is_subset(&deferred.resources) {
                let nodes: BTreeSet<&str> = actions().flat_map(Action::nodes).collect();
                let shutdowns = graph.actions().filter(|action| action.work() == Work::Shutdown);
                let leaving = shutdowns.flat_map(Action::nodes);
                let waiting = leaving.filter(|node| nodes.contains(node) || busy_nodes.contains(node));
                return Deferred { shutdowns: waiting.map(Name::from).collect(), ..deferred };
            }
            deferred.resources.append(&mut more);
        }
    }

    /// From a saved input.
    pub(crate) fn read(status: &Status) -> Deferred {
        let names = |text: &Option<Name>| text.iter().flat_map(|it| it.split(' ')).map(Name::from).collect();
        Deferred {
            resources: names(&status.deferred_resources),
            shutdowns: names(&status.deferred_shutdowns),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.resources.is_empty() && self.shutdowns.is_empty()
    }

    /// Returns the ids of the removed actions.
    pub fn remove_from(&self, graph: &mut Graph, dependencies: &Dependencies) -> BTreeSet<u32> {
        let removed = graph.with_followers(|action| self.has(action, dependencies));
        graph.synapses.retain(|it| !removed.contains(&it.action.id));
        removed
    }

    fn has(&self, action: &Action, dependencies: &Dependencies) -> bool {
        dependencies.resource_of(action).is_some_and(|it| self.resources.contains(it))
            || action.work() == Work::Shutdown && action.nodes().any(|it| self.shutdowns.contains(it))
    }
}
