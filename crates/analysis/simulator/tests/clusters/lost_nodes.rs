//! What is known of a node that is away, and by whom: the stories of random runs that started a service while another
//! host still had it, or that never came to rest.

use cluster::{AttributeUpdate, FenceState, Reply, Request};
use simulator::{World, demo};

use super::{
    active, change, configured, demo_cluster, modify, older_demo_cluster, property, settled, started, wait,
};

fn fence(world: &mut World, on: &str, target: &str) {
    let request = world.request(on, Request::Fence(demo::fence(target, "reboot")));
    wait(world, 60_000, |world| world.replies.contains_key(&request));
    assert!(matches!(world.replies[&request], Reply::Fenced(_)), "{:?}", world.replies[&request]);
}

fn is_up(world: &World, name: &str) -> bool {
    world.host(name).node.is_some()
}

/// Seeds 707642 and 3007228.
#[test]
fn fencing_of_an_unknown_run_is_no_proof_for_the_one_that_came_after_it() {
    let mut world = older_demo_cluster(400);
    world.reboot_after = Some(1000);
    // the device does its work at once, and says so much later
    world.agents.fence_lag = 15_000;
    ["node1", "node2", "node3"].into_iter().for_each(|name| world.kill(name));
    // they have never seen a run of node1
    world.start("node2");
    world.start("node3");
    wait(&mut world, 60_000, |world| !world.host("node1").powered);
    wait(&mut world, 5000, |world| is_up(world, "node1"));
    wait(&mut world, 5000, |world| world.active_on("WEB") == ["node1"]);
    world.kill("node1");
    world.agents.fence_lag = 0;
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.run(20_000);
    active(&world, "WEB", &["node1"]);
    world.agents.codes.clear();
    wait(&mut world, 60_000, |world| world.active_on("WEB") == ["node2"]);
}

/// Node 2 is cut off, and node 1 goes down and up again meanwhile: node 2 takes it for dead.
fn misinformed(seed: u64) -> World {
    let mut world = demo_cluster(seed);
    world.reboot_after = Some(1000);
    world.split(&[&["node2"]]);
    wait(&mut world, 30_000, |world| !world.host("node2").powered);
    wait(&mut world, 30_000, |world| is_up(world, "node2"));
    world.run(1000);
    fence(&mut world, "node2", "node1");
    // its copy of the configuration will be the one that counts
    change(&mut world, "node2", modify("<tags><tag id='t'><obj_ref id='WEB'/></tag></tags>"));
    change(&mut world, "node2", modify("<tags><tag id='u'><obj_ref id='WEB'/></tag></tags>"));
    wait(&mut world, 30_000, |world| is_up(world, "node1"));
    wait(&mut world, 30_000, |world| world.active_on("WEB") == ["node1"]);
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.kill("node1");
    world
}

#[track_caller]
fn starts_nothing_before_node1_is_fenced(world: &mut World) {
    world.run(60_000);
    assert!(world.node("node3").cib_text().contains("<tag id=\"u\""), "{}", world.timeline_text());
    active(world, "WEB", &["node1"]);
    world.agents.codes.clear();
    let (resource, node, operation, interval) = (None, None, None, None);
    world.request("node3", Request::Cleanup { resource, node, operation, interval, only_failed: false });
    wait(world, 60_000, |world| !world.host("node1").powered);
    wait(world, 60_000, |world| world.active_on("WEB").len() == 1);
}

/// Seed 3007987.
#[test]
fn who_was_cut_off_has_no_say_about_nodes_that_others_saw_later() {
    let mut world = misinformed(401);
    world.split(&[&["node1"]]);
    starts_nothing_before_node1_is_fenced(&mut world);
}

#[test]
fn nor_if_those_others_have_forgotten() {
    let mut world = misinformed(402);
    world.kill("node3");
    world.split(&[&["node1"]]);
    world.start("node3");
    starts_nothing_before_node1_is_fenced(&mut world);
}

/// Seed 1000004384.
#[test]
fn nor_if_those_others_hang_and_only_lend_their_votes() {
    let mut world = misinformed(405);
    world.freeze("node3");
    world.agents.codes.clear();
    // the vote counts for a while after its host was fenced
    (world.losses_noticed_after, world.reboot_after) = (10_000, None);
    world.split(&[&["node1"]]);
    wait(&mut world, 400_000, |world| !world.host("node1").powered);
    // the interlock does not count that vote
    world.run(5_000);
    assert_eq!(world.active_on("WEB"), [""; 0]);
    wait(&mut world, 60_000, |world| !world.host("node3").powered);
    world.run(60_000);
    assert_eq!(world.active_on("WEB"), [""; 0]);
    world.power_on("node3");
    world.start("node3");
    wait(&mut world, 120_000, |world| world.active_on("WEB") == ["node2"]);
}

