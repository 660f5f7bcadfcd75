//! One small cluster for each cause.

use view::why::{Facts, Votes};

use crate::cluster::{A, Case, DOWN, LOST, attributes, dummy, history, memory, meta, pairs, transient};

/// Name, the resource that is asked about, and the cluster.
pub fn all() -> Vec<(&'static str, &'static str, Case)> {
    [whole_cluster(), settings(), nodes(), failures(), placement(), others(), safeguards()]
        .into_iter()
        .flatten()
        .collect()
}

type Cases = Vec<(&'static str, &'static str, Case)>;

fn fencing(devices: &str) -> (String, String) {
    (String::new(), format!("{A}{devices}"))
}

const DEVICE: &str = r#"<primitive id="Power" class="stonith" type="fence_ipmilan"/>"#;

fn whole_cluster() -> Cases {
    let no_device = Case { options: String::new(), ..Case::default() };
    let (options, resources) = fencing(DEVICE);
    let states = [history(1, "A", &[("probe", 7)]), history(2, "A", &[("start", 0)])];
    let devices = [("node2".to_owned(), vec!["Power".to_owned()])].into();
    let facts = Facts { devices, ..Facts::default() };
    let awaited = Case { options, resources, states, members: [UP, LOST], facts, ..Case::default() };
    let votes = |present, wait_for_all| {
        let votes = Some(Votes { present, needed: 2, expected: 3, wait_for_all, lacks_device: false });
        Facts { votes, ..Facts::default() }
    };
    let minority = |facts| Case { quorum: 0, members: [UP, DOWN], facts, ..Case::default() };
    let option = |name: &str, value: &str| Case {
        options: pairs("o", &[("stonith-enabled", "false"), (name, value)]),
        ..Case::default()
    };
    vec![
        ("no fence device", "A", no_device),
        ("a node is being fenced", "A", awaited),
        ("no quorum", "A", minority(Facts::default())),
        ("no quorum, and how many votes are missing", "A", minority(votes(1, false))),
        ("wait_for_all", "A", minority(votes(2, true))),
        ("maintenance of the cluster", "A", option("maintenance-mode", "true")),
        ("stop-all-resources", "A", option("stop-all-resources", "true")),
    ]
}

const UP: &str = r#"in_ccm="true" crmd="online" join="member" expected="member""#;

