//! Relations between actions and their effects on states (chapter 3b).
//!
//! Two levels: an ordering *rule* ([`order`](crate::model::book::order)) names sides that may not exist yet; a *relation*
//! ([`relate`](crate::model::book::relate)) connects two actions. Rules become relations in [`apply`], which then lets the states of
//! actions influence each other until nothing changes.
//!
//! The order in which rules are made and actions are visited is observable; nothing here may depend on
//! the iteration order of a map.

pub mod constraints;
mod effects;
mod fencing;
pub mod implicit;
mod interleave;
mod invalid;
pub mod nodes;
mod probes;
mod promotions;
mod proofs;
mod propagate;
pub mod remote;
mod rules;
pub(crate) mod summary;
pub(crate) mod triggers;

use crate::model::{ActionId, Difference, Index, Model, NodeId};

/// What only this stage keeps in the model.
#[derive(Default)]
pub struct Extra {
    /// Counts changes of states, so that summaries of large collectives are made again only after one.
    changes: u64,
    /// Summaries by action and node, with the count of changes they belong to; kept while states propagate.
    summaries: Option<Index<(ActionId, Option<NodeId>), (u64, summary::States)>>,
    /// How many members and instances were looked at for summaries.
    looked_at: usize,
    /// How many members of groups states were carried to.
    pub(crate) members_tried: usize,
    /// Actions whose states never settle, by index: they are blocked and not visited again.
    unsettled: std::collections::BTreeSet<ActionId>,
}

/// Says that the state of some action was changed while states influence each other.
fn state_changed(model: &mut Model<'_>) {
    model.ordering.changes += 1;
}

/// Turns the rules into relations and propagates the states of actions along them (S10, rule 3.22.7).
pub fn apply(model: &mut Model<'_>) {
    rules::relate_all(model);
    let newest_first: Vec<ActionId> = model.actions.ids().rev().collect();
    for action in &newest_first {
        propagate::block_colocated(model, *action);
    }
    probes::order(model);
    model.ordering.summaries = Some(Index::default());
    for action in newest_first {
        propagate::visit(model, action);
    }
    if model.applies(Difference::PromotionLimit) {
        promotions::limit(model);
    }
    model.ordering.summaries = None;
    invalid::disable(model);
    proofs::order(model);
}
