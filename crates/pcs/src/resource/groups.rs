//! `resource group …`.

use change::Configuration;
use change::configuration::check_id;
use xml::NodeId;

use super::family::ACCEPTS_DEVICE;
use crate::given::repeated;
use crate::wording::{Told, quoted};
use crate::words::{Failure, Options, Result};
use change::references::remove_references;

/// Beside which member something goes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Beside {
    pub(super) member: String,
    pub(super) before: bool,
}

impl Beside {
    /// `--before X` or `--after X`.
    pub(super) fn read(options: &Options) -> Result<Option<Beside>> {
        let beside = |name: &str, before| {
            options.value(name).map(|member| Beside { member: member.to_owned(), before })
        };
        match (beside("before", true), beside("after", false)) {
            (Some(_), Some(_)) => Err("you cannot specify both --before and --after".into()),
            (one, other) => Ok(one.or(other)),
        }
    }

    /// Puts a resource into a group, in this place.
    pub(super) fn place(
        &self,
        configuration: &mut Configuration,
        group: NodeId,
        resource: NodeId,
        told: &mut Told,
    ) -> Result<()> {
        let others: Vec<NodeId> =
            configuration.children(group).into_iter().filter(|child| *child != resource).collect();
        let position = others.iter().position(|child| configuration.id(*child) == self.member);
        let position = position.ok_or_else(|| {
            let (member, group) = (&self.member, configuration.id(group));
            told.refuse(format!(
                "There is no resource '{member}' in the group '{group}', cannot add resources next to it"
            ))
        })?;
        let index = position + usize::from(!self.before);
        configuration.document.move_to(resource, group, Some(index));
        Ok(())
    }
}

/// `resource group add G R… [--before|--after X]`.
pub fn group_add(configuration: &mut Configuration, words: &[String], options: &Options) -> Result<Told> {
    let [group_id, members @ ..] = words else { return Err(Failure::words()) };
    let mut beside = Beside::read(options)?;
    Told::of(|told| {
        if let Some(missing) = beside.as_ref().filter(|it| configuration.by_id(&it.member).is_none()) {
            return Err(told.refuse(format!("'{}' does not exist", missing.member)));
        }
        let elements = groupable(configuration, group_id, members, beside.as_ref(), told);
        told.passed()?;
        refuse_to_empty(configuration, group_id, &elements, told)?;
        let group = group_or_new(configuration, group_id, told)?;
        for (element, member) in elements.into_iter().zip(members) {
            let old = configuration.container(element);
            match &beside {
                None => _ = configuration.document.move_to(element, group, None),
                Some(beside) => beside.place(configuration, group, element, told)?,
            }
            if let Some(beside) = beside.as_mut().filter(|beside| !beside.before) {
                beside.member.clone_from(member);
            }
            if old != Some(group) {
                remove_if_empty_group(configuration, old);
            }
        }
        Ok(())
    })
}

/// The primitives that are to go into the group, with all that speaks against it.
fn groupable(
    configuration: &Configuration,
    group_id: &str,
    members: &[String],
    beside: Option<&Beside>,
    told: &mut Told,
) -> Vec<NodeId> {
    let group = configuration.by_id(group_id);
    if group.is_none() {
        check_id(group_id, "group name").unwrap_or_else(|wrong| told.object(wrong));
    }
    let missing = members.iter().filter(|id| configuration.by_id(id).is_none());
    missing.for_each(|id| told.object(format!("'{id}' does not exist")));
    let found: Vec<NodeId> = members.iter().filter_map(|id| configuration.by_id(id)).collect();
    let is_device =
        |it: &NodeId| configuration.name(*it) == "primitive" && configuration.is_fence_device(*it);
    if found.iter().any(is_device) {
        told.deprecate(ACCEPTS_DEVICE);
    }
    for element in &found {
        if let Some(wrong) = wrong_member(configuration, *element) {
            told.object(wrong);
        }
    }
    match group {
        Some(group) if configuration.name(group) != "group" => {
            told.object(format!("'{group_id}' is not a group"));
        }
        _ => check_places(configuration, (group_id, group), &found, beside, told),
    }
    found
}

