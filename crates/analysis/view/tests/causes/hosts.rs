//! The health assessment with the reports of the hosts, and with resources that belong to one host.

use api::{Checks, ComparedItem, HostChecks, HostIssue, Impact, IssueKind, ResourceChecks};
use view::health::{Level, State};

use crate::cluster::{A, Case, dummy, history, meta};
use crate::health::running;

/// `A` runs on node1 and was probed on node2, which reports this. Node1 has version 1 of `/etc/a`.
pub fn checked(issues: &[HostIssue], version: u32) -> Case {
    let definition = cib::digest::parameters([("", "ocf:pacemaker:Dummy")])[..6].to_owned();
    let host = |node: &str, issues: &[HostIssue], version| {
        let item = ComparedItem {
            kind: "config".into(),
            subject: "/etc/a".into(),
            missing: false,
            versions: vec![version; 2],
        };
        let it = ResourceChecks {
            id: "A".into(),
            definition: definition.clone(),
            issues: issues.to_vec(),
            items: vec![item],
            ..Default::default()
        };
        HostChecks { node: node.to_owned(), resources: vec![it], ..Default::default() }
    };
    let mut case = running();
    case.states[1] = history(2, "A", &[("stop", 0)]);
    case.facts.hosts = Some(Checks {
        unavailable: None,
        hosts: vec![host("node1", &[], 1), host("node2", issues, version)],
    });
    case
}

#[test]
fn a_user_with_other_numbers_is_named() {
    for (version, can_fail_over) in [(1, Some(true)), (2, None)] {
        let mut case = checked(&[], version);
        for host in &mut case.facts.hosts.as_mut().unwrap().hosts {
            let item = &mut host.resources[0].items[0];
            (item.kind, item.subject) = ("user-ids".to_owned(), "mysql".to_owned());
        }
        assert_eq!(case.health().can_fail_over(), can_fail_over);
        let is_named = |it: &view::findings::Problem| {
            it.root.number == 74
                && it.root.what == "on node2, the user mysql has another uid or gid than on node1"
        };
        assert_eq!(case.problems().iter().any(is_named), version == 2);
    }
}

fn issue(impact: Impact) -> HostIssue {
    HostIssue::new(IssueKind::Program, "/bin/a", impact, "it is odd", "fix it")
}

#[test]
fn the_verdict_follows_the_impact_of_what_the_standby_reports() {
    for (impact, level, can_fail_over) in [
        (Impact::Elsewhere, Level::Ok, Some(true)),
        (Impact::Unknown, Level::Unknown, None),
        (Impact::Risk, Level::Warning, Some(true)),
        (Impact::Doubt, Level::Warning, None),
        (Impact::Failed, Level::Warning, Some(false)),
        (Impact::Outage, Level::Problem, Some(true)),
    ] {
        let health = checked(&[issue(impact)], 1).health();
        assert_eq!(
            (health.level(), health.can_fail_over()),
            (level, can_fail_over),
            "{impact:?}: {}",
            health.verdict()
        );
    }
}

#[test]
fn a_check_that_fails_without_the_storage_counts_if_it_also_fails_on_the_active_node() {
    let check = |kind, subject, impact| HostIssue::new(kind, subject, impact, "its test fails", "fix it");
    let test = |impact| check(IssueKind::Test, "a", impact);
    let validation = |impact| check(IssueKind::Validation, "", impact);
    let library = |name, impact| check(IssueKind::Library, name, impact);
    for (of_standby, of_active, can_fail_over) in [
        (vec![test(Impact::Elsewhere)], vec![test(Impact::Failed)], false),
        (vec![validation(Impact::Elsewhere)], vec![validation(Impact::Failed)], false),
        (vec![library("a", Impact::Elsewhere)], vec![library("a", Impact::Failed)], false),
        (vec![library("a", Impact::Elsewhere)], vec![library("b", Impact::Failed)], true),
        (vec![test(Impact::Elsewhere)], vec![check(IssueKind::Test, "b", Impact::Failed)], false),
        (vec![test(Impact::Elsewhere)], vec![], true),
        (vec![test(Impact::Elsewhere)], vec![issue(Impact::Failed)], true),
        (vec![issue(Impact::Elsewhere)], vec![test(Impact::Failed)], true),
        (vec![], vec![test(Impact::Failed)], true),
    ] {
        let mut case = checked(&of_standby, 1);
        case.facts.hosts.as_mut().unwrap().hosts[0].resources[0].issues = of_active;
        let health = case.health();
        assert_eq!(health.can_fail_over(), Some(can_fail_over), "{}", health.verdict());
        let cell = &health.hosts.as_ref().unwrap().services[0].nodes["node2"];
        let blocks_drain =
            cell.decisive().any(|it| it.text == "as on node1, which has the storage, its test fails");
        assert_eq!(blocks_drain, !can_fail_over);
    }
}

