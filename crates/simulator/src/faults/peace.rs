//! The end of all faults.

use super::RemoteFault;
use super::strike::{clean_up, end_move, grant, property, target_role};
use crate::remote::RemoteHost;
use crate::world::{Host, World};
use cluster::Request;

/// The longest interval of a monitor, and the time limit of one.
const LAST_CONSEQUENCES: u64 = 32_000;

/// Agents work, clocks are right, the network is whole, disks have room, and every daemon runs.
pub fn bring_back(world: &mut World, names: &[String]) {
    (world.agents.hangs, world.agents.fence_fails, world.agents.fails) = (0, 0, 0);
    world.agents.quirks.clear();
    world.dies_at = None;
    world.boots_reveal_losses = true;
    world.hosts.values_mut().for_each(|host| host.clock = 0);
    world.heal();
    world.note("peace", "no more faults");
    keep_up(world, names);
    // what nobody has noticed yet has its consequences: a check that hangs, a disk that was full
    world.run(LAST_CONSEQUENCES);
    keep_up(world, names);
}

/// Starts every daemon until all run and nothing is under way: hosts that are being fenced still go down.
fn keep_up(world: &mut World, names: &[String]) {
    for _ in 0..40 {
        for name in names {
            world.thaw(name);
            world.set_disk_full(name, false);
            let host = world.host(name);
            if host.returns_at.is_none() && host.node.is_none() {
                world.power_on(name);
                world.start(name);
            }
        }
        for remote in remotes(world) {
            RemoteFault::Repair.strike(world, &remote, "");
        }
        if super::run_to_rest(world, 30_000, is_whole) || !world.violations.is_empty() {
            return;
        }
    }
}

fn remotes(world: &World) -> Vec<String> {
    world.remotes.keys().cloned().collect()
}

fn is_whole(world: &World) -> bool {
    let is_up = |host: &Host| host.node.is_some() && !host.is_fencing();
    let is_there = |host: &RemoteHost| host.is_listening() || host.is_guest();
    world.hosts.values().all(is_up) && world.remotes.values().all(is_there) && world.is_settled()
}

/// Takes back what people have set: everything may run everywhere, and failures are forgotten.
pub fn lift_wishes(world: &mut World, names: &[String]) {
    let Some(first) = names.first() else { return };
    let cib = world.host(first).node.as_ref().map(cluster::Node::cib_text).unwrap_or_default();
    let mentions = |what: &str| cib.contains(what);
    if mentions("name=\"standby\"") {
        for remote in remotes(world) {
            RemoteFault::Standby(false).strike(world, &remote, first);
        }
        for name in names {
            for until_restart in [true, false] {
                world.request(name, Request::Standby { node: name.clone(), on: false, until_restart });
            }
        }
    }
    if mentions("id=\"cli-prefer-site\"") {
        end_move(world, first);
    }
    if mentions("value=\"Stopped\"") {
        target_role(world, first, "Started");
    }
    if mentions("id=\"wish-") {
        super::wish::lift(world, first);
        // what failed while it was not managed has its consequences now
        world.run(LAST_CONSEQUENCES);
        keep_up(world, names);
    }
    if mentions("<rsc_ticket ") && !mentions("granted=\"true\"") {
        grant(world, first, true);
    }
    if mentions("name=\"maintenance-mode\" value=\"true\"") {
        property(world, first, "maintenance-mode", "false");
        // what failed meanwhile has its consequences now
        world.run(1000);
        keep_up(world, names);
    }
    clean_up(world, first, true);
    world.run(1000);
}
