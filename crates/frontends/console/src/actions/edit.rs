//! Wishes as edits of the configuration.

use change::{Change, Configuration, Pair, Review};
use commands::{Problem, clock, maintenance};

use super::{Owner, Wish, checks, constraints, definition, moves, refusal, resources, text};
use crate::cluster::Cluster;
use crate::pages::{nodes, versions};

/// What the user should know about an edit, or why it is refused.
pub type Notes = Result<Vec<String>, Problem>;

pub fn edit(configuration: &mut Configuration, wish: &Wish, cluster: &Cluster) -> Notes {
    let flag =
        |name: &str, value: &str, on: bool| vec![(name.to_owned(), if on { value } else { "" }.to_owned())];
    let enable =
        |resource: &String, enabled| Change::SetEnabled { resources: vec![resource.clone()], enabled };
    match wish {
        Wish::Enable { resource } => return apply(configuration, &enable(resource, true)),
        Wish::Disable { resource } => return apply(configuration, &enable(resource, false)),
        Wish::HandsOff { resource, on } => return set_maintenance(configuration, resource, *on),
        Wish::Drain { node, on } => super::drain::edit(configuration, node, *on)?,
        Wish::Standby { node, on } => {
            return set(configuration, Owner::NodeAttributes, node, &flag("standby", "on", *on));
        }
        Wish::Maintenance { node, on } => {
            let mut notes =
                set(configuration, Owner::NodeAttributes, node, &flag("maintenance", "true", *on))?;
            match on {
                true => maintenance::check(configuration, node, true, clock::now().into())?,
                false => notes.extend(maintenance::remaining(configuration, node, clock::now().into())),
            }
            return Ok(notes);
        }
        Wish::Delete { resource } => {
            return apply(configuration, &Change::DeleteResources { resources: vec![resource.clone()] });
        }
        Wish::Remove { id } => return text::remove(configuration, id),
        Wish::Write { text, replace, original } => {
            if let Some((id, original)) = original {
                checks::unchanged(
                    id,
                    Some(original),
                    &text::of(&shown(configuration, cluster).document, id)?,
                )?;
            }
            return text::write(configuration, text, *replace);
        }
        Wish::Define { definition, original } => {
            definition::put(configuration, &shown(configuration, cluster), definition, original.as_ref())?;
        }
        Wish::Restart { resource } => {
            change::restart::begin(configuration, resource, &mut Review::new(false))?
        }
        Wish::Rename { resource, name } => resources::rename(configuration, resource, name)?,
        Wish::Clone { resource, meta } => {
            return apply(
                configuration,
                &Change::Clone { resource: resource.clone(), id: None, meta: meta.clone() },
            );
        }
        Wish::AddGroup { id, members } => {
            return apply(configuration, &Change::AddGroup { id: id.clone(), members: members.clone() });
        }
        Wish::Set { of, id, values } => return set(configuration, *of, id, values),
        Wish::Wizard { name, answers } if name == wizards::SERVICE.name => {
            return add_service(configuration, answers, cluster);
        }
        Wish::Wizard { name, answers } => return run_wizard(configuration, name, answers),
        Wish::Add(new) => return resources::add(configuration, new),
        Wish::Location { id, resource, node, score } => {
            return constraints::location(configuration, id.as_deref(), resource, node, score);
        }
        Wish::Move { resource, .. } | Wish::KeepOff { resource, .. } => {
            resources::known(configuration, resource)?;
            if let Some(place) = moves::constraint(wish) {
                return apply(configuration, &Change::Move(place));
            }
        }
        Wish::SetOperations { resource, operations, original } => {
            return resources::set_operations(configuration, resource, operations, original.as_deref());
        }
        Wish::SetMembers { group, members, original } => {
            return resources::set_members(configuration, group, members, original.as_ref());
        }
        Wish::SetLevels { node, levels, original } => {
            checks::unchanged(node, original.as_ref(), &nodes::levels(configuration, node))?;
            resources::set_levels(configuration, node, levels)?;
        }
        Wish::Chain(chain) => constraints::chain(configuration, chain)?,
        Wish::GiveRole { name, group, role } => {
            change::access::give(configuration, name, *group, role.as_deref()).map_err(refusal)?;
        }
        Wish::Undo { number } => {
            let changes = cluster.changes_from(*number)?;
            let origins = commands::authors::origins(&changes);
            let kept = versions::undo(configuration, versions::numbered(&changes, *number)?, Some(&origins))?;
            return Ok(kept.iter().map(ToString::to_string).collect());
        }
        Wish::ForgetFailures { .. }
        | Wish::LookAgain { .. }
        | Wish::Ticket { .. }
        | Wish::SetRunning { .. }
        | Wish::Fence { .. }
        | Wish::TestFencing { .. }
        | Wish::ConfirmFenced { .. }
        | Wish::Lose { .. }
        | Wish::Fail { .. } => {}
    }
    Ok(Vec::new())
}

