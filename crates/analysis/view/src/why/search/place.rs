//! Why no node is chosen for a resource: what speaks against each, and which needs the least to be done.

use cib::value::{Role, Score, parse_integer};
use scheduler::model::{Cause as Reason, Change, ColocationId, Model, NodeId, ResourceId};
use scheduler::placement::utilization;
use scheduler::state::{Place, launcher_of_node, nodes_of};

use super::{Search, belongs, here, settings, without_echoes};
use crate::why::cause::{Cause, NodeTrouble, Obstacle, Relation};
use crate::why::{Elsewhere, guard};

impl Search<'_, '_> {
    /// The obstacles on the node that has the least of them.
    pub(super) fn places(&mut self, leaf: ResourceId) -> Vec<Obstacle> {
        let mut all = self.by_effort(leaf).into_iter().map(|(_, found)| found);
        let nearest = all.next().filter(|it| !it.is_empty()).unwrap_or_else(|| self.without_partner(leaf));
        if nearest.is_empty() { all.find(|it| !it.is_empty()).unwrap_or_default() } else { nearest }
    }

    /// What speaks against each node where that can be changed; the one that needs the least comes first.
    fn by_effort(&mut self, leaf: ResourceId) -> Vec<(NodeId, Vec<Obstacle>)> {
        let mut found = Vec::new();
        for index in 0..self.model.node_order.len() {
            let node = self.model.node_order[index];
            found.extend(self.at(leaf, node).map(|obstacles| (node, obstacles)));
        }
        let effort = |found: &[Obstacle]| -> (u32, i32) {
            (found.iter().map(effort).sum(), found.iter().map(shortage).sum())
        };
        found.sort_by_key(|(_, obstacles)| effort(obstacles));
        found
    }

    /// What speaks against the nodes that [`Search::places`] does not speak of, if no node is chosen.
    pub fn elsewhere(&mut self, leaf: ResourceId) -> Vec<Elsewhere> {
        let it = &self.model.resources[leaf];
        let is_open = it.assigned.is_none() && !it.removed && !it.internal;
        if !is_open || !self.hands_off(leaf).is_empty() || self.of_no_instances(leaf).is_some() {
            return Vec::new();
        }
        let mut nodes = self.by_effort(leaf).into_iter();
        let Some((_, nearest)) = nodes.next() else { return Vec::new() };
        // a second instance that is like the first is of no use on a node, and may do harm
        let nodes = nodes.filter(|(_, obstacles)| !obstacles.iter().any(Obstacle::is_surplus));
        // what holds for all nodes was said
        let others = nodes.map(|(node, mut obstacles)| {
            obstacles.retain(|it| !nearest.contains(it));
            Elsewhere { node: self.model.nodes[node].name.to_string(), obstacles }
        });
        others.filter(|it| !it.obstacles.is_empty()).collect()
    }

    /// What speaks against the resource on the node; `None` if nothing can change that.
    fn at(&mut self, leaf: ResourceId, node: NodeId) -> Option<Vec<Obstacle>> {
        if self.run.lost == Some(node) || !self.is_possible(leaf, node) || !self.is_with_partners(leaf, node)
        {
            return None;
        }
        if let Some(clone) = self.occupied(leaf, node) {
            return Some(vec![here(self.full(clone))]);
        }
        let mut found = self.of_node(leaf, node);
        if self.is_circular_guest(node, &found) {
            return None;
        }
        if !found.is_empty() && utilization::is_on(self.model) {
            // placement does not get as far as asking whether there would be room
            let room = self.capacity(leaf, node);
            found.extend(
                matches!(&room, Cause::Capacity { need, offer, .. } if need > offer).then(|| here(room)),
            );
        }
        if !self.model.resources[leaf].allowed.contains(node) {
            found.push(self.not_allowed(leaf, node, false)?);
        }
        let reasons = self.against(leaf, node);
        for reason in if reasons.is_empty() { self.undone(leaf, node) } else { reasons } {
            found.extend(self.explain(leaf, node, reason)?);
        }
        found.sort();
        found.dedup();
        without_echoes(&mut found);
        Some(found)
    }

    /// Whether the node is a guest that cannot start, and for no other reason than what is being explained.
    fn is_circular_guest(&self, node: NodeId, of_node: &[Obstacle]) -> bool {
        launcher_of_node(self.model, node).is_some_and(|it| !super::runs(self.model, it))
            && of_node == [here(Cause::Node { node: self.node_name(node), state: NodeTrouble::Offline })]
    }

    /// What excluded the node in an attempt to keep an instance in place; the scheduler restores the scores after that.
    fn undone(&self, leaf: ResourceId, node: NodeId) -> Vec<Reason> {
        let bans = self.run.contributions_to(leaf, node).filter(|part| {
matches!(part.change, Change::Add(score) | Change::Set(score) if score.is_minus_infinite())
});
        bans.map(|part| part.cause)
            .filter(|it| matches!(it, Reason::Colocation(_) | Reason::Utilization(_)))
            .collect()
    }

