//! Runs the tests that start hosts: the crate `system-tests`, and the Corosync tests of `messaging`.

use std::path::Path;
use std::process::Stdio;

use test_support::report::Report;
use test_support::{LIVE, packages, program};

use crate::libtest;
use crate::unit::{Build, cargo_test};

/// The test programs with such tests.
pub const PROGRAMS: [&str; 2] = ["system", "engines"];

/// Test programs with their filters. The lanes run side by side, since they mostly wait; the last takes whatever is left.
const LANES: [&[(&str, &[&str])]; 3] = [
    &[("system", &["[ci] lab::"]), ("engines", &["on_corosync::"])],
    &[("system", &["[ci] machines::"])],
    &[("system", &["[ci] ", "--skip", "[ci] lab::", "--skip", "[ci] machines::", "--skip", TWIN])],
];

/// The twin stories run afterwards, because so many clusters at once would disturb the lab's short timeouts.
const TWIN: &str = "[ci] twin::";

/// Stories mostly wait.
pub const STORIES_AT_ONCE: &str = "--test-threads=8";

/// The step `live`: the tests marked `[ci]`, or the one that `LIVE_ONLY` names.
pub fn test(root: &Path, report: &mut Report) {
    if let Some(name) = std::env::var("LIVE_ONLY").ok().filter(|name| !name.is_empty()) {
        return match list(root, "").and_then(|all| find(&all, &name)) {
            Ok(name) => report.add(one(root, &name, "tested")),
            Err(why) => report.fail(why, 1),
        };
    }
    std::thread::scope(|scope| {
        let start = |lane: &'static [(&str, &[&str])]| {
            scope.spawn(move || {
                lane.iter().map(|(tests, filter)| run(root, tests, filter, "tested")).collect::<Vec<_>>()
            })
        };
        for lane in LANES.map(start) {
            match lane.join() {
                Ok(parts) => parts.into_iter().for_each(|part| report.add(part)),
                Err(_) => report.fail("live: a lane of tests broke off", 1),
            }
        }
    });
    report.add(run(root, "system", &[TWIN, STORIES_AT_ONCE], "tested"));
}

/// Runs one system test on the program of this profile.
pub fn one(root: &Path, name: &str, profile: &str) -> Report {
    run(root, "system", &["--exact", name], profile)
}

fn run(root: &Path, tests: &str, filter: &[&str], profile: &str) -> Report {
    let mut command = cargo_test(root, Build::Tested, &["--test", tests, "--"]);
    command.args(filter).env(LIVE, "1");
    // otherwise the tests report themselves as ignored, and need no program
    if packages::ready(&[]).is_ok() {
        match program::built_with(root, profile) {
            Ok(binary) => command.env("SYSTOLE_TEST_BINARY", binary),
            Err(why) => return Report { failed: 1, failures: vec![why], ..Report::default() },
        };
    }
    libtest::run(command)
}

/// The names of the system tests that match a filter.
pub fn list(root: &Path, filter: &str) -> Result<Vec<String>, String> {
    let mut command = cargo_test(root, Build::Tested, &["--test", "system", "--", "--list", filter]);
    let output = command.stderr(Stdio::inherit()).output().map_err(|error| format!("cargo: {error}"))?;
    let name = |line: &str| Some(line.strip_suffix(": test")?.rsplit(' ').next()?.to_owned());
    let names: Vec<String> = String::from_utf8_lossy(&output.stdout).lines().filter_map(name).collect();
    if names.is_empty() { Err(format!("cannot list the system tests: {}", output.status)) } else { Ok(names) }
}

/// The full name of a test that is given with or without its group.
pub fn find(all: &[String], name: &str) -> Result<String, String> {
    let found = all.iter().find(|test| *test == name || test.ends_with(&format!("::{name}")));
    found.cloned().ok_or_else(|| format!("no system test {name:?}; there are: {}", all.join(", ")))
}
