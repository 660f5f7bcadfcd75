//! `systole survive`: which failures a cluster gets over, for how long its services are down, and what stays down.
//!
//! The configuration runs in the simulator on as many processors as there are. No host is touched.

pub mod text;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use commands::{Problem, exit};
use serde::Serialize;
use simulator::rehearsal::{Failure, Outage, Rehearsal};

use crate::format::Format;
use crate::rehearsal::{self, Interruption};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole survive                            each host, network, fence device and service of the running cluster fails once\n  systole survive --failures 2               and each of them after each other one\n  systole survive cib.xml --against new.xml  what a change makes better or worse\n  systole survive --json | jq '.failures[] | select(.survived | not)'\n\nEnds with 0 if every service comes back each time, and with 1 if one stays down or the change makes something worse."
)]
pub struct Arguments {
    /// A saved CIB instead of the running cluster's; - is standard input
    file: Option<PathBuf>,
    /// How many things fail, one after the other
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=2))]
    failures: u8,
    /// Compare with this configuration, and tell only what is different with it
    #[arg(long, value_name = "FILE")]
    against: Option<PathBuf>,
    #[command(flatten)]
    hosts: rehearsal::Hosts,
    #[command(flatten)]
    format: Format,
}

/// What happened to a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Course {
    #[serde(serialize_with = "as_text")]
    failures: Vec<Failure>,
    survived: bool,
    outages: Vec<Interruption>,
    /// Something was about to run on two hosts, which only fencing can prevent. Then nothing else was looked at.
    #[serde(skip_serializing_if = "Option::is_none")]
    runs_twice: Option<String>,
    /// What is down again when the host comes back.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    on_return: Vec<Interruption>,
}

/// All that was tried on one configuration.
#[derive(Debug, Serialize)]
struct Assessment {
    assumed: Vec<String>,
    /// What does not run although nothing has failed, with the reason.
    not_running: BTreeMap<String, String>,
    failures: Vec<Course>,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match survive(arguments) {
        Ok(is_well) => ExitCode::from(if is_well { 0 } else { exit::ERROR }),
        Err(problem) => {
            eprintln!("systole survive: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn survive(arguments: &Arguments) -> Result<bool, Problem> {
    let cib = rehearsal::read(arguments.file.as_deref())?;
    let own = assess(&cib, arguments).map_err(|message| Problem::new(exit::DATA, message))?;
    let Some(other) = &arguments.against else {
        match arguments.format.is_json() {
            true => println!("{}", json(&own)),
            false => print!("{}", text::assessment(&own)),
        }
        return Ok(own.failures.iter().all(|course| course.survived));
    };
    let other_cib = rehearsal::read(Some(other))?;
    let named = |message| Problem::new(exit::DATA, format!("{}: {message}", other.display()));
    let changes = text::Changes::between(&own, &assess(&other_cib, arguments).map_err(named)?);
    match arguments.format.is_json() {
        true => println!("{}", json(&changes)),
        false => print!("{}", text::changes(&changes)),
    }
    Ok(changes.worse.is_empty())
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string_pretty(value).unwrap_or_default()
}

fn as_text<S: serde::Serializer>(failures: &[Failure], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(
        failures.iter().map(|failure| BTreeMap::from([("kind", failure.kind()), ("name", failure.name())])),
    )
}

fn assess(cib: &str, arguments: &Arguments) -> Result<Assessment, String> {
    let (begun, assumed) = rehearsal::begin(cib, &arguments.hosts)?;
    let failures = try_all(&begun, &begun.failures(), arguments.failures > 1)?;
    Ok(Assessment { assumed, not_running: rehearsal::not_running(&begun), failures })
}

/// Each failure on a copy of the cluster; with `pairs` also each after each other one.
fn try_all(begun: &Rehearsal, all: &[Failure], pairs: bool) -> Result<Vec<Course>, String> {
    let found = rehearsal::try_all(begun, all.len(), "failures", |own, index| {
        try_one(own, &all[index], if pairs { &all[index + 1..] } else { &[] })
    });
    let (mut single, mut double) = (Vec::new(), Vec::new());
    for courses in found {
        let mut courses = courses?.into_iter();
        single.extend(courses.next());
        double.extend(courses);
    }
    Ok(single.into_iter().chain(double).collect())
}

/// One failure, and then each of the others after it.
fn try_one(begun: &Rehearsal, first: &Failure, others: &[Failure]) -> Result<Vec<Course>, String> {
    let mut after_first = begun.clone();
    let outages = after_first.suffer(first);
    let mut courses = vec![course(&after_first, vec![first.clone()], outages)?];
    if courses[0].runs_twice.is_some() {
        return Ok(courses);
    }
    for second in others.iter().filter(|second| second.name() != first.name()) {
        let mut cluster = after_first.clone();
        let outages = cluster.suffer(second);
        courses.push(course(&cluster, vec![first.clone(), second.clone()], outages)?);
    }
    if let Some(outages) = after_first.repair(first) {
        courses[0].on_return = course(&after_first, Vec::new(), outages)?.outages;
    }
    Ok(courses)
}

fn course(cluster: &Rehearsal, failures: Vec<Failure>, outages: Vec<Outage>) -> Result<Course, String> {
    if let Some(violation) = cluster.violations().first() {
        if cluster.is_fencing() {
            let after = text::failures(&failures);
            return Err(format!("this must never happen, please report it: after '{after}' {violation}"));
        }
        let runs_twice = Some(format!("{violation}: fencing is off"));
        return Ok(Course {
            failures,
            survived: false,
            outages: Vec::new(),
            runs_twice,
            on_return: Vec::new(),
        });
    }
    let survived = outages.iter().all(|outage| outage.time.is_some());
    let outages = rehearsal::interruptions(cluster, outages);
    Ok(Course { failures, survived, outages, runs_twice: None, on_return: Vec::new() })
}
