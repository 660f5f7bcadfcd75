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
    at_rest(Trial::new(document, Clock::from(DateTime::from_timestamp(1_800_000_000, 0))))
}

/// A new trial from where this one ends.
fn at_rest(mut trial: Trial) -> Trial {
    trial.settle();
    Trial::new(trial.document, trial.now)
}

fn device(hosts: &str) -> String {
    format!(
        "<primitive id='pdu' class='stonith' type='fence_x'><instance_attributes id='i'><nvpair id='hosts' \
         name='pcmk_host_list' value='{hosts}'/><nvpair id='delay' name='pcmk_delay_base' value='30'/></instance_attributes></primitive>"
    )
}

/// [`trial`] with a fence device for these hosts.
fn fenced_by(hosts: &str) -> Trial {
    let trial = edit(trial(), "<resources>", &format!("<resources>{}", device(hosts)));
    at_rest(edit(trial, r#"-enabled" value="false""#, r#"-enabled" value="true""#))
}

fn request(node: &str) -> FenceRequest<'_> {
    FenceRequest { node, operation: "off", timeout: 10_000, delay: Some(0) }
}

fn with_option(trial: Trial, name: &str, value: &str) -> Trial {
    let end = "</cluster_property_set>";
    edit(trial, end, &format!("<nvpair id='option' name='{name}' value='{value}'/>{end}"))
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
  db moves from n1 to n2; interrupted for about 2.5 s (at most 40 s if no action fails)
  web moves from n1 to n2; interrupted for about 3.3 s (at most 80 s if no action fails)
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
    assert!(told.contains("db stops on n1 and stays stopped"), "{told}");
    assert!(told.contains("web stops on n1 and stays stopped"), "{told}");
    assert!(told.contains("db is disabled"), "{told}");
}

#[test]
fn a_clone_goes_on_elsewhere() {
    let mut trial = trial();
    trial.inject(&Injections { down: vec!["n1".to_owned()], ..Injections::default() }).unwrap();
    let told = text(&trial.finish());
    assert!(told.contains("n1 leaves the cluster"), "{told}");
    assert!(told.contains("ping stops on n1 and keeps running on n2"), "{told}");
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
    let resources = primitive("web")
        + &device("far")
        + "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
    let mut running = Trial::new(cluster(&resources, &location("web", "far", "100"), ""), trial().now);
    running.settle();
    let [mut lost, mut fenced] = [(); 2].map(|()| Trial::new(running.document.clone(), running.now));
    lost.inject(&Injections { fail: vec!["far".to_owned()], ..Injections::default() }).unwrap();
    fenced.fence(request("far"), false).unwrap();
    for preview in [lost.finish(), fenced.finish()] {
        let web = preview.services.iter().find(|it| it.resource == "web");
        let has_moved =
            |web: &Service| web.before.contains_key("far") && web.after.len() == 1 && web.after != web.before;
        assert!(web.is_some_and(has_moved), "{preview:#?}");
    }
}

#[test]
fn the_bound_includes_actions_that_may_be_ahead_in_the_queue() {
    let constraints = location("db", "n1", "10") + &location("web", "n1", "10");
    let unrelated = cluster(&(primitive("db") + &primitive("web")), &constraints, "db@n1 web@n1");
    let preview = edit(at_rest(Trial::new(unrelated, trial().now)), BAN.0, BAN.1).finish();
    assert_eq!(preview.services[0].interruption.unwrap().at_most, 80_000);
}

#[test]
fn fencing_takes_its_delay_and_needs_a_device() {
    let lose = |node: &str, hosts| {
        let mut trial = fenced_by(hosts);
        trial.inject(&Injections { fail: vec![node.to_owned()], ..Injections::default() }).unwrap();
        trial.finish()
    };
    assert_eq!(lose("n1", "n1").services[0].interruption.unwrap().measured, 35_000);
    let stuck = lose("n1", "n2");
    assert!(stuck.fenced.is_empty() && stuck.services[0].after.is_empty(), "{stuck:#?}");
    assert!(stuck.warnings[0].starts_with("n1 cannot be fenced"));
    assert!(fenced_by("n2").fence(request("n1"), false).is_err());
    let exposed = set(fenced_by("n1 n2"), &[("hosts", "value", "n2")]).finish();
    assert!(exposed.warnings[0].starts_with("n1 can no longer be fenced"));
}

#[test]
fn fencing_the_last_spare_vote_stops_everything() {
    for spare in [Some(0), Some(1), None] {
        let mut trial = fenced_by("n1");
        if let Some(nodes) = spare {
            let count = ::quorum::Count { present: 2, needed: 2 - nodes, expected: 2, ..Default::default() };
            trial.set_live(::quorum::Votes::counted(["n1", "n2"], count, None), Equipment::default());
        }
        trial.fence(request("n1"), false).unwrap();
        let preview = trial.finish();
        let shown = text(&preview);
        assert!(shown.contains("n1 is fenced (off) by pdu, after a delay of up to 30 s"), "{shown}");
        assert_eq!(preview.loses_quorum, spare == Some(0));
        assert_eq!(shown.contains("db moves from n1 to n2"), !preview.loses_quorum, "{shown}");
        assert_eq!(shown.contains("Unknown: quorum depends on"), spare.is_none(), "{shown}");
    }
}

#[test]
fn the_tie_breaker_delays_the_fencing_of_the_node_that_serves() {
    let delay = |node: &str, quorum_delay| {
        let mut trial = with_option(fenced_by("n1 n2"), "fencing-tie-breaker", "true");
        let count = ::quorum::Count { present: 2, needed: 1, expected: 2, ..Default::default() };
        let equipment = Equipment { quorum_delay, ..Equipment::default() };
        trial.set_live(::quorum::Votes::counted(["n1", "n2"], count, None), equipment);
        trial.inject(&Injections { fail: vec![node.to_owned()], ..Injections::default() }).unwrap();
        trial.finish().fenced[0].delay
    };
    // the device itself waits for 30 s
    assert_eq!([delay("n1", 0), delay("n2", 0), delay("n1", 30_000)], [35_000, 30_000, 30_000]);
}

#[test]
fn a_watchdog_timeout_without_watchdogs_ends_the_cluster() {
    let preview = with_option(trial(), "stonith-watchdog-timeout", "10").finish();
    assert!(preview.leaving == ["n1", "n2"] && preview.interrupts(), "{preview:#?}");
}

#[test]
fn what_no_agent_has_reported_is_unknown() {
    let resumed =
        set(at_rest(with_option(trial(), "maintenance-mode", "true")), &[("option", "value", "false")]);
    assert!(resumed.finish().unknown[0].starts_with("the state of db, ping and web after maintenance"));
    let added = edit(trial(), "<resources>", &format!("<resources>{}", primitive("new")));
    assert!(added.finish().unknown[0].starts_with("whether new can start"));
}

#[test]
fn an_old_probe_on_the_target_causes_no_restart_after_a_move() {
    let probed = at_rest(set(trial(), &[("o2", "value", "true")]));
    let stale =
        edit(probed, r#"rc-code="7""#, r#"rc-code="7" op-force-restart=" state " op-restart-digest="old""#);
    let mut moved = edit(Trial::new(stale.document, stale.now), BAN.0, BAN.1);
    moved.settle();
    assert_eq!(moved.finish().steps.len(), 4);
}

#[test]
fn a_clone_that_loses_an_instance_is_degraded_and_not_down() {
    let mut trial = trial();
    trial.set_transient("n2", "standby", Some("on"));
    let preview = trial.finish();
    assert!(
        !preview.interrupts() && preview.down.iter().all(|it| preview.degraded.contains(&it.id)),
        "{preview:#?}"
    );
}

#[test]
fn removing_a_running_node_moves_nothing() {
    let mut trial = trial();
    let mut document = trial.document().clone();
    let entry = xml::xpath::select(&document, "//node[@uname='n1']").unwrap()[0];
    document.remove(entry);
    trial.replace(document);
    let preview = trial.finish();
    assert!(preview.services.is_empty() && preview.warnings[0].contains("cannot be removed"), "{preview:?}");
}
