//! Faults as they happen to a world.

use cluster::{AttributeUpdate, CibChange, Edit, Input, Node, Phase, Request, RequestId};

use super::fault::Fault;
use crate::configuration::TICKET;
use crate::demo;
use crate::sabotage::Sabotage;
use crate::world::World;

/// Within so many milliseconds the membership notices that a host does not answer.
const PATIENCE: u64 = 1000;

/// Lets it happen to this host, or be asked for there. False if it changes nothing, so that it counts for nothing.
pub fn strike(fault: &Fault, world: &mut World, name: &str) -> bool {
    let runs = world.host(name).node.is_some();
    match fault {
        Fault::Kill => world.kill(name),
        Fault::Start => {
            let can_start = !runs && world.host(name).powered;
            world.start(name);
            return can_start;
        }
        Fault::Restart => {
            world.kill(name);
            world.start(name);
            return true;
        }
        Fault::RestartOf(names) => {
            names.iter().for_each(|name| world.kill(name));
            names.iter().for_each(|name| world.start(name));
            return !names.is_empty();
        }
        Fault::FenceLag(lag) => {
            world.note("agents", &format!("fences answer after {lag} ms"));
            return std::mem::replace(&mut world.agents.fence_lag, *lag) != *lag;
        }
        Fault::PowerCycle => {
            cycle_power(world, name);
            return true;
        }
        Fault::PowerCycleOf(names) => {
            names.iter().for_each(|name| cycle_power(world, name));
            return !names.is_empty();
        }
        Fault::Outage(names, pause) => {
            for name in names {
                world.power_off(name);
                world.power_on_after(name, *pause);
            }
            return !names.is_empty();
        }
        // somebody has to remember the configuration
        Fault::Disk(_) if !others_stand(world, name) => return false,
        Fault::Disk(damage) => {
            world.power_off(name);
            let is_damaged = world.damage(name, *damage);
            world.note(name, &format!("the disk comes back: {damage:?}"));
            world.power_on_after(name, 2000);
            return is_damaged;
        }
        Fault::Isolate | Fault::Heal | Fault::Split(..) => return change_network(fault, world, name),
        Fault::Break(_) | Fault::BreakAll => return break_services(fault, world, name),
        Fault::Agents { .. } | Fault::FenceDevices { .. } | Fault::Messages { .. } | Fault::DiskFull(_) => {
            return change_surroundings(fault, world, name);
        }
        Fault::Hang => world.freeze(name),
        Fault::GoOn => {
            let hangs = world.bus.frozen.contains(&world.id(name));
            world.thaw(name);
            return hangs;
        }
        Fault::HangFor(time) => {
            world.freeze(name);
            world.run(*time);
            world.thaw(name);
        }
        Fault::Pause(time) => world.pause(name, *time, PATIENCE),
        Fault::Clock(jump) => {
            let id = world.id(name);
            world.hosts.get_mut(&id).into_iter().for_each(|host| host.clock = *jump);
            world.note(name, &format!("the clock jumps: {jump} ms"));
        }
        Fault::DieWithin(points) => world.die_within(name, *points),
        Fault::Crash(pause) => {
            world.crash(name);
            world.run(*pause);
            world.start(name);
        }
        Fault::Blink(time) => {
            world.split(&[&[name]]);
            world.run(*time);
            world.heal();
        }
        Fault::Quirk(quirk) => {
            world.note(name, &format!("agents: {quirk:?}"));
            return world.agents.quirks.insert(world.id(name), *quirk).unwrap_or_default() != *quirk;
        }
        Fault::Upgrade => upgrade(world, name),
        Fault::Remote(remote, fault) => {
            world.watch.changes.is_void |= world.host(name).without_quorum_since.is_some();
            fault.strike(world, remote, name);
            return true;
        }
        // nobody administers a node that has lost its configuration: enough changes would make the empty one win
        _ if world.host(name).node.as_ref().is_some_and(|node| !node.has_resources()) => return false,
        asked => return runs && ask(asked, world, name),
    }
    runs
}

