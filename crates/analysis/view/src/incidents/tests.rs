use api::events::from_text;

use super::context::Service;
use super::record::{Fact, Gap, Operation, Outcome, Record, Verb, What};
use super::*;

/// Three unrelated services that are down when the record ends, at 100 s. `pdu` is a fence device.
fn context() -> Context {
    let service = |(family, id): (usize, &str)| (id.to_owned(), Service { family, ..Service::default() });
    Context {
        fence_devices: ["pdu".to_owned()].into(),
        services: ["web", "db", "tape"].into_iter().enumerate().map(service).collect(),
        detection_ms: Some(500),
        end_ms: 100_000,
        ..Context::default()
    }
}

/// `start web node1` is short for that operation's result.
fn record(journal: &str) -> Record {
    let expand = |line: &str| match Vec::from_iter(line.split_whitespace())[..] {
        [time, action @ ("start" | "stop" | "promote" | "monitor"), id, node, ref more @ ..] => {
            format!("{time} operation_done action={action} resource={id} node={node} {}\n", more.join(" "))
        }
        _ => format!("{line}\n"),
    };
    own::record(&from_text(&String::from_iter(journal.lines().map(expand))), &context())
}

/// The cause and the outages of each incident that is shown by default.
fn shown(record: &Record, context: &Context) -> Vec<String> {
    let outage = |it: &Outage| format!("; {} {}", it.service, it.length);
    let all = incidents(record, context).into_iter().filter(|it| it.failure || !it.outages.is_empty());
    all.map(|it| it.cause + &String::from_iter(it.outages.iter().map(outage))).collect()
}

fn summary(journal: &str) -> Vec<String> {
    shown(&record(journal), &context())
}

#[test]
fn a_lost_node_may_serve_until_it_is_fenced_and_a_clone_only_in_its_promoted_role() {
    let journal = "1 start db node1
        1 start db node2
        2 promote db node2
        3 start tape node2
        4 start pdu node2
        1000 view lost=node2
        1100 fence_started target=node2 client=systole
        4000 fence_done target=node2 devices=pdu
        4500 start pdu node1
        6000 promote db node1
        9000 start db node3";
    assert_eq!(summary(journal), ["node2 was lost; db down for 2.0 s to 5.5 s; tape still down after 96 s"]);
}

#[test]
fn an_address_is_down_while_its_link_has_no_carrier() {
    let of = |lines: &str| {
        let lines = lines.replace("link ", "attribute_changed name=systole-link-web ");
        summary(&format!("1 start web node1\n{lines}"))
    };
    let both = "10000 link node=node2 value=down\n11200 link node=node1 value=down";
    assert_eq!(
        of(&format!("{both}\n41200 link node=node1 value=returning")),
        ["the link of web lost its carrier on node1, node2; web down for 30 s to 32 s"]
    );
    assert_eq!(
        of(&format!(
            "{both}\n25000 link node=node2 value=returning\n30000 stop web node1\n31200 start web node2"
        )),
        ["the link of web lost its carrier on node1, node2; web down for 20 s to 22 s"]
    );
    assert_eq!(of("10000 link node=node2 value=down"), ["the link of web lost its carrier on node2"]);
    assert_eq!(
        of("10000 link node=node1 value=down"),
        ["the link of web lost its carrier on node1; web still down after 90 s"]
    );
}

#[test]
fn a_crash_lies_within_the_monitor_interval_unless_it_was_watched_or_in_maintenance() {
    let of = |before: &str, more: &str| {
        summary(&format!(
            "1 start web node1\n{before}
            90000 monitor web node1 interval=10000 failed=true exit_reason=gone {more}
            90500 stop web node1
            92000 start web node1"
        ))
    };
    assert_eq!(of("", ""), ["web failed on node1 (monitor: gone); web down for 2.0 s to 12 s"]);
    assert_eq!(
        of("", "detected_after=300 why=exited"),
        ["web failed on node1 (exited; monitor: gone); web down for 2.3 s"]
    );
    let maintenance = "40000 cib_changed configuration=true maintenance=true
        89000 cib_changed configuration=true maintenance=false";
    assert_eq!(of(maintenance, ""), ["web failed on node1 (monitor: gone); web down for 2.0 s to 62 s"]);
}

