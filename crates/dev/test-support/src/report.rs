//! Counts of what passed, failed and was skipped, and the closing line that test runners end with.

use std::process::ExitCode;

/// Exit code of a command that says whether all is well, or why it could not find out.
pub fn exit(outcome: Result<bool, String>) -> ExitCode {
    match outcome {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("xtask: {error}");
            ExitCode::FAILURE
        }
    }
}

/// How the reason starts if a test lacks the data beside the checkout.
pub const NEEDS_SHARED: &str = "needs ../shared";

/// The outcome of a whole test run, step by step.
#[derive(Default)]
pub struct Report {
    pub passed: u64,
    pub failed: u64,
    /// Names, with reasons.
    pub skipped: Vec<(String, String)>,
    pub failures: Vec<String>,
    /// Facts for the summary that are not tests, such as a number of seeds.
    pub notes: Vec<String>,
    /// How many seconds each test program, system test and search took.
    pub times: Vec<(u64, String)>,
}

impl Report {
    pub fn pass(&mut self, count: u64) {
        self.passed += count;
    }

    pub fn fail(&mut self, what: impl Into<String>, count: u64) {
        self.failed += count;
        self.failures.push(what.into());
    }

    /// Notes a step that could not run here, and why.
    pub fn skip(&mut self, what: impl Into<String>, why: impl Into<String>) {
        self.skipped.push((what.into(), why.into()));
    }

    /// Counts one test.
    pub fn record(&mut self, what: &str, outcome: Result<(), String>) {
        match outcome {
            Ok(()) => self.pass(1),
            Err(why) => self.fail(format!("{what}: {why}"), 1),
        }
    }

    pub fn has_failed(&self) -> bool {
        self.failed > 0 || !self.failures.is_empty()
    }

    /// Adds what another report has.
    pub fn add(&mut self, other: Report) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.notes.extend(other.notes);
        self.times.extend(other.times);
        self.skipped.extend(other.skipped);
        self.failures.extend(other.failures);
    }

    /// CI accepts one kind of skip: a clone cannot have the data in `../shared`.
    fn is_complete(&self, has_shared: bool) -> bool {
        self.skipped.iter().all(|(_, why)| !has_shared && why.starts_with(NEEDS_SHARED))
    }

    /// Prints what was skipped, what failed, and the closing line. True if the run is good.
    pub fn close(&self, skips_fail: bool) -> bool {
        println!();
        let mut times = self.times.clone();
        times.sort();
        for (seconds, name) in times.iter().rev().take(10) {
            println!("slowest: {seconds:4} s  {name}");
        }
        for note in &self.notes {
            println!("note: {note}");
        }
        for (what, why) in &self.skipped {
            println!("skipped: {what}: {why}");
        }
        for failure in &self.failures {
            println!("failed: {failure}");
        }
        let complete = !skips_fail || self.is_complete(crate::workspace_root().join("../shared").exists());
        let good = !self.has_failed() && complete;
        if !complete {
            println!("a skip is a failure here (--ci)");
        }
        println!("{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped.len());
        good
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn ci_excuses_only_outside_data_and_only_without_its_folder() {
        let mut report = super::Report::default();
        report.skip("cases", "needs ../shared: conformance");
        assert!(report.is_complete(false) && !report.is_complete(true));
        report.skip("users", "needs root");
        assert!(!report.is_complete(false));
    }
}