fn set_maintenance(configuration: &mut Configuration, resource: &str, on: bool) -> Notes {
    let now = clock::now().into();
    change::maintenance::end(configuration, resource, now).map_err(refusal)?;
    let (name, value) = if on { ("maintenance", "true") } else { ("is-managed", "") };
    let mut notes = set(configuration, Owner::Meta, resource, &[(name.to_owned(), value.to_owned())])?;
    if !on {
        notes.extend(maintenance::remaining(configuration, resource, now));
    } else if maintenance::check(configuration, resource, false, now).is_err() {
        // a member or another set overrides the plain value
        maintenance::begin(configuration, resource, "set in the console", None, now)?;
    }
    Ok(notes)
}

/// The configuration as forms get it.
fn shown(configuration: &Configuration, cluster: &Cluster) -> Configuration {
    crate::secrets::masked(&configuration.document, &mut cluster.mask(&[&configuration.document]))
}

pub fn apply(configuration: &mut Configuration, change: &Change) -> Notes {
    let mut review = Review::with_policy(checks::severity, false);
    change::apply_with(configuration, change, &mut review)?;
    Ok(review.into_notes().iter().map(ToString::to_string).collect())
}

fn set(configuration: &mut Configuration, of: Owner, id: &str, values: &[Pair]) -> Notes {
    let (id, values) = (id.to_owned(), values.to_vec());
    let change = match of {
        Owner::Meta => Change::SetMeta { resource: id, values },
        Owner::Utilization => Change::SetResourceUtilization { resource: id, values },
        Owner::NodeAttributes => Change::SetNodeAttributes { node: listed_node(configuration, id), values },
        Owner::NodeUtilization => Change::SetNodeUtilization { node: listed_node(configuration, id), values },
        Owner::Options => Change::SetProperties { values },
        Owner::Parameters => {
            let element = resources::known(configuration, &id)?;
            configuration.set_parameters(element, &values);
            return Ok(Vec::new());
        }
        Owner::ResourceDefaults => return Ok(set_defaults(configuration, "rsc_defaults", &values)),
        Owner::OperationDefaults => return Ok(set_defaults(configuration, "op_defaults", &values)),
    };
    apply(configuration, &change)
}

fn set_defaults(configuration: &mut Configuration, section: &str, values: &[Pair]) -> Vec<String> {
    let element = configuration.section_or_new(section);
    configuration.set_values(element, "meta_attributes", &format!("{section}-meta_attributes"), values);
    let has_rule = configuration.document.element(element).descendants().any(|it| it.name() == "rule");
    Vec::from_iter(has_rule.then(|| format!("{section} has sets with rules; only the first set is changed.")))
}

/// A remote node gets its entry in `nodes` with its first attribute.
fn listed_node(configuration: &mut Configuration, name: String) -> String {
    let mut states =
        configuration.document.root_element().child("status").into_iter().flat_map(|it| it.children());
    let is_remote =
        states.any(|it| it.attr("uname") == Some(&name) && cib::value::is_true(it.attr("remote_node")));
    drop(states);
    if is_remote && configuration.node(&name).is_none() {
        let nodes = configuration.section_or_new("nodes");
        append(configuration, nodes, "node", &[("id", &name), ("uname", &name), ("type", "remote")]);
    }
    name
}

/// Appends an element; attributes without a value are left out.
pub fn append(
    configuration: &mut Configuration,
    parent: xml::NodeId,
    tag: &str,
    attributes: &[(&str, &str)],
) -> xml::NodeId {
    let element = configuration.document.append_element(parent, tag);
    for (name, value) in attributes.iter().filter(|(_, value)| !value.is_empty()) {
        configuration.document.set_attribute(element, name, value);
    }
    element
}

fn add_service(configuration: &mut Configuration, answers: &[Pair], cluster: &Cluster) -> Notes {
    let plan = commands::service::plan(cluster.client().ok().as_mut(), configuration, answers)?;
    plan.edit(configuration)?;
    let unchecked = plan
        .unchecked
        .iter()
        .map(|it| format!("The hosts are not checked, because {it}. Disable the unit on each of them"));
    let existing =
        (!plan.changes_configuration()).then(|| format!("{} is a service of the cluster already", plan.id));
    Ok(unchecked
        .chain(existing)
        .chain(plan.host_steps())
        .chain(plan.warnings.clone())
        .map(|it| it + ".")
        .chain(plan.file_notes())
        .collect())
}

fn run_wizard(configuration: &mut Configuration, name: &str, answers: &[Pair]) -> Notes {
    let wizard = wizards::find(name).ok_or_else(|| refusal(format!("There is no wizard '{name}'.")))?;
    let changes = wizard.changes(answers).map_err(|mistakes| {
        refusal(mistakes.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))
    })?;
    let notes: Result<Vec<_>, _> = changes.iter().map(|change| apply(configuration, change)).collect();
    Ok(notes?.concat())
}
