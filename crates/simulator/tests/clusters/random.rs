//! Random runs. `SEED=n` repeats one, `SEEDS=n` makes that many fresh ones; `cargo xtask soak` runs them for hours.

use simulator::faults::{Edition, Plan, run};

use super::planner;

/// Seeds that are always run; the last one with replays.
const FIXED: std::ops::Range<u64> = 29..33;

/// Seeds that have broken something. 177: an operation under way was handed out again after its result. To 5,001,929: what a
/// service needs was stopped while the service was starting; from 5,011,480 on: while it was stopping. 5,001,075: a failure
/// that expired before anything was done about it was never told again. 6,000,121: a refresh forgot what ran on a host that
/// had left in maintenance, and it was started elsewhere. 5,200,047: the result of a monitor that came after a refresh passed
/// for the whole history, and the end of the service was never noticed.
const MENDED: [u64; 11] = [
    177, 5_000_430, 5_000_594, 5_001_929, 5_001_075, 5_011_480, 5_011_491, 5_012_618, 5_013_330, 5_200_047,
    6_000_121,
];

/// The same of today's edition. 680, 702, 1108, 1568: a service was started while it might run on a remote node that nobody could
/// reach. 795, 1400: a restarted service ran without its monitor. 1735: a recovered database stayed unpromoted. 2861, 3210: a remote
/// node that was fenced while it left was not connected again. 10,486: the late result of a fencing counted for a remote
/// node that was back.
const MENDED_SINCE: [u64; 10] = [680, 702, 795, 1108, 1400, 1568, 1735, 2861, 3210, 10_486];

/// More of them, by what went wrong.
const MENDED_KINDS: [(&str, &[u64]); 13] = [
    ("a remote node counted as empty before it was probed or emptied", &[11_086, 31_386, 52_159]),
    ("a service started while its guest was still looked for", &[22_226, 23_955, 47_750, 59_405]),
    ("two reboots took turns at two power supplies, and the host never went off", &[51_394]),
    ("a service did not wait for a start or restart of what it needs", &[20_091, 30_226]),
    ("a migration was judged by a wrong clock", &[10_539, 1_005_597]),
    ("a connected remote node lost its state in a join round", &[10_889]),
    ("a failure that the DC had noted stayed the latest result", &[22_168]),
    ("a fencing request waited for one that had ended in another partition", &[23_991]),
    ("no plan followed a change of a connection", &[30_016, 30_734]),
    ("an operation on a dead guest had no end", &[50_274]),
    ("no plan followed one that was cut", &[58_285]),
    ("a service was expected to run while fencing was given up", &[101_018]),
    ("the last copy of the configuration was destroyed, and missed", &[301_701]),
];

/// Seeds of small clusters that have broken something: a service ran twice, or the cluster never came to rest. Their
/// stories are in `lost_nodes`.
const SMALL: [u64; 4] = [700_273, 707_642, 3_007_228, 3_007_987];

/// The same of any clusters.
const BROKE: [u64; 5] = [2391, 2700, 3086, 21_125, 60_002_241];

#[test]
fn fixed_and_fresh_seeds_end_well() {
    let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let seeds: Vec<u64> = match (number("SEED"), number("SEEDS")) {
        (Some(one), None) => vec![one],
        (first, count) => {
            let fresh = first.unwrap_or_else(fresh_seed);
            FIXED.chain(MENDED_SINCE).chain((0..count.unwrap_or(0)).map(|step| fresh + step)).collect()
        }
    };
    for seed in seeds {
        if let Err(problem) = run(seed, &Plan::draw(seed), planner) {
            panic!("{problem}\n\nrepeat with SEED={seed}");
        }
    }
}

#[test]
fn mended_kinds_stay_mended() {
    for (kind, seeds) in MENDED_KINDS {
        for seed in seeds {
            run(*seed, &Plan::draw(*seed), planner)
                .unwrap_or_else(|problem| panic!("once {kind}; now {problem}"));
        }
    }
}

#[test]
fn seeds_of_small_clusters_end_well() {
    for seed in (1..5).chain(SMALL) {
        run(seed, &Plan::of_edition(Edition::Demo, seed), planner)
            .unwrap_or_else(|problem| panic!("{problem}"));
    }
}

#[test]
fn seeds_of_any_clusters_end_well() {
    let seeds = BROKE.map(|seed| (Edition::Clusters, seed)).into_iter();
    for (edition, seed) in seeds.chain(MENDED.map(|seed| (Edition::Hosts, seed))) {
        run(seed, &Plan::of_edition(edition, seed), planner).unwrap_or_else(|problem| panic!("{problem}"));
    }
}

/// Differs from run to run; printed if it fails.
#[allow(clippy::disallowed_methods, reason = "only to find new seeds; each run follows from its seed")]
fn fresh_seed() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.map_or(1, |time| time.as_nanos() as u64 % 1_000_000_000)
}
