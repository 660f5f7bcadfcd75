//! The form of `node_state` that scripts read (rule 4.24.1), also during a rolling upgrade.

use cluster::{CibQuery, Input, Reply, Request};
use simulator::invariants::replicas_agree;
use simulator::{World, demo};

use super::{planner, settled, wait};

/// Three nodes and the remote node `far`; node3 speaks only level 1 if `is_mixed`.
fn cluster(is_mixed: bool) -> World {
    let mut world = World::new(3, 1, planner);
    let old = world.id("node3");
    world.oldest_release.extend(is_mixed.then_some(old));
    world.add_remote("far");
    ["node1", "node2", "node3"].into_iter().for_each(|name| world.start(name));
    settled(&mut world, 60_000);
    let remote = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/></resources>";
    world.request("node1", demo::load(&demo::CONFIGURATION.replace("</resources>", remote)));
    settled(&mut world, 60_000);
    world
}

fn query(world: &mut World, query: CibQuery) -> String {
    let id = world.request("node1", Request::Query(query));
    match &world.replies[&id] {
        Reply::Xml(text) => text.clone(),
        other => panic!("{other:?}"),
    }
}

/// The node has these attributes in the whole CIB, in the status section, and for an XPath that selects by them.
#[track_caller]
fn shows(world: &mut World, node: &str, attributes: &[&str]) {
    let conditions: String = attributes.iter().map(|pair| format!("[@{pair}]")).collect();
    let section = CibQuery { scope: Some("status".to_owned()), ..CibQuery::default() };
    let selected = CibQuery { xpath: Some(format!("//node_state{conditions}")), ..CibQuery::default() };
    for kind in [CibQuery::default(), section, selected] {
        let text = query(world, kind);
        let name = format!("uname=\"{node}\"");
        let line = text.lines().find(|line| line.contains("<node_state ") && line.contains(&name));
        assert!(line.is_some_and(|line| attributes.iter().all(|pair| line.contains(pair))), "{text}");
    }
}

#[test]
fn scripts_see_whether_a_peer_is_online_lost_or_fenced() {
    for is_mixed in [false, true] {
        let mut world = cluster(is_mixed);
        shows(&mut world, "node2", &[r#"in_ccm="true""#, r#"crmd="online""#]);
        shows(&mut world, "far", &[r#"in_ccm="true""#]);
        world.agents.durations.insert("fence:reboot".to_owned(), 20_000);
        world.power_off("node2");
        world.run(5000);
        shows(&mut world, "node2", &[r#"in_ccm="false""#, r#"crmd="offline""#, r#"expected="member""#]);
        settled(&mut world, 60_000);
        shows(&mut world, "node2", &[r#"in_ccm="false""#, r#"crmd="offline""#, r#"expected="down""#]);
    }
}

#[test]
fn replicas_keep_the_form_of_level_1_until_its_last_member_leaves() {
    let mut world = cluster(true);
    let stored = world.node("node1").cib_text();
    assert!(stored.contains("0.1.0-systole") && !stored.contains("in_ccm=\"true\""), "{stored}");
    world.step(world.id("node3"), Input::Shutdown { escalate: false });
    wait(&mut world, 60_000, |world| world.host("node3").node.is_none());
    settled(&mut world, 60_000);
    assert!(world.node("node1").cib_text().contains(concat!(env!("CARGO_PKG_VERSION"), "-systole")));
    shows(&mut world, "node2", &[r#"in_ccm="true""#, r#"crmd="online""#]);
    shows(&mut world, "far", &[r#"in_ccm="true""#]);
    replicas_agree(&world).expect("equal replicas");
}

#[test]
fn an_upgraded_node_without_quorum_does_not_raise_the_epoch() {
    let mut world = cluster(true);
    let epoch = |world: &World| world.node("node1").cib_version().0.epoch;
    let before = epoch(&world);
    world.agents.durations.insert("fence:reboot".to_owned(), 20_000);
    world.split(&[&["node1"], &["node2", "node3"]]);
    world.run(5000);
    assert_eq!((world.node("node1").level(), epoch(&world)), (cluster::Levels::OWN.newest, before));
}

/// Rule 4.24.8.
#[test]
fn a_member_whose_entry_is_removed_keeps_its_resources() {
    let delete = |xpath: &str| cluster::Edit::DeleteXpath { xpath: xpath.to_owned(), all: true };
    let by_id = |xml: &str| cluster::Edit::Delete { scope: None, xml: xml.to_owned() };
    for edit in [
        delete("//node[@uname='node1']"),
        delete("//nodes/*"),
        by_id("<node id='1'/>"),
        by_id("<node_state id='1'/>"),
        super::modify("<nodes><node id='1' uname='other'/></nodes>"),
    ] {
        let mut world = super::demo_cluster(77);
        let request = super::change(&mut world, "node2", edit);
        world.run(1000);
        super::settled(&mut world, 60_000);
        let reply = &world.replies[&request];
        let warns = |warnings: &[String]| warnings.iter().any(|it| it.contains("cannot be removed"));
        assert!(matches!(reply, cluster::Reply::Changed { warnings, .. } if warns(warnings)), "{reply:?}");
        assert_eq!(world.node("node3").cib().configuration.nodes.len(), 3);
        super::active(&world, "WEB", &["node1"]);
        assert_eq!(super::handed_out(&world, "node2", "stop WEB node1"), 0);
    }
}

/// Rule 4.23.9.
#[test]
fn a_deletion_causes_a_join_round_only_if_it_selects_a_part_of_the_status() {
    let page =
        "<resources><primitive id='status-page' class='ocf' provider='heartbeat' type='Dummy'/></resources>";
    for (is_mixed, xpath, rejoins) in [
        (false, "//primitive[@id='status-page']", false),
        (false, "//lrm_resource[@id='status-page']", true),
        (false, "//*[@operation='start']", true),
        (true, "//primitive[@id='status-page']", true),
    ] {
        let mut world = cluster(is_mixed);
        super::change(&mut world, "node2", super::modify(page));
        settled(&mut world, 60_000);
        let before = world.events.len();
        super::change(&mut world, "node2", cluster::Edit::DeleteXpath { xpath: xpath.to_owned(), all: true });
        world.run(1000);
        settled(&mut world, 60_000);
        let is_join = |event: &cluster::Event| matches!(event.kind, cluster::EventKind::Joined { .. });
        assert_eq!(world.events[before..].iter().any(|it| is_join(&it.2)), rejoins, "{xpath}");
    }
}
