//! Runs the tests that start hosts: the crate `system-tests`, and the Corosync tests of `messaging`.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tempfile::TempDir;
use test_support::report::Report;
use test_support::trees::{self, Kind};
use test_support::{BUILT_PACKAGES, LIVE, packages, program};

use crate::unit::cargo_test;
use crate::{dist, libtest, queue};

/// The test programs with such tests.
pub const PROGRAMS: [&str; 2] = ["system", "engines"];

/// So many tests run at once, since they mostly wait.
pub const LANES: usize = 4;

/// The Corosync tests of `messaging`, which count as one system test.
pub const ENGINES: &str = "on_corosync::";

/// The twin stories. They run side by side, since they mostly wait, but not beside the lab with its short timeouts.
pub const TWIN: &str = "twin::";
const STORIES_AT_ONCE: &str = "--test-threads=8";

/// Makes the container images of the step `live` in advance. A test makes any that it still lacks.
pub fn make_images() -> Result<(), String> {
    packages::ready(&[])?;
    [Kind::Fresh, Kind::Database("postgresql"), Kind::Services]
        .into_iter()
        .try_for_each(|kind| trees::tree(kind).map(drop).map_err(|error| format!("image {kind:?}: {error}")))
}

/// The step `live`: the tests marked `[ci]`, or the one that `LIVE_ONLY` names.
pub fn test(root: &Path) -> Result<Report, String> {
    let build = Build::new(root, "dev")?;
    if let Some(name) = std::env::var("LIVE_ONLY").ok().filter(|name| !name.is_empty()) {
        return Ok(build.test(&find(&list(root, "")?, &name)?));
    }
    let tests = list(root, "[ci] ")?.into_iter().filter(|test| !test.starts_with(TWIN));
    let jobs = jobs([ENGINES.to_owned()].into_iter().chain(tests).collect(), |_| None);
    let mut report = queue::run(LANES, jobs, |tests| queue::run(1, tests, |test| build.test(&test)));
    report.add(build.test(&format!("[ci] {TWIN}")));
    Ok(report)
}

/// The queue of the lanes, longest first. The lab's tests have short timeouts, so they are one job, and run in turn.
pub fn jobs(tests: Vec<String>, seconds: impl Fn(&str) -> Option<u64>) -> Vec<Vec<String>> {
    let (lab, mut others): (Vec<_>, Vec<_>) = tests.into_iter().partition(|test| test.starts_with("lab::"));
    others.sort_by_key(|test| Reverse(seconds(test).unwrap_or(if is_on_packages(test) { 300 } else { 60 })));
    [lab].into_iter().chain(others.into_iter().map(|test| vec![test])).collect()
}

/// Whether a test boots hosts, and installs the packages on them.
pub fn is_on_packages(test: &str) -> bool {
    ["acceptance::", "database::", "disks::", "machines::", "random::", "services::", "vms::"]
        .iter()
        .any(|group| test.starts_with(group))
}

/// The program and its packages, built once for many tests.
pub struct Build<'a> {
    root: &'a Path,
    /// None if hosts cannot be started: the tests then report themselves as ignored.
    built: Option<(PathBuf, TempDir)>,
}

impl<'a> Build<'a> {
    pub fn new(root: &'a Path, profile: &str) -> Result<Build<'a>, String> {
        if packages::ready(&[]).is_err() {
            return Ok(Build { root, built: None });
        }
        let folder = tempfile::tempdir().map_err(|error| format!("a folder for the packages: {error}"))?;
        let binary = program::built_with(root, profile)?;
        dist::build(root, &binary, folder.path(), false)?;
        Ok(Build { root, built: Some((binary, folder)) })
    }

    /// Runs one system test, the twin stories, or [`ENGINES`].
    pub fn test(&self, name: &str) -> Report {
        let mut command = cargo_test(self.root, &["--test"]);
        match name {
            ENGINES => command.args(["engines", "--", name]),
            _ if name.ends_with(TWIN) => command.args(["system", "--", name, STORIES_AT_ONCE]),
            _ => command.args(["system", "--", name, "--exact"]),
        };
        command.env(LIVE, "1");
        if let Some((binary, packages)) = &self.built {
            command.env("SYSTOLE_TEST_BINARY", binary).env(BUILT_PACKAGES, packages.path());
        }
        let mut report = libtest::run(command);
        report.times.iter_mut().for_each(|(_, it)| name.clone_into(it));
        report
    }
}

/// The names of the system tests that match a filter.
pub fn list(root: &Path, filter: &str) -> Result<Vec<String>, String> {
    let mut command = cargo_test(root, &["--test", "system", "--", "--list", filter]);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lab_keeps_to_one_lane_and_the_longest_tests_begin() {
        let tests = ["lab::a", "live::short", "machines::new", "lab::b", "live::long"].map(str::to_owned);
        let seconds =
            |test: &str| test.starts_with("live").then_some(if test == "live::long" { 900 } else { 1 });
        let expected = [&["lab::a", "lab::b"][..], &["live::long"], &["machines::new"], &["live::short"]];
        assert_eq!(jobs(tests.to_vec(), seconds), expected);
    }
}
