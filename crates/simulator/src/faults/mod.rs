//! Random runs: a cluster and faults from a seed, then peace, and what must hold at the end.

mod fault;
mod peace;
mod plan;
mod remote;
mod strike;
mod wish;

pub use fault::{Edition, Fault};
pub(crate) use plan::shrink;
pub use plan::{Plan, Step, Surroundings};
pub use remote::RemoteFault;
pub use wish::Wish;

use crate::configuration::Configuration;
use crate::demo;
use crate::invariants::{
    attributes_converge, changes_are_kept, group_runs_once, is_at_fixed_point, promoted_once,
    quorum_is_shown, replicas_agree, runs_everywhere, stays_at_rest, ticket_stays_revoked, wishes_are_obeyed,
};
use crate::world::{AgentRules, MakePlanner, World};

/// Runs a cluster through the faults of a seed. The error is what was broken, with the timeline of the run: it is run a second
/// time for that, since nearly all runs end well.
pub fn run(seed: u64, plan: &Plan, planner: MakePlanner) -> Result<World, String> {
    let problem = match verdict(seed, plan, planner) {
        Ok(world) => return Ok(world),
        Err(problem) => problem,
    };
    let mut world = World::new(plan.hosts, seed, planner);
    let again = disturb(&mut world, plan).err().unwrap_or_else(|| format!("only the first time: {problem}"));
    let node = world.hosts.values().find_map(|host| host.node.as_ref());
    let cib = node.map(cluster::Node::cib_text).unwrap_or_default();
    let timeline = world.timeline_text();
    Err(format!("seed {seed}: {again}\n\ntimeline of seed {seed}:\n{timeline}\n\nthe CIB then:\n{cib}"))
}

/// The same without a timeline.
pub fn verdict(seed: u64, plan: &Plan, planner: MakePlanner) -> Result<World, String> {
    let mut world = World::new(plan.hosts, seed, planner);
    world.is_silent = true;
    disturb(&mut world, plan).map(|()| world)
}

fn disturb(world: &mut World, plan: &Plan) -> Result<(), String> {
    surround(world, plan);
    let names: Vec<String> = world.hosts.values().map(|host| host.name.clone()).collect();
    for (name, pause) in names.iter().zip(&plan.starts) {
        world.start(name);
        world.run(*pause);
    }
    settle(world, 120_000)?;
    world.request("node1", demo::load(&plan.configuration.text));
    strike::prefer(world, "node1", "10");
    strike::grant(world, "node1", true);
    settle(world, 120_000)?;
    keeps_promises(world, &plan.configuration)?;
    for step in &plan.steps {
        let events = world.happened;
        let has_struck = strike::strike(&step.fault, world, &step.host);
        world.run(step.pause);
        world.faults += usize::from(has_struck && world.happened > events);
        world.settle_changes();
        world.settle_ticket();
        check(world)?;
    }
    peace::bring_back(world, &names);
    settle(world, 1_800_000)?;
    is_at_fixed_point(world)?;
    attributes_converge(world)?;
    wishes_are_obeyed(world)?;
    peace::lift_wishes(world, &names);
    settle(world, 1_800_000)?;
    strike::prefer(world, "node1", "10");
    settle(world, 120_000)?;
    keeps_promises(world, &plan.configuration)?;
    changes_are_kept(world)?;
    stays_at_rest(world, 200_000)
}

fn surround(world: &mut World, plan: &Plan) {
    let Surroundings { reboot_after, losses_noticed_after, delay, fence_lag, longest_agent } =
        plan.surroundings;
    world.reboot_after = Some(reboot_after);
    world.losses_noticed_after = losses_noticed_after;
    world.bus.delay = delay;
    world.rings_stand_still = plan.rings_stand_still;
    world.bus.two_node = plan.configuration.two_node;
    world.agents = AgentRules { longest: longest_agent, fence_lag, ..AgentRules::default() };
    world.agents.supplies = plan.configuration.supplies.iter().map(ToString::to_string).collect();
    world.watch = plan.configuration.watch();
    world.watch.replays = plan.is_replayed.then(Default::default);
    world.level = plan.level;
    world.planted = plan.planted;
    for remote in &plan.configuration.remotes {
        match remote.launcher {
            Some(launcher) => world.add_guest(remote.name, launcher),
            None => world.add_remote(remote.name),
        }
    }
}

/// Everything runs where it should, in a settled whole cluster.
fn keeps_promises(world: &World, configuration: &Configuration) -> Result<(), String> {
    configuration.together.iter().try_for_each(|resources| group_runs_once(world, resources))?;
    configuration.everywhere.iter().try_for_each(|resource| runs_everywhere(world, resource))?;
    configuration.promotable.iter().try_for_each(|resource| promoted_once(world, resource))
}

fn check(world: &World) -> Result<(), String> {
    if !world.violations.is_empty() {
        return Err(world.violations.join("; "));
    }
    ticket_stays_revoked(world)?;
    replicas_agree(world)
}

/// Runs until a cluster that nothing disturbs is at rest, at most so many milliseconds. One that goes round in circles is not
/// given all that time.
fn run_to_rest(world: &mut World, most: u64, is_at_rest: fn(&World) -> bool) -> bool {
    const MOST_MESSAGES: usize = 4000;
    let limit = world.bus.said + MOST_MESSAGES;
    let has_ended = world.run_while(most, |world| is_at_rest(world) || world.bus.said > limit);
    if world.bus.said > limit {
        world.violations.push(format!("the cluster is not idle after {MOST_MESSAGES} messages"));
    }
    has_ended
}

fn settle(world: &mut World, most: u64) -> Result<(), String> {
    let settled = run_to_rest(world, most, World::is_settled);
    check(world)?;
    quorum_is_shown(world)?;
    if settled { Ok(()) } else { Err(format!("not settled after {most} ms")) }
}
