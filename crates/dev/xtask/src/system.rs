//! Runs the tests that start hosts: the crate `system-tests`, and the Corosync tests of `messaging`.

use std::path::Path;
use std::process::Stdio;

use tempfile::TempDir;
use test_support::report::Report;
use test_support::trees::{self, Kind};
use test_support::{BUILT_PACKAGES, LIVE, packages, program};

use crate::unit::cargo_test;
use crate::{dist, libtest};

/// The test programs with such tests.
pub const PROGRAMS: [&str; 2] = ["system", "engines"];

/// Test programs with their filters. The lanes run side by side, since they mostly wait; the last takes whatever is left.
const LANES: [&[(&str, &[&str])]; 3] = [
    &[("system", &["[ci] lab::"]), ("engines", &["on_corosync::"])],
    &[("system", &["[ci] hosts::"]), ("system", &["[ci] machines::"])],
    &[(
        "system",
        &["[ci] ", "--skip=[ci] lab::", "--skip=[ci] hosts::", "--skip=[ci] machines::", "--skip", TWIN],
    )],
];

/// The twin stories. They run side by side, since they mostly wait, but not beside the lab with its short timeouts.
pub const TWIN: &str = "twin::";
const STORIES_AT_ONCE: &str = "--test-threads=8";

const RANDOM_FAULTS: &str = "random/known-faults.list";

/// Makes the container images of the step `live` in advance. A test makes any that it still lacks.
pub fn make_images() -> Result<(), String> {
    packages::ready(&[])?;
    [Kind::Fresh, Kind::Database("postgresql"), Kind::Services]
        .into_iter()
        .try_for_each(|kind| trees::tree(kind).map(drop).map_err(|error| format!("image {kind:?}: {error}")))
}

/// The step `live`: the tests marked `[ci]`, or the one that `LIVE_ONLY` names.
pub fn test(root: &Path, report: &mut Report) {
    if let Some(name) = std::env::var("LIVE_ONLY").ok().filter(|name| !name.is_empty()) {
        return match list(root, "").and_then(|all| find(&all, &name)) {
            Ok(name) => report.add(one(root, &name, "dev")),
            Err(why) => report.fail(why, 1),
        };
    }
    let built = match packages::ready(&[]).is_ok().then(|| build_packages(root)).transpose() {
        Ok(built) => built,
        Err(why) => return report.fail(format!("live: {why}"), 1),
    };
    let built = built.as_ref().map(TempDir::path);
    std::thread::scope(|scope| {
        let start = |lane: &'static [(&str, &[&str])]| {
            scope.spawn(move || {
                lane.iter().map(|(tests, filter)| run(root, tests, filter, "dev", built)).collect::<Vec<_>>()
            })
        };
        for lane in LANES.map(start) {
            match lane.join() {
                Ok(parts) => parts.into_iter().for_each(|part| report.add(part)),
                Err(_) => report.fail("live: a lane of tests broke off", 1),
            }
        }
    });
    report.add(run(root, "system", &[&format!("[ci] {TWIN}"), STORIES_AT_ONCE], "dev", built));
}

fn build_packages(root: &Path) -> Result<TempDir, String> {
    let folder = tempfile::tempdir().map_err(|error| format!("a folder for the packages: {error}"))?;
    dist::build(root, &program::built_with(root, "dev")?, folder.path(), false)?;
    Ok(folder)
}

/// The Corosync tests of `messaging`.
pub fn engines(root: &Path) -> Report {
    run(root, "engines", &["on_corosync::"], "dev", None)
}

/// Runs one system test, or all of [`TWIN`], on the program of this profile.
pub fn one(root: &Path, name: &str, profile: &str) -> Report {
    run(root, "system", &[name, if name == TWIN { STORIES_AT_ONCE } else { "--exact" }], profile, None)
}

