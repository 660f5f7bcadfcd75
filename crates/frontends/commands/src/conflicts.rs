//! The [conflicts](change::checks::conflicts) of a configuration as warnings, with the agents of this host.

use std::cell::LazyCell;

use change::catalog::Catalog;
use change::checks::conflicts::{Conflict, check};
use change::{Configuration, Review};

use crate::local_agents::LocalAgents;

/// The conflicts of `after` that `before` does not have; without `before`, all.
pub fn warnings(before: Option<&Configuration>, after: &Configuration) -> Vec<String> {
    let agents = LazyCell::new(LocalAgents::default);
    let mut review = Review::new(false).with_agents(|agent| agents.metadata(agent));
    check(before, after, &mut review, Conflict::advisory);
    review.into_notes().iter().map(|note| crate::plain(&note.to_string()).into_owned()).collect()
}

/// Prints the conflicts that a change has caused.
pub(crate) fn warn(before: &Configuration, after: &Configuration) {
    warnings(Some(before), after).iter().for_each(|text| eprintln!("Warning: {text}"));
}
