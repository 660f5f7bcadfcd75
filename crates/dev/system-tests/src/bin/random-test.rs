//! `cargo xtask random`.

use std::path::Path;
use std::process::ExitCode;

use system_tests::random_test::{self, Manager, Run, SIZES};
use test_support::{program, report, workspace_root};

const HELP: &str = "\
cargo xtask random [OPTION...]           play seeded random steps on a packaged cluster, and grade them (root)
cargo xtask random [--pacemaker] FILE    play a script, such as the one that a failed run has left
cargo xtask random --grade FILE          grade the record.json of a run again, with today's incidents

  --nodes 2|3|5   the size of the cluster (3)
  --steps N       how many steps (100); each takes about a minute
  --seed N        which steps (1)
  --pacemaker     run Debian's Pacemaker, and grade Systole's read-only commands beside it
  --program FILE  use this systole instead of building one
  --output DIR    where the files go (target/random/NAME, or beside the record)
  --print         only print the script

A finding that is not in random/known-faults.list is an error. See docs/internals/random-test.md.";

const MOST_STEPS: usize = 10_000;

fn main() -> ExitCode {
    system_tests::run_as_helper().unwrap_or_else(|| {
        let arguments = Vec::from_iter(std::env::args().skip(1));
        report::exit(run(&Vec::from_iter(arguments.iter().map(String::as_str))))
    })
}

/// True if the run has passed.
fn run(words: &[&str]) -> Result<bool, String> {
    let (mut manager, mut nodes, mut steps, mut seed) = (Manager::Systole, 3, 100, 1);
    let (mut file, mut only_prints, mut words) = (None, false, words.iter().copied());
    let (mut record, mut binary, mut output) = (None, None, None);
    while let Some(word) = words.next() {
        let mut value = || words.next().ok_or(format!("{word} needs a value"));
        match word {
            "--help" | "-h" => {
                println!("{HELP}");
                return Ok(true);
            }
            "--grade" => record = Some(value()?),
            "--program" => binary = Some(std::path::absolute(value()?).map_err(|error| error.to_string())?),
            "--output" => output = Some(Path::new(value()?)),
            "--pacemaker" => manager = Manager::Pacemaker,
            "--print" => only_prints = true,
            "--nodes" => {
                nodes = value()?.parse().ok().filter(|it| SIZES.contains(it)).ok_or("--nodes is 2, 3 or 5")?
            }
            "--steps" => {
                let count = value()?.parse().ok().filter(|it| (1..=MOST_STEPS).contains(it));
                steps = count.ok_or(format!("--steps is a number from 1 to {MOST_STEPS}"))?;
            }
            "--seed" => seed = value()?.parse().map_err(|_| "--seed is a number")?,
            _ if word.starts_with('-') || file.is_some() => {
                return Err(format!("unexpected '{word}'\n\n{HELP}"));
            }
            _ => file = Some(Path::new(word)),
        }
    }
    let binary = || binary.map_or_else(|| program::binary(&workspace_root()), Ok);
    if let Some(file) = record {
        return random_test::grade(Path::new(file), &binary()?, output)
            .map(passes)
            .map_err(|error| format!("{file}: {error}"));
    }
    let run =
        file.map_or_else(|| Ok(Run::of_seed(manager, seed, nodes, steps)), |it| Run::of_file(manager, it));
    let run = run.map_err(|error| error.to_string())?;
    if only_prints {
        print!("{}", run.text());
        return Ok(true);
    }
    test_support::packages::ready(&[])?;
    run.play(&binary()?, output).map(passes).map_err(|error| error.to_string())
}

fn passes(differences: Vec<String>) -> bool {
    let gone = differences.iter().filter(|it| it.contains("no longer fails"));
    gone.for_each(|it| println!("{it}"));
    differences.is_empty()
}
