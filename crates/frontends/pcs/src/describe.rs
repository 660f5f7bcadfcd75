//! `resource describe` and `stonith describe`: what an agent says of itself (rule 5d.3.2).

use change::catalog::{AdvertisedAction, AgentMetadata, AgentName, Catalog, Parameter};

use super::resource;
use super::wording::Told;
use super::words::Result;

/// The lines of the description; `full` has old and rarely used options as well.
///
/// # Errors
/// There is no such agent, or it says nothing.
pub fn lines(catalog: &dyn Catalog, name: &str, fence_device: bool, full: bool) -> Result<Vec<String>> {
    let agent = if fence_device {
        AgentName { class: "stonith".into(), provider: None, kind: name.to_owned() }
    } else {
        resource::agent_named(catalog, name)?
    };
    if !fence_device && agent.class == "stonith" {
        eprintln!(
            "Deprecation Warning: Ability of this command to accept stonith / fence agents is deprecated and will be removed in a future release. Please use 'pcs stonith describe' instead."
        );
    }
    let metadata = metadata(catalog, &agent)?;
    let fence_device = agent.class == "stonith";
    let shown = if fence_device { agent.kind.clone() } else { agent.to_string() };
    let mut lines = vec![if metadata.short.is_empty() {
        shown
    } else {
        format!("{shown} - {}", one_line(&metadata.short))
    }];
    if !metadata.long.is_empty() {
        lines.extend([String::new(), one_line(&metadata.long)]);
    }
    let listed = metadata.parameters.iter().filter(|it| full || !(it.deprecated || it.advanced));
    let title = if fence_device { "Stonith options:" } else { "Resource options:" };
    let operations = default_operations(&metadata, fence_device).iter().flat_map(operation).collect();
    for (title, part) in
        [(title, listed.map(parameter).collect::<Vec<_>>()), ("Default operations:", operations)]
    {
        if !part.is_empty() {
            lines.extend([String::new(), title.to_owned()].into_iter().chain(part));
        }
    }
    Ok(lines)
}

/// What an agent says, with the parameters that the cluster adds and without those that it fills in itself.
pub fn metadata(catalog: &dyn Catalog, agent: &AgentName) -> Result<AgentMetadata> {
    let metadata = catalog
        .metadata(agent)
        .map_err(|why| Told::default().refuse(resource::without_metadata(agent, &why)))?;
    let mut metadata = resource::with_tracing(agent, metadata);
    if agent.class != "stonith" {
        return Ok(metadata);
    }
    metadata.parameters.retain(|it| !matches!(&*it.name, "help" | "version"));
    for parameter in &mut metadata.parameters {
        parameter.declared_required &= !matches!(&*parameter.name, "action" | "port" | "plug");
        if parameter.name == "action" {
            (parameter.advanced, parameter.deprecated) = (true, true);
            parameter.replaced_with = vec!["pcmk_off_action".into(), "pcmk_reboot_action".into()];
        }
    }
    metadata.parameters.extend(Parameter::of_every_device());
    Ok(metadata)
}

fn one_line(text: &str) -> String {
    text.replace('\n', " ")
}

fn parameter(parameter: &Parameter) -> String {
    let required = if parameter.declared_required { " (required)" } else { "" };
    let unique = match parameter.unique_group.as_deref() {
        None => String::new(),
        Some("default") => " (unique)".to_owned(),
        Some(group) => format!(" (unique group: {group})"),
    };
    let instead = match parameter.replaced_with.as_slice() {
        [] if parameter.deprecated => " (deprecated)".to_owned(),
        [] => String::new(),
        names => format!(" (deprecated by {})", names.join(", ")),
    };
    let text = if parameter.long.trim().is_empty() { &parameter.short } else { &parameter.long };
    let text = if text.is_empty() { "No description available" } else { text };
    format!("  {}{instead}{required}{unique}: {}", parameter.name, one_line(text))
}

/// The operations that a new resource gets: always a monitor, and for a fence device nothing else.
pub fn default_operations(metadata: &AgentMetadata, fence_device: bool) -> Vec<AdvertisedAction> {
    let is_configured = |name: &str| {
        name == "monitor" || !(fence_device || change::operations::NEVER_CONFIGURED.contains(&name))
    };
    let mut actions: Vec<AdvertisedAction> =
        metadata.actions.iter().filter(|it| is_configured(&it.name)).cloned().collect();
    if !actions.iter().any(|action| action.name == "monitor") {
        actions.push(AdvertisedAction { name: "monitor".to_owned(), attributes: Vec::new() });
    }
    for action in actions.iter_mut().filter(|it| !it.attributes.iter().any(|(name, _)| name == "interval")) {
        action
            .attributes
            .push(("interval".into(), if action.name == "monitor" { "60s" } else { "0s" }.into()));
    }
    actions
}

fn operation(action: &AdvertisedAction) -> Vec<String> {
    let value = |name: &str| {
        action.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    };
    let mut lines =
        vec![format!("  {}:", action.name), format!("    interval={}", value("interval").unwrap_or("0s"))];
    for name in ["start-delay", "timeout", "role"] {
        lines.extend(
            value(name).map(|value| format!("    {name}={}", crate::words::operation_value(name, value))),
        );
    }
    lines.extend(
        value("depth").filter(|depth| *depth != "0").map(|depth| format!("    OCF_CHECK_LEVEL={depth}")),
    );
    lines
}
