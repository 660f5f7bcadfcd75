//! A slow or crashing resource delays related resources only.

use std::sync::atomic::{AtomicUsize, Ordering};

use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{CibChange, Client, EventKind, Planner, Request, SchedulerPlanner};
use simulator::scenario::world_after;
use simulator::{World, demo};

use super::{dummies, hand_outs, modify, settled};

/// `slow` and `web` run on node1 with `fs`, and are monitored every second. Each agent takes a second.
const CLUSTER: &str = "nodes node1 node2 node3;check transitions;\
    primitive pdu stonith:fence_pdu params pcmk_host_list=node1,node2,node3;\
    primitive fs Dummy;primitive web Dummy op monitor interval=1s;\
    primitive slow Dummy op monitor interval=1s op stop timeout=90s;\
    location a fs 10: node1;location b web 10: node1;location c slow 10: node1";

/// `slow` fails, and is stopped for a minute.
const SLOW_STOP: &str = "agent slow stop takes 60s;fail slow;after 5s";

/// Lines are separated by semicolons.
fn played(constraints: &str, events: &str) -> World {
    let text = format!("{CLUSTER};{constraints};start;{events};").replace(';', "\n");
    let world = world_after(&text).expect("it plays");
    assert_eq!(world.violations, [""; 0], "{}", world.timeline_text());
    world
}

fn last(world: &World, operation: &str) -> u64 {
    *hand_outs(world, "node1", operation).last().unwrap_or_else(|| panic!("{}", world.timeline_text()))
}

/// Milliseconds from the last failure of `web` to its start, of which its stop takes 1,000.
fn recovery_time(world: &World) -> u64 {
    let failure = world.events.iter().rfind(|(.., event)| {
        matches!(&event.kind, EventKind::OperationDone { resource, failed: true, .. } if resource == "web")
    });
    last(world, "start web node1") - failure.expect("web has failed").0
}

#[test]
fn a_failed_service_restarts_at_once_during_an_unrelated_stop() {
    let world = played("", &format!("{SLOW_STOP} fail web"));
    assert!(recovery_time(&world) < 1100, "{}", world.timeline_text());
    assert!(last(&world, "start web node1") + 45_000 < last(&world, "start slow node1"));
}

#[test]
fn a_failed_service_restarts_at_once_beside_a_crash_loop() {
    let world = played("", "agent slow monitor fails;after 2m fail web;after 30s agent slow monitor works");
    assert!(hand_outs(&world, "node1", "start slow node1").len() > 8);
    assert!(recovery_time(&world) < 1100, "{}", world.timeline_text());
}

/// Rule 4.33.1.
#[test]
fn what_an_agent_changes_takes_effect_after_its_action() {
    let enable = "<resources><primitive id='fs'><meta_attributes id='fs-meta_attributes'>\
                  <nvpair id='fs-meta_attributes-target-role' name='target-role' value='Started'/>\
                  </meta_attributes></primitive></resources>";
    for agent in [None, Some("the agent of slow".to_owned())] {
        let mut world = played("primitive fs Dummy meta target-role=Stopped", "status");
        world.agents.durations.insert("slow:stop".to_owned(), 60_000);
        world.break_resource("node1", "slow");
        world.run(5000);
        let change = Request::Change(CibChange { operation: modify(enable), dry_run: false });
        world.request_as(Client { agent: agent.clone(), ..Client::default() }, "node1", change);
        world.run(30_000);
        assert_eq!(world.active_on("fs").is_empty(), agent.is_some(), "{}", world.timeline_text());
        settled(&mut world, 60_000);
        assert_eq!(world.active_on("fs"), ["node1"]);
    }
}

#[test]
fn two_services_on_an_idle_file_system_stay_apart() {
    let constraints = "order o1 Mandatory: fs slow;order o2 Mandatory: fs web;\
                       colocation c1 inf: slow fs;colocation c2 inf: web fs";
    let world = played(constraints, &format!("{SLOW_STOP} fail web"));
    assert!(recovery_time(&world) < 1100, "{}", world.timeline_text());
}

