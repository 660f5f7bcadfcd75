use super::*;

/// A record with one incident, or none.
impl History for Option<Story> {
    fn story(&mut self, _: &[String], _: &[String], _: i64) -> Option<Story> {
        self.clone()
    }
}

/// Each step is `SECONDS CONDITION HOST [WORD...]`; `failed` is a failure at its beginning, `fault` one of the node n1 (with `second`,
/// of n2), and `takeover` a new tracker. With `restarted`, the service has a later start. `work` and `roll` are planned work.
/// With `:request`, `:join` or `:loss`, the record has such an incident.
fn entries(steps: &str) -> Vec<Entry> {
    play(&mut BTreeMap::new(), 1000, &format!("10 up n1, {steps}"))
}

fn play(records: &mut BTreeMap<String, Record>, mut now: i64, steps: &str) -> Vec<Entry> {
    let (mut tracker, mut failure, mut sent) = (Tracker::default(), None, Vec::new());
    let trouble = |key: &str| Trouble { key: key.to_owned(), text: key.to_owned(), advice: String::new() };
    for step in steps.split(", ") {
        let words = Vec::from_iter(step.split(' '));
        let has = |word: &str| words.contains(&word);
        let conditions = [
            ("lone", Condition::NoFailover),
            ("down", Condition::Down),
            ("unknown", Condition::Unknown),
            ("planned", Condition::Planned),
        ];
        let condition = conditions.iter().find(|it| has(it.0)).map_or(Condition::Up, |it| it.1);
        failure = has("failed").then(|| Failure { at: now, resource: "web".to_owned() }).or(failure);
        tracker = if has("takeover") { Tracker::default() } else { tracker };
        let node = if has("second") { "n2" } else { "n1" };
        let seen = Observed {
            name: "web".to_owned(),
            condition,
            hosts: Vec::from_iter(Some(words[2].to_owned()).filter(|it| it != "-")),
            parts: vec!["web".to_owned()],
            started: Some(has("restarted").into()),
            is_ready: condition == Condition::Up,
            trouble: (condition != Condition::Up).then(|| trouble(node)),
            is_fault: has("fault") && condition != Condition::Up,
            is_starting: has("starting"),
            is_blocked: has("blocked"),
            failure: failure.clone(),
        };
        let faults = BTreeMap::from_iter(has("fault").then(|| (node.to_owned(), trouble(node))));
        let work =
            [("roll", Work::Running), ("work", Work::Recent)].iter().find(|it| has(it.0)).map(|it| it.1);
        let nodes = Nodes { faults, work: work.unwrap_or_default() };
        let origins = [(":request", Origin::Request), (":join", Origin::Join), (":loss", Origin::Unplanned)];
        let mut story = origins.into_iter().find(|it| has(it.0)).map(|(word, origin)| Story {
            origin,
            cause: word[1..].to_owned(),
            downtime: if has("down") { "still down" } else { "9 s" }.to_owned(),
            is_open: has("down"),
            ..Story::default()
        });
        for _ in 0..words[0].parse().unwrap() {
            sent.extend(tracker.step(records, std::slice::from_ref(&seen), &nodes, &mut story, now));
            now += 1;
        }
    }
    sent
}

fn events(steps: &str) -> String {
    Vec::from_iter(entries(steps).into_iter().map(|it| it.event)).join(" ")
}

#[test]
fn a_task_is_down_until_it_is_known_to_work() {
    let summaries = |steps: &[(i64, &str)]| {
        let (mut tracker, mut records, mut sent) = (Tracker::default(), BTreeMap::new(), Vec::new());
        let states = steps.iter().flat_map(|(seconds, state)| (0..*seconds).map(|_| *state));
        for (now, state) in (1000..).zip(states) {
            let trouble = (state == "fails").then(Trouble::default);
            let task = Observed::task("db", "backup", trouble, state == "works");
            sent.extend(tracker.step(&mut records, &[task], &Nodes::default(), &mut None, now));
        }
        Vec::from_iter(sent.into_iter().map(|it| it.summary))
    };
    assert!(summaries(&[(60, "works"), (3, "fails"), (60, "works"), (60, "unknown")]).is_empty());
    let outage = [(60, "fails"), (900, "unknown"), (5, "works"), (60, "fails"), (60, "works")];
    assert_eq!(summaries(&outage[..4]), ["db/backup is down"]);
    assert_eq!(summaries(&outage), ["db/backup is down", "Resolved: db/backup works again"]);
}

