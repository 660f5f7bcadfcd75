//! The services and fence devices, the hosts that constraints leave to each, and what each has to run with.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use change::services::Services;
use cib::value::{Role, Score};
use scheduler::model::{Discovery, Location, Model, NodeId, Resource, ResourceId};
use scheduler::state::{launcher_of_node, parameters};

use crate::why::guard;
use crate::why::run::leaves;

/// The meta attribute that lists the findings which are intended.
pub const ACCEPTED: &str = "accepted-findings";

/// A service or a fence device.
#[derive(Clone, Debug)]
pub struct Subject {
    pub id: String,
    pub instances: Vec<ResourceId>,
    /// The primitive whose agent runs on the host: of a bundle, the container.
    pub checked: ResourceId,
}

/// Services first, each kind by id.
pub fn list(model: &Model) -> Vec<Subject> {
    let mut devices: BTreeMap<&str, Vec<ResourceId>> = BTreeMap::new();
    for (id, it) in
        model.resources.iter().filter(|(_, it)| it.is_fence_device && it.is_primitive() && !it.removed)
    {
        devices.entry(&it.configured_id).or_default().push(id);
    }
    let subject = |(id, instances): (&str, Vec<ResourceId>)| {
        let bundle = model.bundle_of(instances[0]).and_then(|it| model.resources[it].bundle());
        let checked = bundle.and_then(|it| it.replicas.first()).map_or(instances[0], |it| it.container);
        Subject { id: id.to_owned(), instances, checked }
    };
    super::service::instances(model).into_iter().chain(devices).map(subject).collect()
}

/// Such as `ocf:heartbeat:IPaddr2`.
pub fn agent_name(model: &Model, id: ResourceId) -> String {
    let Some(agent) = model.resources[id].agent() else { return String::new() };
    let class = agent.class.to_ascii_lowercase();
    match agent.provider.as_ref().filter(|_| class == "ocf") {
        Some(provider) => format!("{class}:{provider}:{}", agent.kind),
        None => format!("{class}:{}", agent.kind),
    }
}

/// A short digest of the agent and its parameters. A check of another definition is out of date.
pub fn definition(model: &mut Model, id: ResourceId) -> String {
    let (agent, values) = (agent_name(model, id), parameters(model, id, None));
    let public =
        values.iter().filter(|(name, _)| !api::sounds_secret(name)).map(|(name, value)| (&**name, &**value));
    let mut digest = cib::digest::parameters(BTreeMap::from_iter(public.chain([("", &*agent)])));
    digest.truncate(6);
    digest
}

/// Whether an administrator has accepted this finding for the resource, or for its group or clone.
pub fn accepts(model: &Model, id: ResourceId, key: &str) -> bool {
    accepted(model, id).any(|it| it == key)
}

/// The keys of those findings.
pub fn accepted<'m>(model: &'m Model, id: ResourceId) -> impl Iterator<Item = &'m str> {
    ancestry(model, id).filter_map(|it| it.meta.get(ACCEPTED)).flat_map(|list| list.split([' ', ',']))
}

fn ancestry<'m>(model: &'m Model, id: ResourceId) -> impl Iterator<Item = &'m Resource> {
    std::iter::successors(Some(&model.resources[id]), |it| it.parent.map(|it| &model.resources[it]))
}

/// Of a model with its constraints unpacked. Indexes are those of [`list`].
pub struct Subjects {
    pub all: Vec<Subject>,
    hosts: Vec<BTreeSet<NodeId>>,
    lasting: Vec<BTreeSet<NodeId>>,
    /// Those that have to run with each.
    dependents: Vec<BTreeSet<usize>>,
    bound: Vec<Option<NodeId>>,
}

