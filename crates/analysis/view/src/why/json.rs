//! The answer as JSON.

use serde_json::{Value, json};

use super::{Contribution, Manager, Obstacle, Readiness, ResourceWhy, Shortfall, Why};

/// The answer as JSON: a list of resources, each with what is in its way and the commands that mend it.
pub fn json(why: &Why) -> Value {
    Value::Array(why.parts.iter().map(|it| part(it, why.manager)).collect())
}

fn part(part: &ResourceWhy, manager: Manager) -> Value {
    let obstacles = |all: &[Obstacle]| obstacles(all, manager);
    let nodes = part.nodes.iter().map(|node| {
        json!({
            "name": node.name,
            "score": node.score.to_string(),
            "chosen": node.chosen,
            "unavailable": node.unavailable,
            "parts": parts(&node.contributions),
            "promotion": parts(&node.promotion),
        })
    });
    let actions = part
        .actions
        .iter()
        .map(|action| json!({ "action": action.what, "because": action.causes, "after": action.waits_for }));
    json!({
        "resource": part.name,
        "id": part.id,
        "role": part.role.name(),
        "active_on": part.active_on,
        "next_role": part.next_role.name(),
        "planned_on": part.planned_on,
        "shortfall": part.shortfall.map(shortfall),
        "obstacles": obstacles(&part.obstacles),
        "elsewhere": part.elsewhere.iter().map(|other| {
            json!({ "node": other.node, "obstacles": obstacles(&other.obstacles) })
        }).collect::<Vec<Value>>(),
        "then": part.prospect.as_ref().map(|prospect| {
            json!({
                "obstacles": obstacles(&prospect.more),
                "role": prospect.role.name(),
                "planned_on": prospect.planned_on,
            })
        }),
        "remarks": part.remarks,
        "fast_detection": part.fast_detection,
        "failover": readiness(&part.failover, manager),
        "actions": actions.collect::<Vec<Value>>(),
        "nodes": nodes.collect::<Vec<Value>>(),
    })
}

fn parts(contributions: &[Contribution]) -> Vec<Value> {
    contributions.iter().map(|part| json!({ "change": part.change, "cause": part.cause })).collect()
}

/// Each with its typed form, a sentence and what to type.
pub fn obstacles(obstacles: &[Obstacle], manager: Manager) -> Vec<Value> {
    let one = |it: &Obstacle| {
        let mut value = serde_json::to_value(it).unwrap_or_default();
        if let Value::Object(fields) = &mut value {
            fields.insert("text".to_owned(), it.sentence().into());
            fields.insert("command".to_owned(), it.cause.advice(manager).into());
            fields.insert("risk".to_owned(), json!(it.cause.risk()));
        }
        value
    };
    obstacles.iter().map(one).collect()
}

/// The word for how a resource falls short.
pub fn shortfall(it: Shortfall) -> &'static str {
    match it {
        Shortfall::Stopped => "stopped",
        Shortfall::Blocked => "blocked",
        Shortfall::Unpromoted => "unpromoted",
        Shortfall::Waiting => "waiting",
    }
}

/// Its state and obstacles; null for a service that is not up.
pub fn readiness(it: &Readiness, manager: Manager) -> Value {
    let it = it.actual();
    json!(it.name().map(|state| json!({ "state": state, "obstacles": obstacles(it.obstacles(), manager) })))
}