/// Seed 2000004345.
#[test]
fn a_frozen_partition_moves_nothing_to_a_node_that_the_others_take_for_down() {
    let mut world = started(5, 406);
    world.request("node1", demo::load(demo::CONFIGURATION));
    settled(&mut world, 60_000);
    property(&mut world, "no-quorum-policy", "freeze");
    fence(&mut world, "node1", "node2");
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.split(&[&["node1", "node2"]]);
    world.power_on("node2");
    world.start("node2");
    world.run(10_000);
    let wish =
        "<constraints><rsc_location id='move' rsc='site' node='node2' score='INFINITY'/></constraints>";
    change(&mut world, "node1", modify(wish));
    world.run(30_000);
    active(&world, "WEB", &["node1"]);
    world.heal();
    wait(&mut world, 60_000, |world| world.active_on("WEB") == ["node2"]);
}

#[test]
fn a_node_of_which_there_are_only_attributes_has_not_been_seen() {
    let mut world = demo_cluster(403);
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    ["node1", "node2", "node3"].into_iter().for_each(|name| world.kill(name));
    world.start("node2");
    world.start("node3");
    settled(&mut world, 60_000);
    world.request("node2", Request::UpdateAttribute(AttributeUpdate::set("node1", "pingd", "1")));
    world.run(1000);
    assert!(world.node("node2").cib_text().contains("pingd"), "{}", world.timeline_text());
    world.kill("node3");
    world.start("node3");
    world.run(60_000);
    active(&world, "WEB", &["node1"]);
}

/// Seed 700273.
#[test]
fn a_device_that_was_to_be_used_again_is_free_when_that_is_not_wanted_any_more() {
    let mut world = older_demo_cluster(404);
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.kill("node3");
    wait(&mut world, 10_000, |world| {
        let fencing = world.node("node1").status().fencing;
        fencing.iter().any(|one| one.state == FenceState::Executing)
    });
    // it has failed once, and waits for a second
    world.run(300);
    world.start("node3");
    settled(&mut world, 5000);
    assert!(world.timeline_text().contains("has come back meanwhile"), "{}", world.timeline_text());
    world.agents.codes.clear();
    fence(&mut world, "node1", "node3");
    settled(&mut world, 60_000);
}

/// Seed 3086.
#[test]
fn rule_4_55_6_what_was_ordered_for_want_of_quorum_is_taken_back_when_it_returns() {
    let delay = r#"<nvpair id="fence-delay" name="pcmk_delay_base" value="10s"/><nvpair id="fence-hosts""#;
    let policy = r#"<nvpair id="p" name="no-quorum-policy" value="fence"/></cluster_property_set>"#;
    let configuration = demo::CONFIGURATION
        .replace(r#"<nvpair id="fence-hosts""#, delay)
        .replace("</cluster_property_set>", policy);
    let mut world = configured(405, &configuration);
    world.split(&[&["node1"]]);
    // node1 wants itself fenced, and so do the others
    world.run(5000);
    world.heal();
    settled(&mut world, 60_000);
    world.run(20_000);
    assert!(world.hosts.values().all(|host| host.runs == 1 && host.powered), "{}", world.timeline_text());
    assert!(world.timeline_text().contains("it is not wanted any more"), "{}", world.timeline_text());
}

/// Seed 60002241.
#[test]
fn a_request_is_not_taken_for_one_that_only_its_node_remembers() {
    let mut world = demo_cluster(406);
    world.agents.fence_lag = 5000;
    world.freeze("node3");
    world.request("node3", Request::Fence(demo::fence("node2", "reboot")));
    world.request("node1", Request::Fence(demo::fence("node2", "reboot")));
    wait(&mut world, 10_000, |world| !world.host("node2").powered);
    // nobody tells node3 what became of it
    world.kill("node1");
    world.power_on("node2");
    world.start("node1");
    world.start("node2");
    world.thaw("node3");
    world.reboot_after = Some(1000);
    world.run(60_000);
    settled(&mut world, 60_000);
}

/// Seed 60004345.
#[test]
fn rule_3_4_5_a_failed_probe_is_no_reason_to_start_what_runs_on_the_other_side() {
    let policy = r#"<nvpair id="p" name="no-quorum-policy" value="freeze"/></cluster_property_set>"#;
    let mut world = configured(407, &demo::CONFIGURATION.replace("</cluster_property_set>", policy));
    world.agents.codes.insert("fence:reboot".to_owned(), 1);
    world.agents.codes.insert("VIP:monitor:node3".to_owned(), 1);
    world.split(&[&["node3"]]);
    world.power_off("node3");
    world.power_on("node3");
    world.start("node3");
    wait(&mut world, 60_000, |world| world.host("node3").is_doing("stop", "VIP"));
    world.run(60_000);
    assert!(world.violations.is_empty(), "{}\n{:#?}", world.timeline_text(), world.violations);
    active(&world, "VIP", &["node1"]);
}