/// Whoever moves all that is in a group may not have thought of its constraints.
fn refuse_to_empty(
    configuration: &Configuration,
    group_id: &str,
    moving: &[NodeId],
    told: &mut Told,
) -> Result<()> {
    let mut groups: Vec<NodeId> =
        moving.iter().filter_map(|member| configuration.container(*member)).collect();
    groups.dedup();
    let groups = groups.into_iter().filter(|group| configuration.id(*group) != group_id);
    for group in groups.filter(|group| is_referenced(configuration, *group)) {
        let members = configuration.children(group).into_iter();
        let members: Vec<NodeId> = members.filter(|it| configuration.name(*it) == "primitive").collect();
        if members.iter().all(|member| moving.contains(member)) {
            let id = configuration.id(group);
            let mut names: Vec<&str> = members.iter().map(|member| configuration.id(*member)).collect();
            names.sort_unstable();
            let resources = if names.len() == 1 { "resource" } else { "resources" };
            told.object(format!(
                "Unable to move {resources} {} as it would leave group '{id}' empty. Please, use the 'pcs resource ungroup {id}' command first.",
                quoted(names)
            ));
        }
    }
    told.passed()
}

/// Whether a constraint or a tag names a group or its clone: it cannot just go when it is empty.
fn is_referenced(configuration: &Configuration, group: NodeId) -> bool {
    let ids: Vec<&str> =
        std::iter::once(group).chain(configuration.container(group)).map(|it| configuration.id(it)).collect();
    let sections = ["constraints", "tags"].into_iter().filter_map(|name| configuration.section(name));
    let mut elements = sections.flat_map(|section| configuration.descendants(section));
    elements.any(|element| {
        let named = ["rsc", "with-rsc", "first", "then"].map(|name| configuration.attribute(element, name));
        let refers = matches!(configuration.name(element), "resource_ref" | "obj_ref");
        named.iter().any(|id| ids.contains(id)) || (refers && ids.contains(&configuration.id(element)))
    })
}

fn wrong_member(configuration: &Configuration, element: NodeId) -> Option<String> {
    let (id, tag) = (configuration.id(element), configuration.name(element));
    let parent = configuration.container(element);
    match tag {
        "primitive" => {
            let parent = parent.filter(|parent| configuration.name(*parent) != "group")?;
            let (tag, parent) = (configuration.name(parent), configuration.id(parent));
            let tag = if tag == "master" { "clone" } else { tag };
            Some(format!(
                "'{id}' cannot be put into a group because its parent '{parent}' is a {tag} resource"
            ))
        }
        "group" | "clone" | "master" | "bundle" => {
            Some(format!("'{id}' is a {tag} resource, {tag} resources cannot be put into a group"))
        }
        _ => Some(format!("'{id}' is not a resource")),
    }
}

/// Each goes in once, and only one that gets another place may be inside already.
fn check_places(
    configuration: &Configuration,
    (group_id, group): (&str, Option<NodeId>),
    found: &[NodeId],
    beside: Option<&Beside>,
    told: &mut Told,
) {
    let ids: Vec<&str> = found.iter().map(|element| configuration.id(*element)).collect();
    let twice = repeated(&ids);
    let inside = group.map(|group| configuration.children(group)).unwrap_or_default();
    let inside: Vec<&str> = inside.into_iter().map(|member| configuration.id(member)).collect();
    if ids.is_empty() {
        told.object(format!("Cannot modify group '{group_id}', no resources to add or remove specified"));
    }
    if !twice.is_empty() {
        told.object(format!(
            "Resources to add or remove must be unique, duplicate resources: {}",
            quoted(twice)
        ));
    }
    let Some(beside) = beside else {
        let mut known: Vec<&str> = ids.iter().copied().filter(|id| inside.contains(id)).collect();
        known.sort_unstable();
        known.dedup();
        match known.as_slice() {
            [] => {}
            [one] => told
                .object(format!("Cannot add resource '{one}', it is already present in group '{group_id}'")),
            several => told.object(format!(
                "Cannot add resources {}, they are already present in group '{group_id}'",
                quoted(several)
            )),
        }
        return;
    };
    let member = beside.member.as_str();
    if !inside.contains(&member) {
        told.object(format!(
            "There is no resource '{member}' in the group '{group_id}', cannot add resources next to it"
        ));
    }
    if ids.contains(&member) {
        told.object(format!("Cannot put resource '{member}' next to itself"));
    }
}

