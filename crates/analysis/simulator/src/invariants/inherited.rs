//! Configurations for which Pacemaker's scheduler plans the same needless stops, or leaves the same instances stopped
//! (`docs/configure/clones.md`). Each rule excuses the resources that it names, and those that depend on them.

use std::collections::BTreeSet;

use cib::base_name;
use cib::config::Constraint;
use cib::value::{Score, ScoreText};
use scheduler::Dependencies;
use scheduler::model::{Model, Resource};

use super::is_on_node_in_maintenance;

/// By the ids in the configuration.
pub(super) fn excused(model: &Model<'_>) -> BTreeSet<String> {
    let dependencies = Dependencies::of(model);
    let mut excused = dependencies.dependents(clones_after_bundles(model));
    // its restart is required and blocked, so what is ordered after it restarts in each transition
    for failed in model.resources.values().filter(|it| it.failed && is_on_node_in_maintenance(model, it)) {
        let own = [base_name(&failed.id)];
        excused.extend(&dependencies.dependents(own) - &dependencies.needed(own));
    }
    excused.into_iter().map(str::to_owned).collect()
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
