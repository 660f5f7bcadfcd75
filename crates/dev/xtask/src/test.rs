//! `cargo xtask test`: formatting, lints, tidy checks, unit and scenario tests, the demo, live tests.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Instant;

use test_support::program::{self, cargo, succeed};
use test_support::report::{self, Report};

use crate::{full, lint, queue, searches, system, tidy, timeline, unit};

/// The steps, as `--only` names them.
pub const STEPS: [&str; 9] = ["tidy", "fmt", "lint", "clippy", "unit", "seeds", "demo", "console", "live"];

pub struct Options {
    ci: bool,
    full: bool,
    only: Option<String>,
    /// The output of a `cargo test` that is not to be repeated.
    after: Option<PathBuf>,
}

impl Options {
    pub fn parse(words: &[&str]) -> Result<Options, String> {
        let mut options = Options { ci: false, full: false, only: None, after: None };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            match *word {
                "--ci" => options.ci = true,
                "--full" => options.full = true,
                "--after" => options.after = Some(words.next().ok_or("--after needs a file")?.into()),
                "--only" => {
                    let step = words.next().ok_or("--only needs a step")?;
                    if !STEPS.contains(step) {
                        return Err(format!("no step {step:?}; there are: {}", STEPS.join(", ")));
                    }
                    options.only = Some((*step).to_owned());
                }
                other => return Err(format!("unknown option {other:?} of test")),
            }
        }
        if options.full && options.only.is_some() {
            return Err(
                "--full runs all steps; for single system tests use 'cargo xtask soak NAME...'".to_owned()
            );
        }
        if options.after.is_some() && (options.full || options.only.is_some()) {
            return Err("--after cannot be combined with --full or --only".to_owned());
        }
        Ok(options)
    }
}

pub fn run(root: &Path, options: &Options) -> ExitCode {
    program::build_for_tests();
    let report = match &options.only {
        Some(step) => Ok(steps(root, &[step])),
        None if options.full => full::everything(root),
        None => Ok(everything(root, options.after.as_deref())),
    };
    report::exit(report.map(|report| report.close(options.ci)))
}

/// `cargo xtask check`. Clippy takes the processor time that the tests' build leaves over.
pub fn check(root: &Path) -> ExitCode {
    let mut report = steps(root, &["tidy", "fmt"]);
    report.add(queue::together(&[&|| steps(root, &["lint", "clippy"]), &|| steps(root, &["quick tests"])]));
    report::exit(Ok(report.close(false)))
}

/// `cargo xtask warm-up`: work whose results the steps reuse. They repeat and report whatever fails here.
pub fn warm_up(root: &Path) -> Result<(), String> {
    system::make_images().and(searches::runner(root)).and(succeed(&mut clippy(root)))
}

/// No processor stays idle: clippy and the searches run while other tests wait.
fn everything(root: &Path, log: Option<&Path>) -> Report {
    timeline::begin();
    let mut report = steps(root, &["tidy", "fmt"]);
    let tests = || {
        println!("== unit");
        let mut report = unit::test(root, log);
        timeline::note("end of unit");
        report.add(steps(root, &["lint", "demo", "console", "live"]));
        report
    };
    report.add(queue::together(&[&tests, &|| steps(root, &["clippy"]), &|| steps(root, &["seeds"])]));
    if let Ok(slow) = system::list(root, "[full]") {
        report.notes.push(format!("{} more system tests run only with --full", slow.len()));
    }
    report
}

pub fn steps(root: &Path, steps: &[&str]) -> Report {
    let mut report = Report::default();
    for step in steps {
        let begun = Instant::now();
        println!("== {step}");
        match *step {
            "tidy" => tidy::check(root, &mut report),
            "fmt" => report.record(
                "formatting (fix it with cargo fmt)",
                succeed(&mut cargo(root, &["fmt", "--all", "--check"])),
            ),
            "clippy" => report.record("clippy", succeed(&mut clippy(root))),
            "quick tests" => report.add(unit::quick(root)),
            "unit" => report.add(unit::test(root, None)),
            "lint" => lint::check(root, &mut report),
            "seeds" => report.add(searches::test(root)),
            "demo" => report.record("demo", demo(root)),
            "console" => crate::console::test(root, &mut report),
            "live" => match system::test(root) {
                Ok(live) => report.add(live),
                Err(why) => report.fail(format!("live: {why}"), 1),
            },
            _ => unreachable!("STEPS lists only these"),
        }
        println!("== {step}: {:.0} s", begun.elapsed().as_secs_f64());
        timeline::note(&format!("end of {step}"));
    }
    report
}

/// With a folder of its own, so that tests beside it wait for no lock.
fn clippy(root: &Path) -> Command {
    let words = "clippy --workspace --all-targets --target-dir target/clippy -- -D warnings";
    program::background_cargo(root, &Vec::from_iter(words.split(' ')))
}

/// The unattended demo, as a new user would run it.
fn demo(root: &Path) -> Result<(), String> {
    succeed(Command::new(program::binary(root)?).args(["demo", "--script"]).current_dir(root))
}