/// The group of this name, made at the end if there is none.
pub(super) fn group_or_new(configuration: &mut Configuration, id: &str, told: &mut Told) -> Result<NodeId> {
    match configuration.by_id(id) {
        Some(group) if configuration.name(group) == "group" => return Ok(group),
        Some(_) => return Err(told.refuse(format!("'{id}' is not a group"))),
        None => {}
    }
    let section = configuration.section_or_new("resources");
    let group = configuration.document.append_element(section, "group");
    configuration.document.set_attribute(group, "id", id);
    Ok(group)
}

/// A group without members goes, with the clone that has nothing else in it and the constraints that name them; these
/// are the ids of the constraints.
pub(super) fn remove_if_empty_group(configuration: &mut Configuration, group: Option<NodeId>) -> Vec<String> {
    let is_empty = |group: &NodeId| {
        configuration.name(*group) == "group" && configuration.child(*group, "primitive").is_none()
    };
    let Some(group) = group.filter(is_empty) else { return Vec::new() };
    let clone = configuration.container(group);
    let mut removed = Vec::new();
    for gone in std::iter::once(group).chain(clone) {
        let id = configuration.id(gone).to_owned();
        configuration.document.remove(gone);
        removed.extend(remove_references(configuration, &id));
    }
    removed
}

/// A member becomes a resource of its own, behind all others.
pub(super) fn leave_group(configuration: &mut Configuration, member: NodeId) -> Vec<String> {
    let group = configuration.container(member);
    let section = configuration.section_or_new("resources");
    configuration.document.move_to(member, section, None);
    remove_if_empty_group(configuration, group)
}

/// `resource group remove G [R…]` and `ungroup`: members become top-level behind all other resources.
pub fn group_remove(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [group_id, members @ ..] = words else { return Err(Failure::words()) };
    let group = configuration
        .resource(group_id)
        .filter(|element| configuration.name(*element) == "group")
        .ok_or_else(|| format!("Group '{group_id}' does not exist"))?;
    let inside = configuration.children(group).into_iter();
    let leaving: Vec<NodeId> = inside
        .filter(|child| configuration.name(*child) == "primitive")
        .filter(|child| members.is_empty() || members.iter().any(|member| configuration.id(*child) == member))
        .collect();
    let stays = |member: &&String| !leaving.iter().any(|child| configuration.id(*child) == member.as_str());
    if let Some(missing) = members.iter().find(stays) {
        return Err(format!("Resource '{missing}' does not exist in group '{group_id}'").into());
    }
    let members = configuration.children(group);
    let all = members.iter().filter(|child| configuration.name(**child) == "primitive").count();
    let before = configuration.clone();
    let mut removed: Vec<String> =
        match (configuration.container(group).filter(|_| leaving.len() == all), &leaving[..]) {
            (None, _) => leaving.into_iter().flat_map(|member| leave_group(configuration, member)).collect(),
            // the only member stays cloned
            (Some(clone), [only]) => {
                configuration.document.move_to(*only, clone, None);
                configuration.document.remove(group);
                remove_references(configuration, group_id)
            }
            _ => return Err("Cannot remove all resources from a cloned group".into()),
        };
    // constraints of one kind after the other
    removed.sort_by_key(|id| before.by_id(id).map(|it| before.name(it)));
    let mut told = Told::default();
    told.stderr.extend(removed.into_iter().map(|id| format!("Removing Constraint - {id}")));
    if configuration.resource(group_id).is_none() {
        told.stderr.extend(super::update::left_sets(&before, configuration, group_id));
    }
    Ok(told)
}

/// `resource group list`.
pub fn group_list(configuration: &Configuration) -> Vec<String> {
    configuration
        .resources()
        .into_iter()
        .filter(|element| configuration.name(*element) == "group")
        .map(|group| {
            let members: Vec<&str> = configuration
                .document
                .children(group)
                .filter(|child| configuration.name(*child) == "primitive")
                .map(|child| configuration.document.attribute(child, "id").unwrap_or(""))
                .collect();
            format!("{}: {}", configuration.id(group), members.join(" "))
        })
        .collect()
}