fn upgrade(world: &mut World, name: &str) {
    let id = world.id(name);
    world.note(name, "upgrade");
    world.step(id, Input::Shutdown { escalate: false });
    if world.run_while(30_000, |world| world.host(name).node.is_none()) {
        world.next_release.insert(id);
        world.start(name);
    }
}

/// Whether all other hosts are in the cluster, and have stored a configuration.
fn others_stand(world: &World, name: &str) -> bool {
    let mut others = world.hosts.values().filter(|host| host.name != name);
    others.all(|host| {
        let stands = |node: &Node| node.phase() == Phase::Joined && node.status().view.quorate;
        // one whose own disk was lost may stand alone with nothing
        host.node.as_ref().is_some_and(stands) && host.disk.has_resources()
    })
}

fn cycle_power(world: &mut World, name: &str) {
    world.power_off(name);
    world.power_on(name);
}

fn change_network(fault: &Fault, world: &mut World, name: &str) -> bool {
    let before = world.bus.parts().clone();
    match fault {
        Fault::Isolate => world.split(&[&[name]]),
        Fault::Split(parts, random) => {
            world.note("net", &format!("split {parts:?}"));
            let (time, mut random) = (world.time, random.clone());
            world.bus.split(parts.clone(), time, &mut random);
        }
        _ => world.heal(),
    }
    *world.bus.parts() != before
}

fn break_services(fault: &Fault, world: &mut World, name: &str) -> bool {
    let before = world.host(name).active.len();
    match fault {
        Fault::Break(service) => world.break_resource(name, service),
        _ => world.break_all(name),
    }
    world.host(name).active.len() != before
}

fn change_surroundings(fault: &Fault, world: &mut World, name: &str) -> bool {
    match fault {
        Fault::Agents { hangs, fence_fails, fails } => {
            (world.agents.hangs, world.agents.fence_fails, world.agents.fails) =
                (*hangs, *fence_fails, *fails);
            world.note("agents", &format!("hang {hangs} %, fences fail {fence_fails} %"));
        }
        Fault::FenceDevices { fail } => {
            let before = std::mem::replace(&mut world.agents.fence_fails, *fail);
            world.note("agents", &format!("fences fail {fail} %"));
            return before != *fail;
        }
        Fault::Messages { loss, delay } => {
            (world.bus.loss, world.bus.delay) = (*loss, *delay);
        }
        Fault::DiskFull(full) => {
            world.note(name, if *full { "disk full" } else { "disk has room" });
            let before = world.host(name).disk.is_full;
            world.set_disk_full(name, *full);
            return before != *full;
        }
        _ => {}
    }
    true
}

/// What people ask for. False if there is nothing to be asked.
fn ask(fault: &Fault, world: &mut World, name: &str) -> bool {
    world.watch.changes.is_void |= world.host(name).without_quorum_since.is_some();
    match fault {
        Fault::Standby { on, until_restart } => {
            world.note(name, if *on { "standby" } else { "no standby" });
            let (node, on, until_restart) = (name.to_owned(), *on, *until_restart);
            world.request(name, Request::Standby { node, on, until_restart });
        }
        Fault::Shutdown { escalate } => {
            let id = world.id(name);
            world.note(name, "told to shut down");
            world.step(id, Input::Shutdown { escalate: *escalate });
        }
        Fault::Prefer { host, score } => {
            let xml = format!("<rsc_location id='moved' rsc='site' node='node{host}' score='{score}'/>");
            change(world, name, &format!("<constraints>{xml}</constraints>"));
        }
        Fault::Fence { target, action } => fence(world, name, target, action),
        Fault::Attribute { dampening, value, preference } => {
            let update = AttributeUpdate {
                dampening: Some(*dampening),
                ..AttributeUpdate::set(name, "pingd", &value.to_string())
            };
            world.request(name, Request::UpdateAttribute(update));
            prefer(world, name, &preference.to_string());
        }
        Fault::CleanUp { only_failed } => clean_up(world, name, *only_failed),
        Fault::Maintenance(on) => {
            property(world, name, "maintenance-mode", if *on { "true" } else { "false" })
        }
        Fault::TargetRole(role) => target_role(world, name, role),
        Fault::ConfirmDown => return confirm_down(world, name),
        Fault::Mark => {
            let mark = format!("mark-{}", world.time);
            let xml = format!("<tags><tag id='{mark}'><obj_ref id='site'/></tag></tags>");
            let request = change(world, name, &xml);
            world.watch_change(name, mark, request);
        }
        Fault::Move(host) => {
            let xml =
                format!("<rsc_location id='cli-prefer-site' rsc='site' node='node{host}' score='INFINITY'/>");
            change(world, name, &format!("<constraints>{xml}</constraints>"));
        }
        Fault::Count(times) => (0..*times).for_each(|_| world.count_attribute(name)),
        Fault::MoveDone => end_move(world, name),
        Fault::Wish(wish) => wish.strike(world, name),
        Fault::Ticket(granted) => grant(world, name, *granted),
        _ => return false,
    }
    true
}