    /// The parts of a score that make it negative.
    pub(super) fn against(&self, resource: ResourceId, node: NodeId) -> Vec<Reason> {
        if self.model.resources[resource].allowed.score(node).is_none_or(|score| score >= Score::ZERO) {
            return Vec::new();
        }
        let mut parts: Vec<(Score, Reason)> = Vec::new();
        for part in self.run.contributions_to(resource, node) {
            match part.change {
                Change::Set(score) if score >= Score::ZERO => parts.clear(),
                Change::Add(score) | Change::Set(score) if score < Score::ZERO => {
                    parts.push((score, part.cause))
                }
                Change::Add(_) | Change::Set(_) => {}
            }
        }
        if parts.iter().any(|(score, _)| score.is_minus_infinite()) {
            parts.retain(|(score, _)| score.is_minus_infinite());
        }
        let mut reasons: Vec<Reason> = Vec::new();
        for (_, reason) in parts {
            if !reasons.contains(&reason) {
                reasons.push(reason);
            }
        }
        reasons
    }

    /// What a node's state says: nothing runs there.
    pub(super) fn of_node(&mut self, leaf: ResourceId, node: NodeId) -> Vec<Obstacle> {
        let Some(state) = trouble(self.model, node) else { return Vec::new() };
        let connection = self.model.nodes[node].connection.filter(|_| state != NodeTrouble::Standby);
        let name = self.node_name(node);
        if let Some(connection) = connection {
            let launcher = self.model.resources[connection].launcher.unwrap_or(connection);
            let group = self.model.resources[launcher].parent.filter(|it| {
                self.model.resources[*it].is_group()
                    && nodes_of(self.model, *it, Place::Assigned).contains(&node)
            });
            // later members stray onto the guest when the first has no node
            let first = group.and_then(|it| self.model.resources[it].children.first().copied());
            if first.is_some_and(|it| self.model.resources[it].assigned.is_some()) {
                let resource = self.name(self.model.top_of(launcher));
                return vec![here(Cause::InsideOwnGuest { resource, node: name })];
            }
            let relation = if first.is_some() { Relation::After } else { Relation::Inside };
            let found = self.beyond(leaf, relation, first.unwrap_or(launcher), None);
            if !found.is_empty() {
                return found;
            }
        }
        vec![here(self.run.facts.node_cause(&name, state))]
    }

    /// Whether the resource could be there at all: the inside of a container is for its own bundle, and a remote
    /// node without a connection is only a name.
    fn is_possible(&self, leaf: ResourceId, node: NodeId) -> bool {
        let it = &self.model.nodes[node];
        let bundle = it.connection.and_then(|connection| self.model.bundle_of(connection));
        match bundle {
            Some(bundle) => {
                self.model.bundle_of(leaf) == Some(bundle)
                    && self.model.resources[leaf].parent != Some(bundle)
            }
            None => !it.is_pacemaker_remote() || it.connection.is_some(),
        }
    }

    /// The clone of an instance, if its instances are all alike and another one is on the node.
    pub fn occupied(&self, leaf: ResourceId, node: NodeId) -> Option<ResourceId> {
        let around = std::iter::successors(Some(leaf), |id| self.model.resources[*id].parent);
        let own: Vec<ResourceId> = around.take_while(|id| !self.model.resources[*id].is_clone()).collect();
        let instance = own.last().copied()?;
        let clone =
            self.model.resources[instance].parent.filter(|clone| !self.model.resources[*clone].unique)?;
        let mut others = self.model.resources[clone].children.iter().filter(|other| **other != instance);
        let is_there = |other: &ResourceId| {
            let places = nodes_of(self.model, *other, Place::Assigned);
            places.contains(&node)
                || self.model.resources[*other].blocked
                    && self.model.resources[*other].active_on.contains(&node)
        };
        others.any(is_there).then_some(clone).filter(|clone| self.model.resources[*clone].is_clone())
    }

    /// Whether what the resource has to be with is there, or nowhere yet.
    fn is_with_partners(&self, leaf: ResourceId, node: NodeId) -> bool {
        let together = scheduler::placement::colocation::this_with(self.model, leaf);
        let mut must = together.into_iter().map(|id| &self.model.colocations[id]);
        must.all(|it| {
            let places = nodes_of(self.model, it.primary, Place::Assigned);
            !it.score.is_infinite()
                || it.node_attribute.is_some()
                || it.dependent_role != Role::Unknown
                || places.is_empty()
                || places.contains(&node)
        })
    }

