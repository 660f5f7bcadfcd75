//! Turns the output of `cargo test` into a report. It reads both libtest and libtest-mimic.

use std::fs;
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use test_support::report::Report;

/// How the line begins that `.ci/run` appends to the output of `cargo test`.
const EXIT: &str = "exit status: ";

/// How many lines of each failure the summary repeats. The middle of a long log is hard to search, and may be cut.
const QUOTED_LINES: usize = 25;

/// Runs a `cargo test` and shows its output. It is a failure if it selects no test.
pub fn run(command: Command) -> Report {
    let mut reader = Reader::default();
    let outcome = match reader.follow(command) {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(status.to_string()),
        Err(error) => Err(error.to_string()),
    };
    reader.finish(outcome)
}

/// The same for the saved output of a `cargo test`, followed by a line with its exit status.
pub fn read_log(log: &Path) -> Report {
    let mut reader = Reader::default();
    let outcome = fs::read(log).map_err(|error| format!("{}: {error}", log.display())).and_then(|bytes| {
        let text = String::from_utf8_lossy(&bytes);
        text.lines().for_each(|line| reader.read(line));
        match text.lines().last().and_then(|line| line.strip_prefix(EXIT)) {
            Some("0") => Ok(()),
            Some(code) => Err(format!("{EXIT}{code}")),
            None => Err(format!("{} does not end with a line '{EXIT}CODE'", log.display())),
        }
    });
    reader.finish(outcome)
}

/// The test program and the test, from a name in the report.
pub fn split(name: &str) -> (&str, &str) {
    name.split_once('/').unwrap_or(("", name))
}

#[derive(Default)]
struct Reader {
    report: Report,
    program: String,
    /// The test whose outcome is still to come, after its own output.
    pending: Option<String>,
    /// The skips of this program so far.
    ignored: u64,
    /// How many more lines belong to the last note.
    to_quote: usize,
}

impl Reader {
    fn finish(self, outcome: Result<(), String>) -> Report {
        let mut report = self.report;
        match outcome {
            // a program that crashes prints no counts
            Err(why) => report.fail(format!("cargo test: {why}"), u64::from(report.failed == 0)),
            Ok(()) if report.passed == 0 && report.skipped.is_empty() => {
                report.fail("cargo test ran no test", 1)
            }
            Ok(()) => {}
        }
        report
    }

    fn follow(&mut self, mut command: Command) -> io::Result<ExitStatus> {
        // cargo names the test programs on stderr
        let (output, input) = io::pipe()?;
        let mut child = command.stdout(input.try_clone()?).stderr(input).spawn()?;
        // it holds the pipe open
        drop(command);
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            BufReader::new(output).split(b'\n').map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        let mut has_ended = false;
        loop {
            match lines.recv_timeout(Duration::from_secs(5)) {
                Ok(line) => {
                    let line = String::from_utf8_lossy(&line);
                    println!("{line}");
                    self.read(&line);
                }
                // a daemon that a failed test has left behind may hold the pipe open for ever
                Err(RecvTimeoutError::Timeout) if !has_ended => has_ended = child.try_wait()?.is_some(),
                Err(_) => return child.wait(),
            }
        }
    }

    fn quote_failure(&mut self, line: &str) {
        if let Some(test) = line.strip_prefix("---- ").and_then(|rest| rest.strip_suffix(" ----")) {
            self.report.notes.push(format!("output of {}:", test.trim_end_matches(" stdout")));
            self.to_quote = QUOTED_LINES;
        } else if ["failures:", "stack backtrace:"].contains(&line) {
            self.to_quote = 0;
        } else if let Some(note) =
            self.report.notes.last_mut().filter(|_| self.to_quote > 0 && !line.is_empty())
        {
            note.extend(["\n    ", line]);
            self.to_quote -= 1;
        }
    }

    fn read(&mut self, line: &str) {
        self.quote_failure(line);
        if let Some(counts) = line.strip_prefix("test result: ") {
            self.add_counts(counts);
        } else if let Some((name, outcome)) =
            line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... "))
        {
            let name = name.rsplit("] ").next().unwrap_or(name).trim();
            self.pending = Some(format!("{}/{name}", self.program));
            self.add_outcome(outcome);
        } else if let Some(program) = program(line) {
            crate::timeline::note(&format!("start of {program}"));
            program.clone_into(&mut self.program);
        } else {
            self.add_outcome(line);
        }
    }

