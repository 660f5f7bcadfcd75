//! Wishes as pages send them, previewed on a small cluster.

use std::sync::Arc;

use commands::trial::Copy;
use serde_json::{Value, json};
use view::preview::Trial;

use super::*;
use crate::pages::constraints::sentences;
use crate::pages::effects::Kind;
use crate::picture::Picture;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9" crm_feature_set="3.20.0" have-quorum="1" dc-uuid="1" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources/><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#;

fn cluster() -> Cluster {
    Cluster::live(Vec::new(), None, Arc::default())
}

fn scene(document: xml::Document) -> Scene {
    Scene::saved(Arc::new(Picture::new(
        document,
        None,
        Arc::default(),
        cib::mask::Mask::default(),
        view::why::Manager::Systole,
    )))
}

fn wishes(sent: Value) -> Vec<Wish> {
    serde_json::from_value(sent).unwrap()
}

/// The settled cluster after some wishes.
fn after(before: &Scene, sent: Value) -> Scene {
    let mut copy = Copy::new(Trial::new(before.configuration.document.clone(), before.now));
    configure(&cluster(), before, &wishes(sent), &mut copy).unwrap();
    copy.trial.settle();
    scene(copy.trial.document().clone())
}

/// Four running resources; `a` prefers n1.
fn running() -> Scene {
    let text = "property stonith-enabled=false
primitive a ocf:pacemaker:Dummy params passwd=hunter2 op monitor interval=10s on-fail=stop
primitive b ocf:pacemaker:Dummy
primitive c ocf:pacemaker:Dummy
primitive d ocf:pacemaker:Dummy
location near a 50: n1";
    after(&scene(xml::Document::parse(CIB).unwrap()), json!([{ "do": "write", "text": text }]))
}

fn tried(scene: &Scene, sent: Value) -> Result<preview::Preview, String> {
    preview(&cluster(), scene, &wishes(sent)).map_err(|problem| problem.message)
}

fn statement(scene: &Scene, id: &str) -> String {
    let document = &scene.configuration.document;
    text::show(document, &[text::find(document, id).unwrap()]).replace(" \\\n\t", " ").trim().to_owned()
}

#[test]
fn later_stages_depend_on_earlier_ones_in_orders_and_colocations_alike() {
    let stages = json!([["a"], ["b", "c"], ["d"]]);
    for (together, strength) in [(true, "INFINITY"), (false, "Mandatory")] {
        let chained = after(
            &running(),
            json!([{ "do": "chain", "together": together, "strength": strength, "stages": stages }]),
        );
        let read = sentences(&chained).pop().unwrap();
        assert!(read.simple && read.text.ends_with(": a, then (b and c in any order), then d."), "{read:?}");
        assert_eq!(json!(read.stages), stages);
        let effects = tried(&chained, json!([{ "do": "disable", "resource": "b" }])).unwrap().effects;
        let down = effects.services.iter().filter(|it| it.kind == Kind::Down);
        assert_eq!(Vec::from_iter(down.map(|it| &it.resource)), ["b", "d"]);
    }
}

#[test]
fn a_constraint_on_a_tag_or_template_is_about_its_resources() {
    let text =
        "rsc_template t ocf:pacemaker:Dummy\nprimitive made @t\ntag both a b\norder o Mandatory: both t";
    let read = sentences(&after(&running(), json!([{ "do": "write", "text": text }]))).pop().unwrap();
    assert_eq!((json!(read.stages), read.simple), (json!([["a", "b"], ["made"]]), false));
}

#[test]
fn a_rule_reads_as_a_sentence() {
    let text = "location net b rule -inf: not_defined ping or ping lte 0";
    let read = sentences(&after(&running(), json!([{ "do": "write", "text": text }]))).pop().unwrap();
    assert_eq!(
        (&*read.text, read.simple),
        ("b never runs where ping is not defined or ping is at most 0.", false)
    );
}

