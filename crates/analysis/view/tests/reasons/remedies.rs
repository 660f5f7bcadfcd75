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
    let inputs = Vec::from_iter(test_data::sample::every(8, inputs));
    let wrong =
        test_data::sample::problems(&inputs, |it| Some(unsolved(it).join("; ")).filter(|it| !it.is_empty()));
    let is_played = |line: &&str| inputs.iter().any(|it| line.split(':').next() == Some(&it.name));
    let known = Vec::from_iter(WITHOUT_REMEDY.lines().filter(is_played));
    test_data::assert_known_differences(&wrong, &known.join("\n"));
}

/// The cluster never runs these actions. `why` names what they wait for, but knows no change that helps. Pacemaker's transition
/// fails too, except in seed-290 (`crates/dev/compare/tests/differences.txt`).
const WITHOUT_REMEDY: &str = "
# a cycle of guest3, p4 and vm3, after the earlier remedies
seed-054: vm3
# the fencing of node1 waits for a stop there that is not in the plan
seed-093: p0; seed-093: fence1 g1m0 g1m1 p3
# once the ticket is granted, fence0 waits for the end of a stop of g1 that is not in the plan
seed-194: fence0
# a cycle inside the cloned group c1g
seed-198: c0p:0 c0p:2 c1gm0:1 c1gm0:2 fence0 fence1 fence92:0 fence92:1 u3-podman-0 u3-podman-1 u3p:0 u3p:1
# p2 is promoted twice, and one of the two nodes is still joining
seed-220: p0 p2
# a cycle of p0 and the connection remote1, which is active twice
seed-255: p0 p3; seed-255: remote1
# a cycle of guest4 and its machine
seed-267: g0m2; seed-267: c1p:4 vm4
# a cycle of c0g, guest1 and its machine, once c0gm0 is managed
seed-290: c0gm0:3
# the starts of the connections u3-1 and u3-2 are not in the plan
seed-319: u3p:0; seed-319: u3p:2; seed-319: u3p:1
# guest1 waits for a start of its machine that is not in the plan
seed-391: c4gm1:2; seed-391: c4gm0:0 c4gm0:2 c4gm0:3 c4gm0:4 c4gm1:0 c4gm1:3 c4gm1:4 c4gm2:0 c4gm2:3 c4gm2:4
";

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
    let wrong = wrong
        .inspect(|(_, ids)| ids.iter().take(1).for_each(|id| print_attempts(name, cib.clone(), now, id)));
    wrong.map(|(_, ids)| format!("{name}: {}", Vec::from_iter(ids).join(" "))).collect()
}

/// Prints the obstacles that appear one after the other; `--nocapture` shows them.
fn print_attempts(name: &str, mut cib: Cib, now: Clock, id: &str) {
    let (mut text, mut last) = (format!("== {name} {id}\n"), Vec::new());
    for round in 0..8 {
        let found = shortcomings(&cib, now, &Facts::default()).into_iter().find(|it| it.id == id);
        let Some(found) = found.filter(|it| it.obstacles != last) else { break };
        last = found.obstacles;
        text.extend(last.iter().map(|it| format!("{round}: {}\n", it.sentence())));
        last.iter().for_each(|it| _ = it.cause.remedy().apply(&mut cib));
    }
    text.extend(view::why::why(&cib, now, id, None).as_ref().map(view::why::text));
    println!("{text}");
}

/// Resources with the same causes are mended together.
fn by_cause(found: Vec<Shortcoming>) -> BTreeMap<Vec<Obstacle>, BTreeSet<String>> {
    let mut groups: BTreeMap<Vec<Obstacle>, BTreeSet<String>> = BTreeMap::new();
    for it in found {
        groups.entry(it.obstacles).or_default().insert(it.id);
    }
    groups
}

test_data::test_scheduler_inputs!(every_service_that_is_down_has_a_cause);

fn every_service_that_is_down_has_a_cause(inputs: &[Input]) {
    let mut unexplained = Vec::new();
    for Input { name, text } in inputs {
        let (document, now) = input(text);
        let services = view::health::services(
            &Cib::from_document(&document).0,
            Zone::UTC.at(now).into(),
            &Facts::default(),
        );
        let causes = services.into_iter().flat_map(|it| it.obstacles).map(|it| it.cause);
        unexplained.extend(
            causes
                .filter(|it| matches!(it, view::why::Cause::Unexplained { .. }))
                .map(|it| format!("{name}: {}", it.short())),
        );
    }
    assert!(unexplained.is_empty(), "{unexplained:#?}");
}
