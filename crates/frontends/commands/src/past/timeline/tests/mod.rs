//! Short logs of known events. Each line is written as `MINUTE:SECOND HOST PROGRAM MESSAGE`.

mod field;
mod inventions;

use view::incidents::Incident;

use crate::past::Past;
use crate::past::report::Report;

fn log(lines: &str) -> String {
    String::from_iter(lines.lines().map(str::trim).filter(|it| !it.is_empty()).map(|line| {
        let [time, host, program, text] = Vec::from_iter(line.splitn(4, ' '))[..] else { panic!("{line}") };
        format!("2024-03-05T10:{time}+00:00 {host} {program}[7]: {text}\n")
    }))
}

fn read(files: &[(&str, String)]) -> Past {
    let folder = tempfile::tempdir().unwrap();
    files.iter().for_each(|(name, text)| std::fs::write(folder.path().join(name), text).unwrap());
    Past::of_report(Report::open(folder.path()).unwrap(), None)
}

fn past(lines: &[&str]) -> Past {
    read(&[("messages", log(&lines.join("\n")))])
}

/// Those that are listed without `--all`.
fn listed(past: &Past) -> Vec<Incident> {
    past.incidents(&(0..=u64::MAX)).into_iter().filter(|it| it.failure || !it.outages.is_empty()).collect()
}

fn causes(past: &Past) -> Vec<String> {
    listed(past).into_iter().map(|it| it.cause).collect()
}

/// The limits of each outage, in seconds.
fn downtimes(past: &Past) -> Vec<(u64, Option<u64>)> {
    listed(past)
        .iter()
        .flat_map(|it| &it.outages)
        .map(|it| (it.at_least_ms / 1000, it.at_most_ms.map(|it| it / 1000)))
        .collect()
}

const WINNER: &str = "
    00:00 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE
    01:03 a corosync [TOTEM ] A processor failed, forming new configuration: token timed out (3000ms), waiting
    01:07 a corosync [TOTEM ] A new membership (1.9) was formed. Members left: 2
    01:07 a crmd Node b state is now lost
    01:08 a pengine * Fence (reboot) b 'peer is no longer part of the cluster'
    01:08 a pengine * Move web ( b -> a )
    01:08 a crmd Requesting fencing (reboot) of node b
    01:15 a crmd Peer b was terminated (reboot) by a on behalf of crmd.7: OK
    01:20 a crmd Result of start operation for web on a: ok
    01:20 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE";

const LOSER: &str = "
    00:00 b crmd Result of start operation for web on b: ok
    01:07 b crmd Node a state is now lost
    01:08 b pengine * Fence (reboot) a 'peer is no longer part of the cluster'
    01:08 b crmd Requesting fencing (reboot) of node a
    02:00 b kernel Linux version 6.1.0
    02:10 b pacemakerd Starting Pacemaker 2.1.5";

#[test]
fn each_side_of_a_fence_race_says_only_what_it_knows() {
    assert_eq!(causes(&past(&[WINNER])), ["b was lost"]);
    assert_eq!(causes(&past(&[WINNER, LOSER])), ["the network was split: b was cut off, and kept running"]);
    let loser = past(&[LOSER]);
    assert_eq!(causes(&loser), ["b lost contact with the other nodes; the cause is unknown"]);
    assert!(!loser.record.gaps.is_empty() && loser.record.gaps.iter().all(|it| it.ask == ["a"]));
}

#[test]
fn lines_that_a_terminal_or_a_mail_program_has_broken_are_joined() {
    let broken = |width: usize, end: &str| {
        let of_line = |line: &str| {
            Vec::from_iter(line.as_bytes().chunks(width).map(String::from_utf8_lossy)).join(end) + "\n"
        };
        read(&[("messages", log(WINNER).lines().map(of_line).collect())])
    };
    for it in [broken(80, "\n"), broken(75, "=\n")] {
        assert_eq!(it.record.facts, past(&[WINNER]).record.facts);
    }
}

#[test]
fn a_line_in_two_files_counts_once() {
    let twice = read(&[("messages", log(WINNER)), ("ha-log", log(WINNER) + &log("01:20 a cron done"))]);
    assert_eq!(twice.record.facts, past(&[WINNER]).record.facts);
    assert_eq!(downtimes(&twice), [(4, Some(21))]);
}

#[test]
fn a_clock_that_is_behind_is_corrected_with_a_warning() {
    let behind = "
        00:47 c corosync [TOTEM ] A new membership (1.9) was formed. Members left: 2
        00:55 c crmd Peer b was terminated (reboot) by a on behalf of crmd.7: OK";
    let both = past(&[WINNER, behind]);
    assert_eq!((causes(&both), downtimes(&both)), (vec!["b was lost".to_owned()], vec![(4, Some(21))]));
    assert!(both.unknown.iter().any(|it| it.contains("that of c was 20 s behind")), "{:?}", both.unknown);
}

