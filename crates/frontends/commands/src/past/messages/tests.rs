use proptest::prelude::*;
use view::incidents::record::Outcome;

use super::*;

fn read(line: &str) -> Option<Message> {
    let (program, text) = line.split_once(": ").unwrap();
    Message::read(Program::of(program).unwrap(), text)
}

fn outcome(line: &str) -> String {
    let Some(Message::Result(it)) = read(line) else { panic!("{line}") };
    assert_eq!(it.operation.resource, "my_db", "{line}");
    match it.operation.outcome {
        Outcome::Failed(it) if it.has_timed_out => format!("timeout {:?}", it.timeout_ms),
        Outcome::Failed(it) => it.reason,
        other => format!("{other:?}"),
    }
}

#[test]
fn results_are_read_in_the_words_of_each_release() {
    for (line, expected) in [
        ("crmd: LRM operation my_db:1_start_0 (call=4, rc=0, cib-update=9, confirmed=true) ok", "Ok"),
        ("crmd: LRM operation my_db_stop_0 (4) Timed Out (timeout=20000ms)", "timeout Some(20000)"),
        (
            "crmd: Operation my_db_monitor_5000: not running (node=a, call=4, rc=7, confirmed=false)",
            "not running",
        ),
        (
            "crmd: Operation my_db_monitor_0: not running (node=a, call=4, rc=7, confirmed=true)",
            "FoundStopped",
        ),
        ("crmd: Operation my_db_monitor_5000 (node=a, call=4, status=4, confirmed=false) Error", "error"),
        ("crmd: Result of monitor operation for my_db on a: 8 (master)", "FoundPromoted"),
        ("crmd: Result of monitor operation for my_db on a: Timed Out", "timeout None"),
        ("crmd: Action 3 (my_db_monitor_0) on a failed (target: 7 vs. rc: 0): Error", "Ok"),
        ("crmd: Action 3 (my_db_migrate_to_0) on a failed (target: 0 vs. rc: 1): Error", "error"),
        ("lrmd: my_db_monitor_5000:77 - timed out after 60000ms", "timeout Some(60000)"),
        (
            "pacemaker-controld: Result of monitor operation for my_db on a: promoted (failed) (disk (sda) full) | rc=9",
            "disk (sda) full",
        ),
        (
            "pacemaker-controld: Result of start operation for my_db on a: Timed out after 1m30s (Process did not exit)",
            "timeout Some(90000)",
        ),
        (
            "pacemaker-controld: Result of start operation for my_db on a: Error occurred (no licence)",
            "no licence",
        ),
        ("pacemaker-controld: Result of stop operation for my_db on a: OK", "Ok"),
        ("pacemaker: Result of probe operation for my_db on a: Not installed", "FoundStopped"),
    ] {
        assert_eq!(outcome(line), expected, "{line}");
    }
}

#[test]
fn decisions_are_read_in_the_words_of_each_release() {
    for (text, expected) in [
        ("Move    web\t(Started a -> b)", "move web from a to b"),
        ("Start   web (b - blocked)", "start web on b, which is blocked"),
        ("* Promote    db:1     ( Slave -> Master b )", "promote db on b"),
        (
            "Actions: Stop  web  (  a )  due to no quorum (blocked)",
            "stop web on a (no quorum), which is blocked",
        ),
        ("Actions: Fence (reboot) a 'web failed there'", "fence a (web failed there)"),
    ] {
        let Some(Message::Planned(change)) = read(&format!("pengine: {text}")) else { panic!("{text}") };
        assert_eq!(change.to_string(), expected);
    }
}

#[test]
fn lines_that_only_resemble_an_event_are_ignored() {
    for line in [
        "pengine: Start recurring monitor (10s) for web on a",
        "pengine: Leave   web (Started a)",
        "pacemaker-controld: Result of monitor operation for web on a: pending",
        "pacemaker-controld: Initiating cancel operation web_monitor_10000 on a",
        "pacemaker-controld: Initiating notify operation db_pre_notify_start_0 on a",
        "pacemaker-controld: Asking a to execute db_post_notify_stop_0 on a",
        "pacemaker-based: ++     <nvpair id=\"status-1-standby\" name=\"standby\" value=\"on\"/>",
        "pacemaker-fenced: Operation 'on' targeting a by b for pacemaker-controld.1@b: OK",
        "pacemaker-based: Starting Pacemaker CIB manager",
    ] {
        assert_eq!(read(line), None, "{line}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// Each pattern is filled with the same odd words.
    #[test]
    fn no_message_names_a_node_that_its_line_lacks(words in proptest::collection::vec("[a-cü0-9_:().|= ]{0,9}|stop|db_stop_0|reboot|lost", 6)) {
        for program in [Program::Pacemaker, Program::Based, Program::Corosync] {
            for (pattern, _) in table::rows(program) {
                let line = String::from_iter(pattern.split(['%', '*']).zip(words.iter().cycle()).flat_map(|it| [it.0, it.1]));
                let message = Message::read(program, &line);
                prop_assert!(message.as_ref().and_then(Message::node).is_none_or(|it| line.contains(it)), "{line}");
            }
        }
    }
}

#[test]
fn a_changed_resource_may_have_meta_in_its_name() {
    for id in ["nova-metadata-meta_attributes-target-role", "nova-metadata-meta-target-role"] {
        let Some(Message::Edited(it)) = edits::by_id(id, "Stopped") else { panic!("{id}") };
        assert_eq!(it.id, "nova-metadata");
    }
}