    fn not_allowed(&self, leaf: ResourceId, node: NodeId, exclusive: bool) -> Option<Obstacle> {
        let resource = self.model.resources[self.model.root_of(leaf)].configured_id.to_string();
        // a constraint on a bundle places its containers, not what runs inside them
        let possible =
            self.model.bundle_of(leaf).is_none_or(|bundle| self.model.resources[leaf].parent == Some(bundle));
        possible.then(|| here(Cause::NotAllowed { resource, node: self.node_name(node), exclusive }))
    }

    /// A reason that speaks against the resource on the node, followed to the end.
    fn explain(&mut self, leaf: ResourceId, node: NodeId, reason: Reason) -> Option<Vec<Obstacle>> {
        let one = |cause: Cause| Some(vec![here(cause)]);
        match reason {
            Reason::Location(id) => {
                let ban = self.location(node, id);
                self.behind_rule(leaf, node, &ban).or_else(|| one(ban))
            }
            Reason::Colocation(id) => self.colocation(leaf, node, id),
            Reason::FailureThreshold { resource, node, fail_count } => {
                one(self.threshold(resource, node, fail_count))
            }
            Reason::Failure { resource, node } => one(self.failed(resource, node, false)),
            Reason::Ticket(id) => one(self.ticket(id)),
            Reason::ShutdownLock { resource, node } => one(Cause::Locked {
                resource: self.model.resources[resource].configured_id.to_string(),
                node: self.node_name(node),
            }),
            Reason::ExclusiveDiscovery(_) => self.not_allowed(leaf, node, true).map(|it| vec![it]),
            Reason::Utilization(_) => one(self.capacity(leaf, node)),
            Reason::TargetRole(resource) => {
                Some(self.asked_to_stop(resource).into_iter().map(here).collect())
            }
            Reason::MultiplyActive(resource) => one(self.several_times(resource)),
            Reason::PartOf(whole) => self.part_of(leaf, node, whole),
            Reason::Launcher(resource) => {
                let launcher = self.model.resources[resource].launcher?;
                let found = self.beyond(leaf, Relation::Inside, launcher, None);
                (!found.is_empty()).then_some(found)
            }
            _ => None,
        }
    }

    fn location(&self, node: NodeId, id: scheduler::model::LocationId) -> Cause {
        guard::ban(self.model, &self.model.locations[id], node).unwrap_or_else(|| {
            let attributes = self.model.nodes[node].attributes.keys();
            let attributes = attributes.filter(|name| name.starts_with("#health")).map(|it| it.to_string());
            Cause::Health { node: self.node_name(node), attributes: attributes.collect() }
        })
    }

    /// Who asked for the role Stopped: `target-role`, or what a failure leads to.
    fn asked_to_stop(&self, resource: ResourceId) -> Option<Cause> {
        if scheduler::state::target_role(self.model, resource) == Some(Role::Stopped) {
            let (on, is_default) = settings::holder(self.run, resource, "target-role");
            return Some(Cause::TargetRole { on, role: "Stopped".to_owned(), is_default });
        }
        let remote = self.model.resources[resource].remote_node;
        let leaving = remote.filter(|node| self.model.nodes[*node].attributes.contains_key("shutdown"));
        if let Some(node) = leaving {
            return Some(Cause::Node { node: self.node_name(node), state: NodeTrouble::Leaving });
        }
        let failed = self.model.state.failed.iter().rev().find(|failed| failed.resource == resource)?;
        Some(self.failed(resource, failed.node, false))
    }

    /// An instance of a clone or bundle, or what is inside one.
    fn part_of(&mut self, leaf: ResourceId, node: NodeId, whole: ResourceId) -> Option<Vec<Obstacle>> {
        let model = self.model;
        if whole == leaf || !model.is_ancestor(whole, leaf) || model.resources[whole].is_primitive() {
            // the inside of a container
            let found = self.beyond(leaf, Relation::Inside, whole, None);
            return (!found.is_empty()).then_some(found);
        }
        let mut found = Vec::new();
        for reason in self.against(whole, node) {
            found.extend(self.explain(leaf, node, reason)?);
        }
        if !model.resources[whole].allowed.contains(node) {
            found.push(self.not_allowed(leaf, node, false)?);
        }
        if found.is_empty() && model.nodes[node].is_available() {
            found.push(here(self.full(whole)));
        }
        Some(found)
    }

    fn full(&self, whole: ResourceId) -> Cause {
        let it = &self.model.resources[whole];
        let (setting, value) = match (it.clone_settings(), it.bundle()) {
            (Some(settings), _) => ("clone-node-max", settings.node_max),
            (None, Some(bundle)) => ("replicas-per-host", bundle.replicas_per_host),
            (None, None) => ("clone-node-max", 1),
        };
        let (resource, setting) = (it.configured_id.to_string(), setting.to_owned());
        let unique = (it.unique || it.is_bundle()) && !settings::has_one_port(self.run, &resource);
        Cause::Full { resource, setting, value, unique }
    }

