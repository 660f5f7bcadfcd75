//! Records of real Pacemaker clusters, compared with what was done to them.
//!
//! The two with logs are of Pacemaker 2.1.5 on the hosts of the system tests, with the agent `faulty`. Each node's folder has its logs
//! and scheduler inputs.

use std::path::{Path, PathBuf};

use view::incidents::{Incident, Outage};

use super::{causes, listed, past, read};
use crate::past::Past;
use crate::past::report::Report;

/// 2027-01-03 03:00 UTC.
const HOUR_MS: u64 = 1_798_945_200_000;

/// The times are whole seconds, and each host looked at its service five times a second.
const TOLERANCE_MS: u64 = 2000;

/// The cluster has noticed each fault within so many milliseconds.
const NOTICED_MS: u64 = 60_000;

/// Minute and second; the cause with all records; what a single node may say instead; a line of evidence.
type Fault = ((u64, u64), &'static str, &'static [&'static str], &'static str);

const RESTARTED: &[&str] = &["node1 restarted without a shutdown"];

/// The service goes back to node1 whenever that joins.
const THREE: [Fault; 9] = [
    ((25, 33), "web failed on node1", &[], "no answer on port 80"),
    ((26, 15), "node1 requested shutdown", &[], ""),
    ((26, 58), "node1 joined", &[], ""),
    ((27, 43), "node1 was lost", RESTARTED, "A processor failed"),
    ((28, 25), "node1 joined", &[], ""),
    ((29, 11), "a second copy of web", &["history of web"], ""),
    ((29, 53), "fencing of node1 was requested by stonith_admin", RESTARTED, ""),
    ((30, 47), "node1 joined", &[], ""),
    ((31, 32), "web: target-role=Stopped", &[], ""),
];

/// When `web` of that cluster ran on no host, and for how many seconds.
const WEB: [((u64, u64), u64); 9] = [
    ((25, 34), 9),
    ((26, 16), 4),
    ((27, 2), 4),
    ((27, 44), 17),
    ((28, 30), 4),
    ((29, 13), 4),
    ((29, 54), 17),
    ((30, 51), 4),
    ((31, 32), 14),
];

/// The logs of node2 are nine hours ahead.
const TWO: [Fault; 4] = [
    ((25, 33), "db failed on node1", &[], "log volume is full"),
    ((26, 15), "node1 was lost", RESTARTED, "A processor failed"),
    ((26, 58), "node1 joined", &[], ""),
    ((27, 44), "master-db of node2 changed from 10 to 500", &[], ""),
];

fn time_ms((minute, second): (u64, u64)) -> u64 {
    HOUR_MS + (minute * 60 + second) * 1000
}

fn archive(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("src/past/timeline/tests/{name}.tar.xz"))
}

fn open(path: &Path) -> Past {
    Past::of_report(Report::open(path).unwrap(), None)
}

fn unpacked(name: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let packed = std::io::BufReader::new(std::fs::File::open(archive(name)).unwrap());
    tar::Archive::new(lzma_rust2::XzReader::new(packed, true)).unpack(folder.path()).unwrap();
    folder
}

/// What `journalctl` would show of a node's detail logs: whole seconds, and nothing less than a notice of Pacemaker.
fn journal(folder: &Path) -> Vec<String> {
    let node = folder.file_name().unwrap().to_str().unwrap();
    let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap();
    let mut lines = Vec::new();
    for line in read("corosync.log").lines() {
        let text = line.split_once(" corosync ").and_then(|it| it.1.split_once('['));
        lines.extend(text.map(|it| (line[7..19].to_owned(), format!("corosync[1]:   [{}", it.1))));
    }
    for line in read("pacemaker.log").lines() {
        let Some((head, text)) = line.split_once('\t').filter(|it| !it.1.starts_with("info:")) else {
            continue;
        };
        let (program, text) = (head.split_whitespace().nth(4).unwrap(), text.split(" | ").next().unwrap());
        let program = program.split('[').next().unwrap();
        lines.push((line[7..19].to_owned(), format!("{program}[2]:  {text}")));
    }
    lines.sort_by(|one, other| one.0.cmp(&other.0));
    lines.into_iter().map(|it| format!("2027-01-03T{}+0000 {node} {}\n", &it.0[..8], it.1)).collect()
}

