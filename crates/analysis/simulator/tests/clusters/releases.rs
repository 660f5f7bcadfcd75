//! Nodes of two successive releases in one cluster, and the messages that all releases of a level read and write alike.

use std::collections::BTreeMap;
use std::path::PathBuf;

use cluster::{
    AttributeUpdate, Body, Edit, Input, Levels, LoadSample, Message, PROTOCOL, Request, SchedulerPlanner,
};
use serde_json::Value;
use simulator::invariants::{group_runs_once, replicas_agree};
use simulator::{World, demo, next_release};

use super::{active, demo_cluster, modify, property, settled, started, wait};

fn levels(world: &World) -> Vec<u16> {
    world.hosts.values().filter_map(|host| host.node.as_ref()).map(cluster::Node::level).collect()
}

/// Stops a node in an orderly way and starts it as one of the next release, or of this one.
fn install(world: &mut World, name: &str, is_next: bool) {
    let id = world.id(name);
    world.step(id, Input::Shutdown { escalate: false });
    wait(world, 60_000, |world| world.host(name).node.is_none());
    match is_next {
        true => world.next_release.insert(id),
        false => world.next_release.remove(&id),
    };
    world.start(name);
    settled(world, 60_000);
}

#[test]
fn a_cluster_is_upgraded_node_by_node() {
    let (old, new) = (Levels::OWN.newest, next_release::LEVELS.newest);
    let mut world = demo_cluster(1000);
    for (upgraded, name) in ["node3", "node2", "node1"].into_iter().enumerate() {
        assert_eq!(levels(&world), [old; 3], "after {upgraded} upgrades");
        install(&mut world, name, true);
        group_runs_once(&world, &demo::RESOURCES).expect("running once");
        replicas_agree(&world).expect("equal replicas");
        let place = world.active_on("WEB")[0].clone();
        world.break_resource(&place, "WEB");
        wait(&mut world, 15_000, |world| world.active_on("WEB").is_empty());
        wait(&mut world, 15_000, |world| world.active_on("WEB").len() == 1);
        settled(&mut world, 60_000);
    }
    assert_eq!(levels(&world), [new; 3]);
    assert!(world.timeline_text().contains("older release on node1, node2"), "{}", world.timeline_text());
    install(&mut world, "node2", false);
    assert_eq!(levels(&world), [old; 3], "the way back");
    replicas_agree(&world).expect("equal replicas");
}

#[test]
fn a_lost_node_is_fenced_by_one_of_another_release() {
    for next in ["node1", "node2", "node3"] {
        let mut world = World::new(3, 1001, || Box::new(SchedulerPlanner));
        let id = world.id(next);
        world.next_release.insert(id);
        ["node1", "node2", "node3"].into_iter().for_each(|name| world.start(name));
        settled(&mut world, 60_000);
        world.request("node2", demo::load(demo::CONFIGURATION));
        settled(&mut world, 60_000);
        world.kill("node1");
        wait(&mut world, 60_000, |world| world.active_on("WEB") == ["node2"]);
        assert!(!world.host("node1").powered);
    }
}

#[test]
fn messages_of_a_later_kind_are_ignored_and_reported_once() {
    let mut world = demo_cluster(1002);
    let (view, from) = (world.node("node1").status().view.id, world.id("node2"));
    for round in 0..4 {
        let body = Body::Unknown { kind: "Tomorrow".to_owned() };
        let message = Message { protocol: PROTOCOL, had_quorum: true, from, view, round, body };
        world.step(world.id("node1"), Input::Message(message.clone()));
        world.step(world.id("node1"), Input::Message(message));
    }
    let told = world.timeline_text().matches("node2 sent a message (Tomorrow)").count();
    assert_eq!(told, 1, "{}", world.timeline_text());
    active(&world, "WEB", &["node1"]);
    settled(&mut world, 1_000);
}

fn recorded(level: u16) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join(format!("tests/messages/level-{level}"))
}

/// Everything behind the header.
fn content(message: &[u8]) -> Value {
    let start = message.iter().position(|byte| *byte == b'{').expect("a message has content");
    serde_json::from_slice(&message[start..]).expect("the content is JSON")
}

fn kind(content: &Value) -> String {
    let body = content["body"].as_object().expect("every body has fields");
    body.keys().next().expect("and a kind").clone()
}

/// Whether everything in `old` is in `new`, which may have more fields.
fn has_all(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            old.iter().all(|(name, old)| new.get(name).is_some_and(|new| has_all(new, old)))
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| has_all(new, old))
        }
        _ => new == old,
    }
}

