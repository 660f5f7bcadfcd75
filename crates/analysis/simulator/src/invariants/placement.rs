//! Everything runs, where and as often as it should, once nothing disturbs the cluster any more.

use crate::world::World;

/// In a settled whole cluster each of these resources is active exactly once, all on the same host.
pub fn group_runs_once(world: &World, resources: &[&str]) -> Result<(), String> {
    let mut place = None;
    for resource in resources {
        let on = world.active_anywhere(resource);
        if on.len() != 1 {
            return Err(format!("{resource} is active on {on:?}"));
        }
        if place.get_or_insert_with(|| on[0].clone()) != &on[0] {
            return Err(format!("{resource} is on {}, not with the others", on[0]));
        }
    }
    Ok(())
}

/// In a settled whole cluster the clone runs on every host.
pub fn runs_everywhere(world: &World, resource: &str) -> Result<(), String> {
    let on = world.active_on(resource);
    if on.len() == world.hosts.len() { Ok(()) } else { Err(format!("{resource} runs only on {on:?}")) }
}

/// In a settled whole cluster the clone runs everywhere and is promoted once.
pub fn promoted_once(world: &World, resource: &str) -> Result<(), String> {
    let running = world.active_on(resource).len();
    let promoted: Vec<&str> = (world.hosts.values())
        .filter(|host| host.promoted.iter().any(|one| one == resource))
        .map(|host| host.name.as_str())
        .collect();
    if running == world.hosts.len() && promoted.len() == 1 {
        return Ok(());
    }
    Err(format!("{resource} runs on {running} nodes and is promoted on {promoted:?}"))
}