/// The whole record, that of each node, and the scheduler inputs alone.
fn records(name: &str) -> (Past, Vec<Past>, Past) {
    let (archive, folder) = (archive(name), unpacked(name));
    let nodes =
        Vec::from_iter(std::fs::read_dir(folder.path().join(name)).unwrap().map(|it| it.unwrap().path()));
    let inputs = Report::of_host(&Vec::from_iter(nodes.iter().map(|it| it.join("pengine"))));
    (open(&archive), nodes.iter().map(|it| open(it)).collect(), Past::of_report(inputs, None))
}

fn follows(incident: &Incident, fault: &Fault) -> bool {
    (time_ms(fault.0) - TOLERANCE_MS..time_ms(fault.0) + NOTICED_MS).contains(&incident.time_ms)
}

fn is_in_gap(past: &Past, from_ms: u64, to_ms: u64) -> bool {
    past.record.gaps.iter().any(|it| it.from_ms <= to_ms && from_ms <= it.to_ms && !it.ask.is_empty())
}

fn check_causes(whole: &Past, nodes: &[Past], faults: &[Fault]) {
    let all = listed(whole);
    assert_eq!(all.len(), faults.len(), "{:#?}", causes(whole));
    for (incident, fault) in all.iter().zip(faults) {
        let is_right = follows(incident, fault) && incident.cause.contains(fault.1);
        assert!(is_right && incident.evidence.concat().contains(fault.3), "{fault:?}: {incident:#?}");
    }
    for past in nodes {
        let all = listed(past);
        let names = |it: &Incident, fault: &Fault| {
            follows(it, fault) && fault.2.iter().chain([&fault.1]).any(|words| it.cause.contains(words))
        };
        for it in all.iter().filter(|it| !it.cause.contains("the cause is unknown")) {
            assert!(faults.iter().any(|fault| names(it, fault)), "{it:#?}");
        }
        for fault in faults.iter().filter(|it| !is_in_gap(past, time_ms(it.0), time_ms(it.0))) {
            assert!(all.iter().any(|it| names(it, fault)), "{fault:?}: {:#?}", causes(past));
        }
    }
}

/// Each stated range holds the real downtime, and only a gap excuses an omission.
fn check_downtimes(past: &Past) {
    // without a last sign of life, an outage has no upper limit, and may be as old as its incident
    let outages = |incident: Incident| {
        let time_ms = incident.time_ms;
        incident.outages.into_iter().map(move |mut it| {
            it.began_ms = it.began_ms.min(time_ms);
            it
        })
    };
    let stated = Vec::from_iter(listed(past).into_iter().flat_map(outages).filter(|it| it.service == "web"));
    let real = WEB.map(|(from, length)| (time_ms(from), time_ms(from) + length * 1000));
    let overlap = |it: &Outage, (from, to): (u64, u64)| {
        it.last_seen_ms.map_or(it.began_ms - TOLERANCE_MS, |it| it + TOLERANCE_MS) < to
            && from < it.ended_ms.unwrap_or(u64::MAX)
    };
    for it in &stated {
        let length: u64 = real.iter().filter(|real| overlap(it, **real)).map(|it| it.1 - it.0).sum();
        let is_within = it.at_least_ms <= length + TOLERANCE_MS
            && it.at_most_ms.is_none_or(|most| length <= most + TOLERANCE_MS);
        assert!(length > 0 && is_within, "{length} ms: {it:#?}");
    }
    for period in real.into_iter().filter(|it| !is_in_gap(past, it.0, it.1)) {
        assert!(stated.iter().any(|it| overlap(it, period)), "{period:?}: {stated:#?}");
    }
}

