use serde_json::{Value, json};

use super::*;

const MANUAL: &str = include_str!("../../../../../../docs/reference/logs.md");

fn with(mut event: Value, fields: &Value) -> Value {
    event.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    event
}

fn operation(fields: &Value) -> Value {
    let event = json!({"what": "operation_done", "node": "n1", "resource": "web", "action": "monitor", "interval": 10,
        "status": "Done", "exit_code": 7, "exit_reason": "", "executed": 1, "failed": true});
    with(event, fields)
}

fn fencing(fields: &Value) -> Value {
    let event = json!({"what": "fence_done", "id": "1", "target": "n3", "action": "reboot", "client": DC_CLIENT,
        "origin": "n1", "owner": "a", "executor": "n2", "devices": [], "state": "done", "at": 0, "reason": "REASON",
        "status": 0, "survived": false});
    with(event, fields)
}

fn view(fields: &Value) -> Value {
    with(json!({"what": "view", "members": [], "came": [], "lost": [], "quorate": true}), fields)
}

/// What a node logs, as the beginnings of the rows in the manual.
fn rows(node: &str, events: &[Value]) -> Vec<String> {
    let (mut phrases, mut rows) = (Phrases::new(node), Vec::new());
    for event in events {
        let event = serde_json::from_value(event.clone()).unwrap();
        let lost = phrases.given_up(&event);
        for Phrase { program, priority, text, .. } in phrases.of(&lost, &event) {
            rows.push(format!("| `{}` | `{program}` | {} |", text.replace('|', "\\|"), priority.name()));
        }
    }
    rows
}

fn story() -> Vec<Value> {
    let changes = json!([{"verb": "recover", "resource": "web", "from": "n1", "to": "n1"},
        {"verb": "move", "resource": "db", "from": "n3", "to": "n1"}, {"verb": "fence", "resource": "", "from": "n3"}]);
    vec![
        view(&json!({"came": ["n3"]})),
        json!({"what": "joined", "dc": "n1", "members": [], "cib_version": "", "cib_from": ""}),
        operation(&json!({"action": "start", "exit_code": 0, "failed": false})),
        operation(&json!({"exit_reason": "REASON"})),
        operation(&json!({"action": "stop", "status": "Timed out", "exit_code": 1})),
        view(&json!({"ends": [{"node": "n3", "how": "host"}]})),
        json!({"what": "planned", "transition": 7, "actions": 5, "summary": [], "changes": changes}),
        fencing(&json!({"what": "fence_started"})),
        fencing(&json!({})),
        fencing(&json!({"state": "failed"})),
        json!({"what": "notice", "severity": "warning", "text": "", "topic": "no_quorum"}),
        view(&json!({"quorate": false})),
    ]
}

/// The rows of the manual's table whose last column passes this test.
fn promised(is_wanted: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let rows = MANUAL.lines().filter(|line| line.contains(" | `pacemaker-"));
    let split = rows.map(|row| row.split_at(row.rfind("| ").unwrap() + 1));
    split.filter(|it| is_wanted(it.1)).map(|it| it.0).collect()
}

#[test]
fn each_node_logs_what_the_manual_promises() {
    assert_eq!(rows("n1", &story()), promised(|_| true));
    assert_eq!(rows("n2", &story()), promised(|nodes| nodes.contains("all")));
}

#[test]
fn routine_events_raise_no_alert() {
    let events = [
        view(&json!({"quorate": false})),
        view(&json!({"ends": [{"node": "n3", "how": "left"}]})),
        operation(&json!({"interval": 0, "failed": false, "node": "guest", "through": "n1"})),
        operation(&json!({"status": "Pending", "failed": false})),
        fencing(&json!({"what": "fence_started", "action": "on"})),
        fencing(&json!({"action": "on"})),
    ];
    let rows = rows("n1", &events);
    assert!(rows.iter().all(|it| it.ends_with("notice |") && !it.contains("terminated")), "{rows:#?}");
    assert!(rows.len() == 5 && rows[2].contains("Result of probe operation for web on guest"), "{rows:#?}");
}

#[test]
fn a_daemon_is_lost_only_if_the_cluster_stops_waiting_for_it() {
    let joined = |fields| {
        with(json!({"what": "joined", "dc": "n1", "members": [], "cib_version": "", "cib_from": ""}), &fields)
    };
    let planned = || json!({"what": "planned", "transition": 7, "actions": 0, "summary": []});
    let gone = |how| view(&json!({"ends": [{"node": "n3", "how": how}]}));
    let came = || view(&json!({"came": ["n3"]}));
    let back = |rebooted: bool| {
        let start = json!({"node": "n3", "started_ms": 0, "previous": "abrupt", "rebooted": rebooted});
        joined(json!({"members": ["n3"], "starts": [start]}))
    };
    for (rest, expected) in [
        (vec![came(), back(false), planned()], ""),
        (vec![came(), back(true), planned()], "lost member"),
        (vec![planned(), fencing(&json!({})), came(), back(true)], "lost member"),
        (vec![fencing(&json!({"what": "fence_started"}))], "lost"),
        (vec![came(), gone("daemon"), joined(json!({})), json!({"what": "settled"})], "lost"),
        (vec![came(), gone("host"), joined(json!({})), planned()], "lost"),
    ] {
        // the first plan was made before the loss
        let events = [vec![gone("daemon"), planned(), joined(json!({}))], rest].concat();
        let rows = rows("n2", &events);
        let states = rows.iter().filter_map(|it| it.split_once("state is now ")?.1.split('`').next());
        assert_eq!(Vec::from_iter(states).join(" "), expected, "{events:?}");
    }
}
