//! The simulator's own checks: what `check copies`, `check all` and `recover` report, and what they let pass.

use simulator::sabotage::Sabotage;
use simulator::scenario::{Played, no_files, play_with};

/// `lines` are separated by semicolons.
fn played(lines: &str, bug: Option<Sabotage>) -> Played {
    let text = format!(
        "nodes a b c;check copies;primitive pdu stonith:fence_pdu params pcmk_host_list=a,b,c,far;\
         primitive web Dummy op monitor interval=20s;{lines};"
    );
    play_with(&text.replace(';', "\n"), &no_files, bug).expect("it plays")
}

#[test]
fn copies_beyond_a_limit_are_reported() {
    let cases = [
        (
            "clone webs web meta clone-max=2;location l webs -inf: a;start;kill c;after 0s delete l",
            "copies of web: a (pending), b, c; the limit is 2",
        ),
        (
            "remotes far;primitive far ocf:pacemaker:remote op monitor interval=20s;location l web 9: far;start;cut far;wait 3m",
            "far; the limit is 1",
        ),
        // the waiver is only for copies that nobody knows of
        ("property startup-fencing=false;location l web 9: c;start;kill c", "c; the limit is 1"),
    ];
    for (lines, expected) in cases {
        let played = played(&format!("agent pdu reboot lies;{lines}"), None);
        assert!(played.violations.iter().any(|it| it.ends_with(expected)), "{}", played.text);
    }
}

#[test]
fn waived_copies_run_twice_without_a_violation() {
    for lines in [
        "property fencing-enabled=false;start;kill c",
        "rsc_defaults requires=quorum;agent pdu reboot fails;start;kill c",
        "property startup-fencing=false;start;kill a b c;start a b",
        "start;launch web on b",
    ] {
        let played = played(&format!("location l web 9: c;location m web 5: b;{lines};status"), None);
        assert!(played.violations.is_empty() && played.text.contains("> web: b, c"), "{}", played.text);
    }
}

#[test]
fn fencing_off_waives_nothing_among_members() {
    let lines = "property fencing-enabled=false;location l web 9: c;agent web stop fails;start;standby c";
    assert_eq!(played(lines, None).violations, [""; 0]);
    assert_eq!(played(lines, Some(Sabotage::FailedStopCounts)).violations.len(), 1);
}

#[test]
fn a_migration_that_fails_halfway_leaves_two_copies_until_the_recovery() {
    let lines = "rsc_defaults allow-migrate=true;location l web 9: c;agent web migrate_to fails halfway;start;\
                 location l web 9: b;after 1500ms status;recover;status";
    let Played { text, violations } = played(lines, None);
    assert!(
        violations.is_empty() && text.contains("> web: b, c\n") && text.ends_with("> web: b\n"),
        "{text}"
    );
}

#[test]
fn a_waiver_covers_no_more_than_the_manual_says() {
    const HIDDEN: &str = "agent web monitor fails with 7 on b;fail web;after 0s launch web on b";
    const RESTART: &str = "agent pdu reboot lies;start;kill a b c;start a b";
    const LOSS: &str = "agent pdu reboot lies;kill c";
    const PROMOTABLE: &str = "clone webs web meta promotable=true";
    let two_promoted =
        format!("{PROMOTABLE} promoted-max=2;location r webs rule role=Promoted 10: defined #uname;start");
    // each with its twin that is within the waiver
    let cases = [
        (
            format!("start;property maintenance-mode=true;{HIDDEN};property maintenance-mode=false"),
            format!("start;{HIDDEN}"),
        ),
        (
            format!("location d web resource-discovery=never 0: a;{RESTART}"),
            format!("location d web resource-discovery=never 0: c;{RESTART}"),
        ),
        (
            format!("location d web resource-discovery=exclusive 0: a;location e web resource-discovery=exclusive 0: c;{RESTART}"),
            "agent pdu reboot lies;start;location d web resource-discovery=exclusive 0: a;after 0s kill a b c;start a b".to_owned(),
        ),
        (
            format!("property fencing-enabled=false;start;property fencing-enabled=true;{LOSS}"),
            format!("property fencing-enabled=false;start;{LOSS}"),
        ),
        (
            format!("{two_promoted};{PROMOTABLE} promoted-max=1;{LOSS}"),
            format!("{two_promoted};after 0s {PROMOTABLE} promoted-max=1"),
        ),
    ];
    for (outside, within) in cases {
        for (lines, count) in [(outside, 1), (within, 0)] {
            let played = played(&format!("location l web 9: c;{lines}"), None);
            let found = played.violations.iter().filter(|it| it.starts_with("too many")).count();
            assert_eq!(found, count, "{}", played.text);
        }
    }
}

#[test]
fn an_ignored_failure_to_stop_waives_nothing() {
    let lines = "property interlock=warn;primitive web Dummy op stop interval=0 on-fail=ignore;location l web 9: c;\
                 agent web stop fails;start;standby c";
    let played = played(lines, None);
    assert!(played.violations.iter().any(|it| it.starts_with("too many copies of web")), "{}", played.text);
}

#[test]
fn recovery_is_judged_by_what_really_runs() {
    for (more, count) in [
        ("start", "0 of 1"),
        ("primitive other Dummy meta is-managed=false op monitor interval=20s;start", "0 of 1"),
        ("location l web 9: c;start;node a attributes maintenance=true", "0 of 1"),
        ("clone webs web;start", "2 of 3"),
    ] {
        let played =
            played(&format!("primitive web Dummy op monitor interval=24h;{more};fail web;recover"), None);
        let expected = format!("no recovery, a service lacks running copies: web has {count}");
        assert_eq!(played.violations, [expected], "{}", played.text);
    }
}

#[test]
fn the_waits_that_the_manual_names_are_not_failures() {
    for lines in [
        "agent pdu reboot fails;start;kill c",
        "start;split a | b",
        "property start-failure-is-fatal=false;agent web start fails;start",
        "primitive web Dummy op monitor interval=20s on-fail=block;start;fail web",
        "start;property maintenance-mode=true;fail web",
        "start;hang a;after 0s fail web",
        "remotes far;primitive far ocf:pacemaker:remote op monitor interval=20s params reconnect_interval=40s;\
         property stonith-action=off;start;power off far;after 0s recover",
    ] {
        let played = played(&format!("check all;location l web 9: c;{lines};status"), None);
        assert_eq!(played.violations, [""; 0], "{}", played.text);
    }
}

#[test]
fn agents_write_attributes_while_they_run() {
    let lines = "clone webs web meta promotable=true;agent web start takes 4s;agent web start writes master-web=5;\
                 agent web stop writes master-web=;start;standby a";
    let text = played(lines, None).text;
    for expected in [" 3.0 attribute a master-web=5\n", " promote web on ", " attribute a master-web=\n"] {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
}