#[test]
fn a_check_that_was_skipped_or_cut_short_makes_the_failover_unknown_but_blocks_no_drain() {
    // the kind, the host that reports it, and whether the service can fail over
    for (kind, host, can_fail_over) in [
        (IssueKind::Untested, 1, None),
        (IssueKind::Search, 1, None),
        (IssueKind::Search, 0, None),
        (IssueKind::Timeout, 0, None),
        (IssueKind::Untested, 0, Some(true)),
        (IssueKind::SkippedTest, 1, Some(true)),
    ] {
        let issue = view::health::hosts::note(kind, "a", "it did not run".to_owned(), "");
        let mut case = checked(&[], 1);
        case.facts.hosts.as_mut().unwrap().hosts[host].resources[0].issues.push(issue.clone());
        let health = case.health();
        assert_eq!(health.can_fail_over(), can_fail_over, "{kind} {host}");
        let cell = &health.hosts.as_ref().unwrap().services[0].nodes["node2"];
        assert_eq!(cell.decisive().count(), 0, "{kind} {host}");
        if can_fail_over.is_none() {
            assert_eq!((health.level(), cell.state.name()), (Level::Unknown, "unknown"));
            assert!(health.verdict().contains("it did not run"), "{}", health.verdict());
        }
        case.resources = dummy("A", &meta("m", &[("accepted-findings", &issue.key())]));
        assert_eq!(case.health().level(), Level::Ok, "{kind} {host}");
    }
}

#[test]
fn only_a_live_cluster_needs_current_checks() {
    assert!(running().health().verdict().contains("can fail over (hosts were not checked)"));
    assert!(checked(&[], 1).health().verdict().contains("can fail over, but fencing"));
    let (mut silent, mut outdated, mut unprobed) = (checked(&[], 1), checked(&[], 1), checked(&[], 1));
    silent.facts.hosts.as_mut().unwrap().hosts.pop();
    outdated.facts.hosts.as_mut().unwrap().hosts[1].resources[0].definition.clear();
    unprobed.states[1].clear();
    for (case, text) in [
        (silent, "node2 has not been checked"),
        (outdated, "node2 has not been checked"),
        (unprobed, "probes are pending on node2"),
    ] {
        let health = case.health();
        assert_eq!((health.level(), health.problem_count()), (Level::Unknown, 0));
        assert!(health.verdict().ends_with(text), "{}", health.verdict());
    }
}

#[test]
fn a_silent_host_and_a_pending_fencing_are_never_ok() {
    let (mut silent, mut fenced) = (checked(&[], 1), checked(&[], 1));
    silent.facts.silent.push("node1".into());
    fenced.facts.being_fenced.push("node2".into());
    assert_eq!(
        [silent, fenced].map(|it| it.health().verdict()),
        ["Warning: node1 is silent", "Warning: a fencing of node2 is pending"]
    );
}

#[test]
fn a_file_that_differs_is_a_warning_until_it_is_accepted() {
    assert_eq!(
        checked(&[], 2).health().verdict(),
        "Warning: on node2, /etc/a is different from that on node1 (A)"
    );
    let accepting =
        |key| Case { resources: dummy("A", &meta("m", &[("accepted-findings", key)])), ..checked(&[], 2) };
    assert_eq!(
        ["boot config:/etc/a", "config:/etc/b"].map(|it| accepting(it).health().level()),
        [Level::Ok, Level::Warning]
    );
}

