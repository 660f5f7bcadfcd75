//! What the scheduler decides for one input, with the reasons in words.

use std::collections::BTreeMap;

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::actions::summary::{ResourceChange, Verb};
use scheduler::model::{Model, PlanOptions};

use super::record::{self, Change};
use crate::why::{self, Cause, NodeWhy};

/// So many resources get a reason that takes a run of the scheduler.
const EXPLAINED: usize = 6;

/// Of one service.
const MAX_OBSTACLES: usize = 3;

/// Reports hide passwords, which must not look like a change.
pub fn model(cib: &Cib, now: Clock) -> Model<'_> {
    scheduler::state::build(cib, now, PlanOptions { sanitized_input: true, ..PlanOptions::default() })
}

/// Each change of a model that is scheduled, with a short reason.
pub fn in_brief(model: &Model<'_>) -> Vec<Change> {
    changes(model, |_| None)
}

/// The same as [`in_brief`], with what keeps each resource from staying where it is.
pub fn explained(cib: &Cib, now: Clock) -> Vec<Change> {
    let mut model = model(cib, now);
    scheduler::schedule(&mut model);
    let mut left = 0..EXPLAINED;
    changes(&model, |change| {
        of_node(&model, change).or_else(|| {
            let is_pushed = matches!(change.verb, Verb::Move | Verb::Migrate | Verb::Stop);
            let origin = change.origin.filter(|_| is_pushed && left.next().is_some())?;
            of_scores(cib, now, &model.resources[change.resource].id, &model.nodes[origin].name)
        })
    })
}

/// The state of the node that a resource leaves.
fn of_node(model: &Model<'_>, change: &ResourceChange) -> Option<String> {
    let node = &model.nodes[change.origin.filter(|_| change.verb != Verb::Recover)?];
    let states = [
        (node.unclean && node.online, "is to be fenced"),
        (!node.online, "is lost"),
        (node.shutdown, "is shutting down"),
        (node.standby, "is in standby"),
    ];
    states.into_iter().find(|it| it.0).map(|(_, state)| format!("{} {state}", node.name))
}

fn of_scores(cib: &Cib, now: Clock, id: &str, origin: &str) -> Option<String> {
    let why = why::why(cib, now, id, None)?;
    let part = why.parts.iter().find(|it| it.id == id)?;
    let ban =
        |node: &NodeWhy| Some(node.contributions.iter().find(|it| it.change == "-INFINITY")?.cause.clone());
    let obstacle = || {
        Some(
            part.obstacles.iter().find(|it| !matches!(it.cause, Cause::Unexplained { .. }))?.cause.sentence(),
        )
    };
    let preference = || {
        let chosen = part.nodes.iter().find(|it| it.chosen && it.name != origin)?;
        let gains = chosen.contributions.iter().filter(|it| it.change.starts_with('+'));
        let most = gains
            .max_by_key(|it| it.change.parse::<i64>().unwrap_or(i64::MAX))
            .map(|it| format!(": {}", it.cause));
        Some(format!("{} has the higher score{}", chosen.name, most.unwrap_or_default()))
    };
    let banned = || part.nodes.iter().find(|it| it.name == origin).and_then(ban);
    let reason =
        if part.planned_on.is_some() { banned().or_else(preference) } else { obstacle().or_else(banned) }?;
    // the reader does not have that CIB at hand
    Some(
        match reason.split_once(" (line ").and_then(|(before, rest)| Some((before, rest.split_once(')')?.1)))
        {
            Some((before, after)) => format!("{before}{after}"),
            None => reason,
        },
    )
}

fn changes(model: &Model<'_>, mut explain: impl FnMut(&ResourceChange) -> Option<String>) -> Vec<Change> {
    let summary = &model.actions_extra.summary;
    let name = |node: Option<_>| node.map_or("", |it| &*model.nodes[it].name).to_owned();
    let fences = summary
        .nodes
        .iter()
        .filter(|it| model.nodes[it.node].unclean || model.nodes[it.node].is_guest())
        .map(|it| Change {
            verb: record::Verb::Fence,
            from: name(Some(it.node)),
            reason: it.reason.to_string(),
            ..Change::default()
        });
    let services = summary.resources.iter().filter(|it| !model.resources[it.resource].is_fence_device);
    let changes = services.filter_map(|it| {
        let resource = &model.resources[it.resource];
        let usual = match it.verb {
            Verb::Recover => Some("it has failed".to_owned()),
            Verb::Promote => Some("it has the best promotion score".to_owned()),
            _ => None,
        };
        let reason = explain(it)
            .or_else(|| of_node(model, it))
            .or_else(|| it.reason.as_ref().map(ToString::to_string))
            .or(usual);
        Some(Change {
            verb: record::Verb::parse(it.verb.name())?,
            resource: cib::base_name(&resource.id).to_owned(),
            from: name(it.origin),
            to: name(it.destination),
            reason: reason.unwrap_or_default(),
            is_blocked: it.blocked,
            was_promoted: resource.current_role == cib::value::Role::Promoted,
            blame: it
                .origin
                .map(|it| &model.nodes[it])
                .filter(|it| it.standby && it.online && !it.standby_on_fail && !resource.failed)
                .map(|it| record::Blame::Setting(it.name.to_string())),
        })
    });
    fences.chain(changes).collect()
}

/// What keeps each service from running, or from being promoted, after the plan for this CIB.
pub fn obstacles(cib: &Cib, now: Clock) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    let mut shortcomings = why::shortcomings(cib, now, &why::Facts::default());
    // a replica that is not promoted says more than an instance without a node
    shortcomings.sort_by_key(|it| it.shortfall != why::Shortfall::Unpromoted);
    for it in shortcomings {
        let known = it
            .obstacles
            .iter()
            .filter(|it| !it.is_surplus() && !matches!(it.cause, Cause::Unexplained { .. }));
        let reasons = Vec::from_iter(known.take(MAX_OBSTACLES).map(why::Obstacle::short));
        if !reasons.is_empty() {
            all.entry(cib::base_name(&it.name).to_owned()).or_insert_with(|| reasons.join("; "));
        }
    }
    all
}