#[test]
fn an_incident_lasts_until_a_failed_fencing_succeeds() {
    let failed = "1 start web node2
        1000 view lost=node2
        1001 fence_started target=node2 client=systole
        2000 fence_done target=node2 state=failed
        2001 settled";
    assert_eq!(summary(failed), ["node2 was lost; web still down or out of reach"]);
    let rest = "8000 fence_done target=node2 devices=pdu\n9000 start web node1";
    assert_eq!(summary(&format!("{failed}\n{rest}")), ["node2 was lost; web down for 1.0 s to 8.5 s"]);
}

#[test]
fn a_request_without_effect_is_not_the_cause_of_a_later_change() {
    let journal = "1000 requested\n6000 cib_changed configuration=true user=ann\n9000 stop web node1";
    assert_eq!(summary(journal), ["the configuration was changed by ann; web still down after 91 s"]);
}

#[test]
fn a_join_explains_a_move_only_until_there_is_newer_news() {
    let after = |news: &str| {
        summary(&format!(
            r#"1000 view came=node2
            2000 settled
            {news}
            9000 planned changes={{"verb":"move","resource":"web","from":"node1","to":"node2"}}
            9000 stop web node1
            9500 start web node2"#
        ))
    };
    assert_eq!(after(""), ["node2 joined; web down for 0.5 s"]);
    assert_eq!(after("8000 requested"), ["requested; web down for 0.5 s"]);
}

#[test]
fn each_loss_of_a_node_is_an_incident_that_lasts_until_its_last_step() {
    let journal = "1000 view lost=node2\n7000 view came=node2\n9000 view lost=node2";
    assert_eq!(summary(journal), ["node2 was lost"; 2]);
    let all = incidents(&record(journal), &context());
    assert_eq!([3000, 7500].map(|since| all[0].overlaps(&(since..=8000))), [true, false]);
}

#[test]
fn a_node_that_returns_without_fencing_has_lost_the_services_that_must_be_started() {
    let journal = "1 start web node2\n1 start db node2\n1000 view lost=node2\n60000 view came=node2\n61000 start db node2";
    assert_eq!(summary(journal), ["node2 was lost; db down for up to 61 s"]);
    let all = incidents(&record(journal), &context());
    assert!(all.iter().flat_map(|it| &it.unknown).any(|it| it.contains("could reach web")), "{all:?}");
}

#[test]
fn overlapping_causes_keep_their_own_outages() {
    let journal = "1 start db node1
        2 settled
        100 shutdown_requested node=node2
        400 monitor db node1 interval=100 failed=true exit_reason=gone
        450 cib_changed configuration=true user=ann touched=tape
        500 stop web node2 executed=400
        600 stop db node1
        700 start web node1
        800 view lost=node2
        1000 stop tape node1
        1400 start db node1";
    let expected = [
        "node2 requested shutdown; web down for 0.2 s to 0.6 s",
        "db failed on node1 (monitor: gone); db down for 1.0 s to 1.1 s",
        "the configuration was changed by ann; tape still down after 99 s",
    ];
    assert_eq!(summary(journal), expected);
}

#[test]
fn a_power_cut_of_all_hosts_is_one_incident() {
    let of_node = "1@N view members=node1+node2
        2@N start web node2
        70000@N started rebooted=true previous=abrupt last_alive_ms=20000 booted_ms=60000
        71000@N view members=node1+node2 came=node1+node2
        75000@N start web node2\n";
    let journal = ["node1", "node2"].map(|it| of_node.replace('N', it)).concat();
    assert_eq!(summary(&journal), ["node1, node2 rebooted without a shutdown; web down for 15 s to 55 s"]);
}

#[test]
fn an_upgrade_is_not_a_failure_but_a_crash_of_the_daemon_is() {
    let after = |end: &str| {
        summary(&format!(
            r#"1 start web node2
            9000 view lost=node2 ends={{"node":"node2","how":"daemon"}}
            9900 view came=node2
            9950 joined starts={{"node":"node2","started_ms":9500,"rebooted":false,"previous":"{end}"}}"#
        ))
    };
    assert_eq!(after("replaced"), [""; 0]);
    assert_eq!(after("abrupt"), ["the daemon ended unexpectedly on node2"]);
}