pub fn fence(world: &mut World, name: &str, target: &str, action: &str) {
    world.note(name, &format!("asked to fence {target}"));
    world.request(name, Request::Fence(demo::fence(target, action)));
}

/// An administrator who has looked says that a host is off.
fn confirm_down(world: &mut World, name: &str) -> bool {
    let down = world.hosts.values().find(|host| !host.powered && host.returns_at.is_none());
    let Some(target) = down.map(|host| host.name.clone()) else { return false };
    world.note(name, &format!("is told that {target} is off"));
    world.request(name, Request::ConfirmFenced { target });
    true
}

/// The database's agent says how much it wants to be promoted on a node.
pub fn prefer(world: &mut World, name: &str, score: &str) {
    let update = AttributeUpdate::set(name, "master-db", score);
    world.request(name, Request::UpdateAttribute(update));
    world.run(100);
}

/// An administrator changes the configuration somewhere, split or not.
pub fn change(world: &mut World, name: &str, xml: &str) -> RequestId {
    let xml = xml.to_owned();
    let operation = Edit::Modify { scope: None, xpath: None, xml, allow_create: true, score: false };
    world.note(name, "the configuration is changed");
    world.request(name, Request::Change(CibChange { operation, dry_run: false }))
}

pub fn property(world: &mut World, name: &str, property: &str, value: &str) {
    world.note(name, &format!("{property}={value}"));
    let xml = format!(
        "<crm_config><cluster_property_set id='cib-bootstrap-options'>\
         <nvpair id='opt-{property}' name='{property}' value='{value}'/></cluster_property_set></crm_config>"
    );
    change(world, name, &xml);
}

pub fn target_role(world: &mut World, name: &str, role: &str) {
    world.note(name, &format!("site is to be {role}"));
    let xml = format!(
        "<resources><group id='site'><meta_attributes id='site-meta'>\
         <nvpair id='site-role' name='target-role' value='{role}'/></meta_attributes></group></resources>"
    );
    change(world, name, &xml);
}

pub fn end_move(world: &mut World, name: &str) {
    if world.planted == Some(Sabotage::MovesStay) {
        return;
    }
    world.note(name, "the move of site is over");
    let xpath = "//rsc_location[@id='cli-prefer-site']".to_owned();
    let operation = Edit::DeleteXpath { xpath, all: true };
    world.request(name, Request::Change(CibChange { operation, dry_run: false }));
}

pub fn grant(world: &mut World, name: &str, granted: bool) {
    let ticket = TICKET.to_owned();
    let request = world.request(name, Request::Ticket { ticket, granted: Some(granted), standby: None });
    world.watch_ticket(name, granted, request);
}

pub fn clean_up(world: &mut World, name: &str, only_failed: bool) {
    let (resource, node, operation, interval) = (None, None, None, None);
    world.request(name, Request::Cleanup { resource, node, operation, interval, only_failed });
}
