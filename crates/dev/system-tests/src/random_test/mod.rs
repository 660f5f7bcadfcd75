//! The random test: seeded steps on a long-lived packaged cluster, graded against what an observer outside it has seen.
//! `docs/internals/random-test.md` describes it.

mod deck;
pub mod directives;
pub(crate) mod driver;
pub(crate) mod files;
pub(crate) mod look;
pub(crate) mod observer;
mod play;
pub(crate) mod record;
mod repair;
pub(crate) mod script;
pub(crate) mod setup;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{fs, io};

use grader::Grades;
use grader::known::KnownFaults;
use serde::{Deserialize, Serialize};

use self::record::Record;
pub use self::script::SIZES;
use self::script::Script;
use crate::cluster;

/// The script that CI plays.
pub const IN_CI: &str = "short";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Manager {
    Systole,
    Pacemaker,
}

impl Manager {
    pub fn name(self) -> &'static str {
        match self {
            Manager::Systole => cluster::SYSTOLE,
            Manager::Pacemaker => "pacemaker",
        }
    }
}

/// A script under one manager.
pub struct Run {
    name: String,
    manager: Manager,
    script: Script,
}

impl Run {
    pub fn of_seed(manager: Manager, seed: u64, nodes: usize, steps: usize) -> Run {
        let script = deck::draw(seed, nodes, steps, manager == Manager::Systole);
        Run::new(&format!("seed{seed}-{nodes}x{steps}"), manager, script)
    }

    pub fn of_file(manager: Manager, file: &Path) -> io::Result<Run> {
        let script =
            fs::read_to_string(file).map_err(|error| error.to_string()).and_then(|text| Script::parse(&text));
        let script = script.and_then(|it| match manager == Manager::Pacemaker && it.needs_systole() {
            true => Err("Pacemaker has no drain and no roll".to_owned()),
            false => Ok(it),
        });
        let script = script.map_err(|why| io::Error::other(format!("{}: {why}", file.display())))?;
        Ok(Run::new(&file.file_stem().unwrap_or_default().to_string_lossy(), manager, script))
    }

