//! One input cannot end all daemons, and no change is lost in silence (rules 4.23.7, 4.23.12, 4.23.13, 4.25.5).

use cluster::planner::Planned;
use cluster::{AttributeUpdate, Edit, Input, Planner, Reply, Request, RequestId, SchedulerPlanner};
use simulator::{World, demo};

use super::{active, change, dummies, modify, planner, settled, wait};

const NODES: [&str; 3] = ["node1", "node2", "node3"];

fn cluster(level: u16, planner: fn() -> Box<dyn Planner>) -> World {
    let mut world = World::new(3, 5800, planner);
    world.level = Some(level);
    NODES.iter().for_each(|name| world.start(name));
    settled(&mut world, 60_000);
    world.request("node1", demo::load(&dummies(&["a"], "")));
    settled(&mut world, 60_000);
    world
}

fn add(world: &mut World, node: &str, resource: &str) {
    let xml = format!(
        "<resources><primitive id='{resource}' class='ocf' provider='systole' type='Dummy'/></resources>"
    );
    change(world, node, modify(&xml));
    world.run(1_000);
}

fn has(world: &World, resource: &str) -> bool {
    let answers =
        NODES.map(|node| world.node(node).cib_text().contains(&format!("<primitive id=\"{resource}\"")));
    assert!(answers.iter().all(|it| *it == answers[0]));
    answers[0]
}

/// node1 stops, the others add these resources, and node1 adds four of its own alone. Then the split ends.
fn diverge(level: u16, with_quorum: &[&str]) -> World {
    let mut world = cluster(level, planner);
    world.step(world.id("node1"), Input::Shutdown { escalate: false });
    world.run(10_000);
    world.split(&[&["node1"]]);
    with_quorum.iter().for_each(|it| add(&mut world, "node2", it));
    world.start("node1");
    world.run(1_000);
    ["x1", "x2", "x3", "x4"].iter().for_each(|it| add(&mut world, "node1", it));
    world.power_off("node1");
    world.power_on("node1");
    world.heal();
    world.start("node1");
    world.run(1_000);
    settled(&mut world, 120_000);
    world
}

#[test]
fn the_side_with_quorum_wins_and_the_other_is_kept_and_reported() {
    let world = diverge(4, &["b"]);
    assert!(has(&world, "b") && !has(&world, "x1"));
    let [kept] = &world.host("node1").disk.discarded[..] else { panic!("{}", world.timeline_text()) };
    assert!(kept.contains("\"x4\""));
    let epoch = |text: &str| cib::Version::of(&xml::Document::parse(text).unwrap()).epoch;
    assert!(epoch(&world.node("node1").cib_text()) > epoch(kept));
    for node in NODES {
        let [problem] = &world.node(node).status().problems[..] else { panic!("{}", world.timeline_text()) };
        assert!(
            problem.starts_with("on node1, configuration changes were discarded")
                && problem.contains("primitive x4")
        );
    }
}

#[test]
fn changes_without_quorum_win_if_the_others_have_made_none() {
    let world = diverge(4, &[]);
    assert!(has(&world, "x4"));
    assert!(world.hosts.values().all(|host| host.disk.discarded.is_empty()));
}

#[test]
fn at_level_3_the_higher_version_wins_and_that_is_reported_too() {
    let world = diverge(3, &["b"]);
    assert!(has(&world, "x4") && !has(&world, "b"));
    assert!(world.host("node2").disk.discarded[0].contains("\"b\""));
    assert!(world.node("node1").status().problems[0].contains("primitive b"));
}

fn refusal(world: &mut World, request: RequestId) -> Option<String> {
    wait(world, 10_000, |world| world.replies.contains_key(&request));
    match world.replies.remove(&request) {
        Some(Reply::Refused(refusal)) => Some(refusal.message),
        _ => None,
    }
}

fn ticket(first: usize) -> Edit {
    let attributes = String::from_iter((first..first + 1100).map(|number| format!(" a{number}='1'")));
    modify(&format!("<status><tickets><ticket_state id='t'{attributes}/></tickets></status>"))
}

