//! Runs the project's tests, tools and packaging in the right order. Run as `cargo xtask COMMAND`.

mod circles;
mod console;
mod dist;
mod full;
mod layers;
mod libtest;
mod lint;
mod new_seeds;
mod parts;
mod passes;
mod queue;
mod release;
mod rules;
mod searches;
mod sources;
mod system;
mod test;
mod tidy;
mod timeline;
mod tools;
mod unit;

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};

use test_support::{program, report, workspace_root};

const HELP: &str = "\
cargo xtask COMMAND

  check                       the quick check: tidy, format, lint, and unit, golden and scenario tests
  test [--ci] [--only STEP]   run everything that must pass; --ci: a skip is a failure
                              steps: tidy, fmt, lint, clippy, unit, seeds, demo, console, live
  test [--ci] --after LOG     the same without repeating 'cargo test', whose output is in LOG (see .ci/run)
  prepare                     install the Debian packages without which tests are skipped (root)
  warm-up                     make the container images, the searches and clippy's results in advance, beside 'cargo test' (root)
  test --full [--ci]          also what is too slow for CI: release build, packages, all system tests and
                              console journeys, more seeds; resumes while the sources are unchanged
  release                     make the release that Cargo.toml names: samples, changelog, gate, packages, tag (root)
  bench all [TABLE...]        measure the release build, and write the tables of BENCHMARKS.md (root, an idle machine):
                              web, postgresql, manager, scale
  bench scheduler [--runs N] [--only TEXT] [--limit SECONDS]
                              one scheduler run of generated clusters, side by side with the reference
  bench incidents             a report with 4,000 scheduler inputs, beside the reference's crm_simulate on each
  compare [--seed N] [--count N] [FILE...]
                              the scheduler's decisions beside Pacemaker's; 'compare --help' says more
  fuzz TARGET [--seconds N] [--seed N] [--cuts]
                              mutated inputs for the parsers and the scheduler; 'fuzz --help' says more
  soak                        all that is too long for CI and the gate, then new seeds for 10 minutes (root); resumes
  soak searches               only the searches and the model check: run them after a change to the core
  soak tests                  only the tests of 'cargo test' with all their cases, and those that take long
  soak [--minutes N] [--seeds N] [--first SEED]
                              only new seeds, going on where the last ones stopped;
                              a failure that the known faults do not list by its seed is an error
  soak NAME...                these system tests of 'test --full' (root); 'live' is all but the lab's, 'vms' those on VMs
  soak checks                 the parts of the release gate that are neither system tests nor searches (root)
  random [--nodes N] [--steps N] [--seed N] [--pacemaker] [FILE]
                              random faults on a packaged cluster, with its behaviour and its statements graded
                              against what really happened (root); 'random --help' says more
  lab [--reference] [--baseline PROGRAM] [--only SCENARIO] [--runs N]
                              timed scenarios on hosts made on this machine (root), in turn with the reference
                              stack or another build; 'lab --help' lists them, and describes 'lab series'
  bench scale [--nodes N] [--resources N] [--rejoins N] [--reference] [--baseline PROGRAM]
                              CPU time and memory of a large cluster on Corosync (root)
  bench endurance [--rejoins N] [--resources N]
                              the daemons' memory over many rejoins, and resources created and deleted
  bench dialects [--this PROGRAM]
                              pcs and crm on a live cluster, beside Debian's on Pacemaker (root)
  bench tools [--runs N]      crm_mon, cibadmin, crm_attribute, crm_resource, side by side with the reference
  bench builds PROGRAM        scheduler and tools, in turn with another build of systole
  golden [--reference]        the recorded cases of the tools; --reference: record them anew from the
                              reference's tools on this machine, and this program's where they differ
  dist [--out DIR]            packages of this build (target/dist): .deb with dpkg-deb, .rpm with rpmbuild
       [--portable ARCH [--profile NAME]]
                              for glibc 2.28 on x86_64 or aarch64 (needs micromamba); --profile dev: a quick trial
  pack PROGRAM DIR [--rpm]    packages of a program that is already built
  assets                      build the web console's pages into the program (needs npm)
  console [PATTERN]           all journeys through the web console in a browser, or those that match
  bench console               the web console on a live cluster; NODES and RESOURCES set its size
  tidy                        only the checks of the architecture's invariants
  help                        this text

Examples:
  cargo xtask check           before every commit
  cargo xtask test            before every push
  cargo xtask test --only tidy
  cargo xtask compare --seed 1 --count 500 --minimise
";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()).unwrap_or_else(|message| {
        eprintln!("xtask: {message}\n\n{HELP}");
        ExitCode::from(2)
    })
}

/// The error is a mistake in the command line.
fn run(words: &[&str]) -> Result<ExitCode, String> {
    let root = &workspace_root();
    let done = |outcome: Result<(), String>| report::exit(outcome.map(|()| true));
    Ok(match words {
        // these have their own help
        ["fuzz", options @ ..] => {
            replace_with(program::cargo(root, &["run", "--release", "-p", "fuzz", "--"]).args(options))
        }
        ["compare", options @ ..] => tool(root, "compare", options),
        ["random", options @ ..] => tool(root, "system-tests", options),
        ["lab", ..] => tool(root, "benchmarks", words),
        [] | ["help" | "--help" | "-h", ..] | [_, "--help" | "-h"] => {
            print!("{HELP}");
            ExitCode::SUCCESS
        }
        ["check"] => test::check(root),
        ["test", options @ ..] => test::run(root, &test::Options::parse(options)?),
        ["prepare"] => done(unit::prepare()),
        ["warm-up"] => done(test::warm_up(root)),
        ["release"] => report::exit(release::run(root)),
        ["tidy"] => test::run(root, &test::Options::parse(&["--only", "tidy"])?),
        ["golden"] => replace_with(&mut golden(root)),
        ["golden", "--reference"] => replace_with(golden(root).env("REFERENCE", "1").env("UPDATE", "1")),
        ["soak", first, ..] if !first.starts_with('-') => {
            report::exit(full::named(root, &words[1..]).map(|report| report.close(true)))
        }
        ["soak"] => match full::soak(root).map(|report| report.close(true)) {
            Ok(true) => new_seeds::run(root, &new_seeds::Options::parse(&[])?),
            failed => report::exit(failed),
        },
        ["soak", options @ ..] => new_seeds::run(root, &new_seeds::Options::parse(options)?),
        ["assets"] => done(console::build(root)),
        ["console"] => done(console::journeys(root, ".")),
        ["console", pattern] => done(console::journeys(root, pattern)),
        ["bench", "console"] => done(console::bench(root)),
        ["bench", _, ..] => tool(root, "benchmarks", words),
        ["dist", options @ ..] => done(dist::run(root, &dist::Options::parse(options)?)),
        ["pack", binary, folder, rpm @ ..] if matches!(rpm, [] | ["--rpm"]) => {
            done(dist::build(root, Path::new(binary), Path::new(folder), !rpm.is_empty()))
        }
        _ => return Err(format!("no command {:?}", words.join(" "))),
    })
}

fn golden(root: &Path) -> Command {
    program::cargo(root, &["test", "--workspace", "--test", "golden"])
}

/// Runs a tool crate in the current folder, where the paths in its arguments start.
fn tool(root: &Path, package: &str, arguments: &[&str]) -> ExitCode {
    replace_with(program::cargo(root, &["run", "-p", package, "--"]).args(arguments).current_dir("."))
}

/// Returns only if cargo cannot be started.
fn replace_with(cargo: &mut Command) -> ExitCode {
    report::exit(Err(format!("cargo: {}", cargo.exec())))
}
