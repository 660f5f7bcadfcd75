//! Logs from which it is easy to read an event or a cause that there never was.

use super::{causes, downtimes, log, past, read};

const STARTED: &str = "
    00:00 a pengine * Start web ( a )
    00:00 a pengine Calculated transition 1, saving inputs in /p/pe-input-1.bz2
    00:00 a crmd Requesting local execution of start operation for web on a
    00:01 a crmd Result of start operation for web on a: ok
    00:01 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE";

/// In the words of 3.0.1.
const MOVED: &str = "
    10:40 a pengine * Move web ( a -> b )
    10:40 a pengine Calculated transition 3, saving inputs in /p/pe-input-3.bz2
    10:40 a crmd Requesting local execution of stop operation for web on a
    10:41 a crmd Result of stop operation for web on a: ok
    10:41 a crmd Asking b to execute web_start_0 on b
    10:43 a crmd Asking b to execute web_monitor_10000 on b
    10:43 a crmd Transition 3 (Complete=3, Pending=0, Fired=0): Complete
    10:43 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE";

const UNEXPLAINED: &str = "the cluster decided to move web from a to b; the cause is unknown";

#[test]
fn news_explains_a_decision_only_until_the_cluster_is_idle() {
    for (news, cause) in [
        (
            "attrd Setting fail-count-web#monitor_10000[a]: 1 -> (unset)",
            "the failures of web on a were cleared",
        ),
        (
            "crmd Transition 2 aborted by deletion of lrm_resource[@id='web']: Resource state removal",
            "history of web",
        ),
        (
            "cib Completed cib_apply_diff operation for section 'all': OK (rc=0, origin=a/cibadmin/2, version=0.9.0)",
            "cibadmin",
        ),
    ] {
        let idle = "10:00 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE";
        assert_eq!(
            causes(&past(&[STARTED, &format!("10:00 a {news}"), idle, MOVED])),
            [UNEXPLAINED],
            "{news}"
        );
        let direct = causes(&past(&[STARTED, &format!("10:36 a {news}"), MOVED]));
        assert!(direct.len() == 1 && direct[0].contains(cause), "{direct:?}");
    }
}

#[test]
fn a_setting_in_a_new_set_is_a_cause() {
    for (id, name, value) in [
        ("nodes-1-standby", "standby", "on"),
        ("web-meta_attributes-target-role", "target-role", "Stopped"),
        ("cib-bootstrap-options-maintenance-mode", "maintenance-mode", "false"),
    ] {
        let line = format!("10:40 a cib ++        <nvpair id=\"{id}\" name=\"{name}\" value=\"{value}\"/>");
        let all = causes(&past(&[STARTED, &line, MOVED]));
        assert!(all.len() == 1 && all[0].contains(&format!("{name}={value}")), "{all:?}");
    }
}

#[test]
fn only_an_unfinished_migration_excuses_two_active_copies() {
    let story = |results: &str| {
        let planned = "10:00 a pengine * Migrate web ( a -> b )
            10:00 a pengine Calculated transition 2, saving inputs in /p/pe-input-2.bz2";
        let doubled = "10:09 a pengine ocf resource web might be active on 2 nodes (attempting recovery)";
        causes(&past(&[STARTED, planned, results, doubled])).iter().any(|it| it.contains("second copy"))
    };
    let left = "10:02 a crmd Result of migrate_to operation for web on a: ok";
    let failed = "10:03 b crmd Result of migrate_from operation for web on b: error";
    assert!(!story("10:02 a crmd Result of migrate_to operation for web on a: Timed Out after 2s"));
    assert!(!story(left) && !story(&format!("{left}\n{failed}")));
    assert!(story(&format!("{left}\n{}", failed.replace("error", "ok"))));
    assert!(story(&format!("{left}\n{failed}\n10:04 a crmd Result of stop operation for web on a: ok")));
}

#[test]
fn repeated_lines_count_once() {
    let (whole, once) = (log(STARTED) + &log(MOVED), past(&[STARTED, MOVED]));
    assert_eq!((causes(&once), downtimes(&once)), (vec![UNEXPLAINED.to_owned()], vec![(0, Some(4))]));
    let lines = Vec::from_iter(whole.split_inclusive('\n'));
    for text in [
        String::from_iter(lines.iter().map(|it| it.repeat(2))),
        whole.repeat(2),
        whole.clone() + &String::from_iter(lines.iter().map(|it| format!("> {it}"))),
        lines[..11].concat() + &lines[3..].concat(),
    ] {
        assert_eq!(read(&[("messages", text.clone())]).record.facts, once.record.facts, "{text}");
    }
}

#[test]
fn two_restarts_within_a_second_are_both_read() {
    let restart = "05:00 a crmd Result of stop operation for web on a: ok
        05:00 a crmd Result of start operation for web on a: ok";
    assert_eq!(downtimes(&past(&[STARTED, restart, restart])).len(), 2);
}
