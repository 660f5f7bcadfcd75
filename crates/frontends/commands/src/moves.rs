//! Whether a move would last, for the commands that leave no constraint behind (rule 5d.3).

use change::Configuration;
use change::moves::{Way, Wish, remove};
use view::preview::Trial;

use crate::Problem;
use crate::outlook::Outlook;

/// What the scheduler would make of a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Forecast {
    Lasts,
    /// Something else outweighs its constraint.
    HasNoEffect,
    /// The resource would move again as soon as the constraint is removed.
    IsUndone,
}

/// Whether the resource is where the move wants it.
pub fn is_fulfilled(wish: &Wish, cib: &xml::Document) -> Result<bool, Problem> {
    let (outlook, id) = (Outlook::current(cib)?, &wish.resource);
    let nodes = if wish.promoted { outlook.promoted_on(id) } else { outlook.active_on(id) };
    Ok(!nodes.is_empty() && nodes.contains(&wish.node) == (wish.way == Way::Prefer))
}

/// Plays the move on a copy of the cluster, in place of earlier moves that contradict it, and then removes its constraint.
pub fn forecast(trial: &mut Trial, wish: &Wish) -> Result<Forecast, Problem> {
    let mut step = |edit: &dyn Fn(&mut Configuration)| {
        let mut copy = Configuration::new(trial.document().clone());
        edit(&mut copy);
        trial.replace(copy.document);
        trial.settle();
        is_fulfilled(wish, trial.document())
    };
    if !step(&|copy| wish.write(copy))? {
        return Ok(Forecast::HasNoEffect);
    }
    Ok(if step(&|copy| _ = remove(copy, &wish.id()))? { Forecast::Lasts } else { Forecast::IsUndone })
}
