//! On each recorded case: whatever is stopped, blocked or unpromoted has a cause, and doing what `why` says changes
//! the next plan as promised. The exceptions are in `unsolved.txt`.

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::{Clock, Zone};
use test_data::scheduler::Input;
use view::why::{Facts, Obstacle, Remedy, Shortcoming, prospect, shortcomings};

use super::super::input;

test_data::test_scheduler_inputs!(what_a_cause_says_helps);

fn what_a_cause_says_helps(inputs: &[Input]) {
    let wrong = |inputs: &[Input]| inputs.iter().flat_map(unsolved).collect::<Vec<_>>();
    let halves = inputs.split_at(inputs.len() / 2);
    let wrong = std::thread::scope(|scope| {
        let other = scope.spawn(|| wrong(halves.1));
        [wrong(halves.0), other.join().unwrap()].concat()
    });
    let is_played = |line: &&str| inputs.iter().any(|input| line.split(':').next() == Some(&input.name));
    let known: Vec<&str> = include_str!("unsolved.txt").lines().filter(is_played).collect();
    test_data::assert_known_differences(&wrong, &known.join("\n"));
}

/// Resources without a cause, or with one that does not help.
fn unsolved(Input { name, text }: &Input) -> Vec<String> {
    let (document, now) = input(text);
    let (cib, _) = Cib::from_document(&document);
    let now: Clock = Zone::UTC.at(now).into();
    let groups = by_cause(shortcomings(&cib, now, &Facts::default()));
    let wrong = groups.into_iter().filter(|(obstacles, ids)| {
        let waits = obstacles.iter().any(|it| it.cause.remedy() == Remedy::Wait);
        !waits && prospect(&cib, now, ids, obstacles).is_none()
    });
    wrong.map(|(_, ids)| format!("{name}: {}", Vec::from_iter(ids).join(" "))).collect()
}

/// Resources with the same causes are mended together.
fn by_cause(found: Vec<Shortcoming>) -> BTreeMap<Vec<Obstacle>, BTreeSet<String>> {
    let mut groups: BTreeMap<Vec<Obstacle>, BTreeSet<String>> = BTreeMap::new();
    for it in found {
        groups.entry(it.obstacles).or_default().insert(it.id);
    }
    groups
}
