//! Records of real Pacemaker clusters, compared with what was done to them.

use std::path::Path;

use view::incidents::{Incident, Outage};

use super::{causes, listed};
use crate::past::Past;
use crate::past::report::Report;

/// 2026-12-30 13:00 UTC.
const HOUR_MS: u64 = 1_798_635_600_000;

/// The times were noted by hand, and the client asked twice a second.
const TOLERANCE_MS: u64 = 2000;

/// The cluster has noticed each fault within so many milliseconds.
const NOTICED_MS: u64 = 60_000;

/// Minute and second; the cause with all records; what a single node may say instead; a line of evidence.
type Fault = ((u64, u64), &'static str, &'static [&'static str], &'static str);

const THREE: [Fault; 15] = [
    ((13, 23), "web failed on n3", &[], "Stopping nginx.service"),
    ((14, 3), "n3 requested shutdown", &[], ""),
    ((14, 53), "n1 was lost", &["n1 rebooted"], "A processor failed"),
    ((15, 50), "n3 was lost: Corosync ended", &["n3 was lost"], "status=9/KILL"),
    ((18, 11), "report failed on n2", &[], ""),
    ((18, 28), "n1 was lost", &["n1 rebooted"], ""),
    ((20, 5), "report: target-role=Stopped", &[], ""),
    ((20, 47), "n3 was lost: it stalled for 17 s", &["n3 was lost", "n3 rebooted"], "was not scheduled"),
    ((22, 45), "a second copy of web", &["history of web"], ""),
    ((24, 6), "web failed on n1", &[], "Stopping nginx.service"),
    ((25, 33), "fencing of n1 was requested by stonith_admin", &[], "allegedly just fenced"),
    ((45, 25), "n2, n3 rebooted without a shutdown", &["n2 rebooted", "n3 rebooted"], ""),
    ((49, 29), "shop", &["the configuration was changed"], ""),
    ((50, 17), "n2 requested shutdown", &[], ""),
    ((50, 38), "n3 was lost", &["n3 rebooted"], ""),
];

/// When a client could not reach `web` of that cluster, and for how many seconds.
const WEB: [((u64, u64), u64); 13] = [
    ((13, 23), 20),
    ((14, 6), 7),
    ((14, 53), 18),
    ((16, 3), 6),
    ((18, 28), 39),
    ((20, 47), 17),
    ((21, 18), 26),
    ((23, 2), 7),
    ((24, 6), 45),
    ((25, 35), 17),
    ((45, 25), 92),
    ((49, 31), 7),
    ((50, 54), 50),
];

const TWO: [Fault; 6] = [
    ((17, 38), "hana failed on n2", &[], "log volume is full"),
    ((19, 23), "master-hana of n1 changed from 150 to 5", &[], "handing over"),
    ((21, 11), "n2 was lost", &["n2 restarted without a shutdown"], ""),
    // the address goes back to the primary
    ((21, 38), "n2 joined", &[], ""),
    ((23, 32), "split: n2 was cut off", &["n2 was lost", "n2 lost contact"], ""),
    ((26, 25), "pg failed on n1", &[], "psql: error"),
];

fn time_ms((minute, second): (u64, u64)) -> u64 {
    HOUR_MS + (minute * 60 + second) * 1000
}

fn open(path: &Path) -> Past {
    Past::of_report(Report::open(path).unwrap(), None)
}

/// The whole record, that of each node, and the scheduler inputs alone.
fn records(name: &str) -> (Past, Vec<Past>, Past) {
    let (archive, folder) =
        (test_data::shared(&format!("findings/inputs/{name}.tar.xz")), tempfile::tempdir().unwrap());
    let packed = std::io::BufReader::new(std::fs::File::open(&archive).unwrap());
    tar::Archive::new(lzma_rust2::XzReader::new(packed, true)).unpack(folder.path()).unwrap();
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
    let past =
        open(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/past/timeline/tests/inputs-alone.tar.xz"));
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

test_data::needs_shared!(
    "needs ../shared: records of Pacemaker clusters",
    #[test]
    fn three_nodes_agree_with_what_was_done_together_and_alone() {
        let (whole, nodes, inputs) = records("field-three");
        check_causes(&whole, &nodes, &THREE);
        assert!(!is_in_gap(&whole, 0, u64::MAX), "{:?}", whole.record.gaps);
        nodes.iter().chain([&whole, &inputs]).for_each(check_downtimes);
    }
);

test_data::needs_shared!(
    "needs ../shared: records of Pacemaker clusters",
    #[test]
    fn two_nodes_in_different_zones_agree_with_what_was_done_together_and_alone() {
        let (whole, nodes, _) = records("field-two");
        check_causes(&whole, &nodes, &TWO);
    }
);

test_data::needs_shared!(
    "needs ../shared: records of Pacemaker clusters",
    #[test]
    fn excerpts_have_their_incident() {
        for (name, cause) in [
            ("excerpt", "beta was lost"),
            ("old-format", "beta was lost"),
            ("second-shutdown", "alpha requested shutdown"),
            ("timeout", "web failed on alpha (monitor: timed out after 60 s)"),
        ] {
            let past = open(&test_data::shared(&format!("findings/inputs/field-logs/{name}")));
            assert_eq!(causes(&past), [cause], "{name}");
        }
    }
);