fn settings() -> Cases {
    let resources = |resources: String| Case { resources, ..Case::default() };
    let group = |values: &[(&str, &str)]| {
        resources(format!(r#"<group id="G">{}{A}{}</group>"#, meta("G", values), dummy("B", "")))
    };
    let default = |name, value, case| Case { defaults: meta("defaults", &[(name, value)]), ..case };
    let twice = |name, value| default(name, value, resources(dummy("A", &meta("A", &[(name, value)]))));
    let stopped = |id| meta(id, &[("target-role", "Stopped")]);
    let stopped_twice = format!(r#"<group id="G">{}{}</group>"#, stopped("G"), dummy("A", &stopped("A")));
    let from_template = format!(
        r#"<template id="T" class="ocf" provider="heartbeat" type="Dummy">{}</template><primitive id="A" template="T"/>"#,
        stopped("T")
    );
    let ticket = |tickets: &str| Case {
        constraints: r#"<rsc_ticket id="needs-berlin" rsc="A" ticket="berlin"/>"#.to_owned(),
        tickets: tickets.to_owned(),
        ..Case::default()
    };
    let resting = r#"<tickets><ticket_state id="berlin" granted="true" standby="true"/></tickets>"#;
    vec![
        ("target-role", "A", resources(dummy("A", &meta("A", &[("target-role", "Stopped")])))),
        ("target-role of the group", "B", group(&[("target-role", "Stopped")])),
        ("is-managed", "A", resources(dummy("A", &meta("A", &[("is-managed", "false")])))),
        ("is-managed of the group", "B", group(&[("is-managed", "false")])),
        ("maintenance of the resource", "A", resources(dummy("A", &meta("A", &[("maintenance", "true")])))),
        ("target-role in the defaults", "A", default("target-role", "Stopped", Case::default())),
        ("is-managed in the defaults", "A", default("is-managed", "false", Case::default())),
        ("is-managed in the defaults, for a group", "A", default("is-managed", "false", group(&[]))),
        ("maintenance in the defaults", "A", default("maintenance", "true", Case::default())),
        ("target-role in a template", "A", resources(from_template)),
        ("target-role of the resource and of its group", "A", resources(stopped_twice)),
        ("target-role of the resource and in the defaults", "A", twice("target-role", "Stopped")),
        ("is-managed of the resource and in the defaults", "A", twice("is-managed", "false")),
        ("maintenance of the resource and in the defaults", "A", twice("maintenance", "true")),
        ("a ticket that is not granted", "A", ticket("")),
        ("a ticket that rests", "A", ticket(resting)),
    ]
}

fn nodes() -> Cases {
    let standby = attributes("n1", &[("standby", "on")]);
    let running = || [history(1, "A", &[("start", 0)]), String::new()];
    let maintenance = [attributes("n1", &[("maintenance", "true")]), String::new()];
    let red = |id: &str| transient(id, &[("#health_disk", "red")]);
    let options = pairs("o", &[("stonith-enabled", "false"), ("node-health-strategy", "migrate-on-red")]);
    vec![
        (
            "standby and offline",
            "A",
            Case { nodes: [standby, String::new()], members: [UP, DOWN], ..Case::default() },
        ),
        (
            "maintenance of the node, while it runs",
            "A",
            Case { nodes: maintenance, states: running(), ..Case::default() },
        ),
        ("health", "A", Case { options, states: [red("1"), red("2")], ..Case::default() }),
    ]
}

fn failures() -> Cases {
    let stop_failed = [history(1, "A", &[("start", 0), ("stop", 1)]), String::new()];
    let missing = [history(1, "A", &[("probe", 5)]), history(2, "A", &[("probe", 5)])];
    let counted = |id: &str| {
        transient(id, &[("fail-count-A#monitor_10000", "3"), ("last-failure-A#monitor_10000", "999900")])
    };
    let limits = meta("A", &[("migration-threshold", "3"), ("failure-timeout", "10min")]);
    vec![
        ("a failed stop", "A", Case { states: stop_failed, ..Case::default() }),
        (
            "stopped after it was active twice",
            "A",
            Case {
                resources: dummy("A", &meta("A", &[("multiple-active", "stop_only")])),
                states: ["1", "2"].map(|id| transient(id, &[("fail-count-A#multiple-active_0", "1")])),
                ..Case::default()
            },
        ),
        ("the agent is missing", "A", Case { states: missing, ..Case::default() }),
        (
            "too many failures",
            "A",
            Case { resources: dummy("A", &limits), states: [counted("1"), counted("2")], ..Case::default() },
        ),
    ]
}

fn placement() -> Cases {
    let ban = |id: &str, node: u8| {
        format!(r#"<rsc_location id="{id}-node{node}" rsc="A" node="node{node}" score="-INFINITY"/>"#)
    };
    let banned = |id: &str| Case { constraints: ban(id, 1) + &ban(id, 2), ..Case::default() };
    let strategy = pairs("o", &[("stonith-enabled", "false"), ("placement-strategy", "utilization")]);
    let chosen = pairs("o", &[("stonith-enabled", "false"), ("symmetric-cluster", "false")]);
    vec![
        ("banned by a constraint", "A", banned("not-on")),
        ("banned by a command", "A", banned("cli-ban-A-on")),
        ("nothing allows it", "A", Case { options: chosen, ..Case::default() }),
        (
            "capacity",
            "A",
            Case {
                options: strategy.clone(),
                resources: dummy("A", &memory("A", 3500)),
                nodes: [memory("n1", 2000), memory("n2", 3000)],
                ..Case::default()
            },
        ),
        (
            "capacity, and a node that would have none is down",
            "A",
            Case {
                options: strategy,
                resources: dummy("A", &memory("A", 3500)),
                nodes: [memory("n1", 2000), String::new()],
                members: [UP, DOWN],
                ..Case::default()
            },
        ),
    ]
}

/// What it has to be with, or come after, does not run.
fn others() -> Cases {
    let off = dummy("Storage", &meta("Storage", &[("target-role", "Stopped")]));
    let resources = format!("{off}{}{A}", dummy("Files", ""));
    let colocated = r#"<rsc_colocation id="with-storage" rsc="Files" with-rsc="Storage" score="INFINITY"/>"#;
    let ordered = r#"<rsc_order id="after-files" first="Files" then="A"/>"#;
    let apart = r#"<rsc_colocation id="apart" rsc="A" with-rsc="Files" score="-INFINITY"/>"#;
    let clone = r#"<clone id="Locks"><meta_attributes id="Locks-meta"><nvpair id="Locks-i" name="interleave" value="true"/></meta_attributes>"#;
    let failed = |node: u8| {
        let counted = [("fail-count-Lock#start_0", "INFINITY")];
        transient(&node.to_string(), &counted) + &history(node, "Lock", &[("start", 1), ("stop", 0)])
    };
    vec![
        (
            "the end of a chain",
            "A",
            Case { resources, constraints: format!("{colocated}{ordered}"), ..Case::default() },
        ),
        (
            "must not be with the other one",
            "A",
            Case {
                resources: format!("{}{A}", dummy("Files", "")),
                constraints: apart.to_owned(),
                members: [UP, DOWN],
                ..Case::default()
            },
        ),
        (
            "an instance whose node is offline is not wanted beside another",
            "Lock",
            Case {
                resources: format!("{clone}{}</clone>", dummy("Lock", "")),
                members: [UP, DOWN],
                ..Case::default()
            },
        ),
        (
            "nor is one that waits for another clone",
            "A",
            Case {
                resources: format!("{clone}{}</clone><clone id=\"As\">{A}</clone>", dummy("Lock", "")),
                constraints: r#"<rsc_order id="after-locks" first="Locks" then="As"/>"#.to_owned(),
                states: [failed(1), failed(2)],
                ..Case::default()
            },
        ),
        (
            "the start of a clone failed, which all wait for",
            "A",
            Case {
                resources: format!("{clone}{}</clone>{A}", dummy("Lock", "")),
                constraints: r#"<rsc_order id="after-locks" first="Locks" then="A"/>"#.to_owned(),
                states: [failed(1), failed(2)],
                ..Case::default()
            },
        ),
    ]
}

/// A promotable clone that runs on both nodes with this promotion score (empty: none).
pub fn database(score: &str, constraints: String) -> Case {
    let promotable = meta("Databases", &[("promotable", "true")]);
    let resources = format!(r#"<clone id="Databases">{promotable}{}</clone>{A}"#, dummy("DB", ""));
    let scores = Vec::from_iter((!score.is_empty()).then_some(("master-DB", score)));
    let states =
        [1, 2].map(|node| transient(&node.to_string(), &scores) + &history(node, "DB", &[("start", 0)]));
    Case { resources, constraints, states, ..Case::default() }
}

/// What DRBD's fence-peer handler writes.
pub fn drbd_constraint(prefix: &str, current: &str) -> String {
    format!(
        r##"<rsc_location id="{prefix}-Databases" rsc="Databases"><rule id="{prefix}-rule-Databases" role="Master" score="-INFINITY"><expression id="e" attribute="#uname" operation="ne" value="{current}"/></rule></rsc_location>"##
    )
}

/// Obstacles that protect data, or that follow from what an agent reports.
pub fn safeguards() -> Cases {
    let drbd = drbd_constraint("drbd-fence-by-handler-r0", "node9");
    let with = r#"<rsc_colocation id="with" rsc="A" with-rsc="Databases" with-rsc-role="Promoted" score="INFINITY"/>"#;
    let by_hand = [1, 2].map(|node| {
        format!(r#"<rsc_location id="not-{node}" rsc="Databases" role="Promoted" node="node{node}" score="-INFINITY"/>"#)
    });
    let rule = |score: &str, expression: &str, attribute| Case {
        constraints: format!(
            r#"<rsc_location id="l" rsc="A"><rule id="r" {score}><expression id="e" {expression}/></rule></rsc_location>"#
        ),
        states: ["1", "2"].map(|node| transient(node, &[attribute])),
        ..Case::default()
    };
    let ping = rule("score='-INFINITY'", "attribute='pingd' operation='lt' value='1'", ("pingd", "0"));
    let health = rule(
        "score-attribute='#health-x'",
        "attribute='#uname' operation='defined'",
        ("#health-x", "-1000000"),
    );
    vec![
        ("no promotion score", "Databases", database("", String::new())),
        ("the agent refuses", "Databases", database("-INFINITY", String::new())),
        ("DRBD forbids the promoted role", "Databases", database("10", drbd.clone())),
        ("it depends on an outdated copy", "A", database("10", drbd + with)),
        ("a constraint forbids the promoted role", "Databases", database("10", by_hand.concat())),
        ("a rule on an attribute", "A", ping),
        ("a score from an attribute", "A", health),
    ]
}
