//! A copy of the cluster in this process: commands that are only tried ask and change that.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::Result;

/// Answers in the node's place whatever reads the CIB or changes anything. The node's state, its agents and its journal
/// are still asked of itself.
pub trait StandIn: Send {
    fn cib(&mut self, query: &api::CibQuery) -> Result<String>;
    fn change_cib(&mut self, change: &api::CibChange) -> Result<api::CibChanged>;
    fn change_attribute(&mut self, change: &api::AttributeChange) -> Result<api::Done>;
    fn operate(&mut self, operation: &api::Operation) -> Result<api::Done>;
    /// Does all that the cluster has to do.
    fn settle(&mut self);
}

static STAND_IN: Mutex<Option<Box<dyn StandIn>>> = Mutex::new(None);

/// From now on no request of this process changes the cluster: all go to `it`.
pub fn stand_in(it: Box<dyn StandIn>) {
    *STAND_IN.lock().unwrap_or_else(PoisonError::into_inner) = Some(it);
}

/// Gives the cluster time to do something; one that stands in for it does all of it at once.
pub fn pause(time: Duration) {
    let settled = ask(|it| {
        it.settle();
        Ok(())
    });
    if settled.is_none() {
        std::thread::sleep(time);
    }
}

/// The answer of the one that stands in, if there is one.
pub(crate) fn ask<T>(question: impl FnOnce(&mut dyn StandIn) -> Result<T>) -> Option<Result<T>> {
    let mut known = STAND_IN.lock().unwrap_or_else(PoisonError::into_inner);
    known.as_mut().map(|it| question(it.as_mut()))
}
