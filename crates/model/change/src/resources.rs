//! Settings of resources, and their end (rule 5d.3).

use std::collections::BTreeSet;

use cib::options::{Meant, RESOURCE_META_ATTRIBUTES, did_you_mean, find};
use xml::NodeId;

use crate::configuration::RESOURCE_TAGS;
use crate::references::{remove_references, tags_with};
use crate::sets::Place;
use crate::{Configuration, Note, Pair, Refusal, Review};

pub(crate) const META: &str = "meta_attributes";

/// Tells of meta attributes with values that are none, and of those that the cluster does not know.
pub fn check_meta(configuration: &mut Configuration, values: &[Pair], review: &mut Review) {
    for (name, value) in values.iter().filter(|(_, value)| !value.is_empty()) {
        // what is certainly meant is written so, and told then
        let option = find(RESOURCE_META_ATTRIBUTES, name);
        let option = option.filter(|option| !matches!(option.meant(value), Meant::Instead(_)));
        if let Some(expected) = option.and_then(|option| option.kind.expects(value)) {
            review.tell(Note::InvalidValue { name: name.clone(), value: value.clone(), expected });
            configuration.warned_of.push(name.clone());
        }
    }
    let is_known = |name: &str| cib::options::find(RESOURCE_META_ATTRIBUTES, name).is_some();
    for (name, _) in values.iter().filter(|(name, _)| !is_known(name)) {
        let near = did_you_mean(RESOURCE_META_ATTRIBUTES, name);
        review.tell(Note::UnknownMeta { name: name.clone(), near });
        configuration.warned_of.push(name.clone());
    }
}

pub(crate) fn set_meta(
    configuration: &mut Configuration,
    id: &str,
    values: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let resource = configuration.resource_of_kind(id, &RESOURCE_TAGS, review)?;
    check_meta(configuration, values, review);
    configuration.put_values(resource, META, Place::Last, values);
    Ok(())
}

/// The target role of exactly what is named; what is enabled must not be kept from running by what is around it.
pub(crate) fn set_enabled(
    configuration: &mut Configuration,
    ids: &[String],
    enabled: bool,
    review: &mut Review,
) -> Result<(), Refusal> {
    for (id, element) in with_members_of_tags(configuration, ids, review)? {
        configuration.put_values(
            element,
            META,
            Place::First,
            &pair("target-role", if enabled { "" } else { "Stopped" }),
        );
        if enabled {
            for other in enabled_with(configuration, element) {
                configuration.put_values(other, META, Place::First, &pair("target-role", ""));
            }
        }
        if is_unmanaged(configuration, element) {
            review.tell(Note::Unmanaged { id });
        }
    }
    Ok(())
}

/// By its own setting, that of what is around it, or that of a part of it.
fn is_unmanaged(configuration: &Configuration, element: NodeId) -> bool {
    let around = std::iter::successors(configuration.container(element), |it| configuration.container(*it));
    let all = configuration.descendants(element).into_iter().chain(around);
    let mut settings = all.filter(|it| RESOURCE_TAGS.contains(&configuration.name(*it)));
    settings.any(|it| configuration.meta(it, "is-managed").is_some_and(|value| value == "false"))
}

/// The clone or bundle around a resource, and what is in one.
fn enabled_with(configuration: &Configuration, element: NodeId) -> Vec<NodeId> {
    let mut related: Vec<NodeId> = configuration.container(element).into_iter().collect();
    related.retain(|container| configuration.name(*container) != "group");
    if matches!(configuration.name(element), "clone" | "master" | "bundle") {
        related.extend(configuration.children(element));
    }
    related.retain(|other| RESOURCE_TAGS.contains(&configuration.name(*other)));
    related
}

pub(crate) fn pair(name: &str, value: &str) -> [Pair; 1] {
    [(name.to_owned(), value.to_owned())]
}

