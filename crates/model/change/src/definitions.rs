//! Constraints, templates, tags and alerts that a form submits as whole elements.

mod check;
mod rules;

use xml::{Element, NodeId};

pub use check::changes;

use crate::configuration::check_id;
use crate::note::IdKind;
use crate::{Configuration, Note, Refusal, Review};

/// The section for an element with this tag, if it can be defined as a whole.
pub fn section_of(tag: &str) -> Option<&'static str> {
    match tag {
        "rsc_location" | "rsc_colocation" | "rsc_order" | "rsc_ticket" => Some("constraints"),
        "template" => Some("resources"),
        "tag" => Some("tags"),
        "alert" => Some("alerts"),
        _ => None,
    }
}

/// The constraint, template, tag or alert with this id.
pub fn find<'c>(configuration: &'c Configuration, id: &str) -> Option<Element<'c>> {
    all(configuration).find(|it| it.attr("id") == Some(id))
}

fn all(configuration: &Configuration) -> impl Iterator<Item = Element<'_>> {
    let sections = configuration.document.root_element().child("configuration").into_iter();
    sections
        .flat_map(Element::children)
        .flat_map(Element::children)
        .filter(|it| section_of(it.name()).is_some())
}

/// The resources, tags and templates that a constraint or tag names.
pub fn references(it: Element<'_>) -> Vec<&str> {
    let ends = ["rsc", "with-rsc", "first", "then"].into_iter().filter_map(|name| it.attr(name));
    let members = it.descendants().filter(|it| matches!(it.name(), "resource_ref" | "obj_ref"));
    ends.chain(members.filter_map(|it| it.attr("id"))).collect()
}

/// Adds an element, or makes `existing` equal to it. Missing ids are generated. Check the result with [`changes`].
///
/// # Errors
/// The element is of another kind, or its id is invalid or taken. The document is unchanged.
pub fn put(
    configuration: &mut Configuration,
    new: Element<'_>,
    existing: Option<NodeId>,
    review: &mut Review,
) -> Result<(), Refusal> {
    let Some(section) = section_of(new.name()) else {
        let expected = "constraint, template, tag or alert";
        return Err(review.refuse(Note::WrongKind { id: new.name().to_owned(), expected }));
    };
    let id = match (existing, new.attr("id")) {
        (Some(existing), _) => configuration.id(existing).to_owned(),
        (None, Some(id)) => checked_id(configuration, id, review)?,
        (None, None) => {
            let words = [new.name().trim_start_matches("rsc_")].into_iter().chain(references(new));
            configuration.free_id(&Vec::from_iter(words.take(3).chain(new.attr("node"))).join("-"))
        }
    };
    let section = configuration.section_or_new(section);
    let target = existing.unwrap_or_else(|| configuration.append(section, new.name(), &[("id", &id)]));
    update(configuration, target, new);
    Ok(())
}

fn checked_id(configuration: &Configuration, id: &str, review: &mut Review) -> Result<String, Refusal> {
    let (id, kind) = (id.to_owned(), IdKind::Resource);
    match check_id(&id, "name") {
        Err(problem) => Err(review.refuse(Note::BadId { id, kind, problem })),
        Ok(()) if configuration.by_id(&id).is_some() => Err(review.refuse(Note::IdTaken { id, kind })),
        Ok(()) => Ok(id),
    }
}

/// Edits in place, so that comments stay and the history shows only what differs.
fn update(configuration: &mut Configuration, target: NodeId, new: Element<'_>) {
    let document = &mut configuration.document;
    for name in Vec::from_iter(document.attributes(target).map(|(name, _)| name.to_owned())) {
        if name != "id" && new.attr(&name).is_none() {
            document.remove_attribute(target, &name);
        }
    }
    for (name, value) in new.attributes().filter(|(name, _)| *name != "id") {
        document.set_attribute(target, name, value);
    }
    let mut unused = configuration.children(target);
    for child in new.children() {
        let mut old = unused.iter().map(|it| configuration.document.element(*it));
        let element = match old.position(|it| it.name() == child.name() && it.attr("id") == child.attr("id"))
        {
            Some(index) => unused.remove(index),
            None => append(configuration, target, child),
        };
        configuration.document.move_to(element, target, None);
        update(configuration, element, child);
    }
    unused.into_iter().for_each(|it| configuration.document.remove(it));
}

fn append(configuration: &mut Configuration, parent: NodeId, new: Element<'_>) -> NodeId {
    if new.name() == "operations" || new.name().starts_with("select") || new.attr("id-ref").is_some() {
        return configuration.append(parent, new.name(), &[]);
    }
    let mut owners = std::iter::successors(Some(configuration.document.element(parent)), |it| it.parent());
    let owner = owners.find_map(|it| it.attr("id")).unwrap_or_default();
    let generate = || configuration.free_id(&format!("{owner}-{}", new.attr("name").unwrap_or(new.name())));
    let id = new.attr("id").map_or_else(generate, str::to_owned);
    configuration.append(parent, new.name(), &[("id", &id)])
}