#[test]
fn a_change_whose_result_exceeds_a_limit_is_refused_whole() {
    for level in [3, 4] {
        let mut world = cluster(level, planner);
        let first = change(&mut world, "node1", ticket(0));
        assert_eq!(refusal(&mut world, first), None);
        let second = change(&mut world, "node1", ticket(1100));
        assert!(refusal(&mut world, second).unwrap().ends_with("attributes of one element, which is 2000"));
        assert!(!world.node("node2").cib_text().contains("a1100"));
        let pair = format!("<nvpair id='p' name='p' value='{}'/>", "&quot;".repeat(400_000));
        let xml = format!(
            "<resources><primitive id='a'><instance_attributes id='i'>{pair}</instance_attributes></primitive></resources>"
        );
        let third = change(&mut world, "node1", modify(&xml));
        assert!(refusal(&mut world, third).unwrap().ends_with("attribute set, which is 2 MiB"));
    }
}

#[test]
fn of_two_changes_that_exceed_a_limit_together_the_later_one_is_refused() {
    let mut world = cluster(4, planner);
    let both = [change(&mut world, "node1", ticket(0)), change(&mut world, "node2", ticket(1100))];
    assert_eq!(both.into_iter().filter_map(|it| refusal(&mut world, it)).count(), 1);
}

#[test]
fn transient_attributes_have_a_limit_together() {
    for level in [3, 4] {
        let mut world = cluster(level, planner);
        let mut set = |name: &str, value: &str| {
            let update = AttributeUpdate { private: true, ..AttributeUpdate::set("node1", name, value) };
            let request = world.request("node1", Request::UpdateAttribute(update));
            refusal(&mut world, request)
        };
        let large = "\"".repeat(1_500_000);
        assert_eq!(set("one", &large), None);
        assert!(set("two", &large).unwrap().ends_with("all transient node attributes, which is 16 MiB"));
        assert_eq!([set("one", "small"), set("two", &large)], [None, None]);
        assert!(set(&"n".repeat(5000), "1").unwrap().ends_with("4096 bytes"));
    }
}

thread_local! {
    /// The last input of a plan that was saved.
    static SAVED: std::cell::Cell<String> = const { std::cell::Cell::new(String::new()) };
}

#[derive(Debug)]
struct Crashes;

impl Planner for Crashes {
    fn plan(&mut self, cib: &cib::Cib, now: cib::iso8601::DateTime) -> Planned {
        let planned = SchedulerPlanner.plan(cib, now);
        assert!(planned.summary().iter().all(|line| !line.starts_with("start poison")), "a planning bug");
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Crashes)
    }
}

/// Its checker rejects each plan that starts `poison`.
#[derive(Debug)]
struct Violates;

impl Planner for Violates {
    fn plan(&mut self, cib: &cib::Cib, now: cib::iso8601::DateTime) -> Planned {
        let mut planned = SchedulerPlanner.plan(cib, now);
        if planned.summary().iter().any(|line| line.starts_with("start poison")) {
            planned.violations.push("a start lacks its ordering".to_owned());
        }
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Violates)
    }
}

#[test]
fn a_graph_with_a_violation_is_not_executed() {
    let mut world = cluster(5, || Box::new(Violates));
    add(&mut world, "node2", "poison");
    active(&world, "poison", &[]);
    let [problem] = &world.node("node3").status().problems[..] else { panic!("{}", world.timeline_text()) };
    assert!(problem.contains("would violate an invariant (a start lacks its ordering)"), "{problem}");
}

#[test]
fn a_panic_in_the_scheduler_fails_the_plan_and_can_be_undone() {
    let mut world = cluster(4, || Box::new(Crashes));
    let place = world.active_on("a")[0].clone();
    world.on_plan_input = |input| SAVED.set(input.text());
    add(&mut world, "node2", "poison");
    for node in NODES {
        let [problem] = &world.node(node).status().problems[..] else { panic!("{}", world.timeline_text()) };
        assert!(problem.contains("the scheduler has crashed (a planning bug)"), "{problem}");
    }
    assert!(SAVED.take().contains("poison"));
    active(&world, "a", &[&place]);
    change(
        &mut world,
        "node2",
        Edit::DeleteXpath { xpath: "//primitive[@id='poison']".to_owned(), all: true },
    );
    add(&mut world, "node2", "b");
    assert_eq!(world.active_on("b").len(), 1);
    assert!(NODES.iter().all(|node| world.node(node).status().problems.is_empty()));
}
