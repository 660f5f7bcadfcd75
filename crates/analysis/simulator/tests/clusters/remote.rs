//! Remote nodes: connections, what runs behind them, their loss (rules 4.71 and 4.73).

use super::{active, change, dummies, handed_out, modify, settled, started, wait};
use cluster::{AttributeUpdate, Request};
use simulator::{World, demo};

/// A connection, and what only its node may run.
const FAR: &str = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'><operations>\
    <op id='far-m' name='monitor' interval='30s' timeout='10s'/>\
    <op id='far-start' name='start' interval='0s' timeout='60s'/></operations></primitive>";

const AWAY: &str = "<rsc_location id='web-far' rsc='web' node='far' score='1000'/>\
    <rsc_location id='far-1' rsc='far' node='node1' score='10'/>";

/// Three nodes, and a remote host with a service.
fn with_remote(seed: u64, fencing: bool) -> World {
    let mut world = started(3, seed);
    world.add_remote("far");
    load(&mut world, &dummies(&["web"], AWAY), FAR, fencing);
    assert_eq!(world.active_anywhere("web"), ["far"], "{}", world.timeline_text());
    world
}

/// Loads a configuration with more resources, and settles.
fn load(world: &mut World, configuration: &str, more: &str, fencing: bool) {
    let mut text = configuration.replace("</resources>", &format!("{more}</resources>"));
    if fencing {
        let device = "<primitive id='pdu' class='stonith' type='fence_pdu'><instance_attributes id='pdu-p'>\
                      <nvpair id='pdu-h' name='pcmk_host_list' value='far node1 node2 node3'/>\
                      </instance_attributes></primitive></resources>";
        text = text.replace("value='false'", "value='true'").replace("</resources>", device);
    }
    world.request("node1", demo::load(&text));
    settled(world, 120_000);
}

fn state(world: &World) -> String {
    let text = world.node("node2").cib_text();
    let at = text.find("<node_state id=\"far\"").expect("a state");
    text[at..].split('>').next().unwrap_or_default().to_owned()
}

#[test]
fn services_run_on_a_remote_node_and_are_recovered_there() {
    let mut world = with_remote(1000, false);
    assert_eq!(world.host("node1").active, Vec::<String>::new());
    assert!(state(&world).contains("remote_node=\"true\""), "{}", state(&world));
    world.request("node2", Request::FailResource { resource: "web".to_owned(), node: "far".to_owned() });
    world.run(30_000);
    let far = world.remotes.get_mut("far").expect("a remote host");
    assert_eq!(far.starts, 2);
    far.active.clear();
    wait(&mut world, 20_000, |world| world.active_anywhere("web") == ["far"]);
    settled(&mut world, 60_000);
    assert!(
        world.node("node3").cib_text().contains("fail-count-web#monitor_10000"),
        "{}",
        world.timeline_text()
    );
    // its attributes and standby are those of any node
    world.request("node3", Request::UpdateAttribute(AttributeUpdate::set("far", "rack", "7")));
    world.request("node3", Request::Standby { node: "far".to_owned(), on: true, until_restart: false });
    wait(&mut world, 20_000, |world| !world.active_on("web").is_empty());
    settled(&mut world, 60_000);
    assert!(world.node("node1").cib_text().contains("status-far-rack"));
    world.request("node3", Request::Standby { node: "far".to_owned(), on: false, until_restart: false });
    wait(&mut world, 20_000, |world| world.active_anywhere("web") == ["far"]);
}

#[test]
fn rule_4_73_7_a_remote_host_that_wants_to_leave_is_emptied_first() {
    let mut world = with_remote(1005, false);
    world.leave_remote("far");
    wait(&mut world, 20_000, |world| !world.active_on("web").is_empty());
    assert!(handed_out(&world, "node2", "stop web far") == 1, "{}", world.timeline_text());
    active(&world, "web", &world.active_on("web").iter().map(String::as_str).collect::<Vec<_>>());
}

#[test]
fn rule_4_73_5_the_loss_of_a_remote_node_in_maintenance_is_quiet() {
    let mut world = with_remote(1006, true);
    world.request("node1", Request::Maintenance { node: Some("far".to_owned()), on: true });
    world.run(100);
    settled(&mut world, 60_000);
    assert!(state(&world).contains("node_in_maintenance=\"1\""), "{}", state(&world));
    world.power_off_remote("far");
    world.run(60_000);
    world.power_on_remote("far");
    settled(&mut world, 200_000);
    // the host came back without it, and a node in maintenance is given nothing
    assert_eq!((world.active_anywhere("web").len(), world.active_on("web").len()), (1, 1));
    assert!(!world.timeline_text().contains("FenceStarted"), "{}", world.timeline_text());
    assert!(!world.node("node2").cib_text().contains("fail-count-far"), "{}", world.timeline_text());
    world.request("node1", Request::Maintenance { node: Some("far".to_owned()), on: false });
    wait(&mut world, 60_000, |world| world.active_anywhere("web") == ["far"]);
}

