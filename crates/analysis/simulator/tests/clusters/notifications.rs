//! The survivors of a power loss get the same notifications, however soon the fencing ends.

use std::collections::BTreeMap;

use cluster::fencing::devices::Devices;
use cluster::{EventKind, Op};
use simulator::World;
use simulator::scenario::world_after;

use super::{change, modify, settled};

const NODES: [&str; 3] = ["node1", "node2", "node3"];

/// The `CRM_meta_notify_*` variables of one call.
type Notification = BTreeMap<String, String>;

/// node1 is the DC. With `promoted`, the clone is promotable and prefers that node.
fn cluster(promoted: Option<&str>, is_early: bool) -> World {
    let roles = promoted.map_or_else(String::new, |node| {
        format!(
            "promotable=true;location any dbs rule role=Promoted 10: defined #uname;\
                 location best dbs rule role=Promoted 50: #uname eq {node}"
        )
    });
    let early = if is_early { "property early-fencing=if-off early-fencing-hurry=true" } else { "" };
    let text = format!(
        "nodes node1 node2 node3;check transitions;{early};\
         primitive pdu stonith:fence_apc params pcmk_host_list=node1,node2,node3;\
         primitive db Stateful;clone dbs db meta notify=true {roles};agent pdu status takes 300ms;start;"
    );
    let mut world = world_after(&text.replace(';', "\n")).expect("it plays");
    // early fencing needs a tested device
    let input = cib::rule::RuleInput::at(cib::iso8601::DateTime::EPOCH);
    let devices = Devices::read(&world.node("node2").cib(), &input);
    for (id, name) in (1..).zip(NODES) {
        let xml = format!(
            "<node id='{id}'><instance_attributes id='n{id}'><nvpair id='proof{id}' name='fence-proven' \
             value='2027-01-01T00:00:00Z off by pdu on node2 digest={}'/></instance_attributes></node>",
            devices.digest(name, &["pdu".to_owned()])
        );
        change(&mut world, "node1", modify(&xml));
    }
    settled(&mut world, 60_000);
    world.reboot_after = None;
    world.use_ring(1650);
    world.run_ring(3000);
    world
}

/// Adds a monitor, whose first run takes 15 seconds.
fn make_busy(world: &mut World) {
    world.agents.durations.insert("db:monitor".to_owned(), 15_000);
    let xml = "<primitive id='db'><operations><op id='slow' name='monitor' interval='1h'/></operations></primitive>";
    change(world, "node2", modify(xml));
    world.run_ring(1000);
}

/// By survivor.
fn after_power_loss(
    promoted: Option<&str>,
    lost: &str,
    is_early: bool,
    is_busy: bool,
) -> BTreeMap<String, Vec<Notification>> {
    let mut world = cluster(promoted, is_early);
    assert_eq!(world.node("node2").dc(), Some("node1"));
    if is_busy {
        make_busy(&mut world);
    }
    world.calls = Some(Vec::new());
    let seen = world.events.len();
    world.power_off(lost);
    world.run_ring(10_000);
    let is_fenced = world.events[seen..].iter().any(|(.., it)| matches!(it.kind, EventKind::FenceDone(_)));
    let is_monitoring = NODES.iter().any(|node| world.host(node).is_doing("monitor", "db"));
    let was_hurried = !world.ring.hurried.is_empty();
    assert_eq!((is_fenced, was_hurried), (true, is_early), "{}", world.timeline_text());
    assert_eq!(is_monitoring, is_busy, "{}", world.timeline_text());
    world.run_ring(60_000);
    settled(&mut world, 0);
    let mut heard = BTreeMap::<String, Vec<Notification>>::new();
    for (_, host, run) in world.calls.into_iter().flatten().filter(|(.., run)| run.action == Op::Notify) {
        let mut variables = run.parameters;
        variables.retain(|name, _| name.starts_with("CRM_meta_notify_"));
        heard.entry(host).or_default().push(variables);
    }
    heard
}

/// `cases`: the promoted node and the lost one. `expected`: the notifications of each survivor.
fn compare(cases: [(Option<&str>, &str); 2], expected: &[&str]) {
    let mut differences = Vec::new();
    for (promoted, lost) in cases {
        let ordinary = after_power_loss(promoted, lost, false, false);
        assert_eq!(ordinary.len(), 2);
        for calls in ordinary.values() {
            let name = |it: &Notification| {
                format!("{}-{}", it["CRM_meta_notify_type"], it["CRM_meta_notify_operation"])
            };
            assert_eq!(calls.iter().map(name).collect::<Vec<_>>(), expected);
            assert!(calls.iter().all(|it| it["CRM_meta_notify_stop_uname"] == lost), "{ordinary:?}");
        }
        for (is_early, is_busy) in [(false, true), (true, false), (true, true)] {
            let heard = after_power_loss(promoted, lost, is_early, is_busy);
            if heard != ordinary {
                let case = format!("{lost} is lost; early fencing: {is_early}; busy: {is_busy}");
                differences.push(format!("{case}\nexpected {ordinary:?}\nfound    {heard:?}"));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn the_loss_of_an_instance() {
    compare([(None, "node3"), (None, "node1")], &["pre-stop", "post-stop"]);
}

#[test]
fn the_loss_of_an_unpromoted_instance() {
    compare([(Some("node2"), "node3"), (Some("node2"), "node1")], &["pre-stop", "post-stop"]);
}

#[test]
fn the_loss_of_the_promoted_instance() {
    let expected = ["pre-demote", "post-demote", "pre-stop", "post-stop", "pre-promote", "post-promote"];
    compare([(Some("node3"), "node3"), (Some("node1"), "node1")], &expected);
}
