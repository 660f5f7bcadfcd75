//! Each fault is reported once, under its root cause, and only if it is one.

use api::{HostIssue, Impact, IssueKind};
use view::findings::{Problem, Severity};
use view::health::{Level, State};
use view::why::{Cause, ClusterWait, Complaint, FenceTrouble, Manager};

use crate::cluster::{A, Case, DOWN, LOST, attributes, dummy, history, meta, transient};
use crate::health::{database, running, with_fencing};
use crate::hosts::checked;

#[track_caller]
fn only_problem(case: &Case) -> Problem {
    let mut all = case.problems();
    all.retain(|it| it.is_active);
    assert_eq!(all.len(), 1, "{all:#?}");
    all.remove(0)
}

fn failed_start(node: u8, id: &str) -> String {
    transient(&node.to_string(), &[(&format!("fail-count-{id}#start_0"), "INFINITY")])
        + &history(node, id, &[("start", 1), ("stop", 0)])
}

#[test]
fn a_lost_node_with_a_dead_fence_device_is_one_problem() {
    let mut case = with_fencing(FenceTrouble::Failed { times: 2, reason: "no route".to_owned() });
    (case.members[0], case.states[1]) = (LOST, failed_start(2, "F"));
    case.facts.devices.insert("node1".to_owned(), vec!["F".to_owned()]);
    for (kind, needs_administrator) in [("fencing", false), ("fencing-failed", true)] {
        let nodes = vec!["node1".to_owned()];
        case.facts.waiting.push(ClusterWait {
            kind: kind.into(),
            text: kind.into(),
            nodes,
            needs_administrator,
            ..Default::default()
        });
    }
    let it = only_problem(&case);
    assert!(it.root.what.starts_with("fencing of node1 failed") && it.down.contains("A"), "{it:#?}");
    assert!(matches!(&it.details[..], [text] if text.starts_with("start of F failed")), "{it:#?}");
    assert_eq!(case.problems().len(), 1);
}

#[test]
fn a_start_that_fails_on_each_node_is_one_problem() {
    let it = only_problem(&Case { states: [1, 2].map(|node| failed_start(node, "A")), ..running() });
    assert_eq!((it.also_on, it.details), (vec!["node2".to_owned()], vec![]));
}

#[test]
fn unrelated_faults_stay_apart() {
    let case = Case {
        states: [failed_start(1, "A"), String::new()],
        members: [running().members[0], DOWN],
        ..running()
    };
    assert_eq!(case.problems().iter().filter(|it| it.is_active).count(), 2);
}

