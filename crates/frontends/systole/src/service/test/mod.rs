//! `systole service test`: only a real start proves that a standby can run a service.

mod one_move;
mod route;

use std::io::Write;
use std::time::Duration;

use api::CheckAction;
use commands::steps::Mode;
use commands::watch::Watch;
use commands::{Problem, Session, exit};

use self::one_move::Outcome;
use self::route::Route;
use crate::signals;

/// The exit code after Ctrl-C.
const INTERRUPTED: u8 = 130;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole service test Website\n  systole service test Website node3    only this standby\n  systole service test Website --dry-run\n\nEach move interrupts the service. After a failure, the service returns to the last node where it worked, and the test ends.\nExits with 0 if it has worked on each tested node, 1 after a refusal or failure, 124 after a timeout, and 130 after Ctrl-C."
)]
pub struct Test {
    /// The service, as 'systole service list' names it
    name: String,
    /// Default: all other nodes that can take the service now
    #[arg(value_name = "NODE")]
    nodes: Vec<String>,
    /// How long to wait for each move
    #[arg(long, value_name = "SECONDS", default_value_t = super::STOP_WAIT)]
    timeout: u32,
    /// Show the moves, without making them
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before the service is interrupted
    #[arg(short, long)]
    yes: bool,
}

/// Unlike `println!`, it does not panic after a hang-up of the terminal, which would skip the cleanup.
fn print(line: &str) {
    let _ = writeln!(std::io::stdout(), "{line}");
}

fn progress(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

fn watch(session: &mut Session, seconds: u32) -> Watch<'_> {
    Watch { say: &progress, ..crate::steps::watch(session, seconds) }
}

impl Test {
    pub(super) fn run(&self) -> Result<(), Problem> {
        let mut session = Session::open(None)?;
        let mut watch = watch(&mut session, self.timeout);
        let route = Route::plan(&mut watch, &self.name, &self.nodes)
            .map_err(|it| it.followed_by("Nothing was moved."))?;
        let mode = Mode { dry_run: self.dry_run, yes: self.yes };
        mode.print_heading(&format!("Testing {}:", route.name));
        route.description().lines().for_each(|line| print(&format!("  {line}")));
        if mode.dry_run {
            return Ok(());
        }
        mode.confirm()?;
        follow(&mut watch, &route)
    }
}

/// For a service that was just added: asks whether to test it, or only names the test. It is silent if the test would refuse.
pub(super) fn offer(session: &mut Session, name: &str, timeout: u32, mode: Mode) -> Result<(), Problem> {
    let mut watch = watch(session, timeout);
    let Ok(route) = Route::plan(&mut watch, name, &[]) else { return Ok(()) };
    if mode.asks() {
        print(&format!("\nOnly a real start proves a standby. {}", route.description()));
        if mode.accepts("Test it now?") {
            return follow(&mut watch, &route)
                .map_err(|it| it.context(format!("{name} is added, but its test has ended")));
        }
    }
    print(&format!(
        "To try a real start on each standby, with a brief outage for each: systole service test {name}"
    ));
    Ok(())
}

fn follow(watch: &mut Watch<'_>, route: &Route) -> Result<(), Problem> {
    signals::note().map_err(|error| Problem::new(exit::ERROR, format!("cannot handle signals: {error}")))?;
    let result = make_moves(watch, route);
    signals::release();
    // so that `status` knows the result; otherwise the periodic checks follow
    watch.timeout = watch.timeout.min(Duration::from_secs(30));
    let _ = watch.order_checks(CheckAction::Passive, route.members.clone());
    result
}

fn make_moves(watch: &mut Watch<'_>, route: &Route) -> Result<(), Problem> {
    let (name, home) = (&route.name, &route.home);
    let mut from = home;
    for (index, to) in route.standbys.iter().chain([home]).enumerate() {
        if signals::came() {
            let problem = Problem::new(INTERRUPTED, format!("interrupted: {name} is running on {from}"));
            return Err(with_remainder(problem, route, Some(from), index));
        }
        match one_move::make(watch, route, from, to)? {
            Outcome::Arrived { outage } => {
                let end = if route.checks.is_empty() { "it had started" } else { "its check passed" };
                print(&format!("  {from} -> {to}: down for {}, until {end}", seconds(outage)));
            }
            Outcome::Failed { reasons, host, outage } => {
                print(&format!("  {from} -> {to}: FAILED"));
                let place = match (&host, outage) {
                    (Some(host), Some(outage)) => {
                        format!("{name} is back on {host}, after {}.", seconds(outage))
                    }
                    (Some(host), None) => format!("{name} is running on {host}."),
                    (None, _) => format!("{name} IS NOT RUNNING: 'systole why {name}' shows what to do."),
                };
                let problem = Problem::new(exit::ERROR, reasons.join("\n")).followed_by(&place);
                return Err(with_remainder(problem, route, host.as_ref().filter(|_| to != home), index));
            }
        }
        from = to;
    }
    print(&format!("{name} has worked on {}, and is back on {home}.", route.standbys.join(", ")));
    Ok(())
}

/// Adds what an early end has left undone. The first `passed` standbys have passed.
fn with_remainder(mut problem: Problem, route: &Route, host: Option<&String>, passed: usize) -> Problem {
    let name = &route.name;
    if passed < route.standbys.len() {
        let left = route.standbys[passed..].join(", ");
        problem = problem
            .followed_by(&format!("Not proven: {left}. To repeat the test: systole service test {name}"));
    }
    if host.is_some_and(|it| *it != route.home) {
        problem =
            problem.followed_by(&format!("To move it back: systole service move {name} {}", route.home));
    }
    problem
}

fn seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f64())
}
