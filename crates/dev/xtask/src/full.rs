//! The runs that take hours: the soak, the gate of a release, and `cargo xtask test --full`. Each is a list of checks, and omits
//! those whose pass is current.

use std::path::Path;

use test_support::program::{self, cargo, succeed};
use test_support::report::Report;

use crate::dist::{Arch, portable};
use crate::passes::Passes;
use crate::sources::Scope;
use crate::{console, queue, release, searches, system, test, unit};

/// Parts of the names of system tests that are steps of their own: they need an idle machine or a large disk, or only measure.
const BESIDE_THE_GATE: [&str; 11] = [
    "vms::",
    "-vms",
    "-outage",
    "downtime",
    "setup-time",
    "::figures",
    "database::large",
    "database::catch-up",
    "lab::idle",
    "lab::hundred",
    "lab::thousand",
];

/// The long runs of the random test. They run beside each other, and need the machine.
const LONG_RANDOM: &str = "random::seed";

/// The other system tests of the soak: they build an older release, or the portable packages.
const SLOW_BUILDS: [&str; 5] = [
    "machines::changeover-debian11",
    "machines::postgresql-restarts",
    "machines::postgresql-upgrade",
    "machines::upgrade",
    "machines::upgrade-busy",
];

/// The tests on VMs that a release must pass, because only they can show these lost writes.
const LOST_WRITES: [&str; 10] = [
    "vms::disk-exit",
    "vms::disk-mariadb-replicated",
    "vms::disk-mariadb-shared",
    "vms::disk-nfs",
    "vms::disk-power",
    "vms::disk-replicated",
    "vms::disk-shared",
    "vms::disk-shared-faults",
    "vms::disk-stalemate",
    "vms::drbd-fencing",
];

/// The site test, except its row in CI.
const SITES: &str = "acceptance::site-";

/// A check that is neither a search nor a system test.
pub struct Part<'a> {
    name: String,
    scope: Scope,
    run: Box<dyn Fn(&mut Report) + Sync + 'a>,
}

pub fn part<'a>(name: impl Into<String>, scope: Scope, run: impl Fn(&mut Report) + Sync + 'a) -> Part<'a> {
    Part { name: name.into(), scope, run: Box::new(run) }
}

/// What a search or a system test exercises.
pub fn scope_of(check: &str) -> Scope {
    match check {
        _ if searches::ALL.contains(&check) => Scope::Search,
        _ if check.starts_with(LONG_RANDOM) || SLOW_BUILDS.contains(&check) => Scope::SoakTest,
        _ if LOST_WRITES.contains(&check) || check.starts_with(SITES) => Scope::SoakTest,
        system::ENGINES => Scope::Code,
        _ => Scope::SystemTest,
    }
}

fn is_in_soak(check: &str) -> bool {
    matches!(scope_of(check), Scope::Search | Scope::SoakTest)
}

fn is_beside_the_gate(check: &str) -> bool {
    BESIDE_THE_GATE.iter().any(|it| check.contains(it))
}

