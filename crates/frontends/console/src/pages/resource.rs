//! The page of one resource: what, where, why, then everything else.

use std::collections::BTreeMap;

use change::Pair;
use change::configuration::RESOURCE_TAGS;
use cib::base_name;
use serde::Serialize;
use view::status::words;
use xml::Element;

use super::constraints::{Sentence, sentences};
use super::notices::{Line, log};
use super::objects::{Object, object};
use super::why::{Why, why};
use super::{nodes, pairs, rules, section, text};
use crate::picture::{Picture, Scene};

/// Last runs of operations that are listed.
const MAX_RUNS: usize = 20;

#[derive(Debug, Serialize)]
pub struct ResourcePage {
    #[serde(flatten)]
    object: Object,
    description: String,
    template: Option<String>,
    /// Epoch seconds of its last start.
    since: Option<i64>,
    why: Vec<Why>,
    parameters: Vec<Pair>,
    meta: Vec<Pair>,
    utilization: Vec<Pair>,
    /// The same with what its template adds.
    needs: Vec<Pair>,
    /// Nodes that have the capacity that it needs.
    fits_on: Vec<String>,
    /// Sets of values that the forms do not show, or that depend on a rule.
    other_sets: Vec<String>,
    /// What the cluster does when it fails.
    policy: Option<String>,
    operations: Vec<Operation>,
    constraints: Vec<Sentence>,
    failures: Vec<Run>,
    budgets: Vec<Budget>,
    runs: Vec<Run>,
    timeline: Vec<Line>,
    availability: Option<super::incidents::Availability>,
}

/// A configured operation.
#[derive(Debug, Serialize)]
struct Operation {
    id: String,
    name: String,
    values: Vec<Pair>,
}

/// How much of `migration-threshold` is used up on a node.
#[derive(Debug, Serialize)]
pub struct Budget {
    pub resource: String,
    pub node: String,
    /// `2 of 3 allowed failures on node2`.
    pub text: String,
    used: i32,
    /// None: any number.
    allowed: Option<i32>,
    /// When `failure-timeout` has passed, in epoch seconds.
    forgotten_at: Option<i64>,
}

/// The last run of an operation on a node.
#[derive(Debug, Serialize)]
pub struct Run {
    resource: String,
    node: String,
    operation: String,
    /// Epoch seconds.
    at: Option<i64>,
    took_ms: Option<i64>,
    limit_ms: Option<u64>,
    result: String,
}

/// None if there is no such resource.
pub fn resource(scene: &Scene, id: &str) -> Option<ResourcePage> {
    let element = scene.shown.document.element(scene.shown.resource(id)?);
    let object = object(scene, element);
    let parts =
        element.descendants().filter(|it| RESOURCE_TAGS.contains(&it.name())).filter_map(|it| it.attr("id"));
    let parts: Vec<&str> = parts.chain([id]).collect();
    let is_own = |name: &str| parts.contains(&base_name(name));
    let is_meant = |name: &str| is_own(name) || object.inside.iter().any(|it| it == name);
    let is_about = |it: &Sentence| it.resources.iter().any(|name| is_meant(name));
    let (runs, utilization) = (runs(scene, |resource, _| is_own(resource)), pairs(element, "utilization"));
    let needs = needs(scene, element);
    Some(ResourcePage {
        description: scene.mask.text(&text(element, "description")),
        template: element.attr("template").map(str::to_owned),
        since: runs.iter().find(|it| it.operation == "start").and_then(|it| it.at),
        why: why(scene, id),
        parameters: pairs(element, "instance_attributes"),
        meta: pairs(element, "meta_attributes"),
        fits_on: nodes::with_room_for(scene, id, &needs),
        needs,
        utilization,
        other_sets: other_sets(element),
        policy: scene.policies.get(id).map(policy),
        operations: element
            .child("operations")
            .into_iter()
            .flat_map(Element::children)
            .map(operation)
            .collect(),
        constraints: sentences(scene).into_iter().filter(is_about).collect(),
        failures: failures(scene, is_own),
        budgets: budgets(scene).into_iter().filter(|it| is_own(&it.resource)).collect(),
        runs,
        timeline: log(scene, is_own),
        availability: super::incidents::availability(scene, is_own),
        object,
    })
}

fn needs(scene: &Scene, resource: Element<'_>) -> Vec<Pair> {
    let template = section(&scene.shown, "resources").find(|it| it.attr("id") == resource.attr("template"));
    let all = template.into_iter().chain([resource]).flat_map(|it| pairs(it, "utilization"));
    Vec::from_iter(all.collect::<BTreeMap<_, _>>())
}

fn policy(it: &crate::picture::Policy) -> String {
    let moves = match limit(it.threshold) {
        Some(1) => "Moves to another node after one failure".to_owned(),
        Some(count) => format!("Moves to another node after {count} failures"),
        None => "Has no migration threshold".to_owned(),
    };
    let forgets = match it.failure_timeout_ms {
        0 => "failures count until they are cleaned up".to_owned(),
        time => format!("failures expire after {}", view::preview::duration(time)),
    };
    let stays = match it.stickiness.value() {
        ..=0 => "Moves as soon as another node scores higher".to_owned(),
        _ => format!("Stickiness is {}", it.stickiness),
    };
    format!("{moves}; {forgets}. {stays}.")
}

