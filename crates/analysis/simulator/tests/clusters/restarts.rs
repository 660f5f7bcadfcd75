//! Restarts of a daemon within one boot (rules 4.38.6 to 4.38.10).

use cluster::{AttributeUpdate, Checkpoint, EventKind, Input, Op, Reply, Request};
use simulator::scenario::{Story, world_after};
use simulator::{World, demo};

use super::wide::scenarios;
use super::{active, settled, wait};

const CLUSTER: &str = "\
nodes node1 node2 node3
primitive pdu stonith:fence_pdu params pcmk_host_list=node1,node2,node3
primitive web Dummy params port=80 op monitor interval=20s
location web-place web 100: node2
location web-network web rule -inf: not_defined pingd
start
attribute node1 pingd=1
attribute node2 pingd=1
";

/// Idle, with `web` on node2, and the calls of agents recorded from now on.
fn cluster(more: &str) -> World {
    let (setup, events) = if more.starts_with("protocol") { (more, "") } else { ("", more) };
    let mut world =
        world_after(&format!("{setup}{CLUSTER}{events}")).unwrap_or_else(|fault| panic!("{fault}"));
    world.calls = Some(Vec::new());
    world
}

fn restart(world: &mut World, node: &str, gap: u64) {
    world.crash(node);
    world.run(gap);
    world.start(node);
    world.run(100);
    settled(world, 120_000);
}

fn changes(world: &World) -> Vec<String> {
    let calls = world.calls.iter().flatten().filter(|(.., run)| run.action != Op::Monitor);
    calls.map(|(_, host, run)| format!("{} {} {host}", run.action, run.resource)).collect()
}

fn attributes(world: &mut World, node: &str) -> Vec<String> {
    let request = world.request(node, Request::QueryAttribute { name: None, node: Some(node.to_owned()) });
    let Some(Reply::Attributes(all)) = world.replies.remove(&request) else { panic!("no answer") };
    all.into_iter()
        .filter(|it| !it.name.starts_with('#'))
        .map(|it| format!("{}={}", it.name, it.value))
        .collect()
}

fn set(world: &mut World, update: AttributeUpdate) {
    world.request("node1", Request::UpdateAttribute(update));
    world.run(100);
}