fn run(root: &Path, tests: &str, filter: &[&str], profile: &str, built_packages: Option<&Path>) -> Report {
    let mut command = cargo_test(root, &["--test", tests, "--"]);
    command.args(filter).env(LIVE, "1").envs(built_packages.map(|folder| (BUILT_PACKAGES, folder)));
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

/// Whether the result of a system test can depend on this file of the checkout, other than through the program.
pub fn depends_on(root: &Path, test: &str, file: &str) -> bool {
    const HARNESS: [&str; 7] = [
        "Cargo.lock",
        "crates/analysis/grader/",
        "crates/dev/system-tests/",
        "crates/dev/test-support/",
        "crates/system/messaging/",
        "crates/dev/xtask/src/dist/",
        "packaging/",
    ];
    /// Paths in `system-tests` that only some tests use, and how the names of those begin.
    const PRIVATE: [(&str, &str); 5] = [
        ("twin/", TWIN),
        ("src/twin/", TWIN),
        (RANDOM_FAULTS, "random::"),
        ("machines/first-outage/", "machines::first-outage"),
        ("machines/upgrade/", "machines::upgrade"),
    ];
    let inside = file.strip_prefix("crates/dev/system-tests/").unwrap_or_default();
    if PRIVATE.iter().any(|(path, users)| inside.starts_with(path) && !test.starts_with(users)) {
        return false;
    }
    // the name of a test may continue with its hosts and its peer
    let is_own = |script: &str| format!("{test}-").starts_with(&format!("{}-", script.replace('/', "::")));
    if let Some(script) = inside.strip_suffix(".txt").filter(|script| script.matches('/').count() == 1) {
        return is_own(script) || test == TWIN && script.starts_with("twin/");
    }
    let is_on_packages =
        ["machines::", "random::", "services::", "vms::"].iter().any(|group| test.starts_with(group));
    let types_pages = || {
        let script = root.join(format!("crates/dev/system-tests/{}.txt", test.replace("::", "/")));
        std::fs::read_to_string(script).is_ok_and(|text| text.contains("\npage "))
    };
    let is_document = file.starts_with("docs/")
        || file.starts_with("spec/")
        || !file.contains('/') && file.ends_with(".md");
    HARNESS.iter().any(|part| file.starts_with(part))
        || is_document && is_on_packages && (file.starts_with("docs/guides/") || types_pages())
}

/// What a test uses of a file: all of it, except the known faults of other random scripts.
pub fn relevant_content(test: &str, file: &Path, content: Vec<u8>) -> Vec<u8> {
    let Some(script) = test.strip_prefix("random::").filter(|_| file.ends_with(RANDOM_FAULTS)) else {
        return content;
    };
    let is_own = |line: &&str| line.trim_start().split([' ', ':']).next() == Some(script);
    String::from_utf8_lossy(&content).split_inclusive('\n').filter(is_own).collect::<String>().into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_test_depends_only_on_its_own_known_faults() {
        let list = b"# why\nshort 1: false-up\nshort-pacemaker 2: false-up\nshort: growth\n";
        let used = |test, file| relevant_content(test, Path::new(file), list.to_vec());
        assert_eq!(used("random::short", RANDOM_FAULTS), b"short 1: false-up\nshort: growth\n");
        assert_eq!(used("random::short", "random/short.steps"), list);
        assert_eq!(used("unit", RANDOM_FAULTS), list);
    }

    #[test]
    fn a_system_test_depends_on_the_harness_its_script_and_its_pages() {
        for (test, file, is_wanted) in [
            ("lab::losses", "crates/dev/system-tests/shell/cluster.sh", true),
            ("lab::losses", "crates/core/scheduler/src/lib.rs", false),
            ("lab::losses", "docs/guides/sbd.md", false),
            ("remote::node-2.1.5", "crates/dev/system-tests/remote/node.txt", true),
            ("remote::node", "crates/dev/system-tests/remote/guest.txt", false),
            ("twin::life", "crates/dev/system-tests/twin/lists/accepted.txt", true),
            ("lab::losses", "crates/dev/system-tests/twin/lists/accepted.txt", false),
            ("lab::losses", "crates/dev/system-tests/random/known-faults.list", false),
            ("random::short", "crates/dev/system-tests/random/known-faults.list", true),
            ("machines::upgrade-rolling", "crates/dev/system-tests/machines/upgrade/node.part", true),
            ("twin::", "crates/dev/system-tests/twin/life.txt", true),
            ("random::seed1-3x100", "crates/analysis/grader/src/lib.rs", true),
            ("random::seed1-3x100", "docs/guides/postgresql.md", true),
            ("machines::setup", "README.md", true),
            ("machines::galera", "README.md", false),
            ("machines::galera", "docs/guides/galera.md", true),
        ] {
            assert_eq!(depends_on(&test_support::workspace_root(), test, file), is_wanted, "{test}: {file}");
        }
    }
}
