//! What fails again and again is repeated with growing pauses, and holds up nothing else.

use super::{configured, dummies, handed_out, settled, wait};
use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{Planner, SchedulerPlanner};
use simulator::World;

/// How often an operation was handed out on any node.
fn attempts(world: &World, what: &str) -> usize {
    ["node1", "node2", "node3"].iter().map(|node| handed_out(world, "node1", &format!("{what} {node}"))).sum()
}

#[test]
fn a_service_that_fails_as_soon_as_it_runs_is_tried_with_growing_pauses() {
    let mut world = configured(901, &dummies(&["good", "bad"], ""));
    world.agents.codes.insert("bad:monitor".to_owned(), 1);
    world.run(600_000);
    let tries = attempts(&world, "start bad");
    assert!((10..40).contains(&tries), "{tries} starts\n{}", world.timeline_text());
    for node in ["node1", "node2", "node3"] {
        let problems = world.node(node).status().problems;
        assert!(problems.iter().any(|text| text.contains("bad_st")), "{node}: {problems:?}");
    }
    let place = world.active_on("good")[0].clone();
    world.break_resource(&place, "good");
    wait(&mut world, 11_000, |world| !world.active_on("good").is_empty());
    world.agents.codes.clear();
    settled(&mut world, 600_000);
    assert_eq!(world.active_on("bad").len(), 1, "{}", world.timeline_text());
}

/// A scheduler that finds the agent of all that runs changed, in every plan.
#[derive(Debug)]
struct Restless;

impl Planner for Restless {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        let mut cib = cib.clone();
        for history in cib.status.nodes.iter_mut().flat_map(|node| &mut node.history) {
            history.agent_type = Some("Another".into());
        }
        SchedulerPlanner.plan(&cib, now)
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Restless)
    }
}

/// Rule 4.33.5.
#[test]
fn a_plan_that_would_follow_itself_for_ever_waits_for_the_recheck() {
    let mut world = World::new(3, 902, || Box::new(Restless));
    (1..=3).for_each(|number| world.start(&format!("node{number}")));
    settled(&mut world, 60_000);
    world.request("node1", simulator::demo::load(&dummies(&["a"], "")));
    world.run(600_000);
    assert_eq!(attempts(&world, "stop a"), 1, "{}", world.timeline_text());
    world.run(600_000);
    // once with probes on the other nodes, once with forgetting those
    assert_eq!(attempts(&world, "stop a"), 3, "{}", world.timeline_text());
}