/// node1 loses power, and is back before node2 has given up on it. Of node2 there are only the events that it has sent.
const QUICK_REBOOT: &str = "1 daemon
    1 view members=node1+node2
    2 start web node2
    1000 stop web node2
    11000 planned transition=1
    12000@node2 notice topic=silence nodes=node1 silent_ms=900
    15000 started rebooted=true previous=abrupt last_alive_ms=11000 started_ms=15000
    15001 view members=node1 came=node1 quorate=false
    18000@node2 view members=node1+node2
    18001 view members=node1+node2 came=node2";

#[test]
fn a_result_may_have_waited_for_the_reboot_of_its_writer() {
    let all = incidents(&record(&format!("{QUICK_REBOOT}\n18050 start web node2 executed=2000")), &context());
    assert_eq!(Vec::from_iter(all.iter().flat_map(|it| &it.outages).map(|it| it.at_least_ms)), [8000]);
}

#[test]
fn a_daemon_that_ends_after_a_quick_reboot_is_not_a_lost_node() {
    let all = summary(&format!(
        r#"{QUICK_REBOOT}
        30000@node2 view members=node2 lost=node1 ends={{"node":"node1","how":"daemon"}}
        30150@node2 view members=node1+node2 came=node1
        30200 started rebooted=false previous=abrupt last_alive_ms=25000 started_ms=30030
        30200 view members=node1+node2 came=node1+node2"#
    ));
    assert_eq!(all.last().unwrap(), "the daemon ended unexpectedly on node1");
}

#[test]
fn a_node_that_loses_one_member_as_it_gains_another_was_not_cut_off() {
    let all = summary(
        "1 start web node1
        30557@node3 view members=node2+node3 came=node2 quorate=true
        30560@node2 view members=node2 lost=node1 quorate=false
        30560@node2 view members=node2+node3 came=node3 quorate=true
        31000@node3 fence_done target=node1
        34000@node3 start web node3",
    );
    assert!(matches!(&all[..], [only] if only.starts_with("node1 was lost")), "{all:?}");
}

#[test]
fn an_excerpt_that_spans_an_upgrade_does_not_make_it_a_loss() {
    let all = summary(
        r#"22264@node2 view members=node1+node2 came=node1 quorate=true
        22282 view members=node1+node2 came=node1+node2 quorate=true
        22937 view members=node1 lost=node2 quorate=true ends={"node":"node2","how":"daemon"}
        23180 view members=node1+node2 came=node2 quorate=true
        23242 joined members=node1+node2 starts={"node":"node2","previous":"replaced","last_alive_ms":22760,"started_ms":23038}
        35325@node2 start web node2"#,
    );
    assert_eq!(all, [""; 0]);
}

#[test]
fn an_upgrade_during_the_silence_of_another_host_is_no_loss() {
    let all = summary(
        r#"12910@node3 view members=node1+node3 lost=node2 quorate=true ends={"node":"node2","how":"host","last_heard_ms":1775}
        12910@node3 view members=node3 lost=node1 quorate=true ends={"node":"node1","how":"daemon"}
        12910@node3 view members=node1+node3 came=node1 quorate=true
        13004@node3 joined members=node1+node3 starts={"node":"node1","previous":"replaced","last_alive_ms":4230,"started_ms":4337}
        13478@node3 fence_done target=node2"#,
    );
    assert!(matches!(&all[..], [only] if only.starts_with("node2 was lost")), "{all:?}");
}

#[test]
fn the_loser_of_a_fence_race_does_not_blame_the_winner() {
    let journal = "1 start web node1
        1 start db node2
        9000 view members=node1 lost=node2
        9100 fence_started target=node2 client=systole
        10000@node2 fence_done target=node1
        11000@node2 start web node2";
    assert_eq!(
        summary(journal),
        ["the network was split: node1 was cut off, and kept running; web down for 1.0 s to 2.5 s"]
    );
}

#[test]
fn one_side_alone_does_not_blame_the_other() {
    assert_eq!(
        summary("9000 view members=node1 lost=node2+node3 quorate=false"),
        ["contact with node2, node3 was lost; the cause is unknown"]
    );
    // an upgrade, as another node of release 0.4.0 has recorded it
    assert_eq!(summary("9000 view lost=node2\n9500 view came=node2"), [""; 0]);
}

