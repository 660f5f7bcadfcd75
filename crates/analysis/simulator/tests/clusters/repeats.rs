//! What fails again and again is repeated with growing pauses, and holds up nothing else.

use super::{change, configured, dummies, handed_out, modify, property, settled, wait};
use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{Planner, Request, SchedulerPlanner};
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
    // at most ten seconds apart
    assert!((60..80).contains(&tries), "{tries} starts\n{}", world.timeline_text());
    for node in ["node1", "node2", "node3"] {
        let problems = world.node(node).status().problems;
        assert!(
            problems
                .iter()
                .any(|text| text.contains("will never move") && text.contains("pcs resource ban bad")),
            "{node}: {problems:?}"
        );
        assert!(!problems.iter().any(|text| text.contains("bad_stop_0")), "{node}: {problems:?}");
    }
    let place = world.active_on("good")[0].clone();
    world.break_resource(&place, "good");
    wait(&mut world, 11_000, |world| !world.active_on("good").is_empty());
    world.agents.codes.clear();
    settled(&mut world, 600_000);
    assert_eq!(world.active_on("bad").len(), 1, "{}", world.timeline_text());
}

/// `bad`, a member of the group `g` on node1, has crashed after each start for five minutes, and its next start is paused.
fn in_a_crash_loop() -> World {
    let grouped = dummies(&["bad"], "<rsc_location id='l' rsc='g' node='node1' score='100'/>")
        .replace("<resources>", "<resources><group id='g'>")
        .replace("</resources>", "</group></resources>");
    let mut world = configured(903, &grouped);
    world.agents.codes.insert("bad:monitor:node1".to_owned(), 1);
    world.run(300_000);
    let starts = attempts(&world, "start bad");
    wait(&mut world, 20_000, |world| attempts(world, "start bad") > starts);
    world.run(1000);
    world
}

#[test]
fn a_crash_loop_delays_neither_the_stop_nor_the_move() {
    let mut world = in_a_crash_loop();
    assert!(world.active_on("bad").is_empty(), "{}", world.timeline_text());
    let ban = "<constraints><rsc_location id='ban' rsc='g' node='node1' score='-INFINITY'/></constraints>";
    change(&mut world, "node1", modify(ban));
    wait(&mut world, 1000, |world| !world.active_on("bad").is_empty());
}

#[test]
fn a_cleanup_of_a_group_ends_the_backoff_of_its_members() {
    let mut world = in_a_crash_loop();
    world.agents.codes.clear();
    let resource = Some("g".to_owned());
    world.request(
        "node1",
        Request::Cleanup { resource, node: None, operation: None, interval: None, only_failed: true },
    );
    world.run(1000);
    assert_eq!(world.active_on("bad"), ["node1"], "{}", world.timeline_text());
}

#[test]
fn there_is_no_backoff_if_a_threshold_will_end_the_loop() {
    for failing in ["monitor", "start"] {
        let mut world = configured(904, &dummies(&[], ""));
        property(&mut world, "start-failure-is-fatal", "false");
        world.agents.codes.insert(format!("bad:{failing}:node1"), 1);
        let with_threshold = dummies(&["bad"], "<rsc_location id='l' rsc='bad' node='node1' score='100'/>").replace(
            "<operations>",
            "<meta_attributes id='m'><nvpair id='t' name='migration-threshold' value='25'/></meta_attributes><operations>",
        );
        change(&mut world, "node1", modify(&with_threshold));
        wait(&mut world, 10_000, |world| world.active_on("bad").iter().any(|node| node != "node1"));
        assert_eq!(handed_out(&world, "node1", "start bad node1"), 25);
    }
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
    assert_eq!(attempts(&world, "stop a"), 2, "{}", world.timeline_text());
    assert_eq!(world.active_on("a"), ["node1"]);
}