fn other_sets(resource: Element<'_>) -> Vec<String> {
    let tags = ["instance_attributes", "meta_attributes", "utilization"].into_iter();
    let is_in_form = |set: &Element<'_>| {
        let first = resource.children_named(set.name()).find(|it| !cib::maintenance::is_reserved(*it));
        first.is_some_and(|it| it.id() == set.id())
            && set.child("rule").is_none()
            && set.attr("id-ref").is_none()
    };
    let others = tags.flat_map(|tag| resource.children_named(tag)).filter(|set| !is_in_form(set));
    let line = |set: Element<'_>| {
        let values =
            set.children_named("nvpair").map(|it| format!("{}={}", text(it, "name"), text(it, "value")));
        let shared = set.attr("id-ref").map(|id| format!("the values of {id}"));
        let rule = set.child("rule").map(|rule| format!("if {}", rules::condition(rule)));
        values.chain(shared).chain(rule).collect::<Vec<_>>().join(" ")
    };
    others.map(line).collect()
}

fn operation(it: Element<'_>) -> Operation {
    let values = it.attributes().filter(|(name, _)| !["id", "name"].contains(name));
    let values = values.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    Operation { id: text(it, "id"), name: text(it, "name"), values }
}

fn failures(picture: &Picture, is_own: impl Fn(&str) -> bool) -> Vec<Run> {
    let failure = |it: &view::status::Failure| {
        let resource = it.resource.clone().filter(|resource| is_own(resource) && !it.masked_probe)?;
        let result =
            if it.status > 0 { words::execution(it.status) } else { words::result(it.rc) }.to_lowercase();
        let reason = it.exit_reason.iter().filter(|reason| !reason.is_empty());
        Some(Run {
            resource,
            node: it.node.clone(),
            operation: operation_name(&it.task, it.interval),
            at: it.last_rc_change,
            took_ms: it.exec_time,
            limit_ms: None,
            result: reason.fold(result, |result, reason| format!("{result}: {}", picture.mask.text(reason))),
        })
    };
    picture.status.failures.iter().filter_map(failure).collect()
}

/// `monitor every 10 s`, `start`.
fn operation_name(task: &str, interval_ms: u32) -> String {
    match interval_ms {
        0 => task.to_owned(),
        interval => format!("{task} every {} s", f64::from(interval) / 1000.0),
    }
}

/// A count that is neither zero nor infinite.
fn limit(count: i32) -> Option<i32> {
    (1..cib::value::Score::INFINITY.value()).contains(&count).then_some(count)
}

pub fn budgets(picture: &Picture) -> Vec<Budget> {
    // instances of a clone share their count
    let counts: BTreeMap<_, _> =
        picture.fail_counts.iter().map(|it| ((base_name(&it.resource), &it.node), it)).collect();
    let budgets = counts.into_iter().map(|((resource, node), it)| {
        let timeout =
            picture.policies.get(resource).map(|it| it.failure_timeout_ms / 1000).filter(|time| *time > 0);
        let text = match (limit(it.count), limit(it.threshold)) {
            (None, _) => format!("cannot run on {node} until it is cleaned up"),
            (Some(used), Some(allowed)) => format!("{used} of {allowed} allowed failures on {node}"),
            (Some(1), None) => format!("failed once on {node}"),
            (Some(used), None) => format!("failed {used} times on {node}"),
        };
        Budget {
            resource: resource.to_owned(),
            node: node.clone(),
            text,
            used: it.count,
            allowed: limit(it.threshold),
            forgotten_at: it.last_failure.zip(timeout).map(|(at, time)| at.saturating_add_unsigned(time)),
        }
    });
    budgets.collect()
}

/// Of the resources and nodes that are wanted, newest first.
pub fn runs(picture: &Picture, is_wanted: impl Fn(&str, &str) -> bool) -> Vec<Run> {
    let resources =
        picture.history.iter().flat_map(|node| node.resources.iter().map(move |it| (&node.name, it)));
    let resources = resources.filter(|(node, it)| is_wanted(&it.id, node));
    let mut all: Vec<_> =
        resources.flat_map(|(node, it)| it.operations.iter().map(move |run| (node, &it.id, run))).collect();
    all.sort_by_key(|(.., run)| std::cmp::Reverse(run.last_rc_change));
    let timeouts = view::checkup::Timeouts::of(&picture.shown);
    let runs = all.into_iter().take(MAX_RUNS).map(|(node, id, run)| Run {
        resource: base_name(id).to_owned(),
        node: node.clone(),
        operation: operation_name(&run.task, run.interval),
        at: run.last_rc_change,
        took_ms: run.exec_time,
        limit_ms: timeouts.get(base_name(id), &run.task, run.interval.into()),
        result: words::result(run.rc).to_lowercase(),
    });
    runs.collect()
}
