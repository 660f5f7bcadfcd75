//! Policies of the configuration as they show in a live cluster.

use cluster::Request;
use simulator::World;

use super::{
    active, change, configured, demo_cluster, dummies, handed_out, modify, property, settled, started, wait,
};

#[test]
fn a_changed_interval_replaces_the_monitor_only() {
    let mut world = configured(84, &dummies(&["a"], ""));
    change(&mut world, "node1", modify("<op id='a-monitor' interval='5s' name='monitor'/>"));
    world.run(50);
    settled(&mut world, 60_000);
    let place = world.active_on("a")[0].clone();
    assert_eq!(handed_out(&world, "node1", &format!("start a {place}")), 1);
    let text = world.node("node1").cib_text();
    assert!(text.contains("a_monitor_5000") && !text.contains("a_monitor_10000"), "{text}");
    assert_eq!(world.node(&place).status().recurring, 1);
}

#[test]
fn a_resource_removed_from_the_configuration_is_stopped_and_forgotten() {
    let mut world = configured(85, &dummies(&["a", "b"], ""));
    change(
        &mut world,
        "node1",
        cluster::Edit::DeleteXpath { xpath: "//primitive[@id='a']".to_owned(), all: true },
    );
    world.run(50);
    settled(&mut world, 60_000);
    active(&world, "a", &[]);
    assert!(!world.node("node2").cib_text().contains("lrm_resource id=\"a\""), "{}", world.timeline_text());
}

/// Rule 1.6.5: the DC looks at hours in the local zone.
#[test]
fn hours_are_those_of_the_local_zone() {
    // the clusters begin at 08:00 UTC
    let wish = "<rsc_location id='l' rsc='a'><rule id='r' score='10'><expression id='e' attribute='#uname' operation='eq' \
                value='node2'/><date_expression id='d' operation='date_spec'><date_spec id='s' hours='17'/>\
                </date_expression></rule></rsc_location>";
    let mut world = configured(83, &dummies(&["a"], wish));
    active(&world, "a", &["node1"]);
    world.offset = 9 * 3600;
    property(&mut world, "cluster-delay", "61s");
    active(&world, "a", &["node2"]);
}

/// One resource whose monitor begins so late.
fn delayed(seed: u64, delay: &str) -> World {
    let monitor = "name='monitor' interval='10s'";
    let with_delay = format!("{monitor} start-delay='{delay}'");
    configured(seed, &dummies(&["a"], "").replace(monitor, &with_delay))
}

#[test]
fn rule_4_10_8_a_monitor_that_begins_much_later_holds_up_no_plan() {
    let mut world = delayed(88, "400s");
    let node = world.active_on("a")[0].clone();
    let shows = |world: &World, result: &str| {
        let cib = world.node(&node).cib_text();
        cib.split("<lrm_rsc_op ").any(|op| op.contains("id=\"a_monitor_10000\"") && op.contains(result))
    };
    assert!(shows(&world, "rc-code=\"193\""), "{}", world.timeline_text());
    // another plan asks for it again, which changes nothing
    world.run(200_000);
    property(&mut world, "migration-limit", "7");
    assert!(shows(&world, "rc-code=\"193\""), "{}", world.timeline_text());
    world.run(201_000);
    settled(&mut world, 1000);
    assert!(shows(&world, "rc-code=\"0\""), "{}", world.timeline_text());
}

#[test]
fn rule_4_10_5_a_stop_does_not_wait_for_a_monitor_that_begins_later() {
    let mut world = started(3, 89);
    let monitor = "name='monitor' interval='10s'";
    let with_delay = format!("{monitor} start-delay='200s'");
    let configuration = dummies(&["a"], "").replace(monitor, &with_delay);
    world.request("node1", simulator::demo::load(&configuration));
    wait(&mut world, 30_000, |world| !world.active_on("a").is_empty());
    world.run(5000);
    let xml = "<primitive id='a'><meta_attributes id='a-meta'>\
               <nvpair id='a-role' name='target-role' value='Stopped'/></meta_attributes></primitive>";
    change(&mut world, "node1", modify(xml));
    wait(&mut world, 10_000, |world| world.active_on("a").is_empty());
    settled(&mut world, 60_000);
}

#[test]
fn rule_4_10_9_a_node_that_leaves_refuses_a_start_and_that_is_no_failure() {
    let mut world = started(3, 90);
    let prefers = "<rsc_location id='l' rsc='a' node='node2' score='10'/>";
    world.request("node1", simulator::demo::load(&dummies(&["a"], prefers)));
    let ordered = |world: &World, by: &str| handed_out(world, by, "start a node2") > 0;
    // some members hear of the order before node2 does
    wait(&mut world, 30_000, |world| ordered(world, "node1") || ordered(world, "node3"));
    assert!(!ordered(&world, "node2"), "{}", world.timeline_text());
    let id = world.id("node2");
    world.step(id, cluster::Input::Shutdown { escalate: false });
    wait(&mut world, 30_000, |world| world.host("node2").ended.is_some());
    let gone = |world: &World| !world.active_on("a").is_empty();
    wait(&mut world, 30_000, gone);
    assert!(ordered(&world, "node2"), "{}", world.timeline_text());
    let refused = |event: &cluster::Event| {
        matches!(&event.kind, cluster::EventKind::OperationDone { action, status, .. }
            if action == "start" && status == cluster::ExecutionStatus::Refused.text())
    };
    assert_eq!(world.events.iter().filter(|(_, _, event)| refused(event)).count(), 3);
    assert!(!world.node("node1").cib_text().contains("fail-count-a"), "{}", world.timeline_text());
    assert!(world.active_on("a") != ["node2"], "{}", world.timeline_text());
}