/// Bans `web` from node2, and returns while this action runs.
fn move_until(world: &mut World, action: &str, node: &str) {
    world.agents.durations.insert(format!("web:{action}"), 10_000);
    set(world, AttributeUpdate::delete("node2", "pingd"));
    wait(world, 5_000, |world| world.host(node).is_doing(action, "web"));
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn no_story_notices_a_restart_at_any_delivery() {
    for (name, text) in scenarios("stories") {
        let mut story = Story::begin(&text, None).unwrap().only("restart");
        loop {
            for (scenario, failure) in story.interruptions() {
                assert_eq!(failure, None, "{name}:\n{scenario}");
            }
            // `seeds stories` takes each one
            if !(0..7).all(|_| story.advance()) {
                break;
            }
        }
    }
}

#[test]
fn attributes_survive_at_every_level_and_the_node_is_probed() {
    for level in 1..=cluster::Levels::OWN.newest {
        let mut world = world_after(&format!("protocol {level}\n{CLUSTER}")).unwrap();
        set(&mut world, AttributeUpdate { private: true, ..AttributeUpdate::set("node2", "lsn", "7") });
        world.calls = Some(Vec::new());
        restart(&mut world, "node2", 200);
        assert_eq!(attributes(&mut world, "node2"), ["lsn=7", "pingd=1"], "level {level}");
        assert!(!world.node("node1").cib_text().contains("lsn"));
        let intervals = Vec::from_iter(world.calls.iter().flatten().map(|(.., run)| run.interval));
        assert!(changes(&world).is_empty() && intervals.contains(&0) && intervals.contains(&20_000));
    }
}

#[test]
fn what_a_peer_sets_during_a_restart_wins_unless_that_takes_long() {
    for (gap, expected) in [(200, vec!["lsn=8"]), (70_000, vec![])] {
        let mut world =
            world_after(&format!("{CLUSTER}property stonith-enabled=false maintenance-mode=true\n")).unwrap();
        world.crash("node2");
        world.run(100);
        for update in [AttributeUpdate::set("node2", "lsn", "8"), AttributeUpdate::delete("node2", "pingd")] {
            world.request("node1", Request::UpdateAttribute(update));
        }
        restart(&mut world, "node2", gap);
        assert_eq!(attributes(&mut world, "node2"), expected, "after {gap} ms");
    }
}

#[test]
fn a_node_that_returns_during_its_fencing_loses_only_its_unfencing() {
    let mut world =
        cluster("attribute node2 \"#node-unfenced=1\"\nagent pdu reboot takes 10s\nagent pdu reboot fails\n");
    let is_unfenced = |world: &World| world.node("node1").cib_text().contains("#node-unfenced");
    assert!(is_unfenced(&world));
    restart(&mut world, "node2", 5_000);
    assert_eq!(attributes(&mut world, "node2"), ["pingd=1"]);
    assert!(!is_unfenced(&world));
}

#[test]
fn old_failures_and_roles_are_not_taken_for_new_ones() {
    let roles = "primitive db Stateful op monitor interval=20s op monitor interval=19s role=Promoted\n\
                 clone dbs db meta promotable=true\nlocation role dbs rule role=Promoted 10: defined #uname\n\
                 attribute node2 master-db=100\nfail db on node2\nattribute node3 master-db=200\n";
    let unmanaged = "property maintenance-mode=false\nrsc_defaults is-managed=false\nfail web\nlaunch web on node2\nwait 1m\n\
                     rsc_defaults is-managed=true\n";
    for events in ["fail web\n", roles, unmanaged] {
        let mut world = cluster(events);
        for _ in 0..2 {
            restart(&mut world, "node2", 200);
            assert_eq!(changes(&world), [""; 0], "{events}");
        }
    }
}

#[test]
fn a_guest_is_reconnected_also_after_an_upgrade() {
    let text = "nodes node1 node2\nprimitive pdu stonith:fence_pdu params pcmk_host_list=node1,node2\nguest guest1 in machine\n\
                primitive machine Dummy meta remote-node=guest1\nprimitive web Dummy\n\
                location web-place web 100: guest1\nlocation machine-place machine 100: node2\nstart\n";
    for is_upgrade in [false, true] {
        let mut world = world_after(&format!("protocol {}\n{text}", if is_upgrade { 3 } else { 4 })).unwrap();
        let (id, cib) = (world.id("node2"), world.node("node2").cib_text());
        world.calls = Some(Vec::new());
        world.crash("node2");
        if is_upgrade {
            world.hosts.get_mut(&id).unwrap().records.checkpoint = Checkpoint::of_status(&cib, id, &[]).ok();
        }
        restart(&mut world, "node2", 200);
        assert_eq!(changes(&world), [""; 0], "{}", world.timeline_text());
        assert!(world.calls.iter().flatten().any(|(_, host, _)| host == "guest1"));
    }
}

#[test]
fn a_clean_stop_leaves_nothing_to_restore() {
    let mut world = cluster("");
    world.step(world.id("node2"), Input::Shutdown { escalate: false });
    wait(&mut world, 60_000, |world| world.host("node2").node.is_none());
    restart(&mut world, "node2", 200);
    assert_eq!(attributes(&mut world, "node2"), [""; 0]);
}

#[test]
fn after_a_minute_only_failures_and_a_standby_are_restored() {
    let mut world =
        cluster("property stonith-enabled=false\nattribute node3 standby=on\nattribute node3 pingd=1\n");
    set(&mut world, AttributeUpdate::set("node3", "fail-count-web#start_0", "2"));
    restart(&mut world, "node3", 61_000);
    assert_eq!(attributes(&mut world, "node3"), ["fail-count-web#start_0=2", "standby=on"]);
}

#[test]
fn a_node_that_was_fenced_meanwhile_restores_nothing() {
    let mut world = cluster("attribute node3 pingd=1\nagent pdu reboot lies\n");
    restart(&mut world, "node3", 20_000);
    assert_eq!(world.node("node1").status().fencing.len(), 1);
    assert_eq!(attributes(&mut world, "node3"), [""; 0]);
}

#[test]
fn a_service_that_has_moved_meanwhile_is_not_restarted_for_an_old_history() {
    let mut world = cluster("property stonith-enabled=false\nrsc_defaults resource-stickiness=1000\n");
    world.break_resource("node2", "web");
    restart(&mut world, "node2", 20_000);
    assert_eq!(changes(&world), ["start web node1"]);
    assert_eq!(attributes(&mut world, "node2"), ["pingd=1"]);
}

#[test]
fn a_stop_that_fails_without_its_daemon_is_a_failed_stop() {
    let mut world = cluster("");
    world.agents.codes.insert("web:stop:node2".to_owned(), 1);
    move_until(&mut world, "stop", "node2");
    world.run(9_900);
    world.crash("node2");
    world.run(500);
    world.start("node2");
    wait(&mut world, 5_000, |world| !world.host("node2").powered);
    assert_eq!(changes(&world)[..1], ["stop web node2"]);
}

#[test]
fn a_start_with_an_unknown_result_has_failed_without_a_ban() {
    let mut world = cluster("");
    move_until(&mut world, "start", "node1");
    world.crash_with_shims("node1");
    restart(&mut world, "node1", 200);
    assert_eq!(changes(&world), ["stop web node2", "start web node1", "stop web node1", "start web node1"]);
    assert!(attributes(&mut world, "node1").iter().all(|it| !it.starts_with("fail-count")));
}

#[test]
fn a_stop_with_an_unknown_result_is_repeated() {
    let mut world = cluster("");
    move_until(&mut world, "stop", "node2");
    world.crash_with_shims("node2");
    restart(&mut world, "node2", 200);
    assert_eq!(changes(&world), ["stop web node2", "stop web node2", "start web node1"]);
}

#[test]
fn a_change_of_parameters_during_the_restart_stops_what_was_started() {
    let mut world = cluster("");
    world.crash("node2");
    world.run(100);
    let xml = "<resources><primitive id='web'><instance_attributes id='web-instance_attributes'>\
               <nvpair id='web-instance_attributes-port' name='port' value='81'/></instance_attributes></primitive></resources>";
    super::change(&mut world, "node1", super::modify(xml));
    restart(&mut world, "node2", 200);
    let calls = world.calls.iter().flatten().filter(|(.., run)| run.action != Op::Monitor);
    let ports = Vec::from_iter(calls.map(|(.., run)| format!("{} {}", run.action, run.parameters["port"])));
    assert_eq!(ports, ["stop 80", "start 81"]);
}

#[test]
fn a_daemon_that_crashes_before_it_joins_gains_no_time() {
    let mut world = cluster("");
    for _ in 0..10 {
        world.crash("node2");
        world.run(1_000);
        world.start("node2");
        world.freeze("node2");
        world.run(10);
    }
    assert!(world.events.iter().any(|(.., event)| matches!(event.kind, EventKind::FenceStarted(_))));
}

#[test]
fn the_status_of_an_older_release_gives_the_same_checkpoint() {
    let mut world = cluster("protocol 3\n");
    let values =
        [("lsn", "7"), ("master-web", "5"), ("pingd", "1")].map(|(name, value)| (name.into(), value.into()));
    let (id, cib) = (world.id("node2"), world.node("node2").cib_text());
    world.crash("node2");
    world.hosts.get_mut(&id).unwrap().records.checkpoint =
        Some(Checkpoint::of_status(&cib, id, &values).unwrap());
    restart(&mut world, "node2", 200);
    assert_eq!(attributes(&mut world, "node2"), ["lsn=7", "pingd=1"], "the score was not in effect yet");
    assert_eq!(changes(&world), [""; 0]);
    active(&world, "web", &["node2"]);
}

#[test]
fn an_upgrade_waits_for_a_fencing_but_not_for_a_local_agent() {
    let mut world = cluster("");
    move_until(&mut world, "stop", "node2");
    assert_eq!(world.node("node2").restart_waits_for(), None);
    world.agents.durations.insert("pdu:reboot".to_owned(), 5_000);
    world.request("node1", Request::Fence(demo::fence("node3", "reboot")));
    world.run(1_000);
    assert_eq!(world.node("node2").restart_waits_for().as_deref(), Some("the fencing of node3"));
}

/// Rule 4.59.9.
#[test]
fn the_loss_of_corosync_leaves_the_watchdog_armed_only_after_quorum() {
    for (events, is_armed) in [("start", true), ("primitive app Dummy\nstart node1\nrestart node1", false)] {
        let setup = "nodes node1 node2 node3\nwatchdog 5s\nproperty stonith-watchdog-timeout=10s";
        let mut world = world_after(&format!("{setup}\n{events}\n")).unwrap();
        world.step(world.id("node1"), Input::MessagingLost { reason: "killed".to_owned() });
        assert_eq!(world.host("node1").watchdog.is_some(), is_armed, "{events}");
    }
}
