//! Who changed the configuration is known everywhere, whoever was away or starts again.

use cluster::{Client, ConfigurationChange, Reply, Request};
use simulator::World;

use super::{active, change, demo_cluster, modify, settled};

fn history(world: &mut World, node: &str) -> Vec<ConfigurationChange> {
    let request = world.request(node, Request::Changes { after: 0 });
    match &world.replies[&request] {
        Reply::Changes(changes) => changes.clone(),
        other => panic!("{other:?}"),
    }
}

fn set_option(world: &mut World, node: &str, value: &str) {
    let xml = format!(
        "<crm_config><cluster_property_set id='cib-bootstrap-options'><nvpair id='opt-x' name='batch-limit' \
         value='{value}'/></cluster_property_set></crm_config>"
    );
    change(world, node, modify(&xml));
    world.run(100);
    settled(world, 60_000);
}

#[track_caller]
fn all_know(world: &mut World, last: &str) {
    let known = history(world, "node1");
    let told = known.last().and_then(|change| change.differences.last()).map(ToString::to_string);
    assert_eq!(told.as_deref(), Some(last));
    for node in ["node2", "node3"] {
        assert_eq!(history(world, node), known, "{node}");
    }
}

#[test]
fn every_node_has_the_same_history() {
    let mut world = demo_cluster(70);
    set_option(&mut world, "node2", "5");
    all_know(&mut world, "cluster options: batch-limit=5");
    world.kill("node3");
    world.run(100);
    settled(&mut world, 60_000);
    set_option(&mut world, "node1", "7");
    world.power_on("node3");
    world.start("node3");
    world.run(100);
    settled(&mut world, 60_000);
    all_know(&mut world, "cluster options: batch-limit=7 (was 5)");
    let numbers: Vec<u64> = history(&mut world, "node1").iter().map(|change| change.number).collect();
    assert_eq!(numbers, [1, 2, 3]);
    active(&world, "WEB", &["node1"]);
}

#[test]
fn a_history_outlasts_the_cluster() {
    let mut world = demo_cluster(71);
    let known = history(&mut world, "node1");
    for node in ["node1", "node2", "node3"] {
        world.power_off(node);
    }
    for node in ["node1", "node2", "node3"] {
        world.power_on(node);
        world.start(node);
    }
    world.run(100);
    settled(&mut world, 60_000);
    assert_eq!(history(&mut world, "node3"), known);
}

#[test]
fn who_may_not_write_the_configuration_does_not_read_its_history() {
    let mut world = demo_cluster(72);
    let acls = "<crm_config><cluster_property_set id='cib-bootstrap-options'><nvpair id='opt-acl' name='enable-acl' \
                value='true'/></cluster_property_set></crm_config>";
    change(&mut world, "node1", modify(acls));
    world.run(100);
    settled(&mut world, 60_000);
    let somebody = Client { user: Some("eve".to_owned()), restricted: true, ..Client::default() };
    let request = world.request_as(somebody, "node1", Request::Changes { after: 0 });
    assert!(matches!(world.replies[&request], Reply::Refused(_)), "{:?}", world.replies[&request]);
}
