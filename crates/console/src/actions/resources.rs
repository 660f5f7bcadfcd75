//! New resources, their operations, members of groups, fencing levels.

use change::catalog::AgentName;
use change::creation::{Container, Primitive};
use change::{Change, Configuration};
use commands::Problem;
use xml::NodeId;

use super::edit::{Notes, append, apply};
use super::wish::{Chain, New, Operation, Shape};
use super::{constraints, refusal};

pub fn known(configuration: &Configuration, id: &str) -> Result<NodeId, Problem> {
    configuration.resource(id).ok_or_else(|| Problem::new(105, format!("There is no resource '{id}'.")))
}

pub fn add(configuration: &mut Configuration, new: &New) -> Notes {
    let template = new.agent.strip_prefix('@');
    let agent = match template {
        Some(id) => configuration
            .by_id(id)
            .and_then(|it| crate::secrets::agent_of(configuration.document.element(it))),
        None => Some(new.agent.clone()),
    };
    let agent = agent.as_deref().and_then(AgentName::parse).ok_or_else(|| {
        refusal(format!("'{}' is neither a template nor an agent such as ocf:heartbeat:IPaddr2.", new.agent))
    })?;
    let (id, parameters, meta) = (new.id.clone(), new.parameters.clone(), new.meta.clone());
    let notes = apply(
        configuration,
        &Change::AddPrimitive(Primitive { id, agent, parameters, meta, operations: Vec::new() }),
    )?;
    set_operations(configuration, &new.id, &new.operations)?;
    let element = known(configuration, &new.id)?;
    if let Some(template) = template {
        for name in ["class", "provider", "type"] {
            configuration.document.remove_attribute(element, name);
        }
        configuration.document.set_attribute(element, "template", template);
    }
    match new.shape {
        Shape::Template => configuration.document.set_name(element, "template"),
        _ => place(configuration, new)?,
    }
    Ok(notes)
}

/// Puts a new primitive into its group or clone, or ties it to another resource.
fn place(configuration: &mut Configuration, new: &New) -> Result<(), Problem> {
    let around = |id: String, meta| Container { id, members: vec![new.id.clone()], meta };
    match (&new.group, &new.after) {
        (Some(group), after) if configuration.resource(group).is_some() => {
            let beside = after.as_deref().map(|member| (true, member));
            language::join_group(&mut configuration.document, group, &new.id, beside).map_err(refusal)
        }
        (Some(group), _) => {
            apply(configuration, &Change::AddGroup(around(group.clone(), Vec::new()))).map(drop)
        }
        (None, _) if new.shape != Shape::Single => {
            let promotable =
                (new.shape == Shape::Promotable).then(|| ("promotable".to_owned(), "true".to_owned()));
            let clone = around(format!("{}-clone", new.id), Vec::from_iter(promotable));
            apply(configuration, &Change::AddClone(clone)).map(drop)
        }
        (None, Some(first)) => {
            [(true, "INFINITY"), (false, "Mandatory")].into_iter().try_for_each(|(together, strength)| {
                let stages = vec![vec![first.clone()], vec![new.id.clone()]];
                constraints::chain(
                    configuration,
                    &Chain { id: None, together, stages, strength: strength.to_owned(), promoted: false },
                )
            })
        }
        (None, None) => Ok(()),
    }
}

/// Operations that exist keep their ids, and the settings that are not named.
pub fn set_operations(
    configuration: &mut Configuration,
    resource: &str,
    operations: &[Operation],
) -> Result<(), Problem> {
    let primitive = known(configuration, resource)?;
    let list = configuration.child_or_new(primitive, "operations");
    let mut unlisted = configuration.children(list);
    for operation in operations {
        let interval = operation.values.iter().find(|(name, value)| name == "interval" && !value.is_empty());
        let interval = interval.map_or("0s", |(_, value)| value);
        let element =
            match unlisted.iter().position(|it| operation.id.as_deref() == Some(configuration.id(*it))) {
                Some(index) => unlisted.remove(index),
                None => {
                    let id = configuration.free_id(&format!("{resource}-{}-{interval}", operation.name));
                    append(configuration, list, "op", &[("id", &id)])
                }
            };
        configuration.document.set_attribute(element, "name", &operation.name);
        for (name, value) in &operation.values {
            check_setting(&operation.name, name, value)?;
            match value.is_empty() {
                true => _ = configuration.document.remove_attribute(element, name),
                false => configuration.document.set_attribute(element, name, value),
            }
        }
        configuration.document.set_attribute(element, "interval", interval);
    }
    unlisted.into_iter().for_each(|element| configuration.document.remove(element));
    if operations.is_empty() && configuration.attribute(list, "id-ref").is_empty() {
        configuration.document.remove(list);
    }
    Ok(())
}

fn check_setting(operation: &str, name: &str, value: &str) -> Result<(), Problem> {
    change::configuration::check_id(name, "setting").map_err(refusal)?;
    let option = cib::options::find(cib::options::OPERATION_ATTRIBUTES, name).filter(|_| !value.is_empty());
    match option.and_then(|option| option.kind.expects(value)) {
        Some(expected) => {
            Err(refusal(format!("'{value}' is not valid as {name} of {operation}: use {expected}.")))
        }
        None => Ok(()),
    }
}

pub fn set_members(
    configuration: &mut Configuration,
    group: &str,
    members: &[String],
) -> Result<(), Problem> {
    let element = known(configuration, group)?;
    let primitives = configuration.document.element(element).children_named("primitive");
    let former: Vec<String> = primitives.filter_map(|it| it.attr("id").map(str::to_owned)).collect();
    for id in members {
        if !former.contains(id) {
            language::join_group(&mut configuration.document, group, id, None).map_err(refusal)?;
        }
        let member = known(configuration, id)?;
        configuration.document.move_to(member, element, None);
    }
    let mut leaving = former.iter().filter(|id| !members.contains(id));
    leaving.try_for_each(|id| language::leave_group(&mut configuration.document, group, id).map_err(refusal))
}

pub fn set_levels(
    configuration: &mut Configuration,
    node: &str,
    levels: &[Vec<String>],
) -> Result<(), Problem> {
    for device in levels.iter().flatten().filter(|device| *device != cluster::fencing::WATCHDOG_DEVICE) {
        known(configuration, device)?;
    }
    let topology = configuration.section_or_new("fencing-topology");
    for level in configuration.children(topology) {
        if configuration.attribute(level, "target") == node {
            configuration.document.remove(level);
        }
    }
    for (index, devices) in (1_u32..).zip(levels) {
        let (id, index, devices) =
            (configuration.free_id(&format!("fl-{node}-{index}")), index.to_string(), devices.join(","));
        append(
            configuration,
            topology,
            "fencing-level",
            &[("id", &id), ("target", node), ("index", &index), ("devices", &devices)],
        );
    }
    if configuration.children(topology).is_empty() {
        configuration.document.remove(topology);
    }
    Ok(())
}
