//! On each recorded case: whatever is stopped, blocked or unpromoted has a cause, and doing what `why` says changes
//! the next plan as promised.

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
    assert!(wrong.is_empty(), "{} causes that do not help:\n{}", wrong.len(), wrong.join("\n"));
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
    wrong.map(|(obstacles, ids)| format!("{name}: {ids:?}: {obstacles:?}")).collect()
}

/// Resources with the same causes are mended together.
fn by_cause(found: Vec<Shortcoming>) -> BTreeMap<Vec<Obstacle>, BTreeSet<String>> {
    let mut groups: BTreeMap<Vec<Obstacle>, BTreeSet<String>> = BTreeMap::new();
    for it in found {
        groups.entry(it.obstacles).or_default().insert(it.id);
    }
    groups
}
