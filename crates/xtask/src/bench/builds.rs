//! `bench builds`: this build beside another one, on the inputs of `bench scheduler` and `bench tools`.

use std::path::Path;
use std::process::Command;

use super::generate::{Cluster, Shape};
use super::tools::{CALLS, one};

/// Each input is repeated for about so many milliseconds, and at least so often.
const TIME: f64 = 800.0;
const RUNS: usize = 3;

/// Prints the shortest times: other work on the machine only adds to them.
pub fn run(root: &Path, other: &str) -> Result<bool, String> {
    let programs = [crate::program::binary(root)?, other.into()];
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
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
        let (mut shortest, mut runs) = ([f64::MAX; 2], 0);
        while runs < RUNS || shortest[0] * (runs as f64) < TIME / 2.0 {
            for (program, time) in programs.iter().zip(&mut shortest) {
                *time = time.min(one(Command::new(program).arg(tool).args(words), &path)?);
            }
            runs += 1;
        }
        let memory =
            |program: &Path| Some(super::run(program, &[tool], &path, folder.path(), 60).ok()??.memory);
        let memory =
            (tool == "crm_simulate").then(|| Some(memory(&programs[0])? / memory(&programs[1])?)).flatten();
        let ([this, other], memory) = (shortest, memory.map(|it| format!("{it:.2}")).unwrap_or_default());
        println!("| {tool} | {} | {this:.1} | {other:.1} | {:.2} | {memory} |", cluster.name(), this / other);
    }
    Ok(true)
}
