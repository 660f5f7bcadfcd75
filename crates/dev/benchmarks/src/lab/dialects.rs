//! `bench dialects`: commands of `pcs` and `crm` on a live cluster, beside Debian's pcs and crmsh on Pacemaker.

use std::io;
use std::path::{Path, PathBuf};

use system_tests::figures::median;
use system_tests::lab::cluster::{Cluster, Programs, Stack, dummy};
use test_support::packages;

use crate::page::figure::Figure;

/// Commands that wait for nothing. `{}` is the number of the run, so that each run changes something.
const COMMANDS: [&str; 10] = [
    "pcs status",
    "pcs resource meta r1 priority={}",
    "crm configure show",
    "pcs resource config",
    "pcs constraint config",
    "pcs resource create p{} ocf:pacemaker:Dummy --disabled",
    "pcs constraint order r0 then r{}",
    "crm status",
    "crm resource meta r2 set priority {}",
    "crm configure primitive c{} ocf:pacemaker:Dummy meta target-role=Stopped",
];

const RESOURCES: usize = 100;
const RUNS: usize = 5;

/// `this` spares the release build. Without `all`, only one command of each kind is timed.
pub fn figures(root: &Path, this: Option<&str>, all: bool) -> Result<Vec<Figure>, String> {
    packages::install(&[&packages::REFERENCE[..], &["pcs", "crmsh"]].concat())?;
    let program: PathBuf = match this {
        Some(path) => std::fs::canonicalize(path).map_err(|error| format!("{path}: {error}"))?,
        None => test_support::program::binary(root)?,
    };
    let lines = &COMMANDS[..if all { COMMANDS.len() } else { 3 }];
    let of =
        |stack: Stack| measure(stack, &program, lines).map_err(|error| format!("{}: {error}", stack.name()));
    let (own, reference) = (of(Stack::Systole)?, of(Stack::Reference)?);
    let row = |line: &str| format!("`{}`, {RESOURCES} resources (ms)", line.replace("{}", "1"));
    let pairs = lines.iter().zip(own).zip(reference);
    Ok(pairs.flat_map(|((line, own), reference)| Figure::pair(&row(line), own, reference)).collect())
}

/// Milliseconds of each command, on a cluster that is at rest.
fn measure(stack: Stack, program: &Path, lines: &[&str]) -> io::Result<Vec<f64>> {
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
    lines.iter().map(|line| Ok(median(&runs(line)?))).collect()
}
