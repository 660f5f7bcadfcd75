//! `bench dialects`: commands of `pcs` and `crm` on a live cluster, beside Debian's pcs and crmsh on Pacemaker.

use std::io;
use std::path::{Path, PathBuf};

use system_tests::figures::median;
use system_tests::lab::cluster::{Cluster, Programs, Stack, dummy};
use test_support::packages;

/// Commands that wait for nothing. `{}` is the number of the run, so that each run changes something.
const COMMANDS: [&str; 10] = [
    "pcs status",
    "pcs resource config",
    "pcs constraint config",
    "pcs resource meta r1 priority={}",
    "pcs resource create p{} ocf:pacemaker:Dummy --disabled",
    "pcs constraint order r0 then r{}",
    "crm status",
    "crm configure show",
    "crm resource meta r2 set priority {}",
    "crm configure primitive c{} ocf:pacemaker:Dummy meta target-role=Stopped",
];

const RESOURCES: usize = 100;
const RUNS: usize = 5;

/// Prints the table; `this` spares the release build.
pub fn run(root: &Path, this: Option<&str>) -> Result<bool, String> {
    packages::install(&[&packages::REFERENCE[..], &["pcs", "crmsh"]].concat())?;
    let program: PathBuf = match this {
        Some(path) => std::fs::canonicalize(path).map_err(|error| format!("{path}: {error}"))?,
        None => test_support::program::binary(root)?,
    };
    let of = |stack: Stack| measure(stack, &program).map_err(|error| format!("{}: {error}", stack.name()));
    let (own, reference) = (of(Stack::Systole)?, of(Stack::Reference)?);
    println!("Two nodes, {RESOURCES} resources; medians of {RUNS} runs\n");
    println!("| command | Systole | pcs, crmsh on Pacemaker | times as fast |\n| --- | --- | --- | --- |");
    for ((line, own), reference) in COMMANDS.iter().zip(own).zip(reference) {
        println!(
            "| `{}` | {own:.1} ms | {reference:.0} ms | {:.0} |",
            line.replace("{}", "1"),
            reference / own
        );
    }
    Ok(true)
}

/// Milliseconds of each command, on a cluster that is at rest.
fn measure(stack: Stack, program: &Path) -> io::Result<Vec<f64>> {
    let cluster = Cluster::start(stack, Programs { own: program, other: None }, 2, &[])?;
    cluster.replace(
        "resources",
        &(0..RESOURCES).map(|number| dummy(&format!("r{number}"), "1h")).collect::<String>(),
    )?;
    cluster.wait_running(RESOURCES)?;
    cluster.settle()?;
    let once = |line: &str, run: usize| {
        let typed = line.replace("{}", &run.to_string());
        let taken = cluster.timed(&cluster.living(), &typed.split(' ').collect::<Vec<_>>())?.elapsed();
        if typed != line {
            cluster.settle()?;
        }
        Ok(taken.as_secs_f64() * 1000.0)
    };
    let runs = |line: &&str| (1..=RUNS).map(|run| once(line, run)).collect::<io::Result<Vec<f64>>>();
    COMMANDS.iter().map(|line| Ok(median(&runs(line)?))).collect()
}
