use super::*;

/// Each cause with its outages. `pdu` is a fence device, and the record ends at 100 s.
fn summary(journal: &str) -> Vec<String> {
    let context = Context {
        fence_devices: ["pdu".to_owned()].into(),
        configured: ["web", "db", "tape"].map(str::to_owned).into(),
        detection_ms: Some(500),
        end_ms: 100_000,
        ..Context::default()
    };
    let outage = |it: &Outage| format!("; {} {}", it.service, it.length);
    let line = |it: &Incident| it.cause.clone() + &String::from_iter(it.outages.iter().map(outage));
    incidents(&from_text(journal), &context).iter().map(line).collect()
}

#[test]
fn services_of_a_lost_node_are_down_from_its_last_sign_of_life_and_a_clone_only_in_its_promoted_role() {
    let journal = "1 operation_done action=start resource=db node=node1
        1 operation_done action=start resource=db node=node2
        2 operation_done action=promote resource=db node=node2
        3 operation_done action=start resource=tape node=node2
        4 operation_done action=start resource=pdu node=node2
        1000 view lost=node2
        1100 fence_started id=f target=node2 action=off
        4000 fence_done id=f target=node2 action=off devices=pdu
        4500 operation_done action=start resource=pdu node=node1
        5000 operation_done action=start resource=web node=node1
        6000 operation_done action=promote resource=db node=node1
        9000 operation_done action=start resource=db node=node3
        9001 settled";
    let expected =
        "node2 was lost; db down for 5.0 s to 5.5 s; tape still down after 99 s; web down for 4.0 s to 4.5 s";
    assert_eq!(summary(journal), [expected]);
}

#[test]
fn a_crash_lies_within_the_monitor_interval_unless_it_was_watched() {
    let journal = |more: &str| {
        format!(
            "1 operation_done action=start resource=web node=node1
            90000 operation_done action=monitor interval=60000 resource=web node=node1 failed=true exit_reason=gone {more}
            90500 operation_done action=stop resource=web node=node1
            92000 operation_done action=start resource=web node=node1"
        )
    };
    assert_eq!(summary(&journal("")), ["web failed on node1 (monitor: gone); web down for 2.0 s to 62 s"]);
    let watched = summary(&journal("detected_after=300 why=exited"));
    assert_eq!(watched, ["web failed on node1 (exited; monitor: gone); web down for 2.3 s"]);
}

#[test]
fn an_incident_lasts_until_a_failed_fencing_succeeds() {
    let failed = "1 operation_done action=start resource=web node=node2
        1000 view lost=node2
        1001 fence_started id=f target=node2 action=off client=systole
        2000 fence_done id=f target=node2 action=off client=systole state=failed failed=true
        2001 settled";
    assert_eq!(summary(failed), ["node2 was lost; web still down after 99 s"]);
    let rest = "8000 fence_done id=g target=node2 action=off devices=pdu
        9000 operation_done action=start resource=web node=node1
        9001 settled";
    assert_eq!(summary(&format!("{failed}\n{rest}")), ["node2 was lost; web down for 8.0 s to 8.5 s"]);
}

#[test]
fn a_request_without_effect_is_not_the_cause_of_a_later_change() {
    let first_cause = |time: u64| {
        summary(&format!(
            "1000 requested
            {time} cib_changed configuration=true user=ann
            9000 operation_done action=start resource=web node=node1"
        ))
        .concat()
    };
    assert_eq!(first_cause(6000), "the configuration was changed by ann");
    assert!(!first_cause(1100).contains("ann"));
}

#[test]
fn each_loss_of_a_node_is_an_incident_that_lasts_until_its_last_step() {
    let journal = "1000 view lost=node2
        1100 fence_started id=f target=node2 action=off
        4000 view came=node2
        9000 view lost=node2";
    assert_eq!(summary(journal), ["node2 was lost"; 2]);
    let all = incidents(&from_text(journal), &Context::default());
    assert_eq!([3000, 5000].map(|since| all[0].overlaps(&(since..=6000))), [true, false]);
}

#[test]
fn a_node_that_returns_without_fencing_has_kept_its_services() {
    let journal = "1 operation_done action=start resource=web node=node2
        1000 view lost=node2
        2000 view came=node2
        2001 settled";
    assert_eq!(summary(journal), ["node2 was lost"]);
}

#[test]
fn a_planned_leave_is_no_loss_and_a_failure_meanwhile_stands_apart() {
    let journal = "1 shutdown_requested node=node2
        500 operation_done action=stop resource=web node=node2 executed=400
        700 operation_done action=start resource=web node=node1
        800 view lost=node2
        900 operation_done action=monitor interval=100 resource=db node=node1 failed=true exit_reason=gone
        950 operation_done action=stop resource=db node=node1
        1400 operation_done action=start resource=db node=node1";
    let expected = [
        "shutdown_requested; web down for 0.6 s",
        "db failed on node1 (monitor: gone); db down for 0.5 s to 0.6 s",
    ];
    assert_eq!(summary(journal), expected);
}
