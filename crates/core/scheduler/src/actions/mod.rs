//! Which actions exist, when each is created, what state it starts in (chapter 3a).
//!
//! Actions stand in the plan's [book](crate::model::book). Their numbers order the graph, so nothing here may create them in
//! another order than chapter 3 says.

mod collective;
mod history;
mod migrate;
pub mod notify;
mod primitive;
pub(crate) mod probe;
mod recurring;
pub mod summary;
mod unfencing;

use crate::model::{ActionId, Index, Model, ResourceId};

#[cfg(test)]
mod tests;

pub use probe::may_be_discovered;

/// What only this stage keeps in the model.
#[derive(Default)]
pub struct Extra {
    /// Pseudo-actions around changes of clones that notify.
    announcements: Index<ResourceId, notify::Announcements>,
    /// By top-level resource, the probes that its promotions wait for.
    probes_before_promotion: Index<ResourceId, Vec<crate::model::ActionId>>,
    /// What the plan means for people, once it is made.
    pub summary: summary::Summary,
}

/// Actions that follow from differences between history and configuration (S5).
pub fn check_history(model: &mut Model<'_>) {
    history::check(model);
}

/// What it takes to get every resource to its next role and place (S7).
pub fn create(model: &mut Model<'_>) {
    history::check_postponed(model);
    probe::schedule(model);
    history::forget_removed(model);
    for index in 0..model.top.len() {
        collective::create(model, model.top[index]);
    }
}

/// Takes down what the plan means, once all states of actions are final (S11).
pub fn summarize(model: &mut Model<'_>) {
    model.actions_extra.summary = summary::collect(model);
}

/// Takes down the fencing of a plan that does nothing else.
pub(crate) fn summarize_fencing(model: &mut Model<'_>) {
    model.actions_extra.summary = summary::of_fencing(model);
}

/// Actions of the graph, by number, were taken out of it: they will not be run, and what the plan means is
/// taken down anew.
pub(crate) fn take_back(model: &mut Model<'_>, numbers: impl Iterator<Item = u32>) {
    for action in numbers.filter_map(ActionId::from_number) {
        model.actions[action].runnable = false;
        model.actions[action].in_graph = false;
    }
    let mut summary = summary::collect(model);
    summary.nodes.retain(|change| model.actions[change.action].in_graph);
    model.actions_extra.summary = summary;
}
