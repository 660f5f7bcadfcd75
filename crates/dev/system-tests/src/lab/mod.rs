//! Clusters on hosts made on this machine, that really fail.

mod agents;
pub mod cluster;
pub mod early;
pub mod scenarios;
mod watcher;
mod witness;
pub mod writer;

use std::io;

use cluster::{Cluster, Programs, Stack};
use scenarios::{Figure, Scenario};

/// Runs a scenario. `cluster` is that of an earlier scenario with the same setup, if any, and is left for the next one.
pub fn play_one(
    cluster: &mut Option<Cluster>,
    stack: Stack,
    run: usize,
    programs: Programs<'_>,
    scenario: &Scenario,
) -> io::Result<Vec<Figure>> {
    fresh(cluster.take(), stack, programs, scenario).and_then(|mut fresh| {
        fresh.run = run;
        let outcome = (scenario.play)(&mut fresh);
        let violations = fresh.violations();
        let outcome = outcome.and_then(|figures| match &violations[..] {
            [] => Ok(figures),
            list => Err(io::Error::other(list.join("; "))),
        });
        if outcome.is_err() {
            print!("{}", fresh.fixture.state());
        }
        // a cluster that failed is not used again
        *cluster = outcome.is_ok().then_some(fresh);
        outcome
    })
}

/// The cluster of the last scenario, emptied; or a new one.
fn fresh(
    last: Option<Cluster>,
    stack: Stack,
    programs: Programs<'_>,
    scenario: &Scenario,
) -> io::Result<Cluster> {
    if let Some(cluster) = last {
        if cluster.clear().is_ok() {
            cluster.violations();
            return Ok(cluster);
        }
    }
    let (hosts, settings) = scenario.setup();
    Cluster::start_with(stack, programs, hosts, settings)
}
