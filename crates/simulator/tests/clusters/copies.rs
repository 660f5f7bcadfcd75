//! The simulator's own checks: what `check copies` and `recover` report, and what they let pass.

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
fn recovery_is_judged_by_what_really_runs() {
    let lines = "primitive web Dummy op monitor interval=24h;start;fail web;recover";
    assert_eq!(played(lines, None).violations, ["no recovery, web is not running on any node"]);
}
