//! Lines of the journal, and the failures that a page shows until they are marked as read.

use std::ops::RangeInclusive;

use api::{Event, Severity};
use serde::Serialize;
use view::events::Data;

use crate::picture::Scene;

const MAX_NOTICES: usize = 20;

#[derive(Clone, Debug, Serialize)]
pub struct Notice {
    pub time_ms: u64,
    pub text: String,
}

#[derive(Debug, Serialize)]
pub struct Line {
    time_ms: u64,
    severity: Severity,
    kind: String,
    text: String,
}

/// Newest first.
pub fn failures(scene: &Scene) -> Vec<Notice> {
    let failures =
        super::incidents::all(scene).into_iter().rev().filter(|it| it.failure && scene.live.is_some());
    failures.take(MAX_NOTICES).map(|it| Notice { time_ms: it.time_ms, text: it.cause }).collect()
}

/// The events that are wanted, newest first.
pub fn lines(scene: &Scene, is_wanted: impl Fn(&Event) -> bool) -> impl Iterator<Item = Line> {
    let events = scene.events.iter().rev().filter(move |it| it.severity > Severity::Debug && is_wanted(it));
    events.map(|it| Line {
        time_ms: it.time_ms,
        severity: it.severity,
        kind: it.kind.clone(),
        text: scene.mask.text(&it.message),
    })
}

/// The last results of a node's fencing, and of its operations that are not routine.
pub fn timeline(scene: &Scene, node: &str) -> Vec<Line> {
    let is_wanted = |event: &Event| match Data::of(event) {
        ref data @ Data::Operation(it) => it.node == node && !data.is_routine(),
        Data::FenceDone(it) => it.target == node,
        _ => false,
    };
    lines(scene, is_wanted).take(12).collect()
}

/// What is on record about some resources, but for monitors that went well.
pub fn log(scene: &Scene, is_own: impl Fn(&str) -> bool) -> Vec<Line> {
    let is_wanted = |event: &Event| match Data::of(event) {
        ref data @ Data::Operation(it) => is_own(it.resource) && !data.is_routine(),
        Data::Evidence { resource, .. } => is_own(resource),
        _ => false,
    };
    lines(scene, is_wanted).take(100).collect()
}

/// The newest lines with these words. The masked text is searched, so that a secret cannot be guessed by searching.
pub fn search(scene: &Scene, words: &str, period: RangeInclusive<u64>) -> Vec<Line> {
    let words = words.to_lowercase();
    lines(scene, |it| period.contains(&it.time_ms))
        .filter(|it| it.kind == words || it.text.to_lowercase().contains(&words))
        .take(300)
        .collect()
}
