//! New resources, their operations, members of groups, fencing levels.

use change::catalog::AgentName;
use change::creation::{Parent, Primitive};
use change::groups::Beside;
use change::{Change, Configuration, Review, operations};
use commands::Problem;
use xml::NodeId;

use super::edit::{Notes, append, apply};
use super::wish::{Chain, New, Operation, Shape};
use super::{checks, constraints, refusal};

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
    let operations = new.operations.iter().map(|it| operation(it, None)).collect::<Result<_, _>>()?;
    let parent = parent(configuration, new);
    let first = new.after.as_ref().filter(|_| parent.is_none());
    let primitive = Primitive {
        id,
        agent,
        parameters,
        meta,
        operations,
        parent,
        disabled: new.disabled,
        ..Primitive::default()
    };
    let notes = apply(configuration, &Change::AddPrimitive(primitive))?;
    let element = known(configuration, &new.id)?;
    if !new.description.is_empty() {
        configuration.document.set_attribute(element, "description", &new.description);
    }
    if let Some(template) = template {
        for name in ["class", "provider", "type"] {
            configuration.document.remove_attribute(element, name);
        }
        configuration.document.set_attribute(element, "template", template);
    }
    if new.shape == Shape::Template {
        configuration.document.set_name(element, "template");
    } else if let Some(first) = first {
        for (together, strength) in [(true, "INFINITY"), (false, "Mandatory")] {
            let (stages, strength) = (vec![vec![first.clone()], vec![new.id.clone()]], strength.to_owned());
            constraints::chain(
                configuration,
                &Chain { id: None, together, stages, strength, promoted: false },
            )?;
        }
    }
    Ok(notes)
}

pub fn rename(configuration: &mut Configuration, id: &str, name: &str) -> Result<(), Problem> {
    let mut parts = configuration.descendants(known(configuration, id)?).into_iter();
    change::configuration::check_id(name, "resource name").map_err(refusal)?;
    if parts.any(|it| configuration.attribute(it, "value") == api::STASHED) {
        return Err(refusal(format!(
            "{id} has secrets that are stored by name. Run 'cibsecret unstash' first."
        )));
    }
    language::rename(&mut configuration.document, id, name).map(drop).map_err(refusal)
}

fn parent(configuration: &Configuration, new: &New) -> Option<Parent> {
    let clone = |meta| {
        Some(Parent::Clone {
            id: Some(format!("{}-clone", new.id)),
            meta: [meta, new.clone_meta.clone()].concat(),
        })
    };
    match (new.shape, new.group.clone()) {
        (Shape::Template, _) | (Shape::Single, None) => None,
        (_, Some(id)) => {
            let after = configuration.resource(&id).and(new.after.clone());
            Some(Parent::Group { id, beside: after.map(|member| Beside { member, before: false }) })
        }
        (Shape::Clone, None) => clone(Vec::new()),
        (Shape::Promotable, None) => clone(vec![("promotable".to_owned(), "true".to_owned())]),
    }
}

/// A row of the form, as an update of the operation `id` or as a new one.
fn operation(row: &Operation, id: Option<&String>) -> Result<operations::Operation, Problem> {
    let mut values = row.values.clone();
    values
        .iter()
        .try_for_each(|(name, _)| change::configuration::check_id(name, "setting").map_err(refusal))?;
    values.retain(|(_, value)| id.is_some() || !value.is_empty());
    values.extend(id.map(|id| ("id".to_owned(), id.clone())));
    Ok(operations::Operation { name: row.name.clone(), values })
}

/// Operations that exist keep their ids, and the settings that are not named.
pub fn set_operations(
    configuration: &mut Configuration,
    resource: &str,
    rows: &[Operation],
    original: Option<&[Operation]>,
) -> Notes {
    let present = operations::elements(configuration, known(configuration, resource)?);
    let mut ids: Vec<String> = match original {
        Some(original) => original.iter().filter_map(|it| it.id.clone()).collect(),
        None => present.into_iter().map(|it| configuration.id(it).to_owned()).collect(),
    };
    let (original, mut set) = (original.unwrap_or_default(), Vec::new());
    for mut row in rows.iter().filter(|row| !original.contains(row)).cloned() {
        row.values.retain(|value| !original.iter().any(|old| old.id == row.id && old.values.contains(value)));
        set.push(operation(&row, row.id.as_ref().filter(|id| ids.contains(id)))?);
    }
    ids.retain(|id| rows.iter().all(|row| row.id.as_ref() != Some(id)));
    apply(configuration, &Change::EditOperations { resource: resource.to_owned(), set, remove: ids })
}

pub fn set_members(
    configuration: &mut Configuration,
    group: &str,
    members: &[String],
    original: Option<&Vec<String>>,
) -> Notes {
    let element = known(configuration, group)?;
    let former = change::groups::members(configuration, group, &mut Review::new(false))?;
    checks::unchanged(group, original, &former)?;
    let mut notes = Vec::new();
    for member in members {
        if !former.contains(member) {
            let change = Change::Group { id: group.to_owned(), members: vec![member.clone()], beside: None };
            notes.extend(apply(configuration, &change)?);
        }
        configuration.document.move_to(known(configuration, member)?, element, None);
    }
    for member in former.into_iter().filter(|id| !members.contains(id)) {
        apply(configuration, &Change::Ungroup { id: group.to_owned(), members: vec![member] })?;
    }
    Ok(notes)
}

pub fn set_levels(
    configuration: &mut Configuration,
    node: &str,
    levels: &[Vec<String>],
) -> Result<(), Problem> {
    for device in levels.iter().flatten().filter(|device| *device != cluster_types::fencing::WATCHDOG_DEVICE)
    {
        let element = known(configuration, device)?;
        let template = configuration.by_id(configuration.attribute(element, "template"));
        if !configuration.is_fence_device(template.unwrap_or(element)) {
            return Err(refusal(format!("{device} is not a fence device.")));
        }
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