#[test]
fn a_new_start_shows_an_outage_that_no_node_has_watched() {
    assert_eq!(events("60 up n1 restarted takeover"), "restarted");
    assert_eq!(events("15 unknown - fault work, 60 up n1 restarted work"), "restarted");
    assert_eq!(events("15 unknown - fault, 60 up n1"), "", "the majority has kept it running");
    assert_eq!(events("60 up n1 restarted work, 60 up n1 restarted"), "");
    assert_eq!(events("900 planned -, 60 up n1 restarted"), "");
    assert_eq!(events("30 down - fault, 30 up n1 restarted"), "down resolved");
}

#[test]
fn the_cause_comes_from_the_incident_and_is_told_later_if_that_is_not_known_yet() {
    let told = |steps| {
        Vec::from_iter(
            entries(steps).into_iter().map(|it| format!("{}/{}/{}", it.event, it.cause, it.downtime)),
        )
    };
    assert_eq!(told("4 down - fault :loss, 90 up n2 :loss"), ["moved/loss/9 s", "resolved//"]);
    assert_eq!(
        told("20 down - fault :loss, 90 up n1 :loss"),
        ["down/loss; now: n1/still down", "resolved/loss/9 s"]
    );
    assert_eq!(
        told("20 down - fault, 90 up n1 :loss"),
        ["down/not known yet; now: n1/", "resolved/loss/9 s"]
    );
    assert_eq!(
        told("1 down - failed, 10 up n1, 90 up n1 :loss"),
        ["restarted/not known yet/", "resolved/loss/9 s"]
    );
    assert_eq!(told("1 down - failed, 90 up n1 :loss"), ["restarted/loss/9 s"]);
}

#[test]
fn the_incident_decides_whether_a_move_was_planned() {
    assert_eq!(events("4 down -, 900 up n2 :request"), "");
    assert_eq!(events("4 down - fault roll, 900 up n2 :request"), "", "a passing state during the move");
    assert_eq!(events("4 down - roll, 900 up n2 roll :join"), "");
    assert_eq!(events("4 down -, 900 up n2 :join"), "moved resolved");
    assert_eq!(events("4 down - roll, 900 up n2 roll :loss"), "moved resolved");
    assert_eq!(events("4 down - failed roll, 900 up n2 roll :request"), "moved resolved");
    assert_eq!(events("4 down - work, 900 lone n2 fault :request"), "no-failover");
}

#[test]
fn work_that_stalls_is_reported() {
    assert_eq!(events("500 lone n1 roll, 60 up n1 work"), "");
    assert_eq!(events("700 lone n1 roll, 60 up n1 work"), "no-failover resolved");
    assert_eq!(events("100 down - roll :request, 60 up n2 roll :request"), "");
    assert_eq!(events("200 down - roll :request, 60 up n2 roll :request"), "down moved resolved");
}

#[test]
fn blocked_commits_are_reported_also_after_other_work() {
    assert_eq!(events("25 down - blocked work, 60 up n1 work"), "");
    assert_eq!(events("100 down - blocked roll, 60 up n1 work"), "");
    let sent = entries("35 down - blocked work");
    assert_eq!(Vec::from_iter(sent.iter().map(|it| (&*it.event, &*it.cause))), [("down", "n1")]);
}

#[test]
fn an_outage_has_a_message_and_an_end() {
    assert_eq!(events("4 down - fault, 900 lone n2 fault, 60 up n2"), "moved resolved");
    assert_eq!(events("60 down - fault, 60 lone n2 fault, 60 up n2"), "down moved resolved");
    assert_eq!(events("4 down - fault, 20 down - fault starting, 60 up n2"), "moved resolved");
    assert_eq!(events("4 down - fault, 60 down - fault starting, 60 up n2"), "down moved resolved");
    assert_eq!(events("900 up n2 fault"), "moved");
    assert_eq!(events("60 lone n1 fault, 60 up n1"), "no-failover resolved");
    assert_eq!(events("60 unknown - fault, 60 up n1"), "unknown resolved");
    assert_eq!(events("1 down - failed, 900 up n1"), "restarted");
    assert_eq!(events("60 up n2"), "moved resolved", "a move without a known cause");
}

#[test]
fn planned_work_is_silent_unless_it_goes_wrong() {
    assert_eq!(
        events(
            "5 down - work, 900 planned n2 work, 60 lone n2 work, 5 down - work, 60 up n1 work, 900 planned -, 9 down -, 60 up n1"
        ),
        ""
    );
    assert_eq!(events("900 lone n1 work"), "no-failover", "the node has not come back");
    assert_eq!(events("5 down - work, 30 down - failed work"), "down");
    assert_eq!(events("30 down - fault, 60 planned -"), "down resolved");
}

