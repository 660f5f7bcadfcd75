//! A cluster with nothing to do does nothing.

use crate::world::World;

/// In a settled cluster time changes nothing: no plan, no version of the CIB, no start.
pub fn stays_at_rest(world: &mut World, milliseconds: u64) -> Result<(), String> {
    let state = |world: &World| {
        let versions: Vec<_> = world
            .hosts
            .values()
            .filter_map(|host| host.node.as_ref())
            .map(|node| node.cib_version().0)
            .collect();
        (versions, world.started)
    };
    let before = state(world);
    let happened = world.happened;
    world.run(milliseconds);
    if !world.violations.is_empty() {
        return Err(world.violations.join("; "));
    }
    let news = world.happened - happened;
    if state(world) != before || news > 0 {
        let news = world.events.iter().skip(world.events.len().saturating_sub(news));
        let more = news.take(5).map(|(_, id, event)| format!("node{id} {:?}", event.kind));
        return Err(format!("the settled cluster did something:\n{}", more.collect::<Vec<_>>().join("\n")));
    }
    Ok(())
}
