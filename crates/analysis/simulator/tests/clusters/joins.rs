//! Views, join rounds, the choice of the DC and of the CIB.

use cluster::{Input, Levels};
use simulator::bus::Loss;
use simulator::invariants::{group_runs_once, replicas_agree, stays_at_rest};
use simulator::scenario::world_after;
use simulator::{World, demo};

use super::{
    active, change, configured, demo_cluster, dummies, loaded, modify, planner, settled, started, wait,
};

/// Rules 4.21.1, 4.22.1 and 4.22.5.
#[test]
fn three_nodes_start_and_agree_at_once() {
    let world = started(3, 1);
    assert!(world.time < 2000, "{}", world.timeline_text());
    for name in ["node1", "node2", "node3"] {
        assert_eq!(world.node(name).dc(), Some("node1"), "{}", world.timeline_text());
    }
    let text = world.node("node3").cib_text();
    assert_eq!(text.matches("name=\"#feature-set\"").count(), 3, "{text}");
    replicas_agree(&world).expect("equal replicas");
}

#[test]
fn a_change_on_one_node_is_on_all_and_on_their_disks() {
    let mut world = started(3, 2);
    change(&mut world, "node3", modify("<tags><tag id='t'><obj_ref id='x'/></tag></tags>"));
    settled(&mut world, 10_000);
    world.run(100);
    for name in ["node1", "node2", "node3"] {
        assert!(world.node(name).cib_text().contains("<tag id=\"t\">"));
        assert!(world.host(name).disk.cib.as_deref().is_some_and(|text| text.contains("<tag id=\"t\">")));
    }
}

/// Rule 4.23.7.
#[test]
fn a_node_that_was_away_gets_the_changes_made_meanwhile() {
    let mut world = configured(3, &dummies(&[], ""));
    world.kill("node3");
    world.run(1000);
    change(&mut world, "node1", modify("<tags><tag id='t'><obj_ref id='x'/></tag></tags>"));
    world.run(1000);
    world.start("node3");
    settled(&mut world, 60_000);
    assert!(world.node("node3").cib_text().contains("<tag id=\"t\">"), "{}", world.timeline_text());
    replicas_agree(&world).expect("equal replicas");
}

#[test]
fn a_cluster_restarted_as_a_whole_runs_its_resources_again() {
    let mut world = demo_cluster(4);
    for name in ["node1", "node2", "node3"] {
        world.power_off(name);
        world.power_on(name);
    }
    for name in ["node3", "node2", "node1"] {
        world.start(name);
        world.run(300);
    }
    settled(&mut world, 60_000);
    group_runs_once(&world, &demo::RESOURCES).expect("running again");
    active(&world, "WEB", &["node1"]);
}

#[test]
fn the_dc_stays_when_others_come_and_go() {
    let mut world = configured(7, &dummies(&[], ""));
    world.kill("node1");
    settled(&mut world, 60_000);
    assert_eq!(world.node("node2").dc(), Some("node2"));
    world.start("node1");
    settled(&mut world, 60_000);
    assert_eq!(world.node("node1").dc(), Some("node2"), "{}", world.timeline_text());
}

#[test]
fn the_demo_group_starts_on_the_preferred_node_and_then_nothing_happens() {
    let mut world = demo_cluster(1);
    group_runs_once(&world, &demo::RESOURCES)
        .unwrap_or_else(|error| panic!("{error}\n{}", world.timeline_text()));
    active(&world, "WEB", &["node1"]);
    stays_at_rest(&mut world, 600_000).unwrap_or_else(|error| panic!("{error}\n{}", world.timeline_text()));
}

/// Seed 2700.
#[test]
fn what_was_to_be_said_of_quorum_before_a_round_is_void_after_it() {
    let mut world = demo_cluster(9);
    world.bus.delay = 40;
    world.bus.loss = Loss::All;
    world.kill("node2");
    world.kill("node3");
    world.run(1000);
    world.set_unmanned("node2", true);
    world.run(1000);
    world.set_unmanned("node2", false);
    world.run(1);
    // that there is no quorum any more has not been heard by anybody yet
    world.start("node2");
    settled(&mut world, 60_000);
    let text = world.node("node1").cib_text();
    assert!(text.contains("have-quorum=\"1\""), "{}", world.timeline_text());
}

/// Rules 4.23.7 and 4.23.10.
#[test]
fn a_replica_that_differs_is_noticed_and_replaced() {
    let mut world = started(3, 8);
    // an equal version with another content, as after a split of which both sides made one change
    world.split(&[&["node3"]]);
    world.run(100);
    change(&mut world, "node3", modify("<tags><tag id='other'><obj_ref id='x'/></tag></tags>"));
    change(&mut world, "node1", modify("<tags><tag id='this'><obj_ref id='x'/></tag></tags>"));
    world.run(100);
    world.heal();
    settled(&mut world, 60_000);
    replicas_agree(&world).expect("equal replicas");
}

/// A message of node1 in the present view and its first round, which sets an attribute.
fn attribute_message(world: &World) -> cluster::Message {
    let body =
        cluster::Body::Attributes { updates: vec![cluster::AttributeUpdate::set("node1", "weight", "7")] };
    let (from, view) = (world.id("node1"), world.node("node1").status().view.id);
    cluster::Message { protocol: cluster::PROTOCOL, had_quorum: true, from, view, round: 0, body }
}

