//! Why an instance of a promotable clone is not promoted although more should be.

use cib::options::NoQuorumPolicy;
use cib::value::{Role, Score};
use scheduler::model::{Cause as Reason, LocationId, Model, NodeId, ResourceId, Task};
use scheduler::state::{self, Place, nodes_of};

use super::place::effort;
use super::{Search, here, settings};
use crate::why::cause::{Cause, Obstacle, Relation};
use crate::why::guard;

/// Whether the instance will be unpromoted while its clone has fewer promoted ones than wished, and its node could
/// do with one more.
pub(super) fn is_missing(model: &Model, leaf: ResourceId) -> bool {
    let Some(clone) = promotable_around(model, leaf) else { return false };
    let Some(settings) = model.resources[clone].clone_settings() else { return false };
    let all = promoted(model, clone, None);
    let node = model.resources[leaf].assigned;
    !will_be_promoted(model, leaf)
        && all < settings.promoted_max
        && promoted(model, clone, node) < settings.promoted_node_max
}

/// The promotable clone around the resource.
pub fn promotable_around(model: &Model, leaf: ResourceId) -> Option<ResourceId> {
    let around = std::iter::successors(Some(leaf), |id| model.resources[*id].parent);
    around.into_iter().find(|id| model.resources[*id].is_clone() && model.resources[*id].promotable)
}

/// How many instances will be promoted, in all or on one node.
fn promoted(model: &Model, clone: ResourceId, node: Option<NodeId>) -> i32 {
    let instances = model.resources[clone].children.iter().copied();
    let there = instances.filter(|it| node.is_none() || state::location(model, *it, false) == node);
    i32::try_from(there.filter(|it| will_be_promoted(model, *it)).count()).unwrap_or(i32::MAX)
}

fn will_be_promoted(model: &Model, resource: ResourceId) -> bool {
    let it = &model.resources[resource];
    if !it.is_primitive() {
        return it.children.iter().any(|child| will_be_promoted(model, *child));
    }
    let is_vain = |id: &scheduler::model::ActionId| {
        let action = &model.actions[*id];
        action.task == Task::Promote && action.node == it.assigned && !action.runnable && !action.optional
    };
    let in_vain = it.actions.iter().any(is_vain);
    let role = if it.managed { it.next_role } else { it.current_role };
    role == Role::Promoted && !in_vain
}

impl Search<'_, '_> {
    pub(super) fn promotion(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let Some(clone) = promotable_around(self.model, leaf) else { return Vec::new() };
        if self.model.resources[leaf].next_role == Role::Promoted {
            return self.promote(leaf);
        }
        if let Some(Role::Unpromoted) = state::target_role(self.model, leaf) {
            let (on, is_default) = settings::holder(self.run, leaf, "target-role");
            return vec![here(Cause::TargetRole { on, role: "Unpromoted".to_owned(), is_default })];
        }
        if !self.model.quorate && self.model.no_quorum_policy != NoQuorumPolicy::Ignore {
            return vec![here(self.no_quorum())];
        }
        let instances = self.model.resources[clone].children.clone();
        let found = instances.into_iter().filter_map(|instance| self.of_instance(clone, instance));
        found.min_by_key(|found| found.iter().map(effort).sum::<u32>()).unwrap_or_default()
    }

    /// What keeps one instance from being promoted where it is; `None` if nothing can change that.
    fn of_instance(&mut self, clone: ResourceId, instance: ResourceId) -> Option<Vec<Obstacle>> {
        let node = state::location(self.model, instance, false);
        let part = self.first_part(instance);
        let Some(node) = node else {
            let found = self.beyond(part, Relation::With, instance, None);
            return (!found.is_empty() && !found.iter().any(Obstacle::is_surplus)).then_some(found);
        };
        let limit =
            self.model.resources[clone].clone_settings().map_or(0, |settings| settings.promoted_node_max);
        if will_be_promoted(self.model, instance) || promoted(self.model, clone, Some(node)) >= limit {
            return None;
        }
        let of_members = self.of_members(part, instance);
        if !of_members.is_empty() {
            return Some(of_members);
        }
        if !super::runs(self.model, part) {
            return Some(self.of(part)).filter(|found| !found.is_empty());
        }
        if self.model.resources[part].active_on.is_empty() || state::is_reconnecting(self.model, node) {
            return Some(vec![here(Cause::Starting { resource: self.name(part) })]);
        }
        let found = self.against_promotion(part, clone, node)?;
        Some(if found.is_empty() { vec![here(self.unfit(part, node))] } else { found })
    }

    /// Why an instance is passed over although no constraint is against it. A failed one is recovered first, whatever its score.
    fn unfit(&self, leaf: ResourceId, node: NodeId) -> Cause {
        let has_score =
            promotion_score(self.model, leaf, node).is_some_and(|(_, score)| score >= Score::ZERO);
        let is_there =
            |it: &Cause| matches!(it, Cause::Recovering { node: at, .. } if *at == self.node_name(node));
        let failure = self.recovery(leaf).into_iter().find(is_there);
        failure
            .filter(|_| has_score && self.model.resources[leaf].failed)
            .unwrap_or_else(|| self.no_score(leaf, node))
    }

    /// A group is promoted as a whole: all of it must run.
    fn of_members(&mut self, part: ResourceId, instance: ResourceId) -> Vec<Obstacle> {
        let members = self.model.resources[instance].children.clone();
        let is_down = |it: &ResourceId| *it != part && !super::runs(self.model, *it);
        let down = members.into_iter().find(is_down);
        down.map(|member| self.beyond(part, Relation::With, member, None)).unwrap_or_default()
    }