#[test]
fn a_daemon_can_join_before_it_records_its_start() {
    let journal = r#"9000 view members=node1 lost=node2 ends={"node":"node2","how":"daemon"}
        9400 view members=node1+node2 came=node2
        9950 joined starts={"node":"node2","started_ms":9500,"rebooted":false,"previous":"abrupt"}"#;
    assert_eq!(summary(journal), ["the daemon ended unexpectedly on node2"]);
}

#[test]
fn a_gap_is_not_counted_as_downtime_and_names_the_node_to_ask() {
    let mut record = record("1 shutdown_requested node=node1\n1000 stop web node1\n91000 start web node1");
    record.gaps.push(Gap { from_ms: 2000, to_ms: 90_000, ask: vec!["node3".to_owned()], ..Gap::default() });
    assert_eq!(
        shown(&record, &context()),
        ["node1 requested shutdown; web down for an unknown part of 90 s"]
    );
    let first = &incidents(&record, &context())[0];
    assert_eq!(first.outages[0].at_least_ms, 1000);
    assert!(first.unknown.concat().contains("run this on node3"), "{first:?}");
}

#[test]
fn a_service_that_is_created_later_was_not_down_before() {
    let journal = "1000 fence_started target=node3 user=ann
        2000 fence_done target=node3
        3000 settled
        9000 view came=node3
        50000 cib_changed configuration=true touched=web
        51000 start web node3";
    assert_eq!(summary(journal), ["fencing of node3 was requested by ann"]);
}

#[test]
fn a_fencing_a_second_copy_and_a_recovery_are_incidents_even_alone() {
    assert_eq!(summary("1 fence_done target=node2"), ["fencing of node2; the cause is unknown"]);
    let doubled = summary("1 view came=node2\n2 notice topic=second_copy resource=web nodes=node1+node2");
    assert_eq!(doubled, ["a second copy of web was found: it was active on node1 and node2"]);
    let changes = vec![Change {
        verb: Verb::Recover,
        resource: "web".into(),
        from: "node1".into(),
        ..Change::default()
    }];
    let record =
        Record { facts: vec![Fact::at(1, What::Decision { input: None, changes })], ..Record::default() };
    assert_eq!(
        shown(&record, &Context::default()),
        ["the cluster decided to recover web on node1; the cause is unknown"]
    );
}

#[test]
fn a_refused_promotion_is_a_step_of_the_incident_that_asked_for_it() {
    let with_reason = |reason: &str| {
        let mut record = record(
            r#"1000 view came=node2
            1100 planned changes={"verb":"promote","resource":"db","to":"node1"}
            9000 promote db node1 failed=true"#,
        );
        for fact in &mut record.facts {
            if let What::Operation(Operation { outcome: Outcome::Failed(failure), .. }) = &mut fact.what {
                reason.clone_into(&mut failure.reason);
            }
        }
        incidents(&record, &context())
    };
    assert!(with_reason("broken").iter().any(|it| it.cause.starts_with("db failed on node1")));
    let refused = with_reason("promotion refused: node3 must answer first");
    assert_eq!(Vec::from_iter(refused.iter().map(|it| &*it.cause)), ["node2 joined"]);
    assert!(refused[0].steps.iter().any(|it| it.text.contains("node3 must answer first")));
}

#[test]
fn a_service_does_not_come_from_the_node_of_its_second_copy() {
    let journal = "1 start web node2
        9000 view came=node3
        9100 monitor web node3 interval=0
        9200 notice topic=second_copy resource=web nodes=node2+node3
        9300 stop web node2
        9400 stop web node3
        9900 start web node2";
    let all = incidents(&record(journal), &context());
    let moves = all.iter().flat_map(|it| &it.outages).map(|it| (&*it.from, it.to.as_deref()));
    assert_eq!(Vec::from_iter(moves), [("node2", Some("node2"))]);
}

#[test]
fn a_node_is_not_asked_about_the_time_before_it_first_joined() {
    let asked = |members: &str| {
        let of_node = format!(
            "1@N view members={members} quorate=true
            70000@N started rebooted=true previous=abrupt last_alive_ms=20000 booted_ms=60000 started_ms=70000
            71000@N view members=node1+node2 came=node1+node2 quorate=true
            90000@N view members=node1+node2+node3 came=node3 quorate=true\n"
        );
        let gaps = record(&["node1", "node2"].map(|it| of_node.replace('N', it)).concat()).gaps;
        Vec::from_iter(gaps.into_iter().flat_map(|it| it.ask)).join(" ")
    };
    assert_eq!(["node1+node2", "node1+node2+node3"].map(asked), ["", "node3"]);
}

