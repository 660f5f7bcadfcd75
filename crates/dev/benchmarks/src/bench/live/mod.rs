//! `bench live`: a cluster of three daemons of the release binary on this machine's embedded bus, measured
//! through its interface as commands use it.

mod cluster;
mod commands;
pub mod endurance;
mod load;
mod rates;
mod reaction;
mod start;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use system_tests::figures;

use cluster::{Cluster, NODES};

/// Resources of all parts but the idle one, which has so many on each node.
const RESOURCES: usize = 100;

#[derive(Clone)]
pub struct Options {
    /// Rounds of loading and removing resources, and of starting.
    runs: usize,
    /// Seconds of idleness that are measured.
    idle: u64,
    /// Only this part.
    only: Option<String>,
    /// Also the reference's loop of changes, on hosts of the lab (as root).
    reference: bool,
    /// Another build, which is measured in turn with this one.
    other: Option<PathBuf>,
}

const PARTS: [&str; 6] = ["start", "load", "reaction", "commands", "rates", "idle"];

impl Options {
    pub fn parse(words: &[&str]) -> Result<Options, String> {
        let mut options = Options { runs: 5, idle: 60, only: None, reference: false, other: None };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            if *word == "--reference" {
                options.reference = true;
                continue;
            }
            let value = words.next().ok_or_else(|| format!("{word} needs a value"))?;
            let number = || value.parse::<u64>().ok().filter(|number| *number > 0);
            match *word {
                "--runs" => options.runs = number().ok_or("--runs needs a number")? as usize,
                "--idle" => options.idle = number().ok_or("--idle needs seconds")?,
                "--other" => options.other = Some(value.into()),
                "--only" if PARTS.contains(value) => options.only = Some((*value).to_owned()),
                "--only" => return Err(format!("--only is one of {}", PARTS.join(", "))),
                other => return Err(format!("unknown option {other:?} of bench live")),
            }
        }
        Ok(options)
    }

    fn wants(&self, part: &str) -> bool {
        self.only.as_deref().is_none_or(|only| only == part)
    }
}

/// A line of the table.
pub struct Row {
    what: String,
    figure: Figure,
    goal: Option<String>,
}

impl Row {
    fn new(what: &str, figure: Figure, goal: Option<&str>) -> Row {
        Row { what: what.to_owned(), figure, goal: goal.map(str::to_owned) }
    }

    fn print(&self) {
        println!("| {} | {} | {} |", self.what, self.figure.text, self.goal.as_deref().unwrap_or_default());
    }
}

/// A measurement, and how it is shown.
pub struct Figure {
    value: f64,
    text: String,
}

/// Median and extreme of several measurements.
pub struct Spread {
    median: f64,
    shortest: f64,
}

impl Spread {
    fn of(values: Vec<f64>) -> Spread {
        let shortest = values.iter().copied().min_by(f64::total_cmp).unwrap_or_default();
        Spread { median: figures::median(&values), shortest }
    }

    fn figure(&self, unit: &str) -> Figure {
        let digits = if self.median < 1.0 {
            3
        } else if self.median < 10.0 {
            2
        } else {
            1
        };
        let text = format!("{:.digits$} {unit} ({:.digits$})", self.median, self.shortest);
        Figure { value: self.median, text }
    }
}

/// Measures and prints a table; fails if something could not be measured or did not hold.
pub fn run(root: &Path, options: &Options) -> ExitCode {
    let measured = test_support::program::binary(root).and_then(|binary| match &options.other {
        Some(other) => compare([&binary, other], options),
        None => {
            println!("| what | median (shortest) | goal |\n| --- | ---: | ---: |");
            measure(&binary, options, &mut |rows| rows.iter().for_each(Row::print))
        }
    });
    test_support::report::exit(measured.map(|()| true))
}

