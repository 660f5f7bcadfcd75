//! `cargo xtask test --full`: all steps, and what is too slow for CI. It takes hours, so it runs in parts, and remembers
//! those that have passed: a system test or a search with this program and script, and any other part on exactly these sources.

use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::Write as _;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Instant;

use test_support::program::{self, cargo, succeed};
use test_support::report::Report;

use crate::dist::{Arch, portable};
use crate::{console, release, soak, system, test};

/// Environment variables that change what a test checks.
const SELECTORS: [&str; 12] = [
    test_support::BUILT_PACKAGES,
    "LIVE_ONLY",
    "ONLY",
    "SEED",
    "CHANGES",
    "REMOTES",
    "MANUAL_AGENTS",
    "JOURNEYS",
    "UPDATE",
    "REFERENCE",
    "SYSTOLE_RERECORD",
    "RUSTFLAGS",
];

/// Arguments of the simulator's runner, beyond those of every test run. The known faults list each failing run by its seed.
const SEARCHES: [&str; 4] = ["wide 1001 2000", "routine 1 300", "bugs 1 15", "stories"];

/// The name of a search's part is this and its arguments.
const SEARCH: &str = "seeds ";

/// The long parts that read neither the documents nor the system tests, by the beginning of their names.
const ONLY_CODE: [&str; 3] = ["seeds", "console", "the oldest Rust"];

pub struct Part<'a> {
    name: String,
    run: Box<dyn FnOnce(&mut Report) + 'a>,
}

pub fn part<'a>(name: impl Into<String>, run: impl FnOnce(&mut Report) + 'a) -> Part<'a> {
    Part { name: name.into(), run: Box::new(run) }
}

/// Parts of the names of system tests that are steps of their own: they need an idle machine, or only measure.
const BESIDE_THE_GATE: [&str; 9] = [
    "vms::",
    "-vms",
    "-outage",
    "-downtime",
    "setup-time",
    "remote::figures",
    "lab::idle",
    "lab::hundred",
    "lab::thousand",
];

/// The long runs of the random test. They are part of the gate, and need the machine.
const LONG_RANDOM: &str = "random::seed";

pub fn run(root: &Path) -> Result<Report, String> {
    let mut parts = common_parts(root, &test::STEPS);
    for arch in Arch::ALL {
        let name = format!("portable {}", arch.name);
        parts.push(part(name.clone(), move |report| test_portable(root, arch, &name, report)));
    }
    with_system_tests(root, parts, &SEARCHES, system_tests(root, |_| true)?)
}

/// The gate of a release.
pub fn gate(root: &Path) -> Result<Report, String> {
    let tests = system_tests(root, |name| !BESIDE_THE_GATE.iter().any(|it| name.contains(it)))?;
    with_system_tests(root, gate_parts(root), &SEARCHES, tests)
}

/// Those that only a release has come first, because they are the likeliest to fail.
fn gate_parts(root: &Path) -> Vec<Part<'_>> {
    program::build_for_tests();
    let mut parts = Vec::from(release::parts(root));
    // the system tests of the step `live` run separately, on the packages
    parts.extend(common_parts(root, &test::STEPS[..test::STEPS.len() - 1]));
    parts.push(part("Corosync", |report| report.add(system::engines(root))));
    parts
}