#[test]
fn a_start_without_a_shutdown_is_a_crash() {
    let before = "
        00:00 a crmd Result of start operation for web on a: ok
        00:01 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE
        04:00 a cron done";
    let after = "
        05:00 a kernel Linux version 6.1.0
        05:10 a pacemakerd Starting Pacemaker 3.0.0
        05:30 a pengine Actions: Start web ( a )
        05:30 a pengine Calculated transition 0
        05:31 a crmd Result of start operation for web on a: OK";
    let crash = past(&[before, after]);
    assert_eq!(causes(&crash), ["a rebooted without a shutdown"]);
    assert_eq!(downtimes(&crash)[0].1, Some(92));
    let shutdown = "
        04:01 a pacemakerd Shutting down Pacemaker
        04:02 a crmd Result of stop operation for web on a: OK
        04:03 a pacemakerd Shutdown complete";
    assert_eq!(causes(&past(&[before, shutdown, after])), ["a requested shutdown"]);
    let takeover = "05:10 a pacemakerd Starting Pacemaker 3.0.0\n05:10 a pacemakerd Tracking existing pacemaker-based process";
    assert_eq!(causes(&past(&[before, takeover])), [""; 0]);
}

const RECOVERY: &str = "
    00:00 a pengine warning: Processing failed monitor of web on b: not running
    00:00 a pengine warning: Processing failed start of mail on a: not installed
    00:00 a pengine * Recover web ( b )
    00:00 a crmd Initiating stop operation web_stop_0 on b
    00:05 a crmd Initiating start operation web_start_0 on b
    00:09 a crmd Transition 3 (Complete=2, Pending=0, Fired=0, Skipped=0, Incomplete=0, Source=x): Complete
    15:09 a pengine warning: Processing failed monitor of web on b: not running";

#[test]
fn the_system_log_of_the_dc_shows_a_recovery_elsewhere_and_no_old_failure() {
    let past = past(&[RECOVERY]);
    assert_eq!(causes(&past), ["web failed on b (monitor: not running)"]);
    assert_eq!(downtimes(&past), [(4, None)]);
    assert!(past.unknown.iter().any(|it| it.starts_with("when mail failed on a")), "{:?}", past.unknown);
}

#[test]
fn a_failure_precedes_its_decision_within_one_second() {
    let own = "00:00 b crmd Result of monitor operation for web on b: Timed Out";
    assert_eq!(causes(&past(&[own, RECOVERY])), ["web failed on b (monitor: timed out)"]);
}

#[test]
fn evidence_has_its_place_and_no_secret() {
    let cib = "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0'><configuration><crm_config/><nodes/><resources>\
        <primitive id='db' class='ocf' provider='a' type='b'><instance_attributes id='i'><nvpair id='p' name='password' value='Tr0ub4dor'/>\
        </instance_attributes></primitive></resources><constraints/></configuration><status/></cib>";
    let lines = format!(
        "00:01 host7 sql(db) INFO: checking
        00:02 host7 kernel Out of memory: Killed process 9 (sqld)
        00:03 host7 sql(db) ERROR: login with Tr0ub4dor refused
        00:03 host7 sql(db) ERROR: {} Tr0ub4dor
        00:03 host7 other(mail) ERROR: unrelated
        00:03 host7 lrmd notice: db_monitor_5000:9:stderr [ ocf-exit-reason:no answer ]
        00:03 host7 crmd Result of monitor operation for db on a: 1 (unknown error)",
        "x".repeat(393)
    );
    let [incident] = &listed(&read(&[("cib.xml", cib.to_owned()), ("messages", log(&lines))]))[..] else {
        panic!()
    };
    assert_eq!(incident.cause, "db failed on a (monitor: no answer)");
    assert_eq!(Vec::from_iter(incident.quotes.iter().filter_map(|it| it.line)), [2, 3, 4]);
    assert!(
        incident.evidence.iter().all(|it| it.contains("messages:") && !it.contains("Tr0")),
        "{:?}",
        incident.evidence
    );
}

#[test]
fn a_node_that_was_shut_down_is_not_lost() {
    let stopped = "00:00 a corosync [CFG   ] Node 2 was shut down by sysadmin";
    let gone = "00:00 a crmd Node b state is now lost";
    assert_eq!((causes(&past(&[stopped, gone])).len(), causes(&past(&[gone])).len()), (0, 1));
}

#[test]
fn a_fencing_by_hand_is_the_cause_of_the_loss_that_precedes_its_confirmation() {
    let lines = "
        00:00 a crmd Node b state is now lost
        00:00 a stonith-ng Operation reboot of b by c for stonith_admin.19@c.1f: OK";
    assert_eq!(causes(&past(&[lines])), ["fencing of b was requested by stonith_admin"]);
}

#[test]
fn a_failure_that_the_scheduler_recalls_counts_only_at_its_own_date() {
    let count = |day| {
        let line = format!(
            "00:07 a pengine Unexpected result (error) was recorded for start of web on b at Mar  {day} 10:00:07 2024"
        );
        causes(&past(&[&line])).len()
    };
    assert_eq!([count(4), count(5)], [0, 1]);
}

