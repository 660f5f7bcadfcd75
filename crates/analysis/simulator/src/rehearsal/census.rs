//! Finds the resources that have started, stopped or changed role since the last look. In a large cluster they are few.

use super::service::Catalog;
use crate::world::World;

/// What ran on each host, in the order of [`World::services`].
#[derive(Clone, Debug, Default)]
pub(super) struct Census(Vec<Seen>);

#[derive(Clone, Debug, Default)]
struct Seen {
    /// See [`Catalog::reached_as`].
    reached_as: Option<String>,
    active: Vec<String>,
    promoted: Vec<String>,
}

impl Census {
    /// Takes over the world's state, and returns at least the resources that differ.
    pub fn update(&mut self, catalog: &Catalog, world: &World) -> Vec<String> {
        let mut changed = Vec::new();
        self.0.resize_with(world.services().count(), Seen::default);
        for (seen, (host, active, promoted)) in self.0.iter_mut().zip(world.services()) {
            let reached_as = catalog.reached_as(world, host);
            if seen.reached_as.as_deref() != reached_as {
                seen.reached_as = reached_as.map(str::to_owned);
                changed.append(&mut seen.active);
            }
            follow(&mut seen.active, active, &mut changed);
            follow(&mut seen.promoted, promoted, &mut changed);
        }
        changed
    }
}

/// Makes `known` equal to `now`. Hosts append what they start, so whatever stays keeps its order.
fn follow(known: &mut Vec<String>, now: &[String], changed: &mut Vec<String>) {
    let mut rest = now.iter().peekable();
    changed.extend(known.extract_if(.., |old| rest.next_if(|new| **new == *old).is_none()));
    changed.extend(rest.clone().cloned());
    known.extend(rest.cloned());
}
