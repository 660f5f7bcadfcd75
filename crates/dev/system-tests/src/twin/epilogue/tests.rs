use super::*;
use crate::twin::calls::End;

/// The primitive `A` with these attributes and on this node, and the promotable clone of `db` with three instances.
fn status(attributes: &str, node: &str, roles: [&str; 3]) -> Services {
    let instance = |(number, role)| {
        format!(r#"<resource id="db" role="{role}" managed="true"><node name="node{number}"/></resource>"#)
    };
    let instances: String = (1..).zip(roles).map(instance).collect();
    let text = format!(
        r#"<status><resources>
             <resource id="F" resource_agent="stonith:fence_twin" role="Started" managed="true"/>
             <resource id="A" {attributes}><node name="{node}"/></resource>
             <clone id="db-clone">{instances}</clone>
           </resources></status>"#
    );
    services(Document::parse(&text).unwrap().root_element())
}

const STARTED: &str = r#"role="Started" managed="true""#;
const ROLES: [&str; 3] = ["Unpromoted", "Promoted", "Unpromoted"];

fn healthy() -> Services {
    status(STARTED, "node1", ROLES)
}

fn shown(found: Vec<Difference>) -> String {
    found.into_iter().map(|one| format!("{} {}", one.fact, one.own.unwrap())).collect::<Vec<_>>().join(", ")
}

/// Each is an action, its node, and the numbers of its two records.
fn calls(name: &str, actions: &[(&str, &str, usize, usize)]) -> Vec<Call> {
    let call = |&(op, node, begun, record): &(&str, &str, usize, usize)| {
        let (op, code) = op.split_once('=').unwrap_or((op, "0"));
        let end = Some(End { code: code.to_owned(), record, ..End::default() });
        let fields = [("stdin.nodename".to_owned(), "node3".to_owned())].into();
        let [name, op, node] = [name, op, node].map(str::to_owned);
        Call { name, op, node, begun, end, fields, ..Call::default() }
    };
    actions.iter().map(call).collect()
}

#[test]
fn the_promoted_instance_is_the_one_to_fail_and_a_device_is_no_service() {
    let services = healthy();
    assert_eq!(services.keys().collect::<Vec<_>>(), ["A", "db"]);
    let first = &services["db"].running[0];
    assert_eq!((first.node.as_str(), first.is_promoted), ("node2", true));
    assert!(first.is_in(&services));
    assert!(!first.is_in(&status(STARTED, "node1", ["Promoted", "Unpromoted", "Unpromoted"])));
    assert_eq!((services["db"].outermost.as_str(), services["db"].limit), ("db-clone", 3));
}

#[test]
fn a_service_is_left_out_only_for_a_reason() {
    let why = |attributes| obstacle(&status(attributes, "node1", ROLES)["A"], true, false);
    assert_eq!(why(STARTED), None);
    assert_eq!(why(r#"role="Started" managed="false""#), Some("unmanaged or blocked"));
    assert_eq!(why(r#"role="Stopped" managed="true" target_role="Stopped""#), Some("disabled"));
    assert_eq!(why(r#"role="Stopped" managed="true""#), Some("no node may run it"));
}

#[test]
fn an_earlier_failure_does_not_keep_a_primary_from_being_moved() {
    let text = r#"<revised_cluster_status><resources>
                    <resource id="db" role="Unpromoted" failed="true"><node name="node1"/></resource>
                  </resources></revised_cluster_status>"#;
    assert_eq!(services(Document::parse(text).unwrap().root_element())["db"].strength(), 1);
}

#[test]
fn a_service_that_does_not_return_is_harm() {
    let after = |attributes, roles| shown(shortfall(&healthy(), &status(attributes, "node2", roles), &[]));
    assert_eq!(after(STARTED, ["Promoted", "Unpromoted", "Unpromoted"]), "");
    assert_eq!(after(r#"role="Stopped""#, ROLES), "harm down A 0");
    assert_eq!(after(r#"role="Started" failed="true""#, ROLES), "harm down A 0");
    assert_eq!(after(STARTED, ["Unpromoted"; 3]), "harm down db 3");
    assert_eq!(shown(shortfall(&healthy(), &healthy(), &["A".to_owned()])), "harm stuck A 1");
}

#[test]
fn a_second_copy_is_harm_however_short() {
    let cib = Document::parse("<cib/>").unwrap();
    let found = |on_node2, name, actions: &[_]| {
        let mut copies = Copies::default();
        copies.add("node1", "A:started\ndb:promoted\n");
        copies.add("node2", on_node2);
        shown(excess(&copies.peaks(&calls(name, actions)), &healthy(), cib.root_element()))
    };
    assert_eq!(found("db:started", "A", &[("stop", "node1", 1, 2), ("start", "node2", 3, 4)]), "");
    assert_eq!(found("", "A", &[("migrate_to", "node1", 1, 2), ("migrate_from", "node2", 3, 4)]), "");
    assert_eq!(found("", "db", &[("demote", "node1", 1, 2), ("promote", "node2", 3, 4)]), "");
    let fenced = |op| [("start", "node3", 1, 2), (op, "node1", 3, 4), ("start", "node2", 5, 6)];
    assert_eq!(found("", "A", &fenced("off")), "harm copies A 2");
    assert_eq!(found("", "A", &fenced("off=1")), "harm copies A 3");
    assert_eq!(found("A:started", "A", &[]), "harm copies A 2");
    assert_eq!(found("", "A", &[("stop", "node1", 1, 3), ("start", "node2", 2, 4)]), "harm copies A 2");
    assert_eq!(found("", "A", &[("stop=1", "node1", 1, 2), ("start", "node2", 3, 4)]), "harm copies A 2");
    assert_eq!(
        found("", "db", &[("demote", "node1", 1, 3), ("promote", "node2", 2, 4)]),
        "harm primaries db 2"
    );
}

#[test]
fn a_fencing_is_harm_even_if_it_fails() {
    let calls =
        calls("F", &[("monitor", "node1", 1, 2), ("reboot=1", "node1", 3, 4), ("off", "node2", 5, 6)]);
    assert_eq!(shown(fencings(&calls)), "harm fence node3 2");
}

#[test]
fn a_refusal_is_harm_once_the_epilogue_has_begun() {
    let event = |kind, time| {
        let fields = serde_json::json!({ "resource": "A", "operation": "start", "node": "node1" });
        format!("{}\n", serde_json::json!({ "kind": kind, "time_ms": time, "fields": fields }))
    };
    let found = |events: &[String]| refusals(&events.concat(), Duration::from_secs(2)).map(shown);
    assert_eq!(found(&[event("interlock", 1000), event("action", 3000)]).unwrap(), "");
    assert_eq!(found(&[event("interlock", 3000), event("interlock", 3001)]).unwrap(), "harm refusal A 1");
    assert!(found(&["{}".to_owned()]).is_err());
}
