//! `cargo xtask random`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use system_tests::random_test::{self, Manager, Run, SIZES};
use test_support::{program, report, workspace_root};

/// Plays seeded random steps on a packaged cluster, and grades them (root)
///
/// A finding that is not in random/known-faults.list is an error. See docs/internals/random-test.md.
#[derive(Parser)]
#[command(bin_name = "cargo xtask random", args_override_self = true)]
struct Options {
    /// Play this script, such as the one that a failed run has left
    file: Option<PathBuf>,
    /// Grade the record.json of a run again, with today's incidents
    #[arg(long, value_name = "FILE")]
    grade: Option<PathBuf>,
    /// The size of the cluster: 2, 3 or 5
    #[arg(long, default_value_t = 3, value_parser = size)]
    nodes: usize,
    /// How many steps; each takes about a minute
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=10_000))]
    steps: u16,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run Debian's Pacemaker, and grade Systole's read-only commands beside it
    #[arg(long)]
    pacemaker: bool,
    /// Use this systole instead of building one
    #[arg(long, value_parser = |text: &str| std::path::absolute(text))]
    program: Option<PathBuf>,
    /// The folder for the files (target/random/NAME, or beside the record)
    #[arg(long)]
    output: Option<PathBuf>,
    /// Only print the script
    #[arg(long)]
    print: bool,
}

fn size(text: &str) -> Result<usize, &'static str> {
    text.parse().ok().filter(|it| SIZES.contains(it)).ok_or("expected 2, 3 or 5")
}

fn main() -> ExitCode {
    system_tests::run_as_helper().unwrap_or_else(|| report::exit(run(&Options::parse())))
}

/// True if the run has passed.
fn run(options: &Options) -> Result<bool, String> {
    let binary = || options.program.clone().map_or_else(|| program::binary(&workspace_root()), Ok);
    let output = options.output.as_deref();
    if let Some(file) = &options.grade {
        let graded = random_test::grade(file, &binary()?, output);
        return graded.map(passes).map_err(|error| format!("{}: {error}", file.display()));
    }
    let manager = if options.pacemaker { Manager::Pacemaker } else { Manager::Systole };
    let run = match &options.file {
        Some(file) => Run::of_file(manager, file).map_err(|error| error.to_string())?,
        None => Run::of_seed(manager, options.seed, options.nodes, options.steps.into()),
    };
    if options.print {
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