/// Pacemaker 2.1.5 wrote these in the system test `live::incidents`. node1 reboots and uses its call ids again, both sides of a
/// split save inputs, and settings are reverted after five seconds.
#[test]
fn inputs_alone_agree_with_what_was_done() {
    let past = open(&archive("inputs-alone"));
    let done = [
        "web failed on node1",
        "web failed on node1",
        // a cleanup has erased the results of that recovery
        "the cause is unknown",
        "the cause is unknown",
        "db failed on node1",
        "pingd of node1 changed from 1000 to 0",
        "pingd of node1 changed from 0 to 1000",
        "files: target-role=Stopped",
        "standby=on",
        "standby removed",
        "node1 requested shutdown",
        "node1 joined",
        "files failed on node1",
        "node1 joined",
        "node1 was lost",
        "node1 joined",
        "split: node1 was cut off",
        "node1 joined",
        "node1 was lost",
        "node1 joined",
    ];
    let all = listed(&past);
    assert_eq!(all.len(), done.len(), "{:#?}", causes(&past));
    for (incident, cause) in all.iter().zip(done) {
        let is_brief = incident.outages.iter().all(|it| it.at_least_ms < 1000);
        assert!(
            incident.cause.contains(cause) && (is_brief || cause != "node1 joined"),
            "{cause}: {incident:#?}"
        );
    }
}

#[test]
fn three_nodes_agree_with_what_was_done_together_and_alone() {
    let (whole, nodes, inputs) = records("three-nodes");
    check_causes(&whole, &nodes, &THREE);
    assert!(!is_in_gap(&whole, 0, u64::MAX), "{:?}", whole.record.gaps);
    nodes.iter().chain([&whole, &inputs]).for_each(check_downtimes);
}

#[test]
fn journals_with_whole_seconds_agree_with_what_was_done() {
    let folder = unpacked("three-nodes");
    let journals =
        ["node1", "node2", "node3"].map(|it| (it, journal(&folder.path().join("three-nodes").join(it))));
    let files = journals.each_ref().map(|(node, lines)| (format!("{node}.log"), lines.concat()));
    let of =
        |files: &[(String, String)]| read(&Vec::from_iter(files.iter().map(|it| (&*it.0, it.1.clone()))));
    let whole = of(&files);
    // a journal has no changes of the configuration
    let faults = THREE.map(|it| if it.1.contains("target-role") { (it.0, "stop web", it.2, "") } else { it });
    check_causes(&whole, &[], &faults);
    check_downtimes(&whole);
    files.chunks(1).for_each(|it| check_downtimes(&of(it)));
    let parts = journals.iter().flat_map(|(node, lines)| {
        let third = lines.len() / 3;
        [
            (format!("{node}-1.log"), lines[..2 * third].concat()),
            (format!("{node}-2.log"), lines[third..].concat()),
        ]
    });
    let overlapping = of(&Vec::from_iter(parts));
    assert_eq!(causes(&overlapping), causes(&whole));
    check_downtimes(&overlapping);
}

#[test]
fn two_nodes_in_different_zones_agree_with_what_was_done_together_and_alone() {
    let (whole, nodes, _) = records("two-nodes-zones");
    check_causes(&whole, &nodes, &TWO);
}

/// These lines are made up, in the formats of Pacemaker 1.1 and 2.1.
#[test]
fn excerpts_have_their_incident() {
    for (lines, cause) in [
        ("00:01 alpha pacemaker-controld notice: Node beta state is now lost
          00:02 alpha pacemaker-schedulerd warning: Cluster node beta will be fenced: peer is no longer part of the cluster", "beta was lost"),
        ("00:01 alpha crmd notice: crm_update_peer_state: pcmk_quorum_notification: Node beta[2] - state is now lost (was member)
          00:02 alpha pengine warning: stage6: Scheduling Node beta for STONITH", "beta was lost"),
        ("00:00 alpha crmd Result of start operation for web on alpha: ok
          04:01 alpha pacemakerd Shutting down Pacemaker
          04:02 alpha pacemakerd Shutting down Pacemaker
          04:03 alpha crmd Result of stop operation for web on alpha: ok", "alpha requested shutdown"),
        ("01:00 alpha pacemaker-controld error: Result of monitor operation for web on alpha: Timed Out after 1m",
         "web failed on alpha (monitor: timed out after 60 s)"),
    ] {
        assert_eq!(causes(&past(&[lines])), [cause], "{lines}");
    }
}
