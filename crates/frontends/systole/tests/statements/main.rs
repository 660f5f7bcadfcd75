//! Grades what `status` and `incidents` say on each node of simulated clusters, as the random test does on real hosts.
//!
//! `SEED=7` prints one seed's scenario and findings, and `SEED=1..5000` plays these seeds. `UPDATE=1` writes the list of known faults.

mod answers;
mod deck;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::{env, fs};

use grader::known::KnownFaults;
use grader::{Check, Grader, Grades, Span, Tolerance, Truth};
use serde_json::Value;
use simulator::scenario::{Look, observe};

#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The seeds of the soak. The list of known faults has only these.
const SEEDS: RangeInclusive<u64> = 1..=60;

const KNOWN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/statements/known-faults.list");

/// An agent takes a second, and an outage is stated from the beginning of a stop.
const TOLERANCE: Tolerance = Tolerance { timing: 2000, shortest_loss: 0, restarts_disturb: false };

/// The grades of each step; the first is the cluster's start. `falsify` may change each answer.
fn grade(scenario: &str, truth: Truth, falsify: fn(&mut Value)) -> Vec<Grades> {
    let (mut steps, mut logs, mut since) = (vec![Grades::default()], answers::EventLogs::default(), None);
    let mut before: BTreeMap<String, Value> = BTreeMap::new();
    let mut look = |Look { world, truth, time, follows_single_fault, is_repaired }: Look<'_>| {
        let mut grader = Grader::new(truth, TOLERANCE, Span::new(*since.get_or_insert(time), time));
        for (name, status) in std::mem::take(&mut before).iter().filter(|_| follows_single_fault) {
            grader.failover(name, status, time);
        }
        logs.update(world);

        let awake = world.hosts.values().filter(|host| !world.bus.frozen.contains(&host.id));
        for (name, node) in awake.filter_map(|host| Some((&host.name, host.node.as_ref()?))) {
            let mut status = answers::status(node, time);
            falsify(&mut status);
            grader.status(name, time, &status);
            before.insert(name.clone(), status);
            if let Some(since) = since.filter(|_| is_repaired) {
                let answer = |records: Vec<String>| {
                    let mut incidents = logs.incidents(&records, node, since, time);
                    falsify(&mut incidents);
                    incidents
                };
                // all members read the same records
                let members = answers::members(node);
                if members.first() == Some(name) {
                    grader.incidents(name, &answer(members));
                }
                if name == "node1" {
                    grader.incidents_of_one_node("node1 alone", &answer(vec![name.clone()]));
                }
            }
        }
        steps.last_mut().into_iter().for_each(|it| it.add(grader.grades.clone()));
        if is_repaired {
            since = Some(time);
            steps.push(Grades::default());
        }
    };
    observe(scenario, truth, &mut look).unwrap_or_else(|fault| panic!("{fault}\n{scenario}"));
    steps
}