fn common_parts<'a>(root: &'a Path, steps: &[&'static str]) -> Vec<Part<'a>> {
    let mut parts = Vec::from_iter(
        steps.iter().map(|&step| part(step, move |report| report.add(test::steps(root, &[step])))),
    );
    parts.push(part("packages", |report| match crate::tools::is_installed("dpkg-deb") {
        true => report.record("packages", succeed(&mut cargo(root, &["xtask", "dist"]))),
        false => report.skip("packages", "needs dpkg-deb"),
    }));
    parts.push(part("console journeys", |report| match console::ready() {
        Ok(()) => report.record("console journeys", succeed(&mut cargo(root, &["xtask", "console"]))),
        Err(why) => report.skip("console journeys", why),
    }));
    parts
}

/// The twin stories count as one, which comes last.
fn system_tests(root: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<String>, String> {
    let tests =
        system::list(root, "")?.into_iter().filter(|test| !test.starts_with(system::TWIN) && is_wanted(test));
    Ok(tests.chain([system::TWIN.to_owned()]).collect())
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

/// `cargo xtask soak NAME...`: only these system tests. `live` stands for all but the lab's, and `vms` for those on virtual machines.
/// `searches` runs the simulator's searches instead, and `checks` the rest of the gate.
pub fn named(root: &Path, names: &[&str]) -> Result<Report, String> {
    let all = system::list(root, "")?;
    let tests = match names {
        ["searches"] => return with_system_tests(root, Vec::new(), &SEARCHES, Vec::new()),
        ["checks"] => return with_system_tests(root, gate_parts(root), &[], Vec::new()),
        ["live"] => system_tests(root, |test| !test.starts_with("lab::"))?,
        ["vms"] => {
            all.into_iter().filter(|test| BESIDE_THE_GATE[..2].iter().any(|it| test.contains(it))).collect()
        }
        _ => names.iter().map(|name| system::find(&all, name)).collect::<Result<_, _>>()?,
    };
    with_system_tests(root, Vec::new(), &[], tests)
}

/// The searches use the processor time that the lanes of tests leave over. The parts come last, because the fix of a test
/// makes their passes void.
fn with_system_tests(
    root: &Path,
    parts: Vec<Part>,
    searches: &[&'static str],
    tests: Vec<String>,
) -> Result<Report, String> {
    let file = &program::target(root).join("full-tests.txt");
    let run = |parts: Vec<Part>| resume(file, |part| fingerprint(root, part), parts);
    let in_turn = |tests: Vec<String>| {
        let test =
            |name: String| part(name.clone(), move |report| report.add(system::one(root, &name, "release")));
        run(tests.into_iter().map(test).collect())
    };
    let search = |words: &'static str| {
        run(vec![part(format!("{SEARCH}{words}"), move |report| soak::record(root, words, report))])
    };
    // no test starts beside a compiler
    program::built_with(root, "release")?;
    if !searches.is_empty() {
        program::example(root, "seeds")?;
    }
    let ((lanes, alone), mut report) = (lanes(tests), Report::default());
    std::thread::scope(|scope| {
        let searches = Vec::from_iter(searches.iter().map(|&words| scope.spawn(move || search(words))));
        for lane in lanes.map(|lane| scope.spawn(|| in_turn(lane))).into_iter().chain(searches) {
            report.add(lane.join().map_err(|_| "a lane of tests was aborted")??);
        }
        Ok::<_, String>(())
    })?;
    report.add(in_turn(alone)?);
    report.add(run(parts)?);
    Ok(report)
}

/// Most tests mostly wait, so four run at once. The lab's have short timeouts, and keep to one lane. The rest needs the machine.
fn lanes(tests: Vec<String>) -> ([Vec<String>; 4], Vec<String>) {
    let (mut lanes, mut alone, mut dealt) = (<[Vec<String>; 4]>::default(), Vec::new(), 0);
    for test in tests {
        if test == system::TWIN
            || test.starts_with(LONG_RANDOM)
            || BESIDE_THE_GATE.iter().any(|it| test.contains(it))
        {
            alone.push(test);
        } else if test.starts_with("lab::") {
            lanes[0].push(test);
        } else {
            lanes[1 + dealt % 3].push(test);
            dealt += 1;
        }
    }
    (lanes, alone)
}

/// Runs the parts that `file` does not list under their fingerprint, and adds those that pass without a skip. Runs at
/// the same time share the file.
fn resume(
    file: &Path,
    fingerprint: impl Fn(&str) -> Result<u64, String>,
    parts: Vec<Part>,
) -> Result<Report, String> {
    let failed = |error: std::io::Error| format!("{}: {error}", file.display());
    let (mut total, mut earlier, count, begun) = (Report::default(), 0, parts.len(), Instant::now());
    for (number, Part { name, run }) in (1..).zip(parts) {
        let sources = fingerprint(&name)?;
        let key = format!("{sources:016x} {name}: ");
        let passed = |line: &str| line.strip_prefix(&key)?.strip_suffix(" passed")?.parse().ok();
        if let Some(passed) = fs::read_to_string(file).unwrap_or_default().lines().find_map(passed) {
            println!("==== [{number}/{count}] {name}: passed earlier");
            total.pass(passed);
            earlier += passed;
            continue;
        }
        println!(
            "==== [{number}/{count}] {name} (so far {} min, {} failed)",
            begun.elapsed().as_secs() / 60,
            total.failed
        );
        let mut report = Report::default();
        run(&mut report);
        let (is_done, passed) = (!report.has_failed() && report.skipped.is_empty(), report.passed);
        total.add(report);
        if fingerprint(&name)? != sources {
            total.fail(format!("the sources changed during {name}; start the run again"), 1);
            break;
        }
        if is_done {
            let mut list = fs::File::options().create(true).append(true).open(file).map_err(failed)?;
            list.write_all(format!("{key}{passed} passed\n").as_bytes()).map_err(failed)?;
        }
    }
    if earlier > 0 {
        total
            .notes
            .push(format!("{earlier} passed in an earlier run; delete {} to repeat them", file.display()));
    }
    Ok(total)
}

fn is_beside_the_code(file: &str) -> bool {
    file.ends_with(".md") || file.starts_with("crates/dev/system-tests/")
}

/// A hash of the files that git does not ignore, the compiler, a given program and the [`SELECTORS`]. For a system test or a
/// search, the program takes the place of its sources.
fn fingerprint(root: &Path, part: &str) -> Result<u64, String> {
    let output = |name: &str, arguments: &[&str]| {
        let output = program::in_workspace(root, name).args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let listed = output("git", &["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        .filter(|list| !list.is_empty());
    let listed = listed.ok_or("'git ls-files' lists no sources: this run needs a git checkout")?;
    let (program, counts): (_, &dyn Fn(&&str) -> bool) = if part.contains("::") {
        (Some(program::built_with(root, "release")?), &|name| system::depends_on(root, part, name))
    } else if part.starts_with(SEARCH) {
        let input = if part.ends_with("stories") { "stories/" } else { "known-faults.txt" };
        let input = format!("crates/analysis/simulator/tests/{input}");
        (Some(program::example(root, "seeds")?), &move |name| name.starts_with(&input))
    } else {
        let is_only_code = ONLY_CODE.iter().any(|it| part.starts_with(it));
        (program::given(), &move |name| !(is_only_code && is_beside_the_code(name)))
    };
    let names = listed.split_terminator('\0').filter(counts);
    let mut files: Vec<_> = names.map(|name| root.join(name)).chain(program).collect();
    files.sort();
    let mut hasher = DefaultHasher::new();
    for file in files {
        if let (Ok(content), Ok(metadata)) = (fs::read(&file), file.metadata()) {
            let content = system::relevant_content(part, &file, content);
            (file, content, metadata.mode()).hash(&mut hasher);
        }
    }
    (output("rustc", &["--version"]), SELECTORS.map(std::env::var_os)).hash(&mut hasher);
    Ok(hasher.finish())
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell, RefCell};

    use super::*;

    #[test]
    fn only_a_complete_pass_on_the_same_sources_is_kept() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let sources = &Cell::new(1);
        let run = |names: &[&'static str]| {
            let ran = &RefCell::new(Vec::new());
            let parts = names.iter().map(|&name| {
                part(name, move |report| {
                    ran.borrow_mut().push(name);
                    report.pass(2);
                    match name {
                        "fails" => report.fail(name, 1),
                        "skips" => report.skip(name, "needs root"),
                        "edits" => sources.set(sources.get() + 1),
                        _ => {}
                    }
                })
            });
            let report = resume(file.path(), |_| Ok(sources.get()), parts.collect()).unwrap();
            (ran.take(), report.passed, report.failed)
        };
        let three = ["passes", "fails", "skips"];
        assert_eq!(run(&three), (three.to_vec(), 6, 1));
        assert_eq!(run(&three), (vec!["fails", "skips"], 6, 1));
        for _ in 0..2 {
            sources.set(1);
            assert_eq!(run(&["edits", "later"]), (vec!["edits"], 2, 1));
        }
        assert_eq!(run(&["passes"]), (vec!["passes"], 2, 0));
        // a pass on other sources does not erase it
        sources.set(1);
        assert_eq!(run(&["passes"]), (vec![], 2, 0));
    }

    #[test]
    fn tests_that_need_the_machine_share_no_lane() {
        let tests = [
            "lab::losses",
            "live::pcs",
            "vms::drbd",
            "lab::links",
            "remote::node",
            "lab::idle",
            "random::seed1-3x100",
            "twin::",
        ];
        let (lanes, alone) = lanes(tests.map(str::to_owned).to_vec());
        assert_eq!(lanes, [&["lab::losses", "lab::links"][..], &["live::pcs"], &["remote::node"], &[]]);
        assert_eq!(alone, ["vms::drbd", "lab::idle", "random::seed1-3x100", "twin::"]);
    }

    #[test]
    fn a_pass_in_a_concurrent_run_counts() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let other =
            |_: &mut Report| _ = resume(file.path(), |_| Ok(1), vec![part("b", |it| it.pass(1))]).unwrap();
        let report =
            resume(file.path(), |_| Ok(1), vec![part("a", other), part("b", |it| it.fail("ran twice", 1))])
                .unwrap();
        assert_eq!((report.passed, report.failed), (1, 0));
    }

    #[test]
    fn the_gate_excuses_no_failure_by_its_kind() {
        let all = SEARCHES.iter().chain(soak::TEST.iter().copied().flatten());
        assert_eq!(all.filter(|search| search.contains("--known")).collect::<Vec<_>>(), [&""; 0]);
    }

    test_data::needs_program!(
        "git",
        #[test]
        fn the_fingerprint_follows_uncommitted_files_but_not_ignored_ones() {
            let folder = tempfile::tempdir().unwrap();
            let after = |script| {
                succeed(program::in_workspace(folder.path(), "sh").args(["-ec", script])).unwrap();
                fingerprint(folder.path(), "unit").unwrap()
            };
            let first = after("git init -q; echo built >.gitignore; echo 1 >source");
            assert_eq!(after("touch built; git add source"), first);
            assert_ne!(after("echo 2 >source"), first);
            assert_ne!(after("echo 1 >source; touch new"), first);
            let seeds = || fingerprint(folder.path(), "seeds").unwrap();
            let (unit_before, seeds_before) = (after("true"), seeds());
            assert_ne!(after("touch README.md"), unit_before);
            assert_eq!(seeds(), seeds_before);
            after("echo 3 >source");
            assert_ne!(seeds(), seeds_before);
        }
    );
}