impl Subjects {
    pub fn of(model: &Model) -> Subjects {
        let all = list(model);
        let index = BTreeMap::from_iter(all.iter().enumerate().map(|(at, it)| (&*it.id, at)));
        let (mut dependents, mut in_group) =
            (vec![BTreeSet::new(); all.len()], vec![BTreeSet::new(); all.len()]);
        for (at, subject) in all.iter().enumerate() {
            let colocations = ancestry(model, subject.instances[0])
                .flat_map(|it| &it.this_with)
                .map(|it| &model.colocations[*it]);
            for it in colocations.filter(|it| {
                it.score.is_infinite() && it.node_attribute.is_none() && it.dependent_role != Role::Promoted
            }) {
                let primaries = leaves(model, it.primary)
                    .into_iter()
                    .filter_map(|it| index.get(&*model.resources[it].configured_id));
                for primary in primaries {
                    dependents[*primary].insert(at);
                    in_group[*primary].extend(it.source.is_none().then_some(at));
                }
            }
        }
        let is_bundle_node =
            |node| launcher_of_node(model, node).is_some_and(|it| model.bundle_of(it).is_some());
        let nodes = Vec::from_iter(model.nodes.iter().map(|(id, _)| id).filter(|it| !is_bundle_node(*it)));
        let allowed = |counts: &dyn Fn(&Location) -> bool, edges: &[BTreeSet<usize>]| {
            let mut hosts = Vec::from_iter(all.iter().map(|it| own_hosts(model, it.checked, &nodes, counts)));
            narrow(&mut hosts, edges);
            hosts
        };
        let hosts = allowed(&|_| true, &dependents);
        let lasting = allowed(&|it| guard::is_permanent(model, it), &in_group);
        let named = LazyCell::new(|| Services::of_typed(&model.cib.configuration));
        let only = |(subject, hosts): (&Subject, &BTreeSet<NodeId>)| {
            let is_single = !model.resources[model.top_of(subject.instances[0])].promotable
                && hosts.len() == 1
                && nodes.len() > 1
                // a database cannot fail over without its address
                && !named.find(&subject.id).is_some_and(|it| it.is_database());
            hosts.first().copied().filter(|_| is_single)
        };
        let bound = all.iter().zip(&lasting).map(only).collect();
        Subjects { all, hosts, lasting, dependents, bound }
    }

    /// The nodes that its location constraints allow now, and those of what it has to run with.
    pub fn hosts(&self, index: usize) -> &BTreeSet<NodeId> {
        &self.hosts[index]
    }

    /// The nodes that its permanent constraints allow.
    pub fn lasting_hosts(&self, index: usize) -> &BTreeSet<NodeId> {
        &self.lasting[index]
    }

    /// The only node that its permanent constraints allow, unless it belongs to a replicated database.
    pub fn bound_to(&self, index: usize) -> Option<NodeId> {
        self.bound[index]
    }

    /// These, and all that have to run with one of them.
    pub fn with_dependents(&self, first: impl IntoIterator<Item = usize>) -> BTreeSet<usize> {
        let (mut found, mut open) = (BTreeSet::new(), Vec::from_iter(first));
        while let Some(next) = open.pop() {
            if found.insert(next) {
                open.extend(&self.dependents[next]);
            }
        }
        found
    }
}

/// The cluster nodes that its own permanent constraints allow.
pub(super) fn permanent_hosts(model: &Model, id: ResourceId) -> BTreeSet<NodeId> {
    let members = model.nodes.iter().filter(|(_, it)| !it.is_pacemaker_remote()).map(|(node, _)| node);
    own_hosts(model, id, &Vec::from_iter(members), &|it| guard::is_permanent(model, it))
}

fn own_hosts(
    model: &Model,
    id: ResourceId,
    nodes: &[NodeId],
    counts: &dyn Fn(&Location) -> bool,
) -> BTreeSet<NodeId> {
    let locations = ancestry(model, id).flat_map(|it| &it.locations).map(|it| &model.locations[*it]);
    let mut scores: BTreeMap<NodeId, Score> = BTreeMap::new();
    // where constraints have exclusive discovery, no other constraint can add a node
    let mut exclusive = BTreeSet::new();
    for it in locations.filter(|it| it.role != Role::Promoted) {
        if it.discovery == Discovery::Exclusive {
            exclusive.extend(it.nodes.iter().map(|(node, _)| *node));
        }
        let counts = counts(it);
        for (node, score) in it.nodes.iter().filter(|(_, score)| counts || *score >= Score::ZERO) {
            scores.entry(*node).and_modify(|sum| *sum += *score).or_insert(*score);
        }
    }
    let it = &model.resources[id];
    let launches_guest = model.bundle_of(id).is_none()
        && it.launched.iter().any(|it| model.resources[*it].is_remote_connection);
    let is_exclusive = ancestry(model, id).any(|it| it.exclusive_discovery);
    let is_allowed = |node: &NodeId| match scores.get(node) {
        _ if (it.is_fence_device || launches_guest) && model.nodes[*node].is_pacemaker_remote() => false,
        _ if !exclusive.is_empty() && !exclusive.contains(node) => false,
        Some(score) => *score >= Score::ZERO,
        None => it.allowed.contains(*node) && !is_exclusive,
    };
    nodes.iter().copied().filter(is_allowed).collect()
}

/// Takes from each dependent the nodes that its primaries cannot have.
fn narrow(hosts: &mut [BTreeSet<NodeId>], dependents: &[BTreeSet<usize>]) {
    let mut open = BTreeSet::from_iter(0..hosts.len());
    while let Some(primary) = open.pop_first() {
        for dependent in &dependents[primary] {
            if !hosts[*dependent].is_subset(&hosts[primary]) {
                hosts[*dependent] = &hosts[*dependent] & &hosts[primary];
                open.insert(*dependent);
            }
        }
    }
}
