//! Objects that are given as XML take the places of those with their ids; everything else stays.

use xml::{Document, Element, NodeId};

use crate::index::{Index, namespace};
use crate::put::section;

fn is_member(it: &Element<'_>) -> bool {
    matches!(it.name(), "primitive" | "group")
}

/// Takes the objects of a `configuration` element into the CIB.
pub fn merge(cib: &mut Document, source: &Document, configuration: NodeId) {
    let mut index = Index::of(cib);
    for new_section in source.element(configuration).children() {
        let target = section(cib, new_section.name());
        if new_section.name() == "fencing-topology" {
            // its levels are one object
            cib.clear_children(target);
        }
        let mut objects: Vec<Element<'_>> = new_section.children().collect();
        // known containers first: they release the members that they have no more. New objects keep their order.
        objects.sort_by_cached_key(|it| match it.attr("id").and_then(|id| index.resource(cib, id)) {
            Some(_) => ["group", "primitive"].iter().position(|tag| *tag == it.name()),
            None => Some(usize::MAX),
        });
        objects.into_iter().for_each(|object| take(cib, &mut index, target, source, object));
    }
}

fn take(cib: &mut Document, index: &mut Index, section: NodeId, source: &Document, new: Element<'_>) {
    let old = match namespace(new.name()) {
        Some(_) => new.attr("id").and_then(|id| index.find(cib, new.name(), id)),
        _ => cib.children(section).find(|it| cib.attribute(*it, "id") == new.attr("id")),
    };
    let members = new.descendants().filter(|it| it.id() != new.id()).filter(is_member);
    for id in members.filter_map(|it| it.attr("id")) {
        if let Some(twin) = index.resource(cib, id) {
            dissolve(cib, section, twin);
        }
    }
    let old = old.filter(|old| cib.contains(*old));
    let parent = old.and_then(|old| cib.parent(old)).unwrap_or(section);
    let copy = cib.import_before(parent, old, source, new.id());
    index.add(cib, copy);
    old.into_iter().for_each(|old| dissolve(cib, section, old));
}

/// Removes an element, but not the resources in it.
fn dissolve(cib: &mut Document, section: NodeId, element: NodeId) {
    let members: Vec<NodeId> = cib.element(element).children().filter(is_member).map(Element::id).collect();
    for member in members {
        cib.move_to(member, section, None);
    }
    cib.remove(element);
}
