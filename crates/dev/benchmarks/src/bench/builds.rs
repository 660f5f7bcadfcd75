//! `bench builds`: this build beside another one, on the inputs of `bench scheduler` and `bench tools`.

use std::path::{Path, PathBuf};
use std::process::Command;

use system_tests::figures::{compare, median};

use super::generate::{Cluster, Shape};
use super::tools::{CALLS, one};

/// Each input is repeated for about so many milliseconds, and at least so often.
const TIME: f64 = 5000.0;
const RUNS: usize = 11;

/// Memory is the median of so many runs: where the program is loaded changes it by up to a MiB.
const READINGS: usize = 7;

/// Prints a row for each input.
pub fn run(root: &Path, other: &str) -> Result<bool, String> {
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let programs = copies([&test_support::program::binary(root)?, Path::new(other)], folder.path())?;
    stay_on_this_core().map_err(|error| error.to_string())?;
    let path = folder.path().join("cib.xml");
    let plans =
        super::clusters().into_iter().map(|cluster| (cluster, ("crm_simulate", &["-L", "-R", "-Q"][..])));
    let settled = |count| Cluster { shape: Shape::Primitives, nodes: 3, remotes: 0, count, steady: true };
    let calls = [100, 1000].into_iter().flat_map(|count| CALLS.map(|call| (settled(count), call)));
    println!(
        "| call | cluster | this ms | other ms | ratio | ratio of memory |\n| --- | --- | ---: | ---: | ---: | ---: |"
    );
    for (cluster, (tool, words)) in plans.chain(calls) {
        std::fs::write(&path, cluster.document()).map_err(|error| error.to_string())?;
        let mut pairs: Vec<[f64; 2]> = Vec::new();
        while pairs.len() < RUNS || pairs.iter().flatten().sum::<f64>() < TIME {
            let (mut pair, first) = ([0.0; 2], pairs.len() % 2);
            for side in [first, 1 - first] {
                pair[side] = one(Command::new(&programs[side]).arg(tool).args(words), &path)?;
            }
            pairs.push(pair);
        }
        let (this, other, ratio) = compare(&pairs);
        let reading = |program| Some(super::run(program, &[tool], &path, folder.path(), 60).ok()??.memory);
        let memory =
            |program| Some(median(&(0..READINGS).map(|_| reading(program)).collect::<Option<Vec<_>>>()?));
        let memory =
            (tool == "crm_simulate").then(|| Some(memory(&programs[0])? / memory(&programs[1])?)).flatten();
        let memory = memory.map(|it| format!("{it:.2}")).unwrap_or_default();
        println!("| {tool} | {} | {this:.1} | {other:.1} | {ratio:.2} | {memory} |", cluster.name());
    }
    Ok(true)
}

/// Fresh copies of two programs. How a file came into the page cache changes the time of a start by up to a fifth.
fn copies(programs: [&Path; 2], folder: &Path) -> Result<[PathBuf; 2], String> {
    let copies = ["this", "that"].map(|side| folder.join(side).join("systole"));
    for (program, copy) in programs.into_iter().zip(&copies) {
        let copied = std::fs::create_dir(copy.with_file_name("")).and_then(|()| std::fs::copy(program, copy));
        copied.map_err(|error| format!("{}: {error}", program.display()))?;
    }
    Ok(copies)
}

/// Children inherit it. They would take turns on the cores as the builds do, and cores of a virtual machine differ in speed.
fn stay_on_this_core() -> rustix::io::Result<()> {
    let mut cores = rustix::thread::CpuSet::new();
    cores.set(rustix::thread::sched_getcpu());
    rustix::thread::sched_setaffinity(None, &cores)
}
