//! Daemons that a test runs as its own child processes, on the embedded bus.

use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// The daemon of `node`. The bus, the agents, the folder `state` and the file `log` are in `directory`.
pub fn command(program: &str, directory: &Path, node: &str, state: &str, log: &str) -> Command {
    let mut command = Command::new(program);
    command.args(["daemon", "--node", node, "--bus"]).arg(directory.join("bus"));
    command.arg("--state-dir").arg(directory.join(state)).arg("--log-file").arg(directory.join(log));
    command.env("SYSTOLE_AGENTS", directory.join("agents"));
    command
}

/// Kills a daemon if it still runs, and waits for its end.
pub fn kill(daemon: &mut Child) {
    let _ = daemon.kill();
    let _ = daemon.wait();
}

/// Prints the end of a log if the test is failing.
pub fn show_on_failure(log: &Path) {
    if std::thread::panicking() {
        let text = std::fs::read_to_string(log).unwrap_or_default();
        let lines = Vec::from_iter(text.lines());
        eprintln!("--- {}\n{}", log.display(), lines[lines.len().saturating_sub(60)..].join("\n"));
    }
}

/// Polls until `look` finds something. Panics after a minute.
#[track_caller]
pub fn wait<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}