/// A message of each kind, as far as this story has them.
fn said() -> BTreeMap<String, Value> {
    let mut world = started(3, 1003);
    world.recorded = Some(Vec::new());
    world.request("node1", demo::load(&demo::with_database()));
    settled(&mut world, 60_000);
    let id = world.id("node1");
    world.step(id, Input::Load(LoadSample { average: 100_000, manager: 0 }));
    let slow = AttributeUpdate { dampening: Some(1000), ..AttributeUpdate::set("node1", "pingd", "100") };
    world.request("node1", Request::UpdateAttribute(slow));
    property(&mut world, "maintenance-mode", "false");
    let place = world.active_on("WEB")[0].clone();
    world.break_resource(&place, "WEB");
    world.run(30_000);
    let expires = "<resources><group id='site'><meta_attributes id='m'><nvpair id='n' name='failure-timeout' value='5s'/>\
                   </meta_attributes></group></resources>";
    super::change(&mut world, "node2", modify(expires));
    let longer = "<resources><group id='site'><primitive id='VIP'><operations><op id='VIP-monitor' interval='20s'/>\
                  </operations></primitive></group></resources>";
    super::change(&mut world, "node2", modify(longer));
    world.run(60_000);
    let clone = Edit::DeleteXpath { xpath: "//clone[@id='dbs']".to_owned(), all: true };
    super::change(&mut world, "node2", clone);
    world.run(60_000);
    world.kill("node1");
    world.run(60_000);
    // their hosts stay for a moment: first the group of hosts changes, then quorum, and the view does not
    for name in ["node2", "node3"] {
        world.power_on("node1");
        world.start("node1");
        settled(&mut world, 60_000);
        world.crash(name);
        world.run(10);
        world.set_unmanned(name, false);
        world.run(1000);
    }
    for name in ["node1", "node2", "node3"] {
        world.power_on(name);
        world.start(name);
    }
    world.run(60_000);
    world.freeze("node3");
    world.crash("node2");
    world.start("node2");
    world.run(600_000);
    world.thaw("node3");
    world.run(60_000);
    world.step(id, Input::Shutdown { escalate: false });
    world.run(60_000);
    let mut messages = world.recorded.take().unwrap_or_default();
    // of each kind the one that says most, as long as people can still read it
    messages.retain(|message| message.len() < 6000);
    messages.sort_by_key(Vec::len);
    messages.iter().map(|message| content(message)).map(|content| (kind(&content), content)).collect()
}

/// Recorded messages are final: `UPDATE=1` writes only those that are missing.
#[test]
fn messages_are_read_and_written_as_their_level_has_them() {
    let folder = recorded(Levels::OWN.newest);
    for (kind, content) in said() {
        let file = folder.join(format!("{kind}.json"));
        if std::env::var_os("UPDATE").is_some() && !file.exists() {
            std::fs::create_dir_all(&folder).expect("the folder can be made");
            std::fs::write(&file, format!("{content:#}\n")).expect("the file can be written");
        }
        assert!(file.is_file(), "no recorded message {kind}: run with UPDATE=1, and read what it writes");
    }
    for level in Levels::OWN.oldest..=Levels::OWN.newest {
        for file in std::fs::read_dir(recorded(level)).expect("a level has recorded messages") {
            let path = file.expect("the folder can be read").path();
            let text = std::fs::read_to_string(&path).expect("the file can be read");
            let old: Value = serde_json::from_str(&text).expect("it is JSON");
            let bytes = [b"systole", &[PROTOCOL as u8, 1][..], old.to_string().as_bytes()].concat();
            let message = Message::decode(&bytes).expect("it is a message");
            let new = content(&message.encode());
            assert!(has_all(&new, &old), "{} is written otherwise now:\n{new:#}", path.display());
        }
    }
}

/// The release that introduced each level. A new level needs a row here, and so a new version.
#[test]
fn the_version_rises_with_each_level() {
    let releases = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"];
    assert_eq!(releases.len(), usize::from(Levels::OWN.newest));
    assert!(releases.is_sorted_by(|a, b| cib::value::compare_versions(a, b).is_lt()));
    let own = env!("CARGO_PKG_VERSION").trim_end_matches("-dev");
    assert!(releases.iter().all(|it| cib::value::compare_versions(it, own).is_le()));
    assert_eq!(Levels::OWN.oldest, 1, "clusters of level 1 are promised a rolling upgrade");
}
