//! `systole survive`: which failures a cluster gets over, for how long its services are down, and what stays down.
//!
//! The configuration runs in the simulator on as many processors as there are. No host is touched.

mod against;
mod text;

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::process::ExitCode;

use commands::{Problem, exit};
use serde_json::{Value, json};
use simulator::rehearsal::{Failure, Outage, Outcome, Rehearsal, Start, Verdict, with_status_of};

use crate::format::Format;
use crate::rehearsal::{self, report};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole survive                            each host, network, fence device and service of the running cluster fails once\n  systole survive --failures 2               also every pair of failures\n  systole survive cib.xml --against new.xml  what a change makes better or worse\n  systole survive --json | jq '.failures[] | select(.survived | not)'\n\nExit codes: 0 all services run and survive every failure; 1 one is down, stays down or runs twice, or the change\nmakes something worse; 3 unknown, for the reason that is shown."
)]
pub struct Arguments {
    /// A saved CIB instead of the running cluster's; - is standard input
    file: Option<PathBuf>,
    /// The same as FILE
    #[arg(short = 'x', long, value_name = "FILE", conflicts_with = "file")]
    xml_file: Option<PathBuf>,
    /// Number of consecutive failures
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=2))]
    failures: u8,
    /// Compare with this configuration, and report only the differences
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
    #[command(flatten)]
    hosts: rehearsal::Hosts,
    #[command(flatten)]
    format: Format,
}

/// One failure, or two in a row, and the result of the last.
#[derive(Debug)]
struct Course {
    failures: Vec<Failure>,
    outcome: Outcome,
    /// What is down again when the host comes back.
    on_return: Vec<Outage>,
}

/// All that was tried on one configuration.
#[derive(Debug)]
struct Assessment {
    start: Start,
    courses: Vec<Course>,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    survive(arguments).map(report::exit_code).unwrap_or_else(|problem| {
        eprintln!("systole survive: {problem}");
        ExitCode::from(problem.code)
    })
}

fn survive(arguments: &Arguments) -> Result<Verdict, Problem> {
    let (cib, known) = rehearsal::read_source(arguments.file.as_deref().or(arguments.xml_file.as_deref()))?;
    let Some(path) = &arguments.against else {
        let found = assess(&cib, &known, arguments)?;
        if arguments.format.is_json() {
            println!("{:#}", found.json())
        } else {
            text::print(&found)
        }
        return Ok(found.verdict());
    };
    let other = rehearsal::read(Some(path))?;
    let before = assess(&cib, &known, arguments)?;
    let after = with_status_of(&cib, &other)
        .map_err(|why| Problem::new(exit::DATA, why))
        .and_then(|other| assess(&other, &known, arguments))
        .map_err(|problem| problem.context(path.display()))?;
    let changes = against::Changes::between(&before, &after);
    if arguments.format.is_json() {
        println!("{:#}", json!(changes))
    } else {
        changes.print()
    }
    Ok(changes.verdict())
}

fn assess(cib: &str, known: &rehearsal::Known, arguments: &Arguments) -> Result<Assessment, Problem> {
    let (begun, start) = rehearsal::begin(cib, known, &arguments.hosts)?;
    let (all, pairs) = (begun.failures(), arguments.failures > 1);
    let batches =
        if begun.is_large() && !pairs { begun.batches() } else { all.chunks(1).map(Vec::from).collect() };
    let found = rehearsal::try_all(&begun, batches.len(), |own, index| match &batches[index][..] {
        [first] => try_one(own, first, if pairs { &all[index + 1..] } else { &[] }),
        batch => batch
            .iter()
            .zip(own.suffer_each(batch))
            .map(|(it, outcome)| Course::new(&[it], outcome))
            .collect(),
    });
    let mut courses: Vec<Course> = found.into_iter().flatten().collect();
    let positions: BTreeMap<&Failure, usize> = all.iter().zip(0..).collect();
    courses.sort_by_key(|it| (it.failures.len(), positions[&it.failures[0]]));
    Ok(Assessment { start, courses })
}

/// One failure, and then each of the others after it.
fn try_one(begun: &Rehearsal, first: &Failure, others: &[Failure]) -> Vec<Course> {
    let mut cluster = begun.clone();
    let mut courses = vec![Course::new(&[first], cluster.suffer(first))];
    for second in others.iter().filter(|second| second.name() != first.name() && cluster.can_suffer(second)) {
        courses.push(Course::new(&[first, second], cluster.clone().suffer(second)));
    }
    // a return costs as much to simulate as the failure, and is alike after each kind
    if !begun.is_large() || matches!(first, Failure::Power(_)) {
        courses[0].on_return = cluster.repair(first).unwrap_or_default().outages;
    }
    courses
}

impl Assessment {
    fn verdict(&self) -> Verdict {
        self.start.verdict_with(self.courses.iter().map(|it| it.outcome.verdict))
    }

    fn json(&self) -> Value {
        let mut value = report::start_as_json(&self.start, self.verdict());
        value["failures"] = self.courses.iter().map(Course::json).collect();
        value
    }
}

impl Course {
    fn new(failures: &[&Failure], outcome: Outcome) -> Course {
        Course { failures: failures.iter().copied().cloned().collect(), outcome, on_return: Vec::new() }
    }

    fn json(&self) -> Value {
        let mut value = report::as_json(&self.outcome);
        value["failures"] =
            self.failures.iter().map(|it| json!({ "kind": it.kind(), "name": it.name() })).collect();
        if !self.on_return.is_empty() {
            value["on_return"] = report::outages_as_json(&self.on_return);
        }
        value
    }

    fn is_harmless(&self) -> bool {
        self.outcome.verdict == Verdict::Survives
            && self.outcome.outages.is_empty()
            && self.on_return.is_empty()
    }

    /// Milliseconds for which a service is down: the most there are if it stays down.
    fn down(&self, name: &str) -> u64 {
        self.outcome.outages.iter().filter(|it| it.name == name).map(Outage::length).max().unwrap_or(0)
    }

    /// Whether the same services are down for the same time.
    fn ends_like(&self, other: &Course) -> bool {
        let mut services = self.outcome.outages.iter().chain(&other.outcome.outages).map(|it| &it.name);
        self.outcome.verdict == other.outcome.verdict
            && services.all(|service| is_same(self.down(service), other.down(service)))
    }
}

impl fmt::Display for Course {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.failures.iter().map(Failure::to_string)).join(", then "))
    }
}

/// Services are looked at in slices of a tenth of a second.
fn is_same(one: u64, other: u64) -> bool {
    one.abs_diff(other) <= 200
}
