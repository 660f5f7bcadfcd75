//! `resource update`, `meta`, `enable`, `disable`, `manage`, `unmanage` and `delete`.

use change::catalog::Catalog;
use change::sets::Place;
use change::{Change, Configuration, Note};
use xml::NodeId;

use super::clones::modernize;
use super::create::refuse_remote;
use super::{Command, Edit, Family, op};
use crate::wording::{Told, apply, apply_until_refused, first_refusal};
use crate::words::{Failure, Options, Result, pairs, pairs_as_given, sections};

/// `resource update R n=v… [op …] [meta …]`; of a clone, group or bundle only its meta-attributes.
pub fn update(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    words: &[String],
    options: &Options,
    family: Family,
) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    Told::of(|told| {
        family.note_others(configuration, std::slice::from_ref(id), Some("update"), told);
        let missing = || Failure::from(format!("Unable to find resource: {id}"));
        let resource = configuration.resource(id).ok_or_else(missing)?;
        match configuration.name(resource) {
            "primitive" => update_primitive(configuration, catalog, resource, rest, options, family, told),
            kind if rest.iter().any(|word| word == "op") => {
                let kind = if kind == "master" { "clone" } else { kind };
                Err(format!("op settings must be changed on base resource, not the {kind}").into())
            }
            kind => {
                if matches!(kind, "group" | "bundle") {
                    told.deprecate(format!(
                        "Using this command for a {kind} is deprecated. Please use 'pcs resource meta' instead."
                    ));
                }
                modernize(configuration, resource);
                let words: Vec<String> = rest.iter().filter(|word| *word != "meta").cloned().collect();
                configuration.put_values(resource, "meta_attributes", Place::Last, &pairs(&words)?);
                Ok(())
            }
        }
    })
}

fn update_primitive(
    configuration: &mut Configuration,
    catalog: &dyn Catalog,
    resource: NodeId,
    words: &[String],
    options: &Options,
    family: Family,
    told: &mut Told,
) -> Result<()> {
    let (parameters, parts) = sections(words, &["op", "meta"]);
    let agent = configuration.agent(resource);
    let parameters = match parameters {
        // as in `create`; the agent cannot be changed
        [first, rest @ ..] if *first == agent.to_string() || *first == agent.kind => rest,
        all => all,
    };
    let given = pairs_as_given(parameters)?;
    let family = if configuration.is_fence_device(resource) { Family::Stonith } else { family };
    let mut edit = Edit::new(Command::Update(family), options.force).with_agents(catalog);
    change::checks::parameter_update(
        configuration,
        resource,
        &given,
        family == Family::Stonith,
        &mut edit.review,
    );
    edit.report(configuration, told)?;
    configuration.put_values(resource, "instance_attributes", Place::Last, &given);
    for (keyword, words) in parts {
        match keyword {
            "meta" => {
                let values = pairs_as_given(words)?;
                refuse_guest(configuration, resource, &values, options.force, told)?;
                configuration.put_values(resource, "meta_attributes", Place::Last, &values);
            }
            _ => op::replace(configuration, resource, words, told)?,
        }
    }
    configuration.child_or_new(resource, "operations");
    Ok(())
}

/// A guest node is more than a meta attribute.
fn refuse_guest(
    configuration: &Configuration,
    resource: NodeId,
    values: &[(String, String)],
    force: bool,
    told: &mut Told,
) -> Result<()> {
    let mut changed = values.to_vec();
    changed.retain(|(name, value)| configuration.meta(resource, name).as_ref() != Some(value));
    refuse_remote("", &changed, force, told)?;
    let ends = values.iter().any(|(name, value)| name == "remote-node" && value.is_empty());
    if ends && configuration.meta(resource, "remote-node").is_some() {
        let instead = "use 'pcs cluster node remove-guest'";
        told.object_unless(
            force,
            format!("this command is not sufficient for removing a guest node, {instead}"),
        );
    }
    told.passed()
}

/// `resource meta R n=v…`.
pub fn meta(
    configuration: &mut Configuration,
    words: &[String],
    family: Family,
    force: bool,
) -> Result<Told> {
    let [id, rest @ ..] = words else { return Err(Failure::words()) };
    let missing = |id: &str| format!("unable to find a resource/clone/group: {id}");
    let values = pairs_as_given(rest)?;
    Told::of(|told| {
        family.note_others(configuration, std::slice::from_ref(id), Some("meta"), told);
        let resource = configuration.resource(id);
        resource.map(|resource| refuse_guest(configuration, resource, &values, force, told)).transpose()?;
        resource.into_iter().for_each(|resource| modernize(configuration, resource));
        let change = Change::SetMeta { resource: id.clone(), values };
        told.add(apply_until_refused(configuration, &change, force, |note| match note {
            Note::NoSuchResource { id } => Some(missing(id)),
            _ => None,
        })?);
        Ok(())
    })
}

/// `resource enable|disable ID…` (rule 5d.3): the target role on exactly what is named.
pub fn set_enabled(
    configuration: &mut Configuration,
    ids: &[String],
    enabled: bool,
    family: Family,
) -> Result<Told> {
    let command = if enabled { "enable" } else { "disable" };
    if ids.is_empty() {
        let what = if family == Family::Stonith { "stonith resource(s)" } else { "resource(s)" };
        return Err(format!("You must specify {what} to {command}").into());
    }
    Told::of(|told| {
        family.note_others(configuration, ids, Some(command), told);
        told.add(apply(configuration, &Change::SetEnabled { resources: ids.to_vec(), enabled }, false)?);
        Ok(())
    })
}