    fn add_outcome(&mut self, text: &str) {
        let reason = (text.strip_prefix("ignored, "))
            .or_else(|| text.strip_prefix("ignored (")?.strip_suffix(')'))
            .or((text == "ignored").then_some("no reason given"));
        let Some(name) = self.pending.take_if(|_| reason.is_some() || ["ok", "FAILED"].contains(&text))
        else {
            return;
        };
        crate::timeline::note(&name);
        if let Some(reason) = reason {
            self.ignored += 1;
            self.report.skip(name, reason);
        } else if text == "FAILED" {
            self.report.fail(name, 0);
        }
    }

    fn add_counts(&mut self, counts: &str) {
        let count = |word: &str| -> u64 {
            counts
                .split([';', '.'])
                .find_map(|part| part.trim().strip_suffix(word)?.parse().ok())
                .unwrap_or(0)
        };
        let seconds = counts.split_once("finished in ").and_then(|it| it.1.split('.').next()?.parse().ok());
        self.report.times.extend(seconds.map(|seconds| (seconds, self.program.clone())));
        self.report.passed += count(" passed");
        self.report.failed += count(" failed");
        for _ in std::mem::take(&mut self.ignored)..count(" ignored") {
            self.report.skip(format!("a test of {}", self.program), "see its output above");
        }
    }
}

/// The name in `Running tests/NAME.rs (target/debug/deps/NAME-HASH)` or `Doc-tests NAME`.
fn program(line: &str) -> Option<&str> {
    let built =
        || Some(line.split_once("Running")?.1.strip_suffix(')')?.rsplit_once('/')?.1.rsplit_once('-')?.0);
    line.trim().strip_prefix("Doc-tests ").or_else(built)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(output: &str, code: u8) -> Report {
        let mut command = Command::new("sh");
        command.args(["-c", "echo \"$0\"; exit $1", output, &code.to_string()]);
        run(command)
    }

    #[test]
    fn every_skip_is_listed_with_its_reason() {
        let lines = [
            "     Running tests/cases.rs (target/debug/deps/cases-12ab)",
            "test one ... ignored, needs ../shared: cases",
            "test two ... ok",
            "test result: ok. 1 passed; 0 failed; 2 ignored; 0 measured; finished in 12.30s",
            "     Running tests/system.rs (target/debug/deps/system-12ab)",
            "test [ci]   lab::a   ... ",
            "  ok: a step",
            "ignored (needs redis (7))",
            "test [full] lab::bcd ... FAILED",
            "test result: FAILED. 0 passed; 1 failed; 1 ignored; 0 measured",
        ];
        let report = report(&lines.join("\n"), 101);
        let skipped: Vec<_> = report.skipped.iter().map(|(test, why)| format!("{test}: {why}")).collect();
        assert_eq!(
            skipped,
            [
                "cases/one: needs ../shared: cases",
                "a test of cases: see its output above",
                "system/lab::a: needs redis (7)"
            ]
        );
        assert_eq!(report.times, [(12, "cases".to_owned())]);
        assert_eq!((report.passed, report.failed, &*report.failures[0]), (1, 1, "system/lab::bcd"));
    }

    #[test]
    fn a_log_passes_only_if_it_ends_with_success() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let output = "     Running unittests examples/seeds/main.rs (target/debug/examples/seeds-12ab)\n\
                      test one ... ignored, needs git\ntest result: ok. 3 passed; 0 failed; 1 ignored\n";
        for (end, failed) in [("exit status: 0\n", 0), ("exit status: 101\n", 1), ("", 1)] {
            fs::write(&log, format!("{output}{end}")).unwrap();
            let report = read_log(log.path());
            assert_eq!((report.passed, report.failed), (3, failed), "{end}");
            assert_eq!(report.skipped, [("seeds/one".to_owned(), "needs git".to_owned())]);
        }
        assert_eq!(read_log(&log.path().with_extension("missing")).failed, 1);
    }

    #[test]
    fn the_summary_repeats_why_a_test_failed() {
        let output = "failures:\n---- one stdout ----\n\nwrong\nstack backtrace:\n 0: main\n\
                      ---- lab::a ----\na step\nits output\n\nfailures:\n    one";
        let expected = ["output of one:\n    wrong", "output of lab::a:\n    a step\n    its output"];
        assert_eq!(report(output, 101).notes, expected);
    }

    #[test]
    fn a_crash_and_an_empty_selection_fail() {
        assert_eq!(report("test result: ok. 3 passed; 0 failed", 101).failed, 1);
        assert_eq!(report("test result: ok. 0 passed; 0 failed", 0).failed, 1);
    }
}
