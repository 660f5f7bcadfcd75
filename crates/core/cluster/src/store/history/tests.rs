use super::*;
use crate::operation::{ExecutionStatus, ExitCode};

pub(crate) fn entry(operation: &str, interval: u64, exit_code: ExitCode) -> Entry {
    Entry {
        key: format!("web_{operation}_{interval}").into(),
        operation: operation.into(),
        feature_set: "3.20.5".to_owned(),
        transition_key: "1:2:0:uuid".to_owned(),
        exit_reason: String::new(),
        on_node: "node1".to_owned(),
        call_id: 1,
        exit_code,
        status: ExecutionStatus::Done,
        expected: ExitCode::OK,
        interval,
        last_change: 0,
        executed: 0,
        queued: 0,
        digests: Digests::default(),
        migration: None,
    }
}

#[test]
fn results_go_to_their_slots() {
    assert_eq!(entry(Op::Start.as_str(), 0, ExitCode::OK).slots("web"), ["web_last_0"]);
    assert_eq!(
        entry(Op::Start.as_str(), 0, ExitCode::ERROR).slots("web"),
        ["web_last_failure_0", "web_last_0"]
    );
    assert_eq!(entry(Op::Monitor.as_str(), 10_000, ExitCode::OK).slots("web"), ["web_monitor_10000"]);
    assert_eq!(
        entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING).slots("web"),
        ["web_last_failure_0"]
    );
    assert_eq!(entry(Op::MigrateTo.as_str(), 0, ExitCode::ERROR).slots("web"), ["web_migrate_to_0"]);
}

#[test]
fn a_stop_drops_the_recurring_results_but_not_the_failure() {
    let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
    let mut history = ResourceHistory::new(agent);
    for result in [
        entry(Op::Start.as_str(), 0, ExitCode::OK),
        entry(Op::Monitor.as_str(), 10_000, ExitCode::OK),
        entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING),
    ] {
        history.record("web", &result);
    }
    history.record("web", &entry(Op::Stop.as_str(), 0, ExitCode::OK));
    let slots: Vec<&str> = history.entries.keys().map(String::as_str).collect();
    assert_eq!(slots, ["web_last_0", "web_last_failure_0"]);
}

#[test]
fn the_latest_result_says_whether_a_resource_is_active_also_after_a_migration() {
    let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
    let mut history = ResourceHistory::new(agent);
    let results = [
        (entry(Op::Monitor.as_str(), 0, ExitCode::NOT_RUNNING), "ended"),
        (entry(Op::MigrateFrom.as_str(), 0, ExitCode::OK), "works"),
        (entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING), "active"),
        (entry(Op::Stop.as_str(), 0, ExitCode::OK), "ended"),
        (entry(Op::Start.as_str(), 0, ExitCode::OK), "works"),
        (entry(Op::MigrateTo.as_str(), 0, ExitCode::OK), "works"),
        (entry(Op::Stop.as_str(), 0, ExitCode::ERROR), "unknown"),
    ];
    for (call_id, (result, expected)) in (1..).zip(results) {
        history.record("web", &Entry { call_id, ..result });
        let state = match (history.is_active("web"), history.works("web"), history.has_ended("web")) {
            (true, true, false) => "works",
            (true, false, false) => "active",
            (false, false, true) => "ended",
            _ => "unknown",
        };
        assert_eq!(state, expected, "after result {call_id}");
    }
}

#[test]
fn a_monitor_that_the_dc_gave_up_has_failed_after_the_start() {
    let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
    let mut history = ResourceHistory::new(agent);
    history.record("web", &Entry { call_id: 3, ..entry(Op::Start.as_str(), 0, ExitCode::OK) });
    assert!(history.works("web"));
    history.record("web", &Entry { call_id: -1, ..entry(Op::Monitor.as_str(), 10_000, ExitCode::ERROR) });
    assert!(!history.works("web"));
}

/// Two copies of a clone, on a host and on a remote node behind it.
#[test]
fn a_remote_node_has_a_place_of_its_own() {
    let (host, far) = (AnyNode::Cluster(NodeId(1)), AnyNode::from_id("far"));
    let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
    let mut history = History::default();
    history.resource_mut(&far, "web", &agent).record("web", &entry(Op::Start.as_str(), 0, ExitCode::OK));
    assert_eq!(history.executor_of(&far), None);
    assert!(history.known_by(NodeId(1)).nodes.is_empty());
    history.resource_mut(&host, "web", &agent).record("web", &entry(Op::Start.as_str(), 0, ExitCode::ERROR));
    history.resource_mut(&host, "far", &agent).record("far", &entry(Op::Start.as_str(), 0, ExitCode::OK));
    assert_eq!(history.executor_of(&far), Some(NodeId(1)));
    assert_eq!(history.known_by(NodeId(1)), history);
    history.forget_node(&host);
    assert!(history.resource(&far, "web").is_some_and(|web| !web.has_failure()));
}

#[test]
fn what_the_cib_shows_is_read_as_it_was() {
    let agent = AgentName { class: "ocf".into(), provider: None, agent_type: "y".into() };
    let mut history = ResourceHistory::new(agent);
    let mut start = entry(Op::Start.as_str(), 0, ExitCode::OK);
    start.digests.restart = Some((" a ".into(), "1".into()));
    start.migration = Some(("node1".into(), "node2".into()));
    history.record("web", &start);
    history.record("web", &entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING));
    assert_eq!(ResourceHistory::read(&history.typed("web")), Some(history.clone()));
    let pending =
        Entry { status: ExecutionStatus::Pending, ..entry(Op::Stop.as_str(), 0, ExitCode::PENDING) };
    history.record("web", &pending);
    let read = ResourceHistory::read(&history.typed("web")).unwrap();
    assert!(read.has_beginning("web") && !read.has_ended("web") && !read.works("web"));
}

#[test]
fn digests_are_those_of_the_rules() {
    let parameters = |pairs: &[(&str, &str)]| {
        pairs
            .iter()
            .map(|(name, value)| (String::from(*name), String::from(*value)))
            .collect::<BTreeMap<_, _>>()
    };
    let one = parameters(&[("ip", "127.0.0.10"), ("CRM_meta_timeout", "20000"), ("crm_feature_set", "3")]);
    assert_eq!(digests(&one, 0, None).all, "21ccbd2b8e65014ca7b36a2070642a2e");
    assert_eq!(digests(&one, 5000, None).all, "517d7b3575d97d408fbe19f3cfcc69fe");
    assert_eq!(digests(&parameters(&[]), 0, None).all, "f2317cad3d54cec5d7d7aa7d0bf35cf8");
}