/// Searches and system tests. The twin stories count as one.
fn checks(root: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<String>, String> {
    let tests = system::list(root, "")?.into_iter().filter(|test| !test.starts_with(system::TWIN));
    let others = searches::ALL.into_iter().chain([system::ENGINES, system::TWIN]).map(str::to_owned);
    Ok(tests.chain(others).filter(|check| is_wanted(check)).collect())
}

/// `cargo xtask test --full`.
pub fn everything(root: &Path) -> Result<Report, String> {
    let mut parts = common_parts(root);
    for arch in Arch::ALL {
        let name = format!("portable {}", arch.name);
        parts.push(part(name.clone(), Scope::Everything, move |report| {
            test_portable(root, arch, &name, report)
        }));
    }
    run(root, checks(root, |_| true)?, &parts)
}

/// `cargo xtask soak`.
pub fn soak(root: &Path) -> Result<Report, String> {
    let checks = checks(root, is_in_soak)?;
    let parts = Vec::from_iter(grades(root, &checks).into_iter().chain([long_tests(root)]));
    run(root, checks, &parts)
}

/// Fails unless the searches and the system tests of the soak have passed on these sources.
pub fn require_soak(root: &Path) -> Result<(), String> {
    let mut checks = checks(root, is_in_soak)?;
    let passes = passes(root, &checks, &[])?;
    checks.retain(|check| passes.current(check).is_none());
    match checks.is_empty() {
        true => Ok(()),
        false => {
            Err(format!("run 'cargo xtask soak' first; these have no current pass: {}", checks.join(", ")))
        }
    }
}

/// The gate of a release, after [`require_soak`].
pub fn gate(root: &Path) -> Result<Report, String> {
    let mut parts = gate_parts(root);
    parts.extend(grades(root, &checks(root, is_in_soak)?));
    run(root, checks(root, |check| !is_in_soak(check) && !is_beside_the_gate(check))?, &parts)
}

/// Grades the records of the long random runs among `checks`. A change to the code that reports on a cluster voids these
/// passes, but not those of the runs. A new version voids neither, so a gate on another machine does not need the records.
fn grades<'a>(root: &'a Path, checks: &[String]) -> Vec<Part<'a>> {
    let grade = |test: String| {
        let record = program::target(root).join(test.replace("::", "/")).join("record.json");
        part(format!("grades of {test}"), Scope::SystemTest, move |report| {
            report.record(&test, succeed(cargo(root, &["xtask", "random", "--grade"]).arg(&record)));
        })
    };
    checks.iter().filter(|it| it.starts_with(LONG_RANDOM)).cloned().map(grade).collect()
}

/// Those that only a release has come first, because they are the likeliest to fail.
fn gate_parts(root: &Path) -> Vec<Part<'_>> {
    program::build_for_tests();
    release::parts(root).into_iter().chain(common_parts(root)).collect()
}

fn common_parts(root: &Path) -> Vec<Part<'_>> {
    // the searches and the system tests include these two
    let steps = test::STEPS.into_iter().filter(|step| !["seeds", "live"].contains(step));
    let mut parts = Vec::from_iter(steps.map(|step| {
        let scope = if step == "console" { Scope::Code } else { Scope::Everything };
        part(step, scope, move |report| report.add(test::steps(root, &[step])))
    }));
    parts.push(long_tests(root));
    parts.push(part("packages", Scope::Everything, |report| match crate::tools::is_installed("dpkg-deb") {
        true => report.record("packages", succeed(&mut cargo(root, &["xtask", "dist"]))),
        false => report.skip("packages", "needs dpkg-deb"),
    }));
    parts.push(part("console journeys", Scope::Code, |report| match console::ready() {
        Ok(()) => report.record("console journeys", succeed(&mut cargo(root, &["xtask", "console"]))),
        Err(why) => report.skip("console journeys", why),
    }));
    parts
}

fn long_tests(root: &Path) -> Part<'_> {
    part("long tests", Scope::Code, |report| report.add(unit::with_all_cases(root)))
}

fn test_portable(root: &Path, arch: Arch, name: &str, report: &mut Report) {
    let installed =
        if test_support::is_root() { test_support::packages::install_only(&["qemu-user"]) } else { Ok(()) };
    if let Err(why) = installed.and_then(|()| portable::ready(arch)) {
        return report.skip(name, why);
    }
    let folder = program::target(root).join("portable/dist").join(arch.name);
    let packed = succeed(cargo(root, &["xtask", "dist", "--portable", arch.name, "--out"]).arg(folder));
    report.record(name, packed.and_then(|()| portable::Toolchain::install(root, arch)?.test()));
}

/// `cargo xtask soak NAME...`: only these system tests, or one of the groups that the help describes.
pub fn named(root: &Path, names: &[&str]) -> Result<Report, String> {
    let selected = match names {
        ["checks"] => return run(root, Vec::new(), &gate_parts(root)),
        ["tests"] => return run(root, Vec::new(), &[long_tests(root)]),
        ["searches"] => searches::ALL.map(str::to_owned).to_vec(),
        ["live"] => checks(root, |it| scope_of(it) != Scope::Search && !it.starts_with("lab::"))?,
        ["vms"] => checks(root, |test| BESIDE_THE_GATE[..2].iter().any(|it| test.contains(it)))?,
        _ => {
            let all = system::list(root, "")?;
            names.iter().map(|name| system::find(&all, name)).collect::<Result<_, _>>()?
        }
    };
    let parts = grades(root, &selected);
    run(root, selected, &parts)
}

