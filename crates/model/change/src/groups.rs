//! Joining and leaving groups (rule 5d.3).

use std::collections::BTreeSet;

use xml::NodeId;

use crate::configuration::RESOURCE_TAGS;
use crate::ids::check_syntax;
use crate::note::IdKind;
use crate::references::{is_referenced, remove_with_references};
use crate::{Configuration, Finding, Note, Refusal, Review};

/// A position in a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beside {
    pub member: String,
    pub before: bool,
}

/// References and remote nodes share the ids of resources, so resources come first.
fn find(configuration: &Configuration, id: &str) -> Option<NodeId> {
    configuration.resource(id).or_else(|| configuration.by_id(id))
}

pub(crate) fn check_names(
    configuration: &Configuration,
    group: &str,
    beside: Option<&Beside>,
    review: &mut Review,
) -> Result<(), Refusal> {
    if let Some(missing) = beside.filter(|it| configuration.by_id(&it.member).is_none()) {
        return Err(review.refuse(Note::NoSuchId { id: missing.member.clone() }));
    }
    if configuration.by_id(group).is_none() {
        check_syntax(group, IdKind::Group, review);
    }
    Ok(())
}

/// The ids of a group's members; none if the group does not exist yet.
///
/// # Errors
/// The id is not that of a group.
pub fn members(configuration: &Configuration, id: &str, review: &mut Review) -> Result<Vec<String>, Refusal> {
    let Some(group) = find(configuration, id) else { return Ok(Vec::new()) };
    if configuration.name(group) != "group" {
        return Err(review.refuse(Note::WrongKind { id: id.to_owned(), expected: "group" }));
    }
    Ok(configuration.primitives(group).into_iter().map(|it| configuration.id(it).to_owned()).collect())
}

pub(crate) fn check_member(group: &str, members: &[String], id: &String, review: &mut Review) {
    if !members.contains(id) {
        review.object(Note::NotMember { group: group.to_owned(), id: id.clone() });
    }
}

pub(crate) fn join(
    configuration: &mut Configuration,
    group: &str,
    ids: &[String],
    mut beside: Option<Beside>,
    review: &mut Review,
) -> Result<(), Refusal> {
    check_names(configuration, group, beside.as_ref(), review)?;
    let mut joining = Vec::new();
    for id in ids {
        match find(configuration, id) {
            Some(element) => joining.push(element),
            None => review.object(Note::NoSuchId { id: id.clone() }),
        }
    }
    if let Some(device) = joining.iter().find(|it| configuration.is_fence_device(**it)) {
        review.report(configuration.id(*device), [Finding::GroupedFenceDevice]);
    }
    joining.iter().for_each(|it| check_groupable(configuration, group, *it, review));
    let found: Vec<String> = joining.iter().map(|it| configuration.id(*it).to_owned()).collect();
    check_positions(group, &members(configuration, group, review)?, &found, beside.as_ref(), review);
    review.passed()?;
    check_emptied(configuration, group, &joining, review)?;

    let group = find_or_create(configuration, group);
    for (element, id) in joining.into_iter().zip(found) {
        let old = configuration.container(element);
        insert(configuration, group, element, beside.as_ref());
        if let Some(beside) = beside.as_mut().filter(|it| !it.before) {
            beside.member = id;
        }
        remove_if_empty(configuration, old, review);
    }
    Ok(())
}

fn check_groupable(configuration: &Configuration, group: &str, element: NodeId, review: &mut Review) {
    let id = configuration.id(element).to_owned();
    match (configuration.name(element), configuration.container(element)) {
        ("primitive", Some(parent)) if configuration.name(parent) != "group" => {
            review.object(Note::has_parent(configuration, &id, parent));
        }
        ("primitive", old) => {
            let other = old.map(|it| configuration.id(it).to_owned()).filter(|it| it != group);
            review.report(&id, other.map(|group| Finding::InOtherGroup { group }));
        }
        (tag, _) if RESOURCE_TAGS.contains(&tag) => {
            review.object(Note::NotGroupable { id, kind: tag.into() })
        }
        _ => review.object(Note::WrongKind { id, expected: "resource" }),
    }
}

