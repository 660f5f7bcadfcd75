//! The health assessment of small clusters.

use view::health::{Level, State};
use view::why::{Complaint, Facts, FenceTrouble, Risk};

use crate::cases;
use crate::cluster::{A, Case, LOST, attributes, dummy, history, meta, transient};

/// `A` runs on node1 of a cluster with `two_node`.
pub fn running() -> Case {
    let count = quorum::Count { present: 2, needed: 1, expected: 2, ..Default::default() };
    let facts =
        Facts { quorum: Some(quorum::Votes::counted(["node1", "node2"], count, None)), ..Facts::default() };
    Case { states: [history(1, "A", &[("start", 0)]), String::new()], facts, ..Case::default() }
}

/// `DB` is promoted on node1; its replica has this promotion score.
pub fn database(score: &str, constraints: String) -> Case {
    let case = cases::database(score, constraints);
    let primary =
        transient("1", &[("master-DB", "100")]) + &history(1, "DB", &[("start", 0), ("promote", 0)]);
    Case {
        resources: case.resources.replace(A, ""),
        states: [primary, case.states[1].clone()],
        facts: running().facts,
        ..case
    }
}

pub fn with_fencing(trouble: FenceTrouble) -> Case {
    let resources = format!(r#"{A}<primitive id="F" class="stonith" type="fence_x"/>"#);
    let mut case = Case { options: String::new(), resources, ..running() };
    case.facts.fencing.insert("node1".to_owned(), trouble);
    case
}

#[test]
fn ok_needs_a_running_service_that_can_fail_over() {
    assert_eq!(running().health().level(), Level::Ok);
    assert_eq!(Case::default().health().verdict(), "Warning: starting on node1 (A). Down: A");
    assert_eq!(Case { facts: Facts::default(), ..running() }.health().level(), Level::Unknown);
}

#[test]
fn a_start_is_a_problem_only_if_it_is_overdue_or_a_recovery() {
    let starting = |age: i64| {
        let entry = history(1, "A", &[("start", 193)]).replace(r#"op-status="0""#, r#"op-status="-1""#);
        let states = [entry.replace("900000", &(1_000_000 - age).to_string()), String::new()];
        Case { states, ..Case::default() }
    };
    let problems = |case: Case| case.health().problem_count();
    assert_eq!([problems(Case::default()), problems(starting(15)), problems(starting(300))], [0, 0, 1]);
    let slow =
        dummy("A", r#"<operations><op id="s" name="start" interval="0" timeout="10min"/></operations>"#);
    assert_eq!(problems(Case { resources: slow, ..starting(300) }), 0);
    let failed = [history(1, "A", &[("start", 0), ("monitor", 1)]), String::new()];
    assert_ne!(problems(Case { states: failed, ..Case::default() }), 0);
    assert_ne!(problems(Case { members: [LOST, Case::default().members[1]], ..running() }), 0);
}

#[test]
fn a_service_that_keeps_failing_on_one_node_is_offered_a_move() {
    let advice = |count: &str, threshold: &str| {
        let failed = transient("1", &[("fail-count-A#monitor_10000", count)])
            + &history(1, "A", &[("start", 0), ("monitor", 1)]);
        let resources = dummy("A", &meta("m", &[("migration-threshold", threshold)]));
        let health = Case { resources, states: [failed, String::new()], ..Case::default() }.health();
        health.problems[0].cause.advice(view::why::Manager::Systole)
    };
    assert!(advice("19", "INFINITY").ends_with("move it with 'pcs resource ban A node1'"));
    assert!(advice("19", "0").contains("has failed 19 times on node1 and will never move"));
    assert!(advice("1", "INFINITY").starts_with("systole events --follow"));
    assert!(advice("19", "30").starts_with("systole events --follow"));
}

#[test]
fn a_standby_is_a_warning_and_no_problem() {
    let standby = |id| attributes(id, &[("standby", "on")]);
    let health = Case { nodes: [String::new(), standby("b")], ..running() }.health();
    assert_eq!(health.verdict(), "Warning: A cannot fail over: node2 in standby");
    let health = Case { nodes: [standby("a"), standby("b")], ..Case::default() }.health();
    assert_eq!((health.level(), health.services[0].state), (Level::Warning, State::Down));
}

#[test]
fn failover_of_a_database_depends_on_its_replica() {
    let health = |score| database(score, String::new()).health();
    assert_eq!([health("10").level(), health("").level()], [Level::Ok, Level::Unknown]);
    let stale = health("-INFINITY");
    assert_eq!(stale.verdict(), "Warning: DB cannot fail over: agent refuses promotion on node2");
    assert_eq!(stale.failover_blocked[0].cause.risk(), Risk::DataLoss);
}

#[test]
fn postgresql_without_a_standby_may_block_commits() {
    let postgresql = |score| {
        let case = database(score, String::new());
        let rename = |text: &String| text.replace("Stateful", "pgsqlms").replace("Dummy", "pgsqlms");
        Case { resources: rename(&case.resources), states: case.states.each_ref().map(rename), ..case }
    };
    assert_eq!(postgresql("10").health().level(), Level::Ok);
    assert_eq!(
        postgresql("-1000").health().verdict(),
        "1 problem: no standby in sync, commits may be blocked (DB). Cannot fail over: DB"
    );
    let mut planned = postgresql("10");
    (planned.nodes[1], planned.states[1]) = (attributes("b", &[("standby", "on")]), String::new());
    assert_eq!(
        planned.health().verdict(),
        "Warning: DB cannot fail over: node2 in standby; no standby in sync, commits may be blocked"
    );
}

#[test]
fn an_outdated_copy_is_a_problem_while_the_primary_runs_and_nobody_is_blamed() {
    for prefix in ["drbd-fence-by-handler-r0", "own-prefix"] {
        let mut case = database("10", cases::drbd_constraint(prefix, "node1"));
        case.facts.authors.insert((format!("{prefix}-Databases"), String::new()), "root".to_owned());
        assert_eq!(
            case.health().verdict(),
            "1 problem: DRBD data out of date on node2. Cannot fail over: DB"
        );
        assert!(
            view::why::text(&case.why("DB").unwrap()).contains("DRBD has marked this copy as out of date")
        );
    }
}

#[test]
fn trouble_with_fencing_is_named_before_and_after_the_loss() {
    assert_eq!(with_fencing(FenceTrouble::Unverified).health().level(), Level::Unknown);
    let mut case = with_fencing(FenceTrouble::Failed { times: 10, reason: "bad password".to_owned() });
    assert_eq!(case.health().verdict(), "1 problem: fencing of node1 failed. Cannot fail over: A");
    case.members[0] = LOST;
    let health = case.health();
    let [problem] = &health.problems[..] else { panic!("{health:#?}") };
    assert!(problem.cause.sentence().starts_with("fencing of node1 failed 10 times: bad password"));
    assert!(health.services[0].is_down() && problem.cause.risk() == view::why::Risk::DataLoss);
    let advice = problem.cause.explanation(view::why::Manager::Systole).unwrap();
    assert!(advice.contains("off yourself, and only then run 'pcs stonith confirm node1'"), "{advice}");
}

#[test]
fn a_start_that_failed_everywhere_is_reported_for_each_node_with_the_exit_reason() {
    let states = [1, 2].map(|node| {
        transient(&node.to_string(), &[("fail-count-A#start_0", "INFINITY")])
            + &history(node, "A", &[("start", 1), ("stop", 0)])
                .replace(r#"rc-code="1""#, r#"rc-code="1" exit-reason="no disk""#)
    });
    let problems = Case { states, ..Case::default() }.health().problems;
    assert_eq!(
        Vec::from_iter(problems.iter().map(|it| it.cause.sentence())),
        [1, 2].map(|node| format!(
            "start of A failed on node{node} (no disk): it cannot run there until it is cleaned up"
        ))
    );
}

#[test]
fn a_disabled_resource_is_no_problem_whatever_else_is_in_its_way() {
    let constraints = [1, 2]
        .map(|node| format!(r#"<rsc_location id="l{node}" rsc="G" node="node{node}" score="-INFINITY"/>"#))
        .concat();
    let rest: String = (0..60).map(|number| dummy(&format!("M{number}"), "")).collect();
    let resources =
        format!(r#"<group id="G">{}{rest}</group>"#, dummy("A", &meta("A", &[("target-role", "Stopped")])));
    let health = Case { resources, constraints, ..Case::default() }.health();
    assert_eq!(health.level(), Level::Ok);
    assert!(health.services.iter().all(|it| it.state == State::Disabled));
}

#[test]
fn a_report_of_a_daemon_is_a_problem() {
    let mut case = running();
    case.facts.complaints.push(Complaint {
        node: "node1".to_owned(),
        text: "the disk is full".to_owned(),
        subject: None,
    });
    assert_eq!(case.health().verdict(), r#"1 problem: node1 reports "the disk is full""#);
}

#[test]
fn the_states_of_real_clusters_are_explained() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dev/test-data/reference");
    let files = std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let mut levels = std::collections::BTreeMap::new();
    for file in files.filter(|it| it.extension().is_some_and(|it| it == "xml")) {
        let document = xml::Document::parse(&std::fs::read_to_string(&file).unwrap()).unwrap();
        let (cib, _) = cib::Cib::from_document(&document);
        let health = view::health::assess(&cib, cib::iso8601::Zone::UTC.at(0).into(), &Facts::default());
        let is_explained =
            health.problems.iter().all(|it| !matches!(it.cause, view::why::Cause::Unexplained { .. }));
        assert!(is_explained, "{}: {}", file.display(), health.verdict());
        levels.insert(file.file_stem().unwrap().to_string_lossy().into_owned(), health.level());
    }
    assert_eq!(
        [levels["postgresql-healthy"], levels["postgresql-primary-lost"]],
        [Level::Ok, Level::Problem]
    );
}

#[test]
fn the_address_of_a_database_can_fail_over_only_with_it() {
    let saved = include_str!("../../../../dev/test-data/reference/database-pair-port-blocked.xml");
    for (standby, is_blocked) in [("streaming votes stands-alone", false), ("streaming votes", true)] {
        let text = saved
            .replace("commits=blocked", "commits=replicated")
            .replace("waiting votes stands-alone", standby);
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(&text).unwrap());
        let health = view::health::assess(&cib, cib::iso8601::Zone::UTC.at(0).into(), &Facts::default());
        let blocked =
            health.services.iter().map(|it| matches!(it.failover, view::why::Readiness::Blocked(_)));
        assert_eq!(Vec::from_iter(blocked), [is_blocked; 2], "{standby}");
    }
}

#[test]
fn a_stuck_archiver_and_unsafe_subscriptions_are_risks_of_a_working_database() {
    let saved = include_str!("../../../../dev/test-data/reference/database-pair-port-blocked.xml");
    let risks = |words: &str| {
        let text = saved
            .replace("commits=blocked", &format!("commits=replicated {words}"))
            .replace("waiting votes stands-alone", "streaming votes stands-alone");
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(&text).unwrap());
        let health = view::health::assess(&cib, cib::iso8601::Zone::UTC.at(0).into(), &Facts::default());
        assert!(health.services.iter().all(|it| it.state == State::Up) && health.failover_blocked.is_empty());
        assert!(health.risks.iter().all(|it| !it.cause.is_fault()));
        Vec::from_iter(health.risks.iter().map(|it| it.cause.sentence()))
    };
    assert!(risks("").is_empty());
    let found = risks("archiver=stalled,00000002.history subscriptions=3,shop/orders");
    let ends = [
        "cannot archive its WAL: archiving makes no progress at 00000002.history",
        "can lose rows of the subscription orders in shop",
        "can lose rows of further subscriptions (2)",
    ];
    assert!(found.len() == 3 && found.iter().zip(ends).all(|(text, end)| text.ends_with(end)), "{found:?}");
}

#[test]
fn a_resource_names_the_running_action_that_it_waits_for() {
    let case = |constraints: &str, readers: &[&str]| {
        let pending = vec![cluster_types::PendingOperation {
            resource: "A".to_owned(),
            node: "node1".to_owned(),
            action: "post-start notification".to_owned(),
            readers: cluster_types::Scope::Resources(readers.iter().map(ToString::to_string).collect()),
        }];
        let (resources, constraints) = (dummy("A", "") + &dummy("B", ""), constraints.to_owned());
        Case { resources, constraints, facts: Facts { pending, ..running().facts }, ..running() }
    };
    let wait = "for the post-start notification of A on node1";
    for related in [case(r#"<rsc_order id="o" first="A" then="B"/>"#, &[]), case("", &["B"])] {
        let verdict = related.health().verdict();
        assert!(verdict.contains(". Waiting: ") && verdict.ends_with(&format!("B {wait}")), "{verdict}");
        let why = related.why("B").expect("B exists");
        assert_eq!(why.parts[0].remarks, [format!("waits {wait}, which is still running")]);
    }
    assert!(!case("", &[]).health().waits.contains_key("B"));
}
