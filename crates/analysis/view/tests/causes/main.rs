//! What `why` says, for each cause once: what is in the way, what to type, and what comes of it.
//!
//! The answers are recorded in `answers.txt`; `SYSTOLE_RERECORD=1` writes them anew.

#![allow(clippy::disallowed_methods, reason = "it reads recorded files")]
#![allow(clippy::unwrap_used)] // a test

mod addresses;
mod cases;
mod cluster;
mod copies;
mod health;
mod hosts;
mod problems;
mod vitals;

use std::path::Path;

use view::why::{Facts, Remedy, Shortfall, Why};

use cluster::Case;

/// The only cases that get an explanation in place of a command, because their cause protects data. Even for them, removing the
/// cause must help: otherwise it is not the cause.
const WITHOUT_COMMAND: [&str; 12] = [
    "a node is being fenced",
    "wait_for_all",
    "a ticket that is not granted",
    "a ticket that rests",
    "health",
    "no promotion score",
    "the agent refuses",
    "DRBD forbids the promoted role",
    "it depends on an outdated copy",
    "a constraint forbids the promoted role",
    "a rule on an attribute",
    "a score from an attribute",
];

#[test]
fn each_cause_ends_in_something_to_do() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/causes/answers.txt");
    let answers: String = cases::all().iter().map(|(name, id, case)| answer(name, id, case)).collect();
    if std::env::var_os("SYSTOLE_RERECORD").is_some() {
        std::fs::write(&file, &answers).unwrap();
    }
    let recorded = std::fs::read_to_string(&file).unwrap_or_default();
    for (now, then) in answers.split("\n\n").zip(recorded.split("\n\n")) {
        assert_eq!(now, then);
    }
    assert_eq!(answers, recorded);
}

/// What somebody reads who asks about `id`, without scores and actions.
fn answer(name: &str, id: &str, case: &Case) -> String {
    let why = case.why(id).unwrap();
    for part in why.parts.iter().filter(|part| part.shortfall.is_some()) {
        let is_explained = part.obstacles.iter().any(|it| it.cause.has_explanation());
        assert_eq!(is_explained, WITHOUT_COMMAND.contains(&name), "{name}: see WITHOUT_COMMAND");
        let waits = part.obstacles.iter().any(|it| it.cause.remedy() == Remedy::Wait);
        let helps =
            if is_explained { case.is_solved_without_obstacles(part) } else { part.prospect.is_some() };
        assert!(
            !part.obstacles.is_empty() && (waits || helps),
            "{name}: what it says does not help: {why:#?}"
        );
    }
    format!("# {name}\n{}\n", advice(&why))
}

fn advice(why: &Why) -> String {
    let text = view::why::text(why);
    let details = ["  role:", "  next:", "  >", "    "];
    let is_advice =
        |line: &&str| line.starts_with("    -> ") || !details.iter().any(|start| line.starts_with(start));
    text.lines().filter(is_advice).map(|line| format!("{line}\n")).collect()
}

#[test]
fn an_unknown_resource_has_no_answer() {
    assert_eq!(Case::default().why("B"), None);
}

