//! What administrators have set is obeyed once a cluster is at rest: standby, roles, tickets, maintenance.

use cib::config::Constraint;
use cib::value::is_true;
use cluster::{Planner, SchedulerPlanner};

use super::copies::{pairs, primitives};
use super::fixed_point::has_given_up;
use super::promises::is_partly_managed;
use crate::world::World;

/// Looks at a settled cluster in which every daemon runs.
pub fn wishes_are_obeyed(world: &World) -> Result<(), String> {
    let Some(node) = world.hosts.values().find_map(|host| host.node.as_ref()) else { return Ok(()) };
    let cib = node.cib();
    let mut properties = pairs(&cib.configuration.cluster_properties);
    if properties.any(|(name, value)| name == "maintenance-mode" && is_true(Some(value))) {
        return nothing_is_touched(world.clone());
    }
    if is_partly_managed(&cib) || has_given_up(node, &SchedulerPlanner.plan(&cib, world.now(0).local())) {
        return Ok(());
    }
    let lacks_ticket = |id: &str| {
        cib.configuration.constraints.iter().any(|constraint| {
            let Constraint::Ticket(it) = constraint else { return false };
            let is_granted =
                cib.status.tickets.iter().any(|one| one.granted && it.ticket.as_deref() == Some(&one.id));
            it.rsc.as_deref() == Some(id) && it.loss_policy.as_deref() == Some("stop") && !is_granted
        })
    };
    for (_, lineage) in primitives(&cib.configuration) {
        let mut meta = lineage.iter().flat_map(|it| pairs(&it.meta));
        if meta.find(|(name, _)| *name == "target-role").is_some_and(|(_, role)| role == "Stopped") {
            is_inactive(world, &lineage[0].id, "is to be stopped")?;
        }
        if lineage.iter().any(|it| lacks_ticket(&it.id)) {
            is_inactive(world, &lineage[0].id, "has no ticket")?;
        }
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
fn nothing_is_touched(mut world: World) -> Result<(), String> {
    let Some(name) = world.hosts.values().find(|host| !host.active.is_empty()).map(|host| host.name.clone())
    else {
        return Ok(());
    };
    world.break_all(&name);
    let before = world.started;
    world.run(25_000);
    if world.started == before { Ok(()) } else { Err("something is started in maintenance".to_owned()) }
}
