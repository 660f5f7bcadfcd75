//! Fence devices that report success while their target keeps running (rule 4.58.5).

use cluster::fencing::distrust::{DISTRUSTED, TEST_CLIENT};
use cluster::{FenceRecord, FenceRequest, FenceState, Reply, Request};
use simulator::{World, demo};

use super::{change, configured, modify, settled, wait};

const SECOND: &str = "<primitive id='pdu' class='stonith' type='fence_demo'/></resources>";
const LEVELS: &str = "<fencing-topology><fencing-level id='l1' target='node3' index='1' devices='fence'/>\
    <fencing-level id='l2' target='node3' index='2' devices='pdu'/></fencing-topology></configuration>";

fn fence(world: &mut World, target: &str, client: &str) -> Reply {
    let request = FenceRequest { client: client.to_owned(), ..demo::fence(target, "off") };
    let id = world.request("node2", Request::Fence(request));
    wait(world, 60_000, |world| world.replies.contains_key(&id));
    world.replies[&id].clone()
}

/// The first device that is used for the target lies; later ones work.
fn after_a_lie(configuration: &str, target: &str) -> World {
    let mut world = configured(1201, &configuration.replace("node=\"node1\"", "node=\"node2\""));
    world.agents.fence_lies = true;
    fence(&mut world, target, TEST_CLIENT);
    world.agents.fence_lies = false;
    world.run(1000);
    settled(&mut world, 120_000);
    world
}

fn restart(world: &mut World, node: &str) {
    world.power_on(node);
    world.start(node);
    world.run(1000);
    settled(world, 120_000);
}

fn successes(world: &World) -> Vec<String> {
    let records = world.node("node2").status().fencing.into_iter();
    records.filter(|it| it.state == FenceState::Done).map(|it: FenceRecord| it.devices.join("+")).collect()
}

#[test]
fn the_device_is_skipped_for_that_target_until_it_is_changed() {
    // node1 is the DC
    for (target, other) in [("node3", "node1"), ("node1", "node3")] {
        let mut world = after_a_lie(demo::CONFIGURATION, target);
        restart(&mut world, target);
        let refused = fence(&mut world, target, "pcs");
        assert!(
            matches!(&refused, Reply::Refused(it) if it.message.contains("fence reported success while")),
            "{refused:?}"
        );
        assert!(matches!(fence(&mut world, other, "pcs"), Reply::Fenced(_)));
        restart(&mut world, other);

        world.power_off(target);
        world.run(300_000);
        assert_eq!(successes(&world).len(), 2, "{}", world.timeline_text());
        let plug = "<resources><primitive id='fence'><instance_attributes id='fence-params'>\
            <nvpair id='ip' name='ip' value='right'/></instance_attributes></primitive></resources>";
        change(&mut world, "node2", modify(plug));
        wait(&mut world, 60_000, |world| successes(world).len() == 3);
    }
}

#[test]
fn a_test_uses_it_again() {
    let mut world = after_a_lie(demo::CONFIGURATION, "node3");
    restart(&mut world, "node3");
    assert!(matches!(fence(&mut world, "node3", TEST_CLIENT), Reply::Fenced(_)));
}

#[test]
fn another_device_or_level_finishes_the_fencing_and_is_used_from_then_on() {
    let two = demo::CONFIGURATION.replace("</resources>", SECOND);
    for configuration in [two.replace("</configuration>", LEVELS), two] {
        let mut world = after_a_lie(&configuration, "node3");
        let used = successes(&world);
        assert!(used.len() == 2 && used[0] != used[1], "{used:?}\n{}", world.timeline_text());
        restart(&mut world, "node3");
        fence(&mut world, "node3", "pcs");
        assert_eq!(successes(&world)[2], used[1]);
    }
}

#[test]
fn a_node_that_was_cut_off_exposes_the_device_when_it_returns() {
    let mut world = configured(1202, demo::CONFIGURATION);
    world.agents.fence_lies = true;
    world.split(&[&["node1", "node2"], &["node3"]]);
    wait(&mut world, 60_000, |world| !successes(world).is_empty());
    world.heal();
    wait(&mut world, 60_000, |world| world.node("node2").cib_text().contains(DISTRUSTED));
}

#[test]
fn it_is_stored_even_if_the_wrong_host_took_quorum_with_it() {
    let mut world = configured(1203, demo::CONFIGURATION);
    world.agents.fence_lies = true;
    let request = FenceRequest { client: TEST_CLIENT.to_owned(), ..demo::fence("node3", "off") };
    world.request("node2", Request::Fence(request));
    wait(&mut world, 60_000, |world| world.node("node2").status().fencing.iter().any(|it| it.survived));
    world.power_off("node1");
    world.power_off("node3");
    wait(&mut world, 60_000, |world| world.node("node2").cib_text().contains(DISTRUSTED));
}
