//! From a finished plan to causes: what keeps a resource from being as it should be, followed to the end.
//!
//! Everything is read from the scheduler's own records; nothing is decided here. Where several nodes are possible,
//! the one that needs the least is explained.

pub(crate) mod attributes;
mod fallback;
mod history;
mod place;
mod promotion;
mod settings;
mod start;

pub use place::trouble;
pub use promotion::{promotable_around, promoted_locations, promotion_score};
pub(crate) use settings::unmanaged;

use std::collections::BTreeMap;

use cib::value::Role;
use scheduler::model::{Model, NodeId, ResourceId, Task};

use super::cause::{Cause, Link, Obstacle, Relation};
use super::run::Run;

/// How a resource falls short of what is wished.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shortfall {
    /// It runs nowhere, and the next plan does not start it.
    Stopped,
    /// The cluster does nothing with it any more.
    Blocked,
    /// Fewer instances of its clone are promoted than should be.
    Unpromoted,
    /// It is started as soon as a node has been fenced.
    Waiting,
}

/// How the resource will fall short after the plan, if it does.
pub fn shortfall(model: &Model, leaf: ResourceId) -> Option<Shortfall> {
    let it = &model.resources[leaf];
    if it.blocked {
        return Some(Shortfall::Blocked);
    }
    if it.removed || it.internal {
        return None;
    }
    if !runs(model, leaf) {
        return Some(Shortfall::Stopped);
    }
    if promotion::is_missing(model, leaf) {
        return Some(Shortfall::Unpromoted);
    }
    (!start::fencing_before(model, leaf).is_empty()).then_some(Shortfall::Waiting)
}

/// Whether it will run after the plan.
fn runs(model: &Model, leaf: ResourceId) -> bool {
    let it = &model.resources[leaf];
    if !it.managed {
        return !it.active_on.is_empty();
    }
    it.next_role > Role::Stopped && it.assigned.is_some_and(|node| !starts_in_vain(model, leaf, node))
}

/// Whether it would have to be started on the node, and cannot be.
fn starts_in_vain(model: &Model, leaf: ResourceId, node: NodeId) -> bool {
    let it = &model.resources[leaf];
    let mut actions = it.actions.iter().map(|id| &model.actions[*id]);
    let stops = it.actions.iter().any(|id| {
        let action = &model.actions[*id];
        action.task == Task::Stop && !action.optional
    });
    (stops || !it.active_on.contains(&node))
        && actions.any(|it| it.task == Task::Start && it.node == Some(node) && !it.runnable)
}

/// How deep chains are followed; longer ones end in what is found there.
const DEEPEST: usize = 200;

/// Looks for causes in one finished plan.
pub(crate) struct Search<'r, 'c> {
    run: &'r Run<'c>,
    model: &'r Model<'c>,
    /// What is being looked at: each waits for the next.
    open: Vec<ResourceId>,
    /// Results that were cut short by a cycle, and so hold only for this search.
    partial: BTreeMap<ResourceId, Vec<Obstacle>>,
    /// How often a result was cut short.
    cuts: usize,
    /// A first search has found nothing, so the scheduler's own words are an answer.
    falls_back: bool,
}

impl<'r, 'c> Search<'r, 'c> {
    pub fn new(run: &'r Run<'c>) -> Search<'r, 'c> {
        Search {
            run,
            model: &run.model,
            open: Vec::new(),
            partial: BTreeMap::new(),
            cuts: 0,
            falls_back: false,
        }
    }

    /// The same as [`Search::of`]. A resource that falls short gets an answer even if no cause is known.
    pub fn answer(run: &'r Run<'c>, resource: ResourceId) -> Vec<Obstacle> {
        let found = Search::new(run).of(resource);
        if found.is_empty() { Search { falls_back: true, ..Search::new(run) }.of(resource) } else { found }
    }

    /// All that has to change before the resource is as it should be; empty if nothing is wrong with it.
    pub fn of(&mut self, resource: ResourceId) -> Vec<Obstacle> {
        let Some((leaf, shortfall)) = self.worst_part(resource) else {
            let none = self.of_no_instances(resource).into_iter();
            return none.chain(self.hands_off(resource)).map(here).collect();
        };
        if let Some(known) =
            self.run.known.borrow().get(&leaf).filter(|it| !self.falls_back || !it.is_empty())
        {
            return known.clone();
        }
        if self.open.contains(&leaf) || self.open.len() >= DEEPEST || self.partial.contains_key(&leaf) {
            self.cuts += 1;
            return self.partial.get(&leaf).cloned().unwrap_or_default();
        }
        let cuts = self.cuts;
        self.open.push(leaf);
        let mut found = self.look_at(leaf, shortfall);
        self.open.pop();
        if found.is_empty() && self.falls_back {
            found.extend(self.fallback(leaf).map(here));
        }
        said_once(&mut found);
        match self.cuts == cuts && !self.falls_back {
            true => self.run.known.borrow_mut().insert(leaf, found.clone()),
            false => self.partial.insert(leaf, found.clone()),
        };
        found
    }

