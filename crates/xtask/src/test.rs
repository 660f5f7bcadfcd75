//! `cargo xtask test`: formatting, lints, tidy checks, unit and scenario tests, the demo, live tests.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

use crate::program::{self, cargo};
use crate::report::Report;
use crate::tidy;

/// The steps, as `--only` names them.
const STEPS: [&str; 9] = ["tidy", "fmt", "clippy", "unit", "state", "seeds", "demo", "console", "live"];

pub struct Options {
    ci: bool,
    only: Option<String>,
}

impl Options {
    pub fn parse(words: &[&str]) -> Result<Options, String> {
        let mut options = Options { ci: false, only: None };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            match *word {
                "--ci" => options.ci = true,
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
        Ok(options)
    }

    pub fn only(step: &str) -> Options {
        Options { ci: false, only: Some(step.to_owned()) }
    }
}

pub fn run(options: &Options) -> ExitCode {
    let root = &workspace_root();
    program::build_for_tests();
    let report = match &options.only {
        Some(step) => steps(root, &[step]),
        None => everything(root),
    };
    if report.close(options.ci) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// No processor stays idle: the program is built and packages are installed beside the unit tests, and clippy runs while
/// tests wait. What fails there is told by the step that needs it.
fn everything(root: &Path) -> Report {
    let mut report = steps(root, &["tidy", "fmt"]);
    // before the other packages, whose installation holds apt's lock
    let _ = provide_dbus_daemon();
    std::thread::scope(|scope| {
        let packages = scope.spawn(|| crate::live::ready(&["chromium"]).is_ok());
        let lints = scope.spawn(|| {
            let _ = program::seeds(root);
            steps(root, &["clippy"])
        });
        report.add(steps(root, &["unit"]));
        let _ = packages.join();
        report.add(steps(root, &["state", "demo", "console", "live", "seeds"]));
        lints.join().map(|lints| report.add(lints)).unwrap_or_else(|_| report.fail("clippy broke off", 1));
    });
    report
}

fn steps(root: &Path, steps: &[&str]) -> Report {
    let mut report = Report::default();
    for step in steps {
        let begun = Instant::now();
        println!("== {step}");
        match *step {
            "tidy" => tidy::check(root, &mut report),
            "fmt" => command_step(
                &mut report,
                "formatting (cargo fmt mends it)",
                cargo(root, &["fmt", "--all", "--check"]),
            ),
            "clippy" => command_step(&mut report, "clippy", clippy(root)),
            "unit" => unit_tests(root, &mut report),
            "state" => saved_states(root, &mut report),
            "seeds" => crate::soak::test(root, &mut report),
            "demo" => demo(root, &mut report),
            "console" => crate::console::test(root, &mut report),
            "live" => crate::live::run(root, &mut report),
            _ => unreachable!("STEPS lists only these"),
        }
        println!("== {step}: {:.0} s", begun.elapsed().as_secs_f64());
    }
    report
}

/// With the lowest priority and a folder of its own, so that tests beside it keep their times and wait for no lock.
fn clippy(root: &Path) -> Command {
    let words = "clippy --workspace --all-targets --test saved_state --quiet --target-dir target/clippy -- -D warnings";
    let cargo = cargo(root, &words.split(' ').collect::<Vec<_>>());
    let mut command = Command::new("nice");
    command
        .args(["-n", "19"])
        .arg(cargo.get_program())
        .args(cargo.get_args())
        .current_dir(root)
        .stdin(Stdio::null());
    command
}

/// The folder of the workspace's Cargo.toml.
pub fn workspace_root() -> PathBuf {
    let manifest = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(2).map(Path::to_path_buf).unwrap_or(manifest)
}

fn command_step(report: &mut Report, name: &str, mut command: Command) {
    match command.status() {
        Ok(status) if status.success() => report.pass(1),
        Ok(status) => report.fail(format!("{name}: {status}"), 1),
        Err(error) => report.fail(format!("{name}: {error}"), 1),
    }
}

/// Some unit tests start a private bus. Root gets the program installed.
fn provide_dbus_daemon() -> Result<(), String> {
    match Command::new("dbus-daemon").arg("--version").output() {
        Ok(_) => Ok(()),
        Err(_) if crate::live::is_root() => crate::live::install_only(&["dbus-daemon"]),
        Err(_) => Err("dbus-daemon is not installed".to_owned()),
    }
}

fn unit_tests(root: &Path, report: &mut Report) {
    match provide_dbus_daemon() {
        Ok(()) => cargo_tests(root, &[], report),
        Err(why) => {
            report.skip("senders of D-Bus signals", why);
            cargo_tests(root, &["--", "--skip", "systemd::sender_tests::"], report);
        }
    }
}

/// Starts clusters from what earlier releases stored.
fn saved_states(root: &Path, report: &mut Report) {
    if root.join("../shared").is_dir() {
        cargo_tests(root, &["--test", "saved_state"], report);
    } else {
        report.skip_without_samples("saved states of earlier releases");
    }
}

/// These targets, or else all unit, scenario and conformance tests, with the harness's counts added up.
fn cargo_tests(root: &Path, targets: &[&str], report: &mut Report) {
    let mut command = cargo(root, &[&["test", "--workspace", "--no-fail-fast"], targets].concat());
    command.stdout(Stdio::piped());
    let mut child = match command.spawn() {
        Ok(child) => child,
        Err(error) => return report.fail(format!("cargo test: {error}"), 1),
    };
    if let Some(stdout) = child.stdout.take() {
        for line in BufReader::new(stdout).lines().map_while(Result::ok) {
            println!("{line}");
            report.add_harness_line(&line);
        }
    }
    match child.wait() {
        Ok(status) if status.success() => {}
        Ok(status) => report.fail(format!("cargo test: {status}"), 0),
        Err(error) => report.fail(format!("cargo test: {error}"), 1),
    }
}

/// Mutated inputs for what reads configurations, with the optimised binary.
pub fn fuzz(options: &[&str]) -> ExitCode {
    let arguments = [&["run", "--quiet", "--release", "-p", "fuzz", "--"], options].concat();
    match cargo(&workspace_root(), &arguments).status() {
        Ok(status) => ExitCode::from(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1)),
        Err(error) => {
            eprintln!("xtask: cargo run: {error}");
            ExitCode::FAILURE
        }
    }
}

/// The unattended demo, as a new user would run it.
fn demo(root: &Path, report: &mut Report) {
    let mut command = match program::binary(root) {
        Ok(program) => Command::new(program),
        Err(why) => return report.fail(format!("demo: {why}"), 1),
    };
    command.args(["demo", "--script"]).current_dir(root).stdin(Stdio::null());
    command_step(report, "demo --script", command);
}
