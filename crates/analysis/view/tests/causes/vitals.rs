//! The vital signs of the hosts, a stale view and an overdue wait.

use api::vital_signs::QUORUM_DEVICE_FIX;
use api::{HostChecks, HostIssue, Impact, IssueKind};
use view::health::hosts::CellState;
use view::health::{Level, State};
use view::why::{Cause, ClusterWait, Manager, Votes};

use crate::cluster::{A, Case, DOWN};
use crate::hosts::checked;

const ACTIVE: usize = 0;
const STANDBY: usize = 1;

fn report(case: &mut Case, host: usize) -> &mut HostChecks {
    &mut case.facts.hosts.as_mut().unwrap().hosts[host]
}

fn with_issue(mut case: Case, host: usize, kind: IssueKind, impact: Impact) -> Case {
    report(&mut case, host).issues.push(HostIssue::new(kind, "F", impact, format!("{kind} fails"), "fix it"));
    case
}

/// Two nodes and a quorum device. `present`: the votes that the asked node counts.
fn with_device(present: u32, votes: [bool; 2]) -> Case {
    let mut case = checked(&[], 1);
    let count = quorum::Count { present, needed: 2, expected: 3, has_device: true, ..Default::default() };
    case.facts.quorum = Some(quorum::Votes::counted(["node1", "node2"], count, None));
    for (host, has_vote) in votes.into_iter().enumerate() {
        report(&mut case, host).quorum_device_votes = Some(has_vote);
        case = if has_vote { case } else { with_issue(case, host, IssueKind::QuorumDevice, Impact::Failed) };
    }
    case
}

#[test]
fn only_the_survivor_decides_about_a_failover() {
    for (kind, impact, can_fail_over, state) in [
        (IssueKind::RuntimeDirectory, Impact::Failed, Some(false), CellState::Failed),
        (IssueKind::CorosyncDirectory, Impact::Failed, Some(false), CellState::Failed),
        (IssueKind::CorosyncDirectory, Impact::Doubt, None, CellState::Warning),
        (IssueKind::StateDirectory, Impact::Doubt, None, CellState::Warning),
        // the service is not a unit
        (IssueKind::Systemd, Impact::Failed, Some(true), CellState::Ready),
    ] {
        let [active, standby] =
            [ACTIVE, STANDBY].map(|host| with_issue(checked(&[], 1), host, kind, impact).health());
        assert_eq!((active.level(), active.can_fail_over()), (Level::Warning, Some(true)), "{kind}");
        assert_eq!((standby.level(), standby.can_fail_over()), (Level::Warning, can_fail_over), "{kind}");
        assert!(standby.verdict().contains(&format!("on node2, {kind} fails")), "{}", standby.verdict());
        assert_eq!(standby.hosts.unwrap().services[0].nodes["node2"].state, state);
    }
}

#[test]
fn the_quorum_device_counts_as_the_survivor_sees_it() {
    assert_eq!(with_device(3, [true, true]).health().level(), Level::Ok);
    for present in [2, 3] {
        let [active, standby] =
            [[false, true], [true, false]].map(|votes| with_device(present, votes).health());
        assert_eq!((active.level(), active.can_fail_over()), (Level::Warning, Some(true)));
        assert_eq!(standby.verdict(), "Warning: A cannot fail over: on node2, quorum-device fails");
    }
    let problems = with_device(2, [false, false]).problems();
    let of_device = problems.iter().filter(|it| it.root.what.contains("quorum"));
    assert_eq!(Vec::from_iter(of_device.map(|it| it.also_on.join(" "))), ["node1"]);
}

#[test]
fn a_lack_of_quorum_names_the_device() {
    let mut case = Case { quorum: 0, ..with_device(1, [false, true]) };
    case.members[1] = DOWN;
    case.facts.votes =
        Some(Votes { present: 1, needed: 2, expected: 3, wait_for_all: false, lacks_device: true });
    let root = case.problems().into_iter().find(|it| it.root.what.contains("quorum")).unwrap().root;
    assert!(root.what.ends_with("node2 is missing; the quorum device gives no vote"), "{}", root.what);
    assert_eq!(root.remedy.command(Manager::Systole), format!("{QUORUM_DEVICE_FIX}. Or start node2"));
}

#[test]
fn a_fence_device_must_be_reachable_from_a_survivor() {
    let is_blocked = |host, ways: &[&str]| {
        let resources = format!(r#"{A}<primitive id="F" class="stonith" type="fence_x"/>"#);
        let mut case = Case { options: String::new(), resources, ..checked(&[], 1) };
        case.facts.ways.insert("node1".into(), ways.iter().map(|it| vec![it.to_string()]).collect());
        with_issue(case, host, IssueKind::FenceDevice, Impact::Failed).health().can_fail_over() == Some(false)
    };
    assert_eq!(
        [is_blocked(STANDBY, &["F"]), is_blocked(ACTIVE, &["F"]), is_blocked(STANDBY, &["F", "G"])],
        [true, false, false]
    );
}

#[test]
fn a_stale_node_knows_nothing_else() {
    let mut case = checked(&[], 1);
    case.members[1] = DOWN;
    case.facts.stale = Some(Cause::Stale { node: "node1".into(), seconds: 20 });
    let health = case.health();
    assert_eq!(
        health.verdict(),
        "1 problem: the view of node1 is stale. The state of services and nodes is unknown"
    );
    assert_eq!(
        (health.services[0].state, health.can_fail_over(), health.is_critical()),
        (State::Unknown, None, false)
    );
    let problems = case.problems();
    assert!(
        problems[0].root.what.contains("network")
            && problems.iter().all(|it| !it.root.what.contains("node2"))
    );
}

#[test]
fn a_stale_peer_is_a_problem() {
    let health = with_issue(checked(&[], 1), STANDBY, IssueKind::Stale, Impact::Outage).health();
    assert_eq!(
        (health.verdict().as_str(), health.can_fail_over()),
        ("1 problem: on node2, stale fails", None)
    );
}

#[test]
fn an_overdue_wait_is_a_problem() {
    let waiting = |kind: &str, late: i64| {
        let mut case = checked(&[], 1);
        let (kind, nodes, deadline) = (kind.to_owned(), vec!["node2".to_owned()], Some(1_000_000 - late));
        case.facts.waiting.push(ClusterWait {
            kind,
            nodes,
            deadline,
            text: "it waits".into(),
            ..Default::default()
        });
        case.health()
    };
    let counts = [("join-round", 5), ("join-round", 20), ("operation", 20), ("operation", 70)];
    assert_eq!(counts.map(|(kind, late)| waiting(kind, late).problem_count()), [0, 1, 0, 1]);
    assert_eq!(
        waiting("join-round", 20).verdict(),
        "1 problem: it waits, and the cluster's next step is overdue"
    );
}
