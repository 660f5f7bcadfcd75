//! The status with its verdict as JSON.

use cib::value::Role;
use serde_json::{Value, json};

use super::monitor::primitives;
use super::{NodeStatus, PrimitiveStatus, Status, text};
use crate::why::{Finding, Glance, obstacles_as_json, shortfall_word};

/// Where more is to be read of what the nodes say is wrong.
const COMPLAINTS: &str = "systole events --severity warning";

/// Verdict, nodes and primitives; each that is not as wished with what is in its way and the commands that mend it.
pub fn json(status: &Status, glance: &Glance) -> Value {
    let findings = |findings: &[Finding]| findings.iter().map(finding).collect::<Vec<Value>>();
    let complaint = |text: &String| json!({ "text": text, "resources": [], "command": COMPLAINTS });
    let problems: Vec<Value> =
        findings(&glance.problems).into_iter().chain(glance.complaints().iter().map(complaint)).collect();
    json!({
        "verdict": glance.verdict(),
        "well": glance.is_well(),
        "problems": problems,
        "wished": findings(&glance.wished),
        "quorate": status.quorate,
        "dc": status.dc.as_ref().map(|dc| &dc.name),
        "nodes": status.nodes.iter().map(node).collect::<Vec<Value>>(),
        "resources": primitives(status).into_iter().map(|it| primitive(it, glance)).collect::<Vec<Value>>(),
    })
}

fn finding(it: &Finding) -> Value {
    json!({ "text": it.cause.short(), "resources": it.resources, "command": it.cause.advice() })
}

fn node(node: &NodeStatus) -> Value {
    let mut value = json!({ "name": node.name, "online": node.online, "state": text::node_state(node) });
    if let Some(it) = &node.whereabouts {
        value["remote"] = json!({ "launcher": it.launcher, "host": it.host, "connection": it.connection });
    }
    value
}

fn primitive(it: &PrimitiveStatus, glance: &Glance) -> Value {
    let short = glance.shortcomings.iter().find(|short| short.id == it.common.id);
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
