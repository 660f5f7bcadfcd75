//! `seeds wide`, `seeds stories` and `seeds play`: generated scenarios, with their failures grouped by kind.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use simulator::sabotage::Sabotage;
use simulator::scenario::{Failure, Story, no_files, play_with, timeline};
use simulator::wide::{KnownFaults, generate, shrink, without_faults};

use super::PAUSE;

pub const USAGE: &str = "\
seeds wide FIRST COUNT   play the scenarios of these seeds
seeds wide SEED          print one with its trace
seeds routine FIRST COUNT  the same clusters without faults; a refusal by the interlock is a failure
seeds bugs FIRST COUNT   play them with each injected bug in plans or status; a double start is a failure
seeds stories [NAME...]  try every fault at every delivery of the stories in tests/stories
seeds inspect FILE       print all events of a scenario, and write its plan inputs to the current folder
seeds play FILE...       print scenario files with their traces
    --out FOLDER         shrink one scenario for each kind of failure, and write it there
    --with LINE          add a line before the start, such as 'property batch-limit=1'
    --bug NAME           inject a bug, such as RandomActions; recovery is not checked then
    --every N            stories: only every Nth delivery
    --only WORD          stories: only the faults that begin with it, such as restart
    --known runs         wide, routine, bugs: results must be those in tests/known-faults.txt (the default)
    --known record       write the results into that list; a second copy or a new kind of failure is still an error";

/// After this many attempts a scenario is written as it is; `seeds play FILE --out FOLDER` shrinks it further.
const SHRINK_ATTEMPTS: usize = 300;

type Outcome<T> = Result<T, Box<dyn Error>>;

/// How results are compared with the known faults.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Known {
    #[default]
    Runs,
    Record,
}

/// Where the scenarios and the known faults come from.
pub struct Sources {
    /// The folder with `known-faults.txt` and the folders of scenarios.
    pub folder: PathBuf,
    pub wide: fn(u64) -> String,
    pub routine: fn(u64) -> String,
}

impl Default for Sources {
    fn default() -> Sources {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
        Sources { folder, wide: generate, routine: without_faults }
    }
}

#[derive(Default)]
struct Search {
    sources: Sources,
    known: Known,
    /// The failure of each seed, by its name among the known faults.
    seeds: BTreeMap<String, Option<Failure>>,
    out: Option<PathBuf>,
    extra_lines: String,
    bug: Option<Sabotage>,
    every: usize,
    only: String,
    is_routine: bool,
    runs: usize,
    reported: Option<Instant>,
    /// By kind: the first scenario, and the names of all runs.
    failures: BTreeMap<String, (String, Vec<String>)>,
}

/// True if the search has passed.
pub fn run(mut arguments: &[&str], sources: Sources) -> Outcome<bool> {
    let mut search = Search { sources, ..Search::default() };
    while let [rest @ .., option, value] = arguments
        && option.starts_with("--")
    {
        match *option {
            "--out" => search.out = Some(value.into()),
            "--with" => search.extra_lines.insert_str(0, &format!("\n{value}")),
            "--every" => search.every = number(value)?,
            "--only" => search.only = (*value).to_owned(),
            "--known" => {
                search.known = match *value {
                    "runs" => Known::Runs,
                    "record" => Known::Record,
                    _ => return Err(format!("--known is runs or record, not '{value}'").into()),
                }
            }
            "--bug" => {
                let bug = Sabotage::ALL.iter().find(|bug| format!("{bug:?}") == *value);
                search.bug = Some(*bug.ok_or_else(|| format!("no bug '{value}' among {:?}", Sabotage::ALL))?);
            }
            _ => return Err(format!("unknown option {option}\n{USAGE}").into()),
        }
        arguments = rest;
    }
    match arguments {
        ["wide", first, count] => search.seeds(number(first)?, number(count)?)?,
        ["routine", first, count] => {
            search.is_routine = true;
            search.seeds(number(first)?, number(count)?)?;
        }
        ["bugs", first, count] => search.bugs(number(first)?, number(count)?)?,
        ["routine", seed] => search.show(seed, &(search.sources.routine)(number(seed)?))?,
        ["inspect", file] => {
            let text = timeline(&read(Path::new(file))?, search.bug, save_input);
            println!("{}", text.map_err(|fault| format!("{file}: {fault}"))?);
        }
        ["wide", seed] => search.show(seed, &(search.sources.wide)(number(seed)?))?,
        ["stories", names @ ..] => search.stories(names)?,
        ["play", files @ ..] if !files.is_empty() => {
            for file in files.iter().map(Path::new) {
                search.show(&stem(file), &read(file)?)?;
            }
        }
        _ => return Err(format!("usage:\n{USAGE}").into()),
    }
    search.report()?;
    if search.seeds.is_empty() { Ok(search.failures.is_empty()) } else { search.compare() }
}