/// Each resource joins once. A member may be named only to give it another position.
fn check_positions(
    group: &str,
    members: &[String],
    joining: &[String],
    beside: Option<&Beside>,
    review: &mut Review,
) {
    if joining.is_empty() {
        review.object(Note::NoMembers { group: group.to_owned() });
    }
    let mut ids = BTreeSet::new();
    let repeated: BTreeSet<String> =
        joining.iter().filter(|id| !ids.insert((*id).clone())).cloned().collect();
    if !repeated.is_empty() {
        review.object(Note::RepeatedMembers { ids: repeated });
    }
    ids.retain(|id| members.contains(id));
    if let Some(Beside { member, .. }) = beside {
        check_member(group, members, member, review);
        if joining.contains(member) {
            review.object(Note::BesideItself { id: member.clone() });
        }
    } else if !ids.is_empty() {
        review.object(Note::AlreadyMembers { group: group.to_owned(), ids });
    }
}

/// A group that loses all members is removed. Its constraints and tags must not disappear unnoticed.
fn check_emptied(
    configuration: &Configuration,
    target: &str,
    joining: &[NodeId],
    review: &mut Review,
) -> Result<(), Refusal> {
    let mut groups: Vec<NodeId> = joining.iter().filter_map(|it| configuration.container(*it)).collect();
    groups.dedup();
    for group in groups.into_iter().filter(|it| configuration.id(*it) != target) {
        let members = configuration.primitives(group);
        let mut removed = std::iter::once(group).chain(configuration.container(group));
        if members.iter().all(|it| joining.contains(it))
            && removed.any(|it| is_referenced(configuration, configuration.id(it)))
        {
            let ids = members.iter().map(|it| configuration.id(*it).to_owned()).collect();
            review.object(Note::ReferencedGroupEmptied { group: configuration.id(group).to_owned(), ids });
        }
    }
    review.passed()
}

pub(crate) fn find_or_create(configuration: &mut Configuration, id: &str) -> NodeId {
    let section = configuration.section_or_new("resources");
    configuration.resource(id).unwrap_or_else(|| configuration.append(section, "group", &[("id", id)]))
}

pub(crate) fn insert(
    configuration: &mut Configuration,
    group: NodeId,
    member: NodeId,
    beside: Option<&Beside>,
) {
    let index = beside.and_then(|beside| {
        let mut others = configuration.document.children(group).filter(|it| *it != member);
        Some(others.position(|it| configuration.id(it) == beside.member)? + usize::from(!beside.before))
    });
    configuration.document.move_to(member, group, index);
}

/// Removes a group without members, and its clone.
pub(crate) fn remove_if_empty(configuration: &mut Configuration, group: Option<NodeId>, review: &mut Review) {
    if let Some(group) = group.filter(|it| configuration.primitives(*it).is_empty()) {
        for element in std::iter::once(group).chain(configuration.container(group)) {
            remove_with_references(configuration, element, review);
        }
    }
}

/// Moves a resource out of its group or clone, behind all other resources.
pub(crate) fn take_out(configuration: &mut Configuration, resource: NodeId, review: &mut Review) {
    let (container, section) = (configuration.container(resource), configuration.section_or_new("resources"));
    configuration.document.move_to(resource, section, None);
    remove_if_empty(configuration, container, review);
}

pub(crate) fn leave(
    configuration: &mut Configuration,
    id: &str,
    ids: &[String],
    review: &mut Review,
) -> Result<(), Refusal> {
    let group = configuration.resource_of_kind(id, &["group"], review)?;
    let members = members(configuration, id, review)?;
    for member in ids {
        check_member(id, &members, member, review);
        review.passed()?;
    }
    let mut leaving = configuration.primitives(group);
    leaving.retain(|it| ids.is_empty() || ids.iter().any(|id| id == configuration.id(*it)));
    let is_dissolved = leaving.len() == members.len();
    review.report(id, is_dissolved.then_some(Finding::GroupDissolved));
    review.passed()?;
    match (configuration.container(group).filter(|_| is_dissolved), &leaving[..]) {
        (None, _) => leaving.into_iter().for_each(|member| take_out(configuration, member, review)),
        // the only member stays cloned
        (Some(clone), [only]) => {
            configuration.document.move_to(*only, clone, None);
            remove_with_references(configuration, group, review);
        }
        _ => return Err(review.refuse(Note::ClonedGroupEmptied)),
    }
    Ok(())
}
