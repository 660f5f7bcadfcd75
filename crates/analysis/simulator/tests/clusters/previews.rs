//! What a preview announces is what happens, and nothing else: random changes of varied clusters, tried on a copy and then
//! made.

use cib::iso8601::{Clock, DateTime};
use cib::{CibDocument, Origin};
use cluster::{AttributeUpdate, CibQuery, Edit, Reply, Request};
use simulator::world::START;
use simulator::{Random, World};
use view::preview::{Preview, Trial};

use super::{change, settled, varied_clusters};

/// `start db on node1`, sorted.
type Deeds = Vec<String>;

#[test]
fn all_that_is_announced_happens_and_nothing_else() {
    const COUNT: usize = 12;
    let fits = |text: &str| ["node4 node5", "remotes ", "allow-migrate"].iter().all(|it| !text.contains(it));
    let deeds: Vec<usize> = (1..).zip(varied_clusters(fits)).take(COUNT).map(several_changes).collect();
    assert!(
        deeds.len() == COUNT && deeds.iter().sum::<usize>() >= 5 * COUNT,
        "hardly anything happened: {deeds:?}"
    );
}

/// How much was done in all.
fn several_changes((seed, mut world): (u64, World)) -> usize {
    let mut random = Random::new(seed);
    let (hosts, configuration) = (world.hosts.len() as u32, world.node("node1").cib_text());
    world.agents.longest = 5;
    // the database's agent would say so itself
    for (score, number) in (1..=hosts).rev().enumerate() {
        let name = format!("node{number}");
        let update = AttributeUpdate::set(&name, "master-db", &(score + 1).to_string());
        world.request(&name, Request::UpdateAttribute(update));
    }
    world.run(100);
    settled(&mut world, 120_000);
    let mut deeds = 0;
    for _ in 0..6 {
        let operation = draw(hosts, &configuration, &mut random);
        let document = cib(&mut world);
        let Some(preview) = preview(&document, &operation, &world) else { continue };
        let first = world.events.len();
        change(&mut world, "node1", operation.clone());
        world.run(100);
        settled(&mut world, 120_000);
        let (announced, done) = (announced(&preview), done(&world, first));
        assert_eq!(
            announced,
            done,
            "seed {seed}: {operation:?}\n{}\n{}",
            view::preview::text(&preview),
            document.document()
        );
        deeds += done.len();
    }
    deeds
}

fn cib(world: &mut World) -> CibDocument {
    let request = world.request("node1", Request::Query(CibQuery::default()));
    let Reply::Xml(text) = &world.replies[&request] else { panic!("no CIB") };
    CibDocument::parse(text).expect("a CIB")
}

/// What is told before the change is made; nothing for one that is refused.
fn preview(document: &CibDocument, operation: &Edit, world: &World) -> Option<Preview> {
    let now = DateTime::from_timestamp(START + world.time as i64 / 1000, 0);
    let mut trial = Trial::new(document.document().clone(), Clock::from(now));
    let mut changed = document.clone();
    changed.apply(operation, &Origin::default()).ok()?;
    trial.replace(changed.into_document());
    Some(trial.finish())
}

fn announced(preview: &Preview) -> Deeds {
    let steps = preview.steps.iter().filter_map(|step| {
        let resource = step.resource.as_ref()?;
        Some(format!("{} {resource} on {}", step.task.name(), step.node))
    });
    let mut deeds: Deeds = steps.collect();
    deeds.sort();
    deeds
}

/// What agents were told to do since then.
fn done(world: &World, first: usize) -> Deeds {
    let node1 = world.id("node1");
    let deed = |event: &cluster::Event| match &event.kind {
        cluster::EventKind::ActionStarted {
            operation, resource: Some(resource), node: Some(node), ..
        } if ["start", "stop", "promote", "demote"].contains(&operation.as_str()) => {
            Some(format!("{operation} {} on {node}", resource.split(':').next().unwrap_or(resource)))
        }
        _ => None,
    };
    let of_node = world.events[first..].iter().filter(|(_, at, _)| *at == node1);
    let mut deeds: Deeds = of_node.filter_map(|(_, _, event)| deed(event)).collect();
    deeds.sort();
    deeds
}

/// Resources of the configuration that a change may be about.
const TOP: [&str; 9] = ["site", "dbs", "disks", "queue", "worker", "batch", "single", "db-address", "fence"];

/// A change as administrators make them.
fn draw(hosts: u32, text: &str, random: &mut Random) -> Edit {
    let node = random.between(1, hosts.into());
    let there: Vec<&str> = TOP.into_iter().filter(|id| text.contains(&format!(" id=\"{id}\""))).collect();
    let resource = random.pick(&there).copied().unwrap_or("site");
    let modify =
        |xml: String| Edit::Modify { scope: None, xpath: None, xml, allow_create: true, score: false };
    match random.between(0, 7) {
        0 | 1 => {
            let value = if random.chance(60) { "on" } else { "off" };
            modify(format!(
                "<nodes><node id='{node}' uname='node{node}'><instance_attributes id='nodes-{node}'>\
                 <nvpair id='nodes-{node}-standby' name='standby' value='{value}'/></instance_attributes></node></nodes>"
            ))
        }
        2 | 3 => {
            let score = ["-INFINITY", "INFINITY", "500", "0"][random.between(0, 3) as usize];
            modify(format!(
                "<constraints><rsc_location id='moved-{resource}' rsc='{resource}' node='node{node}' score='{score}'/>\
                 </constraints>"
            ))
        }
        4 => Edit::DeleteXpath { xpath: format!("//rsc_location[@id='moved-{resource}']"), all: true },
        5 | 6 => {
            let kind = if text.contains(&format!("<group id=\"{resource}\"")) {
                "group"
            } else if text.contains(&format!("<clone id=\"{resource}\"")) {
                "clone"
            } else {
                "primitive"
            };
            let role = if random.chance(60) { "Stopped" } else { "Started" };
            modify(format!(
                "<resources><{kind} id='{resource}'><meta_attributes id='{resource}-more'><nvpair \
                 id='{resource}-role' name='target-role' value='{role}'/></meta_attributes></{kind}></resources>"
            ))
        }
        _ => {
            let value = if random.chance(50) { "true" } else { "false" };
            modify(format!(
                "<crm_config><cluster_property_set id='cib-bootstrap-options'><nvpair id='opt-stop-all' \
                 name='stop-all-resources' value='{value}'/></cluster_property_set></crm_config>"
            ))
        }
    }
}
