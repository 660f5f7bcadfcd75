//! `systole survive`: which failures a cluster gets over, for how long its services are down, and what stays down.
//!
//! The configuration runs in the simulator on as many processors as there are. No host is touched.

mod text;

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Mutex;

use cib::Cib;
use commands::{Problem, Session, clock, exit, text_file};
use serde::Serialize;
use simulator::rehearsal::{Conditions, Failure, Outage, Rehearsal};
use view::why::{Facts, glance};

use crate::format::Format;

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
    /// Corosync's token in milliseconds, which says how soon a lost host is noticed; else that of this host's corosync.conf
    #[arg(long, value_name = "MILLISECONDS", value_parser = clap::value_parser!(u64).range(1..=600_000))]
    token: Option<u64>,
    #[command(flatten)]
    format: Format,
}

/// Corosync's own value where its file has none.
const USUAL_TOKEN: u64 = 3000;

/// What is assumed of a fence device.
const FENCING: u64 = 5000;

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

/// A service that was down.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Interruption {
    service: String,
    /// None if it stays down.
    milliseconds: Option<u64>,
    nodes: Vec<String>,
    /// Why it stays down.
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<String>,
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
    let cib = match &arguments.file {
        Some(path) => read(path)?,
        None => Session::open(None)?.cib()?.to_string(),
    };
    let own = assess(&cib, arguments).map_err(|message| Problem::new(exit::DATA, message))?;
    let Some(other) = &arguments.against else {
        match arguments.format.is_json() {
            true => println!("{}", json(&own)),
            false => print!("{}", text::assessment(&own)),
        }
        return Ok(own.failures.iter().all(|course| course.survived));
    };
    let other_cib = read(other)?;
    let named = |message| Problem::new(exit::DATA, format!("{}: {message}", other.display()));
    let changes = text::Changes::between(&own, &assess(&other_cib, arguments).map_err(named)?);
    match arguments.format.is_json() {
        true => println!("{}", json(&changes)),
        false => print!("{}", text::changes(&changes)),
    }
    Ok(changes.worse.is_empty())
}

fn read(path: &Path) -> Result<String, Problem> {
    text_file::read(path)
        .map_err(|error| Problem::new(exit::NO_INPUT, format!("cannot read {}: {error}", path.display())))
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
    let document = xml::Document::parse(cib).map_err(|error| error.to_string())?;
    let (typed, _) = Cib::from_document(&document);
    let mut durations = view::preview::measured(&document);
    let devices = typed.configuration.resources.iter().map(|resource| &resource.id);
    for device in devices {
        // what no fence device is has no such actions
        for action in ["off", "reboot"] {
            durations.entry(format!("{device}:{action}")).or_insert(FENCING);
        }
    }
    let (noticed_after, token) = noticed_after(typed.configuration.nodes.len(), arguments.token);
    let begun = Rehearsal::begin(cib, Conditions { noticed_after, durations })?;
    let (not_running, all) = (reasons(&begun), begun.failures());
    let idle =
        begun.idle().into_iter().map(|id| (id.to_owned(), not_running.of(id, &[]).unwrap_or_default()));
    let mut assumed = vec![
        format!("{token}: a lost host is noticed after {}", view::preview::duration(noticed_after)),
        format!("a fence device needs {} to switch a host off", view::preview::duration(FENCING)),
        "operations take as long as the status says of the last ones, and a second where it says nothing"
            .to_owned(),
    ];
    assumed.extend(begun.assumptions().iter().cloned());
    let failures = try_all(&begun, &all, arguments.failures > 1)?;
    Ok(Assessment { assumed, not_running: idle.collect(), failures })
}

