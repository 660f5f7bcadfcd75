//! The enforced interlock in whole clusters. `wide.rs` shows that the same injected bugs cause double starts without it.

use cluster::{EventKind, Input, Levels, Request};
use simulator::sabotage::Sabotage;
use simulator::scenario::{Failure, no_files, play};
use simulator::wide::{generate, without_faults, without_interlock};
use simulator::{World, demo};

use super::wide::{SEEDS, known_faults, scenarios};
use super::{active, change, demo_cluster, modify, planner, property, settled, wait};

fn count(world: &World, is_meant: impl Fn(&EventKind) -> bool) -> usize {
    world.events.iter().filter(|(.., event)| is_meant(&event.kind)).count()
}

fn leave(world: &mut World, name: &str) {
    world.step(world.id(name), Input::Shutdown { escalate: false });
    wait(world, 60_000, |world| world.host(name).node.is_none());
    settled(world, 60_000);
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn a_planner_that_orders_at_random_starts_nothing_twice() {
    for seed in SEEDS {
        let failure = Failure::of(&generate(seed), Some(Sabotage::RandomActions)).unwrap();
        assert_eq!(failure, None, "seed {seed}");
    }
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn routine_work_needs_no_refusal() {
    for seed in SEEDS.take(8) {
        let kind = Failure::of_routine(&without_faults(seed)).unwrap().map(|it| it.kind());
        assert_eq!(known_faults().check(&format!("routine-{seed}"), kind.as_deref()), Ok(()));
    }
}

#[test]
fn the_stories_need_no_refusal_and_no_extra_fencing() {
    for (name, text) in scenarios("stories") {
        let [without, with] =
            [without_interlock(&text), text].map(|text| play(&text, &no_files).unwrap().text);
        assert!(!with.contains("the interlock"), "{name}:\n{with}");
        assert_eq!(with.matches("was fenced").count(), without.matches("was fenced").count(), "{name}");
    }
}

#[test]
fn a_rolling_upgrade_restarts_nothing_and_fences_nobody() {
    let (mut world, names) = (World::new(3, 3900, planner), ["node3", "node2", "node1"]);
    world.oldest_release = names.iter().map(|name| world.id(name)).collect();
    names.iter().for_each(|name| world.start(name));
    settled(&mut world, 60_000);
    world.request("node1", demo::load(&demo::with_database()));
    settled(&mut world, 60_000);
    property(&mut world, "maintenance-mode", "true");
    settled(&mut world, 60_000);
    let disturbs = |kind: &EventKind| match kind {
        EventKind::ActionStarted { operation, .. } => operation == "stop" || operation == "demote",
        kind => matches!(kind, EventKind::FenceStarted(_) | EventKind::Interlock(_)),
    };
    let before = count(&world, disturbs);
    for name in names {
        leave(&mut world, name);
        world.oldest_release.remove(&world.id(name));
        world.start(name);
        settled(&mut world, 60_000);
    }
    property(&mut world, "maintenance-mode", "false");
    settled(&mut world, 60_000);
    assert_eq!(world.node("node1").level(), Levels::OWN.newest);
    assert_eq!(count(&world, disturbs), before, "{}", world.timeline_text());
}

#[test]
fn a_service_recovers_while_the_last_old_node_is_away() {
    let mut world = demo_cluster(3901);
    leave(&mut world, "node3");
    world.oldest_release.insert(world.id("node3"));
    world.start("node3");
    settled(&mut world, 60_000);
    leave(&mut world, "node3");
    world.break_resource("node1", "WEB");
    wait(&mut world, 60_000, |world| world.active_on("WEB").len() == 1);
    settled(&mut world, 60_000);
    assert_eq!(count(&world, |kind| matches!(kind, EventKind::FenceStarted(_) | EventKind::Interlock(_))), 0);
}

/// node1 has left with the services on it, and the status no longer says so. The test then switches it off.
fn refusing_cluster(seed: u64) -> World {
    let mut world = demo_cluster(seed);
    property(&mut world, "maintenance-mode", "true");
    settled(&mut world, 60_000);
    leave(&mut world, "node1");
    let xpath = "//node_state[@uname='node1']/lrm".to_owned();
    change(&mut world, "node2", cluster::Edit::DeleteXpath { xpath, all: true });
    settled(&mut world, 60_000);
    let managed = "<nvpair id='p-maintenance-mode' name='maintenance-mode' value='false'/>";
    change(
        &mut world,
        "node2",
        modify(&format!(
            "<crm_config><cluster_property_set id='cib-bootstrap-options'>{managed}</cluster_property_set></crm_config>"
        )),
    );
    world.run(600_000);
    active(&world, "VIP", &["node1"]);
    world.kill("node1");
    world
}

#[test]
fn a_refusal_names_the_host_and_ends_with_its_proof() {
    let mut world = refusing_cluster(3902);
    let status = world.node("node3").status();
    assert_eq!(status.problems.len(), 1, "{:?}", status.problems);
    assert!(status.problems[0].contains("refused start of VIP on node2: it may still be active on node1"));
    assert!(status.fencing.is_empty() && !world.node("node3").cib_text().contains("fail-count"));
    world.request("node3", Request::Fence(demo::fence("node1", "off")));
    wait(&mut world, 20_000, |world| world.active_on("WEB") == ["node2"]);
    assert_eq!(world.node("node3").status().refusals, []);
}

/// The connection to the target is moving, and its stop blocks `migrate_to`.
#[test]
fn no_migration_is_received_without_being_sent() {
    let document = xml::Document::parse(include_str!("half-migration.xml")).unwrap();
    let now = cib::iso8601::DateTime::from_timestamp(1_800_004_200, 0);
    let planned = planner().plan(&cib::Cib::from_document(&document).0, now);
    let has = |key: &str| planned.graph.actions().any(|it| !it.is_pseudo() && &*it.key == key);
    assert!(has("edge-far_stop_0") && has("edge-far_start_0") && !has("edge-far_migrate_from_0"));
}
