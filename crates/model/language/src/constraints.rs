//! Constraints follow the resources that they name: renamed, put into a container, or gone (rules 5e.4.3, 5e.6).

use xml::{Document, NodeId};

use super::Note;
use super::put::statement_of;

/// Attributes of constraints that name a resource, with the attribute that says more of it.
const NAMING: [(&str, &str); 4] =
    [("rsc", "rsc-role"), ("with-rsc", "with-rsc-role"), ("first", "first-action"), ("then", "then-action")];

/// All constraints that name this resource.
fn naming(document: &Document, id: &str) -> Vec<NodeId> {
    let section = document
        .child(document.root(), "configuration")
        .and_then(|configuration| document.child(configuration, "constraints"));
    let all = section.into_iter().flat_map(|section| document.children(section));
    all.filter(|constraint| {
        NAMING.iter().any(|(name, _)| document.attribute(*constraint, name) == Some(id))
            || references(document, *constraint).iter().any(|one| document.attribute(*one, "id") == Some(id))
    })
    .collect()
}

/// The members of a constraint's resource sets.
fn references(document: &Document, constraint: NodeId) -> Vec<NodeId> {
    let sets = document.children(constraint).filter(|child| document.name(*child) == "resource_set");
    sets.flat_map(|set| document.children(set).collect::<Vec<_>>()).collect()
}

fn label(document: &Document, constraint: NodeId) -> String {
    let id = document.attribute(constraint, "id").unwrap_or_default();
    format!("{}:{id}", statement_of(document.name(constraint)))
}

/// Writes another resource's id into all constraints that name this one.
pub(super) fn rename(document: &mut Document, from: &str, to: &str, notes: &mut Vec<Note>) {
    for constraint in naming(document, from) {
        rename_in(document, constraint, from, to, notes);
    }
}

fn rename_in(document: &mut Document, constraint: NodeId, from: &str, to: &str, notes: &mut Vec<Note>) {
    notes.push(Note(format!("modified {} from {from} to {to}", label(document, constraint))));
    for (name, _) in NAMING {
        if document.attribute(constraint, name) == Some(from) {
            document.set_attribute(constraint, name, to);
        }
    }
    let members = references(document, constraint);
    for member in &members {
        if document.attribute(*member, "id") == Some(from) {
            document.set_attribute(*member, "id", to);
        }
    }
    let twins: Vec<NodeId> =
        members.into_iter().filter(|one| document.attribute(*one, "id") == Some(to)).collect();
    // of those that name the same now, the last one stays
    twins.iter().rev().skip(1).for_each(|twin| document.remove(*twin));
    if references(document, constraint).len() == 2 {
        as_pair(document, constraint);
    }
}

/// Constraints about a resource that was put into a container are about the container from now on; those between
/// members of the same one go.
pub(super) fn point_to_container(
    document: &mut Document,
    container: &str,
    members: &[String],
    notes: &mut Vec<Note>,
) {
    members.iter().for_each(|member| rename(document, member, container, notes));
    for constraint in naming(document, container) {
        if has_no_sense(document, constraint) {
            document.remove(constraint);
        }
    }
}

/// Takes a resource out of tags and constraints. Those that are left without sense go. What names a container by itself
/// is about its first member `heir` then.
pub(super) fn forget(document: &mut Document, id: &str, heir: Option<&str>, notes: &mut Vec<Note>) {
    forget_in_tags(document, id, notes);
    for constraint in naming(document, id) {
        let has_sets = !references(document, constraint).is_empty();
        if let Some(heir) = heir.filter(|_| !has_sets) {
            rename_in(document, constraint, id, heir, notes);
        } else {
            take_out(document, constraint, id);
        }
        if has_no_sense(document, constraint) {
            notes.push(Note(format!("hanging {} deleted", label(document, constraint))));
            document.remove(constraint);
        } else if has_sets {
            notes.push(Note(format!("constraint {} updated", label(document, constraint))));
        }
    }
}

