//! What the scheduler decides for one input, with the reasons in words.

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::actions::summary::{ResourceChange, Verb};
use scheduler::model::{Model, PlanOptions};

use crate::why::{self, Cause, NodeWhy};

/// So many resources get a reason that takes a run of the scheduler.
const EXPLAINED: usize = 6;

/// Reports hide passwords, which must not look like a change.
pub fn model(cib: &Cib, now: Clock) -> Model<'_> {
    scheduler::state::build(cib, now, PlanOptions { sanitized_input: true, ..PlanOptions::default() })
}

/// One line for each change of a model that is scheduled, with a short reason.
pub fn in_brief(model: &Model<'_>) -> Vec<String> {
    lines(model, |_| None)
}

/// A line without its reason.
pub fn subject(line: &str) -> &str {
    line.split(" (").next().unwrap_or(line)
}

/// The same as [`in_brief`], with what keeps each resource from staying where it is. Also gives the first such reason.
pub fn explained(cib: &Cib, now: Clock) -> (Vec<String>, Option<String>) {
    let mut model = model(cib, now);
    scheduler::schedule(&mut model);
    let (mut left, mut first) = (0..EXPLAINED, None);
    let all = lines(&model, |change| {
        let reason = of_node(&model, change).or_else(|| {
            let is_pushed = matches!(change.verb, Verb::Move | Verb::Migrate | Verb::Stop);
            let origin = change.origin.filter(|_| is_pushed && left.next().is_some())?;
            of_scores(cib, now, &model.resources[change.resource].id, &model.nodes[origin].name)
        })?;
        first.get_or_insert_with(|| reason.clone());
        Some(reason)
    });
    (all, first)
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
        let reason = explain(it)
            .or_else(|| of_node(model, it))
            .or_else(|| it.reason.as_ref().map(ToString::to_string))
            .or(usual);
        let reason = reason.map(|it| format!(" ({it})")).unwrap_or_default();
        format!("{verb} {id} {place}{reason}{}", if it.blocked { ", which is blocked" } else { "" })
    });
    fences.chain(changes).collect()
}
