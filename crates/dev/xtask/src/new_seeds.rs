//! `cargo xtask soak --minutes N`: the simulator's generated scenarios, for as long as is given, going on where they stopped. What it
//! counts begins anew when something that decides has changed.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Error, Result};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use test_support::program;
use test_support::report;

use crate::searches::{self, play};
use crate::sources::Scope;

/// `soak` looks at the clock after so many seeds.
const BATCH: u64 = 100;

/// The searches play the seeds before this one.
const FIRST: u64 = 3001;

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
        let runner = searches::runner(root).map_err(Error::other)?;
        tally.next = options.first.unwrap_or(tally.next);
        let last = tally.next.saturating_add(options.seeds);
        let time = Duration::from_secs(options.minutes.saturating_mul(60));
        let has_passed = soak(&runner, &mut tally, last, time)?;
        println!("since the last change of what decides: {}", tally.text());
        Ok(has_passed)
    });
    report::exit(soaked.map_err(|error| format!("soak: {error}")))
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
        let sources = format!("{:016x}", Scope::Search.fingerprint(root, "seeds").map_err(Error::other)?);
        let known = fs::read_to_string(&file).unwrap_or_default();
        let field =
            |name: &str| known.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim();
        let same = field("sources") == sources;
        let number = |name: &str| field(name).parse().ok().filter(|_| same).unwrap_or(0);
        let broken = field("broken").split(' ').filter(|_| same);
        Ok(Tally {
            next: field("next").parse().unwrap_or(FIRST),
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