/// The resources that are named, by themselves or by a tag.
pub(crate) fn with_members_of_tags(
    configuration: &Configuration,
    ids: &[String],
    review: &mut Review,
) -> Result<Vec<(String, NodeId)>, Refusal> {
    let tags = configuration.section("tags").map(|tags| configuration.children(tags)).unwrap_or_default();
    let mut found = Vec::new();
    for id in ids {
        if let Some(element) = configuration.resource(id) {
            found.push((id.clone(), element));
        } else if let Some(tag) = tags.iter().find(|tag| configuration.id(**tag) == id) {
            let members = configuration.children(*tag);
            let members = members.into_iter().map(|reference| configuration.id(reference).to_owned());
            found.extend(members.filter_map(|id| Some((id.clone(), configuration.resource(&id)?))));
        } else {
            review.object(Note::NoSuchResourceOrTag { id: id.clone() });
        }
    }
    review.passed()?;
    Ok(found)
}

pub(crate) fn delete(
    configuration: &mut Configuration,
    ids: &[String],
    review: &mut Review,
) -> Result<(), Refusal> {
    for id in ids.iter().filter(|id| configuration.resource(id).is_none()) {
        review.object(Note::NoSuchResource { id: id.clone() });
    }
    review.passed()?;
    let mut going = BTreeSet::new();
    for element in ids.iter().filter_map(|id| configuration.resource(id)) {
        let containers = std::iter::successors(Some(element), |inner| emptied(configuration, *inner, &going));
        for id in inside(configuration, containers.last().unwrap_or(element)) {
            let tags = tags_with(configuration, &id);
            if going.insert(id.clone()) && !tags.is_empty() {
                review.object(Note::Tagged { id, tags });
            }
        }
    }
    review.passed()?;
    for id in ids {
        // it may have gone with another one
        let Some(element) = configuration.resource(id) else { continue };
        let nodes = remote_nodes(configuration, element);
        delete_element(configuration, element, review);
        forget_nodes(configuration, &nodes, review);
    }
    crate::references::remove_dangling_permissions(configuration);
    Ok(())
}

/// The ids of a resource and of all in it.
fn inside(configuration: &Configuration, element: NodeId) -> Vec<String> {
    let all = configuration.descendants(element).into_iter();
    all.filter(|below| RESOURCE_TAGS.contains(&configuration.name(*below)))
        .map(|below| configuration.id(below).to_owned())
        .collect()
}

/// The container that goes with its last resource; a bundle can do without one.
fn emptied(configuration: &Configuration, element: NodeId, going: &BTreeSet<String>) -> Option<NodeId> {
    let container = configuration.container(element).filter(|it| configuration.name(*it) != "bundle")?;
    let mut others = configuration
        .document
        .children(container)
        .filter(|child| *child != element && !going.contains(configuration.id(*child)));
    (!others.any(|child| RESOURCE_TAGS.contains(&configuration.name(child)))).then_some(container)
}

fn delete_element(configuration: &mut Configuration, element: NodeId, review: &mut Review) {
    let inner = inside(configuration, element);
    let container = emptied(configuration, element, &BTreeSet::new());
    configuration.document.remove(element);
    for id in &inner {
        for constraint in remove_references(configuration, id) {
            review.tell(Note::ConstraintRemoved { id: constraint });
        }
    }
    if let Some(id) = inner.first() {
        review.tell(Note::ResourceRemoved { id: id.clone() });
    }
    if let Some(container) = container {
        delete_element(configuration, container, review);
    }
}

/// The remote and guest nodes that a resource and its members make.
fn remote_nodes(configuration: &Configuration, resource: NodeId) -> Vec<String> {
    let node = |it: NodeId| match ["provider", "type"].map(|name| configuration.attribute(it, name)) {
        ["pacemaker", "remote"] => Some(configuration.id(it).to_owned()),
        _ => configuration.meta(it, "remote-node"),
    };
    configuration.descendants(resource).into_iter().filter_map(node).collect()
}

/// Removes the location constraints of nodes that are gone.
fn forget_nodes(configuration: &mut Configuration, nodes: &[String], review: &mut Review) {
    let all = configuration.section("constraints").map(|section| configuration.children(section));
    for constraint in all.unwrap_or_default() {
        if nodes.iter().any(|node| node == configuration.attribute(constraint, "node")) {
            review.tell(Note::ConstraintRemoved { id: configuration.id(constraint).to_owned() });
            configuration.document.remove(constraint);
        }
    }
}