#[test]
fn rule_4_10_2_what_a_delayed_monitor_holds_back_is_no_failure() {
    let monitor = "<op id='a-monitor' name='monitor' interval='10s' timeout='20s'/>";
    let delayed = "<op id='a-slow' name='monitor' interval='5s' timeout='20s' start-delay='200s'/>";
    let configuration = dummies(&["a"], "").replace(monitor, &format!("{monitor}{delayed}"));
    let mut world = started(3, 92);
    world.request("node1", simulator::demo::load(&configuration));
    wait(&mut world, 30_000, |world| !world.active_on("a").is_empty());
    world.run(300_000);
    settled(&mut world, 1000);
    let text = world.node("node1").cib_text();
    assert!(
        !text.contains("fail-count-a") && text.contains("\"a_monitor_5000\""),
        "{}",
        world.timeline_text()
    );
}

/// Rules 4.34.4 and 4.35.3: a node that leaves in maintenance leaves its resources running, and is not fenced.
#[test]
fn a_node_in_maintenance_leaves_its_resources_running() {
    let mut world = demo_cluster(330);
    let xml = "<nodes><node id='1'><instance_attributes id='nodes-1'>\
               <nvpair id='nodes-1-m' name='maintenance' value='true'/></instance_attributes></node></nodes>";
    change(&mut world, "node2", modify(xml));
    world.run(100);
    settled(&mut world, 60_000);
    let id = world.id("node1");
    world.step(id, cluster::Input::Shutdown { escalate: false });
    wait(&mut world, 30_000, |world| world.host("node1").ended.is_some());
    world.run(60_000);
    active(&world, "WEB", &["node1"]);
    assert!(world.host("node1").powered, "{}", world.timeline_text());
}

/// Rule 4.36.2: what was forgotten a moment ago is looked for before the node may leave, and stays where it is.
#[test]
fn a_refresh_just_before_a_node_leaves_in_maintenance_makes_nothing_run_twice() {
    let device = "<primitive id='pdu' class='stonith' type='fence_pdu'><instance_attributes id='pdu-p'>\
                  <nvpair id='pdu-h' name='pcmk_host_list' value='node1 node2 node3'/>\
                  </instance_attributes></primitive></resources>";
    let configuration = dummies(&["a"], "<rsc_location id='l' rsc='a' node='node2' score='9'/>")
        .replace("value='false'", "value='true'")
        .replace("</resources>", device);
    for (seed, between) in (340..).zip([0, 2, 10, 50, 500]) {
        let mut world = configured(seed, &configuration);
        active(&world, "a", &["node2"]);
        world.request("node1", Request::Maintenance { node: Some("node2".to_owned()), on: true });
        world.run(100);
        settled(&mut world, 60_000);
        let (resource, node, operation, interval) = (None, None, None, None);
        world.request("node1", Request::Cleanup { resource, node, operation, interval, only_failed: false });
        world.run(between);
        let id = world.id("node2");
        world.step(id, cluster::Input::Shutdown { escalate: false });
        wait(&mut world, 30_000, |world| world.host("node2").ended.is_some());
        world.run(60_000);
        active(&world, "a", &["node2"]);
        assert!(world.host("node2").powered, "{}", world.timeline_text());
    }
}

/// Rule 4.35.6.
#[test]
fn without_startup_probes_nothing_is_probed() {
    let mut world = configured(332, &dummies(&[], ""));
    property(&mut world, "enable-startup-probes", "false");
    change(
        &mut world,
        "node1",
        modify("<resources><primitive id='a' class='ocf' provider='systole' type='Dummy'/></resources>"),
    );
    world.run(100);
    settled(&mut world, 60_000);
    assert_eq!(world.active_on("a").len(), 1, "{}", world.timeline_text());
    for node in ["node1", "node2", "node3"] {
        assert_eq!(handed_out(&world, "node1", &format!("monitor a {node}")), 0, "{}", world.timeline_text());
    }
}

/// Seed 2391.
#[test]
fn who_lost_quorum_and_cannot_be_fenced_keeps_nobody_from_coming_back() {
    let mut world = demo_cluster(96);
    property(&mut world, "no-quorum-policy", "suicide");
    let xml = "<resources><primitive id='fence'><instance_attributes id='fence-params'>\
               <nvpair id='fence-hosts' name='pcmk_host_list' value='node2 node3'/></instance_attributes></primitive></resources>";
    change(&mut world, "node2", modify(xml));
    world.run(100);
    settled(&mut world, 60_000);
    world.power_off("node2");
    world.power_off("node3");
    world.run(10_000);
    assert!(world.timeline_text().contains("node1 cannot be fenced"), "{}", world.timeline_text());
    world.power_on("node2");
    world.start("node2");
    settled(&mut world, 60_000);
    assert!(world.host("node2").powered, "{}", world.timeline_text());
    assert_eq!(world.active_on("WEB").len(), 1);
}
