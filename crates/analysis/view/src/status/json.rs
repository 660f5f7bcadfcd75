//! The status with its verdict as JSON.

use cib::value::Role;
use serde_json::{Value, json};

use super::monitor::primitives;
use super::{NodeStatus, PrimitiveStatus, Status, text};
use crate::health::{Finding, Health, Service};
use crate::why::{Complaint, Risk, obstacles_as_json, readiness_as_json, shortfall_word};

/// Verdict, nodes and primitives; each that is not as wished with what is in its way and the commands that mend it.
pub fn json(status: &Status, health: &Health) -> Value {
    let findings = |findings: &[Finding]| findings.iter().map(finding).collect::<Vec<Value>>();
    let complaint = |it: &Complaint| json!({ "text": it.text, "resources": [], "command": Complaint::COMMAND, "risk": Risk::Safe });
    let problems: Vec<Value> =
        findings(&health.problems).into_iter().chain(health.facts.complaints.iter().map(complaint)).collect();
    json!({
        "verdict": health.verdict(),
        "well": health.problem_count() == 0,
        "level": health.level().name(),
        "can_fail_over": health.can_fail_over(),
        "services": health.services.iter().map(service).collect::<Vec<Value>>(),
        "problems": problems,
        "wished": findings(&health.wished),
        "risks": findings(&health.risks),
        "hosts_checked": health.hosts.is_some(),
        "waits": health.waits,
        "waiting": health.facts.waiting,
        "quorate": status.quorate,
        "dc": status.dc.as_ref().map(|dc| &dc.name),
        "nodes": status.nodes.iter().map(node).collect::<Vec<Value>>(),
        "resources": primitives(status).into_iter().map(|it| primitive(it, health)).collect::<Vec<Value>>(),
    })
}

fn finding(it: &Finding) -> Value {
    json!({
        "text": it.cause.short(),
        "detail": it.cause.sentence(),
        "resources": it.resources,
        "command": it.cause.advice(),
        "risk": it.cause.risk(),
    })
}

fn service(it: &Service) -> Value {
    json!({
        "id": it.id,
        "state": it.state.name(),
        "hosts": it.hosts,
        "obstacles": obstacles_as_json(&it.obstacles),
        "failover": readiness_as_json(&it.failover),
        "bound_to": it.bound_to,
    })
}

fn node(node: &NodeStatus) -> Value {
    let mut value = json!({ "name": node.name, "online": node.online, "state": text::node_state(node) });
    if let Some(it) = &node.whereabouts {
        value["remote"] = json!({ "launcher": it.launcher, "host": it.host, "connection": it.connection });
    }
    value
}

fn primitive(it: &PrimitiveStatus, health: &Health) -> Value {
    let short = health.shortcomings.get(&it.common.id);
    json!({
        "id": it.common.id,
        "name": it.common.name,
        "agent": it.agent,
        "role": if it.role == Role::Unknown { Role::Stopped.name() } else { it.role.name() },
        "nodes": it.nodes.iter().map(|node| &node.name).collect::<Vec<_>>(),
        "managed": it.common.managed,
        "failed": it.common.failed,
        "shortfall": short.map(|short| shortfall_word(short.shortfall)),
        "obstacles": short.map(|short| obstacles_as_json(&short.obstacles)).unwrap_or_default(),
    })
}
