//! Runs commands across hosts, and prints their steps.

use host::plan::{Plan, Step, Voice};
use host::{Places, cluster};

/// Carries a command out, or shows its plan.
pub fn with(
    force: bool,
    skip_offline: bool,
    dry_run: bool,
    work: impl FnOnce(&mut cluster::Command) -> cluster::Result<Plan>,
) -> cluster::Result<Plan> {
    let places = Places::system();
    let plan =
        work(&mut cluster::Command { places: &places, voice: &mut Steps, force, skip_offline, dry_run })?;
    if dry_run {
        print!("{plan}");
    }
    Ok(plan)
}

/// The exit code of a command, with its error printed.
pub fn finish(command: &str, outcome: Result<(), commands::Problem>) -> std::process::ExitCode {
    let code = outcome
        .inspect_err(|problem| eprintln!("systole {command}: {problem}"))
        .err()
        .map_or(0, |it| it.code);
    code.into()
}

/// Tells each step when it begins.
struct Steps;

impl Voice for Steps {
    fn begin(&mut self, step: &Step) {
        println!("  {step}");
    }

    fn done(&mut self, _: &Step, _: &str) {}

    fn note(&mut self, host: &str, text: &str) {
        println!("  {host}: {text}");
    }
}