#[test]
fn a_refusal_by_the_interlock_is_not_a_failure_of_the_resource() {
    assert_eq!(summary("1 start web node1 failed=true refused=true"), [""; 0]);
}

#[test]
fn quotes_and_advice_need_a_matching_fact() {
    let mut record =
        record("70000 start web node1 failed=true exit_code=5\n70001 start db node1 failed=true exit_code=1");
    let quote = |time_ms: u64| Quote {
        time_ms,
        resource: Some("db".to_owned()),
        text: format!("error {time_ms}"),
        file: Some("log".to_owned()),
        line: Some(7),
        ..Quote::default()
    };
    record.quotes = vec![quote(1), quote(69_000)];
    let [web, db] = &incidents(&record, &context())[..] else { panic!("two failures") };
    assert!(web.evidence.is_empty() && web.prevention.concat().contains("systole verify"), "{web:?}");
    assert_eq!((&db.evidence[..], db.prevention.len()), (&["error 69000 (log:7)".to_owned()][..], 0));
}

#[test]
fn the_records_of_nodes_with_different_clocks_count_once() {
    let lines = [
        "planned transition=1",
        "start web node1",
        "planned transition=2",
        "stop web node1",
        "planned transition=3",
        "start web node2",
    ];
    let of_node = |node: &str, ahead: usize| {
        String::from_iter(
            lines.iter().enumerate().map(|(index, it)| format!("{}@{node} {it}\n", ahead + 1000 * index)),
        )
    };
    assert_eq!(summary(&(of_node("node1", 0) + &of_node("node2", 80_000))), summary(&of_node("node1", 0)));
}

#[test]
fn no_sequence_of_events_gives_a_panic_or_an_inverted_range() {
    const LINES: [&str; 14] = [
        "start web N executed=#",
        "stop web N executed=#",
        "promote db N",
        "monitor web N failed=true interval=# executed=#",
        "monitor db N failed=true interval=1 detected_after=#",
        "monitor web N exit_code=7",
        "view members=N came=N",
        "view lost=N quorate=false",
        "started previous=abrupt rebooted=true started_ms=# last_alive_ms=#",
        "fence_started target=N",
        "fence_done target=N",
        "notice topic=silence nodes=N silent_ms=#",
        "shutdown_requested node=N",
        "settled",
    ];
    let mut state = 1_u64;
    let mut below = |limit: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) % limit
    };
    for _ in 0..500 {
        let journal = String::from_iter((0..25).map(|_| {
            let [time, number] = [(); 2].map(|()| if below(20) == 0 { u64::MAX } else { below(50) * 2000 });
            let line = LINES[below(14) as usize].replace('N', &format!("node{}", below(3)));
            format!("{time}@node{} {}\n", below(3), line.replace('#', &number.to_string()))
        }));
        for it in incidents(&record(&journal), &context()).iter().flat_map(|it| &it.outages) {
            assert!(it.at_most_ms.is_none_or(|most| it.at_least_ms <= most), "{it:?}\n{journal}");
        }
    }
}

#[test]
fn a_fencing_without_a_result_does_not_hide_a_later_loss() {
    let returned = "1000 view lost=node2
        1100 fence_started target=node2 client=systole
        20000 view came=node2
        90000 view lost=node2";
    assert_eq!(summary(returned), ["node2 was lost"; 2]);
    let lost_at =
        |time: u64| summary(&format!("1000 fence_started target=node2 user=ann\n{time} view lost=node2"));
    assert_eq!(lost_at(90_000), ["fencing of node2 was requested by ann"]);
    assert_eq!(lost_at(400_000), ["fencing of node2 was requested by ann", "node2 was lost"]);
}

