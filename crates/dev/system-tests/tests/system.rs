//! All system tests. Those marked `[ci]` are part of `cargo xtask test`; `--full` adds those marked `[full]`.
//!
//! ```text
//! cargo test --workspace --test system -- --list
//! SYSTOLE_LIVE=1 cargo test --workspace --test system -- lab::fence
//! ```

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::LazyLock;

use system_tests::acceptance::{self, Group};
use system_tests::cluster::{Backend, SYSTOLE};
use system_tests::lab::{SCENARIOS, Scenario};
use system_tests::random_test::{self, Manager, Run};
use system_tests::script::{self, play};
use test_support::harness::{self, Completion, Trial};
use test_support::report::Report;
use test_support::{program, workspace_root};

/// Why tests cannot run, if they cannot.
type Readiness = LazyLock<Result<(), String>>;

static WANTED: Readiness = LazyLock::new(harness::wanted);
static READY: Readiness = LazyLock::new(harness::live);
static BINARY: LazyLock<Result<PathBuf, String>> = LazyLock::new(|| program::binary(&workspace_root()));

fn main() -> ExitCode {
    system_tests::run_as_helper().unwrap_or_else(|| {
        program::build_for_tests();
        harness::run_in_order(tests())
    })
}

fn tests() -> Vec<Trial> {
    let other = std::env::var_os("TWIN_STORIES").map(|folder| workspace_root().join(folder));
    let scripts = other.as_deref().map_or_else(script::all, system_tests::twin::stories_in);
    let scripts = scripts.unwrap_or_else(|error| panic!("{error}"));
    let of_script = |one: script::Test| {
        let ready = if one.backend == Backend::Processes { &WANTED } else { &READY };
        let run = if one.name.starts_with("twin::") { story } else { play::run };
        test(&one.name.clone(), one.is_in_ci, ready, move |binary, report| run(&one, binary, report))
    };
    let mut tests: Vec<Trial> = scripts.into_iter().map(of_script).collect();
    if other.is_some() {
        return tests;
    }
    let files = random_test::scripts().unwrap_or_else(|error| panic!("{error}"));
    let runs =
        files.iter().map(|it| Run::of_file(Manager::Systole, it).unwrap_or_else(|error| panic!("{error}")));
    tests.extend(runs.chain(random_test::long_runs()).map(random));
    tests.extend(acceptance::groups().unwrap_or_else(|error| panic!("{error}")).into_iter().map(accept));
    tests.extend(SCENARIOS.map(|scenario| {
        test(&format!("lab::{}", scenario.name), scenario.is_in_ci, &READY, move |binary, report| {
            lab(&scenario, binary, report)
        })
    }));
    tests
}

/// A test passes if it has run at least one step, and no step has failed or was skipped.
fn test(
    name: &str,
    is_in_ci: bool,
    ready: &'static Readiness,
    steps: impl FnOnce(&Path, &mut Report) + Send + 'static,
) -> Trial {
    let run = move || {
        if let Err(why) = &**ready {
            return Ok(Completion::ignored_with(why));
        }
        println!();
        let mut report = Report::default();
        steps(BINARY.as_ref()?, &mut report);
        match report.skipped.first() {
            _ if report.has_failed() => Err(report.failures.join("\n").into()),
            Some((_, why)) => Ok(Completion::ignored_with(why.replace('\n', " "))),
            None if report.passed == 0 => Err("it has no steps".into()),
            None => Ok(Completion::Completed),
        }
    };
    Trial::ignorable_test(name, run).with_kind(if is_in_ci { "ci" } else { "full" })
}

fn random(run: Run) -> Trial {
    let name = format!("random::{}", run.name());
    test(&name.clone(), run.name() == random_test::IN_CI, &READY, move |binary, report| {
        graded(&name, run.play(binary, None), report);
    })
}

fn accept(group: Group) -> Trial {
    let name = format!("acceptance::{}", group.name);
    test(&name.clone(), group.is_in_ci, &READY, move |binary, report| {
        graded(&name, group.play(binary), report)
    })
}

/// `outcome`: how the grader's findings differ from the known faults.
fn graded(name: &str, outcome: io::Result<Vec<String>>, report: &mut Report) {
    match outcome {
        Ok(differences) if differences.is_empty() => report.pass(1),
        Ok(differences) => report.fail(differences.join("\n"), 1),
        Err(error) if error.kind() == ErrorKind::Unsupported => report.skip(name, error.to_string()),
        Err(error) => report.fail(error.to_string(), 1),
    }
}

fn story(test: &script::Test, binary: &Path, report: &mut Report) {
    match system_tests::twin::run(test, binary) {
        Ok(notes) => {
            notes.iter().for_each(|note| println!("  {}: {note}", test.name));
            report.pass(1);
        }
        Err(error) if error.kind() == ErrorKind::Unsupported => report.skip(&test.name, error.to_string()),
        Err(error) => report.fail(error.to_string(), 1),
    }
}

fn lab(scenario: &Scenario, binary: &Path, report: &mut Report) {
    match scenario.play(&mut None, binary, SYSTOLE, 0) {
        Ok(figures) => {
            figures.iter().for_each(|(what, value)| println!("  {what}: {value:.2}"));
            report.pass(1);
        }
        Err(error) => report.fail(error.to_string(), 1),
    }
}