fn save_input(input: &cluster::PlanInput) {
    static SAVED: AtomicUsize = AtomicUsize::new(0);
    let file = format!("pe-input-{}.xml", SAVED.fetch_add(1, Ordering::Relaxed));
    if let Err(error) = fs::write(&file, input.text()) {
        eprintln!("seeds: {file}: {error}");
    }
}

pub fn number<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("'{text}' is not a number"))
}

fn read(file: &Path) -> Result<String, String> {
    fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))
}

fn stem(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

impl Search {
    fn extended(&self, scenario: &str) -> String {
        scenario.replacen("\nstart", &format!("{}\nstart", self.extra_lines), 1)
    }

    /// The scenario with its trace; without, if it panics or has a mistake.
    fn traced(&self, scenario: &str) -> String {
        let played = std::panic::catch_unwind(|| play_with(scenario, &no_files, self.bug));
        played.ok().and_then(Result::ok).map_or_else(|| scenario.to_owned(), |played| played.text)
    }

    fn judge(&self, scenario: &str) -> Result<Option<Failure>, language::Fault> {
        if self.is_routine { Failure::of_routine(scenario) } else { Failure::of(scenario, self.bug) }
    }

    fn show(&mut self, name: &str, scenario: &str) -> Outcome<()> {
        print!("{}", self.traced(&self.extended(scenario)));
        self.play(name, scenario).map(drop)
    }

    fn seeds(&mut self, first: u64, count: usize) -> Outcome<()> {
        let generate = if self.is_routine { self.sources.routine } else { self.sources.wide };
        for seed in (first..).take(count) {
            let failure = self.play(&seed.to_string(), &generate(seed))?;
            // with other lines or a bug it is not the run that the list means
            if self.extra_lines.is_empty() && self.bug.is_none() {
                self.seeds
                    .insert(format!("{}-{seed}", if self.is_routine { "routine" } else { "wide" }), failure);
            }
        }
        Ok(())
    }

    /// Whether the seeds' results agree with the known faults.
    fn compare(&self) -> Outcome<bool> {
        let file = self.sources.folder.join("known-faults.txt");
        let text = read(&file)?;
        let known = KnownFaults::parse(&text).map_err(|error| format!("{}: {error}", file.display()))?;
        if self.known == Known::Record {
            fs::write(&file, known.record(&text, &self.seeds))?;
        }
        let counts = |failure: &Option<Failure>| {
            self.known == Known::Runs || failure.as_ref().is_some_and(|it| !known.excuses(it))
        };
        let results = self.seeds.iter().filter(|(_, failure)| counts(failure));
        let errors: Vec<String> = results
            .filter_map(|(name, failure)| {
                known.check(name, failure.as_ref().map(Failure::kind).as_deref()).err()
            })
            .collect();
        errors.iter().for_each(|error| eprintln!("error: {error}"));
        eprintln!("{} results differ from {}", errors.len(), file.display());
        Ok(errors.is_empty())
    }

    /// Each bug gets its own seeds.
    fn bugs(&mut self, first: u64, count: usize) -> Outcome<()> {
        let mut seeds = first..;
        for bug in Sabotage::in_plans_or_status() {
            for seed in seeds.by_ref().take(count) {
                let scenario = self.extended(&(self.sources.wide)(seed));
                let failure =
                    Failure::of(&scenario, Some(bug)).map_err(|fault| format!("{seed}: {fault}"))?;
                let (name, failure) = (format!("{bug:?}-{seed}"), failure.filter(Failure::is_second_copy));
                if self.extra_lines.is_empty() {
                    self.seeds.insert(name.clone(), failure.clone());
                }
                self.count(&name, scenario, failure);
            }
        }
        Ok(())
    }

    fn play(&mut self, name: &str, scenario: &str) -> Outcome<Option<Failure>> {
        let scenario = self.extended(scenario);
        let failure = self.judge(&scenario).map_err(|fault| format!("{name}: {fault}"))?;
        self.count(name, scenario, failure.clone());
        Ok(failure)
    }

    fn stories(&mut self, names: &[&str]) -> Outcome<()> {
        let folder = self.sources.folder.join("stories");
        let mut files: Vec<PathBuf> =
            names.iter().map(|name| folder.join(format!("{name}.scenario"))).collect();
        if files.is_empty() {
            files = fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<Outcome<_>>()?;
            files.sort();
        }
        for file in files {
            let name = stem(&file);
            let text = self.extended(&read(&file)?);
            let mut story =
                Story::begin(&text, self.bug).map_err(|fault| format!("{name}: {fault}"))?.only(&self.only);
            for delivery in (0..).step_by(self.every.max(1)) {
                for (scenario, failure) in story.interruptions() {
                    self.count(&format!("{name}-{delivery}"), scenario, failure);
                }
                if !(0..self.every.max(1)).all(|_| story.advance()) {
                    break;
                }
            }
        }
        Ok(())
    }

    fn count(&mut self, name: &str, scenario: String, failure: Option<Failure>) {
        self.runs += 1;
        if let Some(failure) = failure {
            eprintln!("{name}: {}", failure.0);
            self.failures.entry(failure.kind()).or_insert((scenario, Vec::new())).1.push(name.to_owned());
        }
        if self.reported.get_or_insert_with(Instant::now).elapsed() >= PAUSE {
            self.reported = None;
            eprintln!("at {name}: {}", self.totals());
        }
    }

    fn totals(&self) -> String {
        let failed: usize = self.failures.values().map(|(_, names)| names.len()).sum();
        format!("{failed} of {} runs failed", self.runs)
    }

    fn report(&self) -> Outcome<()> {
        eprintln!("{}", self.totals());
        for (kind, (_, names)) in &self.failures {
            eprintln!("{:>5}  {kind}: {}", names.len(), names.join(" "));
        }
        let Some(folder) = &self.out else { return Ok(()) };
        fs::create_dir_all(folder)?;
        // shrinking repeats a panic many times
        std::panic::set_hook(Box::new(|_| {}));
        for (kind, (scenario, names)) in &self.failures {
            let attempts = Cell::new(0);
            let fails = |text: &str| {
                attempts.replace(attempts.get() + 1) < SHRINK_ATTEMPTS
                    && matches!(self.judge(text), Ok(Some(it)) if it.kind() == *kind)
            };
            let words: Vec<&str> =
                kind.split(|one: char| !one.is_alphabetic()).filter(|it| !it.is_empty()).take(8).collect();
            let file = folder.join(format!("{}-{}.scenario", names[0], words.join("-")));
            fs::write(&file, format!("# fails with: {kind}\n{}", self.traced(&shrink(scenario, fails))))?;
            eprintln!("wrote {}", file.display());
        }
        Ok(())
    }
}