#[test]
fn a_result_may_have_waited_for_as_long_as_a_member_was_silent() {
    let limits = |before: &str, after: &str| {
        let journal = format!(
            "1 start web node1\n{before}
            12000 notice topic=silence nodes=node2 silent_ms=2000
            22000 view members=node1 lost=node2\n{after}"
        );
        let outages = incidents(&record(&journal), &context()).into_iter().flat_map(|it| it.outages);
        Vec::from_iter(outages.map(|it| (it.at_least_ms, it.at_most_ms)))
    };
    let (stop, start) = ("5000 stop web node1", "23000 start web node1 executed=500");
    assert_eq!(limits(stop, start), [(4500, Some(18_000))]);
    assert_eq!(limits(stop, &format!("22100 planned\n{start}")), [(17_500, Some(18_000))]);
    let failure =
        "22100 monitor web node1 interval=10000 failed=true detected_after=100\n30000 start web node1";
    assert_eq!(limits("", failure), [(8000, Some(20_100))]);
}

#[test]
fn a_daemon_can_join_before_the_others_record_the_end_of_the_previous_one() {
    let journal = r#"1000@node2 started rebooted=false previous=abrupt started_ms=1000
        9000@node2 view members=node1+node2 came=node1+node2
        9010 view members=node1 lost=node2 ends={"node":"node2","how":"daemon"}
        9010 view members=node1+node2 came=node2"#;
    assert_eq!(summary(journal), ["the daemon ended unexpectedly on node2"]);
}

#[test]
fn a_node_that_has_just_started_is_not_a_side_of_a_split() {
    let journal = "1000@node3 view members=node3 came=node3 quorate=false
        9000 view members=node1 lost=node2 quorate=false
        9500@node3 view members=node1+node3 came=node1";
    assert_eq!(summary(journal), ["contact with node2 was lost; the cause is unknown"]);
}

#[test]
fn an_attribute_without_effect_explains_nothing_after_the_loss_of_a_node() {
    let is_blamed = |news: &str| {
        let mut record = record(&format!("2000 settled\n{news}\n9000 stop db node1"));
        let [node, name, before, value] = ["node3", "master-db", "1", "2"].map(str::to_owned);
        record.facts.insert(0, Fact::at(1000, What::Attribute { node, name, before, value }));
        shown(&record, &context()).concat().contains("master-db")
    };
    assert_eq!(["3000 settled", "3000 view lost=node2"].map(is_blamed), [true, false]);
}

#[test]
fn a_start_on_a_node_that_is_then_lost_may_have_succeeded() {
    let length = |lost: &str| {
        let journal = format!(
            r#"1000 planned changes={{"verb":"move","resource":"web","from":"node1","to":"node2"}}
            2000 stop web node1
            9000 view lost={lost}
            22000 start web node1"#
        );
        incidents(&record(&journal), &context())[0].outages[0].length.clone()
    };
    assert_eq!(["node2", "node3"].map(length), ["down for up to 20 s", "down for 20 s"]);
}

#[test]
fn a_node_that_was_back_before_its_fencing_was_confirmed_can_be_lost_again() {
    let journal = "1000 fence_started target=node2 user=ann
        9000 view lost=node2
        9001 view came=node2
        9100 fence_done target=node2
        12000 start web node2
        90000 view lost=node2";
    assert_eq!(
        summary(journal),
        ["fencing of node2 was requested by ann", "node2 was lost; web still down or out of reach"]
    );
}

#[test]
fn a_monitor_without_an_answer_gives_no_lower_limit_before_the_stop() {
    let hung = "1 start web node1
        80000 monitor web node1 interval=10000 failed=true status=timeout timeout=60000 executed=60000
        90000 stop web node1 executed=1000
        92000 start web node1 executed=1000";
    let all = incidents(&record(hung), &context());
    let limits =
        Vec::from_iter(all.iter().flat_map(|it| &it.outages).map(|it| (it.at_least_ms, it.at_most_ms)));
    assert_eq!(limits, [(1000, Some(82_000))], "{all:#?}");
}

#[test]
fn a_host_on_which_nothing_answers_is_one_incident() {
    let sick = "1 start web node1
        1 start db node1
        50000 monitor web node1 interval=10000 failed=true status=timeout timeout=20000 executed=20000
        55000 monitor db node1 interval=10000 failed=true status=timeout timeout=20000 executed=20000";
    let all = summary(sick);
    assert!(matches!(&all[..], [only] if only.starts_with("node1 could not complete operations")), "{all:?}");
    assert_eq!(summary(&sick.replace("db node1", "db node2")).len(), 2);
}

