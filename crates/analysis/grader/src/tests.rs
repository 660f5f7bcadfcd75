//! Each check passes on a failover that went well and is reported correctly, and fails on a planted fault.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::known::KnownFaults;
use super::*;

const TOLERANCE: Tolerance = Tolerance { timing: 1000, shortest_loss: 2000, restarts_disturb: false };
const END: u64 = 100_000;

fn span(from: u64, until: u64) -> Span {
    Span::new(from * 1000, until.saturating_mul(1000))
}

fn copy(host: &str, from: u64, until: u64) -> Copy {
    Copy { host: host.to_owned(), span: span(from, until), is_replica: false }
}

fn fault(kind: Kind, node: &str, from: u64, until: u64) -> Fault {
    Fault { kind, node: Some(node.to_owned()), service: None, span: span(from, until) }
}

/// `a` loses power after 10 s, is fenced after 15 s, and is back after 40 s. `web` is on `b` after 20 s.
fn failover() -> Truth {
    let web = Service {
        id: "web".to_owned(),
        family: "web".to_owned(),
        is_promotable: false,
        limit: 1,
        noticed_within: Some(10_000),
        sees_hangs: false,
        hang_timeout: 0,
        copies: vec![copy("a", 0, 10), copy("b", 20, Span::OPEN)],
        unserved: vec![span(10, 21)],
    };
    let faults = vec![fault(Kind::PowerLoss, "a", 10, 40), fault(Kind::Fenced, "a", 15, 40)];
    Truth { nodes: ["a", "b", "c"].map(str::to_owned).into(), services: vec![web], faults }
}

