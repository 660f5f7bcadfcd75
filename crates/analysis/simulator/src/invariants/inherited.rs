//! Configurations for which Pacemaker's scheduler plans the same needless stops, or leaves the same instances stopped
//! (`docs/configure/clones.md`). Each rule excuses the resources that it names, and those that depend on them.

use std::collections::BTreeSet;

use cib::base_name;
use cib::config::Constraint;
use cib::value::{Score, ScoreText};
use scheduler::Dependencies;
use scheduler::model::{Model, Resource};

use super::{is_on_node_in_maintenance, plan};
use crate::world::World;

/// By the ids in the configuration.
pub(super) fn excused(model: &Model<'_>) -> BTreeSet<String> {
    let dependencies = Dependencies::of(model);
    let mut excused = dependencies.dependents(clones_after_bundles(model));
    excused.extend(members_with_other_attribute_target(model));
    // its restart is required and blocked, so what is ordered after it restarts in each transition
    for failed in failed_in_maintenance(model) {
        let own = [base_name(&failed.id)];
        excused.extend(&dependencies.dependents(own) - &dependencies.needed(own));
    }
    // the same for a container that is also found on such a node, and for what runs in it
    let is_doubled = |it: &&Resource| it.active_on.len() > 1 && is_on_node_in_maintenance(model, it);
    for (id, doubled) in model.resources.iter().filter(|(_, it)| it.is_primitive() && is_doubled(it)) {
        if model.resources[model.top_of(id)].is_bundle() {
            excused.extend(dependencies.dependents([base_name(&doubled.id)]));
        }
    }
    excused.into_iter().map(str::to_owned).collect()
}

fn failed_in_maintenance<'a>(model: &'a Model<'_>) -> impl Iterator<Item = &'a Resource> {
    model.resources.values().filter(|it| it.failed && is_on_node_in_maintenance(model, it))
}

/// Whether such a failure has restarted a resource many times. A bundle goes on without end, since each connection brings a new
/// transition.
pub(crate) fn loops_for_failure_in_maintenance(world: &World) -> bool {
    let Some((node, causes)) = world.quorate_node().zip(world.watch.causes.as_ref()) else { return false };
    causes.stopped_in_a_loop().is_some_and(|resource| {
        let cib = node.cib();
        let model = plan(world, &cib).model;
        failed_in_maintenance(&model).next().is_some() && excused(&model).contains(base_name(resource))
    })
}

/// The members of a group that cannot follow their predecessor onto a guest, because only one of the two compares its host.
fn members_with_other_attribute_target<'a>(model: &'a Model<'_>) -> impl Iterator<Item = &'a str> {
    let reads_host = |it| scheduler::placement::reads_host_attributes(model, it);
    model.colocations.values().filter(|it| it.source.is_none()).filter_map(move |it| {
        let (member, before) = (&model.resources[it.dependent], &model.resources[it.primary]);
        let is_on_guest = before.active_on.iter().any(|node| model.nodes[*node].is_guest());
        let is_member = member.parent.is_some_and(|it| model.resources[it].is_group());
        (is_member && is_on_guest && reads_host(it.dependent) != reads_host(it.primary))
            .then_some(&*member.configured_id)
    })
}

/// The interleaved clones that are ordered after a bundle, and not bound to its nodes.
fn clones_after_bundles<'a>(model: &'a Model<'_>) -> impl Iterator<Item = &'a str> {
    let named = |id: &str| model.resources.values().find(|it| *it.id == *id);
    let constraints = &model.cib.configuration.constraints;
    constraints.iter().filter_map(move |constraint| {
        let Constraint::Order(order) = constraint else { return None };
        let (first, then) = (order.first.as_deref()?, order.then.as_deref()?);
        let is_bound = constraints.iter().any(|it| {
            matches!(it, Constraint::Colocation(it) if it.rsc.as_deref() == Some(then) && it.with_rsc.as_deref() == Some(first)
                && it.score == Some(ScoreText::Number(Score::INFINITY)))
        });
        let is_interleaved = |it: &Resource| it.clone_settings().is_some_and(|it| it.interleave);
        (named(first)?.is_bundle() && is_interleaved(named(then)?) && !is_bound).then_some(then)
    })
}