/// Events with positions. Each line is `TIME@NODE UPTIME DELIVERY ...`, and may set `incarnation` and `view_id`.
fn placed(journal: &str) -> Vec<api::Event> {
    let line = |it: &str| {
        let [time, uptime, delivery, rest] = Vec::from_iter(it.trim().splitn(4, ' '))[..] else {
            panic!("{it}")
        };
        let mut event = from_text(&format!("{time} {rest}")).remove(0);
        let position =
            [("incarnation", "1"), ("view_id", "a"), ("delivery", delivery), ("uptime_ms", uptime)];
        for (name, value) in position {
            event.fields.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        }
        event
    };
    let mut events = Vec::from_iter(journal.lines().map(line));
    events.iter_mut().zip(1..).for_each(|(it, sequence)| it.sequence = sequence);
    events
}

#[test]
fn a_clock_that_is_set_back_changes_neither_order_nor_length() {
    let of = |later: u64| {
        let journal = format!(
            "9001000@node1 1000 1 operation_done action=start resource=web node=node1
            9020000@node1 20000 2 operation_done action=monitor resource=web node=node1 interval=10000 failed=true
            {}@node1 21000 3 operation_done action=stop resource=web node=node1
            {}@node1 25000 4 operation_done action=start resource=web node=node1",
            later + 21_000,
            later + 25_000
        );
        shown(&own::record(&placed(&journal), &context()), &context())
    };
    assert!(of(9_000_000).concat().ends_with("web down for 5.0 s to 15 s"), "{:?}", of(9_000_000));
    assert_eq!(of(0), of(9_000_000));
}

#[test]
fn an_arrival_whose_join_is_not_in_an_excerpt_does_not_date_a_later_start() {
    // node1 has recorded the join of view b itself, so it has not stored that of node2
    let starts = |later_views: &str| {
        let first = r#"{"node":"node1","previous":"left","last_alive_ms":2500,"started_ms":5000}"#;
        let second = r#"{"node":"node1","previous":"failed","last_alive_ms":90000,"started_ms":95000}"#;
        let journal = format!(
            "5000@node1 0 0 started previous=left last_alive_ms=2500 started_ms=5000 view_id=0
            6000@node1 1000 0 view members=node1+node2 came=node1+node2 quorate=true view_id=b
            6100@node1 1100 1 joined members=node1+node2 starts={first} view_id=b
            90000@node1 85000 2 settled view_id=b
            95000@node1 0 0 started previous=failed last_alive_ms=90000 started_ms=95000 incarnation=2 view_id=0
            6000@node2 6000 0 view members=node1+node2 came=node1 quorate=true view_id=b EXCERPT
            {later_views} quorate=true view_id=d EXCERPT
            96100@node2 96100 1 joined members=node1+node2 starts={second} view_id=d EXCERPT"
        );
        let events = placed(&journal.replace("EXCERPT", "incarnation=9 excerpt=1-20"));
        let facts = own::record(&events, &context()).facts.into_iter();
        Vec::from_iter(facts.filter(|it| matches!(it.what, What::Started(_))).map(|it| it.time_ms))
    };
    for later_views in [
        "96000@node2 96000 0 view members=node1+node2",
        "96000@node2 96000 0 view members=node1+node2+node3 came=node3",
        "95900@node2 95900 0 view members=node1+node2+node3 came=node3 quorate=true view_id=c EXCERPT
        96000@node2 96000 0 view members=node1+node2 lost=node3",
    ] {
        assert_eq!(starts(later_views), [5000, 95000], "{later_views}");
    }
}

#[test]
fn a_result_counts_from_when_its_host_saw_it() {
    let failure =
        "operation_done action=monitor resource=web node=node1 executor=node1 interval=1000 failed=true";
    let journal = format!(
        "1000@node1 1000 1 operation_done action=start resource=web node=node1
        50000@node1 50000 2 {failure} ended_ms=20000
        51000@node1 51000 3 operation_done action=stop resource=web node=node1
        52000@node1 52000 4 operation_done action=start resource=web node=node1"
    );
    let all = shown(&own::record(&placed(&journal), &context()), &context());
    assert!(all.concat().ends_with("web down for 32 s to 33 s"), "{all:?}");
}