#[test]
fn a_message_of_another_view_or_round_or_from_a_stranger_is_discarded() {
    let mut world = started(3, 8);
    let valid = attribute_message(&world);
    let mut is_applied = |message: cluster::Message| {
        world.step(world.id("node3"), cluster::Input::Message(message));
        world.node("node3").cib_text().contains("weight")
    };
    assert!(!is_applied(cluster::Message { view: cluster::ViewId(valid.view.0 - 1), ..valid.clone() }));
    assert!(!is_applied(cluster::Message { round: 1, ..valid.clone() }));
    assert!(!is_applied(cluster::Message { from: cluster::NodeId(9), ..valid.clone() }));
    assert!(is_applied(valid));
}

#[test]
fn a_replica_that_diverges_within_one_view_causes_a_join_round() {
    let mut world = started(3, 8);
    world.step(world.id("node3"), cluster::Input::Message(attribute_message(&world)));
    let agree = |world: &World| world.node("node1").cib_version() == world.node("node3").cib_version();
    assert!(!agree(&world));
    change(&mut world, "node2", modify("<tags><tag id='this'><obj_ref id='x'/></tag></tags>"));
    world.run(10_000);
    settled(&mut world, 60_000);
    let timeline = world.timeline_text();
    assert!(timeline.contains("the CIB of node3 differs from the DC's"), "{timeline}");
    assert!(agree(&world));
}

#[test]
fn a_configuration_change_survives_a_split_in_which_both_sides_went_on() {
    let mut world = demo_cluster(33);
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.split(&[&["node1"]]);
    world.run(20_000);
    change(
        &mut world,
        "node2",
        modify("<tags><tag id='made-by-the-majority'><obj_ref id='WEB'/></tag></tags>"),
    );
    world.run(20_000);
    world.agents.codes.clear();
    world.heal();
    settled(&mut world, 120_000);
    for name in ["node1", "node2", "node3"] {
        assert!(world.node(name).cib_text().contains("made-by-the-majority"), "{}", world.timeline_text());
    }
    group_runs_once(&world, &demo::RESOURCES).expect("running once");
}

/// Stops a node at each delivery of the join that `begin` causes. It has to leave empty, and without being fenced.
fn stop_at_each_delivery(name: &str, level: u16, begin: impl Fn(&mut World)) {
    let mut joining = world_after(&format!(
        "protocol {level}\nnodes node1 node2 node3\n\
         primitive pdu stonith:fence_pdu params pcmk_host_list=node1,node2,node3\n\
         primitive app Dummy op monitor interval=10s\nlocation home app 100: {name}\nmessages take 3ms\nstart\n"
    ))
    .expect("the scenario is valid");
    begin(&mut joining);
    for deliveries in 0.. {
        let mut world = joining.clone();
        world.step(world.id(name), Input::Shutdown { escalate: false });
        wait(&mut world, 10_000, |world| world.host(name).ended.is_some());
        let is_empty = world.host(name).active.is_empty();
        world.run(60_000);
        let is_clean = is_empty && world.hosts.values().all(|host| host.off_at.is_none());
        let works = world.active_on("app").len() == 1 && world.violations.is_empty();
        assert!(
            is_clean && works,
            "{name}, level {level}, {deliveries} deliveries:\n{}",
            world.timeline_text()
        );
        if deliveries > 0 && joining.is_settled() {
            return assert!(deliveries > 10);
        }
        assert!(joining.run_to_delivery(60_000));
    }
}

/// Rule 4.34.7.
#[test]
fn a_node_that_is_stopped_while_it_joins_leaves_in_order() {
    let cases = [("node1", Levels::OWN.newest), ("node3", Levels::OWN.newest), ("node3", 3)];
    for (name, level) in test_data::sample::every(3, cases) {
        stop_at_each_delivery(name, level, |world| {
            world.step(world.id(name), Input::Shutdown { escalate: false });
            wait(world, 10_000, |world| world.host(name).ended.is_some());
            world.run(10_000);
            world.start(name);
        });
    }
}

/// Rule 4.34.7.
#[test]
fn a_restarted_daemon_that_is_stopped_while_it_joins_stops_its_resources() {
    for (name, level) in [("node1", Levels::OWN.newest), ("node3", Levels::OWN.newest), ("node3", 3)] {
        for loses_checkpoints in [false, true] {
            stop_at_each_delivery(name, level, |world| {
                world.loses_checkpoints = loses_checkpoints;
                world.crash(name);
                world.run(200);
                world.start(name);
            });
        }
    }
}

/// Rule 4.34.7.
#[test]
fn a_stop_ends_at_once_when_there_is_nobody_to_join() {
    let mut world = World::new(3, 1, planner);
    world.start("node1");
    world.step(world.id("node1"), Input::Shutdown { escalate: false });
    assert!(world.host("node1").ended.is_some());

    // the only peer hangs, and then goes away
    world.start("node2");
    world.freeze("node2");
    world.start("node1");
    world.run(1000);
    world.step(world.id("node1"), Input::Shutdown { escalate: false });
    assert!(world.host("node1").ended.is_none());
    world.kill("node2");
    wait(&mut world, 100, |world| world.host("node1").ended.is_some());
}

/// Rule 4.34.7.
#[test]
fn a_restarted_daemon_that_is_alone_stops_its_resources() {
    let mut world = loaded(started(1, 1), &dummies(&["a"], ""));
    active(&world, "a", &["node1"]);
    world.crash("node1");
    world.start("node1");
    world.step(world.id("node1"), Input::Shutdown { escalate: false });
    wait(&mut world, 5000, |world| world.host("node1").ended.is_some());
    active(&world, "a", &[]);
}
