//! Remembers which checks have passed, and on which sources, so that a long run can resume.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use test_support::report::Report;

/// The checks of one run. Runs at the same time share the file, whose lines are `FINGERPRINT NAME: N passed in N s`.
pub struct Passes<F> {
    file: PathBuf,
    fingerprint: F,
    /// The fingerprint of each check before anything was built.
    sources: BTreeMap<String, u64>,
    begun: AtomicUsize,
}

impl<F: Fn(&str) -> Result<u64, String>> Passes<F> {
    pub fn new(file: PathBuf, checks: &[String], fingerprint: F) -> Result<Self, String> {
        let sources = checks.iter().map(|name| Ok((name.clone(), fingerprint(name)?)));
        Ok(Passes { sources: sources.collect::<Result<_, String>>()?, file, fingerprint, begun: 0.into() })
    }

    /// The fingerprint, the number of tests and the seconds of each pass.
    fn of(&self, name: &str) -> Vec<(u64, u64, u64)> {
        let parse = |line: &str| {
            let (sources, rest) = line.split_once(' ')?;
            let rest = rest.strip_prefix(name)?.strip_prefix(": ")?.strip_suffix(" s")?;
            let (passed, seconds) = rest.split_once(" passed in ")?;
            Some((u64::from_str_radix(sources, 16).ok()?, passed.parse().ok()?, seconds.parse().ok()?))
        };
        fs::read_to_string(&self.file).unwrap_or_default().lines().filter_map(parse).collect()
    }

    /// The number of tests, if the check has passed on these sources.
    pub fn current(&self, name: &str) -> Option<u64> {
        self.of(name).iter().find(|it| Some(&it.0) == self.sources.get(name)).map(|it| it.1)
    }

    /// How long its last pass took, on any sources.
    pub fn seconds(&self, name: &str) -> Option<u64> {
        self.of(name).last().map(|it| it.2)
    }

    /// Runs a check unless its pass is current. Keeps a pass that has no skip.
    pub fn run(&self, name: &str, check: impl FnOnce() -> Report) -> Report {
        let (number, count) = (self.begun.fetch_add(1, Ordering::Relaxed) + 1, self.sources.len());
        if let Some(passed) = self.current(name) {
            println!("==== [{number}/{count}] {name}: passed earlier (see {})", self.file.display());
            return Report { passed, ..Report::default() };
        }
        println!("==== [{number}/{count}] {name}");
        let unchanged = || (self.fingerprint)(name).ok().filter(|it| Some(it) == self.sources.get(name));
        let (begun, mut report) = (Instant::now(), Report::default());
        let Some(sources) = unchanged().inspect(|_| report = check()).and_then(|_| unchanged()) else {
            report.fail(format!("the sources of {name} have changed; start the run again"), 1);
            return report;
        };
        if !report.has_failed() && report.skipped.is_empty() {
            let line = format!(
                "{sources:016x} {name}: {} passed in {} s\n",
                report.passed,
                begun.elapsed().as_secs()
            );
            let file = fs::File::options().create(true).append(true).open(&self.file);
            if let Err(error) = file.and_then(|mut file| file.write_all(line.as_bytes())) {
                report.fail(format!("{}: {error}", self.file.display()), 1);
            }
        }
        report
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn only_a_complete_pass_on_the_same_sources_is_kept() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let sources = &Cell::new(1);
        let run = |names: &[&'static str]| {
            let checks = Vec::from_iter(names.iter().map(|it| it.to_string()));
            let passes = Passes::new(file.path().into(), &checks, |_| Ok(sources.get())).unwrap();
            let (mut ran, mut total) = (Vec::new(), Report::default());
            for &name in names {
                total.add(passes.run(name, || {
                    ran.push(name);
                    let mut report = Report { passed: 2, ..Report::default() };
                    match name {
                        "fails" => report.fail(name, 1),
                        "skips" => report.skip(name, "needs root"),
                        "edits" => sources.set(sources.get() + 1),
                        _ => {}
                    }
                    report
                }));
            }
            (ran, total.passed, total.failed)
        };
        let three = ["passes", "fails", "skips"];
        assert_eq!(run(&three), (three.to_vec(), 6, 1));
        assert_eq!(run(&three), (vec!["fails", "skips"], 6, 1));
        for _ in 0..2 {
            sources.set(1);
            assert_eq!(run(&["edits", "later"]), (vec!["edits"], 2, 2));
        }
        assert_eq!(run(&["passes"]), (vec!["passes"], 2, 0));
        // a pass on other sources does not erase it
        sources.set(1);
        assert_eq!(run(&["passes"]), (vec![], 2, 0));
    }

    #[test]
    fn a_pass_in_a_concurrent_run_counts() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let [one, other] =
            [(); 2].map(|()| Passes::new(file.path().into(), &["a".into()], |_| Ok(1)).unwrap());
        other.run("a", || Report { passed: 1, ..Report::default() });
        assert_eq!(one.run("a", || panic!("it ran twice")).passed, 1);
    }
}