#[test]
fn too_many_copies_are_critical_whoever_has_started_them() {
    let second = |mut case: Case, id, operations: &[_]| {
        case.states[1] = history(2, id, operations);
        case
    };
    let clone = format!(r#"<clone id="C">{}{A}</clone>"#, meta("C", &[("clone-max", "1")]));
    let stray =
        || checked(&[HostIssue::new(IssueKind::Running, "", Impact::Outage, "A is running", "stop it")], 1);
    let ban = r#"<rsc_location id="l" rsc="A" node="node2" score="-INFINITY"/>"#.to_owned();
    let (mut survivor, ids) = (running(), vec!["A".to_owned()]);
    let subject = api::ProblemSubject {
        text: String::new(),
        node: "node2".into(),
        resources: ids.clone(),
        second_copies: ids,
    };
    survivor.facts.complaints.push(Complaint {
        node: "node1".into(),
        text: "it lives".into(),
        subject: Some(subject),
    });
    for (name, case) in [
        ("found", second(running(), "A", &[("probe", 0)])),
        ("started", second(running(), "A", &[("start", 0)])),
        ("promoted", second(database("5", String::new()), "DB", &[("start", 0), ("promote", 0)])),
        ("clone-max", second(Case { resources: clone, ..running() }, "A", &[("probe", 0)])),
        ("by hand", stray()),
        ("by hand, where it is banned", Case { constraints: ban, ..stray() }),
        ("false fencing", survivor),
    ] {
        let health = case.health();
        let service = &health.services[0];
        assert_eq!(
            service.excess.as_ref().map(|it| it.nodes.join(" ")).as_deref(),
            Some("node1 node2"),
            "{name}"
        );
        assert!(
            health.is_critical() && health.level() == Level::Problem && service.state != State::Up,
            "{name}"
        );
        assert_eq!(only_problem(&case).severity, Severity::Critical, "{name}");
    }
    let lost = Case { members: [running().members[0], LOST], ..second(running(), "A", &[("start", 0)]) };
    assert_eq!(lost.health().services[0].excess, None);
}

#[test]
fn a_ping_rule_is_not_blamed_where_ping_cannot_run() {
    let case = || Case {
        resources: format!(r#"{A}<clone id="C">{}</clone>"#, dummy("P", "").replace("Dummy", "ping")),
        constraints: r#"<rsc_location id="l" rsc="A"><rule id="r" score="-INFINITY">
            <expression id="e" attribute="pingd" operation="not_defined"/></rule></rsc_location>"#
            .to_owned(),
        states: [transient("1", &[("pingd", "1")]) + &running().states[0], String::new()],
        ..running()
    };
    let blames_rule = |case: Case| {
        let health = case.health();
        health
            .problems
            .iter()
            .chain(&health.failover_blocked)
            .any(|it| matches!(it.cause, Cause::Banned { .. }))
    };
    let members = [running().members[0], DOWN];
    let without_quorum = Case { members, quorum: 0, states: Default::default(), ..case() };
    assert!(matches!(only_problem(&without_quorum).root.cause, Some(Cause::NoQuorum { .. })));
    assert!(!blames_rule(without_quorum));
    assert!(!blames_rule(Case { members, ..case() }));
    assert!(!blames_rule(Case { nodes: [String::new(), attributes("n", &[("standby", "on")])], ..case() }));
    assert!(blames_rule(Case { resources: A.to_owned(), ..case() }), "nothing would set the attribute");
}

#[test]
fn a_service_in_maintenance_keeps_its_last_state_and_is_marked() {
    let case = Case { resources: dummy("A", &meta("m", &[("maintenance", "true")])), ..running() };
    let states = [case, running()].map(|it| it.health().services.remove(0));
    assert_eq!(states.map(|it| (it.state, it.is_unmonitored)), [(State::Up, true), (State::Up, false)]);
}

#[test]
fn a_node_where_the_start_has_failed_is_not_ready() {
    let mut case = checked(&[], 1);
    case.states[1] = failed_start(2, "A");
    assert_eq!(case.health().hosts.unwrap().services[0].nodes["node2"].state.name(), "warning");
}

#[test]
fn under_pacemaker_only_the_remedy_is_in_its_terms() {
    let failure = failed_start(1, "A")
        .replace(r#"rc-code="1""#, r#"rc-code="1" exit-reason="systemctl start systole-x""#);
    let mut case =
        Case { states: [failure, String::new()], members: [running().members[0], DOWN], ..running() };
    case.facts.manager = Manager::Pacemaker;
    let text = view::why::text(&case.why("A").unwrap());
    assert!(text.contains("(systemctl start systole-x)") && text.contains("start pacemaker there"), "{text}");
}

#[test]
fn a_link_that_both_ends_report_is_one_problem() {
    let mut case = checked(&[], 1);
    for (host, peer) in case.facts.hosts.as_mut().unwrap().hosts.iter_mut().zip(["node2", "node1"]) {
        host.issues.push(HostIssue::new(
            IssueKind::Link,
            &format!("1:{peer}"),
            Impact::Risk,
            "it is down",
            "repair it",
        ));
    }
    let links = case.problems().into_iter().filter(|it| it.root.number == 55).map(|it| it.root.what);
    assert_eq!(Vec::from_iter(links), ["Corosync's link 1 is down between node1 and node2"]);
}

#[test]
fn the_full_directories_of_a_host_are_one_problem_and_explain_its_failed_start() {
    let roots = |failed_on: u8| {
        let mut case = checked(&[], 1);
        case.states[usize::from(failed_on - 1)] = failed_start(failed_on, "A");
        let issues = [
            HostIssue::new(IssueKind::StateDirectory, "/a", Impact::Doubt, "/a is full", "free some space"),
            HostIssue::new(IssueKind::StateDirectory, "/b", Impact::Doubt, "/b is read-only", "mount it"),
            HostIssue::new(
                IssueKind::RuntimeDirectory,
                "/run",
                Impact::Failed,
                "/run is full",
                "free some space",
            ),
        ];
        case.facts.hosts.as_mut().unwrap().hosts[1].issues.extend(issues);
        let all = case.problems().into_iter().map(|it| it.root.what);
        let mut all = Vec::from_iter(all.filter(|it| it.contains(", /") || it.contains("failed")));
        all.sort();
        all
    };
    assert_eq!(roots(2), ["on node2, /b is read-only", "on node2, /run is full"]);
    assert_eq!(roots(1)[0], "A has failed too often on node1");
}

#[test]
fn the_failed_devices_of_one_switch_are_one_problem() {
    let count = |other_address: &str| {
        let device = |id: &str, address: &str| {
            let parameters = attributes(&format!("{id}-p"), &[("ip", address)]);
            format!(r#"<primitive id="{id}" class="stonith" type="fence_x">{parameters}</primitive>"#)
        };
        let resources = device("F", "10.0.0.9") + &device("G", other_address);
        let states = [failed_start(1, "F"), failed_start(2, "G")];
        let case = Case { options: String::new(), resources, states, ..running() };
        case.problems().iter().filter(|it| it.resources.iter().any(|id| id == "F" || id == "G")).count()
    };
    assert_eq!(["10.0.0.9", "10.0.0.8"].map(count), [1, 2]);
}

#[test]
fn a_group_has_the_name_of_its_service_unless_it_has_another_one() {
    let name = |members: &[&str]| {
        let members = String::from_iter(members.iter().map(|id| dummy(id, "")));
        let case = Case { resources: format!(r#"<group id="Web-group">{members}</group>"#), ..running() };
        case.health().name("Web-group").to_owned()
    };
    assert_eq!(name(&["Web-address", "Web"]), "Web");
    assert_eq!([name(&["Web-address", "Web", "Webmail"]), name(&["Web-address"])], ["Web-group"; 2]);
}