/// Rule 4.36.2: nobody can look at what goes on running behind a lost connection.
#[test]
fn a_refresh_does_not_forget_what_runs_on_a_remote_host_that_is_away() {
    let mut world = with_remote(1007, true);
    world.request("node1", Request::Maintenance { node: Some("far".to_owned()), on: true });
    world.run(100);
    settled(&mut world, 60_000);
    world.cut_remote("far", true);
    wait(&mut world, 60_000, |world| state(world).contains("in_ccm=\"false\""));
    let (resource, node, operation, interval) = (None, None, None, None);
    world.request("node1", Request::Cleanup { resource, node, operation, interval, only_failed: false });
    world.run(20_000);
    assert!(world.violations.is_empty(), "{}\n{:#?}", world.timeline_text(), world.violations);
    assert_eq!(world.active_anywhere("web"), ["far"], "{}", world.timeline_text());
}

type Fault = (&'static str, fn(&mut World));

/// Faults that the remote host and its services must not suffer from.
const HARMLESS: [Fault; 4] = [
    ("the holder loses power", |world| world.power_off("node1")),
    ("the holder's daemon is killed", |world| world.crash("node1")),
    ("the connection moves", |world| {
        change(world, "node2", modify("<rsc_location id='far-1' node='node3'/>"));
    }),
    ("the network is slow", |world| world.remotes.get_mut("far").expect("a host").delay = 2000),
];

const HARMFUL: [Fault; 7] = [
    ("the whole cluster restarts and the network is cut", |world| {
        world.cut_remote("far", true);
        ["node1", "node2", "node3"].into_iter().for_each(|node| world.power_off(node));
        ["node1", "node2", "node3"].into_iter().for_each(|node| world.power_on_after(node, 5000));
    }),
    ("the network is cut", |world| world.cut_remote("far", true)),
    ("the remote daemon is killed", |world| world.crash_remote("far")),
    ("another cluster connects", |world| world.claim_remote("far")),
    ("the connection is half open", |world| {
        world.power_off_remote("far");
        world.power_on_remote("far");
    }),
    ("the holder loses power and the network is cut", |world| {
        world.cut_remote("far", true);
        world.power_off("node1");
    }),
    ("the holder loses power and the key is wrong", |world| {
        world.remotes.get_mut("far").expect("a host").has_wrong_key = true;
        world.power_off("node1");
    }),
];

/// Lets five minutes pass, in which `web` never runs twice and after which it runs.
fn recovers(world: &mut World, what: &str) {
    world.run_while(300_000, |world| world.active_anywhere("web").len() > 1);
    let on = world.active_anywhere("web");
    assert!(
        world.violations.is_empty() && on.len() == 1,
        "{}\n{what}: {on:?} {:?}",
        world.timeline_text(),
        world.violations
    );
}

#[test]
fn no_fault_makes_a_service_run_twice_while_it_starts_or_stops() {
    let prefer = |world: &mut World, node: &str, wait: u64| {
        change(world, "node2", modify(&format!("<rsc_location id='web-far' node='{node}'/>")));
        world.run(wait);
    };
    let mut world = with_remote(1010, true);
    world.agents.durations.extend([("web:start".to_owned(), 8000), ("web:stop".to_owned(), 8000)]);
    // each moment follows from the one before
    let moments = [
        ("running", "far", 100),
        ("stopping", "node2", 1000),
        ("elsewhere", "node2", 30_000),
        ("starting", "far", 9000),
        ("starting, no longer wanted", "node2", 100),
    ];
    for (moment, node, wait) in moments {
        prefer(&mut world, node, wait);
        for (what, fault) in HARMLESS.iter().chain(&HARMFUL) {
            let mut world = world.clone();
            world.agents.durations.clear();
            fault(&mut world);
            recovers(&mut world, &format!("{moment}: {what}"));
        }
    }
}

#[test]
fn harmless_faults_restart_nothing_and_monitoring_goes_on() {
    let before = with_remote(1011, true);
    for (what, fault) in HARMLESS {
        let mut world = before.clone();
        fault(&mut world);
        recovers(&mut world, what);
        let far = world.remotes.get_mut("far").expect("a host");
        assert_eq!((far.starts, far.active.pop().is_some()), (1, true), "{}\n{what}", world.timeline_text());
        recovers(&mut world, what);
    }
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn a_node_that_dies_with_fifty_connections_restarts_no_service() {
    let mut world = started(3, 1012);
    world.reboot_after = None;
    let (mut connections, mut constraints, mut services) = (String::new(), String::new(), Vec::new());
    for number in 0..50 {
        let (far, web) = (format!("far{number}"), format!("web{number}"));
        world.add_remote(&far);
        connections += &FAR.replace("far", &far);
        constraints += &AWAY
            .replace("far", &far)
            .replace("web", &web)
            .replace("'1000'", "'1000' resource-discovery='exclusive'");
        services.push(web);
    }
    let services: Vec<&str> = services.iter().map(String::as_str).collect();
    load(&mut world, &dummies(&services, &constraints), &connections, true);
    assert!(world.remotes.keys().all(|far| world.connected_to(far) == ["node1"]));
    world.power_off("node1");
    world.run(5000);
    settled(&mut world, 120_000);
    for (name, host) in &world.remotes {
        assert_eq!(
            (host.starts, host.active.len(), world.connected_to(name).len()),
            (1, 1, 1),
            "{}\n{name}",
            world.timeline_text()
        );
    }
}

#[test]
fn a_service_in_a_guest_recovers_with_the_guest() {
    let mut before = started(3, 1013);
    before.reboot_after = None;
    before.add_guest("far", "vm");
    let guest = "<meta_attributes id='vm-m'><nvpair id='vm-n' name='remote-node' value='far'/></meta_attributes></primitive>";
    let text =
        dummies(&["vm", "web"], &AWAY.replace("rsc='far'", "rsc='vm'")).replacen("</primitive>", guest, 1);
    load(&mut before, &text, "", true);
    for (what, fault) in [HARMLESS[0], HARMLESS[2], HARMFUL[2], HARMFUL[4]] {
        let mut world = before.clone();
        fault(&mut world);
        recovers(&mut world, what);
        let far = &world.remotes["far"];
        assert_eq!((far.starts, far.active.len()), (2, 1), "{}\n{what}", world.timeline_text());
        assert_eq!(world.connected_to("far"), world.active_on("vm"));
    }
}

#[test]
fn rule_4_73_11_services_do_not_wait_for_a_remote_host_that_stays_off() {
    let mut before = started(3, 1014);
    before.reboot_after = None;
    before.add_remote("far");
    let chain = "<rsc_location id='db-far' rsc='db' node='far' score='1000'/><rsc_order id='o' first='db' then='web'/>";
    load(&mut before, &dummies(&["db", "web"], &format!("{AWAY}{chain}")), FAR, true);
    before.agents.durations.insert("db:start".to_owned(), 2000);
    for fault in [World::leave_remote, World::crash_remote] {
        let mut world = before.clone();
        fault(&mut world, "far");
        wait(&mut world, 10_000, |world| !world.active_on("web").is_empty());
        world.power_on_remote("far");
        wait(&mut world, 10_000, |world| world.active_anywhere("web") == ["far"]);
    }
}

/// Seed 1000007110.
#[test]
fn a_cleanup_does_not_hide_that_a_guest_is_still_being_stopped() {
    let mut world = started(3, 1020);
    world.add_guest("guest", "vm");
    let vm = "<primitive id='vm' class='ocf' provider='systole' type='Dummy'><meta_attributes id='vm-m'>\
              <nvpair id='vm-n' name='remote-node' value='guest'/></meta_attributes></primitive>";
    let places = "<rsc_location id='web-guest' rsc='web' node='guest' score='1000'/>\
                  <rsc_location id='vm-1' rsc='vm' node='node1' score='1000'/>";
    load(&mut world, &dummies(&["web"], places), vm, true);
    assert_eq!(world.active_anywhere("web"), ["guest"], "{}", world.timeline_text());
    world.agents.durations.insert("vm:stop".to_owned(), 15_000);
    world.request("node2", Request::FailResource { resource: "vm".to_owned(), node: "node1".to_owned() });
    wait(&mut world, 5000, |world| world.host("node1").is_doing("stop", "vm"));
    let (resource, node, operation, interval) = (None, None, None, None);
    world.request("node2", Request::Cleanup { resource, node, operation, interval, only_failed: true });
    let wish =
        "<constraints><rsc_location id='web-2' rsc='web' node='node2' score='INFINITY'/></constraints>";
    change(&mut world, "node2", modify(wish));
    wait(&mut world, 60_000, |world| !world.active_on("web").is_empty());
    assert_eq!(world.active_anywhere("web"), ["node2"], "{}", world.timeline_text());
}

/// Rule 4.73.13. `node3` reboots `far` while it is cut off, and hears of its success when the others use that host again.
#[test]
fn the_late_success_of_a_reboot_proves_nothing_of_a_later_connection() {
    let mut world = with_remote(1021, true);
    world.reboot_after = Some(5000);
    let only_far = "<primitive id='pdu'><instance_attributes id='pdu-p'><nvpair id='pdu-h' value='far'/>\
                    </instance_attributes></primitive>";
    change(&mut world, "node2", modify(only_far));
    let at_once = "<primitive id='web'><meta_attributes id='web-r'><nvpair id='web-q' name='requires' value='quorum'/>\
                   </meta_attributes></primitive>";
    change(&mut world, "node2", modify(at_once));
    settled(&mut world, 60_000);
    world.split(&[&["node1", "node2"], &["node3"]]);
    world.run(5000);
    world.agents.fence_lag = 55_000;
    world.request("node3", Request::Fence(demo::fence("far", "reboot")));
    wait(&mut world, 5000, |world| world.active_anywhere("web").is_empty());
    world.agents.fence_lag = 0;
    wait(&mut world, 50_000, |world| world.active_anywhere("web") == ["far"]);
    world.heal();
    recovers(&mut world, "the success comes");
    assert_eq!(world.remotes["far"].starts, 2, "{}", world.timeline_text());
}
