//! Advice that depends on where the scheduler puts the resources.

use std::collections::BTreeSet;

use cib::value::{Role, Score};
use scheduler::model::{Model, NodeId, Resource, ResourceId};

use super::{Advice, Remedy, Topic};

/// More than any usual stickiness, and still no mandatory colocation.
const STRONG_SCORE: &str = "100000";

/// `model` is scheduled.
pub(super) fn advice(model: &Model) -> Vec<Advice> {
    outweighed(model).into_iter().chain(lone_address(model)).collect()
}

/// Where the primitives of a resource will run, or be promoted.
pub(super) fn places(model: &Model, id: ResourceId, promoted: bool) -> BTreeSet<NodeId> {
    let it = &model.resources[id];
    let counts = it.is_primitive()
        && if promoted { it.next_role == Role::Promoted } else { it.next_role > Role::Stopped };
    it.children
        .iter()
        .flat_map(|it| places(model, *it, promoted))
        .chain(it.assigned.filter(|_| counts))
        .collect()
}

fn outweighed(model: &Model) -> Vec<Advice> {
    let is_optional = |score: Score| score > Score::ZERO && !score.is_infinite();
    let wishes = model.colocations.values().filter(|it| {
        it.primary_role == Role::Promoted && is_optional(it.score) && it.node_attribute.is_none()
    });
    let advice = wishes.filter_map(|it| {
        let constraint = model.cib.configuration.constraints.get(it.source? as usize)?.id().to_string();
        let (own, wanted) = (places(model, it.dependent, false), places(model, it.primary, true));
        let [dependent, primary] = [it.dependent, it.primary].map(|it| &*model.resources[it].configured_id);
        let what = format!("{dependent} is not with the promoted instance of {primary}: other scores outweigh the constraint {constraint}");
        let fix = Remedy::Attribute { tag: "rsc_colocation", id: constraint, name: "score", value: STRONG_SCORE.to_owned() };
        (!own.is_empty() && !wanted.is_empty() && own.is_disjoint(&wanted)).then(|| Advice::new(Topic::OutweighedColocation, what, fix).of(dependent))
    });
    advice.collect()
}

/// The usual first mistake: one address and one service, which nothing ties together.
fn lone_address(model: &Model) -> Option<Advice> {
    let is_service =
        |it: &Resource| !it.is_fence_device && !it.is_remote_connection && !it.removed && !it.is_clone();
    let is_alone = |it: &Resource| it.this_with.is_empty() && it.with_this.is_empty();
    let is_address =
        |id: &ResourceId| model.resources[*id].agent().is_some_and(|it| it.kind.starts_with("IPaddr"));
    let alone = model
        .top
        .iter()
        .copied()
        .filter(|it| is_service(&model.resources[*it]) && is_alone(&model.resources[*it]));
    let (addresses, services): (Vec<_>, Vec<_>) =
        alone.filter(|it| !model.resources[*it].children.iter().any(is_address)).partition(is_address);
    let ([address], [service]) = (&addresses[..], &services[..]) else { return None };
    let [own, other] = [address, service].map(|it| places(model, *it, false));
    let [address, service] = [address, service].map(|it| model.resources[*it].configured_id.to_string());
    let what = format!(
        "the address {address} and the service {service} run on different nodes, and nothing ties them together"
    );
    (!own.is_empty() && !other.is_empty() && own.is_disjoint(&other)).then(|| {
        Advice::new(Topic::LoneAddress, what, Remedy::Colocate(address.clone(), service)).of(&address)
    })
}
