//! A small part of what `seeds wide` and `seeds stories` play.

#![allow(clippy::disallowed_methods, reason = "scenarios are files")]

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;

use simulator::sabotage::Sabotage;
use simulator::scenario::{Failure, Story};
use simulator::wide::{KnownFaults, generate, without_interlock};

pub const SEEDS: Range<u64> = 1..21;

/// The names and texts of the scenarios in a folder of `tests`.
pub fn scenarios(folder: &str) -> Vec<(String, String)> {
    let entries =
        fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(folder)).expect("a folder");
    let read = |path: &Path| Some((path.file_stem()?.to_str()?.to_owned(), fs::read_to_string(path).ok()?));
    entries.flatten().map(|entry| read(&entry.path()).expect("a text file")).collect()
}

fn kind(scenario: &str) -> Option<String> {
    Failure::of(scenario, None).unwrap_or_else(|fault| panic!("{fault}\n{scenario}")).map(|it| it.kind())
}

pub fn known_faults() -> KnownFaults {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/known-faults.txt");
    KnownFaults::parse(&fs::read_to_string(file).expect("it can be read")).expect("the list is well-formed")
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn each_known_fault_still_fails_its_check() {
    let (known, files) = (known_faults(), BTreeMap::from_iter(scenarios("known-faults")));
    assert_eq!(Vec::from_iter(files.keys()), Vec::from_iter(known.scenarios.keys()));
    let check = |(name, text): (&String, &String)| {
        let is_routine = known.scenarios[name] == Failure::REFUSAL;
        let bug =
            Sabotage::in_plans_or_status().find(|it| text.contains(&format!("# needs the bug: {it:?}\n")));
        assert!(bug.is_none() || kind(text).is_none(), "{name} also fails without the bug");
        let failure = if is_routine { Failure::of_routine(text) } else { Failure::of(text, bug) };
        known.check(name, failure.unwrap().map(|it| it.kind()).as_deref()).err()
    };
    assert_eq!(files.iter().filter_map(check).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_planner_that_orders_at_random_causes_double_starts_and_promotions() {
    let failures = || {
        SEEDS.filter_map(|seed| {
            Failure::of(&without_interlock(&generate(seed)), Some(Sabotage::RandomActions)).unwrap()
        })
    };
    for is_promotion in [false, true] {
        assert!(failures().any(|it| it.is_double_start() && it.kind().contains("promoted") == is_promotion));
    }
}

#[test]
fn every_story_ends_well_without_a_fault() {
    let stories = scenarios("stories");
    assert!(stories.len() >= 12);
    for (name, text) in stories {
        assert_eq!(kind(&format!("check all\n{text}recover\n")), None, "{name}");
    }
}

fn interrupted_move(bug: Option<Sabotage>) -> Story {
    let text = include_str!("../stories/move.scenario");
    let text = if bug.is_some() { without_interlock(text) } else { text.to_owned() };
    let mut story = Story::begin(&text, bug).expect("it plays");
    assert!((0..5).all(|_| story.advance()));
    story
}

#[test]
fn a_move_survives_every_fault_at_one_delivery() {
    let runs: Vec<_> = interrupted_move(None).interruptions().collect();
    assert!(runs.len() >= 30, "{}", runs.len());
    for (scenario, failure) in runs {
        assert_eq!(failure, None, "{scenario}");
    }
}

#[test]
fn the_scenario_of_an_interruption_repeats_its_failure() {
    let bug = Some(Sabotage::NobodyIsFenced);
    let (scenario, failure) =
        interrupted_move(bug).interruptions().find(|(_, it)| it.is_some()).expect("it is caught");
    assert_eq!(Failure::of(&scenario, bug).unwrap(), failure);
}
