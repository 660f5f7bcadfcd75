//! Node attributes that agents set. Simulated agents set none, so they come from the real status.

use std::collections::{BTreeMap, BTreeSet};

use cib::client_link::{LINK_PREFIX, is_connectivity_agent};
use cib::value::{HealthScores, Score, parse_score};
use cluster::{AttributeUpdate, Phase, Request};
use scheduler::model::Model;
use xml::Document;

use super::Rehearsal;
use super::input::elements;
use crate::invariants::copies::pairs;
use crate::world::{Host, World};

/// For an instance whose agent has not set one.
pub(super) const ASSUMED_SCORE: &str = "5";

pub(super) fn score_name(resource: &str) -> String {
    format!("master-{resource}")
}

pub(super) fn is_score(name: &str) -> bool {
    name.starts_with("master-")
}

/// Values by node and name.
type Values = BTreeMap<String, BTreeMap<String, String>>;

/// The transient attributes and the promotion scores of the nodes that are up.
fn values(model: &Model<'_>) -> Values {
    let mut all = Values::new();
    for node in model.nodes.values().filter(|node| node.online) {
        let transient =
            model.cib.status.node(&node.id).into_iter().flat_map(|it| pairs(&it.transient_attributes));
        let scores =
            node.attributes.iter().map(|(name, value)| (&**name, &**value)).filter(|it| is_score(it.0));
        let values = transient.chain(scores).chain(node.standby_on_fail.then_some(("standby", "on")));
        let values = values.filter(|(name, _)| !matches!(*name, "shutdown" | "terminate" | "#feature-set"));
        all.insert(node.name.to_string(), values.map(|(name, value)| (name.into(), value.into())).collect());
    }
    all
}

pub(super) fn present(model: &Model<'_>) -> Vec<AttributeUpdate> {
    // only the history, which is not copied, says that these do not count
    let ignored = Vec::from_iter(model.resources.values().filter(|it| it.failure_ignored));
    let counts =
        |update: &AttributeUpdate| !ignored.iter().any(|it| is_fail_count(&update.name, &it.configured_id));
    values(model).iter().flat_map(|(node, values)| updates(node, values)).filter(counts).collect()
}

pub(super) fn is_fail_count(name: &str, resource: &str) -> bool {
    name.strip_prefix("fail-count-").and_then(|it| it.split(['#', ':']).next()) == Some(resource)
}

fn updates<'a>(
    node: &'a str,
    values: &'a BTreeMap<String, String>,
) -> impl Iterator<Item = AttributeUpdate> + 'a {
    values.iter().map(|(name, value)| AttributeUpdate::set(node, name, value))
}

/// The node attributes that rules test, apart from the built-in ones.
pub(super) fn in_rules(document: &Document) -> BTreeSet<String> {
    let names =
        elements(document, "expression").into_iter().filter_map(|it| document.attribute(it, "attribute"));
    names.filter(|name| !name.starts_with('#')).map(str::to_owned).collect()
}

#[derive(Debug)]
pub(super) struct AgentValues {
    /// What a node gets after a restart. A former primary comes back with a replica's score.
    after_restart: Values,
    /// Attributes in rules that may follow a service to another node, unlike a measurement of connectivity.
    movable: BTreeSet<String>,
}

impl AgentValues {
    pub fn of(model: &mut Model<'_>, document: &Document) -> AgentValues {
        const LOST: [&str; 6] =
            ["fail-count-", "last-failure-", "#node-unfenced", "#digests-", "standby", "maintenance"];
        let present = values(model);
        let score = |text: &str| parse_score(text, &HealthScores::default()).unwrap_or_default();
        let mut after_restart = present.clone();
        for values in after_restart.values_mut() {
            values.retain(|name, _| !LOST.iter().any(|lost| name.starts_with(lost)));
            for (name, value) in values.iter_mut().filter(|(name, _)| is_score(name)) {
                let others =
                    present.values().filter_map(|it| it.get(name)).filter(|it| score(it) > Score::ZERO);
                *value = others.chain([&*value]).min_by_key(|it| score(it)).cloned().unwrap_or_default();
            }
        }
        let mut movable = in_rules(document);
        movable.retain(|name| !is_score(name) && name != "pingd" && !name.starts_with("ethmonitor"));
        movable.retain(|name| !name.starts_with(LINK_PREFIX));
        for id in model.resources.ids() {
            if model.resources[id].agent().is_some_and(|it| is_connectivity_agent(&it.kind)) {
                movable.remove(scheduler::state::parameters(model, id, None).get("name").map_or("", |it| it));
            }
        }
        AgentValues { after_restart, movable }
    }
}

/// Each host with a number that changes when it loses its attributes, and whether it is at work.
fn all_lives(world: &World) -> impl Iterator<Item = (&String, u64, bool)> {
    let has_joined = |it: &Host| it.node.as_ref().is_some_and(|it| it.phase() == Phase::Joined);
    let nodes = world.hosts.values().map(move |it| (&it.name, u64::from(it.runs), has_joined(it)));
    nodes.chain(world.remotes.iter().map(|(name, it)| (name, it.off_at.unwrap_or(0), !it.active.is_empty())))
}

/// Of the hosts that are at work.
fn lives(world: &World) -> impl Iterator<Item = (&String, u64)> {
    all_lives(world).filter_map(|(host, life, is_at_work)| is_at_work.then_some((host, life)))
}

/// After staging, every host has its attributes, even if it is in a join round.
pub(super) fn first_lives(world: &World) -> BTreeMap<String, u64> {
    all_lives(world).map(|(host, life, _)| (host.clone(), life)).collect()
}

impl Rehearsal {
    /// Agents set their attributes again on hosts that have come back.
    pub(super) fn restore_attributes(&mut self) {
        let mut due = Vec::new();
        for (host, life) in lives(&self.world) {
            if self.lives.get(host) != Some(&life) {
                self.lives.insert(host.clone(), life);
                due.extend(
                    self.base.values.after_restart.get(host).into_iter().flat_map(|it| updates(host, it)),
                );
            }
        }
        self.set_attributes(due);
    }

    pub(super) fn set_attributes(&mut self, updates: Vec<AttributeUpdate>) {
        for update in updates {
            let Some(contact) = self.contact().map(|host| host.name.clone()) else { return };
            self.world.request(&contact, Request::UpdateAttribute(update));
        }
    }

    /// What agents might set in reaction to a failure: missing promotion scores, and the values of the hosts that are gone.
    pub(super) fn possible_reactions(&self) -> Vec<AttributeUpdate> {
        let AgentValues { after_restart, movable } = &self.base.values;
        let is_there = |host: &String| lives(&self.world).any(|(name, _)| name == host);
        let (there, gone): (Vec<_>, Vec<_>) = after_restart.iter().partition(|(host, _)| is_there(host));
        let promoted = self.base.catalog.parts.iter().filter(|(_, part)| part.is_promoted());
        let scores: Vec<String> = promoted.map(|(id, _)| score_name(id)).collect();
        let mut found = Vec::new();
        for (host, own) in there {
            let missing = scores.iter().filter(|name| !own.keys().any(|it| cib::base_name(it) == *name));
            found.extend(missing.map(|name| AttributeUpdate::set(host, name, ASSUMED_SCORE)));
            let moved = gone.iter().flat_map(|(_, values)| *values);
            let moved =
                moved.filter(|(name, value)| movable.contains(*name) && own.get(*name) != Some(*value));
            found.extend(moved.map(|(name, value)| AttributeUpdate::set(host, name, value)));
        }
        found
    }
}
