//! Fencing by storage switches: a node has its storage only while it is in the cluster (rules 4.52.5, 4.56).

use cluster::Request;
use simulator::{World, demo};

use super::{active, change, modify, settled, started, wait};

fn switch(id: &str, role: &str) -> String {
    format!(
        "<primitive id='{id}' class='stonith' type='fence_simulated_fabric'><instance_attributes id='{id}-p'>\
         <nvpair id='{id}-hosts' name='pcmk_host_list' value='node1 node2 node3 far'/>\
         <nvpair id='{id}-limit' name='pcmk_action_limit' value='-1'/><nvpair id='{id}-ip' name='ip' value='old'/>\
         </instance_attributes><meta_attributes id='{id}-m'><nvpair id='{id}-on' name='provides' value='unfencing'/>\
         <nvpair id='{id}-role' name='target-role' value='{role}'/></meta_attributes></primitive>"
    )
}

/// A cluster that has just been given these switches, fencing levels for all nodes, and a service that prefers node1.
/// Switching on takes 2 s.
fn loading(hosts: u32, switches: &[&str], levels: &[&str]) -> World {
    let mut world = started(hosts, 1);
    world.agents.durations.extend(["a:on", "b:on"].map(|action| (action.to_owned(), 2000)));
    let switches: String = switches.iter().map(|id| switch(id, "Started")).collect();
    let level = |(index, devices)| {
        format!("<fencing-level id='l{index}' target-pattern='.' index='{index}' devices='{devices}'/>")
    };
    let levels: String = (1..).zip(levels).map(level).collect();
    let text = format!(
        "<configuration><crm_config/><nodes/><resources>{switches}\
         <primitive id='db' class='ocf' provider='systole' type='Dummy'/></resources>\
         <constraints><rsc_location id='home' rsc='db' node='node1' score='10'/></constraints>\
         <fencing-topology>{levels}</fencing-topology></configuration>"
    );
    world.request("node1", demo::load(&text));
    world
}

/// The same when it is idle, with nothing noted of the switches.
fn running(switches: &[&str], levels: &[&str]) -> World {
    let mut world = loading(3, switches, levels);
    settle(&mut world);
    world.ports_switched.clear();
    world
}

fn settle(world: &mut World) {
    world.run(30_000);
    settled(world, 600_000);
}

fn add(world: &mut World, resources: &str) {
    change(world, "node1", modify(&format!("<resources>{resources}</resources>")));
}

#[track_caller]
fn switched(world: &World, node: &str, expected: &[&str]) {
    let all = world.ports_switched.iter().filter(|(target, _)| target == node);
    assert_eq!(all.map(|(_, what)| what).collect::<Vec<_>>(), expected, "{}", world.timeline_text());
}

#[test]
fn a_fenced_node_stays_cut_off_until_it_joins_again() {
    let mut world = running(&["a", "b"], &["a,b"]);
    world.kill("node3");
    settle(&mut world);
    switched(&world, "node3", &["a off", "b off"]);
    world.start("node3");
    settle(&mut world);
    switched(&world, "node3", &["a off", "b off", "a on", "b on"]);
}

#[test]
fn a_node_that_was_fenced_during_a_split_is_unfenced_when_it_returns() {
    let mut world = running(&["a"], &[]);
    world.split(&[&["node1", "node2"], &["node3"]]);
    world.run(60_000);
    switched(&world, "node3", &["a off"]);
    world.heal();
    settle(&mut world);
    change(&mut world, "node1", modify("<rsc_location id='home' node='node3'/>"));
    settle(&mut world);
    active(&world, "db", &["node3"]);
    switched(&world, "node3", &["a off", "a on"]);
    switched(&world, "node1", &[]);
}

#[test]
fn a_slow_unfencing_does_not_undo_the_fencing_of_a_lost_node() {
    let mut world = loading(3, &["a", "b"], &[]);
    world.agents.durations.insert("a:on".to_owned(), 15_000);
    world.run(1000);
    world.kill("node3");
    settle(&mut world);
    switched(&world, "node3", &["a on", "a off"]);
}

#[test]
fn a_node_that_is_being_fenced_is_not_unfenced() {
    let mut world = running(&["a"], &[]);
    world.agents.durations.insert("a:off".to_owned(), 1500);
    world.request("node1", Request::Fence(demo::fence("node3", "off")));
    world.run(200);
    add(&mut world, &switch("b", "Started"));
    settle(&mut world);
    switched(&world, "node3", &["a off"]);
    active(&world, "db", &["node1"]);
}

#[test]
fn a_device_that_is_added_or_changed_during_an_unfencing_is_switched_on_before_services_start() {
    let changed = switch("a", "Started").replace("old", "new");
    for (device, expected) in
        [(switch("b", "Started"), &["a on", "a on", "b on"][..]), (changed, &["a on", "a on"])]
    {
        let mut world = loading(3, &["a"], &[]);
        world.run(1000);
        add(&mut world, &device);
        wait(&mut world, 60_000, |world| !world.active_on("db").is_empty());
        switched(&world, "node1", expected);
        settle(&mut world);
        switched(&world, "node3", expected);
    }
}

#[test]
fn a_disabled_device_is_switched_on_when_it_is_enabled() {
    let mut world = loading(3, &["a"], &[]);
    add(&mut world, &switch("b", "Stopped"));
    settle(&mut world);
    active(&world, "db", &["node1"]);
    world.ports_switched.clear();
    add(&mut world, &switch("b", "Started"));
    settle(&mut world);
    switched(&world, "node3", &["a on", "b on"]);
}

#[test]
fn another_level_does_not_make_up_for_a_device_that_stays_off() {
    for second in ["b", "watchdog"] {
        let mut world = loading(3, &["a", "b"], &["a", second]);
        world.agents.codes.insert("a:on".to_owned(), 1);
        world.run(120_000);
        active(&world, "db", &[]);
        assert!(!world.node("node1").cib_text().contains("#node-unfenced"));
    }
}

#[test]
fn a_device_that_is_banned_everywhere_is_left_out() {
    let mut world = loading(1, &["a", "b"], &[]);
    let ban = "<constraints><rsc_location id='ban' rsc='b' node='node1' score='-INFINITY'/></constraints>";
    change(&mut world, "node1", modify(ban));
    settle(&mut world);
    switched(&world, "node1", &["a on"]);
    active(&world, "db", &["node1"]);
}

#[test]
fn a_node_unfences_itself_if_no_other_can() {
    for levels in [&[][..], &["a,b"]] {
        let mut world = loading(1, &["a", "b"], levels);
        settle(&mut world);
        switched(&world, "node1", &["a on", "b on"]);
        active(&world, "db", &["node1"]);
    }
}

#[test]
fn a_remote_node_is_unfenced_only_once_it_is_connected() {
    let mut world = running(&["a"], &[]);
    world.add_remote("far");
    world.power_off_remote("far");
    let both = "<configuration><resources><primitive id='far' class='ocf' provider='pacemaker' type='remote'/></resources>\
                <constraints><rsc_location id='home' node='far' score='INFINITY'/></constraints></configuration>";
    change(&mut world, "node1", modify(both));
    world.run(10_000);
    switched(&world, "far", &[]);
    world.power_on_remote("far");
    settle(&mut world);
    switched(&world, "far", &["a on"]);
    assert_eq!(world.active_anywhere("db"), ["far"]);
}