#[test]
fn flapping_does_not_flood() {
    for cycle in [
        "2 down - failed, 3 up n1",
        "1 down - failed, 15 up n1",
        "1 down - failed, 40 up n1",
        "15 down - fault, 15 up n1",
        "12 lone n1 fault, 12 up n1",
        "12 up n2 failed, 12 up n1 failed",
        "12 lone n2 fault, 12 lone n1 fault second",
    ] {
        let sent = events(&format!("{}, 700 up n1", [cycle; 30].join(", ")));
        assert!((2..=6).contains(&sent.split(' ').count()) && sent.ends_with("resolved"), "{cycle}: {sent}");
    }
}

#[test]
fn a_separate_failover_is_not_held_back() {
    let after = |steps| events(&format!("40 down - fault, 20 lone n2 fault, {steps}"));
    assert_eq!(after("10 up n2, 4 down - fault second, 10 lone n1 fault second"), "down moved moved");
    assert_eq!(after("10 up n2, 10 lone n1 fault second takeover"), "down moved moved");
    assert_eq!(after("10 down - fault second, 10 lone n3 fault second"), "down moved down moved");
    assert_eq!(after("1 down - failed, 10 lone n2 fault"), "down moved restarted");
    assert_eq!(after("10 lone n3 fault"), "down moved moved", "its cause was not seen");
    assert_eq!(
        events("30 lone n1 failed, 30 lone n1 failed, 10 lone n2 failed"),
        "restarted restarted moved"
    );
    assert_eq!(
        events("30 unknown - fault second, 30 down - fault, 30 lone n2 fault, 60 up n2"),
        "unknown down resolved",
        "one outage, whose reason changes"
    );
}

#[test]
fn a_lasting_outage_is_reported_also_while_messages_are_held() {
    let sent = events(&format!("{}, 40 down - fault", ["12 up n2 failed, 12 up n1 failed"; 5].join(", ")));
    assert!(sent.ends_with("down"), "{sent}");
}

#[test]
fn a_node_that_was_cut_off_does_not_repeat_a_move() {
    let after_return = |of_majority: &str, then: &str| {
        let sides = [of_majority, "40 unknown - fault"].map(|steps| {
            let mut records = BTreeMap::new();
            play(&mut records, 1000, &format!("10 up n1, {steps}"));
            records.remove("web").unwrap()
        });
        let merged = sides[0].merged(&sides[1]);
        assert!(sides.iter().all(|it| it.merged(&merged) == merged) && sides[1].merged(&sides[0]) == merged);
        let sent = play(&mut [("web".to_owned(), merged)].into(), 1050, then);
        Vec::from_iter(sent.into_iter().map(|it| it.event)).join(" ")
    };
    let back = "15 lone n2 restarted, 60 up n2 restarted";
    assert_eq!(after_return("40 lone n2 fault restarted", back), "resolved");
    assert_eq!(after_return("2 lone n2 fault restarted", back), "moved resolved", "nobody has told it yet");
    assert_eq!(after_return("40 up n1", "60 up n1"), "resolved");
}

#[test]
fn another_node_goes_on_without_repeating_or_losing_a_message() {
    assert_eq!(events("30 down - fault, 30 down - fault takeover, 60 up n1 takeover"), "down resolved");
    assert_eq!(events("30 lone n2 fault takeover"), "moved");
}

#[test]
fn services_that_one_fault_has_hit_are_resolved_together_unless_one_takes_much_longer() {
    // both are down for a minute; the second one then lacks a standby for so many seconds
    let ends = |second_fault: &str, lone: i64| {
        let (mut tracker, mut records, mut ends) = (Tracker::default(), BTreeMap::new(), Vec::new());
        for now in 0..900 {
            let service = |name: &str, fault: &str, lone: i64| {
                let condition = match now {
                    10..70 => Condition::Down,
                    70.. if now < 70 + lone => Condition::NoFailover,
                    _ => Condition::Up,
                };
                let trouble = Trouble { key: fault.to_owned(), ..Trouble::default() };
                Observed {
                    name: name.to_owned(),
                    condition,
                    hosts: Vec::from_iter((condition != Condition::Down).then(|| "n2".to_owned())),
                    trouble: (condition != Condition::Up).then_some(trouble),
                    is_fault: condition != Condition::Up,
                    ..Observed::default()
                }
            };
            let services = [service("web", "n1", 0), service("db", second_fault, lone)];
            let sent = tracker.step(&mut records, &services, &Nodes::default(), &mut None, 1000 + now);
            let resolved =
                Vec::from_iter(sent.iter().filter(|it| it.event == "resolved").map(|it| &*it.service));
            ends.extend((!resolved.is_empty()).then(|| resolved.join("+")));
        }
        ends
    };
    assert_eq!(ends("n1", 0), ["web+db"]);
    assert_eq!(ends("n1", 80), ["web+db"]);
    assert_eq!(ends("n1", 300), ["web", "db"]);
    assert_eq!(ends("n3", 80), ["web", "db"]);
}
