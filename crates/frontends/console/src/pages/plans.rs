//! Past plans. Every node knows their steps; the input is on the node that was DC.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::Serialize;
use view::events::Data;
use view::preview::Trial;
use xml::Document;

use super::effects::Effects;
use super::{graph, overview, rows, versions};
use crate::picture::Scene;

const MAX_PLANS: usize = 300;

/// Longest time between a plan and the note that its input is saved. Numbers of plans repeat with each DC.
const SAVED_WITHIN_MS: u64 = 30_000;

#[derive(Debug, Serialize)]
pub struct Plan {
    time_ms: u64,
    number: u64,
    dc: String,
    reason: String,
    summary: Vec<String>,
    /// Its input, if this node has it.
    file: Option<String>,
}

/// A saved input, planned again.
#[derive(Debug, Serialize)]
pub struct Replay {
    nodes: Vec<overview::Node>,
    rows: Vec<rows::Row>,
    steps: Vec<String>,
    /// The resources of those steps.
    affected: BTreeSet<String>,
    graph: Vec<graph::Action>,
    /// From the configuration of that moment to today's.
    differences: Vec<String>,
    /// The steps for the same state with today's configuration.
    today: Vec<String>,
}

/// Newest first.
pub fn plans(scene: &Scene, period: RangeInclusive<u64>) -> Vec<Plan> {
    let (mut saved, mut planned, mut dc) = (BTreeMap::new(), Vec::new(), "");
    for (index, event) in scene.events.iter().enumerate() {
        match Data::of(event) {
            // the names of files are used again in turn
            Data::PlanInput { transition, file } => {
                _ = saved.insert((file, &event.node), (transition, event.time_ms))
            }
            Data::Joined(it) => dc = it.dc,
            Data::Planned(it) if !it.transition.is_empty() && period.contains(&event.time_ms) => {
                planned.push((index, event, it, dc))
            }
            _ => {}
        }
    }
    let plans = planned.into_iter().rev().take(MAX_PLANS).map(|(index, event, plan, dc)| {
        let same = saved.iter().filter(|(_, (transition, _))| *transition == plan.transition);
        let near = same.map(|((file, _), (_, time))| (time.abs_diff(event.time_ms), *file)).min();
        let is_own = dc.is_empty() || dc == event.node || scene.past.is_some();
        // an event that was reconstructed names its input
        if let Some((_, number)) = plan.transition.rsplit_once('-') {
            let summary = plan.summary.lines().map(|it| scene.mask.text(it)).collect();
            let file = Some(format!("{}@{}", plan.transition, event.time_ms / 1000));
            return Plan {
                time_ms: event.time_ms,
                number: number.parse().unwrap_or(0),
                dc: String::new(),
                reason: plan.transition.to_owned(),
                summary,
                file,
            };
        }
        Plan {
            time_ms: event.time_ms,
            number: plan.transition.parse().unwrap_or(0),
            dc: dc.to_owned(),
            reason: scene.mask.text(plan.why),
            summary: steps(&scene.events[index + 1..]),
            file: near
                .filter(|(apart, _)| is_own && *apart < SAVED_WITHIN_MS)
                .map(|(_, file)| file.to_owned()),
        }
    });
    plans.collect()
}

/// What was begun until the next plan, in that order and without monitors.
fn steps(events: &[Arc<api::Event>]) -> Vec<String> {
    let step = |data: Data<'_>| match data {
        Data::FenceStarted(it) => Some(format!("fence {} ({})", it.target, it.action)),
        Data::ActionStarted(it) if it.operation != "monitor" => {
            let label = graph::label(it.operation, Some(it.resource).filter(|id| !id.is_empty()), it.node);
            Some(if it.why.is_empty() { label } else { format!("{label} ({})", it.why) })
        }
        _ => None,
    };
    events
        .iter()
        .map(|it| Data::of(it))
        .take_while(|it| !matches!(it, Data::Planned(_) | Data::Settled))
        .filter_map(step)
        .collect()
}

pub fn replay(then: &Scene, now: &Scene) -> Replay {
    let input = &then.configuration.document;
    let [past, today] = [input.clone(), with_configuration(input, &now.configuration.document)]
        .map(|document| Trial::new(document, then.now).finish());
    Replay {
        nodes: then.status.nodes.iter().map(overview::node).collect(),
        rows: rows::rows(&then.status),
        steps: Effects::of(&past, then).steps,
        affected: past.steps.into_iter().filter_map(|step| step.resource).collect(),
        graph: graph::of(input, then.now),
        differences: versions::differences(&then.shown, &now.shown, &now.mask),
        today: Effects::of(&today, then).steps,
    }
}

fn with_configuration(state: &Document, other: &Document) -> Document {
    let mut mixed = state.clone();
    let root = mixed.root();
    if let Some((old, new)) =
        mixed.child(root, "configuration").zip(other.child(other.root(), "configuration"))
    {
        mixed.remove(old);
        mixed.import(root, Some(0), other, new);
    }
    mixed
}