    fn new(name: &str, manager: Manager, script: Script) -> Run {
        let name =
            if manager == Manager::Systole { name.to_owned() } else { format!("{name}-{}", manager.name()) };
        Run { name, manager, script }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn text(&self) -> String {
        self.script.to_string()
    }

    /// Plays it with the packages of this program. Returns how its findings differ from the known faults.
    pub fn play(&self, binary: &Path, output: Option<&Path>) -> io::Result<Vec<String>> {
        let known = known_faults()?;
        let folder = output.map_or_else(|| usual_folder(&self.name), Path::to_owned);
        fs::create_dir_all(&folder)?;
        let mut record = Record::new(&self.name, self.manager);
        let report = |record: &Record| {
            let index = record.steps.len() - 1;
            println!("  {} s", record.steps[index].period.length() / 1000);
            print_findings(&case(record, index), &record.grade_step(index), &known);
        };
        let outcome = play::play(&self.script, &mut record, binary, &folder, report);
        if record.steps.is_empty() {
            return outcome.map(|()| Vec::new());
        }
        println!("reading the nodes' files");
        record.read_files(&folder, binary, &folder)?;
        let differences = close(&record, &known);
        if outcome.is_err() || !differences.is_empty() {
            let option = if self.manager == Manager::Pacemaker { " --pacemaker" } else { "" };
            println!(
                "The logs are in {0}. To repeat the run: cargo xtask random{option} {0}/played.steps",
                folder.display()
            );
        }
        outcome.map(|()| differences)
    }
}

/// The runs that a release must pass.
pub fn long_runs() -> [Run; 2] {
    [(3, 100), (2, 50)].map(|(nodes, steps)| Run::of_seed(Manager::Systole, 1, nodes, steps))
}

/// The scripts in the folder `random`.
pub fn scripts() -> io::Result<Vec<PathBuf>> {
    let mut files = fs::read_dir(cluster::folder().join("random"))?
        .map(|it| Ok(it?.path()))
        .collect::<io::Result<Vec<_>>>()?;
    files.retain(|it| it.extension().is_some_and(|it| it == "steps"));
    files.sort();
    Ok(files)
}

fn usual_folder(name: &str) -> PathBuf {
    test_support::program::target(&test_support::workspace_root()).join("random").join(name)
}

/// Grades the `record.json` of a run again, with the incidents that this program finds in the nodes' files. Returns how the findings
/// differ from the known faults.
pub fn grade(file: &Path, binary: &Path, output: Option<&Path>) -> io::Result<Vec<String>> {
    let (mut record, known): (Record, _) = (serde_json::from_slice(&fs::read(file)?)?, known_faults()?);
    let folder = file.parent().unwrap_or(file);
    // they are from the program that ran on the nodes
    record.steps.iter_mut().for_each(|it| it.incidents.clear());
    println!("reading the nodes' files");
    record.read_files(folder, binary, output.unwrap_or(folder))?;
    Ok(close(&record, &known))
}

fn known_faults() -> io::Result<KnownFaults> {
    let file = cluster::folder().join("random/known-faults.list");
    KnownFaults::parse(&fs::read_to_string(&file)?)
        .map_err(|why| io::Error::other(format!("{}: {why}", file.display())))
}

fn case(record: &Record, index: usize) -> String {
    format!("{} {}", record.name, index + 1)
}

pub(crate) fn print_findings(case: &str, grades: &Grades, known: &KnownFaults) {
    // a node may say the same before and after the repair
    let mut seen = BTreeSet::new();
    for it in grades.findings.iter().filter(|it| seen.insert(&it.text)) {
        println!("  {}{}: {}", if known.lists(case, it.check) { "known " } else { "" }, it.check, it.text);
    }
}

/// Prints the findings, the totals, and the lines that would list the new findings.
fn close(record: &Record, known: &KnownFaults) -> Vec<String> {
    let mut cases =
        Vec::from_iter((0..record.steps.len()).map(|it| (case(record, it), record.grade_step(it))));
    for (index, (case, grades)) in cases.iter().enumerate().filter(|(_, it)| !it.1.findings.is_empty()) {
        let step = &record.steps[index];
        println!("step {}, from {} ms: {}", index + 1, step.period.from, step.text);
        print_findings(case, grades, known);
    }
    let whole = (record.name.clone(), record.grade_run());
    print_findings(&whole.0, &whole.1, known);
    cases.push(whole);
    let (mut total, mut differences, mut lines) = (Grades::default(), Vec::new(), Vec::new());
    for (case, grades) in cases {
        let own = known.differences(&case, &grades.findings);
        lines.extend(KnownFaults::line(&case, &grades.findings).filter(|_| !own.is_empty()));
        differences.extend(own);
        total.add(grades);
    }
    println!("\n{}\n{}: {}", total.table(), record.name, record.figures());
    if !lines.is_empty() {
        println!("\nThese cases differ from random/known-faults.list:\n{}", lines.join("\n"));
    }
    differences
}

fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn epoch(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).map_or(0, milliseconds)
}

pub(crate) fn now() -> u64 {
    epoch(SystemTime::now())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scripts_and_the_known_faults_can_be_read() {
        let runs =
            Vec::from_iter(scripts().unwrap().iter().map(|it| Run::of_file(Manager::Systole, it).unwrap()));
        assert!(runs.iter().any(|it| it.name == IN_CI));
        known_faults().unwrap();
    }

    #[test]
    fn no_known_fault_excuses_harm_in_the_long_runs() {
        use grader::Check::{LostWrite, NeedlessFencing, NeedlessStop, NoRecovery, SecondCopy, UnequalCibs};
        let known = known_faults().unwrap();
        for run in long_runs() {
            let steps = (1..=run.script.steps.len()).map(|step| format!("{} {step}", run.name));
            for case in steps.chain([run.name.clone()]) {
                for check in [SecondCopy, LostWrite, NeedlessFencing, NeedlessStop, NoRecovery, UnequalCibs] {
                    assert!(!known.lists(&case, check), "{case}: {check} must be fixed, not listed");
                }
            }
        }
    }
}