/// `resource manage|unmanage ID… [--monitor]`.
pub fn set_managed(
    configuration: &mut Configuration,
    ids: &[String],
    managed: bool,
    with_monitors: bool,
) -> Result<Told> {
    if ids.is_empty() {
        return Err(
            format!("You must specify resource(s) to {}manage", if managed { "" } else { "un" }).into()
        );
    }
    Told::of(|told| {
        Family::Resource.note_others(configuration, ids, None, told);
        let change = Change::SetManaged { resources: ids.to_vec(), managed, with_monitors };
        told.add(apply(configuration, &change, false)?);
        Ok(())
    })
}

/// `resource delete ID…`: the elements and all that refers to them.
pub fn delete(configuration: &mut Configuration, ids: &[String], family: Family) -> Result<Told> {
    Told::of(|told| {
        family.note_others(configuration, ids, Some("delete"), told);
        let before = configuration.clone();
        let change = Change::DeleteResources { resources: ids.to_vec() };
        let notes = change::apply(configuration, &change, false).map_err(|refusal| {
            first_refusal(configuration, &refusal, |note| match note {
                Note::NoSuchResource { id } => Some(format!("Resource '{id}' does not exist.")),
                _ => None,
            })
        })?;
        let (resources, others): (Vec<Note>, Vec<Note>) =
            notes.into_iter().partition(|note| matches!(note, Note::ResourceRemoved { .. }));
        told.stderr.extend(ids.iter().flat_map(|id| leaving_group(&before, id)));
        super::groups::report_removed(&before, others, told);
        for note in &resources {
            if let Note::ResourceRemoved { id } = note {
                told.stderr.extend(left_sets(&before, configuration, id));
            }
        }
        for note in resources {
            if let Note::ResourceRemoved { id } = note {
                told.stderr.extend(removed(&before, configuration, &id, ids));
            }
        }
        Ok(())
    })
}

/// What is said first of a group that goes as a whole, by its own name or with its clone.
fn leaving_group(before: &Configuration, id: &str) -> Vec<String> {
    let named = before.resource(id);
    let group = named.and_then(|named| match before.name(named) {
        "group" => Some(named),
        "clone" | "master" => before.child(named, "group"),
        _ => None,
    });
    let lines = group.map(|group| before.id(group)).map(|id| {
        [
            format!("Removing group: {id} (and all resources within group)"),
            format!("Stopping all resources in group: {id}..."),
        ]
    });
    lines.into_iter().flatten().collect()
}

fn removed_group(before: &Configuration, group: NodeId) -> Vec<String> {
    let members = before.primitives(group);
    let with = if before.container(group).is_some() { " (and group and clone)" } else { " (and group)" };
    let line = |member: &NodeId| {
        let with = if members.last() == Some(member) { with } else { "" };
        format!("Deleting Resource{with} - {}", before.id(*member))
    };
    members.iter().map(line).collect()
}

/// The sets of constraints that go on without a resource that is gone, and those that it was alone in.
pub(super) fn left_sets(before: &Configuration, after: &Configuration, id: &str) -> Vec<String> {
    let section = before.section("constraints").map(|section| before.descendants(section));
    let sets = section.unwrap_or_default().into_iter().filter(|set| before.name(*set) == "resource_set");
    let left = sets.filter(|set| before.children(*set).iter().any(|one| before.id(*one) == id));
    let mut lines = Vec::new();
    for set in left {
        let (name, constraint) = (before.id(set), before.document.parent(set));
        if constraint.is_none_or(|constraint| after.by_id(before.id(constraint)).is_none()) {
            continue;
        }
        lines.push(format!("Removing {id} from set {name}"));
        if after.by_id(name).is_none() {
            lines.push(format!("Removing set {name}"));
        }
    }
    lines
}

/// What is said of a resource that is gone: clones are not named, groups and bundles as such.
fn removed(before: &Configuration, after: &Configuration, id: &str, named: &[String]) -> Vec<String> {
    let Some(element) = before.resource(id) else { return Vec::new() };
    let line = match before.name(element) {
        "bundle" => {
            let inner = before.child(element, "primitive").map(|inner| before.id(inner));
            let inner = inner.map(|inner| format!(" and its inner resource '{inner}'")).unwrap_or_default();
            let lines = before.child(element, "primitive").map(|inner| before.id(inner));
            let lines = lines.map(|inner| format!("Deleting Resource - {inner}"));
            return std::iter::once(format!("Deleting bundle '{id}'{inner}")).chain(lines).collect();
        }
        // one that only lost its last member is told of with that
        "group" if !named.iter().any(|named| named == id) => None,
        "group" => return removed_group(before, element),
        "primitive" => {
            let group = before.container(element).filter(|group| before.name(*group) == "group");
            let is_last = |group: &NodeId| {
                after.resource(before.id(*group)).is_none()
                    && before.children(*group).last() == Some(&element)
            };
            let with = match group.filter(is_last) {
                Some(group) if before.container(group).is_some() => " (and group and clone)",
                Some(_) => " (and group)",
                None => "",
            };
            Some(format!("Deleting Resource{with} - {id}"))
        }
        // what is in a clone that is named goes without a note of its own
        _ if named.iter().any(|named| named == id) => {
            if let Some(group) = before.child(element, "group") {
                return removed_group(before, group);
            }
            let inner = before.children(element);
            let inner = inner.into_iter().find(|inner| before.name(*inner) == "primitive");
            inner.map(|inner| format!("Deleting Resource - {}", before.id(inner)))
        }
        _ => None,
    };
    line.into_iter().collect()
}