#[test]
fn a_failure_at_the_first_run_of_a_monitor_may_be_as_old_as_the_last_result() {
    let lines = "
        00:00 a crmd Result of start operation for web on a: ok
        05:00 a crmd Initiating monitor operation web_monitor_10000 locally on a
        05:00 a crmd Result of monitor operation for web on a: not running
        05:05 a crmd Result of start operation for web on a: ok";
    assert_eq!(downtimes(&past(&[lines])), [(4, Some(306))]);
}

#[test]
fn one_failed_instance_of_a_clone_is_not_an_outage() {
    let past = past(&[
        "00:00 a crmd Result of monitor operation for dlm on a: error",
        "00:00 a pengine * Recover dlm:1 ( a )",
    ]);
    assert_eq!((causes(&past).len(), downtimes(&past).len()), (1, 0));
}

#[test]
fn a_fencing_whose_retry_fails_at_once_does_not_hide_the_next_loss() {
    let lines = "
        00:00 a crmd Node b state is now lost
        00:01 a crmd Requesting fencing (reboot) of node b
        00:01 a crmd Peer b was not terminated (reboot) by a on behalf of crmd.7: No such device
        00:02 a crmd Requesting fencing (reboot) of node b
        00:02 a crmd Peer b was not terminated (reboot) by a on behalf of crmd.7: No such device
        10:00 a crmd Node b state is now member
        50:00 a crmd Node b state is now lost";
    assert_eq!(causes(&past(&[lines])), ["b was lost", "b was lost"]);
}

#[test]
fn a_node_without_quorum_does_not_blame_the_others() {
    let restart = "
        00:00 a crmd Creating shutdown request for b
        00:05 a crmd Node b state is now lost
        00:15 a crmd Node b state is now member";
    let one = "01:00 a crmd Quorum lost\n01:00 a crmd Node b state is now lost";
    assert_eq!(causes(&past(&[restart, one])), ["contact with b was lost; the cause is unknown"]);
    let both = past(&[restart, one, "01:00 a crmd Node c state is now lost"]);
    assert_eq!(causes(&both), ["a lost contact with the other nodes; the cause is unknown"]);
}

#[test]
fn a_node_whose_controller_is_respawned_is_not_lost() {
    let dc = "
        00:02 a pengine Cluster node b will be fenced: peer process is no longer available
        00:02 a pengine Calculated transition 7
        00:04 a crmd Initiating monitor operation web_monitor_0 on b
        00:05 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE
        05:00 a crmd Node b state is now lost";
    let own = "
        00:00 b pacemakerd Respawning pacemaker-controld subdaemon after unexpected exit
        00:01 b crmd Node a state is now member";
    for lines in [&[dc][..], &[own, dc]] {
        assert_eq!(causes(&past(lines)), ["the daemon ended unexpectedly on b", "b was lost"]);
    }
}

#[test]
fn a_restarted_node_knows_nothing_of_the_others_until_it_has_quorum() {
    let lines = "
        00:00 a crmd Node b state is now member
        00:00 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE
        01:00 a pacemakerd Shutdown complete
        01:03 a pacemakerd Starting Pacemaker 2.1.5
        01:25 a crmd State transition S_ELECTION -> S_INTEGRATION
        01:40 a crmd Quorum acquired
        01:50 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE";
    let gaps = past(&[lines]).record.gaps;
    assert_eq!(Vec::from_iter(gaps.iter().map(|it| it.to_ms - it.from_ms)), [40_000]);
}

#[test]
fn a_node_that_is_back_at_once_need_not_be_the_one_at_fault() {
    let lines = "00:00 a crmd Node b state is now lost\n00:01 a crmd Node b state is now member";
    assert_eq!(causes(&past(&[lines])), ["contact with b was lost; the cause is unknown"]);
}

#[test]
fn a_shutdown_just_after_the_loss_of_another_node_is_no_loss() {
    let lines = "
        00:00 a corosync [TOTEM ] Failed to receive the leave message. failed: 2
        00:00 a crmd Node b state is now lost
        00:01 a crmd Node c state is now member
        00:02 a crmd Creating shutdown request for c
        00:02 a crmd Node c state is now lost";
    assert_eq!(causes(&past(&[lines])), ["b was lost"]);
}

#[test]
fn a_loss_that_nobody_has_noticed_counts_from_the_end_of_the_own_log() {
    let lines = "
        00:00 a crmd State transition S_TRANSITION_ENGINE -> S_IDLE
        00:00 b crmd Result of start operation for web on b: ok
        00:20 a kernel Linux version 6.1.0
        00:30 a pacemakerd Starting Pacemaker 2.1.5
        00:50 a pengine * Fence (reboot) b 'node is unclean'
        00:50 a pengine Calculated transition 0
        00:50 a crmd Requesting fencing (reboot) of node b
        00:51 a crmd Peer b was terminated (reboot) by a on behalf of crmd.7: OK
        00:55 a crmd Result of start operation for web on a: ok
        01:30 b kernel Linux version 6.1.0";
    let past = past(&[lines]);
    assert_eq!(causes(&past), ["a rebooted without a shutdown", "b was lost"]);
    assert_eq!(downtimes(&past)[0].1, Some(56));
}
