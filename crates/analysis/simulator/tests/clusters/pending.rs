//! A change during an action is planned when that action has ended (rule 4.33.1).

use cluster::message::Task;
use cluster::{AttributeUpdate, Body, Message, Op, Request};
use simulator::{World, demo};

use super::{change, configured, dummies, handed_out, modify, settled, wait};

/// The operations of a resource on a node since recording began, without monitors, each with these parameters.
fn calls(world: &World, resource: &str, node: &str, parameters: &[&str]) -> Vec<String> {
    let messages = world.recorded.iter().flatten().map(|bytes| Message::decode(bytes).expect("a message"));
    let work =
        messages.flat_map(|it| if let Body::Execute { work, .. } = it.body { work } else { Vec::new() });
    let jobs = work.filter_map(|it| if let Task::Run(job) = it.task { Some(job) } else { None });
    let jobs = jobs.filter(|job| job.resource == resource && job.on_node == node && job.interval == 0);
    jobs.map(|job| {
        let values = parameters.iter().filter_map(|name| job.parameters.get(*name)).map(|it| it.trim());
        std::iter::once(job.operation.as_str()).chain(values).collect::<Vec<_>>().join(" ")
    })
    .collect()
}

fn score(world: &mut World, node: &str, value: &str) {
    world.request(node, Request::UpdateAttribute(AttributeUpdate::set(node, "master-db", value)));
}

fn notifications(world: &World, node: &str) -> Vec<String> {
    let names = ["CRM_meta_notify_type", "CRM_meta_notify_operation", "CRM_meta_notify_promote_uname"];
    calls(world, "db", node, &names)
}

/// `pre-promote` for node2 runs on all nodes.
fn promoting_node2(seed: u64) -> World {
    let mut world = configured(seed, &demo::with_database());
    world.agents.durations.insert("db:notify".to_owned(), 3000);
    world.recorded = Some(Vec::new());
    score(&mut world, "node2", "100");
    world.run(1000);
    world
}

#[test]
fn the_promoted_instance_was_named_in_its_last_pre_promote() {
    let mut world = promoting_node2(1101);
    score(&mut world, "node3", "200");
    settled(&mut world, 60_000);
    let expected = [
        "notify pre promote node2",
        "notify pre promote node3",
        "promote node3",
        "notify post promote node3",
    ];
    assert_eq!(notifications(&world, "node3"), expected, "{}", world.timeline_text());
}

/// As in Pacemaker.
#[test]
fn any_new_score_aborts_the_promotion() {
    let mut world = promoting_node2(1102);
    score(&mut world, "node3", "50");
    settled(&mut world, 60_000);
    let expected = ["notify pre promote node2", "notify pre promote node2", "notify post promote node2"];
    assert_eq!(notifications(&world, "node3"), expected);
}

fn set(world: &mut World, name: &str, value: u8) {
    let xml = format!(
        "<resources><primitive id='a'><instance_attributes id='a-i'><nvpair id='a-{name}' name='{name}' value='{value}'/>\
         </instance_attributes></primitive></resources>"
    );
    change(world, "node1", modify(&xml));
}

/// Changes `first` to 2, and `second` while the resulting action runs. Returns what `a` is then called with, and how often its
/// dependent is stopped.
fn after_changes(first: &str, second: (&str, u8)) -> (Vec<String>, usize) {
    let constraints = "<rsc_location id='l' rsc-pattern='a|b' node='node1' score='100'/><rsc_order id='o' first='a' then='b'/>";
    let mut world = configured(1104, &dummies(&["a", "b"], constraints).replacen("Dummy", "Reloadable", 1));
    for name in ["soft", "hard"] {
        set(&mut world, name, 1);
    }
    world.run(100);
    settled(&mut world, 60_000);
    let (stops, action) = (
        handed_out(&world, "node1", "stop b node1"),
        if first == "soft" { Op::ReloadAgent } else { Op::Start },
    );
    world.agents.durations.insert(format!("a:{action}"), 4000);
    world.recorded = Some(Vec::new());
    set(&mut world, first, 2);
    wait(&mut world, 10_000, |world| calls(world, "a", "node1", &[]).contains(&action.to_string()));
    world.run(500);
    set(&mut world, second.0, second.1);
    world.run(100);
    settled(&mut world, 60_000);
    (calls(&world, "a", "node1", &["soft", "hard"]), handed_out(&world, "node1", "stop b node1") - stops)
}

#[test]
fn a_parameter_that_changes_during_a_reload_is_applied() {
    let calls = |all: &[&str]| all.iter().map(ToString::to_string).collect::<Vec<_>>();
    assert_eq!(after_changes("soft", ("soft", 3)), (calls(&["reload-agent 2 1", "reload-agent 3 1"]), 0));
    assert_eq!(after_changes("soft", ("soft", 1)), (calls(&["reload-agent 2 1", "reload-agent 1 1"]), 0));
    assert_eq!(
        after_changes("soft", ("hard", 2)),
        (calls(&["reload-agent 2 1", "stop 2 2", "start 2 2"]), 1)
    );
}

#[test]
fn a_reloadable_change_during_a_start_causes_a_reload() {
    let (calls, stops) = after_changes("hard", ("soft", 2));
    assert_eq!((calls.join(", "), stops), ("stop 1 2, start 1 2, reload-agent 2 2".to_owned(), 1));
    let (calls, stops) = after_changes("hard", ("hard", 3));
    assert_eq!((calls.join(", "), stops), ("stop 1 2, start 1 2, stop 1 3, start 1 3".to_owned(), 1));
}

#[test]
fn the_start_of_another_agent_does_not_count() {
    let mut world = configured(1105, &dummies(&[], ""));
    world.agents.durations.insert("a:start".to_owned(), 4000);
    let constraints = "<rsc_location id='l' rsc-pattern='a|b' node='node1' score='100'/><rsc_order id='o' first='a' then='b'/>";
    change(&mut world, "node1", modify(&dummies(&["a", "b"], constraints)));
    world.run(2000);
    change(&mut world, "node1", modify("<resources><primitive id='a' type='Other'/></resources>"));
    settled(&mut world, 60_000);
    let count = |what| handed_out(&world, "node1", what);
    assert_eq!(
        ["start a node1", "start b node1", "stop b node1"].map(count),
        [2, 1, 0],
        "{}",
        world.timeline_text()
    );
}
