//! What administrators have set is obeyed once a cluster is at rest: standby, roles, tickets, maintenance.

use cib::value::is_true;
use cluster::{Planner, SchedulerPlanner};

use super::fixed_point::has_given_up;
use crate::configuration::TICKETED;
use crate::demo;
use crate::world::World;

/// Looks at a settled cluster in which every daemon runs. `services`: what runs on one host at most.
pub fn wishes_are_obeyed(world: &mut World) -> Result<(), String> {
    let Some(node) = world.hosts.values().find_map(|host| host.node.as_ref()) else { return Ok(()) };
    let cib = node.cib();
    let properties = cib.configuration.cluster_properties.iter().flat_map(|block| &block.pairs);
    if properties.rev().any(|pair| *pair.name == *"maintenance-mode" && is_true(Some(&pair.value))) {
        return nothing_is_touched(world);
    }
    if has_unmanaged(&cib) || has_given_up(node, &SchedulerPlanner.plan(&cib, world.now(0).local())) {
        return Ok(());
    }
    let site = cib.configuration.resources.iter().find(|resource| *resource.id == *"site");
    let mut roles = site.into_iter().flat_map(|site| &site.meta).flat_map(|block| &block.pairs);
    if roles.any(|pair| *pair.name == *"target-role" && *pair.value == *"Stopped") {
        demo::RESOURCES.iter().try_for_each(|service| is_inactive(world, service, "is to be stopped"))?;
    }
    if cib.status.tickets.iter().any(|ticket| !ticket.granted) {
        is_inactive(world, TICKETED, "has no ticket")?;
    }
    for host in world.hosts.values() {
        let permanent = cib.configuration.nodes.iter().filter(|node| *node.id == *host.id.to_string());
        let transient = cib.status.nodes.iter().filter(|state| *state.id == *host.id.to_string());
        let blocks = permanent.flat_map(|node| &node.instance_attributes);
        let blocks = blocks.chain(transient.flat_map(|state| &state.transient_attributes));
        let mut pairs = blocks.flat_map(|block| &block.pairs);
        let is_standby = pairs.any(|pair| *pair.name == *"standby" && is_true(Some(&pair.value)));
        if is_standby && !host.active.is_empty() {
            return Err(format!("{} is in standby, and has {:?}", host.name, host.active));
        }
    }
    Ok(())
}

pub(super) fn has_unmanaged(cib: &cib::Cib) -> bool {
    let mut meta = cib.configuration.resources.iter().flat_map(|it| &it.meta).flat_map(|block| &block.pairs);
    meta.any(|pair| *pair.name == *"is-managed" && !is_true(Some(&pair.value)))
}

fn is_inactive(world: &World, service: &str, why: &str) -> Result<(), String> {
    let on = world.active_on(service);
    if on.is_empty() { Ok(()) } else { Err(format!("{service} {why}, and runs on {on:?}")) }
}

/// In maintenance a failure has no consequences.
fn nothing_is_touched(world: &mut World) -> Result<(), String> {
    let Some(name) = world.active_on("WEB").first().cloned() else { return Ok(()) };
    world.break_resource(&name, "WEB");
    let before = world.started;
    world.run(25_000);
    if world.started == before { Ok(()) } else { Err("something is started in maintenance".to_owned()) }
}