#[test]
fn a_related_service_waits() {
    for constraints in [
        "order o Optional: slow web",
        "order o Optional: web slow",
        "order o Serialize: web slow",
        "colocation o 1: web slow",
        "colocation o 1: slow web",
        "colocation o 1: web fs;colocation p 1: fs slow",
    ] {
        let world = played(constraints, &format!("{SLOW_STOP} fail web"));
        let end = last(&world, "stop slow node1") + 60_000;
        assert!(last(&world, "stop web node1") >= end, "{constraints}\n{}", world.timeline_text());
    }
}

#[test]
fn a_node_is_fenced_at_once_during_a_slow_action() {
    // in the second case the busy clone has an instance on the lost node
    for constraints in
        ["", "primitive peer Dummy;clone peers peer meta notify=true;order o Optional: peers slow"]
    {
        let world = played(constraints, &format!("{SLOW_STOP} kill node3"));
        let first = |is: fn(&EventKind) -> bool| world.events.iter().find(|(.., it)| is(&it.kind)).unwrap().0;
        let lost = first(|it| matches!(it, EventKind::View { lost, .. } if *lost == ["node3"]));
        let fenced = first(|it| matches!(it, EventKind::FenceStarted(_)));
        assert!(fenced - lost < 100, "{}", world.timeline_text());
        assert!(fenced + 45_000 < last(&world, "start slow node1"), "{}", world.timeline_text());
    }
}

#[test]
fn a_service_waits_for_an_agent_that_writes_an_attribute_of_its_rule() {
    let events = "agent slow start takes 9s;agent slow start writes ready=0 then 1;fail slow";
    let world = played("location ready web rule -inf: ready eq 0", events);
    assert_eq!(hand_outs(&world, "node1", "start slow node1").len(), 2);
    assert_eq!(hand_outs(&world, "node1", "stop web node1"), [0; 0], "{}", world.timeline_text());
}

static SCHEDULER_RUNS: AtomicUsize = AtomicUsize::new(0);

#[derive(Debug)]
struct Counted;

impl Planner for Counted {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        SCHEDULER_RUNS.fetch_add(1, Ordering::Relaxed);
        SchedulerPlanner.plan(cib, now)
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Counted)
    }
}

#[test]
fn two_hundred_independent_starts_need_few_scheduler_runs() {
    let mut world = World::new(3, 57, || Box::new(Counted));
    (1..=3).for_each(|number| world.start(&format!("node{number}")));
    settled(&mut world, 60_000);
    let names: Vec<String> = (0..200).map(|number| format!("d{number}")).collect();
    let durations = (0..).zip(&names).map(|(at, name)| (format!("{name}:start"), 100 + at * 617 % 5000));
    world.agents.durations.extend(durations);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let before = SCHEDULER_RUNS.load(Ordering::Relaxed);
    world.request("node1", demo::load(&dummies(&names, "")));
    settled(&mut world, 600_000);
    assert!(names.iter().all(|name| world.active_on(name).len() == 1));
    let runs = SCHEDULER_RUNS.load(Ordering::Relaxed) - before;
    assert!((1..=5).contains(&runs), "{runs} scheduler runs");
}

#[test]
fn a_permanent_attribute_counts_only_when_the_actions_on_its_writers_node_have_ended() {
    let change = |value| format!("at node1 node node1 attributes ready={value}");
    let events = format!("{SLOW_STOP} {};after 5s {}", change(0), change(1));
    let world = played("location l web rule -inf: ready eq 0", &events);
    assert_eq!(hand_outs(&world, "node1", "stop web node1"), [0; 0], "{}", world.timeline_text());
}

#[test]
fn an_infinite_priority_does_not_outlast_a_failed_fencing() {
    let urgent = "primitive urgent Dummy meta priority=INFINITY;location u urgent 10: node3;property stonith-max-attempts=1";
    let world = played(urgent, "agent pdu reboot fails;power off node3;after 2m status");
    for node in ["node1", "node2"] {
        assert_eq!(
            hand_outs(&world, "node1", &format!("start urgent {node}")),
            [0; 0],
            "{}",
            world.timeline_text()
        );
    }
}

#[test]
fn a_standby_moves_a_service_at_once_during_an_unrelated_stop() {
    let world = played(
        "location d web 5: node2;location e slow 5: node2",
        &format!("{SLOW_STOP} at node1 standby node1"),
    );
    assert!(
        last(&world, "start web node2") + 45_000 < last(&world, "start slow node2"),
        "{}",
        world.timeline_text()
    );
}
