//! Resources as one object of JSON (rule 5d.3.3).

use change::Configuration;
use serde_json::{Value, json};
use xml::NodeId;

use super::{Chosen, Writer};
use crate::rule_text;
use crate::words::operation_value;

/// The resources as one object.
pub fn object(configuration: &Configuration, ids: &[String], fence_devices: bool) -> Value {
    let chosen = Chosen::of(configuration, ids, fence_devices);
    let reader = Reader { configuration };
    let all = |elements: &[NodeId], read: &dyn Fn(NodeId) -> Value| -> Vec<Value> {
        elements.iter().map(|element| read(*element)).collect()
    };
    let primitives: Vec<NodeId> = chosen.primitives.iter().map(|(it, _)| *it).collect();
    json!({
        "primitives": all(&primitives, &|it| reader.primitive(it)),
        "clones": all(&chosen.clones, &|it| reader.clone(it)),
        "groups": all(&chosen.groups, &|it| reader.group(it)),
        "bundles": all(&chosen.bundles, &|it| reader.bundle(it)),
    })
}

pub(super) struct Reader<'c> {
    pub configuration: &'c Configuration,
}

impl Reader<'_> {
    pub fn text(&self, element: NodeId, name: &str) -> Value {
        self.configuration.document.attribute(element, name).map_or(Value::Null, |text| json!(text))
    }

    pub fn number(&self, element: NodeId, name: &str) -> Value {
        let text = self.configuration.document.attribute(element, name);
        text.and_then(|text| text.parse::<i64>().ok()).map_or(Value::Null, |number| json!(number))
    }

    pub fn truth(&self, element: NodeId, name: &str) -> Value {
        let text = self.configuration.document.attribute(element, name);
        text.and_then(cib::value::parse_boolean).map_or(Value::Null, |truth| json!(truth))
    }

    fn member_ids(&self, element: NodeId) -> Vec<&str> {
        let members = Writer { configuration: self.configuration }.members(element);
        members.into_iter().map(|member| self.configuration.id(member)).collect()
    }

    pub fn sets(&self, element: NodeId, tag: &str) -> Vec<Value> {
        let sets = self.configuration.children(element).into_iter();
        sets.filter(|set| self.configuration.name(*set) == tag).map(|set| self.set(set)).collect()
    }

    pub fn set(&self, set: NodeId) -> Value {
        let configuration = self.configuration;
        let children = configuration.children(set);
        let rule = children.iter().find(|child| configuration.name(**child) == "rule");
        let mut pairs =
            Vec::from_iter(children.iter().filter(|child| configuration.name(**child) == "nvpair"));
        pairs.sort_by_key(|it| configuration.id(**it));
        let pair = |it: &NodeId| json!({"id": self.text(*it, "id"), "name": self.text(*it, "name"), "value": self.text(*it, "value")});
        let options: serde_json::Map<String, Value> = configuration
            .document
            .attributes(set)
            .filter(|(name, _)| *name != "id")
            .map(|(name, value)| (name.to_owned(), json!(value)))
            .collect();
        json!({
            "id": configuration.id(set),
            "options": options,
            "rule": rule.map(|rule| self.rule(*rule)),
            "nvpairs": pairs.into_iter().map(pair).collect::<Vec<_>>(),
        })
    }

    /// A rule, or a part of one.
    pub fn rule(&self, element: NodeId) -> Value {
        let configuration = self.configuration;
        let kind = match configuration.name(element) {
            "rule" => "RULE",
            "date_expression" => "DATE_EXPRESSION",
            "op_expression" => "OP_EXPRESSION",
            "rsc_expression" => "RSC_EXPRESSION",
            _ => "EXPRESSION",
        };
        let options = |element: NodeId| -> serde_json::Map<String, Value> {
            let attributes = configuration.document.attributes(element);
            let shown = attributes.filter(|(name, _)| *name != "id");
            shown.map(|(name, value)| (name.to_owned(), json!(value))).collect()
        };
        let part = |tag: &str| {
            let found = configuration.child(element, tag);
            found.map(|it| json!({"id": configuration.id(it), "options": options(it)}))
        };
        let is_part = |child: &NodeId| !matches!(configuration.name(*child), "date_spec" | "duration");
        let expressions = configuration.children(element).into_iter().filter(is_part);
        json!({
            "id": configuration.id(element),
            "type": kind,
            "in_effect": "UNKNOWN",
            "options": options(element),
            "date_spec": part("date_spec"),
            "duration": part("duration"),
            "expressions": expressions.map(|it| self.rule(it)).collect::<Vec<_>>(),
            "as_string": self.rule_text(element),
        })
    }

    fn rule_text(&self, element: NodeId) -> String {
        let configuration = self.configuration;
        if configuration.name(element) != "rule" {
            return rule_text::shown(configuration, element);
        }
        let word = match configuration.attribute(element, "boolean-op") {
            "or" => " or ",
            _ => " and ",
        };
        let parts: Vec<String> = configuration
            .children(element)
            .into_iter()
            .map(|part| match configuration.name(part) {
                "rule" => format!("({})", self.rule_text(part)),
                _ => self.rule_text(part),
            })
            .collect();
        parts.join(word)
    }

    fn primitive(&self, element: NodeId) -> Value {
        let configuration = self.configuration;
        let operations = configuration.child(element, "operations").map(|it| configuration.children(it));
        let operations: Vec<Value> =
            operations.unwrap_or_default().into_iter().map(|it| self.operation(it)).collect();
        json!({
            "id": configuration.id(element),
            "agent_name": {
                "standard": self.text(element, "class"),
                "provider": self.text(element, "provider"),
                "type": self.text(element, "type"),
            },
            "description": self.text(element, "description"),
            "operations": operations,
            "meta_attributes": self.sets(element, "meta_attributes"),
            "instance_attributes": self.sets(element, "instance_attributes"),
            "utilization": self.sets(element, "utilization"),
        })
    }

    fn operation(&self, element: NodeId) -> Value {
        let role = self.configuration.document.attribute(element, "role");
        json!({
            "id": self.configuration.id(element),
            "name": self.text(element, "name"),
            "interval": self.text(element, "interval"),
            "description": self.text(element, "description"),
            "start_delay": self.text(element, "start-delay"),
            "interval_origin": self.text(element, "interval-origin"),
            "timeout": self.text(element, "timeout"),
            "enabled": self.truth(element, "enabled"),
            "record_pending": self.truth(element, "record-pending"),
            "role": role.map(|role| operation_value("role", role)),
            "on_fail": self.text(element, "on-fail"),
            "meta_attributes": self.sets(element, "meta_attributes"),
            "instance_attributes": self.sets(element, "instance_attributes"),
        })
    }

    fn group(&self, element: NodeId) -> Value {
        json!({
            "id": self.configuration.id(element),
            "description": self.text(element, "description"),
            "member_ids": self.member_ids(element),
            "meta_attributes": self.sets(element, "meta_attributes"),
            "instance_attributes": self.sets(element, "instance_attributes"),
        })
    }

    fn clone(&self, element: NodeId) -> Value {
        let mut meta = self.sets(element, "meta_attributes");
        if self.configuration.name(element) == "master" {
            let promotable = json!({"id": "", "name": "promotable", "value": "true"});
            match meta.first_mut().and_then(|set| set["nvpairs"].as_array_mut()) {
                Some(pairs) => pairs.push(promotable),
                None => meta.push(json!({"id": "", "options": {}, "rule": null, "nvpairs": [promotable]})),
            }
        }
        json!({
            "id": self.configuration.id(element),
            "description": self.text(element, "description"),
            "member_id": self.member_ids(element).first(),
            "meta_attributes": meta,
            "instance_attributes": self.sets(element, "instance_attributes"),
        })
    }

    fn bundle(&self, element: NodeId) -> Value {
        let configuration = self.configuration;
        let children = configuration.children(element);
        let container = children
            .iter()
            .copied()
            .find(|it| matches!(configuration.name(*it), "docker" | "podman" | "rkt"));
        let network = configuration.child(element, "network");
        let below = |parent: Option<NodeId>| parent.map(|it| configuration.children(it)).unwrap_or_default();
        let ports: Vec<Value> = below(network)
            .into_iter()
            .map(|it| {
                json!({
                    "id": configuration.id(it),
                    "port": self.number(it, "port"),
                    "internal_port": self.number(it, "internal-port"),
                    "range": self.text(it, "range"),
                })
            })
            .collect();
        let storage: Vec<Value> = below(configuration.child(element, "storage"))
            .into_iter()
            .map(|it| {
                json!({
                    "id": configuration.id(it),
                    "source_dir": self.text(it, "source-dir"),
                    "source_dir_root": self.text(it, "source-dir-root"),
                    "target_dir": self.text(it, "target-dir"),
                    "options": self.text(it, "options"),
                })
            })
            .collect();
        json!({
            "id": configuration.id(element),
            "description": self.text(element, "description"),
            "member_id": self.member_ids(element).first(),
            "container_type": container.map(|it| configuration.name(it)),
            "container_options": container.map(|it| json!({
                "image": self.text(it, "image"),
                "replicas": self.number(it, "replicas"),
                "replicas_per_host": self.number(it, "replicas-per-host"),
                "promoted_max": self.number(it, "promoted-max"),
                "run_command": self.text(it, "run-command"),
                "network": self.text(it, "network"),
                "options": self.text(it, "options"),
            })),
            "network": network.map(|it| json!({
                "ip_range_start": self.text(it, "ip-range-start"),
                "control_port": self.number(it, "control-port"),
                "host_interface": self.text(it, "host-interface"),
                "host_netmask": self.number(it, "host-netmask"),
                "add_host": self.truth(it, "add-host"),
            })),
            "port_mappings": ports,
            "storage_mappings": storage,
            "meta_attributes": self.sets(element, "meta_attributes"),
            "instance_attributes": self.sets(element, "instance_attributes"),
        })
    }
}