#[test]
fn instances_that_are_all_different_are_asked_about_by_the_name_of_what_they_are() {
    let unique = cluster::meta("Many", &[("globally-unique", "true"), ("clone-max", "3")]);
    let resources = format!(r#"<clone id="Many">{unique}{}</clone>"#, cluster::A);
    let why = Case { resources, ..Case::default() }.why("A").unwrap();
    let names: Vec<&str> = why.parts.iter().map(|part| part.name.as_str()).collect();
    assert_eq!(names, ["A:0", "A:1", "A:2"]);
}

#[test]
fn a_preference_is_named_with_its_line() {
    let likes = r#"<rsc_location id="likes" rsc="A" node="node2" score="60"/>"#.to_owned();
    let why = Case { constraints: likes, ..Case::default() }.why("A").unwrap();
    assert_eq!(
        view::why::text(&why),
        "A: stopped, and should be started on node2\n  role: started: A is stopped and should be started on node2\n  next: start on node2\n      because A is stopped and should be started on node2\n      after probe of A on node1: the state of A on node1 is not known yet\n      after probe of A on node2: the state of A on node2 is not known yet\n    node1: 0\n  > node2: 60\n            +60  location constraint likes (line 5 of the CIB)\n  it would move to node1 if that gained more than 60 over node2; without node2 it would go to node1\n"
    );
}

#[test]
fn the_answer_as_json_has_cause_and_command() {
    let why = Case { options: String::new(), ..Case::default() }.why("A").unwrap();
    assert_eq!(why.parts[0].shortfall, Some(Shortfall::Stopped));
    let json = view::why::json(&why);
    let obstacle = &json[0]["obstacles"][0];
    assert_eq!(obstacle["cause"], "no-fence-device");
    assert!(obstacle["command"].as_str().unwrap().starts_with("pcs stonith create"));
    assert_eq!(json[0]["then"]["planned_on"], "node1");
}

#[test]
fn scores_for_a_promotion_have_a_sum_of_their_own_and_no_instance_joins_another() {
    let promotable = cluster::meta("Db", &[("promotable", "true")]);
    let score = |id: &str| cluster::transient(id, &[("master-A", "10")]);
    let why = Case {
        resources: format!(r#"<clone id="Db">{promotable}{}</clone>"#, cluster::A),
        constraints: r#"<rsc_location id="l" rsc="Db" role="Promoted" node="node2" score="77"/>"#.to_owned(),
        states: [score("1"), score("2")],
        ..Case::default()
    };
    let text = view::why::text(&why.why("A").unwrap());
    assert!(text.contains("for its promotion there:") && text.contains("= 87  in total"), "{text}");
    assert!(!text.contains("would move to") && !text.contains("would go to"), "{text}");
}

#[test]
fn no_container_of_a_bundle_is_said_to_join_another() {
    let bundle = format!(
        "<bundle id='B'><podman image='i' replicas='2'/><network control-port='3121'/>{}</bundle>",
        cluster::A
    );
    let text = view::why::text(&Case { resources: bundle, ..Case::default() }.why("B").unwrap());
    assert!(text.contains("B-0 prefers to be with B-podman-0"), "{text}");
    assert!(!text.lines().any(|it| it.contains("would move to") && it.contains("no other node")), "{text}");
}

#[test]
fn of_equal_nodes_one_is_named() {
    let each = |text: &str| ["1", "2", "3"].map(|id| text.replace('#', id)).concat();
    let text = format!(
        "<cib have-quorum='1'><configuration><crm_config>{}</crm_config><nodes>{}</nodes><resources>{}</resources>\
         <constraints/></configuration><status>{}</status></cib>",
        "<cluster_property_set id='o'><nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set>",
        each("<node id='#' uname='node#'/>"),
        cluster::A,
        each(
            "<node_state id='#' uname='node#' in_ccm='true' crmd='online' join='member' expected='member'/>"
        ),
    );
    let (cib, _) = cib::Cib::from_document(&xml::Document::parse(&text).unwrap());
    let why =
        view::why::why_live(&cib, cib::iso8601::Zone::UTC.at(1000).into(), "A", None, &Facts::default());
    assert_eq!(
        why.unwrap().parts[0].outlook,
        "it would move to node2 if that gained more than 0 over node1; without node1 it would go to node2"
    );
}

#[test]
fn no_safeguard_is_answered_with_a_command() {
    for (name, id, case) in cases::safeguards() {
        let why = case.why(id).unwrap();
        assert!(why.parts.iter().all(|it| !it.obstacles.is_empty() && it.prospect.is_none()), "{name}");
        let said = format!("{}{}", view::why::text(&why), view::why::json(&why));
        assert!(!said.contains("pcs ") && !said.contains("crm_"), "{name}: {said}");
    }
}