#[test]
fn a_move_is_refused_unless_it_arrives_and_lasts() {
    let (loose, wish) = (running(), json!([{ "do": "move", "resource": "a", "node": "n2" }]));
    assert!(tried(&loose, wish.clone()).unwrap_err().starts_with("a would leave n2 again"));
    let sticky = after(
        &loose,
        json!([{ "do": "set", "of": "resource-defaults", "values": [["resource-stickiness", "100"]] }]),
    );
    let moved = tried(&sticky, wish.clone()).unwrap();
    assert_eq!(moved.effects.steps, ["stop a on n1", "start a on n2"]);
    assert!(moved.xml.is_empty(), "{:?}", moved.xml);
    let resting = after(&sticky, json!([{ "do": "standby", "node": "n2", "on": true }]));
    let refused = tried(&resting, wish).unwrap_err();
    assert!(refused.starts_with("a cannot move to n2") && refused.contains("standby"), "{refused}");
}

#[test]
fn secrets_survive_editing_and_appear_in_no_preview() {
    let write = |parameters: &str| json!([{ "do": "write", "replace": true, "text": format!("primitive a ocf:pacemaker:Dummy params {parameters}") }]);
    assert!(statement(&after(&running(), write("passwd=****** fake=1")), "a").contains("passwd=hunter2"));
    assert!(tried(&running(), write("fake=******")).unwrap_err().contains("give the real value"));
    let set = json!([{ "do": "set", "of": "parameters", "id": "a", "values": [["passwd", "hunter3"]] }]);
    for sent in [set, write("passwd=hunter3"), json!([{ "do": "delete", "resource": "a" }])] {
        let told = json!(tried(&running(), sent).unwrap()).to_string();
        assert!(!told.contains("hunter"), "{told}");
    }
}

#[test]
fn the_change_that_the_schema_refuses_is_named() {
    let bad = json!({ "do": "chain", "together": true, "strength": "much", "stages": [["a"], ["b"]] });
    let refused = tried(
        &running(),
        json!([{ "do": "disable", "resource": "a" }, bad, { "do": "disable", "resource": "c" }]),
    );
    assert!(refused.unwrap_err().starts_with("Change 2 of 3 is refused"));
}

#[test]
fn templates_groups_operations_and_levels_are_edited() {
    let edited = after(
        &running(),
        json!([
            { "do": "add", "id": "t", "agent": "ocf:pacemaker:Dummy", "shape": "template" },
            { "do": "add", "id": "e", "agent": "@t", "group": "g" },
            { "do": "set-members", "group": "g", "members": ["c", "e", "b"] },
            { "do": "set-members", "group": "g", "members": ["b", "c"] },
            { "do": "add", "id": "f", "agent": "@t", "group": "g", "after": "b" },
            { "do": "set-operations", "resource": "a", "operations": [{ "id": "a-monitor-10s", "name": "monitor", "values": [["interval", "5s"]] }] },
            { "do": "add", "id": "pdu", "agent": "stonith:fence_apc" },
            { "do": "set-levels", "node": "n1", "levels": [["pdu"]] },
        ]),
    );
    assert_eq!(statement(&edited, "g"), "group g b f c");
    assert_eq!(statement(&edited, "e"), "primitive e @t");
    assert!(statement(&edited, "a").ends_with("op monitor interval=5s on-fail=stop"));
    assert_eq!(statement(&edited, "fencing_topology"), "fencing_topology n1: pdu");
    let dissolved = after(&edited, json!([{ "do": "remove", "id": "g" }]));
    assert!(dissolved.shown.resource("g").is_none() && dissolved.shown.resource("f").is_some());
}

#[test]
fn two_edits_of_the_same_form_both_stay() {
    let rows = |interval: &str, on_fail: &str| json!([{ "id": "a-monitor-10s", "name": "monitor", "values": [["interval", interval], ["on-fail", on_fail]] }]);
    let edit = |new| json!({ "do": "set-operations", "resource": "a", "operations": new, "original": rows("10s", "stop") });
    let edited = after(&running(), json!([edit(rows("5s", "stop")), edit(rows("10s", "block"))]));
    assert!(statement(&edited, "a").ends_with("op monitor interval=5s on-fail=block"));
}