    /// The first primitive inside that falls short; in a promotable clone first one that should be promoted, since that
    /// is what others mostly need of it.
    fn worst_part(&self, resource: ResourceId) -> Option<(ResourceId, Shortfall)> {
        let it = &self.model.resources[resource];
        if it.is_primitive() {
            return shortfall(self.model, resource).map(|shortfall| (resource, shortfall));
        }
        let mut parts = it.children.iter().filter_map(|child| self.worst_part(*child));
        if !(it.is_clone() && it.promotable) {
            return parts.next();
        }
        let parts: Vec<(ResourceId, Shortfall)> = parts.collect();
        let unpromoted = parts.iter().find(|(_, shortfall)| *shortfall == Shortfall::Unpromoted);
        unpromoted.or(parts.first()).copied()
    }

    fn look_at(&mut self, leaf: ResourceId, shortfall: Shortfall) -> Vec<Obstacle> {
        let kept = self.hands_off(leaf);
        if !kept.is_empty() {
            return kept.into_iter().map(here).collect();
        }
        if let Some(none) = self.of_no_instances(leaf) {
            return vec![here(none)];
        }
        let assigned = self.model.resources[leaf].assigned;
        match (shortfall, assigned) {
            (Shortfall::Waiting, _) => self.fencing(leaf),
            (Shortfall::Unpromoted, _) => self.promotion(leaf),
            (_, Some(node)) => self.start(leaf, node),
            (_, None) => self.without_place(leaf),
        }
    }

    /// An instance on a lost node finds the other nodes full, but the cause is the loss.
    fn without_place(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let found = self.places(leaf);
        let lost = self.model.resources[leaf]
            .active_on
            .iter()
            .map(|it| &self.model.nodes[*it])
            .find(|it| it.unclean && !it.online);
        match lost.filter(|_| found.iter().any(Obstacle::is_surplus)) {
            Some(node) => vec![here(self.run.facts.node_cause(&node.name, super::NodeTrouble::Unclean))],
            None => found,
        }
    }

    /// Why the cluster does not touch the resource at all.
    fn hands_off(&self, leaf: ResourceId) -> Vec<Cause> {
        let model = self.model;
        let it = &model.resources[leaf];
        let mut found = Vec::new();
        if it.blocked {
            return self.blocked(leaf);
        }
        if model.options.stop_all_resources {
            found.push(Cause::StopAll);
        }
        if !it.managed {
            found.extend(settings::unmanaged(self.run, leaf));
            if model.options.fencing_enabled && !model.have_fencing {
                found.push(Cause::NoFenceDevice { option: self.run.fencing_option() });
            }
        }
        found
    }

    /// A clone that is to have no instance at all.
    fn of_no_instances(&self, leaf: ResourceId) -> Option<Cause> {
        let around = std::iter::successors(Some(leaf), |id| self.model.resources[*id].parent);
        let mut clones =
            around.filter(|id| self.model.resources[*id].clone_settings().is_some_and(|it| it.max == 0));
        let resource = self.model.resources[clones.next()?].configured_id.to_string();
        Some(Cause::Full { resource, setting: "clone-max".to_owned(), value: 0, unique: true })
    }

    fn no_quorum(&self) -> Cause {
        self.run.no_quorum()
    }

    fn node_name(&self, node: NodeId) -> String {
        self.model.nodes[node].name.to_string()
    }

    fn name(&self, resource: ResourceId) -> String {
        self.model.resources[resource].printable_id().to_string()
    }

    /// The causes of what `resource` needs, one link further away.
    fn beyond(
        &mut self,
        resource: ResourceId,
        relation: Relation,
        needs: ResourceId,
        constraint: Option<u32>,
    ) -> Vec<Obstacle> {
        let link = Link {
            resource: self.name(resource),
            relation,
            needs: self.name(needs),
            constraint: constraint.and_then(|index| self.constraint(index)),
        };
        let mut found = self.of(needs);
        if link.resource == link.needs {
            return found;
        }
        found.iter_mut().for_each(|obstacle| obstacle.through.insert(0, link.clone()));
        found
    }

    fn constraint(&self, index: u32) -> Option<String> {
        let found = self.model.cib.configuration.constraints.get(index as usize);
        found.map(|found| found.id().to_string())
    }
}

/// That a resource is kept off a node where it failed is no second cause beside the failure.
fn without_echoes(obstacles: &mut Vec<Obstacle>) {
    let failed: Vec<(String, String)> = obstacles
        .iter()
        .filter_map(|it| match &it.cause {
            Cause::Failed { resource, node, .. } => Some((resource.clone(), node.clone())),
            _ => None,
        })
        .collect();
    obstacles.retain(|it| match &it.cause {
        Cause::Threshold { resource, node, .. } => !failed.contains(&(resource.clone(), node.clone())),
        _ => true,
    });
}

/// One cause is said once, by the shortest way.
fn said_once(obstacles: &mut Vec<Obstacle>) {
    without_echoes(obstacles);
    obstacles.sort_by(|a, b| a.through.len().cmp(&b.through.len()).then_with(|| a.cmp(b)));
    let mut known: Vec<Cause> = Vec::new();
    obstacles.retain(|it| {
        let is_new = !known.contains(&it.cause);
        known.push(it.cause.clone());
        is_new
    });
}

/// A cause of the resource itself.
pub(crate) fn here(cause: Cause) -> Obstacle {
    Obstacle { through: Vec::new(), cause }
}

/// Whether a constraint about `whole` is about `part`.
fn belongs(model: &Model, part: ResourceId, whole: ResourceId) -> bool {
    part == whole || model.is_ancestor(whole, part)
}
