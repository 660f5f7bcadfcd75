//! `cargo xtask soak`: the simulator's random runs, for as long as is given, going on where they stopped. What it
//! counts begins anew when something that decides has changed.

use std::collections::BTreeSet;
use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::{BufRead, BufReader, Error, Result};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use test_support::program;
use test_support::report::{self, Report};

/// Crates whose sources decide what comes of a seed.
const DECIDING: [&str; 6] = ["xml", "cib", "transition", "scheduler", "cluster", "simulator"];

/// The seeds that every test run has, and how long at most.
const TEST: (Range<u64>, Duration) = (1..1001, Duration::from_secs(420));

/// Between two lines of progress.
const PROGRESS: Duration = Duration::from_secs(30);

pub struct Options {
    minutes: u64,
    /// At most so many.
    seeds: u64,
    first: Option<u64>,
}

impl Options {
    pub fn parse(words: &[&str]) -> std::result::Result<Options, String> {
        let mut options = Options { minutes: 10, seeds: u64::MAX, first: None };
        let mut words = words.iter();
        while let Some(option) = words.next() {
            let number = words.next().and_then(|word| word.parse::<u64>().ok());
            let number = number.ok_or_else(|| format!("{option} needs a number"));
            match *option {
                "--minutes" => options.minutes = number?,
                "--seeds" => options.seeds = number?,
                "--first" => options.first = Some(number?),
                other => return Err(format!("unknown option {other:?} of soak")),
            }
        }
        Ok(options)
    }
}

/// Runs seeds that were not run before until the time is over.
pub fn run(root: &Path, options: &Options) -> ExitCode {
    let soaked = Tally::read(root).and_then(|mut tally| {
        let before = tally.broken.len();
        tally.next = options.first.unwrap_or(tally.next);
        let last = tally.next.saturating_add(options.seeds);
        soak(root, &mut tally, last, Duration::from_secs(options.minutes.saturating_mul(60)))?;
        println!("since the last change of what decides: {}", tally.text());
        Ok(tally.broken.len() == before)
    });
    report::exit(soaked.map_err(|error| format!("soak: {error}")))
}

/// As a test: the same seeds each time, so that a failure comes from the change. They are no part of the tally.
pub fn test(root: &Path, report: &mut Report) {
    test_seeds(root, TEST.0, TEST.1, report);
    let plays = [
        ("planted", "planted faults that are not found, or not only with them"),
        ("mended", "a seed that was mended breaks something again"),
    ];
    let played = at_once(plays, |(word, _)| play(root, word));
    for ((word, problem), outcome) in plays.into_iter().zip(played) {
        match outcome {
            Ok(true) => report.pass(1),
            Ok(false) => report.fail(problem, 1),
            Err(error) => report.fail(format!("seeds {word}: {error}"), 1),
        }
    }
}

/// One test, however many seeds it has. A note says how many were run within the time.
pub fn test_seeds(root: &Path, seeds: Range<u64>, time: Duration, report: &mut Report) {
    let run = |seeds: Range<u64>| {
        let mut tally = Tally { next: seeds.start, ..Tally::default() };
        soak(root, &mut tally, seeds.end, time).map(|()| tally)
    };
    let Range { start, end } = seeds;
    let outcome = match at_once([start..start.midpoint(end), start.midpoint(end)..end], run) {
        [Err(error), _] | [_, Err(error)] => Err(error.to_string()),
        [Ok(one), Ok(other)] => {
            println!("{}\n{}", one.text(), other.text());
            report.notes.push(format!(
                "simulated {} of {} seeds from {start}",
                one.seeds + other.seeds,
                end - start
            ));
            let broken = &one.broken | &other.broken;
            if broken.is_empty() { Ok(()) } else { Err(format!("these seeds fail: {broken:?}")) }
        }
    };
    report.record("random runs", outcome);
}

/// Runs each in a thread of its own.
fn at_once<A: Send, T: Send, const N: usize>(
    all: [A; N],
    run: impl Fn(A) -> Result<T> + Sync,
) -> [Result<T>; N] {
    std::thread::scope(|scope| {
        let runs = all.map(|one| scope.spawn(|| run(one)));
        runs.map(|run| run.join().unwrap_or_else(|_| Err(Error::other("broke off"))))
    })
}

/// What was run since the last change of what decides.
#[derive(Default)]
struct Tally {
    /// Where it is kept, if it is.
    file: Option<PathBuf>,
    sources: String,
    next: u64,
    seeds: u64,
    /// Seconds that the clusters lived.
    simulated: u64,
    /// What happened to them and changed something.
    faults: u64,
    broken: BTreeSet<u64>,
}