#[test]
fn a_package_upgrade_is_an_outage_although_no_monitor_fails() {
    let mut events = from_text(
        "1 operation_done action=start resource=web node=node1\n2 settled\n20000 daemon\n35000 daemon",
    );
    events[2].message = format!("web {}, and its recovery waits", crate::health::hosts::STOPPED_FOR_UPGRADE);
    events[3].message = format!("web {}", crate::health::hosts::RUNS_AFTER_UPGRADE);
    let all = shown(&own::record(&events, &context()), &context());
    assert_eq!(all, ["a package upgrade stopped web on node1; web down for 12 s to 15 s"]);
}

#[test]
fn an_old_record_has_the_start_of_a_fenced_node_before_its_return() {
    let all = summary(
        "1@node3 view members=node1+node2+node3 came=node1+node2+node3 quorate=true
        1000 fence_started target=node3 user=ann
        1500 view members=node1+node2 lost=node3 quorate=true
        1900 fence_done target=node3
        20039 view members=node1+node2+node3 came=node3 quorate=true
        20045@node2 view members=node1+node2+node3 came=node3 quorate=true
        20086@node3 view members=node1+node2+node3 came=node1+node2+node3 quorate=true",
    );
    assert_eq!(all, ["fencing of node3 was requested by ann"]);
}

#[test]
fn fence_devices_that_fail_together_are_not_blamed_on_their_host() {
    let context = Context { fence_devices: ["pdu1".to_owned(), "pdu2".to_owned()].into(), ..context() };
    for how in ["status=error exit_reason=unreachable", "status=timeout timeout=20000"] {
        let failure =
            |id| format!("1000 operation_done action=start resource={id} node=node1 failed=true {how}\n");
        let all =
            incidents(&own::record(&from_text(&(failure("pdu1") + &failure("pdu2"))), &context), &context);
        assert_eq!(all.len(), 2, "{all:?}");
        for (it, id) in all.iter().zip(["pdu1", "pdu2"]) {
            assert!(it.cause.starts_with(&format!("{id} failed on node1")), "{it:?}");
            assert_eq!(
                it.prevention,
                [format!("Check that node1 can reach the device of {id}, and log in to it")]
            );
        }
    }
}

#[test]
fn a_restart_loop_is_one_incident_with_all_of_its_outages() {
    let counts = |times: &[u64]| {
        let failure = |it: &u64| {
            format!(
                "{it} monitor web node1 interval=1000 failed=true exit_reason=gone\n{} stop web node1\n{} start web node1\n{} settled\n",
                it + 100,
                it + 200,
                it + 300
            )
        };
        let journal =
            format!("1 start web node1\n2 settled\n{}", String::from_iter(times.iter().map(failure)));
        let all = incidents(&record(&journal), &context()).into_iter().filter(|it| it.failure);
        Vec::from_iter(all.map(|it| (it.outages.len(), it.steps.len())))
    };
    assert_eq!(counts(&[2000, 4000, 6000, 8000, 10_000]), [(5, 5)]);
    assert_eq!(counts(&[2000, 4000]), [(1, 2); 2]);
    assert_eq!(counts(&[2000, 4000, 6000, 90_000]), [(3, 5), (1, 2)]);
}

#[test]
fn a_loop_is_one_incident_whether_the_watch_or_the_monitor_notices_each_failure() {
    let failure = |(time, alarm): (u64, &str)| {
        let (stop, start) = (time + 100, time + 200);
        format!(
            "{time} monitor web node1 interval=1000 failed=true exit_reason=gone{alarm}
            {stop} stop web node1\n{start} start web node1\n{start} settled\n"
        )
    };
    let alarm = " detected_after=10 why=ended";
    let failures = String::from_iter([(2000, alarm), (4000, ""), (6000, alarm), (8000, "")].map(failure));
    let all = summary(&format!("1 start web node1\n2 settled\n{failures}"));
    assert!(all.len() == 1 && all[0].starts_with("web failed on node1 (ended; monitor"), "{all:?}");
}

#[test]
fn a_shutdown_is_the_cause_also_if_its_decision_is_on_record_before_it() {
    let all = summary(
        r#"1 start web node1
        2 settled
        9000 planned changes={"verb":"move","resource":"web","from":"node1","to":"node2","cause":{"kind":"shutdown","node":"node1"}}
        9010 shutdown_requested node=node1
        9500 stop web node1
        9900 start web node2"#,
    );
    assert!(all.len() == 1 && all[0].starts_with("node1 requested shutdown; web down"), "{all:?}");
}
