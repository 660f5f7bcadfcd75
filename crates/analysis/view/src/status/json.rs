//! The status with its verdict as JSON.

use cib::value::Role;
use serde_json::{Value, json};

use super::monitor::primitives;
use super::{NodeStatus, PrimitiveStatus, Status, text};
use crate::health::{Finding, Health, Service};
use crate::why::{Complaint, Manager, Remedy, Risk, obstacles_as_json, readiness_as_json, shortfall_word};

/// Verdict, nodes and primitives; each that is not as wished with what is in its way and the commands that mend it.
pub fn json(status: &Status, health: &Health) -> Value {
    let manager = health.facts.manager;
    let findings =
        |findings: &[Finding]| findings.iter().map(|it| finding(it, manager)).collect::<Vec<Value>>();
    let complaint = |it: &Complaint| json!({ "cause": "complaint", "node": it.node, "text": it.text, "resources": [], "command": Remedy::ShowWarnings.command(manager), "risk": Risk::Safe });
    let problems: Vec<Value> =
        findings(&health.problems).into_iter().chain(health.facts.complaints.iter().map(complaint)).collect();
    let mut all = json!({
        "verdict": health.verdict(),
        "well": health.problem_count() == 0,
        "level": health.level().name(),
        "critical": health.is_critical(),
        "can_fail_over": health.can_fail_over(),
        "services": health.services.iter().map(|it| service(it, health)).collect::<Vec<Value>>(),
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
    });
    if !health.disks.is_empty() {
        all["disks"] = json!(health.disks);
    }
    all
}

/// It has the fields of its cause too, as an obstacle does.
fn finding(it: &Finding, manager: Manager) -> Value {
    let mut finding = json!({
        "text": it.cause.short(),
        "detail": it.cause.sentence(),
        "resources": it.resources,
        "command": it.cause.advice(manager),
        "risk": it.cause.risk(),
    });
    if let (Value::Object(all), Ok(Value::Object(typed))) = (&mut finding, serde_json::to_value(&it.cause)) {
        for (name, value) in typed {
            all.entry(name).or_insert(value);
        }
    }
    finding
}

/// A root cause, with what follows from it.
pub fn root_cause(it: &crate::findings::Problem, manager: Manager) -> Value {
    json!({
        "number": it.root.number,
        "severity": it.severity.name(),
        "text": it.root.what,
        "nodes": Vec::from_iter(it.root.node.iter().chain(&it.also_on)),
        "details": it.details,
        "resources": it.resources,
        "down": it.down,
        "cannot_fail_over": it.blocked,
        "command": it.root.remedy.command(manager),
        "risk": it.root.risk,
    })
}

fn service(it: &Service, health: &Health) -> Value {
    let mut value = json!({
        "id": it.id,
        "service": health.named.find(&it.id).map_or(&it.id, |service| &service.name),
        "state": it.state.name(),
        "monitored": !it.is_unmonitored,
        "hosts": it.hosts,
        "addresses": Vec::from_iter(health.addresses.get(&it.top).into_iter().flatten()),
        "too_many_copies": it.excess.is_some(),
        "obstacles": obstacles_as_json(&it.obstacles, health.facts.manager),
        "failover": readiness_as_json(&it.failover, health.facts.manager),
        "bound_to": it.bound_to,
    });
    if health.untried.contains(&it.id) {
        value["untried"] = true.into();
    }
    if let Some(data) = &it.replication {
        value["replication"] = data.json();
    }
    if let Some(database) = &it.database {
        value["database"] = database.json();
    }
    value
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
        "obstacles": short.map(|short| obstacles_as_json(&short.obstacles, health.facts.manager)).unwrap_or_default(),
    })
}
