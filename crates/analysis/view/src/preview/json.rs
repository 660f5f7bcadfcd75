//! The preview for programs.

use serde_json::{Value, json as value};

use super::{Moment, Preview, Service, Step, text};
use crate::why::{Manager, obstacles_as_json, shortfall_word};

/// The whole preview; `summary` has the lines of the text.
pub fn json(preview: &Preview) -> Value {
    let down = preview.down.iter().map(|it| {
        value!({
            "resource": it.name,
            "shortfall": shortfall_word(it.shortfall),
            "obstacles": obstacles_as_json(&it.obstacles, Manager::Systole),
        })
    });
    let fenced = preview.fenced.iter().map(|it| {
value!({ "node": it.node, "operation": it.operation, "devices": it.devices, "delay_ms": it.delay })
});
    value!({
        "version": preview.version,
        "configuration": preview.configuration,
        "differences": preview.differences.iter().map(ToString::to_string).collect::<Vec<String>>(),
        "interrupts": preview.interrupts(),
        "resources": preview.services.iter().map(service).collect::<Vec<Value>>(),
        "fenced": fenced.collect::<Vec<Value>>(),
        "loses_quorum": preview.loses_quorum,
        "warnings": preview.warnings,
        "unknown": preview.unknown,
        "leaving": preview.leaving,
        "down": down.collect::<Vec<Value>>(),
        "still_down": preview.still_down,
        "steps": preview.steps.iter().map(step).collect::<Vec<Value>>(),
        "endless": preview.endless,
        "summary": text(preview).lines().collect::<Vec<&str>>(),
    })
}

fn service(it: &Service) -> Value {
    let places = |all: &std::collections::BTreeMap<String, super::Role>| {
        all.iter()
            .map(|(node, role)| (node.clone(), Value::from(role.name())))
            .collect::<serde_json::Map<_, _>>()
    };
    value!({
        "resource": it.resource,
        "fence_device": it.is_fence_device,
        "before": places(&it.before),
        "after": places(&it.after),
        "interruption": it.interruption.map(moment),
        "live_migration": it.live,
        "anyway": it.anyway,
        "reason": it.reason,
    })
}

fn moment(it: Moment) -> Value {
    value!({ "measured_ms": it.measured, "at_most_ms": it.at_most })
}

fn step(it: &Step) -> Value {
    value!({ "task": it.task.name(), "resource": it.resource, "node": it.node })
}
