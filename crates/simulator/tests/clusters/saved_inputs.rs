//! `crm_simulate --cluster-plan` makes the DC's graph from each saved input.

use std::cell::RefCell;

use cib::iso8601::DateTime;
use cluster::planner::Planned;
use cluster::{AttributeUpdate, PlanInput, Planner, Request, SchedulerPlanner};
use simulator::{World, demo};
use view::simulation::{Keep, Options, simulate};

use super::{dummies, property, settled};

thread_local! {
    static LAST_GRAPH: RefCell<String> = RefCell::default();
    /// The text of all inputs that were compared.
    static COMPARED: RefCell<String> = RefCell::default();
}

#[derive(Debug)]
struct Recording;

impl Planner for Recording {
    fn plan(&mut self, cib: &cib::Cib, now: DateTime) -> Planned {
        let planned = SchedulerPlanner.plan(cib, now);
        LAST_GRAPH.set(planned.graph.to_string());
        planned
    }

    fn another(&self) -> Box<dyn Planner> {
        Box::new(Recording)
    }
}

fn compare(input: &PlanInput) {
    let text = input.text();
    let document = xml::Document::parse(&text).expect("well-formed");
    assert!(cib::schema::validate(&document).iter().all(|it| it.severity != cib::Severity::Error), "{text}");
    let keep = Keep { graph: true, ..Keep::default() };
    let options = Options { plan: true, cluster_plan: true, quiet: true, keep, ..Options::default() };
    assert_eq!(simulate(document, &options).graph, Some(LAST_GRAPH.take()), "{text}");
    COMPARED.with_borrow_mut(|all| all.push_str(&text));
}

fn cluster(configuration: &str) -> World {
    let mut world = World::new(3, 7, || Box::new(Recording));
    world.on_plan_input = compare;
    for node in ["node1", "node2", "node3"] {
        world.start(node);
    }
    settled(&mut world, 60_000);
    world.request("node1", demo::load(configuration));
    settled(&mut world, 60_000);
    world
}

#[track_caller]
fn assert_covered(text: &str) {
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
    assert_covered(cib::status::STOPPING);
}

#[test]
fn plans_made_around_unwanted_operations_are_reproduced() {
    let mut world = cluster(&dummies(&["web"], ""));
    world.agents.durations.insert("web:start".to_owned(), 10_000);
    for node in ["node1", "node2"] {
        world.request("node1", Request::UpdateAttribute(AttributeUpdate::set(node, "standby", "true")));
        world.run(2000);
    }
    settled(&mut world, 120_000);
    assert_covered(r#"call-id="2000000000""#);
}

#[test]
fn self_fencing_after_the_loss_of_quorum_is_reproduced() {
    let mut world = cluster(demo::CONFIGURATION);
    property(&mut world, "no-quorum-policy", "fence");
    world.power_off("node2");
    world.power_off("node3");
    world.run(10_000);
    assert_covered("no-quorum-panic");
}