/// Milliseconds until Corosync has a membership without a host that was lost (`docs/corosync.md`), and where the token is from.
fn noticed_after(nodes: usize, token: Option<u64>) -> (u64, String) {
    const FOR_EACH_FURTHER_NODE: u64 = 650;
    let text = std::fs::read_to_string("/etc/corosync/corosync.conf").unwrap_or_default();
    let configured = || {
        let mut lines = text.lines().filter_map(|line| line.split_once(':'));
        lines.find(|(name, _)| name.trim() == "token").and_then(|(_, value)| value.trim().parse::<u64>().ok())
    };
    let (token, source) = match (token, configured()) {
        (Some(token), _) => (token, format!("Corosync's token is {token} ms")),
        (None, Some(token)) => {
            (token, format!("Corosync's token is {token} ms, as in /etc/corosync/corosync.conf"))
        }
        (None, None) => (USUAL_TOKEN, format!("Corosync's token is {USUAL_TOKEN} ms, its own value")),
    };
    let further = u64::try_from(nodes.saturating_sub(2)).unwrap_or(0);
    ((token + further * FOR_EACH_FURTHER_NODE) * 22 / 10, source)
}

/// Each failure on a copy of the cluster, on all processors; with `pairs` also each after each other one.
fn try_all(begun: &Rehearsal, all: &[Failure], pairs: bool) -> Result<Vec<Course>, String> {
    let workers = std::thread::available_parallelism().map_or(1, usize::from).min(all.len()).max(1);
    let (next, found) = (Mutex::new(0), Mutex::new(BTreeMap::new()));
    let progress = Progress { of: all.len(), is_shown: std::io::stderr().is_terminal() };
    let work = |own: Rehearsal| {
        loop {
            let index = {
                let mut next = next.lock().expect("nobody panics with it");
                *next += 1;
                *next - 1
            };
            let Some(first) = all.get(index) else { return };
            progress.show(index);
            let courses = try_one(&own, first, if pairs { &all[index + 1..] } else { &[] });
            found.lock().expect("nobody panics with it").insert(index, courses);
        }
    };
    std::thread::scope(|scope| {
        for own in std::iter::repeat_n(begun, workers).cloned().collect::<Vec<_>>() {
            scope.spawn(|| work(own));
        }
    });
    progress.end();
    let found = found.into_inner().expect("nobody panics with it");
    let (mut single, mut double) = (Vec::new(), Vec::new());
    for courses in found.into_values() {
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
    let mut reasons = if survived { Reasons::default() } else { reasons(cluster) };
    if let Some(Failure::Service(name)) = failures.last()
        && !cluster.is_watched(name)
    {
        reasons.0.insert(name.clone(), format!("nobody looks whether {name} runs: it has no monitor"));
    }
    let interruption = |outage: Outage| Interruption {
        why: outage.time.is_none().then(|| reasons.of(&outage.service, &outage.missing)).flatten(),
        service: outage.service,
        milliseconds: outage.time,
        nodes: outage.nodes,
    };
    Ok(Course {
        failures,
        survived,
        outages: outages.into_iter().map(interruption).collect(),
        runs_twice: None,
        on_return: Vec::new(),
    })
}

/// A few words for each resource that is not as it should be.
#[derive(Debug, Default)]
struct Reasons(BTreeMap<String, String>);

fn reasons(cluster: &Rehearsal) -> Reasons {
    let text = cluster.cib().unwrap_or_default();
    let Ok(document) = xml::Document::parse(&text) else { return Reasons::default() };
    let (cib, _) = Cib::from_document(&document);
    Reasons(glance(&cib, clock::now().into(), &Facts::default()).notes())
}

impl Reasons {
    /// Of a service, or of the first of its parts for which there is one.
    fn of(&self, service: &str, missing: &[String]) -> Option<String> {
        let plain = |id: &str| id.split_once(':').map_or(id, |(plain, _)| plain).to_owned();
        let of = |name: &str| self.0.iter().find(|(id, _)| plain(id) == name).map(|(_, text)| text.clone());
        missing.iter().find_map(|part| of(part)).or_else(|| of(service))
    }
}

/// How far it is, for who looks at it.
struct Progress {
    of: usize,
    is_shown: bool,
}

impl Progress {
    fn show(&self, done: usize) {
        if self.is_shown {
            eprint!("\r{done} of {} failures tried ", self.of);
        }
    }

    fn end(&self) {
        if self.is_shown {
            eprint!("\r\x1b[K");
        }
    }
}