#[test]
fn a_permanent_constraint_binds_a_resource_but_not_what_depends_on_it() {
    let banned = |id: &str| format!(r#"<rsc_location id="{id}" rsc="A" node="node2" score="-INFINITY"/>"#);
    let bound = Case { constraints: banned("only"), ..running() };
    assert!(
        bound.health().verdict().starts_with("OK")
            && bound.health().verdict().ends_with("bound to one host: A")
    );
    assert_eq!(
        Case { constraints: banned("cli-ban-A-on-node2"), ..running() }.health().can_fail_over(),
        Some(false)
    );
    let both = history(1, "A", &[("start", 0)]) + &history(1, "B", &[("start", 0)]);
    let dependent = Case {
        resources: A.to_owned() + &dummy("B", ""),
        constraints: banned("only") + r#"<rsc_colocation id="c" rsc="B" with-rsc="A" score="INFINITY"/>"#,
        states: [both.replace("</lrm_resources></lrm><lrm id=\"1\"><lrm_resources>", ""), String::new()],
        ..running()
    };
    let health = dependent.health();
    assert!(health.verdict().ends_with("B cannot fail over: A is bound to node1"), "{}", health.verdict());
    assert!(!health.failover_blocked[0].cause.advice(view::why::Manager::Systole).contains("pcs"));
}

#[test]
fn a_copy_that_a_probe_has_found_is_a_problem_also_in_maintenance() {
    for resources in [A.to_owned(), dummy("A", &meta("m", &[("maintenance", "true")]))] {
        let states = [history(1, "A", &[("start", 0)]), history(2, "A", &[("probe", 0)])];
        let health = Case { resources, states, ..running() }.health();
        assert!(
            health.verdict().contains("running on node1 and node2 (A)") && health.level() == Level::Problem,
            "{}",
            health.verdict()
        );
    }
}

#[test]
fn a_ticket_that_another_site_holds_is_no_problem() {
    let passive = |owner: &str| Case {
        constraints: r#"<rsc_ticket id="t" rsc="A" ticket="T"/>"#.to_owned(),
        tickets: format!(r#"<tickets><ticket_state id="T" granted="false" owner="{owner}"/></tickets>"#),
        ..Case::default()
    };
    let states = ["123456", "0"]
        .map(|it| (passive(it).health().services[0].state, passive(it).health().problem_count()));
    assert_eq!(states, [(State::Disabled, 0), (State::Down, 1)]);
}

/// The cell of `A` on node2, after a change of the reports of node1 and node2.
fn standby(mut case: Case, change: impl Fn(usize, &mut HostChecks)) -> view::health::hosts::Cell {
    case.facts.hosts.as_mut().unwrap().hosts.iter_mut().enumerate().for_each(|(index, it)| change(index, it));
    case.health().hosts.unwrap().services[0].nodes["node2"].clone()
}

#[test]
fn the_files_of_a_pattern_are_named() {
    // each word is a name in /etc, and the version of its content
    let found = |accepted: &str, files: [&str; 2]| {
        let case =
            Case { resources: dummy("A", &meta("m", &[("accepted-findings", accepted)])), ..checked(&[], 1) };
        let item = |word: &str| ComparedItem {
            kind: "config".into(),
            subject: format!("/etc/{}", &word[..1]),
            missing: false,
            versions: vec![word[1..].parse().unwrap()],
        };
        let cell =
            standby(case, |index, it| it.resources[0].items = files[index].split(' ').map(item).collect());
        Vec::from_iter(cell.issues.into_iter().map(|it| it.subject)).join(" ")
    };
    let files = ["*1 a1 b1 c1", "*2 a1 b2 d1"];
    assert_eq!(found("x", files), "/etc/b /etc/c /etc/d");
    assert_eq!(found("config:/etc/b", files), "/etc/c /etc/d");
    assert_eq!(found("config:/etc/_", files), "");
    assert_eq!(found("x", ["*1 a1", "*1 b1"]), "", "only the name differs");
    assert_eq!(found("x", ["*1 a1", "*2"]), "/etc/*", "a host of 0.4.0");
}

#[test]
fn a_port_is_taken_if_the_addresses_overlap() {
    for (addresses, owner, counts) in [
        (["0.0.0.0", "127.0.0.1"], None, (1, 0)),
        (["10.0.0.9", "::"], None, (1, 0)),
        (["10.0.0.9", "host"], None, (0, 0)),
        (["::", "::"], Some("A"), (0, 0)),
        (["::", "::"], Some("B"), (0, 1)),
    ] {
        let cell = standby(checked(&[], 1), |index, it| {
            let (address, resource) = (addresses[index].into(), [Some("A"), owner][index].map(Into::into));
            it.listeners.push(api::Listener {
                port: "80/tcp".into(),
                address,
                program: "x".into(),
                resource,
            });
        });
        assert_eq!((cell.issues.len(), cell.notes.len()), counts, "{addresses:?} {owner:?}");
    }
}

#[test]
fn an_untried_node_with_another_package_version_is_still_ready() {
    let cell =
        standby(checked(&[], 1), |index, it| it.resources[0].packages.push(("a".into(), index.to_string())));
    assert_eq!((cell.state.name(), cell.untried), ("ready", true));
    assert_eq!(cell.notes, ["the package a has version 1, and 0 on node1"]);
    assert!(!standby(checked(&[], 1), |_, it| it.resources[0].last_ran = Some(1)).untried);
}

/// `A` as `service add` creates it. Each host reports whether it has run there, whether its files have changed, and how.
fn added(reports: [(bool, bool, Option<bool>); 2]) -> Case {
    let settings = meta("m", &[("unit-guard", "true"), ("fast-detection", "true")]);
    let mut case = checked(&[], 1);
    case.resources = format!(r#"<primitive id="A" class="systemd" type="a">{settings}</primitive>"#);
    for state in &mut case.states {
        *state =
            state.replace(r#"class="ocf" provider="pacemaker" type="Dummy""#, r#"class="systemd" type="a""#);
    }
    for (host, (has_run, files_changed, config_changed)) in
        case.facts.hosts.as_mut().unwrap().hosts.iter_mut().zip(reports)
    {
        let it = &mut host.resources[0];
        cib::digest::parameters([("", "systemd:a")])[..6].clone_into(&mut it.definition);
        (it.last_ran, it.files_changed, it.config_changed) =
            (has_run.then_some(1), files_changed, config_changed);
    }
    case
}

#[test]
fn a_service_is_untried_until_a_standby_has_started_its_configuration() {
    let (never, same) = ((false, false, None), (true, false, None));
    let (renewed, edited, of_0_6_0) =
        ((true, true, Some(false)), (true, true, Some(true)), (true, true, None));
    for (reports, is_untried) in [
        ([same, never], true),
        ([same, same], false),
        ([edited, edited], true),
        ([renewed, renewed], false),
        ([edited, of_0_6_0], true),
        ([renewed, of_0_6_0], false),
        ([renewed, never], true),
    ] {
        let health = added(reports).health();
        assert_eq!(health.untried == ["A"], is_untried, "{reports:?}");
        assert_eq!((health.level(), health.verdict()), (Level::Ok, checked(&[], 1).health().verdict()));
    }
    let mut joined = added([same, same]);
    joined.facts.hosts.as_mut().unwrap().hosts.remove(0);
    assert_eq!(joined.health().can_fail_over(), None, "nothing was compared with the active node");
    let mut rebooting = added([same, same]);
    rebooting.facts.hosts.as_mut().unwrap().hosts.pop();
    assert!(rebooting.health().untried.is_empty());
    assert!(checked(&[], 1).health().untried.is_empty(), "it is not a service of 'service add'");
}
