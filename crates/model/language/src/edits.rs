//! Removing and renaming objects, with what refers to them.

use xml::{Document, NodeId};

use super::show::{Listed, objects};
use super::{Note, constraints, ids};

const MEMBERS: [&str; 5] = ["primitive", "group", "clone", "master", "bundle"];

fn object(document: &Document, id: &str) -> Result<Listed, String> {
    objects(document)
        .into_iter()
        .find(|object| object.id == id || object.name.as_deref() == Some(id))
        .ok_or_else(|| format!("object {id} does not exist"))
}

/// Removes objects, with constraints that name nothing else (rule 5e.6).
pub fn delete(document: &mut Document, chosen: &[&Listed]) -> Vec<Note> {
    let mut found: Vec<Listed> = chosen.iter().flat_map(|one| with_users(document, (*one).clone())).collect();
    let is_chosen = |object: &Listed| chosen.iter().any(|one| one.element == object.element);
    let users = found.iter().filter(|object| !is_chosen(object));
    let mut notes: Vec<Note> =
        users.map(|user| Note(format!("hanging {}:{} deleted", user.kind, user.id))).collect();
    // what is outermost first, so that members inherit constraints before they go
    found.sort_by(|one, other| (one.group, &one.id).cmp(&(other.group, &other.id)));
    for object in found.iter().rev() {
        with_empty_containers(document, object.element, &mut notes);
    }
    if !found.is_empty() {
        remove_dangling_acls(document, &mut notes);
    }
    notes
}

/// An object with the primitives that cannot be without it: those made of a template.
fn with_users(document: &Document, found: Listed) -> Vec<Listed> {
    let id = found.id.clone();
    let users = objects(document).into_iter().filter(|object| {
        found.kind == "rsc_template" && document.attribute(object.element, "template") == Some(&id)
    });
    let users: Vec<Listed> = users.collect();
    [vec![found], users].concat()
}

/// Removes an element, after containers that hold nothing else.
fn with_empty_containers(document: &mut Document, element: NodeId, notes: &mut Vec<Note>) {
    if !document.contains(element) {
        return;
    }
    let is_member = |document: &Document, one: NodeId| MEMBERS.contains(&document.name(one));
    let container = document.parent(element).filter(|parent| is_member(document, *parent));
    if let Some(container) = container {
        if document.children(container).filter(|child| is_member(document, *child)).count() == 1 {
            with_empty_containers(document, container, notes);
        }
    }
    remove(document, element, notes);
}

fn remove(document: &mut Document, element: NodeId, notes: &mut Vec<Note>) {
    let id = document.attribute(element, "id").unwrap_or_default().to_owned();
    let inside: Vec<NodeId> =
        document.children(element).filter(|child| MEMBERS.contains(&document.name(*child))).collect();
    let heir = inside.first().and_then(|first| document.attribute(*first, "id")).map(str::to_owned);
    let is_resource =
        MEMBERS.contains(&document.name(element)) || matches!(document.name(element), "template" | "tag");
    let resources = document
        .child(document.root(), "configuration")
        .and_then(|configuration| document.child(configuration, "resources"));
    for member in inside {
        document.move_to(member, resources.unwrap_or_else(|| document.root()), None);
    }
    document.remove(element);
    if is_resource {
        constraints::forget(document, &id, heir.as_deref(), notes);
    }
}

/// Gives an object another id; all references follow.
pub fn rename(document: &mut Document, old: &str, new: &str) -> Result<Vec<Note>, String> {
    let found = object(document, old)?;
    if document.name(found.element) == "node" {
        return Err("cannot rename nodes".to_owned());
    }
    let is_unique = ids::is_unique(document.name(found.element));
    if is_unique {
        super::parse::check_own_id(new)?;
    }
    if document.subtree(document.root()).any(|element| document.attribute(element, "id") == Some(new)) {
        return Err(format!("{new}: id is already in use"));
    }
    document.set_attribute(found.element, "id", new);
    let mut notes = Vec::new();
    if is_unique {
        constraints::rename(document, old, new, &mut notes);
        rename_references(document, old, new);
    }
    Ok(notes)
}

/// In tags, fencing levels, ACLs, and the users of a template or container.
fn rename_references(document: &mut Document, old: &str, new: &str) {
    let references = document.root_element().descendants().filter_map(|it| {
        let attribute = match it.name() {
            "acl_permission" => "reference",
            "role" | "obj_ref" => "id",
            "primitive" => "template",
            "fencing-level" => "devices",
            "nvpair" if it.attr("name") == Some("container") && it.parent()?.name() == "meta_attributes" => {
                "value"
            }
            _ => "id-ref",
        };
        let ids = it.attr(attribute)?.split(',').map(|id| if id == old { new } else { id });
        Some((it.id(), attribute, ids.collect::<Vec<_>>().join(",")))
    });
    for (element, attribute, value) in references.collect::<Vec<_>>() {
        document.set_attribute(element, attribute, &value);
    }
}

/// Removes permissions for, and assignments of, what no longer exists.
fn remove_dangling_acls(document: &mut Document, notes: &mut Vec<Note>) {
    let acls = document.root_element().child("configuration").and_then(|it| it.child("acls"));
    let dangling = acls.into_iter().flat_map(|it| it.descendants()).filter_map(|it| {
        let id = it.attr(if it.name() == "role" { "id" } else { "reference" })?;
        let note = Note(format!("removed {id} from the ACLs of {}", it.parent()?.attr("id")?));
        ids::owner(document, id).is_none().then_some((it.id(), note))
    });
    for (element, note) in dangling.collect::<Vec<_>>() {
        document.remove(element);
        notes.push(note);
    }
}

/// Removes all objects but nodes.
pub fn erase(document: &mut Document) {
    let Some(configuration) = document.child(document.root(), "configuration") else { return };
    let sections: Vec<NodeId> = document.children(configuration).collect();
    for section in sections {
        if document.name(section) != "nodes" {
            document.clear_children(section);
        }
    }
}

/// Removes all nodes.
pub fn erase_nodes(document: &mut Document) {
    let configuration = document.child(document.root(), "configuration");
    if let Some(nodes) = configuration.and_then(|configuration| document.child(configuration, "nodes")) {
        document.clear_children(nodes);
    }
}
