//! Relations between actions, and the rules that will become relations (rules 3.20 and 3.25).

use super::migration;
use crate::model::budget::ELEMENT;
use crate::model::{ActionId, Cause, Model, OrderingRule, Properties, Relation, ResourceId, Side};

/// Records an ordering rule and, right after it, its equivalents for live migration (rules 3.20.1, 3.25.11).
pub fn order(model: &mut Model<'_>, first: Side, then: Side, properties: Properties, cause: Cause) {
    if model.budget.is_spent() {
        return;
    }
    if let Some(resource) = side_resource(model, &then) {
        model.budget.spend(resource, ELEMENT);
    }
    let ends = migration::ends(model, &first, &then);
    model.orderings.push(OrderingRule { first, then, properties, cause });
    if let Some((first, then)) = ends {
        migration::equivalents(model, first, then, cause);
    }
}

/// Relates two actions: `then` after `first`, for the sake of `first`. Returns whether an entry was added: none is for an empty set,
/// for an action with itself, and where an entry with a shared property exists (rule 3.20.3).
pub fn relate(model: &mut Model<'_>, first: ActionId, then: ActionId, properties: Properties) -> bool {
    relate_because(model, first, then, properties, Cause::Action(first))
}

/// [`relate`], for a reason of its own.
pub(crate) fn relate_because(
    model: &mut Model<'_>,
    first: ActionId,
    then: ActionId,
    mut properties: Properties,
    cause: Cause,
) -> bool {
    if properties.is_empty() || first == then || model.budget.is_spent() {
        return false;
    }
    let whole = model.book.amendments.are_whole(model, first, then);
    let known = model.book.between.entry((first, then)).or_default();
    if whole {
        properties = properties.without(*known);
    }
    if properties.is_empty() || known.shares(properties) {
        return false;
    }
    *known |= properties;
    if let Some(resource) = model.actions[then].resource {
        model.budget.spend(resource, ELEMENT);
    }
    model.reasons.relation(first, then, cause);
    model.actions[first].followers.push(Relation::new(then, properties));
    model.actions[then].inputs.push(Relation::new(first, properties));
    true
}

/// The resource that a side belongs to.
pub(crate) fn side_resource(model: &Model<'_>, side: &Side) -> Option<ResourceId> {
    match side {
        Side::Action(action) => model.actions[*action].resource,
        Side::Key { resource, .. } => Some(*resource),
    }
}
