//! `cargo test`, which needs no hosts, and the tests that it ignores because they need root or take long.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use test_data::sample::ALL_CASES;
use test_support::program::{cargo, succeed};
use test_support::report::Report;
use test_support::{LIVE, NOT_LIVE, packages};

use crate::{libtest, searches, system};

/// The test programs that the quick check leaves out. Any other is part of it.
const SLOW: &[&str] = &[
    // they start daemons and wait
    "daemon/nodes",
    "messaging/engines",
    "system-tests/system",
    "systole/cluster",
    "systole/saved_state",
    "systole/validation",
    // they try hundreds of inputs or faults
    "fuzz/replay",
    "interlock/model",
    "language/round_trip",
    "simulator/clusters",
    "systole/statements",
    "systole/pcs_conformance",
    "systole/pcs_options",
    "view/conformance",
];

/// It always selects all crates: another selection has other features, and would be built again.
const TEST: [&str; 3] = ["test", "--workspace", "--no-fail-fast"];

/// How the reasons begin with which `cargo test` ignores the tests that this module runs.
const NEEDS_ROOT: &str = "needs root";
const TAKES_LONG: &str = "takes long";

/// Takes the skips with this reason out of the report, and gives their names.
fn take_skips(report: &mut Report, reason: &str) -> Vec<String> {
    report.skipped.extract_if(.., |(_, why)| why.starts_with(reason)).map(|(test, _)| test).collect()
}

/// Runs the tests that were ignored with this reason.
fn run_ignored(root: &Path, report: &mut Report, reason: &str, options: &[&str]) {
    for test in take_skips(report, reason) {
        let ((program, name), mut command) = (libtest::split(&test), cargo_test(root, options));
        command.args(["--test", program, "--", "--include-ignored", "--exact", name]).env(ALL_CASES, "1");
        report.add(libtest::run(command));
    }
}

/// `cargo xtask prepare`: installs the programs and users without which `cargo test` skips tests, or checks less.
pub fn prepare() -> Result<(), String> {
    if !test_support::is_root() {
        return Err("only root can install the packages of the tests".to_owned());
    }
    packages::install(&["dbus-daemon", "git", "python3"])
}

/// The step `unit`: `cargo test` and the tests that need root. `log`: the output of a `cargo test` that has already run.
pub fn test(root: &Path, log: Option<&Path>) -> Report {
    // a test that lacks a package is reported as skipped
    let is_prepared = prepare().is_ok();
    let mut report = log.map_or_else(|| run(root, &[]), libtest::read_log);
    forget_system_tests(&mut report);
    if is_prepared {
        run_ignored(root, &mut report, NEEDS_ROOT, &[]);
    }
    let long = take_skips(&mut report, TAKES_LONG).len();
    report.notes.push(format!("{long} long tests are left to 'cargo xtask soak'"));
    report
}

/// For the soak: `cargo test` without samples, and the tests that take long, except those among the searches.
pub fn with_all_cases(root: &Path) -> Report {
    const CHECKED: &[&str] = &["--profile=checked"];
    let _ = prepare();
    let mut command = cargo_test(root, CHECKED);
    command.env(ALL_CASES, "1");
    let mut report = libtest::run(command);
    forget_system_tests(&mut report);
    // the step `unit` runs these
    take_skips(&mut report, NEEDS_ROOT);
    report.skipped.retain(|(test, _)| !searches::ALL.contains(&&*format!("test {}", libtest::split(test).0)));
    run_ignored(root, &mut report, TAKES_LONG, CHECKED);
    report
}

/// The step `live` runs them, or reports them.
fn forget_system_tests(report: &mut Report) {
    report
        .skipped
        .retain(|(test, why)| why != NOT_LIVE || !system::PROGRAMS.contains(&libtest::split(test).0));
}

/// The tests of `cargo xtask check`. Installs nothing.
pub fn quick(root: &Path) -> Report {
    let programs = test_programs(root);
    let quick = programs.iter().filter(|program| !SLOW.contains(&program.as_str()));
    let named = quick.filter_map(|program| Some(["--test", program.split_once('/')?.1])).flatten();
    let targets: Vec<&str> = ["--lib", "--bins", "--example", "seeds"].into_iter().chain(named).collect();
    let mut report = run(root, &targets);
    if test_support::is_root() {
        run_ignored(root, &mut report, NEEDS_ROOT, &[]);
    }
    report.notes.push(format!("left to 'cargo test': {}", SLOW.join(", ")));
    report
}

fn run(root: &Path, targets: &[&str]) -> Report {
    let mut report = Report::default();
    // a separate build has the terminal, for its progress bar
    if let Err(why) = succeed(cargo_test(root, targets).arg("--no-run")) {
        report.fail(why, 1);
        return report;
    }
    report.add(libtest::run(cargo_test(root, targets)));
    report
}

pub fn cargo_test(root: &Path, arguments: &[&str]) -> Command {
    let mut command = cargo(root, &TEST);
    command.args(arguments).env_remove(LIVE);
    command
}

/// `CRATE/NAME` for each `tests/NAME.rs` and `tests/NAME/main.rs`, which is where cargo looks.
fn test_programs(root: &Path) -> BTreeSet<String> {
    let entries = |folder| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let stem = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let mut found = BTreeSet::new();
    for package in crate::layers::crates(root) {
        for path in entries(package.join("tests")) {
            if path.extension().is_some_and(|extension| extension == "rs") || path.join("main.rs").exists() {
                found.insert(format!("{}/{}", stem(&package), stem(&path)));
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quick_check_knows_every_test_program() {
        let root = test_support::workspace_root();
        let programs = test_programs(&root);
        assert!(SLOW.iter().all(|slow| programs.contains(*slow)), "{programs:?}");
        let metadata =
            cargo(&root, &["metadata", "--no-deps", "--format-version=1"]).output().unwrap().stdout;
        assert_eq!(String::from_utf8_lossy(&metadata).matches(r#""kind":["test"]"#).count(), programs.len());
    }
}
