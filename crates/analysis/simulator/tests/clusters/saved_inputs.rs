//! `crm_simulate --cluster-plan` makes the DC's graph from each saved input.

use std::cell::RefCell;

use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{AttributeUpdate, Body, Message, PlanInput, Planner, Request, SchedulerPlanner};
use simulator::{World, demo};
use view::simulation::{Keep, Options, simulate};

use super::{change, dummies, modify, property, settled};

thread_local! {
    static LAST_PLAN: RefCell<Option<(String, DateTime)>> = RefCell::default();
    /// The actions that each input gives, without the deferred ones.
    static SUMMARIES: RefCell<Vec<Vec<String>>> = RefCell::default();
    /// The text of all inputs that were compared.
    static COMPARED: RefCell<String> = RefCell::default();
}

#[derive(Debug)]
struct Recording;

impl Planner for Recording {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        let planned = SchedulerPlanner.plan(cib, now);
        LAST_PLAN.set(Some((planned.graph.to_string(), now)));
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Recording)
    }
}

fn compare(input: &PlanInput) {
    let text = input.text();
    let mut document = xml::Document::parse(&text).expect("well-formed");
    assert!(cib::schema::validate(&document).iter().all(|it| it.severity != cib::Severity::Error), "{text}");
    let (whole, now) = LAST_PLAN.take().expect("a plan was made");
    let summary = SchedulerPlanner.plan(&cib::Cib::from_document(&document).0, now).summary();
    SUMMARIES.with_borrow_mut(|all| all.push(summary));
    let status = document.child(document.root(), "status").expect("a status");
    for name in [cib::status::DEFERRED_RESOURCES, cib::status::DEFERRED_SHUTDOWNS] {
        document.remove_attribute(status, name);
    }
    let keep = Keep { graph: true, ..Keep::default() };
    let options = Options { plan: true, cluster_plan: true, quiet: true, keep, ..Options::default() };
    assert_eq!(simulate(document, &options).graph, Some(whole), "{text}");
    COMPARED.with_borrow_mut(|all| all.push_str(&text));
}

fn cluster(configuration: &str) -> World {
    let mut world = World::new(3, 7, || Box::new(Recording));
    world.on_plan_input = compare;
    world.recorded = Some(Vec::new());
    for node in ["node1", "node2", "node3"] {
        world.start(node);
    }
    settled(&mut world, 60_000);
    world.request("node1", demo::load(configuration));
    settled(&mut world, 60_000);
    world
}

/// Also asserts that each transition had the actions that its input gives.
#[track_caller]
fn assert_covered(world: &World, text: &str) {
    for message in world.recorded.iter().flatten().map(|bytes| Message::decode(bytes).expect("a message")) {
        let Body::Execute { plan, .. } = message.body else { continue };
        assert!(!plan.first || SUMMARIES.with_borrow(|all| all.contains(&plan.summary)), "{plan:?}");
    }
    assert!(COMPARED.with_borrow(|all| all.contains(text)), "no input had {text}");
}

#[test]
fn plans_made_while_operations_are_pending_are_reproduced() {
    let mut world = cluster(demo::CONFIGURATION);
    world.agents.longest = 2000;
    for step in 0..40 {
        let node = format!("node{}", step % 3 + 1);
        let (name, value) = match world.random.chance(50) {
            true => ("standby", world.random.chance(40).to_string()),
            false => ("master-db", (100 + step).to_string()),
        };
        world.request("node1", Request::UpdateAttribute(AttributeUpdate::set(&node, name, &value)));
        world.run(1500);
    }
    settled(&mut world, 120_000);
    assert_covered(&world, "master-db");
}

#[test]
fn plans_without_a_busy_set_are_reproduced() {
    let prefer = "<rsc_location id='l' rsc-pattern='.*' node='node2' score='100'/>";
    let mut world = cluster(&dummies(&["slow", "web"], prefer));
    world.agents.durations.insert("slow:stop".to_owned(), 10_000);
    change(
        &mut world,
        "node1",
        modify("<constraints><rsc_location id='m' rsc='slow' node='node3' score='200'/></constraints>"),
    );
    world.run(2000);
    world.request("node2", Request::Shutdown { now: false });
    world.run(30_000);
    assert_covered(&world, r#"deferred-resources="slow" deferred-shutdowns="node2""#);
}

#[test]
fn the_notifications_after_an_earlier_fencing_are_reproduced() {
    let mut world = cluster(&demo::with_database());
    world.agents.durations.insert("db:notify".to_owned(), 20_000);
    world.request("node1", Request::UpdateAttribute(AttributeUpdate::set("node2", "master-db", "1000")));
    world.run(1000);
    world.power_off("node3");
    world.run(300_000);
    assert_covered(&world, cib::status::ALREADY_FENCED);
}

#[test]
fn self_fencing_after_the_loss_of_quorum_is_reproduced() {
    let mut world = cluster(demo::CONFIGURATION);
    property(&mut world, "no-quorum-policy", "fence");
    world.power_off("node2");
    world.power_off("node3");
    world.run(10_000);
    assert_covered(&world, "no-quorum-panic");
}
