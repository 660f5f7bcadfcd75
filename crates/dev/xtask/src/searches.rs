//! The simulator's searches and the interlock's model check. They are built with the profile `checked`, and have the lowest
//! priority, so that tests on hosts keep their times.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use test_data::sample::ALL_CASES;
use test_support::program::{self, background_cargo, succeed};
use test_support::report::Report;

use crate::{libtest, queue};

/// `seeds ARGUMENTS` is the simulator's runner, and `test PROGRAM [TEST]` has all cases and the ignored tests.
const IN_CI: [&str; 4] = [
    "seeds wide 1 150",
    "seeds regressions --newest",
    "seeds injected",
    "test model two_nodes_in_all_states",
];

/// What a change to the core needs, longest first. The known faults list each failing run by its seed.
pub const ALL: [&str; 11] = [
    "seeds stories",
    "seeds wide 1 1000",
    "seeds wide 1001 1000",
    "seeds wide 2001 1000",
    "seeds regressions",
    "seeds bugs 1 15",
    "test model",
    "test clusters",
    "seeds routine 1 300",
    "test scenarios",
    "seeds injected",
];

/// Always the same crates: another selection has other features, and would be built again.
const CRATES: [&str; 3] = ["--profile=checked", "--package=simulator", "--package=interlock"];

/// Each search uses one processor.
pub fn lanes() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The step `seeds`: the same runs each time, so that a failure comes from the change.
pub fn test(root: &Path) -> Report {
    queue::run(lanes(), IN_CI.to_vec(), |search| run(root, search))
}

/// Builds the simulator's runner, and says where it is.
pub fn runner(root: &Path) -> Result<PathBuf, String> {
    succeed(background_cargo(root, &["build", "--example=seeds"]).args(CRATES))?;
    Ok(program::target(root).join("checked/examples/seeds"))
}

/// Whether the runner exits with 0.
pub fn play(runner: &Path, arguments: &str) -> io::Result<bool> {
    Ok(Command::new("nice").args(["-n", "19"]).arg(runner).args(arguments.split(' ')).status()?.success())
}

pub fn run(root: &Path, search: &str) -> Report {
    if let Some(test) = search.strip_prefix("test ") {
        let mut command = background_cargo(root, &["test"]);
        command
            .args(CRATES)
            .arg("--test")
            .args(test.split(' '))
            .args(["--", "--include-ignored"])
            .env(ALL_CASES, "1");
        return libtest::run(command);
    }
    let mut report = Report::default();
    let outcome = runner(root).and_then(|runner| {
        let begun = Instant::now();
        let has_passed =
            play(&runner, search.trim_start_matches("seeds ")).map_err(|error| error.to_string())?;
        report.times.push((begun.elapsed().as_secs(), search.to_owned()));
        if has_passed { Ok(()) } else { Err("some runs failed".to_owned()) }
    });
    report.record(search, outcome);
    report
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_search_excuses_a_failure_by_its_kind() {
        assert_eq!(ALL.iter().chain(&IN_CI).find(|search| search.contains("--known")), None);
    }
}