impl Tally {
    fn read(root: &Path) -> Result<Tally> {
        let file = program::target(root).join("soak.txt");
        let sources = digest(root)?;
        let known = fs::read_to_string(&file).unwrap_or_default();
        let field =
            |name: &str| known.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim();
        let same = field("sources") == sources;
        let number = |name: &str| field(name).parse().ok().filter(|_| same).unwrap_or(0);
        let broken = field("broken").split(' ').filter(|_| same);
        Ok(Tally {
            next: field("next").parse().unwrap_or(1),
            seeds: number("seeds"),
            simulated: number("simulated"),
            faults: number("faults"),
            broken: broken.filter_map(|seed| seed.parse().ok()).collect(),
            file: Some(file),
            sources,
        })
    }

    fn write(&self) -> Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        let Tally { sources, next, seeds, simulated, faults, .. } = self;
        let broken = self.broken.iter().map(u64::to_string).collect::<Vec<_>>().join(" ");
        let counts = format!("seeds {seeds}\nsimulated {simulated}\nfaults {faults}");
        fs::write(file, format!("sources {sources}\nnext {next}\n{counts}\nbroken {broken}\n"))
    }

    /// Takes a line of the runner: the next seed, and the simulated seconds and the faults since its last line.
    fn take(&mut self, line: &str) -> Option<()> {
        let mut numbers = line.strip_prefix("next ")?.split(' ').map(str::parse::<u64>);
        let (next, simulated, faults) = (numbers.next()?.ok()?, numbers.next()?.ok()?, numbers.next()?.ok()?);
        self.seeds += next.checked_sub(self.next)?;
        self.simulated += simulated;
        self.faults += faults;
        self.next = next;
        Some(())
    }

    fn text(&self) -> String {
        let (seeds, hours, faults, broken) = (self.seeds, self.simulated / 3600, self.faults, &self.broken);
        format!(
            "{seeds} seeds, {hours} hours of clusters, {faults} faults; seeds that broke something: {broken:?}"
        )
    }
}

/// Runs seeds up to `last`, or until the time is over; building the runner does not count.
fn soak(root: &Path, tally: &mut Tally, last: u64, time: Duration) -> Result<()> {
    let runner = program::example(root, "seeds").map_err(Error::other)?;
    let end = Instant::now() + time;
    while Instant::now() < end && tally.next < last {
        run_seeds(&runner, tally, last, end.saturating_duration_since(Instant::now()))?;
    }
    Ok(())
}

/// With the lowest priority, so that tests on hosts keep their times.
fn in_background(runner: &Path) -> Command {
    let mut command = Command::new("nice");
    command.args(["-n", "19"]).arg(runner);
    command
}

/// Whether the runner ends well with these arguments.
pub fn play(root: &Path, arguments: &str) -> Result<bool> {
    Ok(in_background(&program::example(root, "seeds").map_err(Error::other)?)
        .args(arguments.split(' '))
        .status()?
        .success())
}

/// Runs seeds up to one that breaks something, which is told with its timeline.
fn run_seeds(runner: &Path, tally: &mut Tally, last: u64, time: Duration) -> Result<()> {
    let numbers = [tally.next, last - tally.next, time.as_secs().max(1)].map(|number| number.to_string());
    let mut child = in_background(runner).args(numbers).stdout(Stdio::piped()).spawn()?;
    let mut shown = Instant::now();
    for line in child.stdout.take().into_iter().flat_map(|stdout| BufReader::new(stdout).lines()) {
        let line = line?;
        match tally.take(&line) {
            Some(()) => tally.write()?,
            None => println!("{line}"),
        }
        if shown.elapsed() > PROGRESS {
            println!("  at seed {}", tally.next);
            shown = Instant::now();
        }
    }
    if !child.wait()?.success() {
        println!("\nrepeat it with SEED={} cargo test -p simulator random", tally.next);
        tally.broken.insert(tally.next);
        tally.next += 1;
        tally.seeds += 1;
        tally.write()?;
    }
    Ok(())
}

/// Of all sources that decide.
fn digest(root: &Path) -> Result<String> {
    let mut hasher = DefaultHasher::new();
    for name in DECIDING {
        digest_folder(&root.join("crates").join(name).join("src"), &mut hasher)?;
    }
    Ok(format!("{:016x}", hasher.finish()))
}

fn digest_folder(folder: &Path, hasher: &mut DefaultHasher) -> Result<()> {
    let entries = fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
    for path in entries.collect::<Result<BTreeSet<PathBuf>>>()? {
        if path.is_dir() {
            digest_folder(&path, hasher)?;
        } else {
            path.file_name().hash(hasher);
            fs::read(&path)?.hash(hasher);
        }
    }
    Ok(())
}
