//! `seeds regressions` and `seeds injected`: the scenarios in `tests/regressions` and `tests/injected-bugs`.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::ops::RangeInclusive;
use std::path::Path;

use cluster::Levels;
use simulator::sabotage::Sabotage;
use simulator::scenario::{Detection, Failure};

pub const USAGE: &str = "\
seeds regressions [--newest] [NAME...]  play tests/regressions at each protocol level from 2 on, or at the newest
seeds injected [BUG...]  play each injected bug in its scenario of tests/injected-bugs";

/// The last level without the interlock, and all later ones. A cluster speaks the older ones while it is upgraded.
pub const LEVELS: RangeInclusive<u16> = 2..=Levels::OWN.newest;

/// What begins the comment that lists the bugs of a scenario.
const EXPOSES: &str = "# exposes:";

type Outcome<T> = Result<T, Box<dyn Error>>;

/// The texts of a folder's scenarios, by name.
pub fn scenarios(folder: &Path) -> Outcome<BTreeMap<String, String>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))? {
        let path = entry?.path();
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        if path.extension().is_some_and(|it| it == "scenario") {
            found.insert(name, fs::read_to_string(&path)?);
        }
    }
    Ok(found)
}

/// The entries with these names; all if there are no names.
fn select<T>(mut all: BTreeMap<String, T>, names: &[&str]) -> Outcome<BTreeMap<String, T>> {
    if let Some(name) = names.iter().find(|name| !all.contains_key(**name)) {
        return Err(format!("there is no '{name}' among {:?}", all.keys()).into());
    }
    all.retain(|name, _| names.is_empty() || names.contains(&name.as_str()));
    Ok(all)
}

/// A regression at a protocol level. The level replaces the first line, a comment, so that errors have the file's line numbers.
pub fn at_level(name: &str, text: &str, level: u16) -> Result<String, String> {
    let rest = text.strip_prefix('#').and_then(|text| text.split_once('\n'));
    let (_, rest) = rest.ok_or_else(|| format!("{name}: the first line must be a comment"))?;
    let lost = if level < 4 { "checkpoints get lost\n" } else { "" };
    Ok(format!("protocol {level}\n{lost}{rest}"))
}

/// True if no check fails.
pub fn regressions(words: &[&str], tests: &Path) -> Outcome<bool> {
    let (levels, names) = match words {
        ["--newest", names @ ..] => (vec![*LEVELS.end()], names),
        names => (LEVELS.rev().collect(), names),
    };
    let (all, mut failed) = (select(scenarios(&tests.join("regressions"))?, names)?, 0);
    for (name, text) in &all {
        for &level in &levels {
            let failure = Failure::of(&at_level(name, text, level)?, None);
            if let Some(Failure(problem)) = failure.map_err(|fault| format!("{name}: {fault}"))? {
                println!("{name}, protocol {level}: {problem}");
                failed += 1;
            }
        }
    }
    println!("{} regressions at protocol levels {levels:?}: {failed} runs failed", all.len());
    Ok(failed == 0 && !all.is_empty())
}

/// True if each bug is caught or refused. A bug in plans or status must not get a second copy past the interlock.
pub fn injected_bugs(names: &[&str], tests: &Path) -> Outcome<bool> {
    let scenarios = scenarios(&tests.join("injected-bugs"))?;
    let bugs = select(Sabotage::ALL.iter().map(|bug| (format!("{bug:?}"), *bug)).collect(), names)?;
    let (mut caught, mut refused) = (0, 0);
    for (name, bug) in &bugs {
        let lists_bug = |text: &str| {
            let lists = text.lines().filter_map(|line| line.strip_prefix(EXPOSES));
            lists.flat_map(str::split_whitespace).any(|word| word == name)
        };
        let found = scenarios.iter().find(|(_, text)| lists_bug(text));
        let (file, text) = found.ok_or_else(|| format!("no scenario has '{EXPOSES} {name}'"))?;
        let is_guarded = Sabotage::in_plans_or_status().any(|guarded| guarded == *bug);
        let mut detection = Detection::of(text, *bug).map_err(|fault| format!("{file}: {fault}"))?;
        // the check that catches the bug ends the run, perhaps before a double start
        if is_guarded && matches!(detection, Detection::Caught(_)) {
            let later = Failure::of(text, Some(*bug)).map_err(|fault| format!("{file}: {fault}"))?;
            detection = later.filter(Failure::is_double_start).map_or(detection, Detection::Caught);
        }
        match detection {
            Detection::Caught(failure) if is_guarded && failure.is_double_start() => {
                println!("error: {name} gets past the interlock in {file}: {}", failure.0);
            }
            Detection::Caught(Failure(problem)) => {
                println!("{name} is caught: {}", problem.lines().next().unwrap_or_default());
                caught += 1;
            }
            Detection::Refused(report) => {
                println!("{name} is refused: {report}");
                refused += 1;
            }
            Detection::Missed => println!("error: {name} does not show in {file}"),
            Detection::Unrelated(problem) => println!("error: {file} fails without {name}: {problem}"),
        }
    }
    println!("{} injected bugs: {caught} caught, {refused} refused by the interlock", bugs.len());
    Ok(caught + refused == bugs.len())
}