#[test]
fn statements_are_true_or_known_to_be_wrong() {
    let number = |text: &str| text.parse::<u64>().expect("SEED is N or FIRST..LAST");
    let chosen = env::var("SEED").ok().map(|it| {
        it.split_once("..").map_or_else(|| number(&it)..=number(&it), |(a, b)| number(a)..=number(b))
    });
    let list = fs::read_to_string(KNOWN).unwrap();
    let known = KnownFaults::parse(&list).unwrap();
    let (mut total, mut differences, mut lines) = (Grades::default(), Vec::new(), String::new());
    for seed in chosen.clone().unwrap_or(test_data::sample::size(1..=3, SEEDS)) {
        let (scenario, truth) = deck::draw(seed);
        if chosen == Some(seed..=seed) {
            println!(
                "{}",
                simulator::scenario::play(&scenario, &simulator::scenario::no_files).unwrap().text
            );
        }
        for (step, grades) in grade(&scenario, truth, |_| {}).into_iter().enumerate() {
            let case = format!("seed{seed} {step}");
            grades
                .findings
                .iter()
                .filter(|_| chosen.is_some())
                .for_each(|it| println!("{case}: {}: {}", it.check, it.text));
            differences.extend(known.differences(&case, &grades.findings));
            lines.extend(KnownFaults::line(&case, &grades.findings).map(|it| it + "\n"));
            total.add(grades);
        }
    }
    println!("{}", total.table());
    if env::var_os("UPDATE").is_some() && chosen.is_none() {
        let header =
            String::from_iter(list.lines().take_while(|it| it.starts_with('#')).map(|it| format!("{it}\n")));
        return fs::write(KNOWN, header + &lines).unwrap();
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    let (unknown, all) = (total.unexplained, total.outages);
    assert!(
        10 * unknown <= all || chosen.is_some_and(|it| it.start() == it.end()),
        "{unknown} of {all} outages have no cause"
    );
}

/// The beginning of a scenario with so many nodes, up to its first fault.
fn started_cluster(nodes: usize) -> (String, Truth) {
    let (scenario, truth) =
        (1..).map(deck::draw).find(|it| it.1.nodes.len() == nodes).expect("some seed has so many");
    (scenario.split_inclusive("recover\n").next().unwrap_or_default().to_owned(), truth)
}

/// The checks that fail after these events on three nodes.
fn failing(events: &str, falsify: fn(&mut Value)) -> Vec<Check> {
    let (setup, truth) = started_cluster(3);
    let steps = grade(&format!("{setup}boot takes 3m\n{events}\nrecover\n"), truth, falsify);
    let mut checks = Vec::from_iter(steps.into_iter().flat_map(|it| it.findings).map(|it| it.check));
    checks.sort();
    checks.dedup();
    checks
}

/// Changes each item of the answer's array with this name.
fn each(answer: &mut Value, name: &str, change: impl Fn(&mut Value)) {
    answer.get_mut(name).and_then(Value::as_array_mut).into_iter().flatten().for_each(change);
}

#[test]
fn each_kind_of_false_statement_is_found() {
    assert_eq!(failing("fail web", |_| {}), []);
    let up = |it: &mut Value| each(it, "services", |it| it["state"] = "up".into());
    assert!(failing("stop node1 node2", up).contains(&Check::FalseUp));
    let ready =
        |it: &mut Value| each(it, "services", |it| it["failover"] = serde_json::json!({ "state": "ready" }));
    assert!(failing("stop node1\npower off node2", ready).contains(&Check::FalseFailover));
    let alarm = |it: &mut Value| {
        it["risks"] = serde_json::json!([{ "cause": "node", "node": "node3", "state": "offline" }]);
    };
    assert_eq!(failing("fail web", alarm), [Check::FalseWarning]);
    let silence = |it: &mut Value| each(it, "incidents", |it| it["outages"] = Value::Null);
    assert_eq!(failing("fail web", silence), [Check::MissingOutage]);
    let longer = |it: &mut Value| {
        each(it, "incidents", |it| each(it, "outages", |it| it["at_least_ms"] = 99_000.into()))
    };
    assert_eq!(failing("fail web", longer), [Check::WrongLength]);
    let other =
        |it: &mut Value| each(it, "incidents", |it| each(it, "outages", |it| it["service"] = "db".into()));
    assert!(failing("fail web", other).contains(&Check::InventedOutage));
    let blame = |it: &mut Value| each(it, "incidents", |it| it["kind"] = "split".into());
    assert_eq!(failing("fail web", blame), [Check::WrongCause]);
}

/// The causes that node1's record alone and all records give after each step.
fn causes(scenario: &str, truth: &Truth) -> Vec<Vec<String>> {
    let (mut logs, mut all) = (answers::EventLogs::default(), Vec::new());
    let mut look = |Look { world, truth, is_repaired, time, .. }: Look<'_>| {
        logs.update(world);
        let Some(node) = world.hosts.values().find_map(|it| it.node.as_ref()).filter(|_| is_repaired) else {
            return;
        };
        all.extend([&truth.nodes[..1], &truth.nodes].map(|records| logs.causes(records, node, time)));
    };
    observe(scenario, truth.clone(), &mut look).unwrap_or_else(|fault| panic!("{fault}\n{scenario}"));
    all
}

#[test]
fn a_node_that_was_briefly_cut_off_does_not_take_the_others_for_lost() {
    let (setup, truth) = started_cluster(5);
    let split = "the network was split: node1 was cut off, and kept running";
    for (before, expected) in [("", &[split][..]), ("after 5s power off node5\n", &[split, "node5 was lost"])]
    {
        let steps = format!("{before}after 300ms split node1\nafter 100ms heal\nrecover\n");
        let found = causes(&format!("{setup}{steps}"), &truth);
        assert_eq!(found[found.len() - 2..], [expected, expected], "{steps}");
    }
}

const FAULTS: [&str; 7] = [
    "split node2",
    "stop node1",
    "fail web",
    "power off node1",
    "kill node3",
    "fence node2",
    "outage 90s node1 node2 node3",
];

#[test]
fn a_stepped_clock_or_a_long_token_changes_no_cause() {
    let (setup, truth) = started_cluster(3);
    let mut changed = Vec::new();
    for fault in FAULTS.into_iter().take(test_data::sample::size(2, FAULTS.len())) {
        let of = |before: &str, during: &str| {
            let steps = format!("{before}\nafter 5s {fault}\nafter 2s {during}\nafter 2m heal\nrecover\n");
            causes(&format!("{setup}boot takes 3m\n{steps}"), &truth)
        };
        let right = "clock node1 0s ahead";
        let usual = of(right, right);
        assert!(usual.last().is_some_and(|it| !it.is_empty()), "{fault}");
        let mut compare = |before: &str, during: &str| {
            let found = of(before, during);
            changed.extend(
                (found != usual).then(|| format!("{before}; {fault}; {during}: {found:?}, not {usual:?}")),
            );
        };
        compare("detection takes 30s", right);
        for step in
            ["clock node1 2h ahead", "clock node1 2h behind", "clock node2 7s behind", "clock node3 3m ahead"]
        {
            compare(step, right);
            compare(right, step);
        }
    }
    assert!(changed.is_empty(), "{}", changed.join("\n"));
}
