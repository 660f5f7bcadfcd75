//! What refers to a resource elsewhere in the configuration, and goes with it.

use crate::{Configuration, Note, Review};

/// The attributes by which constraints name resources.
const ENDS: [&str; 4] = ["rsc", "with-rsc", "first", "then"];

/// Whether a constraint or a tag names a resource.
pub(crate) fn is_referenced(configuration: &Configuration, id: &str) -> bool {
    let sections = ["constraints", "tags"].into_iter().filter_map(|name| configuration.section(name));
    sections.flat_map(|it| configuration.document.element(it).descendants()).any(|it| match it.name() {
        "resource_ref" | "obj_ref" => it.attr("id") == Some(id),
        _ => ENDS.iter().any(|name| it.attr(name) == Some(id)),
    })
}

/// Plain location, order and colocation constraints follow a resource into its clone.
pub(crate) fn repoint_constraints(configuration: &mut Configuration, from: &str, to: &str) {
    let Some(section) = configuration.section("constraints") else { return };
    for constraint in configuration.children(section) {
        if configuration.name(constraint) == "rsc_ticket" {
            continue;
        }
        for name in ENDS {
            if configuration.document.attribute(constraint, name) == Some(from) {
                configuration.document.set_attribute(constraint, name, to);
            }
        }
    }
}

/// Removes an empty container and the references to it.
pub(crate) fn remove_with_references(
    configuration: &mut Configuration,
    element: xml::NodeId,
    review: &mut Review,
) {
    let id = configuration.id(element).to_owned();
    configuration.document.remove(element);
    remove_references(configuration, &id)
        .into_iter()
        .for_each(|id| review.tell(Note::ConstraintRemoved { id }));
}

/// Takes out all that names an element that is gone, and what names those; gives the constraints that went.
pub fn remove_references(configuration: &mut Configuration, id: &str) -> Vec<String> {
    remove_from_levels(configuration, id);
    let mut removed = remove_constraints_of(configuration, id);
    for tag in remove_from_tags(configuration, id) {
        removed.extend(remove_references(configuration, &tag));
    }
    remove_dangling_permissions(configuration);
    removed
}

/// The tags that name an element.
pub fn tags_with(configuration: &Configuration, id: &str) -> Vec<String> {
    let Some(tags) = configuration.section("tags") else { return Vec::new() };
    let names_it = |tag: &xml::NodeId| {
        configuration.document.children(*tag).any(|reference| configuration.id(reference) == id)
    };
    let tags = configuration.document.children(tags).filter(names_it);
    tags.map(|tag| configuration.id(tag).to_owned()).collect()
}

/// Removes the constraints that name a resource, and it from sets of resources; gives the ids of those that went.
fn remove_constraints_of(configuration: &mut Configuration, id: &str) -> Vec<String> {
    let Some(section) = configuration.section("constraints") else { return Vec::new() };
    let mut removed = Vec::new();
    for constraint in configuration.children(section) {
        let direct = ENDS.iter().any(|name| configuration.document.attribute(constraint, name) == Some(id));
        let mut emptied = false;
        if !direct {
            for set in configuration.children(constraint) {
                for reference in configuration.children(set) {
                    if configuration.name(reference) == "resource_ref" && configuration.id(reference) == id {
                        configuration.document.remove(reference);
                    }
                }
                if configuration.name(set) == "resource_set" && configuration.children(set).is_empty() {
                    configuration.document.remove(set);
                    emptied = configuration.children(constraint).is_empty();
                }
            }
        }
        if direct || emptied {
            removed.push(configuration.id(constraint).to_owned());
            configuration.document.remove(constraint);
        }
    }
    removed
}

/// Returns the tags that were removed because they became empty.
fn remove_from_tags(configuration: &mut Configuration, id: &str) -> Vec<String> {
    let mut removed = Vec::new();
    for tag in configuration.section("tags").map(|it| configuration.children(it)).unwrap_or_default() {
        for reference in configuration.children(tag) {
            if configuration.id(reference) == id {
                configuration.document.remove(reference);
            }
        }
        if configuration.children(tag).is_empty() {
            removed.push(configuration.id(tag).to_owned());
            configuration.document.remove(tag);
        }
    }
    removed
}

fn remove_from_levels(configuration: &mut Configuration, id: &str) {
    if let Some(topology) = configuration.section("fencing-topology") {
        for level in configuration.children(topology) {
            let devices = configuration.attribute(level, "devices").to_owned();
            if !devices.split(',').any(|device| device == id) {
                continue;
            }
            let rest: Vec<&str> = devices.split(',').filter(|device| *device != id).collect();
            if rest.is_empty() {
                configuration.document.remove(level);
            } else {
                configuration.document.set_attribute(level, "devices", &rest.join(","));
            }
        }
        if configuration.children(topology).is_empty() {
            configuration.document.remove(topology);
        }
    }
}

/// Removes the permissions for elements that no longer exist.
pub fn remove_dangling_permissions(configuration: &mut Configuration) {
    if let Some(acls) = configuration.section("acls") {
        for element in configuration.descendants(acls) {
            if configuration
                .document
                .attribute(element, "reference")
                .is_some_and(|id| !configuration.defines(id))
            {
                configuration.document.remove(element);
            }
        }
    }
}