#[test]
fn what_ran_on_a_lost_node_is_not_shown_as_healthy() {
    let text = "property stonith-enabled=true\nprimitive pdu stonith:fence_apc";
    let before = after(&running(), json!([{ "do": "write", "text": text }]));
    let mut trial = Trial::new(before.configuration.document.clone(), before.now);
    trial
        .inject(&view::simulation::Injections { fail: vec!["n1".to_owned()], ..Default::default() })
        .unwrap();
    let rows = crate::pages::rows::rows(&scene(trial.document().clone()).status);
    let row = json!(rows.iter().find(|row| row.id == "a"));
    assert_eq!([&row["tone"], &row["state"], &row["marks"]["0"]], ["bad", "on a lost node", "failed"]);
}

#[test]
fn a_database_whose_commits_wait_is_not_shown_as_healthy() {
    let cib = include_str!("../../../../dev/test-data/reference/database-pair-port-blocked.xml");
    let scene = scene(xml::Document::parse(cib).unwrap());
    let page = json!(crate::pages::overview::overview(&scene, None, 0));
    for id in ["postgresql-clone", "postgresql-address"] {
        let row = page["rows"].as_array().unwrap().iter().find(|it| it["id"] == id).unwrap();
        assert_eq!(row["tone"], "bad", "{row}");
    }
    assert!(json!(crate::pages::attention::problems(&scene)).to_string().contains("check the network"));
}

#[test]
fn a_safeguard_gets_an_explanation_and_no_button() {
    let text = "location net a rule -inf: not_defined pingd";
    let problems =
        crate::pages::attention::problems(&after(&running(), json!([{ "do": "write", "text": text }])));
    assert_eq!(
        Vec::from_iter(problems.iter().map(|it| it.nodes.len())),
        [running().status.nodes.len()],
        "{problems:?}"
    );
    for it in problems {
        assert!(it.offer.is_none() && it.command.is_none() && it.explanation.is_some(), "{it:?}");
    }
}

#[test]
fn the_first_row_of_a_database_has_its_address_and_the_page_has_its_copies() {
    let cib = include_str!("../../../../dev/test-data/reference/database-pair-port-blocked.xml");
    let page = json!(crate::pages::overview::overview(&scene(xml::Document::parse(cib).unwrap()), None, 0));
    let row = page["rows"].as_array().unwrap().iter().find(|it| it["name"] == "postgresql").unwrap();
    assert_eq!(row["addresses"].as_array().unwrap().len(), 1, "{row}");
    let store = &page["stores"][0];
    assert_eq!(store["summary"], json!(["bad", "writes wait"]), "{store}");
    assert_eq!([&store["copies"][0]["text"], &store["copies"][1]["text"]], ["primary", "not streaming"]);
}

#[test]
fn a_disk_shows_its_progress_and_is_not_verified_without_reports() {
    let cib = include_str!("../../../../dev/test-data/reference/drbd-healthy.xml");
    let store = |hosts: Value| {
        let document = xml::Document::parse(cib).unwrap();
        let mut picture =
            Picture::new(document, None, Arc::default(), Default::default(), Default::default());
        let facts = view::why::Facts { hosts: serde_json::from_value(hosts).unwrap(), ..Default::default() };
        picture.health = view::health::assess(&picture.cib, picture.now, &facts);
        json!(crate::pages::stores::all(&Scene::saved(Arc::new(picture))))[0].clone()
    };
    assert_eq!(store(Value::Null)["summary"], json!(["notable", "not verified"]));
    let drbd = json!({ "disk": "UpToDate", "connection": "Connected", "replication": "SyncSource", "in_sync_percent": 42 });
    let space = json!({ "size_bytes": 20_u64 << 30, "used_percent": 93 });
    let resources = json!([{ "id": "disk", "disk": { "drbd": drbd } }, { "id": "nfs-files", "disk": { "space": space } }]);
    let store = store(json!({ "hosts": [{ "node": "node1", "resources": resources }] }));
    assert_eq!(store["summary"], json!(["bad", "one copy only"]), "{store}");
    assert_eq!(
        store["copies"][1],
        json!({ "node": "node2", "tone": "notable", "text": "resynchronising, 42 %", "progress": 42 })
    );
    assert_eq!(store["file_systems"][0]["text"], "93 % of 20.0 GiB used");
    assert!(store["resources"].as_array().unwrap().contains(&json!("nfs-group")), "{store}");
}
