//! `bench endurance`: the daemons' memory over many rejoins, and over many resources that are created and deleted.

mod daemons;

use std::path::Path;
use std::time::Instant;

use daemons::{Daemons, NODES};

/// Resources that are created and deleted in one round.
const RESOURCES: usize = 100;

/// Rows of each table, after the one for the beginning.
const SAMPLES: usize = 10;

/// Resources that run during the rejoins.
const STEADY_RESOURCES: usize = 10;

#[derive(clap::Args)]
pub struct Options {
    /// How often a daemon leaves or crashes, and rejoins
    #[arg(long, value_name = "N", default_value_t = 1000)]
    rejoins: usize,
    /// How many resources are created and deleted
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    resources: usize,
}

/// Prints a table for each kind of work. Each has a new cluster.
pub fn run(root: &Path, options: &Options) -> Result<(), String> {
    let binary = test_support::program::binary(root)?;
    rejoins(&binary, options.rejoins)?;
    resources(&binary, options.resources)
}

/// The third node leaves and crashes in turn.
fn rejoins(binary: &Path, count: usize) -> Result<(), String> {
    let cluster = Daemons::start(binary)?;
    cluster.load(0..STEADY_RESOURCES)?;
    table(&cluster, "rejoins", count, 1, |round, third| {
        if round % 2 == 0 { cluster.stop_daemon(third) } else { cluster.kill_daemon(third) }?;
        cluster.start_daemon(third)?;
        cluster.wait_online()?;
        cluster.settle()
    })
}

/// No name is used twice, so that anything that is kept by name adds up.
fn resources(binary: &Path, count: usize) -> Result<(), String> {
    let cluster = Daemons::start(binary)?;
    table(&cluster, "resources created and deleted", count.div_ceil(RESOURCES), RESOURCES, |round, _| {
        let first = round * RESOURCES;
        cluster.load(first..first + RESOURCES)?;
        cluster.load(0..0)
    })
}

/// `work` gets the round and the node that is not measured. A round counts as `size` in the first column.
fn table(
    cluster: &Daemons,
    what: &str,
    rounds: usize,
    size: usize,
    work: impl Fn(usize, usize) -> Result<(), String>,
) -> Result<(), String> {
    let dc = cluster.wait_online()?;
    let others: Vec<usize> = NODES.into_iter().filter(|node| *node != dc).collect();
    let (member, third) = (others[0], others[1]);
    println!("\n| {what} | seconds | DC, MiB | member, MiB |\n| ---: | ---: | ---: | ---: |");
    let begun = Instant::now();
    for done in 0..=rounds {
        if done > 0 {
            work(done - 1, third)?;
        }
        if done % rounds.div_ceil(SAMPLES).max(1) == 0 || done == rounds {
            if cluster.wait_online()? != dc {
                return Err(format!("node{dc} is no longer the DC"));
            }
            let (of_dc, of_member) = (cluster.resident_data(dc)?, cluster.resident_data(member)?);
            println!("| {} | {} | {of_dc:.1} | {of_member:.1} |", done * size, begun.elapsed().as_secs());
        }
    }
    Ok(())
}
