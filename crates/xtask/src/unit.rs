//! The tests that `cargo test` runs without hosts: unit, golden, scenario and conformance tests, and daemons as local processes.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use test_support::program::{TESTED_PACKAGES, UNOPTIMISED_PACKAGES, cargo, succeed};
use test_support::report::Report;
use test_support::{LIVE, NOT_LIVE, packages};

use crate::{libtest, system};

/// The test programs that the quick check leaves out. Any other is part of it.
const SLOW: &[&str] = &[
    // they start daemons and wait
    "daemon/nodes",
    "messaging/engines",
    "system-tests/system",
    "systole/cluster",
    "systole/saved_state",
    // they try hundreds of inputs or faults
    "fuzz/replay",
    "interlock/model",
    "language/round_trip",
    "simulator/clusters",
    "systole/pcs_conformance",
    "systole/pcs_options",
    "view/conformance",
];

/// Which crates' tests are built, and in which profile.
#[derive(Clone, Copy)]
pub enum Build {
    /// All, in the demo's profile: the quickest to build again after a change.
    Quick,
    /// Most, together with the program that the system tests run.
    Tested,
    /// The rest, in the demo's profile.
    Unoptimised,
}

/// The step `unit`.
pub fn all(root: &Path) -> Report {
    let _ = provide_dbus_daemon();
    let mut report = run(root, Build::Tested, &[]);
    // the step `live` runs these, or reports them
    report
        .skipped
        .retain(|(test, why)| why != NOT_LIVE || !system::PROGRAMS.contains(&libtest::split(test).0));
    if report.skipped.iter().any(needs_root) && packages::ready(&[]).is_ok() {
        run_root_tests(root, Build::Tested, &mut report);
    }
    report.add(run(root, Build::Unoptimised, &[]));
    report
}

/// The tests of `cargo xtask check`. Installs nothing.
pub fn quick(root: &Path) -> Report {
    let programs = test_programs(root);
    let quick = programs.iter().filter(|program| !SLOW.contains(&program.as_str()));
    let named = quick.filter_map(|program| Some(["--test", program.split_once('/')?.1])).flatten();
    let mut report =
        run(root, Build::Quick, &["--lib", "--bins"].into_iter().chain(named).collect::<Vec<_>>());
    if test_support::is_root() {
        run_root_tests(root, Build::Quick, &mut report);
    }
    report.notes.push(format!("left to 'cargo xtask test': doctests, {}", SLOW.join(", ")));
    report
}

/// Some unit tests start a private bus. Root gets the program installed.
pub fn provide_dbus_daemon() -> Result<(), String> {
    if has_dbus_daemon() || !test_support::is_root() {
        Ok(())
    } else {
        packages::install_only(&["dbus-daemon"])
    }
}

fn has_dbus_daemon() -> bool {
    Command::new("dbus-daemon").arg("--version").output().is_ok()
}

fn run(root: &Path, build: Build, targets: &[&str]) -> Report {
    let mut report = Report::default();
    // a separate build has the terminal, for its progress bar
    if let Err(why) = succeed(cargo_test(root, build, targets).arg("--no-run")) {
        report.fail(why, 1);
        return report;
    }
    report.add(libtest::run(cargo_test(root, build, targets)));
    report
}

fn needs_root((_, why): &(String, String)) -> bool {
    why.starts_with("needs root")
}

/// Runs the tests that were ignored with a reason that starts with "needs root".
fn run_root_tests(root: &Path, build: Build, report: &mut Report) {
    for (test, _) in report.skipped.extract_if(.., |skip| needs_root(skip)).collect::<Vec<_>>() {
        let (program, name) = libtest::split(&test);
        report.add(libtest::run(cargo_test(
            root,
            build,
            &["--test", program, "--", "--include-ignored", "--exact", name],
        )));
    }
}

pub fn cargo_test(root: &Path, build: Build, arguments: &[&str]) -> Command {
    let mut command = cargo(root, &["test", "--no-fail-fast"]);
    match build {
        Build::Quick => command.arg("--workspace"),
        Build::Tested => command.arg("--profile=tested").args(TESTED_PACKAGES),
        Build::Unoptimised => command.args(UNOPTIMISED_PACKAGES),
    };
    command.args(arguments).env_remove(LIVE);
    command
}

/// `CRATE/NAME` for each `tests/NAME.rs` and `tests/NAME/main.rs`, which is where cargo looks.
fn test_programs(root: &Path) -> BTreeSet<String> {
    let entries = |folder| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let stem = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let mut found = BTreeSet::new();
    for package in entries(root.join("crates")) {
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
