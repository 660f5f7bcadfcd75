//! The record of a run, and its grades. A saved record can be graded again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fs, io};

use grader::{Check, Grader, Grades, Kind, Span, Tolerance, Truth, Usage};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Manager;
use super::files::{self, ALL_NODES, JOURNALS};
use super::setup::TOKEN;

#[derive(Serialize, Deserialize)]
pub struct Record {
    /// The name of the script among the known faults.
    pub name: String,
    pub manager: Manager,
    pub truth: Truth,
    pub steps: Vec<Played>,
    /// By source, the incidents that a program has found in the files of the nodes.
    #[serde(skip)]
    pub from_files: BTreeMap<String, Value>,
}

#[derive(Serialize, Deserialize)]
pub struct Played {
    pub text: String,
    pub period: Span,
    /// The last one is of the repaired cluster.
    pub looks: Vec<Look>,
    /// What a person had to do beyond the repair.
    pub needs: Vec<String>,
    pub lost_writes: Vec<u64>,
    /// By node, the digest of its CIB.
    pub cibs: BTreeMap<String, String>,
    pub usage: Vec<Usage>,
    /// By node.
    pub incidents: BTreeMap<String, Value>,
    /// Of each roll that has ended: its node, its time and its report.
    pub rolls: Vec<(String, Span, Value)>,
}

/// What the nodes of an idle cluster said.
#[derive(Serialize, Deserialize)]
pub struct Look {
    pub time: u64,
    /// Only one fault has been injected since the look before.
    pub follows_single_fault: bool,
    /// By node on which the cluster runs: its status and its metrics.
    pub said: BTreeMap<String, (Value, String)>,
}

impl Played {
    pub fn new(text: &str, began: u64) -> Played {
        Played {
            text: text.to_owned(),
            period: Span::since(began),
            looks: Vec::new(),
            needs: Vec::new(),
            lost_writes: Vec::new(),
            cibs: BTreeMap::new(),
            usage: Vec::new(),
            incidents: BTreeMap::new(),
            rolls: Vec::new(),
        }
    }
}

impl Record {
    pub fn new(name: &str, manager: Manager) -> Record {
        let (truth, steps, from_files) = Default::default();
        Record { name: name.to_owned(), manager, truth, steps, from_files }
    }

    /// As `record.json`, which can be graded while the run goes on.
    pub fn save(&self, folder: &Path) -> io::Result<()> {
        fs::write(folder.join("record.new"), serde_json::to_vec(self)?)?;
        fs::rename(folder.join("record.new"), folder.join("record.json"))
    }

    /// Asks `program` for the incidents in the files of this run. The answers are also saved in `answers`.
    pub fn read_files(&mut self, run: &Path, program: &Path, answers: &Path) -> io::Result<()> {
        let mut sources = files::sources(run, &self.truth.nodes);
        if self.manager == Manager::Pacemaker {
            sources.push(files::plain_journals(run, &self.truth.nodes, answers)?);
        }
        self.from_files = files::incidents(sources, program, answers)?;
        Ok(())
    }

    fn grader(&self, period: Span) -> Grader<'_> {
        let restarts_disturb = self.manager == Manager::Pacemaker;
        Grader::new(
            &self.truth,
            Tolerance { timing: 3000, shortest_loss: TOKEN / 2, restarts_disturb },
            period,
        )
    }

    /// The first step has the index 0.
    pub fn grade_step(&self, index: usize) -> Grades {
        let step = &self.steps[index];
        let mut grader = self.grader(step.period);
        grader.copies();
        grader.writes(&step.lost_writes);
        grader.fencings();
        grader.stops();
        grader.recovery(&step.needs);
        grader.cibs(&step.cibs);
        let mut before = index.checked_sub(1).and_then(|it| self.steps[it].looks.last());
        for look in &step.looks {
            grader.members(look.time, &BTreeSet::from_iter(look.said.keys().cloned()));
            for (node, (status, metrics)) in &look.said {
                grader.status(node, look.time, status);
                grader.metrics(node, look.time, metrics);
            }
            for (node, (status, _)) in
                before.filter(|_| look.follows_single_fault).into_iter().flat_map(|it| &it.said)
            {
                grader.failover(node, status, look.time);
            }
            before = Some(look);
        }
        if self.manager == Manager::Systole {
            step.incidents.iter().for_each(|(node, it)| grader.incidents(node, it));
            grader.same_incidents(&step.incidents);
        } else {
            step.incidents.iter().for_each(|(node, it)| grader.incidents_of_one_node(node, it));
        }
        for (name, incidents) in &self.from_files {
            let source = format!("the files of {name}");
            if name == ALL_NODES || name == JOURNALS {
                grader.incidents(&source, incidents);
                grader.listed_fencings(&source, incidents);
            } else {
                grader.incidents_of_one_node(&source, incidents);
            }
        }
        step.rolls.iter().for_each(|(node, time, report)| grader.roll(node, *time, report));
        grader.grades
    }

    /// The checks of the whole run.
    pub fn grade_run(&self) -> Grades {
        let mut total = Grades::default();
        (0..self.steps.len()).for_each(|it| total.add(self.grade_step(it)));
        let mut grader = self.grader(Span::since(0));
        grader.unknown_causes(&total);
        grader.growth(&Vec::from_iter(self.steps.iter().flat_map(|it| it.usage.iter().cloned())));
        grader.grades
    }

    /// The figures by which the managers are compared.
    pub fn figures(&self) -> String {
        let grades = Vec::from_iter((0..self.steps.len()).map(|it| self.grade_step(it)));
        let steps_with =
            |check| grades.iter().filter(|it| it.findings.iter().any(|it| it.check == check)).count();
        let downtime = |id: &str| {
            self.truth.service(id).into_iter().flat_map(|it| &it.unserved).map(|it| it.length()).sum::<u64>()
                / 1000
        };
        format!(
            "{} steps, {} with a second copy, {} with a lost write, {} that needed a person; {} fencings; \
             no answer for {} s from the web server and {} s from the database",
            self.steps.len(),
            steps_with(Check::SecondCopy),
            steps_with(Check::LostWrite),
            steps_with(Check::NoRecovery),
            self.truth.faults.iter().filter(|it| it.kind == Kind::Fenced).count(),
            downtime("web"),
            downtime("db")
        )
    }
}
