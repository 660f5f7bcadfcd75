//! Past plans. Every node knows their steps; the input is on the node that was DC.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::Serialize;
use view::incidents::Fields;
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
    let mut names = BTreeSet::new();
    // the names of files are used again in turn
    let saved =
        scene.events.iter().rev().filter(|it| it.kind == "plan-input" && names.insert(it.field("file")));
    let saved: Vec<_> = saved.collect();
    let with_dc = scene.events.iter().scan("", |dc, event| {
        *dc = if event.what() == "joined" { event.field("dc") } else { *dc };
        Some((event, *dc))
    });
    let planned: Vec<_> = with_dc
        .enumerate()
        .filter(|(_, (event, _))| {
            event.what() == "planned"
                && !event.field("transition").is_empty()
                && period.contains(&event.time_ms)
        })
        .collect();
    let plans = planned.into_iter().rev().take(MAX_PLANS).map(|(index, (event, dc))| {
        let same = saved.iter().filter(|it| it.field("transition") == event.field("transition"));
        let near = same.map(|it| (it.time_ms.abs_diff(event.time_ms), it.field("file"))).min();
        let is_own = dc.is_empty() || dc == event.node;
        // an event that was reconstructed names its input
        if let Some((_, number)) = event.field("transition").rsplit_once('-') {
            let summary = event.field("summary").lines().map(|it| scene.mask.text(it)).collect();
            let file = Some(format!("{}@{}", event.field("transition"), event.time_ms / 1000));
            return Plan {
                time_ms: event.time_ms,
                number: number.parse().unwrap_or(0),
                dc: String::new(),
                reason: event.field("transition").to_owned(),
                summary,
                file,
            };
        }
        Plan {
            time_ms: event.time_ms,
            number: event.number("transition"),
            dc: dc.to_owned(),
            reason: scene.mask.text(event.field("why")),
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
    let step = |it: &Arc<api::Event>| match (it.what(), it.field("operation")) {
        ("fence_started", _) => Some(format!("fence {} ({})", it.field("target"), it.field("action"))),
        ("action_started", operation) if operation != "monitor" => {
            let label =
                graph::label(operation, Some(it.resource()).filter(|id| !id.is_empty()), it.field("node"));
            Some(if it.field("why").is_empty() { label } else { format!("{label} ({})", it.field("why")) })
        }
        _ => None,
    };
    events.iter().take_while(|it| !matches!(it.what(), "planned" | "settled")).filter_map(step).collect()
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
