//! What other programs ask pcs for, as JSON: settings, alerts and agents with all that is known of them.

use std::process::ExitCode;

use change::Configuration;
use change::catalog::{AdvertisedAction, AgentMetadata, AgentName, Catalog, Parameter};
use cib::options::{CLUSTER_OPTIONS, OptionInfo};
use serde_json::{Map, Value, json};
use xml::NodeId;

use super::listing::property_name;
use super::words::Result;
use super::{describe, resource};

fn print(value: &Value) -> Result<ExitCode> {
    println!("{value}");
    Ok(ExitCode::SUCCESS)
}

/// `property get_cluster_properties_definition`.
pub fn properties() -> Result<ExitCode> {
    let shown = CLUSTER_OPTIONS.iter().filter(|option| !option.generated);
    let all: Map<String, Value> =
        shown.map(|option| (property_name(option).to_owned(), property(option))).collect();
    print(&Value::Object(all))
}

/// `property describe --output-format=json`.
pub fn property_metadata() -> Result<ExitCode> {
    let described = |option: &OptionInfo| {
        parameter(&Parameter { name: property_name(option).to_owned(), ..Parameter::of_option(option) })
    };
    let generated = CLUSTER_OPTIONS.iter().filter(|option| option.generated);
    print(&json!({
        "properties_metadata": CLUSTER_OPTIONS.iter().map(described).collect::<Vec<_>>(),
        "readonly_properties": generated.map(property_name).collect::<Vec<_>>(),
    }))
}

fn property(option: &OptionInfo) -> Value {
    let mut value = json!({
        "name": property_name(option),
        "shortdesc": option.description,
        "longdesc": option.details,
        "type": option.kind.name(),
        "default": option.default.unwrap_or_default(),
        "advanced": option.advanced,
        "readable_name": property_name(option),
        "source": "systole",
    });
    if !option.kind.words().is_empty() {
        value["type"] = json!("enum");
        value["enum"] = json!(option.kind.words());
    }
    value
}

/// `alert get_all_alerts`.
pub fn alerts(configuration: &Configuration) -> Result<ExitCode> {
    let reader = Reader { configuration };
    let section = configuration.section("alerts").map(|section| configuration.children(section));
    let alerts: Vec<Value> =
        section.unwrap_or_default().into_iter().map(|alert| reader.alert(alert)).collect();
    print(&json!(alerts))
}

struct Reader<'c> {
    configuration: &'c Configuration,
}

impl Reader<'_> {
    fn alert(&self, alert: NodeId) -> Value {
        let children = self.configuration.children(alert).into_iter();
        let recipients = children.filter(|child| self.configuration.name(*child) == "recipient");
        let recipients: Vec<Value> = recipients.map(|recipient| self.described(recipient, "value")).collect();
        let mut alert = self.described(alert, "path");
        alert["recipient_list"] = json!(recipients);
        alert
    }

    fn described(&self, element: NodeId, what: &str) -> Value {
        let get = |name| self.configuration.attribute(element, name);
        json!({
            "id": get("id"),
            what: get(what),
            "description": get("description"),
            "instance_attributes": self.values(element, "instance_attributes"),
            "meta_attributes": self.values(element, "meta_attributes"),
        })
    }

    fn values(&self, element: NodeId, tag: &str) -> Vec<Value> {
        let set = self.configuration.child(element, tag).map(|set| self.configuration.children(set));
        let get = |pair: &NodeId, name| self.configuration.attribute(*pair, name).to_owned();
        let value =
            |it: &NodeId| json!({"id": get(it, "id"), "name": get(it, "name"), "value": get(it, "value")});
        set.unwrap_or_default().iter().map(value).collect()
    }
}

/// `resource get_resource_agent_info A` and `stonith get_fence_agent_info stonith:A`.
pub fn agent(catalog: &dyn Catalog, names: &[&str], fence_device: bool) -> Result<ExitCode> {
    let [name] = names else { return Err("One parameter expected".into()) };
    let agent = match (fence_device, name.strip_prefix("stonith:")) {
        (true, None) => return Err("Invalid fence agent name".into()),
        (true, Some(kind)) => AgentName { class: "stonith".into(), provider: None, kind: kind.to_owned() },
        (false, _) => resource::agent_named(catalog, name)?,
    };
    let metadata = describe::metadata(catalog, &agent)?;
    print(&described(&agent, &metadata))
}

fn described(agent: &AgentName, metadata: &AgentMetadata) -> Value {
    let defaults: Vec<Value> =
        describe::default_operations(metadata, agent.class == "stonith").iter().map(action).collect();
    json!({
        "name": agent.to_string(),
        "standard": agent.class,
        "provider": agent.provider,
        "type": agent.kind,
        "shortdesc": metadata.short,
        "longdesc": metadata.long,
        "parameters": metadata.parameters.iter().map(parameter).collect::<Vec<_>>(),
        "actions": metadata.actions.iter().map(action).collect::<Vec<_>>(),
        "default_actions": defaults,
    })
}

fn parameter(parameter: &Parameter) -> Value {
    let is_old_unique = parameter.unique_group.as_deref() == Some("default");
    json!({
        "name": parameter.name,
        "shortdesc": parameter.short,
        "longdesc": Some(&parameter.long).filter(|text| !text.is_empty()),
        "type": parameter.kind,
        "default": parameter.default,
        "enum_values": Some(&parameter.choices).filter(|all| !all.is_empty()),
        "required": parameter.declared_required,
        "advanced": parameter.advanced,
        "deprecated": parameter.deprecated || !parameter.replaced_with.is_empty(),
        "deprecated_by": parameter.replaced_with,
        "deprecated_desc": null,
        "unique_group": if is_old_unique { Some(format!("_pcs_unique_group_{}", parameter.name)) } else { parameter.unique_group.clone() },
        "reloadable": parameter.reloadable || is_old_unique,
    })
}

fn action(action: &AdvertisedAction) -> Value {
    let value =
        |name: &str| action.attributes.iter().find(|(known, _)| known == name).map(|(_, it)| it.as_str());
    json!({
        "name": action.name,
        "timeout": value("timeout"),
        "interval": value("interval"),
        "role": value("role").map(crate::words::modern_role),
        "start-delay": value("start-delay"),
        "OCF_CHECK_LEVEL": value("depth").filter(|depth| *depth != "0"),
        "automatic": value("automatic") == Some("1"),
        "on_target": value("on_target") == Some("1"),
    })
}
