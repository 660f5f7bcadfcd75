//! What comes of doing what the causes say: done on a copy of the CIB, and planned again.

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::Clock;
use cib::value::Role;
use scheduler::state::resource_by_id;

use super::run::{Run, planned};
use super::search::shortfall;
use super::{Cause, Facts, Obstacle, Remedy, ResourceWhy, Shortfall};

/// The state after the obstacles are gone.
#[derive(Clone, Debug, PartialEq)]
pub struct Prospect {
    /// What showed only after the first obstacles were gone, in the order in which to mend it.
    pub more: Vec<Obstacle>,
    /// Where the resource will be, and in which role; none if another one gets the place.
    pub planned_on: Option<String>,
    pub role: Role,
}

/// So many rounds of obstacles one behind the other are the most.
const ROUNDS: usize = 16;

/// Mends what keeps the resources `ids` from being as wished, and what shows after that, until fewer of them fall
/// short or the cluster does the rest by itself; `None` if nothing comes of it.
pub fn prospect(cib: &Cib, now: Clock, ids: &BTreeSet<String>, first: &[Obstacle]) -> Option<Prospect> {
    let facts = Facts::default();
    let mut changed = cib.clone();
    let mut open = first.to_vec();
    let mut more: Vec<Obstacle> = Vec::new();
    for _ in 0..ROUNDS {
        if open.is_empty() || open.iter().any(is_awaited) {
            return None;
        }
        open.iter().for_each(|it| _ = it.cause.remedy().apply(&mut changed));
        let run = Run::new(&changed, now, &facts);
        if let Some(better) = ids.iter().find(|id| !falls_short(&run, id)) {
            return Some(reached(&run, better, more));
        }
        let id = ids.first()?;
        // what a node has more of may go to another resource that waits for the same
        let shared = open.iter().any(|it| matches!(it.cause, Cause::Capacity { .. }));
        if shared && how_many(&run) < how_many(&Run::new(cib, now, &facts)) {
            return Some(Prospect { planned_on: None, ..reached(&run, id, more) });
        }
        let next = resource_by_id(&run.model, id).map(|id| run.obstacles(id)).unwrap_or_default();
        if next == open && !shared {
            return None;
        }
        more.extend(next.iter().cloned());
        if next.iter().any(is_awaited) {
            return Some(reached(&run, id, more));
        }
        open = next;
    }
    None
}

/// Whether the cluster will do it by itself.
fn is_awaited(it: &Obstacle) -> bool {
    it.cause.remedy() == Remedy::Wait
}

fn falls_short(run: &Run<'_>, id: &str) -> bool {
    resource_by_id(&run.model, id).is_some_and(|id| run.falls_short(id))
}

/// How many primitives have no place.
fn how_many(run: &Run<'_>) -> usize {
    let primitives = run.model.resources.iter().filter(|(_, it)| it.is_primitive());
    primitives.filter(|(id, _)| shortfall(&run.model, *id) == Some(Shortfall::Stopped)).count()
}

fn reached(run: &Run<'_>, id: &str, more: Vec<Obstacle>) -> Prospect {
    let found = resource_by_id(&run.model, id);
    let node = found.and_then(|id| planned(&run.model, id));
    Prospect {
        more,
        planned_on: node.map(|node| run.model.nodes[node].name.to_string()),
        role: found.map(|id| run.model.resources[id].next_role).unwrap_or_default(),
    }
}

/// Prospects by obstacles: instances of one clone mostly share them.
#[derive(Default)]
pub(super) struct Tried {
    known: BTreeMap<Vec<Obstacle>, Option<Prospect>>,
}

impl Tried {
    pub fn of(&mut self, run: &Run<'_>, part: &ResourceWhy) -> Option<Prospect> {
        part.shortfall?;
        let ids = BTreeSet::from([part.id.clone()]);
        let try_it = || {
            // no outcome is promised for forcing a safeguard away
            let is_safeguard = |it: &Obstacle| it.cause.has_explanation();
            if part.obstacles.iter().any(is_safeguard) {
                return None;
            }
            let mut found = prospect(run.cib, run.now, &ids, &part.obstacles)?;
            if let Some(first) = found.more.iter().position(is_safeguard) {
                found.more.truncate(first + 1);
                (found.planned_on, found.role) = (None, part.next_role);
            }
            Some(found)
        };
        self.known.entry(part.obstacles.clone()).or_insert_with(try_it).clone()
    }
}
