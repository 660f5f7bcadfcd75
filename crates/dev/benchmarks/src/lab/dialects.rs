//! `bench dialects`: commands of `pcs` and `crm` on a live cluster, beside Debian's pcs and crmsh on Pacemaker.

use std::io;
use std::path::{Path, PathBuf};

use system_tests::cluster::SYSTOLE;
use system_tests::corosync::Settings;
use system_tests::figures::median;
use system_tests::lab::steps::{replace, settle, timed, wait_running};
use system_tests::lab::{self, INSTALLED, dummy};

use crate::page::figure::Figure;
use crate::sides::Sides;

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
pub fn figures(root: &Path, this: Option<PathBuf>, all: bool) -> Result<Vec<Figure>, String> {
    let program = Sides { this, baseline: None, reference: true }.prepare(root)?;
    let lines = &COMMANDS[..if all { COMMANDS.len() } else { 3 }];
    let of = |peer| measure(peer, &program, lines).map_err(|error| format!("{peer}: {error}"));
    let (own, reference) = (of(SYSTOLE)?, of(INSTALLED)?);
    let row = |line: &str| format!("`{}`, {RESOURCES} resources (ms)", line.replace("{}", "1"));
    let pairs = lines.iter().zip(own).zip(reference);
    Ok(pairs.flat_map(|((line, own), reference)| Figure::pair(&row(line), own, reference)).collect())
}

/// Milliseconds of each command, on a cluster that is at rest.
fn measure(peer: &str, program: &Path, lines: &[&str]) -> io::Result<Vec<f64>> {
    let cluster = lab::start(program, peer, 2, &Settings::new(&[]))?;
    let resources: String = (0..RESOURCES).map(|number| dummy(&format!("r{number}"), "1h")).collect();
    replace(&cluster, "resources", &resources)?;
    wait_running(&cluster, RESOURCES)?;
    settle(&cluster)?;
    let once = |line: &str, run: usize| {
        let typed = line.replace("{}", &run.to_string());
        let taken = timed(&cluster, "node1", &typed)?.elapsed();
        if typed != line {
            settle(&cluster)?;
        }
        Ok(taken.as_secs_f64() * 1000.0)
    };
    let runs = |line: &&str| (1..=RUNS).map(|run| once(line, run)).collect::<io::Result<Vec<f64>>>();
    lines.iter().map(|line| Ok(median(&runs(line)?))).collect()
}