    fn first_part(&self, instance: ResourceId) -> ResourceId {
        self.model.resources[instance].children.first().copied().unwrap_or(instance)
    }

    /// The promotion is wanted, and cannot be done.
    fn promote(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let actions = self.model.resources[leaf].actions.clone();
        let vain = actions.into_iter().find(|id| {
            let action = &self.model.actions[*id];
            action.task == Task::Promote && !action.runnable
        });
        vain.map(|id| self.of_action(leaf, id, None, &mut Default::default())).unwrap_or_default()
    }

    fn against_promotion(
        &mut self,
        leaf: ResourceId,
        clone: ResourceId,
        node: NodeId,
    ) -> Option<Vec<Obstacle>> {
        let mut found = self.promoted_elsewhere(leaf, clone, node);
        for reason in self.against(clone, node) {
            match reason {
                Reason::Ticket(id) => found.push(here(self.ticket(id))),
                Reason::Colocation(id) => {
                    let it = &self.model.colocations[id];
                    let other = if it.dependent == clone { it.primary } else { it.dependent };
                    found.extend(self.beyond(leaf, Relation::With, other, it.source));
                }
                _ => {}
            }
        }
        found.extend(self.without_primary(leaf, clone, node)?);
        found.sort();
        found.dedup();
        Some(found)
    }

    /// Location constraints that keep the promoted role off the node.
    fn promoted_elsewhere(&self, leaf: ResourceId, clone: ResourceId, node: NodeId) -> Vec<Obstacle> {
        let against =
            promoted_locations(self.model, leaf, clone, node).filter(|(_, score)| *score < Score::ZERO);
        against
            .filter_map(|(id, _)| guard::ban(self.model, &self.model.locations[id], node))
            .map(here)
            .collect()
    }

    /// The promoted role has to be where something is that is not on this node.
    fn without_primary(
        &mut self,
        leaf: ResourceId,
        clone: ResourceId,
        node: NodeId,
    ) -> Option<Vec<Obstacle>> {
        let mut found = Vec::new();
        for id in scheduler::placement::colocation::this_with(self.model, clone) {
            let it = &self.model.colocations[id];
            if it.dependent_role != Role::Promoted {
                continue;
            }
            let places = nodes_of(self.model, it.primary, Place::Assigned);
            if it.score.is_infinite() && !places.contains(&node) {
                let of_primary = self.beyond(leaf, Relation::With, it.primary, it.source);
                if of_primary.is_empty() {
                    found.push(here(self.tied(clone, it.primary, node, it.source)?));
                }
                found.extend(of_primary);
            }
            let constraint = it.source.and_then(|index| self.constraint(index));
            if let Some(constraint) = constraint.filter(|_| it.score < Score::ZERO && places.contains(&node))
            {
                found.push(here(Cause::Apart {
                    resource: self.name(clone),
                    other: self.name(it.primary),
                    node: self.node_name(node),
                    constraint,
                    promoted: true,
                }));
            }
        }
        Some(found)
    }

    fn tied(&self, clone: ResourceId, other: ResourceId, node: NodeId, source: Option<u32>) -> Option<Cause> {
        let constraint = source.and_then(|index| self.constraint(index))?;
        let (resource, other) = (self.name(clone), self.name(other));
        Some(Cause::Tied { resource, other, node: self.node_name(node), constraint })
    }

    fn no_score(&self, leaf: ResourceId, node: NodeId) -> Cause {
        let data = crate::health::replication::Replication::of_leaf(self.run, leaf);
        if let Some(reported) = data.and_then(|it| it.member(&self.node_name(node))?.unfit.clone()) {
            return reported;
        }
        let score = promotion_score(self.model, leaf, node).map(|(_, score)| score.value());
        let resource = self.model.resources[leaf].configured_id.to_string();
        let attribute = promotion_attribute(self.model, leaf);
        Cause::NoPromotionScore { resource, node: self.node_name(node), attribute, score }
    }
}

/// The node attribute in which the agent says how fit the instance is to be promoted.
fn promotion_attribute(model: &Model, leaf: ResourceId) -> String {
    let it = &model.resources[leaf];
    let name = if it.unique { &*it.id } else { cib::base_name(it.history_name.as_ref().unwrap_or(&it.id)) };
    format!("master-{name}")
}

/// The attribute and its value, if it is set.
pub fn promotion_score(model: &Model, leaf: ResourceId, node: NodeId) -> Option<(String, Score)> {
    let attribute = promotion_attribute(model, leaf);
    let score = scheduler::placement::attribute_for(model, leaf, node, &attribute, false)
        .and_then(|text| Score::parse(text))?;
    Some((attribute, score))
}

/// What location constraints about the promoted role say of the node, for the instance and its clone.
pub fn promoted_locations(
    model: &Model,
    leaf: ResourceId,
    clone: ResourceId,
    node: NodeId,
) -> impl Iterator<Item = (LocationId, Score)> {
    let around = std::iter::successors(Some(leaf), |id| model.resources[*id].parent);
    let owners = around.take_while(move |id| *id != clone).chain([clone]);
    let ids = owners.flat_map(|owner| &model.resources[owner].locations).copied();
    ids.filter(|id| model.locations[*id].role == Role::Promoted).filter_map(move |id| {
        let (_, score) = model.locations[id].nodes.iter().find(|(at, _)| *at == node)?;
        Some((id, *score))
    })
}