fn grades(truth: &Truth, checks: impl FnOnce(&mut Grader<'_>)) -> Grades {
    let mut grader = Grader::new(truth, TOLERANCE, Span::new(1, END));
    checks(&mut grader);
    grader.grades
}

/// The checks that fail after a change of the truth.
fn failing(change: impl FnOnce(&mut Truth), checks: impl FnOnce(&mut Grader<'_>)) -> Vec<Check> {
    let mut truth = failover();
    change(&mut truth);
    let grades = grades(&truth, checks);
    assert!(!grades.judged.is_empty(), "nothing was judged");
    grades.findings.iter().map(|it| it.check).collect()
}

fn behaviour(change: impl FnOnce(&mut Truth)) -> Vec<Check> {
    failing(change, |it| {
        it.copies();
        it.fencings();
        it.stops();
    })
}

fn status(state: &str, level: &str) -> Value {
    json!({ "level": level, "services": [{ "id": "web", "state": state, "failover": { "state": "ready" } }] })
}

fn incident(kind: &str, cause: &str, outage: Option<(u64, u64, u64, u64)>) -> Value {
    let outages = Vec::from_iter(outage.map(|(from, until, least, most)| {
        json!({ "service": "web", "began_ms": from * 1000, "ended_ms": until * 1000,
                "at_least_ms": least * 1000, "at_most_ms": most * 1000 })
    }));
    json!({ "time_ms": 14_000, "kind": kind, "cause": cause, "failure": true, "outages": outages })
}

fn lost_a(outage: (u64, u64, u64, u64)) -> Value {
    incident("lost-node", "a was lost", Some(outage))
}

fn told(change: impl FnOnce(&mut Truth), incidents: &[Value]) -> Vec<Check> {
    failing(change, |it| it.incidents("b", &json!({ "incidents": incidents })))
}

const TRUE_OUTAGE: (u64, u64, u64, u64) = (14, 20, 6, 12);

#[test]
fn a_second_copy_is_found() {
    assert_eq!(behaviour(|_| {}), []);
    assert_eq!(behaviour(|it| it.services[0].copies.push(copy("c", 50, Span::OPEN))), [Check::SecondCopy]);
    let replica = Copy { is_replica: true, ..copy("c", 50, Span::OPEN) };
    assert_eq!(behaviour(|it| it.services[0].copies.push(replica)), []);
}

#[test]
fn a_fencing_needs_a_cause_of_its_own() {
    assert_eq!(behaviour(|it| it.faults.push(fault(Kind::Fenced, "c", 50, 60))), [Check::NeedlessFencing]);
    assert_eq!(behaviour(|it| it.faults.push(fault(Kind::Fenced, "a", 30, 40))), [Check::NeedlessFencing]);
    for (cause, is_enough) in [
        (fault(Kind::Split, "c", 45, 50), true),
        (fault(Kind::Split, "c", 45, 46), false),
        (fault(Kind::Stop, "c", 45, 60), false),
        (fault(Kind::KilledDaemon, "c", 45, 45), false),
        (fault(Kind::FenceRequest, "c", 49, 49), true),
        (fault(Kind::PowerLoss, "c", 55, 60), false),
    ] {
        let found = behaviour(|it| it.faults.extend([cause.clone(), fault(Kind::Fenced, "c", 50, 60)]));
        assert_eq!(found.is_empty(), is_enough, "{cause:?}");
    }
}

#[test]
fn a_cluster_that_starts_anew_may_fence_a_stopped_node() {
    let stops = ["c", "a", "b"].map(|node| fault(Kind::Stop, node, 45, 60));
    assert_eq!(
        behaviour(|it| it.faults.extend(stops.into_iter().chain([fault(Kind::Fenced, "c", 70, 80)]))),
        []
    );
}

#[test]
fn a_fencing_may_be_repeated_if_its_executor_is_lost() {
    let again = |lost: u64| {
        behaviour(|it| {
            it.faults.extend([fault(Kind::KilledCorosync, "c", lost, 40), fault(Kind::Fenced, "a", 30, 40)])
        })
    };
    assert_eq!((again(15), again(25)), (vec![], vec![Check::NeedlessFencing]));
}

#[test]
fn a_node_that_stopped_in_maintenance_may_be_fenced_if_it_is_absent_at_its_end() {
    let maintenance = |until: u64| {
        let on = Fault { node: None, ..fault(Kind::Maintenance, "", 45, until) };
        behaviour(|it| {
            it.faults.extend([on, fault(Kind::Detach, "c", 46, 60), fault(Kind::Fenced, "c", 70, 80)])
        })
    };
    assert_eq!((maintenance(55), maintenance(65)), (vec![], vec![Check::NeedlessFencing]));
}

#[test]
fn a_stop_needs_a_cause() {
    let restart = |faults: &[Fault]| {
        behaviour(|it| {
            it.services[0].copies.splice(1.., [copy("b", 20, 70), copy("b", 71, Span::OPEN)]);
            it.faults = [&[fault(Kind::Change, "c", 0, 0)], faults].concat();
            it.services[0].copies.remove(0);
        })
    };
    assert_eq!(restart(&[]), [Check::NeedlessStop]);
    assert_eq!(restart(&[fault(Kind::KilledDaemon, "b", 69, 69)]), [Check::NeedlessStop]);
    assert_eq!(restart(&[fault(Kind::Stop, "c", 69, 80)]), [Check::NeedlessStop]);
    assert_eq!(restart(&[fault(Kind::Stop, "c", 69, 80), fault(Kind::Stop, "a", 69, 80)]), []);
    assert_eq!(restart(&[fault(Kind::Standby, "b", 69, 80)]), []);
}

#[test]
fn lost_writes_help_by_a_person_and_unequal_cibs_are_found() {
    let digests = |last: &str| BTreeMap::from([("a".into(), "1".into()), ("b".into(), last.into())]);
    let running = BTreeSet::from(["b".to_owned(), "c".to_owned()]);
    let right = failing(
        |_| {},
        |it| {
            it.writes(&[]);
            it.recovery(&[]);
            it.members(30_000, &running);
            it.cibs(&digests("1"));
        },
    );
    assert_eq!(right, []);
    let wrong = failing(
        |_| {},
        |it| {
            it.writes(&[7]);
            it.recovery(&["web was down".to_owned()]);
            it.members(50_000, &running);
            it.cibs(&digests("2"));
        },
    );
    assert_eq!(wrong, [Check::LostWrite, Check::NoRecovery, Check::NoRecovery, Check::UnequalCibs]);
}

#[test]
fn growth_is_found_but_not_a_warm_up_or_a_peak() {
    let found =
        |usage: fn(u64) -> Usage| failing(|_| {}, |it| it.growth(&Vec::from_iter((0..40).map(usage))));
    assert_eq!(found(|step| Usage { memory_kib: 20_000 + 500 * step, ..Usage::default() }), [Check::Growth]);
    assert_eq!(found(|step| Usage { descriptors: 30 + step, ..Usage::default() }), [Check::Growth]);
    assert_eq!(
        found(|step| Usage { files: step, process: step.to_string(), ..Usage::default() }),
        [Check::Growth]
    );
    assert_eq!(found(|step| Usage { memory_kib: 5000 * step.min(9), ..Usage::default() }), []);
    assert_eq!(found(|step| Usage { descriptors: if step == 39 { 90 } else { 30 }, ..Usage::default() }), []);
}

#[test]
fn up_is_wrong_for_a_service_that_is_down_or_runs_twice() {
    let said = |change: fn(&mut Service)| {
        failing(
            |it| change(&mut it.services[0]),
            |it| {
                it.status("b", END, &status("up", "ok"));
                it.metrics("b", END, "systole_problems 0\nsystole_service_up{service=\"web\"} 1\n");
            },
        )
    };
    assert_eq!(said(|_| {}), []);
    assert_eq!(said(|it| it.copies[1].span.until = 80_000), [Check::FalseUp; 2]);
    assert_eq!(said(|it| it.copies[1].span.until = 95_000), [], "the next monitor is not due");
    assert_eq!(said(|it| it.copies.push(copy("c", 50, Span::OPEN))), [Check::FalseUp; 2]);
    assert_eq!(failing(|_| {}, |it| it.status("b", END, &Value::Null)), [Check::NoAnswer]);
}

#[test]
fn a_hang_counts_only_if_a_monitor_can_see_it() {
    for (sees_hangs, timeout, expected) in
        [(true, 30, &[Check::FalseUp][..]), (true, 45, &[]), (false, 0, &[])]
    {
        let hang = |it: &mut Truth| {
            it.services[0].sees_hangs = sees_hangs;
            it.services[0].hang_timeout = timeout * 1000;
            it.services[0].unserved.push(span(50, Span::OPEN));
            it.faults.push(Fault {
                service: Some("web".to_owned()),
                ..fault(Kind::HungService, "b", 50, Span::OPEN)
            });
        };
        assert_eq!(failing(hang, |it| it.status("b", END, &status("up", "ok"))), expected);
    }
}

fn is_true(change: impl FnOnce(&mut Truth), seconds: u64, warning: &Value) -> bool {
    failing(change, |it| it.status("b", seconds * 1000, &json!({ "services": [], "problems": [warning] })))
        .is_empty()
}

#[test]
fn a_warning_must_name_something_that_is_the_case() {
    let offline = |node| json!({ "cause": "node", "node": node, "state": "offline" });
    let failed = json!({ "cause": "failed", "resource": "web", "node": "c" });
    for (time, warning, expected) in [
        (30, offline("a"), true),
        (30, offline("c"), false),
        (50, offline("a"), false),
        (15, failed.clone(), true),
        (50, failed, false),
        (30, json!({ "cause": "fencing", "node": "a" }), false),
        (30, json!({ "cause": "host", "kind": "daemon", "node": "a" }), false),
        (30, json!({ "cause": "last-vote", "missing": ["a"] }), true),
        (30, json!({ "cause": "last-vote", "missing": [] }), false),
        (30, json!({ "cause": "complaint", "node": "b", "text": "a does not answer" }), true),
    ] {
        assert_eq!(is_true(|_| {}, time, &warning), expected, "{warning}");
    }
}

#[test]
fn the_fields_of_a_warning_count_and_not_its_words() {
    let warning = json!({ "cause": "node", "node": "c", "state": "offline", "text": "a is offline" });
    assert!(!is_true(|_| {}, 30, &warning));
    let standby = |it: &mut Truth| it.faults.push(fault(Kind::Standby, "c", 20, 40));
    assert!(!is_true(standby, 30, &warning), "a node in standby is not offline");
}

#[test]
fn a_warning_without_a_subject_needs_a_fault_of_the_node_that_gives_it() {
    let warning = json!({ "cause": "waiting", "text": "something is wrong" });
    assert!(!is_true(|_| {}, 30, &warning));
    assert!(is_true(|it| it.faults.push(fault(Kind::BrokenDisk, "b", 20, 40)), 30, &warning));
}

#[test]
fn the_finding_of_a_host_needs_a_fault_of_its_kind() {
    let kinds = [
        ("carrier", Kind::LostCarrier),
        ("fence-device", Kind::BrokenFenceDevice),
        ("quorum-device", Kind::LostQuorumDevice),
        ("stale", Kind::PacketLoss),
    ];
    for ((name, own), (_, kind)) in kinds.into_iter().flat_map(|one| kinds.map(|other| (one, other))) {
        let warning = json!({ "cause": "host", "kind": name, "node": "c" });
        let change = |it: &mut Truth| it.faults = vec![fault(kind, "c", 20, 40)];
        assert_eq!([30, 3600].map(|time| is_true(change, time, &warning)), [own == kind, false], "{name}");
    }
}

#[test]
fn a_loop_does_not_stay_true_for_ever() {
    let fenced = json!({ "cause": "fencing-loop", "node": "c" });
    let restarts = json!({ "cause": "host", "kind": "daemon", "node": "c" });
    for (warning, kind) in [(fenced, Kind::Fenced), (restarts, Kind::KilledDaemon)] {
        let twice = |it: &mut Truth| it.faults.extend([fault(kind, "c", 50, 51), fault(kind, "c", 60, 61)]);
        assert_eq!([55, 70, 3600].map(|time| is_true(twice, time, &warning)), [false, true, false]);
    }
}

#[test]
fn one_of_two_nodes_must_survive_a_split() {
    let fenced = |nodes: &[&str]| {
        let change = |it: &mut Truth| {
            it.nodes.pop();
            it.faults = vec![fault(Kind::Split, "a", 10, 40)];
            it.faults.extend(nodes.iter().zip(15..).map(|(node, at)| fault(Kind::Fenced, node, at, 40)));
        };
        failing(change, |it| it.fencings())
    };
    assert_eq!([fenced(&["a"]), fenced(&["b"])], [[], []]);
    assert_eq!([fenced(&["a", "b"]), fenced(&["b", "a"])], [[Check::NeedlessFencing]; 2]);
}

#[test]
fn a_lost_carrier_explains_a_stop_only_if_it_lasts_and_another_node_has_one() {
    let stops = |nodes: &[&str], until| {
        behaviour(|it| {
            it.faults = nodes.iter().map(|node| fault(Kind::LostCarrier, node, 8, until)).collect()
        })
    };
    assert_eq!(stops(&["a", "b"], 40), []);
    assert_eq!(stops(&["a"], 9), [Check::NeedlessStop]);
    assert_eq!(stops(&["a", "b", "c"], 40), [Check::NeedlessStop]);
}

#[test]
fn a_start_has_failed_if_the_last_copy_on_that_node_was_killed_at_once() {
    let warning = json!({ "cause": "host", "kind": "failed-start", "node": "c", "resources": ["web"] });
    let said = json!({ "services": [], "problems": [warning] });
    for (copies, killed_on, expected) in [
        (&[(16, 17)][..], "c", true),
        (&[(16, 17)], "b", false),
        (&[(12, 17)], "c", false),
        (&[(16, 17), (19, 19)], "c", false),
        (&[], "c", false),
    ] {
        let kill = Fault { service: Some("web".to_owned()), ..fault(Kind::FailedService, killed_on, 17, 40) };
        let change = |it: &mut Truth| {
            it.services[0].copies.extend(copies.iter().map(|&(from, until)| copy("c", from, until)));
            it.faults.push(kill);
        };
        assert_eq!(failing(change, |it| it.status("b", 50_000, &said)).is_empty(), expected, "{copies:?}");
    }
}

#[test]
fn can_fail_over_is_wrong_if_one_fault_leaves_the_service_down() {
    let check = |it: &mut Grader<'_>| it.failover("b", &status("up", "ok"), 30_000);
    assert_eq!(failing(|_| {}, check), []);
    assert_eq!(failing(|it| it.services[0].copies[1].span.from = 45_000, check), [Check::FalseFailover]);
    let unplugged = |it: &mut Truth| it.faults.push(fault(Kind::LostCarrier, "b", 5, 40));
    assert_eq!(failing(unplugged, check), [Check::FalseFailover]);
}

#[test]
fn outages_must_be_listed_with_their_length_and_none_invented() {
    assert_eq!(told(|_| {}, &[lost_a(TRUE_OUTAGE)]), []);
    assert_eq!(told(|_| {}, &[incident("lost-node", "a was lost", None)]), [Check::MissingOutage]);
    assert_eq!(told(|_| {}, &[lost_a((17, 20, 3, 3))]), [Check::WrongLength]);
    assert_eq!(told(|_| {}, &[lost_a((14, 60, 46, 52))]), [Check::WrongLength]);
    assert_eq!(told(|_| {}, &[lost_a(TRUE_OUTAGE), lost_a((70, 75, 5, 5))]), [Check::InventedOutage]);
}

#[test]
fn an_outage_that_is_over_must_not_be_shown_as_open() {
    let mut open = lost_a(TRUE_OUTAGE);
    open["outages"][0]["ended_ms"].take();
    open["outages"][0]["at_most_ms"].take();
    assert_eq!(told(|_| {}, &[open]), [Check::WrongLength]);
}

#[test]
fn the_cause_must_be_an_injected_fault() {
    for (kind, cause) in [
        ("lost-node", "c was lost"),
        ("lost-node", "a, c were lost"),
        ("split", "a was cut off"),
        ("join", "b joined"),
        ("restart", "the daemon of a crashed"),
        ("second-copy", "web ran twice"),
    ] {
        assert_eq!(told(|_| {}, &[incident(kind, cause, Some(TRUE_OUTAGE))]), [Check::WrongCause], "{cause}");
    }
    let upgrade = |it: &mut Truth| it.faults.push(fault(Kind::Reinstall, "c", 12, 13));
    assert_eq!(
        told(upgrade, &[lost_a(TRUE_OUTAGE), incident("lost-node", "c was lost", None)]),
        [Check::WrongCause]
    );
}

#[test]
fn a_promotion_can_be_refused_while_there_is_no_primary_but_causes_no_outage() {
    let refusal =
        |outage| incident("failure", "web failed on c (promote: b is the best candidate to promote)", outage);
    let promotable = |it: &mut Truth| it.services[0].is_promotable = true;
    assert_eq!(told(promotable, &[lost_a(TRUE_OUTAGE), refusal(None)]), []);
    assert_eq!(told(promotable, &[refusal(Some(TRUE_OUTAGE))]), [Check::WrongCause]);
    let mut late = refusal(None);
    late["time_ms"] = json!(50_000);
    assert_eq!(told(promotable, &[lost_a(TRUE_OUTAGE), late]), [Check::WrongCause]);
}

#[test]
fn unknown_is_counted_and_is_not_wrong() {
    let mut unknown =
        incident("other", "the cause is unknown, because the source begins here", Some(TRUE_OUTAGE));
    unknown["outages"][0]["at_most_ms"].take();
    let grades = grades(&failover(), |it| it.incidents("b", &json!({ "incidents": [unknown] })));
    assert_eq!(failing(|_| {}, |it| it.unknown_causes(&grades)), [Check::UnknownCauses]);
    assert_eq!(failing(|_| {}, |it| it.unknown_causes(&Grades { outages: 10, ..grades.clone() })), []);
    assert_eq!((grades.findings, grades.unknown), (vec![], 2));
}

#[test]
fn only_a_single_node_may_omit_an_outage_and_only_in_a_gap() {
    let answer = |from_ms: u64| json!({ "incidents": [], "gaps": [{ "from_ms": from_ms, "to_ms": 40_000 }] });
    assert_eq!(failing(|_| {}, |it| it.incidents_of_one_node("a", &answer(9000))), []);
    assert_eq!(failing(|_| {}, |it| it.incidents_of_one_node("a", &answer(30_000))), [Check::MissingOutage]);
    assert_eq!(failing(|_| {}, |it| it.incidents("a", &answer(9000))), [Check::MissingOutage]);
}

#[test]
fn a_fencing_is_listed_and_all_nodes_tell_the_same() {
    let answer = |cause| json!({ "incidents": [incident("lost-node", cause, None)] });
    for (cause, expected) in
        [("a was fenced", vec![]), ("a was lost", vec![Check::MissingFencing, Check::UnequalAnswers])]
    {
        let found = failing(
            |_| {},
            |it| {
                it.listed_fencings("b", &answer(cause));
                it.same_incidents(
                    &[("b".into(), answer(cause)), ("c".into(), answer("a was fenced"))].into(),
                );
            },
        );
        assert_eq!(found, expected);
    }
}

#[test]
fn an_outage_is_not_put_down_to_the_failure_of_another_service() {
    let both_fail = |it: &mut Truth| {
        it.services.push(Service {
            id: "db".into(),
            family: "db".into(),
            copies: vec![copy("c", 0, Span::OPEN)],
            ..Service::default()
        });
        it.faults = ["web", "db"]
            .map(|id| Fault { service: Some(id.into()), ..fault(Kind::FailedService, "a", 10, 20) })
            .into();
    };
    assert_eq!(told(both_fail, &[incident("failure", "web failed on a", Some(TRUE_OUTAGE))]), []);
    assert_eq!(
        told(both_fail, &[incident("failure", "db failed on a", Some(TRUE_OUTAGE))]),
        [Check::WrongCause]
    );
}

#[test]
fn the_report_of_a_roll_is_graded_alike() {
    let report = |interruptions: Value| {
        failing(
            |_| {},
            |it| it.roll("b", span(5, 50), &json!({ "nodes": [{ "interruptions": interruptions }] })),
        )
    };
    assert_eq!(report(json!([{ "service": "web", "began_ms": 9800, "duration_ms": 10_400 }])), []);
    assert_eq!(
        report(json!([{ "service": "web", "began_ms": 9800, "duration_ms": 4000 }])),
        [Check::WrongLength]
    );
    assert_eq!(report(json!([])), [Check::MissingOutage]);
}

#[test]
fn a_known_fault_excuses_only_its_own_case_and_check() {
    let known = KnownFaults::parse("# why\nblackout 1: missing-outage wrong-cause?\n").unwrap();
    let differences = |case, checks: &[Check]| {
        let findings = Vec::from_iter(checks.iter().map(|&check| Finding { check, text: String::new() }));
        known.differences(case, &findings).len()
    };
    assert_eq!(differences("blackout 1", &[Check::MissingOutage]), 0);
    assert_eq!(differences("blackout 1", &[Check::MissingOutage, Check::WrongCause]), 0);
    assert_eq!(differences("blackout 1", &[Check::MissingOutage, Check::WrongLength]), 1);
    assert_eq!(differences("blackout 1", &[]), 1);
    assert_eq!(differences("blackout 2", &[Check::MissingOutage]), 1);
    for malformed in ["blackout", "a: nonsense", "a: growth\na: growth"] {
        assert!(KnownFaults::parse(malformed).is_err(), "{malformed}");
    }
}

#[test]
fn a_span_without_others_is_their_gaps() {
    assert_eq!(span(1, 9).without([span(5, 6), span(0, 2), span(4, 7)]), [span(2, 4), span(7, 9)]);
    assert_eq!(span(1, 9).without([span(3, Span::OPEN)]), [span(1, 3)]);
}