fn passes<'a>(
    root: &'a Path,
    checks: &[String],
    parts: &'a [Part<'a>],
) -> Result<Passes<impl Fn(&str) -> Result<u64, String> + use<'a>>, String> {
    let names = Vec::from_iter(checks.iter().chain(parts.iter().map(|it| &it.name)).cloned());
    println!("==== comparing the sources of {} checks with their earlier passes", names.len());
    Passes::new(program::target(root).join("full-tests.txt"), &names, move |name| {
        parts.iter().find(|it| it.name == name).map_or(scope_of(name), |it| it.scope).fingerprint(root, name)
    })
}

/// The searches, the long random runs, the tests that need the machine, and those that share it.
fn stages(checks: Vec<String>) -> [Vec<String>; 4] {
    let mut stages = <[Vec<String>; 4]>::default();
    for check in checks {
        let stage = match check.as_str() {
            it if scope_of(it) == Scope::Search => 0,
            it if it.starts_with(LONG_RANDOM) => 1,
            it if it == system::TWIN || is_beside_the_gate(it) => 2,
            _ => 3,
        };
        stages[stage].push(check);
    }
    stages
}

/// The searches use the processor time that the lanes of tests leave over. The parts come last, because the fix of a test
/// voids their passes.
fn run(root: &Path, checks: Vec<String>, parts: &[Part]) -> Result<Report, String> {
    let passes = passes(root, &checks, parts)?;
    let needs_hosts = checks.iter().any(|it| scope_of(it) != Scope::Search && passes.current(it).is_none());
    let build = needs_hosts.then(|| system::Build::new(root, "release")).transpose()?;
    let one = |check: String| {
        passes.run(&check, || match &build {
            Some(build) if scope_of(&check) != Scope::Search => build.test(&check),
            _ => searches::run(root, &check),
        })
    };
    let [searches, random, alone, shared] = stages(checks);
    let jobs = system::jobs(shared, |test| passes.seconds(test));
    let mut report = queue::together(&[&|| queue::run(searches::lanes(), searches.clone(), one), &|| {
        queue::run(system::LANES, jobs.clone(), |tests| queue::run(1, tests, one))
    }]);
    report.add(queue::run(2, random, one));
    report.add(queue::run(1, alone, one));
    for Part { name, run, .. } in parts {
        report.add(passes.run(name, || {
            let mut report = Report::default();
            run(&mut report);
            report
        }));
    }
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_that_need_the_machine_share_no_lane() {
        let expected = [
            &["seeds stories"][..],
            &["random::seed1-3x100"],
            &["vms::drbd", "lab::idle", "twin::"],
            &["lab::losses", "random::short"],
        ];
        assert_eq!(stages(expected.concat().into_iter().map(str::to_owned).collect()), expected);
    }

    #[test]
    fn the_grades_of_a_long_run_depend_on_the_grader_and_not_on_the_changelog() {
        let root = &test_support::workspace_root();
        let parts = grades(root, &["random::short", "random::seed1-2x50", "vms::drbd"].map(str::to_owned));
        let [Part { name, scope, .. }] = &parts[..] else { panic!("only a long run is graded again") };
        for (file, is_covered) in [
            ("crates/analysis/grader/src/lib.rs", true),
            ("crates/analysis/view/src/incidents/mod.rs", true),
            ("crates/dev/system-tests/src/random_test/record.rs", true),
            ("crates/dev/system-tests/random/known-faults.list", true),
            ("crates/dev/test-data/state/9.tar.xz", false),
            ("CHANGELOG.md", false),
        ] {
            assert_eq!(scope.covers(root, name, file), is_covered, "{file}");
        }
    }

    #[test]
    fn the_soak_names_tests_that_exist_and_leaves_the_last_upgrade_to_the_gate() {
        let folder = test_support::workspace_root().join("crates/dev/system-tests");
        for test in SLOW_BUILDS.into_iter().chain(LOST_WRITES) {
            assert!(folder.join(test.replace("::", "/") + ".txt").exists(), "{test}");
        }
        assert!(!is_in_soak("machines::upgrade-rolling"));
    }
}
