#![allow(clippy::unwrap_used)] // a test

use cib::iso8601::DateTime;

use super::*;
use crate::simulation::tests::{cluster, location, order, primitive};

/// `web` after `db`, both on n1; `ping` is a clone on both nodes.
fn trial() -> Trial {
    let clone = format!("<clone id='pings'>{}</clone>", primitive("ping"));
    let constraints = order("db", "web") + &location("db", "n1", "10") + &location("web", "n1", "10");
    let document = cluster(
        &(primitive("db") + &primitive("web") + &clone),
        &constraints,
        "db@n1 web@n1 ping@n1 ping@n2",
    );
    Trial::new(document, Clock::from(DateTime::from_timestamp(1_800_000_000, 0)))
}

/// Sets attributes of the elements with an id.
fn set(trial: Trial, changes: &[(&str, &str, &str)]) -> Trial {
    let mut document = trial.document().clone();
    for (id, name, value) in changes {
        let found = document.subtree(document.root()).find(|it| document.attribute(*it, "id") == Some(id));
        document.set_attribute(found.unwrap(), name, value);
    }
    Trial { document, ..trial }
}

/// As if operations had been measured: both the start that is on record, and a stop.
fn measured(trial: Trial) -> Trial {
    let mut document = trial.document.clone();
    for (id, time) in [("db_last_0", "2000"), ("web_last_0", "300")] {
        let entry = document.subtree(document.root()).find(|it| document.attribute(*it, "id") == Some(id));
        let entry = entry.unwrap();
        document.set_attribute(entry, "exec-time", time);
        let stop = document.duplicate(document.parent(entry).unwrap(), Some(0), entry);
        document.set_attribute(stop, "id", &format!("{id}-before"));
        document.set_attribute(stop, "operation", "stop");
        document.set_attribute(stop, "call-id", "0");
        document.set_attribute(stop, "exec-time", "500");
    }
    Trial::new(document, trial.now)
}

/// Makes a change in the configuration by text.
fn edit(mut trial: Trial, old: &str, new: &str) -> Trial {
    let text = trial.document.to_string();
    assert!(text.contains(old), "{old} is not in {text}");
    trial.document = Document::parse(&text.replace(old, new)).unwrap();
    trial
}

const BAN: (&str, &str) = (r#"node="n1" score="10""#, r#"node="n1" score="-INFINITY""#);

#[test]
fn an_unchanged_cluster_at_rest_stays_as_it_is() {
    let preview = trial().finish();
    assert_eq!(text(&preview), "  Nothing changes\n");
    assert!(preview.is_empty() && !preview.interrupts(), "{preview:#?}");
}

#[test]
fn a_quiet_change_is_told_as_one() {
    let preview = set(trial(), &[("l-db", "score", "20")]).finish();
    assert_eq!(
        text(&preview),
        "  [l-db: score=20 (was 10)]\n  The configuration changes; nothing starts, stops or moves\n"
    );
    assert!(!preview.is_empty() && !preview.interrupts());
}

#[test]
fn a_move_interrupts_for_as_long_as_it_was_measured() {
    let preview = edit(measured(trial()), BAN.0, BAN.1).finish();
    assert_eq!(
        text(&preview),
        "  [l-db: score=-INFINITY (was 10)]
  [l-web: score=-INFINITY (was 10)]
  db moves from n1 to n2; interrupted for about 2.5 s (as measured before)
  web moves from n1 to n2; interrupted for about 3.3 s (as measured before)
  Nothing else starts, stops or moves
"
    );
    assert!(preview.interrupts());
    assert_eq!(json(&preview)["resources"][0]["interruption"]["measured_ms"], 2500);
}

#[test]
fn what_was_not_measured_is_told_by_its_timeouts() {
    let preview = edit(trial(), BAN.0, BAN.1).finish();
    let db = &preview.services[0];
    assert_eq!(db.interruption, Some(Moment { measured: 0, at_most: 40_000 }), "{}", text(&preview));
}

#[test]
fn what_stays_down_says_why() {
    let no = "<nvpair id='x' name='target-role' value='Stopped'/>";
    let with = format!(
        r#"<primitive id="db" class="ocf" provider="p" type="T"><meta_attributes id="m">{no}</meta_attributes></primitive>"#
    );
    let preview = edit(trial(), r#"<primitive id="db" class="ocf" provider="p" type="T"/>"#, &with).finish();
    let told = text(&preview);
    assert!(told.contains("db stops on n1, and runs nowhere then"), "{told}");
    assert!(told.contains("web stops on n1, and runs nowhere then"), "{told}");
    assert!(told.contains("target-role of db is Stopped"), "{told}");
}

#[test]
fn a_clone_goes_on_elsewhere() {
    let mut trial = trial();
    trial.inject(&Injections { down: vec!["n1".to_owned()], ..Injections::default() }).unwrap();
    let told = text(&trial.finish());
    assert!(told.contains("n1 leaves the cluster"), "{told}");
    assert!(told.contains("ping stops on n1, and goes on on n2"), "{told}");
    assert!(told.contains("db moves from n1 to n2"), "{told}");
}

#[test]
fn steps_one_after_the_other_are_one_story() {
    let moved = edit(measured(trial()), BAN.0, BAN.1);
    let back = |mut trial: Trial| {
        trial.settle();
        edit(trial, BAN.1, BAN.0)
    };
    let told = text(&back(moved).finish());
    assert!(told.contains("db restarts on n1"), "{told}");
}

#[test]
fn a_trial_goes_from_one_process_to_another() {
    let mut first = edit(measured(trial()), BAN.0, BAN.1);
    first.settle();
    let (saved, now) = (serde_json::to_string(&first.save()).unwrap(), first.now);
    let second = Trial::resume(serde_json::from_str(&saved).unwrap(), now).unwrap();
    assert_eq!(text(&first.finish()), text(&second.finish()));
}

#[test]
fn the_services_of_a_remote_node_move_when_it_is_lost_or_fenced() {
    let resources = primitive("web") + "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
    let mut running = Trial::new(cluster(&resources, &location("web", "far", "100"), ""), trial().now);
    running.settle();
    let [mut lost, mut fenced] = [(); 2].map(|()| Trial::new(running.document.clone(), running.now));
    lost.inject(&Injections { fail: vec!["far".to_owned()], ..Injections::default() }).unwrap();
    fenced.fence("far", "off").unwrap();
    for preview in [lost.finish(), fenced.finish()] {
        let web = preview.services.iter().find(|it| it.resource == "web");
        let has_moved =
            |web: &Service| web.before.contains_key("far") && web.after.len() == 1 && web.after != web.before;
        assert!(web.is_some_and(has_moved), "{preview:#?}");
    }
}
