//! What the scheduler decides for one input, with the reasons in words.

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::actions::summary::{ResourceChange, Verb};
use scheduler::model::{Model, PlanOptions};

use crate::why::{self, Cause};

/// So many resources get a reason that takes a run of the scheduler.
const EXPLAINED: usize = 6;

/// One line for each change, with the scheduler's short reason.
pub fn in_brief(model: &Model<'_>) -> Vec<String> {
    lines(model, |_| None)
}

/// The same, with what keeps each resource from staying where it is. Also gives the first such reason.
pub fn explained(cib: &Cib, now: Clock) -> (Vec<String>, Option<String>) {
    let mut model = scheduler::state::build(cib, now, PlanOptions::default());
    scheduler::schedule(&mut model);
    let model = &model;
    let (mut left, mut first) = (0..EXPLAINED, None);
    let all = lines(model, |change| {
        let is_pushed = matches!(change.verb, Verb::Move | Verb::Migrate | Verb::Stop);
        let node = &model.nodes[change.origin.filter(|_| is_pushed && left.next().is_some())?].name;
        let id = &model.resources[change.resource].id;
        let why = why::why(cib, now, id, Some(node))?;
        let part = why.parts.iter().find(|it| *it.id == **id)?;
        let there = part.elsewhere.iter().filter(|it| *it.node == **node).flat_map(|it| &it.obstacles);
        let obstacle = there.chain(&part.obstacles).find(|it| !matches!(it.cause, Cause::Unexplained { .. }));
        let reason = obstacle.map(|it| it.cause.sentence()).or_else(|| {
            change.destination.map(|to| format!("{} has the higher score", model.nodes[to].name))
        })?;
        first.get_or_insert_with(|| reason.clone());
        Some(reason)
    });
    (all, first)
}

fn lines(model: &Model<'_>, mut explain: impl FnMut(&ResourceChange) -> Option<String>) -> Vec<String> {
    let summary = &model.actions_extra.summary;
    let name = |node: Option<_>| node.map_or("", |it| &*model.nodes[it].name);
    let fences = summary.nodes.iter().map(|it| format!("fence {} ({})", name(Some(it.node)), it.reason));
    let services = summary.resources.iter().filter(|it| !model.resources[it.resource].is_fence_device);
    let changes = services.map(|it| {
        let (verb, id) = (it.verb.name().to_lowercase(), cib::base_name(&model.resources[it.resource].id));
        let place = match (name(it.origin), name(it.destination)) {
            (from, to) if from.is_empty() || to.is_empty() || from == to => format!("on {}", from.max(to)),
            (from, to) => format!("from {from} to {to}"),
        };
        let usual = match it.verb {
            Verb::Recover => Some("it has failed".to_owned()),
            Verb::Promote => Some("it has the best promotion score".to_owned()),
            _ => None,
        };
        let reason = explain(it).or_else(|| it.reason.as_ref().map(ToString::to_string)).or(usual);
        let reason = reason.map(|it| format!(" ({it})")).unwrap_or_default();
        format!("{verb} {id} {place}{reason}{}", if it.blocked { ", which is blocked" } else { "" })
    });
    fences.chain(changes).collect()
}
