//! Random runs. `SEED=n` repeats one, `SEEDS=n` makes that many fresh ones; `cargo xtask soak` runs them for hours.
//! Regression seeds are played optimised (`examples/seeds`).

use simulator::faults::{Edition, Plan, run};

use super::planner;

/// Seeds that are always run; the last one with replays.
const FIXED: std::ops::Range<u64> = 29..33;

#[test]
fn fixed_and_fresh_seeds_end_well() {
    let number = |name: &str| std::env::var(name).ok().and_then(|text| text.parse::<u64>().ok());
    let seeds: Vec<u64> = match (number("SEED"), number("SEEDS")) {
        (Some(one), None) => vec![one],
        (first, count) => {
            let fresh = first.unwrap_or_else(fresh_seed);
            FIXED.chain((0..count.unwrap_or(0)).map(|step| fresh + step)).collect()
        }
    };
    for seed in seeds {
        if let Err(problem) = run(seed, &Plan::draw(seed), planner) {
            panic!("{problem}\n\nrepeat with SEED={seed}");
        }
    }
}

#[test]
fn seeds_of_earlier_editions_end_well() {
    for (edition, seed) in
        [(Edition::Demo, 1), (Edition::Demo, 2), (Edition::Clusters, 1), (Edition::Hosts, 1)]
    {
        run(seed, &Plan::of_edition(edition, seed), planner).unwrap_or_else(|problem| panic!("{problem}"));
    }
}

/// Differs from run to run; printed if it fails.
#[allow(clippy::disallowed_methods, reason = "only to find new seeds; each run follows from its seed")]
fn fresh_seed() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.map_or(1, |time| time.as_nanos() as u64 % 1_000_000_000)
}
