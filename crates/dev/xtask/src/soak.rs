//! `cargo xtask soak`: the simulator's generated scenarios, for as long as is given, going on where they stopped. What it
//! counts begins anew when something that decides has changed.

use std::collections::BTreeSet;
use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::{Error, Result};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use test_support::program;
use test_support::report::{self, Report};

/// Crates whose sources decide what comes of a seed.
const DECIDING: [&str; 10] = [
    "xml",
    "cib",
    "language",
    "transition",
    "scheduler",
    "interlock",
    "cluster",
    "cluster-types",
    "random",
    "simulator",
];

/// The runner's arguments in every test run, in two lanes that run side by side.
pub const TEST: [&[&str]; 2] = [&["injected", "regressions", "wide 1 250"], &["wide 251 750"]];

/// `soak` looks at the clock after so many seeds.
const BATCH: u64 = 100;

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
        let runner = program::example(root, "seeds").map_err(Error::other)?;
        tally.next = options.first.unwrap_or(tally.next);
        let last = tally.next.saturating_add(options.seeds);
        let time = Duration::from_secs(options.minutes.saturating_mul(60));
        let has_passed = soak(&runner, &mut tally, last, time)?;
        println!("since the last change of what decides: {}", tally.text());
        Ok(has_passed)
    });
    report::exit(soaked.map_err(|error| format!("soak: {error}")))
}

/// As a test: the same runs each time, however long they take, so that a failure comes from the change. They are not part of
/// the tally.
pub fn test(root: &Path, report: &mut Report) {
    let run = |lane: &[&str]| {
        let mut report = Report::default();
        lane.iter().for_each(|arguments| record(root, arguments, &mut report));
        report
    };
    std::thread::scope(|scope| {
        for lane in TEST.map(|lane| scope.spawn(move || run(lane))) {
            lane.join().map(|it| report.add(it)).unwrap_or_else(|_| report.fail("seeds were aborted", 1));
        }
    });
}

/// One test: the runner must exit with 0 for these arguments.
pub fn record(root: &Path, arguments: &str, report: &mut Report) {
    match program::example(root, "seeds").map_err(Error::other).and_then(|runner| play(&runner, arguments)) {
        Ok(true) => report.pass(1),
        Ok(false) => report.fail(format!("seeds {arguments}: some runs failed"), 1),
        Err(error) => report.fail(format!("seeds {arguments}: {error}"), 1),
    }
}

/// What was run since the last change of what decides.
struct Tally {
    file: PathBuf,
    sources: String,
    next: u64,
    seeds: u64,
    /// The first seed of each batch with a failure that is not listed.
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
            broken: broken.filter_map(|seed| seed.parse().ok()).collect(),
            file,
            sources,
        })
    }

    fn write(&self) -> Result<()> {
        let Tally { file, sources, next, seeds, .. } = self;
        let broken = self.broken.iter().map(u64::to_string).collect::<Vec<_>>().join(" ");
        fs::write(file, format!("sources {sources}\nnext {next}\nseeds {seeds}\nbroken {broken}\n"))
    }

    fn text(&self) -> String {
        format!("{} seeds; first seeds of the batches that failed: {:?}", self.seeds, self.broken)
    }
}

/// Runs seeds up to `last`, or until the time is over. True if all batches have passed.
fn soak(runner: &Path, tally: &mut Tally, last: u64, time: Duration) -> Result<bool> {
    let (begun, mut has_passed) = (Instant::now(), true);
    while begun.elapsed() < time && tally.next < last {
        let count = BATCH.min(last - tally.next);
        if !play(runner, &format!("wide {} {count}", tally.next))? {
            tally.broken.insert(tally.next);
            has_passed = false;
        }
        tally.next += count;
        tally.seeds += count;
        tally.write()?;
    }
    Ok(has_passed)
}

/// Whether the runner exits with 0. It has the lowest priority, so that tests on hosts keep their times.
fn play(runner: &Path, arguments: &str) -> Result<bool> {
    Ok(Command::new("nice").args(["-n", "19"]).arg(runner).args(arguments.split(' ')).status()?.success())
}

/// Of all sources that decide.
fn digest(root: &Path) -> Result<String> {
    let mut hasher = DefaultHasher::new();
    for name in DECIDING {
        digest_folder(&crate::layers::folder(root, name).join("src"), &mut hasher)?;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failing_batch_fails_the_soak_also_when_it_is_repeated() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut tally = Tally {
            file: file.path().into(),
            sources: String::new(),
            next: 1,
            seeds: 0,
            broken: BTreeSet::new(),
        };
        for (runner, expected) in [("true", true), ("false", false), ("false", false)] {
            tally.next = 1;
            assert_eq!(soak(Path::new(runner), &mut tally, 2, Duration::MAX).unwrap(), expected);
        }
        assert_eq!(tally.broken, [1].into());
    }
}
