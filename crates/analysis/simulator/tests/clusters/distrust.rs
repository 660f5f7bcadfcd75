//! Fence devices that report success while their target keeps running (rules 4.58.5, 4.58.6).

use cluster::fencing::distrust::{DISTRUSTED, SUSPECTED, TEST_CLIENT};
use cluster::{FenceRecord, FenceRequest, FenceState, Reply, Request};
use simulator::scenario::world_after;
use simulator::{World, demo};

use super::{active, change, configured, modify, settled, wait};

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
    world.run(55_000);
    assert!(is_only_suspected(&world));
    wait(&mut world, 20_000, is_distrusted);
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
    wait(&mut world, 60_000, is_only_suspected);
}

/// `app` runs on node3, whose device has just reported a false success. `more`: further configuration.
fn with_survivor(more: &str) -> World {
    let mut world = world_after(&format!(
        "nodes node1 node2 node3\nprimitive pdu stonith:fence_pdu params pcmk_host_list=node1,node2,node3\n\
         primitive app Dummy op monitor interval=10s\nlocation home app 100: node3\n{more}\nmessages take 20ms\nstart\n"
    ))
    .expect("the scenario is valid");
    world.agents.fence_lies = true;
    fence(&mut world, "node3", "pcs");
    world.agents.fence_lies = false;
    world
}

fn is_only_suspected(world: &World) -> bool {
    world.node("node2").cib_text().contains(SUSPECTED) && !is_distrusted(world)
}

fn is_distrusted(world: &World) -> bool {
    world.node("node2").cib_text().contains(DISTRUSTED)
}

#[test]
fn the_status_says_what_may_still_run_and_what_runs_twice() {
    let mut world = with_survivor("");
    world.run(60_000);
    active(&world, "app", &["node3"]);
    for node in ["node1", "node2"] {
        let problems = world.node(node).status().problems;
        let expected = "node3 kept running after it was reported as fenced, and may still run app. Start";
        assert!(problems.iter().any(|it| it.starts_with(expected)), "{problems:?}");
    }

    let mut world = with_survivor("property interlock=warn");
    world.run(60_000);
    assert_eq!(std::mem::take(&mut world.violations).len(), 1, "the second start");
    world.run(60_000);
    let problems = world.node("node2").status().problems;
    assert!(problems.iter().any(|it| it.contains("app (it may run twice: also on node")), "{problems:?}");
}

#[test]
fn the_device_stays_in_use_only_if_its_target_goes_down_within_its_timeout() {
    for delay in [100, 8000, 12_000, 58_000, 62_000] {
        let mut world = with_survivor("");
        world.run(delay);
        world.power_off("node3");
        world.run(60_000);
        assert_eq!(is_distrusted(&world), delay > 60_000, "{delay}\n{}", world.timeline_text());
        // after 10 s, a host that falls silent may as well be cut off
        assert_eq!(world.active_on("app").is_empty(), delay > 10_000, "{delay}\n{}", world.timeline_text());
        assert_eq!(successes(&world).len(), 1);
    }
}

#[test]
fn stopping_the_cluster_on_the_survivor_does_not_clear_the_device() {
    let mut world = with_survivor("");
    world.run(1000);
    world.step(world.id("node3"), cluster::Input::Shutdown { escalate: false });
    world.run(60_000);
    assert!(is_only_suspected(&world), "{}", world.timeline_text());
    assert!(matches!(fence(&mut world, "node3", "pcs"), Reply::Refused(_)), "it is known to be running");
    active(&world, "app", &["node3"]);
}

#[test]
fn the_device_is_not_used_again_while_its_target_is_watched() {
    let mut world = with_survivor("");
    world.run(1000);
    assert!(matches!(fence(&mut world, "node3", "pcs"), Reply::Refused(_)), "{}", world.timeline_text());
}

#[test]
fn a_target_that_resets_itself_is_fenced_and_its_device_only_suspected() {
    let mut world = with_survivor("watchdog 5s");
    world.run(5000);
    assert!(!world.node("node3").is_healthy());
    world.power_off("node3");
    world.run(90_000);
    assert!(is_only_suspected(&world), "{}", world.timeline_text());
    assert_eq!(world.active_on("app").len(), 1);
}

#[test]
fn a_suspected_device_is_tried_last_and_first_in_a_test() {
    for levels in ["", "fencing_topology pdu spare"] {
        let mut world = with_survivor(&format!(
            "primitive spare stonith:fence_pdu params pcmk_host_list=node3\n{levels}"
        ));
        world.run(30_000);
        assert!(is_only_suspected(&world));
        let [liar, other] = &successes(&world)[..] else { panic!("{}", world.timeline_text()) };
        for (client, is_other_broken, expected) in
            [("pcs", false, other), (TEST_CLIENT, false, liar), ("pcs", true, liar)]
        {
            restart(&mut world, "node3");
            world.agents.codes.extend(is_other_broken.then(|| (format!("{other}:off"), 1)));
            fence(&mut world, "node3", client);
            assert_eq!(successes(&world).last(), Some(expected), "{levels}: {client}");
        }
    }
}

/// The wrong plug resets another host, so the objection arrives in or near a join round.
#[test]
fn the_objection_counts_whenever_another_node_restarts() {
    for delay in (950..1200).step_by(10) {
        let mut world = world_after(
            "nodes node1 node2 node3 node4 node5\nprimitive pdu stonith:fence_pdu params pcmk_host_list=node3\n\
             primitive app Dummy op monitor interval=10s\nlocation home app 100: node3\nmessages take 20ms\nstart\n",
        )
        .expect("the scenario is valid");
        world.agents.fence_lies = true;
        world.request("node2", Request::Fence(demo::fence("node3", "off")));
        world.run(delay);
        world.crash("node5");
        world.run(50);
        world.start("node5");
        world.run(60_000);
        assert!(world.violations.is_empty(), "{delay}: {:?}\n{}", world.violations, world.timeline_text());
        active(&world, "app", &["node3"]);
    }
}