fn forget_in_tags(document: &mut Document, id: &str, notes: &mut Vec<Note>) {
    let section = document
        .child(document.root(), "configuration")
        .and_then(|configuration| document.child(configuration, "tags"));
    let tags: Vec<NodeId> = section.into_iter().flat_map(|section| document.children(section)).collect();
    let mut emptied = Vec::new();
    for tag in tags {
        let named: Vec<NodeId> =
            document.children(tag).filter(|one| document.attribute(*one, "id") == Some(id)).collect();
        named.iter().for_each(|one| document.remove(*one));
        if !named.is_empty() && document.children(tag).next().is_none() {
            notes.push(Note(format!("hanging {} deleted", label(document, tag))));
            emptied.extend(document.attribute(tag, "id").map(str::to_owned));
            document.remove(tag);
        }
    }
    emptied.iter().for_each(|tag| forget(document, tag, None, notes));
}

fn take_out(document: &mut Document, constraint: NodeId, id: &str) {
    for (name, _) in NAMING {
        if document.attribute(constraint, name) == Some(id) {
            document.remove_attribute(constraint, name);
        }
    }
    for member in references(document, constraint) {
        if document.attribute(member, "id") == Some(id) {
            document.remove(member);
        }
    }
    let sets: Vec<NodeId> =
        document.children(constraint).filter(|child| document.name(*child) == "resource_set").collect();
    let count = |document: &Document, set: NodeId| document.children(set).count();
    let (sets, empty): (Vec<NodeId>, Vec<NodeId>) =
        sets.into_iter().partition(|set| count(document, *set) > 0);
    empty.into_iter().for_each(|set| document.remove(set));
    let has_choice = sets
        .iter()
        .any(|set| document.attribute(*set, "sequential") == Some("false") && count(document, *set) > 1);
    if !has_choice && references(document, constraint).len() == 2 {
        as_pair(document, constraint);
    }
}

/// Whether a constraint says nothing any more, or something of a resource and itself.
fn has_no_sense(document: &Document, constraint: NodeId) -> bool {
    let needs_one = matches!(document.name(constraint), "rsc_location" | "rsc_ticket");
    let members = references(document, constraint).len();
    if members > 0 {
        return !needs_one && members < 2;
    }
    let named: Vec<&str> =
        NAMING.iter().filter_map(|(name, _)| document.attribute(constraint, name)).collect();
    match needs_one {
        true => named.is_empty(),
        false => named.len() < 2 || named[0] == named[1],
    }
}

/// Two members that are left need no sets. In a set of a colocation each member is placed with the one before it.
fn as_pair(document: &mut Document, constraint: NodeId) {
    let (names, detail) = match document.name(constraint) {
        "rsc_colocation" => ([NAMING[0], NAMING[1]], "role"),
        "rsc_order" => ([NAMING[2], NAMING[3]], "action"),
        _ => return,
    };
    let sets: Vec<NodeId> =
        document.children(constraint).filter(|child| document.name(*child) == "resource_set").collect();
    // an order within a set of one says nothing
    for set in &sets {
        document.remove_attribute(*set, "sequential");
    }
    if sets.iter().any(|set| document.attribute(*set, "require-all") == Some("false")) {
        return;
    }
    let member = |one: &NodeId| {
        let told = document.parent(*one).and_then(|set| document.attribute(set, detail)).map(str::to_owned);
        (document.attribute(*one, "id").unwrap_or_default().to_owned(), told)
    };
    let mut members: Vec<(String, Option<String>)> =
        references(document, constraint).iter().map(member).collect();
    if sets.len() == 1 && detail == "role" {
        members.reverse();
    }
    sets.iter().for_each(|set| document.remove(*set));
    for ((name, more), (id, told)) in names.into_iter().zip(members) {
        document.set_attribute(constraint, name, &id);
        if let Some(told) = told {
            document.set_attribute(constraint, more, &told);
        }
    }
}