/// Each build has a new cluster in each round, and they take turns at being first.
fn compare(programs: [&Path; 2], options: &Options) -> Result<(), String> {
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let programs = super::builds::copies(programs, folder.path())?;
    let once = Options { runs: 1, ..options.clone() };
    let mut rounds: Vec<[Vec<Row>; 2]> = Vec::new();
    for round in 0..options.runs {
        eprintln!("round {} of {}", round + 1, options.runs);
        let mut both = [Vec::new(), Vec::new()];
        for side in [round % 2, 1 - round % 2] {
            measure(&programs[side], &once, &mut |rows| both[side].extend(rows))?;
        }
        if options.wants("commands") {
            // they take milliseconds, and the machine's speed changes faster than a series of them ends
            let rows = commands::measure([&busy(&programs[0])?, &busy(&programs[1])?])?;
            both.iter_mut().zip(rows).for_each(|(all, rows)| all.extend(rows));
        }
        rounds.push(both);
    }
    println!("| what | this | other | ratio |\n| --- | ---: | ---: | ---: |");
    for (index, row) in rounds[0][0].iter().enumerate() {
        let pair = |[this, other]: &[Vec<Row>; 2]| {
            Some([this.get(index)?.figure.value, other.get(index)?.figure.value])
        };
        let (this, other, ratio) = figures::compare(&rounds.iter().filter_map(pair).collect::<Vec<_>>());
        println!("| {} | {this:.2} | {other:.2} | {ratio:.2} |", row.what);
    }
    Ok(())
}

fn measure(binary: &Path, options: &Options, print: &mut dyn FnMut(Vec<Row>)) -> Result<(), String> {
    if options.wants("start") {
        print(start::measure(binary, options.runs)?);
    }
    // alone on the machine, as ours will be
    let reference = || crate::lab::reference_loop(binary, RESOURCES, &rates::shell_loop());
    let is_wanted = options.reference && options.wants("rates");
    let reference =
        is_wanted.then(reference).transpose().map_err(|error| format!("the reference: {error}"))?;
    let cluster = quiet(binary)?;
    if options.wants("load") {
        print(load::measure(&cluster, RESOURCES, options.runs)?);
    }
    let wants_commands = options.wants("commands") && options.other.is_none();
    if options.wants("reaction") || wants_commands || options.wants("rates") {
        fill(&cluster)?;
    }
    if options.wants("reaction") {
        print(reaction::measure(&cluster)?);
    }
    if wants_commands {
        let [rows] = commands::measure([&cluster])?;
        print(rows);
    }
    if options.wants("rates") {
        print(rates::changes(&cluster, reference)?);
        print(rates::attributes(&cluster)?);
    }
    if options.wants("idle") {
        print(idle(&cluster, Duration::from_secs(options.idle))?);
    }
    Ok(())
}

/// A cluster without fencing, of which this one has no means.
fn quiet(binary: &Path) -> Result<Cluster, String> {
    let cluster = Cluster::boot(binary)?;
    cluster.start()?;
    cluster.wait_online()?;
    let xml = "<crm_config><cluster_property_set id=\"cib-bootstrap-options\"><nvpair \
               id=\"cib-bootstrap-options-stonith-enabled\" name=\"stonith-enabled\" value=\"false\"/>\
               </cluster_property_set></crm_config>";
    let body = serde_json::json!({"operation": "modify", "section": "crm_config", "xml": xml,
                                  "client": "bench", "allow_create": true});
    cluster.api(1)?.post("/v1/cib", &body)?;
    cluster.settle()?;
    Ok(cluster)
}

/// The same with resources that run.
fn busy(binary: &Path) -> Result<Cluster, String> {
    let cluster = quiet(binary)?;
    fill(&cluster)?;
    Ok(cluster)
}

fn fill(cluster: &Cluster) -> Result<(), String> {
    load::replace_resources(cluster, &load::resources(RESOURCES))?;
    cluster.settle()
}

/// What daemons cost that only monitor.
fn idle(cluster: &Cluster, duration: Duration) -> Result<Vec<Row>, String> {
    let count = RESOURCES * NODES.len();
    load::replace_resources(cluster, &load::resources(count))?;
    cluster.wait_running(count)?;
    cluster.settle()?;
    let before = NODES.map(|node| cluster.cpu_of(node));
    std::thread::sleep(duration);
    let used = NODES.map(|node| cluster.cpu_of(node) - before[node - 1]);
    let share = |seconds: f64| seconds * 100.0 / duration.as_secs_f64();
    let what =
        format!("{RESOURCES} monitored Dummies a node (every 10 s), idle for {} s", duration.as_secs());
    let memory = NODES.iter().map(|node| cluster.memory(*node)).collect();
    Ok(vec![
        Row::new(
            &format!("{what}: CPU of a daemon"),
            Spread::of(used.iter().map(|one| share(one.daemons)).collect()).figure("% of a core"),
            Some("1 %"),
        ),
        Row::new(
            "- CPU of its agents",
            Spread::of(used.iter().map(|one| share(one.agents)).collect()).figure("% of a core"),
            None,
        ),
        Row::new("- memory of a daemon (PSS)", Spread::of(memory).figure("MiB"), Some("30 MiB")),
    ])
}
