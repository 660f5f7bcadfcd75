//! Runs commands across hosts, and prints their steps.

use std::io::{BufRead, BufReader, Write};
use std::os::fd::AsFd;
use std::time::Duration;

use commands::Session;
use commands::watch::Watch;
use host::plan::{Plan, Step, Voice};
use host::{Places, cluster};

/// Waits for the cluster, and prints what it waits for.
pub fn watch(session: &mut Session, seconds: u32) -> Watch<'_> {
    Watch {
        session,
        timeout: Duration::from_secs(seconds.into()),
        // a command may have to finish after its terminal has gone
        say: &|line| _ = writeln!(std::io::stderr(), "{line}"),
        guard: &|_| Ok(()),
    }
}

/// Carries a command out, or shows its plan.
pub fn with(
    force: bool,
    skip_offline: bool,
    dry_run: bool,
    work: impl FnOnce(&mut cluster::Command) -> cluster::Result<Plan>,
) -> cluster::Result<Plan> {
    with_questions(false, force, skip_offline, dry_run, work)
}

/// With `asks`, a step that stops a service needs a confirmation. Standard error has to be a terminal then.
pub fn with_questions(
    asks: bool,
    force: bool,
    skip_offline: bool,
    dry_run: bool,
    work: impl FnOnce(&mut cluster::Command) -> cluster::Result<Plan>,
) -> cluster::Result<Plan> {
    let (places, voice) = (Places::system(), &mut Steps { asks: asks && !dry_run, confirmed: String::new() });
    let plan = work(&mut cluster::Command { places: &places, voice, force, skip_offline, dry_run })?;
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

/// The error of a command that cannot do what was asked.
pub fn refusal(text: impl Into<String>) -> commands::Problem {
    commands::Problem::new(commands::exit::ERROR, text)
}

/// For an error before the first step.
pub fn unchanged(problem: commands::Problem) -> commands::Problem {
    problem.followed_by("Nothing was changed.")
}

/// For a command that reads the host's keys or copies its files.
pub fn require_root() -> Result<(), commands::Problem> {
    match rustix::process::geteuid().is_root() {
        true => Ok(()),
        false => Err(commands::Problem::new(
            commands::exit::DENIED,
            "permission denied: only root on a cluster node may do this",
        )),
    }
}

/// Has the hosts repeat their passive checks, without waiting. If that fails, the periodic checks follow.
pub fn refresh_checks() {
    let order = api::CheckOrder { action: api::CheckAction::Passive, subjects: Vec::new() };
    let _ = client::Client::connect_once(client::Client::default_socket())
        .and_then(|mut it| it.order_checks(&order));
}

/// Tells each step when it begins.
struct Steps {
    asks: bool,
    confirmed: String,
}

/// Reads from the terminal of standard error, because standard input has carried an invitation.
fn agrees() -> std::io::Result<bool> {
    eprint!("Continue? [y/N] ");
    let (terminal, mut answer) =
        (std::fs::File::from(std::io::stderr().as_fd().try_clone_to_owned()?), String::new());
    BufReader::new(terminal).read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

impl Voice for Steps {
    fn confirm(&mut self, host: &str, text: &str) -> bool {
        if std::mem::replace(&mut self.confirmed, text.to_owned()) == text {
            return true;
        }
        self.warn(host, text);
        !self.asks || agrees().unwrap_or(false)
    }

    fn begin(&mut self, step: &Step) {
        println!("  {step}");
    }

    fn done(&mut self, _: &Step, _: &str) {}

    fn note(&mut self, host: &str, text: &str) {
        println!("  {host}: {text}");
    }
}