    /// A colocation that speaks against the node.
    fn colocation(&mut self, leaf: ResourceId, node: NodeId, id: ColocationId) -> Option<Vec<Obstacle>> {
        let it = &self.model.colocations[id];
        let (source, together) = (it.source, it.score > Score::ZERO);
        let is_dependent = belongs(self.model, leaf, it.dependent) || it.source.is_none();
        let other = if is_dependent { it.primary } else { it.dependent };
        let places = nodes_of(self.model, other, Place::Assigned);
        if together {
            let found = self.beyond(leaf, Relation::With, other, source);
            return (!found.is_empty()).then_some(found);
        }
        let constraint = source.and_then(|index| self.constraint(index))?;
        places.contains(&node).then(|| {
            vec![here(Cause::Apart {
                resource: self.name(leaf),
                other: self.name(other),
                node: self.node_name(node),
                constraint,
                promoted: false,
            })]
        })
    }

    /// What the resource needs more than the node has left.
    fn capacity(&self, leaf: ResourceId, node: NodeId) -> Cause {
        let free = utilization::capacity(self.model, node);
        let needs = self.needs(leaf).into_iter().map(|(attribute, need)| {
            let offer = free.and_then(|free| free.get(&*attribute)).copied().unwrap_or(0);
            (need.saturating_sub(offer), attribute, need, offer)
        });
        let (_, attribute, need, offer) = needs.max().unwrap_or_default();
        Cause::Capacity { resource: self.name(leaf), node: self.node_name(node), attribute, need, offer }
    }

    /// What the resource needs, with what must go with it and runs nowhere either.
    fn needs(&self, leaf: ResourceId) -> std::collections::BTreeMap<String, i32> {
        let mut sums = std::collections::BTreeMap::new();
        let parent =
            self.model.resources[leaf].parent.filter(|parent| self.model.resources[*parent].is_group());
        let members =
            parent.map_or_else(|| vec![leaf], |parent| self.model.resources[parent].children.clone());
        for member in members.into_iter().filter(|it| self.model.resources[*it].assigned.is_none()) {
            for (name, text) in &self.model.resources[member].utilization {
                let amount = parse_integer(text).unwrap_or(0).clamp(0, i64::from(i32::MAX)) as i32;
                let sum: &mut i32 = sums.entry(name.to_string()).or_default();
                *sum = sum.saturating_add(amount);
            }
        }
        sums
    }
}

/// Why nothing can run on a node (rule 2.4.1).
pub fn trouble(model: &Model, node: NodeId) -> Option<NodeTrouble> {
    let it = &model.nodes[node];
    let states = [
        (it.unclean && it.online, NodeTrouble::Failed),
        (it.unclean, NodeTrouble::Unclean),
        (it.pending, NodeTrouble::Joining),
        (!it.online, NodeTrouble::Offline),
        (it.shutdown, NodeTrouble::Leaving),
        (it.standby_on_fail, NodeTrouble::StandbyOnFail),
        (it.standby, NodeTrouble::Standby),
        (it.maintenance, NodeTrouble::Maintenance),
    ];
    states.into_iter().find(|(holds, _)| *holds).map(|(_, state)| state)
}

/// How much a node has too little.
fn shortage(obstacle: &Obstacle) -> i32 {
    match &obstacle.cause {
        Cause::Capacity { need, offer, .. } => need.saturating_sub(*offer) / 2,
        _ => 0,
    }
}

/// How much it takes to mend something: small for what one command does without side effects.
pub(super) fn effort(obstacle: &Obstacle) -> u32 {
    let own = match &obstacle.cause {
        Cause::Threshold { .. } | Cause::Failed { .. } => 2,
        Cause::Node { state: NodeTrouble::Joining | NodeTrouble::Standby, .. } => 3,
        Cause::Fencing { .. }
        | Cause::FencingLoop { .. }
        | Cause::Node { .. }
        | Cause::AgentMissing { .. }
        | Cause::Locked { .. } => 5,
        Cause::Health { .. } => 6,
        Cause::Banned { promoted: true, .. } => 4,
        Cause::Banned { constraint, .. } if constraint.starts_with("cli-") => 4,
        Cause::Capacity { .. } => 8,
        // who has one on each node that is meant for it misses none
        Cause::Full { unique: false, .. } => 10,
        Cause::Banned { .. } => 12,
        Cause::Apart { .. } | Cause::Tied { .. } | Cause::NotAllowed { .. } => 20,
        Cause::Full { .. } => 50,
        _ => 4,
    };
    own + obstacle.through.len() as u32
}
